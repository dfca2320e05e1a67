#include "plugin/restore/missing_members.h"

#include "cluster/member_state.h"
#include "etcd/etcd_names.h"
#include "plugin/cli/output.h"
#include "plugin/restore/after_restore.h"

#include <stdio.h>

enum { KNOCK_MS = 3 * 1000, LOGIN_MS = 10 * 1000 };

#define HINT_ASSUME "if you are sure that the node is off, add --assume-down.  If it still runs, %s"
#define HINT_ALL                                                                \
	"name all nodes, or bring the one that is down back; browse, extract, " \
	"and drill --local can do without it"

/* The risk of --assume-down. */
static const char if_it_runs[] = "its etcd cannot join the new members, but its API server shows "
				 "old data to whoever reaches it";

struct missing {
	const char *name, *host; /* host: of its peer URL */
	unsigned ports[4];       /* of peers, of clients, of the API server; 0 ends the list */
};

struct missing_list {
	struct missing list[CLUSTER_MEMBERS_MAX];
	size_t count;
};

void left_out_add(struct left_out *left_out, const char *name, const char *message)
{
	print_notice("%s", message);
	if (left_out->count == CLUSTER_MEMBERS_MAX)
		return;
	left_out->list[left_out->count].name = name;
	left_out->list[left_out->count++].message = message;
}

bool left_out_has(const struct left_out *left_out, const char *name)
{
	for (size_t i = 0; i < left_out->count; i++)
		if (text_same(left_out->list[i].name, name))
			return true;
	return false;
}

/* By the name of the member, or of its node. */
static bool cluster_has(const struct cluster *cluster, const char *name)
{
	for (size_t i = 0; i < cluster->count; i++)
		if (text_same(cluster->members[i].name, name) ||
		    text_same(cluster->members[i].node, name))
			return true;
	return false;
}

/* Members of one kubeadm cluster have the same ports. */
static struct missing missing_at(const struct discovery *d, const char *name, const char *host,
				 const char *peer_url)
{
	const unsigned client = url_port(d->cluster.members[0].client_url);
	const unsigned api = d->hosts[0].has_api ? d->hosts[0].api.port : 6443;

	return (struct missing){ name, host, { url_port(peer_url), client, api } };
}

static void add_missing(struct missing_list *all, const struct discovery *d, const char *name,
			const char *peer_url)
{
	if (all->count == CLUSTER_MEMBERS_MAX)
		return;
	scoped(mem) char *host = url_host(peer_url);
	all->list[all->count++] = missing_at(d, name, arena_strdup(d->arena, host), peer_url);
}

/*
 * A member that was added and never started has no name in the lists, only its URL.  For a resume
 * it is the one of --without that the lists do not name, if there is one such only.
 */
static const char *name_of_missing(const struct without_settings *without,
				   const struct discovery *discovery, const struct member *missing)
{
	const char *names[WITHOUT_MAX], *unlisted = NULL;
	const bool nameless = text_same(missing->name, missing->peer_url);

	if (!nameless || !without->names_unstarted)
		return missing->name;
	for (size_t i = 0, count = without_list(without, discovery->arena, names); i < count; i++) {
		if (discover_is_listed(discovery, names[i]))
			continue;
		if (unlisted)
			return missing->name;
		unlisted = names[i];
	}
	return unlisted ? unlisted : missing->name;
}

/* -1: a member answers, but neither it nor a metadata file names the members. */
static int find_missing(const struct without_settings *without, struct discovery *discovery,
			const struct metadata *metadata, struct missing_list *all, struct err *err)
{
	bool answers = false, refused = false, listed = discover_has_member_list(discovery);

	all->count = 0;
	for (size_t i = 0; i < discovery->cluster.count; i++) {
		answers |= member_runs(&discovery->hosts[i]);
		refused |= discovery->hosts[i].refused_by_auth;
	}
	for (size_t i = 0; i < discovery->missing_count; i++) {
		const struct member *m = &discovery->missing[i];
		add_missing(all, discovery, name_of_missing(without, discovery, m), m->peer_url);
	}
	if (listed)
		return 0;
	for (size_t i = 0; metadata && i < metadata->cluster.count; i++) {
		const struct member *m = &metadata->cluster.members[i];
		if (m->name && m->peer_url && !cluster_by_name(&discovery->cluster, m->name))
			add_missing(all, discovery, m->name, m->peer_url);
	}
	if (metadata)
		return 0;
	if (answers)
		return err_set(
			err, ERR_REMOTE,
			"no member sent the member list: cannot tell whether a member is missing");
	/* only a warning: else no run could ever be finished there */
	if (refused)
		discover_warn(discovery, "etcd's auth refuses the list of members to their own "
					 "certificates: cannot tell whether a member is missing");
	return 0;
}

