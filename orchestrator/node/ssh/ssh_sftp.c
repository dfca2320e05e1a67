#include "node/ssh/ssh_sftp.h"

#include "base/mem.h"
#include "node/ssh/ssh_session.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

enum { START_MS = 10 * 1000, SILENT_MS = 300, CLOSE_MS = 2000, NAME_SIZE = 4096 };

struct ssh_sftp {
	struct ssh *ssh;
	LIBSSH2_SFTP *sftp;
	uint64_t stall_ms;
	enum ssh_sftp_answer answer;
};

struct ssh_sftp_file {
	struct ssh_sftp *sftp;
	LIBSSH2_SFTP_HANDLE *handle;
};

/* When the SFTP server has ended but the connection lives, libssh2 1.10 answers EAGAIN for ever. */
static long closed_if_ended(const struct ssh_sftp *sftp, long rc)
{
	if (rc == LIBSSH2_ERROR_EAGAIN &&
	    libssh2_channel_eof(libssh2_sftp_get_channel(sftp->sftp)) == 1)
		return LIBSSH2_ERROR_CHANNEL_CLOSED;
	return rc;
}

/* SSH() for a call of its own: with a new deadline, and err cleared. */
#define SFTP(s, err, rc, call)                                            \
	do {                                                              \
		SSH_CALL((s)->ssh, deadline_in((s)->stall_ms), (err));    \
		SSH((s)->ssh, (err), (rc), closed_if_ended((s), (call))); \
	} while (0)

static enum ssh_sftp_answer answer_of(unsigned long status)
{
	switch (status) {
	case LIBSSH2_FX_NO_SUCH_FILE:
	case LIBSSH2_FX_NO_SUCH_PATH:
		return SSH_SFTP_MISSING;
	case LIBSSH2_FX_FILE_ALREADY_EXISTS:
		return SSH_SFTP_EXISTS;
	case LIBSSH2_FX_PERMISSION_DENIED:
	case LIBSSH2_FX_WRITE_PROTECT:
		return SSH_SFTP_DENIED;
	case LIBSSH2_FX_NO_SPACE_ON_FILESYSTEM:
	case LIBSSH2_FX_QUOTA_EXCEEDED:
		return SSH_SFTP_FULL;
	case LIBSSH2_FX_OP_UNSUPPORTED:
		return SSH_SFTP_UNSUPPORTED;
	default:
		return SSH_SFTP_REFUSED;
	}
}

static const char *const answer_texts[] = {
	[SSH_SFTP_REFUSED] = "the server refused without giving a reason",
	[SSH_SFTP_MISSING] = "no such file or directory on the server",
	[SSH_SFTP_EXISTS] = "the file already exists",
	[SSH_SFTP_DENIED] = "permission denied on the server",
	[SSH_SFTP_FULL] = "the disk is full on the server, or a quota is exceeded",
	[SSH_SFTP_UNSUPPORTED] = "not supported by the server",
};

/* 0 or -1 for a call that has ended.  A refusal by the server does not break the session. */
static int check_answer(struct ssh_sftp *sftp, long rc, const char *what, struct err *err)
{
	if (rc >= 0 && !err->code)
		return 0;
	unsigned long status = libssh2_sftp_last_error(sftp->sftp);
	if (err->code || rc != LIBSSH2_ERROR_SFTP_PROTOCOL || status == LIBSSH2_FX_OK)
		return ssh_fail(sftp->ssh, err, what);
	sftp->answer = answer_of(status);
	return err_set(err, ERR_REMOTE, "%s: %s", what, answer_texts[sftp->answer]);
}

static int fail_to_start(struct ssh *ssh, struct err *err)
{
	int why = libssh2_session_last_errno(ssh->session);

	if (!err->code &&
	    (why == LIBSSH2_ERROR_CHANNEL_FAILURE || why == LIBSSH2_ERROR_CHANNEL_REQUEST_DENIED)) {
		ssh->broken = true;
		err_set(err, ERR_SSH, "the server has no SFTP subsystem");
		return err_hint(err, "add 'Subsystem sftp internal-sftp' to its sshd_config and "
				     "restart sshd, or use another store");
	}
	ssh_fail(ssh, err, "starting SFTP");
	return err->code == ERR_CANCELLED
		       ? -1
		       : err_hint(err, "try: sftp -P PORT USER@HOST; check 'Subsystem sftp' in the "
				       "server's sshd_config, and that no shell startup file "
				       "prints anything");
}

