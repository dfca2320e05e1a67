/* rejoin: the part of missing_members.h that says how a node becomes a member again. */
#include "base/mem.h"
#include "node/quote.h"
#include "plugin/restore/missing_members.h"

/*
 * Whether the name is safe in a shell command.  A member that was never started has its URL in
 * place of a name, and no node.
 */
static bool is_node_name(const char *name)
{
	return *name && !name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.-")];
}

const char *rejoin_reset(const struct cluster *cluster, struct arena *arena)
{
	const struct member *m = &cluster->members[0]; /* kubeadm gives all the same directories */
	scoped(buf) struct buf paths = BUF_INIT(64 * 1024);

	/* one node has named them, and the user runs this on another */
	quote_word(m->data_dir, &paths);
	if (m->wal_dir && !buf_adds(&paths, " "))
		quote_word(m->wal_dir, &paths);
	return arena_printf(arena,
			    "kubeadm reset -f --skip-phases remove-etcd-member; rm -rf %s " RUNS,
			    buf_str(&paths));
}

const char *rejoin_steps(const struct left_out *left_out, const struct play_ctx *ctx,
			 struct arena *arena)
{
	const char *first = NULL, *rest = NULL;

	for (size_t i = 0; i < left_out->count; i++) {
		const char *name = left_out->list[i].name;
		if (!is_node_name(name))
			continue;
		if (first)
			rest = arena_join_list(arena, rest, ", ", name);
		else
			first = name;
	}
	if (!first)
		return NULL;
	if (cluster_is_external(ctx->cluster))
		return arena_printf(
			arena,
			"Add %s%s%s again with the tool that has installed the cluster.  First "
			"disable etcd there and empty its data dir: the old data must not serve.",
			first, rest ? ", " : "", rest ? rest : "");
	return arena_printf(
		arena,
		"To make %s a member again, switch it on and run: kubectl etcd-backup repair node "
		"%s\n"
		"If that machine is gone for good, add --with NAME=ADDRESS of a blank one.%s%s%s",
		first, first, rest ? "\nThen the same with " : "", rest ? rest : "",
		rest ? ".  Switch on one node at a time: together they would serve the old data."
		     : "");
}
