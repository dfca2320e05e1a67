#include "plugin/run/list_runs.h"

#include "steps/paths.h"

#include <stdlib.h>

enum { ASK_MS = 60 * 1000 };

/* What one run keeps on one node. */
struct old_data {
	uint64_t bytes;
	bool unusable; /* its WAL is missing or damaged */
};

/* What one node says; written by its worker. */
struct node_runs {
	size_t count, older;
	char names[RUNS_MAX][RUN_ID_SIZE];
	struct run_state states[RUNS_MAX];
	struct old_data old_data[RUNS_MAX];
	const char *unread[RUNS_MAX]; /* why its state is not known; NULL: it is */
};

struct asking {
	struct discovery *discovery;
	bool answered[CLUSTER_MEMBERS_MAX];
	struct node_runs nodes[CLUSTER_MEMBERS_MAX];
};

static bool node_is_lost(const struct err *err)
{
	return err->code == ERR_SSH || err->code == ERR_TIMEOUT || err->code == ERR_CANCELLED;
}

/* The run that has the lock is listed even when its directory is gone. */
static void add_locking_run(struct node_runs *own, const struct lock *lock)
{
	bool there = !lock->run[0] || own->count == RUNS_MAX;

	for (size_t i = 0; i < own->count; i++)
		there |= strcmp(own->names[i], lock->run) == 0;
	if (!there)
		memcpy(own->names[own->count++], lock->run, sizeof(lock->run));
}

/* du prints nothing for a directory that does not exist: that is 0 bytes. */
static int read_old_data(struct node *node, const char *run, const struct run_state *state,
			 uint64_t deadline, struct old_data *out, struct err *err)
{
	scoped(buf) struct buf kib = BUF_INIT(4096);
	struct err why = ERR_INIT;
	uint64_t member_id, cluster_id;

	if (!state->found || !state->data_dir || state->phase < PHASE_SWAPPED)
		return 0;
	scoped(mem) char *data = path_beside(run, state->data_dir, "before", "member");
	scoped(mem) char *wal =
		state->wal_dir ? path_beside(run, state->wal_dir, "before", NULL) : NULL;
	/* without a separate WAL dir, `wal` ends the arguments */
	if (node_try(node, argv("du", "-sk", "--", data, wal), deadline, &kib, NULL, err))
		return -1;
	const char *second = buf_str(&kib) + strcspn(buf_str(&kib), "\n");
	out->bytes = (strtoull(buf_str(&kib), NULL, 10) + strtoull(second, NULL, 10)) * 1024;

	scoped(mem) char *inner_wal = mem_printf("%s/wal", data);
	out->unusable =
		probe_wal_ids(node, wal ? wal : inner_wal, deadline, &member_id, &cluster_id, &why);
	if (!node_is_lost(&why))
		return 0;
	*err = why;
	return -1;
}

static int list_runs_on_node(struct node *node, void *arg, struct err *err)
{
	struct asking *asking = arg;
	struct node_runs *own = &asking->nodes[node->index];
	struct arena *arena = asking->discovery->hosts[node->index].arena;
	uint64_t deadline = deadline_in(ASK_MS);
	struct lock lock;

	/* resume refuses every run on a node whose lock cannot be read */
	if (run_state_read_lock(node, deadline, &lock, err) ||
	    run_state_list_runs(node, deadline, own->names, RUNS_MAX, &own->count, &own->older,
				err))
		return -1;
	add_locking_run(own, &lock);
	for (size_t i = 0; i < own->count; i++) {
		struct err bad = ERR_INIT;
		struct run_state *state = &own->states[i];
		if (!run_state_read(node, own->names[i], arena, deadline, state, &bad) &&
		    !read_old_data(node, own->names[i], state, deadline, &own->old_data[i], &bad))
			continue;
		if (node_is_lost(&bad)) {
			*err = bad;
			return -1;
		}
		own->unread[i] = arena_printf(arena, "%s: cannot read run %s: %s", node->name,
					      own->names[i], bad.text);
	}
	return 0;
}

static void add_warning(struct run_list *runs, const char *message)
{
	if (runs->warning_count < RUNS_WARNINGS_MAX)
		runs->warnings[runs->warning_count++] = message;
}

static void warn_unanswered(const struct discovery *discovery, struct run_list *runs, size_t i,
			    const char *why)
{
	runs->partial = true;
	add_warning(runs, arena_printf(discovery->arena, "%s %s, so its runs are not shown: %s",
				       discovery->hosts[i].node.name,
				       discovery->hosts[i].reached ? "could not be read"
								   : "does not answer",
				       why));
}

