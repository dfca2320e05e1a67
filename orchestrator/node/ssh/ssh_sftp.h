/*
 * ssh_sftp: files on the host of an SSH session, by its SFTP subsystem.  A call ends with TIMEOUT
 * when nothing has moved for stall_ms.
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

/* Read and write at least this much at a time: then libssh2 sends several requests at once. */
enum { SSH_SFTP_CHUNK = 256 * 1024 };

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

struct ssh_sftp_facts {
	uint64_t size;
	uint64_t at; /* last change, seconds since 1970 */
	bool regular, folder;
};

/* Starts the subsystem; the session is borrowed.  NULL: SSH (no subsystem), TIMEOUT, CANCELLED. */
struct ssh_sftp *ssh_sftp_open(struct ssh *ssh, uint64_t stall_ms, struct err *err);

/* After the last file is closed, and before ssh_close(); NULL is allowed. */
void ssh_sftp_close(struct ssh_sftp *sftp);

enum ssh_sftp_answer ssh_sftp_answer(const struct ssh_sftp *sftp);

int ssh_sftp_stat(struct ssh_sftp *sftp, const char *path, struct ssh_sftp_facts *out,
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
int ssh_sftp_list(struct ssh_sftp *sftp, const char *path,
		  int (*each)(void *arg, const char *name, const struct ssh_sftp_facts *facts,
			      struct err *err),
		  void *arg, struct err *err);

/* Open a new file for writing, which must not exist, or an existing one for reading. */
struct ssh_sftp_file *ssh_sftp_create(struct ssh_sftp *sftp, const char *path, unsigned mode,
				      struct err *err);
struct ssh_sftp_file *ssh_sftp_read_open(struct ssh_sftp *sftp, const char *path, struct err *err);

/*
 * Writes a prefix of data: *taken bytes (at least 1) were acknowledged.  The rest may already be in
 * flight, so the next call must begin with the same bytes.
 */
int ssh_sftp_write(struct ssh_sftp_file *file, const void *data, size_t len, size_t *taken,
		   struct err *err);

/* Reads up to `size` bytes; *got is 0 at the end. */
int ssh_sftp_read(struct ssh_sftp_file *file, void *out, size_t size, size_t *got, struct err *err);

/* Syncs the file to the server's disk.  0 with *done false: the server cannot do that. */
int ssh_sftp_sync(struct ssh_sftp_file *file, bool *done, struct err *err);

/* Closes and frees it, within two seconds; NULL is allowed. */
void ssh_sftp_file_close(struct ssh_sftp_file *file);
