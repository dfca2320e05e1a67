#!/bin/sh
# can_hang_up: prints "yes" if hang_up works here.  ss does not tell when the kernel cannot do it.
command -v ss >/dev/null || exit 0
{ cat "/boot/config-$(uname -r)" || zcat /proc/config.gz; } 2>/dev/null |
	sed -n 's/^CONFIG_INET_DIAG_DESTROY=y$/yes/p'
