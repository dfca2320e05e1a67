/*
 * plan_document: the plan of a restore as a document, for a change board; and the check that the
 * cluster is still as in that document.
 */
#pragma once

#include "play/playbook.h"
#include "plugin/restore/plan.h"

/* docs/json.md has its form; in the plan's arena.  checks NULL: none were made. */
struct tree *plan_document(const struct plan *plan, const struct playbook *book,
			   const struct preflight *checks);

/*
 * Compares cluster, members, snapshot and playbook with the document in that file.  -1: UNSAFE,
 * with all that differs, or when the document is of a dry run that failed; FILE; CONFIG (it is no
 * plan, or of another version).
 */
int plan_compare(const struct plan *plan, const char *path, struct err *err);

/* Prints to stdout the main steps, or all with -o wide, in their order. */
void plan_print_steps(const struct play_ctx *ctx, const struct playbook *book,
		      const struct print_settings *print);

/* Prints to stdout the checks that failed, and how many passed; with -o wide all. */
void plan_print_checks(const struct preflight *checks, const struct print_settings *print);
