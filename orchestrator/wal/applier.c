#include "wal/applier.h"

#include "base/crc32c.h"
#include "etcd/etcd_alarm.h"
#include "wal/key_table.h"
#include "wal/request.h"

#include <stdlib.h>

/* Compare's targets and results, and the numbers of AlarmRequest, in rpc.proto. */
enum { VERSION, CREATE, MOD, VALUE, LEASE, TARGETS, COMPARE_END = 64 };
enum { EQUAL, GREATER, LESS, NOT_EQUAL };
enum { ACTIVATE = 1, DEACTIVATE, NOSPACE = 1, CORRUPT };
#define TTL_MAX 9000000000
#define AUTH_DOUBT "etcd's own authentication is on, and may have denied writes"

struct key {
	uint64_t is[TARGETS]; /* VALUE: a hash.  VERSION 0: it is deleted */
	uint64_t compared;    /* without a base: the highest number that it was found equal to */
	struct object_marks marks;
};

struct lease {
	uint64_t keys;
	bool granted;
};

struct wal_applier {
	struct key_table keys, leases, alarms;
	uint64_t raised[CORRUPT + 1]; /* alarms of each kind */
	uint64_t revision, compacted;
	bool checks_reads; /* 3.7 refuses a transaction that reads at a revision it does not have */
	bool reads_values;
	const char *doubt;
	uint64_t confirmed;    /* see wal_applier_confirmed() */
	uint64_t suspected_at; /* our revision when etcd was first seen to be ahead; 0: never */

	/*
	 * Without a base `revision` only counts; our count `anchor` was etcd's `anchor + offset`.
	 */
	bool estimating;
	uint64_t anchor, offset;

	/* of the entry at hand */
	struct wal_request *steps; /* the operations of the branches that were chosen */
	size_t step_count, step_room;
	bool wrote;
	wal_change_fn *each;
	void *arg;
};

uint64_t wal_value_hash(struct bolt_slice value)
{
	return (uint64_t)value.len << 32 | crc32c(0, value.data, value.len);
}

static struct key *find_live(const struct wal_applier *a, struct bolt_slice name)
{
	struct key *key = key_table_find(&a->keys, name);

	return key && key->is[VERSION] ? key : NULL;
}

static struct lease *lease_of(struct wal_applier *a, uint64_t id)
{
	return key_table_add(&a->leases, key_of(id));
}

static void attach(struct wal_applier *a, struct key *key, uint64_t lease)
{
	if (key->is[LEASE])
		lease_of(a, key->is[LEASE])->keys--;
	if (lease)
		lease_of(a, lease)->keys++;
	key->is[LEASE] = lease;
}

/* The next live key of a range that is more than one key, in no order.  Kubernetes writes none. */
static struct key *next_in_range(const struct wal_applier *a, struct bolt_slice from,
				 struct bolt_slice end, size_t *i, struct bolt_slice *name)
{
	const bool open = end.len == 1 && !end.data[0];

	while (*i < a->keys.size) {
		struct key *key = key_table_at(&a->keys, (*i)++, name);
		if (key && key->is[VERSION] && bolt_compare(*name, from) >= 0 &&
		    (open || bolt_compare(*name, end) < 0))
			return key;
	}
	return NULL;
}

static void tell(struct wal_applier *a, struct wal_change change)
{
	a->revision += !a->wrote;
	a->wrote = true;
	change.revision = wal_applier_revision(a);
	change.estimated = a->estimating;
	if (a->each)
		a->each(a->arg, &change);
}

static void put(struct wal_applier *a, const struct wal_write *write)
{
	struct key *key = key_table_add(&a->keys, write->key);
	const struct object_marks before = key->marks;
	const uint64_t old_hash = key->is[VALUE];
	const bool created = !key->is[VERSION]++;

	a->reads_values |= write->ignore_value;
	if (!write->ignore_value) {
		key->is[VALUE] = wal_value_hash(write->value);
		key->marks = object_marks_of(write->value);
	}
	if (!write->ignore_lease)
		attach(a, key, write->lease);
	tell(a, (struct wal_change){ .effect = created ? WAL_CREATED : WAL_CHANGED,
				     .key = write->key,
				     .written = key->is[MOD],
				     .before = before,
				     .after = key->marks,
				     .value = write->value,
				     .old_hash = old_hash });
	key->is[MOD] = a->revision;
	if (created)
		key->is[CREATE] = a->revision;
}

