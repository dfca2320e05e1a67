/*
 * test_etcd_db: what we read out of a database against what real etcd says of it: `snapshot status`
 * (hash, revision, keys, size) and the member's own HashKV at several revisions; fresh, filled,
 * compacted, deleted, defragmented.  Started by e2e/etcd.bats.
 */
#include "base/json.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "db/db_trim.h"
#include "e2e/programs/etcd/lab.h"
#include "etcd/cluster_check.h"
#include "kube/object_counts.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { KEYS = 3000, TXN_KEYS = 120, HASH_SIZE = 32 };

static struct lab lab;
static struct etcd *one;
static char *initial;

static void ctl(const char *const args[], const char *input, struct buf *out)
{
	buf_clear(out);
	if (lab_etcdctl(&lab, one, args, input, out))
		fprintf(stderr, "etcdctl %s: %s\n", args[0], buf_str(out));
	else
		return;
	CHECK(false);
}

static uint64_t number_in(const struct buf *json, const char *key)
{
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	const struct tree *tree = json_parse(arena, buf_str(json), json->len, 65536, &err);
	const char *text = tree_string(tree, key);
	uint64_t value = 0;

	CHECK(text && !parse_uint(text, UINT64_MAX, &value));
	return value;
}

static void open_map(const char *path, size_t cut, struct bolt_map *map)
{
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct err err = ERR_INIT;
	struct stat st = { 0 };

	*map = (struct bolt_map){ 0 };
	CHECK(fd >= 0 && !fstat(fd, &st));
	CHECK_INT(bolt_map_open(fd, (uint64_t)st.st_size - cut, map, &err), 0);
	CHECK_STR(err.text, "");
}

static void same_status(const char *path, const struct etcd_db *db, const struct etcd_db_info *info)
{
	struct err err = ERR_INIT;
	uint32_t hash = 0;
	scoped(buf) struct buf status = BUF_INIT(65536);

	CHECK_INT(lab_snapshot_status(&lab, path, &status), 0);
	CHECK_INT(etcd_db_hash(db, &hash, &err), 0);
	CHECK_INT(hash, number_in(&status, "hash"));
	/* etcd's tools tell that of the last key, which a compaction may have left behind */
	CHECK_INT(info->revision,
		  bolt_newest(number_in(&status, "revision"), info->compact_revision));
	/* before 3.6 etcdutl counted all there is, and told no version */
	CHECK_INT(strstr(buf_str(&status), "\"version\"") ? info->keys : info->entries,
		  number_in(&status, "totalKey"));
	CHECK_INT(info->size, number_in(&status, "totalSize"));
}

/* At all revisions that the member still knows, in steps; returns how many were compared. */
static int same_hashkv(struct etcd_db *db, uint64_t revision)
{
	scoped(etcd_client) struct etcd_client *client = lab_client(&lab, one);
	uint64_t first = db->compact_revision ? db->compact_revision : 1, step;
	struct etcd_hash theirs, ours;
	struct err err = ERR_INIT;
	int compared = 0;

	step = (revision - first) / 12 + 1;
	for (uint64_t at = first; at <= revision; at += step) {
		if (at > first && at + step > revision)
			at = revision;
		if (etcd_hashkv(client, at, deadline_in(CALL_MS), &theirs, &err)) {
			CHECK_INT(at, db->compact_revision); /* some versions refuse that one */
			continue;
		}
		CHECK_INT(etcd_db_hashkv(db, at, &ours, &err), 0);
		/*
		 * 3.5.6 and later remember the hash of a compaction, made over what was there
		 * before
		 */
		if (at == db->compact_revision && theirs.compact_revision < at)
			continue;
		CHECK_INT(ours.hash, theirs.hash);
		CHECK_INT(ours.compact_revision, theirs.compact_revision);
		compared++;
	}
	CHECK_INT(etcd_hashkv(client, 0, deadline_in(CALL_MS), &theirs, &err), 0);
	CHECK_INT(etcd_db_hashkv(db, 0, &ours, &err), 0);
	CHECK_INT(ours.hash, theirs.hash);
	return compared + 1;
}

