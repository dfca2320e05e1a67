#include "plugin/restore/plan.h"

#include "cluster/database_files.h"
#include "cluster/etcd_versions.h"
#include "cluster/fingerprints.h"
#include "cluster/live_snapshot.h"
#include "cluster/member_state.h"
#include "cluster/signer_check.h"
#include "kube/kube_api.h"
#include "pitr/kept_data.h"
#include "plugin/cli/open_at.h"
#include "plugin/restore/with_files.h"
#include "steps/catch_up.h"
#include "steps/run_state.h"
#include "store/verify.h"

enum { FRONT_SLICE_MS = 3000, ASK_MS = 10 * 1000, OLD_DATA_MS = 60 * 1000, BUMPS_MAX = 16 };
enum { REPLAY_MS = 6 * 3600 * 1000 };

void plan_begin(struct plan *plan)
{
	*plan = (struct plan){ .arena = arena_new(), .snapshot.file.fd = -1 };
}

void plan_keep(struct plan *plan, const char *key, const struct tree *value)
{
	struct tree *own = tree_without(plan->arena, plan->own, "");

	tree_set_shared(plan->arena, own, key, value);
	plan->own = own;
}

void plan_release(struct plan *plan)
{
	if (!plan->arena)
		return;
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		catch_up_release(&plan->nodes[i]);
	going_back_release(&plan->back);
	kube_free(plan->front);
	snapshot_release(&plan->snapshot);
	arena_free(plan->arena);
	plan->arena = NULL;
}

/* Hashes the file while it is read.  A wrong hash explains any read error, so it comes first. */
static int read_snapshot(const struct plan_settings *settings, struct plan *plan, struct err *err)
{
	struct snapshot_hashing hashing;
	struct err unreadable = ERR_INIT;

	snapshot_hash_begin(&hashing, &plan->snapshot);
	int failed = after_restore_read(settings, plan, &unreadable);
	if (snapshot_hash_end(&hashing, err))
		return -1;
	if (failed)
		*err = unreadable;
	return failed ? -1 : after_restore_check(settings, plan, err);
}

struct opening {
	const struct plan_settings *settings;
	struct plan *plan;
	struct discovery *discovery;
};

/* A newer etcd would leave a database that the old one cannot read. */
static int replay_with_old_etcd(void *arg, const struct snapshot *base, struct pitr_hosts *hosts,
				struct err *err)
{
	const struct opening *o = arg;

	(void)hosts;
	return with_files_use(o->settings->snapshot, base, o->plan, o->discovery, err);
}

int plan_open(const struct plan_settings *settings, const char *name, struct plan *plan,
	      struct discovery *discovery, struct err *err)
{
	struct opening opening = { settings, plan, discovery };
	struct pitr_settings pitr = *settings->pitr;

	if (settings->with_files && discovery) {
		pitr.find_hosts = replay_with_old_etcd;
		pitr.find_hosts_arg = &opening;
	}
	plan_begin(plan);
	if ((pitr.at ? snapshot_open_at(&pitr, name, discovery, &plan->snapshot, err)
		     : snapshot_open_unhashed(settings->snapshot, name, &plan->snapshot, err)) ||
	    verify_pages(&plan->snapshot, err) || read_snapshot(settings, plan, err)) {
		plan_release(plan);
		return -1;
	}
	plan->ctx.snapshot_path = plan->snapshot.path;
	return 0;
}

int plan_open_kept(const struct plan_settings *settings, struct plan *plan,
		   struct discovery *discovery, struct err *err)
{
	const struct apiserver *api = &discovery->hosts[play_first(&plan->ctx, ROLE_APISERVER)].api;
	const char *run = plan->ctx.target_run, *version_now = api->version;
	const struct scratch_settings scratch = { .etcd = settings->pitr->etcd,
						  .etcdutl = settings->etcdutl,
						  .deadline = deadline_in(REPLAY_MS) };

	if (plan_check_old_data(plan, run, discovery->fleet, err) ||
	    with_files_assume_kept(run, discovery, err))
		return -1;
	plan->back.changes_version = !text_same(version_now, api->version);
	if (kept_data_snapshot(discovery, run, &scratch, &plan->snapshot, err) ||
	    plan_open_made(settings, plan, err))
		return err->code != ERR_CORRUPT
			       ? -1
			       : err_hint(err, "restore to a point before that run instead: "
					       "kubectl etcd-backup restore --at TIME");
	return 0;
}

