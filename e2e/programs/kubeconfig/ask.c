/*
 * ask: asks the API server for the pods of etcd as the plugin does, with the plugin's flags: `ask
 * --kubeconfig FILE`.  For e2e/kubeconfig.bats, which compares what is sent with what kubectl
 * sends.
 */
#include "base/http.h"
#include "kube/kube_api.h"
#include "plugin/cli/options.h"

#include <stdio.h>

int main(int argc, char *argv[])
{
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	struct options opts;

	http_init();
	if (!options_parse(argc, argv, &opts, &err)) {
		scoped(kube) struct kube *kube = kube_new(&opts.kube, &err);
		if (kube && kube_pods(kube, arena, "component=etcd", deadline_in(30000), &err))
			return 0;
	}
	fprintf(stderr, "%s\n", err.text);
	if (err.hint[0])
		fprintf(stderr, "hint: %s\n", err.hint);
	return 1;
}
