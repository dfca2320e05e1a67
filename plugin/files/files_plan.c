#include "plugin/files/files.h"

#include "base/file.h"
#include "cluster/database_files.h"
#include "cluster/kubeadm_config.h"
#include "cluster/member_state.h"
#include "node/scripts.h"
#include "pki/collect.h"
#include "steps/paths.h"

enum { READ_MS = 30 * 1000 };

#define NODE_USER "system:node:"

void files_release(struct files *files)
{
	plan_release(&files->plan);
	file_facts_scoped(&files->facts);
	saved_files_release(&files->saved);
	discovery_release(&files->discovery);
}

/* --- which hosts */

static int want_named(struct files *f, const char *name, struct err *err)
{
	const struct discovery *d = &f->discovery;

	for (size_t i = 0; i < f->facts->count; i++) {
		const struct surveyed_host *host = &f->facts->hosts[i];
		if (!text_same(d->hosts[i].node.name, name) &&
		    !text_same(d->hosts[i].node.address, name))
			continue;
		f->repairs[i].wanted = f->repairs[i].named = f->facts->hosts[i].gives_way = true;
		if (host->unread)
			return err_set(err, ERR_REMOTE, "%s: %s", name, host->unread);
		if (host->is_control_plane)
			return 0;
		err_set(err, ERR_UNSAFE, "%s is not a control plane of kubeadm's, or it was reset",
			name);
		return err_hint(err, "kubectl etcd-backup status says what it needs");
	}
	err_set(err, ERR_USAGE, "\"%s\" is not among the nodes", name);
	return err_hint(err, "they are %s", cluster_hosts_text(&d->cluster, 0, d->arena));
}

/* The first file that it lacks although no pod needs it, as a sentence; NULL: none. */
static const char *find_optional(const struct surveyed_host *host)
{
	for (size_t i = 0; i < host->fault_count; i++)
		if (file_fault_is_optional(&host->faults[i]))
			return host->faults[i].evidence;
	return NULL;
}

static int choose_hosts(const struct files_settings *settings, struct files *f, struct err *err)
{
	const char *unread = NULL;
	bool any_known = false;

	for (size_t i = 0; i < settings->node_count; i++)
		if (want_named(f, settings->nodes[i], err))
			return -1;
	if (settings->node_count)
		file_faults_find(f->facts);
	for (size_t i = 0; i < f->facts->count; i++) {
		const struct surveyed_host *host = &f->facts->hosts[i];
		struct host_repair *repair = &f->repairs[i];
		f->findings[i] =
			settings->renews ? host->expired : file_faults_text(host, f->plan.arena);
		if (settings->data_dir && !f->findings[i])
			f->findings[i] = "etcd does not use the cluster's data";
		if (settings->moves)
			f->findings[i] = !repair->wanted ? NULL
					 : !f->moves[i].from
						 ? "it names the old address of another host"
						 : arena_printf(f->plan.arena,
								"its address was %s, and is now %s",
								f->moves[i].from, f->moves[i].to);
		repair->data_from = settings->data_dir;
		const char *optional =
			settings->renews || f->findings[i] ? NULL : find_optional(host);
		if (optional && repair->named)
			f->findings[i] = optional;
		else if (optional && !settings->node_count)
			print_notice("%s: %s.  No pod needs it, so it is put back only if you name "
				     "the node.",
				     host->files.name, optional);
		repair->wanted = (repair->wanted || !settings->node_count) &&
				 host->is_control_plane && (settings->renews || f->findings[i]);
		if (repair->wanted)
			f->hosts[f->count++] = i;
		any_known |= host->is_control_plane;
		if (host->unread && !settings->node_count)
			unread = arena_join_list(f->plan.arena, unread, "; ",
						 arena_printf(f->plan.arena, "%s: %s",
							      host->files.name, host->unread));
	}
	if (unread && !f->count) {
		err_set(err, ERR_REMOTE, "not every node could be read: %s", unread);
		return err_hint(err, "kubectl etcd-backup status says what they need");
	}
	if (unread)
		print_warning("left as it is: %s", unread);
	if (any_known)
		return 0;
	err_set(err, ERR_UNSAFE, "none of the nodes is a control plane of kubeadm's");
	return err_hint(err, "if all were reset, see: kubectl etcd-backup help rebuild");
}

