/* The snapshot stream is in etcd_snapshot.c.  Field numbers are those of rpc.proto. */
#include "etcd/etcd_api.h"

#include "etcd/grpc.h"
#include "etcd/proto.h"

#include <stdio.h>
#include <stdlib.h>

enum { PEM_MAX = 64 * 1024 };

/* "https://10.0.0.1:2379" or "https://[::1]:2379" */
static int set_client_url(struct etcd_client *client, const char *url, struct err *err)
{
	const bool known =
		url && (strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0);
	scoped(mem) char *host = url_host(known ? url : "");

	client->port = known ? url_port(url) : 0;
	if (!client->port || !*host || strlen(host) >= sizeof(client->host) ||
	    strlen(url) >= sizeof(client->url))
		return err_set(err, ERR_CONFIG, "the member has an invalid client URL: \"%s\"",
			       url ? url : "");
	snprintf(client->host, sizeof(client->host), "%s", host);
	snprintf(client->url, sizeof(client->url), "%.*s", 8 + (int)strcspn(url + 8, "/"), url);
	return 0;
}

static int read_pems(struct etcd_client *client, const struct member *member, uint64_t deadline,
		     struct err *err)
{
	static const char *const flags[] = { "--trusted-ca-file", "--cert-file", "--key-file" };
	const struct node_text files[] = { { member->ca_file, &client->pems.ca },
					   { member->cert_file, &client->pems.cert },
					   { member->key_file, &client->pems.key } };

	for (size_t i = 0; i < 3; i++)
		if (!files[i].path)
			return err_set(err, ERR_CONFIG, "etcd has no %s", flags[i]);
	if (node_read_texts(client->node, files, 3, deadline, err))
		return -1;
	if (certificate_fingerprints(buf_str(&client->pems.ca), client->pems.ca.len,
				     client->fingerprints))
		return err_set(err, ERR_CONFIG, "%s contains no certificate", member->ca_file);
	return 0;
}

struct etcd_client *etcd_client_new(struct node *node, const struct member *member,
				    uint64_t deadline, struct err *err)
{
	struct etcd_client *client = mem_zalloc(sizeof(*client));

	client->node = node;
	client->pems.ca = (struct buf)BUF_INIT(PEM_MAX);
	client->pems.cert = (struct buf)BUF_INIT(PEM_MAX);
	client->pems.key = (struct buf)BUF_SECRET(PEM_MAX);
	if (!set_client_url(client, member->client_url ? member->client_url : member->listen_client,
			    err) &&
	    (strncmp(client->url, "https://", 8) != 0 || !read_pems(client, member, deadline, err)))
		return client;
	etcd_client_free(client);
	return NULL;
}

void etcd_client_free(struct etcd_client *client)
{
	if (!client)
		return;
	certificate_release(&client->pems);
	free(client);
}

void etcd_client_scoped(struct etcd_client **client)
{
	etcd_client_free(*client);
}

const char *etcd_client_ca_fingerprint(const struct etcd_client *client)
{
	return client->fingerprints;
}

const struct certificate *etcd_client_certificate(const struct etcd_client *client)
{
	return client->pems.ca.len ? &client->pems : NULL;
}

/* The fields of a response by number, and those of its header, which is field 1 of all. */
enum { CLUSTER_ID = 1, MEMBER_ID, REVISION, TERM, HEADER_FIELDS, RESPONSE_FIELDS = 13 };
struct response {
	struct proto_field header[HEADER_FIELDS], field[RESPONSE_FIELDS];
};

static int read_response(const void *data, size_t len, const char *call, struct response *out,
			 struct err *err)
{
	const bool parsed = proto_read(data, len, out->field, RESPONSE_FIELDS);

	proto_read(out->field[1].data, out->field[1].len, out->header, HEADER_FIELDS);
	return parsed ? 0 : grpc_malformed(call, err);
}

/* "memberID:10276657743932975437 alarm:NOSPACE "; etcd omits the member 0. */
unsigned etcd_error_flag(const char *text, uint64_t own_id)
{
	const char *member = strstr(text, "memberID:"), *at = strstr(text, "alarm:");

	if (strstr(text, "no leader"))
		return ETCD_NO_LEADER;
	if (at && strncmp(at, "alarm:NOSPACE", 13) == 0)
		return ETCD_NO_SPACE;
	if (!at || strncmp(at, "alarm:CORRUPT", 13) != 0)
		return ETCD_OTHER_ERROR;
	return member && strtoull(member + 9, NULL, 10) != own_id ? ETCD_CORRUPT_ELSEWHERE
								  : ETCD_CORRUPT;
}