static LIBSSH2_SFTP *start_sftp(struct ssh *ssh, uint64_t ms, struct err *err)
{
	LIBSSH2_SFTP *sftp;
	long rc;

	SSH_CALL(ssh, deadline_in(ms), err);
	SSH(ssh, err, rc, ssh_rc(ssh, sftp = libssh2_sftp_init(ssh->session)));
	return sftp;
}

/* libssh2 misses a server that exits before sending anything.  A second one shows the error. */
static int probe_silent_server(struct ssh *ssh, uint64_t ms, struct err *err)
{
	char *waits_for = NULL;
	unsigned long ignored;

	if (err->code != ERR_TIMEOUT)
		return -1;
	libssh2_session_last_error(ssh->session, &waits_for, NULL, 0);
	SSH_CALL(ssh, deadline_in(ms), err);
	/* no other channel can be opened until libssh2 is waiting for the version */
	return strstr(waits_for, "SSH_FXP_VERSION")
		       ? ssh_posix_rename(ssh, NULL, NULL, &ignored, err)
		       : 0;
}

struct ssh_sftp *ssh_sftp_open(struct ssh *ssh, uint64_t stall_ms, struct err *err)
{
	const uint64_t ms = stall_ms < START_MS ? stall_ms : START_MS;
	LIBSSH2_SFTP *found = start_sftp(ssh, SILENT_MS, err);

	if (!found && !probe_silent_server(ssh, ms, err))
		found = start_sftp(ssh, ms, err);
	if (!found) {
		fail_to_start(ssh, err);
		return NULL;
	}
	struct ssh_sftp *sftp = mem_zalloc(sizeof(*sftp));
	sftp->ssh = ssh;
	sftp->sftp = found;
	sftp->stall_ms = stall_ms;
	return sftp;
}

void ssh_sftp_close(struct ssh_sftp *sftp)
{
	struct err ignored = ERR_INIT;
	long rc = LIBSSH2_ERROR_EAGAIN;

	if (!sftp)
		return;
	SSH_CALL(sftp->ssh, deadline_in(CLOSE_MS), &ignored);
	if (!ssh_broken(sftp->ssh))
		SSH(sftp->ssh, &ignored, rc, libssh2_sftp_shutdown(sftp->sftp));
	if (rc == LIBSSH2_ERROR_EAGAIN) {
		sftp->ssh->broken = true;
		ssh_shut_down(sftp->ssh);
		libssh2_sftp_shutdown(sftp->sftp);
	}
	free(sftp);
}

enum ssh_sftp_answer ssh_sftp_answer(const struct ssh_sftp *sftp)
{
	return sftp->answer;
}

/* If the server omits attributes, which is rare, we assume a regular file of size 0. */
static struct ssh_sftp_facts facts_of(const LIBSSH2_SFTP_ATTRIBUTES *attrs)
{
	bool typed = attrs->flags & LIBSSH2_SFTP_ATTR_PERMISSIONS;

	return (struct ssh_sftp_facts){
		.size = attrs->flags & LIBSSH2_SFTP_ATTR_SIZE ? attrs->filesize : 0,
		.at = attrs->flags & LIBSSH2_SFTP_ATTR_ACMODTIME ? attrs->mtime : 0,
		.regular = !typed || LIBSSH2_SFTP_S_ISREG(attrs->permissions),
		.folder = typed && LIBSSH2_SFTP_S_ISDIR(attrs->permissions),
	};
}

int ssh_sftp_stat(struct ssh_sftp *sftp, const char *path, struct ssh_sftp_facts *out,
		  struct err *err)
{
	LIBSSH2_SFTP_ATTRIBUTES attrs = { 0 };
	long rc;

