/*
 * suggest: finds the closest match for a mistyped word.
 */
#pragma once

#include <stddef.h>

/* Set `typed`, then call suggest() for each candidate.  `best` stays "" if none is close. */
struct suggestion {
	const char *typed;
	char best[256];
	size_t distance; /* of best */
};

void suggest(struct suggestion *suggestion, const char *word);
