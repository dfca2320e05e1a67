/*
 * recipe_signature: the keys "certificates" and "signature" of a recipe, for metadata.c.  What is
 * signed is documented in docs/metadata.md.
 */
#pragma once

#include "base/signature.h"
#include "base/tree.h"

/* Adds both keys to a complete recipe, in its arena.  -1: as signature_chain and signature_make. */
int recipe_signature_add(struct arena *arena, struct tree *recipe, const struct certificate *by,
			 struct err *err);

/* Sets *out, in the arena, unless the recipe is not signed.  -1: its signature is wrong. */
int recipe_signature_check(struct arena *arena, const struct tree *recipe, struct signer *out);
