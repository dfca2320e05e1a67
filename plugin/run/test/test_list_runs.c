/*
 * test_list_runs: the runs of three nodes that are directories, and what each needs: with nodes
 * that do not answer, files that are damaged, and more runs than are shown.
 */
#include "base/file.h"
#include "base/test/check.h"
#include "node/test/node_dir.h"
#include "plugin/run/choose_run.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#define RUNS_PATH "etc/kubernetes/etcd-backup"
#define RUN_1 "20260101t000000-0001"
#define RUN_2 "20260102t000000-0002"

enum { NODES = 3 };

static struct {
	char directory[40];
	struct node_dir dirs[NODES];
	struct discovery discovery;
	struct run_list *runs;
	bool silent[NODES];
	struct err err;
} lab;

static int answer_command(struct node *node, const char *const args[],
			  const struct node_input *input, uint64_t deadline, struct buf *out,
			  struct buf *errs, int *status, struct err *err)
{
	(void)args;
	(void)input;
	(void)deadline;
	(void)out;
	(void)errs;
	(void)status;
	return lab.silent[node->index] ? err_set(err, ERR_SSH, "connection lost") : 0;
}

static void lab_open(void)
{
	static const char *const names[NODES] = { "cp-1", "cp-2", "cp-3" };

	memset(&lab, 0, sizeof(lab));
	snprintf(lab.directory, sizeof(lab.directory), "/tmp/test-runs-find-XXXXXX");
	CHECK(mkdtemp(lab.directory) != NULL);
	struct discovery *d = &lab.discovery;
	d->arena = arena_new();
	d->cluster.count = d->node_count = NODES;
	for (size_t i = 0; i < NODES; i++) {
		d->hosts[i].arena = arena_new();
		lab.dirs[i] = (struct node_dir){ .root = arena_printf(d->arena, "%s/%s",
								      lab.directory, names[i]),
						 .hook = answer_command };
		node_dir_init(&d->hosts[i].node, names[i], &lab.dirs[i]);
		d->hosts[i].reached = true;
	}
	discover_open_fleet(d, NODES);
	lab.runs = arena_alloc(lab.discovery.arena, sizeof(*lab.runs));
}

static void lab_close(void)
{
	struct discovery *d = &lab.discovery;
	scoped(mem) char *command = mem_printf("rm -rf '%s'", lab.directory);

	CHECK_INT(system(command), 0);
	fleet_free(d->fleet);
	for (size_t i = 0; i < NODES; i++)
		arena_free(d->hosts[i].arena);
	arena_free(d->arena);
}

