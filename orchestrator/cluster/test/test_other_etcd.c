/*
 * test_other_etcd: which resources an API server's manifest sends to another etcd.
 */
#include "base/test/check.h"
#include "base/yaml.h"
#include "cluster/other_etcd.h"
#include "plugin/status/status.h"

#define FLAG "--etcd-servers-overrides="

static struct discovery d;

/* Two nodes; the second one's API server has these flags. */
static void read_manifests(struct arena *arena, const char *first, const char *second)
{
	struct err err = ERR_INIT;
	const char *text =
		arena_printf(arena,
			     "spec: {containers: [{name: kube-apiserver, command: [kube-apiserver, "
			     "'--etcd-servers=https://127.0.0.1:2379', '%s', '%s']}]}",
			     first, second ? second : "--v=1");

	d = (struct discovery){ .arena = arena, .cluster.count = 2 };
	d.cluster.members[0].client_url = "https://10.0.0.1:2379";
	d.cluster.members[1].client_url = "https://10.0.0.2:12379";
	const struct tree *pod = yaml_parse(arena, text, strlen(text), MANIFEST_MAX, &err);
	CHECK_INT(static_pod_apiserver(arena, pod, &d.hosts[1].api, &err), 0);
}

static void test_resources(void)
{
	static const struct {
		const char *first, *second, *want;
		bool matters;
	} cases[] = {
		{ "--v=2", NULL, NULL, false },
		{ FLAG, NULL, NULL, false },
		{ FLAG "/events#https://10.0.0.9:2379", NULL, "events", false },
		{ FLAG "/events#https://127.0.0.1:2381", FLAG "events.k8s.io/events#https://e:2379",
		  "events, events.events.k8s.io", false },
		{ FLAG "/pods#https://a:2379;https://b:2379,/events#https://a:2379", NULL,
		  "pods, events", true },
		{ FLAG "coordination.k8s.io/leases#https://a:2379", FLAG "/events#https://a:2379",
		  "leases.coordination.k8s.io, events", true },
		{ FLAG "/pods#https://a:2379", FLAG "/pods#https://b:2379", "pods", true },
		/* the same etcd, by other names */
		{ FLAG "/pods#https://localhost:2379;https://10.0.0.2:12379", NULL, NULL, false },
		{ FLAG "/pods#https://10.0.0.1:2379;https://10.0.0.1:2381", NULL, "pods", true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		read_manifests(arena, cases[i].first, cases[i].second);
		CHECK_STR(other_etcd_resources(&d, NULL), cases[i].want);
		CHECK_INT(other_etcd_matters(cases[i].want), cases[i].matters);
	}
}

static void test_with_metadata(void)
{
	scoped(arena) struct arena *arena = arena_new();

	read_manifests(arena, FLAG "/events#https://a:2379,/pods#https://a:2379", NULL);
	CHECK_STR(other_etcd_resources(&d, "secrets, pods"), "secrets, pods, events");
}

static size_t count_alarms(const char *flag)
{
	scoped(arena) struct arena *arena = arena_new();
	struct status s = { .arena = arena, .found = &d };

	read_manifests(arena, flag, NULL);
	d.hosts[0].node.name = d.hosts[1].node.name = "cp";
	status_find_alarms(&s);
	return s.alarm_count;
}

static void test_alarm(void)
{
	const size_t others = count_alarms("--v=2");

	CHECK_INT(count_alarms(FLAG "/events#https://a:2379"), others);
	CHECK_INT(count_alarms(FLAG "/pods#https://a:2379"), others + 1);
}

TESTS(TEST(test_resources), TEST(test_with_metadata), TEST(test_alarm))
