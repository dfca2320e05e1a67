/* status_facts: reduces what discover() and status_ask() have found to the facts of diagnosis.h. */
#include "plugin/status/status.h"

#include "play/journal.h"

static bool cluster_has_node(const struct cluster *cluster, const char *name)
{
	for (size_t i = 0; cluster && i < cluster_host_count(cluster); i++)
		if (text_same(cluster_host(cluster, i).name, name) ||
		    (i < cluster->count && text_same(cluster->members[i].name, name)))
			return true;
	return false;
}

static const struct cluster *saved_cluster(const struct status *s)
{
	return s->backup.newest ? &s->backup.newest->metadata.cluster : NULL;
}

static bool was_control_plane(const struct status *s, const struct known_cluster *known,
			      const char *name)
{
	return discover_is_listed(s->found, name) ||
	       cluster_has_node(known ? known->nodes : NULL, name) ||
	       cluster_has_node(saved_cluster(s), name);
}

static void add_start_faults(const struct play_node *checked, struct fault layers[LAYERS])
{
	for (const struct check *c = checked->checks; c < checked->checks + checked->check_count;
	     c++) {
		struct fault *fault =
			&layers[c->err.cause == CAUSE_MISSING ? LAYER_ADDRESS : LAYER_MANIFEST];
		if (c->of_start && c->err.code == ERR_UNSAFE && !fault->problem)
			*fault = (struct fault){
				text_same(c->name, "etcd") ? "etcd cannot start"
							   : "the API server cannot start",
				c->err.text,
				c->err.hint[0] ? c->err.hint
					       : "fix what the evidence names: a restore does not"
			};
	}
}

static const char *find_obstacle(const struct discovery *d, const struct host *survivor)
{
	bool is_shared = false, other_runs = false;

	if (!survivor->history.applied_entry.index)
		return "its WAL lacks the last entry of its database";
	if (survivor->history.has_alarm)
		return "its data has an alarm";
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct host *h = &d->hosts[i];
		if (h != survivor && d->cluster.members[i].wal_dir)
			return "a member with a --wal-dir cannot join without losing its old WAL";
		if (h->no_member && !host_uses_several_members(h))
			return "an API server on another host knows only one address of etcd";
		is_shared |= host_uses_several_members(h);
		other_runs |= h != survivor && member_runs(h);
	}
	return is_shared && other_runs ? "the API servers would also reach an old member that runs"
				       : NULL;
}

static struct data_facts describe_data(const struct status *s, size_t i)
{
	const struct host *f = &s->found->hosts[i];
	const struct history_end *end = &f->history;
	const uint64_t logged = member_runs(f) && f->status.raft_index > end->stored
					? f->status.raft_index
					: end->stored;

	return (struct data_facts){
		.directory = s->found->cluster.members[i].data_dir,
		.is_sound = f->data_is_sound,
		.unchecked = f->data_detail,
		.not_alone = find_obstacle(s->found, f),
		.archived = s->nodes[i].archived,
		.hash = f->hash_verdict,
		.term = end->term,
		.index = logged > end->applied ? logged : end->applied,
		.revision = member_runs(f) ? f->status.revision : end->revision,
		.written_at = end->renewed_at ? end->renewed_at : end->written_at,
		.aside = s->aside[i].newest,
		.all_aside = s->aside[i].all,
		.damage = f->database_fault,
		.has_database = f->has_database,
		.is_unit = s->found->cluster.members[i].unit,
		.unsearched = s->aside_errs[i].code ? s->aside_errs[i].text : NULL,
	};
}

static struct fault describe_controller(const struct status *s, size_t k)
{
	const char *name = api_pods[k + 1], *last_words = NULL;
	bool has_manifest = false, runs = false, sees_all = true;

	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++) {
		const struct node_status *n = &s->nodes[i];
		has_manifest |= n->layers.controllers[k].has_manifest;
		runs |= n->layers.controllers[k].runs;
		sees_all &= s->found->hosts[i].reached && !n->layers_err.code;
		if (n->controller_ends[k] && !last_words)
			last_words =
				arena_printf(s->arena, "on %s it has ended: %s",
					     s->found->hosts[i].node.name, n->controller_ends[k]);
	}
	if (has_manifest && !runs && sees_all)
		return (struct fault){
			arena_printf(s->arena, "no %s runs", name), last_words,
			arena_printf(s->arena,
				     "fix what its log names, in /var/log/pods/kube-system_%s-*/.  "
				     "Its flags are in " MANIFESTS "/%s.yaml",
				     name, name)
		};
	if (!s->idle_leases[k])
		return (struct fault){ .problem = NULL };
	return (struct fault){ arena_printf(s->arena, "no %s leads", name), s->idle_leases[k],
			       arena_printf(s->arena,
					    "its log is in /var/log/pods/kube-system_%s-*/.  It "
					    "keeps the certificate that it started with; to "
					    "restart it, on each control plane: pkill -x %.15s",
					    name, name) };
}

