/*
 * replace_plan: collects the facts, and makes the plan.  The other hosts and the node are
 * discovered apart: the node may be blank, gone or a cluster of its own, and only it takes part in
 * the run.
 */
#include "plugin/replace/replace.h"

#include "cluster/cluster_uid.h"
#include "cluster/member_hashes.h"
#include "cluster/member_state.h"
#include "etcd/membership.h"
#include "kube/kube_api.h"
#include "plugin/run/run_playbook.h"
#include "steps/paths.h"

enum { ASK_MS = 10 * 1000, ELECTION_MS = 1500, LOOKS = 4 };

void replace_release(struct replace *r)
{
	plan_release(&r->plan);
	rebuild_release(&r->files);
	discovery_release(&r->own);
	discovery_release(&r->others);
}

static int discover_others(const struct replace_settings *settings, struct discovery *d,
			   struct err *err)
{
	const struct without_settings without = { .names = { { settings->node }, 1 } };
	struct discover_settings others = *settings->plan->discover;

	others.without = &without;
	d->needs = NEED_NOTHING;
	d->use_earlier_nodes = true;
	const int failed = discover(&others, NULL, d, err);
	if (d->left_out.other_count)
		return err_set(err, ERR_USAGE, "%s has an API server, but no member of etcd",
			       settings->node);
	if (failed && d->left_out.count && !d->fleet) {
		err_set(err, ERR_UNSAFE, "%s is the only member: no other one has the data",
			settings->node);
		return err_hint(err, "if there are others, name all in --nodes.  Else: kubectl "
				     "etcd-backup recover");
	}
	return failed;
}

/* --etcd-servers may have led to the node under another name. */
static void drop_alias(const char *node, struct discovery *d)
{
	const struct member *alias = cluster_by_name(&d->cluster, node);
	bool keep[CLUSTER_MEMBERS_MAX];

	if (!alias || d->cluster.count == 1)
		return;
	d->left_out.members[0] = *alias;
	d->left_out.count = 1;
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		keep[i] = &d->cluster.members[i] != alias;
	discover_keep_nodes(d, keep);
}

/* After `kubeadm reset` its pods, its member and its Node may each be gone.  NULL: not known. */
static const char *find_address(const struct discover_settings *settings, const char *node,
				const struct discovery *d)
{
	const struct cluster *known = settings->known ? settings->known->nodes : NULL;

	if (d->left_out.count)
		return d->left_out.members[0].address;
	for (size_t i = 0; known && i < known->count; i++)
		if (text_same(known->members[i].node, node))
			return known->members[i].address;
	for (size_t i = 0; i < d->listed_count; i++)
		if (text_same(d->listed[i].name, node)) {
			scoped(mem) char *host = url_host(d->listed[i].peer_url);
			return arena_strdup(d->arena, host);
		}
	scoped(kube) struct kube *kube = d->api_answered ? kube_new(settings->kube, NO_ERR) : NULL;
	return kube ? kube_node_address(kube, d->arena, node, deadline_in(ASK_MS), NO_ERR) : NULL;
}

static int use_blank_host(const struct replace_settings *settings, const char *host,
			  struct replace *r, struct err *err)
{
	struct discover_settings one = *settings->plan->discover;
	struct ssh_settings ssh = *one.ssh;

	ssh.hosts_are_new = settings->with != NULL;
	one.ssh = &ssh;
	one.nodes = host;
	discovery_release(&r->own);
	if (discover_blank(&one, &r->own, err))
		return -1;
	r->facts.blank = cluster_host(&r->own.cluster, 0);
	return 0;
}

static int refuse_unread(const char *node, const struct host *found, struct err *err)
{
	*err = found->read_error;
	err_in(err, "%s", node);
	if (err->code == ERR_HOSTKEY || discover_is_unreachable(err))
		return err_hint(
			err,
			"if it is only switched off, switch it on.  If the machine is gone, or was "
			"installed again: kubectl etcd-backup repair node %s --with NAME=ADDRESS",
			node);
	return -1;
}

