/*
 * Each write is conditional, and its answer may be lost.  So after a failure we look at what is
 * there: the result, what we expected (then we try again), or somebody else's change.
 */
#include "plugin/undelete/revert.h"

#include "kube/object_diff.h"
#include "kube/stored_object.h"

enum { TRIES = 4 };

static int refuse_changed(const struct reversion *r, struct err *err)
{
	err_set(err, ERR_UNSAFE, "it has changed since the plan was made");
	return err_hint(err, "to see the change: kubectl etcd-backup history %s --diff",
			r->arguments);
}

/* --- through the API */

static int check_result(struct arena *arena, const struct tree *sent, const struct tree *result,
			struct err *err)
{
	const struct tree *first = object_diff(arena, sent, result, true)->first;

	if (!first)
		return 0;
	err_set(err, ERR_ALARM, "it was updated, but the API server has %s %s%s",
		tree_string(first, "change"), tree_string(first, "field"),
		first->next ? ", and more" : "");
	return err_hint(err, "a default or a mutating webhook does that: kubectl get "
			     "mutatingwebhookconfigurations");
}

static int update(const struct revert_io *io, const struct reversion *r, struct err *err)
{
	struct arena *arena = r->api.arena;

	for (int tries = 0;; tries++) {
		const struct tree *now = io->get(&r->api, 0, err);
		if (!now)
			return -1;
		const struct tree *wanted = revert_merge(arena, r, now);
		if (!text_same(stored_object_uid(r->now.object), stored_object_uid(now)) ||
		    stored_object_is_deleting(now))
			return refuse_changed(r, err);
		if (object_same_content(arena, now, wanted))
			return 0;
		if (!object_same_content(arena, now, r->now.object))
			return refuse_changed(r, err);
		if (tries == TRIES)
			return -1; /* with the error of the last update */
		const struct tree *result = io->put(&r->api, wanted, false, err);
		if (result)
			return check_result(arena, wanted, result, err);
		if (err_is_final(err))
			return -1;
	}
}

/* --- in etcd */

/*
 * Puts the bytes of `record` if its key was last written at *revision, which is then set to ours.
 */
static int swap(const struct revert_io *io, const struct reversion *r,
		const struct etcd_record *record, uint64_t *revision, struct err *err)
{
	for (int tries = 0; tries < TRIES; tries++) {
		struct etcd_write write = { record->key, record->value, record->len,
					    .expected = *revision };
		struct etcd_record found = { .key = record->key }, *list = &found;
		const int failed = io->write(io->etcd, &write, 1, false, err);
		if (!failed && write.revision) {
			*revision = write.revision;
			return 0;
		}
		if (io->fetch(io->etcd, &list, 1, 0, r->api.arena, err))
			return -1;
		if (found.len == record->len && !memcmp(found.value, record->value, found.len)) {
			*revision = found.modified;
			return 0;
		}
		if (found.modified != *revision || !failed)
			return refuse_changed(r, err);
	}
	return -1;
}

static int decrypt(const struct revert_io *io, struct reversion *r, struct err *err)
{
	uint64_t revision = r->now.record.modified;

	if (swap(io, r, &r->before.record, &revision, err))
		return -1;
	const uint64_t staged = revision;
	if (swap(io, r, &r->now.record, &revision, err)) {
		err->code = err_is_final(err) ? err->code : ERR_ALARM;
		return err_in(err, "its old bytes were put into etcd to be decrypted, and were not "
				   "replaced again");
	}
	r->before.object = io->get(&r->api, staged, err);
	if (!r->before.object)
		return err_in(err, "it is unchanged, for the old version cannot be read");
	r->recreated =
		!text_same(stored_object_uid(r->before.object), stored_object_uid(r->now.object));
	return revert_decide(r->api.arena, r, err);
}

static int check_still_ours(const struct revert_io *io, const struct reversion *r,
			    const struct tree *result, uint64_t revision, struct err *err)
{
	const char *ours = arena_printf(r->api.arena, "%llu", (unsigned long long)revision);

	if (text_same(stored_object_meta(result, "resourceVersion"), ours))
		return 0;
	const struct tree *written = io->get(&r->api, revision, err);
	if (!written)
		return err_in(err, "it was written, but not checked");
	return object_same_content(r->api.arena, written, result)
		       ? 0
		       : err_set(err, ERR_ALARM, "it was written, and has been changed again");
}

/* The bytes that cannot be read may only lack their key, so they are not given up for nothing. */
static int overwrite(const struct revert_io *io, const struct reversion *r, struct err *err)
{
	uint64_t revision = r->now.record.modified;
	struct err why = ERR_INIT;

	if (swap(io, r, &r->before.record, &revision, err))
		return -1;
	const struct tree *result = io->get(&r->api, 0, err);
	if (result && !stored_object_is_deleting(result))
		return check_still_ours(io, r, result, revision, err);
	if (result)
		err_set(err, ERR_UNSAFE, "it was being deleted at that point");
	const char *reason = result || err->cause == CAUSE_UNREADABLE ? "is of no use either"
								      : "could not be read back";
	if (swap(io, r, &r->now.record, &revision, &why))
		return err_in(err, "the old version %s, and stays in etcd (%.200s)", reason,
			      why.text);
	return err_in(err, "it is unchanged, for the old version %s", reason);
}

int revert_write(const struct revert_io *io, struct reversion *r, struct err *err)
{
	if (r->method == REVERT_OVERWRITE)
		return overwrite(io, r, err);
	return r->method == REVERT_DECRYPT && decrypt(io, r, err) ? -1 : update(io, r, err);
}
