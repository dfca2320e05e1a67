/* test_effects: small clusters then and now, with and without --keep-running. */
#include "base/json.h"
#include "base/test/check.h"
#include "base/yaml.h"
#include "workloads/effects.h"
#include "workloads/keep.h"
#include "workloads/settle.h"

#define ENDS "deletionTimestamp: '2026-01-01T00:00:00Z'"
#define OWNER(uid) "ownerReferences: [{kind: K, uid: " uid "}]"
#define OBJECT(key, uid, meta, rest) key ": {metadata: {uid: " uid ", " meta "}, " rest "}\n"
#define SPACE(meta) OBJECT("namespaces/a", "ns", meta, "")
#define CLAIM(meta, spec) OBJECT("persistentvolumeclaims/a/data", "c", meta, "spec: {" spec "}")
#define VOLUME                                                         \
	OBJECT("persistentvolumes/disk", "v", "",                      \
	       "spec: {claimRef: {namespace: a, name: data, uid: c}, " \
	       "persistentVolumeReclaimPolicy: Delete, csi: {volumeHandle: h}}")
#define WRITER(name, uid, owner)                           \
	OBJECT("pods/a/" name, uid, OWNER(owner),          \
	       "spec: {nodeName: w, volumes: [{name: x}, " \
	       "{persistentVolumeClaim: {claimName: data}}]}")
#define SET(uid, spec) OBJECT("statefulsets/a/db", uid, "", "spec: {" spec "}")
#define CRON(day)                           \
	OBJECT("cronjobs/a/daily", "d", "", \
	       "status: {lastScheduleTime: '2026-01-0" day "T00:00:00Z'}")
#define JOB(rest) OBJECT("jobs/a/once", "j", "", rest)
#define DONE "status: {conditions: [{type: Complete, status: 'True'}]}"
#define JOB_POD(phase) OBJECT("pods/a/once-1", "p", OWNER("j"), "status: {phase: " phase "}")
#define NODE(name, meta) OBJECT("minions/" name, name, meta, "")

static const struct tree *parse(struct arena *arena, const char *yaml)
{
	return yaml_parse(arena, yaml, strlen(yaml), 1 << 20, NO_ERR);
}

static void fill(struct objects *all, enum object_side side, const char *both, const char *own)
{
	const struct tree *map =
		parse(all->arena, arena_printf(all->arena, "x: x\n%s%s", both, own));

	for (const struct tree *at = map->first; at; at = at->next) {
		scoped(buf) struct buf json = BUF_INIT(4096);
		if (!at->text)
			json_write(at, true, &json, NO_ERR);
		objects_set(
			all, side, bolt_text(arena_printf(all->arena, "/r/%s", at->key)),
			bolt_text(at->text ? at->text : arena_strdup(all->arena, buf_str(&json))));
	}
}

static struct objects compare(const char *both, const char *then, const char *now, bool keeps)
{
	struct objects all = objects_new("/r");
	struct name_set hosts = { .count = 0 };

	name_set_add(&hosts, all.arena, "cp", 2);
	fill(&all, SIDE_TARGET, both, then);
	fill(&all, SIDE_PRESENT, both, now);
	objects_compare(&all);
	if (keeps)
		keep_running(&all, &hosts);
	return all;
}

