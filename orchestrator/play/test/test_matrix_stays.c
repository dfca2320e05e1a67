/*
 * test_matrix_stays: faults that nobody fixes: over the restored data an API server never gets
 * ready, no controller takes its lease, or the load balancer never answers.  A run must end all the
 * same, or say which command ends it: that very command is run.
 */
#include "base/test/check.h"
#include "fake_clock.h"
#include "fake_files.h"
#include "matrix.h"
#include "matrix_run.h"
#include "pitr/kept_data.h"
#include "plugin/cli/options.h"
#include "plugin/cli/test/captured.h"
#include "plugin/run/run_playbook.h"

#include <limits.h>
#include <stdlib.h>

#define PROGRAM "kubectl etcd-backup "
#define ALL_NODES SIZE_MAX

enum stays { NO_API_SERVER, NO_LEASE, NO_LOAD_BALANCER, KINDS };

struct stuck {
	enum stays kind;
	const char *playbook; /* that is played when it begins: restore, or the rollback of one */
	size_t node;          /* that has it, or ALL_NODES */
	bool resumed;         /* the user first tries to go on */
	bool data_lost;       /* the old data of the first node is destroyed meanwhile */
};

static struct fake_world world;
static struct options opts;

/* These two replace node_ssh.c: discover() finds the fake nodes. */
void node_ssh_init(struct node *node, const char *name, const char *address,
		   const struct ssh_settings *settings)
{
	(void)settings;
	for (size_t i = 0; i < world.count; i++)
		if (strcmp(world.cluster.members[i].node, name) == 0)
			node_dir_init(node, name, &world.nodes[i].dir);
	node->address = address;
}

void node_ssh_release(struct node *node)
{
	(void)node;
}

/* These replace kept_data.c: fake nodes have no real database, so a rollback gets only so far. */
int kept_data_snapshot(const struct discovery *view, const char *run,
		       const struct scratch_settings *settings, struct snapshot *out,
		       struct err *err)
{
	(void)view, (void)run, (void)settings, (void)out;
	return err_set(err, ERR_BUG, "the old data is asked for");
}

int kept_data_check(const struct discovery *view, const char *run, struct err *err)
{
	(void)view, (void)run, (void)err;
	return 0;
}

/* As kubeadm writes them, for discover(). */
static void write_manifests(void)
{
	for (size_t i = 0; i < world.count; i++) {
		const struct member *m = &world.cluster.members[i];
		scoped(mem) char *etcd = mem_printf(
			"apiVersion: v1\nkind: Pod\nmetadata:\n  name: etcd\nspec:\n  containers:\n"
			"  - name: etcd\n    image: %s\n    command:\n    - etcd\n    - --name=%s\n"
			"    - --data-dir=/var/lib/etcd\n    - --advertise-client-urls=%s\n"
			"    - --initial-advertise-peer-urls=%s\n    - --initial-cluster=%s\n"
			"    - --listen-metrics-urls=%s\n"
			"    volumeMounts:\n    - {name: data, mountPath: /var/lib/etcd}\n"
			"  volumes:\n  - {name: data, hostPath: {path: /var/lib/etcd}}\n",
			m->image, m->name, m->client_url, m->peer_url, world.initial,
			m->metrics_url);
		static const char api[] =
			"apiVersion: v1\nkind: Pod\nmetadata:\n  name: kube-apiserver\nspec:\n"
			"  containers:\n  - name: kube-apiserver\n    image: "
			"kube-apiserver:v1.37.2\n"
			"    command:\n    - kube-apiserver\n"
			"    - --etcd-servers=https://127.0.0.1:2379\n";
		scoped(mem) char *directory =
			mem_printf("%s/etc/kubernetes/manifests", world.nodes[i].root);
		scoped(mem) char *etcd_path = mem_printf("%s/etcd.yaml", directory);
		scoped(mem) char *api_path = mem_printf("%s/kube-apiserver.yaml", directory);
		fake_write(etcd_path, etcd, strlen(etcd), 0600);
		fake_write(api_path, api, sizeof(api) - 1, 0600);
	}
}

static int never_answers(void *arg, uint64_t deadline, struct err *err)
{
	(void)arg;
	fake_clock_reach(deadline);
	return err_set(err, ERR_TIMEOUT, "no answer");
}

