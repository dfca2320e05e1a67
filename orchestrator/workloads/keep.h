/*
 * keep: the rules of --keep-running.  etcd holds what is wanted, and records of what exists.
 * Processes and disks do not go back in time, so their records stay as they are now, and the
 * controllers make an ordinary rollout.  docs/going-back.md has the rules in words.
 */
#pragma once

#include "etcd/name_set.h"
#include "workloads/objects.h"

enum keep_class {
	KEEP_WANTED,  /* no record: it goes back */
	KEEP_RECORD,  /* always as it is now: a Lease, a VolumeAttachment */
	KEEP_DERIVED, /* the same, unless a person maintains it: endpoints */
	KEEP_HISTORY, /* the same, but it comes back with its owner: a ReplicaSet */
	KEEP_NODE,
	KEEP_ADDRESS, /* a network plugin's allocation */
	KEEP_POD,
	KEEP_JOB,
	KEEP_CLAIM,
	KEEP_VOLUME,
};

struct keep_facts {
	enum keep_class class;
	enum object_life target, present;
	bool is_replaced;     /* both sides have it, under different uids */
	bool is_managed;      /* by a controller, on either side */
	bool lacks_namespace; /* the target lacks its present namespace */
	bool owner_returns;   /* its owner in the target is gone now */
	bool owner_goes;      /* the target lacks its present owner */
	bool has_ended;       /* of a Pod or Job */
	/*
	 * It is the Node of a host that we have reached, or all objects of its resource are gone.
	 */
	bool is_missed;
	bool is_unreadable;
};

struct keep_choice {
	enum keep_action { TAKE_TARGET, TAKE_PRESENT, TAKE_PRESENT_UNDELETED } action;
	const char *doubt; /* what the user must decide, as a static text; NULL: nothing */
};

/* To take a side that lacks the object means that the result lacks it. */
struct keep_choice keep_choose(const struct keep_facts *facts);

/*
 * Sets the result and the doubt of each listed object.  A PersistentVolume gets the policy Retain
 * unless its claim is safe on all sides.  `hosts` has the names of the control planes.
 */
void keep_running(struct objects *all, const struct name_set *hosts);
