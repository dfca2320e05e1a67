# An encryption key leaves the API server's configuration: by mistake, or after a proper rotation.

load lib/test
load servers/node

STORE=$WORK/store
ONE=k8s:enc:aescbc:v1:one
TWO=k8s:enc:aescbc:v1:two

# configure NAME: the configuration has only that key.
configure() {
	echo "resources: [{resources: [secrets], providers:
  [aescbc: {keys: [{name: $1, secret: $(printf %32s "$1" | base64)}]}, identity: {}]}]" \
		>"$NODE/encryption.yaml"
}

save() {
	sleep 1 # snapshots are named by the second
	on_node save --to "$STORE" --encrypt-to "$RECIPIENT" "$@"
}

setup() {
	node_start
	node_with_keys
	sed -i "s#^    - kube-apiserver#&\n    - --encryption-provider-config=$NODE/encryption.yaml#" \
		"$NODE/etc/kubernetes/manifests/kube-apiserver.yaml"
	configure one
	etcdctl put /registry/secrets/ns/db "$ONE:ciphertext"
	RECIPIENT=$(plugin keygen "$WORK/key")
	FIRST=$(on_node save --to "$STORE" --encrypt-to "$RECIPIENT" -o name)
}

assert_alarm_names_first() {
	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm +the data needs .* $ONE, .*last files .* $FIRST.pki.tar"
	assert_line --regexp '^rebuild +not ready'
	refute_output --partial 'save --to'
}

@test "the last files with a dropped key are named, and kept until no snapshot needs them" {
	configure two
	assert_alarm_names_first
	run -0 save --prune --keep-last 1
	assert_line --regexp "^warning: the data needs the encryption key $ONE,"
	assert_line --regexp "^$FIRST .* keep +has $ONE for "
	assert_alarm_names_first

	etcdctl put /registry/secrets/ns/db "$TWO:ciphertext" # the old value stays in etcd's history
	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm .*could not rebuild.*newest snapshot needs .* $ONE,.*save --to"
	run -0 --separate-stderr save --prune --keep-last 1 -o json
	assert_json "[.snapshot, .controlPlane | .encryptionKeys] == [\"$TWO\", \"$TWO\"]"
	refute_stderr --partial 'encryption key'
	assert [ ! -e "$STORE/$FIRST.json" ]
	run -3 on_node status --from "$STORE" # this node's API server is down
	assert_line --regexp '^rebuild +ready'
}

@test "a manifest that has lost the flag has lost the key, too" {
	in_node sed -i /encryption-provider-config/d /etc/kubernetes/manifests/kube-apiserver.yaml
	save --prune --keep-last 1
	assert_alarm_names_first
}