static void describe_store(const struct backup_status *b, struct facts *out)
{
	const struct catalog_entry *newest =
		b->newest && b->newest->state == CATALOG_OK ? b->newest : NULL;

	out->store = b->url;
	out->store_fault = b->error;
	out->snapshot = newest ? newest->name : NULL;
	out->stored_until = newest ? newest->metadata.taken_at : 0;
	if (b->wal && b->wal->wal_until > out->stored_until)
		out->stored_until = b->wal->wal_until;
	out->stored_revision = b->furthest ? b->furthest->metadata.revision : 0;
	out->abandoned = b->abandoned ? b->abandoned->name : NULL;
	out->is_recreated = b->replaced;
}

static struct host_facts describe_host(const struct status *s, const struct known_cluster *known,
				       size_t i)
{
	const struct discovery *d = s->found;
	const struct host *f = &d->hosts[i];
	const struct node_status *node = &s->nodes[i];
	struct host_facts host = {
		.name = d->hosts[i].node.name,
		.address = d->hosts[i].node.address,
		.cluster_id = f->cluster_id,
		.member = cluster_member_state(d, i),
		.why = cluster_member_evidence(d, i),
		.unread = node->lock_err.code ? node->lock_err.text : s->files[i].unread,
		.leader = f->status.leader,
		.revision = f->status.revision,
		.voters = f->listed_voters,
		.files = s->files[i],
		.data = describe_data(s, i),
		.is_unlisted = f->read && cluster_omits_member(d, i),
		.node_state = node->node_state,
		.has_api = f->has_api,
		.api_fault = node->has_api_role && node->api_err.code ? node->api_err.text : NULL,
	};

	memcpy(host.layers, node->layers.faults, sizeof(host.layers));
	add_start_faults(&node->checked, host.layers);
	if (node->trial_err.code == ERR_ALARM)
		host.read_fault = (struct fault){ "the API server does not serve what etcd has",
						  node->trial_err.text, node->trial_err.hint };
	if (host.member == MEMBER_BLANK && host.files.wrong) { /* some of its files are left */
		host.member = MEMBER_UNKNOWN;
		host.why = f->why_no_answer;
	}
	host.was_control_plane =
		d->cluster.members[i].pod || was_control_plane(s, known, host.name);
	return host;
}

/* Adds a member whose node we have not looked at, unless it is there already. */
static void add_absent(const struct without_settings *without, const struct member *m,
		       const char *who_lists_it, struct arena *arena, struct facts *out)
{
	const char *name = m->node ? m->node : m->name;
	scoped(mem) char *of_url = m->peer_url ? url_host(m->peer_url) : NULL;
	const char *address = arena_strdup(arena, m->address ? m->address : of_url);
	const bool is_gone = without_has(without, m->name) || without_has(without, name);

	if (!name || out->count == CLUSTER_MEMBERS_MAX)
		return;
	for (const struct host_facts *h = out->hosts; h < out->hosts + out->count; h++)
		if (text_same(h->name, name) || (address && text_same(h->address, address)))
			return;
	out->hosts[out->count++] = (struct host_facts){
		.name = name,
		/* a member that never started has its URL as its name, and may have no node */
		.address = strstr(name, "://") ? NULL : address,
		.member = is_gone ? MEMBER_GONE : MEMBER_UNKNOWN,
		.why = is_gone ? "--without says that it is gone for good"
			       : arena_printf(arena,
					      "%s lists it as a member, but it is on none of the "
					      "nodes; add it to --nodes, or to --without",
					      who_lists_it),
	};
	if (m->learner && !is_gone && strstr(name, "://")) {
		struct host_facts *added = &out->hosts[out->count - 1];
		added->member = MEMBER_JOINING;
		added->why =
			arena_printf(arena, "it was added with the ID %llx, and has not started",
				     (unsigned long long)m->id);
	}
}

/* An emptied member knows only itself, and so does the API server on top of it. */
static void add_absent_members(const struct status *s, const struct without_settings *without,
			       struct facts *out)
{
	const struct discovery *d = s->found;
	const struct cluster *saved = saved_cluster(s);
	bool has_list = false, has_node = false, is_rebuilt = false;

	for (size_t i = 0; i < d->cluster.count; i++) {
		has_list |= d->hosts[i].sent_member_list && out->hosts[i].member != MEMBER_EMPTIED;
		has_node |= out->hosts[i].member != MEMBER_BLANK;
		is_rebuilt |= s->nodes[i].run_rebuilds;
	}
	for (size_t i = 0; i < d->left_out.count; i++)
		add_absent(without, &d->left_out.members[i], NULL, s->arena, out);
	for (size_t i = 0; i < d->missing_count; i++)
		add_absent(without, &d->missing[i], "etcd", s->arena, out);
	/* before it uses blank hosts, rebuild looks for the old nodes itself */
	if (!saved || has_list || !has_node || is_rebuilt)
		return;
	for (size_t i = 0; i < saved->count; i++)
		add_absent(without, &saved->members[i], "the newest snapshot", s->arena, out);
}

