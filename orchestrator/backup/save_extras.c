#include "backup/save_parts.h"

#include "cluster/cluster_uid.h"
#include "cluster/encryption_keys.h"
#include "kube/stored_object.h"
#include "pki/collect.h"
#include "service/disks.h"

enum { FINGERPRINTS_MS = 20 * 1000, PKI_MS = 120 * 1000, ETCD_MS = 10 * 1000 };

struct extras_job {
	struct save_extras *extras;
	struct discovery *found;
	size_t chosen;
	const char *prefix; /* of etcd's keys */
	const char *left_out[CLUSTER_MEMBERS_MAX];
	struct err no_kubeadm;
	uint64_t deadline; /* for the files */
};

static bool was_read(const struct host *found)
{
	return found->read || found->has_api;
}

/* A job does not see the mounts of its host.  The snapshot is good without them. */
static void read_mounts(struct node *node, struct discovery *d)
{
	const struct host *host = &d->hosts[node->index];
	struct err why = ERR_INIT;

	if (d->no_ssh || !host->read)
		return;
	if (disks_read_mounts(node, &d->cluster.members[node->index], host->arena,
			      deadline_in(FINGERPRINTS_MS), &why))
		log_at(1, "%s: %s", node->name, why.text);
}

static int read_fingerprints(struct node *node, void *arg, struct err *err)
{
	struct extras_job *job = arg;

	read_mounts(node, job->found);
	return pki_fingerprints_read(node, &job->found->hosts[node->index],
				     deadline_in(FINGERPRINTS_MS),
				     &job->extras->fingerprints[node->index], err);
}

/* From etcd, because the API server may be down. */
static int read_kubeadm(struct node *node, const struct extras_job *job, struct err *err)
{
	const uint64_t deadline = deadline_in(ETCD_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &job->found->cluster.members[node->index], deadline, err);
	scoped(buf) struct buf value = BUF_INIT(KUBE_STORED_MAX);
	scoped(mem) char *key = mem_printf("%s" KUBEADM_CONFIG_KEY, job->prefix);
	bool found = false;

	if (!client || etcd_get_value(client, key, deadline, &value, &found, err))
		return -1;
	if (!found)
		return err_set(err, ERR_ETCD, "%s does not exist", key);
	job->extras->pki.kubeadm_config =
		stored_config(stored_object_read(job->extras->pki.arena, value.data, value.len),
			      "ClusterConfiguration");
	return job->extras->pki.kubeadm_config
		       ? 0
		       : err_set(err, ERR_CONFIG, "%s is encrypted, or has no ClusterConfiguration",
				 key);
}

static int read_files(struct node *node, void *arg, struct err *err)
{
	struct extras_job *job = arg;
	const size_t i = node->index;
	const struct host *found = &job->found->hosts[i];

	if (was_read(found) &&
	    pki_files_read(node, found->read ? &job->found->cluster.members[i] : NULL,
			   job->deadline, &job->extras->pki.hosts[i], &job->left_out[i], err))
		return err_in(err, "%s", node->name);
	if (i != job->chosen || !read_kubeadm(node, job, &job->no_kubeadm) ||
	    job->no_kubeadm.code != ERR_CANCELLED)
		return 0;
	*err = job->no_kubeadm;
	return -1;
}

static void warn_of_gaps(const struct extras_job *job)
{
	const struct discovery *d = job->found;

	for (size_t i = 0; i < job->extras->pki.count; i++) {
		if (!was_read(&d->hosts[i]) && !d->no_ssh)
			log_warning("%s could not be read, so its files are not saved",
				    d->hosts[i].node.name);
		if (job->left_out[i])
			log_warning("%s: a static pod uses %s: not saved, as it is no file or "
				    "directory of at most %d MiB",
				    d->hosts[i].node.name, job->left_out[i],
				    PKI_PATH_KIB_MAX / 1024);
	}
	if (job->no_kubeadm.code)
		log_warning("kubeadm-config is not among the control plane's files: %s",
			    job->no_kubeadm.text);
	if (job->extras->pki.lacks)
		log_warning("the nodes do not have %s: a rebuild needs that too, so keep it safe",
			    job->extras->pki.lacks);
}

static const char *find_saved_keys(const struct pki_archive *pki)
{
	const struct pki_host *host = &pki->hosts[pki->with_keys];
	const struct tar_entry *config = pki_host_find(host, host->api.encryption_config);
	struct key_names names = { .incomplete = false };

	if (config && (!key_names_add_config(&names, config->data) || names.incomplete))
		return NULL;
	return arena_strdup(pki->arena, names.list);
}

/* before: has the fingerprints that the metadata will have. */
static int read_pki(struct extras_job *job, const bool which[], const struct metadata *before,
		    struct err *err)
{
	struct pki_archive *pki = &job->extras->pki;
	struct err errs[CLUSTER_MEMBERS_MAX];

