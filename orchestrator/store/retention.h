/*
 * retention: decides which snapshots of a cluster to keep, and why.  Pure: it removes nothing and
 * reads no clock.  Periods are calendar periods in UTC; weeks begin on Monday (ISO 8601).
 */
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { RETENTION_ALL = -1, RETENTION_REASONS = 192 };

/* A length of calendar time; all zero: none. */
struct retention_span {
	unsigned years, months, days, hours;
};

/*
 * A snapshot is kept if any rule keeps it.  A count N of 0 is no rule, RETENTION_ALL has no limit.
 *
 * last             the newest N snapshots, and the newest N verified ones
 * hourly..yearly   the newest snapshot of each of the last N periods that have any, or the newest
 *                  verified one there.  With fewer than N periods, also the oldest snapshot
 * within           all that are at most so much older than the newest snapshot
 * tags             each "a", or "a,b" for snapshots that have both tags
 */
struct retention_rules {
	int last, hourly, daily, weekly, monthly, yearly;
	struct retention_span within;
	const char *const *tags;
	size_t tag_count;
	bool force; /* ignore breaks, see retention_decide */
};

struct retention_entry {
	const char *name;
	uint64_t taken_at; /* seconds since 1970 */
	uint64_t etcd_id;  /* etcd's cluster ID; 0: not known */
	uint64_t revision; /* 0: not known */
	uint64_t size;     /* bytes of the database, not compressed; 0: not known */
	uint64_t in_use;   /* used bytes of it, a better measure; 0: not known */
	bool verified;
	bool dated_in_future;    /* a clock was wrong */
	bool drilled;            /* a drill restored it successfully */
	bool maybe_drilled;      /* it has a drill report that cannot be read */
	const char *const *tags; /* NULL-terminated; NULL: none */
	const char *group;       /* snapshots of one group count as one; NULL: none */
};

struct retention_verdict {
	bool keep;
	char reasons[RETENTION_REASONS]; /* "daily snapshot, tag pre-upgrade"; "": do not keep it */
};

/* Reads "1y2m3d4h": each unit at most once, in any order.  -1: USAGE. */
int retention_span_parse(const char *text, struct retention_span *out, struct err *err);

/* Reads a count: a number up to 1000000, or -1 for all.  -1: USAGE. */
int retention_count_parse(const char *text, int *out, struct err *err);

/*
 * Fills out[count], in the order of the entries, which must all belong to one cluster.  Always
 * kept: snapshots dated in the future, the newest, the newest verified, and the newest drilled one
 * (with all newer ones that may be drilled).
 *
 * A break lies between two snapshots if the later one has less than half the size, a lower
 * revision, or another etcd id: data may have been lost there.  Both sides of the newest three
 * breaks are kept, unless force.
 *
 * -1, with `out` untouched: USAGE: there is no rule.  UNSAFE, unless force: the rules would remove
 * something, and there is a break just before the newest snapshot, or, with `within`, they would
 * remove the one before it.
 */
int retention_decide(const struct retention_rules *rules, const struct retention_entry *entries,
		     size_t count, struct retention_verdict *out, struct err *err);
