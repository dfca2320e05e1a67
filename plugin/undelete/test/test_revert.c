/*
 * test_revert: the decisions of revert, and its write against a fake cluster in which each request
 * fails in turn.  e2e/revert.bats has the real API server.
 */
#include "base/json.h"
#include "base/test/check.h"
#include "base/yaml.h"
#include "kube/object_diff.h"
#include "kube/stored_object.h"
#include "plugin/undelete/revert.h"

static struct arena *arena; /* for all tests */

__attribute__((constructor)) static void make_arena(void)
{
	arena = arena_new();
}

static const struct tree *parse(const char *text)
{
	struct err ignored = ERR_INIT;

	return text ? yaml_parse(arena, text, strlen(text), 4096, &ignored) : NULL;
}

#define VOLUME(policy, claim, phase)                                                       \
	"{spec: {persistentVolumeReclaimPolicy: " policy ", claimRef: {uid: " claim "}}, " \
	"status: {phase: " phase "}}"

static void the_method_follows_from_what_can_be_read(void)
{
	static const char deleting[] = "{metadata: {deletionTimestamp: t}}";
	static const char owned[] = "{metadata: {ownerReferences: [{uid: o}]}}";
	static const struct {
		const char *resource, *now, *before; /* NULL: it is not decoded */
		const char *refusal;
		enum revert_method method;
		bool recreated, key_retired;
	} cases[] = {
		{ "secrets", "{data: new}", "{data: old}", .method = REVERT_UPDATE },
		{ "secrets", "{data: new}", "{data: old}", .method = REVERT_UPDATE,
		  .recreated = true },
		{ "secrets", "{data: a, status: 2}", "{data: a, status: 1}",
		  .method = REVERT_NOTHING },
		{ "secrets", "{}", NULL, .method = REVERT_DECRYPT },
		{ "secrets", NULL, "{}", .method = REVERT_OVERWRITE },
		{ "deployments", NULL, NULL, .method = REVERT_OVERWRITE },
		{ "deployments", "{}", NULL, .refusal = "forgotten" },
		{ "secrets", "{}", NULL, .refusal = "key", .key_retired = true },
		{ "secrets", NULL, NULL, .refusal = "key", .key_retired = true },
		{ "secrets", deleting, "{}", .refusal = "is being deleted" },
		{ "secrets", NULL, deleting, .refusal = "was being deleted" },
		{ "secrets", owned, "{}", .method = REVERT_UPDATE },
		{ "secrets", "{}", owned, .refusal = "lost an owner" },
		{ "secrets", "{}", owned, .method = REVERT_NOTHING, .recreated = true },
		{ "persistentvolumeclaims", "{spec: {volumeName: b}}", "{spec: {volumeName: a}}",
		  .refusal = "volume", .recreated = true },
		{ "persistentvolumes", VOLUME("Retain", "a", "Released"),
		  VOLUME("Delete", "a", "Bound"), .refusal = "erased" },
		{ "persistentvolumes", VOLUME("Delete", "b", "Bound"),
		  VOLUME("Delete", "a", "Bound"), .refusal = "erased" },
		{ "persistentvolumes", VOLUME("Retain", "a", "Bound"),
		  VOLUME("Delete", "a", "Bound"), .method = REVERT_UPDATE },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct reversion r = { .resource = cases[i].resource,
				       .arguments = "a/b",
				       .now.object = parse(cases[i].now),
				       .before.object = parse(cases[i].before),
				       .recreated = cases[i].recreated,
				       .key_retired = cases[i].key_retired };
		struct err err = ERR_INIT;
		CHECK_INT(revert_decide(arena, &r, &err), cases[i].refusal ? -1 : 0);
		if (cases[i].refusal)
			CHECK_ERR(err, ERR_UNSAFE, cases[i].refusal);
		else
			CHECK_INT(r.method, cases[i].method);
	}
}

