/* The only writer to stdout. */
#include "plugin/cli/output.h"

#include "base/format.h"
#include "base/json.h"
#include "base/yaml.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { DOCUMENT_MAX = 64 * 1024 * 1024, LINE_SIZE = 4096, FIELD_SIZE = 3000, GAP = 3 };

#define RED "\033[31m"
#define YELLOW "\033[33m"
#define PLAIN "\033[0m"

/* Follows https://no-color.org. */
static bool has_colour(FILE *to)
{
	const char *none = getenv("NO_COLOR"), *terminal = getenv("TERM");

	return !(none && *none) && terminal && strcmp(terminal, "dumb") != 0 && isatty(fileno(to));
}

size_t terminal_width(FILE *of)
{
	struct winsize size = { 0 };

	return ioctl(fileno(of), TIOCGWINSZ, &size) ? 0 : size.ws_col;
}

void escape_text(const char *text, bool newlines, char *out, size_t size)
{
	size_t n = 0;

	for (; *text && n + 3 < size; text++) {
		unsigned char c = (unsigned char)*text;
		if (c == 0x1b) {
			out[n++] = '^';
			out[n++] = '[';
		} else if (c == '\r') {
			out[n++] = '\\';
			out[n++] = 'r';
		} else if ((c < ' ' && !(c == '\n' && newlines) && c != '\t') || c == 0x7f) {
			out[n++] = '?';
		} else if (c == 0xc2 && (unsigned char)text[1] >= 0x80 &&
			   (unsigned char)text[1] < 0xa0) {
			out[n++] = '?'; /* the C1 controls in UTF-8: some terminals obey them */
			text++;
		} else {
			out[n++] = *text;
		}
	}
	out[n] = '\0';
}

bool picture_possible(void)
{
	const char *terminal = getenv("TERM");

	return terminal && strcmp(terminal, "dumb") != 0 && terminal_width(stderr) > 0;
}

static const char *picture = ""; /* guarded by stderr's own lock */

/* Returns the escape sequence that moves the cursor up to the picture's first line. */
static const char *cursor_to_picture(char out[32])
{
	size_t lines = 0;

	for (const char *at = picture; (at = strchr(at, '\n')); at++)
		lines++;
	*out = 0;
	if (lines)
		snprintf(out, 32, "\033[%zuA", lines);
	return out;
}

void print_picture(const char *text)
{
	char up[32];

	flockfile(stderr);
	fprintf(stderr, "%s%s\033[J", cursor_to_picture(up), text); /* one write avoids flicker */
	picture = text;
	funlockfile(stderr);
}

/* Returns the length of a leading word that gets a colour, or 0. */
static size_t coloured_word(const char *line, const char **colour)
{
	static const struct {
		const char *word, *colour;
	} words[] = { { "error:", RED }, { "alarm ", RED }, { "warning:", YELLOW } };

	for (size_t i = 0; i < LENGTH(words); i++) {
		*colour = words[i].colour;
		if (strncmp(line, words[i].word, strlen(words[i].word)) == 0)
			return strlen(words[i].word);
	}
	return 0;
}

/* A quoted text counts as one word: spaces added to it would change its meaning. */
static size_t word_length(const char *text)
{
	size_t len = 0;

	for (; text[len] && text[len] != ' ' && text[len] != '\n'; len++) {
		const bool opens = strchr("'\"", text[len]) && (!len || text[len - 1] == '=');
		const char *end = opens ? strchr(text + len + 1, text[len]) : NULL;
		if (end)
			len = (size_t)(end - text);
	}
	return len;
}

void soft_wrap(const char *text, size_t width, struct buf *out)
{
	for (size_t column = 0, len; *text; text += len) {
		len = word_length(text);
		len += !len;                           /* a space or a newline */
		const size_t space = text[len] == ' '; /* must not begin the next line */
		if (column && len < width && column + len + space > width && *text != ' ') {
			buf_addf(out, "%*s", (int)(width - column), "");
			column = 0;
		}
		buf_addf(out, "%.*s", (int)len, text);
		column = *text == '\n' || !width ? 0 : (column + len) % width;
	}
}

