#include "service/disks.h"

#include "node/quote.h"
#include "node/scripts.h"
#include "service/service.h"

#include <stdlib.h>

enum { ANSWER_MAX = 64 * 1024, QUOTATION_MAX = 500 };

static const char *quoted(struct arena *arena, const char *word)
{
	scoped(buf) struct buf text = BUF_INIT(8 * ANSWER_MAX);

	quote_word(word, &text);
	return arena_strdup(arena, buf_str(&text));
}

/* systemd takes SIGTERM for a clean end, after which it may not start etcd again. */
static const char *restart_command(struct arena *arena, const struct member *member)
{
	if (!member)
		return "systemctl restart kubelet";
	if (!member->unit)
		return "pkill -x 'etcd|kube-apiserver'";
	return arena_printf(arena, "systemctl restart %s && pkill -x kube-apiserver",
			    quoted(arena, member->unit));
}

static struct fault unmounted(struct arena *arena, const struct member *member, const char *point,
			      const char *if_gone, const char *mount)
{
	return (struct fault){
		.problem = arena_printf(arena, "the disk of %s is not mounted", point),
		.advice = arena_printf(arena,
				       "if the disk is gone for good, %s.  Otherwise the data may "
				       "be intact on it.  Mounting it hides what etcd has written "
				       "without it, so if the cluster has served since, first save "
				       "a snapshot.  Then, on that node: %s %s && %s",
				       if_gone, mount, quoted(arena, point),
				       restart_command(arena, member)),

	};
}

int disks_find_hidden(struct node *node, const struct member *member, struct arena *arena,
		      uint64_t deadline, struct fault *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(ANSWER_MAX);
	const struct member none = { .data_dir = NULL }, *of = member ? member : &none;

	*out = (struct fault){ .problem = NULL };
	if (node_run(node, argv(SH(hidden_data), RUNS_PARENT, of->data_dir, of->wal_dir), deadline,
		     &text, err))
		return err_in(err, "cannot tell whether its disks are mounted");
	buf_trim(&text);
	char *detail = arena_printf(arena, "%.*s", QUOTATION_MAX, buf_str(&text));
	const char *kind = strsep(&detail, " ");
	if (!detail)
		return 0;
	if (text_same(kind, "unmounted")) {
		*out = unmounted(arena, member, detail, "remove its entry", "systemctl start");
		out->evidence = "/etc/fstab or a mount unit has it, and the control plane's data "
				"belongs on it";
		return 0;
	}
	*out = (struct fault){ "a disk cannot be read", detail,
			       "the data may be intact on it.  On that node, read dmesg, and bring "
			       "the disk back: a reboot may do.  If it is gone for good, mount an "
			       "empty one in its place, and run recover again" };
	return 0;
}

int disks_refuse(const struct fault *fault, struct err *err)
{
	if (!fault->problem)
		return 0;
	err_set(err, ERR_UNSAFE, "%s, so nothing is written there: %s", fault->problem,
		fault->evidence);
	return err_hint(err, "%s", fault->advice);
}

int disks_check(struct node *node, const struct member *member, uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct fault fault;

	return disks_find_hidden(node, member, arena, deadline, &fault, err)
		       ? -1
		       : disks_refuse(&fault, err);
}

static const char *next_mount(char **lines)
{
	const char *line = strsep(lines, "\n");

	return line && *line == '/' && strlen(line) < QUOTATION_MAX && text_is_printable(line)
		       ? line
		       : NULL;
}

int disks_read_mounts(struct node *node, struct member *member, struct arena *arena,
		      uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(ANSWER_MAX);

	if (node_run(node, argv(SH(mount_points), member->data_dir, member->wal_dir), deadline,
		     &text, err))
		return err_in(err, "cannot tell which disk etcd's data is on");
	char *lines = arena_strdup(arena, buf_str(&text));
	member->data_mount = next_mount(&lines);
	member->wal_mount = next_mount(&lines);
	return 0;
}

static bool is_below(const char *path, const char *above)
{
	if (!path || !above || text_same(path, above))
		return false;
	const size_t length = text_same(above, "/") ? 0 : strlen(above);

	return strncmp(path, above, length) == 0 && path[length] == '/';
}

/* A host has a key of each type, and two clients may prefer different ones. */
static bool is_other_machine(const char *key, const char *other)
{
	return key && other && strncmp(key, other, strcspn(key, " ") + 1) == 0 &&
	       !text_same(key, other);
}

const char *disks_lost_mount(const struct member *saved, const struct member *now)
{
	if (!text_same(saved->name, now->name) || is_other_machine(saved->host_key, now->host_key))
		return NULL;
	if (text_same(saved->data_dir, now->data_dir) &&
	    is_below(saved->data_mount, now->data_mount))
		return saved->data_mount;
	if (text_same(saved->wal_dir, now->wal_dir) && is_below(saved->wal_mount, now->wal_mount))
		return saved->wal_mount;
	return NULL;
}

int disks_compare(struct node *node, const struct member *member, const struct cluster *saved,
		  struct arena *arena, uint64_t deadline, struct fault *out, struct err *err)
{
	const struct member *then = NULL;
	struct member now = *member;

	*out = (struct fault){ .problem = NULL };
	for (size_t i = 0; i < saved->count; i++)
		if (text_same(saved->members[i].name, member->name))
			then = &saved->members[i];
	if (!then || !(is_below(then->data_mount, "/") || is_below(then->wal_mount, "/")))
		return 0;
	now.host_key = node->host_key;
	if (disks_read_mounts(node, &now, arena, deadline, err))
		return -1;
	const char *point = disks_lost_mount(then, &now);
	if (!point)
		return 0;
	const char *word = quoted(arena, point);
	*out = unmounted(arena, member, point,
			 arena_printf(arena, "say so with mount --rbind %s %s", word, word),
			 "mount DEVICE");
	out->evidence = "etcd's data was on a file system there when a snapshot was saved; lsblk "
			"-f lists the disks";
	return 0;
}

int disks_find_remains(struct node *node, const struct member *member, struct arena *arena,
		       uint64_t deadline, struct defrag_remains *out, struct err *err)
{
	static const char prefix[] = " db.tmp.";
	scoped(buf) struct buf text = BUF_INIT(ANSWER_MAX);

	*out = (struct defrag_remains){ .paths = tree_list(arena) };
	if (node_run(node, argv(SH(defrag_remains), member->data_dir), deadline, &text, err))
		return -1;
	for (char *lines = text.data, *line; (line = strsep(&lines, "\n"));) {
		char *name;
		const uint64_t bytes = strtoull(line, &name, 10);
		uint64_t number;
		/* etcd ends the name with a number; db.tmp.keep would be somebody's own file */
		if (strncmp(name, prefix, strlen(prefix)) != 0 ||
		    parse_uint(name + strlen(prefix), UINT64_MAX, &number))
			continue;
		tree_addf(arena, out->paths, "%s/member/snap/%s", member->data_dir, name + 1);
		out->bytes += bytes;
	}
	return 0;
}
