/* discover_roles: reads each host's manifests and units, and so finds its roles. */
#include "base/clock.h"
#include "base/mem.h"
#include "base/yaml.h"
#include "cluster/discover_parts.h"
#include "node/node_ssh.h"
#include "service/manifests.h"
#include "service/unit.h"
#include "steps/run_state.h"

enum { READ_MS = 20 * 1000 };

/* Shared by the workers.  Each writes only to the slots of its own host. */
struct reading {
	struct discovery *d;
	const struct cluster *earlier; /* of the metadata; may be NULL */
	uint64_t end;                  /* of --timeout */
	const char *servers; /* the --etcd-servers of all API servers; NULL: none was read */
	bool failed[CLUSTER_MEMBERS_MAX];
};

int discover_read_manifest(struct node *node, struct arena *arena, const char *name, bool *parked,
			   uint64_t deadline, const struct tree **pod, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	scoped(mem) char *path = NULL;

	*pod = NULL;
	if (run_state_find_manifest(node, name, deadline, &path, err))
		return -1;
	if (!path)
		return 0;
	*parked |= strncmp(path, RUNS "/", strlen(RUNS) + 1) == 0;
	if (node_read(node, path, deadline, &text, err))
		return -1;
	*pod = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, err);
	return *pod ? 0 : err_in(err, "%s", path);
}

static int read_pods(struct node *node, void *arg, struct err *err)
{
	const struct reading *r = arg;
	struct host *found = &r->d->hosts[node->index];
	struct arena *arena = found->arena;
	const struct tree *api, *etcd;

	if (node_ssh_open_asking(node, r->end, READ_MS, err))
		return -1;
	const uint64_t deadline = deadline_sooner(r->end, READ_MS);
	found->reached = true;
	if (discover_read_manifest(node, arena, "kube-apiserver", &found->unfinished_run, deadline,
				   &api, err) ||
	    (api ? static_pod_apiserver(arena, api, &found->api, err)
		 : node_exists(node, "/etc/kubernetes/admin.conf", deadline, &found->lacks_api,
			       err)))
		return -1;
	found->has_api = api != NULL;
	if (discover_read_manifest(node, arena, "etcd", &found->unfinished_run, deadline, &etcd,
				   err))
		return -1;
	if (etcd && static_pod_member(arena, etcd, &r->d->cluster.members[node->index], err))
		return err_in(err, MANIFESTS "/etcd.yaml");
	found->read = etcd != NULL;
	return 0;
}

static bool url_has_host(const char *url, const char *host)
{
	scoped(mem) char *own = url ? url_host(url) : NULL;

	return own && text_same(own, host);
}

static bool is_at(const struct member *m, const char *host)
{
	return text_same(host, m->address) || text_same(host, m->node) ||
	       url_has_host(m->client_url, host) || url_has_host(m->peer_url, host);
}

/* The next of the URLs in *list, or NULL. */
static const char *next_url(const char **list)
{
	const char *url = *list;

	if (!url || !*url)
		return NULL;
	*list += strcspn(url, ",");
	*list += **list == ',';
	return url;
}

/* Whether one of the URLs leads to that host.  With `own` they are its own API server's. */
static bool names_host(const char *servers, const struct member *m, bool own)
{
	for (const char *url; (url = next_url(&servers));) {
		scoped(mem) char *host = url_host(url);
		if (text_is_loopback(host) ? own : is_at(m, host))
			return true;
	}
	return false;
}

/* Whether an API server expects a member on that host. */
static bool is_expected(const struct reading *r, size_t i)
{
	const struct member *m = &r->d->cluster.members[i];

	return names_host(r->servers, m, false) ||
	       names_host(r->d->hosts[i].api.etcd_servers, m, true);
}

