/*
 * stream_checks: what node_stream() must do on every kind of node.
 */
#pragma once

#include "base/mem.h"
#include "base/test/check.h"
#include "node/node.h"

#include <poll.h>
#include <unistd.h>

struct counted {
	struct sink sink;
	size_t len, max;
};

static inline int counted_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct counted *counted = (struct counted *)sink;

	(void)data;
	counted->len += len;
	return counted->len > counted->max ? err_set(err, ERR_FILE, "full") : 0;
}

/* Returns how many bytes came.  The sink fails after 4 MB. */
static inline size_t stream_line(struct node *node, const char *line, uint64_t stall_ms,
				 struct err *err)
{
	struct counted counted = { { .write = counted_write }, 0, 4000000 };

	*err = ERR_INIT;
	int failed = node_stream(node, argv("sh", "-c", line), deadline_in(60000), stall_ms,
				 &counted.sink, err);
	CHECK_INT(failed, err->code ? -1 : 0);
	return counted.len;
}

static inline void check_streams(struct node *node)
{
	scoped(mem) char *sleeps = mem_printf("sleep 62.%d", (int)getpid()); /* nobody else's */
	scoped(mem) char *hangs = mem_printf("%s | cat", sleeps);
	struct err err;
	int status = 0;

	CHECK_INT(stream_line(node, "head -c 3000000 /dev/zero", 30000, &err), 3000000);
	CHECK_STR(err.text, "");
	CHECK_INT(stream_line(node, "printf abc; echo why >&2; exit 3", 30000, &err), 3);
	CHECK_ERR(err, ERR_REMOTE, "exit 3: why");
	stream_line(node, "head -c 5000000 /dev/zero", 30000, &err);
	CHECK_ERR(err, ERR_FILE, "full");
	CHECK_INT(stream_line(node, "printf abc", 30000, &err), 3); /* in a new session */

	/* A command that stalls is ended there, long before its deadline. */
	stream_line(node, hangs, 500, &err);
	CHECK_INT(err.code, ERR_TIMEOUT);
	for (uint64_t deadline = deadline_in(20000); !status && ms_until(deadline);
	     poll(NULL, 0, 50))
		CHECK_INT(node_try(node, argv("pgrep", "-x", "-f", sleeps), deadline_in(30000),
				   NULL, &status, &err),
			  0);
	CHECK_INT(status, 1);
}
