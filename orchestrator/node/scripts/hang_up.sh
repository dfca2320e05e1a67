#!/bin/sh
# hang_up URL[,URL]...: closes this host's TCP connections to these addresses and ports.  A URL
# without a port is passed over.  Never fails.
set -f
IFS=,
# shellcheck disable=SC2048 # split at the commas
for url in $*; do
	url=${url#*://}
	url=${url%%/*}
	case ${url##*:} in
	'' | *[!0-9]* | "$url") ;;
	*) ss --kill --tcp --numeric dst "$url" >/dev/null 2>&1 || : ;;
	esac
done
