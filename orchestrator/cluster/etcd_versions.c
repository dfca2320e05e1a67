#include "cluster/etcd_versions.h"

#include "snapshot/database_copy.h"
#include "steps/paths.h"

#include <stdlib.h>

/* Encoded as by version_number(). */
enum {
	OLDEST_SUPPORTED = 3005,
	FIRST_WITH_STORAGE_VERSION = 3006, /* and rejects a database with a newer one */
	NEWEST_KNOWN = 3007,
};

/* "3.6.1" as 3006; 0: not a version. */
static unsigned long version_number(const char *version)
{
	char *end = NULL;
	unsigned long major = version && text_minor_len(version) ? strtoul(version, &end, 10) : 0;

	return major ? major * 1000 + strtoul(end + 1, NULL, 10) : 0;
}

int etcd_versions_check_supported(const struct discovery *d, struct err *err)
{
	for (size_t i = 0; i < d->cluster.count; i++) {
		const char *version = d->cluster.members[i].version;
		unsigned long own = version_number(version);
		/* an image's tag may be a version of something else: "1.4" */
		if (own / 1000 != 3 || own >= OLDEST_SUPPORTED)
			continue;
		err_set(err, ERR_UNSAFE, "%s runs etcd %s; the oldest supported version is 3.5",
			d->hosts[i].node.name, version);
		return err_hint(err,
				"upgrade the cluster first (Kubernetes 1.22 ships etcd 3.5), or "
				"save and restore manually with the etcdctl from its etcd image");
	}
	return 0;
}

int etcd_versions_check_known(const char *version, struct err *err)
{
	if (version_number(version) <= NEWEST_KNOWN)
		return 0;
	err_set(err, ERR_UNSAFE,
		"etcd %s is newer than 3.7, the last whose files this plugin can write", version);
	return err_hint(err, "upgrade the plugin, or restore a snapshot with that etcd's etcdutl: "
			     "see \"A newer etcd\" in docs/versions.md");
}

int etcd_versions_check_writable(const struct discovery *d, const char *of_data, struct err *err)
{
	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct member *m = &d->cluster.members[i];
		const char *version = m->version;
		struct bolt_info info;
		/* A systemd unit has no tag, and a tag may be a version of something else. */
		if (m->data_dir && !d->hosts[i].answers && version_number(version) / 1000 != 3) {
			scoped(mem) char *path = path_database(m->data_dir);
			struct database_file file = { .node = fleet_node(d->fleet, i),
						      .path = path };
			version = !d->hosts[i].read || database_file_info(&file, &info, NO_ERR)
					  ? of_data
					  : info.storage_version;
		}
		if (etcd_versions_check_known(version, err))
			return err_in(err, "%s", d->hosts[i].node.name);
	}
	return 0;
}

char *etcd_versions_warning(struct arena *arena, const char *before, const char *here)
{
	return arena_printf(arena,
			    "the snapshot was taken from etcd %s, but a different minor version is "
			    "running here: %s; an older etcd may refuse the data of a newer one",
			    before, here);
}

void etcd_versions_compare(struct discovery *d, const char *before)
{
	const char *others = NULL;

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct member *m = &d->cluster.members[i];
		if (text_minor_differs(m->version, before))
			others = arena_join_list(
				d->arena, others, ", ",
				arena_printf(d->arena, "%s %s", m->name, m->version));
	}
	if (others)
		discover_warn(d, "%s", etcd_versions_warning(d->arena, before, others));
}

int etcd_versions_check_storage(struct discovery *d, const char *version, struct err *err)
{
	unsigned long needed = version_number(version);
	int len = (int)text_minor_len(version);

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct member *m = &d->cluster.members[i];
		unsigned long own = version_number(m->version);
		if (!own || own >= needed)
			continue;
		if (own >= FIRST_WITH_STORAGE_VERSION) {
			err_set(err, ERR_UNSAFE,
				"%s runs etcd %s, which cannot read a database of storage version "
				"%s",
				m->name, m->version, version);
			return err_hint(err,
					"upgrade etcd here to %.*s first; or, on a cluster that "
					"still runs %.*s: etcdctl downgrade enable %.*s, take a "
					"new snapshot a minute later, etcdctl downgrade cancel",
					len, version, len, version, (int)text_minor_len(m->version),
					m->version);
		}
		/* etcd 3.5 ignores the storage version, but keeps it, and 3.6 would reject it. */
		if (needed > FIRST_WITH_STORAGE_VERSION)
			discover_warn(
				d,
				"the snapshot is from etcd %.*s: etcd %s serves it, but can later "
				"be upgraded only to %.*s, not to a version between them",
				len, version, m->version, len, version);
	}
	return 0;
}

int etcd_versions_check_defrag(const char *version, struct err *err)
{
	if (strncmp(version, "3.5.", 4) != 0 || strspn(version + 4, "0123456789") != 1 ||
	    version[4] > '5')
		return 0;
	err_set(err, ERR_UNSAFE,
		"etcd %s can corrupt its data if it crashes during defragmentation", version);
	return err_hint(err, "upgrade etcd to 3.5.6 or later first");
}
