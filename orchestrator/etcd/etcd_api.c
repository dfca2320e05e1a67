/* The snapshot stream is in etcd_snapshot.c.  Field numbers are those of rpc.proto. */
#include "etcd/etcd_api.h"

#include "base/certificate.h"
#include "base/mem.h"
#include "etcd/grpc.h"
#include "etcd/proto.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
	return node_read_texts(client->node, files, 3, deadline, err);
}

struct etcd_client *etcd_client_new(struct node *node, const struct member *member,
				    uint64_t deadline, struct err *err)
{
	struct etcd_client *client = mem_zalloc(sizeof(*client));

	client->node = node;
	client->pems.ca = (struct buf)BUF_INIT(PEM_MAX);
	client->pems.cert = (struct buf)BUF_INIT(PEM_MAX);
	client->pems.key = (struct buf)BUF_SECRET(PEM_MAX);
	if (set_client_url(client, member->client_url ? member->client_url : member->listen_client,
			   err))
		goto failed;
	if (strncmp(client->url, "https://", 8) != 0)
		return client;
	if (read_pems(client, member, deadline, err))
		goto failed;
	if (certificate_fingerprints(buf_str(&client->pems.ca), client->pems.ca.len,
				     client->fingerprints)) {
		err_set(err, ERR_CONFIG, "%s contains no certificate", member->ca_file);
		goto failed;
	}
	return client;
failed:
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

struct header {
	uint64_t cluster, member, revision, term;
};

static void read_header(const struct proto_field *field, struct header *out)
{
	struct proto p = proto_of(field->data, field->len);
	struct proto_field f;

	while (field->type == 2 && proto_next(&p, &f)) {
		if (f.number == 1)
			out->cluster = f.value;
		else if (f.number == 2)
			out->member = f.value;
		else if (f.number == 3)
			out->revision = f.value;
		else if (f.number == 4)
			out->term = f.value;
	}
}

static int check_parsed(const struct proto *p, const char *what, struct err *err)
{
	return p->bad ? err_set(err, ERR_ETCD, "%s: malformed response", what) : 0;
}

static void add_error_text(char *out, size_t size, const struct proto_field *f)
{
	size_t len = strlen(out);

	if (len && len < size - 3) {
		memcpy(out + len, "; ", 3);
		len += 2;
	}
	if (len < size - 1)
		proto_text(f, out + len, size - len);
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
	char text[256];

	add_error_text(s->errors, sizeof(s->errors), f);
	proto_text(f, text, sizeof(text));
	s->error_flags |= etcd_error_flag(text, s->member_id);
}

static void read_status_field(const struct proto_field *f, struct etcd_status *s)
{
	switch (f->number) {
	case 2:
		proto_text(f, s->version, sizeof(s->version));
		break;
	case 3:
		s->db_size = f->value;
		break;
	case 4:
		s->leader = f->value;
		break;
	case 5:
		s->raft_index = f->value;
		break;
	case 7:
		s->raft_applied = f->value;
		break;
	case 8:
		read_status_error(f, s);
		break;
	case 9:
		s->db_in_use = f->value;
		break;
	case 10:
		s->learner = f->value;
		break;
	case 11:
		proto_text(f, s->storage_version, sizeof(s->storage_version));
		break;
	case 12:
		s->quota = f->value;
		break;
	default:
		break;
	}
}

int etcd_status_decode(const void *data, size_t len, struct etcd_status *out, struct err *err)
{
	struct etcd_status s = { 0 };
	struct header h = { 0 };
	struct proto_field f;
	struct proto p = proto_of(data, len);

	while (proto_next(&p, &f))
		if (f.number == 1)
			read_header(&f, &h);
	s.cluster_id = h.cluster;
	s.member_id = h.member;
	s.revision = h.revision;
	s.term = h.term;
	/* errors name members, so they are read in a second pass, when our own id is known */
	p = proto_of(data, len);
	while (proto_next(&p, &f))
		read_status_field(&f, &s);
	if (check_parsed(&p, "Status", err))
		return -1;
	*out = s;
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
	struct etcd_members found = { .count = 0 };
	struct header h = { 0 };
	struct proto_field f;
	struct proto p = proto_of(data, len);

	while (proto_next(&p, &f)) {
		if (f.number == 1)
			read_header(&f, &h);
		if (f.number != 2 || f.type != 2)
			continue;
		if (found.count == CLUSTER_MEMBERS_MAX)
			return err_set(err, ERR_ETCD, "MemberList: more than %d members",
				       CLUSTER_MEMBERS_MAX);
		p.bad |= !read_member(&f, &found.list[found.count++]);
	}
	if (check_parsed(&p, "MemberList", err))
		return -1;
	found.cluster_id = h.cluster;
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
	struct etcd_hash hash = { 0 };
	struct header h = { 0 };
	struct proto_field f;
	struct proto p = proto_of(data, len);

	while (proto_next(&p, &f)) {
		if (f.number == 1)
			read_header(&f, &h);
		else if (f.number == 2)
			hash.hash = (uint32_t)f.value;
		else if (f.number == 3) /* -1: never compacted */
			hash.compact_revision = f.value == UINT64_MAX ? 0 : f.value;
	}
	if (check_parsed(&p, "HashKV", err))
		return -1;
	hash.revision = h.revision;
	*out = hash;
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
	struct header h = { 0 };
	struct proto_field f;

	if (grpc_unary(client, method, message, true, deadline, &answer, err))
		return -1;
	struct proto p = proto_of(buf_str(&answer), answer.len);
	while (proto_next(&p, &f))
		if (f.number == 1)
			read_header(&f, &h);
	if (check_parsed(&p, name, err))
		return -1;
	if (!h.revision)
		return err_set(err, ERR_ETCD, "%s: the response has no revision", name);
	*revision = h.revision;
	return 0;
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

/* mvccpb.KeyValue: the value is field 5. */
static int read_value(const struct proto_field *kv, struct buf *out, struct err *err)
{
	struct proto p = proto_of(kv->data, kv->len);
	struct proto_field f;

	while (proto_next(&p, &f))
		if (f.number == 5 && f.type == 2 && buf_add(out, f.data, f.len))
			return err_set(err, ERR_ETCD, "the value is larger than %zu bytes",
				       out->max);
	return check_parsed(&p, "Range", err);
}

int etcd_get_value(struct etcd_client *client, const char *key, uint64_t deadline, struct buf *out,
		   bool *found, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(4096);
	scoped(buf) struct buf answer = BUF_SECRET(out->max + 4096);
	struct proto_field f;
	bool exists = false;

	proto_add_bytes(&message, 1, key, strlen(key));
	proto_add_varint(&message, 7, 1); /* serializable */
	if (grpc_unary(client, "/etcdserverpb.KV/Range", &message, false, deadline, &answer, err))
		return -1;
	struct proto p = proto_of(buf_str(&answer), answer.len);
	while (proto_next(&p, &f)) {
		if (f.number != 2 || f.type != 2 || exists)
			continue;
		exists = true;
		if (read_value(&f, out, err))
			return -1;
	}
	if (check_parsed(&p, "Range", err))
		return -1;
	*found = exists;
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

static int call_without_result(struct etcd_client *client, const char *method,
			       const struct buf *message, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf answer = BUF_INIT(64 * 1024);

	return grpc_unary(client, method, message, true, deadline, &answer, err);
}

int etcd_delete(struct etcd_client *client, const char *key, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(4096);

	proto_add_bytes(&message, 1, key, strlen(key));
	return call_without_result(client, "/etcdserverpb.KV/DeleteRange", &message, deadline, err);
}

int etcd_defragment(struct etcd_client *client, uint64_t deadline, struct err *err)
{
	struct buf nothing = BUF_INIT(1);

	return call_without_result(client, "/etcdserverpb.Maintenance/Defragment", &nothing,
				   deadline, err);
}

int etcd_move_leader(struct etcd_client *client, uint64_t member_id, uint64_t deadline,
		     struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64);

	proto_add_varint(&message, 1, member_id);
	return call_without_result(client, "/etcdserverpb.Maintenance/MoveLeader", &message,
				   deadline, err);
}