/* --- who they are */

/* The user may call a node as they like.  Its kubelet's certificate has the name of the Node. */
static const char *find_name(const struct pki_host *files)
{
	const char *kubelet = pki_host_text(files, KUBELET_CLIENT_PEM);
	char user[320];

	if (kubelet && !certificate_common_name(kubelet, user, sizeof(user)) &&
	    strncmp(user, NODE_USER, strlen(NODE_USER)) == 0)
		return arena_strdup(files->arena, user + strlen(NODE_USER));
	return files->has_etcd ? files->member.name : files->name;
}

static const char *find_address(const struct files *f, size_t index, const struct cluster *members)
{
	const struct pki_host *files = &f->facts->hosts[index].files;
	const char *peer = files->has_etcd ? files->member.peer_url : NULL,
		   *given = f->discovery.hosts[index].node.address;

	if (files->has_api && files->api.advertise_address)
		return files->api.advertise_address;
	for (size_t i = 0; !peer && i < members->count; i++)
		if (text_same(members->members[i].name, f->repairs[index].name))
			peer = members->members[i].peer_url;
	scoped(mem) char *host = url_host(peer ? peer : "");
	return text_is_address(host)    ? arena_strdup(files->arena, host)
	       : text_is_address(given) ? given
					: NULL;
}

static void identify_hosts(struct files *f)
{
	const struct discovery *d = &f->discovery;
	struct cluster members = { .count = d->listed_count };
	scoped(buf) struct buf initial = BUF_INIT(MANIFEST_MAX);

	memcpy(members.members, d->listed, sizeof(d->listed));
	if (!members.count && f->facts->newest)
		members = f->facts->newest->cluster;
	const bool known = !cluster_write_initial(&members, &initial, NO_ERR);
	for (size_t i = 0; i < f->facts->count; i++) {
		f->repairs[i].name = find_name(&f->facts->hosts[i].files);
		f->repairs[i].address = find_address(f, i, &members);
		f->repairs[i].members = known ? arena_strdup(d->arena, buf_str(&initial)) : NULL;
	}
}

/* --- what they get */

static const char *find_kubeadm_config(const struct files_settings *settings, struct files *f,
				       struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	struct err not_stored = ERR_INIT;

	if (settings->kubeadm_config) {
		if (!file_read_path(settings->kubeadm_config, 0, &text))
			return arena_strdup(f->plan.arena, buf_str(&text));
		err_errno(err, ERR_FILE, "--kubeadm-config %s", settings->kubeadm_config);
		return NULL;
	}
	const char *config = kubeadm_config_read(&f->discovery, f->facts->data_dir, err);
	if (!config && (config = saved_files_kubeadm_config(&f->saved, &not_stored))) {
		print_warning("kubeadm-config is taken from the store: %s", err->text);
		*err = ERR_INIT;
	}
	if (config)
		return readdress(f->plan.arena, config, f->moves, f->facts->count);
	err_in(err, "kubeadm needs the cluster's configuration (the store: %.200s)",
	       not_stored.text);
	err_hint(err, "give a file with its ClusterConfiguration: --kubeadm-config FILE");
	return NULL;
}

