#include "store/s3/aws_env.h"

#include "base/file.h"
#include "base/proc.h"

#include <errno.h>
#include <fcntl.h>

enum { PROCESS_MS = 60 * 1000, PROCESS_OUTPUT_MAX = 64 * 1024, KEY_MAX = 16 * 1024 };

struct env_reader {
	const struct store_s3_settings *flags;
	const char *name;                       /* of the profile */
	struct aws_profile credentials, config; /* the profile, from both files */
	struct aws_env *env;
	int cancel_fd;
	struct err *err;
};

static const char *first_given(const char *const values[], size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (values[i])
			return values[i];
	return NULL;
}

static int read_file(const char *path, struct buf *out, struct err *err)
{
	if (!file_read_path(path, O_NONBLOCK, out)) /* a FIFO must not block us */
		return 0;
	return errno == EFBIG
		       ? err_set(err, ERR_CONFIG, "%s is larger than %d bytes", path, AWS_FILE_MAX)
		       : err_errno(err, ERR_CONFIG, "cannot read %s", path);
}

/* Reads the profile from the file that `variable` names, by default from ~/.aws/`file`. */
static int read_profile(struct env_reader *r, const char *variable, const char *file,
			bool is_config, struct aws_profile *out)
{
	scoped(buf) struct buf text = BUF_SECRET(AWS_FILE_MAX);
	const char *path = aws_variable(variable), *home = aws_variable("HOME");

	if (path && home && strncmp(path, "~/", 2) == 0)
		path = arena_printf(r->env->arena, "%s%s", home, path + 1);
	if (!path && home)
		path = arena_printf(r->env->arena, "%s/.aws/%s", home, file);
	if (!path || file_is_missing(path))
		return 0;
	if (read_file(path, &text, r->err))
		return -1;
	aws_profile_read(r->env->arena, buf_str(&text), text.len, is_config, r->name, out);
	return 0;
}

static int read_profiles(struct env_reader *r)
{
	const char *const names[] = { r->flags->profile, aws_variable("AWS_DEFAULT_PROFILE"),
				      aws_variable("AWS_PROFILE") };
	const char *name = first_given(names, LENGTH(names));

	r->name = arena_strdup(r->env->arena, name ? name : "default");
	if (read_profile(r, "AWS_SHARED_CREDENTIALS_FILE", "credentials", false, &r->credentials) ||
	    read_profile(r, "AWS_CONFIG_FILE", "config", true, &r->config))
		return -1;
	if (!name || r->credentials.found || r->config.found)
		return 0;
	err_set(r->err, ERR_CONFIG, "AWS profile \"%s\" not found", r->name);
	return err_hint(r->err,
			"profiles are read from ~/.aws/credentials and ~/.aws/config, or from the "
			"files in AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE");
}

/* The process may print secrets, even on stderr, so errors show only its exit status. */
static int run_credential_process(struct env_reader *r, const char *command)
{
	const char *const *argv = aws_split_command(r->env->arena, command);
	scoped(buf) struct buf out = BUF_SECRET(PROCESS_OUTPUT_MAX);
	scoped(buf) struct buf errs = BUF_SECRET(PROCESS_OUTPUT_MAX);
	struct proc_request request = { .argv = argv,
					.input_fd = -1,
					.deadline = deadline_in(PROCESS_MS),
					.cancel_fd = r->cancel_fd };
	int status = 0;

	if (!argv)
		return err_set(r->err, ERR_CONFIG,
			       "the credential_process of profile \"%s\" is invalid: unclosed "
			       "quote or too many arguments",
			       r->name);
	if (proc_run(&request, &out, &errs, &status, r->err)) {
		if (r->err->code != ERR_TIMEOUT && r->err->code != ERR_CANCELLED)
			r->err->code = ERR_CONFIG;
		return err_in(r->err, "the credential_process of profile \"%s\"", r->name);
	}
	if (status)
		return err_set(
			r->err, ERR_CONFIG,
			"the credential_process of profile \"%s\" (%s) exited with status %d",
			r->name, argv[0], status);
	if (!aws_keys_parse(r->env->arena, buf_str(&out), out.len, true, &r->env->keys))
		return err_set(r->err, ERR_CONFIG,
			       "the credential_process of profile \"%s\" did not print JSON with "
			       "Version 1, AccessKeyId and SecretAccessKey",
			       r->name);
	return 0;
}

