#include "cluster/node_clocks.h"

enum { ASK_MS = 30 * 1000, TRIES = 4 };

/* How many seconds a host's clock is ahead of the local one, at least and at most. */
struct offset {
	int64_t least, most;
	bool is_known;
};

/* A slow answer could hide an offset, so the host is then asked again. */
static int ask_host(struct node *node, void *offsets, struct err *err)
{
	struct offset *offset = (struct offset *)offsets + node->index;
	uint64_t its_time;

	for (int i = 0; i < TRIES; i++) {
		const int64_t before = (int64_t)now_unix();
		if (node_read_clock(node, deadline_in(ASK_MS), &its_time, err))
			return -1;
		const int64_t after = (int64_t)now_unix();
		*offset = (struct offset){ (int64_t)its_time - after - 1,
					   (int64_t)its_time - before + 1, true };
		if (after <= before + 1)
			break;
	}
	return 0;
}

struct clock_offsets node_clocks_ask(const struct discovery *d)
{
	struct offset offsets[FLEET_MAX] = { 0 };
	bool only[FLEET_MAX] = { false };
	int64_t behind = 0, ahead = INT64_MIN;
	size_t asked = 0;

	if (!d || !d->fleet || d->no_ssh)
		return (struct clock_offsets){ .all_asked = d && d->no_ssh };
	for (size_t i = 0; i < fleet_count(d->fleet); i++)
		only[i] = d->hosts[i].reached;
	fleet_run(d->fleet, ask_host, offsets, only, NO_ERR);
	for (size_t i = 0; i < fleet_count(d->fleet); i++) {
		const struct offset *o = &offsets[i];
		const bool agrees = o->least <= 0 && o->most >= 0;
		if (!o->is_known)
			continue;
		asked++;
		behind = !agrees && -o->least > behind ? -o->least : behind;
		ahead = (agrees ? 0 : o->most) > ahead ? (agrees ? 0 : o->most) : ahead;
		if (o->most < 0)
			log_warning("the clock of %s is %lld s behind this machine's, so that much "
				    "is added to the times in the WAL",
				    d->hosts[i].node.name, (long long)-o->least);
		else if (o->least > 0)
			log_warning("the clock of %s is %lld s ahead of this machine's, and so may "
				    "be the times in the WAL",
				    d->hosts[i].node.name, (long long)o->most);
	}
	return (struct clock_offsets){ .behind_ms = (uint64_t)behind * 1000,
				       .doubt_ms = asked ? (uint64_t)(ahead + behind) * 1000 : 0,
				       .all_asked = asked == fleet_count(d->fleet) };
}
