/*
 * test_aws_service: temporary keys from a fake server, which plays STS, the container endpoint and
 * the metadata service.
 */
#include "base/http.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "store/s3/aws_env.h"
#include "store/s3/s3_keys.h"
#include "store/test/aws_clean.h"

#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ASKED_MAX = 16 * 1024 };

struct says {
	const char *to; /* start of the expected request */
	const char *status, *body;
};

/* Answers one request a connection, and records the requests. */
static struct {
	const struct says *says; /* ends with `to` NULL */
	int fd;
	unsigned port;
	pthread_t thread;
	char asked[ASKED_MAX];
	size_t len;
} server;

static char dir[] = "/tmp/test_aws_service.XXXXXX";

/* Reads up to the end of the body, which may come after the header. */
static const char *read_request(int fd)
{
	char *start = server.asked + server.len;

	for (;;) {
		ssize_t n = read(fd, server.asked + server.len, ASKED_MAX - 1 - server.len);
		if (n <= 0)
			return start;
		server.len += (size_t)n;
		server.asked[server.len] = '\0';
		const char *end = strstr(start, "\r\n\r\n");
		const char *length = strstr(start, "Content-Length: ");
		if (end && (!length || strlen(end + 4) >= strtoul(length + 16, NULL, 10)))
			return start;
	}
}

static void *serve_requests(void *arg)
{
	(void)arg;
	for (int fd; (fd = accept(server.fd, NULL, NULL)) >= 0; close(fd)) {
		const char *request = read_request(fd);
		const struct says *at = server.says;

		while (at->to && strncmp(request, at->to, strlen(at->to)) != 0)
			at++;
		dprintf(fd, "HTTP/1.1 %s\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n%s",
			at->to ? at->status : "404 Not Found", at->to ? strlen(at->body) : 0,
			at->to ? at->body : "");
	}
	return NULL;
}

static void server_start(const struct says *says)
{
	struct sockaddr_in in = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(in);

	server.says = says;
	server.len = 0;
	server.asked[0] = '\0';
	server.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (bind(server.fd, (struct sockaddr *)&in, len) || listen(server.fd, 4) ||
	    getsockname(server.fd, (struct sockaddr *)&in, &len))
		abort();
	server.port = ntohs(in.sin_port);
	if (pthread_create(&server.thread, NULL, serve_requests, NULL))
		abort();
}

static void server_stop(void)
{
	shutdown(server.fd, SHUT_RDWR);
	pthread_join(server.thread, NULL);
	close(server.fd);
}

static void set_url(const char *variable, const char *path)
{
	scoped(mem) char *url = mem_printf("http://127.0.0.1:%u%s", server.port, path);

	setenv(variable, url, 1);
}

/* An environment without AWS, and a file with a token. */
static void clean_environment(void)
{
	aws_clean(dir);
	unsetenv("http_proxy");
	setenv("AWS_REGION", "here", 1);
	setenv("AWS_SHARED_CREDENTIALS_FILE", "/none", 1);
	setenv("AWS_CONFIG_FILE", "/none", 1);
}

static const char *token_file(void)
{
	static char path[64];

	snprintf(path, sizeof(path), "%s/token", dir);
	return path;
}

static void set_up(void)
{
	signal(SIGPIPE, SIG_IGN);
	http_init();
	if (!mkdtemp(dir))
		abort();
	FILE *file = fopen(token_file(), "we");
	if (!file || fputs("hidden/token==\n", file) < 0 || fclose(file))
		abort();
}

static int read_env(struct aws_env *env, struct err *err)
{
	struct store_s3_settings flags = { .path_style = -1 };

	*err = ERR_INIT;
	int failed = aws_env_read(&flags, -1, env, err);
	CHECK(!strstr(err->text, "hidden"));
	return failed;
}

/* --- web identity */

#define STS(key, until)                                                                           \
	"<AssumeRoleWithWebIdentityResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\">" \
	"<AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>" key "</AccessKeyId>"        \
	"<SecretAccessKey>s/1=</SecretAccessKey><SessionToken>t/2=</SessionToken>"                \
	"<Expiration>" until "</Expiration></Credentials></AssumeRoleWithWebIdentityResult>"      \
	"</AssumeRoleWithWebIdentityResponse>"

static void set_web_identity(void)
{
	clean_environment();
	set_url("AWS_ENDPOINT_URL_STS", "/");
	setenv("AWS_WEB_IDENTITY_TOKEN_FILE", token_file(), 1);
	setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup", 1);
}

