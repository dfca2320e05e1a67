/* The table of rules is at the end.  docs/recover.md says the same in words. */
#include "plugin/status/diagnosis.h"

#define US "kubectl etcd-backup "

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
	if (text && at < CLUSTER_MEMBERS_MAX)
		f->evidence[at] = host ? TEXT(r, "%s: %s", host->name, text) : text;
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

/* `nodes`: the value of --nodes; NULL: all hosts, if the command needs to be told them. */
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
}

/* --- the rules.  Each returns true if nothing more can be told until its finding is gone. */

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
	offer(r, f,
	      gone ? WORDS("resume", run->name, "--without", gone) : WORDS("resume", run->name),
	      NULL, "The run goes on from where it is.");
	if (run->loses_writes || (run->replaces_data && r->out->has_quorum))
		f->risk = TEXT(r,
			       "it replaces %s.  To keep the data as it is: " US "resume %s --undo",
			       run->loses_writes ? "the data by an older state"
						 : "data that a quorum serves",
			       run->name);
	else if (!run->is_dead)
		f->risk = "it was begun on another machine, and may still be going on there";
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
	f->advice =
		"only you can tell which part has the right data.  Save each with " US
		"save FILE --nodes NAME=ADDRESS, and compare them with diff.  Then stop kubelet "
		"and etcd on the nodes of the wrong part, and run recover again";
	return true;
}

/* Without its files a member cannot even be asked. */
static bool find_files(struct rules *r)
{
	struct finding *f = NULL;
	const char *source = NULL;

	EACH_HOST(h, r) {
		if (!h->files.wrong)
			continue;
		f = f ? f
		      : add(r, FINDING_FILES, NULL,
			    "files of the control plane are missing or wrong");
		add_evidence(r, f, h, h->files.wrong);
		source = source ? source : h->files.source;
	}
	if (source)
		offer(r, f, WORDS("repair", "files"), NULL,
		      TEXT(r,
			   "The files come back from %s, and what is there is kept beside them.  "
			   "The pods that use them restart, which may interrupt the API.  No data "
			   "is "
			   "touched.",
			   source));
	else if (f)
		f->advice = r->facts->store ? "repair files has no source for them: put them "
					      "back from a copy of your own"
					    : "no other node has them: name the store with --from";
	return source != NULL;
}

static bool find_certificates(struct rules *r)
{
	struct finding *f = NULL;
	const char *obstacle = NULL;

	EACH_HOST(h, r) {
		if (!h->files.expired)
			continue;
		f = f ? f : add(r, FINDING_CERTIFICATES, NULL, "certificates have expired");
		add_evidence(r, f, h, h->files.expired);
		obstacle = obstacle ? obstacle : h->files.no_renewal;
	}
	if (obstacle)
		f->advice = TEXT(r, "%s, so kubeadm cannot renew them: issue new ones yourself",
				 obstacle);
	else if (f)
		offer(r, f, WORDS("repair", "certs"), NULL,
		      "kubeadm renews them with the cluster's own configuration, and the pods "
		      "restart, which may interrupt the API.  No data is touched.");
	return f && !obstacle;
}

static bool has_bad_files(const struct host_facts *host)
{
	return host->files.wrong || host->files.expired;
}

/* Without a quorum this stops us: new data would not help a member that cannot start. */
static bool find_start_faults(struct rules *r)
{
	bool found = false;

	EACH_HOST(h, r) {
		found |= h->start_fault || has_bad_files(h);
		if (!h->start_fault || has_bad_files(h))
			continue;
		struct finding *f =
			add(r, FINDING_START, h,
			    TEXT(r, "etcd or the API server cannot start on %s", h->name));
		add_evidence(r, f, h, h->start_fault);
		f->advice = "first fix what keeps it from starting: a restore does not";
	}
	return found && !r->out->has_quorum;
}

