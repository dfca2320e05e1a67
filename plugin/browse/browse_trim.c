#include "plugin/browse/browse.h"

#include "db/db_trim.h"

enum { TRIM_MIN_BYTES = 8 * 1024 * 1024 };

/* Leaves *out unopened if the copy would be more than half the size of the original. */
static int trimmed_copy(const struct plan *plan, const char *prefix, struct snapshot *out,
			struct err *err)
{
	const struct snapshot_file *complete = &plan->snapshot.file;
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	scoped(memory_file) struct memory_file memory = { .fd = -1 };
	struct etcd_db_info info;
	uint64_t size;

	if (bolt_map_hold(complete->fd, complete->db_size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err) || db_trim_size(&db, prefix, &size, err))
		return -1;
	if (size > complete->db_size / 2)
		return 0;
	if (memory_file_open(&memory, MEMORY_MAX, err))
		return -1;
	if (complete->db_size > memory.room)
		return err_set(err, ERR_FILE, "there is not enough memory for a smaller copy");
	if (db_trim_write(&db, prefix, memory.fd, &size, err))
		return -1;
	if (size > complete->db_size / 2) /* its pages may be half empty */
		return 0;
	if (snapshot_file_append_hash(memory.fd, err))
		return -1;
	return snapshot_from_memory(&memory, out, err);
}

void browse_trim(struct plan *plan)
{
	const char *prefix = arena_printf(
		plan->arena, "%s/",
		kube_key_prefix(
			plan->arena,
			plan->nodes[play_first(&plan->ctx, ROLE_APISERVER)].api.etcd_prefix));
	struct snapshot *snapshot = &plan->snapshot;
	struct snapshot trimmed = { .arena = plan->arena, .file.fd = -1, .shown = snapshot->shown };
	struct play_ctx *ctx = &plan->ctx;
	struct err err = ERR_INIT;

	if (snapshot->file.db_size < TRIM_MIN_BYTES)
		return;
	if (trimmed_copy(plan, prefix, &trimmed, &err))
		log_at(4, "%s: the whole snapshot is sent: %s", snapshot->shown, err.text);
	if (trimmed.file.fd < 0) {
		temp_dir_scoped(&trimmed.directory);
		return;
	}
	log_at(4, "%s: trimmed from %llu MiB to %llu MiB for the upload", snapshot->shown,
	       (unsigned long long)(snapshot->file.db_size >> 20),
	       (unsigned long long)(trimmed.file.db_size >> 20));
	snapshot_file_close(&snapshot->file);
	temp_dir_scoped(&snapshot->directory);
	snapshot->file = trimmed.file;
	snapshot->directory = trimmed.directory;
	snapshot->path = ctx->snapshot_path = trimmed.path;
	ctx->snapshot_sha256 = snapshot->file.sha256;
	ctx->snapshot_size = trimmed.file.size;
	ctx->db_size = ctx->snapshot_in_use = trimmed.file.db_size;
}
