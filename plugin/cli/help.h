/*
 * help: what --help and `options` print, to stdout.
 */
#pragma once

#include "plugin/cli/options.h"

/* The text of a page that `help NAME` prints, such as "disaster"; NULL: there is no such page. */
const char *help_page(const char *name);

/* The help of a command, or a page; or the help of the program, when name is NULL. */
void help_print(const struct options *opts, const char *name);

/* Prints the command's flags in the groups [first, end), one paragraph per group. */
void help_print_flags(const struct command *command, enum flag_group first, enum flag_group end);
