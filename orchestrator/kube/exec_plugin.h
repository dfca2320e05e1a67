/*
 * exec_plugin: a credential plugin of the kubeconfig (user.exec), such as `aws eks get-token` or
 * kubelogin: a program that is run to get a token or a client certificate.
 * https://kubernetes.io/docs/reference/config-api/client-authentication.v1/
 */
#pragma once

#include "kube/kubeconfig.h"

/*
 * Runs config->exec and fills in token, cert and key.  The plugin may prompt on the terminal, so it
 * gets ten minutes.  -1: CONFIG, CANCELLED.
 */
int exec_plugin_login(struct kubeconfig *config, int cancel_fd, struct err *err);
