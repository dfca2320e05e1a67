/* Bucket "key" is sorted by revision, so a key's later entries override its earlier ones. */
#include "kube/side_effects.h"

#include "base/base64.h"
#include "base/json.h"
#include "db/etcd_db_meta.h"
#include "etcd/etcd_names.h"

#include <stdio.h>

enum { DOWNGRADE_MAX = 4096, KUBECONFIG_MAX = 64 * 1024 };

struct reading {
	struct arena *arena;
	struct side_effects *out;
	struct etcd_db_info info;
	uint64_t pages;
};

static int count_pages(void *arg, const struct bolt_page *page, struct err *err)
{
	struct reading *r = arg;

	(void)err;
	r->pages += page->pages;
	return 0;
}

/* The name follows the first `before` bytes of the key. */
static void update_names(struct reading *r, struct name_set *set, const struct etcd_kv *kv,
			 size_t before)
{
	const char *name = (const char *)kv->key.data + before;
	size_t len = kv->key.len - before;

	if (kv->tombstone)
		name_set_remove(set, name, len);
	else
		name_set_add(set, r->arena, name, len);
}

/* NULL also for a tombstone, which has no value. */
static const struct tree *read_object(const struct reading *r, const struct etcd_kv *kv)
{
	struct bolt_slice value;

	return etcd_kv_value(kv, &value) ? stored_object_read(r->arena, value.data, value.len)
					 : NULL;
}

/* kubeadm publishes the cluster's CA in cluster-info, for nodes that join. */
static void read_cluster_ca(struct reading *r, const struct tree *cluster_info)
{
	scoped(buf) struct buf pem = BUF_INIT(KUBECONFIG_MAX);
	const struct tree *config = stored_config_yaml(r->arena, cluster_info, "kubeconfig");
	const char *ca = tree_string(tree_get(tree_first(config, "clusters"), "cluster"),
				     "certificate-authority-data");

	r->out->cluster_ca[0] = '\0';
	if (ca && !base64_decode(ca, strlen(ca), &pem))
		certificate_fingerprints(buf_str(&pem), pem.len, r->out->cluster_ca);
}

static void read_uid(struct reading *r, const struct tree *kube_system)
{
	const char *uid = stored_object_uid(kube_system);

	snprintf(r->out->uid, sizeof(r->out->uid), "%s", uid ? uid : "");
}

static int visit_key(struct reading *r, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_kv kv;
	const char *problem = etcd_kv_read(entry, &kv);
	const size_t skip = strlen(r->out->prefix);

	if (problem)
		return err_set(err, ERR_CORRUPT, "%s", problem);
	if (!etcd_key_below(kv.key, r->out->prefix))
		return 0;
	kv.key = (struct bolt_slice){ kv.key.data + skip, kv.key.len - skip };
	if (etcd_key_below(kv.key, KUBE_NODES_BELOW))
		update_names(r, &r->out->nodes, &kv, strlen(KUBE_NODES_BELOW));
	else if (etcd_key_below(kv.key, KUBE_APIS_BELOW))
		update_names(r, &r->out->api_servers, &kv, strlen(KUBE_APIS_BELOW));
	else if (etcd_key_below(kv.key, KUBEADM_BINDINGS))
		update_names(r, &r->out->bindings, &kv, strlen(KUBEADM_BINDINGS));
	else if (bolt_is(kv.key, CLUSTER_INFO_KEY))
		read_cluster_ca(r, read_object(r, &kv));
	else if (bolt_is(kv.key, KUBE_SYSTEM_KEY))
		read_uid(r, read_object(r, &kv));
	return 0;
}

/* Stops the walk at the first key that shows the prefix. */
static int find_prefix(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_kv kv;

	(void)err;
	return entry->level == 1 && !etcd_kv_read(entry, &kv) && object_prefix_of(kv.key, arg);
}

/*
 * See server/storage/schema/membership.go in etcd 3.5 to 3.7.  A downgrade is
 * {"target-version":"3.6.0","enabled":true} (server/etcdserver/version/downgrade.go), and is
 * ignored if it does not parse.
 */
static void read_versions(struct reading *r, const struct bolt_entry *entry)
{
	const char *value = (const char *)entry->value.data;
	const size_t len = entry->value.len;

	if (bolt_is(entry->key, "clusterVersion") && len && len < sizeof(r->out->version))
		snprintf(r->out->version, sizeof(r->out->version), "%.*s", (int)len, value);
	if (!bolt_is(entry->key, "downgrade"))
		return;
	const struct tree *map = json_parse(r->arena, value, len, DOWNGRADE_MAX, NO_ERR);
	const char *target = tree_string(map, "target-version");
	if (target && tree_is_true(map, "enabled"))
		snprintf(r->out->downgrade, sizeof(r->out->downgrade), "%s", target);
}

static int visit_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct reading *r = arg;

	if (entry->level != 1)
		return 0;
	if (bolt_is(entry->bucket, "key"))
		return visit_key(r, entry, err);
	if (bolt_is(entry->bucket, "alarm"))
		return etcd_db_add_alarm(&r->info, entry, err);
	if (bolt_is(entry->bucket, "auth"))
		return etcd_db_add_auth(&r->info, entry, err);
	if (bolt_is(entry->bucket, "cluster"))
		read_versions(r, entry);
	r->out->leases += bolt_is(entry->bucket, "lease");
	return 0;
}

int side_effects_read(const struct bolt_map *map, struct arena *arena, struct side_effects *out,
		      struct err *err)
{
	struct side_effects found = { .prefix = OBJECT_PREFIX_DEFAULT };
	struct err stopped = ERR_INIT; /* the second walk reports any damage */
	struct reading r = { .arena = arena, .out = &found };
	const struct bolt_visitor visitor = { .arg = &r,
					      .page = count_pages,
					      .entry = visit_entry };

	bolt_walk(map, "key", &(struct bolt_visitor){ .arg = found.prefix, .entry = find_prefix },
		  &stopped);
	if (bolt_walk(map, NULL, &visitor, err))
		return -1;
	found.alarms = r.info.alarm_kinds;
	memcpy(found.alarm_names, r.info.alarm_names, sizeof(found.alarm_names));
	found.auth = r.info.auth;
	found.in_use = (r.pages + 2) * map->page_size; /* the walk skips the two meta pages */
	*out = found;
	return 0;
}
