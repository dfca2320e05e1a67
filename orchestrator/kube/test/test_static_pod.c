/*
 * test_static_pod: reads manifests as kubeadm writes them, and as people change them.
 */
#include "base/test/check.h"
#include "base/yaml.h"
#include "kube/static_pod.h"

/* A pod with this command, volumeMounts and volumes, in flow style. */
#define POD(message, mounts, volumes, more)                                                       \
	"apiVersion: v1\nkind: Pod\nmetadata:\n  name: etcd\nspec:\n  containers:\n"              \
	"  - name: etcd\n    image: registry.example/etcd:3.5.16-0\n    command: [" message "]\n" \
	"    volumeMounts: [" mounts "]\n" more "  volumes: [" volumes "]\n"
#define NEEDED "etcd, --name=a, '--initial-advertise-peer-urls=https://10.0.0.1:2380'"
#define MOUNT "{name: data, mountPath: /var/lib/etcd}"
#define VOLUME "{name: data, hostPath: {path: /var/lib/etcd-backup}}"
#define SIMPLE(message) POD(NEEDED ", --data-dir=/var/lib/etcd, " message, MOUNT, VOLUME, "")

static const char kubeadm[] =
	"apiVersion: v1\n"
	"kind: Pod\n"
	"metadata:\n"
	"  annotations:\n"
	"    kubeadm.kubernetes.io/etcd.advertise-client-urls: https://10.0.0.11:2379\n"
	"  creationTimestamp: null\n"
	"  labels:\n"
	"    component: etcd\n"
	"    tier: control-plane\n"
	"  name: etcd\n"
	"  namespace: kube-system\n"
	"spec:\n"
	"  containers:\n"
	"  - command:\n"
	"    - etcd\n"
	"    - --advertise-client-urls=https://10.0.0.11:2379\n"
	"    - --cert-file=/etc/kubernetes/pki/etcd/server.crt\n"
	"    - --client-cert-auth=true\n"
	"    - --data-dir=/var/lib/etcd\n"
	"    - --experimental-initial-corrupt-check=true\n"
	"    - --initial-advertise-peer-urls=https://10.0.0.11:2380\n"
	"    - --initial-cluster=cp-1=https://10.0.0.11:2380\n"
	"    - --key-file=/etc/kubernetes/pki/etcd/server.key\n"
	"    - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.11:2379\n"
	"    - --listen-metrics-urls=http://127.0.0.1:2381\n"
	"    - --name=cp-1\n"
	"    - --peer-cert-file=/etc/kubernetes/pki/etcd/peer.crt\n"
	"    - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt\n"
	"    image: registry.example/etcd:3.5.16-0\n"
	"    name: etcd\n"
	"    volumeMounts:\n"
	"    - mountPath: /var/lib/etcd\n"
	"      name: etcd-data\n"
	"    - mountPath: /etc/kubernetes/pki/etcd\n"
	"      name: etcd-certs\n"
	"  hostNetwork: true\n"
	"  volumes:\n"
	"  - hostPath:\n"
	"      path: /etc/kubernetes/pki/etcd\n"
	"      type: DirectoryOrCreate\n"
	"    name: etcd-certs\n"
	"  - hostPath:\n"
	"      path: /var/lib/etcd\n"
	"      type: DirectoryOrCreate\n"
	"    name: etcd-data\n"
	"status: {}\n";

static int read_pod(struct arena *arena, const char *text, struct member *member, struct err *err)
{
	const struct tree *pod = yaml_parse(arena, text, strlen(text), MANIFEST_MAX, err);

	*err = ERR_INIT;
	*member = (struct member){ .node = "before", .address = "before" };
	CHECK(pod != NULL);
	return pod ? static_pod_member(arena, pod, member, err) : -1;
}

