#include "cluster/discover_parts.h"

#include "base/certificate.h"
#include "base/file.h"
#include "base/log.h"
#include "cluster/database_files.h"
#include "kube/kubeconfig.h"
#include "node/node_ssh.h"
#include "service/probe.h"
#include "snapshot/database_copy.h"

#include <unistd.h>

enum { LOGIN_MS = 10 * 1000, READ_MS = 30 * 1000 };

/* A container may have the files and the addresses of its node, but not its systemd. */
bool discover_means_local(const struct discover_settings *settings)
{
	scoped(kubeconfig) struct kubeconfig config = { .arena = NULL };
	scoped(buf) struct buf ca = BUF_INIT(MANIFEST_MAX);
	char own[FINGERPRINTS_SIZE], meant[FINGERPRINTS_SIZE];

	if (geteuid() || settings->ssh->jump || access("/run/systemd/system", F_OK))
		return false;
	if (!kubeconfig_load(&(struct kube_settings){ .kubeconfig = ADMIN_CONF }, &config, NO_ERR))
		buf_adds(&ca, buf_str(&config.ca));
	else if (!access(MANIFESTS "/kube-apiserver.yaml", F_OK))
		file_read_path("/etc/kubernetes/pki/ca.crt", 0, &ca);
	if (certificate_fingerprints(buf_str(&ca), ca.len, own) ||
	    (settings->known && known_cluster_fits(settings->known, own, NULL) == CHOICE_FALSE))
		return false;

	scoped(kubeconfig) struct kubeconfig users = { .arena = NULL };
	struct err err = ERR_INIT;
	if (kubeconfig_load(settings->kube, &users, &err))
		return err.cause == CAUSE_MISSING;
	return !certificate_fingerprints(buf_str(&users.ca), users.ca.len, meant) &&
	       certificate_fingerprints_share(own, meant);
}

/* The node's address is NULL if it is the local machine. */
static int read_members(struct node *node, struct arena *arena, struct cluster *out,
			struct err *err)
{
	const uint64_t deadline = deadline_in(READ_MS);
	struct member own = { .data_dir = DEFAULT_DATA_DIR };
	struct bolt_info info = { .revision = 0 };
	const struct tree *pod = NULL;
	struct host_ref self;

	if (discover_read_manifest(node, arena, "etcd", &(bool){ false }, deadline, &pod, err))
		*err = ERR_INIT; /* The discovery will report it. */
	if (!pod &&
	    node_run(node, argv("ls", "/etc/kubernetes/pki/etcd/peer.crt"), deadline, NULL, err))
		return err_in(err, "it shows no sign of a member");
	static_pod_member(arena, pod, &own, NO_ERR);
	scoped(mem) char *peer = url_host(own.peer_url ? own.peer_url : "");
	const char *path = arena_printf(arena, "%s/member/snap/db", own.data_dir);
	if (probe_identity(node, peer, arena, deadline, &self, err))
		return -1;
	database_file_info(&(struct database_file){ .node = node, .path = path }, &info, NO_ERR);
	const char *members = *info.members ? info.members : own.initial_cluster;
	if (!*info.members || database_files_check(node, own.data_dir, NO_ERR))
		log_warning("%s may not tell all members.  If the cluster has more control planes "
			    "than are shown below, name all in --nodes",
			    path);
	self.name = own.name ? own.name : self.name;
	if (!members || cluster_read_initial(members, arena, out, NO_ERR) || out->count == 1)
		*out = (struct cluster){ .count = 1, .members[0].name = self.name };
	/* With several members, the kubeconfig's address may move from one host to another. */
	if (cluster_by_name(out, self.name))
		cluster_by_name(out, self.name)->address =
			node->address && out->count == 1 ? node->address : self.address;
	return 0;
}

const char *discover_seed(const struct discover_settings *settings, struct discovery *d,
			  struct cluster *out)
{
	scoped(kubeconfig) struct kubeconfig config = { .arena = NULL };
	struct err err = ERR_INIT;
	struct node node;

	if (d->ssh.includes_local) {
		node_local_init_host(&node, "this machine", NULL);
	} else {
		if (kubeconfig_load(settings->kube, &config, NO_ERR) || config.proxy_url ||
		    text_is_loopback(strstr(config.server, "//") + 2))
			return NULL;
		scoped(mem) char *host = url_host(config.server);
		const char *address = arena_strdup(d->arena, host);
		node_ssh_init(&node, address, address, &d->ssh);
	}
	const bool failed = node_ssh_open_asking(&node, UINT64_MAX, LOGIN_MS, &err) ||
			    read_members(&node, d->arena, out, &err);
	node_ssh_release(&node);
	if (failed)
		log_warning("%s has not told the nodes: %s%s%s", node.name, err.text,
			    *err.hint ? "; " : "", err.hint);
	return failed ? NULL : arena_printf(d->arena, "the files of %s", node.name);
}
