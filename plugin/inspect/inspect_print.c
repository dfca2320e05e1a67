/* The document has everything; lines and tables show parts of it. */
#include "plugin/inspect/inspect_print.h"

#include "cluster/unlisted_members.h"

static struct tree *hex_tree(struct arena *arena, int digits, uint64_t value)
{
	return tree_new_string(arena,
			       arena_printf(arena, "%0*llx", digits, (unsigned long long)value));
}

static const char *text_or_null(const char *text)
{
	return *text ? text : NULL;
}

static struct tree *snapshot_tree(struct arena *arena, const struct snapshot *s)
{
	struct tree *map = tree_map(arena), *stored = tree_map(arena);

	tree_set_string(arena, map, "name", s->shown);
	tree_set_string(arena, map, "sha256", text_or_null(s->file.sha256));
	tree_set_number(arena, map, "size", s->file.size);
	tree_set_number(arena, map, "dbSize", s->file.db_size);
	tree_set_string(arena, stored, "sha256", text_or_null(s->stored_sha256));
	tree_set_number(arena, stored, "size", s->stored_size);
	tree_set_string(arena, stored, "compression", s->compression);
	tree_set_string(arena, stored, "encryption", s->encryption);
	tree_set(arena, map, "stored", stored);
	return map;
}

static struct tree *metadata_tree(struct arena *arena, const struct metadata *r)
{
	struct tree *map = tree_map(arena), *cluster = tree_map(arena), *tags = tree_list(arena);
	uint64_t voters = 0;

	for (size_t i = 0; i < r->cluster.count; i++)
		voters += !r->cluster.members[i].learner;
	tree_set_string(arena, map, "takenAt", TIME_TEXT(r->taken_at));
	tree_set_string(arena, map, "member", r->member);
	tree_set_string(arena, map, "etcdVersion", r->etcd_version);
	tree_set_number(arena, map, "revision", r->revision);
	tree_set_known(arena, map, "compactRevision", r->compact_revision);
	tree_set_known(arena, map, "term", r->term);
	tree_set_string(arena, map, "hashKV", r->hashkv);
	tree_set_string(arena, map, "set", r->set);
	tree_set_string(arena, map, "degraded", r->degraded);
	for (size_t i = 0; i < r->tag_count; i++)
		tree_add(tags, tree_new_string(arena, r->tags[i]));
	tree_set(arena, map, "tags", tags);
	tree_set_string(arena, map, "previous", r->previous);
	tree_set_string(arena, cluster, "name", r->cluster.name);
	tree_set(arena, cluster, "id", hex_tree(arena, 16, r->cluster.id));
	tree_set_string(arena, cluster, "uid", r->cluster_uid);
	tree_set_string(arena, cluster, "caFingerprint", r->cluster.ca_fingerprint);
	tree_set_string(arena, cluster, "kubernetesVersion", r->cluster.kubernetes_version);
	tree_set_number(arena, cluster, "voterCount", voters);
	tree_set(arena, map, "cluster", cluster);
	return map;
}

static struct tree *pages_tree(struct arena *arena, const struct etcd_db_info *f)
{
	struct tree *map = tree_map(arena), *metas = tree_list(arena);

	tree_set_number(arena, map, "size", f->page_size);
	tree_set_number(arena, map, "all", f->check.pages);
	tree_set_number(arena, map, "used", f->check.used);
	for (size_t i = 0; i < 2; i++)
		tree_add(metas, tree_new_string(arena, f->check.meta_bad[i] ? f->check.meta_bad[i]
									    : "ok"));
	tree_set(arena, map, "metas", metas);
	tree_set_bool(arena, map, "freelist", f->check.freelist);
	return map;
}

static struct tree *database_tree(struct arena *arena, const struct inspection *in)
{
	const struct etcd_db_info *f = in->info;
	struct tree *map = tree_map(arena), *alarms = tree_map(arena);

	tree_set_number(arena, map, "revision", f->revision);
	tree_set_number(arena, map, "compactRevision", f->compact_revision);
	tree_set_number(arena, map, "keys", f->keys);
	tree_set_number(arena, map, "history", f->history);
	tree_set_number(arena, map, "entries", f->entries);
	tree_set_number(arena, map, "size", f->size);
	tree_set_number(arena, map, "sizeInUse", f->size_in_use);
	tree_set(arena, map, "pages", pages_tree(arena, f));
	if (in->hashes) {
		tree_set(arena, map, "hashKV", hex_tree(arena, 8, in->hashes->hashkv.hash));
		tree_set_number(arena, map, "hashKVRevision", in->hashes->hashkv.revision);
		tree_set_number(arena, map, "hash",
				in->hashes->etcdutl); /* decimal, as in etcdutl */
	}
	tree_set_number(arena, map, "consistentIndex", f->consistent_index);
	tree_set_number(arena, map, "term", f->term);
	tree_set_string(arena, map, "storageVersion", text_or_null(f->storage_version));
	tree_set_number(arena, map, "leases", f->leases);
	tree_set_bool(arena, map, "auth", f->auth);
	if (*f->salvaged_at)
		tree_set_string(arena, map, "salvagedAt", f->salvaged_at);
	tree_set_string(arena, map, "unlistedMembers", in->unlisted);
	tree_set_number(arena, alarms, "count", f->alarms);
	tree_set_string(arena, alarms, "message", f->alarm_names);
	tree_set(arena, map, "alarms", alarms);
	return map;
}

