#include "service/service.h"

#include <stdio.h>

enum { POLL_MS = 50 };

const char *const api_pods[] = { "kube-apiserver", "kube-controller-manager", "kube-scheduler",
				 NULL };

struct service service_etcd(struct node *node, const struct member *member)
{
	static const char *const programs[] = { "etcd", NULL };
	struct service s = { .driver = member->unit ? &systemd_driver : &static_pod_driver,
			     .node = node,
			     .programs = programs,
			     .member = member };
	/* the two client URLs must come first */
	const char *const urls[] = { member->client_url, member->listen_client, member->peer_url,
				     member->metrics_url };
	size_t ports = 0, client_ports = 0;

	for (size_t i = 0; i < 4; i++) {
		unsigned port = url_port(urls[i]);
		if (!port)
			continue;
		s.ports[ports++] = port;
		if (i < 2)
			s.client_ports[client_ports++] = port;
	}
	return s;
}

struct service service_apiserver(struct node *node, const struct apiserver *api)
{
	static const char *const programs[] = { "kube-apiserver", NULL };

	return (struct service){ .driver = &static_pod_driver,
				 .node = node,
				 .programs = programs,
				 .address = api->bind_address,
				 .ports = { api->port },
				 .client_ports = { api->port } };
}

struct service service_controllers(struct node *node)
{
	return (struct service){ .driver = &static_pod_driver,
				 .node = node,
				 .programs = api_pods + 1,
				 .optional = true };
}

char *service_path(const char *run, const char *name)
{
	return mem_printf(RUNS "/%s%s%s", run, name ? "/" : "", name ? name : "");
}

char *service_path_text(const char *run, const char *name, char out[256])
{
	snprintf(out, 256, RUNS "/%s%s%s", run, name ? "/" : "", name ? name : "");
	return out;
}

int service_find(const struct service *s, uint64_t deadline, struct pids *out, struct err *err)
{
	return s->member ? probe_etcd(s->node, s->member, deadline, out, err)
			 : probe_static_pod(s->node, NULL, s->programs, deadline, out, err);
}

static int kill_processes(struct node *node, const struct pids *pids, uint64_t deadline,
			  struct err *err)
{
	const char *args[PIDS_MAX + 3] = { "kill", "-KILL" };

	if (!pids->count)
		return 0;
	for (size_t i = 0; i < pids->count; i++)
		args[2 + i] = pids->list[i];
	return node_try(node, args, deadline, NULL, NULL, err); /* 1: it has just ended */
}

int service_kill_once(const struct service *s, uint64_t deadline, struct err *err)
{
	struct pids pids = { .count = 0 };

	if (service_find(s, deadline, &pids, err))
		return -1;
	return kill_processes(s->node, &pids, deadline, err);
}

/* Looks for every sign of life.  *alive says what was found; its code is NONE when all is gone. */
static int probe_alive(const struct service *s, uint64_t deadline, struct pids *pids,
		       struct err *alive, struct err *err)
{
	bool locked = false;
	unsigned port = 0;

	if (service_find(s, deadline, pids, err) ||
	    (!pids->count && s->ports[0] &&
	     probe_listening(s->node, s->address, s->ports, deadline, &port, err)))
		return -1;
	if (!pids->count && !port && s->member &&
	    probe_db_held(s->node, s->member, deadline, &locked, err))
		return -1;
	*alive = ERR_INIT;
	if (pids->count) {
		err_set(alive, ERR_TIMEOUT, "%s is still running (process %s)", s->programs[0],
			pids->list[0]);
		err_hint(alive, "on the node: ps -o state,wchan:30,args -p %s", pids->list[0]);
	} else if (port)
		err_set(alive, ERR_TIMEOUT, "a process still listens on port %u", port);
	else if (locked)
		err_set(alive, ERR_TIMEOUT, "a process still holds the lock on etcd's database");
	return 0;
}

/*
 * SIGKILL at once: an API server would wait 30 s for its watches, and an etcd leader would look for
 * a successor among members that stop, too.  Nothing is lost: what etcd has confirmed is on disk.
 */
int service_kill(const struct service *s, uint64_t deadline, struct err *err)
{
	struct err alive = ERR_INIT;
	struct pids pids;

	do {
		if (probe_alive(s, deadline, &pids, &alive, err) ||
		    kill_processes(s->node, &pids, deadline, err)) {
			/* the deadline cut a command short: report what was still alive */
			if (err->code == ERR_TIMEOUT && alive.code) {
				err_in(err, "%s; then", alive.text);
				err_hint(err, "%s", alive.hint);
			}
			return -1;
		}
		if (!alive.code)
			return 0;
		if (now_ms() >= deadline) {
			*err = alive;
			return -1;
		}
	} while (!probe_pause(s->node, POLL_MS, err));
	return -1;
}
