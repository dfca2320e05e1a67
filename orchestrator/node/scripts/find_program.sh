#!/bin/sh
# find_program PATTERN: prints the processes whose executable matches.
# find exits with status 1 when a process vanishes during the search.
find /proc/[0-9]*/exe -maxdepth 0 -lname "$1" 2>/dev/null | cut -d / -f 3
true
