#include "cluster/discover_parts.h"

#include <stdio.h>

static bool may_fail(const struct discovery *d, const struct err *err)
{
	if (d->needs == NEED_REACHABLE_HOSTS)
		return discover_is_unreachable(err);
	return d->needs != NEED_ALL_HOSTS && err->code != ERR_CANCELLED &&
	       (d->needs != NEED_HOST_KEYS || err->code != ERR_HOSTKEY);
}

bool discover_tolerates(const struct discovery *d, const struct err errs[])
{
	bool one_was_read = false;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (errs[i].code && !may_fail(d, &errs[i]))
			return false;
		/* once the API servers have named etcd's hosts, one of those must be read */
		one_was_read |= !errs[i].code && (d->hosts[i].read || !d->etcd_hosts);
	}
	return one_was_read || d->needs == NEED_NOTHING;
}

static void compare_setting(struct discovery *d, const char *node, const char *setting,
			    const char *manifest, const char *pod)
{
	if (!text_same(manifest, pod))
		discover_warn(d, "%s: %s is %s in the manifest and %s in the running pod", node,
			      setting, manifest ? manifest : "not set", pod ? pod : "not set");
}

void discover_compare_pod(struct discovery *d, const struct member *manifest,
			  const struct member *pod)
{
	const char *node = manifest->node;

	compare_setting(d, node, "--name", manifest->name, pod->name);
	compare_setting(d, node, "--initial-advertise-peer-urls", manifest->peer_url,
			pod->peer_url);
	compare_setting(d, node, "--advertise-client-urls", manifest->client_url, pod->client_url);
	compare_setting(d, node, "the data dir", manifest->data_dir, pod->data_dir);
	compare_setting(d, node, "the WAL dir", manifest->wal_dir, pod->wal_dir);
	compare_setting(d, node, "the image", manifest->image, pod->image);
}

/* A member without a name was added, but never started: it has no data yet. */
static void note_listed(struct discovery *d, const struct etcd_member *m)
{
	if (!m->name[0] || !m->peer_urls[0] || d->listed_count == CLUSTER_MEMBERS_MAX)
		return;
	for (size_t i = 0; i < d->listed_count; i++)
		if (cluster_same_urls(d->listed[i].peer_url, m->peer_urls))
			return;
	size_t first_url = strcspn(m->client_urls, ",");
	d->listed[d->listed_count++] = (struct member){
		.name = arena_strdup(d->arena, m->name),
		.peer_url = arena_strdup(d->arena, m->peer_urls),
		.client_url = first_url ? arena_strndup(d->arena, m->client_urls, first_url) : NULL,
		.id = m->id,
		.learner = m->learner,
	};
}

static void note_missing(struct discovery *d, const struct etcd_member *m)
{
	discover_warn(d, "member %s (%s) is in the list of members but on none of the nodes",
		      m->name[0] ? m->name : "without a name", m->peer_urls);
	for (size_t i = 0; i < d->missing_count; i++)
		if (cluster_same_urls(d->missing[i].peer_url, m->peer_urls))
			return;
	if (d->missing_count < CLUSTER_MEMBERS_MAX)
		d->missing[d->missing_count++] = (struct member){
			.name = arena_strdup(d->arena, m->name[0] ? m->name : m->peer_urls),
			.peer_url = arena_strdup(d->arena, m->peer_urls),
			.id = m->id,
			.learner = m->learner,
		};
}

void discover_match_list(struct discovery *d, struct etcd_members *list)
{
	for (struct etcd_member *m = list->list; m < list->list + list->count; m++)
		for (size_t k = 0; k < d->cluster.count; k++) {
			const struct member *own = &d->cluster.members[k];
			/*
			 * the name, too: a wrong address in the manifest may lead to another node's
			 * member
			 */
			if (!d->hosts[k].answers || d->hosts[k].status.member_id != m->id ||
			    !text_same(own->name, m->name) ||
			    cluster_same_urls(own->peer_url, m->peer_urls))
				continue;
			d->hosts[k].listed_peer_url = arena_strdup(d->arena, m->peer_urls);
			snprintf(m->peer_urls, sizeof(m->peer_urls), "%s", own->peer_url);
		}
}

/* A node whose manifest was not read could host any member, so it matches all of them. */
void discover_compare_list(struct discovery *d, const struct etcd_members *list, const char *node)
{
	const struct member *here = d->cluster.members;
	bool is_listed[CLUSTER_MEMBERS_MAX] = { false };

	for (size_t i = 0; i < list->count; i++) {
		bool is_here = false;
		for (size_t k = 0; k < d->cluster.count; k++) {
			bool same = !here[k].peer_url ||
				    cluster_same_urls(here[k].peer_url, list->list[i].peer_urls);
			is_here |= same;
			is_listed[k] |= same;
		}
		note_listed(d, &list->list[i]);
		if (!is_here)
			note_missing(d, &list->list[i]);
	}
	for (size_t k = 0; k < d->cluster.count; k++) {
		if (!here[k].peer_url || is_listed[k])
			continue;
		const char *text = arena_printf(d->arena, "etcd on %s does not list %s as a member",
						node, here[k].node);
		if (!d->unlisted_member)
			d->unlisted_member = text;
		discover_warn(d, "%s", text);
	}
}

bool discover_is_listed(const struct discovery *d, const char *name)
{
	for (size_t i = 0; i < d->listed_count; i++)
		if (text_same(d->listed[i].name, name))
			return true;
	return false;
}

void discover_distrust_lists(struct discovery *d, struct cluster *before)
{
	const char *forgotten = NULL;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->cluster.members[i].name &&
		    !cluster_by_name(before, d->cluster.members[i].name))
			return;
	for (size_t i = 0; i < before->count; i++)
		if (before->members[i].name && !discover_is_listed(d, before->members[i].name))
			forgotten =
				arena_join_list(d->arena, forgotten, ", ", before->members[i].name);
	if (!d->listed_count || !forgotten)
		return;
	discover_warn(d,
		      "etcd has lost its data and started a new cluster without %s: using the "
		      "member list from the snapshot's metadata",
		      forgotten);
	for (size_t i = 0; i < d->cluster.count; i++)
		d->hosts[i].sent_member_list = false;
	d->listed_count = 0;
	d->unlisted_member = NULL;
}

void discover_compare_ca(struct discovery *d)
{
	size_t first = 0;

	while (first + 1 < d->cluster.count && !d->hosts[first].ca_fingerprint)
		first++;
	for (size_t i = first; i < d->cluster.count; i++) {
		if (!d->hosts[i].ca_fingerprint ||
		    strcmp(d->hosts[i].ca_fingerprint, d->hosts[first].ca_fingerprint) == 0)
			continue;
		d->hosts[i].ca_differs_from = d->hosts[first].node.name;
		d->node_with_other_ca = d->hosts[i].node.name;
		discover_warn(d, "%s: its etcd CA differs from that of %s", d->hosts[i].node.name,
			      d->hosts[first].node.name);
	}
}

void discover_compare_count(struct discovery *d)
{
	if (d->cluster.count % 2 == 0)
		discover_warn(d,
			      "%zu members: an even number of members tolerates no more failures "
			      "than one fewer",
			      d->cluster.count);
}

const char *discover_voters(struct arena *arena, const struct etcd_members *list)
{
	const char *voters = NULL;

	for (size_t i = 0; i < list->count; i++)
		if (!list->list[i].learner && list->list[i].peer_urls[0])
			voters = arena_join_list(arena, voters, " ", list->list[i].peer_urls);
	return voters;
}
