/*
 * metadata_signature: the keys "certificates" and "signature" of a metadata file, for metadata.c.
 * What is signed is documented in docs/store-layout.md.
 */
#pragma once

#include "base/signature.h"
#include "base/tree.h"

/*
 * Adds both keys to a complete metadata, in its arena.  -1: as signature_chain and signature_make.
 */
int metadata_signature_add(struct arena *arena, struct tree *metadata, const struct certificate *by,
			   struct err *err);

/* Sets *out, in the arena, unless the metadata is not signed.  -1: its signature is wrong. */
int metadata_signature_check(struct arena *arena, const struct tree *metadata, struct signer *out);
