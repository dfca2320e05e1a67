/*
 * made_host: a directory that looks like the root of one of kubeadm's control planes, for tests.
 */
#pragma once

#include "base/test/tool.h"

/*
 * Runs a script in the directory `root`/`name`, which is recreated first.  Its keys are the same
 * for all hosts below `root`.  The script may call `pod NAME "MOUNT..." FLAG...` and `ca PATH`.
 */
static inline void made_host(const char *root, const char *name, const char *script)
{
	scoped(mem) char *all = mem_printf(
		"ca() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
		"-subj /CN=ca -keyout $1.key -out $1.crt 2>/dev/null; }\n"
		"pod() { n=$1 m=$2; shift 2; { echo \"spec: {containers: [{name: $n, command: "
		"[$n\"\n"
		"for f; do echo \", '$f'\"; done; echo '], volumeMounts: ['\n"
		"for v in $m; do echo \"{name: '$v', mountPath: '$v'},\"; done; echo ']}], "
		"volumes: ['\n"
		"for v in $m; do echo \"{name: '$v', hostPath: {path: '$v'}},\"; done; echo ']}'\n"
		"} | tr -d '\\n' >etc/kubernetes/manifests/$n.yaml; }\n"
		"umask 077; cd $1; p=/etc/kubernetes/pki; [ -d keys ] || (mkdir -p keys/etcd; cd "
		"keys\n"
		"ca ca; ca front-proxy-ca; ca etcd/ca; echo private >sa.key; echo public >sa.pub)\n"
		"rm -rf %s; mkdir -p %s/etc/kubernetes/manifests; cd %s; cp -a ../keys .$p\n"
		"api=\"--client-ca-file=$p/ca.crt "
		"--requestheader-client-ca-file=$p/front-proxy-ca.crt "
		"--service-account-key-file=$p/sa.pub "
		"--service-account-signing-key-file=$p/sa.key\"\n"
		"pod kube-apiserver $p $api\n"
		"pod kube-controller-manager $p --cluster-signing-key-file=$p/ca.key\n"
		"pod etcd \"$p/etcd /var/lib/etcd\" --name=%s --data-dir=/var/lib/etcd "
		"--initial-advertise-peer-urls=https://a:2380 --trusted-ca-file=$p/etcd/ca.crt\n%s",
		name, name, name, name, script);

	CHECK_INT(shell(root, all, NULL, NULL), 0);
}
