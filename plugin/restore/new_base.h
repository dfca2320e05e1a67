/*
 * new_base: the snapshot that ends a restore.  No older one is a base snapshot for the timeline
 * that begins now.
 */
#pragma once

#include "backup/save.h"
#include "plugin/restore/plan.h"

/*
 * Where that snapshot goes and for whom it is encrypted, for plan->own; NULL: no store is known.
 * `given` has the user's keys and the store of --from.
 */
struct tree *new_base_plan(const struct save_settings *given,
			   const struct discover_settings *access, const struct plan *plan);

/* Saves it as plan->own says, or else as `given` does.  A failure is a warning. */
void new_base_save(const struct save_settings *given, const struct discover_settings *access,
		   const struct plan *plan);

/*
 * Whether an unencrypted snapshot that is signed under the CA `signer` shows that this cluster
 * saves plaintext.  Both are fingerprints as of certificate_fingerprints(); NULL: not known.
 */
bool new_base_may_be_plaintext(const char *signer, const char *etcd_cas);