static struct tree *members_tree(struct arena *arena, const struct etcd_db_info *f)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < f->members.count; i++) {
		const struct etcd_member *m = &f->members.list[i];
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "name", m->name);
		tree_set(arena, map, "id", hex_tree(arena, 16, m->id));
		tree_set_string(arena, map, "peerURLs", m->peer_urls);
		tree_set_string(arena, map, "clientURLs", m->client_urls);
		tree_set_bool(arena, map, "learner", m->learner);
		tree_add(list, map);
	}
	return list;
}

static struct tree *counts_tree(struct arena *arena, const struct object_count *counts,
				size_t count, bool namespaces)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < count; i++) {
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "resource", counts[i].resource);
		if (namespaces)
			tree_set_string(arena, map, "namespace", counts[i].namespace_);
		tree_set_number(arena, map, "count", counts[i].count);
		tree_set_number(arena, map, "bytes", counts[i].bytes);
		tree_add(list, map);
	}
	return list;
}

static struct tree *sum_tree(struct arena *arena, const struct object_count *sum)
{
	struct tree *map = tree_map(arena);

	tree_set_number(arena, map, "count", sum->count);
	tree_set_number(arena, map, "bytes", sum->bytes);
	return map;
}

static struct tree *objects_tree(struct arena *arena, const struct object_counts *o)
{
	struct tree *map = tree_map(arena), *largest = tree_list(arena);

	tree_set(arena, map, "all", sum_tree(arena, &o->all));
	tree_set(arena, map, "leftOut", sum_tree(arena, &o->left_out));
	tree_set(arena, map, "resources",
		 counts_tree(arena, o->resources, o->resource_count, false));
	tree_set(arena, map, "namespaces", counts_tree(arena, o->places, o->place_count, true));
	for (size_t i = 0; i < o->largest_count; i++) {
		struct tree *one = tree_map(arena);
		tree_set_string(arena, one, "key", o->largest[i].key);
		tree_set_number(arena, one, "bytes", o->largest[i].bytes);
		tree_add(largest, one);
	}
	tree_set(arena, map, "largest", largest);
	return map;
}

static struct tree *inspection_tree(struct arena *arena, const struct inspection *in)
{
	struct tree *top = tree_map(arena);

	tree_set_kind(arena, top, "SnapshotInspection");
	tree_set(arena, top, "snapshot", snapshot_tree(arena, in->snapshot));
	tree_set(arena, top, "metadata",
		 in->snapshot->has_metadata ? metadata_tree(arena, &in->snapshot->metadata)
					    : tree_new_string(arena, NULL));
	tree_set(arena, top, "database", database_tree(arena, in));
	tree_set(arena, top, "members", members_tree(arena, in->info));
	tree_set_number(arena, top, "memberCount", in->info->members_all);
	tree_set(arena, top, "objects", objects_tree(arena, in->objects));
	return top;
}

static void print_metadata(struct arena *arena, const struct metadata *r)
{
	static const struct column lines[] = {
		{ "cluster", .key = "clusterText" },
		{ "taken at", .key = "takenAt" },
		{ "taken from", .key = "member" },
		{ "degraded", .key = "degraded", .none = "no" },
		{ "set", .key = "set", .none = "none" },
		{ "term", .key = "term", .none = "unknown" },
		{ "Kubernetes", .key = "kubernetes", .none = "unknown" },
		{ "etcd", .key = "etcdVersion", .none = "unknown" },
		{ "tags", .key = "tags", .none = "none" },
		{ 0 },
	};
	struct tree *map = metadata_tree(arena, r);

	tree_set_string(arena, map, "clusterText",
			arena_printf(arena, "%s (%016llx)", r->cluster.name,
				     (unsigned long long)r->cluster.id));
	tree_set_string(arena, map, "kubernetes", r->cluster.kubernetes_version);
	print_map(map, lines);
}

