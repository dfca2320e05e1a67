#include "backup/save_parts.h"

#include "base/memory_room.h"
#include "cluster/other_etcd.h"
#include "cluster/unlisted_members.h"
#include "pki/verify_pki.h"
#include "store/verify.h"

#include <stdio.h>

/* Verifying a compressed or encrypted snapshot decompresses it into memory. */
static const uint64_t DECOMPRESS_MAX = 256ull << 20;

static void add_read_member(const struct discovery *d, size_t i, struct cluster *out)
{
	const char *host_key = d->hosts[i].node.host_key;
	struct member *m = &out->members[out->count++];

	*m = d->cluster.members[i];
	if (host_key && host_key[0])
		m->host_key = arena_strdup(d->arena, host_key);
	for (size_t k = 0; k < d->listed_count; k++)
		if (cluster_same_urls(d->listed[k].peer_url, m->peer_url)) {
			m->id = d->listed[k].id;
			m->learner = d->listed[k].learner;
		}
}

/* Finds the member's node among those we could not read.  NULL: none matches. */
static const struct node *find_unread_node(const struct discovery *d, const struct member *m)
{
	scoped(mem) char *host = url_host(m->peer_url);

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct node *node = &d->hosts[i].node;
		const char *url = d->cluster.members[i].peer_url;
		if (!d->hosts[i].read &&
		    (url ? cluster_same_urls(url, m->peer_url)
			 : text_same(node->name, m->name) || text_same(node->address, host)))
			return node;
	}
	return NULL;
}

/* Paths and image stay unset, because only the node's own manifest has them. */
static void add_unread_member(const struct discovery *d, const struct member *from,
			      struct cluster *out)
{
	if (!from->name || !from->peer_url || out->count == CLUSTER_MEMBERS_MAX)
		return;
	for (size_t i = 0; i < out->count; i++)
		if (text_same(out->members[i].name, from->name) ||
		    cluster_same_urls(out->members[i].peer_url, from->peer_url))
			return;
	const struct node *node = find_unread_node(d, from);
	out->members[out->count++] = (struct member){ .name = from->name,
						      .id = from->id,
						      .learner = from->learner,
						      .node = node ? node->name : NULL,
						      .address = node ? node->address : NULL,
						      .peer_url = from->peer_url,
						      .client_url = from->client_url };
}

void save_metadata_members(const struct discovery *found, struct cluster *out)
{
	*out = found->cluster;
	out->count = 0;
	for (size_t i = 0; i < found->cluster.count; i++)
		if (found->hosts[i].read)
			add_read_member(found, i, out);
	for (size_t i = 0; i < found->listed_count; i++)
		add_unread_member(found, &found->listed[i], out);
	for (size_t i = 0; !found->listed_count && i < found->cluster.count; i++)
		add_unread_member(found, &found->cluster.members[i], out);
}

/* The fallback without a member list: a restore must know every member that has old data. */
static void add_members_of_database(const struct discovery *d, const struct etcd_members *members,
				    struct cluster *out)
{
	for (size_t i = 0; i < members->count; i++) {
		const struct etcd_member *m = &members->list[i];
		const struct member one = { .name = m->name[0] ? m->name : NULL,
					    .id = m->id,
					    .peer_url = m->peer_urls,
					    .learner = m->learner };
		add_unread_member(d, &one, out);
	}
}

/*
 * The HashKV that the file must have, or NULL.  Only the member's own hash will do, as others may
 * have compacted differently.  A hash that etcd cached before the file's compaction is stale.
 */
static const struct etcd_hash *own_hash(const struct save_part *part, size_t member)
{
	const struct etcd_hash *hash = &part->hashes[member];

	return part->compared[member] && hash->compact_revision >= part->stream.age.compacted
		       ? hash
		       : NULL;
}

