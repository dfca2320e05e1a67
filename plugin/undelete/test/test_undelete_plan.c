/* What comes back, in which order and why: tables for the functions of plan.h. */
#include "base/test/check.h"
#include "base/yaml.h"
#include "plugin/undelete/undelete.h"

/*
 * An object is "KEY FIELDS": its key below /registry, and YAML without the outer braces.  Its uid
 * is its name, unless it has one.  The key may follow a mark: * it is asked for; ! it is opaque,
 * and went in the same incident.
 */
struct row {
	const char *name;
	const char *before[12], *now[8];
	const char *order;     /* the names that are written */
	const char *says;      /* part of "NAME: REASON" of the others, and of the flags below */
	const char *shortfall; /* the names that are not as they were; NULL: none */
	bool restart;
};

#define NS "namespaces/a"
#define CRD "apiextensions.k8s.io/customresourcedefinitions/certs.x.io"
#define SERVED " spec: {versions: [{name: v1, served: true}]}"
#define DELETING " metadata: {deletionTimestamp: t, finalizers: [f]}"
#define OWNED(uid) " metadata: {ownerReferences: [{uid: " uid "}]}"
#define PVC "persistentvolumeclaims/a/data"
#define ON_PV " spec: {volumeName: pv}"
#define PV(policy)                                                                \
	"persistentvolumes/pv spec: {persistentVolumeReclaimPolicy: " policy ", " \
	"claimRef: {namespace: a, name: data, uid: data}}"
#define OF_SHOP " metadata: {annotations: {" HELM_RELEASE ": shop, " HELM_NAMESPACE ": a}}"
#define RELEASE(status) \
	"secrets/a/sh.helm.release.v1.shop.v2 metadata: {labels: {owner: helm, status: " status "}}"
#define HOOK(more)                                                                                \
	"validatingwebhookconfigurations/hook webhooks: [{" more "clientConfig: {service: "       \
	"{namespace: a, name: svc}}, rules: [{operations: [CREATE], apiGroups: [''], resources: " \
	"[pods]}]}]"

