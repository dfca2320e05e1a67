#include "plugin/schedule/manifest.h"
#include "pki/pki_host.h"

#include "pki/pod_needs.h"

#include <stdlib.h>

#define CONTROL_PLANE "node-role.kubernetes.io/control-plane"

enum { REQUEST_MS = 10 * 1000 };

extern const char text_cronjob_yaml[], text_drill_yaml[], text_store_ca_yaml[],
	text_archive_yaml[]; /* embedded by the Makefile */

/* The template's placeholders.  Only the CronJob gets SAVE_ARG; ARG is for the Deployment too. */
#define VALUE_LIST(X)                   \
	X(NAMESPACE, "namespace")       \
	X(NAME, "name")                 \
	X(CRON, "cron")                 \
	X(TIME_ZONE, "time-zone")       \
	X(IMAGE, "image")               \
	X(SECRET, "secret")             \
	X(NODE_LABEL, "node-label")     \
	X(NODE, "node")                 \
	X(TAINT, "taint")               \
	X(EFFECT, "effect")             \
	X(ARG, "arg")                   \
	X(VOLUME, "volume")             \
	X(FILE_, "file")                \
	X(FILE_TYPE, "file-type")       \
	X(CAPABILITY, "capability")     \
	X(CRONJOB, "cronjob")           \
	X(DRILL_CRON, "drill-cron")     \
	X(DRILL_ARG, "drill-arg")       \
	X(DRILL_SECRET, "drill-secret") \
	X(ETCD_IMAGE, "etcd-image")     \
	X(SAVE_ARG, "save-arg")         \
	X(WAL_DIR, "wal-directory")     \
	X(S3_CA, "s3-ca")               \
	X(CA_VOLUME, "ca-volume")       \
	X(S3_ROLE, "s3-role")           \
	X(TOKEN_VOLUME, "token-volume") \
	X(VARIABLE, "variable")         \
	X(VARIABLE_VALUE, "variable-value")

#define X(index, text) index,
enum value { VALUE_LIST(X) VALUES }; /* indexes into filling.values */
#undef X

struct filling {
	struct arena *arena;
	struct template_value values[VALUES + 1];
	struct apiserver apis[CLUSTER_MEMBERS_MAX];
	size_t api_count;
	const char *nodes[CLUSTER_MEMBERS_MAX]; /* where the jobs may run */
	size_t node_count;
	bool stacked; /* etcd's static pods run there; else the job acts as the API server does */
};

static void fill_in(struct filling *f, enum value value, const char *item)
{
	template_add(&f->values[value], item);
}

static void add_flag(struct filling *f, enum value list, const char *name, const char *value)
{
	if (value)
		fill_in(f, list, arena_printf(f->arena, "--%s=%s", name, value));
}

/* Validates the arguments as `save` does, so that a mistake shows now and not every night. */
static int add_args(struct filling *f, const char *cluster, const struct cluster *members,
		    const struct schedule *s, struct err *err)
{
	scoped(save_target) struct save_target target = { .arena = NULL };
	const char *endpoints = NULL;

	add_flag(f, ARG, "to", s->save->store->to);
	add_flag(f, ARG, "cluster", cluster);
	for (size_t i = 0; f->stacked && i < members->count; i++)
		endpoints =
			arena_join_list(f->arena, endpoints, ",", members->members[i].client_url);
	add_flag(f, ARG, "endpoints", endpoints);
	add_flag(f, SAVE_ARG, "cronjob", arena_printf(f->arena, "%s/%s", s->namespace, s->name));
	add_flag(f, ARG, "push-metrics", s->push_metrics);
	template_add_all(&f->values[ARG], &s->s3);
	template_add_all(&f->values[SAVE_ARG], &s->keep);
	add_flag(f, SAVE_ARG, "prune", s->keep.count ? "true" : NULL);
	if (s->keep.count && prune_check(s->prune, err))
		return err_in(err, "--prune");
	if (save_target_init(&target, s->save, err))
		return -1;
	for (size_t i = 0; i < target.recipients.count; i++) {
		char text[AGE_RECIPIENT_TEXT];
		age_recipient_text(target.recipients.items[i], text);
		add_flag(f, ARG, "encrypt-to", text);
	}
	add_flag(f, SAVE_ARG, "with-pki",
		 s->save->with_pki == CHOICE_DEFAULT ? NULL
		 : s->save->with_pki == CHOICE_TRUE  ? "true"
						     : "false");
	add_flag(f, ARG, "plaintext", s->save->plaintext ? "true" : NULL);
	return 0;
}

