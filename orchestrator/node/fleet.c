/*
 * The only file that knows libuv.  Each node's function is a job for libuv's thread pool; the main
 * thread runs the loop until the last job has ended.
 */
#include "node/fleet.h"

#include "base/mem.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

struct job {
	uv_work_t work;
	struct node *node;
	node_fn *fn;
	fleet_ended *ended;
	void *arg, *ended_arg;
	struct err *err;
	uint64_t ms;
	int failed;
};

struct fleet {
	struct node *nodes[FLEET_MAX];
	size_t count;
	uv_loop_t loop;
	struct job jobs[FLEET_MAX];
	uv_signal_t signals[3];
	int cancel_pipe[2];
	size_t signal_count; /* how many of `signals` are initialized */
	bool cancelled;
	bool shielded;   /* signals cancel nothing any more */
	int last_signal; /* 0: none since fleet_take_signal */
	void (*on_second)(void *arg);
	void *on_second_arg;
	uv_timer_t timer;
	void (*tick)(void *arg); /* NULL: no ticks */
	void *tick_arg;
};

struct fleet *fleet_new(struct node *nodes, size_t count)
{
	struct fleet *fleet = mem_zalloc(sizeof(*fleet));
	char threads[8];

	if (uv_pipe(fleet->cancel_pipe, UV_NONBLOCK_PIPE, UV_NONBLOCK_PIPE))
		abort();
	/* libuv sizes its pool once, for the first job, so the pool must fit every later fleet. */
	snprintf(threads, sizeof(threads), "%d", FLEET_MAX);
	setenv("UV_THREADPOOL_SIZE", threads, 0);
	for (size_t i = 0; i < count; i++)
		fleet_add(fleet, &nodes[i]);
	if (uv_loop_init(&fleet->loop) || uv_timer_init(&fleet->loop, &fleet->timer))
		abort();
	fleet->timer.data = fleet;
	uv_unref((uv_handle_t *)&fleet->timer);
	return fleet;
}

void fleet_add(struct fleet *fleet, struct node *node)
{
	if (fleet->count == FLEET_MAX)
		abort();
	node->index = fleet->count;
	node->cancel_fd = fleet->cancel_pipe[0];
	fleet->nodes[fleet->count++] = node;
}

void fleet_keep_first(struct fleet *fleet, size_t count)
{
	for (size_t i = count; i < fleet->count; i++) {
		node_close(fleet->nodes[i]);
		fleet->nodes[i]->cancel_fd = -1;
	}
	for (size_t i = 0; i < count; i++)
		fleet->nodes[i]->index = i;
	fleet->count = count;
}

void fleet_free(struct fleet *fleet)
{
	if (!fleet)
		return;
	fleet_keep_first(fleet, 0);
	for (size_t i = 0; i < fleet->signal_count; i++)
		uv_close((uv_handle_t *)&fleet->signals[i], NULL);
	uv_close((uv_handle_t *)&fleet->timer, NULL);
	uv_run(&fleet->loop, UV_RUN_DEFAULT);
	uv_loop_close(&fleet->loop);
	close(fleet->cancel_pipe[0]);
	close(fleet->cancel_pipe[1]);
	free(fleet);
}

size_t fleet_count(const struct fleet *fleet)
{
	return fleet->count;
}

struct node *fleet_node(struct fleet *fleet, size_t index)
{
	return fleet->nodes[index];
}

/* On a worker. */
static void job_run(uv_work_t *work)
{
	struct job *job = work->data;
	const uint64_t start = now_ms();

	job->failed = job->fn(job->node, job->arg, job->err);
	job->ms = now_ms() - start;
}

/* On the main thread. */
static void job_done(uv_work_t *work, int status)
{
	struct job *job = work->data;

	(void)status; /* libuv never cancels a job: its function watches the node's cancel_fd */
	if (!job->failed)
		job->err->code = ERR_NONE;
	else if (job->err->code == ERR_NONE)
		err_set(job->err, ERR_BUG, "failed without an error message");
	if (job->ended)
		job->ended(job->ended_arg, job->node, job->ms, job->failed ? job->err : NULL);
}

int fleet_each(struct fleet *fleet, node_fn *fn, void *arg, const bool only[], struct err errs[],
	       fleet_ended *ended, void *ended_arg)
{
	int failed = 0;

	for (size_t i = 0; i < fleet->count; i++) {
		struct job *job = &fleet->jobs[i];
		errs[i] = ERR_INIT;
		if (only && !only[i])
			continue;
		*job = (struct job){ .work.data = job,
				     .node = fleet->nodes[i],
				     .fn = fn,
				     .ended = ended,
				     .arg = arg,
				     .ended_arg = ended_arg,
				     .err = &errs[i] };
		if (uv_queue_work(&fleet->loop, &job->work, job_run, job_done))
			abort();
	}
	uv_run(&fleet->loop, UV_RUN_DEFAULT); /* signal handles do not keep it alive */
	for (size_t i = 0; i < fleet->count; i++)
		failed |= errs[i].code != ERR_NONE;
	return failed ? -1 : 0;
}

