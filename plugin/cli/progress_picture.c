/*
 * progress_picture: a run as a picture on the terminal, see progress.h:
 *
 *   restore of prod: step 3 of 18, 0:12
 *     sending the snapshot and finding a tool that can restore it
 *     cp-1   done after 11.2 s
 *     cp-2   [#############-------]  66%  98Mi of 148Mi, 9Mi/s, 5 s left
 *     API    not stopped
 */
#include "plugin/cli/progress.h"

#include "base/format.h"
#include "plugin/cli/output.h"

#include <unistd.h>

enum { PICTURE_MAX = 16 * 1024, BAR = 20, SLOW_MS = 10 * 1000 };

/* Puts the text on the screen, and takes it over.  An empty one removes the picture. */
static void show_text(struct buf text)
{
	static struct buf shown; /* print_picture() borrows it; guarded by stderr's lock */

	flockfile(stderr);
	print_picture(buf_str(&text));
	buf_release(&shown);
	shown = text;
	funlockfile(stderr);
}

__attribute__((format(printf, 2, 3))) static void add_line(struct buf *text, const char *fmt, ...)
{
	const size_t width = terminal_width(stderr);
	char line[500], safe[500];

	FORMAT_ARGUMENTS(line, fmt);
	escape_text(line, false, safe, sizeof(safe));
	/* A wrapped line would break the line count that the next redraw relies on. */
	buf_addf(text, "%.*s\033[K\n", (int)(width ? width - 1 : 79), safe);
}

static void add_bar(struct buf *text, const char *name, uint64_t sent, uint64_t size, uint64_t ms)
{
	char bar[BAR + 1];
	const size_t length =
		terminal_width(stderr) < 90 ? BAR / 2 : BAR; /* room for the numbers */
	const uint64_t bytes_per_second = sent * 1000 / (ms + 1) + 1;

	sent = sent < size ? sent : size;
	const uint64_t percent = size ? sent * 100 / size : 100;
	for (size_t i = 0; i < length; i++)
		bar[i] = i < percent * length / 100 ? '#' : '-';
	bar[length] = '\0';
	add_line(text, "  %-20s [%s] %3llu%%  %s of %s, %s/s, %llu s left", name, bar,
		 (unsigned long long)percent, SIZE_TEXT(sent), SIZE_TEXT(size),
		 SIZE_TEXT(bytes_per_second),
		 (unsigned long long)((size - sent) / bytes_per_second));
}

static void add_node(struct buf *text, const struct progress *p, size_t i, uint64_t ms)
{
	const struct progress_step *step = &p->steps[p->count - 1];
	const struct play_ctx *ctx = p->ctx;
	const char *name = cluster_host(ctx->cluster, i).name;
	/* a node that fetches from the first member is as far as that one */
	const int upload_fd =
		ctx->nodes[ctx->nodes[i].relay.state == RELAY_FETCHES ? 0 : i].sending;
	const off_t sent = upload_fd ? lseek(upload_fd, 0, SEEK_CUR) : -1;

	if (step->node_ran[i])
		add_line(text, "  %-20s %s after %.1f s", name,
			 step->node_error[i] ? "failed" : "done", (double)step->node_ms[i] / 1000);
	else if (step->node_skipped[i])
		add_line(text, "  %-20s", name);
	else if (sent >= 0)
		add_bar(text, name, (uint64_t)sent, ctx->snapshot_size, ms);
	else if (ms >= SLOW_MS)
		add_line(text, "  %-20s ... %llu s (limit per node: %llu s)", name,
			 (unsigned long long)ms / 1000, (unsigned long long)p->timeout_ms / 1000);
	else
		add_line(text, "  %-20s ...", name);
}

static void add_api(struct buf *text, const struct play_ctx *ctx)
{
	const struct api_down down = progress_api_down(ctx);
	/* While one node is repaired, the others may serve. */
	const char *label = cluster_host_count(ctx->cluster) == 1 ? "its API server" : "API";

	if (!down.from)
		add_line(text, "  %-20s not stopped", label);
	else if (!down.until)
		add_line(text, "  %-20s down for %llu s", label,
			 (unsigned long long)(now_ms() - down.from) / 1000);
	else
		add_line(text, "  %-20s up again, after %.1f s", label,
			 (double)(down.until - down.from) / 1000);
}

static void draw_picture(void *arg)
{
	const struct progress *p = arg;
	const struct play_ctx *ctx = p->ctx;
	struct buf text = BUF_INIT(PICTURE_MAX);

	if (!p->count)
		return;
	const struct progress_step *step = &p->steps[p->count - 1];
	const uint64_t all = now_ms() - p->began, s = all / 1000;
	add_line(&text, "%s of %s: %sstep %zu of %zu, %llu:%02llu", ctx->playbook,
		 ctx->cluster->name,
		 p->cleaning_up ? "cleaning up, "
		 : step->undo   ? "GOING BACK, "
				: "",
		 p->number, p->of, (unsigned long long)s / 60, (unsigned long long)s % 60);
	add_line(&text, "  %s", step->type->about);
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		add_node(&text, p, i, all - step->start);
	add_api(&text, ctx);
	show_text(text);
}

void progress_show(struct progress *progress, const struct play_ctx *ctx, struct fleet *fleet)
{
	progress->ctx = ctx;
	if (progress->quiet || !picture_possible())
		return;
	progress->drawn_by = fleet;
	fleet_tick(fleet, draw_picture, progress);
}

void progress_hide(struct progress *progress)
{
	if (!progress->drawn_by)
		return;
	fleet_tick(progress->drawn_by, NULL, NULL);
	show_text((struct buf){ .len = 0 });
	progress->drawn_by = NULL;
}

void progress_meter(uint64_t done, uint64_t size, uint64_t ms)
{
	struct buf text = BUF_INIT(PICTURE_MAX);

	if (done && size)
		add_bar(&text, "snapshot", done, size, ms);
	else if (done)
		add_line(&text, "  %-20s %s", "snapshot", SIZE_TEXT(done));
	show_text(text);
}
