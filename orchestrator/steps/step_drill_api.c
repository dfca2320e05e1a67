/*
 * step_drill_api: runs a temporary API server on the drill's etcd, on one node, to check that it
 * starts, serves the snapshot's objects and decrypts Secrets.  It is read-only, and accepts only
 * our certificate.
 */
#include "base/mem.h"
#include "kube/api_resources.h"
#include "kube/apiserver_flags.h"
#include "steps/drill.h"
#include "steps/paths.h"

#include <stdio.h>

enum { ASK_MS = 10 * 1000, POLL_MS = 100, DIAGNOSE_MS = 10 * 1000, MARGIN_MS = 2000 };

static int write_server_files(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			      struct err *err)
{
	const struct certificate *one = ctx->drill->certificate;
	scoped(mem) char *directory = path_run(ctx, DRILL_API_DIR);
	const struct {
		const char *name, *data;
		size_t len;
	} files[] = {
		{ APISERVER_CA, one->ca.data, one->ca.len },
		{ APISERVER_CERT, one->cert.data, one->cert.len },
		{ APISERVER_KEY, one->key.data, one->key.len },
		{ APISERVER_POLICY, apiserver_policy, strlen(apiserver_policy) },
	};

	if (node_run(node, argv("install", "-d", "-m", "0700", directory), deadline, NULL, err))
		return -1;
	for (size_t i = 0; i < LENGTH(files); i++) {
		scoped(mem) char *path = mem_printf("%s/%s", directory, files[i].name);
		if (node_write(node, files[i].data, files[i].len, path, 0600, deadline, err))
			return -1;
	}
	return 0;
}

static int start_server(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	scoped(arena) struct arena *arena = arena_new();
	const struct member *member = self->member ? self->member : &ctx->cluster->members[0];
	scoped(mem) char *peer = self->member ? NULL : url_host(member->listen_client);
	const struct apiserver_scratch scratch = { member->client_url,
						   RUN_PATH(ctx->run, DRILL_API_DIR),
						   ctx->drill->port + DRILL_API };
	const char *flags[APISERVER_FLAGS_MAX];
	struct scratch *s = drill_scratch(node, ctx);
	struct scratch_program server = drill_program(ctx, true);

	server.args = flags;
	server.peer = peer;
	/* a name would have to be looked up */
	server.loopback = !peer || text_same(member->client_url, member->listen_client);
	return apiserver_flags(arena, &self->api, &scratch, flags, err)
		       ? s->driver->start(s, &server, deadline, err)
		       : -1;
}

static int server_is_running(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			     bool *running, struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);
	const struct scratch_program server = drill_program(ctx, true);

	return s->driver->is_running(s, &server, deadline, running, err);
}

/* Reading one Secret shows that the API server has the key it was encrypted with. */
static int read_secret(struct drill_node *drill, struct kube *client,
		       const struct drill_secret *secret, uint64_t deadline, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };
	scoped(mem) char *path =
		mem_printf("/api/v1/namespaces/%s/secrets/%s", secret->namespace_, secret->name);

	if (!kube_do(client, path, NULL, deadline, &answer, err) &&
	    !kube_check_answer(client, path, &answer, err)) {
		if (memmem(answer.body.data, answer.body.len, "\"Secret\"", 8))
			return 0;
		err_set(err, ERR_KUBE, "%s: the response is not a Secret", path);
	}
	drill->snapshot_at_fault = err->cause == CAUSE_UNREADABLE;
	if (drill->snapshot_at_fault && secret->key[0])
		err_hint(err,
			 "the Secret is encrypted with %s: check that this node's encryption "
			 "provider configuration has that key",
			 secret->key);
	return -1;
}

static int read_secrets(struct node *node, const struct play_ctx *ctx, struct kube *client,
			uint64_t deadline, struct err *err)
{
	for (size_t i = 0; i < ctx->drill->secret_count; i++)
		if (read_secret(&play_node(ctx, node)->drill, client, &ctx->drill->secrets[i],
				deadline, err))
			return -1;
	return 0;
}

/* Fails if waiting is pointless: the API server or etcd has exited, or decryption fails. */
static int check_may_get_ready(struct node *node, const struct play_ctx *ctx, struct kube *client,
			       const struct http_answer *answer, bool late, struct err *err)
{
	uint64_t soon = deadline_in(ASK_MS);
	struct err why = ERR_INIT;
	bool running;

	if (server_is_running(node, ctx, soon, &running, err) ||
	    ((!running || late) && drill_why_ended(node, ctx, true, err)))
		return -1;
	/* a decryption failure is permanent; a busy server may recover */
	if (!late || !answer->status || !read_secrets(node, ctx, client, soon, &why) ||
	    (!play_node(ctx, node)->drill.snapshot_at_fault && !err_is_final(&why)))
		return 0;
	*err = why;
	return err_in(err, "the drill's API server cannot become ready");
}

