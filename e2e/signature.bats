# What somebody who may write to the store can and cannot do.  The forgeries are made with jq and
# openssl, as docs/store-layout.md describes a signature.

load lib/test
load servers/node

STORE=$WORK/store

# save [FLAG...]: prints the snapshot's name.
save() { on_node save --to "$STORE" --compress none -o name "$@"; }

cluster_start() {
	node_start
	node_restorable
	etcdctl put /registry/namespaces/kube-system '{"metadata": {"uid": "0b83b2c2"}}'
	etcdctl put /registry/minions/cp-1 x
	etcdctl defrag # writes the keys to the database file now
}

# issue FILE CA DAYS KIND-OF-KEY: FILE.crt and FILE.key.
issue() {
	openssl req -newkey "$4" -nodes -subj "/CN=${1##*/}" -keyout "$1.key" 2>/dev/null |
		openssl x509 -req -CA "$2.crt" -CAkey "$2.key" -days "$3" -out "$1.crt" 2>/dev/null
}

setup_file() {
	export GOOD EVIL_CA
	cluster_start
	GOOD=$(save)
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd-ca -keyout "$SHARED/evil-ca.key" \
		-out "$SHARED/evil-ca.crt" 2>/dev/null
	issue "$SHARED/evil" "$SHARED/evil-ca" 2 rsa:2048
	EVIL_CA=$(openssl x509 -in "$SHARED/evil-ca.crt" -outform der | sha256)
	sleep 1 # times are in whole seconds, and each forgery must be the newest
}

setup() { cp -a "$SHARED/store" "$WORK/"; }

signed_bytes() {
	echo "kubectl-etcd-backup: the signature of a snapshot's recipe, version 1"
	jq -c 'del(.signature)' "$1"
}