static int set_keys(struct env_reader *r, const char *id, const char *secret, const char *token)
{
	struct arena *arena = r->env->arena;

	if (!id || !secret)
		return err_set(r->err, ERR_CONFIG, "%s has a%s but no %s", r->env->keys_from,
			       id ? "n access key id" : " secret access key",
			       id ? "secret access key" : "access key id");
	r->env->keys = (struct aws_keys){ .id = arena_strdup(arena, id),
					  .secret = arena_strdup(arena, secret),
					  .token = arena_strdup(arena, token) };
	return 0;
}

/* The last resort: the container credentials endpoint, or EC2 instance metadata. */
static int read_service_keys(struct env_reader *r, const struct aws_client *client)
{
	bool absent;

	if (aws_has_container()) {
		r->env->keys_from = "the container credentials endpoint";
		return aws_keys_from_container(client, &r->env->keys, r->err);
	}
	r->env->keys_from = "the EC2 instance role";
	if (!aws_keys_from_instance(client, &r->env->keys, &absent, r->err))
		return 0;
	if (!absent || r->err->code == ERR_CANCELLED)
		return -1;
	err_set(r->err, ERR_CONFIG, "no S3 credentials found");
	return err_hint(r->err, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use an AWS "
				"profile; outside AWS, also set AWS_ENDPOINT_URL_S3");
}

/* Follows the order of the aws CLI, where a profile given by flag overrides the environment. */
static int read_keys(struct env_reader *r)
{
	const struct aws_profile *credentials = &r->credentials, *config = &r->config;
	const struct aws_client client = { r->env->region, r->env->ca, r->cancel_fd,
					   r->env->arena };
	const char *id = aws_variable("AWS_ACCESS_KEY_ID");
	const char *secret = aws_variable("AWS_SECRET_ACCESS_KEY");
	const char *process = credentials->process ? credentials->process : config->process;

	if ((id || secret) && !r->flags->profile) {
		r->env->keys_from = "the environment";
		return set_keys(r, id, secret, aws_variable("AWS_SESSION_TOKEN"));
	}
	if (aws_has_web_identity() && !r->flags->profile) {
		r->env->keys_from = "the web identity";
		return aws_keys_from_web_identity(&client, &r->env->keys, r->err);
	}
	r->env->keys_from = arena_printf(r->env->arena, "profile \"%s\"", r->name);
	if (credentials->role || config->role) {
		if (process)
			return run_credential_process(r, process);
		/* Falling back to other credentials would act as a different user. */
		err_set(r->err, ERR_CONFIG,
			"profile \"%s\" uses role_arn or SSO, which are not supported", r->name);
		return err_hint(r->err,
				"use another profile with credential_process = aws configure "
				"export-credentials --profile %s --format process",
				r->name);
	}
	if (credentials->key_id || credentials->secret)
		return set_keys(r, credentials->key_id, credentials->secret, credentials->token);
	if (process)
		return run_credential_process(r, process);
	if (config->key_id || config->secret)
		return set_keys(r, config->key_id, config->secret, config->token);
	return read_service_keys(r, &client);
}

