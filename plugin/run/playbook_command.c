/* playbook: shows exactly the text that will run. */
#include "plugin/cli/options.h"

static int cmd_playbook(const struct options *opts, struct err *err)
{
	if (strcmp(opts->args[0], "show") != 0 || opts->arg_count != 2)
		return err_set(err, ERR_USAGE, "usage: playbook show NAME");
	const struct playbook_text *text = playbook_text_find(opts->args[1]);
	if (!text) {
		err_set(err, ERR_USAGE, "unknown playbook \"%s\"", opts->args[1]);
		scoped(buf) struct buf names = BUF_INIT(1000);
		for (const struct playbook_text *one = playbook_texts; one->name; one++)
			buf_addf(&names, "%s%s", names.len ? ", " : "", one->name);
		return err_hint(err, "available playbooks: %s", buf_str(&names));
	}
	print_raw(text->text, text->len);
	return print_flush(err);
}

const struct command playbook_command = {
	.name = "playbook",
	.usage = "show NAME",
	.args_min = 1,
	.args_max = 2,
	.about = "Show the steps of a restore and of other runs",
	.details = "Prints a built-in playbook.  NAME is restore, rebuild, repair-node, "
		   "repair-blank,\n"
		   "repair-quorum, repair-files, repair-certs, repair-address, clean,\n"
		   "drill or browse.",
	.examples = "  # What does a restore do?\n"
		    "  kubectl etcd-backup playbook show restore\n",
	.run = cmd_playbook,
};
