#include "cluster/quota_watch.h"

#include "steps/step.h"

enum { ASK_MS = 20 * 1000, PAUSE_MIN_MS = 1000, PAUSE_MAX_MS = 30 * 1000 };
enum { GROWTH_PER_MS = 32 * 1024 }; /* bytes; we assume that no database grows faster */

static uint64_t excess(uint64_t value, uint64_t limit)
{
	return value > limit ? value - limit : 0;
}

bool quota_is_at_risk(uint64_t quota, uint64_t total, struct quota_sample before,
		      struct quota_sample now)
{
	const uint64_t of_file = excess(now.size, before.size),
		       of_use = excess(now.in_use, before.in_use);
	/* Free pages are room only as long as etcd takes them, and leaves the file as it is. */
	const uint64_t level = of_file ? now.size : now.in_use;
	/* The growth counts twice, because the writes may get faster, or the link slower. */
	const uint64_t step = 2 * (of_file > of_use ? of_file : of_use);
	/* The time in which a stream begins, or begins again, does not tell its pace. */
	const uint64_t pace = before.received ? excess(now.received, before.received) : 0;
	const uint64_t steps = 1 + (pace ? excess(total, now.received) / pace : 0);

	return step && !quota_has_room(&(struct member){ .quota = quota }, level + step) &&
	       steps > excess(quota, level) / step;
}

/* With much room the looks are rare, so most snapshots are done before the first. */
static void plan_look(struct quota_watch *w)
{
	const uint64_t ms = PAUSE_MIN_MS + excess(w->quota, w->last.size) / GROWTH_PER_MS;

	w->next_ms = deadline_in(ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS);
}

void quota_watch_begin(struct quota_watch *w, const struct discovery *view, struct node *node,
		       const struct etcd_status *status)
{
	*w = (struct quota_watch){ .view = view,
				   .member = &view->cluster.members[node->index],
				   .node = node,
				   .quota = status->quota,
				   .first_size = status->db_size,
				   .last = { status->db_size, status->db_in_use, 0 } };
	/* etcd 3.5 does not tell its quota, and with --direct we have only the local manifest. */
	for (size_t i = 0; i < view->cluster.count && !w->quota; i++) {
		const struct member *member =
			&view->cluster.members[(node->index + i) % view->cluster.count];
		w->quota = member->data_dir ? etcd_quota(member) : 0;
	}
	if (status->error_flags & ETCD_NO_SPACE)
		w->quota = 0;
	plan_look(w);
}

static int ask_member(struct quota_watch *w, struct etcd_status *out, struct err *err)
{
	const uint64_t deadline = deadline_in(ASK_MS);

	if (!w->node->direct && !w->second.impl) {
		node_ssh_init(&w->second, w->node->name, w->node->address, &w->view->ssh);
		w->second.cancel_fd = w->node->cancel_fd;
	}
	if (!w->client)
		w->client = etcd_client_new(w->node->direct ? w->node : &w->second, w->member,
					    deadline, err);
	return w->client ? etcd_status(w->client, deadline, out, err) : -1;
}

/* A backup is worth more than its watch, so the snapshot goes on. */
static int miss_look(struct quota_watch *w, const struct err *why, struct err *err)
{
	if (err_is_final(why)) {
		*err = *why;
		return -1;
	}
	if (!w->has_warned)
		log_warning("%s: cannot see whether etcd nears its quota during the snapshot: %s",
			    w->node->name, why->text);
	w->has_warned = true;
	w->next_ms = deadline_in(PAUSE_MAX_MS);
	return 0;
}

int quota_watch_check(struct quota_watch *w, uint64_t received, struct err *err)
{
	const struct quota_sample before = w->last;
	struct etcd_status status;
	struct err why = ERR_INIT;

	if (!w->quota || ms_until(w->next_ms))
		return 0;
	if (ask_member(w, &status, &why))
		return miss_look(w, &why, err);
	w->last = (struct quota_sample){ status.db_size, status.db_in_use, received };
	plan_look(w);
	if (!quota_is_at_risk(w->quota, w->first_size, before, w->last))
		return 0;
	err_set(err, ERR_ETCD,
		"the snapshot was given up after %s of %s: etcd's database grows while it is read, "
		"and now has %s; at its quota of %s, etcd refuses all writes",
		SIZE_TEXT(received), SIZE_TEXT(w->first_size), SIZE_TEXT(status.db_size),
		SIZE_TEXT(w->quota));
	err->lasts = true;
	err_hint(err, "use a faster link, or save to a file on a control plane with save --direct; "
		      "or raise etcd's --quota-backend-bytes");
	return err_because(err, CAUSE_NO_SPACE);
}

void quota_watch_release(struct quota_watch *w)
{
	etcd_client_free(w->client);
	node_ssh_release(&w->second);
}
