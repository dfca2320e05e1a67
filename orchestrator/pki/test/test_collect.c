/*
 * test_collect: which files of a host are read, by commands and without them.
 */
#include "node/test/node_dir.h"
#include "pki/collect.h"
#include "pki/test/made_host.h"

#include <stdlib.h>

static char root[] = "/tmp/test_pki_files-XXXXXX";

static void set_up(void)
{
	CHECK(mkdtemp(root) != NULL);
}

static int show_unit(struct node *node, const char *const args[], const struct node_input *input,
		     uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		     struct err *err)
{
	(void)node, (void)input, (void)deadline, (void)errs, (void)err;
	if (strcmp(args[0], "systemctl") != 0)
		return 0;
	buf_adds(out, "Id=etcd.service\nLoadState=loaded\nFragmentPath=/u/etcd.service\n"
		      "DropInPaths=/u/a.conf /u/b.conf\n"
		      "ExecStart={ path=/bin/etcd ; argv[]=etcd --config-file /u/etcd.yaml ; "
		      "ignore_errors=no }\n"
		      "EnvironmentFiles=/u/etcd.env (ignore_errors=no)\n"
		      "EnvironmentFiles=/u/absent (ignore_errors=yes)\n");
	*status = 0;
	return 1;
}

/* Returns what was left out. */
static const char *read_as_node(const struct member *member, struct pki_host *host)
{
	scoped(mem) char *directory = mem_printf("%s/host", root);
	struct node_dir dir = { .root = directory, .hook = show_unit };
	const char *left_out = NULL;
	struct err err = ERR_INIT;
	struct node node;

	node_dir_init(&node, "host", &dir);
	pki_host_init(host, "host");
	CHECK_INT(pki_files_read(&node, member, deadline_in(60000), host, &left_out, &err), 0);
	CHECK_STR(err.text, "");
	return left_out ? left_out : "";
}

/* The files besides the keys and manifests, with a space after each. */
static const char *other_files(const struct pki_host *host)
{
	const char *list = "";

	for (const struct tar_entry *at = host->files; at < host->files + host->count; at++)
		if (at->kind == TAR_FILE && !pki_path_within(at->path, MANIFESTS) &&
		    !pki_path_within(at->path, pki_host_resolve(host, PKI_DIR)))
			list = arena_printf(host->arena, "%s%s ", list, at->path);
	return list;
}

/* Both ways of reading give the same. */
static void check_read(struct pki_host *host, const char *files, const char *left_out)
{
	scoped(mem) char *directory = mem_printf("%s/host", root);
	scoped(pki_host) struct pki_host local;
	const char *said = NULL;
	struct err err = ERR_INIT;

	CHECK_STR(read_as_node(NULL, host), left_out);
	CHECK_STR(other_files(host), files);
	pki_host_init(&local, "host");
	CHECK_INT(pki_files_read_dir(directory, &local, &said, &err), 0);
	CHECK_STR(said ? said : "", left_out);
	CHECK_INT(local.count, host->count);
	for (size_t i = 0; i < local.count && i < host->count; i++) {
		CHECK_STR(local.files[i].path, host->files[i].path);
		CHECK_STR(local.files[i].data, host->files[i].data);
		CHECK_INT(local.files[i].mode, host->files[i].mode);
	}
}

#define PUT "put() { for f; do mkdir -p \"${f%/*}\"; echo \"$f\" >\"$f\"; done; }; "

