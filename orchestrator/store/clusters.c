#include "store/clusters.h"

#include <stdio.h>

bool clusters_differ(const struct metadata *a, const struct metadata *b)
{
	const char *one = a->cluster.ca_fingerprint, *other = b->cluster.ca_fingerprint;
	bool uids = a->cluster_uid && b->cluster_uid,
	     other_ca = one && other && !text_same(one, other);
	bool other_name = !text_same(a->cluster.name, b->cluster.name);

	if (uids)
		return !text_same(a->cluster_uid, b->cluster_uid) || (other_ca && other_name);
	return one && other ? other_ca : other_name;
}

/* etcd's id alone proves nothing: it is made of addresses, which another cluster may get later. */
bool clusters_same(const struct metadata *a, const struct metadata *b)
{
	if (clusters_differ(a, b))
		return false;
	return (a->cluster_uid && b->cluster_uid) ||
	       (a->cluster.id == b->cluster.id && text_same(a->cluster.name, b->cluster.name));
}

static bool same_address(const struct member *a, const struct member *b)
{
	return a->peer_url && text_same(a->peer_url, b->peer_url);
}

static bool same_node(const struct member *a, const struct member *b)
{
	return same_address(a, b) &&
	       (!a->host_key || !b->host_key || text_same(a->host_key, b->host_key));
}

static bool share_a_member(const struct cluster *a, const struct cluster *b,
			   bool (*same)(const struct member *, const struct member *))
{
	for (size_t i = 0; i < a->count; i++)
		for (size_t k = 0; k < b->count; k++)
			if (same(&a->members[i], &b->members[k]))
				return true;
	return false;
}

bool clusters_replaced(const struct metadata *now, const struct metadata *before)
{
	return now->cluster_uid && before->cluster_uid &&
	       !text_same(now->cluster_uid, before->cluster_uid) && now->cluster.ca_fingerprint &&
	       text_same(now->cluster.ca_fingerprint, before->cluster.ca_fingerprint) &&
	       (text_same(now->cluster.name, before->cluster.name) ||
		share_a_member(&now->cluster, &before->cluster, same_address));
}

void clusters_recognise(struct metadata *own, const struct catalog *catalog)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *saved = &catalog->entries[i].metadata;
		if (catalog->entries[i].state == CATALOG_UNREAD || saved->wrong_signature ||
		    !share_a_member(&own->cluster, &saved->cluster, same_node))
			continue;
		own->cluster.name = saved->cluster.name;
		if (!own->cluster_uid && !own->cluster.ca_fingerprint)
			own->cluster_uid = saved->cluster_uid;
		return;
	}
}

void clusters_assume(struct metadata *own, const char *etcd_cas, const struct catalog *catalog)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *saved = &catalog->entries[i].metadata;
		const char *ca = saved->cluster.ca_fingerprint;
		if (catalog->entries[i].state == CATALOG_UNREAD || saved->wrong_signature ||
		    (etcd_cas && !(ca && certificate_fingerprints_share(etcd_cas, ca))))
			continue;
		own->cluster.name = saved->cluster.name;
		own->cluster_uid = saved->cluster_uid;
		return;
	}
}

static bool has_uid(const struct catalog *catalog, size_t at)
{
	return catalog->entries[at].state != CATALOG_UNREAD &&
	       catalog->entries[at].metadata.cluster_uid;
}

/*
 * Returns the first entry before `end` in the same cluster as `at`, or `at` if there is none.
 * `uid` selects whether entries with or without a UID are searched.
 */
static size_t find_first_same(const struct catalog *catalog, size_t at, size_t end, bool uid)
{
	const struct catalog_entry *entries = catalog->entries;

	for (size_t i = 0; i < end; i++)
		if (entries[i].state != CATALOG_UNREAD && has_uid(catalog, i) == uid &&
		    clusters_same(&entries[i].metadata, &entries[at].metadata))
			return i;
	return at;
}

/* An entry without a UID is ambiguous if a later cluster reused the addresses and the CA. */
static bool fits_several_clusters(const struct catalog *catalog, size_t at, size_t first)
{
	const struct catalog_entry *entries = catalog->entries;

	for (size_t i = first + 1; i < catalog->count; i++)
		if (has_uid(catalog, i) &&
		    clusters_same(&entries[i].metadata, &entries[at].metadata) &&
		    clusters_differ(&entries[i].metadata, &entries[first].metadata))
			return true;
	return false;
}

const size_t *clusters_group(struct arena *arena, const struct catalog *catalog)
{
	size_t count = catalog->count, *first = arena_alloc(arena, (count + 1) * sizeof(*first));

	for (size_t i = 0; i < count; i++) {
		first[i] = count;
		if (!has_uid(catalog, i))
			continue;
		size_t same = find_first_same(catalog, i, i, true);
		first[i] = same == i ? i : first[same];
	}
	for (size_t i = 0; i < count; i++) {
		if (has_uid(catalog, i) || catalog->entries[i].state == CATALOG_UNREAD)
			continue;
		size_t same = find_first_same(catalog, i, count, true);
		if (same == i || fits_several_clusters(catalog, i, same))
			same = find_first_same(catalog, i, i, false);
		first[i] = same == i ? i : first[same];
	}
	return first;
}

const char *clusters_label(const struct metadata *metadata, char room[CLUSTERS_ID])
{
	if (metadata->cluster_uid)
		return metadata->cluster_uid;
	snprintf(room, CLUSTERS_ID, "etcd:%016llx", (unsigned long long)metadata->cluster.id);
	return room;
}

bool clusters_selects(const char *cluster, const struct catalog_entry *entry)
{
	char label[CLUSTERS_ID];

	return !cluster || entry->state == CATALOG_UNREAD ||
	       strcmp(entry->metadata.cluster.name, cluster) == 0 ||
	       strcmp(clusters_label(&entry->metadata, label), cluster) == 0;
}
