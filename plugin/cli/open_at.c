#include "plugin/cli/open_at.h"

#include "cluster/database_files.h"
#include "cluster/premises.h"
#include "plugin/cli/output.h"
#include "plugin/cli/prompt.h"

/* *err says what is wrong.  0: the user wants to go on.  --yes is no answer to this. */
static int ask(struct err *err)
{
	struct err answer = ERR_INIT;

	if (err->code != ERR_UNSAFE || !prompt_possible())
		return -1;
	print_warning("%s", err->text);
	if (prompt_typed("Type yes to take that point in time", "yes", &answer))
		return -1;
	*err = ERR_INIT;
	return 0;
}

/* If the nodes are optional and out of reach, *cluster is left without an arena. */
static int find_nodes(const struct pitr_settings *settings, const struct metadata *inventory,
		      bool optional, struct discovery *cluster, struct err *err)
{
	const bool wants_last = !strncmp(settings->at, "last", strlen("last"));

	cluster->use_earlier_nodes = true;
	if (!discover_once(settings->discover, inventory, cluster, err)) {
		if (wants_last)
			database_files_survey(cluster, false);
		return 0;
	}
	if (!optional || err->code == ERR_USAGE || err_is_final(err))
		return -1;
	const bool refused =
		err->code == ERR_HOSTKEY || (err->code == ERR_SSH && !discover_is_unreachable(err));
	if (refused && wants_last && !settings->allow_incomplete)
		return err_in(err, "the nodes may have later changes than the store "
				   "(--allow-incomplete does without them)");
	print_warning("no node's WAL is read: %s", err->text);
	*err = ERR_INIT;
	discovery_release(cluster);
	return 0;
}

/* The recovery point is chosen now, and a question or the replay may then take hours. */
static int note_premises(struct discovery *cluster, struct err *err)
{
	if (!cluster || !cluster->arena || cluster->no_ssh || cluster->blank || cluster->premises)
		return 0;
	cluster->premises = premises_note(cluster, err);
	return cluster->premises ? 0 : -1;
}

int snapshot_open_at(const struct pitr_settings *settings, const char *name,
		     struct discovery *cluster, struct snapshot *out, struct err *err)
{
	if (!settings->at)
		return snapshot_open(settings->snapshot, name, out, err);
	scoped(discovery) struct discovery own = { .needs = NEED_ONE_HOST };
	scoped(pitr) struct pitr *pitr = pitr_new(settings, name);
	struct discovery *nodes = cluster ? cluster : &own;
	const bool optional = !cluster && (name || settings->snapshot->store->from);
	const struct metadata *inventory;

	const bool failed =
		pitr_open(pitr, &inventory, err) ||
		(settings->discover && find_nodes(settings, inventory, optional, nodes, err)) ||
		note_premises(cluster, err) || pitr_plan(pitr, nodes->arena ? nodes : NULL, err) ||
		pitr_check_signer(pitr, err) || (pitr_check_reach(pitr, err) && ask(err)) ||
		pitr_replay(pitr, err) || (pitr_verify(pitr, err) && ask(err));
	pitr_take(pitr, out);
	if (!failed && cluster) /* a replay can take an hour */
		discover_refresh(cluster);
	return failed ? -1 : 0;
}
