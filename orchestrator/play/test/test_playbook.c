/*
 * test_playbook: the playbook that is built in, and every text that is none.
 */
#include "base/buf.h"
#include "base/test/check.h"
#include "play/playbook.h"

static int read_text(struct arena *arena, const char *text, struct playbook *book, struct err *err)
{
	*err = ERR_INIT;
	return playbook_read(arena, text, strlen(text), book, err);
}

static void test_restore(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct playbook_text *text = playbook_text_find("restore");
	struct playbook book;
	struct err err = ERR_INIT;

	CHECK(text != NULL);
	if (!text)
		return;
	CHECK_INT(playbook_read(arena, text->text, text->len, &book, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_STR(book.name, "restore");
	CHECK_INT(strlen(book.sha256), 64);
	CHECK_STR(book.steps[0].type->name, "check-nodes");
	CHECK(book.commit > 0 && book.commit < book.count);
	CHECK_STR(book.steps[book.commit - 2].type->name, "wait-etcd");
	CHECK_HAS(book.commit_text, "a failed step is retried");
	CHECK_STR(book.steps[book.count - 1].type->name, "unlock-nodes");
	for (size_t i = 0; i < book.count; i++) {
		const struct playbook_step *step = &book.steps[i];
		if (i < book.commit && step->type->kind == STEP_CHANGES)
			CHECK_STR(step->undo ? step->undo->name : NULL, step->type->inverse);
		if (i >= book.commit)
			CHECK(step->undo == NULL);
		CHECK_INT(step->timeout_ms, step->type->timeout_ms);
	}
	CHECK(playbook_text_find("no-such") == NULL);
}

static void test_read(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct playbook book;
	struct err err;

	CHECK_INT(read_text(arena,
			    "name: x\n"
			    "steps:\n"
			    "- do: check-nodes\n"
			    "  timeout: 90s\n"
			    "  on: all\n"
			    "- {do: stop-etcd, undo: start-etcd, timeout: 3m, on: etcd,\n"
			    "   order: one-by-one}\n"
			    "- do: wait-etcd\n"
			    "  on: first apiserver\n"
			    "  timeout: 1800s\n",
			    &book, &err),
		  0);
	CHECK_STR(err.text, "");
	CHECK_INT(book.count, 3);
	CHECK_INT(book.commit, 3); /* there is none: all is undone */
	CHECK(book.commit_text == NULL);
	CHECK_INT(book.steps[0].timeout_ms, 90 * 1000);
	CHECK_INT(book.steps[0].role, ROLE_ANY);
	CHECK(book.steps[0].undo == NULL);
	CHECK_INT(book.steps[1].timeout_ms, 180 * 1000);
	CHECK(book.steps[1].role == ROLE_ETCD && book.steps[1].one_by_one &&
	      !book.steps[1].first_only);
	CHECK_STR(book.steps[1].undo->name, "start-etcd");
	CHECK(book.steps[2].role == ROLE_APISERVER && book.steps[2].first_only &&
	      !book.steps[2].one_by_one);
	CHECK_INT(book.steps[2].timeout_ms, 1800 * 1000);

	/* the sum is of the text, as sha256sum gives it */
	CHECK_INT(read_text(arena, "name: x\nsteps: [do: check-nodes]\n", &book, &err), 0);
	CHECK_STR(book.sha256, "4273852eb1aa138cc82b5bcecae3692bfce7520bb2635bb100c918a2d7d8abfa");

	CHECK_INT(read_text(arena, "name: x\nsteps:\n- commit: at once\n- do: stop-etcd\n", &book,
			    &err),
		  0);
	CHECK_INT(book.commit, 0);
	CHECK_STR(book.commit_text, "at once");
}

/* Whoever resumes or undoes the run may not have these steps: the others must cover them. */
static void test_steps_when_down_are_repeated(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct playbook usual, down;
	struct err err = ERR_INIT;
	size_t early = 0;

	for (const struct playbook_text *text = playbook_texts; text->name; text++) {
		CHECK_INT(playbook_read(arena, text->text, text->len, &usual, &err), 0);
		CHECK_INT(playbook_read_down(arena, text->text, text->len, &down, &err), 0);
		CHECK_INT(down.count - down.commit, usual.count - usual.commit);
		early += down.count - usual.count;
		for (const struct playbook_step *step = down.steps; step < down.steps + down.commit;
		     step++) {
			bool covered = false;
			for (size_t i = 0; i < usual.commit; i++)
				covered |= usual.steps[i].type == step->type &&
					   usual.steps[i].undo == step->undo &&
					   usual.steps[i].role == step->role;
			CHECK(covered);
		}
	}
	CHECK(early > 0);
}

#define HEAD "name: x\nsteps:\n"
#define CHECKS HEAD "- do: check-nodes\n"

static const struct {
	const char *text, *message;
} bad[] = {
	/* the document */
	{ "", "list of steps" },
	{ "name: x\n", "list of steps" },
	{ "steps: [do: check-nodes]\n", "list of steps" },
	{ "name: [x]\nsteps: [do: check-nodes]\n", "list of steps" },
	{ "name: x\nsteps: {do: check-nodes}\n", "list of steps" },
	{ "name: x\nsteps:\n", "list of steps" },
	{ "- do: check-nodes\n", "list of steps" },
	{ "name: x\nsteps: []\n", "no steps" },
	{ HEAD "- commit: only\n", "no steps" },
	{ "name: x\nvars: 1\nsteps: [do: check-nodes]\n", "line 2: unknown key \"vars\"" },
	{ CHECKS "---\n" CHECKS, "more than one document" },
	{ "name: x\nname: y\nsteps: [do: check-nodes]\n", "line 2: duplicate key \"name\"" },
	{ HEAD "- do: [\n", "playbook: YAML line 4" },
	/* keys and steps */
	{ CHECKS "  unless: never\n", "line 4: unknown key \"unless\"" },
	{ CHECKS "  when: never\n", "line 3: when: \"never\": want down" },
	{ CHECKS "- check-nodes\n", "line 4: ...do: STEP" },
	{ CHECKS "- undo: stop-etcd\n", "line 4: ...do: STEP" },
	{ CHECKS "-\n", "a step needs do: STEP" },
	{ CHECKS "- do: [check-nodes]\n", "line 4: ...do: STEP" },
	{ CHECKS "- do: no-such\n", "line 4: unknown step \"no-such\"" },
	{ CHECKS "- do: Check-Nodes\n", "line 4: unknown step" },
	{ CHECKS "- do: ''\n", "line 4: unknown step" },
	{ CHECKS "- do: check-nodes\n  do: check-nodes\n", "line 5: duplicate key \"do\"" },
	/* undo */
	{ HEAD "- do: stop-etcd\n  undo: start-apiserver\n",
	  "line 3: stop-etcd is undone by start-etcd" },
	{ HEAD "- do: stop-etcd\n  undo: no-such\n", "line 3: stop-etcd is undone by start-etcd" },
	{ HEAD "- do: check-nodes\n  undo: check-nodes\n", "line 3: check-nodes...by nothing" },
	{ CHECKS "- do: stop-etcd\n", "line 4: stop-etcd...needs an undo" },
	{ CHECKS "- do: stop-etcd\n  undo:\n", "line 5: undo: ...one word" },
	{ CHECKS "  undo: [x]\n", "line 4: undo: ...one word" },
	{ CHECKS "- do: drop-leases\n", "line 4: drop-leases changes nodes" },
	{ HEAD "- commit: here\n- do: stop-etcd\n  undo: start-etcd\n",
	  "line 4: ...after the commit" },
	/* commit */
	{ HEAD "- commit: one\n- do: check-nodes\n- commit: two\n", "line 5: a second commit" },
	{ CHECKS "- commit: here\n  do: check-nodes\n", "line 5: unknown key \"do\"" },
	{ CHECKS "- commit:\n", "line 4: ...do: STEP" },
	/* on */
	{ CHECKS "  on: last\n", "line 3: on: \"last\"" },
	{ CHECKS "  on: first\n", "line 3: on: \"first\"" },
	{ CHECKS "  on: first all\n", "line 3: on: \"first all\"" },
	{ CHECKS "  order: any\n", "line 3: order: \"any\"" },
	{ CHECKS "  on: [first]\n", "line 4: on: ...one word" },
	/* ahead */
	{ CHECKS "  ahead: nothing\n", "ahead: \"nothing\": want a read-only step" },
	{ CHECKS "  ahead: stop-etcd\n", "line 3: ahead: \"stop-etcd\"...read-only" },
	{ CHECKS "  on: first etcd\n  ahead: wait-etcd\n", "runs on all nodes" },
	{ CHECKS "  ahead: [wait-etcd]\n", "line 4: ahead: ...one word" },
	/* timeout: at most 600 s here */
	{ CHECKS "  timeout: 90\n", "line 3: timeout \"90\": want 90s or 3m" },
	{ CHECKS "  timeout: s\n", "want 90s or 3m" },
	{ CHECKS "  timeout: ''\n", "want 90s or 3m" },
	{ CHECKS "  timeout: 1h\n", "want 90s or 3m" },
	{ CHECKS "  timeout: 500ms\n", "timeout \"500ms\"" },
	{ CHECKS "  timeout: 1m30s\n", "timeout \"1m30s\"" },
	{ CHECKS "  timeout: -1s\n", "timeout \"-1s\"" },
	{ CHECKS "  timeout: 0s\n", "timeout \"0s\"" },
	{ CHECKS "  timeout: 601s\n", "check-nodes takes at most 600 s" },
	{ CHECKS "  timeout: 11m\n", "check-nodes takes at most 600 s" },
	{ CHECKS "  timeout: 99999999999999999999s\n", "want 90s or 3m" },
	{ CHECKS "  timeout: 18446744073709s\n", "check-nodes takes at most 600 s" },
	{ CHECKS "  timeout: {s: 1}\n", "line 4: timeout: ...one word" },
};

static void test_bad(void)
{
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct playbook book;
		struct err err;
		CHECK_INT(read_text(arena, bad[i].text, &book, &err), -1);
		CHECK_ERR(err, ERR_CONFIG, bad[i].message);
	}
}

static void test_limits(void)
{
	for (int steps = PLAYBOOK_STEPS_MAX; steps < PLAYBOOK_STEPS_MAX + 2; steps++) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(buf) struct buf text = BUF_INIT(PLAYBOOK_MAX);
		struct playbook book;
		struct err err;
		buf_adds(&text, HEAD);
		for (int i = 0; i < steps; i++)
			buf_adds(&text, "- do: check-nodes\n");
		CHECK_INT(read_text(arena, buf_str(&text), &book, &err),
			  steps > PLAYBOOK_STEPS_MAX ? -1 : 0);
		if (steps > PLAYBOOK_STEPS_MAX)
			CHECK_HAS(err.text, "more than 64 steps");
	}
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(2 * PLAYBOOK_MAX);
	struct playbook book;
	struct err err;
	buf_adds(&text, CHECKS);
	while (text.len <= PLAYBOOK_MAX)
		buf_adds(&text, "# words\n");
	CHECK_INT(read_text(arena, buf_str(&text), &book, &err), -1);
	CHECK_HAS(err.text, "more than 65536 bytes");
}

/* Of the table of steps: an inverse is a step, and its inverse is the first. */
static void test_inverses(void)
{
	for (const struct step_type *type = step_types; type->name; type++) {
		CHECK(step_type_find(type->name) == type);
		CHECK(type->timeout_ms && type->timeout_ms <= type->timeout_max_ms);
		if (!type->inverse)
			continue;
		const struct step_type *inverse = step_type_find(type->inverse);
		CHECK(inverse != NULL);
		CHECK_STR(inverse ? inverse->inverse : NULL, type->name);
		CHECK_INT(type->kind, STEP_CHANGES);
	}
	CHECK(step_type_find("") == NULL);
}

TESTS(TEST(test_restore), TEST(test_read), TEST(test_steps_when_down_are_repeated), TEST(test_bad),
      TEST(test_limits), TEST(test_inverses))
