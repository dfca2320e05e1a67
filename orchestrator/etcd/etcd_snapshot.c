/*
 * A server that is stopped in the middle may end the stream without an error.  So we only trust the
 * end of a stream after its hash.
 */
#include "etcd/etcd_snapshot.h"

#include "etcd/grpc.h"
#include "etcd/proto.h"
#include "node/scripts.h"

#define METHOD "/etcdserverpb.Maintenance/Snapshot"

/*
 * First come the bytes of the database, each message with the number that remain; then one message
 * with the hash.
 */
static int add_blob(struct snapshot_stream *s, const struct proto_field *blob, uint64_t remaining,
		    struct err *err)
{
	if (s->ended)
		return err_set(err, ERR_CORRUPT, "the stream continues after its hash");
	if (!blob->len)
		return err_set(err, ERR_ETCD,
			       "etcd cannot read its own database (it sent an empty chunk with "
			       "%llu bytes remaining)",
			       (unsigned long long)remaining);
	if (!s->digest) {
		s->digest = digest_sha256_begin();
		s->total = remaining + blob->len;
	}
	if (s->size == s->total) {
		if (remaining || blob->len != SHA256_SIZE)
			return err_set(err, ERR_CORRUPT,
				       "the last part of the stream is not a SHA-256");
		memcpy(s->sent, blob->data, SHA256_SIZE);
		s->ended = true;
		return 0;
	}
	digest_add(s->digest, blob->data, blob->len);
	s->size += blob->len;
	if (s->total < s->size || s->total - s->size != remaining)
		return err_set(err, ERR_CORRUPT,
			       "after %llu of %llu bytes etcd says that %llu remain",
			       (unsigned long long)s->size, (unsigned long long)s->total,
			       (unsigned long long)remaining);
	return 0;
}

/* SnapshotResponse {1 header, 2 remaining_bytes, 3 blob, 4 version} */
int snapshot_stream_message(void *stream, const void *data, size_t len, struct err *err)
{
	struct snapshot_stream *s = stream;
	struct proto p = proto_of(data, len);
	struct proto_field f, blob = { 0 };
	uint64_t remaining = 0;

	while (proto_next(&p, &f)) {
		if (f.number == 2 && f.type == 0)
			remaining = f.value;
		else if (f.number == 3 && f.type == 2)
			blob = f;
	}
	if (p.bad)
		return err_set(err, ERR_CORRUPT, "the stream contains a malformed message");
	if (add_blob(s, &blob, remaining, err))
		return -1;
	return s->on_data(s->arg, blob.data, blob.len, err);
}

int snapshot_stream_check(struct snapshot_stream *s, struct etcd_snapshot *out, struct err *err)
{
	uint8_t sum[SHA256_SIZE], file[SHA256_SIZE];

	if (!s->ended)
		return err_set(err, ERR_CORRUPT,
			       "the stream ended after %llu of %llu bytes, without its hash",
			       (unsigned long long)s->size, (unsigned long long)s->total);
	struct digest *complete =
		digest_copy(s->digest); /* the file is the database and its hash */
	digest_add(complete, s->sent, sizeof(s->sent));
	digest_end(complete, file);
	digest_end(s->digest, sum);
	s->digest = NULL;
	if (memcmp(sum, s->sent, sizeof(sum)) != 0)
		return err_set(err, ERR_CORRUPT,
			       "the data does not match the SHA-256 that etcd sent");
	out->size = s->size;
	memcpy(out->sha256, sum, sizeof(sum));
	digest_hex(file, sizeof(file), out->file_sha256);
	return 0;
}

void snapshot_stream_release(struct snapshot_stream *s)
{
	digest_free(s->digest);
	s->digest = NULL;
}

int etcd_snapshot_gzip(struct etcd_client *client, const struct snapshot_call *call,
		       decompress_fn *gunzip, struct etcd_snapshot *out, struct err *err)
{
	struct buf nothing = BUF_INIT(1);
	struct snapshot_stream stream = { .on_data = call->on_data, .arg = call->arg };
	struct grpc_call grpc = { .method = METHOD,
				  .message = &nothing,
				  .has_leader = call->has_leader,
				  .deadline = call->deadline,
				  .stall_ms = call->stall_ms,
				  .gunzip = gunzip,
				  .on_message = snapshot_stream_message,
				  .arg = &stream };
	int failed = grpc_do(client, &grpc, err) || snapshot_stream_check(&stream, out, err);

	snapshot_stream_release(&stream);
	return failed ? -1 : 0;
}

struct frames_sink {
	struct sink sink;
	struct grpc_frames frames;
};

static int add_frames(struct sink *sink, const void *data, size_t len, struct err *err)
{
	return grpc_frames_add(&((struct frames_sink *)sink)->frames, data, len, err);
}

int etcd_snapshot_zstd(struct etcd_client *client, const struct member *member,
		       const struct snapshot_call *call, decompress_fn *unzstd, uint64_t max,
		       struct etcd_snapshot *out, struct err *err)
{
	scoped(mem) char *url = mem_printf("%s" METHOD, client->url);
	struct snapshot_stream stream = { .on_data = call->on_data, .arg = call->arg };
	struct frames_sink to = { { .write = add_frames },
				  { .on_message = snapshot_stream_message, .arg = &stream } };
	/* curl omits a header without a value.  Without TLS the arguments end before the files. */
	const char *const *args = argv(SH(compressed_grpc), url, "-H",
				       call->has_leader ? "hasleader: true" : "hasleader:",
				       client->pems.ca.len ? "--cacert" : NULL, member->ca_file,
				       "--cert", member->cert_file, "--key", member->key_file);
	int failed = node_stream_compressed(client->node, args, call->deadline, call->stall_ms,
					    unzstd, max, &to.sink, err) ||
		     snapshot_stream_check(&stream, out, err);

	grpc_frames_release(&to.frames);
	snapshot_stream_release(&stream);
	return failed ? -1 : 0;
}
