#include "pki/pki_archive.h"

#include "cluster/fingerprints.h"

#define KUBEADM_FILE "kubeadm-config.yaml"

void pki_archive_release(struct pki_archive *archive)
{
	for (size_t i = 0; i < archive->count; i++)
		pki_host_release(&archive->hosts[i]);
	arena_wipe(archive->arena);
	memset(archive, 0, sizeof(*archive));
}

static int write_host(const struct pki_host *host, struct sink *to, struct err *err)
{
	if (host->count && (*host->name == '.' || strchr(host->name, '/')))
		return err_set(err, ERR_CONFIG, "invalid directory name \"%s\"", host->name);
	for (size_t i = 0; i < host->count; i++) {
		struct tar_entry entry = host->files[i];
		scoped(mem) char *path = mem_printf("%s%s", host->name, entry.path);
		entry.path = path;
		if (tar_add(to, &entry, err))
			return -1;
	}
	return 0;
}

int pki_archive_write(const struct pki_archive *archive, struct sink *to, struct err *err)
{
	const char *text = archive->kubeadm_config;
	const struct tar_entry kubeadm = { .path = KUBEADM_FILE,
					   .mode = 0600,
					   .mtime = now_unix(),
					   .data = text,
					   .len = text ? strlen(text) : 0 };

	for (size_t i = 0; i < archive->count; i++)
		if (write_host(&archive->hosts[i], to, err))
			return -1;
	if (text && tar_add(to, &kubeadm, err))
		return -1;
	return tar_add_end(to, err) || sink_end(to, err) ? -1 : 0;
}

static int parse_entry(void *arg, const struct tar_entry *compressed, struct err *err)
{
	struct pki_archive *archive = arg;
	struct tar_entry entry = *compressed;
	size_t at = 0;

	if (text_same(compressed->path, KUBEADM_FILE))
		archive->kubeadm_config =
			arena_strndup(archive->arena, compressed->data, compressed->len);
	entry.path = strchr(compressed->path, '/');
	if (!entry.path)
		return 0;
	const char *name = arena_strndup(archive->arena, compressed->path,
					 (size_t)(entry.path - compressed->path));
	while (at < archive->count && !text_same(archive->hosts[at].name, name))
		at++;
	if (at == CLUSTER_MEMBERS_MAX)
		return err_set(err, ERR_CORRUPT, "files of more than %d hosts",
			       CLUSTER_MEMBERS_MAX);
	if (at == archive->count)
		pki_host_init(&archive->hosts[archive->count++], name);
	return pki_host_add(&archive->hosts[at], &entry, err) ? err_in(err, "%s", name) : 0;
}

/* Earlier versions saved a `pki` that is a link as a directory, and lost the target's name. */
static int recreate_lost_link(struct pki_host *host, struct err *err)
{
	scoped(pki_host) struct pki_host copies = { .arena = NULL };
	const char *ca = host->api.ca_file;

	if (!ca || pki_host_find(host, ca))
		return 0;
	pki_host_init(&copies, host->name);
	for (size_t i = 0; i < host->count; i++) {
		struct tar_entry entry = host->files[i];
		if (entry.kind != TAR_FILE || !pki_path_within(entry.path, PKI_DIR))
			continue;
		entry.path = arena_printf(copies.arena, "%.*s%s", (int)(strrchr(ca, '/') - ca), ca,
					  entry.path + strlen(PKI_DIR));
		if (pki_host_add(&copies, &entry, err))
			return -1;
	}
	for (size_t i = 0; i < copies.count; i++)
		if (pki_host_add(host, &copies.files[i], err))
			return -1;
	return pki_host_finish(host, err);
}

int pki_archive_parse(const void *tar, size_t len, struct pki_archive *out, struct err *err)
{
	out->arena = arena_new();
	if (tar_read(tar, len, parse_entry, out, err))
		return -1;
	for (size_t i = 0; i < out->count; i++)
		if (pki_host_finish(&out->hosts[i], err) || recreate_lost_link(&out->hosts[i], err))
			return err_in(err, "%s", out->hosts[i].name);
	return 0;
}

/* What one host has of the keys.  The strings are in its arena. */
struct keys {
	const struct pki_host *host;
	const char *cluster_ca, *etcd_ca, *lacks;
};

/* *out stays NULL if the path is. */
static int need_file(const struct pki_host *host, const char *path, const struct tar_entry **out,
		     struct err *err)
{
	*out = pki_host_find(host, path);
	return !path || (*out && (*out)->len) ? 0
					      : err_set(err, ERR_CORRUPT, "%s is missing", path);
}

/* `found` may be several fingerprints; `then` may be NULL. */
static int compare(const char *what, const char *found, const char *before, struct err *err)
{
	return !before || strstr(found, before)
		       ? 0
		       : err_set(err, ERR_UNSAFE,
				 "%s differs from that of the snapshot: the files are of another "
				 "cluster, or of another time",
				 what);
}

struct ca {
	const char *what, *path, *before;
	const char *key; /* NULL: no manifest names it */
	bool signs;      /* a new control plane gets certificates from it */
};