/* NULL: there is a store to start from.  The repair itself chooses a snapshot. */
static const char *advise_store(const struct rules *r)
{
	if (!r->facts->store)
		return "name the store that has the snapshots: --from URL";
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

static void offer_restore(struct rules *r, struct finding *f)
{
	const char *without = list_in(r, IS_VACANT, false);
	const bool has_remains = count_in(r, HAS_DATA | STATE(DAMAGED) | STATE(CORRUPT));

	f->advice = has_remains ? NULL : advise_store(r);
	if (f->advice)
		return;
	offer(r, f,
	      without ? WORDS("restore", "--at", "last", "--without", without)
		      : WORDS("restore", "--at", "last"),
	      NULL,
	      TEXT(r, "Every member gets the newest state that is left%s.  The old data is kept.%s",
		   has_remains ? ", up to the last write in the WAL" : " in the store",
		   without ? TEXT(r, "  The cluster comes back without %s.", without) : ""));
	if (!has_remains)
		f->risk = "no node has the data any more, so what was written after the last point "
			  "in the store is lost";
	else if (!count_in(r, STATE(LEADERLESS)))
		f->risk = "no member that runs has intact data, so what is left may be old.  The "
			  "plan shows the point in time that is reached";
}

/* A quorum that may come back by itself has all the data, and a restore could only lose some. */
static void advise_waiting(struct rules *r, struct finding *f)
{
	const char *silent = list_in(r, STATE(UNREACHABLE), false);
	const char *gone = list_in(r, STATE(UNREACHABLE) | STATE(GONE), false);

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
	else if (count_in(r, STATE(STOPPED)))
		f->advice = TEXT(r,
				 "the data looks intact, so do not restore: find out why etcd does "
				 "not run on %s",
				 list_in(r, STATE(STOPPED), false));
	else
		f->advice = "the members run and have their data, so do not restore: check the "
			    "network between them";
	f->may_pass = !silent && !count_in(r, STATE(UNKNOWN));
}

static bool find_lost_quorum(struct rules *r)
{
	const size_t members = count_in(r, IS_VOTER);

	if (r->out->has_quorum)
		return false;
	const bool has_lost_data = !count_in(r, HAS_DATA | STATE(UNREACHABLE) | STATE(UNKNOWN));
	struct finding *f = add_with_members(r, has_lost_data ? FINDING_DATA : FINDING_QUORUM,
					     has_lost_data ? "no member has intact data"
							   : "etcd has lost its quorum");
	if (count_in(r, STATE(UNREACHABLE) | STATE(UNKNOWN)) || 2 * count_in(r, HAS_DATA) > members)
		advise_waiting(r, f);
	else
		offer_restore(r, f);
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

static void offer_replace(struct rules *r, struct finding *f, const struct host_facts *host)
{
	const char *cost =
		TEXT(r,
		     "It joins as a learner, and gets the data from the others.  The API stays up, "
		     "and %s.",
		     host->member == MEMBER_REMOVED ? "its old data is kept" : "nothing is lost");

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

/* An emptied member's API server shows an empty cluster, so this comes before all else. */
static bool find_broken_members(struct rules *r)
{
	EACH_HOST(h, r) {
		if (!is_in(h, IS_BROKEN))
			continue;
		struct finding *f =
			add(r, FINDING_MEMBER, h,
			    TEXT(r, "the member on %s %s, but the quorum holds", h->name,
				 h->member == MEMBER_REMOVED   ? "is not part of the cluster"
				 : h->member == MEMBER_EMPTIED ? "has lost its data"
							       : "is damaged"));
		add_evidence(r, f, h, h->why);
		offer_replace(r, f, h);
		if (h->member == MEMBER_REMOVED && may_have_real_data(r, h))
			f->risk = TEXT(
				r,
				"it has data from before %s began a cluster without it.  "
				"Go on only if what the API shows now is what you want to keep",
				list_in(r, STATE(SERVES), false));
	}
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
	if (lost->is_optional)
		f->risk = "it may have been deleted on purpose";
	return false;
}

static bool find_vacant_nodes(struct rules *r)
{
	EACH_HOST(h, r) {
		if (!is_in(h, IS_VACANT))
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
		if (!is_gone && !h->was_control_plane)
			f->risk = "nothing shows that this host was a control plane";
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
	if (!f->advice)
		offer(r, f, WORDS("defrag"), NULL,
		      "Old revisions are compacted, and the members are defragmented one by one.  "
		      "No object is lost.");
	return false;
}

static bool find_absent_members(struct rules *r)
{
	EACH_HOST(h, r) {
		const bool is_up = is_in(h, STATE(STOPPED) | STATE(LEADERLESS));
		if ((!is_up && !is_in(h, STATE(UNREACHABLE) | STATE(UNKNOWN))) ||
		    has_bad_files(h) || h->start_fault)
			continue;
		struct finding *f = add(r, FINDING_NODE, h,
					TEXT(r, "%s %s, but the quorum holds", h->name,
					     h->member == MEMBER_UNKNOWN ? "cannot be looked at"
					     : is_up ? "is up without a member that serves"
						     : "is off, or cut off"));
		add_evidence(r, f, h, h->why);
		f->may_pass = is_up;
		f->advice = TEXT(r, "do not restore.  %s: " US "repair node %s%s",
				 is_up ? "Check kubelet and the network there.  If its data is "
					 "the cause"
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
		f->advice =
			joins ? "wait for the tool that is adding it, or promote it with etcdctl"
			      : "fix what the evidence names: a fault may be hidden behind it";
		f->may_pass = true;
	}
	return false;
}

static bool find_api_faults(struct rules *r)
{
	const size_t before = r->out->count;

	EACH_HOST(h, r) {
		if (!h->api_fault || !is_in(h, STATE(SERVES) | STATE(NONE)) || has_bad_files(h) ||
		    h->start_fault || r->facts->full)
			continue;
		struct finding *f = add(r, FINDING_API, h,
					TEXT(r, "the API server on %s is not ready", h->name));
		add_evidence(r, f, h, h->api_fault);
		f->advice = "etcd serves, so do not restore.  The API server's log is on the node, "
			    "in /var/log/pods/kube-system_kube-apiserver-*/";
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

/* A load balancer may lead to a node that has any other fault. */
static bool find_endpoint(struct rules *r)
{
	if (!r->facts->endpoint_fault || r->out->count)
		return false;
	struct finding *f =
		add(r, FINDING_ENDPOINT, NULL,
		    "every API server is ready, but your kubeconfig does not reach them");
	add_evidence(r, f, NULL, r->facts->endpoint_fault);
	f->advice = "the control planes work, so do not restore.  Check the load balancer, the "
		    "network on the way to it, and the kubeconfig";
	f->may_pass = true;
	return false;
}

/* In the order of the repairs: those that later ones need come first. */
static bool (*const all_rules[])(struct rules *) = {
	find_run,
	find_split,
	find_files,
	find_certificates,
	find_start_faults,
	find_blank,
	find_lost_quorum,
	find_recreated,
	find_broken_members,
	find_deleted,
	find_vacant_nodes,
	find_full,
	find_absent_members,
	find_unsettled_hosts,
	find_api_faults,
	find_endpoint,
};

void diagnose(const struct facts *facts, struct arena *arena, struct diagnosis *out)
{
	struct rules r = { .facts = facts, .arena = arena, .out = out };

	out->count = 0;
	/* a member has a leader only while a quorum follows that one, whether we reach it or not */
	out->has_quorum = count_in(&r, STATE(SERVES)) > 0;
	out->nodes = list_in(&r, ~0u, true);
	for (size_t i = 0; i < sizeof(all_rules) / sizeof(all_rules[0]); i++)
		if (all_rules[i](&r))
			return;
}

const char *finding_kind_name(enum finding_kind kind)
{
	static const char *const names[] = {
		[FINDING_RUN] = "run",         [FINDING_SPLIT] = "split",
		[FINDING_FILES] = "files",     [FINDING_CERTIFICATES] = "certificates",
		[FINDING_START] = "start",     [FINDING_QUORUM] = "quorum",
		[FINDING_DATA] = "data",       [FINDING_BLANK] = "blank",
		[FINDING_MEMBER] = "member",   [FINDING_NODE] = "node",
		[FINDING_DELETED] = "deleted", [FINDING_FULL] = "full",
		[FINDING_API] = "api",         [FINDING_ENDPOINT] = "endpoint",
	};

	return names[kind];
}