/* From each of the other nodes: does anything still answer on the member's ports? */
static int check_no_answer(struct node *node, void *arg, struct err *err)
{
	const struct missing *missing = arg;

	for (size_t i = 0; missing->ports[i]; i++) {
		struct http_carrier carrier;
		struct err silent = ERR_INIT;
		if (node_tunnel(node, missing->host, missing->ports[i], deadline_in(KNOCK_MS),
				&carrier, &silent)) {
			if (silent.code == ERR_CANCELLED || silent.code == ERR_CONFIG) {
				*err = silent;
				return -1;
			}
			continue;
		}
		node_tunnel_close(node);
		err_set(err, ERR_UNSAFE,
			"%s still answers on port %u of %s: what runs there would keep serving the "
			"old data",
			missing->name, missing->ports[i], missing->host);
		return err_hint(err, "add its node to --nodes; or stop kubelet, etcd and the API "
				     "server there first");
	}
	return 0;
}

/*
 * On its own node: nothing of the control plane runs, and no kubelet would start it.  *silent: the
 * host does not answer at all, not even by refusing the connection.
 */
static int check_node_is_down(struct node *node, bool *silent, struct err *err)
{
	bool runs;

	*silent = false;
	if (node_open(node, deadline_in(LOGIN_MS), err)) {
		*silent = err->code == ERR_TIMEOUT && err->cause == CAUSE_UNREACHABLE;
		return -1;
	}
	if (probe_control_plane(node, deadline_in(LOGIN_MS), &runs, err))
		return -1;
	if (!runs)
		return 0;
	err_set(err, ERR_UNSAFE, "etcd, kube-apiserver or kubelet runs there, or will start");
	return err_hint(err, "systemctl disable --now kubelet, and etcd if it is a unit; then kill "
			     "what is left.  Or add that node to --nodes");
}

/* --without must name all of them.  One error names those that it does not. */
static int check_all_in_without(const struct without_settings *without, struct arena *arena,
				const struct missing_list *all, struct err *err)
{
	const char *shown = NULL, *names = NULL;
	size_t unnamed = 0;

	for (size_t i = 0; i < all->count; i++) {
		const char *name = all->list[i].name;
		names = arena_join_list(arena, names, ",", name);
		if (without_has(without, name))
			continue;
		shown = arena_join_list(arena, shown, ", ", name);
		unnamed++;
	}
	if (!unnamed)
		return 0;
	if (unnamed == 1)
		err_set(err, ERR_UNSAFE,
			"member %s is on none of the nodes: it and its API server would keep "
			"serving the old data",
			shown);
	else
		err_set(err, ERR_UNSAFE,
			"members %s are on none of the nodes: they and their API servers would "
			"keep serving the old data",
			shown);
	if (!without->offered)
		return err_hint(err, HINT_ALL);
	const bool nameless = strstr(names, "://") && without->names_unstarted;
	return err_hint(err, "add %s to --nodes; if %s never return: --without %s",
			unnamed == 1 ? "its node" : "their nodes",
			unnamed == 1 ? "it will" : "they will", nameless ? "MEMBER" : names);
}

/*
 * Nothing may answer on its ports.  Its node must show that nothing runs, or not answer at all, or
 * --assume-down says so.
 */
static int check_down(const struct without_settings *without, const struct discovery *discovery,
		      struct missing *missing, struct left_out *left_out, struct err *err)
{
	struct node node;

	if (fleet_run(discovery->fleet, check_no_answer, missing, NULL, err))
		return -1;
	node_ssh_init(&node, missing->name, missing->host, &discovery->ssh);
	bool silent;
	int failed = check_node_is_down(&node, &silent, err);
	node_ssh_release(&node);
	if (!failed) {
		left_out_add(left_out, missing->name,
			     arena_printf(discovery->arena,
					  "%s is down: no control-plane process runs there.",
					  missing->name));
		return 0;
	}
	if (err->code == ERR_UNSAFE || err->code == ERR_CANCELLED)
		return err_in(err, "%s", missing->name);
	if (without->assume_down || silent) {
		*err = ERR_INIT;
		left_out_add(left_out, missing->name,
			     arena_printf(discovery->arena,
					  "%s does not answer: assuming that it is switched off.  "
					  "If it still runs, %s.",
					  missing->name, if_it_runs));
		return 0;
	}
	err_in(err, "cannot tell whether etcd runs on %s", missing->name);
	return err_hint(err, HINT_ASSUME, if_it_runs);
}

