#include "pitr/cluster_wal.h"

#include "cluster/database_files.h"
#include "cluster/member_state.h"
#include "cluster/node_clocks.h"
#include "node/scripts.h"
#include "steps/paths.h"

enum { LIST_MS = 30 * 1000, LIST_MAX = 64 * 1024, EARLIER_MAX = 16 };

struct member_wal {
	struct wal_reader *reader;
	uint64_t db_index, db_term; /* the last entry that its database has applied; 0: not known */
};

struct gathering {
	const struct discovery *d;
	struct member_wal live[CLUSTER_MEMBERS_MAX], earlier[CLUSTER_MEMBERS_MAX][EARLIER_MAX];
};

/*
 * A WAL does not call its last entries committed, so it needs the database that went aside with it.
 */
static bool open_set_aside(struct node *node, const char *data_dir, const char *path,
			   struct member_wal *wal)
{
	const char *run = strstr(path, "/.before-");

	if (!run || !path_is_plain(path) || !(wal->reader = wal_reader_open(node, path, NO_ERR)))
		return false;
	scoped(mem) char *old_data =
		mem_printf("%s%.*s", data_dir, (int)strcspn(run + 1, "/") + 1, run);
	database_files_applied(node, old_data, &wal->db_index, &wal->db_term);
	return true;
}

/* Runs are named by their time, so the newest are the last lines. */
static void open_earlier(struct node *node, const char *data_dir, const char *wal,
			 struct member_wal earlier[EARLIER_MAX])
{
	scoped(buf) struct buf list = BUF_INIT(LIST_MAX);
	struct err why = ERR_INIT;
	size_t count = 0;

	if (node_run(node, argv(SH(wals_before), data_dir, wal), deadline_in(LIST_MS), &list, &why))
		log_at(1, "%s: %s", node->name, why.text);
	for (buf_trim(&list); list.len && count < EARLIER_MAX; buf_trim(&list)) {
		const char *newline = text_last(list.data, list.len, '\n');
		const char *path = newline ? newline + 1 : list.data;
		if (open_set_aside(node, data_dir, path, &earlier[count]))
			count++;
		list.len = (size_t)(path - list.data);
	}
}

static int open_wals(struct node *node, void *arg, struct err *err)
{
	struct gathering *g = arg;
	const struct member *m = &g->d->cluster.members[node->index];
	struct member_wal *live = &g->live[node->index];
	scoped(mem) char *wal = path_wal(m->data_dir, m->wal_dir);

	if (!g->d->no_ssh) {
		open_earlier(node, m->data_dir, wal, g->earlier[node->index]);
		if (!member_runs(&g->d->hosts[node->index]))
			database_files_applied(node, m->data_dir, &live->db_index, &live->db_term);
	}
	if (member_is_stray(g->d, node->index))
		return 0;
	live->reader = wal_reader_open(g->d->no_ssh ? NULL : node, wal, err);
	return live->reader ? 0 : -1;
}

static void add_member(struct wal_joined *joined, const struct member_wal *wal)
{
	if (wal->reader)
		wal_joined_add_member(joined, wal->reader, wal->db_index, wal->db_term);
}

static struct wal_outage describe_outage(const struct gathering *g)
{
	struct wal_outage outage = { .cluster_id = 0 };

	for (size_t i = 0; i < g->d->cluster.count; i++) {
		const struct member_wal *live = &g->live[i];
		if (member_serves(&g->d->hosts[i]))
			return (struct wal_outage){ .cluster_id = 0 };
		if (live->reader && !outage.cluster_id)
			outage.cluster_id = live->reader->cluster_id;
		if (live->reader || !live->db_index)
			continue;
		outage.databases++;
		outage.term = live->db_term > outage.term ? live->db_term : outage.term;
		outage.applied = live->db_index > outage.applied ? live->db_index : outage.applied;
	}
	return outage;
}

struct wal_joined *cluster_wal_open(const struct discovery *d)
{
	const size_t count = d ? d->cluster.count : 0;
	struct wal_joined *wal =
		wal_joined_new(d ? count + d->missing_count + d->left_out.count : 0);
	struct gathering g = { .d = d };
	struct err errs[FLEET_MAX];
	bool only[FLEET_MAX] = { false };
	size_t hosts[CLUSTER_MEMBERS_MAX];

	*wal_joined_clocks(wal) = node_clocks_ask(d);
	for (size_t i = 0; i < count; i++)
		only[i] = d->hosts[i].read && d->cluster.members[i].data_dir;
	if (count && d->fleet && fleet_each(d->fleet, open_wals, &g, only, errs, NULL, NULL))
		for (size_t i = 0; i < count; i++)
			if (errs[i].code)
				log_warning("cannot read the WAL of %s: %s", d->hosts[i].node.name,
					    errs[i].text);

	if (d)
		wal_joined_set_outage(wal, describe_outage(&g));
	for (size_t i = 0, usable = d ? cluster_order_members(d, hosts) : 0; i < usable; i++)
		add_member(wal, &g.live[hosts[i]]);
	for (size_t age = 0; age < EARLIER_MAX; age++)
		for (size_t i = 0; i < count; i++)
			add_member(wal, &g.earlier[i][age]);
	return wal;
}
