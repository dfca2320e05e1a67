/* The format is documented in docs/metadata.schema.json. */
#include "snapshot/metadata.h"

#include "base/json.h"
#include "base/tree.h"
#include "snapshot/metadata_signature.h"

#include <assert.h>
#include <stdlib.h>

enum { TEXT_MAX = 2048 };

/* Maps a JSON key to a struct member. The same tables drive writing and reading. */
struct field {
	const char *key;
	enum { TEXT, HEX_8, HEX_16, HEX_64, NUMBER, ID, TIME, BOOL } kind;
	/* An unknown value is an error (REQUIRED), written as null or 0 (NULLABLE), or omitted. */
	enum { REQUIRED, NULLABLE, OPTIONAL } when;
	size_t at;
};

#define AT(member) offsetof(struct metadata, member)

static const struct field snapshot_fields[] = {
	{ "takenAt", TIME, REQUIRED, AT(taken_at) },
	{ "member", TEXT, REQUIRED, AT(member) },
	{ "revision", NUMBER, REQUIRED, AT(revision) },
	{ "size", NUMBER, REQUIRED, AT(size) },
	{ "dbSize", NUMBER, REQUIRED, AT(db_size) },
	{ "sha256", HEX_64, REQUIRED, AT(sha256) },
	{ "dbSizeInUse", NUMBER, OPTIONAL, AT(db_in_use) },
	{ "term", NUMBER, OPTIONAL, AT(term) },
	{ "raftApplied", NUMBER, OPTIONAL, AT(raft_applied) },
	{ "compactRevision", NUMBER, OPTIONAL, AT(compact_revision) },
	{ "hashKV", HEX_8, OPTIONAL, AT(hashkv) },
	{ "tookMs", NUMBER, OPTIONAL, AT(took_ms) },
	{ "storageVersion", TEXT, OPTIONAL, AT(storage_version) },
	{ "set", HEX_16, OPTIONAL, AT(set) },
	{ "recipientsSHA256", HEX_64, OPTIONAL, AT(recipients) },
	{ "degraded", TEXT, OPTIONAL, AT(degraded) },
	{ "unlistedMembers", TEXT, OPTIONAL, AT(unlisted_members) },
	{ "missingResources", TEXT, OPTIONAL, AT(missing_resources) },
	{ "encryptionKeys", TEXT, OPTIONAL, AT(needed_keys) },
	{ 0 },
};

static const struct field stored_fields[] = {
	{ "name", TEXT, REQUIRED, offsetof(struct metadata_stored, name) },
	{ "size", NUMBER, REQUIRED, offsetof(struct metadata_stored, size) },
	{ "sha256", HEX_64, REQUIRED, offsetof(struct metadata_stored, sha256) },
	{ "compression", TEXT, REQUIRED, offsetof(struct metadata_stored, compression) },
	{ "encryption", TEXT, REQUIRED, offsetof(struct metadata_stored, encryption) },
	{ 0 },
};

static const struct field files_fields[] = {
	{ "lackingKeys", TEXT, OPTIONAL, AT(lacking_keys) },
	{ "encryptionKeys", TEXT, OPTIONAL, AT(saved_keys) },
	{ 0 },
};

static const struct field previous_fields[] = {
	{ "name", TEXT, REQUIRED, AT(previous) },
	{ "sha256", HEX_64, REQUIRED, AT(previous_sha256) },
	{ 0 },
};

static const struct field cluster_fields[] = {
	{ "name", TEXT, REQUIRED, AT(cluster.name) },
	{ "id", ID, REQUIRED, AT(cluster.id) },
	{ "uid", TEXT, OPTIONAL, AT(cluster_uid) },
	{ "caFingerprint", HEX_64, NULLABLE, AT(cluster.ca_fingerprint) },
	{ "kubernetesVersion", TEXT, NULLABLE, AT(cluster.kubernetes_version) },
	{ "etcdVersion", TEXT, NULLABLE, AT(etcd_version) },
	{ 0 },
};