static void test_settings_but_no_old_data(void)
{
	scoped(pki_host) struct pki_host host;

	made_host(root, "host",
		  PUT "put etc/kubernetes/admin.conf etc/kubernetes/notes etc/kubernetes/tmp/old "
		      "etc/kubernetes/etcd-backup/lock etc/default/kubelet var/lib/etcd/db "
		      "var/lib/kubelet/config.yaml var/lib/kubelet/kubeadm-flags.env "
		      "var/lib/kubelet/pods/a etc/systemd/system/kubelet.service.d/20.conf; "
		      "ln -s /nowhere etc/kubernetes/away.conf; mkfifo .$p/pipe");
	check_read(&host,
		   "/etc/default/kubelet /etc/kubernetes/admin.conf "
		   "/etc/systemd/system/kubelet.service.d/20.conf /var/lib/kubelet/config.yaml "
		   "/var/lib/kubelet/kubeadm-flags.env ",
		   "");
	CHECK(host.has_api && host.has_etcd);
	CHECK_STR(pki_host_find(&host, PKI_DIR "/sa.key")->data, "private\n");
	CHECK_INT(pki_host_find(&host, PKI_DIR "/sa.key")->mode, 0600);
}

static void test_mounts_but_no_logs_or_bundles(void)
{
	scoped(pki_host) struct pki_host host;

	made_host(root, "host",
		  PUT
		  "put etc/enc/enc.yaml 'etc/enc/a b' srv/audit/policy srv/audit/log "
		  "etc/ssl/certs/other etc/ssl/certs/oidc var/log/a/b etc/haproxy/cfg etc/hosts; "
		  "pod kube-apiserver \"$p /etc/enc /srv/audit /etc/ssl/certs /var/log/a\" $api "
		  "--audit-log-path=/srv/audit/log --audit-policy-file /srv/audit/policy "
		  "--oidc-ca-file=/etc/ssl/certs/oidc; "
		  "pod haproxy '/etc/haproxy/cfg /etc/hosts / /etc/kubernetes'");
	check_read(&host,
		   "/etc/enc/a b /etc/enc/enc.yaml /etc/haproxy/cfg /etc/ssl/certs/oidc "
		   "/srv/audit/policy ",
		   "");
}

static void test_large_and_missing_mounts_are_named(void)
{
	scoped(pki_host) struct pki_host host;

	made_host(root, "host",
		  PUT "put srv/big/conf; head -c 4400000 /dev/urandom >srv/big/data; "
		      "pod other '/srv/big /srv/gone' --config=/srv/big/conf");
	check_read(&host, "/srv/big/conf ", "/srv/big, /srv/gone");
}

static void test_pki_is_a_link(void)
{
	scoped(pki_host) struct pki_host host;

	made_host(root, "host", "mv .$p etc/kubernetes/ssl; ln -s ssl .$p");
	check_read(&host, "", "");
	CHECK_STR(pki_host_resolve(&host, PKI_DIR "/etcd"), "/etc/kubernetes/ssl/etcd");
	CHECK_STR(pki_host_find(&host, PKI_DIR "/sa.key")->path, "/etc/kubernetes/ssl/sa.key");
}

static void test_host_of_a_unit(void)
{
	static const struct member member = { .unit = "etcd.service",
					      .ca_file = "/s/ca.pem",
					      .cert_file = "/s/member.pem",
					      .key_file = "/s/lost-key.pem",
					      .peer_ca_file = "/s/ca.pem",
					      .peer_cert_file = "/s/peer.pem" };
	scoped(pki_host) struct pki_host host;

	made_host(root, "host",
		  "rm -r etc; mkdir s u; cd s; touch ca.pem ca-key.pem member.pem peer.pem other; "
		  "cd ../u; touch etcd.service a.conf b.conf etcd.env; echo 'name: a' >etcd.yaml");
	read_as_node(&member, &host);
	CHECK_STR(other_files(&host), "/s/ca-key.pem /s/ca.pem /s/member.pem /s/peer.pem /u/a.conf "
				      "/u/b.conf /u/etcd.env /u/etcd.service /u/etcd.yaml ");
}

static void tear_down(void)
{
	CHECK_INT(shell(root, "rm -r $1", NULL, NULL), 0);
}

TESTS(FIXTURE(set_up), TEST(test_settings_but_no_old_data),
      TEST(test_mounts_but_no_logs_or_bundles), TEST(test_large_and_missing_mounts_are_named),
      TEST(test_pki_is_a_link), TEST(test_host_of_a_unit), FIXTURE(tear_down))
