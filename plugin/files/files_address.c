/* files_address: what repair address does beyond the files.  Part of files.h. */
#include "plugin/files/files.h"

#include "cluster/etcd_versions.h"
#include "cluster/member_state.h"
#include "pki/collect.h"
#include "steps/rebuild.h"

enum { ASK_MS = 90 * 1000 };

static int find_move(struct node *node, void *arg, struct err *err)
{
	struct files *f = arg;
	struct surveyed_host *host = &f->facts->hosts[node->index];
	struct pki_host *files = &host->files;
	struct tree *more = tree_list(files->arena);
	scoped(mem) char *peer = url_host(files->has_etcd ? files->member.peer_url : "");
	/* The API server may advertise a router's address, but etcd listens on its own. */
	const char *old = files->has_etcd ? peer : files->api.advertise_address;
	struct host_ref now;

	if (host->unread) {
		err_set(err, ERR_REMOTE, "%s", host->unread);
		return err_hint(err, "name all control planes by the addresses that they have now: "
				     "--nodes NAME=ADDRESS,...");
	}
	if (!host->is_control_plane || !old || !text_is_address(old) || text_is_loopback(old))
		return 0;
	if (probe_identity(node, old, files->arena, deadline_in(ASK_MS), &now, err))
		return -1;
	if (!text_same(old, now.address))
		f->moves[node->index] =
			(struct replacement){ arena_strdup(files->arena, old), now.address };
	tree_add(more, tree_new_string(files->arena, ROOT_KUBECONFIG));
	return pki_files_read_also(node, more, deadline_in(ASK_MS), files, err);
}

static const char *find_server(const struct file_facts *facts)
{
	const struct tree *config = NULL;

	for (size_t i = 0; i < facts->count && !config; i++)
		config = pki_host_pod(&facts->hosts[i].files, ADMIN_CONF);
	return tree_string(tree_get(tree_first(config, "clusters"), "cluster"), "server");
}

int files_plan_moves(struct files *f, struct err *err)
{
	const struct discovery *d = &f->discovery;
	struct arena *arena = f->plan.arena;
	struct tree *moves = tree_map(arena), *old = tree_list(arena);
	const char *before = find_server(f->facts);
	bool has_quorum = d->cluster.count == 1;

	if (fleet_run(d->fleet, find_move, f, NULL, err) ||
	    file_repair_readdress(f->facts, f->moves, f->repairs, err))
		return -1;
	const char *server = find_server(f->facts);
	if (!rebuild_server_is_plain(server))
		return err_set(err, ERR_CONFIG, "no " ADMIN_CONF " tells the address of the API");
	for (size_t i = 0; i < d->cluster.count; i++)
		has_quorum |= member_serves(&d->hosts[i]);
	for (size_t i = 0; i < f->facts->count; i++) {
		tree_add(old, tree_map(arena));
		tree_set_string(arena, old->last, "address", f->moves[i].from);
		tree_set_string(arena, old->last, "now", f->moves[i].to);
		f->repairs[i].no_quorum = !has_quorum;
	}
	tree_set(arena, moves, "old", old);
	tree_set_string(arena, moves, "server", server);
	tree_set_bool(arena, moves, "serverMoved", !text_same(before, server));
	plan_keep(&f->plan, "nodes", known_cluster_list(d, arena));
	if (!has_quorum)
		tree_set_string(arena, moves, "restoreOn",
				cluster_hosts_text(&d->cluster, 0, arena));
	f->plan.ctx.moves = moves;
	/* What the workers are told must not come from a node, so the journal has it, too. */
	plan_keep(&f->plan, "server", tree_get(moves, "server"));
	plan_keep(&f->plan, "serverMoved", tree_get(moves, "serverMoved"));
	/* That restore must not be refused when the files have been changed already. */
	return has_quorum ? 0 : etcd_versions_check_writable(d, NULL, err);
}
