# browse and extract on the real cluster, and the commands of docs/browse.md as they stand there.

load lib/test
load lib/cluster
load lib/beside
load lib/page
load lib/secrets

PAGE=docs/browse.md

setup_file() {
	need_cluster
	plant_secret
	k delete namespace/shop --ignore-not-found
	defer delete namespace/shop
	put "$(<e2e/data/shop.yaml)"
	on_nodes save "$SHARED/prod.db"
	live_state >"$SHARED/live"
}

setup() { cp "$SHARED"/prod.db* "$WORK/"; }
teardown() { end_test && assert_no_trace; }

# objects ARGUMENT...: prints what kubectl gets, without what the cluster assigns.
objects() {
	k get "$@" -o json | jq -S '(.items // [.])[] | del(.status,
		.metadata["uid", "resourceVersion", "generation", "creationTimestamp"],
		.metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]) |
		.metadata.annotations //= {}'
}

# remember ARGUMENT...: notes those objects.  assert_back: they are as they were.
remember() {
	REMEMBERED=("$@")
	objects "$@" >"$WORK/remembered"
	assert [ -s "$WORK/remembered" ]
	defer put_shop_after_failure
}
assert_back() { objects "${REMEMBERED[@]}" | diff "$WORK/remembered" -; }
put_shop_after_failure() { [[ -n ${BATS_TEST_COMPLETED:-} ]] || put "$(<e2e/data/shop.yaml)"; }

# bats test_tags=long
@test "one object comes back by extract" {
	remember -n shop configmap/settings
	k -n shop delete configmap/settings
	# kubectl diff exits with status 1 when it finds a difference
	run -0 play 'One object as YAML' 1 '/kubectl diff/s/$/ || [ $? = 1 ]/'
	assert_line --regexp '^\+ +currency: EUR'
	refute_output --regexp 'managedFields|resourceVersion'
	assert_back
}

past() { KUBECONFIG=$WORK/past k "$@"; }

# browse_open FLAG...: a browse, $PID, serves; $WORK/past is its kubeconfig.  When $WORK/open is
# removed, its command asks once more, and exits with status 7.
browse_open() {
	TMPDIR=$WORK background "$WORK/log" "$PLUGIN" browse "$WORK/prod.db" --nodes "$NODES" "$@" -- \
		sh -c 'cp -p "$KUBECONFIG" "$0/past"; touch "$0/open"
			while [ -e "$0/open" ]; do sleep 0.2; done
			"$1" get ns default; exit 7' "$WORK" "$KUBECTL"
	defer rm -f "$WORK/open"
	wait_for 120 "the browse" test -e "$WORK/open" || fail "$(<"$WORK/log")"
}

browse_close() {
	rm "$WORK/open"
	await "$PID" "$WORK/log"
}

# The Secret is read, and the files on the nodes are searched while the servers run.
examined_browse() {
	local server
	browse_open -v 9 || return
	server=$(past config view -o 'jsonpath={.clusters[0].cluster.server}')
	k --server "$server" --insecure-skip-tls-verify get --raw /api/v1/namespaces &>"$WORK/admin"
	past get secret planted -o 'jsonpath={.data.v}' | base64 -d >"$WORK/read"
	past config view --raw -o 'jsonpath={.users[0].user.client-key-data}' >"$WORK/key"
	{ base64 -d "$WORK/key" | sed -n 3p && cut -c 81-140 "$WORK/key"; } >"$WORK/more-secrets"
	assert_no_open_secret &>"$WORK/open-secrets"
	browse_close
	echo "$output"
	return "$status"
}

@test "a browse serves a Secret to its own key alone, and shows neither" {
	run -7 watched examined_browse
	assert_equal "$(<"$WORK/read")" "$(<"$SHARED/canary")"
	assert grep -E 'Unauthorized|must be logged in' "$WORK/admin"
	assert_equal "$(stat -c %a "$WORK/past")" 600
	assert_equal "$(<"$WORK/open-secrets")" ''
	grep -q tool/drill-apiserver "$WORK/watched"
	assert_no_secret
	assert_equal "$(find "$WORK" -name 'etcd-backup-browse-*')" ''
}

# bats test_tags=long
@test "at its memory limit the kernel kills the browse's API server, and that is said" {
	browse_open --node "$FIRST_NODE"
	while [[ -e $WORK/open ]] && past get pods -A -o json; do :; done &>/dev/null 3>&- &
	squeeze drill-apiserver
	browse_close
	assert_line --regexp "^warning: out of memory: .* the snapshot's API server at its limit"
}
