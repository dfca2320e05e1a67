/*
 * options: the parsed command line.  It stops at the commands: they hand the directories below them
 * only the settings of those.
 */
#pragma once

#include "base/suggest.h"
#include "plugin/browse/browse.h"
#include "plugin/catalog/prune.h"
#include "plugin/cli/flags.h"
#include "plugin/drill/drill.h"
#include "plugin/rebuild/rebuild.h"
#include "plugin/run/operation.h"
#include "plugin/save/outcome.h"

struct profile_settings {
	const char *name, *kit; /* --profile, --kit */
	bool is_written;     /* the command writes them: the name may be new, the kit is not read */
	bool only_encrypts;  /* the command needs the secret key only to verify what it writes */
	bool runs_elsewhere; /* the settings are for a job, which lacks the local files */
	bool is_announced;   /* the user has been told already which one is used */

	/* set by profile_apply(), which does not read a kit that is `used` already */
	const struct tree *used; /* NULL: none */
	struct known_cluster known;
};

enum { TYPED_MAX = 64, COMMAND_WORDS_MAX = 2 * TYPED_MAX + 24 };

struct options {
	const char *program;         /* "kubectl etcd-backup" or the plain name */
	const char *command;         /* "save"; NULL: none */
	const char *args[TEXTS_MAX]; /* after the command */
	size_t arg_count;
	const struct flag *incomplete; /* the last word is this flag, and its value is missing */
	/* the flags that were typed, in their order: see options_hand_on() */
	struct typed_flag {
		const struct flag *flag;
		const char *value;
	} typed[TYPED_MAX];
	size_t typed_count;
	char *const *program_args; /* browse: the program after --, and its arguments; NULL: none */

	struct print_settings print;
	struct profile_settings profile;
	struct kube_settings kube;
	struct ssh_settings ssh;
	struct store_options store;
	struct without_settings without;
	struct discover_settings discover;
	struct snapshot_keys keys; /* main() releases them */
	struct snapshot_settings snapshot;
	struct pitr_settings pitr;
	struct prune_settings prune;
	struct save_settings save;
	struct monitoring_settings monitoring;
	struct plan_settings plan;
	struct rebuild_settings rebuild;
	struct run_settings run;
	struct drill_settings drill;
	struct browse_settings browse;

	/* options_link() hands these to the settings that need them */
	uint64_t timeout_ms; /* the whole run; 0: none */
	const char *report;
	const char *dry_run;  /* "none", "client", "server"; --dry-run without a value is client */
	struct texts ignored; /* the checks of --ignore-check, each once */
	const char *at;       /* the recovery target */

	/* only the commands read the rest; a duration of 0 is not given */
	bool help, version;
	unsigned verbose;
	uint64_t older_than_ms;                /* clean */
	uint64_t max_age_ms, max_drill_age_ms; /* status */
	bool check;                            /* list */
	bool live, names, exit_code;           /* diff */
	enum choice wal;                       /* verify, copy */
	bool disable;                          /* archive */
	bool always;                           /* defrag */
	bool hashes;                           /* inspect */
	unsigned largest;                      /* inspect */
	bool install, uninstall;               /* completion */
	const char *namespace_;                /* extract, schedule */
	const char *incident;                  /* undelete */
	struct texts exclude;                  /* undelete */
	const char *with;                      /* replace: "NAME=ADDRESS" of a new machine */
	struct status_look *look;   /* repair quorum: what `recover` has just seen; or NULL */
	const char *kubeadm_config; /* repair files, repair certs */
	const char *data_dir;       /* repair files */
	bool ignores_history;       /* replace */

	struct {
		const char *since, *until, *snapshot;
		bool deleted, all, diff;
	} history;

	uint64_t every_ms; /* schedule, archive */

	struct texts skip; /* init */

	/* schedule, init */
	const char *time_of_day, *cron, *time_zone, *image, *name, *secret, *drill_cron,
		*drill_secret, *s3_role;
	bool systemd, ships_wal;
};

/*
 * Parses like kubectl: --flag value, --flag=value, --bool, --bool=false, -n x, -nx.  Flags and
 * arguments may be mixed, and -- ends the flags.  Unset flags are read from the environment, see
 * flag_variable().  Strings point into argv or the environment.  -1: USAGE.
 */