/* Takes a snapshot and compares all of it. */
static void same(const char *name, struct etcd_db_info *info)
{
	scoped(etcd_client) struct etcd_client *client = lab_client(&lab, one);
	scoped(mem) char *path = lab_path(&lab, name);
	scoped(buf) struct buf out = BUF_INIT(65536);
	scoped(bolt_map) struct bolt_map map;
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_status status = { 0 };
	struct err err = ERR_INIT;
	int compared;

	*info = (struct etcd_db_info){ 0 };
	ctl(argv("snapshot", "save", path), NULL, &out);
	CHECK_INT(etcd_status(client, deadline_in(CALL_MS), &status, &err), 0);
	open_map(path, HASH_SIZE, &map);
	CHECK_INT(etcd_db_read(&map, &db, info, &err), 0);
	CHECK_STR(err.text, "");
	same_status(path, &db, info);
	CHECK_INT(info->members.count, 1);
	CHECK_STR(info->members.list[0].name, "one");
	CHECK_STR(info->members.list[0].peer_urls, one->peer);
	CHECK_STR(info->members.list[0].client_urls, one->client);
	CHECK(info->members.list[0].id == status.member_id);
	CHECK_INT(info->term, status.term);
	CHECK(!info->auth && !info->alarms);
	CHECK(info->consistent_index > 0 || !info->history);
	compared = same_hashkv(&db, status.revision);
	CHECK(compared > 0);
	printf("%s: revision %llu, compacted %llu, keys %llu, history %llu, HashKV at %d\n", name,
	       (unsigned long long)info->revision, (unsigned long long)info->compact_revision,
	       (unsigned long long)info->keys, (unsigned long long)info->history, compared);
}

/* Transactions on keys first..last, each `every` apart: puts, or deletes when value is NULL. */
static void change(int first, int last, int every, const char *value)
{
	scoped(mem) char *path = lab_path(&lab, "txn");
	scoped(buf) struct buf out = BUF_INIT(1 << 20);

	for (int i = first; i < last;) {
		FILE *file = fopen(path, "w");
		if (!file)
			abort();
		fputs("\n", file);
		for (int n = 0; n < TXN_KEYS && i < last; n++, i += every) {
			const char *resource = i % 3 ? "pods/default" : "example.com/widgets/ns";
			if (value)
				fprintf(file, "put /registry/%s/object-%d %s%d\n", resource, i,
					value, i);
			else
				fprintf(file, "del /registry/%s/object-%d\n", resource, i);
		}
		fputs("\n\n", file);
		fclose(file);
		ctl(argv("txn"), path, &out);
	}
}

static void compact(uint64_t revision)
{
	scoped(mem) char *text = mem_printf("%llu", (unsigned long long)revision);
	scoped(buf) struct buf out = BUF_INIT(65536);

	ctl(argv("compact", "--physical", text), NULL, &out);
}

static void test_fresh(void)
{
	struct etcd_db_info info;

	lab_init(&lab);
	one = lab_member(&lab, "one", false);
	initial = lab_initial(&one, 1);
	lab_start(&lab, one, initial, NULL);
	lab_wait(&lab, one, true);
	same("fresh.db", &info);
	CHECK_INT(info.keys, 0);
}

static void test_filled(void)
{
	scoped(buf) struct buf out = BUF_INIT(65536);
	struct etcd_db_info info;
	char lease[32] = "";

	change(0, KEYS, 1, "first-value-");
	change(0, KEYS, 5, "second-value-");
	change(0, KEYS, 7, NULL);
	change(0, KEYS, 21, "again-");
	ctl(argv("lease", "grant", "3600"), NULL, &out);
	CHECK_INT(sscanf(buf_str(&out), "lease %31s granted", lease), 1);
	ctl(argv("put", "leased", "x", "--lease", lease), NULL, &out);
	same("filled.db", &info);
	CHECK_INT(info.leases, 1);
	CHECK_INT(info.keys, KEYS - 429 + 143 + 1);
	CHECK_INT(info.compact_revision, 0);
}