static void test_web_identity(void)
{
	static const struct says says[] = {
		{ "POST / ", "200 OK", STS("AKWEB", "2030-01-01T00:00:00Z") }, { NULL, NULL, NULL }
	};
	struct aws_env env;
	struct err err;

	server_start(says);
	set_web_identity();
	CHECK_INT(read_env(&env, &err), 0);
	CHECK_STR(env.keys.id, "AKWEB");
	CHECK_STR(env.keys.secret, "s/1=");
	CHECK_STR(env.keys.token, "t/2=");
	CHECK_INT(env.keys.until, 1893456000);
	CHECK_HAS(env.keys_from, "web identity");
	CHECK_HAS(server.asked, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn="
				"arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fbackup&RoleSessionName="
				"kubectl-etcd-backup&WebIdentityToken=hidden%2Ftoken%3D%3D");
	aws_env_release(&env);

	setenv("AWS_ACCESS_KEY_ID", "AKENV", 1); /* goes before the web identity */
	setenv("AWS_SECRET_ACCESS_KEY", "env", 1);
	CHECK_INT(read_env(&env, &err), 0);
	CHECK_STR(env.keys.id, "AKENV");
	aws_env_release(&env);
	server_stop();
}

static void test_web_identity_refused(void)
{
	static const struct says refuses[] = {
		{ "POST / ", "403 Forbidden",
		  "<ErrorResponse><Error><Type>Sender</Type><Code>AccessDenied</Code>"
		  "<Message>Not authorized</Message></Error></ErrorResponse>" },
		{ NULL, NULL, NULL }
	};
	static const struct says odd[] = { { "POST / ", "200 OK", "<a><b>hidden</b></a>" },
					   { NULL, NULL, NULL } };
	struct aws_env env;
	struct err err;

	server_start(refuses);
	set_web_identity();
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_ERR(err, ERR_CONFIG, "403 AccessDenied: Not authorized");
	CHECK_HAS(err.hint, "role/backup");
	server.says = odd;
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "no credentials");
	server_stop();
	CHECK_INT(read_env(&env, &err), -1); /* no server */
	CHECK_INT(err.code, ERR_CONFIG);
	setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "/dev/null", 1);
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "/dev/null does not contain");
	setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "/no/such", 1);
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "/no/such");
}

/* --- a container */

#define GIVEN(key)                                                    \
	"{\"AccessKeyId\": \"" key "\", \"SecretAccessKey\": \"s\", " \
	"\"Token\": \"t\", \"Expiration\": \"2030-01-01T00:00:00Z\"}"

static void test_container(void)
{
	static const struct says says[] = { { "GET /v1/credentials ", "200 OK", GIVEN("AKPOD") },
					    { "GET /odd ", "200 OK", "{\"Secret\": \"hidden\"}" },
					    { NULL, NULL, NULL } };
	struct aws_env env;
	struct err err;

	server_start(says);
	clean_environment();
	set_url("AWS_CONTAINER_CREDENTIALS_FULL_URI", "/v1/credentials");
	setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", "plain", 1);
	setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token_file(), 1);
	CHECK_INT(read_env(&env, &err), 0);
	CHECK_STR(env.keys.id, "AKPOD");
	CHECK_STR(env.keys.token, "t");
	CHECK_INT(env.keys.until, 1893456000);
	CHECK_HAS(server.asked, "Authorization: hidden/token==\r\n");
	aws_env_release(&env);

	unsetenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
	CHECK_INT(read_env(&env, &err), 0);
	CHECK_HAS(server.asked, "Authorization: plain\r\n");
	aws_env_release(&env);
	setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", "two\r\nlines", 1);
	CHECK_INT(read_env(&env, &err), -1);
	CHECK(!strstr(server.asked, "two"));
	unsetenv("AWS_CONTAINER_AUTHORIZATION_TOKEN");
	set_url("AWS_CONTAINER_CREDENTIALS_FULL_URI", "/odd");
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "no credentials (HTTP 200)");
	set_url("AWS_CONTAINER_CREDENTIALS_FULL_URI", "/absent");
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "no credentials (HTTP 404)");
	server_stop();
}

