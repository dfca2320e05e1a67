/*
 * A ring buffer between two threads.  Each wakes the other only for WAKE_BYTES or more: bytes
 * come in chunks of 32 KiB, and a thread switch for each costs more than copying it.
 */
#include "snapshot/thread_stage.h"

#include "base/mem.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

enum { WAKE_BYTES = THREAD_STAGE_ROOM / 8 };

struct thread_stage {
	struct sink sink;
	struct sink *next;
	pthread_t thread;
	/*
	 * Protects the fields below, but not the ring's contents: the `len` bytes from `at` belong
	 * to the thread, the rest to the writer.
	 */
	pthread_mutex_t lock;
	pthread_cond_t filled, drained;
	char ring[THREAD_STAGE_ROOM];
	size_t at, len;
	bool ended;   /* end of input: drain the ring, then end the next stage */
	bool dropped; /* the stage is being freed: write nothing more */
	bool stopped; /* the thread takes no more bytes */
	bool joined;
	int failed; /* these two are the thread's own until it has stopped */
	struct err err;
};

/* Returns how many bytes to write next, or 0 to stop. The caller holds the lock. */
static size_t wait_for_bytes(struct thread_stage *relay)
{
	while (relay->len < WAKE_BYTES && !relay->ended && !relay->dropped)
		pthread_cond_wait(&relay->filled, &relay->lock);
	return relay->dropped ? 0 : MIN(MIN(relay->len, THREAD_STAGE_ROOM - relay->at), WAKE_BYTES);
}

static void *relay_thread(void *arg)
{
	struct thread_stage *relay = arg;
	int failed = 0;
	size_t n;

	pthread_mutex_lock(&relay->lock);
	while (!failed && (n = wait_for_bytes(relay))) {
		pthread_mutex_unlock(&relay->lock);
		failed = sink_write(relay->next, relay->ring + relay->at, n, &relay->err);
		pthread_mutex_lock(&relay->lock);
		relay->at = (relay->at + n) % THREAD_STAGE_ROOM;
		relay->len -= n;
		pthread_cond_signal(&relay->drained);
	}
	bool ended = !failed && !relay->dropped;
	pthread_mutex_unlock(&relay->lock);
	relay->failed = ended ? sink_end(relay->next, &relay->err) : failed;
	pthread_mutex_lock(&relay->lock);
	relay->stopped = true;
	pthread_cond_signal(&relay->drained);
	pthread_mutex_unlock(&relay->lock);
	return NULL;
}

/* Returns how many bytes fit, or 0 if the thread has stopped. The caller holds the lock. */
static size_t wait_for_room(struct thread_stage *relay, size_t wanted)
{
	while (THREAD_STAGE_ROOM - relay->len < MIN(wanted, WAKE_BYTES) && !relay->stopped)
		pthread_cond_wait(&relay->drained, &relay->lock);
	return relay->stopped ? 0 : MIN(THREAD_STAGE_ROOM - relay->len, wanted);
}

static int relay_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct thread_stage *relay = (struct thread_stage *)sink;
	const char *from = data;
	size_t n;

	pthread_mutex_lock(&relay->lock);
	while (len && (n = wait_for_room(relay, len))) {
		size_t at = (relay->at + relay->len) % THREAD_STAGE_ROOM;
		size_t until_wrap = n < THREAD_STAGE_ROOM - at ? n : THREAD_STAGE_ROOM - at;
		pthread_mutex_unlock(&relay->lock);
		/* The thread does not read these bytes until relay->len includes them. */
		memcpy(relay->ring + at, from, until_wrap);
		memcpy(relay->ring, from + until_wrap, n - until_wrap);
		pthread_mutex_lock(&relay->lock);
		relay->len += n;
		if (relay->len >= WAKE_BYTES)
			pthread_cond_signal(&relay->filled);
		from += n;
		len -= n;
	}
	if (len)
		*err = relay->err;
	pthread_mutex_unlock(&relay->lock);
	return len ? -1 : 0;
}

/* Sets the flag that ends the thread, and waits for it. */
static void end_thread(struct thread_stage *relay, bool *flag)
{
	if (relay->joined)
		return;
	pthread_mutex_lock(&relay->lock);
	*flag = true;
	pthread_cond_signal(&relay->filled);
	pthread_mutex_unlock(&relay->lock);
	pthread_join(relay->thread, NULL);
	relay->joined = true;
}

static int relay_end(struct sink *sink, struct err *err)
{
	struct thread_stage *relay = (struct thread_stage *)sink;

	end_thread(relay, &relay->ended);
	if (relay->failed)
		*err = relay->err;
	return relay->failed;
}

static void relay_free(struct sink *sink)
{
	struct thread_stage *relay = (struct thread_stage *)sink;

	end_thread(relay, &relay->dropped);
	pthread_cond_destroy(&relay->drained);
	pthread_cond_destroy(&relay->filled);
	pthread_mutex_destroy(&relay->lock);
	mem_wipe(relay->ring, THREAD_STAGE_ROOM);
	free(relay);
}

struct sink *thread_stage_new(struct sink *next, struct err *err)
{
	struct thread_stage *relay = mem_zalloc(sizeof(*relay));

	relay->sink = (struct sink){ relay_write, relay_end, relay_free };
	relay->next = next;
	pthread_mutex_init(&relay->lock, NULL);
	pthread_cond_init(&relay->filled, NULL);
	pthread_cond_init(&relay->drained, NULL);
	errno = pthread_create(&relay->thread, NULL, relay_thread, relay);
	if (!errno)
		return &relay->sink;
	err_errno(err, ERR_FILE, "cannot start a thread for the stream");
	relay->joined = true; /* there is no thread to join */
	relay_free(&relay->sink);
	return NULL;
}
