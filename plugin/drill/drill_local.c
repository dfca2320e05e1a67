/*
 * All members run on the local machine, listen only on 127.0.0.1, and require the drill's
 * certificate.
 */
#include "plugin/drill/drill.h"

#include "base/memory_room.h"
#include "cluster/etcd_versions.h"
#include "node/node_local.h"
#include "plugin/run/run_playbook.h"

enum { CERTIFICATE_HOURS = 25, VERSION_MS = 10 * 1000 };

/* Besides its database each member has two preallocated WAL files of 64 MiB. */
static const uint64_t WAL_BYTES = 128ull << 20;

/*
 * When memory runs out the kernel may kill any process.  On a tmpfs the WAL files use memory, too;
 * the database counts only once, because etcd maps it.
 */
static int check_room(const struct drill *d, struct scratch *s, struct err *err)
{
	const uint64_t members = d->report.members, db_size = d->plan.snapshot.file.db_size;
	uint64_t ignored;
	bool in_memory;

	if (temp_dir_free_space(s->local, &ignored, &in_memory, err) ||
	    s->driver->check_disk(s, members * (db_size + WAL_BYTES), 0, err))
		return err_hint(err, "choose a directory with more space with --scratch DIR");
	const uint64_t room = memory_room(""), need = members * (scratch_etcd_memory(db_size) +
								 (in_memory ? WAL_BYTES : 0));
	if (room < need) {
		err_set(err, ERR_FILE, "%s of memory is available, but %s are needed%s%s",
			SIZE_TEXT(room), SIZE_TEXT(need), in_memory ? " with the data in " : "",
			in_memory ? s->local : "");
		return err_hint(
			err,
			"%s%sdrill on a machine with more memory, or without --local on the nodes",
			members > 1 ? "use fewer members with --members N, " : "",
			in_memory ? "use a directory on disk with --scratch DIR, " : "");
	}
	if (!in_memory && !d->settings->print->quiet)
		print_warning("until the drill ends, the cluster's data is stored in plain text on "
			      "the disk of %s; --scratch /dev/shm keeps it in memory",
			      s->local);
	return 0;
}

static int open_scratch(struct drill *d, struct temp_dir *directory, struct scratch *s,
			struct err *err)
{
	const struct scratch_settings settings = { .etcd = d->settings->plan->pitr->etcd,
						   .etcdutl = d->settings->plan->etcdutl,
						   .directory = d->settings->scratch };
	char etcd[SCRATCH_VERSION_SIZE], etcdutl[SCRATCH_VERSION_SIZE];

	if (scratch_local_open(&settings, "drill", directory, s, err))
		return err_hint(err, err->cause == CAUSE_MISSING
					     ? "pass etcd and etcdutl of the cluster's version "
					       "with --etcd FILE and --etcdutl FILE"
					     : "choose a writable directory with --scratch DIR");
	s->node = &d->discovery.hosts[0].node;
	if (scratch_version(s, SCRATCH_ETCD, "--version", deadline_in(VERSION_MS), etcd, err) ||
	    scratch_version(s, SCRATCH_ETCDUTL, "version", deadline_in(VERSION_MS), etcdutl, err))
		return -1;
	d->report.etcd = arena_strdup(d->plan.arena, etcd);
	d->report.restored_by = arena_printf(d->plan.arena, "etcdutl %s", etcdutl);
	return check_room(d, s, err);
}

/* The drill only tests the local machine's etcd: warns if the cluster ran another minor version. */
static void compare_versions(struct drill *d)
{
	const struct snapshot *snapshot = &d->plan.snapshot;
	const char *agreed = d->snapshot.side_effects.version;
	const char *before =
		snapshot->has_metadata && text_minor_len(snapshot->metadata.etcd_version)
			? snapshot->metadata.etcd_version
			: arena_strndup(d->plan.arena, agreed, text_minor_len(agreed));

	if (text_minor_differs(before, d->report.etcd))
		discover_warn(&d->discovery, "%s",
			      etcd_versions_warning(d->plan.arena, before, d->report.etcd));
	discover_log_warnings(&d->discovery);
}

/* One certificate is enough: the members and we are the same party. */
static int write_certificate(const struct temp_dir *scratch, struct err *err)
{
	scoped(certificate) struct certificate one = { .ca = BUF_INIT(1) };

	/* the CN "root" is etcd's root user, in case the snapshot has auth enabled */
	if (certificate_make("root", "127.0.0.1", CERTIFICATE_HOURS, &one, err) ||
	    temp_dir_write(scratch, "ca.crt", one.ca.data, one.ca.len, err) ||
	    temp_dir_write(scratch, "drill.crt", one.cert.data, one.cert.len, err))
		return -1;
	return temp_dir_write(scratch, "drill.key", one.key.data, one.key.len, err);
}

