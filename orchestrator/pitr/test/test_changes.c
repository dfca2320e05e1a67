/*
 * test_changes: from requests as Kubernetes sends them to the lines that people read.
 */
#include "pitr/changes.h"
#include "wal/test/make_wal.h"

#define R "/registry/"

static struct bolt_slice object(const char *uid, const char *owner, bool deleting)
{
	return envelope(bytes(1, JOIN(bytes(5, text(uid)), number(7, 1),
				      deleting ? bytes(9, number(1, 1)) : text(""),
				      owner ? bytes(13, bytes(4, text(owner))) : text(""))));
}

static void add_change(void *changes, const struct wal_change *change)
{
	changes_add(changes, change, change->revision * 1000);
}

/* The lines of these requests, each with its revision.  With a base the first has revision 11. */
static const char *lines(bool with_base, struct change_filter filter,
			 const struct bolt_slice requests[], size_t count)
{
	scoped(changes) struct changes *changes = changes_new("/registry", &filter);
	scoped(made_base) struct made_base base;
	struct err err = ERR_INIT;
	const char *all = "";

	base_make(&base, 1, 1, "k1");
	scoped(wal_applier) struct wal_applier *applier =
		with_base ? wal_applier_new(&base.db, &base.info, &err) : wal_applier_estimating();
	for (size_t i = 0; i < count; i++)
		wal_applier_apply(
			applier,
			&(struct wal_entry){ .data = requests[i].data, .len = requests[i].len },
			add_change, changes);
	for (size_t i = 0; i < changes_count(changes); i++)
		all = arena_printf(made(), "%s%d %s; ", all, (int)changes_at(changes, i)->revision,
				   change_text(made(), changes_at(changes, i)));
	return all;
}

#define LINES(requests, ...)                                         \
	lines(true, (struct change_filter){ __VA_ARGS__ }, requests, \
	      sizeof(requests) / sizeof(requests[0]))