static const struct field fingerprint_fields[] = {
	{ "clusterCA", HEX_64, OPTIONAL, AT(fingerprints[METADATA_CLUSTER_CA]) },
	{ "frontProxyCA", HEX_64, OPTIONAL, AT(fingerprints[METADATA_FRONT_PROXY_CA]) },
	{ "serviceAccountKey", HEX_64, OPTIONAL, AT(fingerprints[METADATA_TOKEN_KEY]) },
	/* TEXT rather than HEX_64, because the value may be "none". */
	{ "encryptionConfig", TEXT, OPTIONAL, AT(fingerprints[METADATA_ENCRYPTION]) },
	{ 0 },
};

static const struct field member_fields[] = {
	{ "name", TEXT, REQUIRED, offsetof(struct member, name) },
	{ "id", ID, OPTIONAL, offsetof(struct member, id) },
	{ "learner", BOOL, OPTIONAL, offsetof(struct member, learner) },
	{ "node", TEXT, OPTIONAL, offsetof(struct member, node) },
	{ "address", TEXT, OPTIONAL, offsetof(struct member, address) },
	{ "clientURL", TEXT, NULLABLE, offsetof(struct member, client_url) },
	{ 0 },
};

/* Present only for members whose node was read. */
static const struct field node_fields[] = {
	{ "dataDir", TEXT, NULLABLE, offsetof(struct member, data_dir) },
	{ "walDir", TEXT, NULLABLE, offsetof(struct member, wal_dir) },
	{ "dataMount", TEXT, OPTIONAL, offsetof(struct member, data_mount) },
	{ "walMount", TEXT, OPTIONAL, offsetof(struct member, wal_mount) },
	{ "caFile", TEXT, NULLABLE, offsetof(struct member, ca_file) },
	{ "certFile", TEXT, NULLABLE, offsetof(struct member, cert_file) },
	{ "keyFile", TEXT, NULLABLE, offsetof(struct member, key_file) },
	{ "image", TEXT, NULLABLE, offsetof(struct member, image) },
	{ "version", TEXT, NULLABLE, offsetof(struct member, version) },
	{ "unit", TEXT, OPTIONAL, offsetof(struct member, unit) },
	{ "imageID", TEXT, OPTIONAL, offsetof(struct member, image_id) },
	{ "hostKey", TEXT, OPTIONAL, offsetof(struct member, host_key) },
	{ "quota", NUMBER, NULLABLE, offsetof(struct member, quota) },
	{ 0 },
};

static const struct field host_fields[] = {
	{ "node", TEXT, REQUIRED, offsetof(struct host_ref, name) },
	{ "address", TEXT, REQUIRED, offsetof(struct host_ref, address) },
	{ 0 },
};

static bool is_known(const struct field *field, const void *from)
{
	const void *value = (const char *)from + field->at;

	if (field->kind == NUMBER || field->kind == ID || field->kind == TIME)
		return *(const uint64_t *)value != 0;
	return field->kind == BOOL ? *(const bool *)value : *(const char *const *)value != NULL;
}

static void write_fields(struct arena *arena, const struct field *field, const void *from,
			 struct tree *map)
{
	for (; field->key; field++) {
		const void *value = (const char *)from + field->at;
		if (field->when == OPTIONAL && !is_known(field, from))
			continue;
		switch (field->kind) {
		case TEXT:
		case HEX_8:
		case HEX_16:
		case HEX_64:
			tree_set_string(arena, map, field->key, *(const char *const *)value);
			break;
		case NUMBER:
			tree_set_number(arena, map, field->key, *(const uint64_t *)value);
			break;
		case ID:
			tree_set_string(
				arena, map, field->key,
				arena_printf(arena, "%016llx", *(const unsigned long long *)value));
			break;
		case TIME:
			tree_set_string(arena, map, field->key,
					TIME_TEXT(*(const uint64_t *)value));
			break;
		case BOOL:
			tree_set_bool(arena, map, field->key, *(const bool *)value);
			break;
		}
	}
}

static struct tree *write_map(struct arena *arena, const struct field *fields, const void *from)
{
	struct tree *map = tree_map(arena);

	write_fields(arena, fields, from, map);
	return map;
}

static struct tree *write_member(struct arena *arena, const struct member *m)
{
	struct tree *map = write_map(arena, member_fields, m), *urls = tree_list(arena);

