/*
 * mapped_file: a read-only memory mapping of a file. If the file is truncated or the disk fails,
 * the kernel sends SIGBUS. The process then names the file and exits with status 6, because nothing
 * it has read from the file can be trusted.
 */
#pragma once

#include <stddef.h>

/* Maps the first `size` bytes of a regular file.  NULL with errno. */
const void *mapped_file_open(int fd, size_t size);
void mapped_file_close(const void *data, size_t size);
