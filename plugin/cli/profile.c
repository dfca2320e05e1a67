/* profile: chooses the profile, and gives its settings to the options. */
#include "base/certificate.h"
#include "base/file.h"
#include "base/suggest.h"
#include "kube/kubeconfig.h"
#include "plugin/cli/output.h"
#include "plugin/cli/profile_parts.h"
#include "store/s3/aws_service.h"

#include <stdlib.h>

struct profile_context profile_context(const struct kube_settings *settings, struct arena *arena)
{
	scoped(kubeconfig) struct kubeconfig config = { .arena = NULL };
	char ca[FINGERPRINTS_SIZE];

	if (kubeconfig_load(settings, &config, NO_ERR))
		return (struct profile_context){ .name = settings->context };
	const bool has_ca = !certificate_fingerprints(buf_str(&config.ca), config.ca.len, ca);
	return (struct profile_context){ arena_strdup(arena, config.context),
					 has_ca ? arena_strdup(arena, ca) : NULL };
}

static const char *context_of(const struct tree *profile)
{
	return tree_get(profile, "context") ? tree_string(profile, "context") : profile->key;
}

/* Behind a proxy such as Rancher, a kubeconfig has another CA than the cluster: context-ca. */
static bool is_other_cluster(const struct tree *profile, const struct profile_context *context)
{
	const char *own = tree_string(profile, "cluster-ca");
	const char *proxy = tree_string(profile, "context-ca");

	return own && context->ca && !certificate_fingerprints_share(own, context->ca) &&
	       !(proxy && certificate_fingerprints_share(proxy, context->ca));
}

/*
 * kubeadm gives the context of every cluster the same name, so the CA decides among several.  If
 * none fits, one is returned nevertheless, to be refused.
 */
static const struct tree *find_by_context(const struct tree *file,
					  const struct profile_context *context)
{
	const struct tree *other = NULL;

	for (const struct tree *at = tree_first(file, "profiles"); at && context->name;
	     at = at->next) {
		if (!text_same(context_of(at), context->name))
			continue;
		if (!is_other_cluster(at, context))
			return at;
		other = at;
	}
	return other;
}

/* Naming a profile names its context, too, if the kubeconfig has that. */
static void use_context(struct kube_settings *kube, const char *context, struct arena *arena)
{
	const struct tree *all = kube->context ? NULL : kubeconfig_contexts(kube, arena, NO_ERR);

	if (tree_find(all, NULL, context))
		kube->context = context;
}

static int no_such_profile(const struct tree *file, const char *path, const char *name,
			   struct arena *arena, struct err *err)
{
	const char *all = NULL;

	for (const struct tree *at = tree_first(file, "profiles"); at; at = at->next)
		all = arena_join_list(arena, all, ", ", at->key);
	err_set(err, ERR_CONFIG, "%s has no profile \"%s\"", path, name);
	return all ? err_hint(err, "its profiles are: %s", all)
		   : err_hint(err, "on another machine than that of `init`, use the recovery "
				   "kit: --kit FILE");
}

/* *out is NULL if the file has no profile for the context. */
static int choose_from_file(struct options *opts, const char *path, struct arena *arena,
			    const struct tree **out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(PROFILES_MAX);
	const struct tree *file = profiles_read(path, arena, &text, err);
	const char *name = opts->profile.name;

	if (!file)
		return -1;
	if (name) {
		*out = tree_at(file, "profiles", name, NULL);
		if (!*out && !opts->profile.is_written)
			return no_such_profile(file, path, name, arena, err);
	} else if (tree_first(file, "profiles")) {
		const struct profile_context context = profile_context(&opts->kube, arena);
		*out = find_by_context(file, &context);
	}
	if (!*out)
		return 0;
	if (profile_check(*out, path, err))
		return -1;
	if (name)
		use_context(&opts->kube, context_of(*out), arena);
	return 0;
}

static int check_context(const struct options *opts, const struct tree *profile, bool is_kit,
			 struct arena *arena, struct err *err)
{
	/* who names a profile and reads only its store needs no kubeconfig that fits */
	if ((is_kit || opts->profile.name) && !options_takes(opts, "nodes"))
		return 0;
	const struct profile_context context = profile_context(&opts->kube, arena);