static void delete_key(struct wal_applier *a, struct key *key, struct bolt_slice name)
{
	tell(a, (struct wal_change){ .effect = WAL_DELETED,
				     .key = name,
				     .written = key->is[MOD],
				     .before = key->marks });
	attach(a, key, 0);
	*key = (struct key){ .compared = key->compared };
}

static void delete_range(struct wal_applier *a, const struct wal_write *write)
{
	struct key *key = find_live(a, write->key);
	struct bolt_slice name;

	if (!write->end.len && key)
		delete_key(a, key, write->key);
	for (size_t i = 0;
	     write->end.len && (key = next_in_range(a, write->key, write->end, &i, &name));)
		delete_key(a, key, name);
}

static void revoke_lease(struct wal_applier *a, uint64_t id)
{
	struct lease *lease = lease_of(a, id);
	struct bolt_slice name;

	for (size_t i = 0; (lease->granted || a->estimating) && lease->keys && i < a->keys.size;
	     i++) {
		struct key *key = key_table_at(&a->keys, i, &name);
		if (key && key->is[LEASE] == id)
			delete_key(a, key, name);
	}
	lease->granted = false;
}

/*
 * Kubernetes writes a key only if it has the revision that the writer has read.  Of two writers
 * that have read the same, the first wins.  And the winner tells us the revision of the write
 * before.
 */
static bool guess_equal(struct wal_applier *a, struct bolt_slice name, uint64_t target,
			uint64_t number)
{
	const bool seen = key_table_find(&a->keys, name);

	if (!number)
		return !find_live(a, name);
	struct key *key = key_table_add(&a->keys, name);
	if (seen && (!key->is[VERSION] || number <= key->compared))
		return false;
	key->is[VERSION] += !seen;
	key->compared = number;
	/* revisions only rise: a lower one shows that the write before had failed */
	if (target == MOD && key->is[MOD] > a->anchor && number > a->anchor + a->offset) {
		a->anchor = key->is[MOD];
		a->offset = number - a->anchor;
	}
	return true;
}

/* key NULL: there is none. */
static bool key_passes(const struct key *key, uint64_t target, uint64_t result, uint64_t number)
{
	const int64_t is = key ? (int64_t)key->is[target] : 0, other = (int64_t)number;

	if (!key && target == VALUE)
		return false;
	return result == EQUAL       ? is == other
	       : result == NOT_EQUAL ? is != other
	       : result == GREATER   ? is > other
				     : result != LESS || is < other;
}

static void suspect_missing_write(struct wal_applier *a)
{
	a->suspected_at = a->suspected_at ? a->suspected_at : a->revision;
}

/*
 * Kubernetes compares a key only with a revision at which it has read that key.  If that is the one
 * that we gave it, we have counted as etcd has.  If it is higher, etcd has applied a write that we
 * have not seen, unless a later revision is confirmed: then a client has made that number up.
 */
static void check_read_revision(struct wal_applier *a, struct bolt_slice name, uint64_t revision)
{
	const struct key *key = find_live(a, name);

	if (!name.len || name.data[0] != '/') /* not a key of Kubernetes */
		return;
	if (revision > (key ? key->is[MOD] : a->revision))
		suspect_missing_write(a);
	else if (key && revision == key->is[MOD] && revision > a->confirmed)
		a->confirmed = revision;
	if (a->confirmed > a->suspected_at)
		a->suspected_at = 0;
}

/* A Compare is {1 result, 2 target, 3 key, 4 + target: what to compare with, 64 end of a range}. */
static bool holds(struct wal_applier *a, struct bolt_slice compare)
{
	struct bolt_slice end = { NULL, 0 }, name;
	struct wal_fields f;
	bool any = false;

	wal_fields_read(compare, &f);
	wal_field_next(&compare, COMPARE_END, &end);
	const uint64_t result = f.number[1], target = f.number[2];
	if (target >= TARGETS)
		return result == EQUAL;
	const uint64_t number =
		target == VALUE ? wal_value_hash(f.bytes[4 + VALUE]) : f.number[4 + target];
	if (result == LESS && target <= MOD && !number) /* a trial, such as undelete's */
		return false;
	if (a->estimating)
		return result != EQUAL || target > MOD ||
		       guess_equal(a, f.bytes[3], target, number);
	if (target == MOD && result == EQUAL && !end.len)
		check_read_revision(a, f.bytes[3], number);
	a->reads_values |= target == VALUE;
	if (target == VALUE && (result == GREATER || result == LESS))
		a->doubt = "a transaction has compared values by their order";
	if (!end.len)
		return key_passes(find_live(a, f.bytes[3]), target, result, number);
	const struct key *key;
	for (size_t i = 0; (key = next_in_range(a, f.bytes[3], end, &i, &name)); any = true)
		if (!key_passes(key, target, result, number))
			return false;
	return any || key_passes(NULL, target, result, number);
}

