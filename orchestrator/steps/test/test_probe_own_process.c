/*
 * test_probe_own_process: real processes called etcd and kube-apiserver, of which one each is the
 * node's own.  The node is this machine.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "node/node_local.h"
#include "steps/probe_own_process.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SOON_MS = 20 * 1000 };

/* Programs of these names, which do nothing until their input ends. */
#define WAITS " -c 'read x' sh --name look-own-1"

static char directory[] = "/tmp/test_look_own.XXXXXX";
static struct node node;
static struct member member = { .name = "look-own-1" };
static struct play_node self = { .member = &member };
static const struct play_ctx ctx = { .nodes = &self };

static FILE *begin(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
static FILE *begin(const char *fmt, ...)
{
	char command[512];
	va_list args;

	va_start(args, fmt);
	vsnprintf(command, sizeof(command), fmt, args);
	va_end(args);
	FILE *process = popen(command, "we");
	if (!process)
		abort();
	return process;
}

static void prepare(void)
{
	if (!mkdtemp(directory))
		abort();
	pclose(begin("cd %s && mkdir -p data/member/snap other && cp /bin/sh etcd && cp /bin/sh "
		     "kube-apiserver && touch data/member/snap/db other/db",
		     directory));
	member.data_dir = mem_printf("%s/data", directory);
	node_local_init(&node, "look-own-1");
}

static bool has_argument(const char *pid, const char *word)
{
	scoped(mem) char *line = mem_printf("/proc/%s/cmdline", pid);
	scoped(buf) struct buf text = BUF_INIT(4096);
	struct err err = ERR_INIT;

	CHECK_INT(node_run(&node, argv("cat", line), deadline_in(SOON_MS), &text, &err), 0);
	return memmem(text.data, text.len, word, strlen(word)) != NULL;
}

/* All are there, and the one that has `own` in its arguments is found, or none (NULL). */
static void check_own(const char *program, size_t count, const char *own)
{
	uint64_t deadline = deadline_in(SOON_MS);
	struct pids named = { .count = 0 }, found = { .count = 99 };
	struct err err = ERR_INIT;

	while (named.count < count && now_ms() < deadline && !probe_pause(&node, 20, &err))
		probe_processes(&node, program, "--name", "look-own-1", deadline, &named, &err);
	CHECK_INT(named.count, count);
	CHECK_INT(probe_own_process(&node, &ctx, program, deadline, &found, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(found.count, own ? 1 : 0);
	if (!own || !found.count)
		return;
	CHECK(has_argument(found.list[0], own));
}

/*
 * Without the database, with another file of its name, and with it in another network: that is no
 * etcd of the node.
 */
static void test_etcd(void)
{
	const bool apart = system("unshare --net true 2>/dev/null") == 0; /* only root may */
	FILE *decoys[] = {
		begin("exec %s/etcd" WAITS, directory),
		begin("exec %s/etcd" WAITS " 3<%s/other/db", directory, directory),
		begin("exec %s %s/etcd" WAITS " 3<%s/%s/db", apart ? "unshare --net" : "",
		      directory, directory, apart ? "data/member/snap" : "other"),
	};
	const size_t count = sizeof(decoys) / sizeof(decoys[0]);

	check_own("etcd", count, NULL);
	FILE *own =
		begin("exec %s/etcd" WAITS " own 3<%s/data/member/snap/db", directory, directory);
	check_own("etcd", count + 1, "own");
	pclose(own);
	for (size_t i = 0; i < count; i++)
		pclose(decoys[i]);
}

/* What probe_etcd finds gets SIGKILL.  Another etcd may have the member's name. */
static void test_only_the_member_is_stopped(void)
{
	FILE *other = begin("exec %s/etcd" WAITS " 3<%s/other/db", directory, directory);
	FILE *own =
		begin("exec %s/etcd" WAITS " own 3<%s/data/member/snap/db", directory, directory);
	struct pids found = { .count = 0 };
	struct err err = ERR_INIT;

	check_own("etcd", 2, "own");
	CHECK_INT(probe_etcd(&node, &member, deadline_in(SOON_MS), &found, &err), 0);
	CHECK_INT(found.count, 1);
	CHECK(has_argument(found.list[0], "own"));
	pclose(own);
	pclose(other);
}

/* A socket that listens on a port of its own; a child inherits it. */
static int listens(unsigned *port)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(address);
	int fd = socket(AF_INET, SOCK_STREAM, 0); /* not CLOEXEC */

	if (fd < 0 || bind(fd, (struct sockaddr *)&address, len) || listen(fd, 1) ||
	    getsockname(fd, (struct sockaddr *)&address, &len))
		abort();
	*port = ntohs(address.sin_port);
	return fd;
}

/* One that does not listen, and one that does elsewhere. */
static void test_apiserver(void)
{
	unsigned port;
	FILE *silent = begin("exec %s/kube-apiserver" WAITS, directory);
	int elsewhere = listens(&port);
	FILE *other = begin("exec %s/kube-apiserver" WAITS, directory);

	close(elsewhere);
	int fd = listens(&self.api.port);
	check_own("kube-apiserver", 2, NULL);
	FILE *own = begin("exec %s/kube-apiserver" WAITS " own", directory);
	close(fd);
	check_own("kube-apiserver", 3, "own");
	pclose(own);
	check_own("kube-apiserver", 2, NULL);
	pclose(other);
	pclose(silent);
}

/* A process in that cgroup, with what kubelet mounts into a container of that name. */
static FILE *begin_container(const char *cgroup, const char *container, const char *unshare,
			     const char *word)
{
	scoped(mem) char *log = mem_printf("%s/%032d/containers/%s/log", directory, 0, container);

	pclose(begin("mkdir -p %s", log));
	return begin("echo $$ >%s/cgroup.procs; exec unshare --mount %s sh -c \"mount --bind %s "
		     "%s/other && exec %s/look-own-pod" WAITS " %s\"",
		     cgroup, unshare, log, directory, directory, word);
}

/*
 * An API server of another cluster may run here as a pod, and a second scheduler as a static pod.
 * Only that container of a static pod in the node's own network is the node's.
 */
static void test_static_pod(void)
{
	static const char *const program[] = { "look-own-pod", NULL };
	const char *groups = access("/sys/fs/cgroup/cgroup.procs", F_OK) ? "/sys/fs/cgroup/pids"
									 : "/sys/fs/cgroup";
	scoped(mem) char *own = mem_printf("%s/pod%032d", groups, getpid());
	scoped(mem) char *other = mem_printf("%s/pod%08d-1-2-3-4", groups, getpid());
	uint64_t deadline = deadline_in(SOON_MS);
	struct pids named = { .count = 0 }, found = { .count = 99 };
	struct err err = ERR_INIT;

	if (mkdir(own, 0700) || mkdir(other, 0700))
		SKIP("no cgroup can be made");
	pclose(begin("cp /bin/sh %s/%s", directory, program[0]));
	FILE *processes[] = {
		begin("exec %s/%s" WAITS, directory, program[0]),
		begin_container(other, program[0], "", ""),
		begin_container(own, program[0], "--net", ""),
		begin_container(own, "second", "", ""),
		begin_container(own, program[0], "", "own"),
	};
	while (named.count < 5 && now_ms() < deadline && !probe_pause(&node, 20, &err))
		probe_processes(&node, program[0], NULL, NULL, deadline, &named, &err);
	CHECK_INT(named.count, 5);
	CHECK_INT(probe_static_pod(&node, NULL, program, deadline, &found, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(found.count, 1);
	CHECK(has_argument(found.list[0], "own"));
	for (size_t i = 0; i < 5; i++)
		pclose(processes[i]);
	rmdir(own);
	rmdir(other);
}

/*
 * A busy node has more connections than fit into an answer: only those that listen are asked for.
 */
static void test_only_listeners(void)
{
	scoped(buf) struct buf list = BUF_INIT(SOCKETS_MAX);
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct err err = ERR_INIT;
	unsigned port, wanted[2] = { 0 };
	int server = listens(&port), client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	address.sin_port = htons((uint16_t)port);
	CHECK_INT(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
	CHECK_INT(probe_sockets(&node, deadline_in(SOON_MS), &list, &err), 0);
	wanted[0] = port;
	CHECK_INT(probe_parse_listening(buf_str(&list), wanted), port);
	CHECK(!strstr(buf_str(&list), " 01 ")); /* ESTABLISHED */
	close(client);
	close(server);
}

/*
 * Where pgrep is missing nobody has looked: that is not "nothing runs".  kubelet is stopped there.
 */
static void test_no_pgrep(void)
{
	struct err err = ERR_INIT;
	bool runs;
	const char *path = getenv("PATH");
	scoped(mem) char *before = mem_strdup(path ? path : "");

	pclose(begin("mkdir %s/bin && ln -s /bin/sh \"$(command -v systemctl)\" %s/bin", directory,
		     directory));
	scoped(mem) char *no_pgrep = mem_printf("%s/bin", directory);
	setenv("PATH", no_pgrep, 1);
	CHECK_INT(probe_control_plane(&node, deadline_in(SOON_MS), &runs, &err), -1);
	CHECK_INT(err.code, ERR_REMOTE);
	setenv("PATH", before, 1);
}

static void clean_up(void)
{
	pclose(begin("rm -rf %s", directory));
	free((char *)(uintptr_t)member.data_dir);
}

TESTS(FIXTURE(prepare), TEST(test_etcd), TEST(test_only_the_member_is_stopped),
      TEST(test_apiserver), TEST(test_static_pod), TEST(test_only_listeners), TEST(test_no_pgrep),
      FIXTURE(clean_up))