	if (!is_other_cluster(profile, &context))
		return 0;
	err_set(err, ERR_UNSAFE,
		"%s is of another cluster than the context \"%s\": its CA is %.16s..., but the "
		"kubeconfig has %.16s...",
		opts->profile.known.source, context.name, tree_string(profile, "cluster-ca"),
		context.ca);
	if (is_kit)
		return err_hint(err, "check --kit and --context.  If no kubeconfig of the kit's "
				     "cluster is left: --kubeconfig /dev/null");
	return err_hint(err,
			"check --context and --profile.  To go without a profile: --profile none.  "
			"To give this cluster its own: kubectl etcd-backup init STORE --profile "
			"NEW-NAME.  If it only got a new CA: kubectl etcd-backup help profile");
}

/* The value that AWS's own variables give to the setting; NULL: none. */
static const char *aws_value(const char *setting)
{
	static const char *const variables[][2] = {
		{ "s3-endpoint", "AWS_ENDPOINT_URL_S3" },
		{ "s3-endpoint", "AWS_ENDPOINT_URL" },
		{ "s3-region", "AWS_REGION" },
		{ "s3-region", "AWS_DEFAULT_REGION" },
		{ "s3-profile", "AWS_DEFAULT_PROFILE" },
		{ "s3-profile", "AWS_PROFILE" },
		{ "s3-ca-file", "AWS_CA_BUNDLE" },
	};

	for (size_t i = 0; i < LENGTH(variables); i++)
		if (text_same(variables[i][0], setting) && aws_variable(variables[i][1]))
			return aws_variable(variables[i][1]);
	return NULL;
}

/* As a flag, s3-profile would win over these. */
static bool has_aws_keys(void)
{
	return aws_variable("AWS_ACCESS_KEY_ID") || aws_has_web_identity();
}

/* What a profile is to remember of AWS's variables. */
static void use_aws_values(struct store_s3_settings *s3)
{
	s3->endpoint = s3->endpoint ? s3->endpoint : aws_value("s3-endpoint");
	s3->region = s3->region ? s3->region : aws_value("s3-region");
	s3->ca_file = s3->ca_file ? s3->ca_file : aws_value("s3-ca-file");
	if (!s3->profile && !has_aws_keys())
		s3->profile = aws_value("s3-profile");
}

/*
 * Lists the settings that do not apply to this command line, as " a b ".  An encryption that was
 * chosen there replaces the profile's as a whole, and `save` could not verify it with the profile's
 * key.
 */
static const char *overridden_settings(const struct options *opts, struct arena *arena)
{
	const bool only_writes = opts->profile.only_encrypts;
	const bool has_encryption = opts->save.encrypt_to.count || opts->save.recipients_file ||
				    opts->save.plaintext ||
				    (only_writes && opts->keys.passphrase_file);

	return arena_printf(
		arena, " %s%s%s%s%s", has_encryption ? "encrypt-to recipients-file " : "",
		only_writes && (has_encryption || opts->arg_count) ? "identity passphrase-file "
								   : "",
		has_aws_keys() ? "s3-profile " : "",
		opts->profile.runs_elsewhere ? "s3-profile s3-ca-file " : "",
		opts->systemd ? "s3-role " : "");
}

/* A path may begin with ~/, or be relative to the file that names it. */
static const char *resolve_path(const char *value, const char *file, struct arena *arena)
{
	const char *slash = strrchr(file, '/'), *home = getenv("HOME");

	if (strncmp(value, "~/", 2) == 0 && home)
		return arena_printf(arena, "%s%s", home, value + 1);
	if (*value == '/' || !slash)
		return value;
	return arena_printf(arena, "%.*s/%s", (int)(slash - file), file, value);
}

/*
 * A kit names files of the machine that has written it, and the defaults may do without them.  The
 * key of a profile may be only in the safe, and most commands do without it.
 */
static bool skips_file(const struct options *opts, const char *setting, const char *path,
		       bool is_kit)
{
	const bool is_optional =
		is_kit ? !text_same(setting, "store")
		       : text_same(setting, "identity") && !opts->profile.is_written;

	if (!is_optional || !file_is_missing(path))
		return false;
	if (!is_kit && options_takes(opts, "identity") && !opts->profile.only_encrypts &&
	    !opts->keys.identity_files.count)
		print_warning("the profile's key %s is missing.  To read encrypted backups, add "
			      "the recovery kit: --kit FILE",
			      path);
	log_at(1, "%s: %s is missing, and is not used", setting, path);
	return true;
}

