/* The table of rules is at the end.  docs/recover.md says the same in words. */
#include "plugin/status/diagnosis.h"

#define US "kubectl etcd-backup "
/* kubelet first waits for the API, and a restart begins that wait anew: see docs/recover.md. */
#define RETRY ".  If no start is logged for two minutes, on that node: systemctl restart kubelet"

/* Sets of member states. */
#define STATE(name) (1u << MEMBER_##name)
enum {
	IS_VOTER = ~(STATE(NONE) | STATE(JOINING)) & 0xffff,
	HAS_DATA = STATE(SERVES) | STATE(LEADERLESS) | STATE(STOPPED),
	IS_BROKEN = STATE(CORRUPT) | STATE(DAMAGED) | STATE(EMPTIED) | STATE(REMOVED),
	IS_VACANT = STATE(BLANK) | STATE(GONE),
};

struct rules {
	const struct facts *facts;
	struct arena *arena;
	struct diagnosis *out;
	struct finding overflow;
};

#define EACH_HOST(h, r)                                        \
	for (const struct host_facts *(h) = (r)->facts->hosts; \
	     (h) < (r)->facts->hosts + (r)->facts->count; (h)++)
#define TEXT(r, ...) arena_printf((r)->arena, __VA_ARGS__)
#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static bool is_in(const struct host_facts *host, unsigned states)
{
	return states & (1u << host->member);
}

static size_t count_in(const struct rules *r, unsigned states)
{
	size_t count = 0;

	EACH_HOST(h, r)
		count += is_in(h, states);
	return count;
}

/* "cp-2,cp-3", or with `addresses` "cp-2=10.0.0.2,cp-3=10.0.0.3".  NULL: there are none. */
static const char *list_in(const struct rules *r, unsigned states, bool addresses)
{
	const char *list = NULL;

	EACH_HOST(h, r)
		if (is_in(h, states) && (!addresses || h->address))
			list = arena_join_list(r->arena, list, ",",
					       addresses ? TEXT(r, "%s=%s", h->name, h->address)
							 : h->name);
	return list;
}

static struct finding *add(struct rules *r, enum finding_kind kind, const struct host_facts *host,
			   const char *problem)
{
	struct finding *f =
		r->out->count < FINDINGS_MAX ? &r->out->findings[r->out->count++] : &r->overflow;

	*f = (struct finding){ .kind = kind, .node = host ? host->name : NULL, .problem = problem };
	return f;
}

static void add_evidence(struct rules *r, struct finding *f, const struct host_facts *host,
			 const char *text)
{
	size_t at = 0;

	while (f->evidence[at])
		at++;
	const char *label = host ? TEXT(r, "%s: ", host->name) : "";
	if (text && at < EVIDENCE_MAX)
		f->evidence[at] = strstr(text, label) == text ? text : TEXT(r, "%s%s", label, text);
}

/* A finding about the members as a whole, with the state of each as its evidence. */
static struct finding *add_with_members(struct rules *r, enum finding_kind kind,
					const char *problem)
{
	struct finding *f = add(r, kind, NULL, problem);

	EACH_HOST(h, r)
		if (h->member != MEMBER_NONE)
			add_evidence(r, f, h, h->why ? h->why : "etcd answers, and has a leader");
	return f;
}

/*
 * The remedy has a risk until its rule calls prove_safe(). `nodes`: the value of --nodes; NULL: all
 * hosts, if the command needs to be told them.
 */
static void offer(struct rules *r, struct finding *f, const char *const words[], const char *nodes,
		  const char *cost)
{
	size_t count = 0;

	for (; words[count]; count++)
		f->remedy[count] = words[count];
	if (nodes || r->facts->needs_nodes) {
		f->remedy[count++] = "--nodes";
		f->remedy[count] = nodes ? nodes : r->out->nodes;
	}
	f->cost = cost;
	f->risk = "nothing proves that this repair loses nothing";
}

/* `proof`: a sentence on why the remedy loses nothing, and undoes nobody's decision. */
static void prove_safe(struct rules *r, struct finding *f, const char *proof)
{
	f->cost = TEXT(r, "%s  %s", f->cost, proof);
	f->risk = NULL;
}

/* For what we do not repair.  It may be over in a moment. */
static struct finding *add_fault(struct rules *r, enum finding_kind kind,
				 const struct host_facts *host, const struct fault *fault)
{
	struct finding *f =
		add(r, kind, host,
		    host ? TEXT(r, "on %s, %s", host->name, fault->problem) : fault->problem);

	add_evidence(r, f, host, fault->evidence);
	f->advice = fault->advice;
	f->may_pass = true;
	return f;
}

static bool is_data_hidden(const struct host_facts *host)
{
	return host->layers[LAYER_MOUNT].problem;
}

static bool has_bad_files(const struct host_facts *host)
{
	return host->files.wrong || host->files.expired;
}

/* The lowest layer with a fault; LAYERS: none.  A clock that is off counts only as a cause. */
static enum host_layer failed_layer(const struct host_facts *host)
{
	enum host_layer layer = LAYER_MOUNT;

	while (layer < LAYERS && (layer == LAYER_CLOCK || !host->layers[layer].problem))
		layer++;
	if (layer > LAYER_CLOCK && host->layers[LAYER_CLOCK].problem &&
	    (layer < LAYERS || host->files.expired))
		return LAYER_CLOCK;
	return layer;
}