	for (const char *at = m->peer_url ? m->peer_url : ""; *at;) {
		size_t len = strcspn(at, ",");
		tree_add(urls, tree_new_string(arena, arena_strndup(arena, at, len)));
		at += len + (at[len] == ',');
	}
	tree_set(arena, map, "peerURLs", urls);
	if (m->data_dir)
		write_fields(arena, node_fields, m, map);
	return map;
}

bool metadata_has_other_recipients(const struct metadata *r, const char *hash)
{
	return r->recipients && !text_same(r->recipients, hash);
}

int metadata_write(const struct metadata *r, struct buf *out, struct err *err)
{
	return metadata_write_signed(r, NULL, out, err);
}

int metadata_write_signed(const struct metadata *r, const struct certificate *by, struct buf *out,
			  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *top = tree_map(arena), *members = tree_list(arena), *tags = tree_list(arena);
	struct tree *snapshot = write_map(arena, snapshot_fields, r), *others = tree_list(arena);
	struct tree *cluster = write_map(arena, cluster_fields, r);
	struct tree *fingerprints = write_map(arena, fingerprint_fields, r);

	for (size_t i = 0; i < r->tag_count; i++)
		tree_add(tags, tree_new_string(arena, r->tags[i]));
	if (r->tag_count)
		tree_set(arena, snapshot, "tags", tags);
	if (fingerprints->first)
		tree_set(arena, cluster, "fingerprints", fingerprints);
	for (size_t i = 0; i < r->cluster.count; i++)
		tree_add(members, write_member(arena, &r->cluster.members[i]));
	tree_set(arena, cluster, "members", members);
	for (size_t i = 0; i < r->cluster.other_count; i++)
		tree_add(others, write_map(arena, host_fields, &r->cluster.others[i]));
	if (others->first)
		tree_set(arena, cluster, "apiServerHosts", others);

	tree_set_kind(arena, top, "SnapshotMetadata");
	tree_set(arena, top, "snapshot", snapshot);
	if (r->stored.name)
		tree_set(arena, top, "stored", write_map(arena, stored_fields, &r->stored));
	if (r->control_plane_files.name) {
		struct tree *files = write_map(arena, stored_fields, &r->control_plane_files);
		write_fields(arena, files_fields, r, files);
		tree_set(arena, top, "controlPlane", files);
	}
	if (r->previous)
		tree_set(arena, top, "previous", write_map(arena, previous_fields, r));
	tree_set(arena, top, "cluster", cluster);
	if (by && metadata_signature_add(arena, top, by, err))
		return -1;
	return json_write(top, false, out, err);
}

static bool is_hex(const char *text, size_t len)
{
	return strlen(text) == len && strspn(text, "0123456789abcdef") == len;
}

static int check_text(const char *key, const struct tree *value, struct err *err)
{
	if (value->kind != TREE_STRING || value->len > TEXT_MAX ||
	    strlen(value->text) != value->len)
		return err_set(err, ERR_CONFIG, "metadata: %s is not a string of at most %d bytes",
			       key, TEXT_MAX);
	if (!text_is_printable(value->text))
		return err_set(err, ERR_CONFIG, "metadata: %s has a control character", key);
	return 0;
}

static int read_value(struct arena *arena, const struct field *field, const struct tree *value,
		      void *to, struct err *err)
{
	static const size_t all_digits[] = {
		[HEX_8] = 8, [HEX_16] = 16, [HEX_64] = 64, [ID] = 16, [BOOL] = 0
	};
	const size_t digits = all_digits[field->kind];

	if (field->kind == NUMBER)
		return value->kind == TREE_NUMBER && !parse_uint(value->text, INT64_MAX, to)
			       ? 0
			       : err_set(err, ERR_CONFIG,
					 "metadata: %s is not a number from 0 to 2^63", field->key);
	if (field->kind == BOOL) {
		*(bool *)to = text_same(value->text, "true");
		return value->kind == TREE_BOOL
			       ? 0
			       : err_set(err, ERR_CONFIG, "metadata: %s is neither true nor false",
					 field->key);
	}
	if (check_text(field->key, value, err))
		return -1;
	if (digits && !is_hex(value->text, digits))
		return err_set(err, ERR_CONFIG, "metadata: %s is not %zu hex digits", field->key,
			       digits);
	if (field->kind == TIME)
		return parse_time(value->text, to)
			       ? err_set(err, ERR_CONFIG, "metadata: %s is not a time in UTC",
					 field->key)
			       : 0;
	if (field->kind == ID)
		*(uint64_t *)to = strtoull(value->text, NULL, 16);
	else
		*(const char **)to = arena_strdup(arena, value->text);
	return 0;
}

