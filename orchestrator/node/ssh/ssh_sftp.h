/*
 * ssh_sftp: files on the host of an SSH session, by its SFTP subsystem.  A call ends with TIMEOUT
 * when an answer takes longer than stall_ms.
 *
 * Errors: REMOTE when the server refused; ssh_sftp_answer() says why, and the session is still
 * good.  After SSH, TIMEOUT and CANCELLED the session is broken and can only be closed.  The texts
 * do not name the path: the caller adds it.
 */
#pragma once

#include "base/err.h"
#include "node/ssh/ssh.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bytes in one request.  With its head that fits into one SSH packet, and every server takes it. */
enum { SSH_SFTP_CHUNK = 32000 };

struct ssh_sftp;
struct ssh_sftp_file;

/* Why the server refused the last call. */
enum ssh_sftp_answer {
	SSH_SFTP_REFUSED, /* no reason given, or none of those below */
	SSH_SFTP_MISSING,
	SSH_SFTP_EXISTS,
	SSH_SFTP_DENIED,
	SSH_SFTP_FULL,
	SSH_SFTP_UNSUPPORTED,
};

struct ssh_sftp_info {
	uint64_t size;
	uint64_t at; /* last change, seconds since 1970 */
	bool regular;
};

/* Starts the subsystem; the session is borrowed.  NULL: SSH (no subsystem), TIMEOUT, CANCELLED. */
struct ssh_sftp *ssh_sftp_open(struct ssh *ssh, uint64_t stall_ms, struct err *err);

/* After the last file is closed, and before ssh_close(); NULL is allowed. */
void ssh_sftp_close(struct ssh_sftp *sftp);

enum ssh_sftp_answer ssh_sftp_answer(const struct ssh_sftp *sftp);

int ssh_sftp_stat(struct ssh_sftp *sftp, const char *path, struct ssh_sftp_info *out,
		  struct err *err);
int ssh_sftp_mkdir(struct ssh_sftp *sftp, const char *path, unsigned mode, struct err *err);
int ssh_sftp_unlink(struct ssh_sftp *sftp, const char *path, struct err *err);

/* The plain rename of SFTP version 3.  Fails if `to` exists, usually as REFUSED, not EXISTS. */
int ssh_sftp_rename(struct ssh_sftp *sftp, const char *from, const char *to, struct err *err);

/* Renames over an existing file, atomically; needs OpenSSH's posix-rename, else UNSUPPORTED. */
int ssh_sftp_replace(struct ssh_sftp *sftp, const char *from, const char *to, struct err *err);

/* Bytes free for us on the file system of path; needs an OpenSSH server (else UNSUPPORTED). */
int ssh_sftp_room(struct ssh_sftp *sftp, const char *path, uint64_t *out, struct err *err);

/*
 * Calls `each` for every entry of a directory, including "." and "..".  `each` must not use this
 * sftp; if it returns -1, the listing stops and fails.
 */
typedef int ssh_sftp_each(void *arg, const char *name, const struct ssh_sftp_info *info,
			  struct err *err);
int ssh_sftp_list(struct ssh_sftp *sftp, const char *path, ssh_sftp_each *each, void *arg,
		  struct err *err);

/* Open a new file for writing, which must not exist, or an existing one for reading. */
struct ssh_sftp_file *ssh_sftp_create(struct ssh_sftp *sftp, const char *path, unsigned mode,
				      struct err *err);
struct ssh_sftp_file *ssh_sftp_read_open(struct ssh_sftp *sftp, const char *path, struct err *err);

/* Appends, without waiting for the server.  So a later call may report that it has failed. */
int ssh_sftp_write(struct ssh_sftp_file *file, const void *data, size_t len, struct err *err);

/*
 * Completes all writes, and syncs the file to the server's disk.  0 with *done false: it is
 * written, but the server cannot sync.
 */
int ssh_sftp_sync(struct ssh_sftp_file *file, bool *done, struct err *err);

/*
 * Syncs the names in a directory.  The protocol has no request for that, but OpenSSH opens a
 * directory like a file.  0 with *done false: this server does not, or it refuses the sync.
 */
int ssh_sftp_sync_directory(struct ssh_sftp *sftp, const char *path, bool *done, struct err *err);

/*
 * Reads the next chunk of a file that should have `size` bytes; *got is 0 at the end.  Of a longer
 * file it reads more than that, but maybe not all.
 */
int ssh_sftp_read(struct ssh_sftp_file *file, uint64_t size, char out[SSH_SFTP_CHUNK], size_t *got,
		  struct err *err);

/* Closes and frees it; waits at most two seconds for each answer.  NULL is allowed. */
void ssh_sftp_file_close(struct ssh_sftp_file *file);