/* Whether what else fails on the host may be the effect of a finding about the host itself. */
static bool is_explained(const struct host_facts *host)
{
	return has_bad_files(host) || failed_layer(host) < LAYERS;
}

/* --- the rules.  Each returns true if nothing more can be told until its finding is gone. */

/* No run can be resumed without its disks, so after a power cut they come first. */
static bool find_disks_of_run(struct rules *r)
{
	if (!r->facts->run.name || r->facts->run.is_alive)
		return false;
	EACH_HOST(h, r)
		if (is_data_hidden(h))
			add_fault(r, FINDING_HOST, h, &h->layers[LAYER_MOUNT])->may_pass = false;
	if (r->out->count)
		add_evidence(r, r->out->findings, NULL, r->facts->run.lock);
	return r->out->count > 0;
}

static bool find_run(struct rules *r)
{
	const struct run_facts *run = &r->facts->run;

	if (!run->name)
		return false;
	struct finding *f = add(r, FINDING_RUN, NULL,
				TEXT(r, "run %s %s", run->name,
				     run->is_alive  ? "is still going on"
				     : run->is_dead ? "has stopped half-way"
						    : "has not finished"));
	add_evidence(r, f, NULL, run->lock);
	if (run->is_alive) {
		f->advice = "wait until the process that plays it has ended";
		return true;
	}
	const char *gone = list_in(r, STATE(GONE), false);
	const bool old_data_serves =
		run->replaces_data && r->out->has_quorum && !run->is_own_quorum;
	if (old_data_serves && run->is_dead && !run->loses_writes && !gone) {
		offer(r, f, WORDS("resume", run->name, "--undo"), NULL,
		      "The run is undone, because a quorum serves the data that it was to bring "
		      "back.");
		prove_safe(r, f, "No write is lost, and its process has ended.");
		return true;
	}
	offer(r, f,
	      gone ? WORDS("resume", run->name, "--without", gone) : WORDS("resume", run->name),
	      NULL, "The run goes on from where it is.");
	if (run->loses_writes || old_data_serves)
		f->risk = TEXT(r,
			       "it replaces %s.  To keep the data as it is: " US "resume %s --undo",
			       run->loses_writes ? "the data by an older state"
						 : "data that a quorum serves",
			       run->name);
	else if (!run->is_dead)
		f->risk = "this machine has no journal of it, so it may still be going on";
	else
		prove_safe(r, f, "It was confirmed on this machine, and its process has ended.");
	return true;
}

/*
 * During an election two members may name different leaders, but they still have the same voters.
 */
static bool claim_apart(const struct host_facts *a, const struct host_facts *b)
{
	return a->member == MEMBER_SERVES && b->member == MEMBER_SERVES &&
	       (a->cluster_id != b->cluster_id || (a->leader != b->leader && a->voters &&
						   b->voters && !text_same(a->voters, b->voters)));
}

static bool find_split(struct rules *r)
{
	bool is_split = false;

	EACH_HOST(a, r)
		EACH_HOST(b, r)
			is_split |= claim_apart(a, b);
	if (!is_split)
		return false;
	struct finding *f = add(r, FINDING_SPLIT, NULL,
				"the members have split, and each part claims to be the cluster");
	EACH_HOST(h, r)
		if (h->member == MEMBER_SERVES)
			add_evidence(r, f, h,
				     TEXT(r, "cluster %llx, leader %llx, revision %llu",
					  (unsigned long long)h->cluster_id,
					  (unsigned long long)h->leader,
					  (unsigned long long)h->revision));
	f->advice = "only you can tell which part has the right data.  Save each with " US
		    "save FILE --nodes NAME=ADDRESS, and compare them with diff.  Then stop "
		    "kubelet and etcd on the nodes of the wrong part, and run recover again";
	return true;
}

/* Files and certificates cannot be repaired on a full disk, or judged by a wrong clock. */
static bool find_disks_and_clocks(struct rules *r)
{
	bool stops = false;

	EACH_HOST(h, r) {
		const enum host_layer layer = failed_layer(h);
		if (layer > LAYER_CLOCK)
			continue;
		struct finding *f = add_fault(r, FINDING_HOST, h, &h->layers[layer]);
		f->may_pass = false;
		/* It may be the local clock that is wrong, and then the cause lies further up. */
		for (size_t up = LAYER_CLOCK + 1; layer == LAYER_CLOCK && up < LAYERS; up++) {
			add_evidence(r, f, h, h->layers[up].problem);
			add_evidence(r, f, h, h->layers[up].evidence);
		}
		stops |= has_bad_files(h);
	}
	return stops;
}

static bool is_newer_than_store(const struct rules *r, const struct database_file *file)
{
	return file->written_at > r->facts->stored_until &&
	       file->revision >= r->facts->stored_revision;
}

/* A restore by hand has stopped half-way.  Several members would need the same choice. */
static bool find_moved_data(struct rules *r)
{
	static const char below[] = "/member/snap/db";
	const struct host_facts *h = r->facts->hosts;
	const char *path = h->data.aside.path;

	if (r->facts->count != 1 || !is_in(h, STATE(EMPTIED) | STATE(UNKNOWN)) || h->data.is_unit ||
	    !path || (h->member == MEMBER_UNKNOWN && h->files.source) || !text_ends(path, below) ||
	    !is_newer_than_store(r, &h->data.aside) || failed_layer(h) <= LAYER_DISK)
		return false;
	const char *directory = arena_strndup(r->arena, path, strlen(path) - strlen(below));
	struct finding *f =
		add_with_members(r, FINDING_DATA, "etcd does not use the data that is on its node");
	for (const struct tree *at = h->data.all_aside->first; at; at = at->next)
		add_evidence(r, f, h, at->text);
	offer(r, f, WORDS("repair", "files", "--data-dir", directory), NULL,
	      "etcd starts on the data with the highest revision, and on its WAL.  No directory is "
	      "deleted.");
	f->risk = "somebody may be restoring by hand, or want another of these databases.  What "
		  "the API has stored since etcd lost its data is not carried over";
	return true;
}

