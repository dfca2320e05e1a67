/* What a node answers, and its faults; fake_world.c makes the nodes. */
#include "fake_node.h"

#include "base/mem.h"
#include "fake_clock.h"
#include "fake_data.h"
#include "fake_files.h"
#include "fake_shell.h"
#include "steps/paths.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* By which the API server listens, as find is asked for it. */
#define API_SOCKET "socket:\\[4711]"

static const struct {
	int acts;
	const char *message;
} faults[FAULTS] = {
#define X(name, acts, message) { acts, message },
	FAULT_LIST(X)
#undef X
};

const char *fault_message(enum fault fault)
{
	return faults[fault].message;
}

struct fake_node *fake_of(const struct node *node)
{
	return ((struct node_dir *)node->impl)->arg;
}

bool fake_never_ready(const struct fake_node *fake)
{
	return fake->api_never_ready ||
	       (fake->never_ready_over &&
		strcmp(fake->machine->api_data, fake->never_ready_over) == 0);
}

static void broken(struct fake_node *fake, const char *what)
{
	struct fake_machine *machine = fake->machine;

	if (!machine->broken[0])
		snprintf(machine->broken, sizeof(machine->broken), "%s: %s",
			 strrchr(fake->root, '/') + 1, what);
}

static void find_manifests(struct fake_node *fake)
{
	const char *const pods[] = { "etcd", api_pods[0], api_pods[1], api_pods[2] };

	for (size_t i = 0; i < FAKE_PODS; i++) {
		scoped(mem) char *path =
			mem_printf("%s/etc/kubernetes/manifests/%s.yaml", fake->root, pods[i]);
		fake->machine->manifests[i] = fake_exists(path);
	}
	fake->machine->manifests_known = true;
}

/*
 * What runs on a node that was left out of an undo, since it did not answer or failed in it: the
 * others went back without it, and it has no quorum.  It stays so until that process ends.
 */
static bool is_stray(struct fake_node *fake)
{
	struct fake_machine *machine = fake->machine;

	if (fake->lost || fake->stuck)
		machine->stray_pid = machine->etcd_pid;
	return machine->stray_pid && machine->stray_pid == machine->etcd_pid;
}

/* Nodes take turns when the clock stands; else they are not each other's business. */
static void compare_nodes(struct fake_node *fake)
{
	struct fake_world *world = fake->world;

	for (size_t i = 0; i < world->count && fake_clock_stands(); i++) {
		const struct fake_machine *a = fake->machine, *b = &world->machines[i];
		struct fake_node *other = &world->nodes[i];
		if (a->api_pid && b->api_pid && a->api_data[0] && b->api_data[0] &&
		    strcmp(a->api_data, b->api_data) != 0)
			broken(fake, "two API servers serve different data");
		if (a->etcd_pid && b->etcd_pid && strcmp(a->etcd_data, b->etcd_data) != 0 &&
		    !is_stray(fake) && !is_stray(other))
			broken(fake, "two members run over different data");
	}
}

static void start_etcd(struct fake_node *fake)
{
	static const char help[] = "#!/bin/sh\necho --initial-cluster-token\n";
	struct fake_data data;

	fake->machine->etcd_pid = ++fake->machine->next_pid;
	fake->machine->etcd_data[0] = '\0';
	scoped(mem) char *bin = mem_printf("%s/proc/%d/root", fake->root, fake->machine->etcd_pid);
	scoped(mem) char *tool = mem_printf("%s/etcdutl", bin);
	fake_make_dirs(bin);
	fake_write(tool, help, sizeof(help) - 1, 0755);
	if (fake->world->join)
		fake_peers_start_empty(fake);
	if (!fake_data_read(fake->root, fake->member, &data))
		memcpy(fake->machine->etcd_data, data.token, sizeof(data.token));
	else if (!fake->world->join || !tree_is_true(fake->world->join, "mayBeEmpty"))
		broken(fake, "etcd started over no data, or half of it");
	/* the alarm goes with the data that it came with, and comes again with it */
	if (strcmp(fake->machine->etcd_data, FAKE_TOKEN) != 0)
		fake->machine->disarmed = false;
}

