#include "cluster/job_image.h"

#include "node/scripts.h"

#define ARCHIVE "/var/lib/kubectl-etcd-backup/image.tar"
enum { LOAD_MS = 10 * 60 * 1000 };

/* The layers are compressed, so this text is only in index.json. */
const char *job_image_name(const struct buf *archive, struct arena *arena, struct err *err)
{
	static const char key[] = "\"io.containerd.image.name\":\"";
	const char *at = memmem(buf_str(archive), archive->len, key, strlen(key));
	const char *name =
		at ? arena_strndup(arena, at + strlen(key), strcspn(at + strlen(key), "\"")) : "";

	/* Kubernetes would complete a short name, and always pull "latest". */
	if (strchr(name, '/') && strchr(name, ':') && !text_ends(name, ":latest"))
		return name;
	err_set(err, ERR_CONFIG,
		"it is no OCI archive of an image that is called HOST/NAME:VERSION");
	err_hint(err, "take etcd-backup-image.tar from a release, or build it with `make image`");
	return NULL;
}

static int load_on_node(struct node *node, void *arg, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct buf *archive = arg;
	const char *name = job_image_name(archive, arena, err);

	if (!name ||
	    node_run_writing(node, argv(SH(load_image), ARCHIVE, name),
			     &(struct node_input){ -1, archive->data, archive->len },
			     argv(ARCHIVE, "/var/lib/containerd"), deadline_in(LOAD_MS), err))
		return err_in(err, "cannot load the jobs' image");
	return 0;
}

int job_image_load(const struct discovery *d, struct buf *archive, struct err *err)
{
	bool only[FLEET_MAX] = { false };

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		only[i] = d->hosts[i].has_api;
	return fleet_run(d->fleet, load_on_node, archive, only, err);
}

int job_image_pass_on(const struct discovery *peers, const struct discovery *d, struct err *err)
{
	struct err why = ERR_INIT;

	for (size_t i = 0; i < cluster_host_count(&peers->cluster); i++) {
		scoped(buf) struct buf archive = BUF_INIT(JOB_IMAGE_MAX);
		struct node *node = fleet_node(peers->fleet, i);
		bool found;
		if (!peers->hosts[i].has_api)
			continue;
		if (node_exists(node, ARCHIVE, deadline_in(LOAD_MS), &found, &why) ||
		    (found && node_read(node, ARCHIVE, deadline_in(LOAD_MS), &archive, &why)))
			err_in(&why, "cannot get the jobs' image from %s", node->name);
		else if (found)
			return job_image_load(d, &archive, err);
	}
	*err = why;
	return why.code ? -1 : 0;
}
