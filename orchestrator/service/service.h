/*
 * service: how a role runs on one host.  A driver reads its settings, stops it so that nothing
 * starts it again, and starts it.  There are two: static_pod.c and systemd.c.  Steps use this
 * header only, and never ask which driver it is.
 *
 * What a driver must remember lies in the run's directory on the host, so each of its functions can
 * be called again after it was cut off, also by another process.  Errors are those of node_run,
 * unless said otherwise.
 */
#pragma once

#include "etcd/settings.h"
#include "kube/static_pod.h"
#include "service/probe.h"

#define RUNS_PARENT "/etc/kubernetes"
#define RUNS RUNS_PARENT "/etcd-backup" /* a directory for each run */
#define LOCK_FILE RUNS "/lock"

/* The API server, then the controllers, which stop before it and start after it; ends with NULL. */
extern const char *const api_pods[];

/* What this process has done to the services of one host.  All 0 at first. */
struct service_memory {
	uint64_t stopped_at;    /* when it last stopped one; monotonic ms; 0: never */
	bool parked;            /* it, not an earlier process, has parked etcd or the API server */
	bool kubelet_restarted; /* see kubelet.h */
	bool kubelet_forgot_pods; /* and no pod has been stopped since */
};

struct service {
	const struct service_driver *driver;
	struct node *node;
	const char *const *programs; /* that stop and start together; ends with NULL */
	bool optional;               /* a host may lack them */
	const struct member *member; /* NULL unless it is etcd */
	const char *address;         /* that it listens on; NULL: any */
	unsigned ports[5];           /* nobody listens there once it has stopped; 0 ends the list */
	unsigned client_ports[3];    /* it serves when something listens there */

	/* Set by the caller, for the functions that change something. */
	const char *run; /* whose directory is used */
	const char
		*earlier_run; /* it starts with the settings from before that run; NULL: today's */
	bool new_files;    /* the run, or the earlier one, brings manifests: see pick_manifest() */
	bool undoing;      /* it starts as it was before the run */
	bool cluster_down; /* nothing serves, so nothing needs to be spared */
	struct service_memory *memory;
};

/* The services of a host.  They borrow their arguments. */
struct service service_etcd(struct node *node, const struct member *member);
struct service service_apiserver(struct node *node, const struct apiserver *api);
struct service service_controllers(struct node *node);

struct service_end {
	bool twice;     /* it had been restarted already */
	char line[320]; /* its last fatal line, or else its last line */
};

typedef int service_fn(const struct service *service, uint64_t deadline, struct err *err);

struct service_driver {
	/*
	 * Whether it can be stopped and started.  Changes nothing.  -1: UNSAFE or REMOTE, with a
	 * hint.
	 */
	struct service_check {
		const char *name; /* NULL: unused */
		service_fn *run;
	} checks[2];
	/*
	 * The settings of its next start.  out->source NULL: the host lacks it.  -1: also CONFIG.
	 */
	int (*settings)(const struct service *service, struct arena *arena, uint64_t deadline,
			struct settings *out, struct err *err);
	/* Does what is slow about stopping and starting, while the service runs on. */
	service_fn *prepare;
	/* From now on nothing starts it, not even a reboot.  service_kill() ends its processes. */
	service_fn *stop;
	/* *held: `stop` is still in force. */
	int (*is_held)(const struct service *service, uint64_t deadline, bool *held,
		       struct err *err);
	/* Does not wait until it serves: a member needs the others for that. */
	service_fn *start;
	/*
	 * For an etcd that is stopped and has no data: its next start joins the running cluster
	 * that has these members ("name=url,..."), whatever its own settings say.  With NULL it
	 * only checks that this can be done.  In an undo it outlasts the run, and may instead keep
	 * etcd from starting without data.  -1: also UNSAFE, with a hint.
	 */
	int (*join)(const struct service *service, const char *members, uint64_t deadline,
		    struct err *err);
	/* Its settings are its own again, as before `join`; NULL: in an undo they always are. */
	service_fn *undo_join;
	/* Removes what `prepare` and `join` have put outside the run's directory; NULL: nothing. */
	service_fn *finish;
	/*
	 * Appends the number of its restarts, a newline, and its last fatal line or else its last
	 * line.  Nothing if it has not ended since it was started, and since that file (NULL: none)
	 * was written.
	 */
	int (*read_end)(const struct service *service, const char *since, uint64_t deadline,
			struct buf *out, struct err *err);
	/* Where its whole log is, for people; a new string. */
	char *(*log_place)(const struct service *service);
	/*
	 * For etcd.  *root: a directory that has the tools that came with it, whether it runs or
	 * not; a new string.  It may be there only until return_tools (NULL: for good).  -1: also
	 * REMOTE.
	 */
	int (*lend_tools)(const struct service *service, uint64_t deadline, char **root,
			  struct err *err);
	service_fn *return_tools;
};

extern const struct service_driver static_pod_driver, systemd_driver;

/* RUNS/RUN/name, as a new string; name NULL: the directory. */
char *service_path(const char *run, const char *name);
/* The same for a name that is in our code, and so is short.  It lives until the block ends. */
#define RUN_PATH(run, name) service_path_text(run, name, (char[256]){ "" })
char *service_path_text(const char *run, const char *name, char out[256]);

/* Its processes.  Other pods and units may run programs of the same names: theirs are left out. */
int service_find(const struct service *service, uint64_t deadline, struct pids *out,
		 struct err *err);

/*
 * Kills its processes until none is left, nobody listens on its ports, and its database is not
 * locked.  -1: also TIMEOUT, with what was left.
 */
int service_kill(const struct service *service, uint64_t deadline, struct err *err);

/* Sends SIGKILL once, and does not wait. */
int service_kill_once(const struct service *service, uint64_t deadline, struct err *err);

/* --- last_end.c.  A host that cannot tell is never an error here. */

/* True if the first of its programs has ended, as read_end has it, and does not run. */
bool service_last_end(const struct service *service, const char *since, uint64_t deadline,
		      struct service_end *out);

/*
 * For a loop that waits for it.  True, with err set to `code` and the fatal line, if it has ended
 * twice during this run: nobody need wait any longer.  *next, 0 at first, is when to look again: a
 * service that starts well is not slowed down.
 */
bool service_gave_up(const struct service *service, enum err_code code, uint64_t *next,
		     struct err *err);

/* Sets the hint: where its log is, and `more` after that.  Returns -1. */
int service_hint_log(const struct service *service, const char *more, struct err *err);
