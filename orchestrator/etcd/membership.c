/* Field numbers are those of rpc.proto (MemberListRequest, MemberAddRequest and their like). */
#include "etcd/membership.h"

#include "etcd/grpc.h"
#include "etcd/proto.h"

#define CLUSTER "/etcdserverpb.Cluster/"

enum { MESSAGE_MAX = 64 * 1024, ANSWER_MAX = 1024 * 1024 };

int membership_list(struct etcd_client *client, uint64_t deadline, struct etcd_members *out,
		    struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(MESSAGE_MAX), answer = BUF_INIT(ANSWER_MAX);

	proto_add_varint(&message, 1, 1); /* linearizable */
	return grpc_unary(client, CLUSTER "MemberList", &message, true, deadline, &answer, err)
		       ? -1
		       : etcd_members_decode(buf_str(&answer), answer.len, out, err);
}

static void add_urls(struct buf *message, unsigned field, const char *peer_urls)
{
	for (const char *at = peer_urls; *(at += strspn(at, ", ")); at += strcspn(at, ", "))
		proto_add_bytes(message, field, at, strcspn(at, ", "));
}

int membership_add_learner(struct etcd_client *client, const char *peer_urls, uint64_t deadline,
			   struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(MESSAGE_MAX), answer = BUF_INIT(ANSWER_MAX);

	add_urls(&message, 1, peer_urls);
	proto_add_varint(&message, 2, 1); /* isLearner */
	return grpc_unary(client, CLUSTER "MemberAdd", &message, true, deadline, &answer, err);
}

static int call_with_id(struct etcd_client *client, const char *method, uint64_t id,
			const char *peer_urls, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(MESSAGE_MAX), answer = BUF_INIT(ANSWER_MAX);

	proto_add_varint(&message, 1, id);
	add_urls(&message, 2, peer_urls);
	return grpc_unary(client, method, &message, true, deadline, &answer, err);
}

int membership_promote(struct etcd_client *client, uint64_t id, uint64_t deadline, struct err *err)
{
	return call_with_id(client, CLUSTER "MemberPromote", id, "", deadline, err);
}

int membership_remove(struct etcd_client *client, uint64_t id, uint64_t deadline, struct err *err)
{
	return call_with_id(client, CLUSTER "MemberRemove", id, "", deadline, err);
}

int membership_update(struct etcd_client *client, uint64_t id, const char *peer_urls,
		      uint64_t deadline, struct err *err)
{
	return call_with_id(client, CLUSTER "MemberUpdate", id, peer_urls, deadline, err);
}
