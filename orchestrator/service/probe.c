#include "service/probe.h"

#include "base/digest.h"
#include "base/file.h"
#include "node/scripts.h"
#include "wal/record.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

enum { PGREP_MAX = 256 * 1024, WAL_HEAD = 4096 };

/* Whether a command line has --flag=value or --flag value.  Go's programs take one dash, too. */
static bool has_flag(const char *line, const char *flag, const char *value)
{
	const char *one_dash = flag + 1;
	size_t flag_len = strlen(one_dash), value_len = strlen(value);

	for (const char *at = line; (at = strstr(at, one_dash)); at += flag_len) {
		const char *begin = at != line && at[-1] == '-' ? at - 1 : at;
		if (begin != line && begin[-1] != ' ')
			continue;
		const char *rest = at + flag_len;
		if (*rest != '=' && *rest != ' ')
			continue;
		if (strncmp(rest + 1, value, value_len) == 0 &&
		    (rest[1 + value_len] == ' ' || rest[1 + value_len] == '\0'))
			return true;
	}
	return false;
}

void probe_parse_pids(const char *text, const char *flag, const char *value, struct pids *out)
{
	out->count = 0;
	while (*text && out->count < PIDS_MAX) {
		size_t len = strcspn(text, "\n");
		scoped(mem) char *line = mem_printf("%.*s", (int)len, text);
		size_t digits = strspn(line, "0123456789");
		if (digits && digits < sizeof(out->list[0]) && line[digits] == ' ' &&
		    (!flag || !value || has_flag(line + digits + 1, flag, value)))
			snprintf(out->list[out->count++], sizeof(out->list[0]), "%.*s", (int)digits,
				 line);
		text += len + (text[len] == '\n');
	}
}

int probe_processes(struct node *node, const char *program, const char *flag, const char *value,
		    uint64_t deadline, struct pids *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(PGREP_MAX);
	char comm[16];
	int status;

	snprintf(comm, sizeof(comm), "%s", program);
	if (node_try(node, argv("pgrep", "-a", "-x", comm), deadline, &text, &status, err))
		return -1;
	if (status > 1)
		return err_set(err, ERR_REMOTE, "pgrep: exit %d", status);
	probe_parse_pids(buf_str(&text), flag, value, out);
	return 0;
}

/* The arguments are those of scripts/find_processes.sh. */
static int find_processes(struct node *node, const char *database, const char *program,
			  const char *unit, const char *const containers[], uint64_t deadline,
			  struct pids *out, struct err *err)
{
	const char *args[PIDS_MAX + 8] = { SH(find_processes), database, program, unit };
	scoped(buf) struct buf text = BUF_INIT(PGREP_MAX);

	for (size_t i = 0; i < PIDS_MAX && containers[i]; i++)
		args[7 + i] = containers[i];
	if (node_run(node, args, deadline, &text, err))
		return -1;
	probe_parse_pids(buf_str(&text), NULL, NULL, out);
	return 0;
}

int probe_static_pod(struct node *node, const char *program, const char *const containers[],
		     uint64_t deadline, struct pids *out, struct err *err)
{
	return find_processes(node, "", program ? program : "", "", containers, deadline, out, err);
}

int probe_etcd(struct node *node, const struct member *member, uint64_t deadline, struct pids *out,
	       struct err *err)
{
	scoped(mem) char *database = mem_printf("%s/member/snap/db", member->data_dir);

	return find_processes(node, database, "", member->unit ? member->unit : "", argv("etcd"),
			      deadline, out, err);
}

int probe_control_plane(struct node *node, uint64_t deadline, bool *runs, struct err *err)
{
	scoped(buf) struct buf out = BUF_INIT(4096);

	if (node_run(node, argv(SH(control_plane)), deadline, &out, err))
		return -1;
	buf_trim(&out);
	*runs = out.len > 0;
	return 0;
}

/*
 * "  0: 0100007F:094B 00000000:0000 0A 0:0 0:0 0 UID 0 INODE ...": local address and port in hex,
 * 0A is LISTEN.  Reads one line and moves *text to the next.  Returns the port that is listened on,
 * and the socket's inode; 0: the line is of no such socket.
 */
