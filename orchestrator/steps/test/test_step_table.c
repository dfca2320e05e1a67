/*
 * test_step_table: what single steps say of nodes on which something is not as it should be.
 */
#include "base/log.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "etcd/cluster_check.h"
#include "etcd/etcd_alarm.h"
#include "play/test/fake_clock.h"
#include "play/test/fake_data.h"
#include "play/test/fake_files.h"
#include "play/test/fake_node.h"
#include "service/manifests.h"
#include "service/probe.h"
#include "steps/catch_up.h"
#include "steps/run_state.h"

#include <fcntl.h>
#include <unistd.h>

enum { LIMIT_MS = 1000, QUOTA = 500, SPARE = 256 * 1024 * 1024 };

#define NOBODY "  sl  local_address rem_address   st\n"

static struct fake_world world;

/* Calls a step on the first node. */
static int call_step(const char *name, struct err *err)
{
	*err = ERR_INIT;
	return step_type_find(name)->run(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
					 err);
}

static void works(const char *step_name)
{
	struct err err;

	const char *error = call_step(step_name, &err) ? err.text : NULL;
	CHECK_STR(error, NULL);
}

static void play_to(const char *last)
{
	static const char *const steps[] = { "check-nodes",      "lock-nodes",     "put-snapshot",
					     "build-member",     "sync-member",    "prepare-stop",
					     "stop-controllers", "stop-apiserver", "stop-etcd",
					     "swap-data",        "start-etcd",     NULL };

	for (size_t i = 0; steps[i]; i++) {
		works(steps[i]);
		if (strcmp(steps[i], last) == 0)
			return;
	}
}

static void fails(const char *step_name, enum err_code code, const char *message)
{
	struct err err;

	CHECK_INT(call_step(step_name, &err), -1);
	CHECK_ERR(err, code, message);
}

static void write_file(const char *path, const char *text)
{
	scoped(mem) char *complete = mem_printf("%s%s", world.nodes[0].root, path);
	scoped(mem) char *directory = mem_strdup(complete);

	*strrchr(directory, '/') = '\0';
	fake_make_dirs(directory);
	fake_write(complete, text, strlen(text), 0600);
}

static void answers(const struct fake_answer *list)
{
	world.nodes[0].answers = list;
}

/* One command is answered so; then that check fails, with what to do. */
static void check_fails(const char *has, int status, const char *out, const char *message,
			const char *hint)
{
	const struct fake_answer list[] = { { has, status, out, ERR_INIT }, { .has = NULL } };
	struct err err;

	answers(list);
	CHECK_INT(call_step("check-nodes", &err), -1);
	CHECK_HAS(err.text, message);
	CHECK_HAS(err.hint, hint);
	answers(NULL);
	works("check-nodes");
}

static void test_checks(void)
{
	struct member *m = &world.cluster.members[0];

	/* for all tests here: who waits in vain is ready at once */
	fake_clock_stand_still();
	fake_world_open(&world, 1, false);
	check_fails("command -v \"$c\"", 0, "flock\nln\n", "missing programs: flock ln",
		    "util-linux");
	world.ctx.etcdutl = "/no/such/etcdutl";
	fails("check-build", ERR_FILE, "/no/such/etcdutl");
	world.ctx.etcdutl = NULL;
	check_fails("is-active --quiet kubelet", 3, NULL, "kubelet is not running",
		    "systemctl start kubelet");
	check_fails("df -B1", 0, "Avail\nmany\n", "unexpected output", "");
	check_fails("df -B1", 0, "Avail\n2000000\n", " 1 MiB free...256 MiB", "free up space");
	check_fails("test -L", 0, NULL, "is a symbolic link", "while etcd is stopped");
	check_fails("mountpoint -q", 0, NULL, "is a mount point", "mount point");
	check_fails("stat -c", 0, "755 0 0 directory|/etc\n777 0 0 directory|/etc/kubernetes\n",
		    "/etc/kubernetes is world-writable", "chmod o-w /etc/kubernetes");

	/* two checks fail: the error is that of the first */
	const struct fake_answer two[] = { { "is-active", 3, NULL, ERR_INIT },
					   { "mountpoint -q", 0, NULL, ERR_INIT },
					   { .has = NULL } };
	answers(two);
	size_t all = world.play_nodes[0].check_count;
	fails("check-nodes", ERR_REMOTE, "(and 1 more checks failed)");
	CHECK_INT(world.play_nodes[0].check_count, all);

	/* a node that does not answer is asked nothing more */
	struct err gone = { .code = ERR_SSH, .text = "gone" };
	const struct fake_answer silent[] = { { "command -v \"$c\"", -1, NULL, gone },
					      { .has = NULL } };
	answers(silent);
	fails("check-nodes", ERR_SSH, "gone");
	CHECK_INT(world.play_nodes[0].check_count, 2);
	answers(NULL);

	m->wal_dir = "/var/lib/etcd/member/wal";
	fails("check-nodes", ERR_UNSAFE, "is inside /var/lib/etcd/member");
	m->wal_dir = NULL;

	/* a data dir that is not there yet: the space is that of the directory above it */
	m->data_dir = "/var/lib/new/etcd";
	works("check-nodes");
	CHECK(!world.play_nodes[0].data_existed);
	m->data_dir = "/var/lib/etcd";

	scoped(mem) char *manifest =
		mem_printf("%s/etc/kubernetes/manifests/kube-apiserver.yaml", world.nodes[0].root);
	fake_remove(manifest, -1);
	fails("check-nodes", ERR_REMOTE, "kube-apiserver.yaml does not exist");
	fake_world_close(&world);
}