static void test_effects(void)
{
	static const struct {
		const char *both, *then, *now, *plain, *kept;
	} rows[] = {
		{ CLAIM("", "") VOLUME, "", "", "", "" },
		{ VOLUME, CLAIM(ENDS, ""), CLAIM("", ""),
		  "erasedVolumes:disk resumedDeletions:data", "retainedVolumes:disk" },
		{ VOLUME CLAIM("", ""), SPACE(ENDS), SPACE(""),
		  "erasedVolumes:disk resumedDeletions:a", "retainedVolumes:disk" },
		{ VOLUME CLAIM(ENDS, ""), "", "", "", "retainedVolumes:disk" },
		{ "", "", SPACE("") CLAIM("", "") VOLUME, "forgottenVolumes:disk",
		  "retainedVolumes:disk" },
		{ "", CLAIM("", "") VOLUME, "", "returningVolumes:disk",
		  "returningVolumes:disk retainedVolumes:disk" },
		{ CLAIM("", ""), WRITER("db-0", "p", "s"), WRITER("db-0", "q", "s"),
		  "twoWriters:data endedPods:db-0", "" },
		{ CLAIM("", "") SET("s", "replicas: 1"), "", WRITER("db-0", "q", "s"),
		  "twoWriters:data endedPods:db-0", "" },
		{ CLAIM("", ""), SET("s", "replicas: 0"),
		  SET("s", "replicas: 1") WRITER("db-0", "q", "s"),
		  "endedPods:db-0 changedWorkloads:db", "changedWorkloads:db" },
		{ CLAIM("", "accessModes: [ReadWriteMany]"), WRITER("x", "p", "s"),
		  WRITER("z", "q", "s"), "endedPods:z", "" },
		/*
		 * The owner was made anew.  Only a pod of the same name waits for the one before.
		 */
		{ CLAIM("", ""), SET("s", "") WRITER("db-0", "p", "s"),
		  SET("t", "") WRITER("db-0", "q", "t"),
		  "twoWriters:data endedPods:db-0 changedWorkloads:db",
		  "endedPods:db-0 changedWorkloads:db" },
		{ CLAIM("", ""), WRITER("x", "p", "s"), SET("t", "") WRITER("z", "q", "t"),
		  "twoWriters:data endedPods:z changedWorkloads:db",
		  "twoWriters:data endedPods:z changedWorkloads:db" },
		{ VOLUME CLAIM(OWNER("s"), ""),
		  OBJECT("things/a/t", "t", ENDS, "")
			  OBJECT("statefulsets/a/db", "s", OWNER("t"), ""),
		  SET("s", ""), "erasedVolumes:disk", "retainedVolumes:disk" },
		{ "", VOLUME,
		  OBJECT("persistentvolumes/new", "w", "", "spec: {csi: {volumeHandle: h}}"),
		  "erasedVolumes:disk returningVolumes:disk forgottenVolumes:new",
		  "returningVolumes:disk retainedVolumes:disk" },
		{ CLAIM("", "") SET("s", "replicas: 1"), OBJECT("pods/a/db-0", "q", "", ""),
		  WRITER("db-0", "q", "s"), "twoWriters:data endedPods:db-0", "" },
		{ "", CRON("1"), CRON("2"), "repeatedJobs:daily", "" },
		{ "", JOB(""), JOB(DONE), "repeatedJobs:once", "" },
		{ "", JOB("") JOB_POD("Running"), JOB(DONE) JOB_POD("Succeeded"), "", "" },
		{ "", JOB("") JOB_POD("Running"), "", "", "undecided:once" },
		{ "", JOB("spec: {backoffLimit: 6}") JOB_POD("Running"), "", "repeatedJobs:once",
		  "undecided:once" },
		{ "", NODE("cp", "") NODE("old", ""), NODE("new", ""),
		  "returningNodes:cp returningNodes:old changedNodes:new",
		  "returningNodes:cp undecided:old" },
		{ "", NODE("old", ""), "", "returningNodes:old", "returningNodes:old" },
		{ "", NODE("w", ""), NODE("w", "labels: {a: b}"), "changedNodes:w", "" },
		{ "", OBJECT("secrets/a/s", "s", "", "data: a"),
		  OBJECT("secrets/a/s", "s", "", "data: b"), "returningAccess:s",
		  "returningAccess:s" },
		{ "", OBJECT("roles/a/r", "r", "", "rules: a"),
		  OBJECT("roles/a/r", "r", "labels: x", "rules: a"), "", "" },
		{ "", OBJECT("serviceaccounts/a/s", "s", "", ""),
		  OBJECT("serviceaccounts/a/s", "t", "", ""), "returningAccess:s",
		  "returningAccess:s" },
		{ "", "pods/a/p: k8s:enc:a", "pods/a/p: k8s:enc:b", "unreadable:p",
		  "unreadable:p" },
	};

	for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
		scoped(objects) struct objects all =
			compare(rows[i / 2].both, rows[i / 2].then, rows[i / 2].now, i % 2);
		const struct effects found = effects_find(&all, all.arena);
		scoped(buf) struct buf got = BUF_INIT(1024);
		for (const struct tree *e = effects_document(&found, all.arena)->first; e;
		     e = e->next)
			for (const struct tree *o = tree_first(e, "objects"); o; o = o->next)
				buf_addf(&got, "%s%s:%s", got.len ? " " : "",
					 tree_string(e, "effect"), tree_string(o, "name"));
		CHECK_STR(buf_str(&got), i % 2 ? rows[i / 2].kept : rows[i / 2].plain);
	}
}

/*
 * Whatever has become of a claim, its namespace and its owner, the claim stays or the volume is
 * retained.
 */
