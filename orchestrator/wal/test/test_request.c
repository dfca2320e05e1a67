/*
 * test_request: requests for an etcd whose revisions are bumped.
 */
#include "make_wal.h"

static struct bolt_slice nested(struct bolt_slice txn)
{
	const struct wal_request r =
		wal_request_of(&(struct wal_entry){ .data = txn.data, .len = txn.len });

	return bytes(WAL_TXN, bytes(WAL_TXN_FAILURE, bytes(4, r.body)));
}

/*
 * Fields 4 to 6 of a comparison: a version, the revision of the creation, that of the last change.
 */
static struct bolt_slice compares(unsigned field, uint64_t value)
{
	const struct bolt_slice header = bytes(100, number(6, 500));

	return JOIN(header, bytes(WAL_TXN, bytes(WAL_TXN_COMPARE, number(field, value))));
}

static void test_bump(void)
{
	const struct bolt_slice write = put("/k", compares(6, 500));
	const struct {
		struct bolt_slice given, bumped;
	} cases[] = {
		{ if_at("/k", 101, write), if_at("/k", 1000101, write) },
		{ if_at("/k", 100, write), if_at("/k", 100, write) },
		{ if_at("/k", 0, write), if_at("/k", 0, write) },
		{ nested(if_at("/k", 101, write)), nested(if_at("/k", 1000101, write)) },
		{ compares(4, 101), compares(4, 101) },
		{ compares(5, 101), compares(5, 1000101) },
		{ compares(6, UINT64_MAX), compares(6, UINT64_MAX) },
		{ write, write },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(buf) struct buf out = BUF_INIT(4096);
		wal_request_bump(cases[i].given, 100, 1000000, &out);
		CHECK_INT(bolt_compare((struct bolt_slice){ (uint8_t *)out.data, out.len },
				       cases[i].bumped),
			  0);
	}
}

TESTS(TEST(test_bump))
