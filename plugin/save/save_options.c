#include "plugin/cli/options.h"

#include <string.h>

/* An invalid tag must be rejected before the snapshot is taken. */
static int check_tags(const struct texts *tags, struct err *err)
{
	for (size_t i = 0; i < tags->count; i++) {
		const char *error = metadata_tag_error(tags->items[i], strlen(tags->items[i]));
		if (strchr(tags->items[i], ',')) {
			err_set(err, ERR_USAGE, "--tag \"%.40s\" has a comma", tags->items[i]);
			return err_hint(err, "use a flag for each tag: --tag a --tag b");
		}
		if (!error)
			continue;
		err_set(err, ERR_USAGE, "--tag \"%.40s\" %s", tags->items[i], error);
		return err_hint(err, "a tag must be one short line of UTF-8");
	}
	return 0;
}

static int check_all_members(const struct options *opts, struct err *err)
{
	if (opts->arg_count) {
		err_set(err, ERR_USAGE,
			"--all-members takes several snapshots, but FILE can hold only one");
		return err_hint(err, "use --to URL: each snapshot is named after its member there");
	}
	if (opts->discover.member) {
		err_set(err, ERR_USAGE, "--all-members cannot be combined with --member");
		return err_hint(err, "remove one of the two flags");
	}
	return 0;
}

static bool has_rules(const struct prune_settings *keep)
{
	return keep->last || keep->hourly || keep->daily || keep->weekly || keep->monthly ||
	       keep->yearly || keep->within || keep->wal || keep->tags.count;
}

static int check_prune(const struct options *opts, struct err *err)
{
	if (!opts->save.prune) {
		err_set(err, ERR_USAGE, "%s needs --prune",
			opts->prune.force ? "--force" : "a --keep rule");
		return err_hint(err, "add --prune, or remove the flag");
	}
	if (!opts->store.to) {
		err_set(err, ERR_USAGE, "--prune needs --to URL");
		return err_hint(err, "only a store has older snapshots to prune");
	}
	return prune_check(&opts->prune, err) ? err_in(err, "--prune") : 0;
}

/* `--compare false` would write a snapshot to the file "false". */
static int check_choice(const struct options *opts, const char *flag, enum choice value,
			struct err *err)
{
	const char *file = opts->arg_count ? opts->args[0] : "";

	if (value != CHOICE_TRUE || (strcmp(file, "false") != 0 && strcmp(file, "true") != 0))
		return 0;
	err_set(err, ERR_USAGE, "%s %s: \"%s\" would be taken as the file name", flag, file, file);
	return err_hint(err, "use %s=%s; to save to a file of that name, use ./%s", flag, file,
			file);
}

static int check_recovery_point(const struct options *opts, struct err *err)
{
	if (!opts->at && opts->store.from && !opts->store.by_default) {
		err_set(err, ERR_USAGE, "--from needs --at");
		return err_hint(err, "did you mean --to %s?", opts->store.from);
	}
	if (opts->at &&
	    (!opts->arg_count || opts->discover.member || opts->save.all_members ||
	     opts->save.with_pki == CHOICE_TRUE || opts->save.retry_ms || opts->monitoring.cronjob))
		return err_set(err, ERR_USAGE,
			       "--at writes one FILE, and cannot be combined with --to, --member, "
			       "--all-members, --with-pki, --retry or --cronjob");
	return 0;
}

int save_options_check(const struct options *opts, struct err *err)
{
	if (!opts->discover.direct && (opts->discover.endpoints || opts->discover.cacert ||
				       opts->discover.cert || opts->discover.key)) {
		err_set(err, ERR_USAGE, "--endpoints, --cacert, --cert and --key need --direct");
		return err_hint(err, "add --direct to connect to etcd without SSH");
	}
	if (save_cronjob_check(opts->monitoring.cronjob, err) ||
	    check_choice(opts, "--compare", opts->save.compare, err) ||
	    check_choice(opts, "--with-pki", opts->save.with_pki, err) ||
	    check_recovery_point(opts, err))
		return -1;
	if (opts->save.all_members && check_all_members(opts, err))
		return -1;
	if (opts->save.database &&
	    (!opts->discover.member || opts->save.database[0] != '/' || opts->discover.direct)) {
		err_set(err, ERR_USAGE, "--database needs an absolute path, --member, and SSH");
		return err_hint(
			err,
			"save FILE --member NODE --database /path/on/that/node/member/snap/db");
	}
	if (check_tags(&opts->save.tags, err))
		return -1;
	if (opts->save.prune || opts->prune.force || has_rules(&opts->prune))
		return check_prune(opts, err);
	return 0;
}
