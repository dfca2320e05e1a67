#include "steps/run_state.h"

#include "base/json.h"
#include "service/park_manifest.h"
#include "steps/paths.h"

#include <stdio.h>
#include <stdlib.h>

enum { STATE_MAX = 64 * 1024, LOCK_MAX = 4096, LIST_MAX = 256 * 1024 };

const char *phase_text(enum run_phase phase)
{
	static const char *const texts[] = { "nothing done",     "locked",
					     "snapshot staged",  "control plane partly stopped",
					     "etcd stopped",     "data swapped",
					     "new data in etcd", "API server started" };

	return texts[phase];
}

bool is_run_name(const char *name)
{
	const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");

	return len && len < RUN_ID_SIZE && !name[len] && *name != '-';
}

enum { WHOLE_LENGTH = sizeof("20261121t104107-7f3a") - 1 };

bool run_is_part(const char *run)
{
	return strlen(run) > WHOLE_LENGTH && run[WHOLE_LENGTH] == '-';
}

const char *run_whole(const char *run, char out[RUN_ID_SIZE])
{
	snprintf(out, RUN_ID_SIZE, "%.*s", run_is_part(run) ? WHOLE_LENGTH : RUN_ID_SIZE - 1, run);
	return out;
}

bool run_belongs_to(const char *run, const char *whole)
{
	return text_same(run, whole) || text_same(RUN_WHOLE(run), whole);
}

enum field_kind { FIELD_TEXT, FIELD_NUMBER, FIELD_NUMBER_32, FIELD_ID, FIELD_BOOL, FIELD_TREE };

#define FIELD(key, kind, name)                                     \
	{                                                          \
		key, FIELD_##kind, offsetof(struct play_ctx, name) \
	}

/* The record of a run: the fields of struct play_ctx that outlive its process. */
static const struct field {
	const char *key;
	enum field_kind kind;
	size_t offset;
} fields[] = {
	FIELD("playbook", TEXT, playbook),
	FIELD("playbookSHA256", TEXT, playbook_sha256),
	FIELD("playbookText", TEXT, playbook_text),
	FIELD("target", TEXT, target_run),
	FIELD("initialCluster", TEXT, initial_cluster),
	FIELD("ignoredChecks", TREE, ignored_checks),
	FIELD("snapshotSHA256", TEXT, snapshot_sha256),
	FIELD("snapshotSize", NUMBER, snapshot_size),
	FIELD("snapshotDbSize", NUMBER, db_size),
	FIELD("snapshotRevision", NUMBER, snapshot_revision),
	FIELD("snapshotInUse", NUMBER, snapshot_in_use),
	FIELD("snapshotHashKnown", BOOL, snapshot_hash.known),
	FIELD("snapshotHashKV", NUMBER_32, snapshot_hash.plain.hash),
	FIELD("snapshotCompactRevision", NUMBER, snapshot_hash.plain.compact_revision),
	FIELD("snapshotCompactedSum", NUMBER_32, snapshot_hash.compacted),
	FIELD("bumpRevision", NUMBER, bump_revision),
	FIELD("carriedAlarms", NUMBER_32, snapshot_alarms),
	FIELD("carriedAuth", BOOL, snapshot_has_auth),
	FIELD("keepRunning", BOOL, keeps_running),
	FIELD("keepAlarms", BOOL, keep_alarms),
	FIELD("unknownNodes", TEXT, nodes_joined_later),
	FIELD("catchUpIndex", NUMBER, catch_up_after.index),
	FIELD("catchUpTerm", NUMBER, catch_up_after.term),
	FIELD("catchUpCRC", NUMBER_32, catch_up_after.crc),
	FIELD("catchUpClusterID", ID, catch_up_timeline),
	FIELD("join", TREE, join),
	FIELD("survivor", TREE, survivor),
	FIELD("moves", TREE, moves),
	FIELD("alone", BOOL, alone),
	FIELD("partial", BOOL, partial),
	FIELD("newFiles", BOOL, new_files),
};

