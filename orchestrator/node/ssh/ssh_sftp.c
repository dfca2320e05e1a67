/*
 * SFTP version 3 (draft-ietf-secsh-filexfer-02), with three extensions from OpenSSH's PROTOCOL.
 * libssh2's own client speaks only through libssh2, and cannot rename over a file.
 */
#include "node/ssh/ssh_sftp.h"

#include "base/mem.h"
#include "node/ssh/ssh_packet.h"

#include <stdlib.h>
#include <sys/stat.h>

enum { HAS_SIZE = 1, HAS_OWNER = 2, HAS_MODE = 4, HAS_TIMES = 8, HAS_MORE_BIT = 31 };
enum { TO_READ = 1, TO_WRITE = 2, TO_CREATE = 8, ONLY_NEW = 32 };
enum {
	PROTOCOL = 3,
	WINDOW = 64, /* requests for one file that may wait for their answers */
	BUFFER_MAX = 16 * 1024 * 1024,
	START_MS = 10 * 1000,
	CLOSE_MS = 2000,
};

struct ssh_sftp_file {
	struct ssh_sftp *sftp;
	struct buf handle;
	struct buf unsent;     /* less than a chunk */
	uint32_t ids[WINDOW];  /* a ring: the requests whose answers are not taken yet */
	size_t asked, taken;   /* how many there were, and how many of them are done */
	uint64_t offset, read; /* of the next request; bytes that were read */
	bool reading;
	size_t step; /* bytes that a read asks for */
};

static void begin_on(struct ssh_sftp_file *file, enum packet type, const char *extension)
{
	packet_begin(file->sftp, type, extension);
	packet_add_string(file->sftp, buf_str(&file->handle), file->handle.len);
}

/* If the server omits attributes, which is rare, we assume a regular file of size 0. */
static struct ssh_sftp_info get_info(struct ssh_sftp *sftp)
{
	const uint64_t has = packet_get_number(sftp, 4);
	struct ssh_sftp_info info = { .size = has & HAS_SIZE ? packet_get_number(sftp, 8) : 0 };

	packet_get_bytes(sftp, has & HAS_OWNER ? 8 : 0);
	const uint64_t mode = has & HAS_MODE ? packet_get_number(sftp, 4) : S_IFREG;
	info.regular = S_ISREG(mode);
	info.at = has & HAS_TIMES ? (uint32_t)packet_get_number(sftp, 8)
				  : 0; /* after the last access */
	for (uint64_t n = has >> HAS_MORE_BIT ? 2 * packet_get_number(sftp, 4) : 0;
	     n && !packet_is_cut(sftp); n--)
		packet_get_bytes(sftp, packet_get_number(sftp, 4));
	return info;
}

struct ssh_sftp *ssh_sftp_open(struct ssh *ssh, uint64_t stall_ms, struct err *err)
{
	struct ssh_sftp *sftp = mem_zalloc(sizeof(*sftp));

	sftp->ssh = ssh;
	sftp->stall_ms = stall_ms < START_MS ? stall_ms : START_MS;
	sftp->request = sftp->in = sftp->packet = (struct buf)BUF_INIT(BUFFER_MAX);
	sftp->id = PROTOCOL - 1; /* the first two packets have the version in place of an id */
	packet_begin(sftp, INIT, NULL);
	SSH_CALL(ssh, deadline_in(sftp->stall_ms), err);
	enum ssh_opened opened =
		ssh_channel_open(ssh, SSH_SUBSYSTEM, "sftp", 0, &sftp->channel, err);
	if (opened == SSH_OPENED && !packet_ask(sftp, VERSION, "starting SFTP", err)) {
		sftp->stall_ms = stall_ms;
		return sftp;
	}
	if (opened == SSH_NOBODY) {
		err_set(err, ERR_SSH, "the server has no SFTP subsystem");
		err_hint(err, "add 'Subsystem sftp internal-sftp' to its sshd_config and restart "
			      "sshd, or use another store");
	} else if (err->code != ERR_CANCELLED) {
		err_hint(err, "try: sftp -P PORT USER@HOST; check 'Subsystem sftp' in the server's "
			      "sshd_config, and that no shell startup file prints anything");
	}
	ssh_sftp_close(sftp);
	return NULL;
}

void ssh_sftp_close(struct ssh_sftp *sftp)
{
	if (!sftp)
		return;
	SSH_CALL(sftp->ssh, deadline_in(CLOSE_MS), NO_ERR);
	ssh_channel_close(&sftp->channel);
	buf_release(&sftp->request);
	buf_release(&sftp->in);
	buf_release(&sftp->packet);
	free(sftp);
}

enum ssh_sftp_answer ssh_sftp_answer(const struct ssh_sftp *sftp)
{
	return sftp->answer;
}

int ssh_sftp_stat(struct ssh_sftp *sftp, const char *path, struct ssh_sftp_info *out,
		  struct err *err)
{
	static const char what[] = "cannot read the file's attributes";

