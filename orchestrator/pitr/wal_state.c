#include "pitr/wal_state.h"

#include "base/json.h"

#include <stdio.h>

#define KIND "WALArchiveState"

enum { STATE_MAX = 4096, NAMES_MAX = 1 << 20 };

/* It must not end in .json, which marks the metadata of a snapshot.  The caller frees it. */
static char *state_name(const char *cluster_uid)
{
	return mem_printf("wal-archive%s%.64s.state", cluster_uid ? "-" : "",
			  cluster_uid ? cluster_uid : "");
}

static int read_state(struct store *store, const char *name, struct wal_state *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(STATE_MAX);
	struct store_object object;
	bool found;

	*out = (struct wal_state){ .exists = false };
	if (store_find(store, name, &object, &found, err) ||
	    (found && object.size <= STATE_MAX && store_read(store, name, &text, err)))
		return -1;
	if (!found)
		return 0;
	const struct tree *top = json_parse(arena, buf_str(&text), text.len, STATE_MAX, NO_ERR);
	const char *recipients = tree_string(top, "recipients");
	if (!text_same(tree_string(top, "kind"), KIND) || !tree_get(top, "expected"))
		return err_set(err, ERR_CORRUPT, "%s is damaged", name);
	*out = (struct wal_state){ .exists = true,
				   .is_expected = tree_is_true(top, "expected"),
				   .chain = tree_number(top, "chain"),
				   .overlaps = tree_is_true(top, "overlaps") };
	snprintf(out->recipients, sizeof(out->recipients), "%s", recipients ? recipients : "");
	return 0;
}

int wal_state_read(struct store *store, const char *cluster_uid, struct wal_state *out,
		   struct err *err)
{
	scoped(mem) char *name = state_name(cluster_uid);

	return read_state(store, name, out, err);
}

static int add_name(void *names, const struct store_object *object, struct err *err)
{
	if (text_ends(object->name, ".state") &&
	    buf_add(names, object->name, strlen(object->name) + 1))
		return err_set(err, ERR_STORE, "the store has the WAL of too many clusters");
	return 0;
}

int wal_state_expects_any(struct store *store, bool *any, struct err *err)
{
	scoped(buf) struct buf names = BUF_INIT(NAMES_MAX);
	struct wal_state state = { .exists = false };

	if (store_list(store, "wal-archive", add_name, &names, err))
		return -1;
	for (size_t at = 0; at < names.len && !state.is_expected; at += strlen(names.data + at) + 1)
		if (read_state(store, names.data + at, &state, err))
			return -1;
	*any = state.is_expected;
	return 0;
}

int wal_state_write(struct store *store, const char *cluster_uid, const struct wal_state *state,
		    struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(STATE_MAX);
	scoped(mem) char *name = state_name(cluster_uid);
	struct tree *top = tree_map(arena);

	tree_set_kind(arena, top, KIND);
	tree_set_bool(arena, top, "expected", state->is_expected);
	tree_set_number(arena, top, "chain", state->chain);
	tree_set_bool(arena, top, "overlaps", state->overlaps);
	tree_set_string(arena, top, "recipients", state->recipients);
	if (json_write(top, false, &text, err))
		return -1;
	return store_replace(store, name, text.data, text.len, err);
}
