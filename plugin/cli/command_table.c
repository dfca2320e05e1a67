/* command_table: all commands, in help order.  Each is defined at the end of its own file. */
#include "plugin/cli/options.h"

extern const struct command init_command, status_command, save_command, list_command, drill_command,
	history_command, recover_command, undelete_command, revert_command, restore_command,
	schedule_command, archive_command, copy_command, prune_command, keygen_command,
	repair_quorum_command, repair_node_command, repair_files_command, repair_certs_command,
	repair_address_command, repair_database_command, rebuild_command, resume_command,
	rollback_command, runs_command, runs_clean_command, inspect_command, verify_command,
	browse_command, extract_command, diff_command, discover_command, estimate_command,
	defrag_command, playbook_command, completion_command, options_command, version_command;

static const struct command repair_command = {
	.name = "repair",
	.usage = "quorum|node|files|certs|address|database",
	.about = "Make one of the repairs that recover chooses from",
	.details = "Each repair has its own flags and help.  If in doubt, use recover.",
	.examples = "  # What does this one do?\n"
		    "  kubectl etcd-backup repair node --help\n",
};

const struct command *const commands[] = { &init_command,           &status_command,
					   &save_command,           &list_command,
					   &drill_command,          &history_command,
					   &recover_command,        &undelete_command,
					   &revert_command,         &restore_command,
					   &schedule_command,       &archive_command,
					   &copy_command,           &prune_command,
					   &keygen_command,         &repair_command,
					   &repair_quorum_command,  &repair_node_command,
					   &repair_files_command,   &repair_certs_command,
					   &repair_address_command, &repair_database_command,
					   &rebuild_command,        &resume_command,
					   &rollback_command,       &runs_command,
					   &runs_clean_command,     &inspect_command,
					   &verify_command,         &browse_command,
					   &extract_command,        &diff_command,
					   &discover_command,       &estimate_command,
					   &defrag_command,         &playbook_command,
					   &completion_command,     &options_command,
					   &version_command,        NULL };

const char *command_heading(const struct command *command)
{
	static const struct {
		const struct command *first;
		const char *heading;
	} groups[] = { { &init_command, "Basic commands" },
		       { &schedule_command, "Manage the backups" },
		       { &repair_command, "Repair by hand" },
		       { &inspect_command, "Look into a snapshot" },
		       { &discover_command, "Look after the cluster" },
		       { &playbook_command, "Other" } };

	for (size_t i = 0; i < LENGTH(groups); i++)
		if (groups[i].first == command)
			return groups[i].heading;
	return NULL;
}