static int wait_ready(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	scoped(kube) struct kube *client = drill_api_client(node, ctx, deadline, err);
	const struct scratch_program server = drill_program(ctx, true);
	/* a browse skips the slowest start-up hook (1 s): reads do not need what it creates */
	const char *path = ctx->drill->alone ? "/readyz?exclude=poststarthook/scheduling/"
					       "bootstrap-system-priority-classes"
					     : "/readyz";
	uint64_t diagnose_at = deadline_in(DIAGNOSE_MS);

	while (client) {
		scoped(http_answer) struct http_answer answer = { 0 };
		struct err why = ERR_INIT;
		bool late = now_ms() >= diagnose_at;
		int failed = kube_do(client, path, NULL, deadline_in(ASK_MS), &answer, &why);
		if (!failed && answer.status == 200)
			return 0;
		if (failed && err_is_final(&why)) {
			*err = why;
			return -1;
		}
		if (check_may_get_ready(node, ctx, client, &answer, late, err))
			return -1;
		if (late)
			diagnose_at = deadline_in(DIAGNOSE_MS);
		if (now_ms() + MARGIN_MS >= deadline) {
			err_set(err, ERR_TIMEOUT,
				"the drill's API server did not become ready in time");
			return scratch_add_log(drill_scratch(node, ctx), &server, err);
		}
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	return -1;
}

int step_start_drill_api(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct scratch_program server = drill_program(ctx, true);
	bool running;

	if (!ctx->drill->api)
		return 0;
	if (server_is_running(node, ctx, deadline, &running, err))
		return -1;
	if (!running &&
	    (own_program_fetch(node, ctx, "kube-apiserver", DRILL_SERVER, deadline, err) ||
	     write_server_files(node, ctx, deadline, err)))
		return -1;
	uint64_t began = now_ms(); /* after the copy, which a restore does not make */
	if (!running && start_server(node, ctx, deadline, err))
		return -1;
	if (scratch_wait_port(drill_scratch(node, ctx), &server, ctx->drill->port + DRILL_API,
			      deadline, err)) {
		drill_why_ended(node, ctx, true, err);
		return -1;
	}
	if (wait_ready(node, ctx, deadline, err))
		return -1;
	self->drill.api_started_ms = now_ms() - began;
	return 0;
}

int step_stop_drill_api(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);
	const struct scratch_program server = drill_program(ctx, true);

	if (s->driver->stop(s, &server, deadline, err))
		return -1;
	return s->driver->remove(s, DRILL_API_DIR, deadline, err);
}

/* list: not_served, not_counted or unanswered, which have the same size. */
static void add_uncounted(struct drill_node *drill, char *list, const struct object_count *what)
{
	size_t len = strlen(list);

	drill->unserved += what->count;
	snprintf(list + len, sizeof(drill->not_served) - len, "%s%s (%llu)", len ? ", " : "",
		 what->resource, (unsigned long long)what->count);
}

/* The API server does not know the resource, or its group has not answered. */
static void add_unknown(struct drill_node *drill, const struct api_resources *resources,
			const struct object_count *what)
{
	bool unanswered = api_resources_may_have(resources, what->resource);

	if (unanswered)
		snprintf(drill->silent_groups, sizeof(drill->silent_groups), "%s",
			 resources->unanswered_groups);
	add_uncounted(drill, unanswered ? drill->unanswered : drill->not_served, what);
}

/* Counts at the snapshot's revision, to ignore objects that the API server has created since. */
static int count_objects(struct node *node, const struct play_ctx *ctx, struct kube *client,
			 uint64_t deadline, struct err *err)
{
	struct drill_node *drill = &play_node(ctx, node)->drill;
	const struct object_counts *objects = ctx->drill->objects;
	scoped(arena) struct arena *arena = arena_new();
	struct api_resources resources;

	drill->api_objects = drill->api_resources = drill->unserved = 0;
	drill->not_served[0] = drill->not_counted[0] = drill->unanswered[0] = '\0';
	if (api_resources_read(client, arena, deadline, &resources, err))
		return -1;
	for (size_t i = 0; i < objects->resource_count; i++) {
		const struct object_count *want = &objects->resources[i];
		const struct api_resource *resource =
			api_resources_find(&resources, want->resource);
		uint64_t count;
		/* kube-apiserver keeps these records for itself: they are no API objects */
		if (!want->resource[0] || text_same(want->resource, "masterleases") ||
		    text_same(want->resource, "peerserverleases") ||
		    text_same(want->resource, "ranges"))
			continue;
		if (!resource) {
			add_unknown(drill, &resources, want);
			continue;
		}
		if (api_resources_count(client, resource, ctx->snapshot_revision, deadline, &count,
					err)) {
			/* conversion webhooks run in the real cluster, out of our reach */
			if (err->cause != CAUSE_CONVERSION)
				return -1;
			*err = ERR_INIT;
			add_uncounted(drill, drill->not_counted, want);
			continue;
		}
		if (count != want->count)
			return err_set(err, ERR_UNSAFE,
				       "%s: %llu in the API, but %llu in the snapshot",
				       want->resource, (unsigned long long)count,
				       (unsigned long long)want->count);
		drill->api_objects += count;
		drill->api_resources++;
	}
	return 0;
}

int step_read_drill_api(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct drill_node *drill = &play_node(ctx, node)->drill;

	if (!ctx->drill->api)
		return 0;
	scoped(kube) struct kube *client = drill_api_client(node, ctx, deadline, err);
	/* read Secrets first: a decryption failure would also break the count */
	if (client && !read_secrets(node, ctx, client, deadline, err) &&
	    !count_objects(node, ctx, client, deadline, err))
		return 0;
	drill->snapshot_at_fault |= err->code == ERR_UNSAFE;
	if (drill_why_ended(node, ctx, true, err))
		drill->snapshot_at_fault = false;
	return -1;
}