/* A lock that another run holds does not hide that there is too little space. */
static void test_space_beside_lock(void)
{
	const struct fake_answer full[] = { { "df -B1", 0, "Avail\n2000000\n", ERR_INIT },
					    { .has = NULL } };
	const struct check *space = NULL;

	fake_world_open(&world, 1, false);
	play_to("lock-nodes");
	world.play_nodes[0].need_bytes = 0; /* another process */
	memcpy(world.ctx.run, "20261122t080000-0b0b", sizeof("20261122t080000-0b0b"));
	answers(full);
	fails("check-nodes", ERR_UNSAFE, "another run holds");
	for (size_t i = 0; i < world.play_nodes[0].check_count; i++)
		if (strcmp(world.play_nodes[0].checks[i].name, "space") == 0)
			space = &world.play_nodes[0].checks[i];
	CHECK_HAS(space ? space->err.text : "", "has 1 MiB free, but ");
	answers(NULL);
	fake_world_close(&world);
}

/*
 * What fits below the quota without its free pages is built without them; what does not is refused.
 */
static void test_quota(void)
{
	struct fake_data data;

	fake_world_open(&world, 1, false);
	world.cluster.members[0].quota = QUOTA;
	world.ctx.db_size = QUOTA;
	world.ctx.snapshot_in_use = QUOTA - QUOTA / 17; /* less than a sixteenth is free */
	fails("check-build", ERR_UNSAFE, "over etcd's quota");
	world.ctx.snapshot_in_use = QUOTA / 2;
	works("check-nodes");
	works("check-build");
	CHECK_INT(world.play_nodes[0].need_bytes, SPARE + 2 * world.ctx.snapshot_size + QUOTA / 2);
	play_to("start-etcd");
	CHECK_INT(fake_data_read(world.nodes[0].root, &world.cluster.members[0], &data), 0);
	CHECK(data.defragmented);
	CHECK_INT(etcd_quota(&(struct member){ .quota = 0 }), 2147483648);
	fake_world_close(&world);
}

static void open_started(int alarm_kind, unsigned carried)
{
	fake_world_open(&world, 1, false);
	world.alarm = alarm_kind != 0;
	world.alarm_kind = alarm_kind;
	world.cluster.members[0].quota = QUOTA;
	world.ctx.snapshot_alarms = carried;
	play_to("start-etcd");
}

/* Alarms that came with the snapshot are expected, others are not. */
static void test_alarms_expected(void)
{
	static const struct {
		int kind;
		unsigned flag;
		const char *message;
	} kinds[] = { { 1, ETCD_ALARM_NOSPACE, "NOSPACE" },
		      { 2, ETCD_ALARM_CORRUPT, "CORRUPT" },
		      { 3, ETCD_ALARM_OTHER, "not known" } };
	struct err err;

	for (size_t i = 0; i < 3; i++) {
		open_started(kinds[i].kind, kinds[i].flag);
		works("wait-etcd");
		/* the status mentions it */
		world.ctx.snapshot_alarms = 0;
		fails("wait-etcd", ERR_ETCD, "not healthy...reports: alarm:");
		/* the last try is cut short: the error says what the one before it found */
		world.nodes[0].answers_left = 2;
		CHECK_INT(call_step("wait-etcd", &err), -1);
		CHECK_HAS(err.text, "in time...reports: alarm:");
		CHECK_HAS(err.hint, "/var/log/pods/kube-system_etcd-");
		world.nodes[0].answers_left = 0;
		world.ctx.snapshot_alarms =
			ETCD_ALARM_NOSPACE | ETCD_ALARM_CORRUPT | ETCD_ALARM_OTHER;
		works("wait-etcd");
		fake_world_close(&world);
	}
}

static void test_alarms_only_listed(void)
{
	static const char *const message[] = { "NOSPACE", "CORRUPT", "of an unknown kind" };

	for (int kind = 1; kind <= 3; kind++) {
		open_started(kind, 0);
		world.alarm_unsaid = true;
		fails("wait-etcd", ERR_UNSAFE, message[kind - 1]);
		fake_world_close(&world);
	}
}

/* NOSPACE is ended where there is room; or it stays, and says why. */
static void test_clear_full(void)
{
	struct play_node *self = &world.play_nodes[0];

	open_started(1, ETCD_ALARM_NOSPACE);
	works("clear-alarms");
	CHECK(!fake_world_alarmed(&world));
	CHECK_INT(play_alarms_left(&world.ctx), 0);
	works("clear-alarms"); /* nothing is left to do */
	fake_world_close(&world);

	open_started(1, ETCD_ALARM_NOSPACE);
	world.nodes[0].disarm_error = ERR_SSH;
	fails("clear-alarms", ERR_SSH, "not allowed");
	world.nodes[0].disarm_error = ERR_ETCD;
	works("clear-alarms");
	CHECK_INT(play_alarms_left(&world.ctx), ETCD_ALARM_NOSPACE);
	CHECK_HAS(self->alarm_error, "not allowed");
	works("wait-controllers"); /* nobody can renew anything */
	fake_world_close(&world);

	open_started(1, ETCD_ALARM_NOSPACE);
	world.ctx.snapshot_in_use = QUOTA;
	works("clear-alarms");
	CHECK(fake_world_alarmed(&world));
	world.ctx.snapshot_in_use = 0;
	world.ctx.keep_alarms = true;
	works("clear-alarms");
	CHECK(fake_world_alarmed(&world));
	CHECK_INT(play_alarms_left(&world.ctx), ETCD_ALARM_NOSPACE);
	fake_world_close(&world);
}

/*
 * Old data that a rollback brings back has its alarm, too: nobody waits for leases that nobody can
 * renew.
 */
static void test_alarm_of_old_data(void)
{
	open_started(1, 0);
	works("list-alarms");
	works("wait-controllers");
	CHECK_INT(play_alarms_left(&world.ctx), ETCD_ALARM_NOSPACE);
	fake_world_close(&world);
}

static void test_clear_corrupt(void)
{
	open_started(2, ETCD_ALARM_CORRUPT);
	works("clear-alarms");
	CHECK(!fake_world_alarmed(&world));
	CHECK_INT(play_alarms_left(&world.ctx), 0);
	fake_world_close(&world);

	/* one that has come since is not ours to end */
	open_started(2, ETCD_ALARM_NOSPACE);
	works("clear-alarms");
	CHECK_INT(play_alarms_left(&world.ctx), ETCD_ALARM_CORRUPT);
	fake_world_close(&world);
}

