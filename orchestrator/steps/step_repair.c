/*
 * step_repair: puts files on a control plane, lets kubeadm make its certificates, and restarts the
 * pods that need them.  A process keeps what it has read, and a container a directory that was
 * deleted.
 */
#include "base/json.h"
#include "base/log.h"
#include "base/yaml.h"
#include "etcd/etcd_api.h"
#include "etcd/membership.h"
#include "node/scripts.h"
#include "service/park_manifest.h"
#include "steps/kubeadm.h"
#include "steps/paths.h"
#include "steps/rebuild.h"
#include "steps/repair.h"
#include "steps/run_state.h"

#define MARK_CERTS_BEGUN "certs-begun"
#define MARK_CERTS_MADE "certs-made"
#define MARK_PODS_STOPPED "pods-stopped"
#define MARK_AT_ONCE "at-once"         /* its pods do not wait for their turn */
#define MARK_ETCD_SPARED "etcd-spared" /* they restart without etcd */

enum { NOTES_MAX = 64 * 1024, WORDS_MAX = 6, POLL_MS = 200, ASK_MS = 3000, MEMBER_MS = 5000 };
/* A cluster may have a second fault, so nobody waits for long. */
enum { START_MS = 90 * 1000, LEADER_MS = 40 * 1000 };

/* *pod: NULL if the host will have no such manifest. */
static int read_final_pod(struct node *node, const struct play_ctx *ctx, const char *name,
			  struct arena *arena, uint64_t deadline, const struct tree **pod,
			  struct err *err)
{
	scoped(mem) char *incoming = path_of_run(ctx->run, INCOMING, name), *path = NULL;
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	bool comes;

	if (node_exists(node, incoming, deadline, &comes, err) ||
	    (!comes && run_state_find_manifest(node, name, deadline, &path, err)) ||
	    ((comes || path) && node_read(node, comes ? incoming : path, deadline, &text, err)))
		return -1;
	*pod = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, NO_ERR);
	return 0;
}

int repair_read_roles(struct node *node, const struct play_ctx *ctx, struct arena *arena,
		      uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct member *member = arena_alloc(arena, sizeof(*member));
	const struct tree *etcd, *api;
	struct err lacking = ERR_INIT;

	if (read_final_pod(node, ctx, "etcd", arena, deadline, &etcd, err) ||
	    read_final_pod(node, ctx, "kube-apiserver", arena, deadline, &api, err))
		return -1;
	self->member = etcd && !static_pod_member(arena, etcd, member, &lacking) ? member : NULL;
	self->has_api = api && !static_pod_apiserver(arena, api, &self->api, &lacking);
	return 0;
}

int repair_check_kubeadm(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	scoped(buf) struct buf missing = BUF_INIT(4096);

	if (ctx->repair && ctx->repair->nodes[node->index].needs_kubeadm &&
	    node_run(node, argv(SH(missing_programs), "kubeadm"), deadline, &missing, err))
		return -1;
	if (!missing.len)
		return 0;
	err_set(err, ERR_REMOTE, "kubeadm is not on root's PATH: it makes the certificates");
	return err_hint(err, "install the kubeadm of the cluster's version on that node");
}

/* --- before the commit */

/* kind: "keep" or "none", see put_file.sh. */
static int put_aside(struct node *node, const char *run, const struct tree *paths, const char *kind,
		     uint64_t deadline, struct err *err)
{
	for (const struct tree *at = paths ? paths->first : NULL; at; at = at->next)
		if (node_run(node, argv(SH(put_file), run, at->text, kind), deadline, NULL, err))
			return err_in(err, "cannot keep %s", at->text);
	return 0;
}

