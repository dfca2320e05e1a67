/* fake_unit: the part of a fake node that is systemd, with a unit for etcd. */
#include "base/mem.h"
#include "fake_files.h"
#include "fake_node.h"

#include <stdio.h>

#define CONDITION "\nConditionPathExists="

enum { CONDITIONS = sizeof(((struct fake_machine *)0)->unit_conditions) / 128 };

bool fake_unit_is_held(const struct fake_node *fake)
{
	for (size_t i = 0; i < CONDITIONS && fake->machine->unit_conditions[i][0]; i++) {
		const char *condition = fake->machine->unit_conditions[i];
		const bool is_negated = *condition == '!';
		scoped(mem) char *path = mem_printf("%s%s", fake->root, condition + is_negated);
		if (fake_exists(path) == is_negated)
			return true;
	}
	return false;
}

static void reload(struct fake_node *fake)
{
	scoped(mem) char *directory =
		mem_printf("%s/etc/systemd/system/" FAKE_UNIT ".d", fake->root);
	scoped(fake_names) struct fake_names names = fake_list(directory);
	size_t count = 0;

	memset(fake->machine->unit_conditions, 0, sizeof(fake->machine->unit_conditions));
	fake->machine->unit_joins = false;
	for (size_t i = 0; i < names.count; i++) {
		scoped(mem) char *path = mem_printf("%s/%s", directory, names.list[i]);
		scoped(buf) struct buf text = BUF_INIT(4096);
		if (names.list[i][0] == '.' || !fake_read(path, &text))
			continue;
		if (strstr(buf_str(&text), "--initial-cluster-state=existing"))
			fake->machine->unit_joins = true;
		for (const char *at = buf_str(&text);
		     count < CONDITIONS && (at = strstr(at, CONDITION)); at++)
			sscanf(at, CONDITION "%127s", fake->machine->unit_conditions[count++]);
	}
}

int fake_unit_answer(struct fake_node *fake, const char *const args[], struct buf *out)
{
	struct fake_machine *machine = fake->machine;

	if (!fake->member || !fake->member->unit)
		return 0;
	if (strcmp(args[0], "head") == 0)
		return !buf_adds(out, "\177ELF");
	if (strcmp(args[0], "systemctl") != 0 || strcmp(args[1], "restart") == 0)
		return 0;
	if (strcmp(args[1], "show") == 0)
		buf_addf(out,
			 "Id=" FAKE_UNIT "\nLoadState=loaded\nMainPID=%d\n"
			 "ExecStart={ path=%s ; argv[]=etcd%s ; ignore_errors=no }\n",
			 machine->etcd_pid, fake->member->program,
			 machine->unit_joins ? " --initial-cluster=own=url,peer=url"
					     : " --initial-cluster=own=url,own=other-url");
	if (strcmp(args[1], "is-active") == 0 && out)
		buf_adds(out, machine->unit_stopped ? "inactive\n" : "active\n");
	if (strcmp(args[1], "daemon-reload") == 0)
		reload(fake);
	if (strcmp(args[1], "stop") == 0)
		machine->unit_stopped = true;
	if (strcmp(args[1], "start") == 0 && !fake_unit_is_held(fake))
		machine->unit_stopped = false;
	return 1;
}