/* Missing fields leave `to` unchanged. */
static int read_fields(struct arena *arena, const struct field *field, const struct tree *map,
		       void *to, struct err *err)
{
	for (; field->key; field++) {
		const struct tree *value = tree_get(map, field->key);
		const bool missing = !value || (value->kind == TREE_NULL && field->kind != NUMBER);
		if (missing && field->when == REQUIRED)
			return err_set(err, ERR_CONFIG, "metadata: %s is missing", field->key);
		if (!missing && read_value(arena, field, value, (char *)to + field->at, err))
			return -1;
	}
	return 0;
}

static int read_peer_urls(struct arena *arena, const struct tree *map, const char **out,
			  struct err *err)
{
	const struct tree *list = tree_get(map, "peerURLs");
	const char *joined = NULL;

	if (!list || list->kind != TREE_LIST || !list->first || tree_count(list) > 16)
		return err_set(err, ERR_CONFIG, "metadata: peerURLs is not a list of 1 to 16 URLs");
	for (const struct tree *at = list->first; at; at = at->next) {
		if (check_text("peerURLs", at, NO_ERR) || !at->len || strpbrk(at->text, ", "))
			return err_set(err, ERR_CONFIG, "metadata: a peer URL is not valid");
		joined = arena_join_list(arena, joined, ",", at->text);
	}
	*out = joined;
	return 0;
}

/* A member with any of node_fields must have a node, an address and a data directory. */
static int check_member(const struct member *m, struct err *err)
{
	const char *missing = NULL;
	bool read = false;

	if (!m->name || !*m->name || (m->address && !*m->address) || (m->node && !*m->node))
		return err_set(err, ERR_CONFIG,
			       "metadata: a member has an empty name, node or address");
	for (const struct field *field = node_fields; field->key; field++)
		read |= is_known(field, m);
	if (read)
		missing = !m->node       ? "node"
			  : !m->address  ? "address"
			  : !m->data_dir ? "dataDir"
					 : NULL;
	return missing ? err_set(err, ERR_CONFIG, "metadata: %s is missing", missing) : 0;
}

static int read_cluster(struct arena *arena, const struct tree *map, struct metadata *r,
			struct err *err)
{
	const struct tree *members = tree_get(map, "members");

	if (!members || members->kind != TREE_LIST)
		return err_set(err, ERR_CONFIG,
			       "metadata: cluster.members is missing or not a list");
	if (read_fields(arena, cluster_fields, map, r, err) ||
	    read_fields(arena, fingerprint_fields, tree_get(map, "fingerprints"), r, err))
		return -1;
	const char *encryption = r->fingerprints[METADATA_ENCRYPTION];
	if (encryption && strcmp(encryption, "none") != 0 && !is_hex(encryption, 64))
		return err_set(err, ERR_CONFIG, "metadata: encryptionConfig is not 64 hex digits");
	for (const struct tree *at = members->first; at; at = at->next) {
		struct member *m = &r->cluster.members[r->cluster.count];
		if (r->cluster.count++ == CLUSTER_MEMBERS_MAX)
			return err_set(err, ERR_CONFIG, "metadata: more than %d members",
				       CLUSTER_MEMBERS_MAX);
		if (at->kind != TREE_MAP)
			return err_set(err, ERR_CONFIG, "metadata: a member is not a map");
		if (read_fields(arena, member_fields, at, m, err) ||
		    read_fields(arena, node_fields, at, m, err) ||
		    read_peer_urls(arena, at, &m->peer_url, err) || check_member(m, err))
			return -1;
	}
	for (const struct tree *at = tree_first(map, "apiServerHosts"); at; at = at->next) {
		if (cluster_host_count(&r->cluster) == CLUSTER_MEMBERS_MAX)
			return err_set(err, ERR_CONFIG, "metadata: more than %d hosts",
				       CLUSTER_MEMBERS_MAX);
		struct host_ref *host = &r->cluster.others[r->cluster.other_count++];
		if (read_fields(arena, host_fields, at, host, err))
			return -1;
		if (!host->name || !*host->name || !host->address || !*host->address)
			return err_set(err, ERR_CONFIG,
				       "metadata: a host has an empty node or address");
	}
	return r->cluster.count ? 0 : err_set(err, ERR_CONFIG, "metadata: no members");
}