static void test_no_volume_is_erased(void)
{
	static const char *const claims[] = { "", CLAIM(ENDS, ""), CLAIM(OWNER("s"), ""),
					      CLAIM("", "") };
	static const char *const spaces[] = { SPACE(ENDS), SPACE("") };
	static const char *const owners[] = { OBJECT("statefulsets/a/db", "s", ENDS, ""),
					      SET("s", "") };

	for (unsigned i = 0; i < 256; i++) {
		scoped(mem) char *then =
			mem_printf("%s%s%s", claims[i & 3], spaces[i >> 2 & 1], owners[i >> 3 & 1]);
		scoped(mem) char *now = mem_printf("%s%s%s", claims[i >> 4 & 3], spaces[i >> 6 & 1],
						   owners[i >> 7]);
		scoped(objects) struct objects all = compare(VOLUME, then, now, true);
		scoped(buf) struct buf result = BUF_INIT(4096);
		struct bolt_slice key;
		for (size_t k = 0; k < all.by_key.size; k++) {
			const struct object *o = key_table_at(&all.by_key, k, &key);
			if (o && o->values[SIDE_RESULT].len)
				buf_adds(&result, bolt_strdup(all.arena, o->values[SIDE_RESULT]));
		}
		const char *text = buf_str(&result);
		CHECK(strstr(text, "Retain") ||
		      (strstr(text, "{\"uid\":\"c\"") && !strstr(text, "\"c\",\"deletion") &&
		       !strstr(text, "\"ns\",\"deletion") &&
		       !(strstr(text, "ownerReferences") && strstr(text, "\"s\",\"deletion"))));
	}
}

static void test_a_protocol_buffer_keeps_its_other_fields(void)
{
	static const char before[] = "k8s\0\x0a\x12\x12\x10PersistentVolume\x12\x0d\x12\x0b\x2a\x06"
				     "Delete\x32\x01x\x1a\0",
			  after[] = "k8s\0\x0a\x12\x12\x10PersistentVolume\x12\x0e\x12\x0c\x2a\x07"
				    "Recycle\x32\x01x\x1a\0";
	scoped(arena) struct arena *arena = arena_new();
	const struct bolt_slice got =
		stored_object_with(arena, key_of(before), "spec.none", bolt_text("x"));

	CHECK(got.data == (const uint8_t *)before);
	CHECK(!bolt_compare(stored_object_with(arena, (struct bolt_slice){ got.data, got.len - 1 },
					       PATH_RECLAIM_POLICY, bolt_text("Recycle")),
			    (struct bolt_slice){ (const uint8_t *)after, sizeof(after) - 1 }));
}

static void test_what_is_waited_for(void)
{
	for (int keeps = 0; keeps < 2; keeps++) {
		scoped(objects) struct objects all = compare(SET("s", ""), WRITER("db-0", "p", "s"),
							     WRITER("db-0", "q", "s"), keeps);
		const struct tree *plan = settle_plan(&all, all.arena);
		CHECK_INT(tree_is_true(tree_get(plan, "workloads"), "a/statefulsets/db"), !keeps);
		CHECK_INT(tree_is_true(tree_get(plan, "nodes"), "w"), !keeps);
	}
}

static void test_readiness(void)
{
	static const char *const not_ready[] = {
		"{metadata: {generation: 2}, status: {observedGeneration: 1}}",
		"{spec: {replicas: 2}, status: {readyReplicas: 2, updatedReplicas: 1}}",
		"{spec: {replicas: 2}, status: {readyReplicas: 1, updatedReplicas: 2}}",
		"{spec: {replicas: 0}, status: {replicas: 1}}",
		"{kind: DaemonSet, status: {desiredNumberScheduled: 1, numberReady: 1}}",
	};
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *none = parse(arena, "items: []");
	const struct tree *one = parse(arena, "items: [{metadata: {name: a-w, uid: a}, status: "
					      "{conditions: [{type: Ready, status: 'True'}]}}]");

	for (size_t i = 0; i < sizeof(not_ready) / sizeof(not_ready[0]); i++)
		CHECK(!workload_is_ready(parse(arena, not_ready[i])));
	CHECK(workload_is_ready(parse(arena, "{spec: {replicas: 1, updateStrategy: {type: "
					     "OnDelete}}, status: {readyReplicas: 1}}")));
	CHECK(kubelet_has_caught_up("cp", one, one));
	CHECK(!kubelet_has_caught_up("cp", one, none));
	CHECK(!kubelet_has_caught_up("cp", none, one));
	CHECK(kubelet_has_caught_up("w", none, one)); /* there it is a static pod */
}

TESTS(TEST(test_effects), TEST(test_no_volume_is_erased),
      TEST(test_a_protocol_buffer_keeps_its_other_fields), TEST(test_what_is_waited_for),
      TEST(test_readiness))