static void test_compacted(void)
{
	struct etcd_db_info info;

	same("before.db", &info);
	compact(info.revision / 2 + 3);
	same("compacted.db", &info);
	CHECK(info.compact_revision > 0);
	change(3, KEYS, 11, "third-value-");
	change(2, KEYS, 13, NULL);
	change(2, KEYS, 39, "back-");
	same("after.db", &info);
	compact(info.revision - 2);
	same("again.db", &info);
}

/* The newest revision is a tombstone, and it is compacted: nothing of it stays in the file. */
static void test_last_deleted(void)
{
	scoped(buf) struct buf out = BUF_INIT(65536);
	struct etcd_db_info info;

	ctl(argv("put", "short", "lived"), NULL, &out);
	ctl(argv("del", "short"), NULL, &out);
	same("deleted.db", &info);
	compact(info.revision);
	same("gone.db", &info);
	ctl(argv("defrag"), NULL, &out);
	same("defragmented.db", &info);
	change(5, KEYS, 17, "fifth-");
	same("new.db", &info);
}

static void open_db(const char *path, size_t cut, struct bolt_map *map, struct etcd_db *db,
		    struct etcd_db_info *info)
{
	struct err err = ERR_INIT;

	open_map(path, cut, map);
	CHECK_INT(etcd_db_read(map, db, info, &err), 0);
	CHECK_STR(err.text, "");
}

/*
 * What we leave of `from` is what etcd itself has left in `compacted`, which was taken after a
 * compaction at the newest revision.  etcd's tools read it, too.
 */
static void same_present(const char *from, const char *compacted)
{
	scoped(mem) char *before = lab_path(&lab, from), *after = lab_path(&lab, compacted);
	scoped(mem) char *path = lab_path(&lab, "present.db");
	scoped(fd) int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	scoped(bolt_map) struct bolt_map complete = { 0 }, left = { 0 }, present = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 }, theirs = { 0 }, ours = { 0 };
	struct etcd_db_info info, want, got;
	struct etcd_hash want_hash, got_hash;
	struct err err = ERR_INIT;
	uint64_t size = 0;

	open_db(before, HASH_SIZE, &complete, &db, &info);
	open_db(after, HASH_SIZE, &left, &theirs, &want);
	CHECK_INT(db_trim_write(&db, "", fd, &size, &err), 0);
	open_db(path, 0, &present, &ours, &got);
	CHECK_INT(got.size, size);
	CHECK_INT(got.revision, want.revision);
	CHECK_INT(got.compact_revision, want.compact_revision);
	CHECK_INT(got.keys, want.keys);
	CHECK_INT(got.history, want.history);
	CHECK_INT(etcd_db_hashkv(&theirs, 0, &want_hash, &err), 0);
	CHECK_INT(etcd_db_hashkv(&ours, 0, &got_hash, &err), 0);
	CHECK_INT(got_hash.hash, want_hash.hash);
	same_status(path, &ours, &got);
}

static void test_present(void)
{
	struct etcd_db_info info;

	same("new.db", &info);
	compact(info.revision);
	same("new-compacted.db", &info);
	same_present("new.db", "new-compacted.db");
	same_present("deleted.db", "gone.db");
}

/* How many keys with that prefix the member has. */
static uint64_t live_keys(const char *prefix)
{
	scoped(buf) struct buf out = BUF_INIT(1 << 20);
	uint64_t lines = 0;

	ctl(argv("get", prefix, "--prefix", "--keys-only"), NULL, &out);
	for (size_t i = 0; i + 1 < out.len; i++)
		lines += out.data[i] == '\n' && out.data[i + 1] == '\n';
	return lines;
}

static void test_objects(void)
{
	scoped(mem) char *path = lab_path(&lab, "new.db");
	scoped(bolt_map) struct bolt_map map;
	scoped(etcd_db) struct etcd_db db = { 0 };
	scoped(object_counts) struct object_counts objects = { 0 };
	struct etcd_db_info info;
	struct err err = ERR_INIT;

	open_map(path, HASH_SIZE, &map);
	CHECK_INT(etcd_db_read(&map, &db, &info, &err), 0);
	CHECK_INT(object_counts_read(&db, 10, &objects, &err), 0);
	CHECK_INT(objects.all.count, info.keys);
	CHECK_INT(objects.resource_count, 3); /* "leased" is of none */
	CHECK_INT(objects.largest_count, 10);
	CHECK_INT(info.keys, live_keys(""));
	for (size_t i = 0; i < objects.resource_count; i++) {
		scoped(mem) char *prefix =
			mem_printf("/registry/%s/", strcmp(objects.resources[i].resource, "pods")
							    ? "example.com/widgets"
							    : "pods");
		if (!objects.resources[i].resource[0])
			continue;
		CHECK_INT(objects.resources[i].count, live_keys(prefix));
	}
}