/* What its API server reaches: its own member, or else what most members serve.  NULL: nothing. */
static const char *served_data(const struct fake_node *fake)
{
	const struct fake_world *world = fake->world;

	if (fake->member)
		return fake->machine->etcd_pid ? fake->machine->etcd_data : NULL;
	for (size_t i = 0; i < world->cluster.count; i++) {
		size_t same = 0;
		for (size_t k = 0; k < world->cluster.count; k++)
			same += world->machines[k].etcd_pid &&
				!strcmp(world->machines[k].etcd_data, world->machines[i].etcd_data);
		if (2 * same > world->cluster.count)
			return world->machines[i].etcd_data;
	}
	return NULL;
}

/*
 * Those that remember data go only when they are killed, and must not live through a change of it.
 */
static void tick_client(struct fake_node *fake, size_t pod, int *pid, char data[64])
{
	struct fake_machine *machine = fake->machine;

	if (machine->manifests[pod] && !*pid && !machine->pod_blocked[pod]) {
		*pid = ++machine->next_pid;
		data[0] = '\0';
	}
	const char *served = served_data(fake);
	if (!*pid || !served)
		return;
	if (!data[0])
		memcpy(data, served, sizeof(machine->etcd_data));
	else if (strcmp(data, served) != 0)
		broken(fake, "an API server or a controller lived through the change of its data");
}

static void tick(struct fake_node *fake)
{
	struct fake_machine *machine = fake->machine;
	const bool unit = fake->member && fake->member->unit;
	const bool etcd = unit ? !machine->unit_stopped : machine->manifests[0];

	for (size_t i = 0; machine->kubelet_offline && i < FAKE_PODS; i++) {
		machine->pod_blocked[i] |= machine->pod_seen[i] && !machine->manifests[i];
		machine->pod_seen[i] = machine->manifests[i];
	}
	if (etcd && !machine->etcd_pid && !machine->pod_blocked[0])
		start_etcd(fake);
	if (!etcd && !unit)
		machine->etcd_pid = 0;
	if (fake->world->rebuild && machine->manifests[1] && !machine->etcd_data[0])
		broken(fake, "an API server starts before the restored data is there");
	tick_client(fake, 1, &machine->api_pid, machine->api_data);
	for (size_t i = 0; i < 2; i++)
		tick_client(fake, 2 + i, &machine->controllers[i], machine->controllers_data[i]);
	compare_nodes(fake);
}

void fake_tick(struct fake_node *fake)
{
	find_manifests(fake);
	tick(fake);
}

/* To look at the files before each command takes a third of a matrix's time. */
static void tick_before(struct fake_node *fake, const char *const args[])
{
	if (!fake->machine->manifests_known)
		find_manifests(fake);
	tick(fake);
	for (size_t i = 0; args[i]; i++)
		if (strstr(args[i], "/manifests"))
			fake->machine->manifests_known = false;
}

static const char *value_of(const char *const args[], const char *flag)
{
	for (size_t i = 0; args[i]; i++)
		if (strcmp(args[i], flag) == 0)
			return args[i + 1];
	return NULL;
}

static bool has_word(const char *const args[], const char *word)
{
	for (size_t i = 0; args[i]; i++)
		if (strcmp(args[i], word) == 0)
			return true;
	return false;
}

static int answer_pgrep(const struct fake_node *fake, const char *name, struct buf *out,
			int *status)
{
	bool tool = strcmp(name, "etcdutl") == 0;
	int pid = strcmp(name, "etcd") == 0              ? fake->machine->etcd_pid
		  : strcmp(name, "kube-apiserver") == 0  ? fake->machine->api_pid
		  : strcmp(name, "kube-controller") == 0 ? fake->machine->controllers[0]
		  : strcmp(name, "kube-scheduler") == 0  ? fake->machine->controllers[1]
		  : tool                                 ? fake->machine->tool_pid
							 : 0;

	if (pid && out && tool)
		buf_addf(out, "%d etcdutl snapshot restore --data-dir %s\n", pid,
			 fake->machine->tool_dir);
	else if (pid && out)
		buf_addf(out, "%d %s --name=%s\n", pid, name,
			 fake->member ? fake->member->name : "");
	*status = pid ? 0 : 1;
	return 1;
}

