#include "store/s3/aws_service.h"

#include "base/buf.h"
#include "base/file.h"
#include "base/http.h"
#include "base/json.h"
#include "store/s3/s3_xml.h"
#include "store/s3/sigv4.h"

#include <stdlib.h>

enum {
	ANSWER_MAX = 64 * 1024,
	TOKEN_MAX = 32 * 1024,
	SERVICE_MS = 20 * 1000,
	INSTANCE_MS = 1000, /* short, because nothing answers outside EC2 */
};

const char *aws_variable(const char *name)
{
	const char *value = getenv(name);

	return value && *value ? value : NULL;
}

static bool is_variable_true(const char *name)
{
	const char *value = aws_variable(name);

	return value && strcasecmp(value, "true") == 0;
}

bool aws_ignores_endpoints(void)
{
	return is_variable_true("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS");
}

const char *aws_domain(const char *region)
{
	return strncmp(region, "cn-", 3) == 0 ? "amazonaws.com.cn" : "amazonaws.com";
}

bool aws_has_web_identity(void)
{
	return aws_variable("AWS_WEB_IDENTITY_TOKEN_FILE") && aws_variable("AWS_ROLE_ARN");
}

bool aws_has_container(void)
{
	return aws_variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") ||
	       aws_variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
}

bool aws_keys_parse(struct arena *arena, const char *text, size_t len, bool versioned,
		    struct aws_keys *out)
{
	struct arena *parsed = arena_new();
	const struct tree *tree = json_parse(parsed, text, len, ANSWER_MAX, NO_ERR);
	const char *id = tree_string(tree, "AccessKeyId");
	const char *secret = tree_string(tree, "SecretAccessKey");
	const char *token = tree_string(tree, "Token");
	const char *until = tree_string(tree, "Expiration");
	const char *version = tree_string(tree, "Version");
	bool good = id && *id && secret && *secret && (!versioned || text_same(version, "1"));

	if (!token)
		token = tree_string(tree, "SessionToken");
	if (good) {
		*out = (struct aws_keys){ .id = arena_strdup(arena, id),
					  .secret = arena_strdup(arena, secret),
					  .token = token && *token ? arena_strdup(arena, token)
								   : NULL };
		if (!until || s3_time_iso(until, &out->until))
			out->until = 0;
	}
	arena_wipe(parsed);
	return good;
}

/* The token goes into a header, so it must be one line. */
static int read_token(const char *path, struct buf *out, struct err *err)
{
	if (file_read_path(path, 0, out))
		return err_errno(err, ERR_CONFIG, "cannot read the token file %s", path);
	buf_trim(out);
	if (!out->len || strpbrk(buf_str(out), "\r\n"))
		return err_set(err, ERR_CONFIG, "%s does not contain a single-line token", path);
	return 0;
}

/* Returns 0 for any HTTP status.  Only the STS request, which has a body, may use a proxy. */
static int send_request(const struct aws_client *client, const char *method, const char *url,
			const char *const headers[], const struct buf *body, uint64_t ms,
			struct http_answer *answer, struct err *err)
{
	struct http_request request = { .method = method,
					.url = url,
					.headers = headers,
					.body = body ? buf_str(body) : NULL,
					.body_len = body ? body->len : 0,
					.tls.ca = client->ca,
					.proxy = body ? NULL : "",
					.deadline = deadline_in(ms),
					.cancel_fd = client->cancel_fd,
					.body_max = ANSWER_MAX,
					.secret = true };
	int failed = http_do(&request, answer, err);

	if (failed && err->code == ERR_KUBE)
		err->code = ERR_CONFIG;
	return failed;
}

/* --- web identity */

static const char *sts_url(const struct aws_client *client)
{
	const char *url = aws_variable("AWS_ENDPOINT_URL_STS");

	if (!url)
		url = aws_variable("AWS_ENDPOINT_URL");
	return url && !aws_ignores_endpoints()
		       ? url
		       : arena_printf(client->arena, "https://sts.%s.%s/", client->region,
				      aws_domain(client->region));
}

