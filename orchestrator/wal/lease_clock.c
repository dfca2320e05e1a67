#include "wal/lease_clock.h"

#include "db/etcd_keys.h"
#include "kube/stored_object.h"
#include "wal/request.h"

/* 0: it is no Lease of kube-system. */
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

bool lease_clock_read_put(struct lease_clock *clock, struct bolt_slice key, struct bolt_slice value)
{
	const uint64_t ms = renew_time(clock->prefix, key, value);
	const uint64_t before = clock->count ? clock->now_ms : 0;

	if (ms)
		add_stamp(clock, ms);
	return ms && clock->now_ms > before;
}

static bool read_write(void *clock, const struct wal_write *write)
{
	return lease_clock_read_put(clock, write->key, write->value);
}

bool lease_clock_read(struct lease_clock *clock, const struct wal_entry *entry)
{
	if (wal_entry_writes(entry, read_write, clock))
		return true;
	if (clock->count || !entry->seen_ms)
		return false;
	clock->now_ms = entry->seen_ms;
	return true;
}
