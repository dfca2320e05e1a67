/* options: the flags that many commands share, as `kubectl options`. */
#include "plugin/cli/help.h"

static int cmd_options(const struct options *opts, struct err *err)
{
	print_line("Commands also take those of these flags that apply to them.");
	help_print_flags(command_find(opts->command), GROUP_API, GROUP_COUNT);
	return print_flush(err);
}

const struct command options_command = {
	.name = "options",
	.about = "Show the flags that many commands share",
	.details = "These flags configure access to the Kubernetes API, SSH, etcd and S3, and "
		   "monitoring.",
	.examples = "  # Show them\n"
		    "  kubectl etcd-backup options\n",
	.flags = { cluster_flags, ssh_flags, direct_flags, s3_flags, monitoring_flags },
	.run = cmd_options,
};
