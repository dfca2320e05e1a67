/*
 * public_keys: tells whether two PEM texts are about the same key (OpenSSL).
 */
#pragma once

#include "base/mem.h"

/*
 * The SHA-256 (of the DER form, in hex) of the public key of each certificate, public key and
 * private key in a PEM text, separated by spaces, in the arena.  NULL: it has none, or is NULL.
 */
const char *public_keys_of(struct arena *arena, const char *pem);

/*
 * The same for the JSON Web Key Set of an API server, whose key ids are these hashes in base64url.
 * NULL: it has no such id, or is NULL.
 */
struct tree;
const char *public_keys_of_jwks(struct arena *arena, const struct tree *jwks);
