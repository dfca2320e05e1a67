#!/bin/sh
# detach COMMAND...: starts it in a session of its own, and does not wait.
setsid "$@" </dev/null >/dev/null 2>&1 &
