/* salvage_write: keeps the controllers from finishing what the damage has begun, and writes. */
#include "salvage/salvage.h"

#include "db/bolt_write.h"
#include "etcd/proto.h"
#include "kube/stored_object.h"

#include <stdlib.h>

#define OWNERS "metadata.ownerReferences"
#define POLICY "spec.persistentVolumeReclaimPolicy"

struct protection {
	struct salvage *s;
	struct key_table present;  /* the uids of the objects that can be read */
	struct key_table reported; /* the lines of s->missing */
};

static void note_missing(struct protection *p, const char *line)
{
	if (!(*(uint64_t *)key_table_add(&p->reported, bolt_text(line)))++)
		tree_addf(p->s->arena, p->s->missing, "%s", line);
}

static void expect(struct protection *p, const char *resource, struct bolt_slice space,
		   struct bolt_slice name)
{
	if (!name.len)
		return;
	scoped(mem) char *path =
		mem_printf("%s/%s/%.*s%s%.*s", p->s->prefix, resource, (int)space.len,
			   space.len ? (const char *)space.data : "", space.len ? "/" : "",
			   (int)name.len, (const char *)name.data);
	const struct salvaged_key *key = key_table_find(&p->s->keys, bolt_text(path));
	if (!key || !key->verdict)
		note_missing(p, path);
}

static void change(struct salvage *s, struct salvaged_key *key, struct bolt_slice value,
		   const char *how)
{
	key->value = value;
	key->stored.len = 0;
	tree_addf(s->arena, s->protected, "%s %s", bolt_strdup(s->arena, key->name), how);
}

/* The garbage collector deletes an object when all of its owners are gone. */
static void check_owners(struct protection *p, struct salvaged_key *key, struct bolt_slice space)
{
	struct arena *arena = p->s->arena;
	size_t owners = 0, lost = 0;

	for (struct stored_field in = stored_field_at(key->value, "metadata"), field;
	     stored_field_next(&in, &field);) {
		if (!bolt_is(field.name, "ownerReferences"))
			continue;
		const struct bolt_slice name = stored_field_get(field, "name").bytes;
		owners++;
		if (key_table_find(&p->present, stored_field_get(field, "uid").bytes))
			continue;
		lost++;
		note_missing(p,
			     arena_printf(arena, "%s %s, which owns objects%s%s",
					  bolt_strdup(arena, stored_field_get(field, "kind").bytes),
					  bolt_strdup(arena, name), space.len ? " in " : "",
					  bolt_strdup(arena, space)));
	}
	if (owners && lost == owners)
		change(p->s, key,
		       stored_object_with(arena, key->value, OWNERS,
					  (struct bolt_slice){ NULL, 0 }),
		       "no longer names its owner");
}

static void protect_key(struct protection *p, struct salvaged_key *key)
{
	static const struct bolt_slice none;
	struct salvage *s = p->s;
	struct object_name name;

	object_name_of(s->prefix, key->name, &name);
	expect(p, "namespaces", none, name.namespace_);
	if (stored_object_is_encrypted(key->value.data, key->value.len)) {
		s->encrypted++;
		s->has_hidden_volume |= bolt_is(name.resource, "persistentvolumes");
		return;
	}
	/* That deletion may be over, and a new namespace or owner of the same name be lost. */
	if (key->verdict != SALVAGE_CERTAIN &&
	    stored_field_at(key->value, "metadata.deletionTimestamp").bytes.len &&
	    !bolt_is(name.resource, "pods")) {
		struct bolt_slice value = key->value;
		value.data = (const uint8_t *)stored_object_undeleted(
			s->arena, (const char *)value.data, &value.len);
		change(s, key, value, "is no longer being deleted");
	}
	check_owners(p, key, name.namespace_);
	if (bolt_is(name.resource, "pods"))
		expect(p, "minions", none, stored_field_at(key->value, "spec.nodeName").bytes);
	if (bolt_is(name.resource, "persistentvolumeclaims"))
		expect(p, "persistentvolumes", none,
		       stored_field_at(key->value, "spec.volumeName").bytes);
	if (!bolt_is(name.resource, "persistentvolumes"))
		return;
	expect(p, "persistentvolumeclaims",
	       stored_field_at(key->value, "spec.claimRef.namespace").bytes,
	       stored_field_at(key->value, "spec.claimRef.name").bytes);
	if (!bolt_is(stored_field_at(key->value, POLICY).bytes, "Retain"))
		change(s, key,
		       stored_object_with(s->arena, key->value, POLICY, bolt_text("Retain")),
		       "gets the reclaim policy Retain");
}

