#include "node/node_local.h"

#include "base/file.h"
#include "base/proc.h"

#include <errno.h>

static int local_run(struct node *node, const char *const args[], const struct node_input *input,
		     uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		     struct err *err)
{
	struct proc_request request = {
		.argv = args,
		.input = input ? input->data : NULL,
		.input_len = input ? (size_t)input->len : 0,
		.input_fd = input ? input->fd : -1,
		.deadline = deadline,
		.cancel_fd = node->cancel_fd,
		.to = node->output.to,
		.stall_ms = node->output.stall_ms,
	};

	return proc_run(&request, out, errs, status, err);
}

/* Without a command: a container image with this program alone has no cat. */
static int local_read(struct node *node, const char *path, struct buf *out, struct err *err)
{
	(void)node;
	if (!file_read_path(path, 0, out))
		return 0;
	return errno == EFBIG
		       ? err_set(err, ERR_REMOTE, "the file is larger than %zu bytes", out->max)
		       : err_errno(err, ERR_REMOTE, "open");
}

static const struct node_ops local_ops = {
	.run = local_run,
	.read = local_read,
};

void node_local_init(struct node *node, const char *name)
{
	*node = (struct node){ .name = name,
			       .address = "127.0.0.1",
			       .ops = &local_ops,
			       .cancel_fd = -1,
			       .direct = true };
}
