/* rebuild_open: what is left of the cluster: its snapshot and its control plane's files. */
#include "plugin/rebuild/rebuild.h"

#include "base/yaml.h"
#include "cluster/live_snapshot.h"
#include "pki/collect.h"

enum { READ_MS = 60 * 1000 };

void rebuild_release(struct rebuild *rebuild)
{
	pki_archive_release(&rebuild->archive);
	arena_wipe(rebuild->arena);
	rebuild->arena = NULL;
}

static const struct tree *parse_or_null(struct arena *arena, const char *text)
{
	return text ? yaml_parse(arena, text, strlen(text), KUBE_STORED_MAX, NO_ERR) : NULL;
}

static void add_old_host(struct rebuild *r, const char *name, const char *peer_url)
{
	scoped(mem) char *address = url_host(peer_url);

	if (*name && *address && !text_is_loopback(address) && r->old_count < CLUSTER_MEMBERS_MAX)
		r->old[r->old_count++] =
			(struct old_host){ .name = arena_strdup(r->arena, name),
					   .address = arena_strdup(r->arena, address) };
}

/* kubeadm gives a member the name of its Node.  The database may have members that etcd has not. */
static void find_old_hosts(struct rebuild *r, const struct metadata *metadata,
			   const struct etcd_members *stored)
{
	const struct member *own = &r->archive.hosts[r->archive.with_keys].member;

	for (size_t i = 0; metadata && i < metadata->cluster.count; i++)
		add_old_host(r, metadata->cluster.members[i].name,
			     metadata->cluster.members[i].peer_url);
	for (size_t i = 0; !metadata && i < stored->count; i++)
		add_old_host(r, stored->list[i].name, stored->list[i].peer_urls);
	if (!r->old_count)
		add_old_host(r, own->name, own->peer_url);
}

/* cluster-info has the URL that workers have joined by. */
static int find_old_server(struct rebuild *r, const char *cluster_info, struct err *err)
{
	const struct apiserver *api = &r->archive.hosts[r->archive.with_keys].api;
	const char *server =
		tree_text(tree_at(tree_first(parse_or_null(r->arena, cluster_info), "clusters"),
				  "cluster", "server", NULL));
	const char *endpoint =
		tree_string(parse_or_null(r->arena, r->kubeadm_config), "controlPlaneEndpoint");
	const char *address = r->old[0].address;

	if (!server && (!endpoint || !*endpoint))
		endpoint = arena_printf(r->arena, strchr(address, ':') ? "[%s]" : "%s", address);
	r->old_server = server ? server : arena_printf(r->arena, "https://%s", endpoint);
	if (!server && !url_port(r->old_server))
		r->old_server = arena_printf(r->arena, "%s:%u", r->old_server, api->port);
	if (rebuild_server_is_plain(r->old_server))
		return 0;
	return err_set(err, ERR_CONFIG, "the API's URL is not valid: %.200s", r->old_server);
}

bool rebuild_is_old_holder(const struct rebuild *r, const char *holder)
{
	for (size_t i = 0; holder && i < r->old_count; i++) {
		const size_t len = strlen(r->old[i].name);
		if (strncmp(holder, r->old[i].name, len) == 0 &&
		    (!holder[len] || holder[len] == '_'))
			return true;
	}
	return false;
}

struct search {
	struct rebuild *rebuild;
	const char *prefix;
};

static int note_lease(void *arg, const struct etcd_kv *kv, struct err *err)
{
	const struct search *search = arg;
	struct rebuild *r = search->rebuild;
	const size_t len = strlen(search->prefix);
	struct bolt_slice value;

	(void)err;
	if (kv->key.len <= len || memcmp(kv->key.data, search->prefix, len) != 0 ||
	    !etcd_kv_value(kv, &value))
		return 0;
	const struct tree *lease = stored_object_read(r->arena, value.data, value.len);
	const char *name =
		arena_strndup(r->arena, (const char *)kv->key.data + len, kv->key.len - len);
	if (rebuild_is_old_holder(r, tree_text(tree_at(lease, "spec", "holderIdentity", NULL))))
		tree_add(r->old_leases, tree_new_string(r->arena, name));
	return 0;
}

