/*
 * lease_clock: tells the time in the WAL, which has no clock of its own.  Kubernetes' control plane
 * writes the time into its Leases in kube-system every two seconds, and the API server writes it
 * into each object's managedFields.
 *
 * Such a stamp is taken before its write, and a slow webhook may hold that write up for long.  So a
 * stamp only proves that an entry is not older.  What proves that it is not newer is the next
 * renewal of the same Lease, which is begun when the last one was stored; or the time at which the
 * archiver saw the entry.
 */
#pragma once

#include "db/bolt_map.h"
#include "wal/entry.h"

enum {
	LEASE_CLOCK_SKEW_MS = 5000,  /* a Lease may be this late without any clock being wrong */
	LEASE_CLOCK_STEP_MS = 15000, /* one stamp moves the clock no further than this */
	LEASE_CLOCK_STAMPS = 64,     /* so many late renewals in a row set the clock back */
	LEASE_CLOCK_LEASES = 32,
};

/* The state after an entry. */
struct wal_point {
	uint64_t index, revision;
	uint64_t bytes;     /* of the requests up to there */
	uint64_t time_ms;   /* the clock's time there; 0: not known */
	uint64_t compacted; /* the revision of the last compaction */
};

/* Times are milliseconds since 1970.  It starts as all zeros, but for what the caller sets. */
struct lease_clock {
	/* Set by the caller. */
	const char *prefix; /* of Kubernetes' keys: "/registry" */
	uint64_t
		behind_ms; /* the nodes' clocks are behind by up to this, which is added to times */
	uint64_t start_ms; /* when the base snapshot was taken; 0: not known */
	uint64_t target_ms; /* for `before_target`; 0: none */

	/*
	 * The last entry was written at this time or later; 0: not known yet.  If the writers'
	 * clocks differ, the one that is ahead counts.  While `count` is 0, it is the archiver's
	 * time.
	 */
	uint64_t now_ms;
	uint64_t skew_ms;               /* the most by which Leases have disagreed; 0: they agree */
	uint64_t count;                 /* of the renewals that the clock has heeded */
	struct wal_point before_target; /* the last one that is proved to be; all zeros: none */

	/* Private. */
	uint64_t renewed_ms;           /* as now_ms, by the Leases alone */
	uint64_t leap_ms, leap_writer; /* the last stamp that was more than a step ahead */
	unsigned leaps, late;          /* how many such stamps, and late renewals, came in a row */
	struct clock_lease {
		uint64_t key_hash, renewed_ms;
		struct wal_point point; /* after that renewal */
	} leases[LEASE_CLOCK_LEASES];
	struct wal_point *marked; /* where lease_clock_mark() puts the point; or NULL */
};

/* Takes the next entry.  Returns whether it has set now_ms. */
bool lease_clock_read(struct lease_clock *clock, const struct wal_entry *entry);

/* The same for a put that comes from etcd's own history. */
bool lease_clock_read_put(struct lease_clock *clock, struct bolt_slice key,
			  struct bolt_slice value);

/* With a target, call this after each of these two, with the point that the write has led to. */
void lease_clock_mark(struct lease_clock *clock, struct wal_point point);
