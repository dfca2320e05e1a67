/*
 * test_ssh_config: what `ssh -G` prints to where and how; and with the real `ssh`, that its own
 * files count.
 */
#include "base/file.h"
#include "base/test/check.h"
#include "node/ssh/ssh_config.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* The words of a list, with a bar behind each; "-": there is none. */
static const char *words(struct arena *arena, const char *const *list)
{
	const char *out = "";

	for (size_t i = 0; list && list[i]; i++)
		out = arena_printf(arena, "%s%s|", out, list[i]);
	return list ? out : "-";
}

#define JUMP                                                                                      \
	"/bin/"                                                                                   \
	"ssh|-oBatchMode=yes|-oConnectTimeout=10|-oServerAliveInterval=15|-oServerAliveCountMax=" \
	"4|"

static const struct {
	const char *printed;
	struct ssh_settings settings;
	const char *host;
	unsigned port;
	const char *user, *host_key_alias, *keys, *known_hosts, *agent, *proxy;
} cases[] = {
	{ "host cp-1\nuser me\nhostname 10.0.0.1\nport 2200\nidentityfile /k/a\nidentityfile /k/b "
	  "c\n"
	  "globalknownhostsfile /etc/known\nuserknownhostsfile /h/known /h/with space /h/2\n",
	  { 0 },
	  "10.0.0.1",
	  2200,
	  "me",
	  NULL,
	  "/k/a|/k/b c|",
	  "/h/known|/h/with space|/h/2|/etc/known|",
	  NULL,
	  "-" },
	/* what the user said comes first, and then only that */
	{ "user me\nport 2200\nidentityfile /k/a\nuserknownhostsfile /h/known\n",
	  { .user = "ops", .port = 22, .key = "/dev/null", .known_hosts = "/dev/zero" },
	  "cp-1",
	  22,
	  "ops",
	  NULL,
	  "/dev/null|",
	  "/dev/zero|",
	  NULL,
	  "-" },
	/* tokens; "none" is no file */
	{ "hostname h\nuser me\nport 3\nidentityfile /k/%r@%h:%p:%n%%%x%\nidentityfile "
	  "none\nuserknownhostsfile none\n"
	  "hostkeyalias twin\nidentityagent none\n",
	  { 0 },
	  "h",
	  3,
	  "me",
	  "twin",
	  "/k/me@h:3:cp-1%%x%|",
	  "",
	  "",
	  "-" },
	{ "user me\nidentityagent /run/%r.sock\nproxyjump b1\n",
	  { 0 },
	  "cp-1",
	  22,
	  "me",
	  NULL,
	  "",
	  "",
	  "/run/me.sock",
	  JUMP "-W|[cp-1]:22|--|ssh://b1|" },
	{ "user me\nhostname ::1\nproxyjump op@b1:2,b2:3,ssh://b3\nidentityagent SSH_AUTH_SOCK\n",
	  { .config = "/c" },
	  "::1",
	  22,
	  "me",
	  NULL,
	  "",
	  "",
	  NULL,
	  JUMP "-F|/c|-J|op@b1:2,b2:3|-W|[::1]:22|--|ssh://b3|" },
	{ "user me\nproxycommand nc -x 1:2 %h %p '%%' %r\n",
	  { 0 },
	  "cp-1",
	  22,
	  "me",
	  NULL,
	  "",
	  "",
	  NULL,
	  "/bin/sh|-c|exec nc -x 1:2 cp-1 22 '%' me|" },
};

static void test_parse(void)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct ssh_target to = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(ssh_config_parse(&cases[i].settings, "cp-1", cases[i].printed, "/bin/ssh",
					   arena, &to, &err),
			  0);
		CHECK_STR(to.host, cases[i].host);
		CHECK_INT(to.port, cases[i].port);
		CHECK_STR(to.user, cases[i].user);
		CHECK_STR(to.host_key_alias, cases[i].host_key_alias);
		CHECK_STR(words(arena, to.keys), cases[i].keys);
		CHECK_STR(words(arena, to.known_hosts), cases[i].known_hosts);
		CHECK_STR(to.agent, cases[i].agent);
		CHECK_STR(words(arena, to.proxy), cases[i].proxy);
		CHECK_INT(to.keys_first, cases[i].settings.key != NULL);
	}
}

static void test_refused(void)
{
	static const struct {
		const char *printed;
		struct ssh_settings settings;
		const char *text;
	} bad[] = {
		{ "port 0\n", { 0 }, "invalid port: 0" },
		{ "port 70000\n", { 0 }, "invalid port: 70000" },
		{ "port x\n", { 0 }, "invalid port: x" },
		{ "", { .key = "/no/key" }, "/no/key: No such file" },
		{ "", { .known_hosts = "/no/known" }, "/no/known: No such file" },
	};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct ssh_target to = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(ssh_config_parse(&bad[i].settings, "cp-1", bad[i].printed, "/bin/ssh",
					   arena, &to, &err),
			  -1);
		CHECK_ERR(err, ERR_CONFIG, bad[i].text);
	}
}

