/*
 * kubeadm gives rights to two certificates by ClusterRoleBindings, which its older versions did not
 * make (kubernetes/kubernetes cmd/kubeadm/app/phases: kubeconfig, bootstraptoken/node).  A restore
 * may take the bindings away, and the certificates stay.
 */
#include "plugin/cli/output.h"
#include "plugin/restore/after_restore.h"
#include "plugin/restore/plan.h"

/* In this order: without the first one admin.conf cannot make the second. */
static const struct right {
	const char *name, *without, *command;
} rights[] = {
	{ "cluster-admins", "/etc/kubernetes/admin.conf has no permissions",
	  "on the node that has super-admin.conf: kubectl --kubeconfig "
	  "/etc/kubernetes/super-admin.conf create clusterrolebinding kubeadm:cluster-admins "
	  "--clusterrole=cluster-admin --group=kubeadm:cluster-admins" },
	{ "apiserver-kubelet-client", "kubectl logs and exec are forbidden",
	  "kubectl create clusterrolebinding kubeadm:apiserver-kubelet-client "
	  "--clusterrole=system:kubelet-api-admin --user=kube-apiserver-kubelet-client" },
};

static bool is_lost(const struct after_restore *after, const struct right *right)
{
	return name_set_has(&after->bindings, right->name) &&
	       !name_set_has(&after->carried.bindings, right->name);
}

void after_restore_rights_show(const struct after_restore *after)
{
	for (size_t i = 0; i < LENGTH(rights); i++) {
		if (!is_lost(after, &rights[i]))
			continue;
		print_plan_line("rights",
				"ClusterRoleBinding kubeadm:%s is not in the snapshot: "
				"afterwards %s, until you create it again:",
				rights[i].name, rights[i].without);
		print_plan_line("", "%s", rights[i].command);
	}
}

void after_restore_rights_end(const struct after_restore *after)
{
	for (size_t i = 0; i < LENGTH(rights); i++)
		if (is_lost(after, &rights[i]))
			print_notice("%s: the snapshot had no ClusterRoleBinding kubeadm:%s.  "
				     "To create it: %s",
				     rights[i].without, rights[i].name, rights[i].command);
}