/* A WAL that is damaged or missing tells nothing, and is the usual reason to be here. */
static int read_data_cluster(struct node *node, void *arg, struct err *err)
{
	struct replace *r = arg;
	const struct member *m = &r->own.cluster.members[0];
	scoped(mem) char *wal = path_wal(m->data_dir, m->wal_dir);

	(void)err;
	if (probe_wal_ids(node, wal, deadline_in(ASK_MS), &r->data_member, &r->data_cluster,
			  NO_ERR))
		r->data_cluster = 0;
	return 0;
}

static int discover_own(const struct replace_settings *settings, struct replace *r, struct err *err)
{
	static const struct without_settings nobody;
	struct discover_settings one = *settings->plan->discover;
	const struct host *found = &r->own.hosts[0];

	if (settings->with)
		return use_blank_host(settings, settings->with, r, err);
	if (!r->facts.address) {
		err_set(err, ERR_USAGE, "there is no node or member \"%s\"", settings->node);
		return err_hint(err, "if it exists, name it in --nodes, with all the others");
	}
	one.nodes = arena_printf(r->others.arena, "%s=%s", settings->node, r->facts.address);
	one.without = &nobody;
	r->own.needs = NEED_NOTHING;
	if (discover(&one, NULL, &r->own, err))
		return -1;
	if (found->read_error.cause == CAUSE_BLANK)
		return use_blank_host(settings, one.nodes, r, err);
	if (found->read_error.code)
		return refuse_unread(settings->node, found, err);
	r->data_cluster = member_state(found) == MEMBER_EMPTIED ? 0 : found->cluster_id;
	r->data_member = found->status.member_id;
	if (!member_runs(found) && fleet_run_on(r->own.fleet, 0, read_data_cluster, r, err))
		return -1;
	r->facts.member = r->own.cluster.members[0];
	return 0;
}

/*
 * A member that lists only itself may have started empty.  discover() takes no answer
 * for a no, which is not enough here.  An empty etcd has no auth that could refuse.
 */
static int check_lone_peer(const struct replace *r, struct etcd_client *client, struct err *err)
{
	const size_t peer = r->choice.first_peer;
	bool emptied;

	if (r->facts.listed.count > 1 || !r->others.cluster.members[peer].by_kubeadm ||
	    !r->others.hosts[peer].has_api)
		return 0;
	if (cluster_ask_emptied(client, discover_key_prefix(&r->others), deadline_in(ASK_MS),
				&emptied, err)) {
		if (!etcd_refused_by_auth(err))
			return err_in(err,
				      "cannot tell whether the only other member has the data");
		*err = ERR_INIT;
		return 0;
	}
	if (!emptied)
		return 0;
	err_set(err, ERR_UNSAFE, "the only other member has lost its data, and has started empty");
	return err_hint(err,
			"to find the repair that loses the least: kubectl etcd-backup recover");
}

/* Nothing of the run is on the peers, but another run there would be in its way. */
static int ask_peer(struct node *node, void *arg, struct err *err)
{
	struct replace *r = arg;
	const uint64_t deadline = deadline_in(ASK_MS);
	bool ours;

	if (probe_lock(node, &r->plan.ctx, deadline, &ours, err))
		return -1;
	if (node->index != r->choice.first_peer)
		return 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &r->others.cluster.members[node->index], deadline, err);
	if (!client || membership_list(client, deadline, &r->facts.listed, err))
		return -1;
	return check_lone_peer(r, client, err);
}