static bool find_new_addresses(struct rules *r)
{
	struct finding *f = NULL;

	EACH_HOST(h, r) {
		if (failed_layer(h) != LAYER_ADDRESS || h->data.is_unit || !h->has_api)
			continue;
		f = f ? f : add(r, FINDING_START, NULL, "a control plane has lost its IP address");
		add_evidence(r, f, h, h->layers[LAYER_ADDRESS].evidence);
	}
	if (!f)
		return false;
	offer(r, f, WORDS("repair", "address"), NULL,
	      "First try to give the host its old address back: then nothing needs a repair.  "
	      "Otherwise files, certificates and ConfigMaps get the new one.");
	f->risk = "the new address may not last, and all that knows the old one must follow";
	return true;
}

/* Without its files a member cannot even be asked. */
static bool find_files(struct rules *r)
{
	struct finding *f = NULL;
	const char *source = NULL, *risk = NULL;

	EACH_HOST(h, r) {
		if (!h->files.wrong)
			continue;
		f = f ? f
		      : add(r, FINDING_FILES, NULL,
			    "files of the control plane are missing or wrong");
		add_evidence(r, f, h, h->files.wrong);
		source = source ? source : h->files.source;
		risk = risk ? risk : h->files.risk;
		f->advice = f->advice ? f->advice : h->files.advice;
	}
	if (f && !source && !f->advice)
		f->advice = r->facts->store ? "repair files has no source for them: put them back "
					      "from a copy of your own"
					    : "no other node has them: name the store with --from";
	if (!f || f->advice)
		return false;
	/*
	 * The remedy names no node, for that would count as the user's decision against its files.
	 */
	offer(r, f, WORDS("repair", "files"), NULL,
	      TEXT(r,
		   "The files come back from %s, and what is there is kept beside them.  The pods "
		   "that use them restart, which may interrupt the API.",
		   source));
	if (risk)
		f->risk = risk;
	else
		prove_safe(r, f, "No data is touched, and no key that is in use is replaced.");
	return true;
}

static bool find_certificates(struct rules *r)
{
	struct finding *f = NULL;
	const char *obstacle = NULL, *retired = NULL;

	EACH_HOST(h, r) {
		if (!h->files.expired)
			continue;
		f = f ? f : add(r, FINDING_CERTIFICATES, NULL, "certificates have expired");
		add_evidence(r, f, h, h->files.expired);
		obstacle = obstacle ? obstacle : h->files.no_renewal;
		retired = h->is_unlisted ? h->name : retired;
	}
	if (obstacle)
		f->advice = TEXT(r, "%s, so kubeadm cannot renew them: issue new ones yourself",
				 obstacle);
	if (!f || obstacle)
		return false;
	offer(r, f, WORDS("repair", "certs"), NULL,
	      "kubeadm renews them with the cluster's own configuration, and the pods "
	      "restart, which may interrupt the API.");
	if (retired)
		f->risk = TEXT(r, "%s gets access again, though it is no longer a member", retired);
	else
		prove_safe(r, f, "No data is touched, and the CAs stay.");
	return true;
}

/* Without a quorum this stops us: new data would not help a member that cannot start. */
static bool find_start_faults(struct rules *r)
{
	bool found = false;

	EACH_HOST(h, r) {
		const enum host_layer layer = failed_layer(h);
		const bool is_of_start = layer == LAYER_ADDRESS || layer == LAYER_MANIFEST;
		found |= is_explained(h);
		if (layer > LAYER_CLOCK && layer < LAYERS && !has_bad_files(h))
			add_fault(r, is_of_start ? FINDING_START : FINDING_HOST, h,
				  &h->layers[layer])
				->may_pass = !is_of_start;
	}
	if (found && !r->out->has_quorum && r->out->count)
		add_evidence(
			r, r->out->findings, NULL,
			"etcd does not serve, and more may be wrong: run recover after the fix");
	return found && !r->out->has_quorum;
}

/* NULL: there is a store to start from.  The repair itself chooses a snapshot. */
static const char *advise_store(const struct rules *r)
{
	if (!r->facts->store)
		return "name the store that has the snapshots, or the file of one: --from URL";
	return r->facts->store_fault ? TEXT(r, "bring the store back: %s", r->facts->store_fault)
				     : NULL;
}

static bool find_blank(struct rules *r)
{
	const char *nodes = list_in(r, STATE(BLANK), true);

	if (count_in(r, IS_VACANT) < r->facts->count)
		return false;
	EACH_HOST(h, r)
		if (h->successor)
			nodes = arena_join_list(r->arena, nodes, ",", h->successor);
	struct finding *f = add_with_members(r, FINDING_BLANK, "no control plane is left");
	f->advice = nodes ? advise_store(r)
			  : "name blank hosts: " US "recover --nodes NAME=ADDRESS,...";
	if (f->advice)
		return true;
	offer(r, f, WORDS("rebuild", "--at", "last"), nodes,
	      "The blank hosts become the control planes, with the files, the snapshot and the "
	      "WAL in the store.");
	f->risk = "what was written after the last point in the store is lost";
	f->nodes_after = nodes;
	return true;
}

