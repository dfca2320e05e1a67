#include "plugin/restore/with_files.h"

#include "base/yaml.h"
#include "cluster/fingerprints.h"
#include "node/scripts.h"
#include "pki/file_faults.h"
#include "pki/pki_archive.h"
#include "service/park_manifest.h"
#include "steps/repair.h"

#include <stdlib.h>

enum { READ_MS = 30 * 1000, PULL_MS = 10 * 60 * 1000 };

static const struct pki_host *find_own(const struct pki_archive *archive, const struct member *now,
				       const struct host *found)
{
	for (const struct pki_host *at = archive->hosts; at < archive->hosts + archive->count; at++)
		if (found->read && !now->unit
			    ? at->has_etcd && text_same(at->member.name, now->name) &&
				      cluster_same_urls(at->member.peer_url, now->peer_url) &&
				      text_same(at->member.data_dir, now->data_dir) &&
				      text_same(at->member.wal_dir, now->wal_dir)
			    : at->has_api && text_same(at->api.advertise_address,
						       found->api.advertise_address))
			return at;
	return NULL;
}

static void assume_pods(struct discovery *d, size_t i, const struct member *etcd,
			const struct apiserver *api)
{
	struct member *member = &d->cluster.members[i];
	struct host then = d->hosts[i];

	if (!text_same(member->image, etcd->image)) {
		member->image = arena_strdup(d->arena, etcd->image);
		member->version = arena_strdup(d->arena, etcd->version);
		then.gets_other_image = true;
	}
	then.api.version = arena_strdup(d->arena, api->version);
	then.api.encrypts = api->encrypts;
	then.api.encryption_config = arena_strdup(d->arena, api->encryption_config);
	discover_assume_host(d, i, then);
}

/* *out stays as it is if the run has not kept that manifest. */
static int read_kept_pod(struct node *node, struct arena *arena, const char *run, const char *pod,
			 const struct tree **out, struct err *err)
{
	scoped(mem) char *path = path_of_run(run, "originals", pod);
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	bool is_kept;

	if (node_exists(node, path, deadline_in(READ_MS), &is_kept, err))
		return -1;
	if (is_kept && !node_read(node, path, deadline_in(READ_MS), &text, err))
		*out = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, err);
	return is_kept && !*out ? -1 : 0;
}

int with_files_assume_kept(const char *run, struct discovery *d, struct err *err)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		struct node *node = fleet_node(d->fleet, i);
		const struct tree *etcd_pod = NULL, *api_pod = NULL;
		struct member etcd = d->cluster.members[i];
		struct apiserver api = d->hosts[i].api;
		if (read_kept_pod(node, d->arena, run, "etcd", &etcd_pod, err) ||
		    read_kept_pod(node, d->arena, run, "kube-apiserver", &api_pod, err) ||
		    (etcd_pod && static_pod_member(d->arena, etcd_pod, &etcd, err)) ||
		    (api_pod && static_pod_apiserver(d->arena, api_pod, &api, err)))
			return err_in(err, "%s: the manifests from before run %s", node->name, run);
		assume_pods(d, i, &etcd, &api);
	}
	return 0;
}

static int use_host(const struct pki_archive *archive, size_t i, struct arena *arena,
		    struct discovery *d, struct repair_node *out, struct err *err)
{
	const struct host *found = &d->hosts[i];
	const struct member *member = &d->cluster.members[i];
	const bool has_etcd_pod = found->read && !member->unit;
	const struct pki_host *old = find_own(archive, member, found);

	out->run_files = tree_map(arena);
	if (!has_etcd_pod && !found->has_api)
		return 0;
	if (!old || (found->has_api && !old->has_api)) {
		err_set(err, ERR_UNSAFE,
			"%s: %s has no manifests with this node's name, address and data dir",
			d->hosts[i].node.name, archive->shown);
		return err_hint(err,
				"if the node has joined since, leave it out with --without; or put "
				"its old manifests in place yourself, and drop --with-files");
	}
	for (const char *const *pod = control_plane_pods; *pod; pod++) {
		const char *text =
			pki_host_text(old, arena_printf(arena, MANIFESTS "/%s.yaml", *pod));
		if (text && (pod == control_plane_pods ? has_etcd_pod : found->has_api))
			tree_set_string(arena, out->run_files,
					arena_printf(arena, INCOMING "/%s.yaml", *pod), text);
	}
	assume_pods(d, i, has_etcd_pod ? &old->member : member, &old->api);
	return 0;
}