/* Only scheme, host and port: a path, a query or a password is a mistake. */
static int set_endpoint(struct env_reader *r, const char *text)
{
	static const char host[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				   "0123456789.-_:[]";
	size_t scheme = strncmp(text, "https://", 8) == 0  ? 8
			: strncmp(text, "http://", 7) == 0 ? 7
							   : 0;
	size_t len = scheme + strspn(text + scheme, host);

	if (scheme == 0 || len == scheme || text[len + strspn(text + len, "/")] || len > 300) {
		err_set(r->err, r->flags->endpoint ? ERR_USAGE : ERR_CONFIG,
			"\"%.100s\" is not an S3 endpoint", strchr(text, '@') ? "..." : text);
		return err_hint(r->err, "use http[s]://host[:port], without a path");
	}
	r->env->endpoint = arena_strndup(r->env->arena, text, len);
	return 0;
}

static int read_endpoint(struct env_reader *r)
{
	const char *const configured[] = { aws_variable("AWS_ENDPOINT_URL_S3"),
					   aws_variable("AWS_ENDPOINT_URL"), r->config.s3_endpoint,
					   r->config.endpoint, r->credentials.endpoint };
	const char *endpoint = r->flags->endpoint;

	if (!endpoint && !aws_ignores_endpoints())
		endpoint = first_given(configured, LENGTH(configured));
	return endpoint ? set_endpoint(r, endpoint) : 0;
}

static int read_region(struct env_reader *r)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_";
	const char *const regions[] = { r->flags->region, aws_variable("AWS_REGION"),
					aws_variable("AWS_DEFAULT_REGION"), r->config.region,
					r->credentials.region };
	const char *region = first_given(regions, LENGTH(regions));

	if (!region && r->env->endpoint)
		region = "us-east-1"; /* servers other than AWS accept it */
	if (!region) {
		err_set(r->err, ERR_CONFIG, "no AWS region is set");
		return err_hint(r->err, "set AWS_REGION, or region in the profile");
	}
	size_t len = strlen(region);
	if (!len || len > 63 || strspn(region, allowed) != len)
		return err_set(r->err, r->flags->region ? ERR_USAGE : ERR_CONFIG,
			       "\"%.64s\" is not an AWS region", region);
	r->env->region = arena_strdup(r->env->arena, region);
	return 0;
}

static int read_ca(struct env_reader *r)
{
	scoped(buf) struct buf text = BUF_INIT(AWS_FILE_MAX);
	const char *const paths[] = { r->flags->ca_file, aws_variable("AWS_CA_BUNDLE"),
				      r->config.ca_file };
	const char *path = first_given(paths, LENGTH(paths));

	if (!path) {
		r->env->ca = arena_strdup(r->env->arena, r->flags->ca);
		return 0;
	}
	const bool missing = file_is_missing(path);
	if (!missing && read_file(path, &text, r->err))
		return err_in(r->err, "the CA bundle for S3");
	if (missing || !strstr(buf_str(&text), "-----BEGIN CERTIFICATE-----"))
		return err_set(r->err, ERR_CONFIG, "the CA bundle for S3: %s %s", path,
			       missing ? "does not exist" : "contains no certificate");
	r->env->ca = arena_strdup(r->env->arena, buf_str(&text));
	return 0;
}

/* Credentials go into HTTP headers, where a line break would inject another header. */
static int check_keys(struct env_reader *r)
{
	const struct aws_keys *keys = &r->env->keys;
	const char *const texts[] = { keys->id, keys->secret, keys->token };

	for (size_t i = 0; i < LENGTH(texts); i++) {
		for (const char *at = texts[i]; at && *at; at++) {
			if (*at <= ' ' || *at > '~')
				return err_set(r->err, ERR_CONFIG,
					       "the credentials from %s contain invalid characters",
					       r->env->keys_from);
		}
		if (texts[i] && strlen(texts[i]) > KEY_MAX)
			return err_set(r->err, ERR_CONFIG, "a key or token from %s is too long",
				       r->env->keys_from);
	}
	return 0;
}

int aws_env_read(const struct store_s3_settings *flags, int cancel_fd, struct aws_env *out,
		 struct err *err)
{
	struct aws_env env = { .arena = arena_new() };
	struct env_reader r = { .flags = flags, .env = &env, .cancel_fd = cancel_fd, .err = err };

	if (read_profiles(&r) || read_endpoint(&r) || read_region(&r) || read_ca(&r) ||
	    read_keys(&r) || check_keys(&r)) {
		arena_wipe(env.arena);
		return -1;
	}
	*out = env;
	return 0;
}

void aws_env_release(struct aws_env *env)
{
	arena_wipe(env->arena);
	*env = (struct aws_env){ .arena = NULL };
}
