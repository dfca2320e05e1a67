/* rebuild_plan: completes the plan, checks it, and shows it. */
#include "plugin/rebuild/rebuild.h"

#include "base/file.h"
#include "cluster/discover_parts.h"
#include "cluster/etcd_versions.h"
#include "cluster/signer_check.h"
#include "kube/kube_api.h"
#include "plugin/cli/open_at.h"
#include "plugin/restore/restart_kubelets.h"

enum { ASK_MS = 5000, LOGIN_MS = 15 * 1000, PEM_MAX = 256 * 1024 };

/*
 * The user's kubeconfig; NULL: there is none.  One that is faulty must not switch the CA's check
 * off.
 */
static int open_kubeconfig(const struct kube_settings *settings, struct kube **out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *contexts = kubeconfig_contexts(settings, arena, NO_ERR);
	const bool named = (settings->kubeconfig || settings->context) &&
			   !text_same(settings->kubeconfig, "/dev/null");

	if (!named && !(contexts && contexts->first))
		return 0;
	*out = kube_new(settings, err);
	return *out ? 0
		    : err_hint(err, "the saved CA is checked against the kubeconfig: fix that, or "
				    "choose a --context.  If none of that cluster is left: "
				    "--kubeconfig /dev/null");
}

static int check_known_ca(struct rebuild *r, const struct known_cluster *known, struct err *err)
{
	if (certificate_fingerprints_share(known->cluster_ca, r->archive.cluster_ca)) {
		r->ca_voucher = known->source;
		return 0;
	}
	err_set(err, ERR_UNSAFE,
		"%s is of another cluster than %s, and may be forged: its CA is %.16s..., not "
		"%.16s...",
		r->archive.shown, known->source, r->archive.cluster_ca, known->cluster_ca);
	return err_hint(err, "check --kit, --profile and --from, or name an earlier snapshot.  If "
			     "the cluster got a new CA: kubectl etcd-backup help profile");
}

/*
 * No node is left to vouch for anything, so trust begins at the profile or the kubeconfig: it has
 * the CA, the files have that CA's key, and their etcd CA has signed the metadata.
 */
static int check_ca(struct rebuild *r, const struct known_cluster *known, const struct kube *kube,
		    struct err *err)
{
	char wanted[FINGERPRINTS_SIZE];

	if (known && known->cluster_ca)
		return check_known_ca(r, known, err);
	if (!kube ||
	    certificate_fingerprints(buf_str(&kube->config.ca), kube->config.ca.len, wanted))
		return 0;
	if (certificate_fingerprints_share(wanted, r->archive.cluster_ca)) {
		r->ca_voucher = "the kubeconfig";
		return 0;
	}
	err_set(err, ERR_UNSAFE,
		"%s is not of the kubeconfig's cluster \"%s\": its CA is %.16s..., but the "
		"kubeconfig has %.16s...",
		r->archive.shown, kube->config.cluster, r->archive.cluster_ca, wanted);
	return err_hint(err, "check --context and --from.  If no kubeconfig of that cluster is "
			     "left: --kubeconfig /dev/null");
}

int rebuild_check_ca(const struct rebuild_settings *settings, struct rebuild *r, struct err *err)
{
	scoped(kube) struct kube *kube = NULL;

	return open_kubeconfig(settings->plan->discover->kube, &kube, err)
		       ? -1
		       : check_ca(r, settings->plan->discover->known, kube, err);
}

static int check_same_cluster(const struct plan_settings *settings, const struct rebuild *r,
			      const struct plan *plan, struct err *err)
{
	const char *stored = plan->after.carried.cluster_ca;

	if (!*stored || settings->snapshot->ignores_pki ||
	    certificate_fingerprints_share(stored, r->archive.cluster_ca))
		return 0;
	err_set(err, ERR_UNSAFE,
		"%s is of another cluster than the snapshot: its CA is %.16s..., but the snapshot "
		"has %.16s...",
		r->archive.shown, r->archive.cluster_ca, stored);
	return err_hint(err, "if the cluster got a new CA, and cluster-info still had the old one: "
			     "--ignore-check pki");
}

