/*
 * ssh_config: how to log in to a host, as `ssh` itself would: our flags first, then ~/.ssh/config
 * and /etc/ssh/ssh_config, then the defaults.  OpenSSH reads the files for us (`ssh -G`); they
 * are ignored where there is no `ssh` program, and for a uid without a name, which it refuses.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"
#include "node/ssh/ssh.h"

struct ssh_host_key {
	const char *address, *key; /* the key is "TYPE BASE64" */
};

/* The user's flags; NULL and 0: as the configuration files say.  Strings are borrowed. */
struct ssh_settings {
	const char *user;
	const char *key; /* the only private key file; tried before the agent */
	unsigned port;
	const char *known_hosts; /* the only file of known hosts */
	const char *config;      /* instead of the usual files; "none": no file */
	const char *jump;        /* as `ssh -J`: [USER@]HOST[:PORT], or several with commas */
	/* the OpenSSH client to log in with, and its arguments; NULL: use libssh2 */
	const char *command;
	/* the profile's, see ssh_target.host_key; ends with a NULL address.  NULL: none */
	const struct ssh_host_key *host_keys;
	bool hosts_are_new;      /* they may have been installed again since */
	bool includes_local;     /* the local machine is one of the cluster's, and needs no login */
	ssh_confirm_fn *confirm; /* see node_ssh_open_asking(); NULL: nobody can be asked */
};

/*
 * Fills *out for that host.  Its strings live in the arena, or are borrowed from the settings.  -1:
 * CONFIG (ssh refuses its files, or a file of the settings cannot be read), TIMEOUT, CANCELLED.
 */
int ssh_config_read(const struct ssh_settings *settings, const char *host, uint64_t deadline,
		    int cancel_fd, struct arena *arena, struct ssh_target *out, struct err *err);

/*
 * As ssh_config_read, from the output of `ssh -G` for the host.  `ssh` is the path of that program,
 * which is needed for jump hosts.
 */
int ssh_config_parse(const struct ssh_settings *settings, const char *host, const char *printed,
		     const char *ssh, struct arena *arena, struct ssh_target *out, struct err *err);
