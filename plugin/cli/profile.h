/*
 * profile: what is set once for a cluster, in ~/.config/kubectl-etcd-backup/config.yaml or in a
 * recovery kit (kit.h).  docs/profile.md describes the keys.  A profile holds no secret.
 *
 * In memory a profile is the map that the file has under profiles.NAME, and its key is the name.
 */
#pragma once

#include "plugin/cli/options.h"

/*
 * Chooses the profile: that of --kit, of --profile, or of the kubeconfig's context.  Gives its
 * settings to the options that neither a flag nor the environment has set, and fills
 * opts->profile.known.  Having no profile is no error.  Strings live in the arena.
 * -1: CONFIG, FILE; UNSAFE, it is of another cluster than the kubeconfig.
 */
int profile_apply(struct options *opts, struct arena *arena, struct err *err);

/* The kubeconfig's context, and the fingerprints of its CA, in the arena.  Either may be NULL. */
struct profile_context {
	const char *name, *ca;
};
struct profile_context profile_context(const struct kube_settings *settings, struct arena *arena);

/* The name of --profile, or of the profile in use, or of the context, or "default". */
const char *profile_name(const struct options *opts, struct arena *arena);

/*
 * Returns the profile that repeats this command line, in the arena: the settings of its flags, of
 * the environment and of the profile in use, with absolute paths; and the CAs, nodes and host keys
 * of `d`.  Its name is profile_name().
 */
struct tree *profile_make(const struct options *opts, struct discovery *d, struct arena *arena);

/* What writing a profile or a kit has done, or would do. */
enum profile_change { PROFILE_UNCHANGED, PROFILE_CREATED, PROFILE_UPDATED };

/* The file of all profiles, in the arena. */
const char *profile_path(struct arena *arena);

/*
 * Adds the profile to that file, or replaces the one of its name, atomically.  The rest of the file
 * stays as it is.  A dry run only checks, and sets *change.
 * -1: FILE, CONFIG; UNSAFE, the profile of that name is of another cluster.
 */
int profile_write(const struct tree *profile, bool dry_run, enum profile_change *change,
		  struct err *err);

/* Gives the profile of that name the nodes of known_cluster_list().  A failure is a warning. */
void profile_update_nodes(const char *name, const struct tree *list);