static int apply_settings(struct options *opts, const struct tree *profile, const char *path,
			  bool is_kit, const char *overridden, struct arena *arena, struct err *err)
{
	for (const struct tree *at = profile->first; at; at = at->next) {
		if (!options_find_setting(&(struct suggestion){ .typed = at->key }) ||
		    text_among(at->key, overridden))
			continue;
		const struct texts written = profile_values(at);
		struct texts values = { .count = 0 };
		for (size_t i = 0; i < written.count; i++) {
			const char *value = written.items[i];
			const bool is_path = profile_is_path(at->key, value);
			if (aws_value(at->key))
				value = aws_value(at->key);
			else if (is_path)
				value = resolve_path(value, path, arena);
			if (!is_path || !skips_file(opts, at->key, value, is_kit))
				values.items[values.count++] = value;
		}
		if (options_set_default(opts, at->key, &values, err)) {
			err->code = ERR_CONFIG;
			return err_in(err, "%s:%zu", path, at->line + 1);
		}
	}
	opts->store.s3.ca = tree_string(profile, "s3-ca");
	return 0;
}

static void apply_nodes(struct options *opts, const struct tree *profile, struct arena *arena)
{
	const struct cluster *nodes = opts->profile.known.nodes;
	struct ssh_host_key *key = arena_alloc(arena, (CLUSTER_MEMBERS_MAX + 1) * sizeof(*key));

	opts->ssh.host_keys = key;
	for (const struct tree *at = tree_first(profile, "nodes"); at; at = at->next)
		if (tree_get(at, "host-key"))
			*key++ = (struct ssh_host_key){ tree_string(at, "address"),
							tree_string(at, "host-key") };
	if (opts->ssh.hosts_are_new && !opts->rebuild.is_rehearsal && !opts->discover.nodes &&
	    nodes)
		opts->discover.nodes = cluster_hosts_text(nodes, 0, arena);
}

static bool reads_kit(const struct options *opts)
{
	return opts->profile.kit && !opts->profile.is_written;
}

static int apply_profile(struct options *opts, struct arena *arena, struct err *err)
{
	scoped(age_identities) struct age_identities unused = { .count = 0 };
	struct profile_settings *chosen = &opts->profile;
	const bool is_kit = reads_kit(opts);
	const char *path = is_kit ? chosen->kit : profile_path(arena);
	const char *overridden = overridden_settings(opts, arena);
	const struct tree *profile = NULL;

	if (is_kit && chosen->name)
		return err_set(err, ERR_USAGE, "--kit cannot be combined with --profile");
	if (is_kit && !(profile = chosen->used))
		profile = kit_read(
			path, arena,
			text_among("identity", overridden) ? &unused : &opts->keys.identities, err);
	if (is_kit ? !profile : choose_from_file(opts, path, arena, &profile, err))
		return -1;
	if (!profile)
		return 0;
	chosen->used = profile;
	chosen->known = profile_known(profile, arena);
	chosen->known.source =
		is_kit ? arena_printf(arena, "the kit %s", path)
		       : arena_printf(arena, "profile \"%s\" of %s", profile->key, path);
	if (!is_kit && !chosen->is_written && !options_is_dry_run(opts)) {
		chosen->known.found = profile_update_nodes;
		chosen->known.profile = profile->key;
	}
	if (check_context(opts, profile, is_kit, arena, err) ||
	    apply_settings(opts, profile, path, is_kit, overridden, arena, err))
		return -1;
	apply_nodes(opts, profile, arena);
	return 0;
}

int profile_apply(struct options *opts, struct arena *arena, struct err *err)
{
	const bool has_plan = options_takes(opts, "yes") || options_takes(opts, "dry-run");

	if (options_takes(opts, "profile") &&
	    (reads_kit(opts) || !text_same(opts->profile.name, "none")) &&
	    apply_profile(opts, arena, err))
		return -1;
	if (opts->profile.is_written)
		use_aws_values(&opts->store.s3);
	if (opts->profile.used && !opts->profile.is_announced)
		log_at(has_plan && !opts->print.quiet ? LOG_NOTICE : 1, "Using %s.",
		       opts->profile.known.source);
	options_link(opts);
	return 0;
}
