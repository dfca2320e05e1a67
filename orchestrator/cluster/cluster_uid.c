#include "cluster/cluster_uid.h"

#include "cluster/member_state.h"
#include "kube/stored_object.h"

enum { ASK_MS = 5 * 1000 };

struct request {
	const struct discovery *d;
	const char *key;
	const char *uid;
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
	request->uid =
		stored_object_uid(stored_object_read(request->d->arena, value.data, value.len));
	return 0;
}

const char *cluster_uid(struct discovery *d, bool of_emptied)
{
	struct request request = {
		.d = d, .key = arena_printf(d->arena, "%s" KUBE_SYSTEM_KEY, discover_key_prefix(d))
	};
	struct err err = ERR_INIT;
	size_t order[CLUSTER_MEMBERS_MAX];
	size_t i = !of_emptied && cluster_running_members(d, order) ? order[0] : 0;

	while (i < d->cluster.count && (!d->hosts[i].answers || d->hosts[i].emptied != of_emptied))
		i++;
	if (i == d->cluster.count)
		return NULL;
	if (fleet_run_on(d->fleet, i, read_uid, &request, &err))
		log_at(1, "%s: cannot read the UID of kube-system: %s", d->hosts[i].node.name,
		       err.text);
	return request.uid;
}

int cluster_ask_emptied(struct etcd_client *client, const char *prefix, uint64_t deadline,
			bool *emptied, struct err *err)
{
	static const char *const keys[] = { KUBEADM_KEYS };
	scoped(buf) struct buf value = BUF_SECRET(KUBE_STORED_MAX);
	bool exists = false;

	for (size_t i = 0; i < LENGTH(keys) && !exists; i++) {
		scoped(mem) char *key = mem_printf("%s%s", prefix, keys[i]);
		if (etcd_get_value(client, key, deadline, &value, &exists, err))
			return -1;
	}
	*emptied = !exists;
	return 0;
}

void cluster_accept_emptied(struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		d->hosts[i].emptied = false;
}

void cluster_ignore_answers(struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		d->hosts[i].answers = false;
}

bool cluster_is_emptied(const struct discovery *d)
{
	bool emptied = false;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (d->hosts[i].answers && !d->hosts[i].emptied)
			return false;
		emptied |= d->hosts[i].answers;
	}
	return emptied;
}
