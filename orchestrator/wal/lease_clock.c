#include "wal/lease_clock.h"

#include "db/etcd_keys.h"
#include "kube/stored_object.h"
#include "wal/key_table.h"
#include "wal/request.h"

enum { LEAPS_NEEDED = 3 };

/* 0: it is no Lease of kube-system, or it is encrypted. */
static uint64_t renew_time(const char *prefix, struct bolt_slice key, struct bolt_slice value)
{
	const size_t skip = strlen(prefix);

	if (!etcd_key_below(key, prefix) ||
	    !etcd_key_below((struct bolt_slice){ key.data + skip, key.len - skip },
			    "/leases/kube-system/"))
		return 0;
	const struct stored_field spec =
		stored_field_get(stored_object_open(value, "Lease"), "spec");
	return stored_field_time_ms(stored_field_get(spec, "renewTime"));
}

/* The newest time in an object's managedFields; 0: it has none. */
static uint64_t managed_time(struct bolt_slice value)
{
	struct stored_field meta = stored_field_get(stored_object_open(value, ""), "metadata"),
			    field;
	uint64_t newest = 0;

	while (stored_field_next(&meta, &field)) {
		if (!bolt_is(field.name, "managedFields"))
			continue;
		const uint64_t ms = stored_field_time_ms(stored_field_get(field, "time"));
		newest = ms > newest ? ms : newest;
	}
	return newest;
}

/*
 * A stamp that is far ahead follows a pause, or comes from a wrong clock.  After a pause all stamps
 * are like it, so it waits for more of them.  Returns the time to go by; 0: none yet.
 */
static uint64_t check_leap(struct lease_clock *clock, uint64_t ms, uint64_t writer, bool is_lease)
{
	const uint64_t known = clock->count ? clock->now_ms : clock->start_ms;
	const uint64_t last = clock->leap_ms;

	if (!known || ms <= known + LEASE_CLOCK_STEP_MS) {
		if (ms > known || (is_lease && ms + LEASE_CLOCK_SKEW_MS >= known))
			clock->leaps = 0;
		return ms;
	}
	clock->leaps += is_lease || writer != clock->leap_writer; /* an object keeps its times */
	clock->leap_ms = ms;
	clock->leap_writer = writer;
	if (clock->leaps < LEAPS_NEEDED)
		return 0;
	return ms <= last + LEASE_CLOCK_STEP_MS ? ms : last;
}

/* A clock that was ahead for a while is forgotten, and at once if only one stamp spoke for it. */
static void add_renewal(struct lease_clock *clock, uint64_t ms)
{
	const bool is_late = clock->count && ms + LEASE_CLOCK_SKEW_MS < clock->now_ms;

	if (ms + LEASE_CLOCK_SKEW_MS < clock->renewed_ms && clock->renewed_ms - ms > clock->skew_ms)
		clock->skew_ms = clock->renewed_ms - ms;
	clock->late = is_late ? clock->late + 1 : 0;
	if (!clock->count || clock->late >= LEASE_CLOCK_STAMPS ||
	    (is_late && clock->count == 1 && !clock->start_ms))
		clock->now_ms = clock->renewed_ms = ms;
	clock->renewed_ms = ms > clock->renewed_ms ? ms : clock->renewed_ms;
	clock->count++;
}

/* That Lease, or else the one that was renewed longest ago. */
static struct clock_lease *find_lease(struct lease_clock *clock, uint64_t key_hash)
{
	struct clock_lease *oldest = clock->leases;

	for (struct clock_lease *l = clock->leases; l < clock->leases + LEASE_CLOCK_LEASES; l++) {
		if (l->key_hash == key_hash)
			return l;
		oldest = l->renewed_ms < oldest->renewed_ms ? l : oldest;
	}
	return oldest;
}

/* The last renewal of this Lease was stored before `ms`, unless its holder's clock is behind. */
static void prove_last_renewal(struct lease_clock *clock, uint64_t key_hash, uint64_t ms)
{
	struct clock_lease *lease = find_lease(clock, key_hash);

	if (lease->key_hash == key_hash && ms > lease->renewed_ms &&
	    ms + LEASE_CLOCK_SKEW_MS >= clock->renewed_ms && ms <= clock->target_ms &&
	    clock->now_ms <= clock->target_ms && lease->point.index > clock->before_target.index) {
		clock->before_target = lease->point;
		if (lease->point.time_ms < lease->renewed_ms) /* the clock had not leapt yet */
			clock->before_target.time_ms = lease->renewed_ms;
	}
	*lease = (struct clock_lease){ .key_hash = key_hash, .renewed_ms = ms };
	clock->marked = &lease->point;
}

bool lease_clock_read_put(struct lease_clock *clock, struct bolt_slice key, struct bolt_slice value)
{
	const uint64_t renewed = renew_time(clock->prefix, key, value);
	/* an object's times may be years old, so they can move a clock, but not start one */
	const uint64_t own = renewed ? renewed : clock->count ? managed_time(value) : 0;
	const uint64_t stamp = own + clock->behind_ms, before = clock->count ? clock->now_ms : 0;

	if (!own || stamp + LEASE_CLOCK_SKEW_MS < clock->start_ms)
		return false;
	const uint64_t writer = key_hash(0, key), ms = check_leap(clock, stamp, writer, renewed);
	if (ms && renewed)
		add_renewal(clock, ms);
	clock->now_ms = ms > clock->now_ms ? ms : clock->now_ms;
	if (renewed)
		prove_last_renewal(clock, writer, stamp);
	return clock->count && clock->now_ms != before;
}

static bool read_write(void *clock, const struct wal_write *write)
{
	return !write->is_delete && lease_clock_read_put(clock, write->key, write->value);
}

bool lease_clock_read(struct lease_clock *clock, const struct wal_entry *entry)
{
	const bool has_moved = wal_entry_writes(entry, read_write, clock);
	const uint64_t seen = entry->seen_ms + clock->behind_ms;

	if (!entry->seen_ms)
		return has_moved;
	if (!clock->count)
		clock->now_ms = seen;
	if (seen <= clock->target_ms && clock->now_ms <= clock->target_ms)
		clock->marked = &clock->before_target;
	return has_moved || !clock->count;
}

void lease_clock_mark(struct lease_clock *clock, struct wal_point point)
{
	if (clock->marked)
		*clock->marked = point;
	clock->marked = NULL;
}
