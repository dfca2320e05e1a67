/*
 * upload: sends a large file to a node.  It is compressed on the way when that makes it much
 * smaller and the node has zstd or gzip: the network between the operator and the nodes is often
 * the slowest part of a restore.
 */
#pragma once

#include "node/node.h"
#include "snapshot/compress.h"

/* As node_upload, but always from the file's start.  The file's offset shows the progress. */
int upload_file(struct node *node, int fd, uint64_t size, const char *path, unsigned mode,
		uint64_t deadline, struct err *err);

/* --- its parts, for relay.c */

/*
 * About how many bytes are left of the file when it is compressed; `size` if that is not worth it.
 */
uint64_t upload_estimate(int fd, uint64_t size);

/* How to compress the file for this node.  -1: as node_run. */
int upload_choose(struct node *node, int fd, uint64_t size, uint64_t deadline,
		  enum compress_kind *kind, struct err *err);

struct upload {
	int fd; /* -1: nothing is sent, for the wrapper gets the stream elsewhere */
	uint64_t size;
	enum compress_kind kind;
	const char *const *wrapper; /* a command that runs the decompressor; NULL: none */
};

/* As upload_file.  A wrapper has at most 16 words. */
int upload_send(struct node *node, const struct upload *upload, const char *path, unsigned mode,
		uint64_t deadline, struct err *err);
