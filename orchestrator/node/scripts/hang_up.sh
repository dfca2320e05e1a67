#!/bin/sh
# hang_up PORT URL[,URL]...: closes this host's TCP connections to these addresses and ports, unless
# something listens on PORT.  A URL without a port is passed over.  Never fails.
#
# A member that listens has passed its check, and sends its first proposal.  If that is cut off, it
# waits 7 s before it tries again.  So look for the port at the last moment.
port=$1
shift
set -f
IFS=,
# shellcheck disable=SC2048 # split at the commas
for url in $*; do
	url=${url#*://}
	url=${url%%/*}
	case ${url##*:} in
	'' | *[!0-9]* | "$url") ;;
	*) [ -n "$(ss -Hltn sport = ":$port" 2>/dev/null)" ] || ss --kill --tcp --numeric dst "$url" >/dev/null 2>&1 || : ;;
	esac
done
