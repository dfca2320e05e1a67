/*
 * s3_keys: the credentials of a store.  Temporary credentials can expire during an upload, so they
 * are renewed shortly before.  Thread-safe.
 */
#pragma once

#include "store/s3/aws_env.h"

struct s3_keys;

/* Begins with the keys in `first`.  Both structs' strings must live as long as the keys. */
struct s3_keys *s3_keys_new(const struct store_s3_settings *settings, const struct aws_env *first);
void s3_keys_free(struct s3_keys *keys); /* NULL is allowed */

/*
 * Copies the current credentials to the arena, which the caller wipes.  -1: they have expired and
 * cannot be renewed; codes as aws_env_read.
 */
int s3_keys_now(struct s3_keys *keys, int cancel_fd, struct arena *arena, struct aws_keys *out,
		struct err *err);
