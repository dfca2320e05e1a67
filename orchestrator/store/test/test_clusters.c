/*
 * test_clusters: tables of metadata files, and which of them are of the same cluster.
 */
#include "base/test/check.h"
#include "store/clusters.h"

#include <string.h>

enum { MANY = 8 };

/* name, UID, etcd's id, CA; name NULL: unreadable metadata */
struct said {
	const char *name, *uid;
	uint64_t id;
	const char *ca;
};

/* "aab": one letter for each cluster; "?" for an unreadable metadata. */
static const char *clusters(const struct said *said, size_t count)
{
	static char text[MANY + 1];
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry entries[MANY];
	struct catalog catalog = { .entries = entries, .count = count };
	char letter = 'a', of[MANY];

	for (size_t i = 0; i < count; i++)
		entries[i] = (struct catalog_entry){
			.state = said[i].name ? CATALOG_OK : CATALOG_UNREAD,
			.metadata = { .cluster = { .name = said[i].name,
						   .id = said[i].id,
						   .ca_fingerprint = said[i].ca },
				      .cluster_uid = said[i].uid },
		};
	const size_t *first = clusters_group(arena, &catalog);
	memset(text, 0, sizeof(text));
	memset(of, 0, sizeof(of));
	for (size_t i = 0; i < count; i++) {
		if (first[i] == count) {
			text[i] = '?';
			continue;
		}
		CHECK_INT(first[first[i]], first[i]);
		if (!of[first[i]])
			of[first[i]] = letter++;
		text[i] = of[first[i]];
	}
	return text;
}

static void test_find(void)
{
	static const struct {
		struct said said[MANY];
		size_t count;
		const char *want;
	} table[] = {
		{ { { 0 } }, 0, "" },
		{ { { "k", "u1", 1, "x" }, { "k", "u2", 2, "y" }, { "k", "u1", 1, "x" } },
		  3,
		  "aba" },
		/* after a restore, with another name, with a new CA; and a copy elsewhere */
		{ { { "new", "u1", 2, "y" }, { "new", "u1", 2, "x" }, { "old", "u1", 1, "x" } },
		  3,
		  "aaa" },
		{ { { "copy", "u1", 2, "y" }, { "prod", "u1", 1, "x" } }, 2, "ab" },
		/* without a UID: by etcd's id, in any order */
		{ { { "k", NULL, 1, "x" }, { "k", "u1", 2, "x" }, { "k", "u1", 1, "x" } },
		  3,
		  "aaa" },
		{ { { "k", "u1", 1, "x" }, { "k", NULL, 3, "x" }, { "k", NULL, 3, "x" } },
		  3,
		  "abb" },
		{ { { "k", NULL, 1, "x" }, { "k", NULL, 2, "x" }, { NULL, NULL, 0, NULL } },
		  3,
		  "ab?" },
		/* a new cluster at the same addresses has the same id */
		{ { { "k", NULL, 1, "y" }, { "k", "u1", 1, "x" } }, 2, "ab" },
		{ { { "k", NULL, 1, NULL }, { "k", "u1", 1, "x" }, { "k", "u2", 1, "y" } },
		  3,
		  "abc" },
		{ { { "k", NULL, 1, NULL }, { "prod", "u1", 1, "x" } }, 2, "ab" },
		{ { { "k", NULL, 1, "x" }, { "prod", NULL, 1, "x" } }, 2, "ab" },
	};

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		const char *got = clusters(table[i].said, table[i].count);
		CHECK_STR(got, table[i].want);
		if (strcmp(got, table[i].want) != 0)
			fprintf(stderr, "in row %zu\n", i);
	}
}

static void test_id(void)
{
	struct metadata metadata = { .cluster.id = 0xaa };
	char room[CLUSTERS_ID];

	CHECK_STR(clusters_label(&metadata, room), "etcd:00000000000000aa");
	metadata.cluster_uid = "0b83b2c2";
	CHECK_STR(clusters_label(&metadata, room), "0b83b2c2");
}

/* The nodes have told only their member, and maybe a UID and a CA.  The name is a guess. */
static void test_recognise(void)
{
	static const struct {
		const char *url, *host_key, *uid, *ca;
		bool is_recognised;
	} cases[] = {
		{ "https://a", "key", NULL, NULL, true },
		{ "https://a", NULL, NULL, NULL, true },
		{ "https://a", "key", "uid", "new", true }, /* its CA was made again */
		{ "https://a", "key", "other", "new", false },
		{ "https://a", "key", NULL, "new", false },
		{ "https://a", "other", NULL, NULL, false }, /* another host got that address */
		{ "https://b", "key", NULL, NULL, false },
	};
	struct catalog_entry saved = {
		.metadata = { .cluster_uid = "uid",
			      .cluster = { .name = "prod",
					   .ca_fingerprint = "old",
					   .count = 1,
					   .members = { { .peer_url = "https://a",
							  .host_key = "key" } } } }
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct metadata own = {
			.cluster_uid = cases[i].uid,
			.cluster = { .name = "kubernetes",
				     .ca_fingerprint = cases[i].ca,
				     .count = 1,
				     .members = { { .peer_url = cases[i].url,
						    .host_key = cases[i].host_key } } }
		};
		clusters_recognise(&own, &(struct catalog){ .entries = &saved, .count = 1 });
		CHECK_INT(!clusters_differ(&own, &saved.metadata), cases[i].is_recognised);
	}
}

#define SIXTY_FOUR(c) c c c c c c c c

static void test_assume(void)
{
	static const char ca_a[] = SIXTY_FOUR("aaaaaaaa"), ca_b[] = SIXTY_FOUR("bbbbbbbb");
	static const struct {
		const char *etcd_cas, *uid;
	} cases[] = {
		{ NULL, "newer" },
		{ ca_b, "older" },
		{ SIXTY_FOUR("cccccccc"), NULL },
	};
	struct catalog_entry entries[] = {
		{ .state = CATALOG_UNREAD },
		{ .state = CATALOG_OK,
		  .metadata = { .cluster_uid = "forged",
				.wrong_signature = true,
				.cluster.ca_fingerprint = ca_b } },
		{ .state = CATALOG_OK,
		  .metadata = { .cluster_uid = "newer", .cluster.ca_fingerprint = ca_a } },
		{ .state = CATALOG_OK,
		  .metadata = { .cluster_uid = "older", .cluster.ca_fingerprint = ca_b } },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct metadata own = { .cluster.name = "kubernetes" };
		clusters_assume(&own, cases[i].etcd_cas,
				&(struct catalog){ .entries = entries, .count = 4 });
		CHECK_STR(own.cluster_uid, cases[i].uid);
	}
}

TESTS(TEST(test_recognise), TEST(test_assume), TEST(test_find), TEST(test_id))
