/*
 * test_preflight: every check is made on every node, whatever fails on another; and what cannot be
 * checked has a reason.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "base/yaml.h"
#include "plugin/cli/options.h"
#include "plugin/cli/test/captured.h"
#include "plugin/restore/plan_document.h"
#include "plugin/run/run_playbook.h"
#include "run/preflight.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static struct plan plan;
static struct discovery discovery;
static struct preflight checks;
static struct playbook book;
static const char *printed; /* by preflight_end */

static int check_restore(const struct plan_settings *settings, struct plan *p, struct discovery *d,
			 const struct playbook *steps, struct preflight *out, struct err *err)
{
	return preflight_restore(settings, p, d, steps, out, err) ? -1 : preflight_end(out, err);
}

/* A port where nobody listens. */
static long closed_port(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(at);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	CHECK_INT(bind(fd, (struct sockaddr *)&at, len), 0);
	CHECK_INT(getsockname(fd, (struct sockaddr *)&at, &len), 0);
	close(fd);
	return ntohs(at.sin_port);
}

static const struct preflight_row *find_row(const char *node, const char *check)
{
	static const struct preflight_row none = { .result = PREFLIGHT_OK,
						   .message = "no such row" };

	for (size_t i = 0; i < checks.count; i++) {
		const struct preflight_row *r = &checks.rows[i];
		if (strcmp(r->check, check) == 0 &&
		    (node ? r->node && strcmp(r->node, node) == 0 : !r->node))
			return r;
	}
	CHECK_STR(check, node ? node : "of the whole");
	return &none;
}

static void check_row(const char *node, const char *check, enum preflight_result result,
		      const char *message)
{
	const struct preflight_row *r = find_row(node, check);

	CHECK_INT(r->result, result);
	if (message)
		CHECK_HAS(r->message, message);
	else
		CHECK_STR(r->message, NULL);
	CHECK((r->result == PREFLIGHT_FAILED) == (r->hint && *r->hint));
}

/* Nobody lets us in: the table is there all the same, with each node's own error. */
static void test_no_node(void)
{
	struct options opts = { .command = "restore",
				.dry_run = "server",
				.discover.nodes = "cp-1=127.0.0.1,cp-2=127.0.0.2",
				.ssh.user = "root",
				.ssh.known_hosts = "/dev/null",
				.ssh.port = (unsigned)closed_port() };
	struct err err = ERR_INIT;

	plan_begin(&plan);
	discovery = (struct discovery){ .needs = NEED_NOTHING };
	CHECK_INT(run_playbook_read(&plan, "restore", &book, &err), 0);
	CHECK_INT(
		check_restore(&options_link(&opts)->plan, &plan, &discovery, &book, &checks, &err),
		-1);
	CHECK_ERR(err, ERR_SSH, "cp-1: connect to 127.0.0.1 port");
	CHECK_HAS(err.hint, "--without MEMBER");
	check_row("cp-1", "ssh", PREFLIGHT_FAILED, "connect to 127.0.0.1");
	check_row("cp-2", "ssh", PREFLIGHT_FAILED, "connect to 127.0.0.2");
	check_row("cp-2", "ca", PREFLIGHT_NOT_MADE, "login failed");
	check_row("cp-2", "space", PREFLIGHT_NOT_MADE, "login failed");
	check_row(NULL, "members", PREFLIGHT_NOT_MADE, "not every node");
	check_row(NULL, "origin", PREFLIGHT_NOT_MADE, "which cluster");
	check_row(NULL, "storage", PREFLIGHT_NOT_MADE, "version");
	plan_release(&plan);
	discovery_release(&discovery);
}

static int opens_node(struct node *node, uint64_t deadline, struct err *err)
{
	(void)node;
	(void)deadline;
	(void)err;
	return 0;
}

static int times_out(struct node *node, uint64_t deadline, struct err *err)
{
	(void)node;
	(void)deadline;
	err_set(err, ERR_TIMEOUT, "no answer in time");
	return err_because(err, CAUSE_NO_ANSWER);
}

/* Whatever is asked: nothing, and all is well. */
static int runs_nothing(struct node *node, const char *const args[], const struct node_input *input,
			uint64_t deadline, struct buf *out, struct buf *errs, int *status,
			struct err *err)
{
	(void)node;
	(void)args;
	(void)input;
	(void)deadline;
	(void)out;
	(void)errs;
	(void)err;
	*status = 0;
	return 0;
}

static void closes_node(struct node *node)
{
	(void)node;
}

static const struct node_ops answers = { .open = opens_node,
					 .run = runs_nothing,
					 .close = closes_node },
			     silent = { .open = times_out,
					.run = runs_nothing,
					.close = closes_node };