/*
 * The pods exchange a token of their ServiceAccount for keys.  A static key that is left in the
 * Secret would take precedence, so its variables are emptied.  role NULL: they use the Secret.
 */
static void add_s3_role(struct filling *f, const char *role)
{
	const char *const variables[][2] = {
		{ "AWS_ROLE_ARN", role },
		{ "AWS_WEB_IDENTITY_TOKEN_FILE", "/var/run/secrets/s3/token" },
		{ "AWS_ACCESS_KEY_ID", "" },
		{ "AWS_SECRET_ACCESS_KEY", "" },
	};

	if (!role)
		return;
	fill_in(f, S3_ROLE, role);
	fill_in(f, TOKEN_VOLUME, "s3-token");
	for (size_t i = 0; i < LENGTH(variables); i++) {
		fill_in(f, VARIABLE, variables[i][0]);
		fill_in(f, VARIABLE_VALUE, variables[i][1]);
	}
}

/* members: the etcd pods; there may be none. */
static int find_nodes(const struct discover_settings *settings, struct filling *f,
		      const struct cluster *members, struct kube *kube, struct err *err)
{
	const struct tree *pods =
		discover_pods(settings, kube, f->arena, "component=kube-apiserver", members, err);

	if (!pods)
		return -1;
	f->stacked = !pods->first;
	for (const struct tree *pod = pods->first; pod && f->api_count < CLUSTER_MEMBERS_MAX;
	     pod = pod->next) {
		const char *node = tree_text(tree_at(pod, "spec", "nodeName", NULL));
		if (static_pod_apiserver(f->arena, pod, &f->apis[f->api_count++], err))
			return -1;
		if (node)
			f->nodes[f->node_count++] = node;
		for (size_t i = 0; i < members->count; i++)
			f->stacked |= text_same(members->members[i].node, node);
	}
	for (size_t i = 0; f->stacked && i < members->count; i++)
		f->nodes[i] = members->members[i].node;
	f->node_count = f->stacked ? members->count : f->node_count;
	return f->node_count ? 0
			     : err_set(err, ERR_KUBE,
				       "kube-system has no pods of etcd or kube-apiserver on a "
				       "control plane");
}

static void add_mount(struct filling *f, const char *path, const char *type)
{
	if (!path)
		return;
	for (size_t i = 0; i < f->values[FILE_].count; i++)
		if (pki_path_within(path, f->values[FILE_].items[i]))
			return;
	fill_in(f, FILE_, path);
	fill_in(f, FILE_TYPE, type);
	fill_in(f, VOLUME, arena_printf(f->arena, "file-%zu", f->values[FILE_].count));
}

static const char *client_file(const struct apiserver *api, size_t which)
{
	return argv(api->etcd_key, api->etcd_cert, api->etcd_ca)[which];
}

/*
 * kubespray names these files after each node.  One spec must fit all nodes, so the pod mounts
 * their directory.
 */
