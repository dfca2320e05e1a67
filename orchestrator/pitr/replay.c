#include "pitr/replay.h"

#include "cluster/etcd_versions.h"
#include "db/db_trim.h"
#include "wal/request.h"

#define MIB ((uint64_t)1 << 20)
/* etcd needs 3.2 times a round in memory: 1 GiB for the largest. */
#define ROUND_MAX (304 * MIB)
#define ROUND_USUAL (96 * MIB)
#define ROUND_MIN (8 * MIB)
/* The programs, and two files of 64 MB that etcd allocates for its WAL. */
#define DISK_EXTRA (256 * MIB)

enum { SIGNALS_EVERY = 256 }; /* entries; between two steps nobody else looks for Ctrl-C */

/* These URLs are sockets in the private directory: nobody else can play the second member. */
#define PEER "unix://peer:1"
#define CLIENT "unix://client:1"

static const char *in_round(struct replay *r, unsigned round, const char *name)
{
	return arena_printf(r->arena, "round-%u%s", round, name);
}

#define DATABASE "/member/snap/db"
#define WAL "/member/wal/0000000000000000-0000000000000000.wal"

/* The database is there twice while it is restored.  Then it grows, by up to twice the WAL. */
static uint64_t disk_for(uint64_t db_size, uint64_t wal_size)
{
	return 2 * db_size + 3 * wal_size + DISK_EXTRA;
}

/*
 * Each round copies the database, so a large one gets larger rounds.  They leave about half of the
 * free memory.
 */
static int put_base(struct replay *r, struct err *err)
{
	struct scratch *s = &r->scratch;
	char version[SCRATCH_VERSION_SIZE];
	uint64_t memory;

	/* A program that tells no version fails later, with its own words. */
	if ((!scratch_version(s, SCRATCH_ETCD, "--version", r->settings.deadline, version,
			      NO_ERR) &&
	     etcd_versions_check_known(version, err)) ||
	    s->driver->free_memory(s, r->settings.deadline, &memory, err))
		return -1;
	const uint64_t wanted = r->db_size / 2 > ROUND_USUAL ? r->db_size / 2 : ROUND_USUAL;
	const uint64_t fits = memory / 6 < wanted ? memory / 6 : wanted;
	r->round_max = fits < ROUND_MIN ? ROUND_MIN : fits < ROUND_MAX ? fits : ROUND_MAX;
	return s->driver->put(s, r->base->fd, r->base->size, "base.db", 0600, r->settings.deadline,
			      err);
}

/* Restores the base, or the result of the last round, and begins the WAL of that new member. */
static int begin_round(struct node *node, void *arg, struct err *err)
{
	struct replay *r = arg;
	struct scratch *s = &r->scratch;
	const uint64_t deadline = r->settings.deadline;
	const unsigned last = r->rounds++;
	scoped(buf) struct buf head = BUF_INIT(WAL_WRITE_HEAD);
	const struct scratch_program restore = {
		.file = r->restore_tool,
		.title = "etcdutl",
		.args = argv("snapshot", "restore", last ? in_round(r, last, DATABASE) : "base.db",
			     "--name=replay", "--data-dir", in_round(r, r->rounds, ""),
			     "--initial-cluster=replay=" PEER ",absent=unix://absent:1",
			     "--initial-advertise-peer-urls=" PEER,
			     last ? "--skip-hash-check" : NULL),
		.memory_max = 2 * scratch_etcd_memory(r->db_size),
	};

	(void)node;
	if ((last ? s->driver->check_disk(s, r->db_size + 3 * r->round_max, deadline, err)
		  : put_base(r, err)) ||
	    scratch_run(s, &restore, deadline, err) ||
	    s->driver->remove(s, last ? in_round(r, last, "") : "base.db", deadline, err) ||
	    s->driver->head(s, in_round(r, r->rounds, WAL), deadline, &head, err) ||
	    memory_file_open(&r->wal, MEMORY_MAX, err))
		return -1;
	return wal_writer_begin(&r->writer, buf_str(&head), head.len, &r->wal.sink, err);
}