int plan_open_made(const struct plan_settings *settings, struct plan *plan, struct err *err)
{
	plan->ctx.snapshot_path = plan->snapshot.path;
	return plan_read_keys(plan, err) ? -1 : read_snapshot(settings, plan, err);
}

int plan_read_keys(struct plan *plan, struct err *err)
{
	scoped(live_database) struct live_database data = LIVE_DATABASE_INIT;

	if (!live_database_read(&plan->snapshot.file, &data, err) &&
	    !etcd_db_restored_hash(&data.db, &plan->ctx.snapshot_hash, err) &&
	    !kube_hazards_read(&data.db, plan->arena, &plan->after.hazards, err))
		return 0;
	err_in(err, "%s", plan->snapshot.shown);
	return snapshot_hint_damaged(err);
}

uint64_t plan_count_changes(uint64_t earlier, uint64_t now, const struct earlier_bump bumps[],
			    size_t count)
{
	uint64_t changes = 0;

	for (size_t i = 0; i < count; i++) {
		const uint64_t bumped = bumps[i].revision + bumps[i].by;
		if (bumped <= earlier || bumped > now) /* before the snapshot, or rolled back */
			continue;
		changes += now - bumped;
		now = bumps[i].revision;
	}
	return changes + (now > earlier ? now - earlier : 0);
}

struct earlier_bumps {
	struct earlier_bump list[BUMPS_MAX]; /* newest first */
	size_t count;
};

static int read_bumps(struct node *node, void *arg, struct err *err)
{
	struct earlier_bumps *bumps = arg;
	scoped(arena) struct arena *arena = arena_new();
	char runs[BUMPS_MAX][RUN_ID_SIZE];
	size_t count, older;
	uint64_t deadline = deadline_in(ASK_MS);

	if (run_state_list_runs(node, deadline, runs, BUMPS_MAX, &count, &older, err))
		return -1;
	while (count--) {
		struct run_state run;
		if (run_state_read(node, runs[count], arena, deadline, &run, err))
			return -1;
		if (run.found && run.committed && run.ctx.bump_revision)
			bumps->list[bumps->count++] =
				(struct earlier_bump){ run.ctx.snapshot_revision,
						       run.ctx.bump_revision };
	}
	return 0;
}

/* A replaced node has no record of older restores, so use the node with the most records. */
void plan_count_lost_changes(struct plan *plan, const struct discovery *discovery, uint64_t now)
{
	const uint64_t earlier = plan->ctx.snapshot_revision;
	struct earlier_bumps bumps = { .count = 0 };

	for (size_t i = 0; i < discovery->cluster.count && now > earlier + BUMP_MARGIN; i++) {
		struct earlier_bumps own = { .count = 0 };
		if (discovery->hosts[i].reached &&
		    !fleet_run_on(discovery->fleet, i, read_bumps, &own, NO_ERR) &&
		    own.count > bumps.count)
			bumps = own;
	}
	plan->lost_changes = plan_count_changes(earlier, now, bumps.list, bumps.count);
}

/*
 * By how much the restored revisions must be bumped to pass those of the live members, and what is
 * lost.
 */
static void measure_loss(struct plan *plan, const struct discovery *discovery)
{
	struct play_ctx *ctx = &plan->ctx;
	const uint64_t earlier = ctx->snapshot_revision, now = discover_newest_revision(discovery);

	ctx->bump_revision = BUMP_UNKNOWN;
	if (now > REVISION_MAX)
		print_warning("a member reports the impossible revision %llu: ignored",
			      (unsigned long long)now);
	else if (now >= earlier) /* else clients have seen revisions that etcd has lost */
		ctx->bump_revision = BUMP_MARGIN + now - earlier;
	if (now)
		plan_count_lost_changes(plan, discovery, now);
}

void plan_bump_past_old_data(struct plan *plan, const struct discovery *discovery)
{
	struct play_ctx *ctx = &plan->ctx;
	const uint64_t used = ctx->bump_revision ? database_files_highest_revision(discovery) : 0;

	if (used && used <= REVISION_MAX &&
	    used + BUMP_MARGIN > ctx->snapshot_revision + ctx->bump_revision)
		ctx->bump_revision = used + BUMP_MARGIN - ctx->snapshot_revision;
}

