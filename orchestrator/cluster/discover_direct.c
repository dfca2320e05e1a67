#include "cluster/discover_parts.h"

#include "base/file.h"
#include "base/yaml.h"
#include "etcd/etcd_names.h"
#include "node/node_local.h"
#include "service/park_manifest.h"

#include <errno.h>
#include <unistd.h>

enum { ASK_MS = 5 * 1000 };

bool discover_is_direct(const struct discover_settings *settings)
{
	const bool on_node = !access(MANIFESTS "/etcd.yaml", F_OK) ||
			     !access(MANIFESTS "/kube-apiserver.yaml", F_OK);

	return settings->direct && (settings->endpoints || (!settings->nodes && on_node));
}

/* *pod: NULL if the local machine has no such manifest. */
static int read_manifest(struct arena *arena, const char *name, const struct tree **pod,
			 struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	scoped(mem) char *path = path_manifest(name);

	*pod = NULL;
	if (file_read_path(path, 0, &text))
		return errno == ENOENT ? 0 : err_errno(err, ERR_CONFIG, "cannot read %s", path);
	*pod = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, err);
	return *pod ? 0 : err_in(err, "%s", path);
}

/* The local machine, as far as its manifests tell. */
struct local {
	struct member member; /* without etcd's manifest: only how the API server reaches etcd */
	struct apiserver api;
	bool has_api;
};

/* Flags override the manifests.  If they say everything, it may be another etcd than the API's. */
static int read_local(const struct discover_settings *settings, struct arena *arena,
		      struct local *out, struct err *err)
{
	struct member *own = &out->member;
	const struct tree *etcd, *api = NULL;

	*out = (struct local){ .has_api = false };
	if (read_manifest(arena, "etcd", &etcd, err) ||
	    ((etcd || !settings->endpoints || !settings->cert) &&
	     read_manifest(arena, "kube-apiserver", &api, err)) ||
	    (api && static_pod_apiserver(arena, api, &out->api, err)))
		return -1;
	if (etcd && static_pod_member(arena, etcd, own, err))
		return err_in(err, MANIFESTS "/etcd.yaml");
	if (!etcd)
		*own = (struct member){ .ca_file = out->api.etcd_ca,
					.cert_file = out->api.etcd_cert,
					.key_file = out->api.etcd_key,
					.by_kubeadm = out->api.by_kubeadm && !settings->endpoints };
	out->has_api = api != NULL;
	own->ca_file = settings->cacert ? settings->cacert : own->ca_file;
	own->cert_file = settings->cert ? settings->cert : own->cert_file;
	own->key_file = settings->key ? settings->key : own->key_file;
	return 0;
}

static const char *first_url(struct arena *arena, const char *urls)
{
	return arena_strndup(arena, urls, strcspn(urls, ","));
}

static int ask_for_members(struct member *own, const char *url, struct etcd_members *list,
			   struct err *err)
{
	uint64_t deadline = deadline_in(ASK_MS);
	struct node here;

	node_local_init(&here, url);
	own->client_url = url;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(&here, own, deadline, err);
	return client && !etcd_members(client, deadline, list, err) ? 0 : err_in(err, "%s", url);
}

/*
 * kubeadm's first control plane starts an empty cluster of one member when it loses its data.  Its
 * snapshot would become `latest`.  So the other endpoints that answer must list the same member.
 */
static int check_only_member(struct arena *arena, struct member own, const char *urls,
			     const struct etcd_member *only, struct err *err)
{
	const char *asked = first_url(arena, urls);
	struct etcd_members list;

	while ((urls = strchr(urls, ','))) {
		const char *url = first_url(arena, ++urls);
		if (!*url || strcmp(url, asked) == 0 || ask_for_members(&own, url, &list, NO_ERR) ||
		    (list.count == 1 && list.list[0].id == only->id))
			continue;
		err_set(err, ERR_UNSAFE,
			"etcd at %s says that it is the only member, but %s disagrees: the first "
			"may have lost its data and started empty",
			asked, url);
		return err_hint(
			err,
			"kubectl etcd-backup status shows each member.  If you made it the only "
			"member yourself, stop the etcd at %s, or use save --member %s",
			url, only->name);
	}
	return 0;
}