static void add_data_evidence(struct rules *r, struct finding *f, const struct host_facts *host)
{
	if (host->member != MEMBER_STOPPED)
		return;
	if (host->data.is_sound)
		add_evidence(r, f, host,
			     "its database and its WAL were read, and no damage was found");
	else
		add_evidence(r, f, host,
			     TEXT(r, "its data was not checked: %s",
				  host->data.unchecked ? host->data.unchecked
						       : "a run may be moving it"));
}

/* Whether the member has lost only its quorum.  After a restart it does not answer without one. */
static bool is_survivor(const struct host_facts *host)
{
	return (host->member == MEMBER_LEADERLESS && !host->data.unchecked) ||
	       (host->member == MEMBER_STOPPED && host->data.is_sound);
}

static bool is_witness(const struct host_facts *host)
{
	return is_in(host, HAS_DATA | STATE(DAMAGED)) && host->data.index;
}

/* What is known to go further than the survivor's log, as a clause; NULL: nothing is. */
static const char *find_later(struct rules *r, const struct host_facts *survivor)
{
	const struct data_facts *own = &survivor->data;

	EACH_HOST(h, r) {
		if (!is_witness(h))
			continue;
		if (h->cluster_id && h->cluster_id != survivor->cluster_id)
			return TEXT(r, "%s has the data of another etcd cluster", h->name);
		if (h->data.index > own->index && h->data.term >= own->term)
			return TEXT(r, "%s had got %llu entries further", h->name,
				    (unsigned long long)(h->data.index - own->index));
		if (h->data.term > own->term)
			return TEXT(r, "%s had followed a later leader", h->name);
	}
	if (own->archived > own->index)
		return TEXT(r, "the WAL archive has %llu more entries",
			    (unsigned long long)(own->archived - own->index));
	if (r->facts->stored_revision > own->revision)
		return TEXT(r, "the store has revision %llu",
			    (unsigned long long)r->facts->stored_revision);
	return NULL;
}

/*
 * A write is acknowledged when a majority has it, and half of the voters have a member in common
 * with each majority.  So nothing is lost if the data of half of them ends within the survivor's
 * log.
 */
static void weigh_survivor(struct rules *r, struct finding *f, const struct host_facts *survivor)
{
	const struct data_facts *own = &survivor->data;
	const char *later = find_later(r, survivor);
	size_t witnesses = 0;

	EACH_HOST(h, r)
		witnesses += is_witness(h);
	const char *end =
		TEXT(r, "the data of %s ends at revision %llu, %s", survivor->name,
		     (unsigned long long)own->revision,
		     own->written_at ? TEXT(r, "written at %s (%s ago)", TIME_TEXT(own->written_at),
					    TIME_AGO(r->facts->now, own->written_at))
				     : "at a time that is not known");
	if (later)
		f->risk = TEXT(r, "%s, but %s.  The plan shows the point in time that is reached",
			       end, later);
	else if (2 * witnesses < count_in(r, IS_VOTER))
		f->risk = TEXT(
			r,
			"%s.  Nothing later is known%s, but the others may have gone on without "
			"it.  If the cluster worked after that time, those writes are lost",
			end,
			r->facts->store && !r->facts->store_fault ? "" : " (no store was read)");
	else
		prove_safe(r, f,
			   TEXT(r,
				"The files of %zu of %zu members were read, and none goes further "
				"than those of %s.",
				witnesses, count_in(r, IS_VOTER), survivor->name));
}

/* False: only a restore will do, which gathers the entries of all disks and of the archive. */
static bool offer_survivor(struct rules *r, struct finding *f, const struct host_facts *survivor,
			   const char *without)
{
	const char *obstacle =
		survivor->data.not_alone ? survivor->data.not_alone : find_later(r, survivor);

	if (obstacle) {
		add_evidence(r, f, survivor,
			     TEXT(r, "it cannot simply go on alone, because %s", obstacle));
		return false;
	}
	offer(r, f,
	      without ? WORDS("repair", "quorum", "--without", without) : WORDS("repair", "quorum"),
	      NULL,
	      TEXT(r,
		   "%s serves alone first, from its own disk, and the others join it.  The old "
		   "data is kept.%s",
		   survivor->name,
		   without ? TEXT(r, "  The cluster comes back without %s.", without) : ""));
	weigh_survivor(r, f, survivor);
	r->out->survivor = survivor->name;
	return true;
}

/* Says where the data was looked for.  Returns the host with the newest database; NULL: none. */
static const struct host_facts *add_search(struct rules *r, struct finding *f)
{
	const struct host_facts *newest = NULL;

	EACH_HOST(h, r) {
		const struct database_file *file = &h->data.aside;
		if (!h->data.directory || is_in(h, IS_VACANT))
			continue;
		if (h->data.unsearched)
			add_evidence(r, f, h,
				     TEXT(r, "no other database could be looked for: %s",
					  h->data.unsearched));
		else if (!file->path)
			add_evidence(r, f, h,
				     TEXT(r,
					  "no other database was found in or beside %s, in "
					  "/var/lib/etcd* or in /etc/kubernetes/tmp",
					  h->data.directory));
		else
			add_evidence(r, f, h,
				     TEXT(r,
					  "etcd uses %s, but %s has revision %llu, written at %s",
					  h->data.directory, file->path,
					  (unsigned long long)file->revision,
					  TIME_TEXT(file->written_at)));
		if (file->path && (!newest || file->revision > newest->data.aside.revision))
			newest = h;
	}
	return newest;
}

