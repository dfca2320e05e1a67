/*
 * test_unit: etcd's settings, from what `systemctl show` prints and from the files that it names.
 */
#include "base/clock.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "base/text.h"
#include "node/scripts.h"
#include "node/test/node_dir.h"
#include "service/unit.h"

#define SECRET "hunter2"
#define STARTS(program, words)                                                                    \
	"ExecStart={ path=" program " ; argv[]=" program " " words " ; ignore_errors=no ; pid=0 " \
	"}\n"
#define ETCD(words) STARTS("/bin/etcd", words)
#define FILE_OF(path, optional) "EnvironmentFiles=" path " (ignore_errors=" optional ")\n"
#define PEERS "--initial-advertise-peer-urls=https://a:2380"
#define NAMED "--name=a " PEERS
#define SERVES(data, port) ETCD(NAMED " --data-dir=" data " --listen-client-urls=https://a:" port)

/* Pairs: a unit and its properties, or a path and its text, in which "|" is a NUL. */
static const char *const *host;
static struct arena *arena;
static struct member member;
static struct err err;

static const char *look_up(const char *name)
{
	for (size_t i = 0; host[i]; i += 2)
		if (text_same(host[i], name))
			return host[i + 1];
	return text_same(name, "/bin/etcd") ? "\177ELF" : NULL;
}

static int answer(struct node *node, const char *const args[], const struct node_input *input,
		  uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		  struct err *unused)
{
	const char *last = NULL;

	(void)node, (void)input, (void)deadline, (void)errs, (void)unused;
	for (size_t i = 0; args[i]; i++)
		last = args[i];
	const char *text = look_up(last);
	*status = 0;
	if (text_same(args[0], "systemctl")) {
		buf_addf(out, "Id=%s\nLoadState=%s\n%s", last, text ? "loaded" : "not-found",
			 text ? text : "");
	} else if (text_same(args[0], "sh") && text_same(args[2], script_etcd_units)) {
		for (size_t i = 0; host[i]; i += 2)
			if (*host[i] != '/')
				buf_addf(out, "%s\n", host[i]);
	} else {
		for (*status = !text; text && *text; text++)
			buf_add(out, *text == '|' ? "" : text, 1);
	}
	return 1;
}

static struct node_dir dir = { .root = "/nowhere", .hook = answer };
static struct node node;

/* Looks for the member on such a host. */
static int find(unsigned port, const char *const pairs[])
{
	arena_free(arena);
	arena = arena_new();
	node_dir_init(&node, "cp-1", &dir);
	host = pairs;
	member = (struct member){ .name = NULL };
	err = ERR_INIT;
	const int failed =
		unit_find_member(&node, port, NULL, arena, deadline_in(60000), &member, &err);
	CHECK(!failed || err.code == ERR_CONFIG);
	CHECK(!strstr(err.text, SECRET) && !strstr(err.hint, SECRET));
	return failed;
}

/* Whether a run could stop and start what find() has found. */
static bool is_fit(void)
{
	struct unit unit = { .name = NULL };

	CHECK_INT(unit_read(&node, "etcd.service", arena, deadline_in(60000), &unit, &err), 0);
	CHECK(!unit.unfit.code || (unit.unfit.code == ERR_UNSAFE && unit.unfit.hint[0]));
	CHECK(!strstr(unit.unfit.text, SECRET));
	return !unit.unfit.code;
}

static void test_syntax_of_an_environment_file(void)
{
	static const struct {
		const char *text, *value; /* of A */
	} cases[] = {
		{ "A=x", "x" },
		{ "  A = x y \r\n", "x y" },
		{ "A=\"x 'y' \\\"z\\\" \"\n", "x 'y' \"z\" " },
		{ "A='x\\y'\n", "x\\y" },
		{ "A=x\"y\" # z\n", "x\"y\" # z" },
		{ "A=x,\\\ny\n", "x,y" },
		{ "A=\"x\ny\"\n", "x\ny" },
		{ "A=x\n# A=y\n; A=it's\nB=z\n", "x" },
		{ "it's no variable\nA=x\n", "x" },
		{ "A=x\nA=\n", "" },
		{ "AB=x\nexport A=y\n", NULL },
	};
	scoped(arena) struct arena *own = arena_new();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct settings settings = settings_new(own, "test", "/");
		unit_add_variables(&settings, cases[i].text);
		CHECK_STR(settings_variable(&settings, "A"), cases[i].value);
	}
}

