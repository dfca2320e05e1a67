/*
 * test_start_check: start_check and last_end on a directory that stands for a node, with the real
 * shell and programs.  No etcd runs: the guards are tried on manifests alone.
 */
#include "base/certificate.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/test/node_dir.h"
#include "service/start_check.h"

#include <stdlib.h>
#include <unistd.h>

#define LOGS "/var/log/pods/kube-system_etcd-cp-1_0123456789abcdef0123456789abcdef/etcd"

enum { SOON_MS = 60 * 1000, HOUR = 3600 };

static char root[] = "/tmp/test_start_check.XXXXXX";
static int64_t clock_ahead; /* of the node, in seconds */
static uint64_t certificate_end;

static int node_programs(struct node *node, const char *const args[],
			 const struct node_input *input, uint64_t deadline, struct buf *out,
			 struct buf *errs, int *status, struct err *err)
{
	const char *logs = strcmp(args[0], "sh") == 0 ? strstr(args[2], "/var/log/pods") : NULL;

	*status = 0;
	if (strcmp(args[0], "date") == 0)
		return !buf_addf(out, "%lld\n", (long long)now_unix() + clock_ahead);
	if (strcmp(args[0], "sh") == 0 && strstr(args[2], "ip -o address"))
		return !buf_adds(
			out, "2: eth0 inet 10.0.0.1/24 scope global\n2: eth0 inet6 fd00::1/64\n");
	if (strcmp(args[0], "sh") == 0 && strstr(args[2], "pgrep")) /* no etcd runs */
		return 1;
	if (!logs || strstr(args[2], root))
		return 0;
	scoped(mem) char *script =
		mem_printf("%.*s%s%s", (int)(logs - args[2]), args[2], root, logs);
	return node->ops->run(node, argv("sh", "-c", script, "sh", args[4], args[5], args[6]),
			      input, deadline, out, errs, status, err)
		       ? -1
		       : 1;
}

static struct node_dir dir = { .root = root, .hook = node_programs };
static struct node node;
static struct service etcd;

static void put(const char *path, const char *text)
{
	scoped(mem) char *directory = mem_printf("%.*s", (int)(strrchr(path, '/') - path), path);
	struct err err = ERR_INIT;

	CHECK_INT(node_run(&node, argv("mkdir", "-p", directory), deadline_in(SOON_MS), NULL, &err),
		  0);
	CHECK_INT(node_write(&node, text, strlen(text), path, 0600, deadline_in(SOON_MS), &err), 0);
}

static void prepare(void)
{
	static const struct member member = { .data_dir = "/data", .image = "etcd:3.5.16" };
	scoped(certificate) struct certificate made = { .ca = BUF_INIT(1) };
	struct err err = ERR_INIT;

	if (!mkdtemp(root))
		abort();
	node_dir_init(&node, "cp-1", &dir);
	etcd = service_etcd(&node, &member);
	etcd.run = "now";
	CHECK_INT(certificate_make("etcd", "10.0.0.1", 2, &made, &err), 0);
	put("/pki/server.crt", buf_str(&made.cert));
	put("/pki/ca.crt", buf_str(&made.ca));
	put("/pki/empty.crt", "");
}

static void put_manifest(const char *flag)
{
	scoped(mem) char *text =
		mem_printf("spec:\n  containers:\n  - name: etcd\n    command: [etcd, \"%s\"]\n"
			   "    volumeMounts: [{name: pki, mountPath: /certs}]\n"
			   "  volumes: [{name: pki, hostPath: {path: /pki, type: Directory}}]\n",
			   flag);

	put(MANIFESTS "/etcd.yaml", text);
}

static struct err check_manifest(void)
{
	struct err err = ERR_INIT;

	start_check(&etcd, deadline_in(SOON_MS), &certificate_end, &err);
	CHECK(!err.code || (err.code == ERR_UNSAFE && err.hint[0]));
	return err;
}

static struct err with_flag(const char *flag)
{
	put_manifest(flag);
	return check_manifest();
}

static void test_force_new_cluster(void)
{
	CHECK_INT(with_flag("--force-new-cluster").code, ERR_UNSAFE);
	CHECK_INT(with_flag("--force-new-cluster=T").code, ERR_UNSAFE);
	CHECK_INT(with_flag("--force-new-cluster=false").code, ERR_NONE);
}

static void test_certificates_by_the_clock_of_the_node(void)
{
	struct err err = with_flag("--cert-file=/certs/server.crt");

	CHECK_INT(err.code, ERR_NONE);
	CHECK(certificate_end > now_unix() + HOUR);
	clock_ahead = 3 * HOUR;
	err = check_manifest();
	CHECK_ERR(err, ERR_UNSAFE, "/pki/server.crt...expired");
	CHECK_HAS(err.hint, "kubectl etcd-backup repair certs");
	CHECK(certificate_end != 0);
	err = with_flag("--trusted-ca-file=/certs/ca.crt");
	CHECK(err.code && !strstr(err.hint, "repair certs"));
	clock_ahead = -3 * HOUR;
	err = check_manifest();
	CHECK_HAS(err.hint, "clock");
	clock_ahead = 0;
	CHECK_INT(with_flag("--cert-file=/certs/empty.crt").code, ERR_UNSAFE);
}

static void test_missing_file(void)
{
	const struct err err = with_flag("--key-file=/certs/server.key");

	CHECK_ERR(err, ERR_UNSAFE, "/pki/server.key");
}

