/*
 * One thread compresses into a ring.  For each reader another thread copies from the ring to a
 * pipe.
 */
#include "snapshot/compression.h"

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	CHUNK = 128 * 1024,
	FRAME = 16 * 1024 * 1024, /* of the file; each frame has a level of its own */
	AHEAD = 4 * 1024 * 1024,  /* of the slowest reader, at most */
	RING = 16 * 1024 * 1024,  /* a reader can join until the stream's start is overwritten */
	LEVEL_MAX = 9,            /* above it zstd needs much more memory */
	SETTLE_MS = 500,          /* until then the readers only fill buffers */
};

struct compressor {
	struct sink sink;
	struct compressor *next;
	struct compressed *readers;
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

struct compressed {
	struct compressor *compressor;
	struct compressed *next;
	pthread_t thread;
	int file, pipe[2];
	uint64_t at; /* in the stream */
	bool closing;
};

/* For the list, and for all that more than one thread uses. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct compressor *compressors;

static void tell_and_unlock(void)
{
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

static uint64_t slowest(const struct compressor *compressor)
{
	uint64_t at = compressor->written;

	for (const struct compressed *reader = compressor->readers; reader; reader = reader->next)
		at = MIN(at, reader->at);
	return at;
}

static int write_ring(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct compressor *compressor = (struct compressor *)sink;
	const uint64_t start = now_ms();

	pthread_mutex_lock(&lock);
	for (size_t done = 0, n; done < len; done += n) {
		while (compressor->written - slowest(compressor) > AHEAD)
			pthread_cond_wait(&changed, &lock);
		n = MIN(MIN(len - done, CHUNK), RING - compressor->written % RING);
		memcpy(compressor->ring + compressor->written % RING, (const char *)data + done, n);
		compressor->written += n;
		pthread_cond_broadcast(&changed);
	}
	const bool wanted = compressor->readers != NULL;
	pthread_mutex_unlock(&lock);
	compressor->waited_ms += now_ms() - start;
	return wanted ? 0 : err_set(err, ERR_CANCELLED, "nobody reads the stream");
}

static int compress_frame(struct compressor *compressor, struct sink *stage, char *chunk,
			  struct err *err)
{
	const uint64_t end = MIN(compressor->taken + FRAME, compressor->size);

	while (compressor->taken < end) {
		ssize_t n = pread(compressor->file, chunk, MIN(end - compressor->taken, CHUNK),
				  (off_t)compressor->taken);
		if (n < 0)
			return err_errno(err, ERR_FILE, "cannot read the file to send");
		if (n == 0)
			return err_set(err, ERR_FILE, "the file shrank during the upload");
		if (sink_write(stage, chunk, (size_t)n, err))
			return -1;
		pthread_mutex_lock(&lock);
		compressor->taken += (uint64_t)n;
		pthread_mutex_unlock(&lock);
	}
	return sink_end(stage, err);
}

/*
 * After a frame of `bytes` that took `busy_ms` to compress, `ms` after the start: down if the
 * readers have run dry, up if they need more than twice as long for it.
 */
static int next_level(const struct compressor *compressor, int level, uint64_t bytes,
		      uint64_t busy_ms, uint64_t ms)
{
	pthread_mutex_lock(&lock);
	const uint64_t sent = slowest(compressor);
	pthread_mutex_unlock(&lock);

	if (ms < SETTLE_MS)
		return level;
	if (compressor->written - sent <=
	    2 * CHUNK) /* below 4 gzip is much worse, and hardly faster */
		return level - (level > (compressor->kind == COMPRESS_ZSTD ? 1 : 4));
	return level + (level < LEVEL_MAX && bytes * ms > 2 * busy_ms * sent);
}

static void *compress_thread(void *arg)
{
	struct compressor *compressor = arg;
	const bool zstd = compressor->kind == COMPRESS_ZSTD;
	const uint64_t began = now_ms();
	char *chunk = mem_alloc(CHUNK);
	int level = zstd ? 3 : 6, failed = 0;

	while (!failed && compressor->taken < compressor->size) {
		const uint64_t start = now_ms(), before = compressor->written;
		struct sink *stage =
			(zstd ? zstd_compress : gzip_compress)(level, &compressor->sink);
		compressor->waited_ms = 0;
		failed = compress_frame(compressor, stage, chunk, &compressor->err);
		sink_free(stage);
		level = next_level(compressor, level, compressor->written - before,
				   now_ms() - start - compressor->waited_ms, now_ms() - began);
	}
	log_at(4, "compressed %llu bytes into %llu, in the end at level %d",
	       (unsigned long long)compressor->taken, (unsigned long long)compressor->written,
	       level);
	mem_wipe(chunk, CHUNK);
	free(chunk);
	pthread_mutex_lock(&lock);
	compressor->ended = true;
	tell_and_unlock();
	return NULL;
}

static void *feed_thread(void *arg)
{
	struct compressed *reader = arg;
	const struct compressor *compressor = reader->compressor;
	off_t shown = 0;

	for (size_t n = 0;;) {
		pthread_mutex_lock(&lock);
		reader->at += n;
		pthread_cond_broadcast(&changed);
		while (reader->at == compressor->written && !compressor->ended && !reader->closing)
			pthread_cond_wait(&changed, &lock);
		n = MIN(MIN(compressor->written - reader->at, CHUNK), RING - reader->at % RING);
		const double part =
			reader->at ? (double)reader->at / (double)compressor->written : 0;
		const off_t offset = (off_t)(part * (double)compressor->taken);
		pthread_mutex_unlock(&lock);
		if (offset > shown)
			shown = lseek(reader->file, offset, SEEK_SET);
		if (!n || file_write(reader->pipe[1], compressor->ring + reader->at % RING, n))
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
static struct compressor *find_compressor(int file, uint64_t size, enum compress_kind kind)
{
	struct compressor *compressor;
	struct stat st;

	if (fstat(file, &st))
		return NULL;
	for (compressor = compressors; compressor; compressor = compressor->next)
		if (compressor->st.st_dev == st.st_dev && compressor->st.st_ino == st.st_ino &&
		    compressor->size == size && compressor->kind == kind &&
		    compressor->written <= RING - AHEAD)
			return compressor;
	const int own = fcntl(file, F_DUPFD_CLOEXEC, 0); /* the first reader may leave first */
	if (own < 0)
		return NULL;
	compressor = mem_zalloc(sizeof(*compressor));
	compressor->sink.write = write_ring;
	compressor->file = own;
	compressor->st = st;
	compressor->size = size;
	compressor->kind = kind;
	compressor->next = compressors;
	compressors = compressor;
	start_thread(&compressor->thread, compress_thread, compressor);
	return compressor;
}

struct compressed *compressed_open(int file, uint64_t size, enum compress_kind kind, int *fd,
				   struct err *err)
{
	int ends[2];

	if (file_pipe(ends)) {
		err_errno(err, ERR_FILE, "pipe");
		return NULL;
	}
	pthread_mutex_lock(&lock);
	struct compressor *compressor = find_compressor(file, size, kind);
	if (!compressor) {
		err_errno(err, ERR_FILE, "cannot read the file to send");
		pthread_mutex_unlock(&lock);
		close(ends[0]);
		close(ends[1]);
		return NULL;
	}
	struct compressed *reader = mem_alloc(sizeof(*reader));
	*reader = (struct compressed){ compressor, compressor->readers, .file = file,
				       .pipe = { ends[0], ends[1] } };
	compressor->readers = reader;
	pthread_mutex_unlock(&lock);
	start_thread(&reader->thread, feed_thread, reader);
	*fd = ends[0];
	return reader;
}

/*
 * Takes the reader off its list.  If it was the last reader, takes the compressor off its list too,
 * and returns true.
 */
static bool leave(const struct compressed *reader)
{
	struct compressor *compressor = reader->compressor, **link = &compressors;
	struct compressed **own = &compressor->readers;

	while (*own != reader)
		own = &(*own)->next;
	*own = reader->next;
	if (compressor->readers)
		return false;
	while (*link != compressor)
		link = &(*link)->next;
	*link = compressor->next;
	return true;
}

int compressed_close(struct compressed *compressed, struct err *err)
{
	struct compressor *compressor = compressed->compressor;

	close(compressed->pipe[0]); /* ends the thread, if it still writes */
	pthread_mutex_lock(&lock);
	compressed->closing = true;
	tell_and_unlock();
	pthread_join(compressed->thread, NULL);

	pthread_mutex_lock(&lock);
	const bool failed = compressor->ended && compressor->err.code;
	if (failed)
		*err = compressor->err;
	const bool last = leave(compressed);
	tell_and_unlock();
	free(compressed);
	if (last) {
		pthread_join(compressor->thread, NULL);
		close(compressor->file);
		mem_wipe(compressor->ring, MIN(compressor->written, RING));
		free(compressor);
	}
	return failed ? -1 : 0;
}
