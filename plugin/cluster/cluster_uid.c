#include "plugin/cluster/cluster_uid.h"

#include "base/log.h"
#include "db/kube_objects.h"

enum { ASK_MS = 5 * 1000 };

struct request {
	const struct discovery *d;
	const char *key;
	char uid[KUBE_UID_SIZE];
};

static int read_uid(struct node *node, void *arg, struct err *err)
{
	struct request *request = arg;
	uint64_t deadline = deadline_in(ASK_MS);
	scoped(buf) struct buf value = BUF_INIT(KUBE_STORED_MAX);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &request->d->cluster.members[node->index], deadline, err);
	bool exists = false;

	if (!client || etcd_get_value(client, request->key, deadline, &value, &exists, err))
		return -1;
	return exists ? kube_object_uid(value.data, value.len, request->uid, err) : 0;
}

const char *cluster_uid(struct discovery *d)
{
	struct request request = {
		.d = d, .key = arena_printf(d->arena, "%s" KUBE_SYSTEM_KEY, discover_key_prefix(d))
	};
	struct err err = ERR_INIT;
	size_t i = 0;

	while (i < d->cluster.count && !d->found[i].answers)
		i++;
	if (i == d->cluster.count)
		return NULL;
	if (fleet_run_on(d->fleet, i, read_uid, &request, &err))
		log_at(1, "%s: cannot read the UID of kube-system: %s", d->nodes[i].name, err.text);
	return request.uid[0] ? arena_strdup(d->arena, request.uid) : NULL;
}