static void advise_found_database(struct rules *r, struct finding *f, const struct host_facts *host)
{
	f->advice = TEXT(r,
			 "do not reset a node.  If the data was moved, or the hostPath in "
			 "etcd.yaml is mistyped, put that right.  Or: " US
			 "save left.db --member %s --database %s --nodes %s && " US
			 "restore left.db --nodes %s",
			 host->name, host->data.aside.path, r->out->nodes, r->out->nodes);
}

/* Whether members have a database, and none of these is sound. */
static bool are_databases_damaged(const struct rules *r)
{
	bool any = false;

	EACH_HOST(h, r) {
		if (h->data.has_database ||
		    (!h->data.damage && is_in(h, IS_VOTER & ~(IS_VACANT | STATE(EMPTIED)))))
			return false;
		any |= h->data.damage != NULL;
	}
	return any;
}

static void offer_salvage(struct rules *r)
{
	const char *words[REMEDY_WORDS] = { "repair", "database" }, **word = words + 2;
	struct finding *f =
		add(r, FINDING_DATABASE, NULL, "the database of every member is damaged");

	EACH_HOST(h, r)
		add_evidence(r, f, h, h->data.damage);
	add_search(r, f);
	if (r->facts->file || r->facts->snapshot)
		*word++ = "--snapshot",
		*word++ = r->facts->file ? r->facts->file : r->facts->snapshot;
	if (count_in(r, IS_VACANT))
		*word++ = "--without", *word = list_in(r, IS_VACANT, false);
	offer(r, f, words, NULL,
	      "As the last resort, all that can be read is put together and restored.  The damaged "
	      "files are kept.");
	f->risk = "objects may be missing or outdated, and deleted ones may return.  The plan says "
		  "what is certain";
}

static void offer_restore(struct rules *r, struct finding *f)
{
	const char *without = list_in(r, IS_VACANT, false);
	const bool has_remains = count_in(r, HAS_DATA | STATE(DAMAGED) | STATE(CORRUPT));
	const struct host_facts *found = f->kind == FINDING_DATA ? add_search(r, f) : NULL;
	const struct host_facts *survivor = NULL;

	if (found && !has_remains && is_newer_than_store(r, &found->data.aside))
		advise_found_database(r, f, found);
	else if (!has_remains && !r->facts->file)
		f->advice = advise_store(r);
	if (f->advice)
		return;
	EACH_HOST(h, r)
		if (is_survivor(h) &&
		    (!survivor || h->data.term > survivor->data.term ||
		     (h->data.term == survivor->data.term && h->data.index > survivor->data.index)))
			survivor = h;
	if (survivor && offer_survivor(r, f, survivor, without))
		return;
	const char *words[REMEDY_WORDS] = { "restore" }, **word = words + 1;
	if (r->facts->file && (!has_remains || are_databases_damaged(r)))
		*word++ = r->facts->file;
	if (has_remains || !r->facts->file)
		*word++ = "--at", *word++ = "last";
	if (without)
		*word++ = "--without", *word = without;
	offer(r, f, words, NULL,
	      TEXT(r, "Every member gets the newest state that is left%s.  The old data is kept.%s",
		   has_remains ? ", up to the last write in the WAL" : " in the store",
		   without ? TEXT(r, "  The cluster comes back without %s.", without) : ""));
	if (!has_remains)
		f->risk = "what was written after the last point in the store is lost";
	else if (survivor)
		weigh_survivor(r, f, survivor);
	else
		f->risk = "no member is known to have sound data, so what is left may be old.  The "
			  "plan shows the point in time that is reached";
}

/* A quorum that may come back by itself has all the data, and a restore could only lose some. */
static void advise_waiting(struct rules *r, struct finding *f)
{
	const char *silent = list_in(r, STATE(UNREACHABLE), false);
	const char *gone = list_in(r, STATE(UNREACHABLE) | STATE(GONE), false);
	size_t sound = 0;

	EACH_HOST(h, r)
		sound += is_survivor(h);
	if (count_in(r, STATE(UNKNOWN)))
		f->advice = TEXT(r,
				 "nothing is safe while the state of %s is not known: fix what the "
				 "evidence names, and run recover again",
				 list_in(r, STATE(UNKNOWN), false));
	else if (silent)
		f->advice = TEXT(r,
				 "%s may still run, and have the newest data: check the power and "
				 "the network.  Only for machines that are gone for good: " US
				 "recover --without %s",
				 silent, gone);
	else if (count_in(r, IS_VOTER) == 1)
		f->advice = TEXT(r, "%s.  Fix what the evidence or etcd's log names" RETRY,
				 sound ? "its data shows no damage, so a restore would not help"
				       : "it is not known whether the data is sound");
	else if (count_in(r, STATE(STOPPED)))
		f->advice = TEXT(r,
				 "%s.  Nothing that etcd needs was found to be broken: read its "
				 "log on %s, and check the network between the members" RETRY,
				 2 * sound > count_in(r, IS_VOTER)
					 ? "most members show no damage, so the quorum can return "
					   "without a restore"
					 : "it is not known whether the data is sound",
				 list_in(r, STATE(STOPPED), false));
	else
		f->advice = "most members run, so the quorum can return without a restore: check "
			    "the network between them";
	f->may_pass = !silent && !count_in(r, STATE(UNKNOWN));
}