static void test_kubeadm(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct member m;
	struct err err;

	CHECK_INT(read_pod(arena, kubeadm, &m, &err), 0);
	CHECK_STR(m.name, "cp-1");
	CHECK_STR(m.peer_url, "https://10.0.0.11:2380");
	CHECK_STR(m.client_url, "https://10.0.0.11:2379");
	CHECK_STR(m.listen_client, "https://127.0.0.1:2379");
	CHECK_STR(m.metrics_url, "http://127.0.0.1:2381");
	CHECK_STR(m.ca_file, "/etc/kubernetes/pki/etcd/ca.crt");
	CHECK_STR(m.cert_file, "/etc/kubernetes/pki/etcd/server.crt");
	CHECK_STR(m.key_file, "/etc/kubernetes/pki/etcd/server.key");
	CHECK_STR(m.peer_cert_file, "/etc/kubernetes/pki/etcd/peer.crt");
	CHECK_STR(m.data_flag, "/var/lib/etcd");
	CHECK_STR(m.data_dir, "/var/lib/etcd");
	CHECK_STR(m.wal_dir, NULL);
	CHECK_STR(m.version, "3.5.16");
	CHECK_STR(m.initial_cluster, "cp-1=https://10.0.0.11:2380");
	CHECK_STR(m.token, NULL);
	CHECK_STR(m.node, "before"); /* a manifest has no node name */
	CHECK(m.corrupt_check);
	CHECK_INT(m.quota, 0);
}

static void test_forms(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct member m;
	struct err err;

	/* --flag value, -flag, the last one counts, env */
	CHECK_INT(read_pod(arena,
			   POD("etcd, --name, b, -data-dir, /var/lib/etcd, --name=c", MOUNT, VOLUME,
			       "    args: [--quota-backend-bytes=8589934592]\n"
			       "    env: [{name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "
			       "'http://x:1'}, {name: ETCD_NAME, value: no}]\n"
			       "  nodeName: cp-9\n"),
			   &m, &err),
		  0);
	CHECK_STR(m.name, "c");
	CHECK_STR(m.peer_url, "http://x:1");
	CHECK_INT(m.quota, 8589934592);
	CHECK_STR(m.node, "cp-9");
	CHECK_STR(m.data_dir, "/var/lib/etcd-backup");
	CHECK(!m.corrupt_check);

	/* args count more than command */
	CHECK_INT(read_pod(arena,
			   POD(NEEDED ", --data-dir=/nowhere", MOUNT, VOLUME,
			       "    args: [--data-dir=/var/lib/etcd/x]\n"),
			   &m, &err),
		  0);
	CHECK_STR(m.data_dir, "/var/lib/etcd-backup/x");
}

static void test_corrupt_check(void)
{
	static const struct {
		const char *pod;
		bool on;
	} cases[] = {
		{ SIMPLE("--feature-gates=InitialCorruptCheck=true"), true },
		{ SIMPLE("'--feature-gates=A=true,InitialCorruptCheck=true,B=false'"), true },
		{ SIMPLE("--feature-gates=InitialCorruptCheck=true, --feature-gates=A=true"),
		  true },
		{ SIMPLE("--feature-gates=InitialCorruptCheck=true, "
			 "--feature-gates=InitialCorruptCheck=false"),
		  false },
		{ SIMPLE("--feature-gates=NotInitialCorruptCheck=true"), false },
		{ SIMPLE("--experimental-initial-corrupt-check"), true },
		{ SIMPLE("--experimental-initial-corrupt-check=false"), false },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct member m;
	struct err err;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(read_pod(arena, cases[i].pod, &m, &err), 0);
		CHECK_INT(m.corrupt_check, cases[i].on);
	}
}

