/*
 * warn_keys: a CronJob without --with-pki fills a store that `rebuild` cannot use by itself.
 */
#pragma once

#include "backup/save.h"
#include "kube/kubeconfig.h"

/*
 * Warns unless a snapshot in the store of --to has the control plane's files of the kubeconfig's
 * cluster.  It does nothing if --with-pki was given, be it true or false.
 */
void schedule_warn_no_keys(const struct save_settings *settings, const struct kubeconfig *config);