static void write_record(const struct play_ctx *ctx, struct arena *arena, struct tree *out)
{
	tree_set_string(arena, out, "initialClusterToken", ctx->token);
	for (const struct field *f = fields; f < fields + LENGTH(fields); f++) {
		const void *value = (const char *)ctx + f->offset;
		if (f->kind == FIELD_TEXT)
			tree_set_string(arena, out, f->key, *(const char *const *)value);
		else if (f->kind == FIELD_NUMBER)
			tree_set_number(arena, out, f->key, *(const uint64_t *)value);
		else if (f->kind == FIELD_NUMBER_32)
			tree_set_number(arena, out, f->key, *(const uint32_t *)value);
		else if (f->kind == FIELD_ID)
			tree_set_id(arena, out, f->key, *(const uint64_t *)value);
		else if (f->kind == FIELD_BOOL)
			tree_set_bool(arena, out, f->key, *(const bool *)value);
		else
			tree_set_shared(arena, out, f->key, *(const struct tree *const *)value);
	}
}

static void read_record(const struct tree *state, struct play_ctx *out)
{
	const char *token = tree_string(state, "initialClusterToken");

	snprintf(out->token, TOKEN_SIZE, "%s", token ? token : "");
	for (const struct field *f = fields; f < fields + LENGTH(fields); f++) {
		void *value = (char *)out + f->offset;
		const char *text = tree_string(state, f->key);
		if (f->kind == FIELD_TEXT)
			*(const char **)value = text;
		else if (f->kind == FIELD_NUMBER)
			*(uint64_t *)value = tree_number(state, f->key);
		else if (f->kind == FIELD_NUMBER_32)
			*(uint32_t *)value = (uint32_t)tree_number(state, f->key);
		else if (f->kind == FIELD_ID)
			*(uint64_t *)value = text ? strtoull(text, NULL, 16) : 0;
		else if (f->kind == FIELD_BOOL)
			*(bool *)value = tree_is_true(state, f->key);
		else
			*(const struct tree **)value = tree_get(state, f->key);
	}
	out->snapshot_hash.plain.revision = out->snapshot_revision;
}

int run_state_write(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(STATE_MAX);
	const struct play_node *self = play_node(ctx, node);
	struct tree *state = tree_map(arena), *joined = tree_map(arena);

	tree_set_kind(arena, state, "RunState");
	tree_set_number(arena, state, "format", RUN_FORMAT);
	tree_set_string(arena, state, "run", ctx->run);
	tree_set_string(arena, state, "since", TIME_TEXT(now_unix()));
	tree_set_string(arena, state, "operator", ctx->operator);
	tree_set_string(arena, state, "cluster", ctx->cluster->name);
	write_record(ctx, arena, state);
	if (self->member) {
		tree_set_string(arena, state, "member", self->member->name);
		tree_set_string(arena, state, "dataDir", self->member->data_dir);
		tree_set_string(arena, state, "walDir", self->member->wal_dir);
		tree_set_bool(arena, state, "dataDirExisted", self->data_existed);
	}
	tree_set_string(arena, state, "otherHosts",
			cluster_hosts_text(ctx->cluster, ctx->cluster->count, arena));
	tree_set_string(arena, state, "votersBefore", self->voters_before);
	/* each host notes those of all, for the process may die before every host has its record */
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		tree_set_shared(arena, joined, run_state_host_key(ctx->cluster, i),
				ctx->nodes[i].joined_later);
	tree_set(arena, state, "joinedLater", joined);
	if (ctx->drill) {
		tree_set_number(arena, state, "drillPort", ctx->drill->port);
		tree_set_number(arena, state, "drillLimitSeconds", ctx->drill->limit_s);
	}
	if (json_write(state, false, &text, err))
		return -1;
	return node_write(node, text.data, text.len, RUN_PATH(ctx->run, "state.json"), 0600,
			  deadline, err);
}

