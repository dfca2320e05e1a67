/* probe_paths: the part of probe.h that looks whether root can safely work in a directory. */
#include "base/mem.h"
#include "service/probe.h"
#include "service/service.h"

#include <stdlib.h>

enum { LINKS_MAX = 8 };

int probe_parse_safe(const char *line, enum dir_role role, bool *is_link, struct err *err)
{
	char *after_mode, *after_user, *end;
	unsigned long mode = strtoul(line, &after_mode, 8);
	unsigned long user = strtoul(after_mode, &after_user, 10);
	unsigned long group = strtoul(after_user, &end, 10);
	const char *name = strchr(line, '|');

	if (after_mode == line || after_user == after_mode || end == after_user || *end != ' ' ||
	    !name)
		return err_set(err, ERR_REMOTE, "stat: unexpected output: %.100s", line);
	name++;
	*is_link = strncmp(end + 1, "symbolic link", 13) == 0;
	if (*is_link && user && role != DIR_OF_KUBELET) {
		err_set(err, ERR_UNSAFE, "%s is a symbolic link of uid %lu", name, user);
		return err_hint(err, "chown -h root %s", name);
	}
	if (*is_link)
		return 0;
	/* a sticky bit, as on /tmp, does not help: the next directory may not exist yet */
	if (mode & 0002) {
		err_set(err, ERR_UNSAFE, "%s is world-writable (mode %04lo)", name, mode);
		return err_hint(err, "chmod o-w %s", name);
	}
	if (mode & 0020 && group && role != DIR_OF_KUBELET) {
		err_set(err, ERR_UNSAFE, "%s is group-writable (gid %lu, mode %04lo)", name, group,
			mode);
		return err_hint(err, "chmod g-w %s", name);
	}
	if (user && role == DIR_OF_ROOT) {
		err_set(err, ERR_UNSAFE, "%s is not owned by root (uid %lu)", name, user);
		/* etcd's user may have to pass, as through Debian's /var/lib/etcd */
		return err_hint(err, "chown root %s%s%s", name, mode & 0001 ? "" : " && chmod a+x ",
				mode & 0001 ? "" : name);
	}
	return 0;
}

struct walk {
	struct node *node;
	const struct member *member;
	uint64_t deadline;
	unsigned links; /* followed so far */
};

static int check_path(struct walk *w, const char *path, enum dir_role role, struct err *err);

/* What a link leads to has the link's role. */
static int check_link(struct walk *w, const char *link, enum dir_role role, struct err *err)
{
	scoped(buf) struct buf target = BUF_INIT(4096);
	bool there;

	if (++w->links > LINKS_MAX)
		return err_set(err, ERR_UNSAFE, "%s: more than %d symbolic links", link, LINKS_MAX);
	if (node_run(w->node, argv("readlink", "--", link), w->deadline, &target, err))
		return -1;
	while (target.len > 1 && strchr("/\n", target.data[target.len - 1]))
		target.data[--target.len] = '\0';
	const int directory = *buf_str(&target) == '/' ? 0 : (int)(strrchr(link, '/') + 1 - link);
	scoped(mem) char *path = mem_printf("%.*s%s", directory, link, buf_str(&target));
	if (check_path(w, path, role, err) || node_exists(w->node, link, w->deadline, &there, err))
		return -1;
	if (there)
		return 0;
	err_set(err, ERR_UNSAFE, "%s is a link to %s, which does not exist", link, path);
	return err_hint(err, "mount its disk; or, on that node: mkdir -p -m 700 %s", path);
}

static enum dir_role role_of(const struct walk *w, const char *directory, const char *path,
			     enum dir_role role)
{
	if (role == DIR_OF_KUBELET || strcmp(directory, path) == 0)
		return role;
	if (text_same(directory, "/etc/kubernetes"))
		return DIR_OF_KUBELET;
	return w->member && text_same(directory, w->member->data_dir) ? DIR_OF_ETCD : DIR_OF_ROOT;
}

/* Checks each directory on the way; `role` is that of the last. */
static int check_path(struct walk *w, const char *path, enum dir_role role, struct err *err)
{
	const char *args[PROBE_PATHS_MAX + 5] = { "stat", "-c", "%a %u %g %F|%n", "--" };
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf out = BUF_INIT(64 * 1024);
	size_t count = 0;

	for (const char *at = path; (at = strchr(at + 1, '/')) && count + 1 < PROBE_PATHS_MAX;)
		args[4 + count++] = arena_strndup(arena, path, (size_t)(at - path));
	args[4 + count] = path;
	if (node_try(w->node, args, w->deadline, &out, NULL, err))
		return -1;
	for (char *rest = out.data; rest && *rest;) {
		const char *line = strsep(&rest, "\n"), *bar = strchr(line, '|');
		const char *directory = bar && bar[1] == '/' ? bar + 1 : path;
		const enum dir_role own = role_of(w, directory, path, role);
		bool is_link = false;
		if (probe_parse_safe(line, own, &is_link, err) ||
		    (is_link && check_link(w, directory, own, err)))
			return -1;
	}
	return 0;
}

int probe_safe_member(struct node *node, const struct member *member, uint64_t deadline,
		      struct err *err)
{
	struct walk w = { node, member, deadline, 0 };

	if (check_path(&w, MANIFESTS, DIR_OF_KUBELET, err) ||
	    check_path(&w, RUNS, DIR_OF_ETCD, err) ||
	    (member && check_path(&w, member->data_dir, DIR_OF_ETCD, err)))
		return -1;
	return member && member->wal_dir ? check_path(&w, member->wal_dir, DIR_OF_ETCD, err) : 0;
}
