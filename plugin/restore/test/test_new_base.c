/* test_new_base: when the snapshot at the end of a restore may be saved without encryption. */
#include "base/test/check.h"
#include "plugin/restore/new_base.h"

#define OURS "1111111111111111111111111111111111111111111111111111111111111111"
#define OTHER "2222222222222222222222222222222222222222222222222222222222222222"

static void test_only_our_own_signature_passes_plaintext_on(void)
{
	static const struct {
		const char *encryption, *signer, *cas;
		bool has_identity, is_plaintext;
	} rows[] = {
		{ "none", OURS, OURS, false, true },   { "none", OURS, OURS, true, false },
		{ "none", OTHER, OURS, false, false }, { "none", NULL, OURS, false, false },
		{ "none", OURS, NULL, false, false },  { "age", OURS, OURS, false, false },
	};
	static struct plan plan = { .snapshot.location = "/store" };
	scoped(arena) struct arena *arena = arena_new();
	plan.arena = arena;

	for (size_t i = 0; i < LENGTH(rows); i++) {
		struct snapshot_keys keys = { .identity_files = { { "key" },
								  rows[i].has_identity } };
		const struct save_settings given = {
			.store = &(struct store_options){ .from = "/store" }, .keys = &keys
		};
		plan.snapshot.metadata.stored.encryption = rows[i].encryption;
		plan.snapshot.store_signer = rows[i].signer;
		const struct tree *base =
			new_base_plan(&given, &(struct discover_settings){ .nodes = NULL }, &plan);
		CHECK_INT(new_base_may_be_plaintext(tree_string(base, "plaintextSigner"),
						    rows[i].cas),
			  rows[i].is_plaintext);
	}
}

TESTS(TEST(test_only_our_own_signature_passes_plaintext_on))