int run_state_update_bump(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(STATE_MAX);
	scoped(mem) char *built = path_run(ctx, MARK_BUILT);
	scoped(mem) char *path = path_run(ctx, "state.json");

	if (!ctx->bump_revision)
		return 0;
	if (node_read(node, path, deadline, &text, err))
		return -1;
	const struct tree *state = json_parse(arena, buf_str(&text), text.len, STATE_MAX, err);
	if (!state)
		return err_in(err, "%s", path);
	if (tree_number(state, "bumpRevision") == ctx->bump_revision)
		return 0;
	for (struct tree *at = state->first; at; at = at->next)
		if (text_same(at->key, "bumpRevision")) {
			at->text = tree_new_number(arena, ctx->bump_revision)->text;
			at->len = strlen(at->text);
		}
	buf_clear(&text);
	if (json_write(state, false, &text, err) ||
	    node_run(node, argv("rm", "-f", built), deadline, NULL, err))
		return -1;
	return node_write(node, text.data, text.len, path, 0600, deadline, err);
}

/* state.json is untrusted, and these fields become parts of paths. */
static int check_paths(const struct run_state *state, struct err *err)
{
	const char *wal = state->wal_dir;
	bool needed = strcmp(state->ctx.playbook, "rollback") == 0 ||
		      strcmp(state->ctx.playbook, "clean") == 0;

	if (!state->cluster || !*state->cluster)
		return err_set(err, ERR_CONFIG, "cluster is missing");
	if (state->ctx.target_run ? !is_run_name(state->ctx.target_run) : needed)
		return err_set(err, ERR_CONFIG, "target is %s",
			       state->ctx.target_run ? "not the name of a run" : "missing");
	if (state->data_dir && !path_is_plain(state->data_dir))
		return err_set(err, ERR_CONFIG, "dataDir is not a plain path");
	return wal && !path_is_plain(wal) ? err_set(err, ERR_CONFIG, "walDir is not a plain path")
					  : 0;
}

static int state_from_json(const struct tree *state, struct run_state *out, struct err *err)
{
	const char *version = tree_string(state, "apiVersion");
	const char *existed = tree_string(state, "dataDirExisted");
	const uint64_t format = tree_number(state, "format");

	if (!text_same(version, API_VERSION))
		return err_set(err, ERR_CONFIG, "apiVersion is %s, but this program reads %s",
			       version ? version : "missing", API_VERSION);
	if (format != RUN_FORMAT) {
		err_set(err, ERR_CONFIG,
			"this run was started by %s version, which notes its progress in another "
			"way",
			format < RUN_FORMAT ? "an earlier" : "a later");
		return err_hint(err, "finish or undo it, and clean it, with that version; or see "
				     "\"By hand\" in docs/resume.md");
	}
	out->operator= tree_string(state, "operator");
	out->since = tree_string(state, "since");
	out->cluster = tree_string(state, "cluster");
	read_record(state, &out->ctx);
	out->other_hosts = tree_string(state, "otherHosts");
	out->member = tree_string(state, "member");
	out->data_dir = tree_string(state, "dataDir");
	out->wal_dir = tree_string(state, "walDir");
	out->voters_before = tree_string(state, "votersBefore");
	out->joined_later = tree_get(state, "joinedLater");
	out->drill_port = tree_number(state, "drillPort");
	out->drill_limit_s = tree_number(state, "drillLimitSeconds");
	out->data_existed = !existed || strcmp(existed, "true") == 0;
	if ((!out->other_hosts && !out->member) || !out->member != !out->data_dir ||
	    !out->ctx.playbook ||
	    !text_same(out->ctx.token, tree_string(state, "initialClusterToken")))
		return err_set(err, ERR_CONFIG, "member, dataDir, playbook or token is missing");
	return check_paths(out, err);
}