/* Creates a node per member, and catches Ctrl-C so that the scratch directory is always removed. */
static int make_nodes(struct drill *d, struct err *err)
{
	const struct snapshot *snapshot = &d->plan.snapshot;
	struct discovery *found = &d->discovery;
	const size_t count = d->settings->members     ? d->settings->members
			     : snapshot->has_metadata ? snapshot->metadata.cluster.count
						      : 1;

	found->arena = arena_new();
	found->cluster =
		(struct cluster){ .arena = found->arena,
				  .name = snapshot->has_metadata ? snapshot->metadata.cluster.name
								 : snapshot->name,
				  .count = count };
	for (size_t i = 0; i < count; i++) {
		found->cluster.members[i].name = arena_printf(found->arena, "drill-%zu", i + 1);
		node_local_init(&found->hosts[i].node, found->cluster.members[i].name);
	}
	discover_open_fleet(found, count);
	d->report.members = count;
	return fleet_catch_signals(found->fleet, NULL, NULL, err);
}

static int configure_members(struct drill *d, const char *directory, struct err *err)
{
	struct discovery *found = &d->discovery;
	struct arena *arena = found->arena;

	for (size_t i = 0; i < found->cluster.count; i++) {
		struct member *m = &found->cluster.members[i];
		unsigned port = d->settings->port_base + 2 * (unsigned)i;
		m->node = d->report.host;
		m->address = "127.0.0.1";
		m->version = d->report.etcd;
		m->client_url = arena_printf(arena, "https://127.0.0.1:%u", port + DRILL_CLIENTS);
		m->peer_url = arena_printf(arena, "https://127.0.0.1:%u", port + DRILL_PEERS);
		m->data_dir = arena_printf(arena, "%s/%s", directory, m->name);
		m->ca_file = m->peer_ca_file = arena_printf(arena, "%s/ca.crt", directory);
		m->cert_file = m->peer_cert_file = arena_printf(arena, "%s/drill.crt", directory);
		m->key_file = m->peer_key_file = arena_printf(arena, "%s/drill.key", directory);
	}
	return plan_members(&d->plan, &d->discovery, err);
}

/* Reads playbooks/drill.yaml, without the steps that only a control-plane node needs. */
static int read_playbook(struct drill *d, struct playbook *book, struct err *err)
{
	size_t kept = 0;

	if (run_playbook_read(&d->plan, "drill", book, err))
		return -1;
	for (size_t i = 0; i < book->count; i++) {
		struct playbook_step step = book->steps[i];
		step.type = drill_local_step(step.type);
		step.undo = step.undo ? drill_local_step(step.undo) : NULL;
		if (step.type)
			book->steps[kept++] = step;
	}
	book->count = book->commit = kept;
	return 0;
}

static int prepare_local_drill(struct drill *d, struct temp_dir *directory, struct playbook *book,
			       struct err *err)
{
	const struct snapshot *snapshot = &d->plan.snapshot;
	struct play_drill *drill = arena_alloc(d->plan.arena, sizeof(*drill));
	struct play_ctx *ctx = &d->plan.ctx;
	struct scratch *scratch = arena_alloc(d->plan.arena, sizeof(*scratch));

	if (open_scratch(d, directory, scratch, err) || write_certificate(directory, err))
		return -1;
	compare_versions(d);
	drill->local = scratch;
	drill->port = d->settings->port_base;
	drill_snapshot_expect(d, ctx, drill);
	ctx->drill = drill;
	d->plan.without_api = true;
	ctx->operator= run_operator(d->plan.arena);
	ctx->snapshot_path = snapshot->path;
	ctx->snapshot_sha256 = snapshot->file.sha256;
	ctx->snapshot_size = snapshot->file.size;
	ctx->db_size = snapshot->file.db_size;
	ctx->snapshot_revision = d->snapshot.hash.revision;
	run_token_new(ctx);
	return configure_members(d, directory->path, err) || read_playbook(d, book, err) ? -1 : 0;
}

int drill_local(struct drill *d, struct err *err)
{
	struct temp_dir directory = { .fd = -1 };
	struct err removing = ERR_INIT;
	struct playbook book;

	drill_results_host(&d->plan, "local", &d->report);
	if (make_nodes(d, err))
		return -1;
	int status =
		prepare_local_drill(d, &directory, &book, err) ? -1 : drill_play(d, &book, err);
	if (!temp_dir_remove(&directory, &removing))
		return status;
	d->page.outcome = PLAY_NEEDS_YOU;
	if (status)
		err_hint(err, "%s; %s", removing.text, removing.hint);
	else
		*err = removing;
	return -1;
}
