#include "cluster/live_snapshot.h"

static struct sink *empty_memory(void *arg, struct err *err)
{
	struct memory_file *memory = arg;

	memory_file_release(memory);
	return memory_file_open(memory, MEMORY_MAX, err) ? NULL : &memory->sink;
}

int live_snapshot_of(const struct discovery *d, size_t chosen, struct member_snapshot *stream,
		     bool quiet, struct snapshot *out, struct err *err)
{
	const struct member *member = &d->cluster.members[chosen];
	scoped(memory_file) struct memory_file memory = { .fd = -1 };

	*out = (struct snapshot){
		.arena = arena_new(), .file.fd = -1, .compression = "none", .encryption = "none"
	};
	/* The texts are copied, because the discovery is released before the snapshot. */
	out->shown = arena_printf(out->arena, "live %s", member->name);
	out->metadata.member = arena_strdup(out->arena, member->name);
	out->metadata.taken_at = now_unix();
	out->metadata.cluster.name = arena_strdup(out->arena, d->cluster.name);
	out->metadata.cluster.ca_fingerprint = arena_strdup(out->arena, d->cluster.ca_fingerprint);
	if (!quiet)
		log_progress("reading a snapshot of %s into memory", d->hosts[chosen].node.name);
	if (memory_file_open(&memory, MEMORY_MAX, err))
		return -1;
	struct member_snapshot job = { .member = member,
				       .to = &memory.sink,
				       .begin_again = empty_memory,
				       .arg = &memory,
				       .shows_progress = !quiet,
				       .deadline = stream->deadline,
				       .allow_degraded = stream->allow_degraded,
				       .file = stream->file,
				       .view = d };
	if (fleet_run_on(d->fleet, chosen, member_snapshot_stream, &job, err))
		return err_in(err, "%s", d->hosts[chosen].node.name);
	stream->members = job.members;
	stream->health = job.health;
	out->stored_size = memory.size;
	return snapshot_from_memory(&memory, out, err);
}

int live_database_read(const struct snapshot_file *file, struct live_database *out, struct err *err)
{
	return bolt_map_open(file->fd, file->db_size, &out->map, err)
		       ? -1
		       : etcd_db_read(&out->map, &out->db, &out->info, err);
}

int live_database_of(const struct discovery *d, size_t member, struct member_snapshot *stream,
		     struct live_database *out, struct err *err)
{
	if (live_snapshot_of(d, member, stream, true, &out->snapshot, err))
		return -1;
	return live_database_read(&out->snapshot.file, out, err);
}

void live_database_scoped(struct live_database *database)
{
	etcd_db_release(&database->db);
	bolt_map_release(&database->map);
	snapshot_release(&database->snapshot);
}