static void print_database(struct arena *arena, const struct inspection *in)
{
	static const struct column lines[] = {
		{ "revision", .key = "revision" },
		{ "compact revision", .key = "compactRevision" },
		{ "keys", .key = "keys" },
		{ "keys in history", .key = "history" },
		{ "size", .key = "size", .size = true },
		{ "size in use", .key = "sizeInUse", .size = true },
		{ "HashKV", .key = "hashKV" },
		{ "hash of etcdutl", .key = "hashText" },
		{ "storage version", .key = "storageVersion", .none = "before 3.6" },
		{ "leases", .key = "leases" },
		{ "auth", .key = "authText" },
		{ "SALVAGED", .key = "salvagedAt" },
		{ "alarms", .key = "alarmText", .none = "none" },
		{ 0 },
	};
	const struct etcd_db_info *f = in->info;
	struct tree *map = database_tree(arena, in);

	if (in->hashes) /* as etcdutl prints it in its own table */
		tree_set_string(arena, map, "hashText",
				arena_printf(arena, "%x", (unsigned)in->hashes->etcdutl));
	tree_set_string(arena, map, "authText", f->auth ? "on" : "off");
	tree_set_string(arena, map, "alarmText", f->alarms ? f->alarm_names : NULL);
	print_map(map, lines);
	for (size_t i = 0; i < 2; i++)
		if (f->check.meta_bad[i])
			print_field("damaged", "meta page %zu: %s; the other one is used", i,
				    f->check.meta_bad[i]);
}

static void print_objects(struct arena *arena, const struct object_counts *objects,
			  const struct print_settings *print)
{
	static const struct column counts[] = { { "RESOURCE", .key = "resource" },
						{ "NAMESPACE", .key = "namespace", .wide = true },
						{ "COUNT", .key = "count" },
						{ "BYTES", .key = "bytes" },
						{ 0 } };
	static const struct column largest[] = { { "LARGEST", .key = "key" },
						 { "BYTES", .key = "bytes" },
						 { 0 } };
	const struct tree *map = objects_tree(arena, objects);

	print_line("%s", "");
	print_list(tree_get(map, print->output == OUTPUT_WIDE ? "namespaces" : "resources"), counts,
		   print);
	if (objects->left_out.count)
		print_line("%llu objects (%llu bytes) are not listed: too many distinct names",
			   (unsigned long long)objects->left_out.count,
			   (unsigned long long)objects->left_out.bytes);
	if (!objects->largest_count)
		return;
	print_line("%s", "");
	print_list(tree_get(map, "largest"), largest, print);
}

static void print_members(struct arena *arena, const struct etcd_db_info *info,
			  const struct print_settings *print)
{
	static const struct column columns[] = {
		{ "MEMBER", .key = "name" },        { "ID", .key = "id" },
		{ "PEER-URLS", .key = "peerURLs" }, { "CLIENT-URLS", .key = "clientURLs" },
		{ "LEARNER", .key = "learner" },    { 0 }
	};

	print_line("%s", "");
	print_list(members_tree(arena, info), columns, print);
	if (info->members_all > info->members.count)
		print_line("%zu more members are not shown",
			   info->members_all - info->members.count);
}

int inspect_print(const struct inspection *in, const struct print_settings *print, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct snapshot *s = in->snapshot;

	if (output_is_document(print->output))
		return print_tree(inspection_tree(arena, in), print->output, err);
	if (print->output == OUTPUT_NAME) {
		print_line("%s", s->shown);
		return print_flush(err);
	}
	print_field("snapshot", "%s", s->shown);
	print_field("stored as", "compression %s, encryption %s, %llu bytes", s->compression,
		    s->encryption, (unsigned long long)s->stored_size);
	print_field("sha256", "%s",
		    s->file.sha256[0] ? s->file.sha256 : "not computed (use --hashes or verify)");
	if (s->has_metadata)
		print_metadata(arena, &s->metadata);
	else
		print_field("metadata", "none");
	print_database(arena, in);
	print_members(arena, in->info, print);
	if (in->unlisted)
		print_field("advice", "%s", unlisted_advice(arena, in->unlisted));
	print_objects(arena, in->objects, print);
	return print_flush(err);
}

int verify_print(const struct verification *v, const struct print_settings *print, struct err *err)
{
	if (output_is_document(print->output))
		return print_tree(verify_document(v->arena, v), print->output, err);
	if (print->output == OUTPUT_NAME) {
		print_line("%s", v->shown);
		return print_flush(err);
	}
	for (size_t i = 0; i < v->count; i++)
		print_field(v->checks[i].name, "%s%s",
			    v->checks[i].ok ? "" : "DAMAGED: ", v->checks[i].message);
	print_line("%s is %s", v->shown, verify_is_intact(v) ? "intact" : "DAMAGED");
	return print_flush(err);
}
