#include "etcd/etcd_names.h"

#include "etcd/etcd_records.h"

/*
 * kube-apiserver puts one slash before each part (staging/src/k8s.io/apiserver
 * storage/etcd3/store.go).
 */
const char *kube_key_prefix(struct arena *arena, const char *etcd_prefix)
{
	const char *at = etcd_prefix ? etcd_prefix : "registry", *prefix = "";

	for (size_t len; *(at += strspn(at, "/")); at += len) {
		len = strcspn(at, "/");
		prefix = arena_printf(arena, "%s/%.*s", prefix, (int)len, at);
	}
	return prefix;
}

int etcd_names_read(struct etcd_client *client, const char *prefix, uint64_t deadline,
		    struct arena *arena, struct name_set *out, struct err *err)
{
	scoped(etcd_records) struct etcd_records keys = { .list = NULL };
	const size_t len = strlen(prefix);
	char *end = arena_strdup(arena, prefix);

	end[len - 1]++; /* the first key past the prefix: "/registry/minions0" */
	const struct etcd_range range = { prefix, end, NAME_SET_MAX, .serializable = true,
					  deadline };
	const int more = etcd_records_page(client, &range, arena, &keys, err);
	for (size_t i = 0; i < keys.count; i++) {
		const char *name = keys.list[i].key + strnlen(keys.list[i].key, len);
		name_set_add(out, arena, name, strlen(name));
	}
	out->incomplete |= more > 0;
	return more < 0 ? -1 : 0;
}

size_t other_prefixes_add(struct other_prefixes *set, const char *own, const char *key, size_t len)
{
	char name[OTHER_PREFIX_SIZE] = "";
	size_t same = 0;

	while (same < len && own[same] && own[same] == key[same])
		same++;
	if (!len || (same < len && !own[same] && key[same] == '/'))
		return len ? same + 1 : 0;
	const size_t from = same ? same : 1;
	const char *slash = memchr(key + from, '/', len - from);
	len = slash ? (size_t)(slash + 1 - key) : len;
	for (size_t i = 0; i < len && i + 1 < sizeof(name); i++)
		name[i] = (char)(key[i] >= ' ' && key[i] <= '~' ? key[i] : '?');
	bool known = strcmp(name, "compact_rev_key") == 0;
	for (size_t i = 0; i < set->count; i++)
		known |= strcmp(set->list[i], name) == 0;
	if (!known && set->count == OTHER_PREFIXES_MAX)
		set->more = true;
	else if (!known)
		memcpy(set->list[set->count++], name, sizeof(name));
	return len;
}

int other_prefixes_read(struct etcd_client *client, const char *own, uint64_t deadline,
			struct other_prefixes *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct etcd_range range = { "", "", .limit = 1, .serializable = true, deadline };
	int more = 1;

	/* ours, compact_rev_key, and one to learn that there are more */
	for (size_t asked = 0; more > 0 && asked < OTHER_PREFIXES_MAX + 3; asked++) {
		scoped(etcd_records) struct etcd_records first = { .list = NULL };
		more = etcd_records_page(client, &range, arena, &first, err);
		if (!first.count)
			break;
		const char *key = first.list[0].key;
		const int len = (int)other_prefixes_add(out, own, key, strlen(key));
		/* no key below a prefix goes on with \xff, which is not UTF-8 */
		range.after =
			arena_printf(arena, "%.*s%s", len, key, key[len - 1] == '/' ? "\xff" : "");
	}
	return more < 0 ? -1 : 0;
}