/* As join.h describes it. */
static struct tree *make_join(struct replace *r)
{
	struct arena *arena = r->plan.arena;
	const struct discovery *d = &r->others;
	struct tree *join = tree_map(arena), *peers = tree_list(arena), *old = tree_list(arena);
	const struct host *own = &r->own.hosts[0];
	uint64_t revision = UINT64_MAX;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!r->choice.is_peer[i])
			continue;
		if (d->hosts[i].status.revision < revision)
			revision = d->hosts[i].status.revision;
		struct tree *peer = tree_map(arena);
		tree_set_string(arena, peer, "name", d->hosts[i].node.name);
		tree_set_string(arena, peer, "url", d->cluster.members[i].client_url);
		tree_add(peers, peer);
		r->peers = arena_join_list(arena, r->peers, ", ", d->hosts[i].node.name);
	}
	for (size_t i = 0; i < r->facts.listed.count; i++) {
		const unsigned long long id = r->facts.listed.list[i].id;
		if (r->choice.is_old[i])
			tree_addf(arena, old, "%llx", id);
	}
	tree_set_id(arena, join, "clusterID", d->hosts[r->choice.first_peer].status.cluster_id);
	tree_set(arena, join, "peers", peers);
	tree_set_number(arena, join, "revision", revision);
	tree_set(arena, join, "old", old);
	tree_set_bool(arena, join, "mayBeEmpty",
		      !member_runs(own) || member_state(own) == MEMBER_EMPTIED);
	/* one that uses several members serves on, and may be the only one */
	tree_set_bool(arena, join, "withAPI", own->has_api && !host_uses_several_members(own));
	return join;
}

/*
 * The old node's member is harmless once it is removed, but its API server, controllers and
 * kube-vip are not.
 */
static int check_old_is_down(const struct replace_settings *settings, struct replace *r,
			     struct err *err)
{
	const char *address = r->facts.address;

	if (replace_check_known(&r->facts, settings->plan->without->assume_down, err))
		return -1;
	if (!address || text_same(address, r->facts.blank.address)) /* check-blank sees to that */
		return 0;
	if (!missing_member_check_down(settings->plan->without, &r->others, r->choice.first_peer,
				       settings->node, address, err))
		return 0;
	if (err->code != ERR_UNSAFE)
		return -1;
	return err_hint(err,
			"switch that machine off for good.  Or repair it in place: kubectl "
			"etcd-backup repair node %s",
			settings->node);
}

static int read_donor(struct node *node, void *arg, struct err *err)
{
	struct replace *r = arg;
	const struct old_host old = { .name = r->facts.node,
				      .address = r->facts.address ? r->facts.address
								  : r->facts.blank.address };

	return rebuild_open_peer(node, &r->others.cluster.members[node->index],
				 discover_key_prefix(&r->others), old, &r->files, err)
		       ? err_in(err, "%s", node->name)
		       : 0;
}

static int check_same_server(const struct replace *r, struct err *err)
{
	if (text_same(r->files.server, r->files.old_server))
		return 0;
	err_set(err, ERR_UNSAFE, "the workers reach the API at %s, which is the address of %s",
		r->files.old_server, r->facts.node);
	return err_hint(err, "give the new machine that address: --with %s=%s", r->facts.blank.name,
			r->facts.address);
}

/* The discovery gets what the host will have, as in a rebuild. */
static int plan_blank_host(const struct replace_settings *settings, struct replace *r,
			   struct err *err)
{
	const size_t donor = r->choice.first_peer;
	const struct host *like = &r->others.hosts[donor];
	struct play_rebuild *play = &r->files.play;
	struct apiserver api;

	if (!like->has_api || r->others.cluster.members[donor].unit || !like->api.version) {
		err_set(err, ERR_UNSAFE,
			"%s is blank, and only a control plane with kubeadm's stacked etcd can be "
			"made from another one",
			r->facts.blank.name);
		return err_hint(err,
				"remove the old member and add the host with the tool that has "
				"installed etcd.  repair node is for a host that still has its "
				"unit or manifest");
	}
	r->donor = r->others.hosts[donor].node.name;
	if (check_old_is_down(settings, r, err) ||
	    fleet_run_on(r->others.fleet, donor, read_donor, r, err) ||
	    rebuild_make_nodes(&r->files, &r->own.cluster, &api, err) || check_same_server(r, err))
		return -1;
	discover_assume_host(&r->own, 0, (struct host){ .has_api = true, .api = api });
	r->own.cluster.kubernetes_version = like->api.version;
	play->old_ports = tree_list(r->files.arena);
	play->ignores_pods = settings->ignores_pods;
	play->keeps_data = !settings->with;
	play->if_used = "take a newly installed host.  To repair the node itself, omit --with";
	if (!settings->with)
		play->if_used = "a reset has left it half-way: put its manifests back, or run "
				"kubeadm reset there again";
	r->plan.ctx.rebuild = play;
	return 0;
}

