#include "etcd/etcd_flags.h"

/* In bytes; large enough that etcd starts on a database that had reached its quota. */
static const uint64_t QUOTA_MIN = 8ull << 30;

size_t etcd_flags(struct arena *arena, const struct member *m, const struct etcd_scratch *scratch,
		  const char *out[ETCD_FLAGS_MAX])
{
	uint64_t quota = 2 * scratch->db_size > QUOTA_MIN ? 2 * scratch->db_size : QUOTA_MIN;
	const bool clients = strncmp(m->client_url, "https://", 8) == 0;
	const bool peers = strncmp(m->peer_url, "https://", 8) == 0;
	const struct {
		const char *flag, *value; /* NULL: the flag is left out */
	} pairs[] = {
		{ "logger", "zap" },
		{ "log-level", "warn" },
		{ "initial-cluster-state", "new" },
		{ "name", m->name },
		{ "data-dir", m->data_dir },
		{ "wal-dir", m->wal_dir },
		{ "listen-client-urls", m->listen_client ? m->listen_client : m->client_url },
		{ "advertise-client-urls", m->client_url },
		{ "listen-peer-urls", m->listen_peer ? m->listen_peer : m->peer_url },
		{ "initial-advertise-peer-urls", m->peer_url },
		{ "initial-cluster", scratch->initial_cluster },
		{ "initial-cluster-token", scratch->token },
		{ "quota-backend-bytes", arena_printf(arena, "%llu", (unsigned long long)quota) },
		{ "client-cert-auth", clients ? "true" : NULL },
		{ "trusted-ca-file", clients ? m->ca_file : NULL },
		{ "cert-file", clients ? m->cert_file : NULL },
		{ "key-file", clients ? m->key_file : NULL },
		{ "peer-client-cert-auth", peers ? "true" : NULL },
		{ "peer-trusted-ca-file", peers ? m->peer_ca_file : NULL },
		{ "peer-cert-file", peers ? m->peer_cert_file : NULL },
		{ "peer-key-file", peers ? m->peer_key_file : NULL },
	};
	size_t count = 0;

	for (size_t i = 0; i < LENGTH(pairs); i++)
		if (pairs[i].value)
			out[count++] =
				arena_printf(arena, "--%s=%s", pairs[i].flag, pairs[i].value);
	out[count] = NULL;
	return count;
}
