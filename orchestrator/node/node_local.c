#include "node/node_local.h"

#include "base/file.h"
#include "base/proc.h"
#include "node/quote.h"
#include "node/ssh/ssh.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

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

static int host_run(struct node *node, const char *const args[], const struct node_input *input,
		    uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		    struct err *err)
{
	const struct quote_how how = { .nice = node->low_priority,
				       .ionice = node->low_priority && node->ionice,
				       .seconds = (unsigned)ms_until(deadline) / 1000 + 1 };
	scoped(buf) struct buf line = BUF_INIT(NODE_OUTPUT_MAX), said = BUF_INIT(NODE_OUTPUT_MAX);

	buf_adds(&line, "cd / && exec env LC_ALL=C ");
	if (quote_command(args, &how, &line, err) ||
	    local_run(node, argv("sh", "-c", line.data), input, deadline, out, &said, status, err))
		return err->code == ERR_TIMEOUT ? err_because(err, CAUSE_NO_ANSWER) : -1;
	buf_add(errs, buf_str(&said), said.len < errs->max ? said.len : errs->max);
	return 0;
}

/* No carrier is needed, but callers also open a tunnel to learn whether anything listens. */
static int host_tunnel(struct node *node, const char *host, unsigned port, uint64_t deadline,
		       struct http_carrier *carrier, struct err *err)
{
	const struct ssh_target to = { .host = host, .port = port, .cancel_fd = node->cancel_fd };

	carrier->local = NULL;
	return ssh_knock(&to, deadline, err);
}

void node_local_init_host(struct node *node, const char *name, const char *address)
{
	static const struct node_ops ops = { .run = host_run, .tunnel = host_tunnel };

	*node = (struct node){
		.name = name, .address = address, .ops = &ops, .is_durable = true, .cancel_fd = -1
	};
}

bool node_local_has_address(const char *address)
{
	struct ifaddrs *all;
	char text[NI_MAXHOST];
	bool found = false;

	if (!address || getifaddrs(&all))
		return false;
	for (const struct ifaddrs *at = all; at && !found; at = at->ifa_next)
		found = at->ifa_addr && !(at->ifa_flags & IFF_LOOPBACK) &&
			!getnameinfo(at->ifa_addr, sizeof(struct sockaddr_in6), text, sizeof(text),
				     NULL, 0, NI_NUMERICHOST) &&
			strcmp(text, address) == 0;
	freeifaddrs(all);
	return found;
}