/* A donor that has only this manifest, as kubeadm makes it; in the arena of the host's files. */
static const struct pki_host *ask_kubeadm(struct files *f, size_t host,
					  const struct file_fault *fault, struct err *err)
{
	const struct pki_host *own = &f->facts->hosts[host].files;
	struct pki_host *made = arena_alloc(own->arena, sizeof(*made));
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX), joining = BUF_INIT(MANIFEST_MAX);
	const char *config = find_kubeadm_config(f->settings, f, err),
		   *members = f->repairs[host].members;

	if (!config ||
	    !(config = file_repair_kubeadm_config(own, &f->repairs[host], config, err)) ||
	    node_run(fleet_node(f->discovery.fleet, host),
		     argv(SH(make_manifest), fault->name, config), deadline_in(READ_MS), &text,
		     err))
		return NULL;
	const bool joins =
		text_same(fault->name, "etcd") && members && f->discovery.cluster.count > 1;
	if (joins && static_pod_join(buf_str(&text), members, &joining, err))
		return NULL;
	const char *data = arena_strdup(own->arena, buf_str(joins ? &joining : &text));
	*made = (struct pki_host){ own->arena,
				   .files = arena_alloc(own->arena, sizeof(*made->files)),
				   .count = 1, .api.advertise_address = f->repairs[host].address };
	*made->files = (struct tar_entry){ .path = fault->path,
					   .kind = TAR_FILE,
					   .mode = 0600,
					   .data = data,
					   .len = strlen(data) };
	return made;
}

static const struct pki_host *find_stored(void *arg, size_t host, const struct file_fault *fault,
					  const char **shown, struct err *err)
{
	struct files *f = arg;

	*shown = "kubeadm, without any patches or edits by hand";
	if (fault->kind == FILE_MANIFEST && !f->saved.settings->store->from)
		return ask_kubeadm(f, host, fault, err);
	return saved_files_find(&f->saved, host, f->repairs[host].address, fault, shown, err);
}

static int read_more_on_node(struct node *node, void *arg, struct err *err)
{
	const struct files *f = arg;

	return f->repairs[node->index].wanted
		       ? pki_files_read_also(node, NULL, deadline_in(READ_MS),
					     &f->facts->hosts[node->index].files, err)
		       : 0;
}

static int read_more(void *arg, struct err *err)
{
	return fleet_run(((struct files *)arg)->discovery.fleet, read_more_on_node, arg, NULL, err);
}

/* A quorum that lacks kubeadm's objects must not be restarted at once, either. */
static bool is_in_quorum(const struct discovery *d, size_t host)
{
	return d->hosts[host].status.leader && !member_is_stray(d, host);
}

/* Whether the other members that serve are a quorum.  later: with those that the run repairs. */
static bool others_have_quorum(const struct files *f, size_t index, bool later)
{
	const struct discovery *d = &f->discovery;
	const size_t members = d->listed_count ? d->listed_count : d->cluster.count;
	size_t serving = 0;

	for (size_t i = 0; i < d->cluster.count; i++)
		serving += i != index && (is_in_quorum(d, i) || (later && f->repairs[i].wanted));
	return 2 * serving > members;
}

/* A member that cannot be asked may still hold the quorum, over the connections that it has. */
static void note_restarts(struct files *f, size_t index, bool at_once)
{
	const struct host *found = &f->discovery.hosts[index];
	const struct host_repair *repair = &f->repairs[index];
	const char **names = at_once ? &f->at_once : &f->in_turn;

	if (repair->restarts)
		*names = arena_join_list(f->plan.arena, *names, ", ",
					 f->discovery.hosts[index].node.name);
	f->breaks_quorum |=
		text_same(repair->restarts, "etcd") &&
		(repair->downtime || (at_once && !member_runs(found) && !found->silent &&
				      !others_have_quorum(f, index, false)));
}

static const char *any_lost_key(const struct files *f)
{
	for (size_t k = 0; k < f->count; k++)
		if (f->repairs[f->hosts[k]].lost_key)
			return f->repairs[f->hosts[k]].lost_key;
	return NULL;
}

/* An API server that runs may have the last copy of a key, in its memory. */
static int check_lost_key(struct node *node, void *arg, struct err *err)
{
	const struct files *f = arg;
	const struct host_repair *repair = &f->repairs[node->index];
	struct pids pids = { .count = 0 };

	if (!repair->wanted || !repair->lost_key)
		return 0;
	const struct service api = service_apiserver(node, &f->facts->hosts[node->index].files.api);
	if (service_find(&api, deadline_in(READ_MS), &pids, err))
		return -1;
	if (!pids.count)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the data needs the encryption key %s, which the API server may still have, but "
		"would lack after a restart",
		repair->lost_key);
	return err_hint(err, "do not restart it.  Export what is encrypted (kubectl get secrets -A "
			     "-o yaml), and put that key back into the encryption configuration.  "
			     "If it is lost, see docs/files.md");
}