/* A file on a node, with the directories above it. */
static void write_file(size_t node, const char *path, const char *text)
{
	scoped(mem) char *complete = mem_printf("%s/%s", lab.dirs[node].root, path);

	for (char *at = strchr(complete + 1, '/'); at; at = strchr(at + 1, '/')) {
		*at = '\0';
		mkdir(complete, 0700);
		*at = '/';
	}
	scoped(fd) int fd = open(complete, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	CHECK(fd >= 0 && !file_write(fd, text, strlen(text)));
}

#define STATE(more)                                                                   \
	"{\"apiVersion\": \"etcd-backup/v1\", \"member\": \"m\", \"cluster\": \"c\"," \
	" \"format\": 2, \"dataDir\": \"/data\", \"initialClusterToken\": \"t\"" more "}"
#define RESTORE STATE(", \"playbook\": \"restore\"")

static void write_run(size_t node, const char *run, const char *state, bool locked)
{
	scoped(mem) char *path = mem_printf(RUNS_PATH "/%s/state.json", run);
	scoped(mem) char *lock = mem_printf("run %s since then by me\n", run);

	write_file(node, path, state);
	if (locked)
		write_file(node, RUNS_PATH "/lock", lock);
}

static void write_run_everywhere(const char *run, const char *state, bool locked)
{
	for (size_t i = 0; i < NODES; i++)
		write_run(i, run, state, locked);
}

static int list_all(void)
{
	lab.err = ERR_INIT;
	return list_runs(&lab.discovery, lab.runs, &lab.err);
}

/* The first of the list. */
static void check_needs(const char *message)
{
	CHECK_INT(list_all(), 0);
	CHECK_STR(lab.err.text, "");
	CHECK(lab.runs->count);
	if (lab.runs->count)
		CHECK_STR(list_runs_need(lab.discovery.arena, &lab.runs->list[0]), message);
}

static void test_none(void)
{
	lab_open();
	CHECK_INT(list_all(), 0);
	CHECK_INT(lab.runs->count, 0);
	CHECK_INT(lab.runs->warning_count, 0);
	CHECK(!lab.runs->older && !lab.runs->partial);
	lab_close();
}

static void test_silent(void)
{
	lab_open();
	write_run_everywhere(RUN_1, RESTORE, false);
	write_run_everywhere(RUN_2, RESTORE, true);
	write_file(0, RUNS_PATH "/" RUN_2 "/stopped-etcd", "");
	lab.silent[1] = true;
	lab.discovery.hosts[2].reached = false;
	snprintf(lab.discovery.hosts[2].why_no_answer, 256, "no route to host");
	check_needs(
		/* what was not asked is not what does not know the run */
		"resume or resume --undo");
	CHECK_INT(lab.runs->count, 2);
	CHECK_STR(lab.runs->list[0].earlier.run, RUN_2);
	CHECK_STR(lab.runs->list[1].earlier.run, RUN_1);
	CHECK(lab.runs->partial);
	CHECK_INT(lab.runs->warning_count, 2);
	CHECK_HAS(lab.runs->warnings[0], "cp-2 ...not be read...connection lost");
	CHECK_HAS(lab.runs->warnings[1], "cp-3 ...not answer...no route to host");
	lab.silent[0] = true;
	CHECK_INT(list_all(), -1);
	CHECK_HAS(lab.err.text, "connection lost");
	lab_close();
}

static void test_damaged(void)
{
	lab_open();
	write_run_everywhere(RUN_1, RESTORE, false);
	write_run(0, RUN_2, "{\"apiVersion\": \"etcd-backup/v9\"}", false);
	write_run(1, RUN_1, "{", false);
	CHECK_INT(list_all(), 0);
	CHECK_INT(lab.runs->count, 1);
	CHECK_STR(lab.runs->list[0].earlier.run, RUN_1);
	CHECK(!lab.runs->partial);
	CHECK_INT(lab.runs->warning_count, 2);
	CHECK_HAS(lab.runs->warnings[0], "cp-1: ");
	CHECK_HAS(lab.runs->warnings[0], RUN_2 "/state.json: apiVersion is etcd-backup/v9");
	CHECK_HAS(lab.runs->warnings[1], "cp-2: ");
	CHECK_HAS(lab.runs->warnings[1], RUN_1 "/state.json: ");
	/* a lock that is none hides what that node knows, and nothing else */
	write_file(0, RUNS_PATH "/lock", "?\n");
	CHECK_INT(list_all(), 0);
	CHECK_INT(lab.runs->count, 1);
	CHECK_INT(lab.runs->warning_count, 2);
	CHECK_HAS(lab.runs->warnings[0], "etcd-backup/lock is not");
	lab_close();
}

/* Killed behind its commit, and before it had come further: one node has it noted. */
static void test_committed(void)
{
	lab_open();
	write_run_everywhere(RUN_1, RESTORE, true);
	for (size_t i = 0; i < NODES; i++)
		write_file(i, RUNS_PATH "/" RUN_1 "/started-etcd", "");
	check_needs("resume or resume --undo");
	write_file(1, RUNS_PATH "/" RUN_1 "/committed", "");
	check_needs("resume");
	CHECK_STR(earlier_run_why_committed(&lab.discovery, &lab.runs->list[0].earlier),
		  "cp-2 has recorded it");
	/* the others went back without that node */
	write_file(0, RUNS_PATH "/" RUN_1 "/undoing", "");
	check_needs("resume: finishes the undo");
	lab_close();
	lab_open();
	write_run(0, RUN_1, RESTORE, true);
	write_file(0, RUNS_PATH "/" RUN_1 "/started-etcd", "");
	write_file(0, RUNS_PATH "/" RUN_1 "/committed", "");
	check_needs("resume: finishes the undo");
	/* or they ended it without that node, and were cleaned: they serve the same data */
	for (size_t i = 0; i < NODES; i++) {
		lab.discovery.hosts[i].answers = true;
		lab.discovery.hosts[i].cluster_id = 7 + (i == 0);
	}
	check_needs("resume: finishes the undo");
	lab.discovery.hosts[0].cluster_id = 7;
	check_needs("resume");
	lab_close();
}

/*
 * cp-1 died in the middle, the others ended the run without it, and were cleaned: they serve the
 * cluster that the run has made.  cp-1 need neither have the commit noted, nor answer.
 */
static void test_left_behind(void)
{
	static const char state[] = STATE(", \"playbook\": \"restore\", \"initialCluster\": "
					  "\"a=http://1:2380,b=http://2:2380\"");
	const struct cluster made = { .members = { { .name = "a", .peer_url = "http://1:2380" },
						   { .name = "b", .peer_url = "http://2:2380" } },
				      .count = 2 };

	lab_open();
	write_run(0, RUN_1, state, true);
	/*
	 * in the middle of the swap the data in place may be the current one; no commit comes
	 * before etcd is started
	 */
	write_file(0, "data/.before-" RUN_1 "/x", "");
	lab.discovery.hosts[2].cluster_id = cluster_id(&made, "t");
	check_needs("resume: finishes the undo");
	lab.discovery.hosts[2].cluster_id = 0;
	write_file(0, RUNS_PATH "/" RUN_1 "/started-etcd", "");
	check_needs("resume, when etcd serves on cp-2, cp-3");
	lab.discovery.hosts[2].cluster_id = 7; /* another: they went back */
	check_needs("resume: finishes the undo");
	CHECK_STR(lab.runs->list[0].earlier.undecided, NULL);
	lab.discovery.hosts[2].cluster_id = cluster_id(&made, "t");
	check_needs("resume");
	write_file(0, RUNS_PATH "/" RUN_1 "/undoing", "");
	check_needs("resume: finishes the undo");
	lab_close();
}

/* Killed before any node had a state.json: a directory, or a lock whose directory is lost. */
static void test_traces(void)
{
	lab_open();
	write_file(1, RUNS_PATH "/" RUN_1 "/parked/x", "");
	check_needs("resume --undo: to tidy up");
	CHECK_STR(lab.runs->list[0].earlier.leftovers, "cp-2");
	write_file(2, RUNS_PATH "/lock", "run " RUN_2 " since then by me\n");
	write_file(2, RUNS_PATH "/" RUN_1 "/x", "");
	check_needs("resume --undo: to tidy up");
	CHECK_INT(lab.runs->count, 2);
	CHECK_STR(lab.runs->list[0].earlier.run, RUN_2);
	CHECK_STR(lab.runs->list[0].earlier.leftovers, "cp-3");
	CHECK_STR(lab.runs->list[1].earlier.leftovers, "cp-2, cp-3");
	lab_close();
}

/* The newest are shown. */
static void test_many(void)
{
	lab_open();
	for (unsigned i = 0; i < RUNS_MAX + 3; i++) {
		scoped(mem) char *run = mem_printf("20260101t%06u-0000", i);
		write_run(0, run, RESTORE, false);
		if (i >= 2)
			write_run(1, run, RESTORE, false);
		if (i < 3)
			write_run(2, run, RESTORE, false);
	}
	CHECK_INT(list_all(), 0);
	CHECK_INT(lab.runs->count, RUNS_MAX);
	CHECK(lab.runs->older);
	CHECK_STR(lab.runs->list[0].earlier.run, "20260101t000066-0000");
	CHECK_STR(lab.runs->list[RUNS_MAX - 1].earlier.run, "20260101t000003-0000");
	lab_close();
	/* no node has too many, all of them together have */
	lab_open();
	for (unsigned i = 0; i < RUNS_MAX + 1; i++) {
		scoped(mem) char *run = mem_printf("20260101t%06u-0000", i);
		write_run(i % 2, run, RESTORE, false);
	}
	CHECK_INT(list_all(), 0);
	CHECK_INT(lab.runs->count, RUNS_MAX);
	CHECK(lab.runs->older);
	CHECK_STR(lab.runs->list[RUNS_MAX - 1].earlier.run, "20260101t000001-0000");
	lab_close();
}

/* `runs clean` deletes the old WAL too, so the size must include it. */
static void test_old_wal_counts(void)
{
	lab_open();
	write_run_everywhere(RUN_1, STATE(", \"playbook\": \"restore\", \"walDir\": \"/wal\""),
			     false);
	write_file(0, RUNS_PATH "/" RUN_1 "/started-kube-apiserver", "");
	write_file(0, "data/.before-" RUN_1 "/member/snap/db", "data");
	check_needs("nothing");
	const uint64_t without_wal = lab.runs->list[0].old_data_bytes;
	write_file(0, "wal/.before-" RUN_1 "/0.wal", "log");
	check_needs("nothing");
	CHECK(lab.runs->list[0].old_data_bytes > without_wal);
	CHECK(lab.runs->list[0].old_data_unusable); /* "log" is no WAL */
	lab_close();
}

static void test_restore(void)
{
	lab_open();
	write_run_everywhere(RUN_1, RESTORE, true);
	check_needs("resume or resume --undo");
	write_file(0, RUNS_PATH "/" RUN_1 "/undoing", "");
	check_needs("resume: finishes the undo");
	lab_close();

	lab_open();
	write_run_everywhere(RUN_1, RESTORE, false);
	check_needs("resume --undo: to tidy up");
	write_file(0, RUNS_PATH "/" RUN_1 "/started-kube-apiserver", "");
	check_needs("nothing");
	CHECK_INT(lab.runs->list[0].old_data_bytes, 0);
	write_file(0, "data/.before-" RUN_1 "/member/snap/db", "data");
	check_needs("nothing");
	CHECK(lab.runs->list[0].old_data_bytes > 0);
	write_file(1, RUNS_PATH "/lock", "run " RUN_1 " since then by me\n");
	check_needs("resume");
	lab_close();

	/* where a node does not know it any more, it went back there */
	lab_open();
	write_run(0, RUN_1, RESTORE, true);
	write_run(1, RUN_1, RESTORE, true);
	check_needs("resume or resume --undo");
	write_file(0, RUNS_PATH "/" RUN_1 "/stopped-etcd", "");
	check_needs("resume: finishes the undo");
	/* a node whose record has another snapshot */
	write_run(1, RUN_1, STATE(", \"playbook\": \"restore\", \"snapshotSHA256\": \"00\""), true);
	check_needs(
		"by hand, resume refuses it: cp-2 disagrees with the other nodes about run " RUN_1);
	lab_close();
}

/* Recorded runs were played on the fake nodes, and copied just after the swap and at the end. */
static struct earlier_run *list_recorded(const char *directory, size_t hosts, const char *needs)
{
	struct discovery *d = &lab.discovery;

	lab_open();
	d->cluster = (struct cluster){ .count = 1, .other_count = hosts - 1 };
	d->cluster.members[0] =
		(struct member){ .name = "cp-1", .peer_url = "https://10.0.0.1:2380" };
	d->hosts[1].node.name = "api-1";
	d->hosts[hosts - 1].has_api = true;
	fleet_keep_first(d->fleet, hosts);
	for (size_t i = 0; i < hosts; i++) {
		const char *root = lab.dirs[i].root;
		CHECK_INT(system(arena_printf(d->arena,
					      "mkdir -p %s/etc/kubernetes && cp -r "
					      "e2e/recorded/%s/%s %s/" RUNS_PATH,
					      root, directory, d->hosts[i].node.name, root)),
			  0);
	}
	write_file(0, "var/lib/etcd/.before-20261121t104107-7f3a/member/snap/db", "data");
	check_needs(needs);
	CHECK_INT(lab.runs->warning_count, 0);
	CHECK(lab.runs->list[0].old_data_bytes > 0);
	return &lab.runs->list[0].earlier;
}

static int plan_resume(struct earlier_run *run)
{
	struct options opts = { .command = "resume" };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct playbook book;

	plan_begin(&plan);
	return find_run_context(&options_link(&opts)->run, &plan, &lab.discovery, run, &book,
				&lab.err);
}

static void test_recorded_format_2(void)
{
	struct earlier_run *run = list_recorded("run-format-2/half", 2, "resume or resume --undo");

	CHECK_INT(run->states[0].phase, PHASE_SWAPPED);
	CHECK_STR(run->states[0].data_dir, "/var/lib/etcd");
	CHECK_INT(run->states[1].phase, PHASE_API_STOPPED);
	CHECK_STR(run->states[1].member, NULL);
	CHECK_STR(run->states[1].other_hosts, "api-1=127.0.0.1");
	CHECK_INT(plan_resume(run), 0);
	lab_close();
	run = list_recorded("run-format-2/done", 2, "nothing");
	CHECK_INT(run->states[0].phase, PHASE_ETCD_STARTED);
	CHECK_INT(run->states[1].phase, PHASE_API_STARTED);
	lab_close();
}

static void test_others(void)
{
	lab_open();
	write_run_everywhere(RUN_1, STATE(", \"playbook\": \"clean\", \"target\": \"" RUN_2 "\""),
			     true);
	check_needs("resume: a clean cannot be undone");
	write_run_everywhere(RUN_2, STATE(", \"playbook\": \"drill\", \"drillPort\": \"12379\""),
			     true);
	check_needs("resume --undo");
	lab_close();
}

/* What clean --older-than deletes: one that is younger must never be among them. */
static void test_older(void)
{
	static struct run_list all, old;
	static const char *const playbooks[] = { "restore", "restore", "rollback" };
	const uint64_t day = 24 * 3600, ages[] = { 0, 2 * day, 10 * day };
	char since[3][21];

	all.count = 3;
	for (size_t i = 0; i < 3; i++) {
		struct earlier_run *run = &all.list[i].earlier;
		time_text(now_unix() - ages[i], since[i]);
		run->states[0] =
			(struct run_state){ .ctx.playbook = playbooks[i], .since = since[i] };
		run->record = &run->states[0];
		run->run = since[i];
		run->committed = i > 0; /* the newest has not ended */
	}
	choose_fitting_runs(&all, run_has_ended, 7 * day * 1000, &old);
	CHECK_INT(old.count, 1);
	CHECK_STR(old.list[0].earlier.run, since[2]);
	CHECK_STR(old.list[0].earlier.record->ctx.playbook, "rollback");
	choose_fitting_runs(&all, run_has_ended, day * 1000, &old);
	CHECK_INT(old.count, 2);
	CHECK_STR(old.list[0].earlier.record->ctx.playbook, "restore");
	choose_fitting_runs(&all, run_has_ended, 36500 * day * 1000, &old); /* before 1970 */
	CHECK_INT(old.count, 0);
}

TESTS(TEST(test_none), TEST(test_silent), TEST(test_damaged), TEST(test_committed),
      TEST(test_left_behind), TEST(test_traces), TEST(test_many), TEST(test_restore),
      TEST(test_old_wal_counts), TEST(test_others), TEST(test_older), TEST(test_recorded_format_2))