/* The pod of etcd's image, which has the tool. */
static int answer_tool_pod(const struct fake_node *fake, struct buf *out)
{
	static const char help[] = "#!/bin/sh\necho --initial-cluster-token\n";
	scoped(mem) char *manifest = mem_printf("%s/etc/kubernetes/manifests/etcd-backup-%s.yaml",
						fake->root, fake->world->ctx.run);
	scoped(mem) char *bin = mem_printf("%s/proc/9/root", fake->root);
	scoped(mem) char *tool = mem_printf("%s/etcdutl", bin);

	if (!fake_exists(manifest))
		return 1;
	fake_make_dirs(bin);
	fake_write(tool, help, sizeof(help) - 1, 0755);
	buf_adds(out, "9 etcdctl\n");
	return 1;
}

/* Only every other node has containerd. */
static int answer_link_image(const struct fake_node *fake, const char *directory, int *status)
{
	scoped(mem) char *links = mem_printf("%s%s", fake->root, directory);
	scoped(mem) char *tool = mem_printf("%s/etcdutl", links);

	*status = (int)((fake - fake->world->nodes) % 2);
	fake_make_dirs(links);
	if (!*status)
		fake_write(tool, "", 0, 0755);
	return 1;
}

/* probe_static_pod's script, and kubelet's: it forgets a pod with its process. */
static int answer_static(const struct fake_node *fake, const char *const args[], struct buf *out)
{
	const bool kubelet = fake_is_script(args, script_pod_signs);
	const char *const *names = args + (kubelet ? 4 : 7);
	int status;

	if (!kubelet && strcmp(args[5], "etcdctl") == 0)
		return answer_tool_pod(fake, out);
	for (; *names; names++) {
		scoped(buf) struct buf line = BUF_INIT(4096);
		char comm[16];
		snprintf(comm, sizeof(comm), "%s", *names);
		answer_pgrep(fake, comm, &line, &status);
		if (kubelet)
			buf_addf(out, "%s %c\n", *names,
				 line.len || fake->machine->kubelet_offline ? 'c' : 'f');
		else if (line.len)
			buf_adds(out, buf_str(&line));
	}
	return 1;
}

/*
 * Whether a process is in the node's own network and has that open: probe_own_process's script and
 * its words.
 */
static int answer_own(const struct fake_node *fake, const char *const args[], int *status)
{
	int pid = atoi(args[4] + strlen("/proc/"));
	scoped(mem) char *db =
		mem_printf("%s/member/snap/db", fake->member ? fake->member->data_dir : "");

	*status = (has_word(args, db) && pid == fake->machine->etcd_pid) ||
				  (has_word(args, API_SOCKET) && pid == fake->machine->api_pid)
			  ? 0
			  : 1;
	return 1;
}

static int answer_kill(struct fake_node *fake, const char *const args[])
{
	int *const processes[] = { &fake->machine->api_pid,        &fake->machine->drill_etcd,
				   &fake->machine->drill_api,      &fake->machine->tool_pid,
				   &fake->machine->controllers[0], &fake->machine->controllers[1],
				   &fake->machine->etcd_pid };

	for (size_t i = 2; args[i]; i++)
		for (size_t p = 0; p < 7; p++)
			if ((p || !fake->stubborn) && atoi(args[i]) == *processes[p])
				*processes[p] = 0;
	return 1;
}