static const struct row rows[] = {
	{ "what others depend on comes first, and webhooks last",
	  { "*" NS, "*" CRD SERVED, "x.io/certs/a/cert", "deployments/a/web", "secrets/a/key",
	    "*validatingwebhookconfigurations/hook", "serviceaccounts/a/sa", PVC ON_PV,
	    PV("Retain") },
	  .order = "certs.x.io pv data key sa web cert a hook" },
	{ "Flux comes after the namespace, or it would create one",
	  { "*" NS, "*k.toolkit.fluxcd.io/kustomizations/flux/apps" },
	  { "namespaces/flux" },
	  .order = "a apps" },
	{ "a Secret comes before the custom object that owns it, and so do other dependents",
	  { "*x.io/certs/a/cert", "x.io/certs/a/request" OWNED("cert"),
	    "secrets/a/key" OWNED("cert") },
	  { NS, CRD SERVED },
	  .order = "key request cert",
	  .restart = true },
	{ "an opaque Secret of the same incident comes with what may own it",
	  { "*x.io/certs/a/cert", "!secrets/a/key", "!secrets/b/other" },
	  { NS, CRD SERVED, "namespaces/b" },
	  .order = "key cert",
	  .restart = true },
	{ "but not with a ConfigMap",
	  { "*configmaps/a/c", "!secrets/a/key" },
	  { NS },
	  .order = "c" },
	{ "built-in owners come first, and their pods are not missed",
	  { "*deployments/a/web", "replicasets/a/rs" OWNED("web"), "pods/a/pod" OWNED("rs") },
	  { NS },
	  .order = "web rs",
	  "pod: controllers recreate",
	  .restart = true },
	{ "an object whose owner is gone is left out",
	  { "*configmaps/a/c" OWNED("web"), "deployments/a/web" },
	  { NS },
	  .order = "",
	  "c: the owner deployments/web is gone",
	  "c" },

	{ "the deletion of a PVC in use is cancelled",
	  { "*" PVC ON_PV },
	  { NS, PVC DELETING "," ON_PV, PV("Delete") },
	  .order = "data",
	  "data at risk" },
	{ "so is that of any object",
	  { "*configmaps/a/c" },
	  { NS, "configmaps/a/c" DELETING },
	  .order = "c" },
	{ "a PVC that its namespace will take is at risk",
	  { "*" NS, PVC ON_PV },
	  { NS DELETING, PVC ON_PV, PV("Delete") },
	  .order = "a",
	  "data at risk",
	  .restart = true },
	{ "of two versions of it the intact one is taken, not the newer",
	  { "*" PVC ON_PV, "*" PVC DELETING "," ON_PV },
	  { NS, PVC DELETING "," ON_PV, PV("Delete") },
	  .order = "data",
	  "data at risk" },
	{ "a pod must end first",
	  { "*pods/a/pod" },
	  { NS, "pods/a/pod metadata: {deletionTimestamp: t}" },
	  .order = "",
	  "pod: kubelet is still ending it",
	  "pod" },
	{ "a retained volume comes with its PVC",
	  { "*" PVC ON_PV, PV("Retain") },
	  { NS },
	  .order = "pv data" },
	{ "an erased one does not",
	  { "*" PVC ON_PV, PV("Delete") },
	  { NS },
	  .order = "",
	  "data: the volume is gone...data lost",
	  "data" },
	{ "a volume gets the policy Delete back only after its PVC",
	  { "*" PVC ON_PV, PV("Delete") },
	  { NS, PVC DELETING "," ON_PV, PV("Retain") "," DELETING },
	  .order = "data pv" },
	{ "not while that goes on",
	  { "*" PV("Delete") },
	  { NS, PVC DELETING "," ON_PV, PV("Retain") "," DELETING },
	  .order = "",
	  "pv: its PVC is being deleted",
	  "pv" },
	{ "nor if another PVC has that name",
	  { "*" PV("Delete") },
	  { NS, PVC " metadata: {uid: new}", PV("Retain") "," DELETING },
	  .order = "",
	  "pv: its PVC was recreated",
	  "pv" },
	{ "and never without it",
	  { "*" PV("Delete") },
	  { NS, PV("Retain") "," DELETING },
	  .order = "",
	  "pv: its reclaim policy was not Retain",
	  "pv" },

	{ "a release has its cluster-wide objects and its older Secrets",
	  { "*" RELEASE("deployed"), "secrets/a/sh.helm.release.v1.shop.v1",
	    "clusterroles/role" OF_SHOP, "secrets/a/sh.helm.release.v1.shop.eu.v1",
	    "configmaps/a/other" },
	  { NS },
	  .order = "role sh.helm.release.v1.shop.v1 sh.helm.release.v1.shop.v2" },
	{ "the mark of helm uninstall --keep-history is taken off",
	  { "*" RELEASE("deployed") },
	  { NS, RELEASE("uninstalled") },
	  .order = "sh.helm.release.v1.shop.v2" },

	{ "a recreated Secret or PVC is not back; what Kubernetes recreates is no loss",
	  { "*" NS, "secrets/a/db", PVC ON_PV, "serviceaccounts/a/default" },
	  { NS, "secrets/a/db metadata: {uid: new}", PVC " metadata: {uid: new}", PV("Retain"),
	    "serviceaccounts/a/default metadata: {uid: new}" },
	  .order = "",
	  "data: ...old volume pv is not back, and still exists...db: ...old passwords",
	  "data db" },
	{ "a Node whose podCIDR is taken is left out",
	  { "*minions/old spec: {podCIDRs: [10.1.0.0/24]}" },
	  { "minions/new spec: {podCIDRs: [10.1.0.0/24]}" },
	  .order = "",
	  "old: podCIDR 10.1.0.0/24 is taken by Node new",
	  "old" },
	{ "a webhook that would block its own pods is left out",
	  { "*" NS, "services/specs/a/svc", "deployments/a/web", "*" HOOK("") },
	  .order = "svc web a",
	  "hook: the webhook would block its own pods",
	  "hook" },
	{ "one that is live is named",
	  { "*" NS, "services/specs/a/svc", "deployments/a/web" },
	  { HOOK("") },
	  .order = "svc web a",
	  .shortfall = "svc" },
	{ "not if it fails open",
	  { "*" NS, "services/specs/a/svc", "deployments/a/web" },
	  { HOOK("failurePolicy: Ignore, ") },
	  .order = "svc web a" },
	{ "nor if it exempts its namespace",
	  { "*" NS " metadata: {labels: {n: a}}", "services/specs/a/svc", "deployments/a/web" },
	  { HOOK("namespaceSelector: {matchExpressions: [{key: n, operator: NotIn, values: "
		 "[a]}]}, ") },
	  .order = "svc web a" },
};

static struct item *parse_item(struct arena *arena, const char *text)
{
	struct item *item = arena_alloc(arena, sizeof(*item));
	const bool opaque = *text == '!';
	struct err err = ERR_INIT;