/* With etcd's auth on, etcd may refuse the hash; without it that is a failure. */
static void test_auth(void)
{
	open_started(0, 0);
	world.nodes[0].no_hash = true;
	fails("wait-etcd", ERR_ETCD, "user not found");
	world.ctx.snapshot_has_auth = true;
	works("wait-etcd");
	CHECK(world.play_nodes[0].hash_refused);
	/* Some versions do not even tell their status. */
	struct err err;
	world.nodes[0].no_status = true;
	CHECK_INT(call_step("wait-etcd", &err), -1);
	CHECK_HAS(err.hint, "the CN of etcd's --cert-file on cp-1");
	fake_world_close(&world);

	/* some versions do not hash at the compacted revision itself */
	open_started(0, 0);
	world.nodes[0].compacted = true;
	works("wait-etcd");
	CHECK_INT(world.play_nodes[0].hash, 1);
	fake_world_close(&world);
}

/* The data is restored: controllers that do not work are a warning, and no failure. */
static void test_controllers(void)
{
	struct play_node *self = &world.play_nodes[0];

	open_started(0, 0);
	works("drop-leases");
	works("start-controllers");
	works("wait-controllers");
	CHECK(self->controllers_work);
	self->leases_dropped = false; /* the lease may be a restored one */
	works("wait-controllers");
	CHECK(self->controllers_work);
	world.nodes[0].no_renewals = true;
	works("wait-controllers");
	CHECK(!self->controllers_work);
	self->leases_dropped = true;
	world.nodes[0].no_leader_election = true;
	works("wait-controllers");
	CHECK(!self->controllers_work);
	world.nodes[0].no_client = true;
	works("wait-controllers");
	works("drop-leases");
	fake_world_close(&world);
}

static void test_api(void)
{
	struct fake_node *fake = &world.nodes[0];
	struct err err;

	fake_world_open(&world, 1, false);
	fake->api_status = 500;
	fails("wait-apiserver", ERR_KUBE, "/readyz: HTTP 500");
	world.ctx.snapshot_has_auth = true;
	CHECK(call_step("wait-apiserver", &err));
	CHECK_HAS(err.hint, "etcdctl user add");
	world.ctx.snapshot_has_auth = false;
	fake->api_status = 0;
	fake_world_close(&world);
	test_controllers();
	fake_world_open(&world, 1, false);

	/* Ctrl-C ends the waiting */
	struct err cut = { .code = ERR_CANCELLED, .text = "interrupted" };
	const struct fake_answer list[] = { { "pgrep", -1, NULL, cut }, { .has = NULL } };
	answers(list);
	fails("wait-apiserver", ERR_CANCELLED, "interrupted");
	fails("wait-controllers", ERR_CANCELLED, "interrupted");
	answers(NULL);
	fake_world_close(&world);
}

/* Without certificates nothing can be asked. */
static void test_no_client(void)
{
	static const char *const all[] = { "wait-etcd", "clear-alarms", "wait-apiserver" };

	open_started(1, ETCD_ALARM_NOSPACE);
	world.nodes[0].no_client = true;
	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		fails(all[i], ERR_REMOTE, "no certificate");
	fake_world_close(&world);
}

/* Ctrl-C while something is waited for. */
static void test_waits_end(void)
{
	int pipes[2];

	CHECK_INT(pipe2(pipes, O_CLOEXEC), 0);
	CHECK_INT(write(pipes[1], "x", 1), 1);
	open_started(0, 0);
	world.fleet_nodes[0].cancel_fd = pipes[0];
	world.nodes[0].no_hash = true;
	fails("wait-etcd", ERR_CANCELLED, "");
	world.nodes[0].api_never_ready = true;
	fails("wait-apiserver", ERR_CANCELLED, "");
	fails("wait-controllers", ERR_CANCELLED, "");
	world.ctx.undoing = true;
	const struct fake_answer nobody[] = { { "/proc/net/tcp", 0, NOBODY, ERR_INIT },
					      { .has = NULL } };
	answers(nobody);
	fails("start-apiserver", ERR_CANCELLED, "");
	answers(NULL);
	world.ctx.undoing = false;
	write_file("/etc/kubernetes/manifests/kube-apiserver.yaml", "kind: Pod\n");
	world.nodes[0].stubborn = true;
	fails("stop-apiserver", ERR_CANCELLED, "");
	close(pipes[0]);
	close(pipes[1]);
	world.fleet_nodes[0].cancel_fd = -1;
	fake_world_close(&world);
}

static int cannot_open(struct node *node, uint64_t deadline, struct err *err)
{
	(void)node;
	(void)deadline;
	return err_set(err, ERR_SSH, "no route");
}

static void test_unreachable(void)
{
	fake_world_open(&world, 1, false);
	struct node_ops ops = *world.fleet_nodes[0].ops;
	ops.open = cannot_open;
	world.fleet_nodes[0].ops = &ops;
	fails("check-nodes", ERR_SSH, "no route");
	CHECK_INT(world.play_nodes[0].check_count, 0);
	fake_world_close(&world);
}