/* Finds the CronJobs and the Deployment of `schedule`, and the objects that these have made. */
static int note_backup_job(void *arg, const struct etcd_kv *kv, struct err *err)
{
	const struct search *search = arg;
	struct rebuild *r = search->rebuild;
	struct object_name object;
	struct bolt_slice value;

	(void)err;
	if (!etcd_key_below(kv->key, search->prefix) || !etcd_kv_value(kv, &value))
		return 0;
	scoped(arena) struct arena *arena = arena_new();
	object_name_of(search->prefix, kv->key, &object);
	if (object.group.len || !text_among(bolt_strdup(arena, object.resource),
					    " cronjobs jobs deployments replicasets pods "))
		return 0;
	const char *name = tree_text(tree_at(stored_object_read(arena, value.data, value.len),
					     "metadata", "labels", "app.kubernetes.io/name", NULL));
	if (text_same(name, "etcd-backup") || text_same(name, "etcd-backup-archive"))
		tree_add(r->backup_jobs, tree_new_string(r->arena, bolt_strdup(arena, kv->key) +
									   strlen(search->prefix)));
	return 0;
}

static int read_cluster(struct rebuild *r, const struct plan *plan, struct err *err)
{
	scoped(live_database) struct live_database data = LIVE_DATABASE_INIT;
	struct etcd_db *db = &data.db;

	if (live_database_read(&plan->snapshot.file, &data, err) ||
	    etcd_db_keys_at(db, db->revision, err))
		return err_in(err, "%s", plan->snapshot.shown);
	r->kubelet_config =
		stored_config(stored_object_find(db, r->arena, KUBELET_CONFIG_KEY), "kubelet");
	r->kubeadm_config = stored_config(stored_object_find(db, r->arena, KUBEADM_CONFIG_KEY),
					  "ClusterConfiguration");
	if (!r->kubeadm_config)
		r->kubeadm_config = r->archive.kubeadm_config;
	if (!tree_string(parse_or_null(r->arena, r->kubeadm_config), "apiVersion")) {
		err_set(err, ERR_CONFIG, "%s has no ConfigMap kubeadm-config that can be read",
			plan->snapshot.shown);
		return err_hint(err, "rebuild needs a cluster that kubeadm has made; see \"By "
				     "hand\" in docs/rebuild.md");
	}
	find_old_hosts(r, plan_metadata(plan), &data.info.members);
	if (!r->old_count)
		return err_set(err, ERR_CONFIG, "%s names no member", plan->snapshot.shown);
	struct search search = { r, arena_printf(r->arena, "%s/leases/kube-system/", db->prefix) };
	r->old_leases = tree_list(r->arena);
	r->backup_jobs = tree_list(r->arena);
	if (etcd_keys_each(db->keys, note_lease, &search, err) ||
	    etcd_keys_each(db->keys, note_backup_job, &(struct search){ r, db->prefix }, err))
		return err_in(err, "%s", plan->snapshot.shown);
	return find_old_server(
		r, stored_config(stored_object_find(db, r->arena, CLUSTER_INFO_KEY), "kubeconfig"),
		err);
}

/* *out: that entry of the ConfigMap at the key, in the arena; NULL: there is none. */
static int ask_config(struct etcd_client *client, struct arena *arena, const char *key,
		      const char *entry, const char **out, struct err *err)
{
	scoped(buf) struct buf value = BUF_SECRET(KUBE_STORED_MAX);
	bool found;

	if (etcd_get_value(client, key, deadline_in(READ_MS), &value, &found, err))
		return -1;
	*out = arena_strdup(arena,
			    stored_config(stored_object_read(arena, value.data, value.len), entry));
	return 0;
}