/* The files are those of the snapshot, or older ones; with --at the data is newer than both. */
static void check_data(const struct rebuild_settings *settings, const struct rebuild *r,
		       const struct plan *plan, const struct discovery *d, struct preflight *checks)
{
	const struct pki_host *keys = &r->archive.hosts[r->archive.with_keys];
	const struct tar_entry *encryption = pki_host_find(keys, keys->api.encryption_config);

	plan_check_data(settings->plan, plan, d, encryption ? encryption->data : "", checks);
	preflight_add(checks, "alarms", &ERR_INIT); /* plan_open() has refused what it must */
}

/* A host that has taken an old address shows by its own checks that nothing runs there. */
static struct tree *find_old_ports(const struct rebuild *r, const struct discovery *d)
{
	const unsigned ports[] = { d->hosts[0].api.port, url_port(d->cluster.members[0].peer_url) };
	struct tree *list = tree_list(r->arena);

	for (const struct old_host *old = r->old; old < r->old + r->old_count; old++) {
		bool taken = false;
		for (size_t i = 0; i < d->cluster.count; i++)
			taken |= text_same(old->address, d->hosts[i].node.address);
		for (size_t i = 0; i < 2 && !taken; i++)
			tree_addf(r->arena, list, "%s/%u", old->address, ports[i]);
	}
	return list;
}

/* The discovery gets what the hosts will have, so that the rest goes as in a restore. */
static int plan_machines(const struct rebuild_settings *settings, struct rebuild *r,
			 struct plan *plan, struct discovery *d, struct err *err)
{
	struct apiserver apis[CLUSTER_MEMBERS_MAX];

	if (rebuild_make_nodes(r, &d->cluster, apis, err))
		return -1;
	struct tree *own = tree_map(plan->arena); /* for rebuild_end() */
	tree_set_string(plan->arena, own, "server", r->server);
	tree_set_bool(plan->arena, own, "serverMoved", !text_same(r->server, r->old_server));
	tree_set_string(plan->arena, own, "workers", settings->workers);
	tree_set_string(plan->arena, own, "adminKubeconfig",
			file_absolute(plan->arena, settings->admin_kubeconfig));
	plan->own = own;
	d->cluster.kubernetes_version =
		apis[0].version ? apis[0].version : plan->after.hazards.kubeadm_version;
	if (*d->cluster.kubernetes_version != 'v')
		return err_set(err, ERR_CONFIG, "the version of Kubernetes is not known");
	if (r->archive.etcd_ca)
		d->cluster.ca_fingerprint = arena_printf(d->arena, "%.64s", r->archive.etcd_ca);
	run_name_new(&plan->ctx);
	plan_use_snapshot(settings->plan, plan,
			  d);            /* no node has an API server yet: none is asked */
	plan->ctx.endpoint_ready = NULL; /* check-endpoint asks from a node */
	plan->endpoint = NULL;           /* in a rehearsal it still leads to the old cluster */
	for (size_t i = 0; i < d->cluster.count; i++)
		discover_assume_host(d, i,
				     (struct host){ .has_api = true,
						    .api = apis[i],
						    .ca_bundle = r->archive.etcd_ca });
	r->play.old_ports =
		settings->plan->without->assume_down ? tree_list(r->arena) : find_old_ports(r, d);
	const struct pki_host *keys = &r->archive.hosts[r->archive.with_keys];
	r->play.server = r->server;
	r->play.ignores_pods = settings->ignores_pods;
	r->play.ca = pki_host_find(keys, keys->api.ca_file)->data;
	plan->ctx.rebuild = &r->play;
	return plan_members(plan, d, err);
}

static void warn_of_workers(const struct rebuild *r, const struct plan *plan, struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (!text_same(d->hosts[i].node.name, r->replaces[i]->name) &&
		    name_set_has(&plan->after.carried.nodes, d->hosts[i].node.name))
			discover_warn(d,
				      "%s is the name of a worker in the snapshot: the new control "
				      "plane takes that Node over",
				      d->hosts[i].node.name);
}

