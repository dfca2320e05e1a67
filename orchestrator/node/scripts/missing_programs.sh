#!/bin/sh
# missing_programs NAME...: prints those that are not on the PATH.
for c; do
	command -v "$c" >/dev/null || echo "$c"
done