/* All members accept the local member's client certificate. */
static void add_member(struct arena *arena, const struct member *own,
		       const struct etcd_member *listed, struct cluster *where)
{
	struct member *m = &where->members[where->count];
	scoped(mem) char *host = url_host(listed->peer_urls);

	if (!listed->name[0] || !listed->client_urls[0]) /* added, but not started yet */
		return;
	if (text_same(own->name, listed->name))
		*m = *own;
	else
		*m = (struct member){ .ca_file = own->ca_file,
				      .cert_file = own->cert_file,
				      .key_file = own->key_file,
				      .by_kubeadm = !own->name && own->by_kubeadm };
	m->name = m->node = arena_strdup(arena, listed->name); /* the same under kubeadm */
	m->address = arena_strdup(arena, host);
	m->peer_url = arena_strdup(arena, listed->peer_urls);
	m->client_url = first_url(arena, listed->client_urls);
	where->count++;
}

static void add_api_host(const char *address, struct cluster *where)
{
	for (size_t i = 0; i < cluster_host_count(where); i++)
		if (text_same(cluster_host(where, i).address, address))
			return;
	if (cluster_host_count(where) < CLUSTER_MEMBERS_MAX)
		where->others[where->other_count++] =
			(struct host_ref){ .name = address, .address = address };
}

static const char *local_address(struct arena *arena, const struct apiserver *api)
{
	char name[256] = "localhost";

	if (api->advertise_address)
		return api->advertise_address;
	gethostname(name, sizeof(name) - 1);
	return arena_strdup(arena, name);
}

/* A restore must stop all API servers.  Each has a lease in etcd, named by its address. */
static void add_api_hosts(struct arena *arena, const struct local *local, struct cluster *where)
{
	const char *leases = arena_printf(arena, "%s" KUBE_APIS_BELOW,
					  kube_key_prefix(arena, local->api.etcd_prefix));
	const uint64_t deadline = deadline_in(ASK_MS);
	struct name_set addresses = { .count = 0 };
	struct err err = ERR_INIT;
	struct node here;

	add_api_host(local_address(arena, &local->api), where);
	if (!local->api.advertise_address) /* we could not tell our own lease */
		return;
	node_local_init(&here, local->member.client_url);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(&here, &local->member, deadline, &err);
	if (!client || etcd_names_read(client, leases, deadline, arena, &addresses, &err))
		log_at(0, "the metadata may lack API servers: %s", err.text);
	for (size_t i = 0; i < addresses.count; i++)
		add_api_host(addresses.list[i], where);
}

int discover_direct(const struct discover_settings *settings, struct discovery *d,
		    struct cluster *where, struct err *err)
{
	struct arena *arena = d->arena;
	struct etcd_members list;
	struct local local;
	struct member *own = &local.member;

	if (read_local(settings, arena, &local, err))
		return -1;
	const char *more =
		settings->endpoints || own->name ? settings->endpoints : local.api.etcd_servers;
	const char *urls = arena_join_list(arena, own->client_url, ",", more ? more : "");
	for (; *urls; urls += strcspn(urls, ","), urls += *urls == ',') {
		if (!strcspn(urls, ","))
			continue;
		if (err->code)
			log_at(0, "%s", err->text);
		*err = ERR_INIT;
		if (ask_for_members(own, first_url(arena, urls), &list, err))
			continue;
		if (list.count == 1 && !settings->member &&
		    check_only_member(arena, *own, urls, &list.list[0], err))
			return -1;
		for (size_t i = 0; i < list.count; i++)
			add_member(arena, own, &list.list[i], where);
		if (local.has_api && !own->name)
			add_api_hosts(arena, &local, where);
		return 0;
	}
	if (!err->code)
		err_set(err, ERR_USAGE, "--endpoints is empty");
	if (err->hint[0])
		return -1;
	return err_hint(err, "if that member is down, list others with --endpoints URL,...");
}

int discover_direct_read(const struct discover_settings *settings, struct discovery *d,
			 const struct cluster *where, struct err *err)
{
	struct local local;

	if (read_local(settings, d->arena, &local, err))
		return -1;
	d->cluster.count = where->count;
	d->cluster.other_count = where->other_count;
	memcpy(d->cluster.members, where->members, sizeof(where->members));
	memcpy(d->cluster.others, where->others, sizeof(where->others));
	for (size_t i = 0; i < cluster_host_count(where); i++) {
		const struct host_ref host = cluster_host(where, i);
		struct host *found = &d->hosts[i];
		found->reached = true;
		found->no_member = !host.member;
		found->read = host.member && host.member->data_dir;
		found->has_api =
			local.has_api &&
			(local.member.name
				 ? found->read
				 : text_same(host.address, local_address(d->arena, &local.api)));
		if (found->has_api)
			found->api = local.api;
	}
	return 0;
}