static int end_round(struct node *node, void *arg, struct err *err)
{
	struct replay *r = arg;
	struct scratch *s = &r->scratch;
	struct err ended = ERR_INIT;
	struct bolt_info info;
	/*
	 * Keep the default election timeout: the shortest time to live of a lease follows from it.
	 */
	const struct scratch_program etcd = {
		.file = SCRATCH_ETCD,
		.title = "the replay's etcd",
		.args = argv("--name=replay", "--data-dir", in_round(r, r->rounds, ""),
			     "--listen-peer-urls=" PEER, "--initial-advertise-peer-urls=" PEER,
			     "--listen-client-urls=" CLIENT, "--advertise-client-urls=" CLIENT,
			     "--quota-backend-bytes=-1", "--unsafe-no-fsync", "--log-level=error"),
		.memory_max = 2 * scratch_etcd_memory(r->db_size) + 5 * r->wal.size,
	};

	(void)node;
	if (wal_writer_end(&r->writer, err) ||
	    s->driver->put(s, r->wal.fd, r->wal.size, in_round(r, r->rounds, WAL), 0600,
			   r->settings.deadline, err))
		return -1;
	memory_file_release(&r->wal);
	wal_writer_release(&r->writer);
	/* A member that is removed exits with 0 or 1, by chance, so only its database tells. */
	if (scratch_run(s, &etcd, r->settings.deadline, &ended) && ended.code != ERR_REMOTE) {
		*err = ended;
		return -1;
	}
	if (s->driver->info(s, in_round(r, r->rounds, DATABASE), &info, err))
		return -1;
	r->db_size = info.db_size;
	if (info.consistent_index == r->writer.index)
		return 0;
	return err_set(err, ERR_REMOTE, "etcd has stopped at entry %llu of %llu%s%s",
		       (unsigned long long)info.consistent_index,
		       (unsigned long long)r->writer.index, ended.code ? ": " : "", ended.text);
}

static int run_step(struct replay *r, node_fn *step, void *arg, struct err *err)
{
	if (!fleet_run_on(r->fleet, r->scratch.node->index, step, arg, err))
		return 0;
	if (err->code == ERR_REMOTE && !err->hint[0])
		err_hint(err, "the cluster's data is unchanged; --etcd FILE replays on the local "
			      "machine, with an etcd that is not older than the snapshot's");
	return err_in(err, "the replay on %s", r->scratch.node->name);
}

int replay_begin(struct replay *r, const struct scratch_settings *settings,
		 const struct discovery *d, const struct snapshot_file *base, uint64_t wal_size,
		 struct err *err)
{
	*r = (struct replay){ .settings = *settings,
			      .base = base,
			      .db_size = base->db_size,
			      .wal.fd = -1,
			      .arena = arena_new() };
	r->disk = disk_for(base->db_size, wal_size < ROUND_MAX ? wal_size : ROUND_MAX);
	return replay_place_open(r, d, err) ? -1 : run_step(r, begin_round, r, err);
}

int replay_add(struct replay *r, const struct wal_entry *entry, struct err *err)
{
	if (entry->index % SIGNALS_EVERY == 0 && fleet_cancelled(r->fleet))
		return err_set(err, ERR_CANCELLED, "interrupted");
	if (r->wal.size >= r->round_max &&
	    (run_step(r, end_round, r, err) || run_step(r, begin_round, r, err)))
		return -1;
	r->compacts |= wal_request_of(entry).kind == WAL_COMPACTION;
	return wal_writer_add(&r->writer, entry, err);
}

struct result {
	struct replay *replay;
	struct memory_file *to;
};

static int get_result(struct node *node, void *arg, struct err *err)
{
	const struct result *result = arg;
	struct replay *r = result->replay;

	(void)node;
	return r->scratch.driver->get(&r->scratch, in_round(r, r->rounds, DATABASE),
				      r->settings.deadline, result->to, err);
}

/* etcd compacts in the background, and a replay leaves it no time for that. */
static int finish_compaction(const struct memory_file *built, struct memory_file *to,
			     struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_db_info info;
	uint64_t size;

	if (bolt_map_open(built->fd, built->size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err) || memory_file_expect(to, info.size_in_use, err) ||
	    db_compact_write(&db, to->fd, &size, err))
		return err_in(err, "the result of the replay");
	return snapshot_file_append_hash(to->fd, err);
}

int replay_end(struct replay *r, struct snapshot *snapshot, struct err *err)
{
	scoped(memory_file) struct memory_file to = { .fd = -1 }, built = { .fd = -1 };
	struct result result = { r, r->compacts ? &built : &to };

	snapshot_file_close(&snapshot->file);
	temp_dir_scoped(&snapshot->directory);
	if (memory_file_open(&to, MEMORY_MAX, err) || run_step(r, end_round, r, err) ||
	    (r->compacts && memory_file_open(&built, MEMORY_MAX, err)) ||
	    run_step(r, get_result, &result, err) ||
	    (r->compacts && finish_compaction(&built, &to, err)))
		return -1;
	memory_file_release(&built);
	return snapshot_from_memory(&to, snapshot, err);
}

void replay_release(struct replay *r)
{
	if (!r->base)
		return;
	wal_writer_release(&r->writer);
	memory_file_release(&r->wal);
	replay_place_close(r);
	arena_free(r->arena);
	r->base = NULL;
}