int rebuild_plan(const struct rebuild_settings *settings, struct rebuild *r, struct plan *plan,
		 struct discovery *d, struct preflight *checks, struct err *err)
{
	const struct metadata *metadata = plan_metadata(plan);
	struct err ca = ERR_INIT, same = ERR_INIT, signature = ERR_INIT, storage = ERR_INIT;
	scoped(kube) struct kube *kube = NULL;

	if (open_kubeconfig(settings->plan->discover->kube, &kube, err) ||
	    discover_blank(settings->plan->discover, d, err) ||
	    plan_machines(settings, r, plan, d, err))
		return -1;
	*checks = (struct preflight){ .arena = plan->arena };
	if (check_ca(r, settings->plan->discover->known, kube, &ca) || r->ca_voucher)
		preflight_add(checks, "ca", &ca);
	plan->target.name = d->cluster.name = kube && r->ca_voucher
						      ? arena_strdup(d->arena, kube->config.cluster)
					      : metadata ? metadata->cluster.name
							 : "kubernetes";
	check_same_cluster(settings->plan, r, plan, &same);
	preflight_add(checks, "pki", &same);
	if (signer_check(settings->plan->snapshot, &plan->snapshot, d, &signature) ||
	    !signer_doubt(&plan->snapshot, d))
		preflight_add(checks, "signature", &signature);
	etcd_versions_check_storage(d, plan->snapshot.file.info.storage_version, &storage);
	preflight_add(checks, "storage", &storage);
	check_data(settings, r, plan, d, checks);
	discover_compare_count(d);
	warn_of_workers(r, plan, d);
	return 0;
}

/* Whatever answers there has a certificate of this cluster's CA. */
static int check_api_is_gone(const struct kube_settings *settings, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };
	scoped(kube) struct kube *kube = kube_new(settings, NO_ERR);

	if (!kube || kube_do(kube, "/livez", NULL, deadline_in(ASK_MS), &answer, NO_ERR))
		return 0;
	err_set(err, ERR_UNSAFE, "an old control plane still answers, at %s", kube->config.server);
	return err_hint(err,
			"while one is left, do not rebuild: kubectl etcd-backup help disaster");
}

int rebuild_check_worker(struct node *node, void *cluster_ca, struct err *err)
{
	const uint64_t deadline = deadline_in(LOGIN_MS);
	scoped(buf) struct buf pem = BUF_INIT(PEM_MAX);
	char found[FINGERPRINTS_SIZE];

	if (node_open(node, deadline, err) ||
	    node_read(node, "/etc/kubernetes/pki/ca.crt", deadline, &pem, err))
		return -1;
	if (!certificate_fingerprints(buf_str(&pem), pem.len, found) && cluster_ca &&
	    certificate_fingerprints_share(found, cluster_ca))
		return 0;
	return err_set(err, ERR_UNSAFE, "it belongs to another cluster: its CA differs");
}

void rebuild_check(const struct rebuild_settings *settings, struct rebuild *r, struct plan *plan,
		   const struct discovery *d, const struct playbook *book, struct preflight *checks)
{
	struct err api = ERR_INIT, workers = ERR_INIT;

	if (r->ca_voucher && !r->is_rehearsal) { /* only its hosts must not reach the real one */
		check_api_is_gone(settings->plan->discover->kube, &api);
		preflight_add(checks, "old-api", &api);
	}
	if (settings->workers) {
		kubelets_call("--workers", settings->workers, d, rebuild_check_worker,
			      arena_strdup(plan->arena, r->archive.cluster_ca), &workers);
		preflight_add(checks, "workers", &workers);
	}
	preflight_nodes(&plan->ctx, d, book, checks);
	r->play.old_ports = tree_list(r->arena); /* the run need not wait for their silence again */
	r->play.server = NULL;
}

/* What a name stands for on the first host, as words for the plan. */
static const char *where_it_points(const struct discovery *d, const char *host)
{
	scoped(buf) struct buf found = BUF_INIT(PEM_MAX);

	if (node_run(fleet_node(d->fleet, 0), argv("getent", "ahosts", "--", host),
		     deadline_in(LOGIN_MS), &found, NO_ERR))
		return "now it has no address";
	const char *address =
		arena_strndup(d->arena, buf_str(&found), strcspn(buf_str(&found), " "));
	for (size_t i = 0; i < d->cluster.count; i++)
		if (text_same(address, d->hosts[i].node.address))
			return NULL;
	return arena_printf(d->arena, "now it is %s, which is right only for a load balancer",
			    address);
}

