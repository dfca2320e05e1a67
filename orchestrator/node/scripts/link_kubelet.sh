#!/bin/sh
# link_kubelet KUBECONFIG LINK: points kubelet's KUBECONFIG at LINK, the certificate that kubelet
# renews by itself.  If that is missing, the certificate in KUBECONFIG becomes the first.
set -e
grep -q client-key-data: "$1" || exit 0
if [ ! -e "$2" ]; then
	first=${2%-current.pem}-first.pem
	(umask 077 && sed -n 's/^ *client-[a-z]*-data: //p' "$1" | while read -r data; do
		echo "$data" | base64 -d
	done >"$first")
	sync -d "$first"
	ln -sf "$first" "$2"
	sync "${2%/*}"
fi
cp -p "$1" "$1.new"
sed "s|\(client-[a-z]*\)-data: .*|\1: $2|" "$1" >"$1.new"
sync "$1.new"
mv -T "$1.new" "$1"
sync "$(dirname "$1")"