static void test_later_variables_override_earlier_ones(void)
{
	CHECK(!find(0, argv("etcd.service",
			    ETCD(PEERS) "User=etcd\nEnvironment=ETCD_NAME=unit \"ETCD_WAL_DIR=/w "
					"w\"\n" FILE_OF("/one", "no") FILE_OF("/two", "no"),
			    "/one", "ETCD_NAME=one\nETCD_DATA_DIR=/one\n", "/two",
			    "ETCD_DATA_DIR=/two\n")));
	CHECK_STR(member.name, "one");
	CHECK_STR(member.data_dir, "/two");
	CHECK_STR(member.wal_dir, "/w w");
	CHECK_STR(member.unit, "etcd.service");
	CHECK_STR(member.program, "/bin/etcd");
	CHECK_STR(member.user, "etcd");
}

static void test_variables_in_flags(void)
{
	CHECK(!find(0, argv("etcd.service",
			    ETCD("$MORE $UNSET --data-dir ${TOP}/${UNSET}etcd-${N}")
				    FILE_OF("/env", "no"),
			    "/env", "TOP=/srv\nN=1\nMORE='--name b " PEERS "'\n")));
	CHECK_STR(member.name, "b");
	CHECK_STR(member.peer_url, "https://a:2380");
	CHECK_STR(member.data_dir, "/srv/etcd-1");
}

static void test_config_file_replaces_flags(void)
{
	static const char unit[] = ETCD("--wal-dir=/wal --config-file /etcd.yml");

	CHECK(!find(0,
		    argv("etcd.service", unit, "/etcd.yml",
			 "name: c\nData-Dir: /data\ninitial-advertise-peer-urls: https://a:2380\n"
			 "client-transport-security: {cert-file: /client.crt}\n"
			 "peer-transport-security: {cert-file: /peer.crt}\n")));
	CHECK_STR(member.data_dir, "/data");
	CHECK_STR(member.wal_dir, NULL);
	CHECK_STR(member.cert_file, "/client.crt");
	CHECK_STR(member.peer_cert_file, "/peer.crt");
	CHECK(find(0, argv("etcd.service", unit)));
	CHECK(find(0, argv("etcd.service", unit, "/etcd.yml", SECRET ": 1\n" SECRET ": 2\n")));
	CHECK_HAS(err.text, "/etcd.yml");
}

static void test_optional_file_is_gone(void)
{
	CHECK(!find(0, argv("etcd.service", ETCD("") FILE_OF("/gone", "yes") "MainPID=7\n",
			    "/proc/7/cmdline", "/bin/etcd|--name=a|" PEERS "|", "/proc/7/environ",
			    "ETCD_DATA_DIR=/d|")));
	CHECK_STR(member.data_dir, "/d");
}

static void test_relative_and_empty_paths(void)
{
	CHECK(!find(0, argv("etcd.service",
			    ETCD(NAMED
				 " --data-dir=./a.etcd/ --wal-dir=") "WorkingDirectory=!/srv\n")));
	CHECK_STR(member.data_dir, "/srv/a.etcd");
	CHECK_STR(member.wal_dir, NULL);
	CHECK(!find(0, argv("etcd.service", ETCD(NAMED " --data-dir=a.etcd"))));
	CHECK_STR(member.data_dir, "/a.etcd");
	CHECK(find(0, argv("etcd.service", ETCD(NAMED " --data-dir=a") "WorkingDirectory=~\n")));
	CHECK(find(0, argv("etcd.service", ETCD(NAMED " --data-dir=../a"))));
	CHECK(find(0, argv("etcd.service", ETCD(NAMED " --data-dir="))));
	CHECK(find(0, argv("etcd.service", ETCD(NAMED) "Environment=ETCD_DATA_DIR=\n")));
}

/* While it runs it can be saved.  Nobody knows what its next start does. */
static void test_script(void)
{
	const char *const *runs =
		argv("etcd.service", STARTS("/opt/etcd", "") "MainPID=7\n", "/opt/etcd", "#!/b",
		     "/proc/7/cmdline", "/bin/etcd|--name|a|" PEERS "|", "/proc/7/environ",
		     "TOKEN=" SECRET "|ETCD_DATA_DIR=/data|");

	CHECK(!find(0, runs));
	CHECK_STR(member.data_dir, "/data");
	CHECK(!is_fit());
	CHECK(find(0, argv("etcd.service", STARTS("/opt/etcd", "") "MainPID=0\n", "/opt/etcd",
			   "#!/b")));
	CHECK_HAS(err.text, "/opt/etcd");
	CHECK(err.hint[0]);
}

static bool is_unchanged(const char *const pairs[])
{
	struct unit unit = { .name = NULL };

	CHECK(!find(0, pairs));
	CHECK_INT(unit_read(&node, "etcd.service", arena, deadline_in(60000), &unit, &err), 0);
	return !unit_check_unchanged(&node, &unit, deadline_in(60000), &err);
}

#define RUNS_WITH(file, environment)                                                        \
	argv("etcd.service", ETCD(NAMED) FILE_OF("/env", "no") "MainPID=7\n", "/env", file, \
	     "/proc/7/cmdline", "/bin/etcd|--name=a|" PEERS "|", "/proc/7/environ", environment)

