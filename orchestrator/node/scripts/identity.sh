#!/bin/sh
# identity ADDRESS...: prints the host's name, and the first of these addresses that it has.  If it has
# none of them, it prints the one that kubeadm would choose: that of the default route's interface.
list() { ip -o "$@" scope global | sed -E 's|.* inet6? ([^/ ]*).*|\1|'; }
uname -n | tr '[:upper:]' '[:lower:]'
for address; do
	! list address show | grep -m 1 -xF -- "$address" || exit 0
done
case ${1-} in *:*) family=-6 ;; *) family=-4 ;; esac
device=$(ip $family route show default | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
list $family address show ${device:+dev "$device"} | head -n 1
