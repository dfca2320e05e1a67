#include "cluster/discover_parts.h"

#include "cluster/earlier_nodes.h"
#include "kube/kube_api.h"
#include "steps/run_state.h"

enum { LOGIN_MS = 10 * 1000, DAY_MS = 24 * 3600 * 1000 };

int discover_parse_nodes(const char *text, struct arena *arena, struct cluster *out,
			 struct err *err)
{
	for (const char *at = text; *at;) {
		size_t len = strcspn(at, ",");
		const char *one = arena_strndup(arena, at, len);
		const char *equals = strchr(one, '=');
		if (out->count == CLUSTER_MEMBERS_MAX)
			return err_set(err, ERR_USAGE, "--nodes: more than %d nodes",
				       CLUSTER_MEMBERS_MAX);
		struct member *m = &out->members[out->count];
		m->node = equals ? arena_strndup(arena, one, (size_t)(equals - one)) : one;
		m->address = equals ? equals + 1 : one;
		if (!*m->node || !*m->address)
			return err_set(err, ERR_USAGE,
				       "--nodes: expected name=address,..., not \"%s\"", one);
		for (size_t i = 0; i < out->count; i++)
			if (strcmp(out->members[i].node, m->node) == 0 ||
			    strcmp(out->members[i].address, m->address) == 0)
				return err_set(err, ERR_USAGE, "--nodes names %s twice", one);
		out->count++;
		at += len + (at[len] == ',');
	}
	return out->count ? 0 : err_set(err, ERR_USAGE, "--nodes is empty");
}

static uint64_t request_deadline(const struct discover_settings *settings)
{
	return deadline_in(settings->kube->request_timeout_ms ? settings->kube->request_timeout_ms
							      : DAY_MS);
}

static bool has_node(const struct cluster *where, const char *node)
{
	for (size_t i = 0; where && i < cluster_host_count(where); i++)
		if (text_same(cluster_host(where, i).name, node))
			return true;
	return false;
}

const struct tree *discover_pods(const struct discover_settings *settings, struct kube *kube,
				 struct arena *arena, const char *label,
				 const struct cluster *proved, struct err *err)
{
	const struct cluster *profile = settings->known ? settings->known->nodes : NULL;
	const struct tree *all = kube_pods(kube, arena, label, request_deadline(settings), err);
	struct tree *kept = tree_list(arena);
	struct cluster named = { .arena = arena };

	if (!all || (settings->nodes && discover_parse_nodes(settings->nodes, arena, &named, err)))
		return NULL;
	for (const struct tree *pod = all->first; pod; pod = pod->next) {
		const char *node = tree_text(tree_at(pod, "spec", "nodeName", NULL));
		if (!node)
			continue;
		bool has_role =
			has_node(proved, node) || has_node(profile, node) || has_node(&named, node);
		if (!has_role && kube_node_is_control_plane(kube, node, request_deadline(settings),
							    &has_role, err)) {
			err_in(err, "cannot tell whether %s is a control plane", node);
			return NULL;
		}
		if (has_role)
			tree_set_shared(arena, kept, NULL, pod);
		else
			log_warning("a pod with %s is ignored, because its Node %s lacks the label "
				    "node-role.kubernetes.io/control-plane; if it is one, name "
				    "the control planes in --nodes",
				    label, node);
	}
	return kept;
}

static int read_etcd_pod(const struct discover_settings *settings, struct arena *arena,
			 struct kube *kube, const struct tree *pod, struct member *m,
			 struct err *err)
{
	const char *name = tree_text(tree_at(pod, "metadata", "name", NULL));

	if (static_pod_member(arena, pod, m, err))
		return err_in(err, "pod %s", name ? name : "?");
	if (!m->node)
		return err_set(err, ERR_KUBE, "pod %s has no node", name ? name : "?");
	if (!m->address)
		m->address =
			kube_node_address(kube, arena, m->node, request_deadline(settings), err);
	if (!m->address)
		return err_in(err, "node %s", m->node);
	m->pod = arena_strdup(arena, name);
	return 0;
}

/* kubeadm calls its static pod etcd, and kubelet adds the node's name to that. */
static bool has_usual_name(const struct tree *pod)
{
	const char *name = tree_text(tree_at(pod, "metadata", "name", NULL));

	return name && strncmp(name, "etcd-", 5) == 0 &&
	       text_same(name + 5, tree_text(tree_at(pod, "spec", "nodeName", NULL)));
}

/* A second etcd, often for events, is made by copying the manifest, and so has the same labels. */
static bool is_second_etcd(const struct tree *list, const struct tree *pod)
{
	for (const struct tree *at = list->first; at; at = at->next)
		if (has_usual_name(at))
			return !has_usual_name(pod);
	return false;
}

