/*
 * A segment is one line of JSON, signed as a metadata file is, and then the encrypted entries.  So
 * a single write stores both, and a segment is there whole or not at all.
 */
#include "pitr/wal_segment.h"

#include "base/json.h"
#include "etcd/proto.h"
#include "snapshot/metadata_signature.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define KIND "WALSegment"
#define EARLIER_KIND "LogPiece"

enum { HEAD_MAX = 2 * SIGNATURE_CHAIN_MAX, FIELDS_ROOM = 120 };

/* The numbers of an entry's fields.  The first four are those of raftpb.Entry. */
enum { TYPE = 1, TERM, INDEX, DATA, SEEN, REVISION, COMPACT_REVISION, HASH };

void wal_segment_name(const struct wal_segment *p, char out[WAL_SEGMENT_NAME])
{
	snprintf(out, WAL_SEGMENT_NAME,
		 "%016" PRIx64 "_%" PRIu64 "_%012" PRIu64 "_%012" PRIu64 "_%" PRIu64 "_%" PRIu64
		 ".log",
		 p->cluster_id, p->chain, p->first, p->last, p->since, p->until);
}

bool wal_segment_parse_name(const char *name, struct wal_segment *out)
{
	static const uint64_t YEAR_9999 = 253402300799;
	struct wal_segment p = { 0 };
	uint64_t *const fields[] = {
		&p.cluster_id, &p.chain, &p.first, &p.last, &p.since, &p.until
	};
	const char *at = name;
	char again[WAL_SEGMENT_NAME], *end;

	for (size_t i = 0; i < LENGTH(fields); i++) {
		*fields[i] = strtoull(at, &end, i ? 10 : 16);
		if (!*end)
			return false;
		at = end + 1;
	}
	wal_segment_name(&p, again); /* only one spelling counts */
	if (!text_same(name, again) || p.first > p.last || p.last > INT64_MAX ||
	    p.chain > YEAR_9999 || p.since > YEAR_9999 || p.until > YEAR_9999)
		return false;
	*out = p;
	return true;
}

int log_entry_add(struct buf *out, const struct wal_entry *entry)
{
	if (entry->len + FIELDS_ROOM > out->max - out->len)
		return -1;
	proto_add_varint(out, TYPE, entry->type);
	proto_add_varint(out, TERM, entry->term);
	proto_add_varint(out, INDEX, entry->index);
	proto_add_bytes(out, DATA, entry->len ? entry->data : (const uint8_t *)"", entry->len);
	proto_add_varint(out, SEEN, entry->seen_ms);
	if (entry->checkpoint.revision)
		proto_add_varint(out, REVISION, entry->checkpoint.revision);
	if (entry->checkpoint.has_hash) {
		proto_add_varint(out, COMPACT_REVISION, entry->checkpoint.compact_revision);
		proto_add_varint(out, HASH, entry->checkpoint.hash);
	}
	return 0;
}

/* Reads the next field only if it is that number.  False: it is another, and *p is unchanged. */
static bool read_optional(struct proto *p, unsigned number, uint64_t *out)
{
	struct proto ahead = *p;
	struct proto_field field;

	if (!proto_next(&ahead, &field) || field.number != number || field.type != 0)
		return false;
	*p = ahead;
	*out = field.value;
	return true;
}

static struct wal_checkpoint read_checkpoint(struct proto *p)
{
	struct wal_checkpoint checkpoint = { .revision = 0 };
	uint64_t hash = 0;

	checkpoint.has_hash = read_optional(p, REVISION, &checkpoint.revision) &&
			      read_optional(p, COMPACT_REVISION, &checkpoint.compact_revision) &&
			      read_optional(p, HASH, &hash);
	checkpoint.hash = (uint32_t)hash;
	return checkpoint;
}

bool log_entry_next(const struct buf *entries, size_t *offset, struct wal_entry *out)
{
	struct proto p = proto_of(buf_str(entries) + *offset, entries->len - *offset);
	struct proto_field f[SEEN + 1];

	for (unsigned i = TYPE; i <= SEEN; i++)
		if (!proto_next(&p, &f[i]) || f[i].number != i || f[i].type != (i == DATA ? 2 : 0))
			return false;
	*out = (struct wal_entry){ .index = f[INDEX].value,
				   .term = f[TERM].value,
				   .type = (unsigned)f[TYPE].value,
				   .data = f[DATA].data,
				   .len = f[DATA].len,
				   .seen_ms = f[SEEN].value,
				   .checkpoint = read_checkpoint(&p) };
	*offset = entries->len - (size_t)(p.end - p.at);
	return true;
}

void log_entry_hash(const struct wal_entry *entry, char out[SHA256_TEXT])
{
	struct digest *digest = digest_sha256_begin();
	uint8_t sum[SHA256_SIZE];
	char head[FIELDS_ROOM];

	snprintf(head, sizeof(head), "%" PRIu64 " %" PRIu64 " %u\n", entry->index, entry->term,
		 entry->type);
	digest_add(digest, head, strlen(head));
	if (entry->len)
		digest_add(digest, entry->data, entry->len);
	digest_end(digest, sum);
	digest_hex(sum, sizeof(sum), out);
}

/* Whether `entries` are those that the name promises, and nothing else. */
static bool check_entries(const struct buf *entries, const struct wal_segment *segment,
			  char last_hash[SHA256_TEXT])
{
	struct wal_entry entry = { 0 };
	size_t offset = 0;

	for (uint64_t index = segment->first; index <= segment->last; index++)
		if (!log_entry_next(entries, &offset, &entry) || entry.index != index)
			return false;
	log_entry_hash(&entry, last_hash);
	return offset == entries->len;
}