static unsigned next_listening(const char **text, unsigned long long *inode)
{
	size_t len = strcspn(*text, "\n");
	scoped(mem) char *line = mem_printf("%.*s", (int)len, *text);
	char local[80], state[8];
	const char *colon;

	*inode = 0;
	*text += len + ((*text)[len] == '\n');
	if (sscanf(line, " %*[0-9]: %79s %*s %7s %*s %*s %*s %*s %*s %llu", local, state, inode) <
		    2 ||
	    strcmp(state, "0A") != 0 || !(colon = strrchr(local, ':')))
		return 0;
	return (unsigned)strtoul(colon + 1, NULL, 16);
}

unsigned probe_parse_listening(const char *text, const unsigned wanted[])
{
	while (*text) {
		unsigned long long inode;
		unsigned port = next_listening(&text, &inode);
		for (size_t i = 0; port && wanted[i]; i++)
			if (wanted[i] == port)
				return port;
	}
	return 0;
}

size_t probe_parse_inodes(const char *text, unsigned port, uint64_t out[], size_t max)
{
	size_t count = 0;

	while (*text && count < max) {
		unsigned long long inode;
		if (next_listening(&text, &inode) == port && inode)
			out[count++] = inode;
	}
	return count;
}

int probe_sockets(struct node *node, uint64_t deadline, struct buf *out, struct err *err)
{
	int status;

	/*
	 * 0A is LISTEN: a busy node has tens of thousands of connections.  Status 1: nobody
	 * listens; 2: there is no tcp6, where IPv6 is switched off.
	 */
	if (node_try(node, argv("grep", "-h", " 0A ", "/proc/net/tcp", "/proc/net/tcp6"), deadline,
		     out, &status, err))
		return -1;
	return status <= 2 ? 0 : err_set(err, ERR_REMOTE, "grep: exit %d", status);
}

/* Whether a socket, as "0100007F:094B", may take what is sent to `address`.  Nodes print each word
 * of 4 bytes in their own byte order. */
static bool covers_address(const char *socket, const char *address)
{
	const size_t len = strcspn(socket, ":");
	uint8_t bytes[16] = { 0 }, swapped[16];
	char big[33], little[33];

	if (strspn(socket, "0") >= len ||
	    inet_pton(len == 8 ? AF_INET : AF_INET6, address, bytes) != 1)
		return strspn(socket, "0") >= len;
	for (size_t i = 0; i < sizeof(bytes); i++)
		swapped[i] = bytes[i ^ 3];
	digest_hex(bytes, sizeof(bytes), big);
	digest_hex(swapped, sizeof(bytes), little);
	return !strncasecmp(socket, big, len) || !strncasecmp(socket, little, len);
}

int probe_listening(struct node *node, const char *address, const unsigned wanted[],
		    uint64_t deadline, unsigned *port, struct err *err)
{
	const bool is_any = !address || !address[strspn(address, "0.:")];
	scoped(buf) struct buf text = BUF_INIT(SOCKETS_MAX);

	if (probe_sockets(node, deadline, &text, err))
		return -1;
	*port = 0;
	for (char *rest = text.data, *line; !*port && (line = strsep(&rest, "\n"));)
		if (is_any ||
		    (strstr(line, ": ") && covers_address(strstr(line, ": ") + 2, address)))
			*port = probe_parse_listening(line, wanted);
	return 0;
}

/* *out: one column of df, in bytes.  Cuts `path` to the nearest directory that exists. */
static int ask_df(struct node *node, char *path, const char *column, uint64_t deadline,
		  uint64_t *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(4096);

	for (bool found;;) {
		if (node_exists(node, path, deadline, &found, err))
			return -1;
		char *slash = strrchr(path, '/');
		if (found || !slash || slash == path)
			break;
		*slash = '\0';
	}
	if (node_run(node, argv("df", "-B1", column, path), deadline, &text, err))
		return -1;
	buf_trim(&text);
	const char *last = strrchr(buf_str(&text), '\n');
	const char *digits = last ? last + 1 : buf_str(&text);
	return parse_uint(digits + strspn(digits, " "), UINT64_MAX, out)
		       ? err_set(err, ERR_REMOTE, "df %s: unexpected output: %s", path,
				 buf_str(&text))
		       : 0;
}