/* Four nodes of one cluster, all read, whose members gave their list. */
static void open_cluster(const char *playbook)
{
	static const char *const names[] = { "cp-1", "cp-2", "cp-3", "cp-4" };
	struct discovery *d = &discovery;
	struct err err = ERR_INIT;

	plan_begin(&plan);
	discovery = (struct discovery){ .arena = arena_new() };
	CHECK_INT(run_playbook_read(&plan, playbook, &book, &err), 0);
	d->needs = NEED_NOTHING;
	for (size_t i = 0; i < 4; i++) {
		d->hosts[i].node = (struct node){
			.name = names[i], .address = names[i], .ops = &answers, .cancel_fd = -1
		};
		d->cluster.members[i] =
			(struct member){ .name = names[i],
					 .node = names[i],
					 .data_dir = "/var/lib/etcd",
					 .client_url = "https://10.0.0.1:2379",
					 .peer_url = arena_printf(plan.arena,
								  "https://10.0.0.%zu:2380", i) };
		d->hosts[i] = (struct host){ .node = d->hosts[i].node,
					     .reached = true,
					     .read = true,
					     .has_api = true,
					     .sent_member_list = true,
					     .ca_fingerprint = "aa" };
	}
	d->cluster.count = 4;
	discover_open_fleet(d, 4);
}

static void fail_node(size_t n, bool reached, enum err_code code, const char *message)
{
	struct host *found = &discovery.hosts[n];

	*found = (struct host){ .node = found->node, .reached = reached };
	discovery.cluster.members[n] = (struct member){ .node = discovery.hosts[n].node.name };
	err_set(&found->read_error, code, "%s", message);
}

static void close_cluster(void)
{
	plan_release(&plan);
	discovery_release(&discovery);
}

static void check_all(struct options *opts, struct err *err)
{
	preflight_found(&options_link(opts)->plan, &plan, &discovery, &checks);
	preflight_nodes(&plan.ctx, &discovery, &book, &checks);
	take_begin(stderr);
	preflight_end(&checks, err);
	printed = take_end(stderr);
}

/*
 * One of each: read, of another cluster, with a manifest that cannot be read, silent since it was
 * read.
 */
static void test_each(void)
{
	struct options opts = { .command = "restore" };
	struct err err = ERR_INIT;

	open_cluster("restore");
	discovery.hosts[1].ca_fingerprint = "bb";
	discovery.hosts[1].ca_differs_from = "cp-1";
	fail_node(2, true, ERR_CONFIG, "etcd.yaml: line 3: no YAML");
	discovery.hosts[3].node.ops = &silent;
	discovery.cluster.members[3].version = "3.6.1";
	snprintf(plan.snapshot.file.info.storage_version,
		 sizeof(plan.snapshot.file.info.storage_version), "3.7.0");
	check_all(&opts, &err);
	CHECK_INT(err.code, ERR_CONFIG);
	CHECK_STR(err.text, "cp-3: etcd.yaml: line 3: no YAML");
	CHECK_HAS(err.hint, "fix the manifest");
	CHECK_HAS(printed, "cp-2: ca: ...\nhint: ");
	CHECK(!strstr(printed, "no YAML")); /* it is the error, which the caller prints */
	for (size_t i = 0; i < 4; i++)
		check_row(discovery.hosts[i].node.name, "ssh", PREFLIGHT_OK, NULL);
	check_row("cp-1", "ca", PREFLIGHT_OK, NULL);
	check_row("cp-1", "kubelet", PREFLIGHT_OK, NULL);
	check_row("cp-2", "ca", PREFLIGHT_FAILED, "differs from that of cp-1");
	check_row("cp-2", "kubelet", PREFLIGHT_OK, NULL);
	check_row("cp-3", "manifests", PREFLIGHT_FAILED, "line 3: no YAML");
	check_row("cp-3", "ca", PREFLIGHT_NOT_MADE, "manifests...not read");
	check_row("cp-3", "lock", PREFLIGHT_NOT_MADE, "manifests...not read");
	check_row("cp-4", "ca", PREFLIGHT_OK, NULL);
	check_row("cp-4", "lock", PREFLIGHT_NOT_MADE, "did not answer");
	check_row(NULL, "members", PREFLIGHT_NOT_MADE, "not every node");
	check_row(NULL, "storage", PREFLIGHT_FAILED, "cp-4 runs etcd 3.6.1");

	take_begin(stdout);
	plan_print_checks(&checks, &opts.print);
	const char *table = take_end(stdout);
	CHECK_HAS(table, "cp-2     ca          failed\n");
	CHECK_HAS(table, "cp-3     manifests   failed\n<none>   storage     failed\n");
	CHECK(!strstr(table, "kubelet"));
	CHECK_HAS(table, "passed...-o wide");
	opts.print.output = OUTPUT_WIDE;
	take_begin(stdout);
	plan_print_checks(&checks, &opts.print);
	CHECK_HAS(take_end(stdout), "cp-1     kubelet     ok         <none>\n");
	close_cluster();
}

