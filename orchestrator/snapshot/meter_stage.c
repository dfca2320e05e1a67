#include "snapshot/meter_stage.h"

#include "base/clock.h"

enum { AFTER_MS = 1000, EVERY_MS = 200 };

static meter_display *the_display;

void meter_stage_display(meter_display *display)
{
	the_display = display;
}

static int meter_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct meter_stage *meter = (struct meter_stage *)sink;

	meter->done += len;
	if (now_ms() >= meter->due) {
		meter->due = deadline_in(EVERY_MS);
		meter->shown = true;
		the_display(meter->done, meter->size, now_ms() - meter->began);
	}
	return sink_write(meter->next, data, len, err);
}

static int meter_end(struct sink *sink, struct err *err)
{
	return sink_end(((struct meter_stage *)sink)->next, err);
}

struct sink *meter_stage_begin(struct meter_stage *meter, uint64_t size, bool quiet,
			       struct sink *next)
{
	*meter = (struct meter_stage){ .sink = { .write = meter_write, .end = meter_end },
				       .next = next,
				       .size = size,
				       .began = now_ms(),
				       .due = deadline_in(AFTER_MS) };
	return quiet || !the_display ? next : &meter->sink;
}

void meter_stage_end(struct meter_stage *meter)
{
	if (meter->shown)
		the_display(0, meter->size, 0);
}
