/*
 * fake_data: what etcd keeps in its directories, as far as steps read it: a WAL that begins with
 * ids, and a database that is two lines: token and members; and a third when it was defragmented.
 */
#pragma once

#include "etcd/cluster.h"
#include "wal/entry.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The old data's WAL has so many writes after that entry.  The last is not marked as committed. */
enum { FAKE_LATER_WRITES = 2 };
struct wal_mark fake_data_mark(void);

/*
 * Writes the member NAME of `initial` below root; wal NULL: inside.  half: it is cut off before the
 * database.
 */
void fake_data_write(const char *root, const char *dir, const char *wal, const char *token,
		     const char *initial, const char *name, bool half);

/*
 * The second line of a database is its members, "name=url,..."; one whose name ends in '?' is a
 * learner.
 */

/* What stands in the live directories.  -1: no data, or none that etcd could start with. */
struct fake_data {
	char token[64], room[512];
	struct cluster cluster; /* names and peer URLs, in room */
	bool learner[CLUSTER_MEMBERS_MAX];
	char line[512]; /* of the members, as it is in the file */
	uint64_t member_id, cluster_id;
	bool defragmented;
	uint64_t writes; /* committed ones in the WAL */
};
int fake_data_read(const char *root, const struct member *member, struct fake_data *out);

/* As the tool does to the member in `dir`. */
void fake_data_defragment(const char *root, const char *dir);

/* Replaces the line of members. */
void fake_data_members(const char *root, const struct member *member, const struct fake_data *data,
		       const char *line);
