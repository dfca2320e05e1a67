/*
 * ssh_public_key: finds the public key that belongs to a private key file, without the passphrase.
 */
#pragma once

#include "base/buf.h"

/*
 * Reads the string at *at in SSH's binary format (RFC 4251, 5), four bytes of length and the text,
 * and moves *at past it.  -1: the data is truncated.
 */
int ssh_next_string(const char *data, size_t size, size_t *at, const char **out, size_t *len);

/*
 * Adds the public key in SSH's binary format (RFC 4253, 6.6) to `blob`.  It is read from PATH.pub;
 * or from PATH itself, if that is a public key, or a private one in OpenSSH's format, which has the
 * public key unencrypted (PROTOCOL.key of OpenSSH).  -1: no key was found.
 */
int ssh_public_read(const char *path, struct buf *blob);

/* The same from the text of a private key file in OpenSSH's format. */
int ssh_public_of_private(const char *text, size_t len, struct buf *blob);
