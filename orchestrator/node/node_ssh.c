/* A node keeps one session; when it breaks the next call opens another. */
#include "node/node_ssh.h"

#include "base/file.h"
#include "base/log.h"
#include "node/quote.h"

#include <pthread.h>
#include <stdlib.h>

enum { COMMAND_MAX = 128 * 1024, ERRORS_MAX = 4096, RETRIES = 5, RETRY_MS = 500 };

/* LC_ALL=C makes the messages of commands the same everywhere. */
static const char plain_shell[] = "exec env LC_ALL=C sh";
static const char sudo_shell[] = "exec sudo -n -- env LC_ALL=C sh";

struct node_ssh {
	struct ssh_settings settings;
	struct ssh *ssh;
	bool logged_in_before; /* once true, `sudo` is valid */
	bool sudo;             /* commands need sudo -n */
	bool may_ask;
	char *host_key;
};

/* Opens a session unless there is a good one. */
static int connect_session(struct node *node, uint64_t deadline, struct err *err)
{
	struct node_ssh *impl = node->impl;
	struct ssh_target target;

	if (impl->ssh && !ssh_broken(impl->ssh))
		return 0;
	ssh_close(impl->ssh);
	impl->ssh = NULL;
	scoped(arena) struct arena *arena = arena_new();
	if (ssh_config_read(&impl->settings, node->address, deadline, node->cancel_fd, arena,
			    &target, err))
		return -1;
	target.confirm = impl->may_ask ? target.confirm : NULL;
	impl->ssh = ssh_open(&target, deadline, err);
	/* a node that let us in before gets a few chances: an undo may depend on it */
	for (int retry = 0;
	     !impl->ssh && impl->logged_in_before && err->code == ERR_SSH && retry < RETRIES;
	     retry++) {
		log_at(2, "%s: %s; trying again", node->name, err->text);
		if (file_wait_cancel(node->cancel_fd, RETRY_MS, NO_ERR) || now_ms() >= deadline)
			break;
		impl->ssh = ssh_open(&target, deadline, err);
	}
	if (!impl->ssh)
		return -1;
	if (ssh_by_command(impl->ssh) && !impl->settings.command)
		impl->settings.command = "ssh"; /* skip libssh2 when reconnecting */
	free(impl->host_key);
	node->host_key = impl->host_key = mem_strdup(ssh_host_key(impl->ssh));
	return 0;
}

static int probe_sudo(struct node *node, uint64_t deadline, struct err *err)
{
	struct node_ssh *impl = node->impl;
	scoped(buf) struct buf errs = BUF_INIT(ERRORS_MAX);
	int status;

	if (ssh_run(impl->ssh, plain_shell, "sudo -n -- true", NULL, NULL, true, deadline, NULL,
		    &errs, &status, err))
		return -1;
	if (status == 0)
		return 0;
	err_set(err, ERR_REMOTE, "sudo -n does not work (exit %d)", status);
	err_add_last_line(err, buf_str(&errs)); /* earlier lines are warnings */
	return err_hint(err,
			"log in as root, or let the user run commands without a password: "
			"'%s ALL=(root) NOPASSWD: ALL' in /etc/sudoers.d/etcd-backup",
			impl->settings.user ? impl->settings.user : "USER");
}

/* Finds out whether the user is root and, if not, whether sudo works. */
static int probe_user(struct node *node, uint64_t deadline, struct err *err)
{
	struct node_ssh *impl = node->impl;
	scoped(buf) struct buf out = BUF_INIT(ERRORS_MAX);
	int status;

	if (ssh_run(impl->ssh, plain_shell, "id -u", NULL, NULL, true, deadline, &out, NULL,
		    &status, err))
		return -1;
	if (status)
		return err_set(err, ERR_REMOTE, "id -u: exit %d", status);
	impl->sudo = strcmp(buf_str(&out), "0\n") != 0;
	if (impl->sudo && probe_sudo(node, deadline, err))
		return -1;
	impl->logged_in_before = true;
	log_at(4, "%s: logged in, %s", node->name, impl->sudo ? "with sudo" : "as root");
	return 0;
}