static const struct {
	const char *pod, *data_dir; /* NULL: refused */
} paths[] = {
	{ SIMPLE("--x"), "/var/lib/etcd-backup" },
	{ POD(NEEDED ", --data-dir=/var/lib/etcd/", MOUNT, VOLUME, ""), "/var/lib/etcd-backup" },
	{ POD(NEEDED ", --data-dir=/var//lib/./etcd/a", MOUNT, VOLUME, ""),
	  "/var/lib/etcd-backup/a" },
	{ POD(NEEDED ", --data-dir=/var/lib/etcd2", MOUNT, VOLUME, ""), NULL },
	{ POD(NEEDED ", --data-dir=/var/lib/etcd/../x", MOUNT, VOLUME, ""), NULL },
	{ POD(NEEDED ", --data-dir=default.etcd", MOUNT, VOLUME, ""), NULL },
	/* the longest mount wins, in any order; one ends in a slash */
	{ POD(NEEDED ", --data-dir=/var/lib/etcd/db",
	      MOUNT ", {name: deep, mountPath: /var/lib/etcd/db/}",
	      VOLUME ", {name: deep, hostPath: {path: /mnt/}}", ""),
	  "/mnt" },
	{ POD(NEEDED ", --data-dir=/var/lib/etcd/db",
	      "{name: deep, mountPath: /var/lib/etcd/db}, " MOUNT,
	      VOLUME ", {name: deep, hostPath: {path: /mnt}}", ""),
	  "/mnt" },
	/* the longer mount is not a hostPath: do not use the shorter one instead */
	{ POD(NEEDED ", --data-dir=/var/lib/etcd/db",
	      MOUNT ", {name: deep, mountPath: /var/lib/etcd/db}",
	      VOLUME ", {name: deep, emptyDir: {}}", ""),
	  NULL },
	{ POD(NEEDED ", --data-dir=/var/lib/etcd", "{name: data, mountPath: /}", VOLUME, ""),
	  "/var/lib/etcd-backup/var/lib/etcd" },
	{ POD(NEEDED ", --data-dir=/d/x", "{name: data, mountPath: /d}",
	      "{name: data, hostPath: {path: /}}", ""),
	  "/x" },
	{ POD(NEEDED ", --data-dir=/d/x", "{name: data, mountPath: /d, subPath: s/t}", VOLUME, ""),
	  "/var/lib/etcd-backup/s/t/x" },
	{ POD(NEEDED ", --data-dir=/d", "{name: data, mountPath: /d, subPath: ../t}", VOLUME, ""),
	  NULL },
	{ POD(NEEDED ", --data-dir=/d", "{name: data, mountPath: /d, subPath: /t}", VOLUME, ""),
	  NULL },
	{ POD(NEEDED ", --data-dir=/d", "{name: data, mountPath: /d, subPathExpr: t}", VOLUME, ""),
	  NULL },
	{ POD(NEEDED ", --data-dir=/d", "{name: absent, mountPath: /d}", VOLUME, ""), NULL },
	{ POD(NEEDED ", --data-dir=/d", "{name: data, mountPath: /d}",
	      "{name: data, hostPath: {path: relative}}", ""),
	  NULL },
	{ POD(NEEDED ", --data-dir=/d", "{name: data, mountPath: /d}",
	      "{name: data, hostPath: {path: /a/../b}}", ""),
	  NULL },
};

static void test_paths(void)
{
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		struct member m;
		struct err err;
		int failed = read_pod(arena, paths[i].pod, &m, &err);
		CHECK_INT(failed, paths[i].data_dir ? 0 : -1);
		CHECK_STR(m.data_dir, paths[i].data_dir);
		CHECK_INT(err.code, paths[i].data_dir ? ERR_NONE : ERR_CONFIG);
	}
}

static void test_refused(void)
{
	static const struct {
		const char *pod, *message;
	} cases[] = {
		{ "kind: Pod\nspec:\n  containers:\n  - name: other\n",
		  "no container called etcd" },
		{ "kind: Pod\n", "no container called etcd" },
		{ "[]", "no container called etcd" },
		{ POD("etcd, --data-dir=/var/lib/etcd", MOUNT, VOLUME, ""), "no --name" },
		{ POD(NEEDED, MOUNT, VOLUME, ""), "no --data-dir" },
		{ POD("etcd, --name=a, --data-dir=/var/lib/etcd", MOUNT, VOLUME, ""),
		  "no --initial-advertise-peer-urls" },
		{ SIMPLE("--config-file=/etc/etcd.conf"), "--config-file" },
		{ SIMPLE("--quota-backend-bytes=much"), "number of bytes" },
		{ SIMPLE("--wal-dir=/wal"), "--wal-dir: /wal is not on a hostPath" },
		{ SIMPLE("--cert-file=/x/server.crt"), "--cert-file: " },
		{ SIMPLE("--key-file=/x/server.key"), "--key-file: " },
		{ SIMPLE("--trusted-ca-file=/x/ca.crt"), "--trusted-ca-file: " },
		{ SIMPLE("\"--trusted-ca-file=/var/lib/etcd/\\a\""), "--trusted-ca-file: " },
		{ SIMPLE("'--name=$(NODE)'"), "refers to a variable" },
		{ POD("/bin/sh, -c, 'etcd --name=a'", MOUNT, VOLUME, ""), "started by /bin/sh" },
		/* a shell may change the flags */
		{ POD("/usr/bin/env, X=y, bash, -c, 'exec etcd --name=b \"$@\"', " NEEDED
		      ", --data-dir=/var/lib/etcd",
		      MOUNT, VOLUME, ""),
		  "started by bash" },
		{ POD("/entry", MOUNT, VOLUME, "    args: [sh, -c, etcd]\n"), "started by sh" },
		{ POD(NEEDED ", --data-dir=/var/lib/etcd", MOUNT, VOLUME,
		      "    env: [{name: ETCD_WAL_DIR, valueFrom: {fieldRef: {fieldPath: x}}}]\n"),
		  "ETCD_WAL_DIR is set by valueFrom" },
		{ POD(NEEDED ", --data-dir=/var/lib/etcd", MOUNT, VOLUME,
		      "    env: [{name: ETCD_WAL_DIR, value: '/var/lib/$(X)'}]\n"),
		  "ETCD_WAL_DIR: \"/var/lib/$(X)\" refers to a variable" },
		{ POD(NEEDED ", --data-dir=/var/lib/etcd", MOUNT, VOLUME,
		      "    envFrom: [{secretRef: {name: x}}]\n"),
		  "envFrom" },
		{ SIMPLE("[x]"), "is not a string" },
		{ POD("[etcd]", MOUNT, VOLUME, ""), "is not a string" },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct member m;
		struct err err;
		CHECK_INT(read_pod(arena, cases[i].pod, &m, &err), -1);
		CHECK_ERR(err, ERR_CONFIG, cases[i].message);
		CHECK_STR(m.name, NULL); /* untouched */
	}
}

