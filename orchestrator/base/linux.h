/*
 * linux: Linux-only calls, with stubs for other systems. So on macOS, child processes survive when
 * we are killed and have no memory limit, a debugger can read our memory, and there are no
 * memory-only files.
 */
#pragma once

#ifdef __linux__
#include <sys/mman.h>
#include <sys/prctl.h>
#ifndef MADV_POPULATE_READ
#define MADV_POPULATE_READ 22 /* missing from musl's headers */
#endif
#else
#include <errno.h>
#define prctl(...) 0
#define prlimit(...) 0
#define memfd_create(...) (errno = ENOSYS, -1)
#define sync_file_range(...) 0
#define O_TMPFILE 0 /* opening the directory for writing then fails */
#define MADV_POPULATE_READ MADV_WILLNEED
#endif