static int read_unit(struct node *node, void *arg, struct err *err)
{
	const struct reading *r = arg;
	struct host *found = &r->d->hosts[node->index];
	struct member *m = &r->d->cluster.members[node->index];
	uint64_t deadline = deadline_sooner(r->end, READ_MS);
	const struct member *earlier = NULL;
	bool has_manifests;

	for (size_t i = 0; r->earlier && i < r->earlier->count; i++)
		if (text_same(r->earlier->members[i].address, node->address))
			earlier = &r->earlier->members[i];
	const char *url = r->servers ? r->servers : earlier ? earlier->client_url : NULL;
	for (const char *rest = r->servers, *at; (at = next_url(&rest));) {
		const char *one = arena_strndup(found->arena, at, strcspn(at, ","));
		url = names_host(one, m, false) ? one : url;
	}
	if (unit_find_member(node, url_port(url), earlier ? earlier->unit : NULL, found->arena,
			     deadline, m, err) &&
	    /* a unit that was left behind on a control plane is of no concern */
	    (err->code != ERR_CONFIG || !found->has_api || is_expected(r, node->index)))
		return -1;
	*err = ERR_INIT;
	found->read = m->unit != NULL;
	if (found->read || (found->has_api && r->servers && !is_expected(r, node->index)))
		return 0;
	/* it may only have been renamed */
	if (node_exists(node, MANIFESTS, deadline, &has_manifests, err) ||
	    (has_manifests && manifests_check(node, deadline, err)))
		return -1;
	if (found->lacks_api && r->servers && !is_expected(r, node->index))
		return err_set(err, ERR_REMOTE,
			       MANIFESTS
			       "/kube-apiserver.yaml does not exist, and it runs no etcd");
	err_set(err, ERR_REMOTE,
		MANIFESTS "/etcd.yaml does not exist, and no systemd unit runs its etcd");
	if (found->has_api || found->lacks_api)
		return err_because(err, CAUSE_NO_DATA_DIR);
	err_hint(err, "if it is a new machine, and all control planes are gone: kubectl "
		      "etcd-backup help rebuild; if some are left, name only those");
	return err_because(err, CAUSE_BLANK);
}

/* -1: more hosts failed than the caller allows.  Prints all errors but the last, which is *err. */
static int evaluate_errors(struct discovery *d, struct err errs[], struct err *err)
{
	const bool tolerated = discover_tolerates(d, errs);
	struct err *last = NULL;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!errs[i].code)
			continue;
		if (tolerated) {
			discover_set_no_answer(&d->hosts[i], &errs[i]);
			if (d->needs == NEED_NOTHING)
				d->hosts[i].read_error = errs[i];
			continue;
		}
		if (last)
			log_notice("error: %s%s%s", last->text, last->hint[0] ? "\nhint: " : "",
				   last->hint);
		last = &errs[i];
		err_in(last, "%s", d->hosts[i].node.name);
	}
	if (last)
		*err = *last;
	return last ? -1 : 0;
}

#define MOVE_UP(list, from, to)                             \
	do {                                                \
		__typeof__((list)[0]) moved = (list)[from]; \
		for (size_t i = (from); i > (to); i--)      \
			(list)[i] = (list)[i - 1];          \
		(list)[to] = moved;                         \
	} while (0)

/*
 * Puts the hosts of members first, then the others.  Those that are not kept move behind them:
 * discovery_release() still needs them.  pods: by host, too; may be NULL.
 */
static void sort_hosts(struct discovery *d, const bool wanted[], struct cluster *pods)
{
	const size_t count = cluster_host_count(&d->cluster);
	bool keep[CLUSTER_MEMBERS_MAX];
	size_t kept = 0;

	memcpy(keep, wanted, count * sizeof(keep[0]));
	for (int others = 0; others < 2; others++) {
		d->cluster.count = kept;
		for (size_t host = kept; host < count; host++) {
			if (!keep[host] || d->hosts[host].no_member != others)
				continue;
			MOVE_UP(keep, host, kept);
			MOVE_UP(d->cluster.members, host, kept);
			MOVE_UP(d->hosts, host, kept);
			if (pods)
				MOVE_UP(pods->members, host, kept);
			kept++;
		}
	}
	d->cluster.other_count = kept - d->cluster.count;
	for (size_t i = d->cluster.count; i < kept; i++) {
		d->cluster.members[i] = (struct member){ .name = NULL };
		d->cluster.others[i - d->cluster.count] =
			(struct host_ref){ .name = d->hosts[i].node.name,
					   .address = d->hosts[i].node.address };
	}
	fleet_keep_first(d->fleet, kept);
}