static void test_addresses(void)
{
	CHECK_INT(with_flag("--listen-metrics-urls=http://127.0.0.2:1,http://10.0.0.1:1").code,
		  ERR_NONE);
	CHECK_INT(with_flag("--listen-metrics-urls=http://[::]:1,http://[FD00:0::1]:1").code,
		  ERR_NONE);
	CHECK_INT(with_flag("--listen-metrics-urls=http://0.0.0.0:1,http://localhost:1").code,
		  ERR_NONE);
	CHECK_INT(with_flag("--listen-metrics-urls=http://127.0.0.1:1,http://10.0.0.11:1").code,
		  ERR_UNSAFE);
}

static void test_force_new_cluster_before_a_rollback(void)
{
	struct err err = ERR_INIT;

	etcd.earlier_run = "earlier";
	put(RUNS "/earlier/originals/etcd.yaml",
	    "spec: {containers: [{name: etcd, command: [etcd]}]}");
	put_manifest("--force-new-cluster");
	start_check(&etcd, deadline_in(SOON_MS), &certificate_end, &err);
	CHECK_ERR(err, ERR_UNSAFE, "--force-new-cluster");
	etcd.earlier_run = NULL;
}

static void test_port_of_another_process(void)
{
	put("/proc/net/tcp", "   0: 0100007F:094B 00000000:0000 0A 0\n");
	CHECK_INT(with_flag("--listen-client-urls=https://127.0.0.1:2379").code, ERR_UNSAFE);
	CHECK_INT(with_flag("--listen-client-urls=https://127.0.0.1:2479").code, ERR_NONE);
	/* as a load balancer beside an API server */
	CHECK_INT(with_flag("--secure-port=2379\", \"--bind-address=10.0.0.1").code, ERR_NONE);
	CHECK_INT(with_flag("--secure-port=2379\", \"--bind-address=127.0.0.1").code, ERR_UNSAFE);
	CHECK_INT(with_flag("--secure-port=2379\", \"--bind-address=0.0.0.0").code, ERR_UNSAFE);
}

/* Files get their times in steps of some milliseconds. */
static void put_later(const char *path, const char *text)
{
	usleep(30 * 1000);
	put(path, text);
	usleep(30 * 1000);
}

static void test_fatal_line(void)
{
	struct service_end end;

	put_manifest("--name=cp-1");
	put_later(LOGS "/0.log", "T stderr F the last line\n");
	CHECK(service_last_end(&etcd, NULL, deadline_in(SOON_MS), &end) && !end.twice);
	CHECK_STR(end.line, "the last line");
	put_later(LOGS "/1.log",
		  "T stderr F {\"level\":\"fatal\",\"msg\":\"no\",\"error\":\"why\"}\nT stderr F "
		  "more\n");
	CHECK(service_last_end(&etcd, NULL, deadline_in(SOON_MS), &end) && end.twice);
	CHECK_STR(end.line, "no: why");
	put_later(LOGS "/1.log",
		  "T stderr F \"command failed\" err=<\nT stderr F \twhy\nT stderr F  >\n");
	CHECK(service_last_end(&etcd, NULL, deadline_in(SOON_MS), &end));
	CHECK_STR(end.line, "\"command failed\" err=why");
	put_manifest("--name=cp-1"); /* the log is of the pod before */
	CHECK(!service_last_end(&etcd, NULL, deadline_in(SOON_MS), &end));
}

static void test_flag_that_etcd_does_not_know(void)
{
	put_manifest("--old");
	put_later(LOGS "/2.log",
		  "T stderr F flag provided but not defined: -old\nT stderr F Usage:\n");
	const struct err err = check_manifest();
	CHECK_ERR(err, ERR_UNSAFE, "-old (line 4 of " MANIFESTS "/etcd.yaml)");
}

static void test_file_without_a_volume(void)
{
	/* The image may have the file, so only the log proves the fault. */
	CHECK_INT(with_flag("--key-file=/else/key").code, ERR_NONE);
	put_later(LOGS "/3.log", "T stderr F open /else/key: no such file or directory\n");
	const struct err err = check_manifest();
	CHECK_ERR(err, ERR_UNSAFE, "not on a hostPath volume...line 4 of");
}

static void test_copy_that_kubelet_prefers(void)
{
	put_manifest("--older");
	put(MANIFESTS "/a.yaml", "spec: {containers: [{name: etcd}]}");
	put(MANIFESTS "/z.yaml", "{metadata: {name: z}, spec: {containers: [{name: etcd}]}}");
	put_later(LOGS "/4.log", "T stderr F Error: unknown flag: --old\n");
	struct err err = check_manifest();
	CHECK_STR(err.text, "etcd does not start: Error: unknown flag: --old");
	put(MANIFESTS "/etcd.yaml.bak",
	    "# --old\nspec: {containers: [{name: etcd, args: [--old]}]}");
	err = check_manifest();
	CHECK_ERR(err, ERR_UNSAFE, "kubelet uses ...etcd.yaml.bak instead...line 2 of ...yaml.bak");
}

static void clean_up(void)
{
	scoped(mem) char *command = mem_printf("rm -rf %s", root);

	CHECK_INT(system(command), 0);
}

TESTS(FIXTURE(prepare), TEST(test_force_new_cluster),
      TEST(test_certificates_by_the_clock_of_the_node),
      TEST(test_force_new_cluster_before_a_rollback), TEST(test_missing_file), TEST(test_addresses),
      TEST(test_port_of_another_process), TEST(test_fatal_line),
      TEST(test_flag_that_etcd_does_not_know), TEST(test_file_without_a_volume),
      TEST(test_copy_that_kubelet_prefers), FIXTURE(clean_up))