int run_state_probe(struct node *node, const char *run, uint64_t deadline, struct run_state *out,
		    struct err *err)
{
	const char *data = out->data_dir ? out->data_dir : RUNS; /* which has no such directories */
	const char *wal = out->wal_dir ? out->wal_dir : data;
	const struct {
		char *path;
		enum run_phase phase;
	} signs[] = {
		{ service_path(run, "undoing"), PHASE_LOCKED },
		{ service_path(run, MARK_COMMITTED), PHASE_LOCKED },
		{ path_beside(run, data, "snapshot", NULL), PHASE_STAGED },
		{ path_beside(run, data, "restoring", NULL), PHASE_STAGED },
		{ path_beside(run, wal, "restoring", NULL), PHASE_STAGED },
		{ service_path(run, MARK_STOPPED "kube-controller-manager"), PHASE_API_STOPPED },
		{ service_path(run, MARK_STOPPED "kube-apiserver"), PHASE_API_STOPPED },
		{ service_path(run, MARK_STOPPED "etcd"), PHASE_ETCD_STOPPED },
		{ path_beside(run, data, "before", NULL), PHASE_SWAPPED },
		{ path_beside(run, wal, "before", NULL), PHASE_SWAPPED },
		{ service_path(run, MARK_STARTED "etcd"), PHASE_ETCD_STARTED },
		{ service_path(run, MARK_STARTED "kube-apiserver"), PHASE_API_STARTED },
	};
	enum { SIGNS = LENGTH(signs) };
	const char *paths[SIGNS];
	bool there[SIGNS];

	for (size_t i = 0; i < SIGNS; i++)
		paths[i] = signs[i].path;
	int failed = probe_exist(node, paths, SIGNS, deadline, there, err);
	for (size_t i = 0; i < SIGNS; i++)
		free(signs[i].path);
	if (failed)
		return -1;
	out->undoing = there[0];
	out->committed = there[1];
	out->phase = PHASE_LOCKED;
	for (size_t i = 0; i < SIGNS; i++)
		if (there[i] && signs[i].phase > out->phase)
			out->phase = signs[i].phase;
	return 0;
}

int run_state_read(struct node *node, const char *run, struct arena *arena, uint64_t deadline,
		   struct run_state *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(STATE_MAX);
	struct lock lock;
	bool there[2];

	*out = (struct run_state){ .found = false };
	if (!is_run_name(run))
		return err_set(err, ERR_USAGE, "\"%.40s\" is not the name of a run", run);
	scoped(mem) char *directory = service_path(run, NULL);
	scoped(mem) char *path = service_path(run, "state.json");
	if (run_state_read_lock(node, deadline, &lock, err) ||
	    probe_exist(node, argv(directory, path), 2, deadline, there, err))
		return -1;
	out->locked = run_belongs_to(lock.run, run);
	out->begun = there[0];
	if (!there[1])
		return 0;
	if (node_read(node, path, deadline, &text, err))
		return -1;
	const struct tree *state = json_parse(arena, buf_str(&text), text.len, STATE_MAX, err);
	if (!state || state_from_json(state, out, err))
		return err_in(err, "%s", path);
	out->found = true;
	return run_state_probe(node, run, deadline, out, err);
}

int run_state_mark(struct node *node, const struct play_ctx *ctx, const char *mark,
		   uint64_t deadline, struct err *err)
{
	/* Unlike install, this never removes a mark that is there already. */
	return node_run(node, argv("touch", RUN_PATH(ctx->run, mark)), deadline, NULL, err);
}

int run_state_marked(struct node *node, const struct play_ctx *ctx, const char *mark,
		     uint64_t deadline, bool *marked, struct err *err)
{
	return node_exists(node, RUN_PATH(ctx->run, mark), deadline, marked, err);
}

int run_state_write_holder(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			   struct err *err)
{
	if (node_write(node, ctx->holder, strlen(ctx->holder), RUN_PATH(ctx->run, "holder"), 0600,
		       deadline, err))
		return -1;
	play_node(ctx, node)->holder_written = true;
	if (node->guard)
		node->guard->may_be_missing = false;
	return 0;
}