/* A configuration in memory, and its name. */
static char *config(const char *text, int *fd)
{
	*fd = memfd_create("config", 0);
	CHECK_INT(file_write(*fd, text, strlen(text)), 0);
	return mem_printf("/proc/%d/fd/%d", (int)getpid(), *fd);
}

static int read_for(const struct ssh_settings *settings, const char *host, struct arena *arena,
		    struct ssh_target *to, struct err *err)
{
	return ssh_config_read(settings, host, deadline_in(30000), -1, arena, to, err);
}

/* Before 8.4 ssh leaves the tilde to whoever opens the file. */
static void test_old_ssh(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct ssh_settings settings = { .user = "ops", .port = 23, .jump = "b1" };
	struct ssh_target to = { .cancel_fd = -1 };
	struct err err = ERR_INIT;

	CHECK_INT(ssh_config_parse(&settings, "cp-1",
				   "userknownhostsfile ~/.ssh/known_hosts ~/.ssh/known_hosts2\n",
				   "ssh", arena, &to, &err),
		  0);
	const char *files = words(arena, to.known_hosts);
	CHECK(files[0] == '/' && !strchr(files, '~'));
	CHECK_HAS(files, "/.ssh/known_hosts|/");
	CHECK_HAS(files, "/.ssh/known_hosts2|");
	CHECK_STR(to.ssh_command, "ssh -J b1 -l ops -p 23 cp-1");
}

/* What libssh2 cannot do is known before it tries. */
static void test_beyond(void)
{
	static const struct {
		const char *printed, *command, *unsupported, *master;
	} hosts[] = {
		{ "user me\n", NULL, NULL, "exec ssh -MNT" },
		{ "certificatefile /k/cert\n", NULL, "user certificates", "exec ssh -MNT" },
		{ "proxycommand a\nproxyusefdpass yes\n", NULL, "ProxyUseFdpass", "exec ssh -MNT" },
		{ "user me\n", "/opt/ssh -v", "", "exec /opt/ssh -v -MNT" },
	};

	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		const struct ssh_settings settings = { .config = "/c d",
						       .command = hosts[i].command };
		struct ssh_target to = { .cancel_fd = -1 };
		struct err err = ERR_INIT;
		CHECK_INT(ssh_config_parse(&settings, "cp-1", hosts[i].printed, "/bin/ssh", arena,
					   &to, &err),
			  0);
		CHECK_STR(to.unsupported, hosts[i].unsupported);
		CHECK_HAS(to.master, hosts[i].master);
		CHECK_HAS(to.master, " -F '/c d' cp-1");
	}
}

/* Where the program is missing libssh2 has to try it, certificate or not. */
static void test_nothing_beyond(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct ssh_settings settings = { .user = "ops" };
	struct ssh_target to = { .cancel_fd = -1 };
	struct err err = ERR_INIT;

	CHECK_INT(ssh_config_parse(&settings, "cp-1", "certificatefile /k/cert\n", NULL, arena, &to,
				   &err),
		  0);
	CHECK(to.master == NULL && to.unsupported == NULL);
}

static void test_real_ssh(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(fd) int fd = -1;
	scoped(mem) char *path = config("Host cp-*\n HostName %h.example\n User deploy\n"
					" IdentityFile ~/.ssh/%r\n IdentitiesOnly yes\n"
					"Match host *.example user deploy\n ProxyJump b1,b2:23\n",
					&fd);
	struct ssh_settings settings = { .config = path };
	struct ssh_target to;
	struct err err = ERR_INIT;

	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_STR(to.host, "cp-1.example");
	CHECK_STR(to.user, "deploy");
	CHECK(to.identities_only);
	CHECK_HAS(words(arena, to.keys), "/.ssh/deploy|");
	CHECK(to.keys[0][0] == '/');
	CHECK_HAS(words(arena, to.proxy), "|-J|b1|-W|[cp-1.example]:22|--|ssh://b2:23|");
	settings.jump = "elsewhere";
	settings.port = 24;
	CHECK_INT(read_for(&settings, "other", arena, &to, &err), 0);
	CHECK_STR(to.host, "other");
	CHECK_INT(to.port, 24);
	CHECK_HAS(words(arena, to.proxy), "|-W|[other]:24|--|ssh://elsewhere|");
	CHECK_INT(read_for(&settings, "-oProxyCommand=x", arena, &to, &err), -1);
	CHECK_INT(err.code, ERR_CONFIG);
}

/*
 * Nodes name other hosts, and a ProxyCommand gives the name to a shell.  Old versions of ssh let it
 * pass.
 */
static void test_host_is_plain(void)
{
	static const char *const hosts[] = { "a b", "a;", "a$", "a`", "a'", "-a", "a*" };
	const struct ssh_settings settings = { .config = "none" };
	scoped(arena) struct arena *arena = arena_new();
	struct ssh_target to;

	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		struct err err = ERR_INIT;
		CHECK_INT(read_for(&settings, hosts[i], arena, &to, &err), -1);
		CHECK_ERR(err, ERR_CONFIG, "cannot be a host");
	}
}

