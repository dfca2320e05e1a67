#!/bin/sh
# listeners HOST/PORT...: prints those that accept a connection within two seconds.
# shellcheck disable=SC2016 # bash expands it
command -v bash >/dev/null || exit
for p; do
	timeout 2 bash -c ': <"/dev/tcp/$0"' "$p" 2>/dev/null && echo "$p" &
done
wait
