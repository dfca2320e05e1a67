#include "plugin/save/save.h"

#include "plugin/cli/output.h"
#include "plugin/cluster/cluster_uid.h"

#include <stdio.h>
#include <string.h>

enum { FINGERPRINTS_MS = 20 * 1000, PKI_MS = 120 * 1000, ETCD_MS = 10 * 1000 };

struct extras_job {
	struct save_extras *extras;
	struct discovery *found;
	size_t chosen;
	const char *prefix; /* of etcd's keys */
};

/* A snapshot without kubeadm-config is still a snapshot: only Ctrl-C is an error. */
static int read_kubeadm(struct node *node, const struct extras_job *job, struct err *err)
{
	const struct member *member = &job->found->cluster.members[node->index];
	struct save_extras *extras = job->extras;
	uint64_t deadline = deadline_in(ETCD_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline, err);

	if (client && !pki_files_kubeadm(client, job->prefix, deadline, &extras->pki, err))
		return 0;
	if (err->code == ERR_CANCELLED)
		return -1;
	snprintf(extras->no_kubeadm, sizeof(extras->no_kubeadm), "%.199s", err->text);
	*err = ERR_INIT;
	return 0;
}

/* Whether one of the hosts that were read is a control plane. */
static bool has_control_plane(const struct discovery *d)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		if (d->found[i].has_api || d->found[i].lacks_api)
			return true;
	return false;
}

static int read_node(struct node *node, void *arg, struct err *err)
{
	struct extras_job *job = arg;
	struct save_extras *extras = job->extras;
	struct found_node found = job->found->found[node->index];

	/* an archive without the cluster's keys must not pass for one */
	found.lacks_api |= !has_control_plane(job->found);
	if (pki_fingerprints_read(node, &found, deadline_in(FINGERPRINTS_MS),
				  &extras->fingerprints[node->index], err))
		return -1;
	if (extras->with_pki && !extras->pki.left_out[node->index] &&
	    pki_files_read(node, &found, &job->found->cluster.members[node->index],
			   deadline_in(PKI_MS), &extras->pki, err))
		return -1;
	return extras->with_pki && node->index == job->chosen ? read_kubeadm(node, job, err) : 0;
}

int save_extras_read(struct save_extras *extras, const struct save_settings *settings,
		     struct discovery *found, size_t chosen, struct err *err)
{
	struct extras_job job = { extras, found, chosen, discover_key_prefix(found) };
	bool read[CLUSTER_MEMBERS_MAX] = { false };
	size_t old_warnings = found->warning_count;
	const char *prints[RECIPE_FINGERPRINTS];

	extras->began = now_ms();
	extras->with_pki = settings->with_pki;
	pki_files_init(&extras->pki);
	for (size_t i = 0; i < cluster_host_count(&found->cluster); i++) {
		extras->pki.left_out[i] = !found->found[i].read && !found->found[i].has_api;
		read[i] = !extras->pki.left_out[i] || i == chosen;
		if (extras->pki.left_out[i] && extras->with_pki)
			discover_warn(
				found,
				"--with-pki: %s could not be read, so its files are not saved",
				found->nodes[i].name);
	}
	if (fleet_run(found->fleet, read_node, &job, read, err))
		return -1;
	extras->uid = cluster_uid(found, false);
	pki_fingerprints_common(found, extras->fingerprints, prints);
	for (size_t i = old_warnings; i < found->warning_count; i++)
		print_warning("%s", found->warnings[i]);
	if (extras->no_kubeadm[0])
		print_warning("--with-pki: kubeadm-config is not saved: %s", extras->no_kubeadm);
	return 0;
}

int save_extras_put(const struct save_extras *extras, const struct discovery *found,
		    const struct save_target *target, const struct save_object *object,
		    struct seal *seal, struct err *err)
{
	if (!extras->with_pki)
		return 0;
	scoped(store_put) struct store_put *put = store_put(object->store, object->pki, err);
	if (put && !seal_init(seal, &target->seal, store_put_sink(put), err) &&
	    !pki_files_write(&extras->pki, found->nodes, cluster_host_count(&found->cluster),
			     seal->first, err))
		return 0;
	store_put_stop(put);
	seal_release(seal); /* before `put`, to which it writes */
	return err_in(err,
		      "the control plane's files could not be stored, so the snapshot is not kept");
}

void save_extras_fill(const struct save_extras *extras, struct discovery *found,
		      struct recipe *recipe)
{
	recipe->took_ms = now_ms() - extras->began;
	recipe->cluster_uid = extras->uid;
	pki_fingerprints_common(found, extras->fingerprints, recipe->fingerprints);
}

void save_extras_release(struct save_extras *extras)
{
	pki_files_release(&extras->pki);
}
