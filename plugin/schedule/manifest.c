#include "plugin/schedule/manifest.h"

#include "kube/static_pod.h"
#include "verbs/paths.h"

#include <stdlib.h>
#include <string.h>

#define CONTROL_PLANE "node-role.kubernetes.io/control-plane"

enum { REQUEST_MS = 10 * 1000 };

extern const char text_cronjob_yaml[], text_drill_yaml[]; /* embedded by the Makefile */

/* The template's placeholders, as indexes into filling.values. */
enum value {
	NAMESPACE,
	NAME,
	CRON,
	TIME_ZONE,
	IMAGE,
	SECRET,
	NODE_LABEL,
	NODE,
	TAINT,
	EFFECT,
	ARG,
	VOLUME,
	FILE_,
	CRONJOB,
	DRILL_CRON,
	DRILL_ARG,
	DRILL_SECRET,
	ETCD_IMAGE,
	VALUES
};

struct filling {
	struct arena *arena;
	struct template_value values[VALUES + 1];
};

static void fill_in(struct filling *f, enum value value, const char *item)
{
	template_add(&f->values[value], item);
}

static void add_flag_to(struct filling *f, enum value list, const char *name, const char *value)
{
	if (value)
		fill_in(f, list, arena_printf(f->arena, "--%s=%s", name, value));
}

static void add_flag(struct filling *f, const char *name, const char *value)
{
	add_flag_to(f, ARG, name, value);
}

/* Validates the arguments as `save` does, so that a mistake shows now and not every night. */
static int add_args(struct filling *f, const char *cluster, const struct cluster *members,
		    const struct schedule *s, struct err *err)
{
	scoped(save_target) struct save_target target = { .arena = NULL };
	const char *endpoints = NULL;

	add_flag(f, "to", s->save->store->to);
	add_flag(f, "cluster", cluster);
	for (size_t i = 0; i < members->count; i++)
		endpoints =
			arena_join_list(f->arena, endpoints, ",", members->members[i].client_url);
	add_flag(f, "endpoints", endpoints);
	add_flag(f, "cronjob", arena_printf(f->arena, "%s/%s", s->namespace, s->name));
	add_flag(f, "push-metrics", s->push_metrics);
	template_add_all(&f->values[ARG], &s->s3);
	template_add_all(&f->values[ARG], &s->keep);
	add_flag(f, "prune", s->keep.count ? "true" : NULL);
	if (s->keep.count && prune_check(s->prune, err))
		return err_in(err, "--prune");
	if (save_target_init(&target, s->save, err))
		return -1;
	for (size_t i = 0; i < target.recipients.count; i++) {
		char text[AGE_RECIPIENT_TEXT];
		age_recipient_text(target.recipients.items[i], text);
		add_flag(f, "encrypt-to", text);
	}
	add_flag(f, "plaintext", s->save->plaintext ? "true" : NULL);
	return 0;
}

static void add_file(struct filling *f, const char *path)
{
	if (!path)
		return;
	for (size_t i = 0; i < f->values[FILE_].count; i++)
		if (strcmp(f->values[FILE_].items[i], path) == 0)
			return;
	fill_in(f, FILE_, path);
	fill_in(f, VOLUME, arena_printf(f->arena, "file-%zu", f->values[FILE_].count));
}

/*
 * Mounts the host files that the job reads: etcd's manifest and client certificate and, for the
 * recipe, the API server's manifest and public keys.
 */
