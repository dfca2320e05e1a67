#!/bin/bash
# jansson 2.14 and etcdctl 3.7.4: jansson cannot read what `etcdctl member list -w json` prints, for every second
# member.
#
# Expected: ids are numbers of 64 bits, and a JSON library for C reads them, as an integer or at worst as a rounded
# real.
# Seen: etcd's ids have no sign, jansson's integers have one.  Any id from 2^63 on makes json_loads() refuse the whole
# document with "too big integer", though it rounds 1e20 without a word.  Ids are hashes, so it works on the first
# cluster and fails on the next.  (JSON_DECODE_INT_AS_REAL reads it, and loses the last digits.)
#
# Needs Go and a C compiler.  Installs go.etcd.io/etcd 3.7.4 and jansson 2.14 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
trap 'kill "${etcd:-}" 2>/dev/null || true; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
apt-get download -qq libjansson4=2.14-2 libjansson-dev=2.14-2 >/dev/null
for package in *.deb; do dpkg -x "$package" root; done
lib=$(dirname "$(find root -name 'libjansson.a')")
cat >read.c <<'C'
#include <jansson.h>
int main(void)
{
	json_error_t error;
	json_t *root = json_loadf(stdin, 0, &error);
	puts(root ? "read" : error.text);
	return !root;
}
C
cc -Iroot/usr/include read.c "$lib/libjansson.a" -o read
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/{server,etcdctl}/v3@v3.7.4 2>/dev/null
go build -o . go.etcd.io/etcd/{server,etcdctl}/v3

# members TOKEN: what etcdctl says of a new cluster; its ids are made from the token and the peers' URLs
members() {
	./server --data-dir "$1" --listen-client-urls "unix://$1:1" --advertise-client-urls "unix://$1:1" \
		--initial-cluster-token "$1" \
		--listen-peer-urls unix://peer:1 --initial-advertise-peer-urls unix://peer:1 \
		--initial-cluster default=unix://peer:1 >"$1.log" 2>&1 &
	etcd=$!
	until ./etcdctl --endpoints "unix://$1:1" member list -w json >"$1.json" 2>/dev/null; do sleep 0.2; done
	kill "$etcd"
	wait "$etcd" || true
	cat "$1.json"
}
read=0 refused=0
for token in a b c d e f; do
	members "$token"
	if ./read <"$token.json"; then read=$((read + 1)); else refused=$((refused + 1)); fi
done
echo "$read read, $refused refused"
[ "$refused" -gt 0 ] && [ "$read" -gt 0 ] || { echo CHANGED; exit 1; }
echo '[1e20]' | ./read
echo "as described"
