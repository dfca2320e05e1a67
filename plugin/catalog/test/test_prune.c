/*
 * test_prune: which snapshots may be removed at all; what retention says of them is in
 * test_retention.
 */
#include "base/test/check.h"
#include "plugin/catalog/prune.h"
#include "plugin/cli/test/captured.h"

#include <string.h>

struct made {
	struct catalog_entry entries[8];
	struct catalog catalog;
	const char *saved, *cluster;
};

/* Each a day older than the one before. */
static struct metadata *add_snapshot(struct made *m, const char *name, const char *uid, uint64_t id)
{
	struct catalog_entry *entry = &m->entries[m->catalog.count];

	m->catalog.entries = m->entries;
	*entry = (struct catalog_entry){
		.name = name,
		.metadata = { .cluster = { .name = "kubernetes", .id = id },
			      .cluster_uid = uid,
			      .taken_at = 1767225600 - 86400 * m->catalog.count++ },
	};
	return &entry->metadata;
}

/* Which are left, and a '+' behind those that --keep-last 1 and the tags keep. */
static const char *choose_and_decide(struct made *m, const struct prune_settings *more,
				     const char **said, struct err *err)
{
	static char text[100];
	struct retention_verdict verdicts[8];
	struct prune_settings settings = *more;
	size_t len = 0;

	settings.last = "1";
	*err = ERR_INIT;
	take_begin(stderr);
	int failed = prune_choose(&settings, &m->catalog, m->cluster, m->saved, err);
	*said = take_end(stderr);
	if (failed || prune_decide(&settings, &m->catalog, verdicts, err))
		return "error";
	text[0] = '\0';
	for (size_t i = 0; i < m->catalog.count; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s ",
					m->catalog.entries[i].name, verdicts[i].keep ? "+" : "");
	return text;
}

static void test_clusters(void)
{
	struct made m = { .catalog.count = 0 }, two = m, none = m;
	const struct prune_settings all = { .force = true };
	const char *said;
	struct err err;

	add_snapshot(&m, "odd", NULL, 9);
	add_snapshot(&m, "a3", "uid-a", 2);
	add_snapshot(&m, "a2", NULL, 2);
	add_snapshot(&m, "a1", "uid-a", 1);
	CHECK_STR(choose_and_decide(&m, &all, &said, &err), "a3+ a2 a1 ");
	CHECK_HAS(said, "odd ...skipped...unknown");
	/* nobody has a UID: the newest says which */
	add_snapshot(&none, "n3", NULL, 2);
	add_snapshot(&none, "n2", NULL, 1);
	add_snapshot(&none, "n1", NULL, 2);
	CHECK_STR(choose_and_decide(&none, &all, &said, &err), "n3+ n1 ");
	CHECK_HAS(said, "n2 is skipped");

	add_snapshot(&two, "a1", "uid-a", 1);
	add_snapshot(&two, "b1", "uid-b", 1);
	add_snapshot(&two, "x1", NULL, 1);
	add_snapshot(&two, "a0", "uid-a", 1);
	struct made again = two;
	again.catalog.entries = again.entries;
	CHECK_STR(choose_and_decide(&two, &all, &said, &err), "error");
	CHECK_ERR(err, ERR_UNSAFE, "several clusters: \"kubernetes\" (uid-a) and ");
	CHECK_HAS(err.text, "(uid-b)");
	CHECK_HAS(err.hint, "--cluster");
	again.cluster = "uid-a";
	CHECK_STR(
		choose_and_decide(&again, &(struct prune_settings){ .force = false }, &said, &err),
		"a1+ a0 ");
	CHECK_STR(said, "");
}

/* A list of tags that is full has no end of its own. */
static void test_many_tags(void)
{
	struct made m = { .catalog.count = 0 };
	struct prune_settings settings = { .tags = { .items = { "t,x" }, .count = 1 } };
	const char *said;
	struct err err;

	add_snapshot(&m, "a2", "uid-a", 1);
	struct metadata *metadata = add_snapshot(&m, "a1", "uid-a", 1);
	while (metadata->tag_count < METADATA_TAGS_MAX)
		metadata->tags[metadata->tag_count++] = "t";
	CHECK_STR(choose_and_decide(&m, &settings, &said, &err), "a2+ a1 ");
	metadata->tags[METADATA_TAGS_MAX - 1] = "x";
	m.catalog.count = 2;
	CHECK_STR(choose_and_decide(&m, &settings, &said, &err), "a2+ a1+ ");
}

