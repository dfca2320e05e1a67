#include "plugin/run/parts.h"

const char *parts_hosts(const struct play_ctx *whole, const char *given, struct arena *arena)
{
	const char *recorded = whole->survivor ? tree_string(whole->survivor, "nodes")
					       : tree_string(whole->moves, "restoreOn");

	return find_run_readdress(recorded, given, arena);
}

int parts_find(const struct discover_settings *hosts, const char *whole, struct discovery *view,
	       const struct found_run **out, struct err *err)
{
	struct run_list *runs;

	if (list_runs_find(hosts, view, &runs, err))
		return -1;
	for (*out = runs->list; *out < runs->list + runs->count; ++*out)
		if (text_same((*out)->earlier.run, whole))
			return 0;
	return err_set(err, ERR_UNSAFE, "no node that answers knows run %s", whole);
}

bool parts_was_cut_off(int status, enum err_code code)
{
	const bool is_half_way = status == play_status(PLAY_NEEDS_YOU, NULL);

	return is_half_way || code == ERR_SSH || code == ERR_TIMEOUT || code == ERR_CANCELLED;
}