	pki->arena = arena_new();
	for (; pki->count < cluster_host_count(&job->found->cluster); pki->count++)
		pki_host_init(&pki->hosts[pki->count], job->found->hosts[pki->count].node.name);
	fleet_each(job->found->fleet, read_files, job, which, errs, NULL, NULL);
	for (size_t i = 0; i < pki->count; i++)
		if (which[i] && errs[i].code && err->code != ERR_CANCELLED)
			*err = errs[i];
	if (err->code || pki_archive_check(pki, before, err))
		return -1;
	warn_of_gaps(job);
	job->extras->saved_keys = find_saved_keys(pki);
	job->extras->with_pki = true;
	return 0;
}

static bool has_control_plane(const struct discovery *d)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		if (d->hosts[i].has_api && d->hosts[i].api.ca_file)
			return true;
	return false;
}

/* Unless they are asked for, the files are saved where SSH leads to a control plane. */
static bool wants_pki(const struct save_settings *settings, const struct save_target *target,
		      const struct discovery *d)
{
	if (settings->with_pki == CHOICE_TRUE)
		return true;
	if (!target->takes_pki || d->no_ssh)
		return false;
	if (!has_control_plane(d) && !settings->quiet)
		log_notice("No control plane was read, so its files and keys are not saved.");
	return has_control_plane(d);
}

int save_extras_read(struct save *save, size_t chosen, struct err *err)
{
	struct save_extras *extras = &save->extras;
	struct discovery *found = save->found;
	struct extras_job job = { extras, found, chosen, .prefix = discover_key_prefix(found) };
	struct metadata before = { .cluster.ca_fingerprint = found->cluster.ca_fingerprint };
	bool read[CLUSTER_MEMBERS_MAX] = { false };
	size_t old_warnings = found->warning_count;
	struct err *why = &extras->pki_err;

	extras->began = now_ms();
	for (size_t i = 0; i < cluster_host_count(&found->cluster); i++)
		read[i] = was_read(&found->hosts[i]) || i == chosen;
	if (fleet_run(found->fleet, read_fingerprints, &job, read, err))
		return -1;
	extras->uid = cluster_uid(found, false);
	pki_fingerprints_common(found, extras->fingerprints, before.fingerprints);
	for (size_t i = old_warnings; i < found->warning_count; i++)
		log_warning("%s", found->warnings[i]);
	/* A mount that hangs must not use up the time of the snapshot. */
	const uint64_t now = now_ms(), deadline = save->deadline;
	job.deadline = deadline_sooner(deadline > now ? now + (deadline - now) / 2 : now, PKI_MS);
	if (!wants_pki(save->settings, save->target, found) || !read_pki(&job, read, &before, why))
		return 0;
	if (why->code == ERR_CANCELLED) {
		*err = *why;
		return -1;
	}
	if (why->code == ERR_CORRUPT) /* that would blame the snapshot */
		why->code = ERR_REMOTE;
	if (!why->hint[0])
		err_hint(why, "%s; save --with-pki=false saves only the snapshot",
			 has_control_plane(found) ? "fix that on the node"
						  : "run save on a control plane, or name one in "
						    "--nodes");
	return 0;
}

/*
 * The names in the stream may include keys that were dropped properly.  Only if that could matter
 * is each value read again.  A CronJob may not read the configuration, but one key alone is surely
 * in use.
 */
int save_find_needed_keys(struct save *save, size_t member, struct err *err)
{
	struct save_part *part = &save->parts[member];
	const struct key_names *seen = &part->stream.keys;
	struct err why = ERR_INIT;
	char lost[KEY_NAME_SIZE];

	if (!seen->list[0])
		return 0;
	part->needed_keys = seen->list;
	const char *configured = encryption_keys_configured(save->found);
	const bool is_in_doubt =
		seen->incomplete || (configured ? key_names_lack(configured, seen->list, lost)
						: strchr(seen->list, ' ') != NULL);
	if (!is_in_doubt || part->stream.file)
		return 0;
	const char *needed = encryption_keys_needed(save->found, member, part->stream.age.revision,
						    save->deadline, &why);
	if (why.code == ERR_CANCELLED) {
		*err = why;
		return -1;
	}
	if (!needed) {
		log_warning("cannot tell which encryption keys the data still needs, so the "
			    "metadata may name too many: %s",
			    why.text);
		return 0;
	}
	part->needed_keys = *needed ? needed : NULL;
	if (configured && key_names_lack(configured, needed, lost))
		log_warning("the data needs the encryption key %s, which an API server lacks; "
			    "kubectl etcd-backup status --from STORE names the last files with it",
			    lost);
	return 0;
}
