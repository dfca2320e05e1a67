#include "kube/ready_watch.h"

#include "base/file.h"

#include <stdio.h>
#include <unistd.h>

enum { ASK_MS = 2000, POLL_MS = 200 };

static void *ask_until_ready(void *arg)
{
	struct ready_watch *watch = arg;

	while (!watch->ready_at && !file_wait_cancel(watch->cancel[0], POLL_MS, NO_ERR)) {
		scoped(http_answer) struct http_answer answer = { 0 };
		/* 401, 403: it is up, but does not show /readyz to this user */
		if (!kube_do(watch->kube, "/readyz", NULL, deadline_in(ASK_MS), &answer, NO_ERR) &&
		    (answer.status == 200 || answer.status == 401 || answer.status == 403))
			watch->ready_at = now_ms();
	}
	return NULL;
}

static void release(struct ready_watch *watch)
{
	close(watch->cancel[0]);
	close(watch->cancel[1]);
	kube_free(watch->kube);
	watch->kube = NULL;
}

void ready_watch_begin(struct ready_watch *watch, const struct kube_settings *settings)
{
	if (file_pipe(watch->cancel))
		return;
	watch->kube = kube_new(settings, NO_ERR);
	if (watch->kube) {
		scoped(mem) char *host = url_host(watch->kube->config.server);
		snprintf(watch->host, sizeof(watch->host), "%s", host ? host : "the endpoint");
		watch->kube->cancel_fd = watch->cancel[0];
	}
	if (!watch->kube || pthread_create(&watch->thread, NULL, ask_until_ready, watch))
		release(watch);
}

void ready_watch_end(struct ready_watch *watch, uint64_t until)
{
	if (!watch->kube)
		return;
	while (!watch->ready_at && now_ms() < until)
		file_wait_cancel(watch->cancel[0], POLL_MS / 4, NO_ERR);
	(void)!write(watch->cancel[1], "", 1);
	pthread_join(watch->thread, NULL);
	release(watch);
}