__attribute__((format(printf, 2, 0))) static void write_line(FILE *to, const char *fmt, va_list ap)
{
	char line[LINE_SIZE], safe[LINE_SIZE];
	scoped(buf) struct buf wrapped = BUF_INIT(2 * LINE_SIZE);
	const char *colour;
	char up[32];

	vsnprintf(line, sizeof(line), fmt, ap);
	escape_text(line, true, safe, sizeof(safe));
	soft_wrap(safe, terminal_width(to), &wrapped);
	size_t word = has_colour(to) ? coloured_word(safe, &colour) : 0;
	flockfile(to);
	if (to == stderr && *picture)
		fprintf(to, "%s\033[J", cursor_to_picture(up));
	if (word)
		fprintf(to, "%s%.*s%s", colour, (int)word, safe, PLAIN);
	fprintf(to, "%s\n%s", buf_str(&wrapped) + word, to == stderr ? picture : "");
	fflush(to);
	funlockfile(to);
}

void print_line(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	write_line(stdout, fmt, ap);
	va_end(ap);
}

size_t wrap_length(const char *text, size_t width)
{
	size_t len = strlen(text);
	const char *kubectl = strstr(text, "kubectl "), *etcdctl = strstr(text, "etcdctl ");
	const char *command = !kubectl || (etcdctl && etcdctl < kubectl) ? etcdctl : kubectl;

	if (!width || len <= width || command == text)
		return len;
	if (command && command[-1] != ' ')
		return len;
	if (command && (size_t)(command - text) <= width)
		return (size_t)(command - text) - 1;
	for (len = width; len && text[len] != ' ';)
		len--;
	return len ? len : strcspn(text, " ");
}

__attribute__((format(printf, 4, 0))) static void
write_field(FILE *to, const char *name, int name_width, const char *fmt, va_list ap)
{
	char value[FIELD_SIZE], safe[FIELD_SIZE];
	const size_t width = terminal_width(to), indent = (size_t)name_width + 1;
	const char *rest = safe;

	vsnprintf(value, sizeof(value), fmt, ap);
	escape_text(value, false, safe, sizeof(safe));
	do {
		size_t len = wrap_length(rest, width > indent ? width - indent : 0);
		(to == stdout ? print_line : print_notice)("%-*s %.*s", name_width, name, (int)len,
							   rest);
		rest += len + strspn(rest + len, " ");
		name = "";
	} while (*rest);
}

void print_field(const char *name, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	write_field(stdout, name, 17, fmt, ap);
	va_end(ap);
}

void print_plan_line(const char *name, const char *fmt, ...)
{
	scoped(mem) char *indented = mem_printf("  %s", name);
	va_list ap;

	va_start(ap, fmt);
	write_field(stderr, indented, 13, fmt, ap);
	va_end(ap);
}

void print_raw(const char *text, size_t len)
{
	fwrite(text, 1, len, stdout);
	fflush(stdout);
}

void print_notice(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	write_line(stderr, fmt, ap);
	va_end(ap);
}

void print_warning(const char *fmt, ...)
{
	char text[LINE_SIZE];

	FORMAT_ARGUMENTS(text, fmt);
	print_notice("warning: %s", text);
}

void print_log(int level, const char *line)
{
	if (level == LOG_PROGRESS)
		print_notice("%.8s %s", TIME_TEXT(now_unix()) + 11, line);
	else if (level > 0)
		print_notice("%d: %s", level, line);
	else
		print_notice("%s%s", level == LOG_WARNING ? "warning: " : "", line);
}

void print_error(const struct err *err)
{
	print_notice("error: %s", err->text);
	if (err->hint[0])
		print_notice("hint: %s", err->hint);
}

/*
 * errno may be that of an earlier write, so ask the descriptor itself.  See main.c for a closed
 * one.
 */
static bool reader_is_gone(void)
{
	struct pollfd out = { STDOUT_FILENO, POLLOUT, 0 };

	if ((fcntl(STDOUT_FILENO, F_GETFL) & O_ACCMODE) == O_RDONLY)
		return true;
	return poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP));
}

int print_flush(struct err *err)
{
	int failed = fflush(stdout) || ferror(stdout);

	if (failed && !reader_is_gone())
		return err_set(err, ERR_FILE,
			       "could not write the whole result to standard output");
	return 0;
}

int print_tree(const struct tree *tree, enum output output, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(DOCUMENT_MAX);

	if (output == OUTPUT_YAML ? yaml_write(tree, &text, err)
				  : json_write(tree, false, &text, err))
		return -1;
	print_raw(buf_str(&text), text.len);
	return print_flush(err);
}