static bool find_lost_quorum(struct rules *r)
{
	const size_t members = count_in(r, IS_VOTER);

	if (r->out->has_quorum)
		return false;
	if (are_databases_damaged(r) && !r->facts->store && !r->facts->file) {
		offer_salvage(r);
		return true;
	}
	const bool has_lost_data = !count_in(r, HAS_DATA | STATE(UNREACHABLE) | STATE(UNKNOWN));
	struct finding *f =
		add_with_members(r, has_lost_data ? FINDING_DATA : FINDING_QUORUM,
				 has_lost_data  ? "no member has intact data in its data directory"
				 : members == 1 ? "etcd's only member does not serve"
						: "etcd has lost its quorum");
	EACH_HOST(h, r)
		add_data_evidence(r, f, h);
	if (count_in(r, STATE(UNREACHABLE) | STATE(UNKNOWN)) || 2 * count_in(r, HAS_DATA) > members)
		advise_waiting(r, f);
	else
		offer_restore(r, f);
	if (are_databases_damaged(r))
		offer_salvage(r);
	return true;
}

/* From here on a quorum serves. */

static bool find_recreated(struct rules *r)
{
	if (!r->facts->is_recreated)
		return false;
	struct finding *f =
		add(r, FINDING_DATA, NULL, "the cluster serves other data than its snapshots have");
	add_evidence(r, f, NULL, "it has the CA of its snapshots, but another kube-system");
	f->advice =
		TEXT(r,
		     "if that is an accident, this replaces what it serves: " US
		     "restore %s.  If it is a new cluster on purpose: " US "save --allow-recreated",
		     r->facts->snapshot ? r->facts->snapshot : "SNAPSHOT");
	return true;
}

/* Any repair of a member would copy the leader's data, and so make a majority of it. */
static bool find_dispute(struct rules *r)
{
	if (!r->facts->dispute)
		return false;
	struct finding *f = add_with_members(
		r, FINDING_SPLIT,
		"the members have different data, and no majority shows which is right");
	add_evidence(r, f, NULL, r->facts->dispute);
	f->advice =
		TEXT(r,
		     "read those keys on each member, and choose one.  To give its data to all: " US
		     "save right.db --member NAME --compare=false --nodes %s && " US
		     "restore right.db --nodes %s",
		     r->out->nodes, r->out->nodes);
	return true;
}

static void offer_replace(struct rules *r, struct finding *f, const struct host_facts *host)
{
	const char *cost = "It joins as a learner, and gets the data from the others.  The API "
			   "stays up, and any old data is kept.";

	if (!host->successor) {
		offer(r, f, WORDS("repair", "node", host->name), NULL, cost);
		return;
	}
	offer(r, f, WORDS("repair", "node", host->name, "--with", host->successor), NULL, cost);
	EACH_HOST(h, r)
		if (h == host || h->address)
			f->nodes_after = arena_join_list(
				r->arena, f->nodes_after, ",",
				h == host ? h->successor : TEXT(r, "%s=%s", h->name, h->address));
}

/*
 * Somebody may have restored an old snapshot by hand, or forced a new cluster, on one node alone.
 */
static bool may_have_real_data(const struct rules *r, const struct host_facts *removed)
{
	EACH_HOST(h, r)
		if (h->member == MEMBER_SERVES && removed->cluster_id &&
		    removed->cluster_id != h->cluster_id)
			return true;
	return count_in(r, STATE(REMOVED)) >= count_in(r, STATE(SERVES));
}

static void add_broken_member(struct rules *r, const struct host_facts *h)
{
	const bool is_outvoted = h->data.hash == HASH_OUTVOTED;
	struct finding *f = add(r, FINDING_MEMBER, h,
				TEXT(r, "the member on %s %s, but the quorum holds", h->name,
				     is_outvoted ? "has other data than the majority"
				     : h->member == MEMBER_REMOVED ? "is not part of the cluster"
				     : h->member == MEMBER_EMPTIED ? "has lost its data"
								   : "is damaged"));

	add_evidence(r, f, h, h->why);
	if (failed_layer(h) <= LAYER_KUBELET) {
		f->advice = "it can be replaced when its host works: run recover again then";
		return;
	}
	offer_replace(r, f, h);
	if (h->member == MEMBER_REMOVED && may_have_real_data(r, h))
		f->risk = TEXT(r,
			       "it has data from before %s began a cluster without it.  Go on only "
			       "if what the API shows now is what you want to keep",
			       list_in(r, STATE(SERVES), false));
	else if (h->member == MEMBER_REMOVED || h->is_unlisted)
		f->risk = "it gets its vote back, though it may have been removed on purpose";
	else if (r->facts->uncompared)
		f->risk = TEXT(r, "it may copy the data of %s, which could not be compared",
			       r->facts->uncompared);
	else
		prove_safe(r, f,
			   "The others still count it as a member, so they have every write.");
}

/*
 * Wrong data could spread to a new member, and an emptied member's API server shows an empty
 * cluster.  So these come before all else.
 */
static bool find_broken_members(struct rules *r)
{
	EACH_HOST(h, r)
		if (h->member == MEMBER_CORRUPT)
			add_broken_member(r, h);
	EACH_HOST(h, r)
		if (is_in(h, IS_BROKEN & ~STATE(CORRUPT)) && !is_data_hidden(h))
			add_broken_member(r, h);
	return false;
}