/* kubelet would start from another file what is stopped by moving its own. */
static void test_other_manifests(void)
{
	static const struct {
		const char *name, *text, *message; /* words NULL: it is no problem */
	} files[] = {
		{ "kube-apiserver.yaml",
		  "spec: {containers: [{name: kube-apiserver, args: [--etcd-servers=x]}]}\n",
		  NULL },
		{ ".etcd.yaml.swp", "spec: {containers: [{name: etcd}]}\n", NULL },
		{ "notes", "why etcd is here\n", NULL },
		{ "etcd.yaml.bak", "spec: {containers: [{name: x}, {name: etcd}]}\n",
		  "manifests/etcd.yaml.bak ...called etcd" },
		{ "api.json", "{\"spec\": {\"containers\": [{\"name\": \"kube-apiserver\"}]}}\n",
		  "manifests/api.json ...called kube-apiserver" },
		{ "two", "spec: {containers: [{name: etcd}]}\n---\nkind: Pod\n",
		  "manifests/two ...YAML: more than one" },
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		struct err err = ERR_INIT;
		fake_world_open(&world, 1, false);
		scoped(mem) char *path = mem_printf("/etc/kubernetes/manifests/%s", files[i].name);
		write_file(path, files[i].text);
		if (files[i].message)
			fails("check-nodes", ERR_UNSAFE, files[i].message);
		else
			CHECK_INT(manifests_check(&world.fleet_nodes[0], deadline_in(1000), &err),
				  0);
		world.nodes[0].lost = true;
		CHECK_INT(manifests_check(&world.fleet_nodes[0], deadline_in(1000), &err), -1);
		CHECK_INT(err.code, ERR_SSH);
		fake_world_close(&world);
	}
}