	packet_begin(sftp, STAT, path);
	if (packet_ask(sftp, ATTRS, what, err))
		return -1;
	*out = get_info(sftp);
	return packet_is_cut(sftp) ? packet_invalid(sftp, what, err) : 0;
}

int ssh_sftp_mkdir(struct ssh_sftp *sftp, const char *path, unsigned mode, struct err *err)
{
	packet_begin(sftp, MKDIR, path);
	packet_add_number(sftp, HAS_MODE, 4);
	packet_add_number(sftp, mode, 4);
	return packet_ask(sftp, STATUS, "cannot create the directory", err);
}

int ssh_sftp_unlink(struct ssh_sftp *sftp, const char *path, struct err *err)
{
	packet_begin(sftp, REMOVE, path);
	return packet_ask(sftp, STATUS, "cannot remove the file", err);
}

int ssh_sftp_rename(struct ssh_sftp *sftp, const char *from, const char *to, struct err *err)
{
	packet_begin(sftp, RENAME, from);
	packet_add_string(sftp, to, strlen(to));
	return packet_ask(sftp, STATUS, "cannot rename the file", err);
}

/* We need not check VERSION for an extension: a server without it replies "unsupported". */
int ssh_sftp_replace(struct ssh_sftp *sftp, const char *from, const char *to, struct err *err)
{
	packet_begin(sftp, EXTENDED, "posix-rename@openssh.com");
	packet_add_string(sftp, from, strlen(from));
	packet_add_string(sftp, to, strlen(to));
	return packet_ask(sftp, STATUS, "cannot replace the existing file", err);
}

int ssh_sftp_room(struct ssh_sftp *sftp, const char *path, uint64_t *out, struct err *err)
{
	static const char what[] = "cannot get the free space";

	packet_begin(sftp, EXTENDED, "statvfs@openssh.com");
	packet_add_string(sftp, path, strlen(path));
	if (packet_ask(sftp, EXTENDED_REPLY, what, err))
		return -1;
	packet_get_bytes(sftp, 8);
	const uint64_t block_size = packet_get_number(sftp, 8);
	packet_get_bytes(sftp, 16);
	const uint64_t blocks = packet_get_number(sftp, 8);
	*out = block_size && blocks > UINT64_MAX / block_size ? UINT64_MAX : blocks * block_size;
	return packet_is_cut(sftp) ? packet_invalid(sftp, what, err) : 0;
}

static struct ssh_sftp_file *ask_for_file(struct ssh_sftp *sftp, const char *what, struct err *err)
{
	if (packet_ask(sftp, HANDLE, what, err))
		return NULL;
	const size_t len = packet_get_number(sftp, 4);
	const char *handle = packet_get_bytes(sftp, len);
	if (!handle)
		return packet_invalid(sftp, what, err), NULL;
	struct ssh_sftp_file *file = mem_alloc(sizeof(*file));
	*file = (struct ssh_sftp_file){ .sftp = sftp,
					.handle = BUF_INIT(len),
					.unsent = BUF_INIT(SSH_SFTP_CHUNK),
					.step = SSH_SFTP_CHUNK };
	buf_add(&file->handle, handle, len);
	return file;
}

struct ssh_sftp_file *ssh_sftp_create(struct ssh_sftp *sftp, const char *path, unsigned mode,
				      struct err *err)
{
	packet_begin(sftp, OPEN, path);
	packet_add_number(sftp, TO_WRITE | TO_CREATE | ONLY_NEW, 4);
	packet_add_number(sftp, HAS_MODE, 4);
	packet_add_number(sftp, mode, 4);
	return ask_for_file(sftp, "cannot create the file", err);
}

struct ssh_sftp_file *ssh_sftp_read_open(struct ssh_sftp *sftp, const char *path, struct err *err)
{
	packet_begin(sftp, OPEN, path);
	packet_add_number(sftp, TO_READ, 4);
	packet_add_number(sftp, 0, 4); /* no attributes */
	return ask_for_file(sftp, "cannot open the file", err);
}

/* Sends a READ (data is NULL) or WRITE of the next bytes.  The ring must have room. */
static int ask_ahead(struct ssh_sftp_file *file, const char *data, size_t len, struct err *err)
{
	begin_on(file, data ? WRITE : READ, NULL);
	packet_add_number(file->sftp, file->offset, 8);
	packet_add_number(file->sftp, len, 4);
	if (data)
		buf_add(&file->sftp->request, data, len);
	file->reading = !data;
	file->offset += len;
	file->ids[file->asked++ % WINDOW] = file->sftp->id;
	return packet_send(file->sftp, data ? "cannot write" : "cannot read", err);
}

static int await_oldest(struct ssh_sftp_file *file, struct err *err)
{
	return packet_await(file->sftp, file->ids[file->taken++ % WINDOW],
			    file->reading ? DATA : STATUS,
			    file->reading ? "cannot read" : "cannot write", err);
}