/* Formats the column's value, or "" if it is missing.  List items are joined with `comma`. */
static void column_text(const struct tree *map, const struct column *column, const char *comma,
			char out[FIELD_SIZE])
{
	const struct tree *value = tree_get(map, column->key);
	const char *text = tree_text(value);
	size_t len = 0;

	out[0] = '\0';
	if (text && column->size)
		size_text(strtoull(text, NULL, 10), out);
	else if (text)
		snprintf(out, FIELD_SIZE, "%s", text);
	else if (value)
		for (const struct tree *at = value->first; at && len < FIELD_SIZE; at = at->next)
			len += (size_t)snprintf(out + len, FIELD_SIZE - len, "%s%s",
						len ? comma : "", at->text);
}

/* A table being laid out.  Row 0 holds the headings. */
struct grid {
	const struct column *columns;
	size_t width[COLUMNS_MAX], count, rows;
	bool shown[COLUMNS_MAX];
	const char **cells;
};

static const char *cell_text(struct arena *arena, const struct tree *row,
			     const struct column *column)
{
	char text[FIELD_SIZE], safe[FIELD_SIZE];

	column_text(row, column, ",", text);
	escape_text(text, false, safe, sizeof(safe));
	for (char *at = safe; (at = strchr(at, '\t'));)
		*at = ' ';
	return arena_strdup(arena, *safe ? safe : "<none>");
}

/* Hides optional columns from the right until the table fits.  max_width 0 means no limit. */
static void fit_grid(struct grid *grid, size_t max_width)
{
	size_t all = 0;

	for (size_t c = 0; c < grid->count; c++)
		all += grid->shown[c] ? grid->width[c] + GAP : 0;
	for (size_t c = grid->count; max_width && all > max_width + GAP && c-- > 1;) {
		const struct column *column = &grid->columns[c];
		if (!grid->shown[c] || column->keep || column->good)
			continue;
		grid->shown[c] = false;
		all -= grid->width[c] + GAP;
	}
}

static void print_row(const struct grid *grid, size_t row)
{
	size_t gap = 0;

	for (size_t c = 0; c < grid->count; c++) {
		const char *text = grid->cells[row * grid->count + c];
		const char *good = grid->columns[c].good;
		const bool red = row && good && !text_among(text, good) && has_colour(stdout);
		if (!grid->shown[c])
			continue;
		printf("%*s%s%s%s", (int)gap, "", red ? RED : "", text, red ? PLAIN : "");
		gap = grid->width[c] + GAP - strlen(text);
	}
	printf("\n");
}

void print_list(const struct tree *list, const struct column columns[],
		const struct print_settings *print)
{
	scoped(arena) struct arena *arena = arena_new();
	const bool wide = print->output == OUTPUT_WIDE;
	struct grid grid = { .columns = columns, .rows = 1 + tree_count(list) };
	const struct tree *row = NULL;

	if (!list->first)
		return;
	while (columns[grid.count].heading)
		grid.count++;
	grid.cells = arena_alloc(arena, grid.rows * grid.count * sizeof(*grid.cells));
	for (size_t r = 0; r < grid.rows; r++, row = r == 1 ? list->first : row->next)
		for (size_t c = 0; c < grid.count; c++) {
			const char *text =
				r ? cell_text(arena, row, &columns[c]) : columns[c].heading;
			grid.cells[r * grid.count + c] = text;
			grid.shown[c] = wide || !columns[c].wide;
			if (strlen(text) > grid.width[c] && (r || !print->no_headers))
				grid.width[c] = strlen(text);
		}
	fit_grid(&grid, wide ? 0 : terminal_width(stdout));
	for (size_t r = print->no_headers; r < grid.rows; r++)
		print_row(&grid, r);
	fflush(stdout);
}

int print_items(const char *kind, struct tree *items, const struct column columns[],
		const struct print_settings *print, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *top = tree_map(arena);
	char text[FIELD_SIZE];

	if (output_is_document(print->output)) {
		tree_set_kind(arena, top, kind);
		tree_set(arena, top, "items", items);
		return print_tree(top, print->output, err);
	}
	if (print->output != OUTPUT_NAME)
		print_list(items, columns, print);
	for (const struct tree *at = items->first; at && print->output == OUTPUT_NAME;
	     at = at->next) {
		column_text(at, &columns[0], ",", text);
		print_line("%s", text);
	}
	return print_flush(err);
}

void print_map(const struct tree *map, const struct column columns[])
{
	char text[FIELD_SIZE];

	for (const struct column *c = columns; c->heading; c++) {
		column_text(map, c, ", ", text);
		if (*text && c->size)
			print_field(c->heading, "%s (%s bytes)", text, tree_string(map, c->key));
		else if (*text || c->none)
			print_field(c->heading, "%s", *text ? text : c->none);
	}
}
