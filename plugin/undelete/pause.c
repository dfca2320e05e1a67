/*
 * The garbage collector remembers missing owners by uid, and deletes their dependents without
 * asking again (absentOwnerCache in pkg/controller/garbagecollector).  So the controller-manager
 * that has seen the deletion must end before the first put.  The others have not run any controller
 * yet.
 *
 * None of them may lead before the last put, either: a Deployment that is there before its
 * ReplicaSet gets a new one.  So we hold their Lease meanwhile.
 */
#include "plugin/undelete/undelete.h"

#include "base/json.h"
#include "service/park_manifest.h"

#define LEASE UNDELETE_LEASES "/kube-controller-manager"
#define HOLDER "etcd-backup-undelete:" /* then the former holder, for a run that takes over */

enum { HOLD_S = 30, RENEW_MS = 5000, POLL_MS = 200, LEADER_MS = 120 * 1000, TRIES = 5 };

static const struct tree *get_lease(struct undelete *u, struct arena *arena, struct err *err)
{
	return kube_get(u->api, arena, LEASE, deadline_in(UNDELETE_ASK_MS), err);
}

static const char *holder_of(const struct tree *lease)
{
	const char *holder = tree_text(tree_at(lease, "spec", "holderIdentity", NULL));

	return holder ? holder : "";
}

/* Fails if the Lease has changed since pause->version. */
static int set_holder(struct undelete *u, struct pause *pause, const char *holder, struct err *err)
{
	struct tree *patch = tree_map(u->arena), *metadata = tree_map(u->arena),
		    *spec = tree_map(u->arena);
	scoped(buf) struct buf body = BUF_INIT(4096);

	tree_set_string(u->arena, metadata, "resourceVersion", pause->version);
	tree_set_string(u->arena, spec, "holderIdentity", holder);
	tree_set_number(u->arena, spec, "leaseDurationSeconds", HOLD_S);
	tree_set_string(u->arena, spec, "renewTime",
			arena_printf(u->arena, "%.19s.000000Z", TIME_TEXT(now_unix())));
	tree_set(u->arena, patch, "metadata", metadata);
	tree_set(u->arena, patch, "spec", spec);
	if (json_write(patch, true, &body, err))
		return -1;
	const struct kube_request request = { .method = "PATCH",
					      .type = "application/merge-patch+json",
					      .body = buf_str(&body) };
	const struct tree *lease =
		kube_send(u->api, u->arena, LEASE, &request, deadline_in(UNDELETE_ASK_MS), err);
	if (!lease)
		return err_in(err, "the Lease of kube-controller-manager");
	pause->version = stored_object_meta(lease, "resourceVersion");
	pause->renewed = now_ms();
	return 0;
}

/* *former: who held it; "": nobody; NULL: there is no such Lease.  *seconds: for how long. */
static int take_lease(struct undelete *u, struct pause *pause, const char **former,
		      uint64_t *seconds, struct err *err)
{
	for (int tries = 0; tries < TRIES && !err_is_final(err); tries++) {
		const struct tree *lease = get_lease(u, u->arena, err);
		if (!lease)
			return err->cause == CAUSE_MISSING ? 0 : -1;
		const char *holder = holder_of(lease);
		const char *duration =
			tree_text(tree_at(lease, "spec", "leaseDurationSeconds", NULL));
		*former = holder +
			  (strncmp(holder, HOLDER, strlen(HOLDER)) == 0 ? strlen(HOLDER) : 0);
		if (!duration || parse_uint(duration, 3600, seconds))
			*seconds = HOLD_S;
		pause->version = stored_object_meta(lease, "resourceVersion");
		pause->holder = arena_printf(u->arena, HOLDER "%s", *former);
		if (!set_holder(u, pause, pause->holder, err))
			return 0;
		pause->holder = NULL; /* the leader has just renewed it, most likely */
	}
	return -1;
}

/*
 * A holder is called HOSTNAME_UUID.  Without one, each may be at work.  kubelet would count the end
 * as a crash, and back off for up to five minutes; but with another annotation it is a new pod.
 */
static int end_leader(const struct undelete *u, struct node *node, const char *holder, bool *ended,
		      struct err *err)
{
	static const char *const programs[] = { "kube-controller-manager", NULL };
	const uint64_t deadline = deadline_in(UNDELETE_ASK_MS);
	struct service manager = service_controllers(node);
	scoped(buf) struct buf host = BUF_INIT(1024);
	struct pids pids = { .count = 0 };
	struct err why = ERR_INIT;

	manager.programs = programs;
	manager.run = u->run;
	if (node_run(node, argv("uname", "-n"), deadline, &host, err))
		return -1;
	buf_trim(&host);
	if (holder && (strncmp(holder, buf_str(&host), host.len) != 0 || holder[host.len] != '_'))
		return 0;
	if (service_find(&manager, deadline, &pids, err))
		return -1;
	if (!pids.count)
		return 0;
	*ended = true;
	if (renew_manifest(&manager, programs[0], 1, deadline, &why))
		print_warning("%s: kubelet may be slow to restart kube-controller-manager: %s",
			      node->name, why.text);
	return service_kill_once(&manager, deadline, err);
}

int pause_begin(struct undelete *u, struct pause *pause, struct err *err)
{
	const char *former = NULL;
	uint64_t seconds = 0;
	bool ended = false;

	if (take_lease(u, pause, &former, &seconds, err))
		return -1;
	*err = ERR_INIT;
	if (former && !*former)
		return 0;
	for (size_t i = 0; i < cluster_host_count(&u->found.cluster) && !(former && ended); i++)
		if (u->found.hosts[i].has_api &&
		    end_leader(u, &u->found.hosts[i].node, former, &ended, err))
			return err_in(err, "%s: ending kube-controller-manager",
				      u->found.hosts[i].node.name);
	/* a leader that is out of our reach ends by itself, before its Lease would have run out */
	for (const uint64_t end = deadline_in(seconds * 1000); !ended && now_ms() < end;)
		if (probe_pause(u->node, POLL_MS, err) || pause_renew(u, pause, err))
			return -1;
	return 0;
}

int pause_renew(struct undelete *u, struct pause *pause, struct err *err)
{
	return pause->holder && now_ms() >= pause->renewed + RENEW_MS
		       ? set_holder(u, pause, pause->holder, err)
		       : 0;
}

int pause_end(struct undelete *u, struct pause *pause, struct err *err)
{
	if (!pause->holder)
		return 0;
	pause->holder = NULL;
	return set_holder(u, pause, "", err);
}

int pause_wait_leader(struct undelete *u, const struct pause *pause, struct err *err)
{
	for (const uint64_t end = deadline_sooner(u->deadline, LEADER_MS); pause->version;) {
		scoped(arena) struct arena *arena = arena_new();
		if (*holder_of(get_lease(u, arena, err)))
			break;
		if (err_is_final(err))
			return -1;
		if (now_ms() >= end) {
			err_set(err, ERR_ALARM,
				"the objects are written, but no kube-controller-manager leads");
			return err_hint(err, "kubectl get pods -n kube-system -l "
					     "component=kube-controller-manager");
		}
		if (probe_pause(u->node, POLL_MS, err))
			return -1;
	}
	*err = ERR_INIT;
	return 0;
}
