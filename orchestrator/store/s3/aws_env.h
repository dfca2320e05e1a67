/*
 * aws_env: the access keys, region and endpoint for S3.  They come from the same places as the aws
 * CLI's: a flag, the environment, the profile in ~/.aws/credentials and ~/.aws/config, then a
 * default.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"
#include "store/s3/aws_service.h"
#include "store/store.h"

#include <stdbool.h>
#include <stddef.h>

enum { AWS_FILE_MAX = 1024 * 1024 };

struct aws_env {
	struct arena *arena; /* owns all strings; aws_env_release wipes it */
	struct aws_keys keys;
	const char *keys_from; /* "the environment", "profile \"x\"" */
	const char *region;
	const char *endpoint; /* "https://host[:port]", no slash at the end; NULL: AWS's own */
	const char *ca;       /* PEM text; NULL: the system's */
};

/*
 * Reads files.  May run the profile's credential_process (without a shell) and ask the services of
 * aws_service.h; cancel_fd ends both.
 *
 * -1: CONFIG (no keys, no region for AWS's own endpoint, a missing profile or CA file, a file that
 * is too big), USAGE (a flag's value), TIMEOUT, CANCELLED.  No error text contains a secret.
 */
int aws_env_read(const struct store_s3_settings *flags, int cancel_fd, struct aws_env *out,
		 struct err *err);
void aws_env_release(struct aws_env *env);

/* The settings of a profile; NULL where one is not set. */
struct aws_profile {
	bool found;
	const char *key_id, *secret, *token;
	const char *process; /* credential_process */
	const char *role;    /* role_arn or SSO, which we do not support */
	const char *region, *endpoint, *ca_file;
	const char *services;    /* name of its services section */
	const char *s3_endpoint; /* endpoint_url under s3 in that section */
};

/*
 * Adds what a profile file says about one profile.  Its section is "[name]" in a credentials file,
 * and "[profile name]" or "[default]" in a config file.  Other lines are skipped, as the aws CLI
 * does.
 */
void aws_profile_read(struct arena *arena, const char *text, size_t len, bool is_config,
		      const char *name, struct aws_profile *out);

/*
 * Splits a command into words as a shell does, by white space, quotes and backslashes.  NULL: an
 * open quote, no word, over 64 words.
 */
const char *const *aws_split_command(struct arena *arena, const char *command);