	item->requested = *text == '*';
	item->same_incident = opaque;
	text += item->requested || opaque;
	const size_t len = strcspn(text, " ");
	item->before.key = arena_printf(arena, "/registry/%.*s", (int)len, text);
	item->before.value = opaque ? "k8s:enc:aescbc:v1:key1:" : "{}";
	item->before.len = strlen(item->before.value);
	CHECK(object_id_of(arena, "/registry", item->before.key, &item->id));
	item->whole_release = item->requested && object_id_release(arena, &item->id);
	if (opaque)
		return item;
	const char *fields = text + len, *meta = strstr(fields, "metadata: {");
	const char *yaml =
		strstr(fields, "metadata: {uid") ? arena_printf(arena, "{%s}", fields)
		: meta ? arena_printf(arena, "{%.*smetadata: {uid: %s, %s}", (int)(meta - fields),
				      fields, item->id.name, meta + strlen("metadata: {"))
		       : arena_printf(arena, "{metadata: {uid: %s},%s}", item->id.name, fields);
	item->object = yaml_parse(arena, yaml, strlen(yaml), 4096, &err);
	CHECK_STR(err.text, "");
	item->uid = stored_object_meta(item->object, "uid");
	return item;
}

static struct cluster_state make_state(struct arena *arena, const struct row *row)
{
	static const char config[] = "{resources: [{resources: [secrets], providers: "
				     "[{aescbc: {keys: [{name: key1}]}}, {identity: {}}]}]}";
	struct etcd_records *keys = arena_alloc(arena, sizeof(*keys));
	struct api_resources *resources = arena_alloc(arena, sizeof(*resources));
	const struct tree **objects = arena_alloc(arena, 8 * sizeof(struct tree *));
	scoped(items) struct items now = { .list = NULL };
	struct err err = ERR_INIT;

	for (size_t i = 0; row->now[i]; i++)
		items_add(&now, parse_item(arena, row->now[i]));
	items_link(&now, "/registry", arena);
	keys->list = arena_alloc(arena, 8 * sizeof(*keys->list));
	for (; keys->count < now.count; keys->count++) {
		keys->list[keys->count] = now.list[keys->count]->before;
		objects[keys->count] = now.list[keys->count]->object;
	}
	resources->list = arena_alloc(arena, 12 * sizeof(*resources->list));
	for (size_t i = 0; row->before[i]; i++) {
		const struct object_id id = parse_item(arena, row->before[i])->id;
		resources->list[resources->count++] =
			(struct api_resource){ id.resource, id.group,
					       .path = arena_printf(arena, "/api/v1/%s",
								    id.resource) };
	}
	return (struct cluster_state){
		"/registry",
		keys,
		objects,
		resources,
		.apiservers = { { "cp-1", yaml_parse(arena, config, strlen(config), 4096, &err) } },
		.apiserver_count = 1,
		.arena = arena
	};
}

static void check_row(const struct row *row)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(items) struct items items = { .list = NULL }, order = { .list = NULL };
	const struct cluster_state state = make_state(arena, row);
	const char *written = "", *says = "", *shortfall = NULL;

	for (size_t i = 0; row->before[i]; i++) {
		items_add(&items, parse_item(arena, row->before[i]));
		items.list[i]->before.modified = i + 1;
	}
	items_link(&items, "/registry", arena);
	items_choose(&items);
	items_classify(&items, &state);
	items_order(&items, &order);
	for (size_t i = 0; i < order.count; i++)
		written = arena_join_list(arena, written, " ", order.list[i]->id.name);
	for (size_t i = 0; i < items.count; i++) {
		const struct item *item = items.list[i];
		says = arena_printf(arena, "%s %s: %s%s%s", says, item->id.name,
				    item->reason ? item->reason : "",
				    item->data_at_risk ? " data at risk" : "",
				    item->data_lost ? " data lost" : "");
		if (item_shortfall(item))
			shortfall = arena_join_list(arena, shortfall, " ", item->id.name);
	}
	CHECK_STR(written, row->order);
	CHECK_HAS(says, row->says ? row->says : "");
	CHECK(!strstr(says, "at risk") || (row->says && strstr(row->says, "at risk")));
	CHECK_STR(shortfall, row->shortfall);
	CHECK_INT(items_need_restart(&items) != NULL, row->restart);
}

static void plans(void)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const int before = check_failures;
		check_row(&rows[i]);
		if (check_failures != before)
			fprintf(stderr, "    in: %s\n", rows[i].name);
	}
}