static int add_client_file(struct filling *f, size_t which, struct err *err)
{
	const char *file = client_file(&f->apis[0], which);
	const char *directory =
		file ? arena_strndup(f->arena, file, (size_t)(strrchr(file, '/') - file)) : "";
	bool same = true, fits = *directory;

	for (size_t i = 0; i < f->api_count; i++) {
		const char *own = client_file(&f->apis[i], which);
		same &= text_same(own, file);
		fits &= pki_path_within(own, directory) &&
			!pki_path_within(f->apis[i].ca_file, directory);
	}
	if (same || fits) {
		add_mount(f, same ? file : directory, same ? "File" : "Directory");
		return 0;
	}
	err_set(err, ERR_CONFIG,
		"the API servers have different paths in --etcd-%sfile, and these share no "
		"directory without the cluster's CA",
		argv("key", "cert", "ca")[which]);
	return err_hint(err, "use the same path on all control planes; or schedule --systemd");
}

/* What the static pods on that node need, by their mirror pods.  NULL: as kube_get. */
static const struct tree *read_needs(struct filling *f, const char *node, struct kube *kube,
				     struct err *err)
{
	const char *path = arena_printf(
		f->arena, "/api/v1/namespaces/kube-system/pods?fieldSelector=spec.nodeName%%3D%s",
		node);
	const struct tree *list = kube_get(kube, f->arena, path, deadline_in(REQUEST_MS), err);
	struct tree *pods = tree_list(f->arena);

	for (const struct tree *at = tree_first(list, "items"); at; at = at->next)
		if (tree_at(at, "metadata", "annotations", "kubernetes.io/config.mirror", NULL))
			tree_set_shared(f->arena, pods, NULL, at);
	return list ? pod_needs(f->arena, pods) : NULL;
}

/*
 * Mounts what pki_files_read() looks for.  A runtime makes a directory of a path that is missing,
 * so a file that only some hosts have is reached through its directory, or not at all.
 */
static int add_pki(struct filling *f, struct kube *kube, struct err *err)
{
	const struct tree *needs[CLUSTER_MEMBERS_MAX] = { NULL };

	if (!f->api_count || !f->apis[0].ca_file)
		return err_set(err, ERR_CONFIG,
			       "--with-pki: kube-system has no API server with a CA");
	for (size_t i = 0; i < f->node_count; i++)
		if (!(needs[i] = read_needs(f, f->nodes[i], kube, err)))
			return -1;
	add_mount(f, PKI_DIR, "Directory"); /* it may be a link that leads elsewhere */
	add_mount(f, KUBERNETES_DIR, "Directory");
	add_mount(f, "/var/lib/kubelet/config.yaml", "File");
	add_mount(f, "/var/lib/kubelet/kubeadm-flags.env", "File");
	add_mount(f, "/etc/systemd/system", "Directory");
	add_mount(f, "/etc/default", "Directory");
	for (const struct tree *at = needs[0] ? needs[0]->first : NULL; at; at = at->next) {
		bool on_all = true;
		for (size_t i = 1; i < f->node_count; i++)
			on_all &= tree_get(needs[i], at->key) != NULL;
		add_mount(f, on_all ? at->key : NULL, at->text);
	}
	return 0;
}

static void tell_mounts(const struct filling *f)
{
	const char *paths = NULL;

	for (size_t i = 0; i < f->values[FILE_].count; i++)
		paths = arena_join_list(f->arena, paths, ", ", f->values[FILE_].items[i]);
	print_warning("--with-pki lets the job's pod read the cluster's CA keys, so whoever "
		      "controls its image can make an administrator's certificate.  It mounts %s",
		      paths);
}

/*
 * Mounts the host files that the job reads: a client certificate for etcd, the manifest that names
 * it and, for the metadata, the API server's manifest and public keys.
 */
static int add_files(struct filling *f, const struct member *m, struct err *err)
{
	const struct apiserver *api = &f->apis[0];

	if (f->stacked) {
		add_mount(f, MANIFESTS "/etcd.yaml", "File");
		add_mount(f, m->ca_file, "File");
		add_mount(f, m->cert_file, "File");
		add_mount(f, m->key_file, "File");
	} else {
		fill_in(f, CAPABILITY, "DAC_OVERRIDE");
		for (size_t which = 0; which < 3; which++)
			if (add_client_file(f, which, err))
				return -1;
	}
	add_mount(f, f->api_count ? MANIFESTS "/kube-apiserver.yaml" : NULL, "File");
	add_mount(f, api->ca_file, "File");
	add_mount(f, api->front_proxy_ca, "File");
	if (api->token_key && text_ends(api->token_key, ".pub")) /* it may be a private key */
		add_mount(f, api->token_key, "File");
	return 0;
}

