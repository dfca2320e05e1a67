/* A name is on the disk when its directory is synced, and contents when the file itself is. */
#include "node/changes.h"

#include "base/mem.h"
#include "base/text.h"

#include <string.h>

struct changes {
	struct arena *arena;
	struct tree *paths;
};

static void add_path(struct changes *c, const char *path)
{
	if (*path == '/' && !tree_find(c->paths, NULL, path))
		tree_add(c->paths, tree_new_string(c->arena, path));
}

static const char *parent_of(struct changes *c, const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash == path ? "/" : arena_strndup(c->arena, path, (size_t)(slash - path));
}

static void add_parent(struct changes *c, const char *path)
{
	if (*path == '/')
		add_path(c, parent_of(c, path));
}

/* Any of them may be new.  The root is left out if it can be: it may be an image without fsync. */
static void add_ancestors(struct changes *c, const char *path)
{
	add_parent(c, path);
	for (; path[0] == '/' && path[1]; path = parent_of(c, path))
		add_path(c, path);
}

static void add_each(struct changes *c, const char *const words[],
		     void (*add)(struct changes *, const char *))
{
	for (; *words; words++)
		add(c, *words);
}

static bool has_word(const char *const words[], const char *word)
{
	while (*words && !text_same(*words, word))
		words++;
	return *words != NULL;
}

static const char *last_word(const char *const words[])
{
	while (words[1])
		words++;
	return *words;
}

static void add_file(struct changes *c, const char *path)
{
	add_path(c, path);
	add_parent(c, path);
}

static void add_output_of_dd(struct changes *c, const char *word)
{
	if (strncmp(word, "of=", 3) == 0)
		add_file(c, word + 3);
}

/* Between two file systems mv copies, so the target is synced, and before its source's removal. */
static void add_moved(struct changes *c, const char *const argv[])
{
	if (!text_same(argv[1], "-t")) {
		add_file(c, last_word(argv));
		add_each(c, argv, add_parent);
		return;
	}
	for (const char *const *from = argv + 3; *from; from++)
		if (**from == '/')
			add_file(c, arena_printf(c->arena, "%s%s", argv[2], strrchr(*from, '/')));
	add_each(c, argv + 3, add_parent);
}

const struct tree *changes_of_command(struct arena *arena, const char *const argv[])
{
	struct changes c = { arena, tree_list(arena) };
	const char *program = argv[0];
	const bool installs_directories = text_same(program, "install") && has_word(argv, "-d");
	const bool finds_and_moves = text_same(program, "find") && has_word(argv, "mv");

	if (installs_directories || text_same(program, "mkdir"))
		add_each(&c, argv, add_ancestors);
	else if (text_among(program, " install cp ln touch truncate "))
		add_file(&c, last_word(argv));
	else if (text_among(program, " rm rmdir "))
		add_each(&c, argv, add_parent);
	else if (finds_and_moves || text_among(program, " chown chmod chcon "))
		add_each(&c, argv, add_path);
	else if (text_same(program, "dd"))
		add_each(&c, argv, add_output_of_dd);
	else if (text_same(program, "mv"))
		add_moved(&c, argv);
	return c.paths;
}
