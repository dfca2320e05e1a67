/*
 * static_pod: the driver for kubeadm's pods.  One is stopped by moving its manifest out of
 * kubelet's directory, and started by putting the manifest back.
 */
#include "base/clock.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/yaml.h"
#include "node/scripts.h"
#include "service/kubelet.h"
#include "service/manifests.h"
#include "service/park_manifest.h"

enum { POD_MS = 90 * 1000, POLL_MS = 50 };

/* The manifest is in its place, or parked by this very run when it is resumed. */
static int check_manifests(const struct service *s, uint64_t deadline, struct err *err)
{
	struct manifest_place at[PODS_MAX];

	if (find_manifests(s, deadline, at, err))
		return -1;
	if (at[0].live || at[0].parked)
		return manifests_check(s->node, deadline, err);
	err_set(err, ERR_REMOTE, MANIFESTS "/%s.yaml does not exist", s->programs[0]);
	return err_hint(err,
			"an unfinished run may have moved it: kubectl etcd-backup resume, without "
			"arguments, lists such runs; otherwise put the manifest back first");
}

static int check_kubelet(const struct service *s, uint64_t deadline, struct err *err)
{
	int status;

	if (node_try(s->node, argv("systemctl", "is-active", "--quiet", "kubelet"), deadline, NULL,
		     &status, err))
		return -1;
	if (!status)
		return 0;
	err_set(err, ERR_REMOTE, "kubelet is not running; it is needed to start %s",
		s->programs[0]);
	return err_hint(err, "on that node: systemctl start kubelet");
}

static int read_settings(const struct service *s, struct arena *arena, uint64_t deadline,
			 struct settings *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	scoped(mem) char *path = NULL;
	struct manifest_place at[PODS_MAX];

	*out = (struct settings){ .source = NULL };
	if (find_manifests(s, deadline, at, err))
		return -1;
	if (!at[0].live && !at[0].parked && !s->new_files)
		return 0;
	if (pick_manifest(s, s->programs[0], !at[0].live, deadline, &path, err) ||
	    node_read(s->node, path, deadline, &text, err))
		return -1;
	const struct tree *pod = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, err);
	if (!pod)
		return err_in(err, "%s", path);
	*out = static_pod_settings(arena, pod, s->programs[0], path);
	return 0;
}

static int set_no_manifest(const struct service *s, struct err *err)
{
	return err_set(err, ERR_REMOTE,
		       "%s.yaml is neither in " MANIFESTS " nor where run %s has parked it",
		       s->programs[0], s->run);
}

static int stop(const struct service *s, uint64_t deadline, struct err *err)
{
	struct manifest_place at[PODS_MAX];
	bool live = false;

	if (find_manifests(s, deadline, at, err))
		return -1;
	if (!at[0].live && !at[0].parked && !s->optional)
		return set_no_manifest(s, err);
	for (size_t i = 0; s->programs[i]; i++)
		live |= at[i].live;
	s->memory->kubelet_forgot_pods &= !live;
	s->memory->parked |= live && !s->optional;
	if (park_manifests(s, at, deadline, err) ||
	    ((live || s->optional) && service_kill_once(s, deadline, err)))
		return -1;
	if (live || !s->memory->stopped_at)
		s->memory->stopped_at = now_ms();
	/* while the API is up, so that kubelet has fewer pods to end when it is down */
	return s->optional && !s->cluster_down ? kubelet_wait_ended(s, s->programs, deadline, err)
					       : 0;
}

static int is_held(const struct service *s, uint64_t deadline, bool *held, struct err *err)
{
	struct manifest_place at[PODS_MAX];

	if (find_manifests(s, deadline, at, err))
		return -1;
	*held = at[0].parked && !at[0].live;
	return 0;
}

/* Waits until neither kubelet nor a process stands in the way of the new pods. */
static int make_way(const struct service *s, const char *const stopped[], uint64_t deadline,
		    struct err *err)
{
	const struct service api = service_apiserver(s->node, &(struct apiserver){ .port = 0 });

	/*
	 * controllers start after the API server: once kubelet reaches it, it cleans up by itself
	 */
	if (s->optional)
		return kubelet_wait_ended(s, stopped, deadline, err);
	if (kubelet_release_pods(s, stopped, deadline, err))
		return -1;
	/*
	 * the old kubelet may have started a container once more, and the new one leaves it alone
	 */
	if (!s->memory->kubelet_restarted)
		return 0;
	/* an undo does not wait: a process that cannot be killed may be the reason for it */
	if (s->undoing)
		return service_kill_once(s, deadline, err);
	/* an API server must not reach the new data before the point of no return */
	if (s->member && service_kill(&api, deadline, err))
		return -1;
	return service_kill(s, deadline, err);
}

/* Puts the manifests back at a moment when kubelet starts the pods at once. */
static int start(const struct service *s, uint64_t deadline, struct err *err)
{
	struct manifest_place at[PODS_MAX];
	const char *stopped[PODS_MAX + 1] = { NULL };
	size_t count = 0;

	if (find_manifests(s, deadline, at, err))
		return -1;
	for (size_t i = 0; s->programs[i]; i++)
		if (at[i].parked && !at[i].live)
			stopped[count++] = s->programs[i];
	if (!at[0].live && !at[0].parked && !s->optional)
		return set_no_manifest(s, err);
	if ((count && make_way(s, stopped, deadline, err)) ||
	    unpark_manifests(s, at, deadline, err))
		return -1;
	return count && !s->optional ? kubelet_wait_started(s, stopped, deadline, err) : 0;
}

/*
 * The log's name is the number of restarts.  A line has the message after time, stream and a flag.
 */
