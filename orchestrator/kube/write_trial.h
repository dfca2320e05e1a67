/*
 * write_trial: whether an API server that is ready also accepts writes.  /readyz does not call the
 * admission webhooks, and one that fails closed can refuse everything.  Nothing is written: the
 * requests have dryRun=All.
 */
#pragma once

#include "kube/kube_api.h"

struct write_trial {
	struct err refused; /* ALARM, with the cause and its cure; code NONE: admission works */
	bool accepted;      /* at least one object was */
	char denial[300];   /* the last verdict of a policy against an object; "": none */
	char dead_services[400]; /* a sentence about APIServices that are not available; "": none */
};

/*
 * Tries a ConfigMap and a Pod as the node's admin.conf, or else its super-admin.conf.
 * Takes up to a minute.  -1: nothing could be
 * tried: CONFIG or REMOTE (no such user), KUBE, TIMEOUT, CANCELLED, SSH, TAKEN.
 */
int write_trial(struct node *node, const struct apiserver *api, const char *address,
		struct write_trial *out, struct err *err);

/* The same with a client through a node, which is that administrator's afterwards. */
int write_trial_with(struct kube *client, struct write_trial *out, struct err *err);
