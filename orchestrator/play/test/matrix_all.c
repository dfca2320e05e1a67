/*
 * matrix_all: see matrix.h: which matrices a playbook has.
 */
#include "fake_node.h"
#include "matrix.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { AGAIN = 3 };

/* A run that joins has one node, and no snapshot.  Only a static pod can be made on a blank one. */
static size_t play_joining(const char *playbook, size_t stride)
{
	const bool blank = strcmp(playbook, "repair-blank") == 0;
	const struct matrix all[] = {
		{ .stride = stride, .again = 4 * AGAIN },
		{ .layout = blank ? 0 : FAKE_UNITS, .undo = true, .stride = stride },
		/* only with LONG, and not on a blank one */
		{ .undo = true, .stride = stride, .again = 4 * AGAIN },
		{ .layout = FAKE_UNITS, .stride = stride },
	};
	const size_t count = getenv("LONG") && !blank ? 4 : 2;
	size_t cases = 0, failed = 0;

	for (size_t i = 0; i < count; i++) {
		struct matrix matrix = all[i];
		matrix.playbook = playbook;
		matrix.nodes = 1;
		matrix.joins = true;
		matrix.layout |= blank ? FAKE_BLANK : 0;
		failed += matrix_play(&matrix, &cases);
	}
	return failed;
}

size_t matrix_play_all(const char *playbook, const struct matrix_strides *strides)
{
	if (strncmp(playbook, "repair-node", 7) == 0)
		return play_joining(playbook, strides->few);
	bool restore = strcmp(playbook, "restore") == 0;
	bool blank = strcmp(playbook, "rebuild") == 0; /* its machines are all stacked */
	bool alone =
		strcmp(playbook, "browse") == 0; /* it has one node, whatever the cluster has */
	const bool is_long = getenv("LONG");
	const size_t one = is_long || !strides->one ? 1 : strides->one;
	const size_t few = is_long && strides->few > 3 ? 3 : strides->few;
	const size_t five = is_long ? 100 : 0;
	const struct matrix all[] = {
		{ .nodes = 1, .stride = one, .again = 4 * AGAIN, .alarm = restore },
		{ .nodes = 3, .stride = strides->three, .again = AGAIN, .alarm = restore },
		{ .nodes = 5, .stride = five, .again = AGAIN * AGAIN, .alarm = restore },
		{ .nodes = 1,
		  .wal_dir = true,
		  .survivor = restore,
		  .stride = few,
		  .alarm = restore || alone },
		{ .nodes = 1,
		  .undo = true,
		  .survivor = restore,
		  .stride = few,
		  .again = 4 * AGAIN },
		{ .nodes = 3, .undo = true, .stride = strides->undo, .again = AGAIN },
		{ .nodes = 5, .undo = true, .stride = five, .again = AGAIN * AGAIN },
		/* the other driver, and hosts that have one role: of five, three are members */
		{ .nodes = 1,
		  .layout = FAKE_UNITS,
		  .stride = few,
		  .again = AGAIN,
		  .alarm = restore },
		{ .nodes = 2,
		  .layout = FAKE_UNITS | FAKE_SPLIT,
		  .undo = true,
		  .stride = few,
		  .again = AGAIN },
		{ .nodes = 2,
		  .layout = FAKE_SPLIT,
		  .stride = strides->three,
		  .again = AGAIN,
		  .alarm = restore },
		{ .nodes = 5,
		  .layout = FAKE_UNITS | FAKE_SPLIT,
		  .stride = five,
		  .again = AGAIN * AGAIN,
		  .alarm = restore },
		{ .nodes = 5,
		  .layout = FAKE_SPLIT,
		  .undo = true,
		  .stride = five,
		  .again = AGAIN * AGAIN },
		{ .nodes = 1,
		  .down = true,
		  .stride = strides->three,
		  .again = AGAIN * AGAIN,
		  .alarm = true },
		{ .nodes = 1,
		  .layout = FAKE_UNITS,
		  .down = true,
		  .undo = true,
		  .stride = strides->undo },
		{ .nodes = 1, .taken = true, .stride = 1 },
		{ .nodes = 3, .taken = true, .stride = 100 },
		{ .nodes = 1, .journal = true, .stride = 1 },
		{ .nodes = 3, .journal = true, .stride = 1 },
	};
	size_t cases = 0, failed = 0;

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		struct matrix matrix = all[i];
		/*
		 * The first matrix has a fault in every command, so the other layouts add little.
		 */
		const bool needs_sanitizers = is_long || !restore || i == 0 || matrix.undo;
		if ((alone && matrix.nodes > (matrix.layout & FAKE_SPLIT ? 2u : 1u)) ||
		    !matrix.stride ||
		    !matrix_is_wanted(needs_sanitizers ? matrix.nodes : FAKE_NODES_MAX))
			continue;
		if ((blank && matrix.layout) || (matrix.down && !restore))
			continue;
		matrix.playbook = playbook;
		matrix.layout |= blank ? FAKE_BLANK : 0;
		matrix.alarm |= blank && !matrix.undo;
		failed += matrix_play(&matrix, &cases);
	}
	printf("%s: %zu cases in all, %zu failed\n", playbook, cases, failed);
	return cases ? failed : 1;
}