/* A full etcd would refuse the objects.  A blank node needs kubeadm's ConfigMaps. */
static bool find_deleted(struct rules *r)
{
	const struct lost_object *lost = &r->facts->lost;

	if (!lost->name || r->facts->full)
		return false;
	struct finding *f = add(r, FINDING_DELETED, NULL,
				lost->locks_out ? "the administrator is locked out"
						: "objects that the cluster needs were deleted");
	add_evidence(r, f, NULL, TEXT(r, "etcd no longer has %s", lost->all));
	offer(r, f,
	      lost->namespace_ ? WORDS("undelete", "--incident", lost->name, "-n", lost->namespace_)
			       : WORDS("undelete", "--incident", lost->name),
	      NULL,
	      "All that was deleted in that burst comes back as it was.  Nothing else goes back in "
	      "time.");
	f->risk = lost->locks_out ? "it gives rights back that may have been revoked on purpose"
				  : "some of that may have been deleted on purpose";
	return false;
}

static bool find_vacant_nodes(struct rules *r)
{
	EACH_HOST(h, r) {
		if (!is_in(h, IS_VACANT) || is_data_hidden(h))
			continue;
		const bool is_gone = h->member == MEMBER_GONE;
		struct finding *f = add(r, is_gone ? FINDING_NODE : FINDING_MEMBER, h,
					TEXT(r, "%s is %s, but the quorum holds", h->name,
					     is_gone ? "gone" : "blank"));
		add_evidence(r, f, h, h->why);
		if (is_gone && !h->successor)
			f->advice = TEXT(r,
					 "put a blank host in its place: " US
					 "repair node %s --with NAME=ADDRESS",
					 h->name);
		else
			offer_replace(r, f, h);
		if (h->successor)
			prove_safe(r, f,
				   "You have named its successor, and the quorum has every write.");
		else if (!is_gone)
			f->risk = TEXT(r, "it gets the cluster's keys and a vote, though %s",
				       h->was_control_plane
					       ? "it may have been retired on purpose"
					       : "nothing shows that it was a control plane");
	}
	return false;
}

static bool find_full(struct rules *r)
{
	if (!r->facts->full)
		return false;
	struct finding *f = add(r, FINDING_FULL, NULL, "etcd is full, and refuses all writes");
	add_evidence(r, f, NULL, r->facts->full);
	f->advice = r->facts->full_advice;
	if (!f->advice && count_in(r, STATE(SERVES)) < count_in(r, IS_VOTER))
		f->advice = TEXT(r, "defrag needs every member: first bring back or replace %s",
				 list_in(r, IS_VOTER & ~STATE(SERVES), false));
	if (f->advice)
		return false;
	offer(r, f, WORDS("defrag"), NULL,
	      "Old revisions are compacted, and the members are defragmented one by one.");
	if (r->facts->lost.name)
		f->risk = TEXT(r, "it drops the old revisions, from which %s could come back",
			       r->facts->lost.all);
	else
		prove_safe(r, f, "No object is lost.");
	return false;
}

static bool find_absent_members(struct rules *r)
{
	EACH_HOST(h, r) {
		const bool is_up = is_in(h, STATE(STOPPED) | STATE(LEADERLESS));
		if ((!is_up && !is_in(h, STATE(UNREACHABLE) | STATE(UNKNOWN))) || is_explained(h))
			continue;
		struct finding *f = add(r, FINDING_NODE, h,
					TEXT(r, "%s %s, but the quorum holds", h->name,
					     h->member == MEMBER_UNKNOWN ? "cannot be looked at"
					     : is_up ? "is up without a member that serves"
						     : "is off, or cut off"));
		add_evidence(r, f, h, h->why);
		add_data_evidence(r, f, h);
		f->may_pass = is_up;
		f->advice = TEXT(
			r, "do not restore.  %s: " US "repair node %s%s",
			h->member == MEMBER_LEADERLESS
				? "Check the network between the members.  If its data is the cause"
			: is_up ? "Check etcd's log and the network there" RETRY
				  ".  If its data is the cause"
				: "Bring the node back.  If it is gone for good",
			h->name, is_up ? "" : " --with NAME=ADDRESS");
	}
	return false;
}

static bool find_unsettled_hosts(struct rules *r)
{
	EACH_HOST(h, r) {
		const bool joins = h->member == MEMBER_JOINING;
		if (!joins && (!h->unread || h->member != MEMBER_SERVES))
			continue;
		struct finding *f = add(r, FINDING_NODE, h,
					TEXT(r,
					     joins ? "the member on %s is still a learner"
						   : "not everything could be read on %s",
					     h->name));
		add_evidence(r, f, h, joins ? h->why : h->unread);
		f->advice = joins ? "wait for the tool that is adding it, such as kubeadm join.  "
				    "If that has failed, use etcdctl member promote or etcdctl "
				    "member remove"
				  : "fix what the evidence names: a fault may be hidden behind it";
		f->may_pass = true;
	}
	return false;
}

