#include "plugin/status/status_print.h"

#include "plugin/catalog/list_print.h"

static struct tree *host_tree(struct arena *arena, const struct status *s, size_t i)
{
	const struct host *f = &s->found->hosts[i];
	const struct node_status *m = &s->nodes[i];
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "node", s->found->hosts[i].node.name);
	tree_set_string(arena, map, "address", s->found->hosts[i].node.address);
	tree_set_time(arena, map, "certificateEnd", m->checked.certificate_end);
	if (m->has_api_role)
		tree_set_string(arena, map, "apiServer", m->api_err.code ? "down" : "ready");
	if (i >= s->found->cluster.count)
		return map;
	tree_set_string(arena, map, "name", s->found->cluster.members[i].name);
	tree_set_string(arena, map, "health", m->health);
	tree_set_bool(arena, map, "answers", member_runs(f));
	tree_set_string(arena, map, "error", member_runs(f) ? NULL : f->why_no_answer);
	tree_set_string(arena, map, "version", member_runs(f) ? f->status.version : NULL);
	if (m->quota)
		tree_set_number(arena, map, "quota", m->quota);
	if (!member_runs(f))
		return map;
	tree_set_string(arena, map, "role", m->role);
	tree_set_id(arena, map, "id", f->status.member_id);
	tree_set_number(arena, map, "revision", f->status.revision);
	tree_set_number(arena, map, "dbSize", f->status.db_size);
	tree_set_number(arena, map, "dbSizeInUse", f->status.db_in_use);
	if (*f->status.storage_version)
		tree_set_string(arena, map, "storageVersion", f->status.storage_version);
	tree_set_number(arena, map, "raftTerm", f->status.term);
	tree_set_number(arena, map, "raftIndex", f->status.raft_index);
	tree_set_number(arena, map, "raftApplied", f->status.raft_applied);
	if (m->lag_known)
		tree_set_number(arena, map, "lag", m->lag);
	if (s->nodes[i].metrics.fsync_ms)
		tree_set_number(arena, map, "fsyncP99Ms", s->nodes[i].metrics.fsync_ms);
	if (s->nodes[i].metrics.commit_ms)
		tree_set_number(arena, map, "commitP99Ms", s->nodes[i].metrics.commit_ms);
	return map;
}

static uint64_t seconds_since(const struct status *s, uint64_t before)
{
	return s->now > before ? s->now - before : 0;
}

static struct tree *rebuild_tree(struct arena *arena, const struct backup_status *b)
{
	struct tree *map = tree_map(arena);

	tree_set_bool(arena, map, "ready", !b->no_rebuild);
	tree_set_string(arena, map, "keysFrom", b->keys ? b->keys->name : NULL);
	tree_set_string(arena, map, "error", b->no_rebuild);
	tree_set_string(arena, map, "hint", b->for_rebuild);
	return map;
}

static struct tree *backup_tree(struct arena *arena, const struct status *s)
{
	const struct catalog_entry *e = s->backup.newest, *drilled = s->backup.drilled;
	struct tree *map = tree_map(arena), *drill = tree_map(arena);

	if (!s->backup.url)
		return tree_new_string(arena, NULL);
	tree_set_string(arena, map, "store", s->backup.url);
	tree_set_string(arena, map, "error",
			s->backup.error ? s->backup.error
			: e             ? e->error
					: NULL);
	tree_set_number(arena, map, "unreadableMetadata", s->backup.unreadable);
	tree_set_string(arena, map, "name", e ? e->name : NULL);
	if (s->backup.keys || s->backup.no_rebuild)
		tree_set(arena, map, "rebuild", rebuild_tree(arena, &s->backup));
	if (!e)
		return map;
	tree_set_string(arena, map, "state", list_state(e));
	tree_set_time(arena, map, "takenAt", e->metadata.taken_at);
	tree_set_number(arena, map, "ageSeconds", seconds_since(s, e->metadata.taken_at));
	tree_set_number(arena, map, "revision", e->metadata.revision);
	tree_set_string(arena, map, "member", e->metadata.member);
	if (s->backup.wal) {
		tree_set_time(arena, map, "walSince", s->backup.wal->wal_since);
		tree_set_time(arena, map, "walUntil", s->backup.wal->wal_until);
	}
	if (s->backup.base)
		tree_set_time(arena, map, "nodesWalSince", s->backup.base->metadata.taken_at);
	if (s->backup.no_base)
		tree_set_string(arena, map, "nodesWalError", s->backup.no_base);
	if (!drilled)
		return map;
	tree_set_string(arena, drill, "name", drilled->name);
	tree_set_time(arena, drill, "at", drilled->drill.at);
	tree_set_number(arena, drill, "ageSeconds", seconds_since(s, drilled->drill.at));
	tree_set_number(arena, drill, "members", drilled->drill.members);
	tree_set(arena, map, "lastDrill", drill);
	return map;
}