/* The job must not tolerate transient taints, such as that of a drained node. */
static void add_taints(struct filling *f, const struct tree *taints)
{
	for (const struct tree *at = taints ? taints->first : NULL; at; at = at->next) {
		const char *key = tree_string(at, "key"), *effect = tree_string(at, "effect");
		bool known = !key || !effect || strcmp(key, CONTROL_PLANE) == 0 ||
			     strncmp(key, "node.kubernetes.io/", 19) == 0;
		for (size_t i = 0; i < f->values[TAINT].count; i++)
			known |= text_same(f->values[TAINT].items[i], key) &&
				 text_same(f->values[EFFECT].items[i], effect);
		if (known)
			continue;
		fill_in(f, TAINT, key);
		fill_in(f, EFFECT, effect);
	}
}

/* Selects nodes by label, which covers future nodes, or by name if any node lacks the label. */
static int add_nodes(struct filling *f, struct kube *kube, struct err *err)
{
	bool labelled = true;

	for (size_t i = 0; i < f->node_count; i++) {
		const char *path = arena_printf(f->arena, "/api/v1/nodes/%s", f->nodes[i]);
		const struct tree *node =
			kube_get(kube, f->arena, path, deadline_in(REQUEST_MS), err);
		if (!node)
			return -1;
		labelled &= tree_at(node, "metadata", "labels", CONTROL_PLANE, NULL) != NULL;
		add_taints(f, tree_at(node, "spec", "taints", NULL));
	}
	if (labelled)
		fill_in(f, NODE_LABEL, CONTROL_PLANE);
	for (size_t i = 0; !labelled && i < f->node_count; i++)
		fill_in(f, NODE, f->nodes[i]);
	return 0;
}

static bool has_image_volume_gate(const struct filling *f)
{
	for (size_t i = 0; i < f->api_count; i++)
		if (!settings_has_gate(f->arena, f->apis[i].feature_gates, "ImageVolume"))
			return false;
	return f->api_count > 0;
}

/* Older Kubernetes versions would silently drop the image volume that provides etcd. */
static int check_image_volumes(struct filling *f, struct kube *kube, struct err *err)
{
	enum { MIN_MINOR = 35 };
	const struct tree *version =
		kube_get(kube, f->arena, "/version", deadline_in(REQUEST_MS), err);
	const char *major = tree_string(version, "major"), *minor = tree_string(version, "minor");

	if (!version || !major || !minor || strcmp(major, "1") != 0 ||
	    strtoul(minor, NULL, 10) >= MIN_MINOR || has_image_volume_gate(f))
		return version ? 0 : -1;
	err_set(err, ERR_UNSAFE,
		"--drill needs Kubernetes 1.%d or the feature gate ImageVolume, but the cluster "
		"runs 1.%s",
		MIN_MINOR, minor);
	return err_hint(err, "omit --drill, and run drill --local on another machine");
}

