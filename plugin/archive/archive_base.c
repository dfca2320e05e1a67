/* archive_base: when the archive needs a new base snapshot, and when it may take one. */
#include "plugin/archive/archive.h"

#include "cluster/fingerprints.h"

#include <sys/stat.h>

enum { BASES_MS = 3600 * 1000, HOLD_FIRST_MS = 30 * 1000, HOLD_LAST_MS = 30 * 60 * 1000 };

bool archive_chain_has_recipients(const struct wal_state *state, const struct catalog *catalog,
				  const struct wal_segment *segment, const char *recipients)
{
	if (state->chain == segment->chain && state->recipients[0])
		return text_same(state->recipients, recipients);
	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *m = &catalog->entries[i].metadata;
		if (m->cluster.id == segment->cluster_id && m->taken_at >= segment->chain &&
		    metadata_has_other_recipients(m, recipients))
			return false;
	}
	return true;
}

bool archive_read_recipients(struct archive *a, struct age_recipients *out)
{
	const struct save_settings *settings = a->target->settings;
	char old[AGE_RECIPIENTS_HASH], new[AGE_RECIPIENTS_HASH];
	struct age_recipients recipients;
	struct err err = ERR_INIT;
	struct stat st;

	/* a pipe can be read only once */
	if (!settings->recipients_file ||
	    (!stat(settings->recipients_file, &st) && !S_ISREG(st.st_mode)))
		return false;
	if (save_recipients_read(settings, &recipients, &err)) {
		if (!a->lacks_recipients)
			print_warning("%s; the WAL is still encrypted for the earlier recipients",
				      err.text);
		a->lacks_recipients = true;
		return false;
	}
	a->lacks_recipients = false;
	age_recipients_hash(&a->target->recipients, old);
	age_recipients_hash(&recipients, new);
	if (out)
		*out = recipients;
	return !text_same(old, new);
}

uint64_t archive_hold_ms(unsigned failures)
{
	uint64_t hold = failures ? HOLD_FIRST_MS : 0;

	for (; failures > 1 && hold < HOLD_LAST_MS; failures--)
		hold *= 4;
	return hold < HOLD_LAST_MS ? hold : HOLD_LAST_MS;
}

/* Snapshots without end would burden etcd, and push all good ones out of the store. */
int archive_may_save(const struct archive *a, struct err *err)
{
	unsigned recent = 0;

	for (const struct archive_base *b = a->bases; b < a->bases + ARCHIVE_BASES_KNOWN; b++)
		recent += b->ms && now_ms() < b->ms + BASES_MS && b->cluster_id == a->cluster_id &&
			  b->member_id == a->member_id;
	if (recent >= ARCHIVE_BASES)
		return err_set(
			err, ERR_UNSAFE,
			"the WAL needs a new snapshot, but %d were begun for it in the last hour",
			ARCHIVE_BASES);
	if (!ms_until(a->hold_until_ms))
		return 0;
	err_set(err, ERR_STORE,
		"the WAL needs a new snapshot, but the store did not take the last one; the next "
		"is due in %d s",
		ms_until(a->hold_until_ms) / 1000 + 1);
	return err_hint(err, "if the store is full, make room: kubectl etcd-backup prune --help");
}

/* The archive's own discovery may be days old, so `d` is a new one. */
static int save_discovered(struct archive *a, struct discovery *d, int failed, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(save_result) struct save_result saved = { .count = 0 };
	struct save_outcome outcome = { .arena = arena, .cluster = a->cluster, .began = now_ms() };

	if (failed || snapshot_save(a->target, d, NULL, &saved, err))
		outcome.error = err->text;
	outcome.ended = now_unix();
	save_outcome_note(&outcome, &saved, a->monitoring);
	outcome.wal_state.exists = false; /* two metrics files must not have the same metric */
	save_outcome_report(&outcome, a->monitoring);
	a->reported_ms = 0;
	/* One that was given up near etcd's quota has burdened the member, too. */
	if (saved.streamed || (err->code == ERR_ETCD && err->cause == CAUSE_NO_SPACE)) {
		memmove(a->bases + 1, a->bases, sizeof(a->bases) - sizeof(a->bases[0]));
		a->bases[0] = (struct archive_base){ a->cluster_id, a->member_id, now_ms() };
	}
	if (!saved.count && (err->code == ERR_STORE || err->code == ERR_FILE))
		a->hold_until_ms = deadline_in(archive_hold_ms(++a->refused_bases));
	if (!saved.count && err->code == ERR_UNSAFE) /* its hint names flags that only save has */
		err_hint(err, "kubectl etcd-backup status says what is wrong");
	if (!saved.count)
		return err_in(err, "the WAL needs a new snapshot");
	if (outcome.error) /* what is missing does not keep it from being a base snapshot */
		print_warning("%s", outcome.error);
	print_notice("snapshot %s saved", outcome.snapshot);
	a->refused_bases = 0;
	a->has_problem = false;
	*err = ERR_INIT;
	return 0;
}