static int answer_sockets(const struct fake_node *fake, struct buf *out)
{
	buf_adds(out, "  sl  local_address rem_address   st\n");
	if (fake->machine->etcd_pid) {
		buf_adds(out, "   0: 0100007F:094B 00000000:0000 0A 0\n");
		buf_adds(out, "   1: 0100007F:094D 00000000:0000 0A 0\n");
	}
	/* in a drill it is the drill's own that does not get ready */
	if (fake->machine->api_pid && (!fake_never_ready(fake) || fake->world->ctx.drill))
		buf_adds(out, "   2: 00000000:192B 00000000:0000 0A 0:0 0:0 0 0 0 4711\n");
	fake_drill_sockets(fake, out);
	return 1;
}

static int answer_tool(struct fake_node *fake, const char *const args[], bool half, struct buf *out,
		       int *status)
{
	const char *dir = value_of(args, "--data-dir");

	if (has_word(args, "--help")) {
		buf_adds(out, "--initial-cluster-token --bump-revision --mark-compacted");
		return 1;
	}
	scoped(mem) char *directory = mem_printf("%s%s", fake->root, dir);
	if (fake_exists(directory)) { /* it does not write over anything */
		*status = 1;
		return 1;
	}
	fake_data_write(fake->root, dir, value_of(args, "--wal-dir"),
			value_of(args, "--initial-cluster-token"),
			value_of(args, "--initial-cluster"), value_of(args, "--name"), half);
	return 1;
}

/* What a directory cannot do. */
static int answer(struct fake_node *fake, const char *const args[], bool half, struct buf *out,
		  int *status, struct err *err)
{
	const char *name = args[0];

	*status = 0;
	if (fake_drill_answer(fake, args, out, status) || fake_unit_answer(fake, args, out))
		return 1;
	if (strcmp(name, "pgrep") == 0)
		return answer_pgrep(fake, args[3], out, status);
	if (fake_is_script(args, script_find_processes) || fake_is_script(args, script_pod_signs))
		return answer_static(fake, args, out);
	if (fake_is_script(args, script_link_image))
		return answer_link_image(fake, args[5], status);
	if (fake_is_script(args, script_has_open))
		return answer_own(fake, args, status);
	if (strcmp(name, "kill") == 0)
		return answer_kill(fake, args);
	if (strcmp(name, "grep") == 0 && strcmp(args[3], "/proc/net/tcp") == 0)
		return answer_sockets(fake, out);
	if (strcmp(name, "flock") == 0) {
		*status = fake->machine->etcd_pid ? 1 : 0;
		return 1;
	}
	if (strcmp(name, "systemctl") == 0 && strcmp(args[1], "restart") == 0) {
		memset(fake->machine->pod_blocked, 0, sizeof(fake->machine->pod_blocked));
		fake->machine->kubelet_restarts++;
	}
	if (strcmp(name, "mountpoint") == 0) {
		*status = 1;
		return 1;
	}
	if ((fake->no_tool && fake_is_script(args, script_list_tools)) ||
	    strcmp(name, "systemctl") == 0 ||
	    (strcmp(name, "ionice") == 0 && strcmp(args[2], "true") == 0))
		return 1;
	if (strcmp(name, "dd") == 0 && fake->full && strstr(args[1], "snapshot.db"))
		return err_set(err, ERR_REMOTE, "dd: No space left on device");
	if (strcmp(name, "df") == 0) {
		buf_adds(out, "Avail\n100000000000\n");
		return 1;
	}
	if (has_word(args, "defrag")) {
		fake_data_defragment(fake->root, value_of(args, "--data-dir"));
		return 1;
	}
	return has_word(args, "restore") ? answer_tool(fake, args, half, out, status) : 0;
}

/* Nobody may have data open that moves. */
static void guard_data(struct fake_node *fake, const char *const args[])
{
	if (!fake->member)
		return;
	scoped(mem) char *live = mem_printf("%s/member", fake->member->data_dir);
	bool moves = (strcmp(args[0], "mv") == 0 &&
		      (strcmp(args[2], live) == 0 || strcmp(args[3], live) == 0)) ||
		     strcmp(args[0], "find") == 0 || fake_is_script(args, script_bring_data) ||
		     (strcmp(args[0], "rm") == 0 && has_word(args, live));

	if (moves && (fake->machine->etcd_pid || fake->machine->api_pid))
		broken(fake, "data moves while somebody has it open");
	if (moves && fake->member->unit && !fake_unit_is_held(fake))
		broken(fake, "data moves while a reboot would start etcd");
}

