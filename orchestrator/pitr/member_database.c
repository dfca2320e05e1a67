#include "pitr/member_database.h"

#include "base/log.h"
#include "cluster/live_snapshot.h"
#include "cluster/pick_member.h"

uint64_t member_database_timeline(const struct discovery *d)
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

uint64_t member_database_newest(const struct discovery *d, const bool damaged[], size_t *member)
{
	struct discovery view = *d; /* only for pick_member() to read */
	struct err why = ERR_INIT;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (damaged[i] || (d->found[i].status.error_flags & ETCD_CORRUPT))
			view.found[i].file_fault = "it is damaged";
	if (!pick_member(&view, NULL, true, member, &why))
		return d->found[*member].answers ? d->found[*member].status.revision
						 : d->found[*member].file_revision;
	log_at(1, "%s", why.text);
	return 0;
}

int member_database_copy(const struct discovery *d, size_t member, uint64_t deadline, bool quiet,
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
	out->has_metadata = out->from_member = true;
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