/* Plays a restore, or a rollback of FAKE_RUN; what it says is in `captured`. */
static int play(const struct stuck *stuck, const char *playbook, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct playbook book;

	plan_begin(&plan);
	matrix_book(plan.arena, playbook, &book);
	matrix_context(&world, &book);
	if (discover(&options_link(&opts)->discover, NULL, &discovery, err))
		return -1;
	plan.ctx = world.ctx;
	plan.ctx.bump_revision = 0; /* these members have one revision, whatever their data */
	if (run_playbook_read(&plan, playbook, &book, err) || plan_members(&plan, &discovery, err))
		return -1;
	if (stuck && stuck->kind == NO_LOAD_BALANCER)
		plan.ctx.endpoint_ready = never_answers;
	struct operation_ctx c = { options_link(&opts), &discovery, .plan = &plan, .book = book };
	return operation_run(&(struct operation){ .plan = NULL }, &c, err);
}

/* Runs a command as it stands in a message. */
static int run_command(const char *message, struct err *err)
{
	scoped(mem) char *copy = mem_printf("%.*s", (int)strcspn(message, "\n"), message);
	scoped(mem) char *nodes = mem_printf("--nodes=%s", opts.discover.nodes);
	char program[] = "kubectl-etcd_backup", yes[] = "--yes";
	char *argv[16] = { program }, *rest = copy;
	struct options given;
	int argc = 1;

	for (char *word; argc < 12 && (word = strsep(&rest, " "));)
		argv[argc++] = word;
	argv[argc++] = yes;
	argv[argc++] = nodes;
	*err = ERR_INIT;
	if (options_parse(argc, argv, &given, err))
		return -1;
	return command_find(given.command)->run(&given, err);
}

static bool fail(const struct stuck *stuck, const char *what, const struct err *err)
{
	static const char *const kinds[KINDS] = { "never an API server", "never a lease",
						  "never a load balancer" };

	fprintf(stderr, "%s, %zu nodes: %s on node %zd: %s: %s\n", stuck->playbook, world.count,
		kinds[stuck->kind], (ssize_t)stuck->node, what, err->text);
	return false;
}

static bool locked(void)
{
	for (size_t i = 0; i < world.count; i++) {
		scoped(mem) char *lock =
			mem_printf("%s/etc/kubernetes/etcd-backup/lock", world.nodes[i].root);
		if (fake_exists(lock))
			return true;
	}
	return false;
}

/* Then a rollback has nothing to go back to.  The other command that was offered ends the run. */
static bool lose_old_data(const struct stuck *stuck, const char *on, const char *back)
{
	scoped(mem) char *old =
		mem_printf("%s/var/lib/etcd/.before-" FAKE_RUN, world.nodes[0].root);
	struct err err;

	CHECK(fake_remove(old, LONG_MAX) > 0);
	const bool refused = run_command(back, &err) && locked();
	CHECK_HAS(err.text, "no old data");
	CHECK_INT(run_command(on, &err), 5);
	CHECK_HAS(err.text, "server is not ready");
	/* where another API server serves, a restore would lose what was written since */
	CHECK_HAS(take_end(stderr),
		  stuck->node == ALL_NODES ? "restore another snapshot" : "serves the restored");
	return (refused && !locked()) || fail(stuck, "it did not end", &err);
}

static bool play_stuck(const struct stuck *stuck)
{
	const bool restore = strcmp(stuck->playbook, "restore") == 0;
	const char *after = restore ? FAKE_TOKEN : FAKE_OLD_TOKEN;
	struct err err = ERR_INIT;

	for (size_t i = 0; i < world.count; i++)
		if (stuck->node == ALL_NODES || stuck->node == i) {
			world.nodes[i].never_ready_over =
				stuck->kind == NO_API_SERVER ? after : NULL;
			world.nodes[i].no_leader_election = stuck->kind == NO_LEASE;
		}
	take_begin(stderr);
	int status = play(stuck, stuck->playbook, &err);
	scoped(mem) char *said = mem_strdup(take_end(stderr));
	if (stuck->kind != NO_API_SERVER)
		return (status && err.code == ERR_ALARM && !locked() &&
			fake_world_serves(&world, after)) ||
		       fail(stuck, "it did not end", &err);
	if (status != 5)
		return fail(stuck, "it did not stop", &err);
	const char *on = strstr(said, PROGRAM "resume "), *back = strstr(said, PROGRAM "rollback ");
	if (!on || !back)
		return fail(stuck, "no command is offered", &err);
	take_begin(stderr);
	if (stuck->data_lost)
		return lose_old_data(stuck, on + strlen(PROGRAM), back + strlen(PROGRAM));
	if (stuck->resumed)
		run_command(on + strlen(PROGRAM), &err);
	run_command(back + strlen(PROGRAM), &err);
	take_end(stderr);
	if (err.code != ERR_BUG || fake_world_broken(&world) || locked())
		return fail(stuck, back, &err);
	return true;
}

