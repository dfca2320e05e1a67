/*
 * steps: plays every playbook, and its undo, on a fake node whose directories are real file
 * systems.  Between any two commands their power is cut, and they must come back as they were.  The
 * fault matrices show that a run can go on from each of these states.
 *
 * It needs a mount namespace of its own, and an ext4 on each of the loop devices $DISK0 to $DISK3.
 */
#include "base/test/check.h"
#include "play/test/fake_clock.h"
#include "play/test/fake_files.h"
#include "play/test/matrix_run.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define SHUTDOWN _IOR('X', 125, uint32_t)
enum { WITHOUT_FLUSHING_THE_LOG = 2, LOOP_MAJOR = 7, GUARD_WORDS = 7, WORDS_MAX = 64 };

/* Each is a disk of its own, so that a sync of one does nothing for the others. */
static const char *const mount_points[] = { "/var", "/etc", "/etc/kubernetes", "/var/lib/wal" };

static struct {
	struct fake_world world;
	struct playbook book;
	struct watch watch;
	size_t disks, cuts;
	char *on_disk;         /* the tree after the last cut */
	const char *last_step; /* that has sent a command */
	bool is_drafting;      /* the last command has begun a temporary file */
	int etcd_pid;
	bool kubeadm_is_cut_off;
} lab;

static void must(bool has_worked, const char *path)
{
	if (has_worked)
		return;
	perror(path);
	exit(1);
}

static char *below_root(const char *path)
{
	return node_dir_path(lab.world.nodes[0].root, path);
}

static void mount_disks(bool empties)
{
	for (size_t i = 0; i < lab.disks; i++) {
		scoped(mem) char *point = below_root(mount_points[i]),
				 *name = mem_printf("DISK%zu", i);
		fake_make_dirs(point);
		must(!mount(getenv(name), point, "ext4", MS_NOATIME, "noauto_da_alloc,commit=600"),
		     point);
		scoped(fake_names) struct fake_names names = fake_list(point);
		for (size_t k = 0; empties && k < names.count; k++) {
			scoped(mem) char *path = mem_printf("%s/%s", point, names.list[k]);
			fake_remove(path, -1);
		}
	}
}

static void unplug_disks(void)
{
	for (size_t i = lab.disks; i-- > 0;) {
		scoped(mem) char *point = below_root(mount_points[i]);
		const int fd = open(point, O_RDONLY | O_CLOEXEC);
		struct stat st;
		must(!fstat(fd, &st) && major(st.st_dev) == LOOP_MAJOR, point);
		must(!ioctl(fd, SHUTDOWN, &(uint32_t){ WITHOUT_FLUSHING_THE_LOG }), point);
		close(fd);
		must(!umount(point), point);
	}
}

static void sync_disk(const char *path)
{
	scoped(mem) char *point = below_root(path);
	scoped(fd) int fd = open(point, O_RDONLY | O_CLOEXEC);

	must(!syncfs(fd), point);
}

static void cut_power(void)
{
	scoped(mem) char *before = fake_world_tree(&lab.world);
	size_t line = 0;

	if (text_same(before, lab.on_disk))
		return;
	unplug_disks();
	mount_disks(false);
	lab.cuts++;
	free(lab.on_disk);
	lab.on_disk = fake_world_tree(&lab.world);
	CHECK(text_same(before, lab.on_disk));
	if (text_same(before, lab.on_disk))
		return;
	for (size_t at = 0; before[at] == lab.on_disk[at]; at++)
		line = before[at] == '\n' ? at + 1 : line;
	fprintf(stderr, "%s: a cut in %s changes %.*s\n", lab.book.name, lab.last_step,
		(int)strcspn(before + line, " \n"), before + line);
}

static const char *current_step(void)
{
	const size_t slot = lab.watch.slot;

	if (slot >= SLOT_STEP && slot < SLOT_UNDO)
		return lab.book.steps[slot - SLOT_STEP].type->name;
	if (slot >= SLOT_UNDO && slot < SLOT_TAKE)
		return lab.book.steps[slot - SLOT_UNDO].undo->name;
	return "no step";
}