/* Sends what is unsent, and waits until at most `open` writes are unconfirmed. */
static int flush(struct ssh_sftp_file *file, size_t open, struct err *err)
{
	int failed =
		file->unsent.len ? ask_ahead(file, file->unsent.data, file->unsent.len, err) : 0;

	buf_clear(&file->unsent);
	while (!failed && file->asked - file->taken > open)
		failed = await_oldest(file, err);
	return failed;
}

int ssh_sftp_write(struct ssh_sftp_file *file, const void *data, size_t len, struct err *err)
{
	for (size_t at = 0, n; at < len; at += n) {
		const size_t room = SSH_SFTP_CHUNK - file->unsent.len;
		n = len - at < room ? len - at : room;
		buf_add(&file->unsent, (const char *)data + at, n);
		if (n == room && flush(file, WINDOW - 1, err))
			return -1;
	}
	return 0;
}

int ssh_sftp_sync(struct ssh_sftp_file *file, bool *done, struct err *err)
{
	if (flush(file, 0, err))
		return -1;
	begin_on(file, EXTENDED, "fsync@openssh.com");
	*done = !packet_ask(file->sftp, STATUS, "cannot sync the file to disk", err);
	if (err->code == ERR_REMOTE && file->sftp->answer == SSH_SFTP_UNSUPPORTED)
		*err = ERR_INIT;
	return err->code ? -1 : 0;
}

int ssh_sftp_sync_directory(struct ssh_sftp *sftp, const char *path, bool *done, struct err *err)
{
	struct err why = ERR_INIT;
	struct ssh_sftp_file *directory = ssh_sftp_read_open(sftp, path, &why);

	*done = false;
	if (directory) {
		ssh_sftp_sync(directory, done, &why);
		ssh_sftp_file_close(directory);
	}
	if (!why.code || why.code == ERR_REMOTE)
		return 0;
	*err = why;
	return -1;
}

int ssh_sftp_read(struct ssh_sftp_file *file, uint64_t size, char out[SSH_SFTP_CHUNK], size_t *got,
		  struct err *err)
{
	*got = 0;
	while (file->step && file->offset <= size && file->asked - file->taken < WINDOW)
		if (ask_ahead(file, NULL, file->step, err))
			return -1;
	if (file->asked == file->taken)
		return 0;
	if (await_oldest(file, err))
		return -1;
	const size_t len = packet_get_number(file->sftp, 4);
	const char *data = packet_get_bytes(file->sftp, len);
	if (!data || len > file->step)
		return packet_invalid(file->sftp, "cannot read", err);
	memcpy(out, data, *got = len);
	file->read += len;
	if (len == file->step)
		return 0;
	/* the end, or a server that gives less at a time: the later answers would leave a gap */
	file->step = file->read < size ? len : 0;
	file->offset = file->read;
	while (file->asked > file->taken)
		if (await_oldest(file, err))
			return -1;
	return 0;
}

void ssh_sftp_file_close(struct ssh_sftp_file *file)
{
	if (!file)
		return;
	struct ssh_sftp *sftp = file->sftp;
	const uint64_t stall_ms = sftp->stall_ms;
	sftp->stall_ms = CLOSE_MS;
	while (file->asked > file->taken)
		await_oldest(file, NO_ERR);
	begin_on(file, CLOSE, NULL);
	packet_ask(sftp, STATUS, "cannot close the file", NO_ERR);
	sftp->stall_ms = stall_ms;
	buf_release(&file->handle);
	buf_release(&file->unsent);
	free(file);
}

/* Asks for the next names.  1: there were some, 0: no more, -1: err. */
static int list_some(struct ssh_sftp_file *directory, ssh_sftp_each *each, void *arg,
		     struct err *err)
{
	static const char what[] = "cannot list the directory";
	struct ssh_sftp *sftp = directory->sftp;

	begin_on(directory, READDIR, NULL);
	if (packet_ask(sftp, NAME, what, err))
		return -1;
	const uint64_t count = packet_get_number(sftp, 4);
	for (uint64_t i = 0; i < count; i++) {
		const size_t len = packet_get_number(sftp, 4);
		const char *bytes = packet_get_bytes(sftp, len);
		packet_get_bytes(sftp, packet_get_number(sftp, 4)); /* a line as from ls -l */
		const struct ssh_sftp_info info = get_info(sftp);
		if (packet_is_cut(sftp))
			break;
		scoped(mem) char *name = mem_printf("%.*s", (int)len, bytes);
		if (each(arg, name, &info, err))
			return -1;
	}
	return packet_is_cut(sftp) ? packet_invalid(sftp, what, err) : count > 0;
}

int ssh_sftp_list(struct ssh_sftp *sftp, const char *path, ssh_sftp_each *each, void *arg,
		  struct err *err)
{
	packet_begin(sftp, OPENDIR, path);
	struct ssh_sftp_file *directory = ask_for_file(sftp, "cannot open the directory", err);
	int more = directory ? 1 : -1;

	while (more > 0)
		more = list_some(directory, each, arg, err);
	ssh_sftp_file_close(directory);
	return more;
}
