/* format: for functions that take arguments as printf() does. */
#pragma once

#include <stdarg.h>
#include <stdio.h>

/* Formats the arguments that follow the parameter `fmt` into an array, as far as they fit. */
#define FORMAT_ARGUMENTS(array, fmt)                      \
	do {                                              \
		va_list ap;                               \
		va_start(ap, fmt);                        \
		vsnprintf(array, sizeof(array), fmt, ap); \
		va_end(ap);                               \
	} while (0)