/* -1: also when the API answered, but has no etcd pods. */
static int find_etcd_pods(const struct discover_settings *settings, struct discovery *d,
			  struct cluster *pods, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(kube) struct kube *kube = kube_new(settings->kube, err);

	if (!kube)
		return -1;
	d->cluster.name = arena_strdup(d->arena, kube->config.cluster);
	const struct tree *list = discover_pods(settings, kube, arena, "component=etcd", NULL, err);
	if (!list)
		return -1;
	for (const struct tree *pod = list->first; pod; pod = pod->next) {
		if (is_second_etcd(list, pod))
			continue;
		if (pods->count == CLUSTER_MEMBERS_MAX)
			return err_set(err, ERR_KUBE, "more than %d etcd pods",
				       CLUSTER_MEMBERS_MAX);
		if (read_etcd_pod(settings, d->arena, kube, pod, &pods->members[pods->count], err))
			return -1;
		pods->count++;
	}
	d->api_answered = true;
	if (pods->count)
		return 0;
	err_set(err, ERR_KUBE, "no pods with component=etcd in kube-system are on a control plane");
	return err_hint(err, "kubelets may be unable to report them, or etcd is external; name the "
			     "nodes: --nodes name=address,...");
}

/* Adds the nodes of the API server pods; with `external`, of those only that name etcd's hosts. */
static void add_apiserver_pods(const struct discover_settings *settings, bool external,
			       struct arena *strings, struct cluster *where)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(kube) struct kube *kube = kube_new(settings->kube, NO_ERR);
	const struct tree *list = kube ? discover_pods(settings, kube, arena,
						       "component=kube-apiserver", where, NO_ERR)
				       : NULL;

	for (const struct tree *pod = list ? list->first : NULL;
	     pod && cluster_host_count(where) < CLUSTER_MEMBERS_MAX; pod = pod->next) {
		const char *node = tree_text(tree_at(pod, "spec", "nodeName", NULL));
		const char *address = tree_text(tree_at(pod, "status", "hostIP", NULL));
		const struct settings flags =
			static_pod_settings(arena, pod, "kube-apiserver", NULL);
		const bool local = static_pod_etcd_is_local(settings_get(&flags, "etcd-servers"),
							    &(struct cluster){ .count = 0 });
		if (!node || has_node(where, node) || (external && local))
			continue;
		if (!address)
			address = kube_node_address(kube, arena, node, request_deadline(settings),
						    NO_ERR);
		const struct host_ref host = { .name = arena_strdup(strings, node),
					       .address = arena_strdup(strings, address) };
		if (address && external)
			where->others[where->other_count++] = host;
		else if (address)
			where->members[where->count++] =
				(struct member){ .node = host.name, .address = host.address };
	}
}

/* Moves the --without members to d->left_out, so that we never log in to their nodes. */
static int leave_out_members(const struct without_settings *without, struct discovery *d,
			     struct cluster *where, struct err *err)
{
	size_t kept = 0;

	d->left_out.count = 0;
	for (size_t i = 0; i < where->count; i++) {
		const struct member *m = &where->members[i];
		if (without_has(without, m->name) || without_has(without, m->node))
			d->left_out.members[d->left_out.count++] = *m;
		else
			where->members[kept++] = *m;
	}
	where->count = kept;
	d->left_out.other_count = kept = 0;
	for (size_t i = 0; i < where->other_count; i++)
		if (without_has(without, where->others[i].name))
			d->left_out.others[d->left_out.other_count++] = where->others[i];
		else
			where->others[kept++] = where->others[i];
	where->other_count = kept;
	return cluster_host_count(where) ? 0
					 : err_set(err, ERR_USAGE, "--without %s leaves no member",
						   without_text(without, d->arena));
}

/* Only names and addresses: all else in the metadata may have changed since. */
static int use_inventory(const struct discover_settings *settings, const struct cluster *inventory,
			 struct discovery *d, struct cluster *where, struct err *err)
{
	*where = *inventory;
	int failed = leave_out_members(settings->without, d, where, err);

	for (size_t i = 0; i < where->count; i++) {
		const struct member *m = &where->members[i];
		/* No address if the node was down at the save: derive it as kubeadm does. */
		scoped(mem) char *host = m->address ? NULL : url_host(m->peer_url);
		where->members[i] = (struct member){
			.node = arena_strdup(d->arena, m->node ? m->node : m->name),
			.address = arena_strdup(d->arena, host ? host : m->address),
		};
	}
	for (struct host_ref *host = where->others; host < where->others + where->other_count;
	     host++)
		*host = (struct host_ref){ .name = arena_strdup(d->arena, host->name),
					   .address = arena_strdup(d->arena, host->address) };
	return failed;
}

static void set_cluster_name(const struct discover_settings *settings, struct discovery *d)
{
	struct err err = ERR_INIT;
	scoped(kube) struct kube *kube = kube_new(settings->kube, &err);

	if (kube)
		d->cluster.name = arena_strdup(d->arena, kube->config.cluster);
	else
		discover_warn(d, "cannot read the cluster name from the kubeconfig: %s", err.text);
}

/* Fills `out` with previously known nodes.  Returns a description of the source, or NULL. */
static const char *find_earlier(const struct discover_settings *settings,
				const struct metadata *inventory, struct discovery *d,
				struct cluster *out)
{
	const bool has_inventory = inventory && inventory->cluster.count;

