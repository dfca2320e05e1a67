/*
 * lease_clock: tells the time in a WAL, which has no clock of its own.  Kubernetes' control plane
 * renews its Leases in kube-system every two seconds, and writes the time into them.  Where they are
 * encrypted or absent, an entry's seen_ms serves.
 */
#pragma once

#include "db/bolt_map.h"
#include "wal/entry.h"

enum {
	LEASE_CLOCK_STAMPS = 64,
	LEASE_CLOCK_SKEW_MS = 5000, /* a stamp may be this late without any clock being wrong */
};

/* Starts as all zeros but for `prefix`.  Times are milliseconds since 1970. */
struct lease_clock {
	const char *prefix; /* of Kubernetes' keys: "/registry" */
	/*
	 * The newest of the recent stamps; 0: none yet.  An entry was written about 0.3 s after it, and
	 * seldom more than 3 s.  If the writers' clocks differ, this is the one that is ahead.
	 */
	uint64_t now_ms;
	uint64_t
		skew_ms; /* the most by which stamps have disagreed; 0: by less than the limit above */
	uint64_t count; /* of stamps so far; with 0, now_ms is a seen_ms */
	uint64_t stamps[LEASE_CLOCK_STAMPS];
};

/* Takes the next entry.  True: now_ms is that entry's own time. */
bool lease_clock_read(struct lease_clock *clock, const struct wal_entry *entry);
/* The same for a put that comes from etcd's own history. */
bool lease_clock_read_put(struct lease_clock *clock, struct bolt_slice key,
			  struct bolt_slice value);
