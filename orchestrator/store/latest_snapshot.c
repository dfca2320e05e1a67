#include "store/latest_snapshot.h"

#include "base/log.h"
#include "store/clusters.h"

#include <stdio.h>

/* A wrong signature counts: damaging the signed ones must not make way for an unsigned one. */
static bool has_signed(const struct catalog *catalog)
{
	for (size_t i = 0; i < catalog->count; i++)
		if (catalog->entries[i].metadata.signer.ca ||
		    catalog->entries[i].metadata.wrong_signature)
			return true;
	return false;
}

/*
 * Returns the newest complete, non-degraded entry whose dated_in_future equals `future`, or
 * catalog->count if there is none.
 */
static size_t newest_usable(const struct catalog *catalog, bool future)
{
	const struct catalog_entry *entries = catalog->entries;
	const bool must_be_signed = has_signed(catalog);
	size_t at = 0;

	while (at < catalog->count &&
	       (entries[at].state != CATALOG_OK || entries[at].metadata.degraded ||
		entries[at].dated_in_future != future ||
		(must_be_signed && !entries[at].metadata.signer.ca)))
		at++;
	return at;
}

static void warn_skipped(const struct catalog_entry *entry, const char *latest)
{
	const char *degraded = entry->metadata.degraded;
	bool complete = entry->state == CATALOG_OK;
	log_warning("latest is %s: %s is skipped: %s%s", latest, entry->name,
		    complete && degraded ? "degraded: " : "",
		    !complete                ? entry->error
		    : degraded               ? degraded
		    : entry->dated_in_future ? "dated in the future: a clock was wrong"
					     : "it is not signed");
}

/* Whether two clusters have that name, so that the error has to show their ids. */
static bool name_is_shared(const struct catalog *catalog, const size_t *first, size_t at)
{
	const char *name = catalog->entries[at].metadata.cluster.name;

	for (size_t i = 0; i < catalog->count; i++)
		if (i != at && first[i] == i &&
		    strcmp(catalog->entries[i].metadata.cluster.name, name) == 0)
			return true;
	return false;
}

/* "latest" must not pick the snapshot of another cluster. */
static int check_one_cluster(const struct catalog *catalog, const char *url, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const size_t *first = clusters_group(arena, catalog);
	const struct metadata *one = NULL;
	char names[300] = "";
	size_t count = 0, len = 0;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *metadata = &catalog->entries[i].metadata;
		bool shared = first[i] == i && name_is_shared(catalog, first, i);
		char label[CLUSTERS_ID];
		/* Without a UID a restored cluster forms its own group, which is not an error. */
		if (first[i] != i || (one && !clusters_differ(one, metadata)))
			continue;
		one = one ? one : metadata;
		if (len < sizeof(names) - 110)
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%.60s%s%.40s",
						count ? ", " : "", metadata->cluster.name,
						shared ? " " : "",
						shared ? clusters_label(metadata, label) : "");
		count++;
	}
	if (count < 2)
		return 0;
	err_set(err, ERR_STORE, "latest: there are snapshots of %zu clusters (%s)", count, names);
	return err_hint(err, "name a snapshot: list --from %s -o wide shows the cluster of each",
			url);
}

static int err_no_snapshot(const struct catalog *catalog, const char *url, struct err *err)
{
	for (size_t i = 0; i < catalog->count; i++)
		if (catalog->entries[i].state == CATALOG_OK) {
			err_set(err, ERR_STORE,
				"latest: every complete snapshot is degraded%s; the newest is %s",
				has_signed(catalog) ? " or not signed" : "",
				catalog->entries[i].name);
			return err_hint(
				err,
				"list --from %s --check says why; then name the snapshot to use",
				url);
		}
	if (!catalog->count) {
		err_set(err, ERR_STORE, "latest: there is no snapshot");
		return err_hint(err,
				"check that %s is the right store; save --to %s takes a snapshot",
				url, url);
	}
	err_set(err, ERR_STORE, "latest: there is no complete snapshot");
	return err_hint(
		err,
		"list --from %s --check says what is wrong with each; were their objects moved?",
		url);
}

