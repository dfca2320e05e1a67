/*
 * etcd_records: many keys of a running etcd: as they are, as they were at a revision, how they have
 * changed, and writes that overwrite nothing unseen.  All calls need quorum.  Errors are those of
 * etcd_api.h; a revision that etcd has forgotten gives CAUSE_COMPACTED.
 */
#pragma once

#include "etcd/etcd_api.h"

/* An mvccpb.KeyValue.  Its strings are in the caller's arena; values may be Secrets. */
struct etcd_record {
	const char *key;
	uint64_t created, modified; /* revisions */
	uint64_t lease;             /* 0: none */
	const char *value;          /* NULL: it was not read */
	size_t len;
};

struct etcd_records {
	struct etcd_record *list; /* sorted by key */
	size_t count, room;
	uint64_t revision;
};

/* Parses an mvccpb.KeyValue.  False: it is malformed, or its key has a NUL. */
bool etcd_record_decode(struct arena *arena, const void *data, size_t len, bool with_value,
			struct etcd_record *out);

/* Appends a record; the caller keeps the order. */
void etcd_records_add(struct etcd_records *records, struct etcd_record record);
struct etcd_record *etcd_records_find(const struct etcd_records *records, const char *key);
void etcd_records_release(struct etcd_records *records);
#define etcd_records_scoped etcd_records_release

struct etcd_range {
	const char *after, *end; /* neither is included; "": no limit */
	size_t limit;            /* of keys */
	bool serializable;       /* the member answers by itself, without quorum */
	uint64_t deadline;
};

/*
 * Appends the first keys of a range, without their values, as of out->revision; if that is 0, it is
 * set to the newest.  1: the range has more keys.  0: it has not.
 */
int etcd_records_page(struct etcd_client *client, const struct etcd_range *range,
		      struct arena *arena, struct etcd_records *out, struct err *err);

/*
 * Replaces *out by the keys below `prefix` ("/registry") at a revision (0: the newest), without
 * their values.  Always release *out.
 */
int etcd_records_list(struct etcd_client *client, const char *prefix, uint64_t revision,
		      struct arena *arena, struct etcd_records *out, struct err *err);

/* Reads the values of records that were listed at that revision. */
int etcd_records_fetch(struct etcd_client *client, struct etcd_record *const records[],
		       size_t count, uint64_t revision, struct arena *arena, struct err *err);

/* One change.  The records are valid during the call only. */
struct etcd_event {
	bool deleted;
	struct etcd_record now;    /* `modified` is the revision of the change */
	struct etcd_record before; /* all 0: the key is new */
};

/*
 * Calls `each` for all changes that etcd still knows, oldest first, up to the recovery point of the
 * call.  *oldest: the first revision that can still be read; 0: nothing was ever compacted.
 */
int etcd_history(struct etcd_client *client,
		 void (*each)(void *arg, const struct etcd_event *event), void *arg,
		 uint64_t *oldest, struct err *err);

/* A put, or with `value` NULL a delete. */
struct etcd_write {
	const char *key, *value;
	size_t len;
	uint64_t expected; /* it is made only if the key was last modified then; 0: is absent */
	/*
	 * it is enough that the key was not created after `expected`: it may have changed, or gone
	 */
	bool unless_recreated;
	uint64_t revision; /* set by the call; 0: the key was not as expected */
};

/* The size of a value that a default etcd takes, with room to spare. */
enum { ETCD_WRITE_BYTES = 1024 * 1024 };

/*
 * Makes each write in a transaction of its own, many at a time and in any order.  Keys of one
 * transaction would share a resourceVersion, and a watch that resumes after it would never see the
 * rest of them.  After -1 any of the writes may have been made.
 *
 * As a `trial` it changes no key, but fails if etcd would refuse a write for its size or for lack
 * of rights.  Beyond etcd's quota even a trial raises the alarm NOSPACE.
 */
int etcd_write(struct etcd_client *client, struct etcd_write writes[], size_t count, bool trial,
	       struct err *err);
