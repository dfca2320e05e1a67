/* One thread packs into a ring.  For each reader another thread copies from the ring to a pipe. */
#include "steps/compression.h"

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	PIECE = 128 * 1024,
	FRAME = 16 * 1024 * 1024, /* of the file; each frame has a level of its own */
	AHEAD = 4 * 1024 * 1024,  /* of the slowest reader, at most */
	RING = 16 * 1024 * 1024,  /* a reader can join until the stream's start is overwritten */
	LEVEL_MAX = 9,            /* above it zstd needs much more memory */
	SETTLE_MS = 500,          /* until then the readers only fill buffers */
};

struct packer {
	struct sink sink;
	struct packer *next;
	struct packed *readers;
	pthread_t thread;
	int file;
	struct stat st;
	uint64_t size;
	enum compress_kind kind;
	uint64_t taken, written; /* bytes of the file, and of the stream */
	uint64_t waited_ms;      /* for the readers, in this frame */
	bool ended;
	struct err err; /* valid once it has ended */
	char ring[RING];
};

struct packed {
	struct packer *packer;
	struct packed *next;
	pthread_t thread;
	int file, pipe[2];
	uint64_t at; /* in the stream */
	bool closing;
};

/* For the list, and for all that more than one thread uses. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct packer *packers;

static void tell_and_unlock(void)
{
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t slowest(const struct packer *packer)
{
	uint64_t at = packer->written;

	for (const struct packed *reader = packer->readers; reader; reader = reader->next)
		at = least(at, reader->at);
	return at;
}

static int write_ring(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct packer *packer = (struct packer *)sink;
	const uint64_t start = now_ms();

	pthread_mutex_lock(&lock);
	for (size_t done = 0, n; done < len; done += n) {
		while (packer->written - slowest(packer) > AHEAD)
			pthread_cond_wait(&changed, &lock);
		n = least(least(len - done, PIECE), RING - packer->written % RING);
		memcpy(packer->ring + packer->written % RING, (const char *)data + done, n);
		packer->written += n;
		pthread_cond_broadcast(&changed);
	}
	const bool wanted = packer->readers != NULL;
	pthread_mutex_unlock(&lock);
	packer->waited_ms += now_ms() - start;
	return wanted ? 0 : err_set(err, ERR_CANCELLED, "nobody reads the stream");
}

static int pack_frame(struct packer *packer, struct sink *stage, char *piece, struct err *err)
{
	const uint64_t end = least(packer->taken + FRAME, packer->size);

	while (packer->taken < end) {
		ssize_t n = pread(packer->file, piece, least(end - packer->taken, PIECE),
				  (off_t)packer->taken);
		if (n < 0)
			return err_errno(err, ERR_FILE, "cannot read the file to send");
		if (n == 0)
			return err_set(err, ERR_FILE, "the file shrank during the upload");
		if (sink_write(stage, piece, (size_t)n, err))
			return -1;
		pthread_mutex_lock(&lock);
		packer->taken += (uint64_t)n;
		pthread_mutex_unlock(&lock);
	}
	return sink_end(stage, err);
}

/*
 * After a frame of `bytes` that took `busy_ms` to pack, `ms` after the start: down if the readers
 * have run dry, up if they need more than twice as long for it.
 */
static int next_level(const struct packer *packer, int level, uint64_t bytes, uint64_t busy_ms,
		      uint64_t ms)
{
	pthread_mutex_lock(&lock);
	const uint64_t sent = slowest(packer);
	pthread_mutex_unlock(&lock);

	if (ms < SETTLE_MS)
		return level;
	if (packer->written - sent <= 2 * PIECE) /* below 4 gzip is much worse, and hardly faster */
		return level - (level > (packer->kind == COMPRESS_ZSTD ? 1 : 4));
	return level + (level < LEVEL_MAX && bytes * ms > 2 * busy_ms * sent);
}

static void *pack_thread(void *arg)
{
	struct packer *packer = arg;
	const bool zstd = packer->kind == COMPRESS_ZSTD;
	const uint64_t began = now_ms();
	char *piece = mem_alloc(PIECE);
	int level = zstd ? 3 : 6, failed = 0;

	while (!failed && packer->taken < packer->size) {
		const uint64_t start = now_ms(), before = packer->written;
		struct sink *stage = (zstd ? zstd_pack : gzip_pack)(level, &packer->sink);
		packer->waited_ms = 0;
		failed = pack_frame(packer, stage, piece, &packer->err);
		sink_free(stage);
		level = next_level(packer, level, packer->written - before,
				   now_ms() - start - packer->waited_ms, now_ms() - began);
	}
	log_at(4, "packed %llu bytes into %llu, in the end at level %d",
	       (unsigned long long)packer->taken, (unsigned long long)packer->written, level);
	mem_wipe(piece, PIECE);
	free(piece);
	pthread_mutex_lock(&lock);
	packer->ended = true;
	tell_and_unlock();
	return NULL;
}

