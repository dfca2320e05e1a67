/* memory_room: how much more memory this process can take before the kernel would kill it. */
#pragma once

#include <stdint.h>

/*
 * The bytes that the machine and our control groups (v1, v2) have left, less 128 MiB for other
 * needs.  UINT64_MAX: unknown.  `root` is a prefix for /proc and /sys: "" except in tests.
 */
uint64_t memory_room(const char *root);