/* A world of its own for each: the next must not find the runs of the one before. */
static bool play_case(const struct stuck *stuck, size_t nodes)
{
	scoped(buf) struct buf list = BUF_INIT(500);
	struct err err = ERR_INIT;
	bool well = true;

	fake_world_open(&world, nodes, false);
	setenv("XDG_STATE_HOME", world.directory, 1);
	write_manifests();
	for (size_t i = 0; i < nodes; i++)
		buf_addf(&list, "%s%s=10.0.0.%zu", i ? "," : "", world.cluster.members[i].node,
			 i + 1);
	opts = (struct options){ .command = "restore",
				 .discover.nodes = buf_str(&list),
				 .run.yes = true };
	take_begin(stderr);
	if (strcmp(stuck->playbook, "rollback") == 0 && play(NULL, "restore", &err))
		well = false;
	take_end(stderr);
	well = well ? play_stuck(stuck) : fail(stuck, "the restore before it", &err);
	fake_world_close(&world);
	return well;
}

static void test_stays(void)
{
	static const char *const playbooks[] = { "restore", "rollback" };
	static const size_t counts[] = { 1, 3, 5 };
	size_t cases = 0, failed = 0;

	fake_clock_stand_still();
	for (size_t c = 0; c < 3; c++)
		for (size_t p = 0; p < 2 && matrix_is_wanted(counts[c]); p++)
			for (int kind = 0; kind < KINDS; kind++)
				for (size_t node = 0; node <= counts[c]; node++) {
					const struct stuck stuck = {
						.kind = (enum stays)kind,
						.playbook = playbooks[p],
						.node = node < counts[c] ? node : ALL_NODES,
						.resumed = cases % 2,
					};
					if (kind != NO_API_SERVER && node < counts[c])
						continue;
					cases++;
					failed += !play_case(&stuck, counts[c]);
				}
	printf("faults that stay: %zu cases in all, %zu failed\n", cases, failed);
	CHECK(cases > 0);
	CHECK_INT(failed, 0);
}

static void test_no_old_data(void)
{
	fake_clock_stand_still();
	for (size_t i = 0; i < 2; i++) {
		const struct stuck stuck = { .playbook = "restore",
					     .node = i ? ALL_NODES : 0,
					     .data_lost = true };
		CHECK(play_case(&stuck, 3));
	}
}

/* The store of such a restore may be another cluster's, so no new snapshot belongs there. */
static void test_resume_knows_ignored_checks(void)
{
	fake_clock_stand_still();
	for (int ignores = 0; ignores < 2; ignores++) {
		struct err err = ERR_INIT;
		fake_world_open(&world, 1, false);
		setenv("XDG_STATE_HOME", world.directory, 1);
		write_manifests();
		opts = (struct options){ .command = "restore",
					 .discover.nodes = "cp-1=10.0.0.1",
					 .run.yes = true };
		if (ignores)
			options_ignore_checks(&opts, "origin");
		world.nodes[0].never_ready_over = FAKE_TOKEN;
		take_begin(stderr);
		const int stopped = play(NULL, "restore", &err);
		world.nodes[0].never_ready_over = NULL;
		const int resumed = run_command("resume " FAKE_RUN " --from /store", &err);
		const char *said = take_end(stderr);
		CHECK_INT(stopped, 5);
		CHECK_INT(resumed, 0);
		CHECK_INT(strstr(said, "save --to /store") == NULL, ignores);
		fake_world_close(&world);
	}
}

TESTS(TEST(test_stays), TEST(test_resume_knows_ignored_checks), TEST(test_no_old_data))