static int ssh_node_open(struct node *node, uint64_t deadline, struct err *err)
{
	struct node_ssh *impl = node->impl;

	if (connect_session(node, deadline, err))
		return -1;
	return impl->logged_in_before ? 0 : probe_user(node, deadline, err);
}

static int ssh_node_run(struct node *node, const char *const args[], const struct node_input *input,
			uint64_t deadline, struct buf *out, struct buf *errs, int *status,
			struct err *err)
{
	struct node_ssh *impl = node->impl;
	scoped(buf) struct buf line = BUF_INIT(COMMAND_MAX);

	if (ssh_node_open(node, deadline, err))
		return -1;
	const struct quote_how how = { .nice = node->low_priority,
				       .ionice = node->low_priority && node->ionice,
				       .seconds = (unsigned)ms_until(deadline) / 1000 + 1 };
	const char *shell = impl->sudo ? sudo_shell : plain_shell;
	const struct node_output *stream = node->output.to ? &node->output : NULL;
	if (quote_command(args, &how, &line, err))
		return -1;
	return ssh_run(impl->ssh, shell, buf_str(&line), input, stream, node->read_only, deadline,
		       stream ? NULL : out, errs, status, err);
}

static int ssh_node_tunnel(struct node *node, const char *host, unsigned port, uint64_t deadline,
			   struct http_carrier *carrier, struct err *err)
{
	struct node_ssh *impl = node->impl;

	if (ssh_node_open(node, deadline, err))
		return -1;
	return ssh_tunnel(impl->ssh, host, port, deadline, carrier, err);
}

static void ssh_node_tunnel_close(struct node *node)
{
	struct node_ssh *impl = node->impl;

	if (impl->ssh)
		ssh_tunnel_close(impl->ssh);
}

static void ssh_node_close(struct node *node)
{
	struct node_ssh *impl = node->impl;

	ssh_close(impl->ssh);
	impl->ssh = NULL;
}

static const struct node_ops node_ssh_ops = {
	.open = ssh_node_open,
	.run = ssh_node_run,
	.tunnel = ssh_node_tunnel,
	.tunnel_close = ssh_node_tunnel_close,
	.close = ssh_node_close,
};

int node_ssh_open_asking(struct node *node, uint64_t end, uint64_t ms, struct err *err)
{
	static pthread_mutex_t terminal = PTHREAD_MUTEX_INITIALIZER;
	struct node_ssh *impl = node->impl;

	if (!node_open(node, deadline_sooner(end, ms), err))
		return 0;
	if (err->code != ERR_HOSTKEY || err->cause != CAUSE_MISSING || !impl->settings.confirm)
		return -1;
	pthread_mutex_lock(&terminal);
	impl->may_ask = true;
	node_open(node, deadline_in(ms), NO_ERR); /* This may time out while the user thinks. */
	impl->may_ask = false;
	pthread_mutex_unlock(&terminal);
	*err = ERR_INIT;
	return node_open(node, deadline_sooner(end, ms), err);
}

void node_ssh_init(struct node *node, const char *name, const char *address,
		   const struct ssh_settings *settings)
{
	if (node_ssh_is_local(address, settings)) {
		node_local_init_host(node, name, address);
		return;
	}
	struct node_ssh *impl = mem_zalloc(sizeof(*impl));
	impl->settings = *settings;
	*node = (struct node){ .name = name,
			       .address = address,
			       .ops = &node_ssh_ops,
			       .impl = impl,
			       .is_durable = true,
			       .cancel_fd = -1 };
}

void node_ssh_release(struct node *node)
{
	if (!node->impl)
		return;
	struct node_ssh *impl = node->impl;
	ssh_node_close(node);
	free(impl->host_key);
	free(impl);
	node->impl = NULL;
	node->host_key = NULL;
}
