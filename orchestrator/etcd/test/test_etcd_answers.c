/*
 * test_etcd_answers: decodes answers and errors as etcd writes them.
 */
#include "base/test/check.h"
#include "etcd/etcd_alarm.h"
#include "etcd/grpc.h"
#include "etcd/proto.h"

static void add_text(struct buf *out, unsigned number, const char *text)
{
	proto_add_bytes(out, number, text, strlen(text));
}

static void add_header(struct buf *out)
{
	scoped(buf) struct buf header = BUF_INIT(256);

	proto_add_varint(&header, 1, 7);
	proto_add_varint(&header, 2, 17);
	proto_add_varint(&header, 3, 972);
	proto_add_varint(&header, 4, 3);
	proto_add_bytes(out, 1, header.data, header.len);
}

static void test_status(void)
{
	scoped(buf) struct buf answer = BUF_INIT(4096);
	struct etcd_status s = { .term = 99 };
	struct err err = ERR_INIT;

	add_header(&answer);
	add_text(&answer, 2, "3.6.4");
	proto_add_varint(&answer, 3, 2000);
	proto_add_varint(&answer, 4, 18);
	proto_add_varint(&answer, 5, 5000);
	proto_add_varint(&answer, 7, 4999);
	add_text(&answer, 8, "memberID:17 alarm:CORRUPT ");
	proto_add_varint(&answer, 9, 1000);
	proto_add_varint(&answer, 10, 1);
	add_text(&answer, 11, "3.6.0");
	proto_add_varint(&answer, 12, 8589934592);
	CHECK_INT(etcd_status_decode(answer.data, answer.len, &s, &err), 0);
	CHECK_INT(s.cluster_id, 7);
	CHECK_INT(s.member_id, 17);
	CHECK_INT(s.revision, 972);
	CHECK_INT(s.term, 3);
	CHECK_STR(s.version, "3.6.4");
	CHECK_STR(s.storage_version, "3.6.0");
	CHECK_INT(s.leader, 18);
	CHECK_INT(s.db_size, 2000);
	CHECK_INT(s.db_in_use, 1000);
	CHECK_INT(s.raft_index, 5000);
	CHECK_INT(s.raft_applied, 4999);
	CHECK_INT(s.quota, 8589934592);
	CHECK(s.learner);
	CHECK_INT(s.error_flags, ETCD_CORRUPT);

	s.term = 99;
	CHECK_INT(etcd_status_decode(answer.data, answer.len - 3, &s, &err), -1);
	CHECK_INT(err.code, ERR_ETCD);
	CHECK_INT(s.term, 99);
	CHECK_INT(etcd_status_decode("", 0, &s, &err), 0); /* all fields are zero */
	CHECK_STR(s.storage_version, "");
}

static void test_members(void)
{
	scoped(buf) struct buf answer = BUF_INIT(65536);
	scoped(buf) struct buf member = BUF_INIT(4096);
	static struct etcd_members found, *m = &found;
	struct err err = ERR_INIT;

	add_header(&answer);
	proto_add_varint(&member, 1, 17);
	add_text(&member, 2, "cp-1");
	add_text(&member, 3, "https://a:2380");
	add_text(&member, 3, "https://b:2380");
	add_text(&member, 4, "https://a:2379");
	proto_add_varint(&member, 5, 1);
	proto_add_bytes(&answer, 2, member.data, member.len);
	CHECK_INT(etcd_members_decode(answer.data, answer.len, m, &err), 0);
	CHECK_INT(m->count, 1);
	CHECK_INT(m->cluster_id, 7);
	CHECK_INT(m->list[0].id, 17);
	CHECK_STR(m->list[0].name, "cp-1");
	CHECK_STR(m->list[0].peer_urls, "https://a:2380,https://b:2380");
	CHECK_STR(m->list[0].client_urls, "https://a:2379");
	CHECK(m->list[0].learner);
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		proto_add_bytes(&answer, 2, member.data, member.len);
	CHECK_INT(etcd_members_decode(answer.data, answer.len, m, &err), -1);
	CHECK_HAS(err.text, "MemberList: more than");
	CHECK_INT(m->count, 1);
}

static void test_hash(void)
{
	scoped(buf) struct buf answer = BUF_INIT(4096);
	struct etcd_hash h = { 0 };
	struct err err = ERR_INIT;

	add_header(&answer);
	proto_add_varint(&answer, 2, 0x9e0751b4);
	proto_add_varint(&answer, 3, UINT64_MAX);
	CHECK_INT(etcd_hash_decode(answer.data, answer.len, &h, &err), 0);
	CHECK_INT(h.hash, 0x9e0751b4);
	CHECK_INT(h.compact_revision, 0);
	CHECK_INT(h.revision, 972);
	CHECK_INT(etcd_hash_decode(answer.data, answer.len - 1, &h, &err), -1);
	CHECK_HAS(err.text, "HashKV: ");
}