static void an_incident_is_a_burst(void)
{
	struct deletion list[] = {
		{ .revision = 10, .began = 10, .time = 100 },
		{ .revision = 20, .began = 20, .time = 130 },
		{ .revision = 30, .began = 30, .time = 150, .routine = true },
		{ .revision = 40, .began = 40, .time = 161 },
		{ .revision = 50, .began = 20, .time = 130, .along = true },
		{ .revision = 60, .began = 60, .time = 170 },
		{ .revision = 70, .began = 70, .time = 171, .id = { "nodes", "", "", "a" } },
		{ .revision = 80, .began = 80, .time = 172 },
		{ .revision = 90, .began = 90, .time = 173, .id = { "nodes", "", "", "b" } },
	};
	const uint64_t incidents[] = { 10, 10, 0, 40, 10, 40, 70, 40, 70 };
	const struct deletion_list all = { list, 9 };

	for (size_t i = 0; i < all.count; i++)
		if (!list[i].id.resource)
			list[i].id = (struct object_id){ "secrets", "", "a", "b" };
	incidents_assign(&all);
	for (size_t i = 0; i < all.count; i++)
		CHECK_INT(incident_at(&all, list[i].revision), incidents[i]);
	CHECK_INT(incident_at(&all, 11), 0);
}

static void an_incident_is_named_by_its_big_things(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct deletion list[] = {
		{ .id = { "services", "", "a", "web" } },
		{ .id = { "configmaps", "", "a", "settings" } },
		{ .id = { "secrets", "", "a", "sh.helm.release.v1.shop.v1" } },
		{ .id = { "secrets", "", "a", "sh.helm.release.v1.shop.v2" } },
		{ .id = { "namespaces", "", "", "a" } },
	};
	const struct deletion *roots[] = { list, list + 1, list + 2, list + 3, list + 4 };

	CHECK_STR(incident_text(arena, roots, 5, 3),
		  "release/shop, namespaces/a, services/web and 1 more");
}

static void http_500_does_not_prove_a_wrong_key(void)
{
	CHECK(api_cannot_decrypt(500, "Internal error occurred: invalid padding on input"));
	CHECK(api_cannot_decrypt(500,
				 "Internal error occurred: cipher: message authentication failed"));
	CHECK(!api_cannot_decrypt(500, "etcdserver: request timed out"));
	CHECK(!api_cannot_decrypt(500,
				  "failed to decrypt DEK, error: rpc error: code = Unavailable"));
	CHECK(!api_cannot_decrypt(500,
				  "StorageError: corrupt object: conversion webhook for x failed"));
}

static void what_was_put_goes_unless_it_was_read_back(void)
{
	static const char kms[] = "failed to decrypt DEK, error: no such key";
	static const struct {
		bool is_ours;
		long status;
		const char *body;
		bool is_last_try, goes;
	} cases[] = {
		{ true, 200, "{}", true, false },
		{ true, 500, kms, false, true },
		{ true, 404, "", false, false },
		{ true, 404, "", true, true },
		{ true, 0, "", false, false },
		{ true, 0, "", true, true },
		{ false, 500, kms, true, false },
		{ false, 0, "", true, false },
		{ false, 500, "invalid padding on input", false, true },
	};

	for (size_t i = 0; i < LENGTH(cases); i++)
		CHECK_INT(unread_value_must_go(cases[i].is_ours, cases[i].status, cases[i].body,
					       cases[i].is_last_try),
			  cases[i].goes);
}

static void a_json_object_loses_only_the_marks_of_its_deletion(void)
{
	scoped(arena) struct arena *arena = arena_new();
	static const char value[] =
		"{\"kind\":\"CustomResourceDefinition\",\"metadata\":{\"deletionTimestamp\":\"t\","
		"\"finalizers\":[\"f\",\"orphan\"],\"uid\":\"u\"},\"spec\":{\"finalizers\":["
		"\"orphan\"]},"
		"\"status\":{\"conditions\":[{\"type\":\"Established\"},{\"type\":\"Terminating\"}]"
		"}}";
	size_t len = strlen(value);

	CHECK_STR(stored_object_undeleted(arena, value, &len),
		  "{\"kind\":\"CustomResourceDefinition\",\"metadata\":{\"finalizers\":[\"f\"],"
		  "\"uid\":\"u\"},\"spec\":{\"finalizers\":[\"orphan\"]},"
		  "\"status\":{\"conditions\":[{\"type\":\"Established\"}]}}\n");
}

TESTS(TEST(plans), TEST(an_incident_is_a_burst), TEST(an_incident_is_named_by_its_big_things),
      TEST(http_500_does_not_prove_a_wrong_key), TEST(what_was_put_goes_unless_it_was_read_back),
      TEST(a_json_object_loses_only_the_marks_of_its_deletion))