void save_fill_metadata(struct save *save, size_t member)
{
	struct save_part *part = &save->parts[member];
	const struct member_snapshot *stream = &part->stream;
	const struct encoder_settings *encoder = &save->target->encoder;
	const struct cluster *cluster = &save->found->cluster;
	const struct etcd_hash *hash = own_hash(part, member);
	const struct texts *tags = &save->settings->tags;
	char health[HEALTH_WORDS];

	part->metadata = (struct metadata){
		.etcd_version = cluster->members[member].version,
		.member = cluster->members[member].name,
		.sha256 = stream->snapshot.file_sha256,
		.size = stream->snapshot.size + SHA256_SIZE, /* etcd's file ends with its hash */
		.db_size = stream->snapshot.size,
		.db_in_use = stream->status.db_in_use,
		.revision = stream->age.revision,
		.compact_revision = stream->age.finished,
		.term = stream->status.term,
		.raft_applied = stream->status.raft_applied,
		.storage_version =
			*stream->status.storage_version ? stream->status.storage_version : NULL,
		.taken_at = save->taken_at,
		.took_ms = now_ms() - save->extras.began,
		.cluster_uid = save->extras.uid,
		.set = save->set[0] ? save->set : NULL,
		.missing_resources = other_etcd_resources(save->found, NULL),
		.needed_keys = part->needed_keys,
		.previous = save->previous,
		.previous_sha256 = save->previous_sha256,
		.stored = { .name = part->object.snapshot,
			    .sha256 = encoder_is_plain(encoder) ? stream->snapshot.file_sha256
								: part->encoder.stored.sha256,
			    .size = part->encoder.stored.size,
			    .compression = encoder_compression(encoder),
			    .encryption = encoder_encryption(encoder) },
	};
	save_metadata_members(save->found, &part->metadata.cluster);
	if (!save->found->listed_count || stream->file)
		add_members_of_database(save->found, &stream->members, &part->metadata.cluster);
	part->metadata.unlisted_members =
		unlisted_members(save->found->arena, &stream->members, save->found->listed,
				 save->found->listed_count, part->metadata.etcd_version);
	pki_fingerprints_common(save->found, save->extras.fingerprints,
				part->metadata.fingerprints);
	if (save->target->recipients.count) {
		char recipients[AGE_RECIPIENTS_HASH];
		age_recipients_hash(&save->target->recipients, recipients);
		part->metadata.recipients = arena_strdup(save->found->arena, recipients);
	}
	if (stream->health) {
		member_health_text(stream->health, health);
		snprintf(part->degraded, sizeof(part->degraded), "the member %s", health);
		part->metadata.degraded = part->degraded;
	}
	if (hash) {
		snprintf(part->hashkv, sizeof(part->hashkv), "%08x", hash->hash);
		part->metadata.hashkv = part->hashkv;
		part->metadata.compact_revision = hash->compact_revision;
	}
	for (size_t i = 0; i < tags->count; i++)
		part->metadata.tags[part->metadata.tag_count++] = tags->items[i];
}

/* Parses the result, because a snapshot with an invalid metadata cannot be opened by name. */
static int write_metadata_text(const struct metadata *metadata, struct buf *text, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct metadata read;

	if (metadata_write(metadata, text, err))
		return -1;
	if (!metadata_read(arena, buf_str(text), text->len, &read, err))
		return 0;
	return err_hint(err,
			"the invalid value comes from the cluster or from a flag: fix it there");
}

int save_check_metadata(struct save *save, size_t member, struct err *err)
{
	static const char sum[] =
		"0000000000000000000000000000000000000000000000000000000000000000";
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	struct metadata *metadata = &save->parts[member].metadata;

	save_fill_metadata(save, member);
	/* These are placeholders for values that only the stream provides. */
	metadata->sha256 = metadata->stored.sha256 = sum;
	metadata->db_size = metadata->stored.size = metadata->revision = 1;
	metadata->size = metadata->db_size + SHA256_SIZE;
	metadata->taken_at = now_unix();
	int failed = write_metadata_text(metadata, &text, err);
	*metadata = (struct metadata){ .size = 0 };
	return failed;
}

/* A plain FILE can be verified in place. */
static bool is_plain_file(const struct save_target *target)
{
	return target->file && encoder_is_plain(&target->encoder);
}

enum save_proof save_proof(const struct save_settings *settings, const struct save_target *target,
			   uint64_t db_size, uint64_t room)
{
	bool asked = settings->prune || settings->compare == CHOICE_TRUE;
	bool has_keys = !target->recipients.count || target->keys->identities.count;

	if (!asked && (!save_compares(settings->compare, db_size) || store_is_remote(target->url)))
		return SAVE_PROVE_NOT;
	if (is_plain_file(target))
		return SAVE_PROVE_ALL;
	if (!has_keys || (!asked && db_size > DECOMPRESS_MAX))
		return SAVE_PROVE_BYTES;
	/* the index of the keys takes up to a third of the database's size */
	return db_size + db_size / 3 <= room ? SAVE_PROVE_ALL : SAVE_PROVE_STREAM;
}

static int prove_snapshot(const struct save_target *target, const struct save_part *part,
			  enum save_proof proof, struct err *err)
{
	const char *in_place = is_plain_file(target) ? target->file : NULL;
	struct store *store = part->object.store;

	if (proof == SAVE_PROVE_BYTES)
		return store_check_hash(store, part->object.snapshot, part->metadata.stored.sha256,
					err);
	if (proof == SAVE_PROVE_ALL) {
		if (!verify_stored(store, in_place, &part->metadata, target->keys, err))
			return 0;
		if (in_place || err->code != ERR_FILE) /* FILE: there was no room after all */
			return -1;
		*err = ERR_INIT;
	}
	if (verify_stored_stream(store, &part->metadata, target->keys, err))
		return -1;
	log_notice("%s was read back and its SHA-256 is right; there is too little memory to also "
		   "check its pages and keys, as verify does",
		   part->object.shown);
	return 0;
}

