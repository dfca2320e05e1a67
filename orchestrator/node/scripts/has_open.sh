#!/bin/sh
# has_open NETWORK FIND-ARGUMENT...: whether that network namespace is ours, and find finds a file.
# shellcheck disable=SC3013 # every sh has -ef
[ "$1" -ef /proc/self/ns/net ] && shift && find "$@" 2>/dev/null | grep -q .
