#include "service/kubelet.h"

#include "base/log.h"
#include "node/scripts.h"
#include "service/park_manifest.h"

enum {
	POLL_MS = 50,
	ENDED_MS = 5000,
	STUCK_MS = 15000,
	STUCK_DOWN_MS = 3000, /* a kubelet that works needs 0.7 to 2 s */
	SURE_MS = 1500,
	RELIST_MS = 1100, /* kubelet looks at its containers once a second */
	STARTED_MS = 2500,
	ATTEMPTS = 4
};

enum { HAS_DIR = 1 << 0, HAS_CGROUP = 1 << 1, HAS_PROCESS = 1 << 2 };

/* signs[i]: HAS_ flags of pods[i]. */
static int look_for_pods(struct node *node, const char *const pods[], uint64_t deadline,
			 unsigned signs[PODS_MAX], struct err *err)
{
	static const char letters[] = "fcp"; /* in the order of the flags */
	const char *args[PODS_MAX + 5] = { SH(pod_signs) };
	scoped(buf) struct buf text = BUF_INIT(64 * 1024);

	for (size_t i = 0; pods[i]; i++)
		args[4 + i] = pods[i];
	if (node_run(node, args, deadline, &text, err))
		return -1;
	for (size_t i = 0; pods[i]; i++) {
		signs[i] = 0;
		for (unsigned bit = 0; letters[bit]; bit++) {
			scoped(mem) char *line = mem_printf("%s %c\n", pods[i], letters[bit]);
			if (strstr(buf_str(&text), line))
				signs[i] |= 1u << bit;
		}
	}
	return 0;
}

/*
 * When kubelet has cleaned up a pod, the cgroup is gone and the directory stays for a while.  If
 * housekeeping has removed both early, the pod ends only with kubelet's next look at its containers
 * (kubernetes 1.37, pkg/kubelet/pod_workers.go, podWorkerLoop), and we can only wait until
 * *sure_at.
 */
static bool have_ended(const char *const pods[], const unsigned signs[], uint64_t *sure_at)
{
	for (size_t i = 0; pods[i]; i++) {
		if (signs[i] & HAS_CGROUP && *sure_at < deadline_in(RELIST_MS))
			*sure_at = deadline_in(RELIST_MS);
		if (signs[i] & HAS_CGROUP || (!(signs[i] & HAS_DIR) && now_ms() < *sure_at))
			return false;
	}
	return true;
}

static int wait_ended(const struct service *s, const char *const pods[], uint64_t wait_ms,
		      uint64_t deadline, bool *ended, struct err *err)
{
	const uint64_t limit = deadline_sooner(deadline, wait_ms);
	uint64_t sure_at = s->memory->stopped_at + SURE_MS;

	/* the cgroups of forgotten pods stay until kubelet reaches the API */
	*ended = s->memory->kubelet_forgot_pods;
	if (s->memory->kubelet_restarted)
		return 0;
	for (;;) {
		unsigned signs[PODS_MAX];
		if (look_for_pods(s->node, pods, deadline, signs, err))
			return -1;
		*ended = have_ended(pods, signs, &sure_at);
		if (*ended || now_ms() >= limit)
			return 0;
		if (probe_pause(s->node, POLL_MS, err))
			return -1;
	}
}

int kubelet_wait_ended(const struct service *s, const char *const pods[], uint64_t deadline,
		       struct err *err)
{
	bool ended;

	return wait_ended(s, pods, ENDED_MS, deadline, &ended, err);
}

/* A failed restart is no error: the manifests must go back in any case. */
static int restart_kubelet(const struct service *s, uint64_t deadline, struct err *err)
{
	int status;

	if (node_try(s->node, argv("systemctl", "restart", "kubelet"), deadline, NULL, &status,
		     err))
		return -1;
	log_at(status ? 0 : 1,
	       "%s: kubelet ignores its manifests; systemctl restart kubelet: exit %d",
	       s->node->name, status);
	s->memory->kubelet_restarted = s->memory->kubelet_forgot_pods = status == 0;
	return 0;
}

int kubelet_release_pods(const struct service *s, const char *const pods[], uint64_t deadline,
			 struct err *err)
{
	const uint64_t stuck_ms = s->cluster_down ? STUCK_DOWN_MS : STUCK_MS;
	const uint64_t wait_ms = s->memory->stopped_at
					 ? (uint64_t)ms_until(s->memory->stopped_at + stuck_ms)
					 : stuck_ms;
	bool ended;

	if (wait_ended(s, pods, wait_ms, deadline, &ended, err))
		return -1;
	return ended ? 0 : restart_kubelet(s, deadline, err);
}

/* Waits until kubelet is starting all pods, or until limit.  started[i] is for pods[i]. */
static int wait_begun(const struct service *s, const char *const pods[], uint64_t limit,
		      uint64_t deadline, bool started[PODS_MAX], bool *all, struct err *err)
{
	for (;;) {
		unsigned signs[PODS_MAX];
		if (look_for_pods(s->node, pods, deadline, signs, err))
			return -1;
		*all = true;
		for (size_t i = 0; pods[i]; i++) {
			started[i] = signs[i] & (HAS_CGROUP | HAS_PROCESS);
			*all &= started[i];
		}
		if (*all || now_ms() >= limit)
			return 0;
		if (probe_pause(s->node, POLL_MS, err))
			return -1;
	}
}

int kubelet_wait_started(const struct service *s, const char *const pods[], uint64_t deadline,
			 struct err *err)
{
	/* it has not reached the API, so a rewritten manifest would block the pod again */
	if (s->memory->kubelet_restarted)
		return 0;
	for (unsigned attempt = 1;; attempt++) {
		bool started[PODS_MAX], all;
		if (wait_begun(s, pods, deadline_sooner(deadline, attempt * STARTED_MS), deadline,
			       started, &all, err))
			return -1;
		if (all || now_ms() >= deadline)
			return 0;
		if (attempt == ATTEMPTS)
			return restart_kubelet(s, deadline, err);
		/* An undo keeps the original.  Before a resume, the node may have rebooted. */
		if (s->undoing || !s->memory->parked)
			continue;
		for (size_t i = 0; pods[i]; i++) {
			if (started[i])
				continue;
			log_at(2, "%s: kubelet has not started %s: rewriting its manifest",
			       s->node->name, pods[i]);
			if (renew_manifest(s, pods[i], attempt, deadline, err))
				return -1;
		}
	}
}
