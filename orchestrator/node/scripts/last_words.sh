#!/bin/sh
# last_words LOG: prints Go's fatal error, which megabytes of stack traces may follow, or else the end.
grep -a -m 1 '^fatal error: ' "$1" || tail -c 4000 -- "$1"
