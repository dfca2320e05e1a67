/* plan_checks: the checks of the whole cluster before a restore.  Part of plan.h. */
#include "plugin/restore/plan.h"

#include "cluster/cluster_uid.h"
#include "cluster/etcd_versions.h"
#include "cluster/fingerprints.h"
#include "cluster/member_state.h"
#include "cluster/signer_check.h"
#include "plugin/restore/plan_document.h"
#include "plugin/restore/restart_kubelets.h"
#include "plugin/restore/with_files.h"
#include "service/disks.h"

static bool all_nodes_were_read(const struct discovery *discovery)
{
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (discovery->hosts[i].read_error.code)
			return false;
	return true;
}

/* A node that was not read may have any of the listed members, unless the API knows which. */
static bool unread_node_has_any_member(const struct discovery *discovery)
{
	for (size_t i = 0; i < discovery->cluster.count; i++)
		if (discovery->hosts[i].read_error.code && !discovery->cluster.members[i].peer_url)
			return true;
	return false;
}

static void check_signature(const struct plan_settings *settings, const struct plan *plan,
			    const struct discovery *discovery, struct preflight *p)
{
	const char *doubt = signer_doubt(&plan->snapshot, discovery);
	struct err err = ERR_INIT;

	if (!signer_check(settings->snapshot, &plan->snapshot, discovery, &err) && doubt)
		preflight_skip(p, "signature", doubt);
	else
		preflight_add(p, "signature", &err);
}

/* Each member has a name and URLs of its own, and none is missing but for those of --without. */
static void check_members(const struct plan_settings *settings, struct plan *plan,
			  struct discovery *discovery, struct preflight *p)
{
	const struct metadata *metadata = plan_metadata(plan);
	const bool listed = discover_has_member_list(discovery);
	struct err err = ERR_INIT;

	/* a member without a name is an error of its own, not one that is missing */
	if (!plan_members_read(plan, discovery, &err)) {
		if (!all_nodes_were_read(discovery) &&
		    (!listed || unread_node_has_any_member(discovery))) {
			preflight_skip(p, "members", "not every node was read");
			return;
		}
		if (!missing_members_check(settings->without, discovery, metadata, &plan->left_out,
					   &err) &&
		    !missing_members_named(settings->without, discovery, metadata, &plan->left_out,
					   &err) &&
		    all_nodes_were_read(discovery))
			plan_members(plan, discovery, &err);
	}
	if (!err.code && !listed && !metadata)
		preflight_skip(p, "members",
			       "no member sent the member list, and there is no metadata");
	else
		preflight_add(p, "members", &err);
}

/* Whether the snapshot is of this cluster: by its metadata, or else by its objects. */
static void check_origin(const struct plan_settings *settings, const struct plan *plan,
			 struct discovery *discovery, struct preflight *p)
{
	const struct metadata *metadata = plan_metadata(plan);
	const struct cluster *now = &discovery->cluster;
	struct err err = ERR_INIT;

	if (!metadata && !plan->after.carried.cluster_ca[0] && !plan->after.carried.nodes.count) {
		preflight_skip(p, "origin", "nothing shows which cluster the snapshot is from");
	} else if (!metadata || !metadata->cluster.ca_fingerprint) {
		plan_check_objects(settings, &plan->after.carried, now,
				   pki_fingerprints_cluster_ca(discovery),
				   cluster_uid(discovery, false), &err);
		preflight_add(p, "origin", &err);
	} else if (!now->ca_fingerprint) {
		preflight_skip(p, "origin", "the etcd CA of no node was read");
	} else {
		/* clusters whose etcd is external may share its CA */
		const char *ca =
			cluster_is_external(now) ? pki_fingerprints_cluster_ca(discovery) : NULL;
		if (!plan_check_metadata(settings, metadata, now, &err) && ca &&
		    plan->after.carried.cluster_ca[0])
			plan_check_objects(settings, &plan->after.carried, now, ca, NULL, &err);
		preflight_add(p, "origin", &err);
	}
}

/*
 * Whether each member's etcd reads the snapshot's storage version; one that comes with
 * --upload-etcd does.
 */
static void check_storage(const struct plan_settings *settings, struct discovery *discovery,
			  const char *version, struct preflight *p)
{
	struct err err = ERR_INIT;
	bool known = false;

	for (size_t i = 0; i < discovery->cluster.count; i++)
		known |= discovery->cluster.members[i].version != NULL;
	if (!known) {
		preflight_skip(p, "storage", "no member's version is known");
		return;
	}
	if (!settings->etcd)
		etcd_versions_check_storage(discovery, version, &err);
	preflight_add(p, "storage", &err);
}

