/* Each entry describes what a step checks.  Update the entry when you change the step. */
#include "plugin/run/report/report.h"

struct step_check {
	const char *step;
	bool undo;
	bool repeated;        /* a resumed run repeats the check, so it may report it */
	const char *playbook; /* NULL: any */
	const char *what, *how;
};

static const struct step_check step_checks[] = {
	{ "put-snapshot", false, false, NULL, "Every node got exactly this snapshot.",
	  "Each node computed the SHA-256 of the file it received; it matches the one in this "
	  "report." },
	{ "build-member", false, false, "restore", "Each member was built with the expected ids.",
	  "Before anything was stopped, the ids in the new WAL were compared with "
	  "those derived from the peer URLs and the run's token." },
	{ "build-member", false, false, "drill", "Each member was built with the expected ids.",
	  "The ids in the new WAL were compared with those derived from the drill's "
	  "peer URLs and token." },
	{ "stop-apiserver", false, false, NULL, "No API server could write any more.",
	  "No node had a kube-apiserver process left, or anything listening on its port." },
	{ "stop-etcd", false, false, NULL, "No member was still using the data.",
	  "No node had an etcd process left, anything listening on its ports, or a lock on the "
	  "database." },
	{ "wait-etcd", false, true, "restore",
	  "All members serve the same data, as one new cluster.",
	  "Each member reported the expected member id, cluster id and voters, a leader, and no "
	  "alarms or errors except those from the snapshot.  HashKV is the same on all members." },
	{ "clear-alarms", false, true, NULL, "No alarm is active.",
	  "The alarms from the snapshot were disarmed, and etcd was checked again." },
	{ "wait-apiserver", false, true, NULL, "Every API server is ready.",
	  "/readyz on each node returned 200." },
	{ "wait-controllers", false, true, NULL,
	  "The controller manager and the scheduler are working.",
	  "etcd shows that both have acquired their leases again." },
	{ "check-cluster", false, true, NULL, "The API accepts writes.",
	  "A ConfigMap and a Pod went through admission, with dryRun=All." },
	{ "adopt-node", false, true, NULL, "Every new control plane has its Node.",
	  "Each was read from the API, and has the label of a control plane." },
	{ "swap-data-back", true, true, NULL, "The data from before the run is back in place.",
	  "The renames were undone on every node that had reached this step." },
	{ "start-etcd", true, true, NULL, "etcd is running as before.",
	  "The original manifests are back, and etcd is listening wherever it was before." },
	{ "start-apiserver", true, true, NULL, "The API servers are running as before.",
	  "The original manifests are back, and the API servers are listening wherever they were "
	  "before." },
	{ "compare-health", true, true, NULL, "What was well before the run is well again.",
	  "Each member has the ids, number of members and leader that it had, and each API server "
	  "that was ready is ready." },
	{ "stop-drill-api", true, true, "drill", "The drill's API servers have stopped.",
	  "Every node was searched for processes running their executable; none was left." },
	{ "stop-drill", true, true, "drill", "The drill's etcd members have stopped.",
	  "Their processes were terminated, and none was left." },
	{ "drop-member", true, true, "drill", "The restored data is gone.",
	  "Each member's directory was removed." },
};

/* This replaces its step's entry above if etcd's auth denied HashKV to a member's certificate. */
static const struct step_check without_hash = {
	.step = "wait-etcd",
	.what = "All members are serving as one new cluster; HashKV was not compared.",
	.how = "Each member reported the expected member id, cluster id and voters, a leader, and "
	       "no alarms or errors except those from the snapshot.  etcd's auth denied HashKV to "
	       "the members' certificates.",
};

/* What a proof in a drill's result means, and which step made it. */
struct drill_check {
	const char *name, *step, *what, *how;
};

static const struct drill_check drill_checks[] = {
	{ "alarms", "wait-drill", "No alarm came with the snapshot.", "Each member was asked" },
	{ "ids", "wait-drill", "All members are serving as the expected cluster.",
	  "Each member's id and cluster id were compared with those derived from the peer URLs and "
	  "the drill's token" },
	{ "voters", "wait-drill", "Every member is a voter.",
	  "Each member's list of members was checked" },
	{ "leader", "prove-drill", "The members agree on one leader.",
	  "Each member was asked for its leader" },
	{ "HashKV", "prove-drill", "Every member has the snapshot's data.",
	  "Each member's HashKV was compared with the one computed from the file" },
	{ "read", "prove-drill", "The members answer with a quorum.", "A read" },
	{ "write", "read-drill", "The members accept writes.", "A write" },
	{ "API server", "start-drill-api", "An API server becomes ready on the restored data.",
	  "Its /readyz was checked" },
	{ "objects", "read-drill-api", "Every object is served.",
	  "Counted resource by resource through the API server, and in the file" },
	{ "secrets", "read-drill-api", "Secrets can be read, whatever key they are encrypted with.",
	  "Read through the API server, and never shown" },
};

static bool any_hash_refused(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (ctx->nodes[i].hash_refused)
			return true;
	return false;
}

