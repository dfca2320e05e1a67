/*
 * encryption_edit: gives an API server back an encryption key that it has lost.  Nothing is ever
 * taken away: the data may need the keys that it has now, too.  Results are in the arena, which
 * must be wiped.
 */
#pragma once

#include "base/mem.h"

/*
 * The EncryptionConfiguration `own`, with the providers of `other` that have the key of that name
 * (see key_names.h) added last, so that they only decrypt.  NULL: one of the texts is no such
 * configuration.
 */
const char *encryption_add_key(struct arena *arena, const char *own, const char *other,
			       const char *name);

/* The same with `identity` added wherever it is lacking, for what was written in plain text. */
const char *encryption_add_identity(struct arena *arena, const char *own);

/*
 * The API server's manifest `own`, with the flags --encryption-provider-config* of `other`, and
 * with those of its volumes that `own` lacks.  NULL: one of the texts is no such manifest.
 */
const char *encryption_add_flags(struct arena *arena, const char *own, const char *other);
