/*
 * store_options: opens a store by its URL and the flags.
 */
#pragma once

#include "plugin/commands/options.h"
#include "store/store.h"

/*
 * The caller closes *out.  A readable cancel_fd cancels the store's calls; pass -1 for none.
 * -1: USAGE (also if url is NULL, reported as a missing --from), CONFIG.
 */
int store_options_open(const struct options *opts, const char *url, int cancel_fd,
		       struct store **out, struct err *err);