static void the_update_has_the_old_content_and_the_new_identity(void)
{
	static const struct {
		const char *resource, *now, *before, *want;
		bool recreated;
	} cases[] = {
		{ "widgets",
		  "{kind: W, metadata: {uid: u, resourceVersion: '9', labels: {a: b}}, spec: 2, "
		  "more: 1, status: 2}",
		  "{metadata: {uid: u, resourceVersion: '5', generation: 1}, spec: 1, status: 1}",
		  "{kind: W, metadata: {uid: u, resourceVersion: '9'}, spec: 1, status: 2}",
		  false },
		{ "secrets",
		  "{metadata: {finalizers: [new], ownerReferences: [{uid: both}, {uid: new}]}}",
		  "{metadata: {finalizers: [old], ownerReferences: [{uid: gone}, {uid: both}]}}",
		  "{metadata: {finalizers: [old], ownerReferences: [{uid: both}]}}", false },
		{ "secrets",
		  "{metadata: {uid: new, finalizers: [new], ownerReferences: [{uid: new}]}}",
		  "{metadata: {uid: old, finalizers: [old], ownerReferences: [{uid: gone}]}, data: "
		  "old}",
		  "{metadata: {uid: new, finalizers: [new], ownerReferences: [{uid: new}]}, data: "
		  "old}",
		  true },
		{ "services", "{spec: {clusterIP: new, selector: new}}",
		  "{spec: {clusterIP: old, selector: old}}",
		  "{metadata: {}, spec: {clusterIP: new, selector: old}}", true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct reversion r = { .resource = cases[i].resource,
					     .before.object = parse(cases[i].before),
					     .recreated = cases[i].recreated };
		CHECK(tree_same(revert_merge(arena, &r, parse(cases[i].now)),
				parse(cases[i].want)));
	}
}

/* --- a cluster of one key.  A value is the object as YAML; one that is no map cannot be read. */

#define OLD "{metadata: {uid: u}, data: old}"
#define NEW "{metadata: {uid: u}, data: new}"
#define THEIRS "{metadata: {uid: u}, data: theirs}"

enum fault { REFUSED, ANSWER_LOST, DOWN, ANSWER_LOST_AND_DOWN, THEIR_CHANGE, THEIR_STATUS, FAULTS };

static struct fake {
	const char *values[32]; /* by revision */
	uint64_t revision;
	int requests, fault_at;
	enum fault fault;
	bool mutates; /* a webhook adds a field */
} fake;

static bool is_fault(enum fault fault)
{
	return fake.requests == fake.fault_at && fake.fault == fault;
}

static bool request_arrives(struct err *err)
{
	const char *value = fake.values[fake.revision];

	fake.requests++;
	if (is_fault(THEIR_CHANGE) || is_fault(THEIR_STATUS))
		fake.values[++fake.revision] = fake.fault == THEIR_CHANGE ? THEIRS : value;
	const bool down = (fake.fault == DOWN || fake.fault == ANSWER_LOST_AND_DOWN) &&
			  fake.requests > fake.fault_at;
	return !(down || is_fault(REFUSED) || is_fault(DOWN)) || !err_set(err, ERR_KUBE, "refused");
}

static bool answer_arrives(struct err *err)
{
	return !(is_fault(ANSWER_LOST) || is_fault(ANSWER_LOST_AND_DOWN)) ||
	       !err_set(err, ERR_TIMEOUT, "no answer");
}

static const struct tree *object_at(uint64_t revision)
{
	const struct tree *stored = parse(fake.values[revision]);
	struct tree *object = tree_without(arena, stored, " metadata ");
	struct tree *metadata =
		tree_without(arena, tree_get(stored, "metadata"), " resourceVersion ");

	tree_set_number(arena, metadata, "resourceVersion", revision);
	tree_set(arena, object, "metadata", metadata);
	return stored->kind == TREE_MAP ? object : NULL;
}

static const struct tree *fake_get(const struct object_api *api, uint64_t revision, struct err *err)
{
	(void)api;
	if (!request_arrives(err) || !answer_arrives(err))
		return NULL;
	const struct tree *object = object_at(revision ? revision : fake.revision);
	if (!object) {
		err_set(err, ERR_KUBE, "cannot decrypt");
		err_because(err, CAUSE_UNREADABLE);
	}
	return object;
}

static const struct tree *fake_put(const struct object_api *api, const struct tree *object,
				   bool dry_run, struct err *err)
{
	scoped(buf) struct buf json = BUF_INIT(4096);
	struct tree *stored = tree_without(api->arena, object, "");

	if (!request_arrives(err))
		return NULL;
	if (dry_run ||
	    !text_same(stored_object_meta(object, "resourceVersion"),
		       stored_object_meta(object_at(fake.revision), "resourceVersion"))) {
		err_set(err, ERR_KUBE, "conflict");
		return NULL;
	}
	if (fake.mutates)
		tree_set_bool(arena, stored, "injected", true);
	json_write(stored, true, &json, err);
	fake.values[++fake.revision] = arena_strdup(arena, buf_str(&json));
	return answer_arrives(err) ? object_at(fake.revision) : NULL;
}

static struct etcd_record record_of(const char *value, uint64_t revision)
{
	return (struct etcd_record){ "key", .modified = revision, .value = value,
				     .len = strlen(value) };
}

static int fake_fetch(struct etcd_client *etcd, struct etcd_record *const records[], size_t count,
		      uint64_t revision, struct arena *into, struct err *err)
{
	(void)etcd, (void)count, (void)revision, (void)into;
	if (!request_arrives(err) || !answer_arrives(err))
		return -1;
	*records[0] = record_of(fake.values[fake.revision], fake.revision);
	return 0;
}

static int fake_write(struct etcd_client *etcd, struct etcd_write writes[], size_t count,
		      bool trial, struct err *err)
{
	(void)etcd, (void)count, (void)trial;
	if (!request_arrives(err))
		return -1;
	const bool holds = writes->expected == fake.revision;
	if (holds)
		fake.values[++fake.revision] = writes->value;
	if (!answer_arrives(err))
		return -1;
	writes->revision = holds ? fake.revision : 0;
	return 0;
}

static int write_with(enum revert_method method, const char *now, const char *before,
		      struct fake faults, struct err *err)
{
	static const struct revert_io io = { fake_get, fake_put, fake_fetch, fake_write, NULL };

	fake = faults;
	fake.values[fake.revision = 1] = now;
	struct reversion r = { .resource = "secrets",
			       .arguments = "secret/db",
			       .api.arena = arena,
			       .method = method,
			       .now = { record_of(now, 1), object_at(1) },
			       .before = { record_of(before, 0),
					   method == REVERT_UPDATE ? parse(before) : NULL } };
	return revert_write(&io, &r, err);
}

static bool holds_content(const char *value)
{
	return tree_same(parse(fake.values[fake.revision]), parse(value)) ||
	       (value[0] == '{' &&
		object_same_content(arena, object_at(fake.revision), parse(value)));
}

static void check_fault(enum revert_method method, const char *now, enum fault fault, int at)
{
	struct err err = ERR_INIT;
	const int failed =
		write_with(method, now, OLD, (struct fake){ .fault_at = at, .fault = fault }, &err);

	if (fault == THEIR_CHANGE && fake.requests >= at) {
		CHECK(holds_content(THEIRS)); /* it is never overwritten */
		CHECK(failed);
		return;
	}
	CHECK(holds_content(OLD) || (failed && holds_content(now)));
	CHECK(!failed || err.text[0]);
	if (fake.requests < at || (method == REVERT_UPDATE && fault == THEIR_STATUS))
		CHECK_INT(failed, 0);
	if (method == REVERT_UPDATE && fault == ANSWER_LOST && at == 2)
		CHECK_INT(failed, 0); /* the update itself */
}

static void after_any_fault_it_is_old_or_new_and_success_means_old(void)
{
	for (enum fault fault = 0; fault < FAULTS; fault++)
		for (int at = 1; at <= 8; at++) {
			check_fault(REVERT_UPDATE, NEW, fault, at);
			check_fault(REVERT_DECRYPT, NEW, fault, at);
			check_fault(REVERT_OVERWRITE, "damaged", fault, at);
		}
}

static void an_old_version_that_cannot_be_read_does_not_stay(void)
{
	const struct fake sound = { .fault_at = 99 };
	struct err err = ERR_INIT;

	CHECK_INT(write_with(REVERT_DECRYPT, NEW, "retired", sound, &err), -1);
	CHECK(holds_content(NEW));
	CHECK_INT(write_with(REVERT_OVERWRITE, "damaged", "retired", sound, &err), -1);
	CHECK(holds_content("damaged"));

	/* The second request reads it back, and its error is none that we know. */
	const struct fake refusing = { .fault_at = 2, .fault = REFUSED };
	CHECK_INT(write_with(REVERT_OVERWRITE, "damaged", "retired", refusing, &err), -1);
	CHECK(holds_content("damaged"));
}

static void a_result_that_differs_is_an_alarm(void)
{
	struct err err = ERR_INIT;

	CHECK_INT(write_with(REVERT_UPDATE, NEW, OLD,
			     (struct fake){ .fault_at = 99, .mutates = true }, &err),
		  -1);
	CHECK_ERR(err, ERR_ALARM, "added injected");
}

TESTS(TEST(the_method_follows_from_what_can_be_read),
      TEST(the_update_has_the_old_content_and_the_new_identity),
      TEST(after_any_fault_it_is_old_or_new_and_success_means_old),
      TEST(an_old_version_that_cannot_be_read_does_not_stay),
      TEST(a_result_that_differs_is_an_alarm))