static void read_status_error(const struct proto_field *f, struct etcd_status *s)
{
	size_t len = strlen(s->errors);
	char text[256];

	if (len && len < sizeof(s->errors) - 3) {
		memcpy(s->errors + len, "; ", 3);
		len += 2;
	}
	proto_text(f, s->errors + len, sizeof(s->errors) - len);
	proto_text(f, text, sizeof(text));
	s->error_flags |= etcd_error_flag(text, s->member_id);
}

int etcd_status_decode(const void *data, size_t len, struct etcd_status *out, struct err *err)
{
	struct response r;
	struct proto_field f;

	if (read_response(data, len, "Status", &r, err))
		return -1;
	*out = (struct etcd_status){ .cluster_id = r.header[CLUSTER_ID].value,
				     .member_id = r.header[MEMBER_ID].value,
				     .revision = r.header[REVISION].value,
				     .term = r.header[TERM].value,
				     .db_size = r.field[3].value,
				     .leader = r.field[4].value,
				     .raft_index = r.field[5].value,
				     .raft_applied = r.field[7].value,
				     .db_in_use = r.field[9].value,
				     .learner = r.field[10].value,
				     .quota = r.field[12].value };
	proto_text(&r.field[2], out->version, sizeof(out->version));
	proto_text(&r.field[11], out->storage_version, sizeof(out->storage_version));
	for (struct proto p = proto_of(data, len); proto_next(&p, &f);)
		if (f.number == 8)
			read_status_error(&f, out);
	return 0;
}

int etcd_status(struct etcd_client *client, uint64_t deadline, struct etcd_status *out,
		struct err *err)
{
	struct buf nothing = BUF_INIT(1);
	scoped(buf) struct buf answer = BUF_INIT(1024 * 1024);

	return grpc_unary(client, "/etcdserverpb.Maintenance/Status", &nothing, false, deadline,
			  &answer, err)
		       ? -1
		       : etcd_status_decode(buf_str(&answer), answer.len, out, err);
}

/* Adds a URL to a comma separated list, if it fits. */
static void add_url(char *list, size_t size, const struct proto_field *f)
{
	size_t len = strlen(list);

	if (len + f->len + 2 > size)
		return;
	if (len)
		list[len++] = ',';
	proto_text(f, list + len, size - len);
}

static bool read_member(const struct proto_field *field, struct etcd_member *m)
{
	struct proto p = proto_of(field->data, field->len);
	struct proto_field f;

	while (proto_next(&p, &f)) {
		if (f.number == 1)
			m->id = f.value;
		else if (f.number == 2)
			proto_text(&f, m->name, sizeof(m->name));
		else if (f.number == 3)
			add_url(m->peer_urls, sizeof(m->peer_urls), &f);
		else if (f.number == 4)
			add_url(m->client_urls, sizeof(m->client_urls), &f);
		else if (f.number == 5)
			m->learner = f.value;
	}
	return !p.bad;
}

int etcd_members_decode(const void *data, size_t len, struct etcd_members *out, struct err *err)
{
	struct response r;
	struct proto_field f;

	if (read_response(data, len, "MemberList", &r, err))
		return -1;
	struct etcd_members found = { .cluster_id = r.header[CLUSTER_ID].value };
	for (struct proto p = proto_of(data, len); proto_next(&p, &f);) {
		if (f.number != 2 || f.type != 2)
			continue;
		if (found.count == CLUSTER_MEMBERS_MAX)
			return err_set(err, ERR_ETCD, "MemberList: more than %d members",
				       CLUSTER_MEMBERS_MAX);
		if (!read_member(&f, &found.list[found.count++]))
			return grpc_malformed("MemberList", err);
	}
	*out = found;
	return 0;
}

int etcd_members(struct etcd_client *client, uint64_t deadline, struct etcd_members *out,
		 struct err *err)
{
	struct buf nothing = BUF_INIT(1);
	scoped(buf) struct buf answer = BUF_INIT(1024 * 1024);

	return grpc_unary(client, "/etcdserverpb.Cluster/MemberList", &nothing, false, deadline,
			  &answer, err)
		       ? -1
		       : etcd_members_decode(buf_str(&answer), answer.len, out, err);
}

int etcd_hash_decode(const void *data, size_t len, struct etcd_hash *out, struct err *err)
{
	struct response r;

	if (read_response(data, len, "HashKV", &r, err))
		return -1;
	const uint64_t compacted = r.field[3].value; /* -1: never */
	*out = (struct etcd_hash){ .hash = (uint32_t)r.field[2].value,
				   .revision = r.header[REVISION].value,
				   .compact_revision = compacted == UINT64_MAX ? 0 : compacted };
	return 0;
}