/* Keys must not come unencrypted from another machine. */
static void test_container_elsewhere(void)
{
	static const char *const urls[] = { "http://10.0.0.1/",
					    "http://127.0.0.1.example/",
					    "http://127.0.0.1@a.test",
					    "http://localhost.test/",
					    "http://localhost:80@a.test/",
					    "http://[::1]@a.test/",
					    "http://169.254.170.2:a@a.test/",
					    "ftp://127.0.0.1/",
					    "http://[::2]/" };

	for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
		struct aws_env env;
		struct err err;

		clean_environment();
		setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", urls[i], 1);
		CHECK_INT(read_env(&env, &err), -1);
		CHECK_HAS(err.text, "must use https://");
	}
}

/* --- an instance */

static void test_instance(void)
{
	static const struct says says[] = {
		{ "PUT /latest/api/token ", "200 OK", "session" },
		{ "GET /latest/meta-data/iam/security-credentials/ ", "200 OK", "backup\n" },
		{ "GET /latest/meta-data/iam/security-credentials/backup ", "200 OK",
		  GIVEN("AKEC2") },
		{ NULL, NULL, NULL }
	};
	static const struct says no_role[] = { { "PUT /latest/api/token ", "200 OK", "session" },
					       { NULL, NULL, NULL } };
	struct aws_env env;
	struct err err;

	server_start(says);
	clean_environment();
	set_url("AWS_EC2_METADATA_SERVICE_ENDPOINT", "/");
	CHECK_INT(read_env(&env, &err), -1); /* disabled: no request */
	CHECK_HAS(err.text, "no S3 credentials");
	CHECK_STR(server.asked, "");
	unsetenv("AWS_EC2_METADATA_DISABLED");
	CHECK_INT(read_env(&env, &err), 0);
	CHECK_STR(env.keys.id, "AKEC2");
	CHECK_HAS(server.asked, "X-aws-ec2-metadata-token-ttl-seconds: 60\r\n");
	CHECK_HAS(strstr(server.asked, "/backup "), "X-aws-ec2-metadata-token: session\r\n");
	aws_env_release(&env);
	server.says = no_role;
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "no S3 credentials");
	server_stop();
	CHECK_INT(read_env(&env, &err), -1);
	CHECK_HAS(err.text, "no S3 credentials");
}

/* --- renewing keys */

static int sign_with(struct s3_keys *keys, const char *want, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct aws_keys now;

	*err = ERR_INIT;
	int failed = s3_keys_now(keys, -1, arena, &now, err);
	CHECK_STR(now.id, want);
	return failed;
}

static void test_renewed(void)
{
	static const struct says second[] = {
		{ "POST / ", "200 OK", STS("AK2", "2035-01-01T00:00:00Z") }, { NULL, NULL, NULL }
	};
	static const struct says gone[] = { { NULL, NULL, NULL } };
	struct store_s3_settings flags = { .path_style = -1 };
	struct aws_env first = { .keys = {
					 .id = "AK1", .secret = "s", .until = now_unix() + 3600 } };
	struct err err;

	server_start(gone);
	set_web_identity();
	struct s3_keys *keys = s3_keys_new(&flags, &first);
	CHECK_INT(sign_with(keys, "AK1", &err), 0);
	CHECK_STR(server.asked, ""); /* still valid for long */
	s3_keys_free(keys);

	first.keys.until = now_unix() + 60;
	keys = s3_keys_new(&flags, &first);
	CHECK_INT(sign_with(keys, "AK1", &err), 0); /* still valid, though there are no new ones */
	CHECK_HAS(server.asked, "POST / ");
	server.says = second;
	CHECK_INT(sign_with(keys, "AK1", &err), 0); /* no new try at every request */
	s3_keys_free(keys);

	keys = s3_keys_new(&flags, &first);
	CHECK_INT(sign_with(keys, "AK2", &err), 0);
	CHECK_INT(sign_with(keys, "AK2", &err), 0);
	s3_keys_free(keys);

	first.keys.until = now_unix() - 1;
	server.says = gone;
	keys = s3_keys_new(&flags, &first);
	CHECK_INT(sign_with(keys, "AK1", &err), -1);
	CHECK_HAS(err.text, "have expired");
	server.says = second;
	CHECK_INT(sign_with(keys, "AK2", &err), 0);
	s3_keys_free(keys);
	server_stop();
}

static void tear_down(void)
{
	unlink(token_file());
	CHECK_INT(rmdir(dir), 0);
}

TESTS(FIXTURE(set_up), TEST(test_web_identity), TEST(test_web_identity_refused),
      TEST(test_container), TEST(test_container_elsewhere), TEST(test_instance), TEST(test_renewed),
      FIXTURE(tear_down))