/* What these steps make is checked by whoever resumes, or counts only after sync-member. */
static bool is_work_in_progress(const char *step)
{
	if (lab.is_drafting || text_among(lab.last_step, " build-member build-survivor "))
		return true;
	return text_same(step, lab.last_step) && text_among(step, " put-snapshot put-tool ");
}

/* etcd syncs its own data, and that of a drill is thrown away after a cut. */
static void sync_what_is_not_ours(void)
{
	fake_tick(&lab.world.nodes[0]);
	const bool etcd_has_written = lab.world.machines[0].etcd_pid != lab.etcd_pid ||
				      text_same(lab.last_step, "put-records");
	if (etcd_has_written || (lab.world.ctx.drill && !lab.world.ctx.undoing))
		sync_disk("/var");
	lab.etcd_pid = lab.world.machines[0].etcd_pid;
}

/* Runs the real durably.sh, with `true` in place of the command that the fake has answered. */
static void run_durably(const char *const head[], size_t count)
{
	struct node_dir directory = { .root = lab.world.nodes[0].root };
	const char *words[WORDS_MAX] = { NULL };
	struct err err = ERR_INIT;
	struct node real;

	memcpy(words, head, count * sizeof(*words));
	words[count] = "true";
	node_dir_init(&real, "real", &directory);
	node_run(&real, words, deadline_in(60 * 1000), NULL, &err);
	CHECK_STR(err.text, "");
}

/* The real kubeadm refuses a certificate that a cut has left empty. */
static bool kubeadm_fails(void)
{
	scoped(mem) char *path = below_root("/etc/kubernetes/apiserver.crt");
	struct stat st;

	if (lab.kubeadm_is_cut_off) {
		fake_write(path, "", 0, 0600);
		sync_disk("/etc/kubernetes");
		lab.world.nodes[0].lost = true;
	}
	lab.kubeadm_is_cut_off = false;
	return !stat(path, &st) && !st.st_size;
}

static int hook(struct node *node, const char *const args[], const struct node_input *input,
		uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	const size_t guard = node->guard ? GUARD_WORDS : 0;
	const size_t head = fake_is_script(args + guard, script_durably)
				    ? 6 + strtoul(args[guard + 5], NULL, 10)
				    : 0;
	const char *const *command = args + guard + head;
	const char *bare[WORDS_MAX] = { NULL };

	sync_what_is_not_ours();
	if (!is_work_in_progress(current_step()))
		cut_power();
	lab.last_step = current_step();
	lab.is_drafting = text_same(command[0], "install") && text_ends(command[4], ".new");

	const bool syncs_itself = fake_is_script(command, script_put_file) ||
				  fake_is_script(command, script_drop_files) ||
				  fake_is_script(command, script_bring_data);
	if (syncs_itself && !lab.world.nodes[0].lost)
		return 0;
	if (fake_is_script(command, script_kubeadm) && kubeadm_fails())
		return err_set(err, ERR_REMOTE, "kubeadm cannot read a certificate");
	memcpy(bare, args, guard * sizeof(*bare));
	for (size_t i = 0; command[i]; i++)
		bare[guard + i] = command[i];
	const int answered = fake_hook(node, bare, input, deadline, out, errs, status, err);
	if (head)
		run_durably(args + guard, head);
	return answered;
}

static enum play_outcome play(const char *playbook, enum run_kind how, bool undoes)
{
	matrix_book_as(lab.world.cluster.arena, playbook, lab.world.down, &lab.book);
	for (size_t i = 0; i < lab.book.count; i++) /* the disks are real, and may be slow */
		lab.book.steps[i].timeout_ms = lab.book.steps[i].type->timeout_ms;
	matrix_context(&lab.world, &lab.book);
	const struct matrix_case refusal = { .slot = SLOT_NONE,
					     .refused = lab.book.commit - 1 + SLOT_STEP };
	const struct run_result result =
		matrix_run(&lab.world, &lab.book, how, undoes ? &refusal : NULL, &lab.watch);
	printf("%s%s: %zu cuts.  %s\n", playbook, undoes ? ", undone" : "", lab.cuts,
	       result.err.text);
	return result.outcome;
}