/* What a rollback would take back with the data: an annotation of a run is no change. */
static void test_changed_manifests(void)
{
	static const char old[] = "metadata:\n  name: x\nspec: {a: 1}\n";
	static const char flow[] = "{metadata: {name: x}}\n";
	static const struct {
		const char *etcd, *live, *api,
			*want; /* api: its old one, which is there now, too; NULL: none was kept */
	} cases[] = {
		{ old, old, NULL, "" },
		{ old,
		  "metadata:\n  annotations:\n    etcd-backup/run: \"r\"\n  name: x\nspec: {a: "
		  "1}\n",
		  flow, "" },
		{ old,
		  "metadata:\n  annotations:\n    etcd-backup/run: \"r\"\n  name: x\nspec: {a: "
		  "2}\n",
		  flow, "etcd.yaml" },
		{ old, flow, old, "etcd.yaml, kube-apiserver.yaml" },
		{ old, "a: [", flow, "etcd.yaml" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char names[MANIFESTS_CHANGED];
		struct err err = ERR_INIT;
		fake_world_open(&world, 1, false);
		write_file("/etc/kubernetes/etcd-backup/r/originals/etcd.yaml", cases[i].etcd);
		write_file("/etc/kubernetes/manifests/etcd.yaml", cases[i].live);
		write_file("/etc/kubernetes/manifests/kube-apiserver.yaml", flow);
		if (cases[i].api)
			write_file("/etc/kubernetes/etcd-backup/r/originals/kube-apiserver.yaml",
				   cases[i].api);
		CHECK_INT(manifests_changed(&world.fleet_nodes[0], "r", deadline_in(1000), names,
					    &err),
			  0);
		CHECK_STR(names, cases[i].want);
		world.nodes[0].lost = true;
		CHECK_INT(manifests_changed(&world.fleet_nodes[0], "r", deadline_in(1000), names,
					    &err),
			  -1);
		fake_world_close(&world);
	}
}

/* A manifest that has no place for an annotation comes back as it was. */
static void test_no_annotation(void)
{
	static const char flow[] = "{apiVersion: v1, kind: Pod, metadata: {name: etcd}}\n";
	scoped(buf) struct buf text = BUF_INIT(4096);

	fake_world_open(&world, 1, false);
	write_file("/etc/kubernetes/manifests/etcd.yaml", flow);
	play_to("start-etcd");
	scoped(mem) char *path =
		mem_printf("%s/etc/kubernetes/manifests/etcd.yaml", world.nodes[0].root);
	CHECK(fake_read(path, &text));
	CHECK_STR(buf_str(&text), flow);
	/* and it is over the new data: not to be stopped again */
	works("stop-etcd");
	CHECK(fake_exists(path));
	fake_world_close(&world);
}

/* Signs of life that are not a process. */
static void test_ports(void)
{
	static const char listens[] = "  sl  local_address rem_address   st\n"
				      "   0: 0100007F:094B 00000000:0000 0A 0\n";
	struct err err;

	fake_world_open(&world, 1, false);
	play_to("stop-apiserver");
	const struct fake_answer port[] = { { "/proc/net/tcp", 0, listens, ERR_INIT },
					    { .has = NULL } };
	answers(port);
	fails("stop-etcd", ERR_TIMEOUT, "still listens...2379");
	answers(NULL);
	works("stop-etcd");

	/* back by an undo, and nothing comes */
	const struct fake_answer nobody[] = { { "/proc/net/tcp", 0, NOBODY, ERR_INIT },
					      { .has = NULL } };
	world.ctx.undoing = true;
	answers(nobody);
	CHECK_INT(call_step("start-etcd", &err), -1);
	CHECK_HAS(err.text, "nothing listens...2379");
	CHECK_HAS(err.hint, "journalctl -u kubelet");

	/* whether it served cannot be read */
	struct err gone = { .code = ERR_SSH, .text = "gone" };
	const struct fake_answer lost[] = { { "served-etcd", -1, NULL, gone }, { .has = NULL } };
	answers(lost);
	fails("start-etcd", ERR_SSH, "gone");
	answers(NULL);
	fake_world_close(&world);
}

/* What compare-health says of a node that was well, after `change`; "": it is as it was. */
static const char *compared(void (*change)(struct fake_node *))
{
	static struct err error;

	fake_world_open(&world, 3, false);
	play_to("lock-nodes");
	works("note-health");
	change(&world.nodes[0]);
	works("note-health"); /* a resume does not take the damage for normal */
	works("compare-health");
	error = world.play_nodes[0].error;
	fake_world_close(&world);
	return error.text;
}

static void change_nothing(struct fake_node *fake)
{
	(void)fake;
}

static void break_api(struct fake_node *fake)
{
	fake->api_status = 500;
}

static void lose_leader(struct fake_node *fake)
{
	fake->leaderless = true;
}

static void drop_members(struct fake_node *fake)
{
	struct fake_data data;

	CHECK_INT(fake_data_read(fake->root, fake->member, &data), 0);
	fake_data_members(fake->root, fake->member, &data, "cp-1=https://10.0.0.1:2380");
}

/* After an undo it is not enough that something listens. */
static void test_ready_again(void)
{
	CHECK_STR(compared(change_nothing), "");
	CHECK_HAS(compared(break_api), "cp-1...kube-apiserver");
	CHECK_HAS(compared(lose_leader), "leader");
	CHECK_HAS(compared(drop_members), "3 members");

	fake_world_open(&world, 1, false); /* what was broken before need not be well */
	play_to("lock-nodes");
	break_api(&world.nodes[0]);
	works("note-health");
	works("compare-health");
	CHECK(!play_note_error(&world.ctx));
	fake_world_close(&world);
}

static void test_restored_and_nothing_works(void)
{
	struct play_node *self = &world.play_nodes[0];

	open_started(0, 0);
	works("start-apiserver");
	works("start-controllers");
	world.nodes[0].write_status = 403; /* a policy that works */
	works("check-cluster");
	CHECK(!self->write_accepted && self->controllers_work && !self->error.code);
	self->controllers_work = false;
	world.nodes[0].write_status = 0;
	world.nodes[0].no_leader_election = true;
	self->api.etcd_overrides = "coordination.k8s.io/leases#https://10.0.0.9:2379";
	works("check-cluster");
	CHECK(self->write_accepted && !self->controllers_work && !self->error.code);
	self->api.etcd_overrides = NULL;
	works("check-cluster");
	CHECK_ERR(self->error, ERR_ALARM, "kube-controller-manager");
	write_file("/etc/kubernetes/manifests/kube-controller-manager.yaml",
		   "--leader-elect=false");
	works("check-cluster");
	CHECK_ERR(self->error, ERR_ALARM, "kube-scheduler");
	fake_clock_stand_still(); /* for good, so this is the last test */
	world.nodes[0].write_status = 500;
	works("check-cluster");
	CHECK_ERR(self->error, ERR_ALARM, "a.example");
	CHECK_HAS(self->error.hint, "kubectl delete validatingwebhookconfiguration policy");
	fake_world_close(&world);
}

/* One member has nobody to be compared with but the snapshot. */
static void test_hash_of_snapshot(void)
{
	open_started(0, 0);
	world.ctx.bump_revision = 0;
	world.ctx.snapshot_hash =
		(struct etcd_restored_hash){ true, { .hash = 1, .revision = 7 }, 0 };
	works("wait-etcd");
	CHECK(world.play_nodes[0].hash_proved);
	world.nodes[0].hash_differs = true;
	fails("wait-etcd", ERR_UNSAFE, "snapshot");
	fake_world_close(&world);
}

/* Members with different bumps would become one cluster with two revisions. */
static void test_resume_with_higher_bump(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct node *node = &world.fleet_nodes[0];
	struct err err = ERR_INIT;
	struct run_state state;
	bool built;

	fake_world_open(&world, 1, false);
	play_to("sync-member");
	for (uint64_t more = 0; more < 2; more++) {
		world.ctx.bump_revision += more;
		works("lock-nodes");
		CHECK_INT(run_state_marked(node, &world.ctx, MARK_BUILT, deadline_in(LIMIT_MS),
					   &built, &err),
			  0);
		CHECK_INT(built, !more);
		CHECK_INT(
			run_state_read(node, FAKE_RUN, arena, deadline_in(LIMIT_MS), &state, &err),
			0);
		CHECK_INT(state.ctx.bump_revision, 1000 + more);
	}
	fake_world_close(&world);
}

/* Without an address for metrics its clients' port tells whether it is there. */
static void test_turns(void)
{
	fake_world_open(&world, 2, false);
	world.cluster.members[0].metrics_url = NULL;
	world.cluster.members[0].corrupt_check = true;
	CHECK(etcd_starts_one_by_one(&world.ctx));
	play_to("put-snapshot");
	world.play_nodes[1].tool_can_bump = true;
	for (size_t i = 0; i < 6; i++) {
		static const char *const rest[] = { "build-member",   "stop-controllers",
						    "stop-apiserver", "stop-etcd",
						    "swap-data",      "start-etcd" };
		works(rest[i]);
	}
	fake_world_close(&world);
}

/* Turns are needed unless each member that checks for corruption can be helped over the check. */
static void test_side_by_side(void)
{
	const struct fake_answer yes[] = { { "CONFIG_INET_DIAG_DESTROY", 0, "yes\n", ERR_INIT },
					   { .has = NULL } };

	fake_world_open(&world, 2, false);
	world.cluster.members[0].corrupt_check = true;
	works("check-start");
	CHECK(etcd_starts_one_by_one(&world.ctx));
	answers(yes);
	works("check-start");
	CHECK(!etcd_starts_one_by_one(&world.ctx));
	world.cluster.members[0].metrics_url = NULL;
	CHECK(etcd_starts_one_by_one(&world.ctx));
	answers(NULL);
	fake_world_close(&world);
}

static void test_selinux(void)
{
	const struct fake_answer list[] = { { "chcon -R", 0, NULL, ERR_INIT }, { .has = NULL } };
	const struct fake_answer bad[] = { { "chcon -R", 1, NULL, ERR_INIT }, { .has = NULL } };

	fake_world_open(&world, 1, false);
	play_to("put-snapshot");
	write_file("/sys/fs/selinux/enforce", "1");
	answers(bad);
	fails("build-member", ERR_REMOTE, "chcon: exit 1");
	answers(list);
	works("build-member");
	works("sync-member");

	/* built, and the node goes away while that is looked at: nothing is thrown away */
	struct err gone = { .code = ERR_SSH, .text = "gone" };
	const struct fake_answer lost[] = { { "head -c 4096", -1, NULL, gone }, { .has = NULL } };
	answers(lost);
	fails("build-member", ERR_SSH, "gone");
	answers(NULL);
	fake_world_close(&world);
}

/* A missing data dir is made; a lock that cannot be taken is an error. */
static void test_made(void)
{
	const struct fake_answer no_link[] = { { "ln -T", 1, NULL, ERR_INIT }, { .has = NULL } };
	struct err gone = { .code = ERR_SSH, .text = "gone" };
	const struct fake_answer lost[] = { { "echo end", -1, NULL, gone }, { .has = NULL } };
	bool missing;
	struct err err;

	fake_world_open(&world, 1, false);
	answers(no_link);
	fails("lock-nodes", ERR_REMOTE, "lock: ln: exit 1");
	answers(NULL);
	play_to("lock-nodes");
	answers(lost);
	err = ERR_INIT;
	CHECK_INT(snapshot_missing(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
				   &missing, &err),
		  -1);
	const struct fake_answer full[] = {
		{ "install -d -m 0700 /var/lib/etcd", 1, NULL, ERR_INIT }, { .has = NULL }
	};
	world.play_nodes[0].data_existed = false;
	answers(full);
	fails("put-snapshot", ERR_REMOTE, "install: exit 1");
	answers(NULL);
	works("put-snapshot");

	/* the lock is another run's by now: only what is ours goes */
	write_file("/etc/kubernetes/etcd-backup/lock", "run 20200101t000000-dead since x by y\n");
	world.ctx.undoing = true;
	works("unlock-nodes");
	scoped(mem) char *lock =
		mem_printf("%s/etc/kubernetes/etcd-backup/lock", world.nodes[0].root);
	scoped(mem) char *run =
		mem_printf("%s/etc/kubernetes/etcd-backup/" FAKE_RUN, world.nodes[0].root);
	CHECK(fake_exists(lock) && !fake_exists(run));
	fake_world_close(&world);
}

/* A WAL in the data dir of etcd's own user; but no directory of that user elsewhere on the way. */
static void test_wal_in_data_dir(void)
{
	const struct fake_answer list[] = {
		{ "/var/lib/etcd/wal", 0,
		  "755 0 0 directory|/var/lib\n700 999 998 directory|/var/lib/etcd\n"
		  "700 999 998 directory|/var/lib/etcd/wal\n",
		  ERR_INIT },
		{ "/srv/etcd/wal", 0,
		  "755 0 0 directory|/srv\n700 999 998 directory|/srv/etcd\n"
		  "700 999 998 directory|/srv/etcd/wal\n",
		  ERR_INIT },
		{ .has = NULL }
	};
	struct member member = { .data_dir = "/var/lib/etcd", .wal_dir = "/var/lib/etcd/wal" };
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, false);
	answers(list);
	CHECK_INT(probe_safe_member(&world.fleet_nodes[0], &member, deadline_in(1000), &err), 0);
	CHECK_STR(err.text, "");
	member.wal_dir = "/srv/etcd/wal";
	CHECK_INT(probe_safe_member(&world.fleet_nodes[0], &member, deadline_in(1000), &err), -1);
	CHECK_HAS(err.text, "/srv/etcd ...uid 999");
	fake_world_close(&world);
}

