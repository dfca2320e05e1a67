#!/bin/sh
# old_wal KEPT LIVE SERVED WAL: prints the manifest (KEPT, or else LIVE) if it names etcd 3.7.0 to
# 3.7.3, and etcd 3.5 has registered members in the WAL.  SERVED exists if KEPT did start over it.
f=$1
[ -e "$f" ] || f=$2
[ "$f" = "$2" ] || [ ! -e "$3" ] || exit 0
grep -Eqs 'image:.*:v?3[.]7[.][0-3]([^0-9]|$)' "$f" &&
	LC_ALL=C grep -qs /0/members/ "$4"/*.wal && echo "$f"
exit 0
