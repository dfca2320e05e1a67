/*
 * status_objects: whether etcd still has the objects without which a kubeadm cluster fails, and
 * what fills it if it is full.  It asks etcd, because the API may refuse us for that very reason.
 */
#include "cluster/member_state.h"
#include "cluster/space_usage.h"
#include "etcd/etcd_records.h"
#include "kube/stored_object.h"
#include "plugin/status/status.h"

enum { ASK_MS = 10 * 1000, USAGE_MS = 2 * 60 * 1000 };

enum need {
	NEED_ALWAYS,
	NEED_FOR_RIGHTS, /* kubeadm's documentation deletes it to revoke admin.conf */
	NEED_OPTIONAL,   /* only a deletion in the last minutes is suspicious */
};

static const struct vital_object {
	const char *key, *name, *namespace_;
	enum need need;
	const char *config; /* of an add-on: who removes that on purpose removes this key, too */
} vital[] = {
	{ "/clusterrolebindings/kubeadm:cluster-admins",
	  "clusterrolebinding/kubeadm:cluster-admins", NULL, NEED_FOR_RIGHTS, NULL },
	{ KUBEADM_CONFIG_KEY, "configmap/kubeadm-config", "kube-system", NEED_ALWAYS, NULL },
	{ KUBELET_CONFIG_KEY, "configmap/kubelet-config", "kube-system", NEED_ALWAYS, NULL },
	{ "/daemonsets/kube-system/kube-proxy", "daemonset/kube-proxy", "kube-system",
	  NEED_OPTIONAL, "/configmaps/kube-system/kube-proxy" },
	{ "/deployments/kube-system/coredns", "deployment/coredns", "kube-system", NEED_OPTIONAL,
	  "/configmaps/kube-system/coredns" },
};
enum { VITAL = LENGTH(vital) };

struct search {
	const struct status *status;
	const char *prefix;
	bool is_missing[VITAL], was_deleted[VITAL];
};

static int has_key(struct etcd_client *client, const struct search *search, const char *key,
		   bool *exists, struct err *err)
{
	scoped(mem) char *whole = mem_printf("%s%s", search->prefix, key);
	scoped(buf) struct buf value = BUF_SECRET(KUBE_STORED_MAX);

	return etcd_get_value(client, whole, deadline_in(ASK_MS), &value, exists, err);
}

static void note_deletion(void *arg, const struct etcd_event *event)
{
	struct search *search = arg;

	for (size_t i = 0; event->deleted && i < VITAL; i++)
		search->was_deleted[i] |= text_ends(event->now.key, vital[i].key);
}

static int search_member(struct node *node, void *arg, struct err *err)
{
	struct search *search = arg;
	const struct member *member = &search->status->found->cluster.members[node->index];
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline_in(ASK_MS), err);
	bool needs_history = false;
	uint64_t oldest;

	for (size_t i = 0; i < VITAL; i++) {
		bool exists = true, is_wanted = true;
		if (vital[i].need == NEED_FOR_RIGHTS && !search->status->is_denied)
			continue;
		if (!client || has_key(client, search, vital[i].key, &exists, err) ||
		    (!exists && vital[i].config &&
		     has_key(client, search, vital[i].config, &is_wanted, err)))
			return -1;
		search->is_missing[i] = !exists && is_wanted;
		needs_history |= search->is_missing[i] && vital[i].need == NEED_OPTIONAL;
	}
	return needs_history ? etcd_history(client, note_deletion, search, &oldest, err) : 0;
}

static void find_lost(struct status *s, size_t member)
{
	struct search search = { .status = s, .prefix = discover_key_prefix(s->found) };
	struct err err = ERR_INIT;

	if (fleet_run_on(s->found->fleet, member, search_member, &search, &err))
		status_note_unchecked(s, "kubeadm's objects: %s", err.text);
	for (size_t i = 0; i < VITAL; i++) {
		const struct vital_object *object = &vital[i];
		if (!search.is_missing[i] ||
		    (object->need == NEED_OPTIONAL && !search.was_deleted[i]))
			continue;
		if (!s->lost.name)
			s->lost = (struct lost_object){ .name = object->name,
							.namespace_ = object->namespace_,
							.locks_out =
								object->need == NEED_FOR_RIGHTS };
		s->lost.all = arena_join_list(s->arena, s->lost.all, ", ", object->name);
	}
}

static void find_what_fills(struct status *s)
{
	struct space_usage usage;
	struct err err = ERR_INIT;

	if (space_usage_read(s->found, deadline_in(USAGE_MS), &usage, &err)) {
		s->full = arena_printf(s->arena, "etcd has raised the alarm NOSPACE; %s", err.text);
		return;
	}
	s->full = space_usage_text(s->arena, &usage);
	s->full_advice = space_usage_fits(&usage) ? NULL : space_usage_advice(s->arena, &usage);
}

void status_ask_objects(struct status *s)
{
	const struct discovery *d = s->found;
	size_t i = 0;

	while (i < d->cluster.count && member_state(&d->hosts[i]) != MEMBER_SERVES)
		i++;
	if (i == d->cluster.count)
		return;
	if (d->hosts[i].status.error_flags & ETCD_NO_SPACE)
		find_what_fills(s);
	if (discover_known_prefix(d) && d->cluster.members[i].by_kubeadm)
		find_lost(s, i);
}
