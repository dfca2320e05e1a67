#include "pitr/member_database.h"

#include "cluster/database_files.h"
#include "cluster/live_snapshot.h"
#include "cluster/member_state.h"
#include "cluster/pick_member.h"

uint64_t member_database_timeline(const struct discovery *d)
{
	uint64_t id = 0;

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct host *f = &d->hosts[i];
		if (!f->cluster_id || member_state(f) == MEMBER_EMPTIED)
			continue;
		if (id && id != f->cluster_id)
			return 0;
		id = f->cluster_id;
	}
	return id;
}

uint64_t member_database_newest(const struct discovery *d, const bool damaged[], size_t *member)
{
	struct discovery view = *d; /* only for pick_member() to read */
	struct err why = ERR_INIT;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (damaged[i] || (d->hosts[i].status.error_flags & ETCD_CORRUPT))
			database_files_distrust(&view, i);
	if (!pick_member(&view, NULL, true, member, &why))
		return member_runs(&d->hosts[*member]) ? d->hosts[*member].status.revision
						       : d->hosts[*member].file_revision;
	log_at(1, "%s", why.text);
	return 0;
}

int member_database_copy(const struct discovery *d, size_t member, uint64_t deadline, bool quiet,
			 struct snapshot *out, struct err *err)
{
	const struct member *m = &d->cluster.members[member];
	struct member_snapshot stream = { .deadline = deadline, .allow_degraded = true };
	struct cluster *cluster = &out->metadata.cluster;

	if (!member_runs(&d->hosts[member]))
		stream.file = arena_printf(d->arena, "%s/member/snap/db", m->data_dir);
	if (live_snapshot_of(d, member, &stream, quiet, out, err))
		return -1;
	out->shown = arena_printf(out->arena, "the database of %s", m->node);
	out->name = arena_strdup(out->arena, m->node);
	out->has_metadata = out->from_member = true;
	if (stream.file || stream.health) /* it has stopped applying, who knows when */
		out->metadata.taken_at = 0;
	out->metadata.etcd_version = arena_strdup(out->arena, m->version);
	cluster->id = d->hosts[member].cluster_id;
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