/* Each case begins with puts of a and b, which get the revisions 11 and 12. */
static void test_missing_write(void)
{
#define UPDATE(key, revision) if_at(key, revision, put(key, text("v")))
	const struct {
		struct bolt_slice wal[3];
		uint64_t checkpoint; /* its revision, on the last entry */
		uint64_t confirmed;
		bool lacks_write;
	} cases[] = {
		{ { UPDATE("/a", 11), UPDATE("/a", 13) }, 14, 13, false },
		/* a writer has lost a race, or the key was deleted */
		{ { UPDATE("/a", 11), UPDATE("/a", 11), UPDATE("/gone", 12) }, 0, 11, false },
		/* a revision that is not reached yet; one that is, but not by this key */
		{ { UPDATE("/a", 11), UPDATE("/c", 14) }, 0, 11, true },
		{ { UPDATE("/b", 12), UPDATE("/a", 13) }, 0, 12, true },
		/*
		 * what was written before the loss is still confirmed, and does not end the
		 * suspicion
		 */
		{ { UPDATE("/a", 13), UPDATE("/b", 12) }, 0, 12, true },
		/* a client has made a number up */
		{ { UPDATE("/a", 99), UPDATE("/b", 12), UPDATE("/b", 13) }, 0, 13, false },
		{ { UPDATE("not-kubernetes", 99) }, 0, 10, false },
		/* only the member's own revision shows it */
		{ { put("/c", text("v")) }, 14, 10, true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct bolt_slice *more = cases[i].wal;
		const struct bolt_slice wal[] = { put("/a", text("v")), put("/b", text("v")),
						  more[0], more[1], more[2] };
		scoped(made_base) struct made_base base;
		struct err err = ERR_INIT;
		base_make(&base, 1, 1, "k1");
		scoped(wal_applier) struct wal_applier *applier =
			wal_applier_new(&base.db, &base.info, &err);
		for (size_t k = 0; k < 5; k++) {
			struct wal_entry entry = { .data = wal[k].data, .len = wal[k].len };
			entry.checkpoint.revision = k == 4 ? cases[i].checkpoint : 0;
			wal_applier_apply(applier, &entry, NULL, NULL);
		}
		CHECK_INT(wal_applier_confirmed(applier), cases[i].confirmed);
		CHECK_INT(wal_applier_lacks_write(applier), cases[i].lacks_write);
	}
}

static void test_a_namespace(void)
{
	const struct bolt_slice wal[] = {
		put(R "secrets/shop/tls", text("k8s:enc:...")),
		put(R "pods/shop/web", object("p", NULL, false)),
		put(R "events/shop/e", text("")),
		put(R "namespaces/shop", object("n", NULL, true)), /* 14 */
		put(R "pods/shop/web", object("p", NULL, true)),
		del(R "secrets/shop/tls"),
		del(R "events/shop/e"),
		put(R "pods/shop/web", object("p", NULL, true)),
		del(R "pods/shop/web"),
		del(R "namespaces/shop"),
		put(R "secrets/shop/tls", text("")), /* 21 */
		del(R "secrets/shop/tls"),
	};

	CHECK_STR(LINES(wal, .deleted = true, .namespace_ = "shop"),
		  "14 namespaces/shop deleted, with 2 objects; 22 secrets/tls in shop deleted; ");
	CHECK_STR(lines(true, (struct change_filter){ .deleted = true }, wal, 5),
		  "14 namespaces/shop being deleted, with 1 object; ");
	CHECK_STR(
		LINES(wal, .resource = "po"),
		"12 pods/web in shop created; 15 pods/web in shop deleted, with namespaces/shop; ");
	CHECK_STR(LINES(wal, .resource = "event", .until_ms = 13000),
		  "13 events/e in shop created; ");
	CHECK_STR(LINES(wal, .since_ms = 22000), "22 secrets/tls in shop deleted; ");
	CHECK_STR(LINES(wal, .max = 1), "22 secrets/tls in shop deleted; ");
	CHECK_STR(LINES(wal, .namespace_ = "other"), "");
}

static void test_likely_accident(void)
{
	enum step { BEGINS = 1, ENDS, GOES, GOES_OWNED, CHANGES };
	static const struct {
		const char *accident;
		struct {
			uint64_t second;
			const char *key;
			enum step step;
		} wal[5];
	} cases[] = {
		/* what is not in the namespace goes long after its deletion has begun */
		{ "shop",
		  { { 1, R "namespaces/shop", BEGINS }, { 19, R "ipaddresses/ip", GOES } } },
		{ "shop",
		  { { 1, R "namespaces/shop", BEGINS },
		    { 32, R "persistentvolumeclaims/shop/db", GOES },
		    { 33, R "persistentvolumes/pv", GOES } } },
		{ "db",
		  { { 1, R "persistentvolumeclaims/shop/db", BEGINS },
		    { 5, R "secrets/a/other", CHANGES },
		    { 32, R "persistentvolumeclaims/shop/db", ENDS },
		    { 33, R "persistentvolumes/pv", GOES } } },
		/* a deletion that has ended long ago, or is stuck, is another matter */
		{ "new", { { 1, R "secrets/a/old", GOES }, { 12, R "secrets/a/new", GOES } } },
		{ "tls", { { 1, R "namespaces/shop", BEGINS }, { 99, R "secrets/a/tls", GOES } } },
		{ "tls",
		  { { 1, R "namespaces/shop", BEGINS },
		    { 2400, R "secrets/a/tls", GOES },
		    { 3000, R "namespaces/shop", ENDS } } },
		{ "tls",
		  { { 1, R "secrets/a/old", GOES }, { 60, R "secrets/a/tls", GOES_OWNED } } },
		/* a CronJob removes its old Jobs all the time */
		{ "tls", { { 1, R "secrets/a/tls", GOES }, { 60, R "jobs/a/job", GOES_OWNED } } },
		{ "job", { { 1, R "jobs/a/job", GOES_OWNED }, { 2, R "secrets/a/tls", CHANGES } } },
		{ "new", { { 1, R "secrets/a/old", CHANGES }, { 2, R "secrets/a/new", CHANGES } } },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(changes) struct changes *changes =
			changes_new("/registry", &(struct change_filter){ 0 });
		CHECK(!changes_likely_accident(changes));
		for (size_t k = 0; cases[i].wal[k].key; k++) {
			const enum step step = cases[i].wal[k].step;
			const struct wal_change change = {
				.effect = step == BEGINS || step == CHANGES ? WAL_CHANGED
									    : WAL_DELETED,
				.key = text(cases[i].wal[k].key),
				.before = { .deleting = step == ENDS, .owner = step == GOES_OWNED },
				.after = { .deleting = step == BEGINS },
			};
			changes_add(changes, &change, cases[i].wal[k].second * 1000);
		}
		CHECK_STR(changes_likely_accident(changes)->name, cases[i].accident);
	}
}

static void test_owners_and_crds(void)
{
	const char *crd = R "apiextensions.k8s.io/customresourcedefinitions/policies.example.com";
	const struct bolt_slice wal[] = {
		put(R "deployments/a/web", object("d", NULL, false)),
		put(R "example.com/policies/a/owned",
		    text("{\"data\":{\"metadata\":\"}\\\"\"},\"metadata\":{\"deletionTimestamp\":"
			 "null,"
			 "\"ownerReferences\":[{\"name\":\"web\",\"uid\":\"d\"},{}],\"uid\":\"w\"}"
			 "}")),
		put(R "pods/a/web", object("p", "w", false)),
		put(R "example.com/policies/b/free",
		    text("{\"metadata\":{},\"spec\":{\"deletionTimestamp\":\"x\"}}")),
		del(R "deployments/a/web"), /* 15 */
		del(R "example.com/policies/a/owned"),
		del(R "pods/a/web"),
		put(crd, text("{\"metadata\":{\"deletionTimestamp\":\"2026-08-21T12:00:00Z\"}}")),
		del(R "example.com/policies/b/free"),
		del(crd),
	};

	CHECK_HAS(
		LINES(wal, .deleted = true),
		"15 deployments/web in a deleted, with 2 objects; 18 ...deleted, with 1 object; ");
	CHECK_HAS(LINES(wal, .resource = "Policy.example.com", .name = "free"), "14 ...; 19 ");
	CHECK_STR(LINES(wal, .resource = "policies.example.org"), "");
}

static void test_a_status_is_no_change(void)
{
	const struct bolt_slice wal[] = {
		put(R "pods/a/b", object("p", NULL, false)),
		put(R "pods/a/b", object("p", NULL, false)),
		put(R "pods/a/b", envelope(bytes(1, number(7, 2)))),
		put(R "pods/a/b", envelope(bytes(1, JOIN(number(7, 2), bytes(11, text("label")))))),
	};

	CHECK_STR(LINES(wal, .since_ms = 12000),
		  "13 pods/b in a changed; 14 pods/b in a changed; ");
	CHECK_HAS(LINES(wal, .all = true), "12 pods/b");
}

static void test_a_new_finalizer_or_owner_is_a_change(void)
{
	const struct bolt_slice wal[] = {
		put(R "pods/a/b", object("p", NULL, false)),
		put(R "pods/a/b", object("p", "owner", false)),
		put(R "x.io/w/a/b", text("{\"metadata\":{\"generation\":1}}")),
		put(R "x.io/w/a/b",
		    text("{\"metadata\":{\"finalizers\":[\"f\"],\"generation\":1}}")),
	};

	CHECK_STR(LINES(wal, .max = 3),
		  "12 pods/b in a changed; 13 w.x.io/b in a created; 14 w.x.io/b in a changed; ");
}

/*
 * Under NOSPACE no Lease is renewed, so a deletion may be far later than the last time before it.
 */
static void test_since_keeps_what_may_be_later(void)
{
	scoped(changes) struct changes *changes =
		changes_new("/registry", &(struct change_filter){ .since_ms = 50000 });
	struct wal_change change = { .effect = WAL_DELETED, .key = text(R "secrets/a/b") };

	changes_add(changes, &change, 8000);
	changes_add(changes, &change, 10000);
	CHECK_INT(changes_count(changes), 1);
	change.key = text(R "leases/kube-system/a");
	changes_add(changes, &change, 60000);
	CHECK(changes_count(changes) == 1 && changes_at(changes, 0)->time_ms == 10000);
}

static void test_revisions_without_a_base(void)
{
	const struct bolt_slice wal[] = {
		if_at("a", 70, put("a", text(""))), /* 100 */
		if_at("a", 70, put("a", text(""))), /* a conflict */
		if_at("a", 100, put("a", text(""))),
		if_at("a", 0, put("a", text(""))), /* it exists */
		if_at("b", 0, put("b", text(""))),
		bytes(WAL_REVOKE, number(1, 5)), /* 103: of keys that we have not seen */
		if_at("c", 80, del("c")),
		if_at("a", 101, put("a", text(""))),
		if_at("a", 105, del("a")),
	};

	CHECK_STR(lines(false, (struct change_filter){ 0 }, wal, sizeof(wal) / sizeof(wal[0])),
		  "0 a changed; 101 a changed; 102 b created; 103 c deleted; 104 a changed; "
		  "106 a deleted; ");
}

static void test_estimates_do_not_fall_back(void)
{
	const struct bolt_slice wal[] = {
		if_at("a", 70, put("a", text(""))),
		if_at("a", 100, put("a", text(""))),
		if_at("b", 5, put("b", text(""))), /* a conflict that we cannot see */
		if_at("b", 7, del("b")),
	};

	CHECK_HAS(lines(false, (struct change_filter){ 0 }, wal, sizeof(wal) / sizeof(wal[0])),
		  "103 b deleted");
}

/* `undelete` tries its writes under a comparison that never holds. */
static void test_a_trial_is_no_change(void)
{
	const struct bolt_slice key = text("/registry/configmaps/ns/a");
	const struct bolt_slice never = JOIN(number(1, 2), number(2, 2), bytes(3, key));
	const struct bolt_slice trial =
		bytes(WAL_TXN, JOIN(bytes(1, never), bytes(2, bytes(2, bytes(1, key)))));

	CHECK_STR(lines(false, (struct change_filter){ 0 }, &trial, 1), "");
}

TESTS(TEST(test_likely_accident), TEST(test_a_trial_is_no_change), TEST(test_missing_write),
      TEST(test_estimates_do_not_fall_back), TEST(test_a_namespace), TEST(test_owners_and_crds),
      TEST(test_a_status_is_no_change), TEST(test_since_keeps_what_may_be_later),
      TEST(test_a_new_finalizer_or_owner_is_a_change), TEST(test_revisions_without_a_base))