int archive_save_base(struct archive *a, struct err *err)
{
	scoped(discovery) struct discovery d = { .arena = NULL };

	return save_discovered(a, &d, save_discover(a->discover, &d, err), err);
}

/* NULL: nothing, as far as both know. */
static const char *find_change(const struct metadata *now, const struct metadata *base)
{
	bool has_old_etcd = false, has_new_etcd = false;

	for (size_t i = 0; i < now->cluster.count; i++) {
		const char *version = now->cluster.members[i].version;
		const bool differs = text_minor_differs(version, base->etcd_version);
		has_new_etcd |= differs;
		has_old_etcd |= version && !differs;
	}
	return has_new_etcd && !has_old_etcd ? "the version of etcd"
					     : pki_fingerprints_changed(now, base);
}

static void hash_view(struct arena *arena, const struct metadata *now, char out[SHA256_TEXT])
{
	const char *text =
		arena_join_list(arena, now->cluster.kubernetes_version, " ",
				now->cluster.ca_fingerprint ? now->cluster.ca_fingerprint : "");

	for (size_t i = 0; i < METADATA_FINGERPRINTS; i++)
		if (now->fingerprints[i])
			text = arena_join_list(arena, text, " ", now->fingerprints[i]);
	for (size_t i = 0; i < now->cluster.count; i++)
		if (now->cluster.members[i].version)
			text = arena_join_list(arena, text, " ", now->cluster.members[i].version);
	digest_sha256_hex(text, strlen(text), out);
}

/*
 * Only a change in what this process sees counts.  A pod goes on seeing a file that was replaced,
 * and must not answer each nightly snapshot with one that has the old fingerprints.
 */
static int follow_cluster(struct archive *a, const struct catalog_entry *base, bool is_damaged,
			  struct err *err)
{
	scoped(discovery) struct discovery d = { .arena = NULL };
	char view[SHA256_TEXT];

	if (save_discover(a->discover, &d, err))
		return -1;
	struct metadata now = { .cluster = d.cluster };
	pki_fingerprints_now(&d, now.fingerprints);
	hash_view(d.arena, &now, view);
	const char *changed = text_same(view, a->view) ? NULL : find_change(&now, &base->metadata);
	if (changed || is_damaged) {
		print_notice("%s%s since %s, so a new snapshot is taken",
			     changed ? changed : "the WAL is damaged",
			     changed ? " has changed" : "", base->name);
		if (archive_may_save(a, err) || save_discovered(a, &d, 0, err))
			return -1;
		if (changed && d.no_ssh)
			print_warning("it lacks the control plane's files; to save them, run: "
				      "kubectl etcd-backup save --to %s --with-pki",
				      a->target->url);
		a->starts_over = true; /* with the cluster's new settings and keys */
	}
	memcpy(a->view, view, sizeof(view));
	return 0;
}

int archive_check_base(struct archive *a, const struct catalog_entry *base, struct err *err)
{
	const bool is_damaged = err->code == ERR_CORRUPT;
	char recipients[AGE_RECIPIENTS_HASH];

	if (is_damaged)
		a->gap_at = now_unix();
	*err = ERR_INIT;
	if (follow_cluster(a, base, is_damaged, err))
		return -1;
	age_recipients_hash(&a->target->recipients, recipients);
	if (a->starts_over || !metadata_has_other_recipients(&base->metadata, recipients))
		return 0;
	return err_set(err, ERR_CONFIG,
		       "snapshot %s has other recipients than the WAL: give save and archive the "
		       "same ones",
		       base->name);
}