	if (known_cluster_is_newer(settings->known, has_inventory ? inventory->taken_at : 0)) {
		*out = *settings->known->nodes;
		return settings->known->source;
	}
	if (has_inventory) {
		*out = inventory->cluster;
		return "the metadata";
	}
	if (!d->use_earlier_nodes)
		return NULL;
	scoped(kube) struct kube *kube = kube_new(settings->kube, NO_ERR);
	return kube ? earlier_nodes_find(settings, &kube->config, d->arena, out) : NULL;
}

/* Whether the local machine is the only control plane, and has another address by now. */
static bool lacks_local(const struct discovery *d, const struct cluster *earlier)
{
	return d->ssh.includes_local && cluster_host_count(earlier) == 1 &&
	       !node_local_has_address(cluster_host(earlier, 0).address);
}

int discover_nodes(const struct discover_settings *settings, const struct metadata *inventory,
		   struct discovery *d, struct cluster *where, struct err *err)
{
	struct err api_err = ERR_INIT;
	struct cluster earlier = { .count = 0 };

	if (d->named_nodes) {
		if (settings->kube->kubeconfig || settings->kube->context)
			set_cluster_name(settings, d);
		if (discover_parse_nodes(d->named_nodes, d->arena, where, err))
			return -1;
		return leave_out_members(settings->without, d, where, err);
	}
	if (find_etcd_pods(settings, d, where, &api_err))
		*where = (struct cluster){ 0 };
	if (d->api_answered)
		add_apiserver_pods(settings, true, d->arena, where);
	known_cluster_pin(settings->known, where);
	if (cluster_host_count(where))
		return leave_out_members(settings->without, d, where, err);
	const char *source = find_earlier(settings, inventory, d, &earlier);
	if (source ? lacks_local(d, &earlier) : !d->api_answered || d->ssh.includes_local) {
		const char *seed = discover_seed(settings, d, &earlier);
		source = seed ? seed : source;
	}
	if (source) {
		log_warning("%s%s",
			    d->api_answered ? "" : "a request to the Kubernetes API failed: ",
			    api_err.text);
		log_notice("Going on%s with the node addresses from %s.",
			   d->ssh.includes_local ? "" : " over SSH,", source);
		d->earlier_nodes = true;
		known_cluster_pin(settings->known, &earlier);
		return use_inventory(settings, &earlier, d, where, err);
	}
	if (d->api_answered)
		add_apiserver_pods(settings, false, d->arena, where);
	if (where->count) {
		log_warning("%s; using the nodes of the API server pods", api_err.text);
		return leave_out_members(settings->without, d, where, err);
	}
	*err = api_err;
	if (!err->hint[0])
		err_hint(err, "if the API server is down, name the nodes: --nodes "
			      "name=address,name=address,...  If init ran on another machine, name "
			      "its recovery kit: --kit FILE");
	return -1;
}

static bool has_etcd_manifest(const struct discovery *d, const char *name, const char *address)
{
	uint64_t deadline = deadline_in(LOGIN_MS);
	struct err err = ERR_INIT;
	scoped(mem) char *path = NULL;
	struct node node;

	node_ssh_init(&node, name, address, &d->ssh);
	if (node_open(&node, deadline, &err) ||
	    run_state_find_manifest(&node, "etcd", deadline, &path, &err))
		log_at(1, "%s: %s", name, err.text);
	node_ssh_release(&node);
	return path != NULL;
}

/* The address of the node with this member's name and host; NULL: the API has none. */
static const char *find_node_address(const struct discover_settings *settings, struct arena *arena,
				     const struct member *m)
{
	scoped(kube) struct kube *kube = kube_new(settings->kube, NO_ERR);
	scoped(mem) char *host = url_host(m->peer_url);
	const char *address =
		kube ? kube_node_address(kube, arena, m->name, request_deadline(settings), NO_ERR)
		     : NULL;

	return !text_is_address(host) || text_same(address, host) ? address : NULL;
}

bool discover_nodes_missing(const struct discover_settings *settings, struct discovery *d,
			    struct cluster *where)
{
	for (size_t i = 0; d->api_answered && i < d->missing_count; i++) {
		const struct member *m = &d->missing[i];
		bool known = without_has(settings->without, m->name) ||
			     cluster_host_count(where) == CLUSTER_MEMBERS_MAX ||
			     has_node(where, m->name);
		const char *address = known ? NULL : find_node_address(settings, d->arena, m);
		if (!address || !has_etcd_manifest(d, m->name, address))
			continue;
		log_at(1, "%s: the API has the node, but no etcd pod on it", m->name);
		where->members[where->count++] =
			(struct member){ .node = m->name, .address = address };
		return true;
	}
	return false;
}

int discover_api(const struct discover_settings *settings, struct discovery *d, struct err *err)
{
	*d = (struct discovery){ .arena = arena_new() };
	d->cluster.arena = d->arena;
	return find_etcd_pods(settings, d, &d->cluster, err);
}