static int encode_entries(const struct buf *entries, const struct encoder_settings *settings,
			  struct buf *out, struct err *err)
{
	struct buf_sink to = buf_sink_to(out, ERR_CORRUPT);
	struct encoder encoder;
	int failed = encoder_init(&encoder, settings, &to.sink, err) ||
		     sink_write(encoder.first, entries->data, entries->len, err) ||
		     sink_end(encoder.first, err);

	encoder_release(&encoder);
	return failed ? -1 : 0;
}

static int write_head(const char *name, const struct buf *encrypted, const char *last_hash,
		      const struct certificate *by, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *head = tree_map(arena);
	char sha256[SHA256_TEXT];

	digest_sha256_hex(encrypted->data, encrypted->len, sha256);
	tree_set_kind(arena, head, KIND);
	tree_set_string(arena, head, "name", name);
	tree_set_string(arena, head, "sha256", sha256);
	tree_set_string(arena, head, "lastEntry", last_hash);
	if (by && metadata_signature_add(arena, head, by, err))
		return -1;
	return json_write(head, true, out, err);
}

int wal_segment_put(struct store *wal, const struct wal_segment *segment, const struct buf *entries,
		    const struct encoder_settings *encoder, const struct certificate *by,
		    struct err *err)
{
	scoped(buf) struct buf head = BUF_INIT(HEAD_MAX), encrypted = BUF_SECRET(WAL_SEGMENT_MAX);
	char name[WAL_SEGMENT_NAME], last_hash[SHA256_TEXT];

	wal_segment_name(segment, name);
	if (!check_entries(entries, segment, last_hash))
		return err_set(err, ERR_BUG, "%s would have other entries than its name says",
			       name);
	if (encode_entries(entries, encoder, &encrypted, err) ||
	    write_head(name, &encrypted, last_hash, by, &head, err))
		return -1;
	scoped(store_put) struct store_put *put = store_put(wal, name, err);
	if (!put || sink_write(store_put_sink(put), head.data, head.len, err) ||
	    sink_write(store_put_sink(put), encrypted.data, encrypted.len, err))
		return -1;
	return sink_end(store_put_sink(put), err);
}

static int check_head(struct arena *arena, const struct tree *head,
		      const struct wal_segment *segment, const char *ca, struct err *err)
{
	const char *last_hash = tree_string(head, "lastEntry");
	struct signer signer = { NULL, NULL };
	char name[WAL_SEGMENT_NAME];

	wal_segment_name(segment, name);
	if ((!text_same(tree_string(head, "kind"), KIND) &&
	     !text_same(tree_string(head, "kind"), EARLIER_KIND)) ||
	    !text_same(tree_string(head, "apiVersion"), API_VERSION) || !last_hash ||
	    strlen(last_hash) != SHA256_TEXT - 1)
		return err_set(err, ERR_CORRUPT,
			       "it is damaged, or no segment that this version knows");
	if (metadata_signature_check(arena, head, &signer))
		return err_set(err, ERR_CORRUPT, "its signature is wrong");
	if (ca && (!signer.ca || !certificate_fingerprints_share(signer.ca, ca)))
		return err_set(err, ERR_CORRUPT, "it is not signed under the snapshot's etcd CA");
	if (!text_same(tree_string(head, "name"), name))
		return err_set(err, ERR_CORRUPT, "it was stored under another name");
	return 0;
}

static int decode_entries(const char *encrypted, size_t len, const struct decoder_settings *keys,
			  struct buf *out, struct err *err)
{
	struct decoder_settings settings = { keys->identities, keys->passphrase, WAL_SEGMENT_MAX };
	struct buf_sink to = buf_sink_to(out, ERR_CORRUPT);
	struct decoder *decoder = decoder_new(&settings, &to.sink);

	buf_clear(out);
	int failed = sink_write(decoder_sink(decoder), encrypted, len, err) ||
		     sink_end(decoder_sink(decoder), err);
	decoder_free(decoder);
	return failed ? -1 : 0;
}

int wal_segment_open(const struct buf *object, const struct wal_segment *segment, const char *ca,
		     const struct decoder_settings *keys, struct buf *entries,
		     char last_hash[SHA256_TEXT], struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const char *text = buf_str(object), *end = memchr(text, '\n', object->len);
	const size_t head_len = end ? (size_t)(end + 1 - text) : 0, len = object->len - head_len;
	const struct tree *head = json_parse(arena, text, head_len, HEAD_MAX, err);
	char sha256[SHA256_TEXT];

	if (check_head(arena, head, segment, ca, err))
		return -1;
	digest_sha256_hex(text + head_len, len, sha256);
	if (!text_same(sha256, tree_string(head, "sha256")))
		return err_set(err, ERR_CORRUPT, "it has changed: its SHA-256 is wrong");
	memcpy(last_hash, tree_string(head, "lastEntry"), SHA256_TEXT);
	if (!keys)
		return 0;
	if (decode_entries(text + head_len, len, keys, entries, err))
		return -1;
	if (!check_entries(entries, segment, sha256) || !text_same(sha256, last_hash))
		return err_set(err, ERR_CORRUPT, "it has other entries than it says");
	return 0;
}

int wal_segment_get(struct store *wal, const struct wal_segment *segment, const char *ca,
		    const struct decoder_settings *keys, struct buf *entries,
		    char last_hash[SHA256_TEXT], struct err *err)
{
	scoped(buf) struct buf object = BUF_SECRET(WAL_SEGMENT_MAX);
	struct buf_sink to = buf_sink_to(&object, ERR_CORRUPT);
	char name[WAL_SEGMENT_NAME];

	wal_segment_name(segment, name);
	if (store_get(wal, name, &to.sink, err)) /* its error names the object */
		return -1;
	if (wal_segment_open(&object, segment, ca, keys, entries, last_hash, err))
		return err_in(err, "log/%s", name);
	return 0;
}