static int read_end(const struct service *s, const char *since, uint64_t deadline, struct buf *out,
		    struct err *err)
{
	scoped(mem) char *manifest = path_manifest(s->programs[0]);
	scoped(buf) struct buf text = BUF_INIT(out->max);

	if (node_run(s->node, argv(SH(pod_log), s->programs[0], manifest, since ? since : manifest),
		     deadline, &text, err))
		return -1;
	const char *name = buf_str(&text), *line = strchr(name, '\n');
	if (!line)
		return 0;
	buf_add(out, name, (size_t)(++line - name));
	for (int words = 0; words < 3 && strchr(line, ' '); words++)
		line = strchr(line, ' ') + 1;
	buf_adds(out, line);
	return 0;
}

static char *log_place(const struct service *s)
{
	return mem_printf("/var/log/pods/kube-system_%s-*/", s->programs[0]);
}

static char *tool_manifest(const struct service *s)
{
	return mem_printf(MANIFESTS "/etcd-backup-%s.yaml", s->run);
}

/*
 * A pod of etcd's image that only waits, for ten minutes at most, and is not restarted.
 *
 * Its priority class must not exist.  kubelet starts a static pod only when the API server has
 * answered about the mirror pod, which takes a minute without a quorum (kubernetes 1.37,
 * pkg/kubelet/kubelet.go, tryReconcileMirrorPods).  An unknown class is refused at once, without
 * etcd, but only in the first half minute of an outage: then an earlier admission plugin asks etcd
 * for the namespace's LimitRanges.  The pod never shows in the cluster, either.
 */
static int start_tool_pod(const struct service *s, const char *name, uint64_t deadline,
			  struct err *err)
{
	static const char pod[] =
		"{\"apiVersion\": \"v1\", \"kind\": \"Pod\",\n"
		" \"metadata\": {\"name\": \"%s\", \"namespace\": \"kube-system\"},\n"
		" \"spec\": {\"hostNetwork\": true, \"restartPolicy\": \"Never\",\n"
		"  \"terminationGracePeriodSeconds\": 1, \"securityContext\": {\"runAsUser\": 0},\n"
		"  \"priorityClassName\": \"etcd-backup-none\", \"priority\": 2000001000,\n"
		"  \"containers\": [{\"name\": \"%s\", \"imagePullPolicy\": \"IfNotPresent\",\n"
		"   \"command\": [\"etcdctl\", \"--endpoints=unix:///nowhere\",\n"
		"    \"--dial-timeout=10m\", \"--command-timeout=10m\", \"get\", \"nothing\"],\n"
		"   \"image\": \"%s\"}]}}\n";
	const char *image = s->member->image;
	scoped(mem) char *draft = service_path(s->run, "tool/pod.yaml");
	scoped(mem) char *manifest = tool_manifest(s);

	if (!image || !text_is_printable(image) || strpbrk(image, "\"\\"))
		return err_set(err, ERR_REMOTE, "etcd's manifest names no valid image");
	scoped(mem) char *text = mem_printf(pod, name, name, image);
	if (node_write(s->node, text, strlen(text), draft, 0600, deadline, err))
		return -1;
	return node_run(s->node, argv("mv", "-T", draft, manifest), deadline, NULL, err);
}

static int lend_from_pod(const struct service *s, uint64_t deadline, char **root, struct err *err)
{
	const uint64_t limit = deadline_sooner(deadline, POD_MS);
	struct pids pids = { .count = 0 };
	uint32_t random;

	/* a new name each time: kubelet may never forget the last pod, see kubelet.h */
	random_bytes(&random, sizeof(random));
	scoped(mem) char *name = mem_printf("etcd-backup-tool%08x", random);
	if (start_tool_pod(s, name, deadline, err))
		return -1;
	while (!pids.count && now_ms() < limit)
		if (probe_pause(s->node, POLL_MS, err) ||
		    probe_static_pod(s->node, "etcdctl", argv(name), deadline, &pids, err))
			return -1;
	if (pids.count) {
		*root = mem_printf("/proc/%s/root", pids.list[0]);
		return 0;
	}
	err_set(err, ERR_REMOTE, "kubelet does not start a pod of etcd's image %s",
		s->member->image);
	return err_hint(err,
			"it might not start etcd either; on that node: journalctl -u kubelet "
			"| grep %s.  If the image only lacks etcdctl, pass --etcdutl FILE",
			name);
}

/*
 * A pod also proves that kubelet can start etcd again, before a cluster that serves is stopped.
 * One that is down has nothing to lose, and its kubelets wait for the API: so try without them.
 */
static int lend_tools(const struct service *s, uint64_t deadline, char **root, struct err *err)
{
	scoped(mem) char *links = service_path(s->run, "tool/image");
	int status = 1;

	if (s->cluster_down && s->member->image &&
	    node_try(s->node, argv(SH(link_image), s->member->image, links), deadline, NULL,
		     &status, err))
		return -1;
	if (status)
		return lend_from_pod(s, deadline, root, err);
	*root = mem_strdup(links);
	return 0;
}

static int return_tools(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(mem) char *manifest = tool_manifest(s);

	return node_run(s->node, argv("rm", "-f", manifest), deadline, NULL, err);
}

const struct service_driver static_pod_driver = {
	.checks = { { "manifests", check_manifests }, { "kubelet", check_kubelet } },
	.settings = read_settings,
	.prepare = prepare_manifests,
	.stop = stop,
	.is_held = is_held,
	.start = start,
	.join = join_manifest,
	.read_end = read_end,
	.log_place = log_place,
	.lend_tools = lend_tools,
	.return_tools = return_tools,
};
