/*
 * settings: what etcd, or an API server, is started with.  Whoever starts it fills this in: a pod's
 * manifest, a systemd unit.  Who reads it need not know which.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"
#include "etcd/cluster.h"

struct settings {
	struct arena *arena;       /* of all strings that the functions below return */
	const char *source;        /* where a person changes them: a file on the host */
	struct tree *words;        /* list: the command line */
	struct tree *variables;    /* list of "NAME=value": the environment; the last one counts */
	const struct tree *config; /* etcd's --config-file, which replaces both; NULL: none */
	struct tree *needs; /* list: further paths on the host without which it cannot start */
	/* Turns a path as the program sees it into one on the host.  -1: CONFIG. */
	int (*resolve)(const struct settings *settings, const char *given, const char **out,
		       struct err *err);
	const void *view; /* for resolve */
};

/* Empty settings of a program that runs on the host, in that working directory. */
struct settings settings_new(struct arena *arena, const char *source, const char *directory);

/*
 * The value of --flag=value or --flag value, or of ETCD_FLAG; "true" if the flag has none.  NULL:
 * it is not given.
 */
const char *settings_get(const struct settings *settings, const char *flag);

/* The value of a variable; NULL: it is not set. */
const char *settings_variable(const struct settings *settings, const char *name);

/* *out: the flag's value as a path on the host; NULL: it is not given, or empty.  -1: CONFIG. */
int settings_path(const struct settings *settings, const char *flag, const char **out,
		  struct err *err);

/* For paths that a restore does not need: NULL also if it is not on the host. */
const char *settings_try_path(const struct settings *settings, const char *flag);

/* Whether a boolean flag's value is true, as Go parses it.  NULL is false. */
bool settings_is_true(const char *value);

/*
 * Removes doubled slashes, "." and a slash at the end.  NULL: not absolute, too long, or with ".."
 * or a control character.
 */
char *settings_clean_path(struct arena *arena, const char *path);

/*
 * Sets what etcd's settings say of the member, and leaves its other fields.  -1 (CONFIG): there is
 * no --name, --data-dir or --initial-advertise-peer-urls; a path is not on the host.
 */
int settings_member(const struct settings *settings, struct member *member, struct err *err);

/* Whether that value of --feature-gates, which may be NULL, turns the gate on. */
bool settings_has_gate(struct arena *arena, const char *gates, const char *wanted);
