#include "steps/probe_own_process.h"

#include "base/log.h"
#include "node/scripts.h"

enum { LISTENERS_MAX = 8 };

/* Arguments for find: only the right process has one of `files` open. */
struct proof {
	const char *links; /* -L: compare the open file; -P: compare its name */
	const char *test;
	const char *files[LISTENERS_MAX];
	size_t count;
};

static int prove_apiserver(struct node *node, struct arena *arena, unsigned port, uint64_t deadline,
			   struct proof *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(SOCKETS_MAX);
	uint64_t inodes[LISTENERS_MAX];

	if (probe_sockets(node, deadline, &text, err))
		return -1;
	*out = (struct proof){ .links = "-P", .test = "-lname" };
	out->count = probe_parse_inodes(buf_str(&text), port, inodes, LISTENERS_MAX);
	for (size_t i = 0; i < out->count; i++)
		out->files[i] =
			arena_printf(arena, "socket:\\[%llu]", (unsigned long long)inodes[i]);
	return 0;
}

static int is_own(struct node *node, const char *pid, const struct proof *proof, uint64_t deadline,
		  bool *own, struct err *err)
{
	scoped(mem) char *network = mem_printf("/proc/%s/ns/net", pid);
	scoped(mem) char *open = mem_printf("/proc/%s/fd", pid);
	int status;

	*own = false;
	for (size_t i = 0; i < proof->count && !*own; i++) {
		if (node_try(node,
			     argv(SH(has_open), network, proof->links, open, "-maxdepth", "1",
				  proof->test, proof->files[i]),
			     deadline, NULL, &status, err))
			return -1;
		if (status > 1)
			return err_set(err, ERR_REMOTE, "sh: exit %d", status);
		*own = status == 0;
	}
	return 0;
}

int probe_own_process(struct node *node, const struct play_ctx *ctx, const char *program,
		      uint64_t deadline, struct pids *out, struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	scoped(arena) struct arena *arena = arena_new();
	struct proof proof;
	struct pids named;

	if (strcmp(program, "etcd") == 0) {
		proof = (struct proof){ .links = "-L", .test = "-samefile", .count = 1 };
		proof.files[0] = arena_printf(arena, "%s/member/snap/db", self->member->data_dir);
	} else if (prove_apiserver(node, arena, self->api.port, deadline, &proof, err))
		return -1;
	if (probe_processes(node, program, NULL, NULL, deadline, &named, err))
		return -1;
	out->count = 0;
	for (size_t i = 0; i < named.count; i++) {
		bool own;
		if (is_own(node, named.list[i], &proof, deadline, &own, err))
			return -1;
		if (own)
			memcpy(out->list[out->count++], named.list[i], sizeof(named.list[i]));
		else
			log_at(2, "%s: process %s is called %s, but is not the node's own",
			       node->name, named.list[i], program);
	}
	return 0;
}
