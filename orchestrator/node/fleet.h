/*
 * fleet: runs a function on all nodes at once, and catches signals meanwhile (libuv).  Only the
 * main thread uses a fleet; while fleet_each() runs, each node belongs to its worker thread.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"

#include <stdbool.h>
#include <stddef.h>

enum { FLEET_MAX = 15 };

struct fleet;

/* The nodes are borrowed and must not move.  Sets their index and cancel_fd.  At most FLEET_MAX. */
struct fleet *fleet_new(struct node *nodes, size_t count);
void fleet_add(struct fleet *fleet, struct node *node);
void fleet_free(struct fleet *fleet); /* closes the nodes; NULL is allowed */

/* Keeps the first `count` nodes, which the caller may have reordered, and closes the others. */
void fleet_keep_first(struct fleet *fleet, size_t count);

size_t fleet_count(const struct fleet *fleet);
struct node *fleet_node(struct fleet *fleet, size_t index);

typedef int node_fn(struct node *node, void *arg, struct err *err);

/* Called on the main thread when a node's function has ended; err is NULL when it succeeded. */
typedef void fleet_ended(void *arg, const struct node *node, uint64_t ms, const struct err *err);

/*
 * Runs fn on every node for which only[index] is true (NULL: on all), at the same time, and returns
 * when the last has ended.  0 when all returned 0; else -1, and errs[index] has each node's error.
 * errs has fleet_count() elements; `ended` may be NULL.
 */
int fleet_each(struct fleet *fleet, node_fn *fn, void *arg, const bool only[], struct err errs[],
	       fleet_ended *ended, void *ended_arg);

/* Calls fn on the main thread every FLEET_TICK_MS while fleet_each() waits.  NULL stops it. */
enum { FLEET_TICK_MS = 100 };
void fleet_tick(struct fleet *fleet, void (*fn)(void *arg), void *arg);

/*
 * From now on SIGINT, SIGTERM and SIGHUP cancel: running functions end with CANCELLED.  A second
 * SIGINT calls on_second (NULL: nothing) on the main thread, during a fleet_each() or when the next
 * one begins.
 */
int fleet_catch_signals(struct fleet *fleet, void (*on_second)(void *arg), void *arg,
			struct err *err);

/* From now on signals end the process again.  Returns fleet_cancelled(). */
bool fleet_release_signals(struct fleet *fleet);

/* Whether any fleet of this process has caught a signal, even one that has finished its work. */
bool fleet_was_interrupted(void);

/* Whether a signal has arrived, or fleet_cancel() was called. */
bool fleet_cancelled(const struct fleet *fleet);
void fleet_cancel(struct fleet *fleet);

/* Lets functions run after a cancel, for an undo.  The next signal still counts as the second. */
void fleet_forget_cancel(struct fleet *fleet);

/* From now on signals cancel nothing, but a second Ctrl-C still calls on_second. */
void fleet_shield(struct fleet *fleet);

/*
 * For callers that treat a signal as something other than "cancel"; needs fleet_catch_signals().
 * Returns the last signal (0: none) and clears it.  fleet_signal_fd() becomes readable when a
 * signal may have arrived.
 */
int fleet_take_signal(struct fleet *fleet);
int fleet_signal_fd(const struct fleet *fleet);

/* Copies the first error of errs to err, with the node's name and "(and N more)".  Returns -1. */
int fleet_first_error(const struct fleet *fleet, const struct err errs[], struct err *err);

/* As fleet_each(), but merges all failures into one error: see fleet_first_error(). */
static inline int fleet_run(struct fleet *fleet, node_fn *fn, void *arg, const bool only[],
			    struct err *err)
{
	struct err errs[FLEET_MAX];

	return fleet_each(fleet, fn, arg, only, errs, NULL, NULL)
		       ? fleet_first_error(fleet, errs, err)
		       : 0;
}

/* Runs fn on one node only.  -1: its error as it is, without the node's name. */
static inline int fleet_run_on(struct fleet *fleet, size_t index, node_fn *fn, void *arg,
			       struct err *err)
{
	struct err errs[FLEET_MAX];
	bool only[FLEET_MAX] = { false };

	only[index] = true;
	if (!fleet_each(fleet, fn, arg, only, errs, NULL, NULL))
		return 0;
	*err = errs[index];
	return -1;
}