void preflight_found(const struct plan_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct preflight *out)
{
	const struct metadata *metadata = plan_metadata(plan);
	const uint64_t now = discover_newest_revision(discovery);

	if (metadata &&
	    (now < plan->snapshot.file.info.revision || cluster_is_emptied(discovery)) &&
	    text_same(metadata->cluster.ca_fingerprint, discovery->cluster.ca_fingerprint))
		discover_distrust_lists(discovery, &plan->snapshot.metadata.cluster);
	*out = (struct preflight){ .arena = plan->arena };
	run_name_new_in(&plan->ctx, settings->part_of);
	preflight_hosts(out, discovery);
	check_signature(settings, plan, discovery, out); /* before all that believes the metadata */
	check_members(settings, plan, discovery, out);
	check_origin(settings, plan, discovery, out);
	check_storage(settings, discovery, plan->snapshot.file.info.storage_version, out);
	plan_use_snapshot(settings, plan, discovery);
}

int preflight_cluster(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, struct preflight *out, struct err *err)
{
	*out = (struct preflight){ .arena = plan->arena };
	if (plan_find_cluster(settings->discover, plan_metadata(plan), discovery, err) ||
	    (settings->with_files &&
	     with_files_use(settings->snapshot, &plan->snapshot, plan, discovery, err)))
		return -1;
	preflight_found(settings, plan, discovery, out);
	return 0;
}

/* Whether the nodes found are one cluster already: a restore would make them one. */
static void check_unlisted_members(const struct plan_settings *settings,
				   const struct discovery *discovery, struct preflight *p)
{
	struct err err = ERR_INIT;

	if (!discovery->listed_count) {
		preflight_skip(p, "unlisted-members", "no member sent the member list");
		return;
	}
	if (discovery->unlisted_member && !settings->ignores_unlisted_members) {
		err_set(&err, ERR_UNSAFE, "%s; a restore would add it to the cluster",
			discovery->unlisted_member);
		err_hint(&err, "leave its node out of --nodes; or, to make it a member again: "
			       "--ignore-check unlisted-members");
	}
	preflight_add(p, "unlisted-members", &err);
}

struct saved_mounts {
	const struct discovery *view;
	const struct cluster *saved;
};

static int compare_mounts(struct node *node, void *arg, struct err *err)
{
	enum { ASK_MS = 30 * 1000 };
	const struct saved_mounts *of = arg;
	const struct host *host = &of->view->hosts[node->index];
	struct fault fault;

	if (!host->read || member_serves(host))
		return 0;
	if (disks_compare(node, &of->view->cluster.members[node->index], of->saved, host->arena,
			  deadline_in(ASK_MS), &fault, err))
		return -1;
	return disks_refuse(&fault, err);
}

/* The playbook checks the mounts of fstab, for which it has the better hint. */
static void check_saved_mounts(const struct metadata *metadata, const struct discovery *view,
			       struct preflight *p)
{
	struct err err = ERR_INIT;

	if (metadata && !p->first.code &&
	    fleet_run(view->fleet, compare_mounts,
		      &(struct saved_mounts){ view, &metadata->cluster }, NULL, &err))
		preflight_add(p, "mounts", &err);
}

int preflight_restore(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, const struct playbook *book,
		      struct preflight *out, struct err *err)
{
	if (preflight_cluster(settings, plan, discovery, out, err))
		return -1;
	plan_bump_past_old_data(plan, discovery);
	if (plan->snapshot.recovery) {
		plan->ctx.catch_up_after = plan->snapshot.recovery->goes_on_after;
		plan->ctx.catch_up_timeline = plan->snapshot.recovery->members_timeline;
	}
	check_unlisted_members(settings, discovery, out);
	if (all_nodes_were_read(discovery)) {
		plan_check_data(settings, plan, discovery, NULL, out);
		going_back_check(settings, plan, discovery, out);
	}
	preflight_add(out, "alarms", &ERR_INIT); /* plan_open() has refused what it must */
	if (settings->with_files && all_nodes_were_read(discovery)) {
		struct err images = ERR_INIT;
		with_files_check(plan, discovery, &images);
		preflight_add(out, "images", &images);
	}
	if (settings->restart_kubelets) {
		struct err kubelets = ERR_INIT;
		restart_kubelets_check(settings->restart_kubelets, discovery, &kubelets);
		preflight_add(out, "kubelets", &kubelets);
	}
	if (settings->file && !all_nodes_were_read(discovery)) {
		preflight_skip(out, "plan", "not every node was read");
	} else if (settings->file) {
		struct err differs = ERR_INIT;
		plan_compare(plan, settings->file, &differs);
		preflight_add(out, "plan", &differs);
	}
	preflight_nodes(&plan->ctx, discovery, book, out);
	check_saved_mounts(plan_metadata(plan), discovery, out);
	return 0;
}
