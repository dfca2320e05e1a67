/*
 * test_kube_api: what "Forbidden" means: a small API server forbids some of what it is asked.
 */
#include "base/http.h"
#include "base/test/check.h"
#include "kube/kube_api.h"
#include "kube/ready_watch.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PATTERN "/tmp/test-kube-api-XXXXXX"

struct server {
	int fd;
	unsigned pods_after, version_after; /* so many requests for them are forbidden */
	unsigned pods, version;             /* requests so far */
	bool acted;                         /* /version was asked as another user */
	pthread_t thread;
	struct kube *kube;
	char kubeconfig[32];
};

static const char allowed[] = "HTTP/1.0 200 OK\r\n\r\n{\"items\": []}";
static const char forbidden[] = "HTTP/1.0 403 Forbidden\r\n\r\n{\"reason\": \"Forbidden\", "
				"\"message\": \"pods is forbidden\"}";

static void *serve(void *arg)
{
	struct server *s = arg;

	for (;;) {
		char request[4096];
		size_t len = 0;
		scoped(fd) int fd = accept(s->fd, NULL, NULL);
		if (fd < 0)
			return NULL;
		do {
			ssize_t n = read(fd, request + len, sizeof(request) - 1 - len);
			if (n <= 0)
				break;
			len += (size_t)n;
			request[len] = '\0';
		} while (!strstr(request, "\r\n\r\n"));
		bool version = strncmp(request, "GET /version ", 13) == 0;
		s->acted |= version && strstr(request, "Impersonate-User");
		bool no = version ? s->version++ < s->version_after : s->pods++ < s->pods_after;
		const char *answer = no ? forbidden : allowed;
		if (write(fd, answer, strlen(answer)) < 0)
			return NULL;
	}
}

static void start(struct server *s)
{
	struct sockaddr_in in = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(in);
	char *path = memcpy(s->kubeconfig, PATTERN, sizeof(PATTERN));
	scoped(fd) int file = mkstemp(path);
	struct err err = ERR_INIT;

	s->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (file < 0 || bind(s->fd, (struct sockaddr *)&in, len) || listen(s->fd, 8) ||
	    getsockname(s->fd, (struct sockaddr *)&in, &len) ||
	    pthread_create(&s->thread, NULL, serve, s))
		abort();
	dprintf(file,
		"{current-context: c, contexts: [{name: c, context: {cluster: k}}], "
		"clusters: [{name: k, cluster: {server: 'http://127.0.0.1:%u'}}]}",
		ntohs(in.sin_port));
	s->kube = kube_new(&(struct kube_settings){ .kubeconfig = path, .as = "admin" }, &err);
	CHECK_STR(err.text, "");
}

static void stop(struct server *s)
{
	shutdown(s->fd, SHUT_RDWR);
	pthread_join(s->thread, NULL);
	close(s->fd);
	kube_free(s->kube);
	unlink(s->kubeconfig);
}

static bool get_pods(struct server *s, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();

	*err = ERR_INIT;
	start(s);
	bool got = s->kube && kube_pods(s->kube, arena, "component=etcd", deadline_in(1500), err);
	stop(s);
	return got;
}

static void test_forbidden(void)
{
	struct server no_rights = { .pods_after = 100 },
		      no_etcd = { .pods_after = 100, .version_after = 100 },
		      just_started = { .pods_after = 1, .version_after = 1 };
	struct err err;

	signal(SIGPIPE, SIG_IGN);
	http_init();
	CHECK(!get_pods(&no_rights, &err));
	CHECK_STR(err.text, "Error from server (Forbidden): pods is forbidden");
	CHECK_HAS(err.hint, "get and list pods");
	CHECK_INT(no_rights.pods, 1);
	CHECK(!no_rights.acted); /* who may not act as another one lacks rights, too */

	/* as when it is down: discover() then names --nodes, or looks into the metadata */
	CHECK(!get_pods(&no_etcd, &err));
	CHECK_HAS(err.text, "RBAC...etcd");
	CHECK_STR(err.hint, "");
	CHECK(no_etcd.pods > 1);

	CHECK(get_pods(&just_started, &err));
	CHECK_INT(just_started.pods, 2);
}

/*
 * A load balancer may lead to an API server that has no etcd: it is not ready, although it answers.
 */
static void test_ready(void)
{
	struct server no_rights = { .pods_after = 100 },
		      no_etcd = { .pods_after = 100, .version_after = 100 };
	struct err err = ERR_INIT;

	start(&no_rights);
	CHECK_INT(kube_wait_ready(no_rights.kube, deadline_in(1000), &err), 0);
	stop(&no_rights);
	start(&no_etcd);
	CHECK_INT(kube_wait_ready(no_etcd.kube, deadline_in(1000), &err), -1);
	stop(&no_etcd);
}

/* The run may end before the watch has had its answer. */
static void test_watch_is_awaited(void)
{
	struct server s = { 0 };
	struct ready_watch watch = { 0 };

	start(&s);
	ready_watch_begin(&watch, &(struct kube_settings){ .kubeconfig = s.kubeconfig });
	ready_watch_end(&watch, deadline_in(60 * 1000));
	CHECK(watch.ready_at != 0);
	CHECK_STR(watch.host, "127.0.0.1");
	stop(&s);
}

static enum err_cause cause_of(long status, const char *message)
{
	scoped(http_answer) struct http_answer answer = { .status = status,
							  .body = BUF_INIT(1000) };
	struct err err = ERR_INIT;

	buf_addf(&answer.body, "{\"kind\": \"Status\", \"message\": \"%s\"}", message);
	CHECK_INT(kube_check_answer(&(struct kube){ .node = NULL }, "/", &answer, &err), -1);
	return err.cause;
}

static void test_causes(void)
{
	CHECK_INT(cause_of(404, "not found"), CAUSE_MISSING);
	CHECK_INT(cause_of(403, "not by RBAC"), CAUSE_NONE);
	CHECK_INT(cause_of(500, "conversion webhook for a/v1, Kind=B failed"), CAUSE_CONVERSION);
	CHECK_INT(cause_of(500, "Internal error occurred: no matching key"), CAUSE_UNREADABLE);
	CHECK_INT(cause_of(500, "Internal error occurred: rpc error: code = Unavailable"),
		  CAUSE_NONE);
	CHECK_INT(cause_of(500, "Internal error occurred: code = DeadlineExceeded"), CAUSE_NONE);
	CHECK_INT(cause_of(503, "Internal error occurred: no matching key"), CAUSE_NONE);
}

TESTS(TEST(test_causes), TEST(test_forbidden), TEST(test_ready), TEST(test_watch_is_awaited))
