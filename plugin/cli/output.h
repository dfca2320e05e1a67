/*
 * output: prints results to stdout and everything else to stderr.  Text from nodes and servers may
 * be hostile: escape sequences never reach the terminal.
 */
#pragma once

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/log.h"
#include "base/text.h"
#include "base/tree.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum output { OUTPUT_TABLE, OUTPUT_WIDE, OUTPUT_JSON, OUTPUT_YAML, OUTPUT_NAME };

static inline bool output_is_document(enum output output)
{
	return output == OUTPUT_JSON || output == OUTPUT_YAML;
}

struct print_settings {
	enum output output;
	bool no_headers, quiet;
};

/* A line of a result, to stdout. */
void print_line(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/*
 * "name   value", to stdout.  A newline in the value is escaped, so that it cannot fake another
 * line.
 */
void print_field(const char *name, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The same for the plan of a run: indented, to stderr.  Both wrap the value on a terminal. */
void print_plan_line(const char *name, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/*
 * How many bytes of `text` go on a line of `width` columns (0: unlimited), up to a space.  A word
 * is never cut.  A command starts a new line and is not cut either, so that it can be pasted.
 */
size_t wrap_length(const char *text, size_t width);
/*
 * Appends `text` to `out`, with spaces added so that a terminal of `width` columns (0: unlimited)
 * wraps between words.  Adds no newline, so a command can still be pasted.  At most doubles the
 * size.
 */
void soft_wrap(const char *text, size_t width, struct buf *out);
/* To stdout, without escaping. */
void print_raw(const char *text, size_t len);
/* Print a line to stderr.  print_warning() prefixes it with "warning:". */
void print_notice(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void print_warning(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* A log_sink (base/log.h) for stderr.  A line of progress begins with the time, "10:41:07". */
void print_log(int level, const char *line);
/* "error: ..." and, when there is one, "hint: ...". */
void print_error(const struct err *err);

/*
 * Flushes stdout.  -1 (FILE): output was lost; a closed pipe is not an error.  Do not call this
 * after changing the cluster, when the exit status must report the cluster's state.
 */
int print_flush(struct err *err);

/* Prints a document as JSON or YAML, then does print_flush(). */
int print_tree(const struct tree *tree, enum output output, struct err *err);

/*
 * A table column, or a line of print_map().  Values come from the same tree as -o json, so the two
 * cannot disagree.  Add table-only keys only when no document is printed.  Arrays of columns end
 * with { NULL }.
 */
struct column {
	const char *heading; /* "SIZE"; of a line: "size" */
	const char *key;     /* key in the map; a list shows all its items */
	bool size;           /* the value is a number of bytes: "151Mi" */
	bool wide;           /* with -o wide only */
	bool keep;           /* never hidden on a narrow terminal */
	const char *good;    /* healthy values, " ok drilled "; others are red; implies keep */
	const char *none;    /* print_map: stands for a value that is missing, null or empty */
};
enum { COLUMNS_MAX = 32 };

/*
 * Prints a table with one row per map in `list`, or nothing if the list is empty.  Missing or empty
 * values show as "<none>".  A narrow terminal hides the last columns, except with -o wide.
 */
void print_list(const struct tree *list, const struct column columns[],
		const struct print_settings *print);

/*
 * Prints `items` in the format of -o: a document of this kind, the first column only (-o name), or
 * a table.  Returns as print_flush().
 */
int print_items(const char *kind, struct tree *items, const struct column columns[],
		const struct print_settings *print, struct err *err);

/* Calls print_field() for each column that has a value or a `none` text. */
void print_map(const struct tree *map, const struct column columns[]);

/* Returns the width in columns, or 0 if the stream is not a terminal. */
size_t terminal_width(FILE *of);

/* Whether stderr is a terminal that can draw a picture. */
bool picture_possible(void);
/*
 * Draws the "picture": lines that stay at the bottom of stderr and are redrawn in place.  ""
 * removes it.  Each line must fit the terminal.  `text` is not escaped, and must remain valid until
 * the next call.
 */
void print_picture(const char *text);

/* Writes ESC as ^[, CR as \r and other controls as ?.  Keeps tabs, and newlines if asked. */
void escape_text(const char *text, bool newlines, char *out, size_t size);
