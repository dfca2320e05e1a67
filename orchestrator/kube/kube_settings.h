/* kube_settings: kubectl's flags.  The texts are borrowed; NULL: not given. */
#pragma once

#include "base/text.h"

struct kube_settings {
	const char *kubeconfig, *context; /* --kubeconfig --context */
	const char *as, *as_uid;          /* --as NAME, --as-uid UID */
	struct texts as_groups;           /* --as-group NAME */
	uint64_t request_timeout_ms;      /* --request-timeout; callers make deadlines of it */
};