#define TEXT(...) #__VA_ARGS__

/* Other ways to write the same member. */
static const struct {
	const char *about, *pod;
} same[] = {
	{ "flags in args", POD("etcd", MOUNT, VOLUME,
			       "    args: [--name=a, --initial-advertise-peer-urls=https://"
			       "10.0.0.1:2380, --data-dir=/var/lib/etcd]\n") },
	{ "two words each, one dash",
	  POD("etcd, --name, a, -initial-advertise-peer-urls, 'https://10.0.0.1:2380', -data-dir, "
	      "/var/lib/etcd",
	      MOUNT, VOLUME, "") },
	{ "twice, the last counts",
	  POD("etcd, --name=b, --data-dir=/x, " NEEDED ", --data-dir, /var/lib/etcd", MOUNT, VOLUME,
	      "") },
	{ "behind another program",
	  POD("/usr/bin/env, GOGC=50, " NEEDED ", --data-dir=/var/lib/etcd", MOUNT, VOLUME,
	      "    env: [{name: ETCD_NAME, value: b}, {name: X, value: '$(Y)'}, {value: c}]\n") },
	{ "another container first",
	  "spec:\n  volumes: [" VOLUME
	  "]\n  containers:\n  - name: backup\n    command: [sh, -c, x, "
	  "--name=b]\n  - name: etcd\n    command: [" NEEDED
	  ", --data-dir=/var/lib/etcd]\n    volumeMounts: [" MOUNT "]\n" },
	{ "quoted and folded",
	  "\"spec\":\n  volumes: [" VOLUME "]\n  containers:\n  - \"name\": 'etcd'\n    command:\n"
	  "    - >-\n      etcd\n    - \"--na\\x6de=\\\n       a\"\n    - |-\n"
	  "      --initial-advertise-peer-urls=https://10.0.0.1:2380\n"
	  "    - '--data-dir=/var/lib/etcd'\n    volumeMounts: [" MOUNT "]\n" },
	{ "CRLF and a byte order mark",
	  "\xEF\xBB\xBFspec:\r\n  volumes: [" VOLUME "]\r\n  containers:\r\n  - name: etcd\r\n"
	  "    command:\r\n    - --name=a\r\n    - --data-dir=/var/lib/etcd\r\n"
	  "    - --initial-advertise-peer-urls=https://10.0.0.1:2380\r\n"
	  "    volumeMounts: [" MOUNT "]\r\n" },
	{ "JSON", TEXT({
		  "kind" : "Pod",
		  "spec" : {
			  "containers" : [ {
				  "name" : "etcd",
				  "args" : [
					  "--name=a",
					  "--initial-advertise-peer-urls=https:\/\/10.0.0.1:2380",
					  "--data-dir=/var/lib/etcd"
				  ],
				  "volumeMounts" :
					  [ { "mountPath" : "/var/lib/etcd", "name" : "data" } ]
			  } ],
			  "volumes" : [ {
				  "name" : "data",
				  "hostPath" : { "path" : "/var/lib/etcd-backup" }
			  } ]
		  }
	  }) },
};