/* A node that failed does not count for the alarms that are left. */
static void test_alarms_left(void)
{
	fake_world_open(&world, 3, false);
	world.play_nodes[0].alarms_left = world.play_nodes[1].alarms_left = ETCD_ALARM_NOSPACE;
	CHECK_INT(play_alarms_left(&world.ctx), 0);
	world.play_nodes[2].left_out = true;
	CHECK_INT(play_alarms_left(&world.ctx), ETCD_ALARM_NOSPACE);
	fake_world_close(&world);
}

static int front_says_no(void *arg, uint64_t deadline, struct err *err)
{
	(void)arg;
	(void)deadline;
	return err_set(err, ERR_KUBE, "HTTP 503");
}

static void test_front(void)
{
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, false);
	CHECK_INT(step_type_find("wait-apiserver")->evaluate(&world.ctx, &err), 0);
	world.ctx.endpoint_ready = front_says_no;
	/* a warning: the data is restored */
	CHECK_INT(step_type_find("wait-apiserver")->evaluate(&world.ctx, &err), 0);
	fake_world_close(&world);
}

/* A slow kubelet has started a pod again before the swap: it is stopped once more. */
static void test_come_back(void)
{
	static const struct {
		const char *has, *out, *message;
	} signs[] = {
		{ "snap/db   etcd", "7 etcd --name=cp-1\n", "etcd is still running (process 7)" },
		{ "sh    kube-apiserver", "8 \n", "kube-apiserver is still running (process 8)" }
	};

	for (size_t i = 0; i < 2; i++) {
		fake_world_open(&world, 1, false);
		play_to("stop-etcd");
		const struct fake_answer list[] = { { signs[i].has, 0, signs[i].out, ERR_INIT },
						    { .has = NULL } };
		answers(list);
		fails("swap-data", ERR_TIMEOUT, signs[i].message);
		answers(NULL);
		world.nodes[0].machine->api_pid = 77;
		works("swap-data");
		CHECK_INT(world.nodes[0].machine->api_pid, 0);
		world.nodes[0].machine->api_pid = 78;
		works("swap-data-back");
		CHECK_INT(world.nodes[0].machine->api_pid, 0);
		fake_world_close(&world);
	}
}

/*
 * An etcd that was started between the two renames: its data is put aside, or the step says why it
 * cannot be.
 */