static void on_tick(uv_timer_t *timer)
{
	const struct fleet *fleet = timer->data;

	fleet->tick(fleet->tick_arg);
}

void fleet_tick(struct fleet *fleet, void (*fn)(void *arg), void *arg)
{
	fleet->tick = fn;
	fleet->tick_arg = arg;
	if (fn)
		uv_timer_start(&fleet->timer, on_tick, 0, FLEET_TICK_MS);
	else
		uv_timer_stop(&fleet->timer);
}

static bool was_interrupted; /* only the main thread runs the loops */

bool fleet_was_interrupted(void)
{
	return was_interrupted;
}

static void on_signal(uv_signal_t *handle, int number)
{
	struct fleet *fleet = handle->data;

	was_interrupted = true;
	fleet->last_signal = number;
	/* only SIGINT counts: a lost terminal can send SIGHUP twice */
	if (fleet->cancelled && fleet->on_second && number == SIGINT)
		fleet->on_second(fleet->on_second_arg);
	if (fleet->shielded)
		fleet->cancelled = true;
	else
		fleet_cancel(fleet);
}

/* Whether nohup(1) started us: then we outlive the terminal. */
static bool is_ignored(int number)
{
	struct sigaction now;

	return number == SIGHUP && !sigaction(number, NULL, &now) && now.sa_handler == SIG_IGN;
}

int fleet_catch_signals(struct fleet *fleet, void (*on_second)(void *arg), void *arg,
			struct err *err)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };

	fleet->on_second = on_second;
	fleet->on_second_arg = arg;
	for (size_t i = 0; i < 3; i++) {
		if (i == fleet->signal_count && uv_signal_init(&fleet->loop, &fleet->signals[i]))
			return err_set(err, ERR_BUG, "cannot catch signals");
		fleet->signals[i].data = fleet;
		fleet->signal_count += i == fleet->signal_count;
		if (!is_ignored(numbers[i]) &&
		    uv_signal_start(&fleet->signals[i], on_signal, numbers[i]))
			return err_set(err, ERR_BUG, "cannot catch signals");
		uv_unref((uv_handle_t *)&fleet->signals[i]);
	}
	return 0;
}

bool fleet_cancelled(const struct fleet *fleet)
{
	uv_handle_t *signal = (uv_handle_t *)(uintptr_t)&fleet->signals[0];

	if (!fleet->signal_count)
		return fleet->cancelled;
	/* the loop only polls for signals while a handle keeps it alive */
	uv_ref(signal);
	uv_run((uv_loop_t *)(uintptr_t)&fleet->loop, UV_RUN_NOWAIT);
	uv_unref(signal);
	return fleet->cancelled;
}

bool fleet_release_signals(struct fleet *fleet)
{
	const bool cancelled = fleet_cancelled(fleet);

	for (size_t i = 0; i < fleet->signal_count; i++)
		uv_signal_stop(&fleet->signals[i]);
	return cancelled;
}

int fleet_take_signal(struct fleet *fleet)
{
	fleet_cancelled(fleet);
	int last = fleet->last_signal;
	if (last) {
		fleet->last_signal = 0;
		fleet->cancelled = false;
	}
	return last;
}

int fleet_signal_fd(const struct fleet *fleet)
{
	return uv_backend_fd(&fleet->loop);
}

void fleet_cancel(struct fleet *fleet)
{
	fleet->cancelled = true;
	(void)!write(fleet->cancel_pipe[1], "x", 1);
}

void fleet_forget_cancel(struct fleet *fleet)
{
	char sink[64];

	while (read(fleet->cancel_pipe[0], sink, sizeof(sink)) > 0)
		;
	/* `cancelled` stays: the next signal is the second */
}

void fleet_shield(struct fleet *fleet)
{
	fleet_forget_cancel(fleet);
	fleet->shielded = true;
}

int fleet_first_error(const struct fleet *fleet, const struct err errs[], struct err *err)
{
	size_t failed = 0;

	for (size_t i = 0; i < fleet->count; i++) {
		if (errs[i].code == ERR_NONE || failed++)
			continue;
		*err = errs[i];
		err_in(err, "%s", fleet->nodes[i]->name);
	}
	if (failed > 1) {
		size_t len = strlen(err->text);
		snprintf(err->text + len, sizeof(err->text) - len, " (%zu more node%s failed)",
			 failed - 1, failed == 2 ? "" : "s");
	}
	return -1;
}