int rebuild_open_peer(struct node *node, const struct member *member, const char *prefix,
		      struct old_host old, struct rebuild *r, struct err *err)
{
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline_in(READ_MS), err);
	const char *left_out, *cluster_info; /* check-blank names what the host lacks */

	*r = (struct rebuild){
		.arena = arena_new(),
		.archive = { .arena = arena_new(), .shown = "its files", .count = 1 },
		.old = { old },
		.old_count = 1,
		.is_rehearsal = member->is_rehearsal,
		.files_of_peer = true
	};
	pki_host_init(&r->archive.hosts[0], node->name);
	if (!client ||
	    pki_files_read(node, member, deadline_in(READ_MS), &r->archive.hosts[0], &left_out,
			   err) ||
	    pki_archive_check(&r->archive, NULL, err) ||
	    ask_config(client, r->arena, arena_printf(r->arena, "%s" KUBEADM_CONFIG_KEY, prefix),
		       "ClusterConfiguration", &r->kubeadm_config, err) ||
	    ask_config(client, r->arena, arena_printf(r->arena, "%s" CLUSTER_INFO_KEY, prefix),
		       "kubeconfig", &cluster_info, err))
		return -1;
	if (!r->kubeadm_config) {
		err_set(err, ERR_CONFIG, "etcd has no ConfigMap kubeadm-config that can be read");
		return err_hint(err, "if it was deleted: kubectl etcd-backup undelete");
	}
	return find_old_server(r, cluster_info, err);
}

static int refuse_external(struct err *err)
{
	err_set(err, ERR_UNSAFE,
		"this cluster's etcd was external, and rebuild makes only stacked ones");
	return err_hint(err, "install etcd on its hosts as it was, restore there, and only then "
			     "start the API servers: see \"By hand\" in docs/rebuild.md");
}

static int open_files(const struct rebuild_settings *settings, const struct snapshot *snapshot,
		      struct pki_archive *out, struct err *err)
{
	if (snapshot->has_metadata && cluster_is_external(&snapshot->metadata.cluster))
		return refuse_external(err);
	if (pki_archive_open(settings->plan->snapshot, snapshot, settings->pki, out, err))
		return -1;
	return out->hosts[out->with_keys].has_etcd ? 0 : refuse_external(err);
}

struct replay_hosts {
	const struct rebuild_settings *settings;
	struct rebuild *rebuild;
	struct discovery *discovery;
	bool may_ask;
};

/*
 * The replay runs the image that the files name, on the store's data, before the user has seen a
 * plan.  So the chain of trust comes first: the profile or the kubeconfig has the files' CA, and
 * their etcd CA must have signed the base.
 */
static int find_hosts(void *arg, const struct snapshot *base, struct pitr_hosts *out,
		      struct err *err)
{
	const struct replay_hosts *hosts = arg;
	struct rebuild *r = hosts->rebuild;
	struct discovery *d = hosts->discovery;

	if (open_files(hosts->settings, base, &r->archive, err) ||
	    rebuild_check_ca(hosts->settings, r, err) ||
	    discover_blank(hosts->settings->plan->discover, d, err))
		return -1;
	const char *image = r->archive.hosts[r->archive.with_keys].member.image;
	if (r->archive.etcd_ca)
		d->cluster.ca_fingerprint = arena_printf(d->arena, "%.64s", r->archive.etcd_ca);
	for (size_t i = 0; i < d->cluster.count; i++) {
		d->cluster.members[i].image = image;
		discover_assume_host(d, i,
				     (struct host){ .read = hosts->may_ask && image,
						    .ca_bundle = r->archive.etcd_ca });
	}
	out->cluster = d;
	if (!r->ca_voucher && !hosts->settings->pki)
		out->doubt = arena_printf(d->arena,
					  "has the CA %.64s, and no kubeconfig vouches for that",
					  r->archive.cluster_ca);
	return 0;
}

int rebuild_open(const struct rebuild_settings *settings, const char *name, bool may_ask,
		 struct plan *plan, struct rebuild *out, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	struct replay_hosts hosts = { settings, out, &discovery, may_ask };
	struct pitr_settings pitr = *settings->plan->pitr;
	struct plan_settings opening = *settings->plan;

	pitr.find_hosts = find_hosts;
	pitr.find_hosts_arg = &hosts;
	opening.pitr = &pitr;
	out->arena = arena_new();
	out->is_rehearsal = settings->is_rehearsal;
	if (snapshot_keys_read(opening.snapshot->keys, err) ||
	    plan_open(&opening, name, plan, NULL, err) || plan_read_keys(plan, err) ||
	    (!out->archive.arena && open_files(settings, &plan->snapshot, &out->archive, err)))
		return -1;
	return read_cluster(out, plan, err);
}