void plan_measure_again(struct plan *plan, const struct discovery *discovery)
{
	const uint64_t before = plan->ctx.bump_revision;

	measure_loss(plan, discovery);
	/* a new value means that the members are built again: half of the margin will do */
	if (!before || before + BUMP_MARGIN / 2 >= plan->ctx.bump_revision)
		plan->ctx.bump_revision = before;
}

/* In slices: a second Ctrl-C, which stops at once, is noticed between them. */
static int front_ready(void *arg, uint64_t deadline, struct err *err)
{
	const struct plan *plan = arg;

	for (;;) {
		if (!kube_wait_ready(plan->front, deadline_sooner(deadline, FRONT_SLICE_MS), err))
			return 0;
		fleet_cancelled(plan->fleet);
		if (err->code == ERR_CANCELLED || now_ms() >= deadline)
			return -1;
	}
}

/*
 * At the end the address that users have is asked, too, if it is known: as a rule that of a load
 * balancer.  With --nodes it may be out of the user's reach, so it serves only to measure the
 * outage.
 */
void plan_use_settings(const struct plan_settings *settings, struct plan *plan,
		       struct discovery *discovery)
{
	const struct kube_settings *kube = settings->discover->kube;
	const bool meant = !discovery->named_nodes || kube->kubeconfig || kube->context;

	plan->back.view = discovery;
	plan->ctx.choose_records = going_back_choose_records;
	plan->ctx.plan = plan;
	plan->ctx.etcdutl = settings->etcdutl;
	plan->ctx.operator= run_operator(plan->arena);
	kube_free(plan->front); /* of an earlier discovery, whose fleet is gone */
	plan->front = NULL;
	plan->ctx.endpoint_ready = NULL;
	plan->endpoint = meant || discover_fits_kubeconfig(kube, discovery) ? kube : NULL;
	if (!meant)
		return;
	plan->front = kube_new(kube, NO_ERR);
	if (!plan->front)
		return;
	plan->front->cancel_fd = discovery->hosts[0].node.cancel_fd;
	plan->fleet = discovery->fleet;
	plan->ctx.endpoint_ready = front_ready;
}

int plan_members_read(struct plan *plan, const struct discovery *discovery, struct err *err)
{
	struct cluster *cluster = &plan->target;
	scoped(buf) struct buf initial = BUF_INIT(64 * 1024);
	struct cluster read = { .count = 0 };
	const bool with_api = !plan->ctx.join || tree_is_true(plan->ctx.join, "withAPI");

	*cluster = discovery->cluster;
	if (plan->type.place_members && plan->type.place_members(cluster, &plan->ctx, err))
		return -1;
	plan->ctx.cluster = cluster;
	plan->ctx.found = &discovery->cluster;
	plan->ctx.cluster_down = discover_is_down(discovery);
	plan->ctx.nodes = plan->nodes;
	plan->ctx.initial_cluster = "";
	for (size_t i = 0; i < cluster_host_count(cluster); i++) {
		const struct host *found = &discovery->hosts[i];
		plan->nodes[i] = (struct play_node){ .member = cluster_host(cluster, i).member,
						     .api = found->api,
						     .has_api = found->has_api && with_api,
						     .answered = member_runs(found),
						     .voters_before = found->listed_voters };
		if (i < cluster->count && !found->read_error.code)
			read.members[read.count++] = cluster->members[i];
	}
	if (cluster->count && !read.count) /* each node reports its own error */
		return 0;
	if (cluster_write_initial(&read, &initial, err))
		return -1;
	plan->ctx.initial_cluster = arena_strdup(plan->arena, buf_str(&initial));
	return 0;
}

