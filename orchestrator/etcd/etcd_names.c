/* KV/Range; field numbers are those of rpc.proto. */
#include "etcd/etcd_names.h"

#include "etcd/grpc.h"
#include "etcd/proto.h"

#include <string.h>

enum { PAGE = 1000, PREFIX_MAX = 256, ANSWER_MAX = 1024 * 1024, KEY_MAX = 1024 };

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

struct page {
	size_t limit;    /* of keys */
	struct buf last; /* its last key */
	size_t count;
	bool more;
};

static bool read_key(const struct proto_field *kv, size_t prefix, struct arena *arena,
		     struct name_set *out, struct page *page)
{
	struct proto p = proto_of(kv->data, kv->len);
	struct proto_field f;

	while (proto_next(&p, &f)) {
		if (f.number != 1 || f.type != 2)
			continue;
		if (f.len < prefix)
			return false;
		if (out)
			name_set_add(out, arena, (const char *)f.data + prefix, f.len - prefix);
		page->last.len = 0;
		if (buf_add(&page->last, f.data, f.len))
			return false;
		page->count++;
	}
	return !p.bad;
}

static int read_page(struct etcd_client *client, const struct buf *from, const struct buf *end,
		     size_t prefix, uint64_t deadline, struct arena *arena, struct name_set *out,
		     struct page *page, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(4096);
	scoped(buf) struct buf answer = BUF_INIT(ANSWER_MAX);
	struct proto_field f;
	bool bad = false;

	proto_add_bytes(&message, 1, from->data, from->len);
	proto_add_bytes(&message, 2, end->data, end->len);
	proto_add_varint(&message, 3, page->limit);
	proto_add_varint(&message, 7, 1); /* serializable */
	proto_add_varint(&message, 8, 1); /* keys_only */
	if (grpc_unary(client, "/etcdserverpb.KV/Range", &message, false, deadline, &answer, err))
		return -1;
	struct proto p = proto_of(buf_str(&answer), answer.len);
	page->more = false;
	page->count = 0;
	while (proto_next(&p, &f)) {
		if (f.number == 2 && f.type == 2)
			bad |= !read_key(&f, prefix, arena, out, page);
		else if (f.number == 3)
			page->more = f.value != 0;
	}
	return bad || p.bad ? err_set(err, ERR_ETCD, "Range: malformed response") : 0;
}

int etcd_names_read(struct etcd_client *client, const char *prefix, uint64_t deadline,
		    struct arena *arena, struct name_set *out, struct err *err)
{
	scoped(buf) struct buf from = BUF_INIT(KEY_MAX + 1), end = BUF_INIT(PREFIX_MAX);
	struct page page = { .limit = PAGE, .last = BUF_INIT(KEY_MAX), .more = true };
	size_t len = strlen(prefix);
	int failed = 0;

	if (buf_add(&from, prefix, len) || buf_add(&end, prefix, len))
		return err_set(err, ERR_BUG, "the key prefix is too long (%zu bytes)", len);
	end.data[len - 1]++; /* the first key past the prefix: "/registry/minions0" */
	for (size_t seen = 0; page.more && !failed && seen < NAME_SET_MAX; seen += page.count) {
		failed = read_page(client, &from, &end, len, deadline, arena, out, &page, err);
		if (failed || !page.count)
			break;
		from.len = 0; /* from the key after the last one */
		buf_add(&from, page.last.data, page.last.len);
		buf_add(&from, "\0", 1);
	}
	out->incomplete |= page.more && !failed;
	buf_release(&page.last);
	return failed;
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
	scoped(buf) struct buf from = BUF_INIT(KEY_MAX + 1), end = BUF_INIT(1);
	struct page page = { .limit = 1, .last = BUF_INIT(KEY_MAX) };
	int failed = 0;

	buf_add(&from, "\0", 1);
	buf_add(&end, "\0", 1); /* to etcd: no end */
	/* ours, compact_rev_key, and one to learn that there are more */
	for (size_t asked = 0; asked < OTHER_PREFIXES_MAX + 3; asked++) {
		failed = read_page(client, &from, &end, 0, deadline, NULL, NULL, &page, err);
		if (failed || !page.count || !page.last.len)
			break;
		from.len = 0;
		buf_add(&from, page.last.data,
			other_prefixes_add(out, own, page.last.data, page.last.len));
		if (from.data[from.len - 1] == '/')
			from.data[from.len - 1]++; /* past all keys below it */
		else
			buf_add(&from, "\0", 1);
	}
	buf_release(&page.last);
	return failed;
}