/* A node that is a jump host itself is reached through those before it. */
static void test_jump_host_itself(void)
{
	static const struct {
		const char *jump, *proxy;
	} jumps[] = { { "cp-1", "-" },
		      { "ops@CP-1:23", "-" },
		      { "ssh://cp-1", "-" },
		      { "b1,ops@cp-1,b2", "-W|[cp-1]:22|--|ssh://b1|" },
		      { "b1,b2,ssh://o@cp-1:22", "-J|b1|-W|[cp-1]:22|--|ssh://b2|" },
		      { "cp-11", "-W|[cp-1]:22|--|ssh://cp-11|" },
		      { "cp-1@b1", "-W|[cp-1]:22|--|ssh://cp-1@b1|" } };

	for (size_t i = 0; i < sizeof(jumps) / sizeof(jumps[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct ssh_settings settings = { .config = "none", .jump = jumps[i].jump };
		struct ssh_target to;
		struct err err = ERR_INIT;
		CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_HAS(words(arena, to.proxy), jumps[i].proxy);
		CHECK_INT(to.proxy == NULL, jumps[i].proxy[1] == '\0');
	}
	scoped(arena) struct arena *arena = arena_new();
	struct ssh_settings settings = { .config = "none", .jump = "ops@[fd00::1]:22" };
	struct ssh_target to;
	struct err err = ERR_INIT;
	CHECK_INT(read_for(&settings, "fd00::1", arena, &to, &err), 0);
	CHECK(to.proxy == NULL);
}

static void test_bad_file(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(fd) int fd = -1;
	scoped(mem) char *path = config("Host *\n NoSuchWord yes\n", &fd);
	struct ssh_settings settings = { .config = path };
	struct ssh_target to;
	struct err err = ERR_INIT;

	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), -1);
	CHECK_ERR(err, ERR_CONFIG, "invalid SSH configuration for cp-1: ");
	CHECK_HAS(err.hint, "ssh -G -F /");
	CHECK_HAS(err.hint, " cp-1; ");
}

/* Where there is no ssh the usual files are taken, and what only ssh can do is refused. */
static void test_no_ssh(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *path = mem_strdup(getenv("PATH"));
	struct ssh_settings settings = { .user = "ops" };
	struct ssh_target to;
	struct err err = ERR_INIT;

	setenv("PATH", "/nowhere", 1);
	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), 0);
	CHECK_STR(to.host, "cp-1");
	CHECK_INT(to.port, 22);
	CHECK_HAS(words(arena, to.keys), "/.ssh/id_ed25519|");
	CHECK_HAS(words(arena, to.known_hosts), "/.ssh/known_hosts|/etc/ssh/ssh_known_hosts|");
	CHECK(to.proxy == NULL);
	settings.config = "none";
	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), 0);
	settings.jump = "b1";
	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), -1);
	CHECK_HAS(err.text, "need the ssh program");
	setenv("PATH", path, 1);
}

/* As in a container that runs as any uid: ssh refuses to work for it. */
static void test_no_name(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct ssh_settings settings = { .user = "ops" };
	struct ssh_target to;
	struct err err = ERR_INIT;

	if (setresuid(12345, 0, 0))
		SKIP("only root can try");
	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_STR(to.user, "ops");
	settings.jump = "b1";
	CHECK_INT(read_for(&settings, "cp-1", arena, &to, &err), -1);
	CHECK_HAS(err.text, "as a uid");
	CHECK_INT(setresuid(0, 0, 0), 0);
}

/* Nothing but "accept-new" lets an unknown host in. */
static void test_accept_new(void)
{
	static const struct {
		const char *printed;
		bool accept_new, hash_known_hosts;
	} options[] = { { "", false, false },
			{ "stricthostkeychecking accept-new\nhashknownhosts no\n", true, false },
			{ "stricthostkeychecking false\nhashknownhosts yes\n", false, true },
			{ "stricthostkeychecking ask\n", false, false } };
	const struct ssh_settings settings = { .user = NULL };

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct ssh_target to = { .cancel_fd = -1 };
		struct err err = ERR_INIT;
		CHECK_INT(ssh_config_parse(&settings, "h", options[i].printed, "ssh", arena, &to,
					   &err),
			  0);
		CHECK_INT(to.accept_new, options[i].accept_new);
		CHECK_INT(to.hash_known_hosts, options[i].hash_known_hosts);
	}
}

TESTS(TEST(test_parse), TEST(test_accept_new), TEST(test_refused), TEST(test_old_ssh),
      TEST(test_beyond), TEST(test_nothing_beyond), TEST(test_real_ssh), TEST(test_host_is_plain),
      TEST(test_jump_host_itself), TEST(test_bad_file), TEST(test_no_ssh), TEST(test_no_name))