const char *metadata_tag_error(const char *text, size_t len)
{
	if (len > TEXT_MAX)
		return "is longer than 2048 bytes";
	if (memchr(text, '\0', len) || !text_is_printable(text))
		return "has a control character";
	return json_is_text(text, len) ? NULL : "is not UTF-8";
}
static_assert(TEXT_MAX == 2048, "update the limit in the message of metadata_tag_error()");

static int read_tags(struct arena *arena, const struct tree *tags, struct metadata *r,
		     struct err *err)
{
	if (tags && tags->kind != TREE_LIST && tags->kind != TREE_NULL)
		return err_set(err, ERR_CONFIG, "metadata: tags is not a list of strings");
	for (const struct tree *at = tags ? tags->first : NULL; at; at = at->next) {
		if (at->kind != TREE_STRING)
			return err_set(err, ERR_CONFIG, "metadata: tags is not a list of strings");
		if (r->tag_count == METADATA_TAGS_MAX)
			return err_set(err, ERR_CONFIG, "metadata: more than %d tags",
				       METADATA_TAGS_MAX);
		const char *problem = metadata_tag_error(at->text, at->len);
		if (problem)
			return err_set(err, ERR_CONFIG, "metadata: one of its tags %s", problem);
		r->tags[r->tag_count++] = arena_strdup(arena, at->text);
	}
	return 0;
}

/* A metadata file is untrusted, so it may only name files in its own directory. */
static int check_name(const char *key, const char *name, struct err *err)
{
	if (!name || (*name && *name != '.' && strlen(name) <= 255 && !strpbrk(name, "/\\")))
		return 0;
	return err_set(err, ERR_CONFIG, "metadata: %s.name is not a plain file name", key);
}

static int read_stored(struct arena *arena, const struct tree *top, struct metadata *r,
		       struct err *err)
{
	const struct tree *stored = tree_get(top, "stored"), *files = tree_get(top, "controlPlane"),
			  *previous = tree_get(top, "previous");

	return (stored && read_fields(arena, stored_fields, stored, &r->stored, err)) ||
	       (files && read_fields(arena, stored_fields, files, &r->control_plane_files, err)) ||
	       read_fields(arena, files_fields, files, r, err) ||
	       (previous && read_fields(arena, previous_fields, previous, r, err)) ||
	       check_name("stored", r->stored.name, err) ||
	       check_name("controlPlane", r->control_plane_files.name, err) ||
	       check_name("previous", r->previous, err);
}

int metadata_read(struct arena *arena, const char *text, size_t len, struct metadata *out,
		  struct err *err)
{
	const struct tree *top = json_parse(arena, text, len, METADATA_MAX, err);
	const struct tree *snapshot = tree_get(top, "snapshot");
	struct metadata r = { .cluster.arena = arena };

	if (!top)
		return err_in(err, "metadata");
	if (!text_same(tree_string(top, "kind"), "SnapshotMetadata") &&
	    !text_same(tree_string(top, "kind"), "SnapshotRecipe")) /* its earlier name */
		return err_set(err, ERR_CONFIG, "metadata: its kind is not SnapshotMetadata");
	if (!text_same(tree_string(top, "apiVersion"), API_VERSION))
		return err_set(err, ERR_CONFIG, "metadata: its apiVersion is not etcd-backup/v1");
	if (read_fields(arena, snapshot_fields, snapshot, &r, err) ||
	    read_tags(arena, tree_get(snapshot, "tags"), &r, err) ||
	    read_stored(arena, top, &r, err) ||
	    read_cluster(arena, tree_get(top, "cluster"), &r, err))
		return -1;
	if (r.size < r.db_size || r.size - r.db_size != 32)
		return err_set(err, ERR_CONFIG, "metadata: size is not dbSize + 32 bytes");
	r.wrong_signature = metadata_signature_check(arena, top, &r.signer) != 0;
	*out = r;
	return 0;
}
