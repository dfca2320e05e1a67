/*
 * options: parses the command line.  The commands themselves are defined in plugin/commands.
 */
#pragma once

#include "base/err.h"
#include "base/text.h"
#include "kube/kube_settings.h"
#include "plugin/commands/flags.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum output { OUTPUT_TABLE, OUTPUT_WIDE, OUTPUT_JSON, OUTPUT_YAML, OUTPUT_NAME };

static inline bool output_is_document(enum output output)
{
	return output == OUTPUT_JSON || output == OUTPUT_YAML;
}

/* A boolean flag whose default depends on the situation. */
enum choice { CHOICE_DEFAULT, CHOICE_TRUE, CHOICE_FALSE };

struct options {
	const char *program; /* "kubectl etcd-backup" or the plain name */
	const char *command; /* "save"; NULL: none */
	const char *args[4]; /* after the command */
	size_t arg_count;
	const struct flag *incomplete; /* the last word is this flag, and its value is missing */
	char *const *program_args; /* browse: the program after --, and its arguments; NULL: none */

	struct kube_settings kube;
	const char *nodes; /* --nodes name=address,... */
	const char *ssh_user, *ssh_key, *ssh_known_hosts, *ssh_config, *ssh_jump, *ssh_command;
	uint64_t ssh_port;
	enum output output;
	bool no_headers, quiet, yes, help, version;
	uint64_t verbose;
	uint64_t timeout_ms; /* --timeout: the whole run; 0: none */

	/* restore */
	const char *etcdutl;          /* --etcdutl FILE */
	bool force_cluster;           /* --force-cluster */
	bool force_corrupt;           /* --force-corrupt */
	bool keep_alarms;             /* --keep-alarms */
	enum choice bump_revision;    /* --bump-revision[=true|false] */
	const char *restart_kubelets; /* --restart-kubelets NAME=ADDRESS,... */
	const char *plan;             /* --plan FILE */
	struct texts without;         /* --without MEMBER,...: see without.h */
	bool assume_down;             /* --assume-down */
	bool undo;                    /* resume --undo */
	uint64_t older_than_ms;       /* clean --older-than; 0: it is not given */
	const char *report;           /* --report FILE; NULL: none */

	/* save */
	const char *to;                  /* --to URL */
	const char *member;              /* --member NAME */
	const char *database;            /* --database PATH */
	bool all_members;                /* --all-members */
	bool direct;                     /* --direct */
	const char *endpoints;           /* --endpoints URL,... */
	const char *cacert, *cert, *key; /* --cacert, --cert, --key FILE */
	uint64_t retry_ms;               /* --retry; 0: one try */
	const char *metrics_file;        /* --metrics-file FILE */
	const char *push_metrics;        /* --push-metrics URL */
	const char *cronjob;             /* --cronjob NAMESPACE/NAME */
	bool allow_degraded;             /* --allow-degraded */
	enum choice compare;             /* --compare[=true|false] */
	bool prune;                      /* --prune: with the --keep flags */
	const char *compress;            /* --compress */
	struct texts encrypt_to;         /* --encrypt-to age1... */
	const char *recipients_file;     /* --recipients-file FILE */
	bool plaintext;                  /* --plaintext */
	struct texts tags;               /* --tag */
	bool with_pki;                   /* --with-pki */

	/* schedule */
	uint64_t every_ms;                 /* --every */
	const char *at, *cron, *time_zone; /* --at HH:MM, --cron, --time-zone */
	const char *image, *name, *secret; /* --image, --name, --secret NAME */
	const char *drill, *drill_secret;  /* --drill weekly|CRON, --drill-secret NAME */
	bool apply, systemd;

	/* stores */
	const char *from;      /* --from URL */
	bool store_by_default; /* --from was not typed, so a local file takes precedence */
	const char *s3_endpoint, *s3_region, *s3_profile, *s3_ca_file, *s3_sse, *s3_kms_key_id;
	const char *s3_path_style; /* "true", "false"; NULL: true if an endpoint is set */

	bool skip_hash_check; /* --skip-hash-check */

	/* keys for decryption; save also encrypts with the passphrase */
	struct texts identities;     /* --identity FILE */
	const char *passphrase_file; /* --passphrase-file FILE, or /dev/fd/N */

	/* prune, save --prune: the counts are strings, because -1 means "all" */
	const char *keep_last, *keep_hourly, *keep_daily, *keep_weekly, *keep_monthly, *keep_yearly;
	const char *keep_within;
	struct texts keep_tags;
	const char *dry_run; /* "none", "client", "server"; --dry-run without a value is client */
	bool force;
	bool check;               /* list --check */
	bool all_clusters;        /* list --all-clusters */
	const char *cluster_name; /* --cluster NAME: of the snapshots in the store */

	bool live, names, exit_code; /* diff */
	bool hashes;                 /* inspect */
	uint64_t max_age_ms;         /* status, list: --max-age; 0: none */
	uint64_t max_drill_age_ms;   /* status, list: --max-drill-age; 0: none */

	uint64_t largest; /* inspect: --largest N, 10 by default */

	bool install, uninstall; /* completion */

	/* drill */
	bool local, no_report;
	uint64_t members;   /* --members; 0: as many as the recipe names, else 1 */
	uint64_t port_base; /* --port-base, 12379 by default */
	const char *scratch, *etcd;
	enum choice api; /* --api=false: without an API server */

	/* browse, extract */
	const char *write_kubeconfig;
	const char *node;       /* --node NAME */
	const char *namespace_; /* -n NS */
};

/*
 * Parses like kubectl: --flag value, --flag=value, --bool, --bool=false, -n x, -nx.  Flags and
 * arguments may be mixed, and -- ends the flags.  Unset flags are read from the environment, see
 * flag_variable().  Strings point into argv or the environment.  -1: USAGE.
 */
int options_parse(int argc, char *const argv[], struct options *opts, struct err *err);

/*
 * Gives `value` to the command's flags for `setting` (see flag_setting()) that are still unset.
 * `value` must outlive opts.  -1: USAGE (invalid value), CONFIG (unknown setting).
 */
int options_set_default(struct options *opts, const char *setting, const char *value,
			struct err *err);

/* Whether the command that was typed takes this flag ("without"). */
bool options_takes(const struct options *opts, const char *flag);

/* Adds a "see --help" hint to a USAGE error that has no hint yet. */
void options_hint_help(const struct options *opts, struct err *err);

/* Whether --dry-run is "client" or "server". */
bool options_is_dry_run(const struct options *opts);

/* Each command is defined at the end of its file in plugin/commands. */
struct command {
	const char *name;
	const char *usage; /* its arguments, "[FILE]"; NULL: it takes none */
	size_t args_min, args_max;
	bool runs_program;   /* the words after -- are a program to run */
	const char *about;   /* one line, upper case, no full stop */
	const char *details; /* sentences */
	const char *examples;
	const struct flag *flags[12]; /* tables of flags; global_flags are always taken */
	/* Returns the exit status, or -1 if the status follows from err->code. */
	int (*run)(const struct options *opts, struct err *err);
};

/* All commands in help order, terminated by NULL. */
extern const struct command *const commands[];

/* The heading above this command in the help; NULL: it is not the first of its group. */
const char *command_heading(const struct command *command);

/* Returns NULL if `name` is NULL or unknown. */
const struct command *command_find(const char *name);