void salvage_protect(struct salvage *s)
{
	struct protection p = { s, { .value_size = 0 }, { .value_size = sizeof(uint64_t) } };
	struct salvaged_key *key;

	for (size_t i = 0; !s->is_complete && (key = salvage_next(s, &i));)
		if (key->verdict)
			key_table_add(&p.present,
				      stored_field_at(key->value, "metadata.uid").bytes);
	for (size_t i = 0; !s->is_complete && (key = salvage_next(s, &i));)
		if (key->verdict)
			protect_key(&p, key);
	key_table_release(&p.present);
	key_table_release(&p.reported);
}

/* Gives the key a new record, at the next revision. */
static void renew(struct salvage *s, struct salvaged_key *key)
{
	scoped(buf) struct buf record = BUF_SECRET(key->name.len + key->value.len + 64);
	uint8_t *stored = arena_alloc(s->arena, BOLT_REVISION + record.max);

	bolt_set_u64(stored, __builtin_bswap64(++s->revision));
	stored[8] = '_';
	proto_add_bytes(&record, 1, key->name.data, key->name.len);
	proto_add_varint(&record, 2, s->revision);
	proto_add_varint(&record, 3, s->revision);
	proto_add_varint(&record, 4, 1);
	proto_add_bytes(&record, 5, key->value.data, key->value.len);
	key->stored_key = (struct bolt_slice){ stored, BOLT_REVISION };
	key->stored = (struct bolt_slice){ memcpy(stored + BOLT_REVISION, record.data, record.len),
					   record.len };
}

static int compare_positions(const void *left, const void *right)
{
	const struct salvaged_key *const *a = left, *const *b = right;

	return ((*a)->position > (*b)->position) - ((*a)->position < (*b)->position);
}

/* The last key is always renewed, because it carries the revision.  *last: its key in the file. */
static int write_keys(struct salvage *s, struct bolt_write *write, struct bolt_slice *last,
		      struct err *err)
{
	struct salvaged_key **all = arena_alloc(s->arena, (s->keys.count + 1) * sizeof(void *));
	size_t count = 0;

	for (size_t i = 0; (all[count] = salvage_next(s, &i));)
		count += all[count]->verdict != SALVAGE_ABSENT;
	qsort(all, count, sizeof(void *), compare_positions);
	for (int renews = 0; renews < 2; renews++)
		for (size_t i = 0; i < count; i++) {
			if (renews != (!all[i]->stored.len || i + 1 == count ||
				       all[i]->position == all[i + 1]->position))
				continue;
			if (renews)
				renew(s, all[i]);
			*last = all[i]->stored_key;
			if (bolt_write_entry(write, *last, all[i]->stored, err))
				return -1;
		}
	return 0;
}

struct copy {
	struct bolt_write *write;
	const char *from, *to; /* only the keys between these are copied; NULL: all */
};

static int copy_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	const struct copy *c = arg;

	if (!entry->level || (c->from && (bolt_compare(entry->key, bolt_text(c->from)) <= 0 ||
					  bolt_compare(entry->key, bolt_text(c->to)) >= 0)))
		return 0;
	return bolt_write_entry(c->write, entry->key, entry->value, err);
}

static int copy_bucket(const struct salvage *s, const char *name, struct copy copy, struct err *err)
{
	return s->settings ? bolt_walk(s->settings, name,
				       &(struct bolt_visitor){ &copy, .entry = copy_entry }, err)
			   : 0;
}

/* There is no history, so all counts as compacted.  No alarm and no lease is carried over. */
int salvage_write(struct salvage *s, int fd, struct err *err)
{
	static const char *const buckets[] = { "alarm",     "auth",    "authRoles",
					       "authUsers", "cluster", "key",
					       "lease",     "members", "members_removed" };
	scoped(bolt_write) struct bolt_write *write = bolt_write_new(fd, 4096);
	const char *now = TIME_TEXT(now_unix());
	struct bolt_slice last = { NULL, 0 };

	for (const char *const *name = buckets; name < buckets + LENGTH(buckets); name++)
		if (bolt_write_bucket(write, bolt_text(*name), err) ||
		    (text_same(*name, "key")
			     ? write_keys(s, write, &last, err)
			     : !text_among(*name, " alarm lease ") &&
				       copy_bucket(s, *name, (struct copy){ .write = write }, err)))
			return -1;
	if (!last.len)
		return err_set(err, ERR_CORRUPT, "not one key could be read");
	if (bolt_write_bucket(write, bolt_text("meta"), err) ||
	    copy_bucket(s, "meta", (struct copy){ write, "", "finishedCompactRev" }, err) ||
	    bolt_write_entry(write, bolt_text("finishedCompactRev"), last, err) ||
	    (!s->is_complete &&
	     bolt_write_entry(write, bolt_text(ETCD_DB_SALVAGED), bolt_text(now), err)) ||
	    bolt_write_entry(write, bolt_text("scheduledCompactRev"), last, err) ||
	    copy_bucket(s, "meta", (struct copy){ write, "scheduledCompactRev", "~" }, err))
		return -1;
	return bolt_write_end(write, &(uint64_t){ 0 }, err);
}
