/*
 * etcd_db_meta: reads the small buckets of etcd's database, one entry at a time.
 */
#pragma once

#include "db/etcd_db.h"

/* Each adds one entry of its bucket to `info`. -1 (CORRUPT): the entry is invalid. */
int etcd_db_add_meta(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err);
int etcd_db_add_member(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err);
int etcd_db_add_alarm(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err);
int etcd_db_add_auth(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err);

/* Reads bucket "members" only, and sets only the members in `info`. */
int etcd_db_read_members(const struct bolt_map *map, struct etcd_db_info *info, struct err *err);
