#!/bin/sh
# guard FILE TEXT IF-MISSING COMMAND...: runs the command only if the file's first line is TEXT.
# A missing file counts as IF-MISSING.  Else it exits with status 93.
# One line, for it goes through the user's login shell, whichever that is.
h=$3; [ ! -e "$1" ] || { h=; read -r h <"$1"; }; [ "$h" = "$2" ] || exit 93; shift 3; exec "$@"