static bool find_api_faults(struct rules *r)
{
	const size_t before = r->out->count;

	EACH_HOST(h, r) {
		if (!h->api_fault || !is_in(h, STATE(SERVES) | STATE(NONE)) || is_explained(h) ||
		    r->facts->full || h->read_fault.problem)
			continue;
		struct finding *f = add(r, FINDING_API, h,
					TEXT(r, "the API server on %s is not ready", h->name));
		add_evidence(r, f, h, h->api_fault);
		f->advice = "etcd serves, so do not restore.  The API server's log is on the node, "
			    "in /var/log/pods/kube-system_kube-apiserver-*/" RETRY;
		f->may_pass = true;
	}
	if (r->facts->write_fault && !r->facts->full && before == r->out->count) {
		struct finding *f = add(r, FINDING_API, NULL, "the API refuses writes");
		add_evidence(r, f, NULL, r->facts->write_fault);
		f->advice = r->facts->write_fault_advice;
		f->may_pass = true;
	}
	return false;
}

static bool find_read_faults(struct rules *r)
{
	EACH_HOST(h, r)
		if (h->read_fault.problem && is_in(h, STATE(SERVES) | STATE(NONE)) &&
		    !(h->api_fault ? is_explained(h) : has_bad_files(h)))
			add_fault(r, FINDING_API, h, &h->read_fault);
	return false;
}

/* Controllers and kubelets need the API, so any other finding may be the cause of theirs. */
static bool find_idle_components(struct rules *r)
{
	if (r->out->count)
		return false;
	for (size_t i = 0; i < CONTROLLERS; i++)
		if (r->facts->controllers[i].problem)
			add_fault(r, FINDING_CONTROLLER, NULL, &r->facts->controllers[i]);
	EACH_HOST(h, r) {
		if (!h->node_state || text_same(h->node_state, "Ready"))
			continue;
		const struct fault fault = {
			TEXT(r, "kubelet runs, but the Node is %s", h->node_state), NULL,
			text_same(h->node_state, "missing")
				? "kubelet registers it when it starts.  On that node: systemctl "
				  "restart kubelet"
				: TEXT(r, "its conditions say why: kubectl describe node %s",
				       h->name)
		};
		add_fault(r, FINDING_HOST, h, &fault);
	}
	const struct fault cut_off = {
		"no worker is Ready", NULL,
		"check that their kubelets run, and reach the API's address"
	};
	if (r->facts->has_lost_workers)
		add_fault(r, FINDING_HOST, NULL, &cut_off);
	return false;
}

static bool find_set_back(struct rules *r)
{
	const char *snapshot = r->facts->abandoned;

	if (!snapshot)
		return false;
	struct finding *f = add(r, FINDING_TIMELINE, NULL, "the cluster was set back in time");
	add_evidence(r, f, NULL, TEXT(r, "its history does not go on from snapshot %s", snapshot));
	f->advice = TEXT(r,
			 "see what it has lost: " US
			 "diff %s --live --from %s.  If that was meant, move the snapshots of the "
			 "old timeline out of the store",
			 snapshot, r->facts->store);
	return false;
}

/* A load balancer may lead to a node that has any other fault. */
static bool find_endpoint(struct rules *r)
{
	if (!r->facts->endpoint_fault || r->out->count)
		return false;
	struct finding *f =
		add(r, FINDING_ENDPOINT, NULL,
		    "every API server is ready, but your kubeconfig does not reach them");
	add_evidence(r, f, NULL, r->facts->endpoint_fault);
	f->advice = "etcd serves, so do not restore.  Check the load balancer, the "
		    "network on the way to it, and the kubeconfig";
	f->may_pass = true;
	return false;
}

/* In the order of the repairs: those that later ones need come first. */
static bool (*const all_rules[])(struct rules *) = {
	find_disks_of_run,
	find_run,
	find_split,
	find_disks_and_clocks,
	find_moved_data,
	find_new_addresses,
	find_files,
	find_certificates,
	find_start_faults,
	find_blank,
	find_lost_quorum,
	find_recreated,
	find_dispute,
	find_broken_members,
	find_deleted,
	find_vacant_nodes,
	find_full,
	find_absent_members,
	find_unsettled_hosts,
	find_api_faults,
	find_read_faults,
	find_endpoint,
	find_idle_components,
	find_set_back,
};

void diagnose(const struct facts *facts, struct arena *arena, struct diagnosis *out)
{
	struct rules r = { .facts = facts, .arena = arena, .out = out };

	out->count = 0;
	out->survivor = NULL;
	/* a member has a leader only while a quorum follows that one, whether we reach it or not */
	out->has_quorum = count_in(&r, STATE(SERVES)) > 0;
	out->nodes = list_in(&r, ~0u, true);
	for (size_t i = 0; i < LENGTH(all_rules); i++)
		if (all_rules[i](&r))
			return;
}

const char *finding_kind_name(enum finding_kind kind)
{
	static const char *const names[] = {
		[FINDING_RUN] = "run",           [FINDING_SPLIT] = "split",
		[FINDING_FILES] = "files",       [FINDING_CERTIFICATES] = "certificates",
		[FINDING_START] = "start",       [FINDING_QUORUM] = "quorum",
		[FINDING_DATA] = "data",         [FINDING_BLANK] = "blank",
		[FINDING_MEMBER] = "member",     [FINDING_NODE] = "node",
		[FINDING_DELETED] = "deleted",   [FINDING_FULL] = "full",
		[FINDING_API] = "api",           [FINDING_ENDPOINT] = "endpoint",
		[FINDING_HOST] = "host",         [FINDING_CONTROLLER] = "controller",
		[FINDING_TIMELINE] = "timeline", [FINDING_DATABASE] = "database",
	};

	return names[kind];
}