struct tree *findings_tree(struct arena *arena, const struct diagnosis *found)
{
	struct tree *list = tree_list(arena);

	for (const struct finding *f = found->findings; f < found->findings + found->count; f++) {
		struct tree *map = tree_map(arena), *evidence = tree_list(arena);
		for (const char *const *line = f->evidence; *line; line++)
			tree_add(evidence, tree_new_string(arena, *line));
		tree_set_string(arena, map, "kind", finding_kind_name(f->kind));
		tree_set_string(arena, map, "node", f->node);
		tree_set_string(arena, map, "problem", f->problem);
		tree_set(arena, map, "evidence", evidence);
		tree_set_string(arena, map, "remedy", f->command);
		tree_set_string(arena, map, "cost", f->cost);
		tree_set_string(arena, map, "risk", f->risk);
		tree_set_string(arena, map, "advice", f->advice);
		tree_add(list, map);
	}
	return list;
}

struct tree *unchecked_tree(struct arena *arena, const struct status *s)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < s->unchecked.count; i++)
		tree_add(list, tree_new_string(arena, s->unchecked.items[i]));
	return list;
}

struct tree *status_document(struct arena *arena, const struct status *s)
{
	struct tree *top = tree_map(arena), *members = tree_list(arena), *alarms = tree_list(arena),
		    *advice = tree_list(arena), *others = tree_list(arena);
	const struct cluster *c = &s->found->cluster;

	for (size_t i = 0; i < cluster_host_count(c); i++)
		tree_add(i < c->count ? members : others, host_tree(arena, s, i));
	for (size_t i = 0; i < s->alarm_count && i < STATUS_ALARMS_MAX; i++)
		tree_add(alarms, tree_new_string(arena, s->alarms[i]));
	for (size_t i = 0; i < s->advice_count; i++)
		tree_add(advice, tree_new_string(arena, s->advice[i]));
	tree_set_kind(arena, top, "ClusterStatus");
	tree_set_string(arena, top, "name", c->name);
	tree_set_id(arena, top, "id", c->id);
	tree_set_bool(arena, top, "ok", !s->alarm_count);
	tree_set(arena, top, "members", members);
	tree_set(arena, top, "otherHosts", others);
	tree_set(arena, top, "backup", backup_tree(arena, s));
	if (s->cronjobs && s->cronjobs->first)
		tree_set_shared(arena, top, "cronjobs", s->cronjobs);
	tree_set(arena, top, "alarms", alarms);
	tree_set(arena, top, "advice", advice);
	tree_set(arena, top, "notChecked", unchecked_tree(arena, s));
	tree_set(arena, top, "findings", findings_tree(arena, &s->diagnosis));
	return top;
}

static void print_hosts(struct arena *arena, const struct status *s,
			const struct print_settings *print)
{
	static const struct column columns[] = {
		{ "NAME", .key = "node" },
		{ "ROLE", .key = "role" },
		{ "ETCD", .key = "version" },
		{ "REVISION", .key = "revision" },
		{ "DB", .key = "dbSize", .size = true },
		{ "USED", .key = "dbSizeInUse", .size = true },
		{ "QUOTA", .key = "quota", .size = true },
		{ "LAG", .key = "lag" },
		{ "CERT", .key = "certificateDays" },
		{ "API", .key = "apiServer", .good = " ready " },
		{ "HEALTH", .key = "health", .good = " ok " },
		{ "ADDRESS", .key = "address", .wide = true },
		{ "MEMBER", .key = "id", .wide = true },
		{ "TERM", .key = "raftTerm", .wide = true },
		{ "APPLIED", .key = "raftApplied", .wide = true },
		{ "FSYNC-MS", .key = "fsyncP99Ms", .wide = true },
		{ "COMMIT-MS", .key = "commitP99Ms", .wide = true },
		{ "CERT-END", .key = "certificateEnd", .wide = true },
		{ "WHY", .key = "error", .wide = true },
		{ 0 },
	};
	struct tree *rows = tree_list(arena);

	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++) {
		const struct node_status *m = &s->nodes[i];
		struct tree *row = host_tree(arena, s, i);
		tree_add(rows, row);
		if (m->checked.certificate_end)
			tree_set_string(arena, row, "certificateDays",
					m->certificate_days < 0
						? "expired"
						: arena_printf(arena, "%lldd",
							       (long long)m->certificate_days));
	}
	print_list(rows, columns, print);
}