struct row {
	const char *playbook;
	unsigned layout;
	bool wal_dir, down, joins, brings_files, brings_data, follows_restore;
};

static void lab_open(const struct row *row)
{
	scoped(fake_saved) struct fake_saved files = { .directory = NULL };

	memset(&lab, 0, sizeof(lab));
	lab.last_step = "no step";
	fake_clock_stand_still();
	fake_world_open_as(&lab.world, row->layout, 1, row->wal_dir);
	lab.world.down = row->down;
	lab.world.catches_up = text_among(row->playbook, " restore repair-quorum ");
	if (row->joins)
		fake_peers_make(&lab.world);
	if (row->brings_files)
		fake_repair_make(&lab.world, lab.world.catches_up);
	if (row->brings_data)
		fake_repair_bring_data(&lab.world);
	if (row->follows_restore)
		CHECK_INT(play("restore", RUN_PLAYBOOK, false), PLAY_DONE);

	fake_world_save(&lab.world, &files);
	lab.disks = LENGTH(mount_points) - !row->wal_dir;
	mount_disks(true);
	fake_copy(files.directory, lab.world.nodes_dir);
	for (size_t i = 0; i < lab.disks; i++)
		sync_disk(mount_points[i]);
	lab.world.nodes[0].dir.hook = hook;
	lab.world.fleet_nodes[0].is_durable = true;
}

static void lab_close(void)
{
	cut_power();
	unplug_disks();
	free(lab.on_disk);
	fake_world_close(&lab.world);
}

static const struct row rows[] = {
	{ "restore", .wal_dir = true, .brings_files = true },
	{ "restore", FAKE_UNITS, .down = true },
	{ "clean", .wal_dir = true, .follows_restore = true },
	{ "drill", .layout = FAKE_STACKED },
	{ "browse", .layout = FAKE_STACKED },
	{ "rebuild", .layout = FAKE_BLANK },
	{ "repair-blank", FAKE_BLANK, .joins = true },
	{ "repair-node", .joins = true },
	{ "repair-node", FAKE_UNITS, .joins = true },
	{ "repair-quorum", .down = true },
	{ "repair-files", .brings_files = true, .brings_data = true },
	{ "repair-certs", .brings_files = true },
	{ "repair-address", .brings_files = true },
};

static void test_every_playbook_has_a_row(void)
{
	for (const struct playbook_text *text = playbook_texts; text->name; text++) {
		bool has_row = false;
		for (size_t i = 0; i < LENGTH(rows); i++)
			has_row |= text_same(rows[i].playbook, text->name);
		CHECK(has_row);
	}
}

static void test_no_cut_loses_anything(void)
{
	for (const struct row *row = rows; row < rows + LENGTH(rows); row++)
		for (int undoes = matrix_is_drill(row->playbook); undoes < 2; undoes++) {
			lab_open(row);
			CHECK_INT(play(row->playbook, RUN_PLAYBOOK, undoes),
				  undoes ? PLAY_UNDONE : PLAY_DONE);
			CHECK(lab.cuts > 0);
			lab_close();
		}
}

static void test_a_resume_mends_what_kubeadm_has_left_empty(void)
{
	lab_open(&(struct row){ "repair-certs", .brings_files = true });
	lab.kubeadm_is_cut_off = true;
	CHECK_INT(play("repair-certs", RUN_PLAYBOOK, false), PLAY_NEEDS_YOU);
	fake_world_repair(&lab.world);
	CHECK_INT(play("repair-certs", RUN_RESUME, false), PLAY_DONE);
	lab_close();
}

TESTS(TEST(test_every_playbook_has_a_row), TEST(test_no_cut_loses_anything),
      TEST(test_a_resume_mends_what_kubeadm_has_left_empty))