static void test_stray(void)
{
	const struct fake_answer list[] = { { ".stray-", 1, NULL, ERR_INIT }, { .has = NULL } };
	struct err err;

	fake_world_open(&world, 1, false);
	play_to("stop-etcd");
	const char *root = world.nodes[0].root;
	scoped(mem) char *live = mem_printf("%s/var/lib/etcd/member", root);
	scoped(mem) char *directory = mem_printf("%s/var/lib/etcd/.before-" FAKE_RUN, root);
	scoped(mem) char *old = mem_printf("%s/member", directory);
	scoped(mem) char *stray = mem_printf("%s/var/lib/etcd/.stray-" FAKE_RUN "/1", root);
	fake_make_dirs(directory);
	CHECK_INT(rename(live, old), 0);
	fake_make_dirs(live);
	answers(list);
	CHECK(call_step("swap-data", &err));
	CHECK_INT(err.code, ERR_REMOTE);
	CHECK(!fake_exists(stray));
	answers(NULL);
	works("swap-data");
	CHECK(fake_exists(stray));
	fake_world_close(&world);
}

/* The step's end comes in the middle of a command: what was seen before is the reason. */
static void test_cut_short(void)
{
	const struct err late = { .code = ERR_TIMEOUT, .text = "kill: no answer in time" };
	const struct fake_answer list[] = { { "snap/db   etcd", 0, "7 etcd --name=cp-1\n",
					      ERR_INIT },
					    { "kill -KILL", -1, NULL, late },
					    { .has = NULL } };
	const struct fake_answer lost[] = { { "snap/db   etcd", -1, NULL, late }, { .has = NULL } };
	struct err err;

	fake_world_open(&world, 1, false);
	play_to("stop-etcd");
	answers(list);
	CHECK(call_step("stop-etcd", &err));
	CHECK_ERR(err, ERR_TIMEOUT, "running (process 7)...kill: no answer in time");
	CHECK_HAS(err.hint, "ps -o state,wchan:30,args -p 7");
	answers(lost);
	CHECK(call_step("stop-etcd", &err));
	CHECK_STR(err.text, late.text);
	fake_world_close(&world);
}

/* Somebody has put a manifest back, or holds the database. */
static void test_not_moved(void)
{
	fake_world_open(&world, 1, false);
	play_to("stop-etcd");
	const struct fake_answer held[] = { { "flock", 1, NULL, ERR_INIT }, { .has = NULL } };
	answers(held);
	fails("swap-data", ERR_TIMEOUT, "lock on...database");
	fails("stop-etcd", ERR_TIMEOUT, "lock on...database");
	const struct fake_answer runs[] = {
		{ "snap/db   etcd", 0, "7 etcd --name=cp-1\n", ERR_INIT }, { .has = NULL }
	};
	answers(runs);
	write_file("/etc/kubernetes/manifests/etcd.yaml", "kind: Pod\n");
	fails("swap-data", ERR_UNSAFE, "running again (7)");
	const struct fake_answer odd[] = { runs[0],
					   { "manifests/etcd.yaml", 0, "what?\n", ERR_INIT },
					   { .has = NULL } };
	answers(odd);
	fails("swap-data", ERR_REMOTE, "what?");
	answers(NULL);
	fake_world_close(&world);
}

static void test_snapshot(void)
{
	bool missing = false;
	struct err err;

	fake_world_open(&world, 1, false);
	play_to("lock-nodes");
	CHECK_INT(snapshot_missing(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
				   &missing, &err),
		  0);
	CHECK(missing);
	const char *path = world.ctx.snapshot_path;
	world.ctx.snapshot_path = NULL;
	fails("put-snapshot", ERR_UNSAFE, "not been sent");
	world.ctx.snapshot_path = "/no/such/file";
	fails("put-snapshot", ERR_FILE, "/no/such/file");
	world.ctx.snapshot_path = path;
	works("put-snapshot");
	world.ctx.snapshot_path = NULL;
	works("put-snapshot");
	CHECK_INT(snapshot_missing(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
				   &missing, &err),
		  0);
	CHECK(!missing);
	fake_world_close(&world);
}

static void check_no_rollback(const char *why)
{
	struct err err = ERR_INIT;

	step_check_old_data(&world.fleet_nodes[0], &world.ctx, deadline_in(60000), &err);
	CHECK_ERR(err, ERR_UNSAFE, why);
}

static void test_revisions_never_go_back(void)
{
	static const struct {
		uint64_t bump, seen, serves;
		bool is_refused;
	} rows[] = { { 1000, 1006, 1007, false }, { 1000, 1007, 1007, true },
		     { 1000, 1008, 1010, true },  { 1000, 0, 1007, false },
		     { 1000, 8, 7, true },        { 1000, 7, 7, false },
		     { 0, 8, 7, false },          { 1000, UINT64_MAX, 1007, false } };

	fake_world_open(&world, 3, false);
	world.ctx.snapshot_revision = 7;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		world.ctx.bump_revision = rows[i].bump;
		world.play_nodes[2].last_revision = rows[i].seen;
		CHECK_INT(-catch_up_check(&world.ctx, rows[i].serves, NO_ERR), rows[i].is_refused);
	}
	world.ctx.bump_revision = 1000;
	play_to("put-snapshot");
	world.play_nodes[0].tool_can_bump = false;
	fails("build-member", ERR_UNSAFE, "cannot bump");
	fake_world_close(&world);
}

/* A run's lock, its parked manifests, its kept data: what others do not touch. */
static void test_others(void)
{
	struct err err;

	fake_world_open(&world, 1, false);
	play_to("stop-etcd");
	/* another operator */
	struct play_ctx ours = world.ctx;
	memcpy(world.ctx.run, "20261122t080000-0b0b", sizeof("20261122t080000-0b0b"));
	fails("lock-nodes", ERR_UNSAFE, "another run holds");
	CHECK_INT(call_step("lock-nodes", &err), -1);
	CHECK_HAS(err.text, "etcd stopped");
	world.ctx.target_run = ours.run;
	check_no_rollback("not finished: etcd stopped");
	world.ctx.target_run = "20261120t000000-aaaa";
	check_no_rollback("no old data...20261120t000000-aaaa");
	world.ctx = ours;
	world.ctx.undoing = true;
	fails("unlock-nodes", ERR_UNSAFE, "etcd.yaml is still parked");
	fake_world_close(&world);
}

