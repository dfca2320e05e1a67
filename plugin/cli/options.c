/*
 * options: the flags that many commands share, as `kubectl options`.
 */
#include "plugin/cli/help.h"

static int cmd_options(const struct options *opts, struct err *err)
{
	print_line("Commands that use the Kubernetes API, SSH or S3 also take these flags.");
	help_print_flags(command_find(opts->command), GROUP_API, GROUP_COUNT);
	return print_flush(err);
}

const struct command options_command = {
	.name = "options",
	.about = "Show the flags that many commands share",
	.details = "These flags configure access to the Kubernetes API, SSH and S3.",
	.examples = "  # Show them\n"
		    "  kubectl etcd-backup options\n",
	.flags = { cluster_flags, ssh_flags, s3_flags },
	.run = cmd_options,
};