int plan_members(struct plan *plan, const struct discovery *discovery, struct err *err)
{
	const struct play_ctx *ctx = &plan->ctx;

	if (plan_members_read(plan, discovery, err))
		return -1;
	const uint64_t id = cluster_id(ctx->cluster, ctx->token);
	for (size_t i = 0; i < ctx->cluster->count; i++) {
		struct play_node *node = &plan->nodes[i];
		node->expected_member = member_id(node->member, ctx->token);
		node->expected_cluster = id;
		if (!discovery->hosts[i].lacks_api)
			continue;
		err_set(err, ERR_UNSAFE, "%s: no kube-apiserver manifest", node->member->node);
		return err_hint(err, "if somebody moved it away, put it back, even if that API "
				     "server does not work: the run stops and starts it");
	}
	if (plan->nodes[play_first(ctx, ROLE_APISERVER)].has_api || plan->without_api)
		return 0;
	err_set(err, ERR_UNSAFE, "no kube-apiserver manifest on any of the hosts");
	return err_hint(err, "add the control planes to --nodes: their API servers must stop, too");
}

void plan_use_snapshot(const struct plan_settings *settings, struct plan *plan,
		       struct discovery *discovery)
{
	struct play_ctx *ctx = &plan->ctx;
	const struct metadata *metadata = plan_metadata(plan);

	if (metadata)
		pki_fingerprints_compare(discovery, metadata);
	etcd_versions_compare(discovery,
			      metadata ? metadata->etcd_version : plan->after.carried.version);
	if (settings->restart_kubelets && !tree_get(plan->own, "restartKubelets"))
		plan_keep(plan, "restartKubelets",
			  tree_new_string(plan->arena, settings->restart_kubelets));
	ctx->snapshot_size = plan->snapshot.file.size;
	ctx->db_size = plan->snapshot.file.db_size;
	ctx->snapshot_sha256 = plan->snapshot.file.sha256;
	ctx->snapshot_revision = plan->snapshot.file.info.revision;
	measure_loss(plan, discovery);
	if (settings->bump_revision == CHOICE_FALSE)
		ctx->bump_revision = 0;
	plan_use_settings(settings, plan, discovery);
	after_restore_ask(plan, discovery);
}

int plan_find_cluster(const struct discover_settings *settings, const struct metadata *inventory,
		      struct discovery *out, struct err *err)
{
	if (discover_once(settings, inventory, out, err))
		return -1;
	if (out->node_with_other_ca && out->needs != NEED_NOTHING)
		return err_set(err, ERR_UNSAFE,
			       "%s belongs to another cluster: its etcd CA differs",
			       out->node_with_other_ca);
	return 0;
}

int plan_without_snapshot(const struct plan_settings *settings, struct plan *plan,
			  struct discovery *discovery, struct err *err)
{
	if (plan_find_cluster(settings->discover, NULL, discovery, err) ||
	    (!discovery->named_nodes_only &&
	     missing_members_check(settings->without, discovery, NULL, &plan->left_out, err)))
		return -1;
	measure_loss(plan, discovery);
	plan_use_settings(settings, plan, discovery);
	return 0;
}

/* Leaves out the nodes that cannot be used. */
static int keep_answering(const char *node, struct discovery *d, struct err *err)
{
	bool keep[CLUSTER_MEMBERS_MAX];
	size_t kept = 0;

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct host *found = &d->hosts[i];
		const char *name = d->hosts[i].node.name;
		const char *why = found->read && found->lacks_api ? "no kube-apiserver manifest"
								  : found->why_no_answer;
		keep[i] = found->no_member ? found->has_api : found->read && !found->lacks_api;
		kept += keep[i] && found->read;
		if (keep[i])
			continue;
		if (node && strcmp(name, node) == 0) {
			err_set(err, ERR_REMOTE, "--node=%s: %s", name, why);
			return err_hint(err, "choose another --node, or omit it to use the first "
					     "node that answers");
		}
		discover_warn(d, "%s is left out: %s", name, why);
	}
	if (!kept)
		return err_set(err, ERR_UNSAFE, "no node with etcd can be used");
	discover_keep_nodes(d, keep);
	return 0;
}

int plan_for_browse(const struct plan_settings *settings, const char *node, struct plan *plan,
		    struct discovery *discovery, struct err *err)
{
	if (plan_find_cluster(settings->discover, plan_metadata(plan), discovery, err) ||
	    keep_answering(node, discovery, err) ||
	    cluster_members_check(&discovery->cluster, err) ||
	    signer_check(settings->snapshot, &plan->snapshot, discovery, err) ||
	    plan_check_metadata(settings, plan_metadata(plan), &discovery->cluster, err) ||
	    (!settings->etcd &&
	     etcd_versions_check_storage(discovery, plan->snapshot.file.info.storage_version, err)))
		return -1;
	run_name_new(&plan->ctx);
	if (plan_members(plan, discovery, err))
		return -1;
	plan_use_snapshot(settings, plan, discovery);
	return 0;
}

