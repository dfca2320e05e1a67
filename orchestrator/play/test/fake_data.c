#include "fake_data.h"

#include "base/buf.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "etcd/proto.h"
#include "fake_files.h"
#include "fake_node.h"
#include "snapshot/database_copy.h"
#include "wal/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DATA_MAX = 64 * 1024 };

/* Its data is three numbers, of which those that are 0 are left out, and maybe a request. */
static void add_record(struct buf *file, uint32_t *crc, unsigned type, const uint64_t numbers[3],
		       const char *request)
{
	scoped(buf) struct buf data = BUF_INIT(DATA_MAX), record = BUF_INIT(DATA_MAX);
	uint8_t head[8] = { 0 };

	for (unsigned i = 0; i < 3; i++)
		if (numbers[i])
			proto_add_varint(&data, i + 1, numbers[i]);
	if (request)
		proto_add_bytes(&data, 4, request, strlen(request));
	*crc = crc32c(*crc, buf_str(&data), data.len);
	proto_add_varint(&record, 1, type);
	proto_add_varint(&record, 2, *crc);
	proto_add_bytes(&record, 3, buf_str(&data), data.len);
	const size_t padding = -record.len % 8; /* a frame is padded to 8 bytes */
	buf_add(&record, head, padding);
	head[0] = (uint8_t)(record.len - padding);
	head[7] = (uint8_t)(padding ? 0x80 | padding : 0);
	buf_add(file, head, sizeof(head));
	buf_add(file, record.data, record.len);
}

/* Puts the key "k". */
#define REQUEST "\x22\x03\x0a\x01k"

struct wal_mark fake_data_mark(void)
{
	return (struct wal_mark){ 2, 2, crc32c(0, REQUEST, strlen(REQUEST)) };
}

static void write_wal(const char *directory, uint64_t member, uint64_t cluster, bool has_served)
{
	scoped(mem) char *path = mem_printf("%s/0000000000000000-0000000000000000.wal", directory);
	scoped(buf) struct buf file = BUF_INIT(DATA_MAX);
	uint32_t crc = 0;

	add_record(&file, &crc, WAL_CRC, (uint64_t[3]){ 0 }, NULL);
	add_record(&file, &crc, WAL_METADATA, (uint64_t[3]){ member, cluster }, NULL);
	add_record(&file, &crc, WAL_SNAPSHOT, (uint64_t[3]){ 1, 1 }, NULL);
	for (uint64_t index = 2; has_served && index <= 2 + FAKE_LATER_WRITES; index++) {
		add_record(&file, &crc, WAL_ENTRY, (uint64_t[3]){ 0, 2, index }, REQUEST);
		add_record(&file, &crc, WAL_STATE, (uint64_t[3]){ 2, 0, index - 1 }, NULL);
	}
	fake_write(path, file.data, file.len, 0600);
}

static uint64_t committed_index(const struct buf *file)
{
	struct wal_record record;
	uint64_t index = 1;
	uint32_t crc = 0;

	for (size_t at = 0;
	     wal_record_read(file->data + at, file->len - at, &crc, &record) == WAL_INTACT;
	     at += record.size)
		index = record.type == WAL_STATE ? record.numbers[3] : index;
	return index;
}

static void split_members(char *room, struct cluster *cluster)
{
	char *at = NULL;

	*cluster = (struct cluster){ .count = 0 };
	for (char *one = strtok_r(room, ",", &at); one; one = strtok_r(NULL, ",", &at)) {
		struct member *m = &cluster->members[cluster->count++];
		m->name = one;
		m->peer_url = strchr(one, '=') + 1;
		one[strcspn(one, "=")] = '\0';
	}
}

void fake_data_write(const char *root, const char *dir, const char *wal, const char *token,
		     const char *initial, const char *name, bool half)
{
	struct cluster cluster;
	char room[512];
	scoped(mem) char *snap = mem_printf("%s%s/member/snap", root, dir);
	scoped(mem) char *db = mem_printf("%s/db", snap);
	scoped(mem) char *text = mem_printf("%s\n%s\n", token, initial);
	scoped(mem) char *wal_directory =
		wal ? mem_printf("%s%s", root, wal) : mem_printf("%s%s/member/wal", root, dir);

	snprintf(room, sizeof(room), "%s", initial);
	split_members(room, &cluster);
	const struct member *self = cluster_by_name(&cluster, name);
	if (!self)
		abort();
	fake_make_dirs(snap);
	fake_make_dirs(wal_directory);
	write_wal(wal_directory, member_id(self, token), cluster_id(&cluster, token),
		  strcmp(token, FAKE_OLD_TOKEN) == 0);
	if (!half)
		fake_write(db, text, strlen(text), 0600);
}

int fake_data_read(const char *root, const struct member *member, struct fake_data *out)
{
	scoped(mem) char *db = mem_printf("%s%s/member/snap/db", root, member->data_dir);
	scoped(mem) char *wal = member->wal_dir
					? mem_printf("%s%s", root, member->wal_dir)
					: mem_printf("%s%s/member/wal", root, member->data_dir);
	scoped(mem) char *file = mem_printf("%s/0000000000000000-0000000000000000.wal", wal);
	scoped(buf) struct buf text = BUF_INIT(DATA_MAX), head = BUF_INIT(DATA_MAX);
	struct err err = ERR_INIT;
	char third[16];

	if (!fake_read(db, &text) || !fake_read(file, &head))
		return -1;
	int lines = sscanf(buf_str(&text), "%63s %511s %15s", out->token, out->room, third);
	if (lines < 2 || wal_read_ids(head.data, head.len, &out->member_id, &out->cluster_id, &err))
		return -1;
	out->defragmented = lines == 3;
	out->writes = committed_index(&head) - 1;
	memcpy(out->line, out->room, sizeof(out->line));
	split_members(out->room, &out->cluster);
	for (size_t i = 0; i < out->cluster.count; i++) {
		char *mark = strchr(out->room + (out->cluster.members[i].name - out->room), '?');
		out->learner[i] = mark != NULL;
		if (mark)
			*mark = '\0';
	}
	const struct member *self = cluster_by_name(&out->cluster, member->name);
	/* database and WAL of two different clusters: etcd would not start */
	return self && out->member_id == member_id(self, out->token) ? 0 : -1;
}

void fake_data_defragment(const char *root, const char *dir)
{
	scoped(buf) struct buf text = BUF_INIT(DATA_MAX);
	scoped(mem) char *db = mem_printf("%s%s/member/snap/db", root, dir);

	if (!fake_read(db, &text))
		abort();
	buf_adds(&text, "defragmented\n");
	fake_write(db, text.data, text.len, 0600);
}

void fake_data_members(const char *root, const struct member *member, const struct fake_data *data,
		       const char *line)
{
	scoped(mem) char *db = mem_printf("%s%s/member/snap/db", root, member->data_dir);
	scoped(mem) char *text = mem_printf("%s\n%s\n", data->token, line);

	fake_write(db, text, strlen(text), 0600);
}

/* Linked in place of database_file_info(): the old database has applied fake_data_mark(). */
int __wrap_database_file_info(struct database_file *file, struct bolt_info *out, struct err *err);
int __wrap_database_file_info(struct database_file *file, struct bolt_info *out, struct err *err)
{
	*out = (struct bolt_info){ .revision = 7, .consistent_index = fake_data_mark().index };
	return node_run(file->node, argv("test", "-e", file->path), deadline_in(1000), NULL, err);
}