static int finish_hosts(const struct files_settings *settings, struct files *f, struct err *err)
{
	const char *config = NULL;

	for (size_t k = 0; k < f->count; k++) {
		const size_t i = f->hosts[k];
		const struct surveyed_host *host = &f->facts->hosts[i];
		const bool at_once = host->has_etcd_pod && !is_in_quorum(&f->discovery, i);
		if (f->repairs[i].commands->first && !config &&
		    !(config = find_kubeadm_config(settings, f, err)))
			return -1;
		if (f->repairs[i].named && !f->repairs[i].changes->first) {
			err_set(err, ERR_UNSAFE, "%s: %s, and there is no copy of it",
				host->files.name,
				f->findings[i] ? f->findings[i] : "a file is missing");
			return err_hint(
				err,
				"check --from and --identity; or put a copy of your own there");
		}
		/* for other reasons, a member that the quorum needs is left running */
		f->repairs[i].downtime = !at_once && !others_have_quorum(f, i, true) &&
					 (settings->renews || host->expired ||
					  tree_get(f->repairs[i].changes, MANIFESTS "/etcd.yaml"));
		f->repairs[i].downtime |= at_once && (settings->data_dir || f->moves[i].from);
		if (file_repair_finish(&host->files, &f->repairs[i], config, at_once, err))
			return err_in(err, "%s", host->files.name);
		note_restarts(f, i, at_once);
		f->play.nodes[k] = f->repairs[i].node;
	}
	return 0;
}

/* --- the run */

static void use_hosts(struct plan *plan, const struct discovery *d)
{
	struct cluster *cluster = &plan->target;

	*cluster = (struct cluster){ .arena = plan->arena, .name = d->cluster.name };
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		cluster->others[cluster->other_count++] =
			(struct host_ref){ .name = d->hosts[i].node.name,
					   .address = d->hosts[i].node.address };
	plan->ctx.cluster = cluster;
	plan->ctx.found = &d->cluster;
	plan->ctx.nodes = plan->nodes;
	plan->ctx.initial_cluster = "";
}

static void begin_run(struct files *f)
{
	struct discovery *d = &f->discovery;
	struct play_ctx *ctx = &f->plan.ctx;
	bool keep[CLUSTER_MEMBERS_MAX] = { false };

	for (size_t k = 0; k < f->count; k++) {
		const struct surveyed_host *host = &f->facts->hosts[f->hosts[k]];
		keep[f->hosts[k]] = true;
		struct host repaired = d->hosts[f->hosts[k]];
		repaired.read_error = ERR_INIT;
		discover_assume_host(d, f->hosts[k], repaired);
		f->plan.nodes[k] =
			(struct play_node){ .member = host->has_etcd_pod && host->files.has_etcd
							      ? &host->files.member
							      : NULL,
					    .api = host->files.api,
					    .has_api = host->files.has_api };
	}
	discover_keep_nodes(d, keep);
	use_hosts(&f->plan, d);
	run_name_new(ctx);
	ctx->partial = true;
	ctx->operator= run_operator(f->plan.arena);
	ctx->new_files = true;
	ctx->repair = &f->play;
	plan_keep(&f->plan, "lostKey", tree_new_string(f->plan.arena, any_lost_key(f)));
}

