#include "pitr/copy_wal.h"

#include "pitr/wal_state.h"

#define AGE_INTRO "\nage-encryption.org/"

static bool has_segment(const struct wal_archive *archive, const struct wal_segment *segment)
{
	for (size_t i = 0; i < archive->count; i++)
		if (memcmp(&archive->segments[i], segment, sizeof(*segment)) == 0)
			return true;
	return false;
}

static int copy_segment(struct store *from, struct store *to, const struct wal_segment *segment,
			const char *ca, bool must_be_encrypted, struct err *err)
{
	scoped(buf) struct buf object = BUF_SECRET(WAL_SEGMENT_MAX);
	char name[WAL_SEGMENT_NAME], hash[SHA256_TEXT];

	wal_segment_name(segment, name);
	if (store_read(from, name, &object, err))
		return -1;
	if (wal_segment_open(&object, segment, ca, NULL, NULL, hash, err))
		return err_in(err, "log/%s", name);
	const char *body = buf_str(&object) + strcspn(buf_str(&object), "\n");
	if (must_be_encrypted && strncmp(body, AGE_INTRO, strlen(AGE_INTRO)) != 0)
		return err_set(err, ERR_UNSAFE, "log/%s is not encrypted, and may hold Secrets",
			       name);
	return store_write(to, name, &object, err);
}

/* Nobody ships to a store that has only copies, so the age of its WAL must not be an alarm. */
static int expect_no_wal(struct store *to, const char *cluster_uid, struct err *err)
{
	struct wal_state state;

	if (wal_state_read(to, cluster_uid, &state, err))
		return -1;
	return state.exists ? 0 : wal_state_write(to, cluster_uid, &state, err);
}

ssize_t copy_wal(const struct wal_archive *from, const struct metadata *base, struct store *to,
		 bool must_be_encrypted, struct err *err)
{
	scoped(wal_archive) struct wal_archive there = { .count = 0 };
	const struct wal_segment *segment;
	size_t left = wal_archive_chain(from, base, &segment);
	struct err damage = ERR_INIT;
	uint64_t reached = base->raft_applied ? base->raft_applied : UINT64_MAX, copied_to = 0;
	ssize_t copied = 0;

	if (wal_archive_list(to, &there, err) || (!wal_archive_end(&there, base->cluster.id) &&
						  expect_no_wal(to, base->cluster_uid, err)))
		return -1;
	for (; left && segment->first <= reached; left--, segment++) {
		/* The WAL is checked against the entries just before its base. */
		if (segment->last <= copied_to ||
		    segment->until + CLOCK_SKEW_MAX + base->took_ms / 1000 < base->taken_at)
			continue;
		const bool is_new = !has_segment(&there, segment);
		if (is_new && copy_segment(from->wal, there.wal, segment, base->signer.ca,
					   must_be_encrypted, err)) {
			if (err->code != ERR_CORRUPT)
				return -1;
			damage = *err; /* another segment may have the same entries */
			*err = ERR_INIT;
			continue;
		}
		damage = ERR_INIT;
		copied += is_new;
		copied_to = segment->last;
		reached = reached == UINT64_MAX || copied_to > reached ? copied_to : reached;
	}
	*err = damage;
	if (left && !damage.code)
		err_set(err, ERR_CORRUPT, "a segment of the WAL is missing after entry %llu",
			(unsigned long long)reached);
	return err->code ? -1 : copied;
}
