/*
 * plan_forecast: how long the API will be down in the planned restore, by the last drill of the
 * same snapshot.
 */
#pragma once

#include "base/tree.h"
#include "etcd/cluster.h"
#include "plugin/cli/options.h"
#include "plugin/snapshot/open_snapshot.h"
#include "snapshot/drill_report.h"

struct plan_forecast {
	bool drilled; /* this snapshot passed a drill: `drill` is its report */
	struct drill_report drill;
	const char *hint; /* the command that drills the snapshot; only in a dry run */
};

/*
 * Looks for the report beside the snapshot, for 5 seconds at most; strings go to the arena.  Any
 * failure means that no drill is known.
 */
void plan_forecast_find(const struct options *opts, const struct snapshot *snapshot,
			struct arena *arena, struct plan_forecast *out);

/*
 * Why the drill's figure does not hold for a restore of that cluster, in the arena; NULL: it does.
 */
const char *plan_forecast_mismatch(const struct drill_report *drill, const struct cluster *now,
				   struct arena *arena);

/*
 * The forecast for a restore of that cluster, as a sentence in the arena; NULL: there is nothing to
 * say.
 */
const char *plan_forecast_words(const struct plan_forecast *forecast, const struct cluster *cluster,
				struct arena *arena);

/* The same for a document; NULL: not known. */
struct tree *plan_forecast_document(const struct plan_forecast *forecast,
				    const struct cluster *cluster, struct arena *arena);