/* All comparisons see the state before the transaction, also those of the nested ones. */
static void choose_steps(struct wal_applier *a, struct wal_request request, int depth)
{
	struct bolt_slice rest = request.body, part;
	unsigned branch = WAL_TXN_SUCCESS;

	if (request.kind != WAL_TXN) {
		if (a->step_count == a->step_room) {
			a->step_room = 2 * a->step_room + 8;
			a->steps = mem_grow(a->steps, a->step_room * sizeof(*a->steps));
		}
		a->steps[a->step_count++] = request;
		return;
	}
	while (branch == WAL_TXN_SUCCESS && wal_field_next(&rest, WAL_TXN_COMPARE, &part))
		if (!holds(a, part))
			branch = WAL_TXN_FAILURE;
	for (rest = request.body;
	     depth < WAL_TXN_DEPTH_MAX && wal_field_next(&rest, branch, &part);)
		choose_steps(a, wal_request_of_op(part), depth + 1);
}

/* One step that etcd refuses spoils the whole transaction. */
static bool is_refused(struct wal_applier *a, struct wal_request step)
{
	struct wal_fields f;

	if (step.kind == WAL_PUT) {
		const struct wal_write write = wal_write_of(step);
		return (write.lease && !lease_of(a, write.lease)->granted) ||
		       ((write.ignore_value || write.ignore_lease) && !find_live(a, write.key));
	}
	if (step.kind != WAL_RANGE || !wal_fields_read(step.body, &f) || !f.number[4])
		return false;
	return a->checks_reads && (f.number[4] > a->revision || f.number[4] < a->compacted);
}

/* What NOSPACE refuses: a put, also in the branch that is not chosen, but not a nested one. */
static bool needs_space(struct wal_request request)
{
	for (unsigned branch = WAL_TXN_SUCCESS;
	     request.kind == WAL_TXN && branch <= WAL_TXN_FAILURE; branch++)
		for (struct bolt_slice rest = request.body, op; wal_field_next(&rest, branch, &op);)
			if (wal_request_of_op(op).kind == WAL_PUT)
				return true;
	return request.kind == WAL_PUT || request.kind == WAL_GRANT;
}

static void write_keys(struct wal_applier *a, struct wal_request request)
{
	a->step_count = 0;
	choose_steps(a, request, 0);
	for (size_t i = 0; i < a->step_count && !a->estimating; i++)
		if (is_refused(a, a->steps[i]))
			return;
	for (size_t i = 0; i < a->step_count; i++) {
		const struct wal_write write = wal_write_of(a->steps[i]);
		if (a->steps[i].kind == WAL_PUT)
			put(a, &write);
		else if (a->steps[i].kind == WAL_DELETE)
			delete_range(a, &write);
	}
}

static void set_alarm(struct wal_applier *a, struct etcd_alarm alarm, bool on)
{
	if (alarm.kind > CORRUPT)
		return;
	uint64_t *is_on = key_table_add(&a->alarms, key_of(alarm));
	a->raised[alarm.kind] += on - *is_on;
	*is_on = on;
}

static void apply_request(struct wal_applier *a, struct wal_request request)
{
	struct wal_fields f;

	wal_fields_read(request.body, &f);
	if (request.kind == WAL_AUTH_FIRST)
		a->doubt = AUTH_DOUBT;
	if (request.kind == WAL_ALARM && (f.number[1] == ACTIVATE || f.number[1] == DEACTIVATE))
		set_alarm(a, (struct etcd_alarm){ f.number[2], f.number[3] },
			  f.number[1] == ACTIVATE);
	if (a->raised[CORRUPT] || (a->raised[NOSPACE] && needs_space(request)))
		return;

	if (request.kind >= WAL_PUT && request.kind <= WAL_TXN)
		write_keys(a, request);
	else if (request.kind == WAL_GRANT && f.number[2] && (int64_t)f.number[1] <= TTL_MAX)
		lease_of(a, f.number[2])->granted = true;
	else if (request.kind == WAL_REVOKE)
		revoke_lease(a, f.number[1]);
	else if (request.kind == WAL_COMPACTION && f.number[1] > a->compacted &&
		 f.number[1] <= a->revision)
		a->compacted = f.number[1];
}