int etcd_hashkv(struct etcd_client *client, uint64_t revision, uint64_t deadline,
		struct etcd_hash *out, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64);
	scoped(buf) struct buf answer = BUF_INIT(64 * 1024);

	if (revision)
		proto_add_varint(&message, 1, revision);
	return grpc_unary(client, "/etcdserverpb.Maintenance/HashKV", &message, false, deadline,
			  &answer, err)
		       ? -1
		       : etcd_hash_decode(buf_str(&answer), answer.len, out, err);
}

/* Makes a linearizable call and returns only the revision from the response header. */
static int call_for_revision(struct etcd_client *client, const char *method,
			     const struct buf *message, uint64_t deadline, uint64_t *revision,
			     struct err *err)
{
	scoped(buf) struct buf answer = BUF_INIT(64 * 1024);
	const char *name = strrchr(method, '.') + 1; /* "KV/Put" */
	struct response r;

	if (grpc_unary(client, method, message, true, deadline, &answer, err) ||
	    read_response(buf_str(&answer), answer.len, name, &r, err))
		return -1;
	*revision = r.header[REVISION].value;
	return *revision ? 0 : err_set(err, ERR_ETCD, "%s: the response has no revision", name);
}

int etcd_linearizable_revision(struct etcd_client *client, uint64_t deadline, uint64_t *revision,
			       struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64);

	proto_add_bytes(&message, 1, "\0", 1); /* key: nobody uses this one */
	proto_add_varint(&message, 3, 1);      /* limit */
	proto_add_varint(&message, 8, 1);      /* keys_only */
	return call_for_revision(client, "/etcdserverpb.KV/Range", &message, deadline, revision,
				 err);
}

int etcd_get_value(struct etcd_client *client, const char *key, uint64_t deadline, struct buf *out,
		   bool *found, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(4096);
	scoped(buf) struct buf answer = BUF_SECRET(out->max + 4096);
	struct proto_field kv[6]; /* mvccpb.KeyValue: the value is field 5 */
	struct response r;

	proto_add_bytes(&message, 1, key, strlen(key));
	proto_add_varint(&message, 7, 1); /* serializable */
	if (grpc_unary(client, "/etcdserverpb.KV/Range", &message, false, deadline, &answer, err) ||
	    read_response(buf_str(&answer), answer.len, "Range", &r, err))
		return -1;
	if (!proto_read(r.field[2].data, r.field[2].len, kv, 6))
		return grpc_malformed("Range", err);
	if (kv[5].len && buf_add(out, kv[5].data, kv[5].len))
		return err_set(err, ERR_ETCD, "the value is larger than %zu bytes", out->max);
	*found = r.field[2].type == 2;
	return 0;
}

int etcd_put(struct etcd_client *client, const char *key, const char *value, uint64_t deadline,
	     uint64_t *revision, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64 * 1024);

	proto_add_bytes(&message, 1, key, strlen(key));
	proto_add_bytes(&message, 2, value, strlen(value));
	return call_for_revision(client, "/etcdserverpb.KV/Put", &message, deadline, revision, err);
}

int etcd_delete(struct etcd_client *client, const char *key, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(4096), answer = BUF_INIT(64 * 1024);

	proto_add_bytes(&message, 1, key, strlen(key));
	return grpc_unary(client, "/etcdserverpb.KV/DeleteRange", &message, true, deadline, &answer,
			  err);
}

int etcd_compact(struct etcd_client *client, uint64_t revision, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64), answer = BUF_INIT(64 * 1024);

	proto_add_varint(&message, 1, revision);
	proto_add_varint(&message, 2, 1); /* physical */
	if (grpc_unary(client, "/etcdserverpb.KV/Compact", &message, true, deadline, &answer,
		       err) &&
	    err->cause != CAUSE_COMPACTED)
		return -1;
	*err = ERR_INIT;
	return 0;
}

int etcd_defragment(struct etcd_client *client, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf nothing = BUF_INIT(1), answer = BUF_INIT(64 * 1024);

	return grpc_unary(client, "/etcdserverpb.Maintenance/Defragment", &nothing, true, deadline,
			  &answer, err);
}

int etcd_move_leader(struct etcd_client *client, uint64_t member_id, uint64_t deadline,
		     struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64), answer = BUF_INIT(64 * 1024);

	proto_add_varint(&message, 1, member_id);
	return grpc_unary(client, "/etcdserverpb.Maintenance/MoveLeader", &message, true, deadline,
			  &answer, err);
}
