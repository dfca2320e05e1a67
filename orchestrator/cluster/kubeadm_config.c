#include "cluster/kubeadm_config.h"

#include "kube/stored_object.h"
#include "snapshot/database_copy.h"
#include "snapshot/memory_file.h"

enum { ASK_MS = 10 * 1000, COPY_MS = 10 * 60 * 1000, STALL_MS = 60 * 1000, COPIES = 3 };

struct request {
	const struct discovery *d;
	const char *config, *data_dir;
};

static int take_config(struct request *r, const struct tree *object, struct err *err)
{
	r->config = arena_strdup(r->d->arena, stored_config(object, "ClusterConfiguration"));
	return r->config ? 0
			 : err_set(err, ERR_CONFIG, "it has no kubeadm-config that can be read");
}

static int ask_member(struct node *node, void *arg, struct err *err)
{
	struct request *r = arg;
	const uint64_t deadline = deadline_in(ASK_MS);
	scoped(arena) struct arena *arena = arena_new();
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &r->d->cluster.members[node->index], deadline, err);
	scoped(buf) struct buf value = BUF_INIT(KUBE_STORED_MAX);
	const char *key = arena_printf(arena, "%s" KUBEADM_CONFIG_KEY, discover_key_prefix(r->d));
	bool found;

	if (!client || etcd_get_value(client, key, deadline, &value, &found, err))
		return -1;
	return take_config(r, stored_object_read(arena, buf_str(&value), value.len), err);
}

static int write_copy(void *arg, const void *data, size_t len, struct err *err)
{
	return sink_write(arg, data, len, err);
}

/* An etcd that refuses our certificate may still run, and write to the file meanwhile. */
static int read_database(struct node *node, void *arg, struct err *err)
{
	struct request *r = arg;
	scoped(arena) struct arena *arena = arena_new();
	scoped(memory_file) struct memory_file file = { .fd = -1 };
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct database_copy copy = { .path = arena_printf(arena, "%s/member/snap/db",
							   r->data_dir) };
	const struct snapshot_call call = { false, deadline_in(COPY_MS), STALL_MS, write_copy,
					    &file.sink };
	struct etcd_snapshot snapshot;
	struct etcd_db_info info;

	if (memory_file_open(&file, MEMORY_MAX, err) ||
	    database_copy_begin(node, &copy, call.deadline, err) ||
	    database_copy_stream(node, &copy, COMPRESS_NONE, &call, &snapshot, err) ||
	    sink_end(&file.sink, err) || bolt_map_open(file.fd, copy.size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err) || etcd_db_keys_at(&db, db.revision, err))
		return err_in(err, "%s", copy.path);
	return take_config(r, stored_object_find(&db, arena, KUBEADM_CONFIG_KEY), err);
}

const char *kubeadm_config_read(const struct discovery *d, const char *data_dir, struct err *err)
{
	struct request r = { .d = d };

	err_set(err, ERR_CONFIG, "no member's settings are known");
	for (int pass = 0; pass <= COPIES; pass++)
		for (size_t i = 0; i < d->cluster.count && !err_is_final(err); i++) {
			r.data_dir = d->hosts[i].read && pass < COPIES
					     ? d->cluster.members[i].data_dir
					     : data_dir;
			if (pass ? !d->hosts[i].reached : !d->hosts[i].answers)
				continue;
			if (!fleet_run_on(d->fleet, i, pass ? read_database : ask_member, &r,
					  err)) {
				*err = ERR_INIT;
				return r.config;
			}
			err_in(err, "%s", d->hosts[i].node.name);
		}
	return NULL;
}