/* The drill runs etcd's own programs, out of the image that the nodes have. */
static int add_drill(struct filling *f, const char *cluster, const struct member *m,
		     const struct schedule *s, struct kube *kube, struct err *err)
{
	const char *name = arena_printf(f->arena, "%s-drill", s->name);

	if (!m->image) {
		err_set(err, ERR_UNSAFE,
			"--drill takes etcd from the image of its pods, but this "
			"cluster's etcd has no pods");
		return err_hint(err, "omit --drill, and run drill --local on another machine");
	}
	fill_in(f, CRONJOB, name);
	fill_in(f, DRILL_CRON, s->drill_cron);
	fill_in(f, DRILL_SECRET, s->drill_secret);
	fill_in(f, ETCD_IMAGE, m->image);
	add_flag(f, DRILL_ARG, "from", s->save->store->to);
	add_flag(f, DRILL_ARG, "at", s->ships_wal ? "last" : NULL);
	add_flag(f, DRILL_ARG, "cluster", cluster);
	add_flag(f, DRILL_ARG, "cronjob", arena_printf(f->arena, "%s/%s", s->namespace, name));
	add_flag(f, DRILL_ARG, "push-metrics", s->push_metrics);
	add_flag(f, DRILL_ARG, "identity", s->save->plaintext ? NULL : "/keys/identity");
	template_add_all(&f->values[DRILL_ARG], &s->s3);
	return check_image_volumes(f, kube, err);
}

/*
 * The pod mounts the whole data directory, because a restore replaces the WAL's own directory.  It
 * gets nothing of --with-pki, so call this last.
 */
static int write_archive(struct filling *f, const struct cluster *cluster, struct buf *out,
			 struct err *err)
{
	const struct member *first = &cluster->members[0];
	bool fits = f->stacked && first->data_dir;

	for (size_t i = 0; i < cluster->count; i++)
		fits &= !cluster->members[i].wal_dir &&
			text_same(cluster->members[i].data_dir, first->data_dir);
	if (!fits) {
		err_set(err, ERR_UNSAFE,
			"--archive needs etcd's pods on the control planes, all with the same data "
			"directory and without --wal-dir");
		return err_hint(err, "leave the archive out (init --skip archive), and ship the "
				     "WAL from another machine: schedule --systemd --archive");
	}
	fill_in(f, WAL_DIR, first->data_dir);
	f->values[FILE_].count = f->values[FILE_TYPE].count = f->values[VOLUME].count = 0;
	return add_files(f, first, err) ? -1
					: template_fill(text_archive_yaml, f->values, out, err);
}

int manifest_write(const struct discover_settings *settings, const struct schedule *s,
		   struct kube *kube, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(discovery) struct discovery d = { .arena = NULL };

#define X(index, text) { .name = (text) },
	struct filling f = { .arena = arena, .values = { VALUE_LIST(X) } };
#undef X

	fill_in(&f, NAMESPACE, s->namespace);
	fill_in(&f, NAME, s->name);
	fill_in(&f, CRONJOB, s->name);
	fill_in(&f, CRON, s->cron);
	fill_in(&f, TIME_ZONE, s->time_zone);
	fill_in(&f, IMAGE, s->image);
	fill_in(&f, SECRET, s->secret);
	add_s3_role(&f, s->s3_role);
	fill_in(&f, S3_CA, s->s3_ca);
	fill_in(&f, CA_VOLUME, s->s3_ca ? "s3-ca" : NULL);
	if (discover_api(settings, &d, err) && !d.api_answered) /* else etcd has no pods */
		return -1;
	*err = ERR_INIT;
	const char *cluster =
		s->save->store->cluster_name ? s->save->store->cluster_name : d.cluster.name;
	const bool with_pki = s->save->with_pki == CHOICE_TRUE;
	if (find_nodes(settings, &f, &d.cluster, kube, err) ||
	    add_args(&f, cluster, &d.cluster, s, err) || (with_pki && add_pki(&f, kube, err)) ||
	    add_files(&f, &d.cluster.members[0], err) || add_nodes(&f, kube, err) ||
	    (s->drill_cron && add_drill(&f, cluster, &d.cluster.members[0], s, kube, err)) ||
	    template_fill(text_cronjob_yaml, f.values, out, err) ||
	    (s->s3_ca && template_fill(text_store_ca_yaml, f.values, out, err)) ||
	    (s->drill_cron && template_fill(text_drill_yaml, f.values, out, err)))
		return -1;
	if (with_pki)
		tell_mounts(&f);
	return s->ships_wal ? write_archive(&f, &d.cluster, out, err) : 0;
}