static void show_server(const struct rebuild *r, const struct discovery *d, bool asked)
{
	scoped(mem) char *host = url_host(r->server);
	const char *all = NULL, *now = "";

	if (!text_same(r->server, r->old_server)) {
		print_plan_line("endpoint",
				"moves from %s to %s: kube-proxy restarts, and each worker's "
				"kubelet.conf must follow (--workers)",
				r->old_server, r->server);
		return;
	}
	for (size_t i = 0; i < d->cluster.count; i++)
		all = arena_join_list(d->arena, all, ", ", d->hosts[i].node.address);
	if (asked)
		now = where_it_points(d, host);
	if (!now)
		print_plan_line("endpoint", "%s points to the new hosts already", r->server);
	else
		print_plan_line("endpoint",
				"%s must lead to %s%s%s.  See to it first: the pods of workers "
				"that do not report are evicted after five minutes",
				r->server, all, *now ? "; " : "", now);
}

static void show_backups(const struct rebuild *r)
{
	if (r->is_rehearsal)
		print_plan_line("rehearsal",
				"the copy writes to no store; %zu objects of schedule's jobs are "
				"deleted in it",
				tree_count(r->backup_jobs));
	else if (r->backup_jobs->first)
		print_plan_line("backups",
				"the jobs of schedule come back, write to their store and prune "
				"it.  If this is only a copy, stop and add --rehearsal");
}

void rebuild_show(const struct rebuild *r, const struct plan *plan, struct discovery *d, bool asked,
		  bool wide)
{
	const struct metadata *metadata = plan_metadata(plan);
	const char *doubt = signer_doubt(&plan->snapshot, d), *gone = NULL;
	char when[21] = "an unknown time";

	if (metadata)
		time_text(metadata->taken_at, when);
	print_notice("This rebuilds cluster \"%s\" (Kubernetes %s) on %zu blank host%s, from the "
		     "snapshot of %s.",
		     d->cluster.name, d->cluster.kubernetes_version, d->cluster.count,
		     d->cluster.count == 1 ? "" : "s", when);
	print_plan_line("snapshot", "revision %llu, %s; everything written since is lost",
			(unsigned long long)plan->ctx.snapshot_revision,
			SIZE_TEXT(plan->snapshot.file.db_size));
	if (plan->snapshot.recovery)
		recovery_show(plan->snapshot.recovery);
	if (metadata && metadata->degraded)
		print_plan_line("WARNING", "it was taken with --allow-degraded: %s",
				metadata->degraded);
	print_plan_line("keys", "%s", r->archive.shown);
	print_plan_line("CA", "%.64s: %s%s", r->archive.cluster_ca, r->ca_voucher ? "that of " : "",
			r->ca_voucher ? r->ca_voucher
				      : "NOBODY has checked it, for there is no kubeconfig with a "
					"CA, and no kit");
	if (doubt)
		print_plan_line("origin", "NOT proved: %s", doubt);
	for (size_t i = 0; i < d->cluster.count; i++)
		print_plan_line(i ? "" : "hosts", "%s=%s, like %s=%s", d->hosts[i].node.name,
				d->hosts[i].node.address, r->replaces[i]->name,
				r->replaces[i]->address);
	for (size_t i = 0; i < r->old_count; i++)
		if (!cluster_by_node(&d->cluster, r->old[i].name))
			gone = arena_join_list(d->arena, gone, ", ", r->old[i].name);
	if (gone)
		print_plan_line("old Nodes", "are deleted, and pass on their labels and taints: %s",
				gone);
	show_server(r, d, asked);
	show_backups(r);
	for (const struct tree *at = r->play.nodes[0].images->first; wide && at; at = at->next)
		print_plan_line("image", "%s", at->text);
	print_plan_line("not checked",
			"what this does to pods, volumes, nodes and access: no member is left");
	after_restore_show(plan, d, wide);
	print_plan_line("on failure", "if etcd does not start, every host is made blank again");
}