static int add_files(struct filling *f, const struct member *m, struct kube *kube, struct err *err)
{
	struct apiserver api = { .etcd_servers = NULL };
	const struct tree *pods =
		kube_pods(kube, f->arena, "component=kube-apiserver", deadline_in(REQUEST_MS), err);

	if (!pods || (pods->first && static_pod_apiserver(f->arena, pods->first, &api, err)))
		return -1;
	add_file(f, MANIFESTS "/etcd.yaml");
	add_file(f, m->ca_file);
	add_file(f, m->cert_file);
	add_file(f, m->key_file);
	if (!pods->first)
		return 0;
	add_file(f, MANIFESTS "/kube-apiserver.yaml");
	add_file(f, api.ca_file);
	add_file(f, api.front_proxy_ca);
	if (api.token_key && text_ends(api.token_key, ".pub")) /* it may be a private key */
		add_file(f, api.token_key);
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
static int add_nodes(struct filling *f, const struct cluster *members, struct kube *kube,
		     struct err *err)
{
	bool labelled = true;

	for (size_t i = 0; i < members->count; i++) {
		const char *path =
			arena_printf(f->arena, "/api/v1/nodes/%s", members->members[i].node);
		const struct tree *node =
			kube_get(kube, f->arena, path, deadline_in(REQUEST_MS), err);
		if (!node)
			return -1;
		labelled &= tree_at(node, "metadata", "labels", CONTROL_PLANE, NULL) != NULL;
		add_taints(f, tree_at(node, "spec", "taints", NULL));
	}
	if (labelled)
		fill_in(f, NODE_LABEL, CONTROL_PLANE);
	for (size_t i = 0; !labelled && i < members->count; i++)
		fill_in(f, NODE, members->members[i].node);
	return 0;
}

/* Older Kubernetes versions would silently drop the image volume that provides etcd. */
static int check_image_volumes(struct filling *f, struct kube *kube, struct err *err)
{
	enum { MIN_MINOR = 35 };
	const struct tree *version =
		kube_get(kube, f->arena, "/version", deadline_in(REQUEST_MS), err);
	const char *major = tree_string(version, "major"), *minor = tree_string(version, "minor");

	if (!version || !major || !minor || strcmp(major, "1") != 0 ||
	    strtoul(minor, NULL, 10) >= MIN_MINOR)
		return version ? 0 : -1;
	err_set(err, ERR_UNSAFE,
		"--drill needs Kubernetes 1.%d or later, but the cluster runs 1.%s", MIN_MINOR,
		minor);
	return err_hint(err, "omit --drill, and run drill --local on another machine");
}

/* The drill runs etcd's own programs, out of the image that the nodes have. */
static int add_drill(struct filling *f, const char *cluster, const struct member *m,
		     const struct schedule *s, struct kube *kube, struct err *err)
{
	const char *name = arena_printf(f->arena, "%s-drill", s->name);

	fill_in(f, CRONJOB, name);
	fill_in(f, DRILL_CRON, s->drill_cron);
	fill_in(f, DRILL_SECRET, s->drill_secret);
	fill_in(f, ETCD_IMAGE, m->image);
	add_flag_to(f, DRILL_ARG, "from", s->save->store->to);
	add_flag_to(f, DRILL_ARG, "cluster", cluster);
	add_flag_to(f, DRILL_ARG, "cronjob", arena_printf(f->arena, "%s/%s", s->namespace, name));
	add_flag_to(f, DRILL_ARG, "push-metrics", s->push_metrics);
	add_flag_to(f, DRILL_ARG, "identity", s->save->plaintext ? NULL : "/keys/identity");
	template_add_all(&f->values[DRILL_ARG], &s->s3);
	return check_image_volumes(f, kube, err);
}

int manifest_write(const struct discover_settings *settings, const struct schedule *s,
		   struct kube *kube, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(discovery) struct discovery d = { .arena = NULL };
	struct filling f = { .arena = arena,
			     .values = { [NAMESPACE] = { .name = "namespace" },
					 [NAME] = { .name = "name" },
					 [CRON] = { .name = "cron" },
					 [TIME_ZONE] = { .name = "time-zone" },
					 [IMAGE] = { .name = "image" },
					 [SECRET] = { .name = "secret" },
					 [NODE_LABEL] = { .name = "node-label" },
					 [NODE] = { .name = "node" },
					 [TAINT] = { .name = "taint" },
					 [EFFECT] = { .name = "effect" },
					 [ARG] = { .name = "arg" },
					 [VOLUME] = { .name = "volume" },
					 [FILE_] = { .name = "file" },
					 [CRONJOB] = { .name = "cronjob" },
					 [DRILL_CRON] = { .name = "drill-cron" },
					 [DRILL_ARG] = { .name = "drill-arg" },
					 [DRILL_SECRET] = { .name = "drill-secret" },
					 [ETCD_IMAGE] = { .name = "etcd-image" } } };

	fill_in(&f, NAMESPACE, s->namespace);
	fill_in(&f, NAME, s->name);
	fill_in(&f, CRONJOB, s->name);
	fill_in(&f, CRON, s->cron);
	fill_in(&f, TIME_ZONE, s->time_zone);
	fill_in(&f, IMAGE, s->image);
	fill_in(&f, SECRET, s->secret);
	if (discover_api(settings, &d, err))
		return -1;
	const char *cluster =
		s->save->store->cluster_name ? s->save->store->cluster_name : d.cluster.name;
	if (add_args(&f, cluster, &d.cluster, s, err) ||
	    add_files(&f, &d.cluster.members[0], kube, err) ||
	    add_nodes(&f, &d.cluster, kube, err) ||
	    (s->drill_cron && add_drill(&f, cluster, &d.cluster.members[0], s, kube, err)) ||
	    template_fill(text_cronjob_yaml, f.values, out, err))
		return -1;
	return s->drill_cron ? template_fill(text_drill_yaml, f.values, out, err) : 0;
}
