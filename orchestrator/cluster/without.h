/*
 * without: the members that --without names.  The flag may be given several times, each time with
 * several names: "cp-2,cp-3".
 */
#pragma once

#include "base/text.h"

#include <stdbool.h>

struct arena;

enum { WITHOUT_MAX = 64 };

struct without_settings {
	struct texts names;
	bool assume_down;
	bool offered; /* hints may suggest --without */
	/* a name that etcd does not list may mean its member without a name */
	bool names_unstarted;
};

/* Whether --without lists `name`.  False for NULL. */
bool without_has(const struct without_settings *without, const char *name);
bool without_any(const struct without_settings *without);

/*
 * All names, each once, in the order that they were given; at most WITHOUT_MAX.  Returns how many.
 */
size_t without_list(const struct without_settings *without, struct arena *arena,
		    const char *names[WITHOUT_MAX]);

/* All names as one argument: "cp-2,cp-3". */
const char *without_text(const struct without_settings *without, struct arena *arena);
