/*
 * ssh_packet: SFTP's requests and answers, for ssh_sftp.c; errors are as in ssh_sftp.h.  A packet
 * is its length, a type, an id, and numbers and strings.  An answer has the id of its request;
 * answers may come in any order.
 */
#pragma once

#include "node/ssh/ssh_channel.h"
#include "node/ssh/ssh_sftp.h"

/* clang-format off */
enum packet {
	INIT = 1, VERSION = 2, OPEN = 3, CLOSE = 4, READ = 5, WRITE = 6, OPENDIR = 11, READDIR = 12,
	REMOVE = 13, MKDIR = 14, STAT = 17, RENAME = 18, STATUS = 101, HANDLE = 102, DATA = 103,
	NAME = 104, ATTRS = 105, EXTENDED = 200, EXTENDED_REPLY = 201,
};
/* clang-format on */

struct ssh_sftp {
	struct ssh *ssh;
	struct ssh_channel *channel;
	uint64_t stall_ms;
	uint32_t id;        /* of the last request */
	struct buf request; /* the one that is being built */
	struct buf in;      /* answers that nobody has taken yet */
	struct buf packet;  /* the answer that was taken last */
	size_t at;          /* how far that is read; beyond its length if it was too short */
	enum ssh_sftp_answer answer;
};

/* Begins a request, with a path or the name of an extension (NULL: none). */
void packet_begin(struct ssh_sftp *sftp, enum packet type, const char *text);

/* These add to the request; a number has so many bytes. */
void packet_add_number(struct ssh_sftp *sftp, uint64_t number, size_t bytes);
void packet_add_string(struct ssh_sftp *sftp, const char *data, size_t len);

/* Sends the request; sftp->id is its id.  `what` begins the text of an error. */
int packet_send(struct ssh_sftp *sftp, const char *what, struct err *err);

/* Takes the answer, which must have that type.  The end of a file is an empty DATA or NAME. */
int packet_await(struct ssh_sftp *sftp, uint32_t id, enum packet type, const char *what,
		 struct err *err);

/* packet_send(), then packet_await(). */
int packet_ask(struct ssh_sftp *sftp, enum packet answer, const char *what, struct err *err);

/* The next bytes of the answer.  NULL if it has fewer; from then on it is cut. */
const char *packet_get_bytes(struct ssh_sftp *sftp, size_t len);

/* 0 if the answer is cut. */
uint64_t packet_get_number(struct ssh_sftp *sftp, size_t bytes);

/* Whether more was read of the answer than it has. */
bool packet_is_cut(const struct ssh_sftp *sftp);

/* Fails for an answer that makes no sense; the session is broken. */
int packet_invalid(struct ssh_sftp *sftp, const char *what, struct err *err);
