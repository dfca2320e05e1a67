/* plan_data: whether the API servers that will start can read the data.  Part of plan.h. */
#include "plugin/restore/plan.h"

#include "base/yaml.h"

enum { READ_MS = 30 * 1000 };

static bool needs_keys(const struct data_needs *needs)
{
	return data_needs_check_keys(needs, &(struct data_server){ .host = NULL }, 1).need;
}

/* The text has the keys, so a parser's error is not shown: it may quote them. */
static int read_encryption(const struct discovery *d, size_t host, const char *saved,
			   struct arena *secret, const struct tree **out, struct err *err)
{
	const char *path = d->hosts[host].api.encryption_config;
	scoped(buf) struct buf text = BUF_SECRET(MANIFEST_MAX);

	if (!saved && path &&
	    node_read(fleet_node(d->fleet, host), path, deadline_in(READ_MS), &text, err))
		return err_in(err, "%s", d->hosts[host].node.name);
	saved = saved ? saved : buf_str(&text);
	*out = yaml_parse(secret, saved, strlen(saved), MANIFEST_MAX, NO_ERR);
	if (tree_get(*out, "resources"))
		return 0;
	return err_set(err, ERR_CONFIG,
		       "%s: cannot read the API server's --encryption-provider-config",
		       d->hosts[host].node.name);
}

static void add_result(struct preflight *checks, struct data_misfit misfit, bool is_version)
{
	const char *check = is_version ? "version" : "encryption";
	const unsigned long long since = misfit.need ? misfit.need->since : 0;
	struct err err = ERR_INIT;

	if (misfit.need && is_version)
		err_set(&err, ERR_UNSAFE,
			"%s would run Kubernetes %s, but the data is of %s since revision %llu",
			misfit.server->host, misfit.server->version, misfit.need->name, since);
	else if (misfit.need)
		err_set(&err, ERR_UNSAFE,
			"%s would lack the encryption key %s, which the data needs since revision "
			"%llu",
			misfit.server->host, misfit.need->name, since);
	err_hint(&err,
		 "the last point that can fit is --at %llu, with a snapshot from before it.  To "
		 "keep the later data, put %s first: on the nodes, or for rebuild in a copy of the "
		 "files, given as --pki DIR.  To go on as it is: --ignore-check %s",
		 since - 1,
		 is_version ? "the newer images into the manifests"
			    : "that key into the encryption configuration",
		 check);
	preflight_add(checks, check, &err);
}

void plan_check_data(const struct plan_settings *settings, const struct plan *plan,
		     const struct discovery *d, const char *encryption, struct preflight *checks)
{
	struct data_needs needs = plan->after.hazards.needs;
	struct data_server servers[CLUSTER_MEMBERS_MAX];
	struct data_misfit version = { NULL, NULL }, key = { NULL, NULL };
	struct arena *secret = arena_new();
	size_t count = 0;
	struct err unread = ERR_INIT;
	int failed = 0;

	if (plan->snapshot.recovery)
		data_needs_backdate(&needs, &plan->snapshot.recovery->found.needs);
	const bool keys = !settings->ignores_encryption && needs_keys(&needs);
	for (size_t i = 0; i < cluster_host_count(&d->cluster) && !failed; i++) {
		if (!d->hosts[i].has_api)
			continue;
		servers[count] = (struct data_server){ d->hosts[i].node.name,
						       d->hosts[i].api.version, NULL };
		if (keys && d->hosts[i].api.encrypts)
			failed = read_encryption(d, i, encryption, secret,
						 &servers[count].encryption, &unread);
		count++;
	}
	if (!failed && !settings->ignores_version)
		version = data_needs_check_version(&needs, servers, count);
	if (!failed && keys)
		key = data_needs_check_keys(&needs, servers, count);
	arena_wipe(secret);
	if (failed) {
		err_hint(&unread, "to go on without comparing the keys: --ignore-check encryption");
		preflight_add(checks, "encryption", &unread);
		return;
	}
	/* The first failure becomes the error, so it must be the one with the earlier revision. */
	const bool key_first = key.need && version.need && key.need->since < version.need->since;
	add_result(checks, key_first ? key : version, !key_first);
	add_result(checks, key_first ? version : key, key_first);
}