int step_put_repair(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	scoped(mem) char *run = path_run(ctx, NULL), *incoming = path_run(ctx, INCOMING);
	bool done;

	if (run_state_marked(node, ctx, MARK_FILES_PUT, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	if (!ctx->repair)
		return run_lacks_files(err);
	const struct repair_node *wanted = &ctx->repair->nodes[node->index];
	if (node_run(node, argv("install", "-d", "-m", "0700", incoming), deadline, NULL, err))
		return -1;
	for (const struct tree *at = wanted->run_files->first; at; at = at->next) {
		scoped(mem) char *path = path_run(ctx, at->key);
		if (node_write(node, at->text, at->len, path, 0600, deadline, err))
			return -1;
	}
	for (size_t i = 0; i < wanted->file_count; i++)
		if (run_put_file(node, run, &wanted->files[i], deadline, err))
			return -1;
	if (put_aside(node, run, wanted->kept, "keep", deadline, err) ||
	    put_aside(node, run, wanted->removed, "none", deadline, err) ||
	    kubeadm_keep(node, ctx, wanted->kept, deadline, err) ||
	    kubeadm_keep(node, ctx, wanted->removed, deadline, err))
		return -1;
	return run_state_mark(node, ctx, MARK_FILES_PUT, deadline, err);
}

static const struct tree *read_notes(struct node *node, const struct play_ctx *ctx,
				     struct arena *arena, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(NOTES_MAX);

	return node_read(node, RUN_PATH(ctx->run, REPAIR_NOTES), deadline, &text, err)
		       ? NULL
		       : json_parse(arena, buf_str(&text), text.len, NOTES_MAX, err);
}

static int run_kubeadm(struct node *node, const struct play_ctx *ctx, const struct tree *command,
		       const char *certificates, uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const char *words[WORDS_MAX + 2] = { NULL }, *shown = "kubeadm";
	size_t count = 0;

	for (const struct tree *at = command->first; at && at->text && count < WORDS_MAX;
	     at = at->next) {
		words[count++] = at->text;
		shown = arena_join_list(arena, shown, " ", at->text);
	}
	words[count] = arena_printf(arena, "--config=%s", RUN_PATH(ctx->run, REBUILD_KUBEADM));
	return kubeadm_run(node, words, certificates, deadline, err) ? err_in(err, "%s", shown) : 0;
}

int step_make_certs(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = read_notes(node, ctx, arena, deadline, err);
	bool begun, done;

	if (!notes || run_state_marked(node, ctx, MARK_CERTS_MADE, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	if (run_state_marked(node, ctx, MARK_CERTS_BEGUN, deadline, &begun, err) ||
	    (begun ? kubeadm_rewind(node, ctx, deadline, err)
		   : run_state_mark(node, ctx, MARK_CERTS_BEGUN, deadline, err)))
		return -1;
	for (const struct tree *at = tree_first(notes, "kubeadm"); at; at = at->next)
		if (run_kubeadm(node, ctx, at, tree_string(notes, "pki"), deadline, err))
			return -1;
	if (tree_is_true(notes, "rotates") &&
	    node_run(node,
		     argv(SH(link_kubelet), "/etc/kubernetes/kubelet.conf", KUBELET_CLIENT_PEM),
		     deadline, NULL, err))
		return -1;
	return run_state_mark(node, ctx, MARK_CERTS_MADE, deadline, err);
}

/* --- after it */

/* The driver stops a pod by parking its manifest.  If that is missing, the new one stands in. */
static int park_stand_ins(const struct service *s, uint64_t deadline, struct err *err)
{
	struct manifest_place at[PODS_MAX];

	if (find_manifests(s, deadline, at, err))
		return -1;
	for (size_t i = 0; s->programs[i]; i++) {
		scoped(mem) char *incoming = path_of_run(s->run, INCOMING, s->programs[i]),
				 *parked = path_of_run(s->run, "parked", s->programs[i]);
		bool comes = false;
		if ((!at[i].live && !at[i].parked &&
		     node_exists(s->node, incoming, deadline, &comes, err)) ||
		    (comes &&
		     node_run(s->node, argv("ln", "-T", incoming, parked), deadline, NULL, err)))
			return -1;
	}
	return 0;
}

/*
 * A kubelet that has not reached the API since its start would never start the new pods
 * (kubelet.h), and one without its files keeps ending.
 */
static int stop_pods(const struct service services[], size_t count, const struct play_ctx *ctx,
		     const struct tree *notes, uint64_t deadline, struct err *err)
{
	struct node *node = services->node;
	bool done;

	if (run_state_marked(node, ctx, MARK_PODS_STOPPED, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	for (const struct service *s = services + count; s-- > services;)
		if (park_stand_ins(s, deadline, err) || s->driver->stop(s, deadline, err) ||
		    service_kill(s, deadline, err))
			return -1;
	const char *from = services->member ? tree_string(notes, "dataFrom") : NULL;
	if (from && node_run(node, argv(SH(bring_data), from, services->member->data_dir, ctx->run),
			     deadline, NULL, err))
		return -1;
	if (tree_is_true(notes, "atOnce") || tree_is_true(notes, "kubelet")) {
		if (node_run(node, argv("systemctl", "restart", "kubelet"), deadline, NULL, err))
			return -1;
		services->memory->kubelet_restarted = services->memory->kubelet_forgot_pods = true;
	}
	return run_state_mark(node, ctx, MARK_PODS_STOPPED, deadline, err);
}

/* -1 with ETCD: it does not serve. */
static int wait_leader(const struct service *s, struct err *err)
{
	uint64_t limit = deadline_in(START_MS), next_look = 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(s->node, s->member, limit, err);

	while (client) {
		struct etcd_status status;
		if (!etcd_status(client, deadline_in(ASK_MS), &status, err)) {
			if (status.leader)
				return 0;
			limit = deadline_sooner(limit, LEADER_MS);
			err_set(err, ERR_ETCD, "it has no leader");
		} else if (err->code == ERR_TIMEOUT) { /* it listens, and waits for a quorum */
			limit = deadline_sooner(limit, LEADER_MS);
		}
		if (err_is_final(err) || service_gave_up(s, ERR_ETCD, &next_look, err))
			return -1;
		if (now_ms() >= limit) {
			err->code = ERR_ETCD;
			return err_in(err, "etcd does not serve");
		}
		if (probe_pause(s->node, POLL_MS, err))
			return -1;
	}
	return -1;
}

/* Only one of each holds the Lease, so a process must do.  -1 with KUBE: one does not run. */
static int wait_controllers_run(const struct service *s, struct err *err)
{
	const uint64_t limit = deadline_in(START_MS);
	struct manifest_place at[PODS_MAX];

	if (find_manifests(s, limit, at, err))
		return -1;
	for (size_t i = 0; s->programs[i]; i++) {
		struct service one = *s;
		struct pids pids = { .count = 0 };
		uint64_t next_look = 0;
		one.programs = argv(s->programs[i]);
		while (at[i].live && !pids.count) {
			if (service_find(&one, deadline_in(START_MS), &pids, err) ||
			    (!pids.count && (service_gave_up(&one, ERR_KUBE, &next_look, err) ||
					     probe_pause(s->node, POLL_MS, err))))
				return -1;
			if (!pids.count && now_ms() >= limit)
				return err_set(err, ERR_KUBE, "kubelet does not start %s",
					       s->programs[i]);
		}
	}
	return 0;
}

/*
 * A pod that does not work fails no step: the locks must not stand in the way of the next repair.
 */
static int start_pods(const struct service services[], size_t count, const struct play_ctx *ctx,
		      bool waits, uint64_t deadline, struct err *err)
{
	struct node *node = services->node;
	struct play_node *self = play_node(ctx, node);

	for (const struct service *s = services; s < services + count; s++) {
		if (s->driver->start(s, deadline, err))
			return -1;
		if (!waits || self->error.code ||
		    !(s->member     ? wait_leader(s, err)
		      : s->optional ? wait_controllers_run(s, err)
				    : step_wait_apiserver(node, ctx, deadline_in(START_MS), err)))
			continue;
		if (err->code != ERR_ETCD && err->code != ERR_KUBE)
			return -1;
		err_set(&self->error, ERR_ALARM, "%s has its files, but %s", node->name, err->text);
		err_hint(&self->error, "kubectl etcd-backup status shows what else is wrong");
	}
	*err = ERR_INIT;
	return 0;
}

static int restart_pods(struct node *node, const struct play_ctx *ctx, const struct tree *notes,
			bool spares_etcd, uint64_t deadline, struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	const char *first = tree_string(notes, "restarts");
	const bool at_once = tree_is_true(notes, "atOnce");
	struct service services[3];
	size_t count = 0;

	if (!first)
		return 0;
	if (text_same(first, "etcd") && self->member && !spares_etcd)
		services[count++] = play_etcd(node, ctx);
	if (!text_same(first, api_pods[1]) && self->has_api)
		services[count++] = play_apiserver(node, ctx);
	services[count++] = play_controllers(node, ctx);
	for (size_t i = 0; i < count; i++)
		services[i].cluster_down = at_once;
	if (stop_pods(services, count, ctx, notes, deadline, err))
		return -1;
	return start_pods(services, count, ctx, !tree_is_true(notes, "noQuorum"), deadline, err);
}

/*
 * *id: that of the member if it answers and has a leader; else 0.  list: gets its members, unless
 * it is NULL.  -1: only if the run must end.
 */
static int ask_member(struct node *node, const struct member *member, uint64_t *id,
		      struct etcd_members *list, struct err *err)
{
	*id = 0;
	for (int try = 0; try < 2; try++) { /* one lost answer must not decide */
		scoped(etcd_client) struct etcd_client *client =
			etcd_client_new(node, member, deadline_in(START_MS), err);
		struct etcd_status status;
		if (client && !etcd_status(client, deadline_in(MEMBER_MS), &status, err)) {
			*id = status.leader ? status.member_id : 0;
			if (!*id || !list ||
			    !etcd_members(client, deadline_in(MEMBER_MS), list, err))
				break;
		}
		if (err_is_final(err))
			return -1;
	}
	*err = ERR_INIT;
	return 0;
}

/*
 * Together, because none of them may get a leader before the others have restarted, too.  A member
 * that we could not ask without its files may have served all along: it waits for its turn.
 */
int step_restart_down(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = read_notes(node, ctx, arena, deadline, err);
	const struct member *member = play_node(ctx, node)->member;
	uint64_t serving = 0;
	bool begun;

	if (!notes || !tree_is_true(notes, "atOnce"))
		return notes ? 0 : -1;
	if (run_state_marked(node, ctx, MARK_AT_ONCE, deadline, &begun, err) ||
	    (!begun && member && ask_member(node, member, &serving, NULL, err)))
		return -1;
	if (serving)
		return 0;
	if (!begun && run_state_mark(node, ctx, MARK_AT_ONCE, deadline, err))
		return -1;
	return restart_pods(node, ctx, notes, false, deadline, err);
}

/* *needed: the member serves, and the others are not seen to have a quorum without it. */
static int ask_if_needed(struct node *node, const struct member *member, bool *needed,
			 struct err *err)
{
	struct etcd_members members = { .count = 0 };
	size_t voters = 0, others = 0;
	uint64_t own, id;

	if (ask_member(node, member, &own, &members, err))
		return -1;
	for (struct etcd_member *at = members.list; at < members.list + members.count; at++) {
		struct member remote = *member;
		voters += !at->learner;
		if (at->learner || at->id == own)
			continue;
		at->client_urls[strcspn(at->client_urls, ",")] = '\0';
		remote.client_url = at->client_urls;
		remote.listen_client = NULL;
		if (ask_member(node, &remote, &id, NULL, err))
			return -1;
		others += id && id != own;
	}
	*needed = own && 2 * others <= voters;
	return 0;
}

/*
 * A member that the quorum needs keeps running.  etcd reads its certificates for each connection,
 * and it has just answered a new one.  Once a pod was stopped, the decision stands.
 */
static int decide_on_etcd(struct node *node, const struct play_ctx *ctx, const struct tree *notes,
			  uint64_t deadline, bool *spared, struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	bool stopped, held = false;

	*spared = false;
	if (!member || !text_same(tree_string(notes, "restarts"), "etcd") ||
	    tree_is_true(notes, "downtime"))
		return 0;
	const struct service etcd = play_etcd(node, ctx);
	if (run_state_marked(node, ctx, MARK_ETCD_SPARED, deadline, spared, err) ||
	    run_state_marked(node, ctx, MARK_PODS_STOPPED, deadline, &stopped, err) ||
	    etcd.driver->is_held(&etcd, deadline, &held, err))
		return -1;
	if (*spared || stopped || held)
		return 0;
	if (ask_if_needed(node, member, spared, err))
		return -1;
	if (!*spared)
		return 0;
	log_warning("%s: etcd is not restarted: it serves with the new files, and the other "
		    "members have no quorum without it",
		    node->name);
	return run_state_mark(node, ctx, MARK_ETCD_SPARED, deadline, err);
}

/* Whether an earlier turn has made things worse. */
static bool is_halted(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		if (ctx->nodes[i].was_ready && ctx->nodes[i].error.code)
			return true;
	return false;
}

int step_restart_in_turn(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = read_notes(node, ctx, arena, deadline, err);
	struct play_node *self = play_node(ctx, node);
	bool done, spared;

	if (!notes || run_state_marked(node, ctx, MARK_AT_ONCE, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	if (is_halted(ctx) && !self->error.code) {
		err_set(&self->error, ERR_ALARM,
			"%s was not restarted, because another node has stopped working",
			node->name);
		return 0;
	}
	self->was_ready |= !apiserver_ask_ready(node, self, deadline_in(ASK_MS), NO_ERR);
	if (decide_on_etcd(node, ctx, notes, deadline, &spared, err))
		return -1;
	return restart_pods(node, ctx, notes, spared, deadline, err);
}

int step_check_repaired(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = read_notes(node, ctx, arena, deadline, err);

	if (!notes || play_note_error(ctx) || tree_is_true(notes, "noQuorum"))
		return notes ? 0 : -1;
	return step_check_cluster(node, ctx, deadline, err);
}

/* A member that has moved dials the others, and so has a leader before they know where it is. */
int step_update_peer_url(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);
	const struct member *member = etcd.member;
	struct etcd_members all;

	if (wait_leader(&etcd, err))
		return -1;
	*err = ERR_INIT;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline, err);
	if (!client || membership_list(client, deadline, &all, err) ||
	    node_check_guard(node, deadline, err))
		return -1;
	for (const struct etcd_member *m = all.list; m < all.list + all.count; m++)
		if (text_same(m->name, member->name) &&
		    !cluster_same_urls(m->peer_urls, member->peer_url))
			return membership_update(client, m->id, member->peer_url, deadline, err);
	return 0;
}
