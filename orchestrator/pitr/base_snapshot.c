#include "pitr/base_snapshot.h"

#include "base/log.h"
#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/live_snapshot.h"
#include "cluster/pick_member.h"
#include "store/clusters.h"
#include "store/latest_snapshot.h"

/* takenAt is cut to the second, so the snapshot may have all of that second. */
bool base_snapshot_is_before(const struct metadata *metadata, struct recovery_target target)
{
	return target.kind == TARGET_LAST ||
	       (target.kind == TARGET_TIME ? (metadata->taken_at + 1) * 1000
					   : metadata->revision) <= target.value;
}

const struct catalog_entry *base_snapshot_older(const struct catalog *catalog,
						const struct catalog_entry *than,
						struct recovery_target target, uint64_t timeline)
{
	for (const struct catalog_entry *e = than + 1; e < catalog->entries + catalog->count; e++)
		if (e->state == CATALOG_OK && !e->metadata.degraded &&
		    (e->metadata.signer.ca || !than->metadata.signer.ca) &&
		    (!timeline || e->metadata.cluster.id == timeline) &&
		    base_snapshot_is_before(&e->metadata, target))
			return e;
	return NULL;
}

/* "latest" sees all snapshots: those after the recovery point also tell which ones are to be trusted. */
const struct catalog_entry *base_snapshot_choose(const struct snapshot_settings *settings,
						 struct catalog *catalog,
						 struct recovery_target target, struct err *err)
{
	const size_t all = catalog->count;

	catalog->count = 0;
	for (size_t i = 0; i < all; i++)
		if (clusters_selects(settings->store->cluster_name, &catalog->entries[i]))
			catalog->entries[catalog->count++] = catalog->entries[i];
	const struct catalog_entry *oldest =
		latest_snapshot_choose(catalog, settings->store->from, settings->force_signer, err);
	if (!oldest || base_snapshot_is_before(&oldest->metadata, target))
		return oldest;
	const struct catalog_entry *base = base_snapshot_older(catalog, oldest, target, 0);
	if (base)
		return base;
	while ((base = base_snapshot_older(catalog, oldest,
					   (struct recovery_target){ TARGET_LAST, 0 }, 0)))
		oldest = base;
	char when[21];
	time_text(oldest->metadata.taken_at, when);
	err_set(err, ERR_USAGE, "--at %s is before the oldest snapshot: revision %llu, taken at %s",
		settings->at, (unsigned long long)oldest->metadata.revision, when);
	err_hint(err, "use that snapshot without --at: %s; or name an older one", oldest->name);
	return NULL;
}

void base_snapshot_survey(struct discovery *d)
{
	cluster_find_emptied(d);
	database_files_survey(d, false);
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->found[i].status.error_flags & ETCD_CORRUPT)
			d->found[i].file_fault = "etcd has found it corrupt";
}

uint64_t base_snapshot_timeline(const struct discovery *d)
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

uint64_t base_snapshot_member(const struct discovery *d, size_t *member)
{
	struct err why = ERR_INIT;

	if (!pick_member(d, NULL, true, member, &why))
		return d->found[*member].answers ? d->found[*member].status.revision
						 : d->found[*member].file_revision;
	log_at(1, "%s", why.text);
	return 0;
}

int base_snapshot_copy(struct discovery *d, size_t member, uint64_t deadline, bool quiet,
		       struct snapshot *out, struct err *err)
{
	const struct member *m = &d->cluster.members[member];
	struct member_snapshot stream = { .deadline = deadline, .allow_degraded = true };
	struct cluster *cluster = &out->metadata.cluster;

	if (!d->found[member].answers)
		stream.file = arena_printf(d->arena, "%s/member/snap/db", m->data_dir);
	if (live_snapshot_of(d, member, &stream, quiet, out, err))
		return -1;
	out->shown = arena_printf(out->arena, "the database of %s", m->node);
	out->name = arena_strdup(out->arena, m->node);
	out->has_metadata = true;
	if (stream.file || stream.health) /* it has stopped applying, who knows when */
		out->metadata.taken_at = 0;
	out->metadata.etcd_version = arena_strdup(out->arena, m->version);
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
