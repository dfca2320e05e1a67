/* keygen: generates a key for encrypting snapshots. */
#include "plugin/cli/options.h"
#include "snapshot/age/age_keyfile.h"

static int cmd_keygen(const struct options *opts, struct err *err)
{
	char recipient[AGE_RECIPIENT_TEXT];

	if (age_keygen(opts->args[0], recipient, err))
		return -1;
	const bool to_stdout = strcmp(opts->args[0], "-") == 0;
	if (to_stdout) /* as age-keygen */
		print_notice("Public key: %s", recipient);
	else
		print_line("%s", recipient);
	if (!opts->print.quiet && !to_stdout)
		print_notice("The secret key is in %s.  Keep a copy outside the cluster: without "
			     "it, the snapshots cannot be restored.",
			     opts->args[0]);
	return print_flush(err);
}

const struct command keygen_command = {
	.name = "keygen",
	.usage = "FILE",
	.args_min = 1,
	.args_max = 1,
	.about = "Generate a key to encrypt snapshots with",
	.details = "Writes an age identity (X25519) to FILE, or to standard output if FILE is -.\n"
		   "This private key decrypts snapshots, so keep it secret.  Prints the matching\n"
		   "recipient, the public key to encrypt with.",
	.examples = "  # Generate a key, then encrypt for the recipient that it prints\n"
		    "  kubectl etcd-backup keygen key.txt\n"
		    "  kubectl etcd-backup save --to s3://backups/prod --encrypt-to age1...\n",
	.run = cmd_keygen,
};
