/*
 * unit: what a systemd unit starts etcd with.  Nothing here changes the host.  An environment may
 * hold secrets: no error quotes it.
 */
#pragma once

#include "etcd/settings.h"
#include "node/node.h"

struct unit {
	const char *name;    /* "etcd.service", also if it was asked for by an alias */
	const char *program; /* of ExecStart */
	const char *user;    /* NULL: root */
	const char *pid;     /* of its main process; NULL: it has none */
	bool needs_reload;   /* its files have changed since systemd read them */
	/*
	 * Those of its next start: from ExecStart, Environment, EnvironmentFile and --config-file.
	 * If the unit does not tell them: those of its main process, if that is etcd.
	 */
	struct settings settings;
	struct tree *files; /* list: its file and drop-ins, EnvironmentFiles and --config-file */
	const char *missing_file; /* an optional EnvironmentFile that cannot be read; NULL: none */
	struct err unfit; /* why a run cannot stop and start it, with a hint; code NONE: it can */
};

/*
 * Strings are in the arena.  -1: CONFIG (no such unit; an unreadable --config-file), as node_run.
 */
int unit_read(struct node *node, const char *name, struct arena *arena, uint64_t deadline,
	      struct unit *out, struct err *err);

/*
 * -1 (UNSAFE): its next start would be another member than its process, or have other data.  With a
 * --config-file only the data dir can be compared.  -1 also as node_run.
 */
int unit_check_unchanged(struct node *node, struct unit *unit, uint64_t deadline, struct err *err);

/*
 * Looks for the unit of the cluster's member among those of the host, and fills in *member.  port:
 * on which it serves clients; 0: not known.  known: a unit that has run it before; or NULL.
 * member->unit stays NULL if there is none.  -1: CONFIG (its settings are not known; there are
 * several), or as node_run.
 */
int unit_find_member(struct node *node, unsigned port, const char *known, struct arena *arena,
		     uint64_t deadline, struct member *member, struct err *err);

/* Adds the variables of an EnvironmentFile's text, in the syntax of systemd.exec(5). */
void unit_add_variables(struct settings *settings, const char *text);
