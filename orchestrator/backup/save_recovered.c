#include "backup/save_parts.h"

#include <unistd.h>

enum { CHUNK = 256 * 1024 };

static int write_file(const struct snapshot_file *file, struct sink *to, struct err *err)
{
	scoped(mem) char *chunk = mem_alloc(CHUNK);

	for (uint64_t at = 0; at < file->size;) {
		const ssize_t n = pread(file->fd, chunk, CHUNK, (off_t)at);
		if (n <= 0)
			return err_errno(err, ERR_FILE, "cannot read the recovery point");
		if (sink_write(to, chunk, (size_t)n, err))
			return -1;
		at += (uint64_t)n;
	}
	return sink_end(to, err);
}

static int write_metadata(const struct snapshot *recovered, struct save_part *part, struct err *err)
{
	const struct encoder_settings *encoder = &part->target->encoder;
	const struct save_settings *settings = part->target->settings;
	struct metadata *metadata = &part->metadata;

	metadata->stored = (struct metadata_stored){
		.name = part->object.snapshot,
		.sha256 = encoder_is_plain(encoder) ? recovered->file.sha256
						    : part->encoder.stored.sha256,
		.size = part->encoder.stored.size,
		.compression = encoder_compression(encoder),
		.encryption = encoder_encryption(encoder),
	};
	metadata->taken_at = metadata->taken_at ? metadata->taken_at : now_unix();
	metadata->control_plane_files.name = NULL;
	metadata->tag_count = settings->tags.count;
	memcpy(metadata->tags, settings->tags.items, sizeof(settings->tags.items));
	if (metadata_write(metadata, &part->metadata_text, err))
		return -1;
	return store_write(part->object.store, part->object.metadata, &part->metadata_text, err);
}

int save_recovered(const struct save_target *target, const struct snapshot *recovered,
		   struct save_result *out, struct err *err)
{
	struct save *save = save_result_begin(out, target);
	struct save_part *part = &save->parts[0];

	save->chosen[0] = true;
	part->target = save->target;
	part->metadata_text = (struct buf)BUF_INIT(METADATA_MAX);
	part->metadata = recovered->metadata;
	if (save_object_open(&part->object, save->target, NULL, -1, err) ||
	    save_open_encoder(part, err) || write_file(&recovered->file, part->encoder.first, err))
		return -1;
	if (recovered->has_metadata && part->object.store && write_metadata(recovered, part, err)) {
		save_object_remove(&part->object);
		return -1;
	}
	part->stage = SAVE_COMPLETE;
	save_result_fill(out);
	return 0;
}
