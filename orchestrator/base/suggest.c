#include "base/suggest.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum { DISTANCE_MAX = 2, WORD_MAX = 255 };

/* Edit distance: insertions, deletions, substitutions and swaps of adjacent letters. */
static size_t edit_distance(const char *a, const char *b)
{
	size_t rows[3][WORD_MAX + 1], *above = rows[0], *last = rows[1], *row = rows[2];
	const size_t width = strlen(b);

	for (size_t k = 0; k <= width; k++)
		last[k] = k;
	for (size_t i = 1; a[i - 1]; i++) {
		row[0] = i;
		for (size_t k = 1; k <= width; k++) {
			row[k] = MIN(last[k - 1] + (a[i - 1] != b[k - 1]),
				     MIN(last[k], row[k - 1]) + 1);
			if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1])
				row[k] = MIN(row[k], above[k - 2] + 1);
		}
		size_t *free_row = above;
		above = last;
		last = row;
		row = free_row;
	}
	return last[width];
}

void suggest(struct suggestion *s, const char *word)
{
	const size_t typed = strlen(s->typed);

	if (typed > WORD_MAX || strlen(word) > WORD_MAX)
		return;
	/* A prefix of a word counts as a close match. */
	size_t edits = typed >= 3 && strncmp(s->typed, word, typed) == 0
			       ? 1
			       : edit_distance(s->typed, word);
	if (edits > DISTANCE_MAX || edits >= typed)
		return;
	if (s->best[0] && edits == s->distance && strncmp(word, s->best, strlen(s->best)) == 0)
		return; /* it only adds to a name that is as close */
	/* On a tie the later name wins: among snapshots, that is the newer one. */
	if (s->best[0] &&
	    (edits > s->distance || (edits == s->distance && strcmp(word, s->best) < 0)))
		return;
	snprintf(s->best, sizeof(s->best), "%s", word);
	s->distance = edits;
}
