/*
 * test_kubelet: a kubelet that started while the API was down ignores removed manifests.
 */
#include "base/test/check.h"
#include "play/test/fake_clock.h"
#include "play/test/fake_node.h"

static struct fake_world world;

static void run_steps(const char *const names[])
{
	for (; *names; names++) {
		const struct step_type *type = step_type_find(*names);
		struct err err = ERR_INIT;
		type->run(&world.fleet_nodes[0], &world.ctx, deadline_in(type->timeout_ms), &err);
		CHECK_STR(err.text, "");
		fake_tick(&world.nodes[0]);
	}
}

static struct fake_machine *restore_until_stop(bool offline, const struct fake_answer *answers)
{
	fake_clock_stand_still();
	fake_world_open(&world, 1, false);
	world.nodes[0].machine->kubelet_offline = offline;
	world.nodes[0].answers = answers;
	run_steps(argv("check-nodes", "lock-nodes", "put-snapshot", "build-member", "prepare-stop",
		       "stop-controllers"));
	return world.nodes[0].machine;
}

static struct fake_machine *restore_until_etcd_starts(bool offline,
						      const struct fake_answer *answers)
{
	struct fake_machine *machine = restore_until_stop(offline, answers);

	run_steps(argv("stop-apiserver", "stop-etcd", "swap-data", "start-etcd"));
	return machine;
}

static void check_all_pods_run(const struct fake_machine *machine, const char *token)
{
	run_steps(argv("start-apiserver", "start-controllers"));
	CHECK(machine->etcd_pid && machine->api_pid && machine->controllers[0]);
	CHECK_STR(machine->etcd_data, token);
}

static void test_restarted_only_if_offline(void)
{
	for (int offline = 0; offline < 2; offline++) {
		const struct fake_machine *machine = restore_until_etcd_starts(offline, NULL);
		check_all_pods_run(machine, FAKE_TOKEN);
		CHECK_INT(machine->kubelet_restarts, offline);
		fake_world_close(&world);
	}
}

/* The restarted kubelet has not seen the API either.  With its own --root-dir it shows no pods. */
static void test_undo(void)
{
	const struct fake_answer no_signs[] = { { "/var/lib/kubelet/pods", 0, NULL, ERR_INIT },
						{ .has = NULL } };

	for (int hidden = 0; hidden < 2; hidden++) {
		const struct fake_machine *machine =
			restore_until_etcd_starts(true, hidden ? no_signs : NULL);
		CHECK(machine->etcd_pid);
		world.ctx.undoing = true;
		if (hidden) /* and another process does the undo */
			world.play_nodes[0].services.kubelet_restarted = false;
		run_steps(argv("stop-etcd", "swap-data-back", "start-etcd"));
		check_all_pods_run(machine, FAKE_OLD_TOKEN);
		fake_world_close(&world);
	}
}

/* It would take writes before the point of no return. */
static void test_late_apiserver_is_killed(void)
{
	struct fake_machine *machine = restore_until_stop(true, NULL);

	run_steps(argv("stop-apiserver", "stop-etcd", "swap-data"));
	machine->api_pid = ++machine->next_pid;
	machine->api_data[0] = '\0';
	run_steps(argv("start-etcd"));
	CHECK(machine->etcd_pid && !machine->api_pid);
	fake_world_close(&world);
}

/* A process that cannot be killed is a reason for an undo, so it must not block the undo. */
static void test_undo_with_unkillable_process(void)
{
	const struct fake_machine *machine = restore_until_stop(false, NULL);
	struct err err = ERR_INIT;

	world.nodes[0].stubborn = true;
	step_stop_apiserver(&world.fleet_nodes[0], &world.ctx, deadline_in(60000), &err);
	CHECK_INT(err.code, ERR_TIMEOUT);
	world.ctx.undoing = true;
	run_steps(argv("start-apiserver"));
	CHECK(machine->manifests[0] && machine->manifests[1]);
	fake_world_close(&world);
}

TESTS(TEST(test_restarted_only_if_offline), TEST(test_undo), TEST(test_late_apiserver_is_killed),
      TEST(test_undo_with_unkillable_process))
