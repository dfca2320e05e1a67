/*
 * ready_watch: notes when the API is back at the address of a kubeconfig, while the caller does
 * other work.  It asks for /readyz, which anybody may read, and never runs a credential plugin.
 */
#pragma once

#include "kube/kube_client.h"

#include <pthread.h>

/* All 0 at first. */
struct ready_watch {
	struct kube *kube; /* NULL: it does not run */
	pthread_t thread;
	int cancel[2];
	/* To be read after ready_watch_end(). */
	_Atomic uint64_t ready_at; /* now_ms(); 0: the API was not seen ready */
	char host[256];            /* of that address */
};

/* Call while no API server runs.  Does nothing if the kubeconfig cannot be read. */
void ready_watch_begin(struct ready_watch *watch, const struct kube_settings *settings);

/*
 * Waits until the API has been seen ready, but not beyond `until` (a now_ms(); 0: not at all).
 * Then ends the thread, and frees the client.  Allowed also if the watch does not run.
 */
void ready_watch_end(struct ready_watch *watch, uint64_t until);
