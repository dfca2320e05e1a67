/*
 * browse: lets kubectl look into a snapshot.  It works with a command, a shell, or just a
 * kubeconfig that others use until Ctrl-C.
 */
#include "plugin/cli/options.h"

#include <signal.h>
#include <unistd.h>

enum { STOP_MS = 5000, WAIT_MS = 1000, POLL_CHILD_MS = 50 };

/* Starts the command or the shell; child->pid stays 0 if only a kubeconfig is wanted. */
static int start_child(const struct browse *browse, const struct browse_kubeconfig *config,
		       struct child *child, struct err *err)
{
	const char *const *command = browse->arg;

	if (command) {
		scoped(mem) char *kubeconfig = mem_printf("KUBECONFIG=%s", config->path);
		return browse_command_start(command, argv(kubeconfig), child, err);
	}
	print_notice("The kubeconfig for %s (read-only): %s", browse->plan->snapshot.shown,
		     config->path);
	if (browse->settings->write_kubeconfig || !isatty(STDIN_FILENO)) {
		print_notice("Press Ctrl-C to stop and clean up.");
		return 0;
	}
	print_notice("kubectl in this shell sees the snapshot.  Your startup files are not read.");
	print_notice("Type 'exit' to stop and clean up.");
	return browse_shell_start(config, browse->name, child, err);
}

/* Until the child has ended, a signal says stop, or the time is over.  Returns the exit status. */
static int serve_kubectl(const struct browse *browse, struct browse_proxy *proxy,
			 struct child *child, struct err *err)
{
	struct fleet *fleet = browse->discovery->fleet;

	for (;;) {
		struct pollfd fds[BROWSE_PROXY_FDS + 2];
		size_t count = browse_proxy_fds(proxy, fds);
		int left_ms = ms_until(browse->deadline),
		    wait_ms = child->pid ? POLL_CHILD_MS : WAIT_MS;
		fds[count++] = (struct pollfd){ fleet_signal_fd(fleet), POLLIN, 0 };
		poll(fds, count, left_ms < wait_ms ? left_ms : wait_ms);
		browse_proxy_step(proxy);
		if (child->pid && child_ended(child))
			return child->status;
		int signal_number = fleet_take_signal(fleet);
		bool over = now_ms() >= browse->deadline;
		/* The child got Ctrl-C from the terminal too, and may continue, as a shell does. */
		if (!over && (!signal_number || (child->pid && signal_number == SIGINT)))
			continue;
		const int status = child->pid ? 128 + signal_number : 0;
		if (child->pid &&
		    !kill(child->pid, SIGHUP)) /* an interactive shell ignores SIGTERM */
			kill(child->pid, SIGCONT);
		child_stop(child, STOP_MS);
		return over ? browse_timed_out(browse, err) : status;
	}
}

static int browse_with_kubectl(struct browse *browse, struct err *err)
{
	const struct node *node = browse_node(browse);
	struct browse_proxy *proxy = browse_proxy_open(node->name, node->address,
						       &browse->discovery->ssh, browse->port, err);
	struct browse_kubeconfig config;
	struct child child = { .pid = 0 };
	int status = -1;

	if (!proxy)
		return -1;
	if (!browse_kubeconfig_write(browse, browse_proxy_port(proxy), &config, err)) {
		if (!start_child(browse, &config, &child, err))
			status = serve_kubectl(browse, proxy, &child, err);
		browse_kubeconfig_remove(&config);
	}
	browse_proxy_close(proxy);
	return status;
}

static int cmd_browse(const struct options *opts, struct err *err)
{
	return browse_run(&opts->browse, opts->args[0], NULL, browse_with_kubectl,
			  opts->program_args, err);
}

static const struct flag browse_flags[] = {
	{ GROUP_ACTION, "node", 0, FLAG_TEXT, OPTION(browse.node), "NAME",
	  "Use this control-plane node (default: the first)" },
	{ GROUP_OUTPUT, "write-kubeconfig", 0, FLAG_TEXT, OPTION(browse.write_kubeconfig), "FILE",
	  "Write the kubeconfig here (default: a temporary file); it is removed at the end" },
	{ 0 },
};

const struct command browse_command = {
	.name = "browse",
	.usage = "SNAPSHOT [-- COMMAND...]",
	.args_min = 1,
	.args_max = 1,
	.runs_program = true,
	.about = "Explore a snapshot with kubectl",
	.details =
		"Restores the snapshot beside the live data of one control-plane node, and\n"
		"starts an etcd and an API server that are read-only and that only this command\n"
		"can reach.  Runs COMMAND, or a shell, with KUBECONFIG set.  Then everything is\n"
		"removed.  The live cluster is not touched.",
	.examples = "  # Which deployments were there?\n"
		    "  kubectl etcd-backup browse prod.db -- kubectl get deploy -A\n"
		    "\n"
		    "  # A shell whose kubectl sees the snapshot\n"
		    "  kubectl etcd-backup browse latest --from s3://backups/prod\n",
	.flags = { browse_flags, pitr_flags, snapshot_flags, skip_hash_flags, trial_flags,
		   ignore_flags, ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "origin", "signature" },
	.run = cmd_browse,
};