static int write_sts_form(const char *token, struct buf *out, struct err *err)
{
	const char *name = aws_variable("AWS_ROLE_SESSION_NAME");

	if (buf_adds(out, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=") ||
	    sigv4_encode(out, aws_variable("AWS_ROLE_ARN"), false) ||
	    buf_adds(out, "&RoleSessionName=") ||
	    sigv4_encode(out, name ? name : "kubectl-etcd-backup", false) ||
	    buf_adds(out, "&WebIdentityToken=") || sigv4_encode(out, token, false))
		return err_set(err, ERR_CONFIG, "the web identity token is too long");
	return 0;
}

int aws_keys_from_web_identity(const struct aws_client *client, struct aws_keys *out,
			       struct err *err)
{
	static const char *const headers[] = { "Content-Type: application/x-www-form-urlencoded",
					       NULL };
	const char *path = aws_variable("AWS_WEB_IDENTITY_TOKEN_FILE"), *url = sts_url(client);
	scoped(buf) struct buf token = BUF_SECRET(TOKEN_MAX), form = BUF_SECRET(4 * TOKEN_MAX);
	scoped(http_answer) struct http_answer answer = { .status = 0 };
	char why[200];

	if (read_token(path, &token, err) || write_sts_form(buf_str(&token), &form, err))
		return -1;
	if (send_request(client, "POST", url, headers, &form, SERVICE_MS, &answer, err))
		return err_in(err, "web identity");
	if (answer.status != 200) {
		s3_xml_sts_error(answer.body.data, answer.body.len, why, sizeof(why));
		err_set(err, ERR_CONFIG, "web identity: %s returned HTTP %ld %s", url,
			answer.status, why);
		return err_hint(err, "the role is %s, the token is in %s",
				aws_variable("AWS_ROLE_ARN"), path);
	}
	if (s3_xml_sts_keys(client->arena, answer.body.data, answer.body.len, out, err)) {
		err->code = ERR_CONFIG;
		return err_in(err, "web identity: %s", url);
	}
	return 0;
}

/* --- a container */

/* Credentials may travel without TLS only over loopback or from AWS's container addresses. */
static bool is_safe_url(const char *url)
{
	static const char *const known[] = { "169.254.170.2", "169.254.170.23", "[fd00:ec2::23]" };

	if (strncmp(url, "https://", 8) == 0)
		return true;
	if (strncmp(url, "http://", 7) != 0)
		return false;
	url += 7;
	if (memchr(url, '@', strcspn(url, "/")))
		return false;
	if (text_is_loopback(url))
		return true;
	for (size_t i = 0; i < LENGTH(known); i++) {
		size_t len = strlen(known[i]);
		if (strncmp(url, known[i], len) == 0 && strchr(":/", url[len])) /* or the end */
			return true;
	}
	return false;
}

static int read_container_token(struct arena *arena, const char **header, struct err *err)
{
	const char *path = aws_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
	const char *text = aws_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
	scoped(buf) struct buf token = BUF_SECRET(TOKEN_MAX);

	if (!path && !text)
		return 0;
	if (path && read_token(path, &token, err))
		return -1;
	if (!path && buf_adds(&token, text))
		return err_set(err, ERR_CONFIG, "the container's token is too long");
	if (strpbrk(buf_str(&token), "\r\n"))
		return err_set(err, ERR_CONFIG, "the container's token has a line break");
	*header = arena_printf(arena, "Authorization: %s", buf_str(&token));
	return 0;
}

int aws_keys_from_container(const struct aws_client *client, struct aws_keys *out, struct err *err)
{
	const char *relative = aws_variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
	const char *url = relative ? arena_printf(client->arena, "http://169.254.170.2%s", relative)
				   : aws_variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
	const char *headers[] = { NULL, NULL };
	scoped(http_answer) struct http_answer answer = { .status = 0 };

	if (!is_safe_url(url))
		return err_set(
			err, ERR_CONFIG,
			"AWS_CONTAINER_CREDENTIALS_FULL_URI must use https:// or a local address");
	if (read_container_token(client->arena, &headers[0], err))
		return -1;
	if (send_request(client, "GET", url, headers, NULL, SERVICE_MS, &answer, err))
		return err_in(err, "container credentials");
	if (answer.status != 200 ||
	    !aws_keys_parse(client->arena, buf_str(&answer.body), answer.body.len, false, out))
		return err_set(err, ERR_CONFIG,
			       "container credentials: %s returned no credentials (HTTP %ld)", url,
			       answer.status);
	return 0;
}

/* --- an EC2 instance */

static const char *metadata_url(void)
{
	const char *url = aws_variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
	const char *mode = aws_variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE");

	if (url)
		return url;
	return mode && strcasecmp(mode, "ipv6") == 0 ? "http://[fd00:ec2::254]"
						     : "http://169.254.169.254";
}

static int get_metadata(const struct aws_client *client, const char *token, const char *path,
			struct http_answer *answer, struct err *err)
{
	const char *url = metadata_url();
	size_t len = strlen(url);
	const char *const headers[] = { token, NULL };

	while (len && url[len - 1] == '/')
		len--;
	const char *complete = arena_printf(client->arena, "%.*s/latest/%s", (int)len, url, path);
	if (send_request(client, strcmp(path, "api/token") == 0 ? "PUT" : "GET", complete, headers,
			 NULL, INSTANCE_MS, answer, err))
		return err_in(err, "EC2 instance metadata");
	buf_trim(&answer->body);
	if (answer->status == 200 && answer->body.len && !strpbrk(buf_str(&answer->body), "\r"))
		return 0;
	return err_set(err, ERR_CONFIG, "EC2 instance metadata: %s: HTTP %ld", path,
		       answer->status);
}

int aws_keys_from_instance(const struct aws_client *client, struct aws_keys *out, bool *absent,
			   struct err *err)
{
	static const char roles[] = "meta-data/iam/security-credentials/";
	scoped(http_answer) struct http_answer token = { .status = 0 }, role = { .status = 0 },
					       keys = { .status = 0 };

	*absent = true;
	if (is_variable_true("AWS_EC2_METADATA_DISABLED"))
		return err_set(err, ERR_CONFIG, "AWS_EC2_METADATA_DISABLED is set");
	if (get_metadata(client, "X-aws-ec2-metadata-token-ttl-seconds: 60", "api/token", &token,
			 err))
		return -1;
	const char *header =
		arena_printf(client->arena, "X-aws-ec2-metadata-token: %s", buf_str(&token.body));
	if (get_metadata(client, header, roles, &role, err))
		return -1;
	*absent = false;
	const char *path =
		arena_printf(client->arena, "%s%.*s", roles,
			     (int)strcspn(buf_str(&role.body), "\n"), buf_str(&role.body));
	if (get_metadata(client, header, path, &keys, err))
		return -1;
	if (!aws_keys_parse(client->arena, buf_str(&keys.body), keys.body.len, false, out))
		return err_set(err, ERR_CONFIG, "the EC2 instance role returned no credentials");
	return 0;
}