static void test_future(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "late", NULL, 9);
	add_snapshot(&m, "a2", NULL, 1);
	add_snapshot(&m, "a1", NULL, 1);
	m.entries[0].dated_in_future = true;
	CHECK_STR(choose_and_decide(&m, &(struct prune_settings){ .force = true }, &said, &err),
		  "a2+ a1 ");
	CHECK_HAS(said, "late is skipped");
}

/*
 * kubeadm calls the copy of a cluster as it calls the cluster; a cluster with a new CA looks the
 * same.
 */
static void test_copy(void)
{
	struct made m = { .catalog.count = 0 }, again;
	const struct prune_settings careful = { .force = false }, force = { .force = true };
	const char *said;
	struct err err;

	add_snapshot(&m, "copy", "uid-a", 2)->cluster.ca_fingerprint = "y";
	add_snapshot(&m, "own", "uid-a", 1)->cluster.ca_fingerprint = "x";
	again = m;
	CHECK_STR(choose_and_decide(&m, &careful, &said, &err), "error");
	CHECK(strstr(err.text, "snapshots of several clusters") != NULL);
	CHECK(strstr(err.hint, "--force") != NULL);
	CHECK_STR(choose_and_decide(&again, &force, &said, &err), "copy+ own ");
}

/* Snapshots 0 to 3, newest first; a letter is the CA of that one, '-' is none. */
static void test_signers(void)
{
	static const char *const cases[][3] = {
		{ "aa--", NULL, "0+ 1 2 3 " }, /* from before there were signatures */
		{ "-a-a", NULL, "1+ 3 " },
		{ "xaaa", NULL, "0+ " }, /* either may be forged */
		{ "xaaa", "1", "1+ 2 3 " },
		{ "axax", "0", "0+ 2 3 " }, /* 3 is from before the CA was replaced */
	};
	static const char *const names[] = { "0", "1", "2", "3" };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m = { .saved = cases[i][1] };
		const char *said, *ca = cases[i][0];
		struct err err;
		for (size_t k = 0; k < 4; k++)
			add_snapshot(&m, names[k], "uid-a", 1)->signer.ca = ca[k] == '-'   ? NULL
									    : ca[k] == 'a' ? "aa"
											   : "xx";
		CHECK_STR(choose_and_decide(&m, &(struct prune_settings){ .force = true }, &said,
					    &err),
			  cases[i][2]);
	}
}

/*
 * What the newest snapshot needs, and then the keys in the files of each; NULL: they are not known.
 */
static void test_encryption_keys(void)
{
	static const char *const cases[][6] = {
		{ "a", "a", "a", "a", "a", "0+ 1 2 3 " },
		{ "a", "b", "b", "a", "a", "0+ 1 2+ 3 " },
		{ "a b", "", "b", "b", "a b", "0+ 1+ 2 3+ " },
		{ "a", "b", NULL, "a", "b", "0+ 1 2+ 3 " },
		{ "a", "b", "b", NULL, NULL, "0+ 1 2+ 3 " },
		{ NULL, "b", "a", "a", "a", "0+ 1 2 3 " },
	};
	static const char *const names[] = { "0", "1", "2", "3" };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m = { .saved = NULL };
		const char *said;
		struct err err;
		for (size_t k = 0; k < 4; k++) {
			struct metadata *r = add_snapshot(&m, names[k], "uid-a", 1);
			r->needed_keys = k ? NULL : cases[i][0];
			r->control_plane_files.name = names[k];
			r->saved_keys = cases[i][1 + k];
		}
		CHECK_STR(choose_and_decide(&m, &(struct prune_settings){ .force = true }, &said,
					    &err),
			  cases[i][5]);
	}
}

/*
 * 3 is kept for its files.  The key that it needs itself is in those of 2, which needs that of 1.
 */
static void test_keys_of_kept_keys(void)
{
	static const char *const snapshots[][3] = { { "0", "a", "" },
						    { "1", "", "c" },
						    { "2", "c", "b" },
						    { "3", "b", "a" },
						    { "4", "", "" } };
	struct made m = { .saved = NULL };
	const char *said;
	struct err err;

	for (size_t i = 0; i < sizeof(snapshots) / sizeof(snapshots[0]); i++) {
		struct metadata *r = add_snapshot(&m, snapshots[i][0], "uid-a", 1);
		r->control_plane_files.name = snapshots[i][0];
		r->needed_keys = snapshots[i][1];
		r->saved_keys = snapshots[i][2];
	}
	CHECK_STR(choose_and_decide(&m, &(struct prune_settings){ .force = true }, &said, &err),
		  "0+ 1+ 2+ 3+ 4 ");
}

TESTS(TEST(test_keys_of_kept_keys), TEST(test_clusters), TEST(test_encryption_keys),
      TEST(test_signers), TEST(test_many_tags), TEST(test_future), TEST(test_copy))
