#!/bin/sh
# addresses: prints those of this host.  Fails if a program may listen on others, too.
! grep -qs 1 /proc/sys/net/ipv[46]/ip_nonlocal_bind && ip -o address