void run_state_forget_holder(struct node *node, const struct play_ctx *ctx)
{
	play_node(ctx, node)->holder_written = false;
	if (node->guard)
		node->guard->may_be_missing = true;
}

/* "run 20261121t104107-7f3a since 2026-11-21T10:41:07Z by root at desk" */
int run_state_read_lock(struct node *node, uint64_t deadline, struct lock *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(LOCK_MAX);
	bool found;

	*out = (struct lock){ .run = "" };
	if (node_exists(node, LOCK_FILE, deadline, &found, err))
		return -1;
	if (!found)
		return 0;
	if (node_read(node, LOCK_FILE, deadline, &text, err))
		return -1;
	buf_trim(&text);
	const char *line = buf_str(&text);
	size_t len = strncmp(line, "run ", 4) == 0 ? strcspn(line + 4, " \n") : 0;
	scoped(mem) char *run = mem_printf("%.*s", (int)len, len ? line + 4 : "");
	if (!is_run_name(run))
		return err_set(err, ERR_REMOTE,
			       LOCK_FILE " is not an etcd-backup lock file: %.100s", line);
	memcpy(out->run, run, len + 1);
	snprintf(out->message, sizeof(out->message), "%.*s", (int)strcspn(line, "\n"), line);
	return 0;
}

int run_state_take_over(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	scoped(mem) char *directory = path_run(ctx, NULL);
	struct lock lock;
	bool ours;

	if (run_state_read_lock(node, deadline, &lock, err))
		return -1;
	ours = strcmp(lock.run, ctx->run) == 0;
	/* a node on which the run has already finished still names the previous holder */
	if (!ours && node_exists(node, RUN_PATH(ctx->run, "holder"), deadline, &ours, err))
		return -1;
	if (!ours)
		return 0;
	/* somebody may have removed the directory by hand: that must not keep us from unlocking */
	if (node_run(node, argv("install", "-d", "-m", "0700", directory), deadline, NULL, err) ||
	    run_state_write_holder(node, ctx, deadline, err))
		return -1;
	return 0;
}

int run_state_list_runs(struct node *node, uint64_t deadline, char runs[][RUN_ID_SIZE], size_t max,
			size_t *count, size_t *older, struct err *err)
{
	scoped(buf) struct buf list = BUF_INIT(LIST_MAX);
	bool found;

	*count = *older = 0;
	if (node_exists(node, RUNS, deadline, &found, err))
		return -1;
	if (!found)
		return 0;
	if (node_run(node, argv("ls", "-1", RUNS), deadline, &list, err))
		return -1;
	for (char *rest = list.data, *name; (name = strsep(&rest, "\n"));) {
		if (!strchr(name, '-') || !is_run_name(name))
			continue;
		if (*count == max) { /* drop the oldest: it is the least likely to be unfinished */
			memmove(runs[0], runs[1], (max - 1) * RUN_ID_SIZE);
			--*count;
			++*older;
		}
		memcpy(runs[(*count)++], name, strlen(name) + 1);
	}
	return 0;
}

int run_state_find_manifest(struct node *node, const char *pod, uint64_t deadline, char **path,
			    struct err *err)
{
	scoped(mem) char *live = path_manifest(pod);
	struct lock lock;
	bool found;

	*path = NULL;
	if (node_exists(node, live, deadline, &found, err))
		return -1;
	if (found) {
		*path = mem_strdup(live);
		return 0;
	}
	if (run_state_read_lock(node, deadline, &lock, err))
		return -1;
	if (!lock.run[0])
		return 0;
	scoped(mem) char *parked = path_of_run(lock.run, "parked", pod);
	if (node_exists(node, parked, deadline, &found, err))
		return -1;
	if (found)
		*path = mem_strdup(parked);
	return 0;
}
