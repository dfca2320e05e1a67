/*
 * The API is asked as the administrator of a node, not with the user's kubeconfig: that may lack
 * the rights to read everything, and with --nodes it may be of another cluster.
 */
#include "plugin/undelete/undelete.h"

#include "base/yaml.h"
#include "cluster/member_health.h"
#include "cluster/member_state.h"

/* --- what was typed */

/* `namespace_` NULL: it may match in any, and needs no name. */
static int parse_selector(struct arena *arena, const char *text, const char *namespace_,
			  struct selector *out, struct err *err)
{
	const size_t len = strcspn(text, "/");

	*out = (struct selector){ .typed = text,
				  .word = arena_strndup(arena, text, len),
				  .name = text[len] ? text + len + 1 : NULL,
				  .namespace_ = namespace_ };
	if (len && (out->name ? out->name[0] && !strchr(out->name, '/') : !namespace_))
		return 0;
	return err_set(err, ERR_USAGE, "\"%.80s\": expected RESOURCE/NAME, as in namespace/shop",
		       text);
}

static int parse_names(struct undelete *u, struct selector named[], struct err *err)
{
	const struct undelete_settings *s = u->settings;
	const char *namespace_ = s->namespace_ ? s->namespace_ : "default";

	u->targets = arena_alloc(u->arena, s->name_count * sizeof(*u->targets));
	u->excluded = arena_alloc(u->arena, s->exclude->count * sizeof(*u->excluded));
	for (size_t i = 0; i < s->name_count; i++) {
		if (parse_selector(u->arena, s->names[i], namespace_, &named[i], err))
			return -1;
		u->targets[u->target_count++].selector = &named[i];
	}
	for (size_t i = 0; i < s->exclude->count; i++)
		if (parse_selector(u->arena, s->exclude->items[i], NULL,
				   &u->excluded[u->excluded_count++], err))
			return -1;
	if (!s->incident || !strchr(s->incident, '/'))
		return 0;
	u->incident_of = &named[s->name_count];
	return parse_selector(u->arena, s->incident, namespace_, &named[s->name_count], err);
}

/* --- the cluster */

static int try_member(struct undelete *u, size_t host, const struct member *member, struct err *err)
{
	const uint64_t deadline = deadline_in(UNDELETE_ASK_MS);
	uint64_t revision;

	etcd_client_free(u->etcd);
	u->node = &u->found.hosts[host].node;
	u->etcd = etcd_client_new(u->node, member, deadline, err);
	return !u->etcd || etcd_linearizable_revision(u->etcd, deadline, &revision, err)
		       ? err_in(err, "%s", u->node->name)
		       : 0;
}

/*
 * With etcd's own auth the member's certificate may be nobody's, but the API server's has rights.
 */
static int try_as_apiserver(struct undelete *u, const struct member *member, struct err *err)
{
	for (size_t i = 0; i < cluster_host_count(&u->found.cluster); i++) {
		const struct apiserver *api = &u->found.hosts[i].api;
		const struct member login = { .client_url = member->client_url,
					      .ca_file = api->etcd_ca,
					      .cert_file = api->etcd_cert,
					      .key_file = api->etcd_key };
		if (u->found.hosts[i].has_api && api->etcd_cert && !try_member(u, i, &login, err))
			return 0;
	}
	return err_hint(err, "etcd's own authentication is on: give the role root to the user that "
			     "the member's or the API server's certificate names");
}

static int connect_etcd(struct undelete *u, struct err *err)
{
	const struct discovery *d = &u->found;
	size_t hosts[CLUSTER_MEMBERS_MAX];

	if (cluster_check_not_split(d, err))
		return -1;
	err_set(err, ERR_ETCD, "no member of etcd is healthy");
	for (size_t k = 0, count = cluster_order_members(d, hosts); k < count; k++) {
		const size_t i = hosts[k];
		const struct host *found = &d->hosts[i];
		if (!found->refused_by_auth && member_health(&found->status))
			continue;
		if (!try_member(u, i, &d->cluster.members[i], err))
			return 0;
		if (etcd_refused_by_auth(err))
			return try_as_apiserver(u, &d->cluster.members[i], err);
	}
	return err_hint(err, "undelete needs a cluster that works: kubectl etcd-backup status");
}

