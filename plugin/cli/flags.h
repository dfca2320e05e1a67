/*
 * flags: the definition of a flag, and the flags that several commands share.  A command's own
 * flags are at the end of its file.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* In help order.  Groups from GROUP_API on are shared, and only `options` shows them. */
enum flag_group {
	GROUP_ACTION,
	GROUP_PROFILE,
	GROUP_STORE,
	GROUP_NODES,
	GROUP_OUTPUT,
	GROUP_API,
	GROUP_SSH,
	GROUP_DIRECT,
	GROUP_S3,
	GROUP_MONITORING,
	GROUP_GENERAL,
	GROUP_COUNT
};

enum flag_kind {
	FLAG_TEXT,
	FLAG_TEXTS,  /* struct texts: may be given several times */
	FLAG_CHECKS, /* see options_ignore_checks() */
	FLAG_BOOL,
	FLAG_CHOICE,   /* enum choice: as FLAG_BOOL, and whether it was given */
	FLAG_NUMBER,   /* unsigned */
	FLAG_DURATION, /* uint64_t of milliseconds */
	FLAG_OUTPUT,   /* enum output; only the formats that `value` lists */
	FLAG_DRY_RUN,  /* const char *: like FLAG_TEXT, but "client" if no value is given */
};

/* Flags with the same name may differ in their help, but not in letter, kind or field. */
struct flag {
	enum flag_group group;
	const char *name;
	char letter; /* 0: none */
	enum flag_kind kind;
	size_t field;      /* OPTION(name of the field) */
	const char *value; /* for the help: "FILE" */
	const char *about;
};

/*
 * Returns the flag's key in a profile, such as "ssh-user" or "store" (for --to and --from), or NULL
 * if a profile cannot set the flag.
 */
const char *flag_setting(const struct flag *flag);

/* Writes the flag's environment variable to `out`.  False if it has none (S3 uses AWS_*). */
enum { FLAG_VARIABLE_SIZE = 64 };
bool flag_variable(const struct flag *flag, char out[FLAG_VARIABLE_SIZE]);

/* A check that --ignore-check can switch off.  Its name is the one that a dry run prints. */
struct safety_check {
	const char *name;
	size_t field; /* OPTION() of the bool that is then set */
	const char *old_flag;
	const char *accepts; /* for the help */
};
extern const struct safety_check safety_checks[]; /* ends with a NULL name */

#define OPTION(name) offsetof(struct options, name)

/* Each ends with a NULL name. */
extern const struct flag global_flags[];     /* every command takes them */
extern const struct flag cluster_flags[];    /* find the cluster and its nodes */
extern const struct flag profile_flags[];    /* choose the profile, without cluster_flags */
extern const struct flag ssh_flags[];        /* log in to nodes, or to an SFTP server */
extern const struct flag direct_flags[];     /* reach etcd with --direct */
extern const struct flag output_flags[];     /* print a table or a document */
extern const struct flag document_flags[];   /* print a document, but no table or names */
extern const struct flag run_name_flags[];   /* print the name of a run */
extern const struct flag change_flags[];     /* change the cluster's nodes */
extern const struct flag going_back_flags[]; /* take a cluster back in time */
extern const struct flag restoring_flags[];  /* put a snapshot back on the nodes */
extern const struct flag worker_flags[];     /* move the API to another address */
extern const struct flag report_flags[];     /* write a report of the run */
extern const struct flag trial_flags[];      /* start a snapshot as a cluster of its own */
extern const struct flag ignore_flags[];     /* ignore the checks of command.ignorable */
extern const struct flag snapshot_flags[];   /* read SNAPSHOT */
extern const struct flag pitr_flags[];       /* go on from SNAPSHOT to a point in time */
extern const struct flag replay_flags[];     /* programs for that, if no other table has them */
extern const struct flag store_flags[];      /* read the snapshots in a store */
extern const struct flag recipient_flags[];  /* name and encrypt new snapshots */
extern const struct flag new_base_flags[];   /* see new_base_save() */
extern const struct flag skip_hash_flags[];  /* accept a snapshot with a wrong hash */
extern const struct flag s3_flags[];         /* reach an S3 server */
extern const struct flag monitoring_flags[]; /* report the outcome to monitoring and a CronJob */
extern const struct flag job_flags[];        /* set up the jobs in the cluster */
extern const struct flag keep_flags[];       /* remove old snapshots */