/* Only a restore may replace a cluster's data, because it bumps the revisions. */
static int check_is_vacant(struct files *f, const char *data_dir, struct err *err)
{
	struct node *node = fleet_node(f->discovery.fleet, 0);
	scoped(mem) char *path = path_database(data_dir);
	struct err why = ERR_INIT;
	bool exists;

	if (node_exists(node, path, deadline_in(READ_MS), &exists, err))
		return -1;
	if (!exists || text_same(data_dir, f->settings->data_dir) ||
	    (database_files_check(node, data_dir, &why) && why.code == ERR_UNSAFE))
		return 0;
	err_set(err, ERR_UNSAFE, "etcd's own directory %s %s%s", data_dir,
		why.code ? "cannot be checked: " : "has the data of a cluster", why.text);
	return err_hint(err, "to keep that, name it in --data-dir.  To go back in time, make a "
			     "snapshot with save --database, and restore that");
}

static int check_data_dir(struct files *f, struct err *err)
{
	const struct discovery *d = &f->discovery;
	const char *from = f->settings->data_dir;

	if (cluster_host_count(&d->cluster) != 1 || d->missing_count || !path_is_plain(from))
		return err_set(
			err, ERR_USAGE,
			"--data-dir needs an absolute path, and a cluster of one control plane");
	return database_files_check(fleet_node(d->fleet, 0), from, err)
		       ? err_in(err, "--data-dir %s", from)
		       : 0;
}

int files_plan(const struct files_settings *settings, struct files *f, struct err *err)
{
	const struct discover_settings *discover_by = settings->plan->discover;
	const struct repair_sources sources = { find_stored, read_more, f };
	struct discovery *d = &f->discovery;

	plan_begin(&f->plan);
	d->needs = NEED_NOTHING;
	d->allow_other_ca = d->use_earlier_nodes = true;
	if (discover(discover_by, NULL, d, err))
		return -1;
	f->saved = (struct saved_files){ settings->plan->snapshot, discover_by->known, .d = d };
	saved_files_open(&f->saved);
	f->saved.facts = f->facts = file_facts_read(d, &f->saved.catalog, settings->data_dir);
	f->settings = settings;
	if ((settings->data_dir && check_data_dir(f, err)) ||
	    (settings->moves && files_plan_moves(f, err)) || choose_hosts(settings, f, err))
		return -1;
	if (!f->count)
		return 0;
	identify_hosts(f);
	if ((settings->renews ? file_repair_renew(f->facts, f->repairs, err)
			      : file_repair_restore(f->facts, &sources, f->repairs, err)) ||
	    (any_lost_key(f) && fleet_run(d->fleet, check_lost_key, f, NULL, err)) ||
	    finish_hosts(settings, f, err))
		return -1;
	if (settings->data_dir && check_is_vacant(f, f->repairs[0].data_before, err))
		return -1;
	begin_run(f);
	return 0;
}

struct reopening {
	const struct play_ctx *ctx;
	const struct discovery *d;
};

static int read_roles(struct node *node, void *arg, struct err *err)
{
	const struct reopening *r = arg;

	return repair_read_roles(node, r->ctx, r->d->hosts[node->index].arena, deadline_in(READ_MS),
				 err);
}

int files_plan_hosts(struct plan *plan, const struct discovery *discovery, struct err *err)
{
	use_hosts(plan, discovery);
	return fleet_run(discovery->fleet, read_roles, &(struct reopening){ &plan->ctx, discovery },
			 NULL, err);
}

int files_check_again(const struct plan *plan, const struct discovery *view, struct err *err)
{
	struct host_files now[CLUSTER_MEMBERS_MAX];

	pki_survey(view, NULL, now);
	for (size_t k = 0; k < cluster_host_count(&view->cluster); k++) {
		const char *what = now[k].wrong ? now[k].wrong : now[k].expired;
		if (!what && !now[k].unread)
			continue;
		err_set(err, ERR_ALARM, "%s: after the run %s", view->hosts[k].node.name,
			what ? what : now[k].unread);
		return err_hint(err, "kubectl etcd-backup status shows what is wrong");
	}
	if (!tree_string(plan->own, "lostKey"))
		return 0;
	err_set(err, ERR_ALARM, "the files are in place, but the data needs the encryption key %s",
		tree_string(plan->own, "lostKey"));
	return err_hint(err,
			"put it back into the encryption configuration from a copy of your own");
}