int missing_member_check_down(const struct without_settings *without,
			      const struct discovery *discovery, size_t like, const char *name,
			      const char *address, struct err *err)
{
	const struct member *m = &discovery->cluster.members[like];
	struct left_out ignored = { .count = 0 };
	struct missing missing = { name,
				   address,
				   { url_port(m->peer_url), url_port(m->client_url),
				     discovery->hosts[like].api.port } };

	return check_down(without, discovery, &missing, &ignored, err);
}

/*
 * Without a member list: checks the --without members at their address in --nodes or the metadata.
 */
static int check_left_out_nodes(const struct without_settings *without,
				const struct discovery *discovery, struct left_out *left_out,
				struct err *err)
{
	for (size_t i = 0; i < discovery->left_out.count; i++) {
		const struct member *m = &discovery->left_out.members[i];
		struct missing missing =
			missing_at(discovery, m->name ? m->name : m->node, m->address,
				   discovery->cluster.members[0].peer_url);
		if (m->address && !left_out_has(left_out, missing.name) &&
		    check_down(without, discovery, &missing, left_out, err))
			return -1;
	}
	return 0;
}

/* Whether the run stops an API server there, or it is the host of a missing member. */
static bool is_known_host(const struct discovery *d, const struct missing_list *all,
			  const char *address)
{
	const size_t hosts = cluster_host_count(&d->cluster);
	bool known = false;

	/* also the hosts that the plan has looked at, and has left to a later run */
	for (size_t i = 0; i < hosts || i < d->node_count; i++) {
		const struct host *f = &d->hosts[i];
		const bool only_etcd = f->read && !f->has_api && !f->lacks_api;
		known |= (!only_etcd && text_same(address, d->hosts[i].node.address)) ||
			 text_same(address, f->api.advertise_address);
	}
	for (size_t i = 0; i < all->count; i++)
		known |= text_same(address, all->list[i].host);
	return known;
}

static void add_api_host(const struct discovery *d, struct host_ref host, struct missing_list *all)
{
	unsigned port = 6443;

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		port = d->hosts[i].has_api ? d->hosts[i].api.port : port;
	if (all->count < CLUSTER_MEMBERS_MAX && !is_known_host(d, all, host.address))
		all->list[all->count++] = (struct missing){ host.name, host.address, { port } };
}

/*
 * etcd's list of members does not show an API server on a host of its own.  The metadata does, and
 * its lease in etcd.  One that runs on would serve what it remembers of the old data.
 */
static int check_other_apiservers(const struct without_settings *without, const struct discovery *d,
				  const struct metadata *metadata, struct missing_list *all,
				  struct left_out *left_out, struct err *err)
{
	struct name_set leases = { .count = 0 };
	const size_t members = all->count;
	size_t order[CLUSTER_MEMBERS_MAX];

	for (size_t i = 0; i < d->left_out.other_count; i++)
		add_api_host(d, d->left_out.others[i], all);
	for (size_t i = 0; metadata && i < metadata->cluster.other_count; i++)
		add_api_host(d, metadata->cluster.others[i], all);
	for (size_t k = 0, count = cluster_running_members(d, order); k < count; k++)
		if (!after_restore_names(d, order[k], KUBE_APIS_BELOW, deadline_in(KNOCK_MS),
					 &leases, NO_ERR))
			break;
	for (size_t i = 0; i < leases.count; i++)
		add_api_host(d,
			     (struct host_ref){ .name = leases.list[i], .address = leases.list[i] },
			     all);
	for (struct missing *api = all->list + members; api < all->list + all->count; api++)
		if (without_has(without, api->name)
			    ? check_down(without, d, api, left_out, err)
			    : fleet_run(d->fleet, check_no_answer, api, NULL, err))
			return -1;
	return 0;
}

/* Joins both texts.  The code and hint of a member that still serves win. */
static void add_failure(struct err *first, const struct err *own)
{
	const bool before = own->code == ERR_UNSAFE && first->code != ERR_UNSAFE;
	const struct err a = before ? *own : *first, b = before ? *first : *own;

	*first = a;
	snprintf(first->text, sizeof(first->text), "%.310s; %.310s", a.text, b.text);
}