static void test_same(void)
{
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
		struct member m;
		struct err err;
		int before = check_failures;
		CHECK_INT(read_pod(arena, same[i].pod, &m, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_STR(m.name, "a");
		CHECK_STR(m.peer_url, "https://10.0.0.1:2380");
		CHECK_STR(m.data_dir, "/var/lib/etcd-backup");
		if (check_failures != before)
			fprintf(stderr, "in: %s\n", same[i].about);
	}
}

/* A restore does not need the peer certificates.  A negative quota means no limit. */
static void test_odd(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct member m;
	struct err err;

	CHECK_INT(read_pod(arena, SIMPLE("--peer-cert-file=/x/peer.crt"), &m, &err), 0);
	CHECK_STR(m.peer_cert_file, NULL);
	CHECK_INT(read_pod(arena, SIMPLE("--quota-backend-bytes=-1"), &m, &err), 0);
	CHECK_INT(m.quota, INT64_MAX);
	/* from the API */
	CHECK_INT(read_pod(arena, SIMPLE("--log-level=info") "status: {hostIP: 10.0.0.7}\n", &m,
			   &err),
		  0);
	CHECK_STR(m.address, "10.0.0.7");
}

static void test_image(void)
{
	static const struct {
		const char *image, *version;
	} cases[] = {
		{ "registry.example/etcd:3.5.16-0", "3.5.16" },
		{ "localhost:5000/etcd:v3.6.5", "3.6.5" },
		{ "localhost:5000/etcd", NULL },
		{ "etcd:latest", NULL },
		{ "etcd@sha256:0123", NULL },
		{ "etcd:3.5.16@sha256:0123", NULL },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct tree *pod = (struct tree *)(uintptr_t)yaml_parse(
			arena, kubeadm, strlen(kubeadm), MANIFEST_MAX, &(struct err){ 0 });
		struct tree *container = tree_at(pod, "spec", "containers", NULL)->first;
		for (struct tree *at = container->first; at; at = at->next)
			if (strcmp(at->key, "image") == 0)
				at->text = cases[i].image;
		struct member m = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(static_pod_member(arena, pod, &m, &err), 0);
		CHECK_STR(m.version, cases[i].version);
		CHECK_STR(m.image, cases[i].image);
	}
}

static void test_apiserver(void)
{
	static const char text[] =
		"kind: Pod\nspec:\n  containers:\n  - name: kube-apiserver\n"
		"    image: registry.example/kube-apiserver:v1.32.11\n    command:\n"
		"    - kube-apiserver\n    - --advertise-address=10.0.0.11\n"
		"    - --client-ca-file=/etc/kubernetes/pki/ca.crt\n"
		"    - --etcd-servers=https://127.0.0.1:2379\n"
		"    - --feature-gates=A=true\n    - --feature-gates=B=false,C=true\n"
		"    - --runtime-config=api/beta=true\n"
		"    - --kubelet-client-certificate=/etc/kubernetes/pki/c.crt\n"
		"    - --kubelet-client-key=/etc/kubernetes/pki/c.key\n    - --secure-port=6444\n"
		"    - --requestheader-client-ca-file=/etc/kubernetes/pki/front-proxy-ca.crt\n"
		"    - --service-account-key-file=/etc/kubernetes/pki/old.pub\n"
		"    - --service-account-key-file=/etc/kubernetes/pki/sa.pub\n"
		"    - --encryption-provider-config=/etc/enc/enc.yaml\n"
		"    args: [--etcd-servers, 'https://10.0.0.9:2379', --runtime-config=x/v1]\n"
		"    volumeMounts: [{name: k, mountPath: /etc/kubernetes/pki}]\n"
		"  volumes: [{name: k, hostPath: {path: /etc/kubernetes/pki}}]\n";
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	struct apiserver api;
	const struct tree *pod = yaml_parse(arena, text, strlen(text), MANIFEST_MAX, &err);

	CHECK_INT(static_pod_apiserver(arena, pod, &api, &err), 0);
	/* given twice: these are joined, of others the last one counts */
	CHECK_STR(api.etcd_servers, "https://127.0.0.1:2379,https://10.0.0.9:2379");
	CHECK_STR(api.feature_gates, "A=true,B=false,C=true");
	CHECK_STR(api.runtime_config, "api/beta=true,x/v1");
	CHECK_STR(api.advertise_address, "10.0.0.11");
	CHECK_INT(api.port, 6444);
	CHECK_STR(api.version, "v1.32.11");
	CHECK_STR(api.ca_file, "/etc/kubernetes/pki/ca.crt");
	CHECK_STR(api.client_cert, "/etc/kubernetes/pki/c.crt");
	CHECK_STR(api.client_key, "/etc/kubernetes/pki/c.key");
	CHECK_STR(api.front_proxy_ca, "/etc/kubernetes/pki/front-proxy-ca.crt");
	CHECK_STR(api.token_key, "/etc/kubernetes/pki/sa.pub");
	CHECK(api.encrypts && !api.encryption_config); /* on no volume: no error */
	pod = yaml_parse(arena, kubeadm, strlen(kubeadm), MANIFEST_MAX, &err);
	CHECK_INT(static_pod_apiserver(arena, pod, &api, &err), -1);

	static const struct {
		const char *flag, *message;
	} bad[] = { { "--secure-port=0", "--secure-port=0: not a port" },
		    { "--client-ca-file=/x/ca.crt", "/x/ca.crt is not on a hostPath" },
		    { "--client-ca-file=/x/$(Y)", "refers to a variable" },
		    { "--etcd-servers=https://$(IP):2379", "refers to a variable" },
		    { "bash", "kube-apiserver is started by bash" } };
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		const char *other =
			arena_printf(arena,
				     "kind: Pod\nspec:\n  containers:\n  - name: kube-apiserver\n"
				     "    command: [kube-apiserver, \"%s\"]\n",
				     bad[i].flag);
		err = ERR_INIT;
		pod = yaml_parse(arena, other, strlen(other), MANIFEST_MAX, &err);
		CHECK_INT(static_pod_apiserver(arena, pod, &api, &err), -1);
		CHECK_HAS(err.text, bad[i].message);
	}
}