void discover_keep_nodes(struct discovery *d, const bool keep[])
{
	d->premises = NULL; /* the hosts move */
	sort_hosts(d, keep, NULL);
}

/* Whether only --etcd-servers has named that host. */
static bool was_added(const struct discovery *d, size_t i)
{
	return d->etcd_hosts && text_among(arena_printf(d->arena, "%s,", d->hosts[i].node.name),
					   arena_printf(d->arena, " %s, ", d->etcd_hosts));
}

/*
 * --etcd-servers may call a host by another name than we do: ours stays, wherever it stands.  And a
 * save without SSH cannot tell that an API server's address and a member's belong to one host.
 */
static bool is_alias(const struct discovery *d, size_t i, size_t first_other)
{
	const struct member *m = &d->cluster.members[i];
	const bool added = was_added(d, i), other = d->earlier_nodes && i >= first_other;

	for (size_t k = 0; m->name && k < d->cluster.count; k++)
		if ((was_added(d, k) ? added && k < i : added || (other && k < i)) &&
		    text_same(m->name, d->cluster.members[k].name) &&
		    text_same(m->peer_url, d->cluster.members[k].peer_url))
			return true;
	return false;
}

/* Hosts from `first_other` on were known to have no member. */
static void assign_roles(struct reading *r, size_t first_other, struct cluster *pods)
{
	struct discovery *d = r->d;
	bool keep[CLUSTER_MEMBERS_MAX] = { false }, stacked = false, by_kubeadm = false;

	for (size_t i = 0; i < d->cluster.count; i++) {
		stacked |=
			d->hosts[i].has_api && (!d->hosts[i].api.etcd_servers || is_expected(r, i));
		by_kubeadm |= d->hosts[i].api.by_kubeadm;
	}
	for (size_t i = 0; i < d->cluster.count; i++) {
		struct host *found = &d->hosts[i];
		struct member *m = &d->cluster.members[i];
		const bool unused = r->servers && !stacked && !is_expected(r, i);
		keep[i] = !is_alias(d, i, first_other);
		if (!keep[i])
			d->aliases = arena_printf(d->arena, "%s%s ", d->aliases ? d->aliases : " ",
						  m->address);
		if (found->read && found->has_api && unused) {
			discover_warn(d, "%s: no API server uses its etcd: ignored", m->node);
			found->read = false;
		}
		found->no_member = r->failed[i] ? unused || (i >= first_other && !is_expected(r, i))
						: !found->read;
		m->by_kubeadm |= m->unit && by_kubeadm;
	}
	sort_hosts(d, keep, pods);
}

int discover_roles(struct discovery *d, const struct cluster *earlier, size_t first_other,
		   struct cluster *pods, uint64_t end, struct err *err)
{
	struct reading r = { .d = d, .earlier = earlier, .end = end };
	struct err errs[CLUSTER_MEMBERS_MAX], unit_errs[CLUSTER_MEMBERS_MAX];
	bool no_pod[CLUSTER_MEMBERS_MAX];

	fleet_each(d->fleet, read_pods, &r, NULL, errs, NULL, NULL);
	for (size_t i = 0; i < d->cluster.count; i++) {
		/* the names that the user knows, not those in the manifest */
		d->cluster.members[i].node = d->hosts[i].node.name;
		d->cluster.members[i].address = d->hosts[i].node.address;
		no_pod[i] = !errs[i].code && !d->hosts[i].read;
		if (d->hosts[i].api.etcd_servers)
			r.servers = arena_join_list(d->arena, r.servers, ",",
						    d->hosts[i].api.etcd_servers);
	}
	fleet_each(d->fleet, read_unit, &r, no_pod, unit_errs, NULL, NULL);
	for (size_t i = 0; i < d->cluster.count; i++) {
		errs[i] = no_pod[i] ? unit_errs[i] : errs[i];
		r.failed[i] = errs[i].code != ERR_NONE;
	}
	if (evaluate_errors(d, errs, err))
		return -1;
	assign_roles(&r, first_other, pods);
	return 0;
}