int with_files_use(const struct snapshot_settings *settings, const struct snapshot *base,
		   struct plan *plan, struct discovery *d, struct err *err)
{
	scoped(pki_archive) struct pki_archive archive = { .arena = NULL };

	if (plan->ctx.repair)
		return 0;
	if (pki_archive_open(settings, base, NULL, &archive, err))
		return err_hint(err, "put the old manifests in place yourself, and drop "
				     "--with-files: kubeadm keeps them in /etc/kubernetes/tmp");
	/* they name what runs as root, and only the cluster itself has had the key of its CA */
	const char *ca = pki_fingerprints_cluster_ca(d);
	if (!ca || !archive.cluster_ca || !strstr(ca, archive.cluster_ca)) {
		err_set(err, ERR_UNSAFE, "%s does not have the key of the nodes' CA",
			archive.shown);
		return err_hint(
			err, "if the nodes have lost their PKI: kubectl etcd-backup repair files");
	}
	struct play_repair *repair = arena_alloc(plan->arena, sizeof(*repair));
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		if (use_host(&archive, i, plan->arena, d, &repair->nodes[i], err))
			return -1;
	const char *version = archive.hosts[archive.with_keys].api.version;
	plan->old_manifests = arena_printf(plan->arena, "those of %s, with Kubernetes %s",
					   archive.shown, version ? version : "of that time");
	plan->ctx.repair = repair;
	plan->ctx.new_files = true;
	return 0;
}

struct checking {
	const struct play_repair *repair;
	char kubelets[CLUSTER_MEMBERS_MAX][32]; /* by host: "v1.37.2"; "": not known */
};

static int check_host(struct node *node, void *arg, struct err *err)
{
	struct checking *c = arg;
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf missing = BUF_INIT(4096), said = BUF_INIT(4096);
	const uint64_t deadline = deadline_in(PULL_MS);

	for (const struct tree *at = c->repair->nodes[node->index].run_files->first; at;
	     at = at->next) {
		const struct tree *pod = yaml_parse(arena, at->text, at->len, MANIFEST_MAX, err);
		const char *image =
			tree_string(tree_first(tree_get(pod, "spec"), "containers"), "image");
		if (image &&
		    node_run(node, argv(SH(missing_images), image), deadline, &missing, err))
			return -1;
		if (!missing.len)
			continue;
		err_set(err, ERR_UNSAFE, "the image %s is not there, and cannot be pulled", image);
		return err_hint(err, "pull or import it on that node");
	}
	if (node_try(node, argv("kubelet", "--version"), deadline, &said, NULL, err))
		return -1;
	const char *version = strstr(buf_str(&said), " v");
	if (version)
		snprintf(c->kubelets[node->index], sizeof(c->kubelets[0]), "%.*s",
			 (int)strcspn(version + 1, "\n"), version + 1);
	return 0;
}

/* 37 for "v1.37.2"; 0: it is no version. */
static unsigned long minor_of(const char *version)
{
	const char *dot = version ? strchr(version, '.') : NULL;

	return dot ? strtoul(dot + 1, NULL, 10) : 0;
}

int with_files_check(const struct plan *plan, struct discovery *d, struct err *err)
{
	struct checking c = { .repair = plan->ctx.repair };

	if (fleet_run(d->fleet, check_host, &c, NULL, err))
		return -1;
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const char *api = d->hosts[i].has_api ? d->hosts[i].api.version : NULL;
		if (minor_of(api) && minor_of(c.kubelets[i]) > minor_of(api))
			discover_warn(
				d,
				"%s: kubelet %s is too new for the API server %s: install the old "
				"kubelet again, here and on each worker that was upgraded",
				d->hosts[i].node.name, c.kubelets[i], api);
	}
	return 0;
}