static void test_settings_edited_since_the_start(void)
{
	CHECK(is_unchanged(
		RUNS_WITH("ETCD_DATA_DIR=/a/\nETCD_LOG_LEVEL=warn", "ETCD_DATA_DIR=/a|")));
	CHECK(!is_unchanged(RUNS_WITH("ETCD_DATA_DIR=/new", "ETCD_DATA_DIR=/old|")));
	CHECK_ERR(err, ERR_UNSAFE, "/old.../new");
	CHECK(!is_unchanged(RUNS_WITH("ETCD_DATA_DIR=/a", "ETCD_DATA_DIR=/a|ETCD_WAL_DIR=/w|")));
}

/* `find` ends with "-quit"; `test A -ef B` is true if B exists. */
#define RUNS_WITH_CONFIG(data)                                                                 \
	argv("etcd.service", ETCD("--config-file=/c") "MainPID=7\n", "/c",                     \
	     "{name: a, initial-advertise-peer-urls: 'https://a:2380', data-dir: " data "}",   \
	     "/proc/7/cmdline", "/bin/etcd|--config-file=/c|", "/proc/7/environ", "", "-quit", \
	     "/old/member/snap/db", "/old", "")

static void test_config_file_edited_since_the_start(void)
{
	CHECK(is_unchanged(RUNS_WITH_CONFIG("/old")));
	CHECK(!is_unchanged(RUNS_WITH_CONFIG("/new")));
	CHECK_ERR(err, ERR_UNSAFE, "/old.../new");
}

static void test_unreadable_environment_file(void)
{
	const char *const *optional =
		argv("etcd.service", SERVES("/data", "2379") FILE_OF("/env", "yes"));
	const char *const *needed =
		argv("etcd.service", SERVES("/data", "2379") FILE_OF("/env", "no"));

	CHECK(!find(0, optional) && is_fit());
	CHECK(!find(0, needed) && !is_fit());
	CHECK(find(0, argv("etcd.service", ETCD("") FILE_OF("/env", "no"))));
	CHECK_HAS(err.text, "/env");
	CHECK(find(0, argv("etcd.service", ETCD("") FILE_OF("/env", "yes"))));
}

static void test_two_units(void)
{
	static const char one[] = SERVES("/one", "2379"), two[] = SERVES("/two", "2383");
	const char *const *both = argv("etcd-events.service", two, "etcd.service", one);

	CHECK(!find(2383, both) && text_same(member.data_dir, "/two"));
	CHECK(!find(2379, both) && text_same(member.data_dir, "/one"));
	CHECK(!find(0, both) && text_same(member.unit, "etcd.service"));
	CHECK(!find(2479, both) && !member.unit);
	CHECK(find(0, argv("etcd-a.service", one, "etcd-b.service", two)));
	CHECK_HAS(err.text, "etcd-a.service...etcd-b.service");
	CHECK(find(2379, argv("etcd-old.service", SERVES("/old", "2379"), "etcd.service", one)));
	/* the other one must not stand in for one that is down, or cannot be read */
	CHECK(find(0, argv("etcd-events.service", SERVES("/two", "2383") "MainPID=7\n",
			   "etcd.service", one)));
	CHECK(find(0, argv("etcd-events.service", two, "etcd.service", ETCD(""))));
}

/* A quote that is not closed makes the next lines part of a value.  find() looks for the secret. */
static void test_no_error_quotes_the_environment(void)
{
	static const char *const names[] = { "NAME", "DATA_DIR", "CONFIG_FILE",
					     "QUOTA_BACKEND_BYTES", "INITIAL_ADVERTISE_PEER_URLS" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		scoped(mem) char *text =
			mem_printf("ETCD_NAME=a\nETCD_DATA_DIR=/"
				   "data\nETCD_INITIAL_ADVERTISE_PEER_URLS=https://a:2380\n"
				   "ETCD_%s=\"1\nTOKEN=" SECRET "\n",
				   names[i]);
		if (!find(0, argv("etcd.service", ETCD("") FILE_OF("/env", "no"), "/env", text)))
			CHECK(!strstr(member.name, SECRET) && !strstr(member.peer_url, SECRET));
	}
}

TESTS(TEST(test_syntax_of_an_environment_file), TEST(test_later_variables_override_earlier_ones),
      TEST(test_variables_in_flags), TEST(test_config_file_replaces_flags),
      TEST(test_optional_file_is_gone), TEST(test_relative_and_empty_paths), TEST(test_script),
      TEST(test_unreadable_environment_file), TEST(test_settings_edited_since_the_start),
      TEST(test_config_file_edited_since_the_start), TEST(test_two_units),
      TEST(test_no_error_quotes_the_environment))
