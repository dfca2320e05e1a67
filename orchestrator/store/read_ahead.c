#include "store/read_ahead.h"

#include <pthread.h>
#include <stdlib.h>

/* Its thread owns `object` and `failed` until it is joined. */
struct fetch {
	const struct read_ahead *ahead;
	pthread_t thread;
	char *name;
	struct buf object;
	int failed;
};

struct read_ahead {
	struct store *store;
	struct fetch ring[READ_AHEAD_OBJECTS];
	size_t first, count;
	uint64_t bytes;
	atomic_bool stopped;
};

struct read_ahead *read_ahead_new(struct store *store)
{
	struct read_ahead *ahead = mem_zalloc(sizeof(*ahead));

	ahead->store = store;
	return ahead;
}

static void *fetch_in_thread(void *arg)
{
	struct fetch *fetch = arg;
	struct buf_sink to = buf_sink_to(&fetch->object, ERR_CORRUPT);

	fetch->failed = store_get_aside(fetch->ahead->store, fetch->name, &to.sink,
					&fetch->ahead->stopped, NO_ERR);
	return NULL;
}

size_t read_ahead_count(const struct read_ahead *ahead)
{
	return ahead->count;
}

bool read_ahead_add(struct read_ahead *ahead, const char *name, uint64_t size)
{
	struct fetch *fetch = &ahead->ring[(ahead->first + ahead->count) % READ_AHEAD_OBJECTS];

	if (!store_can_get_aside(ahead->store) || ahead->count == READ_AHEAD_OBJECTS ||
	    size > READ_AHEAD_BYTES - ahead->bytes)
		return false;
	*fetch = (struct fetch){ ahead, .name = mem_strdup(name), .object = BUF_SECRET(size) };
	if (pthread_create(&fetch->thread, NULL, fetch_in_thread, fetch)) {
		free(fetch->name);
		return false;
	}
	ahead->count++;
	ahead->bytes += size;
	return true;
}

/*
 * Waits for the oldest fetch, and appends its object to `out` (NULL: drops it).  -1: it has failed.
 */
static int take_oldest(struct read_ahead *ahead, struct buf *out)
{
	struct fetch *fetch = &ahead->ring[ahead->first];

	pthread_join(fetch->thread, NULL);
	const bool is_taken =
		out && !fetch->failed && !buf_add(out, buf_str(&fetch->object), fetch->object.len);
	ahead->first = (ahead->first + 1) % READ_AHEAD_OBJECTS;
	ahead->count--;
	ahead->bytes -= fetch->object.max;
	buf_release(&fetch->object);
	free(fetch->name);
	return is_taken ? 0 : -1;
}

static void drop_all(struct read_ahead *ahead)
{
	ahead->stopped = true;
	while (ahead->count)
		take_oldest(ahead, NULL);
	ahead->stopped = false;
}

int read_ahead_get(struct read_ahead *ahead, const char *name, struct buf *out, struct err *err)
{
	struct buf_sink to = buf_sink_to(out, ERR_CORRUPT);

	buf_clear(out);
	if (ahead->count && !text_same(ahead->ring[ahead->first].name, name))
		drop_all(ahead);
	if (ahead->count && !take_oldest(ahead, out))
		return 0;
	return store_get(ahead->store, name, &to.sink, err);
}

void read_ahead_free(struct read_ahead *ahead)
{
	drop_all(ahead);
	free(ahead);
}