/* Only compacted tombstones are left: etcd then skips nothing but those of the last revision. */
static void test_all_deleted(void)
{
	scoped(buf) struct buf out = BUF_INIT(65536);
	struct etcd_db_info info;

	ctl(argv("del", "", "--prefix"), NULL, &out);
	same("empty.db", &info);
	CHECK_INT(info.keys, 0);
	compact(info.revision);
	same("empty-compacted.db", &info);
}

/* A restore of that snapshot with a bumped revision has the HashKV that we predict. */
static void same_restored(const char *name)
{
	struct etcd *etcd = lab_member(&lab, name, false);
	scoped(mem) char *peers = lab_initial(&etcd, 1), *file = mem_printf("%s.db", name);
	scoped(mem) char *path = lab_path(&lab, file);
	scoped(mem) char *restore = mem_printf(
		"%s/etcdutl snapshot restore %s --data-dir %s --name %s --initial-cluster %s "
		"--initial-advertise-peer-urls %s --bump-revision 1000 --mark-compacted >%s.log "
		"2>&1",
		lab.bin, path, etcd->dir, etcd->name, peers, etcd->peer, path);
	scoped(bolt_map) struct bolt_map map;
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_restored_hash restored;
	struct etcd_db_info info;
	struct etcd_hash theirs;
	struct err err = ERR_INIT;
	uint32_t ours = 0;

	open_map(path, HASH_SIZE, &map);
	CHECK(!etcd_db_read(&map, &db, &info, &err) &&
	      !etcd_db_restored_hash(&db, &restored, &err));
	CHECK_INT(system(restore), 0);
	lab_start(&lab, etcd, peers, NULL);
	const uint64_t bumped = lab_wait(&lab, etcd, true).revision;
	scoped(etcd_client) struct etcd_client *client = lab_client(&lab, etcd);
	for (int i = 0; i < 100; i++) { /* it ends the compaction in the background */
		CHECK_INT(cluster_check_hash(client, bumped, deadline_in(CALL_MS), &theirs, &err),
			  0);
		if (etcd_restored_hash_at(&restored, &theirs, &ours))
			break;
		usleep(100 * 1000);
	}
	CHECK_INT(ours, theirs.hash);
	lab_end(etcd, SIGKILL);
}

static void test_restored(void)
{
	static const char *const names[] = { "filled", "after", "deleted", "gone", "empty" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		same_restored(names[i]);
}

/* The member's own file, after its end, with authentication on: larger than its pages say. */
static void test_data_dir(void)
{
	scoped(mem) char *path = mem_printf("%s/member/snap/db", one->dir);
	scoped(buf) struct buf out = BUF_INIT(65536);
	scoped(bolt_map) struct bolt_map map;
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_db_info info = { 0 };
	struct err err = ERR_INIT;

	ctl(argv("user", "add", "root:secret"), NULL, &out);
	lab_etcdctl(&lab, one, argv("role", "add", "root"), NULL, &out); /* may be there */
	ctl(argv("user", "grant-role", "root", "root"), NULL, &out);
	ctl(argv("auth", "enable"), NULL, &out);
	lab_end(one, SIGTERM);
	open_map(path, 0, &map);
	CHECK_INT(etcd_db_read(&map, &db, &info, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(info.auth);
	CHECK(info.size <= map.given && info.size_in_use <= info.size);
	lab_release(&lab);
	free(initial);
}

TESTS(TEST(test_fresh), TEST(test_filled), TEST(test_compacted), TEST(test_last_deleted),
      TEST(test_objects), TEST(test_present), TEST(test_all_deleted), TEST(test_restored),
      TEST(test_data_dir))