/* Sets asking->answered for the nodes that answered.  -1: none did. */
static int ask_all_nodes(struct asking *asking, struct run_list *out, struct err *err)
{
	struct discovery *discovery = asking->discovery;
	struct err errs[CLUSTER_MEMBERS_MAX] = { 0 };
	bool reached[CLUSTER_MEMBERS_MAX], some = false;

	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		reached[i] = discovery->hosts[i].reached;
	fleet_each(discovery->fleet, list_runs_on_node, asking, reached, errs, NULL, NULL);
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		if (errs[i].code == ERR_CANCELLED)
			return fleet_first_error(discovery->fleet, errs, err);
		asking->answered[i] = reached[i] && !errs[i].code;
		some |= asking->answered[i];
		if (!asking->answered[i])
			warn_unanswered(discovery, out, i,
					reached[i] ? errs[i].text
						   : discovery->hosts[i].why_no_answer);
	}
	return some ? 0 : fleet_first_error(discovery->fleet, errs, err);
}

/* A whole comes before its parts. */
static int newest_first(const void *a, const void *b)
{
	const char *one = *(const char *const *)a, *other = *(const char *const *)b;
	const int order = strcmp(RUN_WHOLE(other), RUN_WHOLE(one));

	return order ? order : strcmp(one, other);
}

/* Every run's name once, newest first; at most RUNS_MAX. */
static size_t merge_names(const struct asking *asking, struct run_list *out, const char *names[])
{
	size_t count = 0, kept = 0;

	for (size_t n = 0; n < CLUSTER_MEMBERS_MAX; n++) {
		const struct node_runs *own = &asking->nodes[n];
		if (!asking->answered[n])
			continue;
		for (size_t i = 0; i < own->count; i++)
			names[count++] = own->names[i];
		out->older |= own->older > 0;
	}
	qsort(names, count, sizeof(names[0]), newest_first);
	for (size_t i = 0; i < count; i++) {
		if (kept && strcmp(names[kept - 1], names[i]) == 0)
			continue;
		if (kept == RUNS_MAX) {
			out->older = true;
			break;
		}
		names[kept++] = names[i];
	}
	return kept;
}

/* What all nodes have of one run. */
static void add_run(const struct asking *asking, const char *name, struct run_list *out)
{
	struct discovery *discovery = asking->discovery;
	struct found_run *one = &out->list[out->count];
	bool asked[CLUSTER_MEMBERS_MAX];
	struct err err = ERR_INIT;

	*one = (struct found_run){ .earlier.run = arena_strdup(discovery->arena, name),
				   .unfinished_parts = tree_list(discovery->arena) };
	for (size_t n = 0; n < cluster_host_count(&discovery->cluster); n++) {
		const struct node_runs *own = &asking->nodes[n];
		uint64_t bytes = 0;
		asked[n] = asking->answered[n];
		for (size_t i = 0; asking->answered[n] && i < own->count; i++) {
			if (strcmp(own->names[i], name) != 0)
				continue;
			asked[n] = !own->unread[i];
			bytes = own->old_data[i].bytes;
			one->old_data_unusable |= own->old_data[i].unusable;
			if (asked[n])
				one->earlier.states[n] = own->states[i];
			else
				add_warning(out, own->unread[i]);
		}
		if (bytes > one->old_data_bytes)
			one->old_data_bytes = bytes;
	}
	if (earlier_run_merge(discovery, asked, &one->earlier, &err))
		one->error = arena_strdup(discovery->arena, err.text);
	out->count += one->earlier.record || one->earlier.leftovers;
}

/* If the last run of the list is a part of another one, it becomes one with that. */
static void merge_last_into_whole(struct arena *arena, struct run_list *runs)
{
	const struct found_run *part = &runs->list[runs->count - 1];
	struct found_run *whole = runs->list;

	while (!run_belongs_to(part->earlier.run, whole->earlier.run))
		whole++;
	if (whole == part)
		return;
	if (part->earlier.record && earlier_run_next(&part->earlier) == NEXT_NOTHING)
		whole->has_finished_part = true;
	else
		tree_add(whole->unfinished_parts, tree_new_string(arena, part->earlier.run));
	whole->earlier.locked |= part->earlier.locked;
	if (part->old_data_bytes > whole->old_data_bytes)
		whole->old_data_bytes = part->old_data_bytes;
	runs->count--;
}

int list_runs(struct discovery *discovery, struct run_list *out, struct err *err)
{
	struct asking *asking = arena_alloc(discovery->arena, sizeof(*asking));
	const char *names[CLUSTER_MEMBERS_MAX * RUNS_MAX];

	*out = (struct run_list){ .count = 0 };
	asking->discovery = discovery;
	if (ask_all_nodes(asking, out, err))
		return -1;
	size_t count = merge_names(asking, out, names);
	for (size_t i = 0; i < count; i++) {
		add_run(asking, names[i], out);
		if (out->count)
			merge_last_into_whole(discovery->arena, out);
	}
	return 0;
}