/* Only the pod in the API has the image that runs; a manifest has no status. */
static void test_image_id(void)
{
	static const struct {
		const char *id, *want;
	} cases[] = { { "registry.example/etcd@sha256:abc", "registry.example/etcd@sha256:abc" },
		      { "sha256:abc", "sha256:abc" },
		      { "", NULL },
		      { "a b", NULL } };
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct member m = { 0 };
		int len = (int)(strstr(kubeadm, "status:") - kubeadm);
		const char *text = arena_printf(arena,
						"%.*sstatus:\n  containerStatuses: [{name: other, "
						"imageID: x}, {name: etcd, imageID: '%s'}]\n",
						len, kubeadm, cases[i].id);
		const struct tree *pod = yaml_parse(arena, text, strlen(text), MANIFEST_MAX, &err);
		CHECK_INT(static_pod_member(arena, pod, &m, &err), 0);
		CHECK_STR(m.image_id, cases[i].want);
		/* it stays when the manifest is read next */
		pod = yaml_parse(arena, kubeadm, strlen(kubeadm), MANIFEST_MAX, &err);
		CHECK_INT(static_pod_member(arena, pod, &m, &err), 0);
		CHECK_STR(m.image_id, cases[i].want);
	}
}

static void test_local(void)
{
	struct cluster cluster = {
		.count = 2,
		.members = { { .address = "10.0.0.1", .client_url = "https://10.1.0.1:2379" },
			     { .address = "10.0.0.2", .client_url = "https://[fd00::2]:2379" } }
	};
	static const struct {
		const char *servers;
		bool local;
	} cases[] = {
		{ "https://127.0.0.1:2379", true },
		{ "https://localhost:2379,https://[::1]:2379", true },
		{ "https://10.0.0.2:2379", true },
		{ "https://10.1.0.1:2379,https://[fd00::2]:2379", true },
		{ "https://10.0.0.1:2379,https://10.0.0.9:2379", false },
		{ "https://etcd.example:2379/?//127.0.0.1:", false },
		{ "", false },
		{ NULL, false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_INT(static_pod_etcd_is_local(cases[i].servers, &cluster), cases[i].local);
	cluster.members[0].client_url = NULL;
	CHECK(!static_pod_etcd_is_local("https://no.such.host:2379", &cluster));
}

TESTS(TEST(test_kubeadm), TEST(test_forms), TEST(test_corrupt_check), TEST(test_paths),
      TEST(test_odd), TEST(test_refused), TEST(test_same), TEST(test_image), TEST(test_apiserver),
      TEST(test_image_id), TEST(test_local))