/*
 * Verifies the stored snapshot, or with `pki` the archive.  -1: CORRUPT, CANCELLED.  An object that
 * merely cannot be read may be intact, so that returns 0 and sets *unread.
 */
static int read_back(const struct save *save, const struct save_part *part, bool pki,
		     struct err *unread, struct err *err)
{
	const struct save_target *target = save->target;
	const struct metadata *metadata = &part->metadata;
	enum save_proof proof =
		save_proof(save->settings, target, metadata->db_size, memory_room(""));
	struct err why = ERR_INIT;

	if (proof == SAVE_PROVE_NOT)
		return 0;
	if (pki ? !verify_stored_pki(part->object.store, metadata, target->keys, &why)
		: !prove_snapshot(target, part, proof, &why))
		return 0;
	err_in(&why, "verifying the stored copy of %s", part->object.shown);
	if (why.code == ERR_CORRUPT && pki)
		err_hint(&why, "they were discarded; check %s, and save again", target->url);
	else if (why.code == ERR_CORRUPT)
		err_hint(&why,
			 "the snapshot was discarded; check %s and the member it was taken from",
			 target->url);
	else
		err_hint(&why, "the snapshot was kept, but is unverified: run verify on it");
	bool keep = why.code != ERR_CORRUPT && why.code != ERR_CANCELLED;
	*(keep ? unread : err) = why;
	return keep ? 0 : -1;
}

void save_warn_unsigned(const struct save_part *part, const struct err *why)
{
	log_warning("%s is not signed, so latest will skip it if others are: %s",
		    part->object.shown, why->text);
}

/* An unsigned snapshot is better than none. */
static void sign_metadata_text(struct save_part *part)
{
	const struct certificate *by = part->signer ? etcd_client_certificate(part->signer) : NULL;
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	struct err why = ERR_INIT;

	if (metadata_write_signed(&part->metadata, by, &text, &why)) {
		save_warn_unsigned(part, &why);
		return;
	}
	buf_clear(&part->metadata_text);
	buf_add(&part->metadata_text, text.data, text.len);
}

static int store_metadata(struct save_part *part, struct err *err)
{
	struct buf *text = &part->metadata_text;

	*text = (struct buf)BUF_INIT(METADATA_MAX);
	if (!write_metadata_text(&part->metadata, text, err)) {
		sign_metadata_text(part);
		if (!store_write(part->object.store, part->object.metadata, text, err))
			return 0;
	}
	return err_in(err, "the metadata could not be written, so the snapshot is not kept");
}

/* The part's pki_encoder gets the size and hash of what is stored. */
static int put_pki(const struct save *save, struct save_part *part, struct err *err)
{
	scoped(store_put) struct store_put *put =
		store_put(part->object.store, part->object.pki, err);
	struct encoder *encoder = &part->pki_encoder;

	if (put && !encoder_init(encoder, &save->target->encoder, store_put_sink(put), err) &&
	    !pki_archive_write(&save->extras.pki, encoder->first, err))
		return 0;
	store_put_stop(put);
	encoder_release(encoder); /* before `put`, to which it writes */
	return -1;
}

/* Stores the control plane's files, and names them in the metadata.  *unread: see read_back. */
static int store_pki(const struct save *save, struct save_part *part, struct err *unread,
		     struct err *err)
{
	const struct encoder_settings *encoder = &save->target->encoder;

	*err = save->extras.pki_err;
	if (!save->extras.with_pki)
		return err->code ? -1 : 0;
	if (!put_pki(save, part, err)) {
		part->metadata.control_plane_files = (struct metadata_stored){
			.name = part->object.pki,
			.sha256 = part->pki_encoder.stored.sha256, /* always encrypted */
			.size = part->pki_encoder.stored.size,
			.compression = encoder_compression(encoder),
			.encryption = encoder_encryption(encoder),
		};
		part->metadata.lacking_keys = save->extras.pki.lacks;
		part->metadata.saved_keys = save->extras.saved_keys;
		if (!read_back(save, part, true, unread, err))
			return 0;
	}
	part->metadata.control_plane_files.name = NULL;
	if (err->code != ERR_CANCELLED) /* then all is removed */
		save_remove_stored(part->object.store, part->object.pki);
	return -1;
}

int save_complete(struct node *node, void *arg, struct err *err)
{
	struct save *save = arg;
	struct save_part *part = &save->parts[node->index];
	struct err unread = ERR_INIT, no_pki = ERR_INIT;

	if (!part->object.store)
		return 0;
	if (read_back(save, part, false, &unread, err))
		return -1;
	if (store_pki(save, part, &unread, &no_pki)) {
		if (no_pki.code == ERR_CANCELLED) {
			*err = no_pki;
			return -1;
		}
		err_in(&no_pki, "the snapshot is saved, but not the control plane's files");
	}
	if (store_metadata(part, err))
		return -1;
	part->err = unread.code ? unread : no_pki;
	return 0;
}
