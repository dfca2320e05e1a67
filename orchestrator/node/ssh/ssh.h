/*
 * ssh: one SSH session to a host, by libssh2 or the user's ssh: open it, run commands, open
 * tunnels, close it.  Every call has a deadline, and ends when the user cancels.  After an error
 * that leaves the session broken (ssh_broken) it can only be closed.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/http.h"

#include <stdint.h>

struct node_input;
struct node_output;
struct ssh;

/* Asks the user whether to trust an unknown host with that key. */
typedef bool ssh_confirm_fn(const char *host, const char *type, const char *fingerprint);

/*
 * Where to log in, as whom, and with what.  ssh_config.h fills it from the user's configuration;
 * most fields are called as in ssh_config(5).  Lists end with NULL; files that they name may be
 * missing.
 */
struct ssh_target {
	const char *host; /* connected to, and looked up in known_hosts */
	unsigned port;
	const char *host_key_alias; /* looked up instead of the host, without a port; NULL: none */
	const char *user;
	const char *const *known_hosts; /* files, the user's own first */
	const char *host_key;    /* "TYPE BASE64", for a host that is in none of them; NULL: none */
	bool accept_new;         /* trust an unknown host, and add it to the first file */
	ssh_confirm_fn *confirm; /* or only if this says so; may be NULL */
	bool hash_known_hosts;   /* with its name as a hash */
	const char *const *keys; /* private key files; NULL: none */
	bool keys_first;         /* try them before the agent's keys */
	bool identities_only;    /* of the agent's keys try only those that `keys` names */
	const char *agent;       /* the agent's socket; NULL: SSH_AUTH_SOCK's; "": no agent */
	/* argv of a program whose standard input and output lead to the host; NULL: TCP */
	const char *const *proxy;
	const char *ssh_command; /* the ssh command that logs in the same way, for hints */
	const char *program;     /* the user's ssh with its own arguments, as words for a shell */
	/* a shell line that starts it as control master on socket $0; NULL: no ssh program */
	const char *master;
	/* a feature libssh2 lacks ("": --ssh-command), so `master` logs in; NULL: try libssh2 */
	const char *unsupported;
	int cancel_fd; /* becomes readable on cancel; -1: none */
};

/* Once, before any thread. */
void ssh_init(void);

/*
 * Connects, checks the host's key against known_hosts, and logs in by public key.  An unknown key
 * is refused, with its fingerprint, unless accept_new.  What libssh2 cannot do, such as
 * certificates, is done by the ssh program (ssh_program.c), with a warning.  NULL: SSH, HOSTKEY,
 * CONFIG (a key or known_hosts file), TIMEOUT, CANCELLED.
 */
struct ssh *ssh_open(const struct ssh_target *target, uint64_t deadline, struct err *err);

/*
 * Runs a command line on the host; it may have several lines.  Its output is added to out (NULL:
 * thrown away), its errors to errs.  More than out->max is an error; errs is silently truncated.
 *
 * One shell runs all commands, until one has an input or names another `program`.  That is a line
 * for the user's shell, borrowed for the session, that becomes a POSIX shell reading commands from
 * its standard input.  A command must leave no process behind that has its outputs open.
 * read_only: it changes nothing on the host.  That saves a round trip: before any other command the
 * host is asked whether it still answers.
 * stream: takes the output of a read-only command, see node_stream; NULL: none.  Such a command
 * gets SIGTERM when the session ends.
 *
 * 0 with *status, as the shell's $?.  -1: SSH (also when the exit status does not arrive), REMOTE,
 * FILE (the input cannot be read), TIMEOUT, CANCELLED.
 */
int ssh_run(struct ssh *ssh, const char *program, const char *command,
	    const struct node_input *input, const struct node_output *stream, bool read_only,
	    uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err);

/* A connection from the host to host:port; one at a time.  See node_tunnel. */
int ssh_tunnel(struct ssh *ssh, const char *host, unsigned port, uint64_t deadline,
	       struct http_carrier *carrier, struct err *err);
void ssh_tunnel_close(struct ssh *ssh);

/*
 * The verified host key, "ssh-ed25519 AAAA...", or "" if the ssh program logged in.  Valid until
 * the session is closed.
 */
const char *ssh_host_key(const struct ssh *ssh);

/* Whether the ssh program logged in, rather than libssh2. */
bool ssh_by_command(const struct ssh *ssh);

/* Whether an error has made the session unusable, or the ssh program has exited. */
bool ssh_broken(struct ssh *ssh);

/* Ends the session and frees it, within a second or two; NULL is allowed. */
void ssh_close(struct ssh *ssh);

/* Only connects to target->host and ->port, and hangs up.  -1: SSH, TIMEOUT, CANCELLED. */
int ssh_knock(const struct ssh_target *target, uint64_t deadline, struct err *err);
