/* init_store: whether a store may be used for this cluster, and what it lacks. */
#include "plugin/init/init.h"

#include "cluster/fingerprints.h"
#include "store/clusters.h"
#include "store/stored_keys.h"

enum { CURRENT_S = 26 * 3600 };

const struct catalog_entry *init_store_survey(struct init_store *store, const struct metadata *own)
{
	const struct catalog_entry *other = NULL;

	for (size_t i = 0; i < store->catalog.count; i++) {
		const struct catalog_entry *entry = &store->catalog.entries[i];
		if (entry->state == CATALOG_UNREAD)
			continue;
		if (clusters_differ(own, &entry->metadata)) {
			other = other ? other : entry;
			continue;
		}
		store->count++;
		store->oldest_at = entry->metadata.taken_at;
		store->is_encrypted |= text_same(entry->metadata.stored.encryption, "age");
		if (!store->newest && entry->state == CATALOG_OK && !entry->dated_in_future)
			store->newest = entry;
	}
	return other;
}

bool init_store_is_current(const struct init_store *store, const struct metadata *own,
			   const char *recipients, uint64_t now)
{
	if (!store->newest)
		return false;
	const struct metadata *newest = &store->newest->metadata;
	const struct catalog_entry *keys = stored_keys_find(&store->catalog, newest, NULL);

	return newest->taken_at + CURRENT_S > now && newest->cluster.id == own->cluster.id &&
	       !newest->degraded && text_same(newest->recipients, recipients) && keys &&
	       text_same(keys->metadata.recipients, recipients) &&
	       !pki_fingerprints_changed(own, &keys->metadata);
}

/* An interrupted init may have left its probe, or a snapshot without metadata. */
static int refuse_foreign(void *arg, const struct store_object *object, struct err *err)
{
	const struct catalog *catalog = arg;

	for (size_t i = 0; i < catalog->stray_count; i++)
		if (text_same(catalog->strays[i].name, object->name))
			return 0;
	if (text_same(object->name, INIT_PROBE) ||
	    (!strncmp(object->name, "wal-archive", strlen("wal-archive")) &&
	     text_ends(object->name, ".state")))
		return 0;
	return err_set(err, ERR_UNSAFE, "the store is not empty: it has %s", object->name);
}

int init_store_read(const struct store_options *options, const struct metadata *own,
		    struct init_store *out, struct err *err)
{
	scoped(store) struct store *store = NULL;

	*out = (struct init_store){ .count = 0 };
	if (store_options_open(options, options->to, -1, &store, err))
		return -1;
	if (catalog_read(store, &out->catalog, err))
		return err->cause == CAUSE_MISSING ? (*err = ERR_INIT, 0) : -1;
	const struct catalog_entry *other = init_store_survey(out, own);
	if (out->count)
		return 0;
	if (other)
		err_set(err, ERR_UNSAFE, "the store belongs to another cluster: %s is of %s (%s)",
			other->name, other->metadata.cluster.name,
			clusters_label(&other->metadata, (char[CLUSTERS_ID]){ "" }));
	else if (!store_list(store, "", refuse_foreign, &out->catalog, err))
		return 0;
	if (err->code == ERR_UNSAFE)
		err_hint(err, "give this cluster a directory or prefix of its own: kubectl "
			      "etcd-backup init STORE/NAME");
	return -1;
}

int init_store_probe(const struct store_options *options, struct err *err)
{
	static const char text[] =
		"kubectl etcd-backup init has tried whether it can write here.\n";
	scoped(store) struct store *store = NULL;
	scoped(buf) struct buf back = BUF_INIT(2 * sizeof(text));
	struct err removal = ERR_INIT;

	if (store_options_open(options, options->to, -1, &store, err) ||
	    store_replace(store, INIT_PROBE, text, strlen(text), err))
		return err_in(err, "the store cannot be written");
	*err = ERR_INIT; /* a directory that had to be created was missing at first */
	if (store_read(store, INIT_PROBE, &back, err))
		return err_in(err, "the store cannot be read");
	if (store_remove(store, INIT_PROBE, &removal))
		print_warning("these credentials cannot delete, so they cannot prune: %s",
			      removal.text);
	return 0;
}