/* kubeadm gives a member the name of its Node. */
static const struct tree *make_node(struct arena *arena, const char *name)
{
	struct tree *node = tree_map(arena), *metadata = tree_map(arena);

	tree_set_string(arena, metadata, "name", name);
	tree_set(arena, node, "metadata", metadata);
	return node;
}

static int plan_run(struct replace *r, struct err *err)
{
	struct play_ctx *ctx = &r->plan.ctx;
	const struct host *own = &r->own.hosts[0];
	const struct member *member = &r->own.cluster.members[0];

	r->own.cluster.name = r->others.cluster.name;
	r->plan.peers = &r->others;
	ctx->operator= run_operator(r->plan.arena);
	ctx->alone = r->plan.without_api = true;
	ctx->join = r->join = make_join(r);
	/* The leader sends the new member a snapshot of this size. */
	ctx->snapshot_size = r->others.hosts[r->choice.first_peer].status.db_size;
	if (run_playbook_read(&r->plan, r->donor ? "repair-blank" : "repair-node", &r->book, err) ||
	    plan_members(&r->plan, &r->own, err))
		return -1;
	if (!r->donor && own->api.by_kubeadm && !member->unit)
		r->plan.nodes[0].joined_later = make_node(r->plan.arena, member->name);
	return 0;
}

/* Whether the members that answer are without a leader, or name different ones. */
static bool may_be_electing(const struct replace_facts *f)
{
	uint64_t leader = f->found.status.leader;

	for (size_t i = 0; i < f->others->cluster.count; i++) {
		const struct host *found = &f->others->hosts[i];
		if (!member_runs(found))
			continue;
		if (!found->status.leader || (leader && found->status.leader != leader))
			return true;
		leader = found->status.leader;
	}
	return false;
}

/* If the broken member was the leader, the others may be in the middle of an election. */
static int choose(const struct replace_settings *settings, struct replace *r, struct err *err)
{
	for (int look = 1;; look++) {
		cluster_compare_members(&r->others, r->facts.blank.name ? NULL : &r->own);
		if (!r->facts.blank.name)
			r->facts.found = r->own.hosts[0];
		if (!replace_choose_peers(&r->facts, settings->ignores_history, &r->choice, err) &&
		    !fleet_run(r->others.fleet, ask_peer, r, r->choice.is_peer, err) &&
		    !replace_choose_old(&r->facts, &r->choice, err))
			return 0;
		if (look == LOOKS || (err->code != ERR_ETCD && !may_be_electing(&r->facts)))
			return -1;
		log_at(1, "%s; looking again", err->text);
		*err = ERR_INIT;
		if (probe_pause(fleet_node(r->others.fleet, 0), ELECTION_MS, err))
			return -1;
		discover_refresh(&r->others);
		discover_refresh(&r->own);
	}
}

int replace_plan(const struct replace_settings *settings, struct replace *r, struct err *err)
{
	if (discover_others(settings, &r->others, err))
		return -1;
	drop_alias(settings->node, &r->others);
	r->facts = (struct replace_facts){
		.others = &r->others,
		.node = settings->node,
		.address = find_address(settings->plan->discover, settings->node, &r->others),
	};
	plan_begin(&r->plan);
	run_name_new_in(&r->plan.ctx, settings->plan->part_of);
	if (discover_own(settings, r, err) || choose(settings, r, err) ||
	    (r->facts.blank.name && plan_blank_host(settings, r, err)) || plan_run(r, err))
		return -1;
	return r->donor ? 0 : replace_check_history(settings, r, err);
}