# forge FILTER [SIGNER CA]: "forged", a copy of the good snapshot that is dated now.  jq's filter
# changes its metadata, which is then signed again if a signer is given.
forge() {
	cp "$STORE/$GOOD.db" "$STORE/forged.db"
	jq ".stored.name = \"forged.db\" | .snapshot.takenAt = (now | floor | todate) | $1" \
		"$STORE/$GOOD.json" >"$STORE/forged.json"
	[[ $# = 3 ]] || return 0
	jq --rawfile chain <(cat "$2.crt" "$3.crt") '.certificates = $chain' "$STORE/forged.json" \
		>"$WORK/draft"
	signed_bytes "$WORK/draft" | openssl dgst -sha256 -sign "$2.key" | base64 -w 0 |
		jq --rawfile text /dev/stdin '.signature = $text' "$WORK/draft" >"$STORE/forged.json"
}
forge_as_stranger() { forge "$1" "$SHARED/evil" "$SHARED/evil-ca"; }

# assert_plan STATUS RESULT SNAPSHOT [FLAG...]: of a dry run, and of its check of the signature.
assert_plan() {
	run "-$1" --separate-stderr on_node restore "${@:3}" --from "$STORE" --dry-run=server -o json
	assert_json "[.checks[] | select(.check == \"signature\").result] == [\"$2\"]"
}

assert_good_is_latest() {
	run -0 --separate-stderr plugin verify latest --from "$STORE" -o name
	assert_output "$STORE/$GOOD"
}

# The forgery neither passes for a fresh backup, nor makes prune remove the good one.
assert_harmless() {
	run --separate-stderr on_node status --from "$STORE" -o json
	assert_json ".backup.name == \"$GOOD\""
	run -0 plugin prune --from "$STORE" --keep-last 1 --force
	assert [ -e "$STORE/$GOOD.db" ]
}

@test "openssl accepts the signature of save, and so does restore for a copy" {
	signed_bytes "$STORE/$GOOD.json" | openssl dgst -sha256 \
		-verify <(openssl x509 -in "$NODE/pki/server.crt" -pubkey -noout) \
		-signature <(jq -r .signature "$STORE/$GOOD.json" | base64 -d)
	plugin copy latest --from "$STORE" --to "$WORK/copy"
	STORE=$WORK/copy assert_plan 0 ok latest
}

@test "a save on the node itself is signed, too" {
	in_node "$PLUGIN" save --direct "$STORE/direct.db"
	assert_plan 0 ok direct.db
}

@test "no command opens a snapshot whose metadata was changed" {
	forge .
	run -6 plugin verify forged --from "$STORE"
	run -6 plugin inspect "$STORE/forged.db"
	run -6 plugin copy forged --from "$STORE" --to "$WORK/copy"
	run -6 plugin list --from "$STORE" --check
	run -6 on_node restore forged --from "$STORE" --dry-run=server --ignore-check signature \
		--skip-hash-check
	assert_good_is_latest
	assert_harmless
}

@test "a snapshot without a signature is restored by its name, but is not latest" {
	forge 'del(.signature)'
	assert_plan 0 not-made forged
	assert_good_is_latest
	assert_stderr --regexp 'warning: .*forged'
	assert_harmless
}

@test "the cluster's CA does not vouch for a certificate that it has not issued" {
	forge . "$SHARED/evil" "$NODE/pki/ca"
	run -6 plugin verify forged --from "$STORE"
	assert_good_is_latest
}

@test "a signer of another CA is named by verify, and refused by restore, drill and extract" {
	forge_as_stranger .
	run -0 plugin verify forged --from "$STORE"
	assert_line --regexp "^signature .*CN=evil.*$EVIL_CA"
	assert_plan 6 failed forged --ignore-check signature
	run -6 on_node drill forged --from "$STORE"
	run -6 on_node extract forged node/cp-1 --from "$STORE"
	assert_harmless
}

@test "--skip-hash-check accepts no stranger, and lets no signature count for other data" {
	forge_as_stranger '.snapshot.sha256 = "0" * 64'
	assert_plan 6 failed latest --skip-hash-check
	forge '.snapshot.sha256 = "0" * 64' "$NODE/pki/server" "$NODE/pki/ca"
	assert_plan 0 not-made forged --skip-hash-check
}

@test "a snapshot that names the stranger's CA needs two flags and the snapshot's name" {
	forge_as_stranger ".cluster.caFingerprint = \"$EVIL_CA\""
	assert_plan 6 failed latest
	run -1 on_node restore latest --from "$STORE" --dry-run=server --ignore-check signature
	assert_plan 6 failed forged --ignore-check origin
	run -1 on_node restore forged --from "$STORE" --dry-run=server --ignore-check signature
	assert_line --regexp '^hint: .*--ignore-check origin'
	assert_plan 0 ignored forged --ignore-check signature --ignore-check origin
	assert_harmless
}

@test "save --prune removes a stranger's snapshot once it is older than all of ours" {
	forge_as_stranger ".cluster.caFingerprint = \"$EVIL_CA\""
	sleep 1 # snapshots are named by the second
	save --prune --keep-last 1
	assert [ -e "$STORE/forged.db" ]
	sleep 1
	save --prune --keep-last 1
	assert [ ! -e "$STORE/forged.db" ]
}

@test "an old snapshot under a new name is not latest" {
	cp "$STORE/$GOOD.json" "$STORE/z-29990101T000000Z.json"
	cp "$STORE/$GOOD.db" "$STORE/z-29990101T000000Z.db"
	touch -d 2020-01-01 "$STORE"/z-* # with a recent file, latest refuses to choose
	assert_good_is_latest
}

@test "prune does not remove the good snapshot because an old metadata names its object" {
	forge "del(.signature) | .stored.name = \"$GOOD.db\" |
		.snapshot.takenAt = \"2020-01-01T00:00:00Z\""
	mv "$STORE/forged.json" "$STORE/$GOOD.db.json"
	assert_harmless
}

# node_with CA DAYS KIND-OF-KEY: a new node, and an empty store.  etcd's certificate is of that CA,
# or of the node's own (-).  etcd would not run with each, so save has to copy the database file.
node_with() {
	rm -r "$STORE"
	cluster_start
	etcd_stop
	issue "$NODE/pki/server" "${1/#-/$NODE/pki/ca}" "$2" "$3"
}

@test "a certificate that has expired still signs" {
	node_with - -1 rsa:2048
	assert_plan 1 ok "$(save --allow-degraded)" # etcd would not start with it
}

@test "a key in the certificate's file stays out of the metadata" {
	node_with - 2 ed25519
	cat "$NODE/pki/server.key" >>"$NODE/pki/server.crt"
	assert_plan 0 ok "$(save --allow-degraded)"
	run -1 grep PRIVATE "$STORE"/*.json
}

@test "a certificate of another CA signs only when the node's bundle has that CA" {
	node_with "$SHARED/evil-ca" 2 ed25519
	assert_plan 0 not-made "$(save --allow-degraded)"
	cat "$SHARED/evil-ca.crt" >>"$NODE/pki/ca.crt"
	rm -r "$STORE"
	assert_plan 0 ok "$(save --allow-degraded)"
}

@test "without etcd's key the snapshot is saved unsigned, with a warning" {
	node_with - 2 ed25519
	rm "$NODE/pki/server.key"
	run -0 save --allow-degraded
	assert_line --regexp '^warning: .*sign'
	assert_json '.signature == null' "$STORE"/*.json
}

# as after `kubeadm init` with the old CA
@test "another kube-system under the CA of signed snapshots is not saved" {
	rm -r "$STORE" && mkdir "$STORE"
	cluster_start
	save
	etcdctl put /registry/namespaces/kube-system '{"metadata": {"uid": "77777777"}}'
	sleep 1 # snapshots are named by the second
	run -1 save
	assert_line --regexp '^error: .*lost its data'
}

@test "--at replays nothing on a node before the signer is accepted" {
	local at=(--at last --from "$STORE" --etcdutl "$ETCD/etcdutl")
	refused() {
		run "-$1" on_node "${@:3}" "${at[@]}"
		assert_line --regexp "^error: .*$2"
		refute_output --partial replaying
	}
	rm -r "$STORE"
	cluster_start
	GOOD=$(save)
	etcdctl put /registry/minions/later x
	forge_as_stranger ".cluster.caFingerprint = \"$EVIL_CA\""
	refused 6 'may be forged' restore forged --dry-run=server
	refused 6 'may be forged' restore forged --dry-run=client
	refused 6 'may be forged' diff forged --live
	run -0 on_node diff forged --live --ignore-check signature "${at[@]}" # as the hint says
	run -0 on_node save "$WORK/forced.db" --ignore-check signature "${at[@]:2}" --at last@forged
	forge 'del(.signature)'
	mv "$STORE/$GOOD".* "$WORK"
	refused 1 'not signed' save "$WORK/s.db"
	run -0 on_node diff forged --live "${at[@]}"
	assert_output --partial 'entries on cp-1'
	mv "$WORK/$GOOD".* "$STORE"
	forge_as_stranger .
	rm "$STORE/$GOOD".*
	refused 6 'may be forged' save "$WORK/s.db"
}
