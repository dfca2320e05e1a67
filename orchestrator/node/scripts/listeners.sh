#!/bin/sh
# listeners HOST/PORT...: prints those that accept a connection within three seconds.
# shellcheck disable=SC2016 # bash expands it
command -v bash >/dev/null || exit
for p; do
	timeout 3 bash -c ': <"/dev/tcp/$0"' "$p" 2>/dev/null && echo "$p" &
done
wait
