/*
 * complete: tells a shell what could come next on a command line.
 */
#pragma once

#include <stdbool.h>

/*
 * Whether the program was run for completion: by kubectl as kubectl_complete-etcd_backup, or by a
 * shell script with the first argument __complete, which is then dropped from argv.  The last
 * argument is the word being typed, and may be empty.
 */
bool complete_asked(int *argc, char ***argv);

/*
 * Prints completions in Cobra's format: "choice<TAB>description" lines, then ":directive".  Never
 * prompts or writes to stderr, and exits after 250 ms at the latest.
 */
void complete(int argc, char *argv[]);
