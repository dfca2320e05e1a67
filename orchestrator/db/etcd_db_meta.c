/*
 * The buckets are defined in server/storage/schema of etcd 3.5 to 3.7 (meta.go, membership.go,
 * alarm.go, auth.go).
 */
#include "db/etcd_db_meta.h"

#include "base/json.h"
#include "etcd/etcd_alarm.h"

#include <stdio.h>
#include <stdlib.h>

enum { MEMBER_MAX = 64 * 1024, ID_DIGITS = 16 };

static int refuse_value(const struct bolt_entry *entry, struct err *err)
{
	return err_set(err, ERR_CORRUPT, "\"%.*s\" has an invalid value",
		       entry->key.len < 64 ? (int)entry->key.len : 64,
		       (const char *)entry->key.data);
}

static int read_number(const struct bolt_entry *entry, uint64_t *out, struct err *err)
{
	if (entry->value.len != sizeof(*out))
		return refuse_value(entry, err);
	*out = bolt_big_u64(entry->value.data);
	return 0;
}

static int read_compacted(const struct bolt_entry *entry, uint64_t *out, struct err *err)
{
	struct etcd_kv kv;

	if (etcd_revision_read(entry->value, &kv))
		return refuse_value(entry, err);
	if (kv.main > *out) /* a member reports the higher of the two marks */
		*out = kv.main;
	return 0;
}

int etcd_db_add_meta(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err)
{
	if (bolt_is(entry->key, "consistent_index"))
		return read_number(entry, &info->consistent_index, err);
	if (bolt_is(entry->key, "term"))
		return read_number(entry, &info->term, err);
	if (bolt_is(entry->key, "finishedCompactRev") || bolt_is(entry->key, "scheduledCompactRev"))
		return read_compacted(entry, &info->compact_revision, err);
	if (bolt_is(entry->key, ETCD_DB_SALVAGED) && entry->value.len < sizeof(info->salvaged_at))
		memcpy(info->salvaged_at, entry->value.data, entry->value.len);
	if (!bolt_is(entry->key, "storageVersion"))
		return 0;
	if (entry->value.len >= sizeof(info->storage_version))
		return refuse_value(entry, err);
	if (entry->value.len)
		memcpy(info->storage_version, entry->value.data, entry->value.len);
	info->storage_version[entry->value.len] = '\0';
	return 0;
}

static bool join_urls(const struct tree *list, char *out, size_t size)
{
	size_t len = 0;

	out[0] = '\0';
	for (const struct tree *url = list ? list->first : NULL; url; url = url->next) {
		const char *text = tree_text(url);
		int n = snprintf(out + len, size - len, "%s%s", len ? "," : "", text ? text : "");
		if (!text || n < 0 || (size_t)n >= size - len)
			return false;
		len += (size_t)n;
	}
	return true;
}

/* The key of a member is its id in hex. */
static bool read_id(struct bolt_slice key, uint64_t *out)
{
	char digits[ID_DIGITS + 1] = "";

	if (!key.len || key.len > ID_DIGITS)
		return false;
	memcpy(digits, key.data, key.len);
	*out = strtoull(digits, NULL, 16);
	return strspn(digits, "0123456789abcdef") == key.len;
}

/* jansson cannot parse the unsigned 64-bit id. The key has it too, so it is replaced by 0 here. */
static const struct tree *parse_member(struct arena *arena, struct bolt_slice value)
{
	static const char start[] = "{\"id\":";
	size_t at = sizeof(start) - 1;

	if (value.len <= at || value.len > MEMBER_MAX)
		return NULL;
	char *text = arena_strndup(arena, (const char *)value.data, value.len);
	if (!memcmp(text, start, at))
		for (; text[at] >= '0' && text[at] <= '9'; at++)
			text[at] = text[at + 1] >= '0' && text[at + 1] <= '9' ? ' ' : '0';
	return json_parse(arena, text, value.len, MEMBER_MAX, NO_ERR);
}

int etcd_db_add_member(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct etcd_member member = { 0 };
	const struct tree *tree = parse_member(arena, entry->value);
	const char *text = tree_string(tree, "name");

	if (!tree || tree->kind != TREE_MAP || !read_id(entry->key, &member.id) ||
	    snprintf(member.name, sizeof(member.name), "%s", text ? text : "") >=
		    (int)sizeof(member.name) ||
	    !join_urls(tree_get(tree, "peerURLs"), member.peer_urls, sizeof(member.peer_urls)) ||
	    !join_urls(tree_get(tree, "clientURLs"), member.client_urls,
		       sizeof(member.client_urls)))
		return refuse_value(entry, err);
	member.learner = tree_is_true(tree, "isLearner");
	info->members_all++;
	if (info->members.count < CLUSTER_MEMBERS_MAX)
		info->members.list[info->members.count++] = member;
	return 0;
}

static int visit_member(void *arg, const struct bolt_entry *entry, struct err *err)
{
	return entry->level == 1 ? etcd_db_add_member(arg, entry, err) : 0;
}

int etcd_db_read_members(const struct bolt_map *map, struct etcd_db_info *info, struct err *err)
{
	const struct bolt_visitor visitor = { .arg = info, .entry = visit_member };

	return bolt_walk(map, "members", &visitor, err);
}

/* The key is an etcdserverpb.AlarmMember, the value empty. */
int etcd_db_add_alarm(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_alarm alarm;

	if (!etcd_alarm_read(entry->key.data, entry->key.len, &alarm))
		return err_set(err, ERR_CORRUPT, "invalid alarm");
	info->alarms++;
	info->alarm_kinds |= etcd_alarm_kind(alarm.kind);
	etcd_alarm_add_name(&alarm, info->alarm_names, sizeof(info->alarm_names));
	return 0;
}

int etcd_db_add_auth(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err)
{
	if (!bolt_is(entry->key, "authEnabled"))
		return 0;
	if (entry->value.len != 1)
		return refuse_value(entry, err);
	info->auth = entry->value.data[0] == 1;
	return 0;
}