static void *feed_thread(void *arg)
{
	struct packed *reader = arg;
	const struct packer *packer = reader->packer;
	off_t shown = 0;

	for (size_t n = 0;;) {
		pthread_mutex_lock(&lock);
		reader->at += n;
		pthread_cond_broadcast(&changed);
		while (reader->at == packer->written && !packer->ended && !reader->closing)
			pthread_cond_wait(&changed, &lock);
		n = least(least(packer->written - reader->at, PIECE), RING - reader->at % RING);
		const double part = reader->at ? (double)reader->at / (double)packer->written : 0;
		const off_t offset = (off_t)(part * (double)packer->taken);
		pthread_mutex_unlock(&lock);
		if (offset > shown)
			shown = lseek(reader->file, offset, SEEK_SET);
		if (!n || file_write(reader->pipe[1], packer->ring + reader->at % RING, n))
			break;
	}
	close(reader->pipe[1]);
	return NULL;
}

static void start_thread(pthread_t *thread, void *(*run)(void *), void *arg)
{
	if (pthread_create(thread, NULL, run, arg))
		abort(); /* out of memory */
}

/* One that still has the start of this stream, or a new one.  NULL with errno. */
static struct packer *find_packer(int file, uint64_t size, enum compress_kind kind)
{
	struct packer *packer;
	struct stat st;

	if (fstat(file, &st))
		return NULL;
	for (packer = packers; packer; packer = packer->next)
		if (packer->st.st_dev == st.st_dev && packer->st.st_ino == st.st_ino &&
		    packer->size == size && packer->kind == kind && packer->written <= RING - AHEAD)
			return packer;
	const int own = fcntl(file, F_DUPFD_CLOEXEC, 0); /* the first reader may leave first */
	if (own < 0)
		return NULL;
	packer = mem_zalloc(sizeof(*packer));
	packer->sink.write = write_ring;
	packer->file = own;
	packer->st = st;
	packer->size = size;
	packer->kind = kind;
	packer->next = packers;
	packers = packer;
	start_thread(&packer->thread, pack_thread, packer);
	return packer;
}

struct packed *packed_open(int file, uint64_t size, enum compress_kind kind, int *fd,
			   struct err *err)
{
	int ends[2];

	if (file_pipe(ends)) {
		err_errno(err, ERR_FILE, "pipe");
		return NULL;
	}
	pthread_mutex_lock(&lock);
	struct packer *packer = find_packer(file, size, kind);
	if (!packer) {
		err_errno(err, ERR_FILE, "cannot read the file to send");
		pthread_mutex_unlock(&lock);
		close(ends[0]);
		close(ends[1]);
		return NULL;
	}
	struct packed *reader = mem_alloc(sizeof(*reader));
	*reader = (struct packed){ packer, packer->readers, .file = file,
				   .pipe = { ends[0], ends[1] } };
	packer->readers = reader;
	pthread_mutex_unlock(&lock);
	start_thread(&reader->thread, feed_thread, reader);
	*fd = ends[0];
	return reader;
}

/* Takes the reader off its list; and the packer off its own, if that was its last.  True then. */
static bool leave(const struct packed *reader)
{
	struct packer *packer = reader->packer, **link = &packers;
	struct packed **own = &packer->readers;

	while (*own != reader)
		own = &(*own)->next;
	*own = reader->next;
	if (packer->readers)
		return false;
	while (*link != packer)
		link = &(*link)->next;
	*link = packer->next;
	return true;
}

int packed_close(struct packed *packed, struct err *err)
{
	struct packer *packer = packed->packer;

	close(packed->pipe[0]); /* ends the thread, if it still writes */
	pthread_mutex_lock(&lock);
	packed->closing = true;
	tell_and_unlock();
	pthread_join(packed->thread, NULL);

	pthread_mutex_lock(&lock);
	const bool failed = packer->ended && packer->err.code;
	if (failed)
		*err = packer->err;
	const bool last = leave(packed);
	tell_and_unlock();
	free(packed);
	if (last) {
		pthread_join(packer->thread, NULL);
		close(packer->file);
		mem_wipe(packer->ring, least(packer->written, RING));
		free(packer);
	}
	return failed ? -1 : 0;
}