	SFTP(sftp, err, rc,
	     libssh2_sftp_stat_ex(sftp->sftp, path, (unsigned)strlen(path), LIBSSH2_SFTP_STAT,
				  &attrs));
	if (check_answer(sftp, rc, "cannot read the file's attributes", err))
		return -1;
	*out = facts_of(&attrs);
	return 0;
}

int ssh_sftp_mkdir(struct ssh_sftp *sftp, const char *path, unsigned mode, struct err *err)
{
	long rc;

	SFTP(sftp, err, rc,
	     libssh2_sftp_mkdir_ex(sftp->sftp, path, (unsigned)strlen(path), (long)mode));
	return check_answer(sftp, rc, "cannot create the directory", err);
}

int ssh_sftp_unlink(struct ssh_sftp *sftp, const char *path, struct err *err)
{
	long rc;

	SFTP(sftp, err, rc, libssh2_sftp_unlink_ex(sftp->sftp, path, (unsigned)strlen(path)));
	return check_answer(sftp, rc, "cannot remove the file", err);
}

int ssh_sftp_rename(struct ssh_sftp *sftp, const char *from, const char *to, struct err *err)
{
	long rc;

	/* no flags: version 3 has none, and in later versions they would allow overwriting */
	SFTP(sftp, err, rc,
	     libssh2_sftp_rename_ex(sftp->sftp, from, (unsigned)strlen(from), to,
				    (unsigned)strlen(to), 0));
	return check_answer(sftp, rc, "cannot rename the file", err);
}

int ssh_sftp_replace(struct ssh_sftp *sftp, const char *from, const char *to, struct err *err)
{
	unsigned long status = LIBSSH2_FX_OK;
	SSH_CALL(sftp->ssh, deadline_in(sftp->stall_ms), err);
	if (ssh_posix_rename(sftp->ssh, from, to, &status, err))
		return err_in(err, "replacing a file");
	if (status == LIBSSH2_FX_OK)
		return 0;
	sftp->answer = answer_of(status);
	return err_set(err, ERR_REMOTE, "cannot replace the existing file: %s",
		       answer_texts[sftp->answer]);
}

int ssh_sftp_room(struct ssh_sftp *sftp, const char *path, uint64_t *out, struct err *err)
{
	LIBSSH2_SFTP_STATVFS st = { 0 };
	long rc;

	SFTP(sftp, err, rc, libssh2_sftp_statvfs(sftp->sftp, path, strlen(path), &st));
	if (check_answer(sftp, rc, "cannot get the free space", err))
		return -1;
	*out = st.f_frsize && st.f_bavail > UINT64_MAX / st.f_frsize ? UINT64_MAX
								     : st.f_bavail * st.f_frsize;
	return 0;
}

/* open_type: LIBSSH2_SFTP_OPENFILE or LIBSSH2_SFTP_OPENDIR. */
static struct ssh_sftp_file *open_file(struct ssh_sftp *sftp, const char *path, unsigned long flags,
				       unsigned mode, int open_type, const char *what,
				       struct err *err)
{
	LIBSSH2_SFTP_HANDLE *handle;
	long rc;

	SFTP(sftp, err, rc,
	     ssh_rc(sftp->ssh,
		    handle = libssh2_sftp_open_ex(sftp->sftp, path, (unsigned)strlen(path), flags,
						  (long)mode, open_type)));
	if (!handle) {
		check_answer(sftp, rc < 0 ? rc : LIBSSH2_ERROR_PROTO, what, err);
		return NULL;
	}
	struct ssh_sftp_file *file = mem_zalloc(sizeof(*file));
	file->sftp = sftp;
	file->handle = handle;
	return file;
}

struct ssh_sftp_file *ssh_sftp_create(struct ssh_sftp *sftp, const char *path, unsigned mode,
				      struct err *err)
{
	return open_file(sftp, path, LIBSSH2_FXF_WRITE | LIBSSH2_FXF_CREAT | LIBSSH2_FXF_EXCL, mode,
			 LIBSSH2_SFTP_OPENFILE, "cannot create the file", err);
}