static void put_old_data(const char *path)
{
	scoped(mem) char *complete = mem_printf("%s%s", world.nodes[0].root, path);

	fake_make_dirs(complete);
}

/*
 * All that clean removes is counted, 8 KiB a directory here.
 *  An undone run may have left no more than a stray.
 */
static void test_kept_size(void)
{
	static const char target[] = "20260101t000000-aaaa";
	struct play_node *self = &world.play_nodes[0];

	fake_world_open(&world, 1, true);
	world.ctx.target_run = target;
	self->old_data_bytes = self->old_data_time = 1;
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 0);
	CHECK_INT(self->old_data_time, 0);
	put_old_data("/var/lib/wal/.stray-20260101t000000-aaaa");
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 8 << 10);
	CHECK_INT(self->old_data_time, 1795257600);
	put_old_data("/var/lib/etcd/.stray-20260101t000000-aaaa/1");
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 16 << 10);
	works("drop-kept");
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 0);
	CHECK_INT(self->old_data_time, 0);
	put_old_data("/etc/kubernetes/etcd-backup/20260101t000000-aaaa");
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 8 << 10);
	CHECK_INT(self->old_data_time, 0);
	put_old_data("/var/lib/wal/.before-20260101t000000-aaaa");
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 16 << 10);
	CHECK_INT(self->old_data_time, 1795257600);
	put_old_data("/var/lib/etcd/.before-20260101t000000-aaaa/member");
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 24 << 10);
	/* where the WAL is with the data it is not counted twice */
	world.cluster.members[0].wal_dir = NULL;
	works("measure-kept");
	CHECK_INT(self->old_data_bytes, 16 << 10);
	fake_world_close(&world);
}

/* A restore after the data was lost has kept an empty directory, or a member without a log. */
static void test_no_old_data(void)
{
	static const char kept[] = "/var/lib/etcd/.before-20260101t000000-aaaa";
	scoped(mem) char *database = mem_printf("%s/member/snap", kept);

	fake_world_open(&world, 1, false);
	world.nodes[0].real_commands = true;
	world.ctx.target_run = "20260101t000000-aaaa";
	put_old_data(kept);
	check_no_rollback("no usable data");
	put_old_data(database);
	check_no_rollback("no usable data");
	fake_world_close(&world);
}

static void test_kept_of_two_clusters(void)
{
	struct err err = ERR_INIT;

	fake_world_open(&world, 2, false);
	world.play_nodes[0].found_cluster = 1;
	world.play_nodes[1].found_cluster = 2;
	CHECK_INT(evaluate_check_old_data(&world.ctx, &err), -1);
	CHECK_HAS(err.text, "cp-1...cluster 1...cp-2...cluster 2");
	world.play_nodes[1].found_cluster = 1;
	CHECK_INT(evaluate_check_old_data(&world.ctx, &err), 0);
	fake_world_close(&world);
}

/* What a tool cannot do on one node is done on none. */
static void test_no_bump(void)
{
	fake_world_open(&world, 2, false);
	play_to("put-snapshot");
	world.play_nodes[1].tool_can_bump = false;
	const struct fake_answer list[] = { { "--bump-revision", 1, NULL, ERR_INIT },
					    { .has = NULL } };
	answers(list); /* would fail */
	works("build-member");
	answers(NULL);
	fake_world_close(&world);
}

/* What members say that are not those which were meant. */
static void test_cluster_check(void)
{
	const struct cluster_ids want = { .members = { 1, 2 }, .cluster = 9, .count = 2 };
	struct etcd_status status = { .member_id = 1, .cluster_id = 9, .leader = 2 };
	struct etcd_members members = { .count = 2, .list = { { .id = 2 }, { .id = 1 } } };
	struct err err = ERR_INIT;

	CHECK_INT(cluster_check_status(&want, 0, &status, &err), 0);
	CHECK_INT(cluster_check_status(&want, 1, &status, &err), -1);
	CHECK_INT(err.code, ERR_UNSAFE);
	status.leader = 0;
	CHECK_INT(cluster_check_status(&want, 0, &status, &err), -1);
	CHECK_HAS(err.text, "no leader yet");

	CHECK_INT(cluster_check_members(&want, &members, &err), 0);
	members.list[1].learner = true;
	CHECK_INT(cluster_check_members(&want, &members, &err), -1);
	members.list[1] = (struct etcd_member){ .id = 7 };
	CHECK_INT(cluster_check_members(&want, &members, &err), -1);
	members.count = 1;
	CHECK_INT(cluster_check_members(&want, &members, &err), -1);
	CHECK_HAS(err.text, "1 members, expected 2");
}

TESTS(TEST(test_checks), TEST(test_space_beside_lock), TEST(test_quota), TEST(test_alarms_expected),
      TEST(test_alarms_only_listed), TEST(test_clear_full), TEST(test_alarm_of_old_data),
      TEST(test_clear_corrupt), TEST(test_auth), TEST(test_api), TEST(test_wal_in_data_dir),
      TEST(test_alarms_left), TEST(test_front), TEST(test_come_back), TEST(test_stray),
      TEST(test_cut_short), TEST(test_not_moved), TEST(test_snapshot), TEST(test_others),
      TEST(test_revisions_never_go_back), TEST(test_kept_size), TEST(test_no_old_data),
      TEST(test_kept_of_two_clusters), TEST(test_no_bump), TEST(test_cluster_check),
      TEST(test_restored_and_nothing_works), TEST(test_no_client), TEST(test_waits_end),
      TEST(test_unreachable), TEST(test_other_manifests), TEST(test_changed_manifests),
      TEST(test_no_annotation), TEST(test_ports), TEST(test_ready_again),
      TEST(test_hash_of_snapshot), TEST(test_resume_with_higher_bump), TEST(test_turns),
      TEST(test_side_by_side), TEST(test_selinux), TEST(test_made))
