#!/bin/sh
# guard FILE TEXT IF-MISSING COMMAND...: runs the command only if the file's first line is TEXT.
# A missing file counts as IF-MISSING.  Else it exits with status 93, or with 95 if the file cannot be read.
line=$3
[ ! -e "$1" ] || { line=; read -r line <"$1"; }
[ "$line" != "$2" ] || { shift 3; exec "$@"; }
why=$(LC_ALL=C cat "$1" 2>&1) && exit 93
case $why in *"No such file"*) exit 93 ;; esac
echo "$why" >&2
exit 95