static bool cluster_is_at(const struct cluster *cluster, const char *host)
{
	for (size_t i = 0; i < cluster->count; i++)
		if (is_at(&cluster->members[i], host))
			return true;
	return false;
}

static void add_etcd_host(const struct without_settings *without, const struct cluster *earlier,
			  const char *host, struct discovery *d, struct cluster *where)
{
	struct member add = { .node = host, .address = host };

	for (size_t i = 0; earlier && i < earlier->count; i++)
		if (is_at(&earlier->members[i], host) && earlier->members[i].address)
			add = earlier->members[i];
	if (text_is_loopback(host) || cluster_is_at(&d->cluster, host) ||
	    cluster_is_at(where, host) || cluster_is_at(where, add.address) ||
	    cluster_is_at(&d->left_out, host) || without_has(without, add.name) ||
	    without_has(without, host) || cluster_host_count(where) == CLUSTER_MEMBERS_MAX)
		return;
	add.node = arena_strdup(d->arena, add.node ? add.node : add.name);
	where->members[where->count++] =
		(struct member){ .node = add.node, .address = arena_strdup(d->arena, add.address) };
	d->etcd_hosts = arena_join_list(d->arena, d->etcd_hosts, ", ", add.node);
}

bool discover_add_etcd_hosts(const struct without_settings *without, const struct cluster *earlier,
			     struct discovery *d, struct cluster *where)
{
	const size_t before = where->count;

	/* who names one member names them all: the others may be gone */
	if (d->etcd_hosts || (d->cluster.count && (d->named_nodes || d->earlier_nodes)))
		return false;
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		for (const char *rest = d->hosts[i].api.etcd_servers, *url;
		     (url = next_url(&rest));) {
			scoped(mem) char *host = url_host(url);
			add_etcd_host(without, earlier, arena_strdup(d->arena, host), d, where);
		}
	return where->count > before;
}

/* Another etcd may run on the same hosts.  True also if no member has told its port. */
static bool may_serve_on(const struct cluster *cluster, unsigned port)
{
	bool known = false;

	for (const struct member *m = cluster->members; m < cluster->members + cluster->count;
	     m++) {
		if (member_serves_on(m, port))
			return true;
		known |= m->client_url || m->listen_client;
	}
	return !known;
}

static bool uses_this_etcd(const struct discovery *d, const char *servers)
{
	for (const char *url; (url = next_url(&servers));) {
		scoped(mem) char *host = url_host(url);
		scoped(mem) char *one = mem_printf("%.*s", (int)strcspn(url, ","), url);
		if (!text_is_loopback(host) && !may_serve_on(&d->cluster, url_port(one)))
			continue;
		if (text_is_loopback(host) || cluster_is_at(&d->cluster, host) ||
		    (d->aliases && text_among(host, d->aliases)))
			return true;
		for (size_t i = 0; i < d->listed_count; i++)
			if (is_at(&d->listed[i], host))
				return true;
	}
	return false;
}

int discover_check_servers(const struct without_settings *without, const struct discovery *d,
			   struct err *err)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const char *servers = d->hosts[i].api.etcd_servers;
		/* it may have named only members that are gone */
		if (!servers || (d->cluster.count && (uses_this_etcd(d, servers) ||
						      (without_any(without) && !d->listed_count))))
			continue;
		err_set(err, ERR_UNSAFE,
			"%s: kube-apiserver uses the etcd at %s, which is none of "
			"the members that were found",
			d->hosts[i].node.name, servers);
		return err_hint(err,
				"name that etcd's hosts in --nodes, by the addresses in "
				"--etcd-servers.  Behind a load balancer only this works: save "
				"--direct --endpoints URL --cacert FILE --cert FILE --key FILE");
	}
	return d->cluster.count
		       ? 0
		       : err_set(err, ERR_CONFIG, "none of the hosts has a member of etcd");
}
