#!/bin/sh
# durably files|file-systems COUNT PATH... COMMAND...: runs the command, and then syncs those of the COUNT
# paths that exist, or their whole file systems.  It does so also after a failure, which may have come
# half-way.  The exit status is the command's, or 94 if that has succeeded and the sync has not.
scope=$1 count=$2
shift 2
(shift "$count" && exec "$@")
status=$?

for word; do
	shift
	count=$((count - 1))
	if [ $count -ge 0 ] && [ -e "$word" ]; then set -- "$@" "$word"; fi
done
[ $# != 0 ] || exit $status

if [ "$scope" = file-systems ]; then
	set -- -f "$@"
else
	# Without an option, the sync of uutils flushes every disk of the host.
	case $(sync --version 2>/dev/null) in *uutils*) set -- -d "$@" ;; esac
fi
sync "$@" || [ $status != 0 ] || exit 94
exit $status
