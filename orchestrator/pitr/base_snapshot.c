#include "pitr/base_snapshot.h"

#include "base/log.h"
#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/live_snapshot.h"
#include "cluster/pick_member.h"
#include "store/clusters.h"
#include "store/latest_snapshot.h"

/* takenAt is cut to the second, so the snapshot may have all of that second. */
bool moment_base_is_before(const struct recipe *recipe, struct moment_wanted wanted)
{
	return wanted.kind == MOMENT_LAST ||
	       (wanted.kind == MOMENT_TIME ? (recipe->taken_at + 1) * 1000 : recipe->revision) <=
		       wanted.value;
}

const struct catalog_entry *moment_base_older(const struct catalog *catalog,
					      const struct catalog_entry *than,
					      struct moment_wanted wanted, uint64_t timeline)
{
	for (const struct catalog_entry *e = than + 1; e < catalog->entries + catalog->count; e++)
		if (e->state == CATALOG_OK && !e->recipe.degraded &&
		    (e->recipe.signer.ca || !than->recipe.signer.ca) &&
		    (!timeline || e->recipe.cluster.id == timeline) &&
		    moment_base_is_before(&e->recipe, wanted))
			return e;
	return NULL;
}

/* "latest" sees all snapshots: those after the moment also tell which ones are to be trusted. */
const struct catalog_entry *moment_base_choose(const struct snapshot_settings *settings,
					       struct catalog *catalog, struct moment_wanted wanted,
					       struct err *err)
{
	const size_t all = catalog->count;

	catalog->count = 0;
	for (size_t i = 0; i < all; i++)
		if (clusters_selects(settings->store->cluster_name, &catalog->entries[i]))
			catalog->entries[catalog->count++] = catalog->entries[i];
	const struct catalog_entry *oldest = latest_snapshot_choose(catalog, settings->store->from,
								    settings->force_cluster, err);
	if (!oldest || moment_base_is_before(&oldest->recipe, wanted))
		return oldest;
	const struct catalog_entry *base = moment_base_older(catalog, oldest, wanted, 0);
	if (base)
		return base;
	while ((base = moment_base_older(catalog, oldest, (struct moment_wanted){ MOMENT_LAST, 0 },
					 0)))
		oldest = base;
	char when[21];
	time_text(oldest->recipe.taken_at, when);
	err_set(err, ERR_USAGE, "--at %s is before the oldest snapshot: revision %llu, taken at %s",
		settings->at, (unsigned long long)oldest->recipe.revision, when);
	err_hint(err, "use that snapshot without --at: %s; or name an older one", oldest->name);
	return NULL;
}

void moment_base_survey(struct discovery *d)
{
	cluster_find_emptied(d);
	database_files_survey(d, false);
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->found[i].status.error_flags & ETCD_CORRUPT)
			d->found[i].file_fault = "etcd has found it corrupt";
}

uint64_t moment_base_timeline(const struct discovery *d)
{
	uint64_t id = 0;

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct found_node *f = &d->found[i];
		/* a file that can be read, and is of no use, is that of an etcd that started empty */
		if (!f->cluster_id || f->emptied || (f->file_revision && f->file_fault))
			continue;
		if (id && id != f->cluster_id)
			return 0;
		id = f->cluster_id;
	}
	return id;
}

uint64_t moment_base_member(const struct discovery *d, size_t *member)
{
	struct err why = ERR_INIT;

	if (!pick_member(d, NULL, true, member, &why))
		return d->found[*member].answers ? d->found[*member].status.revision
						 : d->found[*member].file_revision;
	log_at(1, "%s", why.text);
	return 0;
}

int moment_base_copy(struct discovery *d, size_t member, uint64_t deadline, bool quiet,
		     struct snapshot *out, struct err *err)
{
	const struct member *m = &d->cluster.members[member];
	struct member_snapshot stream = { .deadline = deadline, .allow_degraded = true };
	struct cluster *cluster = &out->recipe.cluster;

	if (!d->found[member].answers)
		stream.file = arena_printf(d->arena, "%s/member/snap/db", m->data_dir);
	if (live_snapshot_of(d, member, &stream, quiet, out, err))
		return -1;
	out->shown = arena_printf(out->arena, "the database of %s", m->node);
	out->name = arena_strdup(out->arena, m->node);
	out->has_recipe = true;
	if (stream.file || stream.health) /* it has stopped applying, who knows when */
		out->recipe.taken_at = 0;
	out->recipe.etcd_version = arena_strdup(out->arena, m->version);
	cluster->id = d->found[member].cluster_id;
	/* a restore must know every member that has old data */
	for (size_t i = 0; i < stream.members.count; i++) {
		const struct etcd_member *listed = &stream.members.list[i];
		if (listed->name[0])
			cluster->members[cluster->count++] =
				(struct member){ .name = arena_strdup(out->arena, listed->name),
						 .peer_url = arena_strdup(out->arena,
									  listed->peer_urls),
						 .id = listed->id,
						 .learner = listed->learner };
	}
	return 0;
}
