/*
 * thread_stage: a stage with a thread of its own, which writes to the next stage.  So the stages
 * before it (the network) and after it (compression, the store) work at the same time.
 */
#pragma once

#include "snapshot/stream.h"

enum { THREAD_STAGE_ROOM = 512 * 1024 }; /* buffer size in bytes */

/*
 * `next` is borrowed and belongs to the new thread until this stage is ended or freed, so free this
 * stage first. An error from `next` is returned by a later write or by `end`. Writing, ending and
 * freeing may all block on `next`, which needs its own deadline.
 * NULL: FILE (the thread cannot be started).
 */
struct sink *thread_stage_new(struct sink *next, struct err *err);
