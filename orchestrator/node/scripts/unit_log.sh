#!/bin/sh
# unit_log UNIT [FILE]: prints how often the unit's process has ended since FILE was written, or since
# the boot; then the last fatal line since, or else the process's last line.
unit=$1
if [ "$2" ]; then set -- --since "@$(stat -c %.3Z "$2")"; else set -- --boot; fi
log() { journalctl --quiet --no-pager --output cat --lines 2000 "$@" 2>/dev/null; }
log "$@" "UNIT=$unit" | grep -c 'Main process exited'
log "$@" "_SYSTEMD_UNIT=$unit" + "UNIT=$unit" | awk '
	/"level":"(fatal|panic)"|^(panic: |flag provided but not defined)|Failed at step/ { fatal = $0 }
	/^\{/ || !last { last = $0 }
	END { print fatal ? fatal : last }' | head -c 16000