int probe_space(struct node *node, const char *directory, uint64_t need, uint64_t deadline,
		uint64_t *avail, struct err *err)
{
	scoped(mem) char *path = mem_strdup(directory);

	if (ask_df(node, path, "--output=avail", deadline, avail, err))
		return -1;
	if (*avail < need) {
		err_set(err, ERR_REMOTE, "%s has %llu MiB free, but %llu MiB are needed", path,
			(unsigned long long)(*avail >> 20), (unsigned long long)(need >> 20));
		err_because(err, CAUSE_NO_SPACE);
		return err_hint(err, "free up space on that file system; kubectl etcd-backup runs "
				     "clean removes the old data of earlier runs");
	}
	return 0;
}

int probe_margin(struct node *node, const char *directory, uint64_t avail, uint64_t need,
		 uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = mem_strdup(directory);
	uint64_t size;

	if (ask_df(node, path, "--output=size", deadline, &size, err))
		return -1;
	if (avail >= need + size / 10)
		return 0;
	err_set(err, ERR_REMOTE,
		"%s has %llu MiB free: %llu MiB are needed, and %llu MiB, a tenth of the disk, "
		"must stay free",
		path, (unsigned long long)(avail >> 20), (unsigned long long)(need >> 20),
		(unsigned long long)(size / 10 >> 20));
	err_because(err, CAUSE_NO_SPACE);
	return err_hint(err, "free up space on that file system: the live etcd writes there, and "
			     "kubelet evicts pods when less than a tenth is free");
}

int probe_db_held(struct node *node, const struct member *member, uint64_t deadline, bool *held,
		  struct err *err)
{
	scoped(mem) char *db = mem_printf("%s/member/snap/db", member->data_dir);
	bool found;
	int status = 0;

	*held = false;
	if (node_exists(node, db, deadline, &found, err) ||
	    (found &&
	     node_try(node, argv("flock", "-n", db, "true"), deadline, NULL, &status, err)))
		return -1;
	if (status > 1)
		return err_set(err, ERR_REMOTE, "flock: exit %d", status);
	*held = status == 1;
	return 0;
}

int probe_exist(struct node *node, const char *const paths[], size_t count, uint64_t deadline,
		bool there[], struct err *err)
{
	const char *args[PROBE_PATHS_MAX + 5] = { SH(exist) };
	scoped(buf) struct buf out = BUF_INIT(4096);
	size_t seen = 0;

	if (count > PROBE_PATHS_MAX)
		return err_set(err, ERR_BUG, "too many paths to check: %zu", count);
	for (size_t i = 0; i < count; i++) {
		args[4 + i] = paths[i];
		there[i] = false;
	}
	if (node_run(node, args, deadline, &out, err))
		return -1;
	for (const char *at = buf_str(&out); *at; at += strcspn(at, "\n") + 1) {
		char *end;
		unsigned long i = strtoul(at, &end, 10);
		if (strcmp(at, "end\n") == 0)
			return 0;
		if (end == at || *end != '\n' || i >= count || ++seen > count)
			break;
		there[i] = true;
	}
	return err_set(err, ERR_REMOTE, "sh: unexpected output: %.100s", buf_str(&out));
}

int probe_wal_ids(struct node *node, const char *wal_directory, uint64_t deadline,
		  uint64_t *member_id, uint64_t *cluster_id, struct err *err)
{
	scoped(buf) struct buf head = BUF_INIT(WAL_HEAD);
	int status;

	if (node_try(node, argv(SH(wal_head), wal_directory), deadline, &head, &status, err))
		return err_in(err, "%s", wal_directory);
	if (status) {
		err_set(err, ERR_REMOTE, "%s: %s", wal_directory,
			status == 3 ? "no WAL" : "cannot read the WAL");
		return err_because(err, status == 3 ? CAUSE_MISSING : CAUSE_NONE);
	}
	return wal_read_ids(buf_str(&head), head.len, member_id, cluster_id, err)
		       ? err_in(err, "%s", wal_directory)
		       : 0;
}

int probe_pause(struct node *node, unsigned ms, struct err *err)
{
	return file_wait_cancel(node->cancel_fd, (int)ms, err);
}

int probe_identity(struct node *node, const char *expected, struct arena *arena, uint64_t deadline,
		   struct host_ref *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(1024);

	if (node_run(node, argv(SH(identity), expected, node->address), deadline, &text, err))
		return -1;
	char *rest = arena_strdup(arena, buf_str(&text));
	out->name = strsep(&rest, "\n");
	out->address = strsep(&rest, "\n");
	return out->address && text_is_address(out->address)
		       ? 0
		       : err_set(err, ERR_REMOTE, "its IP address was not found");
}