int plan_from_api(const struct discover_settings *settings, struct plan *plan,
		  struct discovery *discovery, struct err *err)
{
	if (discover_api(settings, discovery, err)) {
		if (discovery->api_answered)
			err_hint(err, "only the hosts know such an etcd: use --dry-run=server");
		else if (!err->hint[0])
			err_hint(err, "--dry-run=client asks only the API: give it a --kubeconfig "
				      "that works, or use --dry-run=server, which needs only SSH");
		return -1;
	}
	plan->ctx.cluster = &discovery->cluster;
	plan->ctx.snapshot_revision = plan->snapshot.file.info.revision;
	plan->ctx.snapshot_sha256 = plan->snapshot.file.sha256;
	memcpy(plan->ctx.run, "RUN", sizeof("RUN"));
	return 0;
}

static int check_old_data_on_node(struct node *node, void *arg, struct err *err)
{
	return play_node(arg, node)->member
		       ? step_check_old_data(node, arg, deadline_in(OLD_DATA_MS), err)
		       : 0;
}

int plan_check_old_data(const struct plan *plan, const char *run, struct fleet *fleet,
			struct err *err)
{
	/* Work on copies: the check stores the ids of the old data in them. */
	struct play_ctx ctx = plan->ctx;
	struct play_node nodes[CLUSTER_MEMBERS_MAX];

	memcpy(nodes, plan->nodes, sizeof(nodes));
	ctx.nodes = nodes;
	ctx.target_run = run;
	if (fleet_run(fleet, check_old_data_on_node, &ctx, NULL, err))
		return -1;
	return evaluate_check_old_data(&ctx, err);
}

struct tree *plan_header(const struct plan *plan)
{
	const struct play_ctx *ctx = &plan->ctx;
	struct arena *arena = plan->arena;
	struct tree *header = tree_map(arena), *members = tree_list(arena);

	tree_set_kind(arena, header, "RunJournal");
	tree_set_string(arena, header, "time", TIME_TEXT(now_unix()));
	tree_set_string(arena, header, "run", ctx->run);
	tree_set_string(arena, header, "operator", ctx->operator);
	tree_set_string(arena, header, "cluster", ctx->cluster->name);
	if (plan->snapshot.shown)
		tree_set_string(arena, header, "snapshot", plan->snapshot.shown);
	const struct recovery *point = plan->snapshot.recovery;
	if (point) {
		struct tree *recovery = tree_map(arena);
		tree_set_string(arena, recovery, "at",
				ctx->catch_up_after.index
					? arena_printf(arena, "last%s", point->suffix)
					: point->at);
		tree_set_string(arena, recovery, "snapshot", point->name);
		tree_set_string(arena, recovery, "from", point->from);
		tree_set(arena, header, "recoveryPoint", recovery);
	}
	tree_set_string(arena, header, "snapshotSHA256", ctx->snapshot_sha256);
	tree_set_string(arena, header, "target", ctx->target_run);
	tree_set_bool(arena, header, "alone", ctx->alone);
	tree_set_bool(arena, header, "partial", ctx->partial);
	tree_set_shared(arena, header, "ignoredChecks", ctx->ignored_checks);
	tree_set_shared(arena, header, "own", plan->own);
	tree_set_string(arena, header, "playbook", ctx->playbook);
	tree_set_string(arena, header, "playbookSHA256", ctx->playbook_sha256);
	tree_set_string(arena, header, "initialCluster", ctx->initial_cluster);
	tree_set_string(arena, header, "initialClusterToken", ctx->token);
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++) {
		struct tree *one = tree_map(arena);
		const struct host_ref host = cluster_host(ctx->cluster, i);
		tree_set_string(arena, one, "name", host.member ? host.member->name : NULL);
		tree_set_string(arena, one, "node", host.name);
		tree_set_string(arena, one, "address", host.address);
		tree_set_string(arena, one, "dataDir", host.member ? host.member->data_dir : NULL);
		tree_add(members, one);
	}
	tree_set(arena, header, "members", members);
	return header;
}
