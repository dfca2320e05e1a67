/*
 * without: the members that --without names.  The flag may be given several times, each time with
 * several names: "cp-2,cp-3".
 */
#pragma once

#include "plugin/commands/options.h"

#include <stdbool.h>

struct arena;

enum { WITHOUT_MAX = 64 };

/* Whether --without lists `name`.  False for NULL. */
bool without_has(const struct options *opts, const char *name);
bool without_any(const struct options *opts);

/*
 * All names, each once, in the order that they were given; at most WITHOUT_MAX.  Returns how many.
 */
size_t without_list(const struct options *opts, struct arena *arena,
		    const char *names[WITHOUT_MAX]);

/* All names as one argument: "cp-2,cp-3". */
const char *without_text(const struct options *opts, struct arena *arena);
