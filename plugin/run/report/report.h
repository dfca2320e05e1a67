/*
 * report: the result of a finished run, as one document.  The JSON report is this document, and the
 * HTML page is rendered from it, so the two always agree.  docs/json.md explains the keys.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/tree.h"
#include "play/play.h"
#include "plugin/cli/progress.h"
#include "plugin/run/report/html.h"
#include "snapshot/drill_report.h"
#include "store/open_snapshot.h"

/* All pointers are borrowed. */
struct report {
	const struct play_ctx *ctx;
	const struct snapshot *snapshot; /* what was restored; empty for a run without a snapshot */
	uint64_t revision_before;        /* of the live cluster; 0: not known */
	const char *next;                /* what the user may want to do now; NULL: nothing */
	const char *
		/* what a run that is done has achieved; NULL: the cluster serves its data */
		done_text;
	const struct progress *progress;
	bool earlier; /* an earlier process began the run */
	bool undo;    /* the user asked to undo the run */
	enum play_outcome outcome;
	int status;                       /* exit status */
	const struct err *err;            /* NULL or code NONE: nothing failed */
	uint64_t began_at;                /* seconds since 1970 */
	uint64_t ended;                   /* ms since progress->began */
	const char *journal;              /* path; NULL: no journal */
	const struct drill_report *drill; /* NULL: not a drill */
};

/* Builds the report document in the arena. */
struct tree *report_tree(struct arena *arena, const struct report *report);

/* --- report_checks.c: what a run has verified, and how. */

/*
 * Returns a list of maps with step, what and how: one for each check that passed in this process.
 * Checks made before the first step have the step "snapshot".
 */
struct tree *report_checks(struct arena *arena, const struct report *report);

/* Returns a drill's notes that are not checks, as a list of strings. */
struct tree *report_drill_remarks(struct arena *arena, const struct drill_report *drill);

/* --- report_html.c: one page without scripts or external resources, safe to mail or archive. */

/* Adds the page that shows the document of report_tree().  -1: BUG, `out` is too small. */
int report_html(const struct tree *report, struct buf *out, struct err *err);

/*
 * --- report_svg.c: draws a run as a timeline: one lane for each node, one bar for each step, and
 * the time that the API was down.  It is as wide as the page: horizontal positions are in percent,
 * vertical ones in pixels.
 */

/* Draws the document of report_tree().  Colours are classes in report.css. */
void report_svg(struct html *html, const struct tree *report);

/* --- report_file.c: writes a report: FILE.html as a page, FILE.json as the document. */

/*
 * Checks before the run that the report can be written.  path NULL: no report.  -1: USAGE (neither
 * .html nor .json), FILE (the file or its .part exists, or the directory is not writable).
 */
int report_file_check(const char *path, struct err *err);

/* Writes FILE.part (mode 0600), then renames it.  Never replaces a file.  -1: FILE, BUG. */
int report_file_write(const char *path, const struct tree *report, struct err *err);

/* Writes the report and prints its path.  False: it has only warned, since the run is over. */
bool report_file_end(const char *path, const struct tree *report);
