/*
 * ssh_known: files of known hosts, in the format of sshd(8), SSH_KNOWN_HOSTS FILE FORMAT.
 */
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>

enum ssh_known {
	SSH_KNOWN_YES,
	SSH_KNOWN_NO,      /* no line has a key of this host */
	SSH_KNOWN_CHANGED, /* the host's lines have other keys */
	SSH_KNOWN_REVOKED, /* an @revoked line has this very key */
	/* no key matches, but an @cert-authority line does: the host may have a certificate */
	SSH_KNOWN_AUTHORITY,
};

/*
 * Looks up a host's key in `text`.  The host is looked up as "host" when the port is 22, else as
 * "[host]:port".  key_type is written as in the file ("ssh-ed25519"); `key` is binary.  *line gets
 * the number, from 1, of the line that decided; 0 for SSH_KNOWN_NO.
 */
enum ssh_known ssh_known_check(const char *text, size_t len, const char *host, unsigned port,
			       const char *key_type, const void *key, size_t key_len, size_t *line);

/*
 * Writes the host's known key types to `out`: comma separated, without duplicates, in file order;
 * "" if there are none.  Ask the host for one of these types, since any other key cannot be
 * verified.  Types that do not fit in `size` bytes are left out.
 */
void ssh_known_types(const char *text, size_t len, const char *host, unsigned port, char *out,
		     size_t size);

/*
 * Adds a host's key to the file at `path`, as ssh does with StrictHostKeyChecking=accept-new.  A
 * missing file is created for its owner alone, with its directory.  `name` is "host" or
 * "[host]:port", and is written as a hash if `hashed` (HashKnownHosts); `key` is "TYPE BASE64".
 * -1: CONFIG.
 */
int ssh_known_add(const char *path, const char *name, bool hashed, const char *key,
		  struct err *err);