static void guard_order(struct fake_node *fake, const char *const args[])
{
	const bool stops = (has_word(args, "stop") && has_word(args, FAKE_UNIT)) ||
			   (strcmp(args[0], "mv") == 0 && has_word(args, MANIFESTS "/etcd.yaml") &&
			    strcmp(args[1], "-t") == 0);

	if (fake->world->repair && !fake->world->ctx.snapshot_sha256) /* the data stays the same */
		return;
	for (size_t i = 0; stops && !fake->world->ctx.undoing && i < fake->world->count; i++)
		if (fake_clock_stands() && fake->world->machines[i].api_pid)
			broken(fake, "a member stops before all API servers have");
}

/* A restore that we did not see the end of goes on, and would write into what is removed. */
static void leave_tool(struct fake_node *fake, const char *const args[])
{
	struct fake_machine *machine = fake->machine;

	if (!has_word(args, "restore") || has_word(args, "--help"))
		return;
	machine->tool_pid = ++machine->next_pid;
	snprintf(machine->tool_dir, sizeof(machine->tool_dir), "%s", value_of(args, "--data-dir"));
}

static void guard_tool(struct fake_node *fake, const char *const args[])
{
	if (fake->machine->tool_pid && strcmp(args[0], "rm") == 0 &&
	    has_word(args, fake->machine->tool_dir))
		broken(fake, "what a restore writes to is removed while it runs");
}

/*
 * What a drill runs over must be there, and what it put aside must be ended before it is removed.
 */
static void guard_drill(struct fake_node *fake, const char *const args[])
{
	if (strcmp(args[0], "rm") == 0 && strstr(args[3] ? args[3] : "", "built") &&
	    (fake->machine->drill_etcd || fake->machine->drill_api))
		broken(fake, "data of a drill is removed while it is served");
	for (size_t i = 1; fake->world->ctx.drill && args[i]; i++)
		if (strcmp(args[0], "mv") == 0 && strstr(args[i], "/manifests/") &&
		    !strstr(args[i], "/manifests/etcd-backup-"))
			broken(fake, "a drill touches a manifest of the cluster");
}

static int run_for_real(const struct fake_node *fake, const char *const args[], struct buf *errs,
			int *status, struct err *err)
{
	struct node_dir directory = { .root = fake->root };
	struct node real;

	node_dir_init(&real, "real", &directory);
	return real.ops->run(&real, args, NULL, deadline_in(60 * 1000), NULL, errs, status, err)
		       ? -1
		       : 1;
}

static void guard_lock(struct fake_node *fake)
{
	if (!fake->world->is_part)
		return;
	scoped(mem) char *lock = mem_printf("%s" LOCK_FILE, fake->root);

	if (!fake_exists(lock))
		broken(fake, "a part leaves the node of its whole unlocked");
}

static int act(struct fake_node *fake, const char *const args[], const struct node_input *input,
	       bool half, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	guard_data(fake, args);
	guard_order(fake, args);
	guard_drill(fake, args);
	guard_tool(fake, args);
	guard_lock(fake);
	*status = 0;
	if (fake_blank_answer(fake, args, input, out) || fake_repair_answer(fake, args, input))
		return 1;
	if (fake_is_script(args, script_bring_data))
		return run_for_real(fake, args, errs, status, err);
	int answered = answer(fake, args, half, out, status, err);
	if (!answered && !fake->real_commands)
		answered = fake_shell(fake->root, args, input, half, out, errs, status);
	if (!answered && fake_clock_stands() && !fake->real_commands) {
		fprintf(stderr, "fake_node: %s is not known\n", args[0]);
		abort();
	}
	return answered;
}

