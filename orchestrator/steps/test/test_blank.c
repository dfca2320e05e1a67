/* What check-blank refuses, before anything is changed. */
#include "base/test/check.h"
#include "base/yaml.h"
#include "play/test/fake_node.h"
#include "steps/rebuild.h"

/* The name of the one check that fails with that answer; "": none does. */
static const char *failing(struct fake_answer answer, const char *need, const char *pod)
{
	const struct fake_answer answers[] = { answer, { .has = NULL } };
	const struct play_node *self;
	struct fake_world world;
	struct err err = ERR_INIT;
	const char *name = "";

	fake_world_open_as(&world, FAKE_BLANK, 1, false);
	world.ctx.rebuild = world.rebuild;
	world.nodes[0].answers = answers;
	if (need)
		tree_add(world.rebuild->nodes[0].needs, tree_new_string(world.cluster.arena, need));
	if (pod)
		tree_set_shared(world.cluster.arena, world.rebuild->nodes[0].pods, "",
				yaml_parse(world.cluster.arena, pod, strlen(pod), 4096, &err));
	scoped(mem) char *before = fake_world_tree(&world);
	const int failed = step_check_blank(world.fleet_nodes, &world.ctx, deadline_in(5000), &err);
	scoped(mem) char *after = fake_world_tree(&world);

	CHECK_STR(after, before);
	self = world.play_nodes;
	for (size_t i = 0; i < self->check_count; i++)
		if (self->checks[i].err.code)
			name = *name ? "several" : self->checks[i].name;
	CHECK_INT(failed, *name ? -1 : 0);
	CHECK(!failed || err.hint[0]);
	CHECK(!failed || !pod || strstr(err.text, "the static pod kube-vip cannot start"));
	fake_world_close(&world);
	return name;
}

static void test_refusals(void)
{
	const struct {
		struct fake_answer answer;
		const char *need, *check;
	} cases[] = {
		{ { "kubeadm version", .out = "v1.37.9\n" }, "/etc/kubelet-flags", "" },
		{ { "kubeadm version", .out = "v1.38.0\n" }, NULL, "kubeadm" },
		{ { "kubeadm version", .status = 127 }, NULL, "kubeadm" },
		{ { "systemctl cat kubelet", .status = 1 }, NULL, "kubeadm" },
		{ { script_in_use, .out = "/var/lib/etcd/member/snap/db\n" }, NULL, "blank" },
		{ { script_addresses, .out = "2: eth0 inet 127.0.0.11/8\n" }, NULL, "address" },
		{ { script_missing_images, .out = "r/etcd:3.5\n" }, NULL, "images" },
		{ { script_listeners, .out = "10.0.0.1/6443\n" }, NULL, "old-nodes" },
		{ { .has = NULL }, "/run/kms/socket", "files" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(failing(cases[i].answer, cases[i].need, NULL), cases[i].check);
}

static void test_other_pods(void)
{
	const struct fake_answer none = { .has = NULL }, no_image = { " r/vip", .out = "r/vip\n" };
	const char *any = "{name: kube-vip, images: [r/vip], interfaces: []}",
		   *named = "{name: kube-vip, images: [r/vip], interfaces: [ens192]}";

	CHECK_STR(failing(none, NULL, any), "");
	CHECK_STR(failing(no_image, NULL, any), "pods");
	CHECK_STR(failing(none, NULL, named), "pods");
}

TESTS(TEST(test_refusals), TEST(test_other_pods))
