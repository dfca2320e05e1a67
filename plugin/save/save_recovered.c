#include "plugin/save/save.h"

#include <unistd.h>

enum { CHUNK = 256 * 1024 };

static int write_file(const struct snapshot_file *file, struct sink *to, struct err *err)
{
	scoped(mem) char *chunk = mem_alloc(CHUNK);

	for (uint64_t at = 0; at < file->size;) {
		const ssize_t n = pread(file->fd, chunk, CHUNK, (off_t)at);
		if (n <= 0)
			return err_errno(err, ERR_FILE, "cannot read the moment");
		if (sink_write(to, chunk, (size_t)n, err))
			return -1;
		at += (uint64_t)n;
	}
	return sink_end(to, err);
}

static int write_recipe(const struct save_settings *settings, const struct save_target *target,
			const struct snapshot *moment, struct save_part *part, struct err *err)
{
	const struct seal_settings *seal = &target->seal;
	struct recipe *recipe = &part->recipe;

	recipe->stored = (struct recipe_stored){
		.name = part->object.snapshot,
		.sha256 = seal_is_plain(seal) ? moment->file.sha256 : part->seal.stored.sha256,
		.size = part->seal.stored.size,
		.compression = seal_compression(seal),
		.encryption = seal_encryption(seal),
	};
	recipe->taken_at = recipe->taken_at ? recipe->taken_at : now_unix();
	recipe->control_plane_files.name = NULL;
	recipe->tag_count = settings->tags.count;
	memcpy(recipe->tags, settings->tags.items, sizeof(settings->tags.items));
	if (recipe_write(recipe, &part->recipe_text, err))
		return -1;
	scoped(store_put) struct store_put *put =
		store_put(part->object.store, part->object.recipe, err);
	return !put ||
			       sink_write(store_put_sink(put), part->recipe_text.data,
					  part->recipe_text.len, err) ||
			       sink_end(store_put_sink(put), err)
		       ? -1
		       : 0;
}

int save_moment(struct save *save, const struct snapshot *moment, struct err *err)
{
	struct save_part *part = &save->parts[0];

	save->chosen[0] = true;
	part->recipe_text = (struct buf)BUF_INIT(RECIPE_MAX);
	part->recipe = moment->recipe;
	if (save_object_open(&part->object, save->target, save->settings, NULL, -1, err) ||
	    save_open_seal(save, part, err) || write_file(&moment->file, part->seal.first, err))
		return -1;
	if (moment->has_recipe && part->object.store &&
	    write_recipe(save->settings, save->target, moment, part, err)) {
		save_object_remove(&part->object);
		return -1;
	}
	part->stage = SAVE_WHOLE;
	return 0;
}