/*
 * A future date means that either the saver's clock or ours is wrong.  Within one etcd cluster, the
 * revision tells which snapshot is really newer.
 */
static size_t latest_good(const struct catalog *catalog)
{
	size_t past = newest_usable(catalog, false), future = newest_usable(catalog, true);

	if (past == catalog->count || future == catalog->count)
		return past == catalog->count ? future : past;
	const struct metadata *a = &catalog->entries[past].metadata;
	const struct metadata *b = &catalog->entries[future].metadata;
	return a->cluster.id == b->cluster.id && b->revision > a->revision ? future : past;
}

/* Whether the store had that metadata before the latest snapshot was taken. */
static bool is_older(const struct catalog_entry *unread, const struct catalog_entry *latest)
{
	return unread->written_at && !latest->dated_in_future &&
	       unread->written_at + CLOCK_SKEW_MAX < latest->metadata.taken_at;
}

/* An unreadable metadata may hide a newer snapshot: "latest" must not silently pick an old one. */
static int check_unread(const struct catalog *catalog, const struct catalog_entry *latest,
			const char *url, struct err *err)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->state != CATALOG_UNREAD || is_older(entry, latest))
			continue;
		err_set(err, ERR_STORE,
			"latest: the metadata of %.100s cannot be read, and it may be the newest: "
			"%s",
			entry->name, entry->error);
		return err_hint(err,
				"check the permissions of %.100s.json in %.100s, or name a "
				"snapshot: the newest that can be read is %.100s",
				entry->name, url, latest->name);
	}
	return 0;
}

/* The newest snapshot that is signed under another CA than `latest`; NULL: there is none. */
static const struct catalog_entry *find_rival(const struct catalog *catalog,
					      const struct catalog_entry *latest)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const char *ca = catalog->entries[i].metadata.signer.ca;
		if (ca && !text_same(ca, latest->metadata.signer.ca))
			return &catalog->entries[i];
	}
	return NULL;
}

/* Whoever has deleted or overwritten the snapshots may not have been able to destroy them. */
static void hint_versions(const char *url, struct err *err)
{
	scoped(mem) char *hint = mem_strdup(err->hint);

	if (strncmp(url, "s3://", strlen("s3://")) == 0)
		err_hint(err,
			 "%s%s  If the bucket has versioning or Object Lock, --s3-version-at TIME "
			 "reads it as it was before",
			 hint, text_ends(hint, "?") ? "" : ".");
}

const struct catalog_entry *latest_snapshot_find(const struct catalog *catalog, const char *url,
						 struct err *err)
{
	if (check_one_cluster(catalog, url, err))
		return NULL;
	const size_t at = latest_good(catalog);
	if (at == catalog->count ? err_no_snapshot(catalog, url, err)
				 : check_unread(catalog, &catalog->entries[at], url, err)) {
		hint_versions(url, err);
		return NULL;
	}
	for (size_t i = 0; i < catalog->count; i++)
		if (i < at || catalog->entries[i].state == CATALOG_UNREAD)
			warn_skipped(&catalog->entries[i], catalog->entries[at].name);
	const struct catalog_entry *rival = find_rival(catalog, &catalog->entries[at]);
	if (rival)
		log_warning("latest is %s, but it is signed under another etcd CA than %s: the CA "
			    "was replaced, or one of them is forged",
			    catalog->entries[at].name, rival->name);
	return &catalog->entries[at];
}

const struct catalog_entry *latest_snapshot_choose(struct catalog *catalog, const char *url,
						   const char *cluster, bool ignores_signature,
						   struct err *err)
{
	const size_t all = catalog->count;

	catalog->count = 0;
	for (size_t i = 0; i < all; i++)
		if (clusters_selects(cluster, &catalog->entries[i]))
			catalog->entries[catalog->count++] = catalog->entries[i];
	const struct catalog_entry *latest = latest_snapshot_find(catalog, url, err);
	if (!latest || !ignores_signature || !find_rival(catalog, latest))
		return latest;
	err_set(err, ERR_UNSAFE,
		"latest: with --ignore-check signature nothing tells which of these CAs was yours");
	err_hint(err, "name a snapshot: list --from %s -o json shows the signerCA of each", url);
	return NULL;
}
