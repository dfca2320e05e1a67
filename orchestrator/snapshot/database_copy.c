/*
 * etcd may still be writing, but bolt keeps a transaction's pages until the next one commits: an
 * unchanged transaction ID proves a consistent copy.
 */
#include "snapshot/database_copy.h"

#include "db/bolt_meta.h"
#include "node/scripts.h"

#include <stdlib.h>

enum { LOOK_MS = 5 * 60 * 1000, BLOCK = 512 };

static int read_bytes(void *arg, uint64_t offset, size_t len, uint8_t *to, struct err *err)
{
	const struct database_file *file = arg;
	scoped(buf) struct buf bytes = BUF_SECRET(len);
	scoped(mem) char *from = mem_printf("if=%s", file->path);
	scoped(mem) char *skip = mem_printf("skip=%llu", (unsigned long long)offset / BLOCK);
	scoped(mem) char *count = mem_printf("count=%zu", len / BLOCK);

	if (node_run(file->node, argv("dd", from, "bs=512", skip, count, "status=none"),
		     deadline_in(LOOK_MS), &bytes, err))
		return -1;
	memcpy(to, buf_str(&bytes), bytes.len);
	return 0;
}

int database_file_info(struct database_file *file, struct bolt_info *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(4096);
	char *rest;

	if (node_run(file->node, argv("stat", "-L", "-c", "%s %Y", "--", file->path),
		     deadline_in(LOOK_MS), &text, err))
		return -1;
	file->size = strtoull(buf_str(&text), &rest, 10);
	file->written_at = strtoull(rest, NULL, 10);
	return bolt_info_fetch(read_bytes, file, file->size, out, err);
}

static int incomplete(const struct database_copy *copy, struct err *err)
{
	return err_set(err, ERR_CORRUPT, "%s is not a complete database", copy->path);
}

int database_copy_begin(struct node *node, struct database_copy *copy, uint64_t deadline,
			struct err *err)
{
	scoped(buf) struct buf head = BUF_SECRET(BOLT_HEAD);
	scoped(mem) char *bytes = mem_printf("%d", BOLT_HEAD);
	struct bolt_meta metas[2];

	if (node_run(node, argv("head", "-c", bytes, "--", copy->path), deadline, &head, err))
		return -1;
	const struct bolt_meta *meta =
		bolt_metas_read((const uint8_t *)buf_str(&head), head.len, metas);
	if (!meta || !meta->pages || meta->pages > UINT32_MAX)
		return incomplete(copy, err);
	copy->size = meta->pages * meta->page_size;
	copy->txid = meta->txid;
	return 0;
}

struct hashed {
	struct sink sink;
	struct snapshot_stream stream;
};

static int hashed_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct snapshot_stream *s = &((struct hashed *)sink)->stream;

	if (len > s->total - s->size)
		return err_set(err, ERR_CORRUPT, "the node sent more than the database");
	digest_add(s->digest, data, len);
	s->size += len;
	return s->on_data(s->arg, data, len, err);
}

static int read_database(struct node *node, const struct database_copy *copy, const char *bytes,
			 enum compress_kind compressor, const struct snapshot_call *call,
			 struct sink *to, struct err *err)
{
	const bool zstd = compressor == COMPRESS_ZSTD;

	if (compressor == COMPRESS_NONE)
		return node_stream(node, argv("head", "-c", bytes, "--", copy->path),
				   call->deadline, call->stall_ms, to, err);
	/* gzip's higher levels are slower than most lines.  What does not shrink grows a little. */
	return node_stream_compressed(node,
				      argv(SH(file_through), copy->path, bytes,
					   zstd ? "zstd" : "gzip", zstd ? "-3cq" : "-1c"),
				      call->deadline, call->stall_ms,
				      zstd ? zstd_decompress : gzip_decompress, 2 * copy->size, to,
				      err);
}

/* No etcd sends a hash here, so the node makes one, past the compressor. */
static int hash_on_node(struct node *node, const struct database_copy *copy, const char *bytes,
			const struct snapshot_call *call, struct buf *hash, struct err *err)
{
	enum {
		SLOWEST = 5000
	}; /* bytes a millisecond; nothing shows that the program still works */

	return node_run(node, argv(SH(file_through), copy->path, bytes, "sha256sum"),
			deadline_sooner(call->deadline, call->stall_ms + copy->size / SLOWEST),
			hash, err);
}

static int copy_database(struct node *node, struct database_copy *copy,
			 enum compress_kind compressor, const struct snapshot_call *call,
			 struct hashed *to, struct err *err)
{
	scoped(mem) char *bytes = mem_printf("%llu", (unsigned long long)copy->size);
	struct database_copy after = { .path = copy->path };
	struct snapshot_stream *s = &to->stream;
	scoped(buf) struct buf theirs = BUF_INIT(4096);
	char ours[SHA256_TEXT];

	if (read_database(node, copy, bytes, compressor, call, &to->sink, err))
		return -1;
	if (s->size < s->total)
		return incomplete(copy, err);
	if ((compressor != COMPRESS_NONE && hash_on_node(node, copy, bytes, call, &theirs, err)) ||
	    database_copy_begin(node, &after, deadline_sooner(call->deadline, call->stall_ms), err))
		return -1;
	copy->changed = after.txid != copy->txid;
	if (copy->changed) {
		err_set(err, ERR_CORRUPT, "etcd modified %s during the copy", copy->path);
		return err_hint(err, "try again");
	}
	digest_end(digest_copy(s->digest), s->sent);
	s->ended = true;
	digest_hex(s->sent, SHA256_SIZE, ours);
	if (compressor != COMPRESS_NONE && strncmp(buf_str(&theirs), ours, strlen(ours)) != 0)
		return err_set(err, ERR_CORRUPT, "the copy does not match the SHA-256 of %s",
			       copy->path);
	return s->on_data(s->arg, s->sent, sizeof(s->sent), err);
}

int database_copy_stream(struct node *node, struct database_copy *copy,
			 enum compress_kind compressor, const struct snapshot_call *call,
			 struct etcd_snapshot *out, struct err *err)
{
	struct hashed to = { { .write = hashed_write },
			     { .on_data = call->on_data,
			       .arg = call->arg,
			       .digest = digest_sha256_begin(),
			       .total = copy->size } };
	int failed = copy_database(node, copy, compressor, call, &to, err) ||
		     snapshot_stream_check(&to.stream, out, err);

	snapshot_stream_release(&to.stream);
	return failed ? -1 : 0;
}