static bool all_hashes_proved(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (!ctx->nodes[i].hash_proved)
			return false;
	return ctx->cluster->count != 0;
}

static void add_check(struct arena *arena, struct tree *list, const char *step, const char *what,
		      const char *how)
{
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "step", step);
	tree_set_string(arena, map, "what", what);
	tree_set_string(arena, map, "how", how);
	tree_add(list, map);
}

/* Whether a successful step had nothing to check, or could not check it. */
static bool checked_nothing(const struct play_ctx *ctx, const char *step)
{
	if (strcmp(step, "clear-alarms") == 0)
		return !ctx->snapshot_alarms || play_alarms_left(ctx);
	if (strcmp(step, "check-cluster") == 0)
		return !ctx->nodes[play_first(ctx, ROLE_APISERVER)].write_accepted;
	if (strcmp(step, "compare-health") == 0)
		return play_note_error(ctx) || play_any_left_out(ctx);
	return strcmp(step, "wait-controllers") == 0 &&
	       !ctx->nodes[play_first(ctx, ROLE_APISERVER)].controllers_work;
}

/* Adds the checks of the forward steps or, with `undo`, of the undo steps. */
static void add_step_checks(struct arena *arena, struct tree *list, const struct report *r,
			    bool undo)
{
	const struct play_ctx *ctx = r->ctx;
	/* these build and prove their members as a restore does */
	const char *playbook = text_among(ctx->playbook, " rebuild rollback repair-database ")
				       ? "restore"
				       : ctx->playbook;

	for (size_t i = 0; i < LENGTH(step_checks); i++) {
		const struct step_check *c = &step_checks[i];
		if (c->undo != undo || (r->earlier && !c->repeated) ||
		    (c->playbook && strcmp(c->playbook, playbook) != 0) ||
		    !progress_ended_well(r->progress, c->step, undo) ||
		    checked_nothing(ctx, c->step))
			continue;
		if (text_same(c->step, without_hash.step) && any_hash_refused(ctx))
			c = &without_hash;
		add_check(arena, list, undo ? arena_printf(arena, "undo:%s", c->step) : c->step,
			  c->what, c->how);
	}
}

/* Returns NULL for a remark, such as "not served", which verifies nothing. */
static const struct drill_check *find_drill_check(const char *name)
{
	for (size_t i = 0; i < LENGTH(drill_checks); i++)
		if (strcmp(drill_checks[i].name, name) == 0)
			return &drill_checks[i];
	return NULL;
}

static void add_drill_checks(struct arena *arena, struct tree *list, const struct drill_report *d)
{
	for (size_t i = 0; i < d->proof_count; i++) {
		const struct drill_check *c = find_drill_check(d->proofs[i].name);
		if (!c)
			continue;
		const char *what = c->what;
		if (strcmp(c->name, "objects") == 0 && d->unserved)
			what = arena_printf(arena,
					    "Every object is served, except %llu whose resources "
					    "could not be counted.",
					    (unsigned long long)d->unserved);
		add_check(arena, list, c->step, what,
			  arena_printf(arena, "%s: %s.", c->how, d->proofs[i].message));
	}
}

struct tree *report_drill_remarks(struct arena *arena, const struct drill_report *drill)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < drill->proof_count; i++) {
		const struct drill_proof *one = &drill->proofs[i];
		if (!find_drill_check(one->name))
			tree_addf(arena, list, "%s: %s", one->name, one->message);
	}
	return list;
}

static const char *how_snapshot_was_read(const struct report *r)
{
	if (!r->drill && r->earlier)
		return "Checked before the first step: the SHA-256 at the end of the file, and "
		       "that the database's recorded size matches the file.";
	return r->snapshot->has_metadata
		       ? "Checked before the first step: the SHA-256 at the end of the file, every "
			 "page and key of the database, and that the snapshot matches its metadata."
		       : "Checked before the first step: the SHA-256 at the end of the file, and "
			 "every page and key of the database.";
}

struct tree *report_checks(struct arena *arena, const struct report *r)
{
	struct tree *list = tree_list(arena);

	if (r->snapshot->file.sha256[0])
		add_check(arena, list, "snapshot", "The snapshot is intact.",
			  how_snapshot_was_read(r));
	add_step_checks(arena, list, r, false);
	if (r->drill)
		add_drill_checks(arena, list, r->drill);
	add_step_checks(arena, list, r, true);
	if (all_hashes_proved(r->ctx) && progress_ended_well(r->progress, "wait-etcd", false))
		add_check(arena, list, "wait-etcd", "Every member has the snapshot's data.",
			  "Each member's HashKV was compared with the one computed from the file.");
	if (r->ctx->endpoint_ready && !play_note_error(r->ctx) && !play_any_left_out(r->ctx) &&
	    progress_ended_well(r->progress, "wait-apiserver", false))
		add_check(arena, list, "wait-apiserver",
			  "The API is ready at the address that clients use.",
			  "/readyz at the kubeconfig's address returned 200.");
	return list;
}
