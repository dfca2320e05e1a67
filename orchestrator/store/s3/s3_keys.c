#include "store/s3/s3_keys.h"

#include "base/log.h"

#include <pthread.h>
#include <stdlib.h>

/* In seconds.  EC2 offers new credentials only five minutes before the old ones expire. */
enum { RENEW_BEFORE_EXPIRY = 4 * 60, RETRY_AFTER = 30 };

struct s3_keys {
	pthread_mutex_t lock;
	struct store_s3_settings settings;
	struct aws_env env;
	uint64_t renewed_at; /* last try, seconds since 1970 */
};

struct s3_keys *s3_keys_new(const struct store_s3_settings *settings, const struct aws_env *first)
{
	struct s3_keys *keys = mem_zalloc(sizeof(*keys));

	pthread_mutex_init(&keys->lock, NULL);
	keys->settings = *settings;
	keys->env = *first;
	keys->env.arena = NULL; /* only a renewed one is ours to free */
	return keys;
}

void s3_keys_free(struct s3_keys *keys)
{
	if (!keys)
		return;
	aws_env_release(&keys->env);
	pthread_mutex_destroy(&keys->lock);
	free(keys);
}

/* When the old keys are still valid, a failure is only logged. */
static int renew_keys(struct s3_keys *keys, int cancel_fd, struct err *err)
{
	uint64_t now = now_unix(), until = keys->env.keys.until;
	struct err why = ERR_INIT;
	struct aws_env fresh;

	if (!until || now + RENEW_BEFORE_EXPIRY < until ||
	    (now < until && now < keys->renewed_at + RETRY_AFTER))
		return 0;
	keys->renewed_at = now;
	if (aws_env_read(&keys->settings, cancel_fd, &fresh, &why)) {
		log_at(now < until ? 3 : 6, "cannot renew the S3 credentials: %s", why.text);
		if (now < until)
			return 0;
		*err = why;
		return err_in(err, "the S3 credentials have expired");
	}
	log_at(4, "S3: credentials renewed from %s", fresh.keys_from);
	aws_env_release(&keys->env);
	keys->env = fresh;
	return 0;
}

int s3_keys_now(struct s3_keys *keys, int cancel_fd, struct arena *arena, struct aws_keys *out,
		struct err *err)
{
	pthread_mutex_lock(&keys->lock);
	int failed = renew_keys(keys, cancel_fd, err);
	*out = keys->env.keys;
	out->id = arena_strdup(arena, out->id);
	out->secret = arena_strdup(arena, out->secret);
	out->token = arena_strdup(arena, out->token);
	pthread_mutex_unlock(&keys->lock);
	return failed;
}
