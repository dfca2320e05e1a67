/* discover: shows the members and where their data is. */
#include "cluster/member_state.h"
#include "plugin/cli/options.h"

static struct tree *member_tree(struct arena *arena, const struct member *m, const struct host *f)
{
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "name", m->name);
	tree_set_string(arena, map, "node", m->node);
	tree_set_string(arena, map, "address", m->address);
	tree_set_string(arena, map, "pod", m->pod);
	tree_set_string(arena, map, "unit", m->unit);
	tree_set_string(arena, map, "clientURL", m->client_url);
	tree_set_string(arena, map, "peerURLs", m->peer_url);
	tree_set_string(arena, map, "caFile", m->ca_file);
	tree_set_string(arena, map, "certFile", m->cert_file);
	tree_set_string(arena, map, "keyFile", m->key_file);
	tree_set_string(arena, map, "dataDir", m->data_dir);
	tree_set_string(arena, map, "walDir", m->wal_dir);
	tree_set_string(arena, map, "image", m->image);
	tree_set_string(arena, map, "version", m->version);
	tree_set_number(arena, map, "quota", m->quota);
	tree_set_bool(arena, map, "initialCorruptCheck", m->corrupt_check);
	tree_set_bool(arena, map, "answers", member_runs(f));
	tree_set_string(arena, map, "role", f->role);
	if (member_runs(f)) {
		tree_set_number(arena, map, "revision", f->status.revision);
		tree_set_number(arena, map, "dbSize", f->status.db_size);
		tree_set_string(arena, map, "error",
				f->reported_problem[0] ? f->reported_problem : NULL);
	}
	return map;
}

static struct tree *members_tree(struct arena *arena, const struct discovery *d)
{
	struct tree *members = tree_list(arena);

	for (size_t i = 0; i < d->cluster.count; i++)
		tree_add(members, member_tree(arena, &d->cluster.members[i], &d->hosts[i]));
	return members;
}

static const char *roles_text(const struct host *f)
{
	return f->no_member ? "apiserver" : f->has_api ? "etcd,apiserver" : "etcd";
}

static struct tree *host_tree(struct arena *arena, const struct discovery *d, size_t i)
{
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "node", d->hosts[i].node.name);
	tree_set_string(arena, map, "address", d->hosts[i].node.address);
	tree_set_string(arena, map, "roles", roles_text(&d->hosts[i]));
	return map;
}

static int print_document(struct arena *arena, const struct discovery *d,
			  const struct options *opts, struct err *err)
{
	const struct cluster *c = &d->cluster;
	struct tree *top = tree_map(arena), *warnings = tree_list(arena);
	struct tree *hosts = tree_list(arena);

	for (size_t i = 0; i < d->warning_count; i++)
		tree_add(warnings, tree_new_string(arena, d->warnings[i]));
	tree_set_kind(arena, top, "Cluster");
	tree_set_string(arena, top, "name", c->name);
	tree_set_id(arena, top, "id", c->id);
	tree_set_string(arena, top, "caFingerprint", c->ca_fingerprint);
	tree_set_string(arena, top, "kubernetesVersion", c->kubernetes_version);
	tree_set_string(arena, top, "externalEtcd",
			c->other_count ? d->hosts[c->count].api.etcd_servers : NULL);
	for (size_t i = 0; i < cluster_host_count(c); i++)
		tree_add(hosts, host_tree(arena, d, i));
	tree_set(arena, top, "hosts", hosts);
	tree_set(arena, top, "members", members_tree(arena, d));
	tree_set(arena, top, "warnings", warnings);
	return print_tree(top, opts->print.output, err);
}

static void print_members(struct arena *arena, const struct discovery *d,
			  const struct options *opts)
{
	static const struct column columns[] = {
		{ "NAME", .key = "node" },
		{ "ADDRESS", .key = "address" },
		{ "RUNS", .key = "roles" },
		{ "ETCD", .key = "version" },
		{ "ROLE", .key = "role" },
		{ "DB", .key = "dbSize", .size = true },
		{ "HEALTH", .key = "health", .good = " ok " },
		{ "DATA-DIR", .key = "dataDir" },
		{ "MEMBER", .key = "name", .wide = true },
		{ "CLIENT-URL", .key = "clientURL", .wide = true },
		{ "PEER-URL", .key = "peerURLs", .wide = true },
		{ "WAL-DIR", .key = "walDir", .wide = true },
		{ "UNIT", .key = "unit", .wide = true },
		{ "IMAGE", .key = "image", .wide = true },
		{ "CERT", .key = "certFile", .wide = true },
		{ 0 },
	};
	struct tree *members = members_tree(arena, d), *row = members->first;

	for (size_t i = 0; row; row = row->next, i++) {
		const struct host *f = &d->hosts[i];
		tree_set_string(arena, row, "roles", roles_text(f));
		tree_set_string(arena, row, "health",
				f->refused_by_auth       ? "refused"
				: f->not_asked           ? "unknown"
				: !member_runs(f)        ? "down"
				: f->reported_problem[0] ? f->reported_problem
							 : "ok");
	}
	for (size_t i = d->cluster.count; i < cluster_host_count(&d->cluster); i++)
		tree_add(members, host_tree(arena, d, i));
	print_list(members, columns, &opts->print);
}

static int cmd_discover(const struct options *opts, struct err *err)
{
	scoped(discovery) struct discovery d = { .needs = NEED_REACHABLE_HOSTS,
						 .use_earlier_nodes = true };
	scoped(arena) struct arena *arena = arena_new();

	if (discover(&opts->discover, NULL, &d, err))
		return -1;
	discover_log_warnings(&d);
	for (size_t i = 0; i < cluster_host_count(&d.cluster); i++)
		if (!d.hosts[i].read && d.hosts[i].why_no_answer[0])
			print_warning("%s: %s", d.hosts[i].node.name, d.hosts[i].why_no_answer);
	if (output_is_document(opts->print.output))
		return print_document(arena, &d, opts, err);
	if (opts->print.output == OUTPUT_NAME)
		for (size_t i = 0; i < d.cluster.count; i++)
			print_line("member/%s", d.cluster.members[i].name
							? d.cluster.members[i].name
							: d.hosts[i].node.name);
	else
		print_members(arena, &d, opts);
	return print_flush(err);
}

const struct command discover_command = {
	.name = "discover",
	.about = "Show the etcd members and where their data is",
	.details =
		"Finds the etcd nodes through the Kubernetes API, or uses those in --nodes.\n"
		"The API servers' --etcd-servers name the hosts of an external etcd.  Then reads\n"
		"the manifests or the systemd unit on each over SSH, and warns of inconsistencies.",
	.examples = "  # Show the members\n"
		    "  kubectl etcd-backup discover --ssh-user root\n"
		    "\n"
		    "  # All details, for a script\n"
		    "  kubectl etcd-backup discover -o json\n",
	.flags = { output_flags, ssh_flags, cluster_flags },
	.run = cmd_discover,
};