/*
 * A member on none of the nodes stands beside the nodes' checks; with the API dead and an unread
 * node nobody can tell.
 */
static void test_members(void)
{
	struct options opts = { .command = "restore" };
	struct err err = ERR_INIT;

	open_cluster("restore");
	discovery.missing_count = 1;
	discovery.missing[0] =
		(struct member){ .name = "cp-9", .peer_url = "https://10.0.0.9:2380" };
	check_all(&opts, &err);
	CHECK_ERR(err, ERR_UNSAFE, "member cp-9 ...on none");
	check_row(NULL, "members", PREFLIGHT_FAILED, "member cp-9 is on none");
	check_row("cp-4", "kubelet", PREFLIGHT_OK, NULL);
	close_cluster();

	open_cluster("restore");
	discovery.cluster.members[3].name = "cp-1";
	err = ERR_INIT;
	check_all(&opts, &err);
	check_row(NULL, "members", PREFLIGHT_FAILED, "two members are called cp-1");
	close_cluster();

	open_cluster("restore");
	for (size_t i = 0; i < 4; i++)
		discovery.hosts[i].sent_member_list = false;
	check_all(&opts, &err);
	check_row(NULL, "members", PREFLIGHT_NOT_MADE, "no member sent");
	close_cluster();
}

/*
 * The data of every member was deleted.  The control plane that kubeadm made first begins a new
 * cluster, which lists only itself: all members of the metadata are to be restored, and none may be
 * forgotten.
 */
static void test_lost_data(void)
{
	struct options opts = { .command = "restore" };
	struct err err = ERR_INIT;

	for (int nodes = 4; nodes > 0; nodes -= 3) { /* all of them, and only the first */
		open_cluster("restore");
		struct cluster *here = &discovery.cluster;
		here->ca_fingerprint = "aa";
		plan.snapshot.has_metadata = true;
		plan.snapshot.metadata.cluster = *here;
		plan.snapshot.file.info.revision = 1065;
		discovery.hosts[0].answers = true;
		discovery.hosts[0].status.revision = 38;
		for (size_t i = 1; i < 4; i++)
			discovery.hosts[i].sent_member_list = false;
		discovery.listed[discovery.listed_count++] = here->members[0];
		discovery.unlisted_member = "cp-2 is not in the list of members of cp-1";
		if (nodes == 1)
			discover_keep_nodes(&discovery, (bool[4]){ true });
		err = ERR_INIT;
		check_all(&opts, &err);
		if (nodes == 4)
			check_row(NULL, "members", PREFLIGHT_OK, NULL);
		else
			check_row(NULL, "members", PREFLIGHT_FAILED,
				  "members cp-2, cp-3, cp-4 ...on none");
		CHECK(!discovery.unlisted_member);
		CHECK_INT(plan.ctx.bump_revision, 1000000000);
		close_cluster();
	}
}

static void write_text(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");

	CHECK(file && fputs(text, file) >= 0 && !fclose(file));
}

/* A document has them, and one from a dry run that failed is no plan to go by. */
static void test_document(void)
{
	struct options opts = { .command = "restore" };
	char path[] = "/tmp/test_preflight.XXXXXX";
	scoped(buf) struct buf text = BUF_INIT(1 << 20);
	struct err err = ERR_INIT;
	int fd = mkstemp(path);

	open_cluster("restore");
	plan.snapshot.shown = "s.db";
	discovery.cluster.name = "prod";
	fail_node(1, false, ERR_SSH, "connect: No route to host");
	check_all(&opts, &err);
	const struct tree *doc = plan_document(&plan, &book, &checks),
			  *list = tree_get(doc, "checks");
	CHECK_INT(tree_count(list), checks.count);
	CHECK_INT(tree_count(tree_get(doc, "members")), 4);
	err = ERR_INIT;
	CHECK_INT(yaml_write(doc, &text, &err), 0);
	CHECK_HAS(buf_str(&text), "result: failed");
	CHECK_HAS(buf_str(&text), "result: not-made");
	CHECK_HAS(buf_str(&text), "No route to host");
	write_text(path, buf_str(&text));
	CHECK_INT(plan_compare(&plan, path, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "failed: cp-1: lock");
	CHECK_HAS(err.hint, "make a new plan");
	write_text(
		path,
		"{kind: RestorePlan, apiVersion: etcd-backup/v1, cluster: prod, checks: [{check: "
		"ssh, result: ok}, {check: ca, result: not-made}]}\n");
	CHECK_INT(plan_compare(&plan, path, &err), -1);
	CHECK_HAS(err.text, "snapshot's SHA-256 differs");
	close(fd);
	unlink(path);
	close_cluster();
}

TESTS(TEST(test_no_node), TEST(test_each), TEST(test_members), TEST(test_lost_data),
      TEST(test_document))