/* Which points in time --at can restore. */
static void print_spans(const struct backup_status *b)
{
	if (b->wal)
		print_field("WAL", "any point in time from %s to %s", TIME_TEXT(b->wal->wal_since),
			    TIME_TEXT(b->wal->wal_until));
	if (b->base)
		print_field("WAL on nodes", "any point in time from %s to now%s",
			    TIME_TEXT(b->base->metadata.taken_at),
			    b->wal ? "" : ", until etcd purges it; archive would keep it");
	else if (b->no_base && !b->wal)
		print_field("WAL on nodes", "%s: %s",
			    b->out_of_reach ? "only the snapshots can be restored"
					    : "the span is not known",
			    b->no_base);
}

static void print_backup(const struct status *s)
{
	const struct backup_status *b = &s->backup;

	if (b->error || !b->newest) {
		print_field("newest snapshot", "%s, in %s", b->error ? "not known" : "none",
			    b->url);
		return;
	}
	const char *state = list_state(b->newest);
	const bool ok = text_same(state, "ok"); /* "ok" would read as a verdict on the age */
	print_field("newest snapshot", "%s in %s, %s old%s%s", b->newest->name, b->url,
		    TIME_AGO(s->now, b->newest->metadata.taken_at), ok ? "" : ", ",
		    ok ? "" : state);
	print_spans(b);
	if (b->drilled)
		print_field("last drill", "%s, %s ago, %llu member%s", b->drilled->name,
			    TIME_AGO(s->now, b->drilled->drill.at),
			    (unsigned long long)b->drilled->drill.members,
			    b->drilled->drill.members == 1 ? "" : "s");
}

static void print_rebuild(const struct backup_status *b)
{
	if (b->no_rebuild)
		print_field("rebuild", "not ready: %s; %s", b->no_rebuild, b->for_rebuild);
	else if (b->keys)
		print_field("rebuild", "ready, with the control plane's files of %s",
			    b->keys->name);
}

static void print_cronjobs(const struct status *s)
{
	for (const struct tree *at = s->cronjobs ? s->cronjobs->first : NULL; at; at = at->next) {
		const char *drill = tree_string(at, "lastDrill"),
			   *last = drill ? drill : tree_string(at, "lastSave");
		uint64_t when;
		if (last && !parse_time(last, &when))
			print_field("cronjob", "%s: %s %s, %s ago", tree_string(at, "cronjob"),
				    drill ? "drilled" : "saved", tree_string(at, "snapshot"),
				    TIME_AGO(s->now, when));
		else
			print_field("cronjob", "%s: nothing done yet", tree_string(at, "cronjob"));
	}
}

int status_print(const struct status *s, const struct print_settings *print, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();

	if (output_is_document(print->output))
		return print_tree(status_document(arena, s), print->output, err);
	if (print->output == OUTPUT_NAME) {
		for (size_t i = 0; i < s->found->cluster.count; i++) {
			const char *name = s->found->cluster.members[i].name;
			print_line("member/%s", name ? name : s->found->hosts[i].node.name);
		}
		return print_flush(err);
	}
	print_hosts(arena, s, print);
	bool has_cronjobs = s->cronjobs && s->cronjobs->first;
	if (s->backup.url || s->alarm_count || s->advice_count || has_cronjobs ||
	    s->diagnosis.count || s->unchecked.count)
		print_line("%s", "");
	if (s->backup.url)
		print_backup(s);
	print_rebuild(&s->backup);
	print_cronjobs(s);
	for (size_t i = 0; i < s->unchecked.count; i++)
		print_field("not checked", "%s", s->unchecked.items[i]);
	for (size_t i = 0; i < s->advice_count; i++)
		print_field("advice", "%s", s->advice[i]);
	for (size_t i = 0; i < s->alarm_count && i < STATUS_ALARMS_MAX; i++)
		print_field("alarm", "%s", s->alarms[i]);
	for (size_t i = 0; i < s->diagnosis.count; i++) {
		const struct finding *f = &s->diagnosis.findings[i];
		print_field("finding", "%s", f->problem);
		for (const char *const *line = f->evidence; *line; line++)
			print_field("evidence", "%s", *line);
		print_field("remedy", "%s", f->command ? f->command : f->advice);
		if (f->risk)
			print_field("RISK", "%s", f->risk);
	}
	return print_flush(err);
}

int finding_hint(const struct finding *f, struct err *err)
{
	return err_hint(err, "%s",
			strlen(f->advice) < sizeof(err->hint) ? f->advice
							      : "follow the advice above");
}