static int try_apiserver(struct undelete *u, size_t host, const char *login, struct err *err)
{
	struct node *node = &u->found.hosts[host].node;
	const uint64_t deadline = deadline_in(UNDELETE_ASK_MS);

	kube_free(u->api);
	u->api = kube_through_node(node, &u->found.hosts[host].api, node->address, deadline, err);
	/* any user may read the list of resources, but not the Lease that pause.c needs */
	if (!u->api || kube_login_on_node(u->api, login, deadline, err) ||
	    !kube_get(u->api, u->arena, UNDELETE_LEASES "?limit=1", deadline, err) ||
	    api_resources_read(u->api, u->arena, deadline, &u->resources, err))
		return err_in(err, "%s", node->name);
	return 0;
}

static int connect_api(struct undelete *u, struct err *err)
{
	static const char *const logins[] = { "/etc/kubernetes/admin.conf",
					      "/etc/kubernetes/super-admin.conf" };
	struct err first = ERR_INIT;

	for (size_t login = 0; login < 2; login++)
		for (size_t i = 0; i < cluster_host_count(&u->found.cluster); i++)
			if (u->found.hosts[i].has_api && !member_is_stray(&u->found, i) &&
			    !try_apiserver(u, i, logins[login], first.code ? err : &first))
				return 0;
	*err = first;
	if (!first.code)
		err_set(err, ERR_CONFIG, "none of the nodes has an API server");
	return err_hint(err, "undelete needs an API server that answers, and a valid admin.conf on "
			     "its node: kubectl etcd-backup status");
}

/* These files hold the keys, so a parser's error is not shown: it may quote them. */
static int read_encryption(struct undelete *u, struct err *err)
{
	for (size_t i = 0; i < cluster_host_count(&u->found.cluster); i++) {
		const struct host *found = &u->found.hosts[i];
		const char *path = found->api.encryption_config;
		scoped(buf) struct buf text = BUF_SECRET(MANIFEST_MAX);

		if (!found->has_api || !found->api.encrypts)
			continue;
		if (path && node_read(&u->found.hosts[i].node, path, deadline_in(UNDELETE_ASK_MS),
				      &text, err))
			return err_in(err, "%s", u->found.hosts[i].node.name);
		u->encryption[i] =
			yaml_parse(u->arena, buf_str(&text), text.len, MANIFEST_MAX, NO_ERR);
		if (!tree_first(u->encryption[i], "resources"))
			return err_set(
				err, ERR_CONFIG,
				"%s: cannot read the API server's --encryption-provider-config",
				u->found.hosts[i].node.name);
	}
	return 0;
}

int undelete_connect(const struct undelete_settings *settings, struct undelete *u, struct err *err)
{
	*u = (struct undelete){ .settings = settings,
				.arena = arena_new(),
				.found.needs = NEED_HOST_KEYS };
	struct selector *named = arena_alloc(u->arena, (settings->name_count + 1) * sizeof(*named));

	u->deadline = settings->discover->timeout_ms ? deadline_in(settings->discover->timeout_ms)
						     : UINT64_MAX;
	u->sources = tree_list(u->arena);
	u->gaps = tree_list(u->arena);
	if (parse_names(u, named, err) || discover(settings->discover, NULL, &u->found, err) ||
	    connect_etcd(u, err) || connect_api(u, err) || read_encryption(u, err))
		return -1;
	*err = ERR_INIT;
	u->prefix = discover_key_prefix(&u->found);
	for (size_t i = 0; i < settings->name_count + (u->incident_of != NULL); i++) {
		/* a CRD of that kind needs its group: releases.example.com/NAME */
		named[i].release = text_same(named[i].word, "release");
		named[i].resource = api_resources_find(
			&u->resources, named[i].release ? "secrets" : named[i].word);
	}
	for (size_t i = 0; i < u->excluded_count; i++)
		u->excluded[i].resource = api_resources_find(&u->resources, u->excluded[i].word);
	return 0;
}

int undelete_list_now(struct undelete *u, struct err *err)
{
	arena_wipe(u->now_arena);
	u->now_arena = arena_new();
	if (etcd_records_list(u->etcd, u->prefix, 0, u->now_arena, &u->now, err))
		return err_in(err, "%s", u->node->name);
	u->now_objects = arena_alloc(u->now_arena, u->now.count * sizeof(const struct tree *));
	return 0;
}

void undelete_release(struct undelete *u)
{
	items_release(&u->items);
	etcd_records_release(&u->now);
	etcd_client_free(u->etcd);
	kube_free(u->api);
	discovery_release(&u->found);
	arena_wipe(u->now_arena);
	arena_wipe(u->arena);
}
