#include "plugin/restore/restart_kubelets.h"

#include "plugin/cli/output.h"

#include <stdio.h>

enum { LOGIN_MS = 15 * 1000, RESTART_MS = 60 * 1000 };

struct kubelet_list {
	struct kubelet {
		const char *name, *address;
	} * list;
	size_t count;
};

static int read_list(const char *flag, const char *named, struct arena *arena,
		     struct kubelet_list *out, struct err *err)
{
	size_t room = 1;

	for (const char *at = named; at && *at; at++)
		room += *at == ',';
	*out = (struct kubelet_list){ .list = arena_alloc(arena, room * sizeof(*out->list)) };
	for (const char *at = named; at && *at;) {
		size_t len = strcspn(at, ","), equals = strcspn(at, "=,");
		if (!equals || equals + 1 >= len)
			return err_set(err, ERR_USAGE, "%s: \"%.60s\" is not NAME=ADDRESS", flag,
				       at);
		out->list[out->count++] = (struct kubelet){
			.name = arena_strndup(arena, at, equals),
			.address = arena_strndup(arena, at + equals + 1, len - equals - 1),
		};
		at += len + (at[len] == ',');
	}
	return 0;
}

static int check_kubelet_runs(struct node *node, void *arg, struct err *err)
{
	uint64_t deadline = deadline_in(LOGIN_MS);
	int status;

	(void)arg;
	if (node_open(node, deadline, err) ||
	    node_try(node, argv("systemctl", "is-active", "--quiet", "kubelet"), deadline, NULL,
		     &status, err))
		return -1;
	return status ? err_set(err, ERR_UNSAFE, "no kubelet runs there") : 0;
}

static int restart_kubelet(struct node *node, void *arg, struct err *err)
{
	uint64_t deadline = deadline_in(RESTART_MS);

	(void)arg;
	if (node_open(node, deadline, err))
		return -1;
	return node_run(node, argv("systemctl", "restart", "kubelet"), deadline, NULL, err);
}

static int call_on_node(const struct kubelet *kubelet, const struct discovery *discovery,
			node_fn *call, void *arg, struct err *err)
{
	struct node node;

	node_ssh_init(&node, kubelet->name, kubelet->address, &discovery->ssh);
	node.cancel_fd = discovery->hosts[0].node.cancel_fd;
	int failed = call(&node, arg, err);
	node_ssh_release(&node);
	return failed ? err_in(err, "%s", kubelet->name) : 0;
}

/* Code and hint are those of the first. */
static void add_failure(const char *flag, struct err *err, const struct err *one)
{
	size_t len = strlen(err->text);

	if (!err->code)
		*err = *one;
	else
		snprintf(err->text + len, sizeof(err->text) - len, "; %.300s", one->text);
	if (!err->hint[0])
		err_hint(err,
			 "nothing was changed; leave it out of %s, and restart "
			 "it by hand at the end",
			 flag);
}

int kubelets_call(const char *flag, const char *named, const struct discovery *discovery,
		  node_fn *call, void *arg, struct err *err)
{
	struct kubelet_list kubelets;

	if (read_list(flag, named, discovery->arena, &kubelets, err))
		return -1;
	for (size_t i = 0; i < kubelets.count && err->code != ERR_CANCELLED; i++) {
		struct err one = ERR_INIT;
		if (!call_on_node(&kubelets.list[i], discovery, call, arg, &one))
			continue;
		if (one.code == ERR_CANCELLED)
			*err = one;
		else
			add_failure(flag, err, &one);
	}
	return err->code ? -1 : 0;
}

int restart_kubelets_check(const char *named, const struct discovery *discovery, struct err *err)
{
	return kubelets_call("--restart-kubelets", named, discovery, check_kubelet_runs, NULL, err);
}

int restart_kubelets(const char *named, const struct discovery *discovery, struct name_set *done,
		     struct err *err)
{
	struct kubelet_list kubelets;

	if (read_list("--restart-kubelets", named, discovery->arena, &kubelets, err))
		return -1;
	for (size_t i = 0; i < kubelets.count; i++) {
		const char *name = kubelets.list[i].name;
		struct err one = ERR_INIT;
		if (call_on_node(&kubelets.list[i], discovery, restart_kubelet, NULL, &one))
			print_warning("cannot restart kubelet on %s", one.text);
		else
			name_set_add(done, discovery->arena, name, strlen(name));
	}
	return 0;
}
