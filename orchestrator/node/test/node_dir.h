/*
 * node_dir: a directory that looks like the root of a kubeadm node, as a node for tests.  Commands
 * run on this machine, with every absolute path moved below that directory.  What a directory
 * cannot do (processes, containers) a hook does.
 */
#pragma once

#include "node/node.h"

struct node_dir {
	const char *root;
	/*
	 * Called before each command, with paths as the node would see them; input may be NULL.  1:
	 * the hook has done it and set *status, out and errs;
	 * 0: run the command; -1: err.
	 */
	int (*hook)(struct node *node, const char *const args[], const struct node_input *input,
		    uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		    struct err *err);
	void *arg;
};

/*
 * A command's word, with its path below the root: "/a" becomes "ROOT/a", and "of=/a" "of=ROOT/a";
 * /dev/null stays.  To free.
 */
char *node_dir_path(const char *root, const char *word);

/* The node_dir is borrowed for the node's life. */
void node_dir_init(struct node *node, const char *name, struct node_dir *dir);