/* *bundle: the fingerprints of its certificates.  *owner: that of the one with the key. */
static int check_ca(struct keys *keys, const struct ca *ca, const char **bundle, const char **owner,
		    struct err *err)
{
	const struct pki_host *host = keys->host;
	const char *beside = pki_key_beside(host->arena, ca->path, PKI_KEY_ENDING),
		   *other = pki_key_beside(host->arena, ca->path, PKI_KEY_ENDING_CFSSL);
	const struct tar_entry *file, *key;
	char prints[FINGERPRINTS_SIZE];

	if (need_file(host, ca->path, &file, err) || need_file(host, ca->key, &key, err))
		return -1;
	if (!file)
		return 0;
	if (certificate_fingerprints(file->data, file->len, prints))
		return err_set(err, ERR_CORRUPT, "%s has no certificate", ca->path);
	*bundle = arena_strdup(host->arena, prints);
	if (compare(ca->what, prints, ca->before, err))
		return -1;
	/* The named key may be that of an intermediate CA, so the one beside comes first. */
	const struct tar_entry *const tried[] = { pki_host_find(host, beside),
						  pki_host_find(host, other), key };
	for (size_t i = 0; i < LENGTH(tried); i++)
		if (tried[i] && !signature_key_owner(file->data, tried[i]->data, prints)) {
			*owner = arena_strdup(host->arena, prints);
			return 0;
		}
	if (ca->signs && tried[0])
		return err_set(err, ERR_CORRUPT, "%s is not the key of %s", beside, ca->path);
	if (ca->signs)
		keys->lacks = arena_join_list(host->arena, keys->lacks, ", ",
					      beside ? beside : "the key of a CA");
	return 0;
}

static int check_cas(struct keys *keys, const struct metadata *r, struct err *err)
{
	const struct pki_host *host = keys->host;
	const char *ignored;
	/* For an external CA, kubeadm leaves the controller manager without a key. */
	const struct ca cluster = {
		pki_fingerprint_name(METADATA_CLUSTER_CA), host->api.ca_file,
		r->fingerprints[METADATA_CLUSTER_CA],
		pki_host_flag(host, "kube-controller-manager", "cluster-signing-key-file"), true
	};
	const struct ca proxy = { pki_fingerprint_name(METADATA_FRONT_PROXY_CA),
				  host->api.front_proxy_ca,
				  r->fingerprints[METADATA_FRONT_PROXY_CA], NULL, true };
	const struct ca etcd = { "the etcd CA",
				 host->has_etcd ? host->member.ca_file : host->api.etcd_ca,
				 host->has_etcd ? r->cluster.ca_fingerprint : NULL, NULL,
				 host->has_etcd };

	if (!host->api.ca_file)
		return err_set(err, ERR_CORRUPT, "kube-apiserver has no --client-ca-file");
	if (check_ca(keys, &cluster, &ignored, &keys->cluster_ca, err) ||
	    check_ca(keys, &proxy, &ignored, &ignored, err))
		return -1;
	return check_ca(keys, &etcd, &keys->etcd_ca, &ignored, err);
}

static int check_hashed(const struct pki_host *host, const char *path, const struct metadata *r,
			enum metadata_fingerprint which, struct err *err)
{
	const struct tar_entry *file;
	char print[SHA256_TEXT] = "none";

	if (need_file(host, path, &file, err))
		return -1;
	if (file)
		digest_sha256_hex(file->data, file->len, print);
	return compare(pki_fingerprint_name(which), print, r->fingerprints[which], err);
}

static int check_host(struct keys *keys, const struct metadata *r, struct err *err)
{
	const struct pki_host *host = keys->host;
	const struct apiserver *api = &host->api;
	const char *signing =
		pki_host_flag(host, "kube-apiserver", "service-account-signing-key-file");
	const struct tar_entry *ignored;

	if (api->encrypts && !api->encryption_config)
		return err_set(err, ERR_CORRUPT,
			       "kube-apiserver's --encryption-provider-config is not on a hostPath "
			       "volume of its pod");
	if (check_cas(keys, r, err) || need_file(host, signing, &ignored, err) ||
	    check_hashed(host, api->token_key, r, METADATA_TOKEN_KEY, err))
		return -1;
	return check_hashed(host, api->encryption_config, r, METADATA_ENCRYPTION, err);
}

int pki_archive_check(struct pki_archive *archive, const struct metadata *metadata, struct err *err)
{
	static const struct metadata nothing_known;
	struct keys best = { .host = NULL };
	struct err first = ERR_INIT;

	for (size_t i = 0; i < archive->count && (!best.host || best.lacks); i++) {
		struct keys keys = { .host = &archive->hosts[i] };
		struct err why = ERR_INIT;
		if (!keys.host->has_api)
			continue;
		if (!check_host(&keys, metadata ? metadata : &nothing_known, &why))
			best = !best.host || !keys.lacks ? keys : best;
		else if (!first.code && err_in(&why, "%s", keys.host->name))
			first = why;
	}
	if (!best.host && !first.code)
		return err_set(err, ERR_CORRUPT,
			       "no host has " MANIFESTS
			       "/kube-apiserver.yaml and the cluster's keys");
	if (!best.host) {
		*err = first;
		return -1;
	}
	archive->with_keys = (size_t)(best.host - archive->hosts);
	archive->cluster_ca = best.cluster_ca;
	archive->etcd_ca = best.etcd_ca;
	archive->lacks = best.lacks;
	return 0;
}
