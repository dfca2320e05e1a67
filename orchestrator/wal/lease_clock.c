#include "wal/lease_clock.h"

#include "db/etcd_keys.h"
#include "wal/object_marks.h"
#include "wal/request.h"

#define SECONDS_MAX 253402300799 /* the end of the year 9999 */

struct stamp {
	const char *prefix;
	uint64_t ms;
};

/* A Lease is {2 spec: {4 renewTime: {1 seconds, 2 nanoseconds}}}. */
static bool read_stamp(void *arg, const struct wal_write *write)
{
	struct stamp *stamp = arg;
	const size_t skip = strlen(stamp->prefix);
	struct bolt_slice spec, renewed;
	struct wal_fields time;

	if (!etcd_key_below(write->key, stamp->prefix) ||
	    !etcd_key_below((struct bolt_slice){ write->key.data + skip, write->key.len - skip },
			    "/leases/kube-system/"))
		return false;
	struct bolt_slice lease = object_unwrap(write->value);
	if (!wal_field_next(&lease, 2, &spec) || !wal_field_next(&spec, 4, &renewed) ||
	    !wal_fields_read(renewed, &time) || !time.number[1] || time.number[1] > SECONDS_MAX)
		return false;
	stamp->ms = time.number[1] * 1000 + time.number[2] / 1000000 % 1000;
	return true;
}

/* Only the recent stamps count, so that a clock that was far ahead for a while is forgotten. */
static void add_stamp(struct lease_clock *clock, uint64_t ms)
{
	const size_t place = clock->count++ % LEASE_CLOCK_STAMPS;

	clock->stamps[place] = ms;
	clock->now_ms = 0;
	for (size_t i = 0; i < LEASE_CLOCK_STAMPS; i++)
		if (clock->stamps[i] > clock->now_ms)
			clock->now_ms = clock->stamps[i];
	if (clock->now_ms - ms > LEASE_CLOCK_SKEW_MS && clock->now_ms - ms > clock->skew_ms)
		clock->skew_ms = clock->now_ms - ms;
}

bool lease_clock_read(struct lease_clock *clock, const struct wal_entry *entry)
{
	struct stamp stamp = { .prefix = clock->prefix };
	const uint64_t before = clock->count ? clock->now_ms : 0;

	if (wal_entry_writes(entry, read_stamp, &stamp)) {
		add_stamp(clock, stamp.ms);
		return clock->now_ms > before;
	}
	if (clock->count || !entry->seen_ms)
		return false;
	clock->now_ms = entry->seen_ms;
	return true;
}