struct ssh_sftp_file *ssh_sftp_read_open(struct ssh_sftp *sftp, const char *path, struct err *err)
{
	return open_file(sftp, path, LIBSSH2_FXF_READ, 0, LIBSSH2_SFTP_OPENFILE,
			 "cannot open the file", err);
}

int ssh_sftp_write(struct ssh_sftp_file *file, const void *data, size_t len, size_t *taken,
		   struct err *err)
{
	long rc;

	do /* 0: sent, but nothing acknowledged yet */
		SFTP(file->sftp, err, rc, libssh2_sftp_write(file->handle, data, len));
	while (rc == 0 && len && !err->code);
	if (!err->code)
		ssh_check_limits(file->sftp->ssh, err);
	if (check_answer(file->sftp, rc, "cannot write", err))
		return -1;
	*taken = (size_t)rc;
	return 0;
}

int ssh_sftp_read(struct ssh_sftp_file *file, void *out, size_t size, size_t *got, struct err *err)
{
	long rc;

	SFTP(file->sftp, err, rc, libssh2_sftp_read(file->handle, out, size));
	if (!err->code)
		ssh_check_limits(file->sftp->ssh, err);
	if (check_answer(file->sftp, rc, "cannot read", err))
		return -1;
	*got = (size_t)rc;
	return 0;
}

int ssh_sftp_sync(struct ssh_sftp_file *file, bool *done, struct err *err)
{
	long rc;

	SFTP(file->sftp, err, rc, libssh2_sftp_fsync(file->handle));
	int failed = check_answer(file->sftp, rc, "cannot sync the file to disk", err);
	if (failed && (err->code != ERR_REMOTE || file->sftp->answer != SSH_SFTP_UNSUPPORTED))
		return -1;
	*done = !failed;
	*err = failed ? ERR_INIT : *err;
	return 0;
}

void ssh_sftp_file_close(struct ssh_sftp_file *file)
{
	struct err ignored = ERR_INIT;
	long rc = LIBSSH2_ERROR_EAGAIN;

	if (!file)
		return;
	struct ssh *ssh = file->sftp->ssh;
	SSH_CALL(ssh, deadline_in(CLOSE_MS), &ignored);
	if (!ssh_broken(ssh))
		SSH(ssh, &ignored, rc, libssh2_sftp_close_handle(file->handle));
	if (rc == LIBSSH2_ERROR_EAGAIN) { /* after any other result the handle is freed */
		ssh->broken = true;
		ssh_shut_down(ssh);
		libssh2_sftp_close_handle(file->handle);
	}
	free(file);
}

static int read_entry(struct ssh_sftp_file *folder, char *name, struct ssh_sftp_facts *facts,
		      bool *more, struct err *err)
{
	LIBSSH2_SFTP_ATTRIBUTES attrs = { 0 };
	long rc;

	SFTP(folder->sftp, err, rc,
	     libssh2_sftp_readdir_ex(folder->handle, name, NAME_SIZE - 1, NULL, 0, &attrs));
	if (check_answer(folder->sftp, rc, "cannot list the directory", err))
		return -1;
	name[rc] = '\0';
	*facts = facts_of(&attrs);
	*more = rc > 0;
	return 0;
}

int ssh_sftp_list(struct ssh_sftp *sftp, const char *path,
		  int (*each)(void *arg, const char *name, const struct ssh_sftp_facts *facts,
			      struct err *err),
		  void *arg, struct err *err)
{
	struct ssh_sftp_file *folder =
		open_file(sftp, path, 0, 0, LIBSSH2_SFTP_OPENDIR, "cannot open the directory", err);
	char name[NAME_SIZE];
	struct ssh_sftp_facts facts;
	bool more = true;
	int rc = 0;

	if (!folder)
		return -1;
	while (!rc && more) {
		rc = read_entry(folder, name, &facts, &more, err);
		if (!rc && more)
			rc = each(arg, name, &facts, err);
	}
	ssh_sftp_file_close(folder);
	return rc;
}
