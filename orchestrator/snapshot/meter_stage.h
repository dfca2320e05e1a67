/*
 * meter_stage: passes bytes on unchanged, and tells the program how far a long transfer is.
 */
#pragma once

#include "snapshot/stream.h"

#include <stdbool.h>
#include <stdint.h>

/*
 * `done` of `size` bytes (0: not known) have passed in `ms`.  `done` is 0 when the transfer is
 * over.
 */
typedef void meter_display(uint64_t done, uint64_t size, uint64_t ms);

/* Call once, before any thread starts.  Without a display, a meter does nothing. */
void meter_stage_display(meter_display *display);

struct meter_stage {
	struct sink sink;
	struct sink *next; /* borrowed */
	uint64_t size, done;
	uint64_t began, due; /* now_ms() of the start, and of the next call of the display */
	bool shown;
};

/*
 * Returns the sink to write to.  Unless `quiet` is set, the display is called after a second, and
 * then five times a second.  meter_stage_end() must follow.
 */
struct sink *meter_stage_begin(struct meter_stage *meter, uint64_t size, bool quiet,
			       struct sink *next);
void meter_stage_end(struct meter_stage *meter);
