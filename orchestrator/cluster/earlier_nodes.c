#include "cluster/earlier_nodes.h"

#include "play/journal.h"
#include "steps/run_state.h"
#include "store/catalog.h"
#include "store/store_options.h"

static void copy_members(struct arena *arena, const struct cluster *from, struct cluster *out)
{
	for (out->count = 0; out->count < from->count; out->count++) {
		const struct member *m = &from->members[out->count];
		out->members[out->count] = (struct member){
			.name = arena_strdup(arena, m->name),
			.node = arena_strdup(arena, m->node),
			.address = arena_strdup(arena, m->address),
			.peer_url = arena_strdup(arena, m->peer_url),
		};
	}
	for (out->other_count = 0; out->other_count < from->other_count; out->other_count++) {
		const struct host_ref *host = &from->others[out->other_count];
		out->others[out->other_count] =
			(struct host_ref){ .name = arena_strdup(arena, host->name),
					   .address = arena_strdup(arena, host->address) };
	}
}

bool metadata_fits_kubeconfig(const struct metadata *metadata, const struct kubeconfig *config)
{
	const char *ca = metadata->fingerprints[METADATA_CLUSTER_CA];
	char own[FINGERPRINTS_SIZE];

	if (ca && !certificate_fingerprints(buf_str(&config->ca), config->ca.len, own))
		return certificate_fingerprints_share(ca, own);
	return text_same(metadata->cluster.name, config->cluster);
}

static const char *find_metadata(const struct store_options *settings, const char *url,
				 const struct kubeconfig *config, struct arena *arena,
				 struct cluster *out)
{
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	if (store_options_open(settings, url, -1, &store, &err) ||
	    catalog_read(store, &catalog, &err)) {
		log_at(1, "%s: %s", url, err.text);
		return NULL;
	}
	for (size_t i = 0; i < catalog.count; i++) {
		const struct catalog_entry *entry = &catalog.entries[i];
		if (entry->state == CATALOG_UNREAD || entry->state == CATALOG_UNTRUSTED ||
		    !metadata_fits_kubeconfig(&entry->metadata, config))
			continue;
		copy_members(arena, &entry->metadata.cluster, out);
		return arena_printf(arena, "snapshot %s", entry->name);
	}
	return NULL;
}

void earlier_nodes_of_run(const struct tree *header, struct cluster *out)
{
	*out = (struct cluster){ .count = 0 };
	for (const struct tree *at = tree_first(header, "members");
	     at && out->count < CLUSTER_MEMBERS_MAX; at = at->next) {
		struct member *m = &out->members[out->count++];
		*m = (struct member){ .name = tree_string(at, "name"),
				      .node = tree_string(at, "node"),
				      .address = tree_string(at, "address") };
		if (m->node && m->address)
			continue;
		out->count = 0;
		return;
	}
}

struct last_run {
	const char *cluster; /* the cluster to look for */
	const char *run;
	struct cluster members;
};

static int note_run(void *arg, const struct journal_story *story, const struct err *bad)
{
	struct last_run *last = arg;
	struct cluster members;

	/* a repair of files is only on some of the nodes, and so is its clean */
	if (bad || !text_same(story->cluster, last->cluster) ||
	    tree_is_true(story->header, "partial") || run_is_part(story->run))
		return 0;
	earlier_nodes_of_run(story->header, &members);
	if (members.count) { /* journals are visited oldest first */
		last->members = members;
		last->run = story->run;
	}
	return 0;
}

const char *earlier_nodes_find(const struct discover_settings *settings,
			       const struct kubeconfig *config, struct arena *arena,
			       struct cluster *out)
{
	scoped(arena) struct arena *journals = arena_new();
	struct last_run last = { .cluster = config->cluster };
	const char *file = settings->file ? settings->file : "", *slash = strrchr(file, '/');
	const char *const places[] = {
		settings->store->to, settings->store->from,
		slash ? arena_strndup(arena, file, (size_t)(slash + 1 - file)) : NULL, "."
	};

	for (size_t i = 0; i < LENGTH(places); i++) {
		const char *source =
			places[i] ? find_metadata(settings->store, places[i], config, arena, out)
				  : NULL;
		if (source)
			return source;
	}
	journal_each(NULL, NULL, journals, note_run, &last);
	if (!last.run)
		return NULL;
	copy_members(arena, &last.members, out);
	return arena_printf(arena, "run %s", last.run);
}
