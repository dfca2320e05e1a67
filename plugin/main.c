/* main: finds the command that was typed, runs it and returns its exit status. */
#include "base/linux.h"
#include "plugin/cli/complete.h"
#include "plugin/cli/help.h"
#include "plugin/cli/options.h"
#include "plugin/cli/profile.h"
#include "plugin/cli/prompt.h"
#include "snapshot/meter_stage.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

/*
 * A job may start with stdin, stdout or stderr closed.  The next file opened would reuse that
 * descriptor and receive our output.  They are opened for reading only, so that `save -` fails
 * instead of losing the snapshot.
 */
static void open_missing_descriptors(void)
{
	int fd;

	do
		fd = open("/dev/null", O_RDONLY);
	while (fd >= 0 && fd <= STDERR_FILENO);
	close(fd);
}

/* Our memory holds keys and tokens, so forbid core dumps and ptrace. */
static void protect_memory(void)
{
	struct rlimit none = { 0, 0 };

	setrlimit(RLIMIT_CORE, &none);
	(void)prctl(PR_SET_DUMPABLE, 0);
}

static int run_command(int argc, char *argv[], struct options *opts, struct arena *arena,
		       struct err *err)
{
	if (options_parse(argc, argv, opts, err))
		return -1;
	if (opts->version)
		opts->command = "version";
	if (opts->help || !opts->command) {
		help_print(opts, opts->command);
		return print_flush(err);
	}
	log_to(print_log, (int)opts->verbose);
	if (picture_possible())
		meter_stage_display(progress_meter);
	http_init();
	ssh_init();
	return profile_apply(opts, arena, err) ? -1 : command_find(opts->command)->run(opts, err);
}

int main(int argc, char *argv[])
{
	scoped(arena) struct arena *arena = arena_new();
	struct options opts;
	struct err err = ERR_INIT;

	prompt_clock_start();
	open_missing_descriptors();
	protect_memory();
	signal(SIGPIPE, SIG_IGN);
	if (complete_asked(&argc, &argv)) {
		complete(argc, argv);
		return 0;
	}
	int status = run_command(argc, argv, &opts, arena, &err);
	snapshot_keys_release(&opts.keys);
	if (status && err.code) { /* browse may return its child's status without an error */
		options_hint_help(&opts, &err);
		print_error(&err);
	}
	return status < 0 ? err_status(err.code) : status;
}