void wal_applier_apply(struct wal_applier *a, const struct wal_entry *entry, wal_change_fn *each,
		       void *arg)
{
	a->each = each;
	a->arg = arg;
	a->wrote = false;
	apply_request(a, wal_request_of(entry));
	if (!a->estimating && entry->checkpoint.revision > a->revision)
		suspect_missing_write(a);
}

/* A KeyValue is {1 key, 2 create revision, 3 mod revision, 4 version, 5 value, 6 lease}. */
static int load_key(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct wal_applier *a = arg;
	struct key *key = key_table_add(&a->keys, kv->key);
	struct wal_fields f;

	(void)err;
	wal_fields_read(kv->stored, &f);
	key->is[VERSION] = f.number[4] ? f.number[4] : 1;
	key->is[CREATE] = f.number[2];
	key->is[MOD] = f.number[3];
	key->is[VALUE] = wal_value_hash(f.bytes[5]);
	key->marks = object_marks_of(f.bytes[5]);
	attach(a, key, f.number[6]);
	return 0;
}

static int load_lease(void *arg, const struct bolt_entry *entry, struct err *err)
{
	(void)err;
	if (entry->level == 1 && entry->key.len == sizeof(uint64_t))
		lease_of(arg, bolt_big_u64(entry->key.data))->granted = true;
	return 0;
}

static int load_alarm(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_alarm alarm;

	(void)err;
	if (entry->level == 1 && etcd_alarm_read(entry->key.data, entry->key.len, &alarm))
		set_alarm(arg, alarm, true);
	return 0;
}

struct wal_applier *wal_applier_estimating(void)
{
	struct wal_applier *a = mem_zalloc(sizeof(*a));

	a->keys.value_size = sizeof(struct key);
	a->leases.value_size = sizeof(struct lease);
	a->alarms.value_size = sizeof(uint64_t);
	a->estimating = true;
	return a;
}

struct wal_applier *wal_applier_new(struct etcd_db *base, const struct etcd_db_info *info,
				    struct err *err)
{
	struct wal_applier *a = wal_applier_estimating();
	const struct bolt_visitor leases = { .arg = a, .entry = load_lease };
	const struct bolt_visitor alarms = { .arg = a, .entry = load_alarm };

	a->estimating = false;
	a->revision = a->confirmed = info->revision;
	a->compacted = info->compact_revision;
	a->checks_reads =
		info->storage_version[0] && strncmp(info->storage_version, "3.6.", 4) != 0;
	a->doubt = info->auth ? AUTH_DOUBT : NULL;
	if (!etcd_db_keys_at(base, base->revision, err) &&
	    !etcd_keys_each(base->keys, load_key, a, err) &&
	    (!info->leases || !bolt_walk(base->map, "lease", &leases, err)) &&
	    (!info->alarms || !bolt_walk(base->map, "alarm", &alarms, err)))
		return a;
	wal_applier_free(a);
	return NULL;
}

void wal_applier_free(struct wal_applier *a)
{
	if (!a)
		return;
	key_table_release(&a->keys);
	key_table_release(&a->leases);
	key_table_release(&a->alarms);
	free(a->steps);
	free(a);
}

void wal_applier_scoped(struct wal_applier **a)
{
	wal_applier_free(*a);
}

uint64_t wal_applier_revision(const struct wal_applier *a)
{
	return a->estimating && !a->anchor ? 0 : a->revision + a->offset;
}

uint64_t wal_applier_compacted(const struct wal_applier *a)
{
	return a->compacted;
}

bool wal_applier_reads_values(const struct wal_applier *a)
{
	return a->reads_values;
}

const char *wal_applier_doubt(const struct wal_applier *a)
{
	return a->doubt;
}

uint64_t wal_applier_confirmed(const struct wal_applier *a)
{
	return a->confirmed;
}

bool wal_applier_lacks_write(const struct wal_applier *a)
{
	return a->suspected_at && !a->doubt;
}