/* etcd may have forgotten a node that is gone.  A name that nobody knows is a typing error. */
static void add_forgotten_nodes(const struct status *s, const struct discover_settings *access,
				struct facts *out)
{
	const struct cluster *left_out = &s->found->left_out;
	const char *gone[WITHOUT_MAX];

	for (size_t i = 0, count = without_list(access->without, s->arena, gone); i < count; i++) {
		const size_t before = out->count;
		if (!cluster_has_node(left_out, gone[i]))
			add_absent(access->without, &(struct member){ .name = gone[i] }, NULL,
				   s->arena, out);
		if (before == out->count || was_control_plane(s, access->known, gone[i]))
			continue;
		out->hosts[before].member = MEMBER_UNKNOWN;
		out->hosts[before].why = "--without names it, but no such member is known";
	}
}

/* The first host of `with` takes the place of the first node of --without, and so on. */
static void assign_successors(const struct without_settings *without, const char *with,
			      struct arena *arena, struct facts *out)
{
	const char *names[WITHOUT_MAX];
	const size_t count = without_list(without, arena, names);

	for (size_t k = 0; k < count && with && *with; k++) {
		const size_t len = strcspn(with, ",");
		for (struct host_facts *h = out->hosts; h < out->hosts + out->count; h++)
			if ((h->member == MEMBER_GONE || !h->address) &&
			    text_same(h->name, names[k]))
				h->successor = arena_strndup(arena, with, len);
		with += len + (with[len] == ',');
	}
}

/* The same command line is typed again after a run has stopped, or when it has ended. */
static void drop_replaced_nodes(const struct discovery *d, struct arena *arena, struct facts *out)
{
	size_t kept = cluster_host_count(&d->cluster);

	for (const struct host_facts *h = out->hosts + kept; h < out->hosts + out->count; h++) {
		const char *heir = h->successor ? arena_strndup(arena, h->successor,
								strcspn(h->successor, "="))
						: NULL;
		if (!heir || discover_is_listed(d, h->name) || !discover_is_listed(d, heir))
			out->hosts[kept++] = *h;
	}
	out->count = kept;
}

static struct run_facts describe_run(const struct status *s)
{
	struct run_facts run = { .is_own_quorum = true };
	bool is_committed = false;

	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++) {
		const struct node_status *node = &s->nodes[i];
		if (member_serves(&s->found->hosts[i]) && !node->run_has_swapped)
			run.is_own_quorum = false;
		if (!node->lock.run[0] || (run.name && !text_same(run.name, node->lock.run)))
			continue;
		if (!run.name)
			run.lock = arena_printf(s->arena, "%s is locked by %s",
						s->found->hosts[i].node.name, node->lock.message);
		run.name = node->lock.run;
		run.replaces_data |= node->run_replaces_data;
		run.loses_writes |= node->run_replaces_data && !node->run_catches_up;
		is_committed |= node->run_is_decided;
	}
	const enum journal_use use = run.name ? journal_use(NULL, run.name) : JOURNAL_UNKNOWN;
	run.is_alive = use == JOURNAL_HELD;
	run.is_dead = use == JOURNAL_IDLE;
	run.replaces_data &= !is_committed;
	run.loses_writes &= !is_committed;
	return run;
}

void status_facts(const struct status *s, const struct status_settings *settings, struct facts *out)
{
	const struct discovery *d = s->found;
	const struct err *refused = &s->trial.refused;

	*out = (struct facts){
		.count = cluster_host_count(&d->cluster),
		.needs_nodes = !d->api_answered || d->earlier_nodes,
		.run = describe_run(s),
		.lost = s->lost,
		.full = s->full,
		.full_advice = s->full_advice,
		.write_fault = refused->code ? refused->text : NULL,
		.write_fault_advice = refused->hint,
		.has_lost_workers = s->workers && !s->workers_ready,
		.endpoint_fault = s->endpoint_err.code ? s->endpoint_err.text : NULL,
		.now = s->now,
		.dispute = s->dispute,
		.file = settings->file,
	};
	describe_store(&s->backup, out);
	for (size_t k = 0; k < CONTROLLERS; k++)
		out->controllers[k] = describe_controller(s, k);
	for (size_t i = 0; i < out->count; i++) {
		out->hosts[i] = describe_host(s, settings->discover->known, i);
		if (d->hosts[i].hash_fault)
			out->uncompared = out->hosts[i].name;
	}
	add_absent_members(s, settings->discover->without, out);
	add_forgotten_nodes(s, settings->discover, out);
	assign_successors(settings->discover->without, settings->successors, s->arena, out);
	drop_replaced_nodes(d, s->arena, out);
	/* the API may lead to the empty one */
	for (size_t i = 0; i < out->count; i++)
		out->needs_nodes |= out->hosts[i].member == MEMBER_EMPTIED;
}
