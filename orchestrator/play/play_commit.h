/*
 * play_commit: writes the mark of the commit to the nodes, so that whoever finds the run there
 * knows that it cannot be undone any more.  Used by play.c only.
 */
#pragma once

#include "play/play.h"

/*
 * Call before the commit is written anywhere: if this process was stopped for a while, another one
 * may have taken the run.  -1: TAKEN.  A node that does not answer is no error here.
 */
int play_check_holder(struct play *play, struct err *err);

/*
 * Marks every node that is not left out; a node that cannot be marked is left out from then on.
 *
 * True: more than half of the members are marked, so that no quorum can be without the mark, and
 * the steps after the commit may begin.  err is set when a node was left out here.
 */
bool play_note_commit(struct play *play, bool left_out[], struct err *err);