int replace_find_kept_data(const struct replace_settings *settings, struct replace *r,
			   struct err *err)
{
	if (!r->files.play.keeps_data || !r->own.fleet)
		return 0;
	if (fleet_run_on(r->own.fleet, 0, read_data_cluster, r, err))
		return -1;
	tree_set_bool(r->plan.arena, r->join, "hadData", r->data_cluster != 0);
	return replace_check_history(settings, r, err);
}

static void show_blank_host(const struct replace *r)
{
	const struct replace_facts *f = &r->facts;
	const char *pods = NULL;

	for (const struct tree *at = r->files.play.nodes[0].pods->first; at; at = at->next)
		pods = arena_join_list(r->plan.arena, pods, ", ", tree_string(at, "name"));
	print_plan_line("host",
			"%s=%s is blank.  It gets the keys and manifests of %s%s%s, and "
			"certificates of its own",
			f->blank.name, f->blank.address, r->donor, pods ? ", also " : "",
			pods ? pods : "");
	if (!text_same(f->blank.name, f->node))
		print_plan_line("old Node", "%s is deleted, and passes on its labels and taints",
				f->node);
}

void replace_show(const struct replace *r)
{
	const struct play_node *host = &r->plan.nodes[0];
	const bool differs = r->data_cluster &&
			     r->data_cluster != r->others.hosts[r->choice.first_peer].cluster_id;
	const bool may_lose =
		(r->data_cluster || r->own_end.written_at) && r->history != HISTORY_CONTAINED;

	print_notice("This replaces %s of cluster \"%s\".  %s the data is on %s.", r->facts.node,
		     r->others.cluster.name,
		     differs || may_lose ? "From now on" : "Nothing is lost:", r->peers);
	if (may_lose)
		print_plan_line("WARNING", "%s%s has writes that the cluster lacks: %s",
				r->history == HISTORY_PARTED ? "" : "it is not known whether ",
				r->facts.node, replace_describe_histories(r));
	if (differs)
		print_plan_line("WARNING",
				"%s has the data of another etcd cluster, %llx.  That is right "
				"after restore --without.  But if an old snapshot was restored on "
				"the others by mistake, this is the newer data",
				r->facts.node, (unsigned long long)r->data_cluster);
	for (const struct host *h = r->others.hosts; h < r->others.hosts + r->others.cluster.count;
	     h++)
		if (h->hash_fault)
			print_plan_line("WARNING",
					"the data of %s was not compared with the others': %s",
					h->node.name, h->hash_fault);
	if (r->donor)
		show_blank_host(r);
	else
		print_plan_line("now", "its member %s", replace_fault(&r->facts, &r->choice));
	for (const struct tree *at = tree_first(r->plan.ctx.join, "old"); at; at = at->next)
		print_plan_line("old member", "%s is removed", at->text);
	print_plan_line("new member", "copies %s as a learner, and votes when it has caught up",
			SIZE_TEXT(r->plan.ctx.snapshot_size));
	if (!r->donor)
		print_plan_line("stops", "etcd%s, on %s only",
				host->has_api ? ", the API server and the controllers" : "",
				r->facts.node);
	if (!r->donor || r->data_cluster)
		print_plan_line("old data", "is kept in %s", host->member->data_dir);
	print_plan_line("on failure", "if the new member does not catch up, the host is put back");
}

struct tree *replace_list_nodes(const struct replace *r)
{
	struct arena *arena = r->plan.arena;
	struct tree *list = tree_list(arena);
	const size_t staying = r->facts.listed.count - tree_count(tree_get(r->join, "old"));

	for (const struct tree *at = known_cluster_list(&r->others, arena)->first; at;
	     at = at->next)
		if (!text_same(tree_string(at, "name"), r->facts.blank.name) &&
		    !text_same(tree_string(at, "address"), r->facts.blank.address))
			tree_set_shared(arena, list, NULL, at);
	if (!r->donor || cluster_is_rehearsal(&r->others.cluster) || tree_count(list) < staying)
		return NULL;
	tree_add(list, known_cluster_list(&r->own, arena)->first);
	return list;
}