static int strike(struct fake_node *fake, const char *const args[], const struct node_input *input,
		  uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		  struct err *err)
{
	enum fault fault = fake->fault;
	struct err ignored = ERR_INIT;

	if (fault == FAULT_STUCK) {
		fake->fault_at = 0; /* and whatever comes next in this step */
		fake->stuck = true;
	} else {
		fake->fault = FAULT_NONE;
	}
	fake->machine->fault_hit = true;
	if (faults[fault].acts) {
		act(fake, args, input, faults[fault].acts == 2, out, errs, status, &ignored);
	}
	if (fault == FAULT_KILLED_HALF)
		leave_tool(fake, args);
	if (fault_kills(fault))
		_exit(FAKE_KILLED);
	if (fault == FAULT_HANG_BEFORE || fault == FAULT_HANG_AFTER) {
		fake_clock_reach(deadline);
		err_set(err, ERR_TIMEOUT, "fault: no answer in time");
		return err_because(err, CAUSE_NO_ANSWER);
	}
	if (fault == FAULT_REFUSED)
		return err_set(err, ERR_UNSAFE, "fault: refused");
	if (fault == FAULT_CANCELLED)
		return err_set(err, ERR_CANCELLED, "fault: interrupted");
	fake->lost = fault == FAULT_LOST_BEFORE || fault == FAULT_LOST_AFTER;
	err_set(err, fake->lost ? ERR_SSH : ERR_REMOTE, "fault: %s", args[0]);
	return err_because(err, fake->lost ? CAUSE_NO_ANSWER : CAUSE_NONE);
}

static void note_halves(struct fake_node *fake, const char *const args[])
{
	unsigned at = fake->commands - fake->halves_from;

	if (fake->halves && at < fake->halves_room)
		fake->halves[at] |= fake_shell_halves(args) ||
				    (has_word(args, "restore") && !has_word(args, "--help"));
}

/* 1: answered; -1: with err; 0: no answer is prepared. */
static int prepared(const struct fake_node *fake, const char *const args[], struct buf *out,
		    int *status, struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(64 * 1024);

	if (!fake->answers)
		return 0;
	for (size_t i = 0; args[i]; i++)
		buf_addf(&line, "%s%s", i ? " " : "", args[i]);
	for (const struct fake_answer *a = fake->answers; a->has; a++) {
		if (!strstr(buf_str(&line), a->has))
			continue;
		if (a->status < 0) {
			*err = a->err;
			return -1;
		}
		if (a->out && out)
			buf_adds(out, a->out);
		*status = a->status;
		return 1;
	}
	return 0;
}

/*
 * What node.c puts in front of a command while the node has a guard: *args is the command itself
 * then.  False: the guard says no.
 */
static bool pass_guard(const struct node *node, const struct fake_node *fake,
		       const char *const **args)
{
	const struct node_guard *guard = node->guard;

	if (!guard)
		return true;
	scoped(mem) char *path = mem_printf("%s%s", fake->root, guard->path);
	scoped(buf) struct buf text = BUF_INIT(4096);
	*args += 7;
	return fake_read(path, &text) ? strcmp(buf_str(&text), guard->text) == 0
				      : guard->may_be_missing;
}

int fake_hook(struct node *node, const char *const args[], const struct node_input *input,
	      uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	struct fake_node *fake = fake_of(node);

	if (fake->sleeps && fake->sleeps_after-- == 0) {
		void (*sleeps)(struct fake_world *) = fake->sleeps;
		fake->sleeps = NULL;
		sleeps(fake->world);
	}
	if (fake->lost) {
		err_set(err, ERR_SSH, "fault: the connection is lost");
		return err_because(err, CAUSE_NO_ANSWER);
	}
	if (!pass_guard(node, fake, &args)) {
		*status = 93;
		return 1;
	}
	note_halves(fake, args);
	fake->commands++;
	tick_before(fake, args);
	if (fake->fault != FAULT_NONE && fake->fault_at-- == 0)
		return strike(fake, args, input, deadline, out, errs, status, err);
	int answered = prepared(fake, args, out, status, err);
	return answered ? answered : act(fake, args, input, false, out, errs, status, err);
}