int options_parse(int argc, char *const argv[], struct options *opts, struct err *err);

/*
 * Gives the values to the command's flags for `setting` (see flag_setting()) that are still unset.
 * The strings must outlive opts.  -1: USAGE (invalid value).
 */
int options_set_default(struct options *opts, const char *setting, const struct texts *values,
			struct err *err);

/* A flag of any command for the setting s->typed.  NULL: there is none, and *s has the nearest. */
const struct flag *options_find_setting(struct suggestion *s);

/*
 * Points the settings at those that they build on, and sets what follows from the command.  *opts
 * must stay where it is afterwards.  options_parse() calls it, even if it fails.  Returns opts.
 */
struct options *options_link(struct options *opts);

/* Ignores the checks of a list such as "origin,signature".  -1: one of them is not known. */
int options_ignore_checks(struct options *opts, const char *list);

/* Whether the command that was typed takes this flag ("without"). */
bool options_takes(const struct options *opts, const char *flag);

/* For `restore`, and for a resume that begins one again with its plan->own.  As operation_run(). */
int restore_run(const struct options *opts, const struct tree *own, struct err *err);

/* For `save`.  -1 (USAGE): conflicting flags, one without the one it needs, or an invalid --tag. */
int save_options_check(const struct options *opts, struct err *err);

/*
 * For `schedule` and `init`: reads job_flags, the --keep rules and the S3 flags.  *out borrows opts
 * and the arena.  -1: USAGE.
 */
struct schedule;
int schedule_options_read(const struct options *opts, struct arena *arena, struct schedule *out,
			  struct err *err);

/*
 * Completes another command, so that it reaches the cluster and the store as this one does.
 * `words` are its name and up to 16 arguments, and end with NULL.  They get those of the typed
 * flags about access that the other command takes, and that they do not have.  out[0] is the
 * program; the list ends with NULL, and leaves room for 4 more words.  Returns its length.  Strings
 * are borrowed, or in the arena.
 */
size_t options_hand_on(const struct options *opts, const char *const words[], struct arena *arena,
		       const char *out[COMMAND_WORDS_MAX]);

/* The same as a line for a shell, in the arena.  NULL: there are no words. */
const char *options_hand_on_text(const struct options *opts, const char *const words[],
				 struct arena *arena);

/* Adds a "see --help" hint to a USAGE error that has no hint yet. */
void options_hint_help(const struct options *opts, struct err *err);

/* Whether --dry-run is "client" or "server". */
bool options_is_dry_run(const struct options *opts);

/* Each command is defined at the end of its file, NAME_command.c. */
struct command {
	const char *name;          /* one word, or two: "repair node" */
	const char *usage;         /* its arguments, "[FILE]"; NULL: it takes none */
	size_t args_min, args_max; /* --at may stand for one of args_min: the SNAPSHOT */
	bool runs_program;         /* the words after -- are a program to run */
	const char *about;         /* one line, upper case, no full stop */
	const char *details;       /* sentences */
	const char *examples;
	const struct flag *flags[16]; /* tables of flags; global_flags are always taken */
	const struct flag
		*unlisted[5];      /* those of the tables that belong to another command's help */
	const char *ignorable[12]; /* the checks that its --ignore-check takes */
	const char *old_name;      /* which only gets a hint; NULL: none */
	const char *see_also;      /* lines that say where they are described */
	/* Returns the exit status, or -1 if the status follows from err->code. */
	int (*run)(const struct options *opts, struct err *err);
};

/* All commands in help order, terminated by NULL. */
extern const struct command *const commands[];

/* The heading above this command in the help; NULL: it is not the first of its group. */
const char *command_heading(const struct command *command);

/* Returns NULL if `name` is NULL or unknown. */
const struct command *command_find(const char *name);

/* Whether the command, which may be NULL, takes that name for --ignore-check. */
bool command_can_ignore(const struct command *command, const char *check);

/*
 * `repair node` as a part of a repair whose plan was confirmed.  A member that serves already is a
 * success, and a blank host is refused.  Returns as a command does.  In replace_command.c.
 */
int replace_rejoin(const struct options *opts, struct err *err);
