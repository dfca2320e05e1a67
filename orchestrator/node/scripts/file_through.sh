#!/bin/sh
# file_through FILE BYTES COMMAND...: gives the command the first bytes of the file as its input.
f=$1 n=$2
shift 2
head -c "$n" -- "$f" | "$@"
