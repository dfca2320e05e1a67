/*
 * store_options: opens a store by its URL and the flags.
 */
#pragma once

#include "store/store.h"

struct store_options {
	const struct ssh_settings *ssh;
	struct store_s3_settings s3; /* without its path_style */
	const char *path_style;      /* "true", "false"; NULL: true if an endpoint is set */
	const char *version_at;      /* RFC 3339; it does not apply to `to` */
	const char *from, *to, *cluster_name;
	uint64_t retry_ms;  /* see struct store_settings */
	bool by_default;    /* --from was not typed, so a local file takes precedence */
	bool shares_memory; /* see struct store_settings */
	const char *title;  /* for messages: who needs the store */
};

/*
 * The caller closes *out.  A readable cancel_fd cancels the store's calls; pass -1 for none.
 * -1: USAGE (also if url is NULL, reported as a missing --from), CONFIG.
 */
int store_options_open(const struct store_options *settings, const char *url, int cancel_fd,
		       struct store **out, struct err *err);