int missing_members_check(const struct without_settings *without, struct discovery *discovery,
			  const struct metadata *metadata, struct left_out *left_out,
			  struct err *err)
{
	struct missing_list all;
	struct err first = ERR_INIT;

	if (find_missing(without, discovery, metadata, &all, err) ||
	    check_all_in_without(without, discovery->arena, &all, err))
		return -1;
	for (size_t i = 0; i < all.count && first.code != ERR_CANCELLED; i++) {
		struct err own = ERR_INIT;
		print_notice("Checking that %s is down (up to 20 s).", all.list[i].name);
		if (!check_down(without, discovery, &all.list[i], left_out, &own))
			continue;
		if (first.code && own.code != ERR_CANCELLED)
			add_failure(&first, &own);
		else
			first = own;
	}
	if (first.code) {
		*err = first;
		return -1;
	}
	if (check_other_apiservers(without, discovery, metadata, &all, left_out, err))
		return -1;
	return discover_has_member_list(discovery)
		       ? 0
		       : check_left_out_nodes(without, discovery, left_out, err);
}

/* For a member whose node is not known, so that nobody could look there. */
static int check_assumed_down(const struct without_settings *without, struct arena *arena,
			      const char *name, struct left_out *left_out, struct err *err)
{
	if (without->assume_down) {
		left_out_add(left_out, name,
			     arena_printf(arena,
					  "%s is left out unchecked (--assume-down): its address "
					  "is unknown.  If it still runs, %s.",
					  name, if_it_runs));
		return 0;
	}
	err_set(err, ERR_UNSAFE,
		"cannot check that %s is down: no member answers, and its address is unknown",
		name);
	return err_hint(err, HINT_ASSUME, if_it_runs);
}

int missing_members_unseen(const struct without_settings *without,
			   const struct discovery *discovery, struct left_out *left_out,
			   struct err *err)
{
	const char *names[WITHOUT_MAX];

	if (discover_has_member_list(discovery))
		return 0;
	for (size_t i = 0, count = without_list(without, discovery->arena, names); i < count; i++)
		if (!left_out_has(left_out, names[i]) &&
		    !cluster_has(&discovery->cluster, names[i]) &&
		    check_assumed_down(without, discovery->arena, names[i], left_out, err))
			return -1;
	return 0;
}

static void add_names(const struct cluster *cluster, const struct cluster *but, struct buf *names)
{
	for (size_t i = 0; i < cluster->count; i++) {
		const char *name = cluster->members[i].name;
		if (name && !(but && cluster_has(but, name)))
			buf_addf(names, "%s%s", names->len ? ", " : "", name);
	}
}

/* A name of --without that is none of the missing members. */
static int check_name(const struct without_settings *without, const struct discovery *discovery,
		      const struct metadata *metadata, const char *name, struct left_out *left_out,
		      struct err *err)
{
	const struct cluster *here = &discovery->cluster;
	const struct cluster *earlier = metadata ? &metadata->cluster : NULL;
	scoped(buf) struct buf names = BUF_INIT(300);

	if (cluster_has(here, name)) {
		err_set(err, ERR_USAGE, "--without %s: this member's node is in --nodes", name);
		return err_hint(err, "remove it from --nodes, or from --without");
	}
	const bool known =
		cluster_has(&discovery->left_out, name) || (earlier && cluster_has(earlier, name));
	if (!discover_has_member_list(discovery) && (known || !earlier))
		return check_assumed_down(without, discovery->arena, name, left_out, err);
	if (known) {
		left_out_add(left_out, name,
			     arena_printf(discovery->arena,
					  "%s is no longer a member: its node was not checked.",
					  name));
		return 0;
	}
	add_names(here, NULL, &names);
	if (earlier)
		add_names(earlier, here, &names);
	err_set(err, ERR_USAGE, "--without %s: no such member; the members are %s", name,
		buf_str(&names));
	return err_hint(err,
			"use one of these names if its node will never return; or omit --without");
}

int missing_members_named(const struct without_settings *without, const struct discovery *discovery,
			  const struct metadata *metadata, struct left_out *left_out,
			  struct err *err)
{
	const char *names[WITHOUT_MAX];

	for (size_t i = 0, count = without_list(without, discovery->arena, names); i < count; i++)
		if (!left_out_has(left_out, names[i]) &&
		    check_name(without, discovery, metadata, names[i], left_out, err))
			return -1;
	return 0;
}
