/*
 * test_save_compare: which members disagree; those that have compacted less than others are asked
 * again, and named if they stay behind.
 */
#include "backup/save_parts.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/test/node_dir.h"
#include "plugin/cli/test/captured.h"

#include <stdlib.h>

static const uint64_t MIB = 1 << 20;

static void test_when(void)
{
	CHECK(save_compares(CHOICE_DEFAULT, 2048 * MIB - 1));
	CHECK(!save_compares(CHOICE_DEFAULT, 2048 * MIB));
	CHECK(save_compares(CHOICE_TRUE, 9000 * MIB));
	CHECK(!save_compares(CHOICE_FALSE, 1));
}

static void test_agree(void)
{
	struct discovery *d = mem_zalloc(sizeof(*d));
	struct save *save = mem_zalloc(sizeof(*save));
	struct save_part *part = &save->parts[1];
	struct err err = ERR_INIT;

	save->found = d;
	d->cluster.count = 3;
	for (size_t i = 0; i < 3; i++) {
		d->cluster.members[i].node = ((const char *const[]){ "n1", "n2", "n3" })[i];
		part->compared[i] = true;
		part->hashes[i] = (struct etcd_hash){ .hash = 17, .compact_revision = 5 };
	}
	part->stream.age.revision = 99;
	CHECK_INT(save_check_hashes(save, part, &err), 0);
	part->hashes[2].hash = 18;
	CHECK_INT(save_check_hashes(save, part, &err), -1);
	CHECK_ERR(err, ERR_CORRUPT, "n1 and n3...revision 99...00000011 and 00000012");
	part->hashes[2].compact_revision = 6; /* of other revisions: says nothing */
	CHECK_INT(save_check_hashes(save, part, &err), 0);
	part->hashes[2].compact_revision = 5;
	part->compared[2] = false;
	CHECK_INT(save_check_hashes(save, part, &err), 0);
	free(save);
	free(d);
}

static void test_behind(void)
{
	struct save_part *part = mem_zalloc(sizeof(*part));
	bool which[3];
	size_t far;

	CHECK_INT(save_lagging(part, 3, which, &far), 0); /* no hash is known */
	for (size_t i = 0; i < 3; i++) {
		part->compared[i] = true;
		part->hashes[i].compact_revision = 5;
	}
	CHECK_INT(save_lagging(part, 3, which, &far), 0);
	part->hashes[1].compact_revision = 6;
	CHECK_INT(save_lagging(part, 3, which, &far), 2);
	CHECK_INT(far, 1);
	CHECK(which[0] && !which[1] && which[2]);
	part->compared[2] = false;
	CHECK_INT(save_lagging(part, 3, which, &far), 1);
	CHECK(which[0] && !which[2]);
	part->compared[1] = false; /* its hash is not known, so it does not count */
	CHECK_INT(save_lagging(part, 3, which, &far), 0);
	free(part);
}

enum { MEMBERS = 3, ROUNDS = 3, FAR = 6, NEAR = 5, SILENT = 0 };

/*
 * Up to which revision each member says it has compacted, by round, and how often each must be
 * asked.
 */
struct script {
	uint64_t says[ROUNDS][MEMBERS];
	size_t asked[MEMBERS];
	const char *warning; /* a part of it; NULL: none */
	enum choice compare;
};

static const struct script *playing;
static size_t asked[MEMBERS];

static int answer_from_script(struct node *node, void *arg, struct err *err)
{
	struct save *save = arg;
	struct save_part *part = &save->parts[1];
	size_t i = node->index, round = asked[i]++;
	uint64_t compacted = playing->says[round < ROUNDS ? round : ROUNDS - 1][i];

	(void)err;
	if (compacted == SILENT) {
		if (!part->compared[i])
			snprintf(save->not_compared[i], sizeof(save->not_compared[i]),
				 "it has compacted it");
		return 0;
	}
	part->compared[i] = true;
	part->hashes[i] =
		(struct etcd_hash){ .hash = (uint32_t)compacted, .compact_revision = compacted };
	return 0;
}

static void play_script(const struct script *script)
{
	static struct node_dir dirs[MEMBERS];
	const struct save_settings settings = { .compare = script->compare };
	struct discovery *d = mem_zalloc(sizeof(*d));
	struct save *save = mem_zalloc(sizeof(*save));
	struct err err = ERR_INIT;

	playing = script;
	memset(asked, 0, sizeof(asked));
	save->settings = &settings;
	save->found = d;
	save->chosen[1] = true;
	d->cluster.count = d->node_count = MEMBERS;
	for (size_t i = 0; i < MEMBERS; i++) {
		const char *name = ((const char *const[]){ "n1", "n2", "n3" })[i];
		dirs[i].root = "/nowhere";
		node_dir_init(&d->hosts[i].node, name, &dirs[i]);
		d->cluster.members[i].node = name;
		d->hosts[i].answers = true;
	}
	discover_open_fleet(d, MEMBERS);
	take_begin(stderr);
	CHECK_INT(save_ask_hashes(save, answer_from_script, &err), 0);
	const char *said = take_end(stderr);
	CHECK_STR(err.text, "");
	for (size_t i = 0; i < MEMBERS; i++)
		CHECK_INT(asked[i], script->asked[i]);
	if (script->warning)
		CHECK_HAS(said, script->warning);
	else
		CHECK_STR(said, "");
	CHECK_INT(save_check_hashes(save, &save->parts[1], &err), 0);
	fleet_free(d->fleet);
	free(save);
	free(d);
}

static void test_at_once(void)
{
	play_script(&(struct script){ .says = { { FAR, FAR, FAR } }, .asked = { 1, 1, 1 } });
}

/* The usual: a compaction is on its way to the others. */
static void test_follow(void)
{
	play_script(
		&(struct script){ .says = { { FAR, NEAR, NEAR }, { 0, FAR, NEAR }, { 0, 0, FAR } },
				  .asked = { 1, 2, 3 } });
}

static void test_stay_behind(void)
{
	play_script(
		&(struct script){ .says = { { FAR, FAR, NEAR }, { 0, 0, NEAR }, { 0, 0, NEAR } },
				  .asked = { 1, 1, 3 },
				  .warning = "warning: n3 ...with n1...revision 5... 6;" });
}

/* A member that cannot tell the second time: its first answer counts. */
static void test_silent(void)
{
	play_script(&(struct script){
		.says = { { FAR, NEAR, SILENT }, { 0, SILENT, 0 }, { 0, SILENT, 0 } },
		.asked = { 1, 3, 1 },
		.warning = "warning: n2 ...with n1: " });
	play_script(&(struct script){ .says = { { FAR, FAR, SILENT } },
				      .asked = { 1, 1, 1 },
				      .compare = CHOICE_TRUE,
				      .warning = "warning: n3 ...compared: it has compacted it" });
}

TESTS(TEST(test_when), TEST(test_agree), TEST(test_behind), TEST(test_at_once), TEST(test_follow),
      TEST(test_stay_behind), TEST(test_silent))