static void test_alarms(void)
{
	scoped(buf) struct buf answer = BUF_INIT(65536);
	scoped(buf) struct buf alarm = BUF_INIT(64);
	struct etcd_alarm_list list = { .count = 0 };
	struct err err = ERR_INIT;

	add_header(&answer);
	proto_add_varint(&alarm, 1, 17);
	proto_add_varint(&alarm, 2, 2);
	proto_add_bytes(&answer, 2, alarm.data, alarm.len);
	CHECK_INT(etcd_alarm_decode(answer.data, answer.len, &list, &err), 0);
	CHECK_INT(list.count, 1);
	CHECK_INT(list.list[0].member, 17);
	CHECK_INT(list.kinds, ETCD_ALARM_CORRUPT);
	for (size_t i = 0; i < ETCD_ALARMS_MAX; i++)
		proto_add_bytes(&answer, 2, alarm.data, alarm.len);
	CHECK_INT(etcd_alarm_decode(answer.data, answer.len, &list, &err), -1);
	CHECK_HAS(err.text, "Alarm: more than");
	CHECK_INT(list.count, 1);
}

/* Without SSH, a snapshot is never sent over the network unencrypted. */
static void test_direct_in_the_clear(void)
{
	struct node node = { .direct = true, .cancel_fd = -1 };
	struct etcd_client client = {
		.node = &node, .url = "http://10.0.0.1:2379", .host = "10.0.0.1", .port = 2379
	};
	scoped(buf) struct buf message = BUF_INIT(16);
	const struct grpc_call call = { .method = "/etcdserverpb.Maintenance/Snapshot",
					.message = &message,
					.deadline = deadline_in(1000) };
	struct err err = ERR_INIT;

	CHECK_INT(grpc_do(&client, &call, &err), -1);
	CHECK_INT(err.code, ERR_UNSAFE);
	CHECK_HAS(err.hint, "omit --direct");
}

/* The errors in a Status, as different versions of etcd write them. */
static void test_status_errors(void)
{
	static const struct {
		const char *text;
		unsigned want;
	} cases[] = {
		{ "memberID:17 alarm:NOSPACE ", ETCD_NO_SPACE },
		{ "memberID:18 alarm:NOSPACE ", ETCD_NO_SPACE },
		{ "memberID:17  alarm:NOSPACE", ETCD_NO_SPACE },
		{ "alarm:NOSPACE ", ETCD_NO_SPACE },
		{ "memberID:17 alarm:CORRUPT ", ETCD_CORRUPT },
		{ "memberID:17  alarm:CORRUPT", ETCD_CORRUPT },
		{ "memberID:171 alarm:CORRUPT ", ETCD_CORRUPT_ELSEWHERE },
		{ "memberID:18446744073709551615 alarm:CORRUPT ", ETCD_CORRUPT_ELSEWHERE },
		{ "alarm:CORRUPT ", ETCD_CORRUPT },
		{ "etcdserver: no leader", ETCD_NO_LEADER },
		{ "memberID:17 alarm:NEW ", ETCD_OTHER_ERROR },
		{ "memberID:17 ", ETCD_OTHER_ERROR },
		{ "", ETCD_OTHER_ERROR },
		{ "etcdserver: something else", ETCD_OTHER_ERROR },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_INT(etcd_error_flag(cases[i].text, 17), cases[i].want);
}

static void test_causes(void)
{
	CHECK_INT(grpc_cause("auth: user not found"), CAUSE_DENIED);
	CHECK_INT(grpc_cause("auth: user name is empty"), CAUSE_DENIED);
	CHECK_INT(grpc_cause("etcdserver: user name is empty"), CAUSE_DENIED);
	CHECK_INT(grpc_cause("etcdserver: permission denied"), CAUSE_DENIED);
	CHECK_INT(grpc_cause("etcdserver: user name not found"), CAUSE_DENIED);
	CHECK_INT(grpc_cause("etcdserver: mvcc: required revision has been compacted"),
		  CAUSE_COMPACTED);
	CHECK_INT(grpc_cause(""), CAUSE_NONE);
	CHECK_INT(grpc_cause("open db: permission denied"), CAUSE_NONE);
	CHECK_INT(grpc_cause("etcdserver: no leader"), CAUSE_NONE);
	CHECK_INT(grpc_cause("permission denied"), CAUSE_NONE);
}

TESTS(TEST(test_direct_in_the_clear), TEST(test_status), TEST(test_members), TEST(test_hash),
      TEST(test_alarms), TEST(test_status_errors), TEST(test_causes))
