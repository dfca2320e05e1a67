# What every test file loads first.  CONTRIBUTING.md says how to write a test.
#
#   $ROOT     the repository; it is the working directory
#   $BUILD    the build directory
#   $PLUGIN   the program under test: built with ASan and UBSan, unless the caller names another
#   $SHARED   a directory for what setup_file makes; tests only read it
#   $WORK     the test's own directory; in setup_file it is $SHARED
# needs: bats bats-assert bats-support openssh-client openssl jq python3 curl procps age zstd
# shellcheck disable=SC2154 # `run` sets $output and $stderr

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load lib/base

ROOT=$(realpath "$BATS_TEST_DIRNAME/..")
cd "$ROOT" || exit
BUILD=$(realpath -m "${BUILD:-build}")
PLUGIN=$(realpath -m "${PLUGIN:-$BUILD/asan/kubectl-etcd_backup}")
SHARED=$BATS_FILE_TMPDIR
WORK=${BATS_TEST_TMPDIR:-$SHARED}

# Programs that kind/program builds once, and keeps.
export CACHE=${CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/kubectl-etcd-backup}
ETCD=$CACHE/etcd-3.7.5
OLD_ETCD=$CACHE/etcd-3.5.37 # the oldest supported minor version

# Nothing of the user's reaches a test, and nothing that a test does stays with the user.
export XDG_STATE_HOME=$WORK/state XDG_CONFIG_HOME=$WORK/config XDG_RUNTIME_DIR=$WORK
if [[ $WORK = "$SHARED" ]]; then
	unset "${!ETCD_BACKUP_@}" "${!AWS_@}" SSH_AUTH_SOCK {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY
	unset AZURE_STORAGE_SAS_URL
	export KUBECONFIG=/nowhere AWS_EC2_METADATA_DISABLED=true
fi

# plugin ARGUMENT...: the program, without a terminal.  A hang ends with status 124.
plugin() { timeout 400 "$PLUGIN" "$@" </dev/null 3>&-; }

# at_terminal ANSWER ARGUMENT...: the program on a terminal, at which ANSWER is typed.
at_terminal() {
	local command=("$PLUGIN" "${@:2}")
	timeout 400 script -qec "${command[*]@Q}" /dev/null <<<"$1" 3>&- | tr -d '\r'
	return "${PIPESTATUS[0]}"
}

# --- what a test needs; call these in setup_file

# need_built PATH...: programs below the build directory, such as asan/test/e2e/programs/age_tool.
need_built() {
	local build=${BUILD#"$ROOT"/}
	flock "$BUILD/.lock" make -s -j2 BUILD="$build" "${@/#/$build/}"
}

# need_etcd [DIR...]: $ETCD, or those.
need_etcd() {
	local directory
	for directory in "${@:-$ETCD}"; do
		[[ -d $directory ]] || kind/program etcd "${directory##*-}"
	done
}

# need_kubernetes: $KUBECTL, and kube-apiserver beside it.  kind/up keeps those of its cluster.
need_kubernetes() {
	export KUBECTL=$CACHE/run/kubectl
	grep -qsxF "${KUBERNETES_VERSION:-default}" "$CACHE/run/requested-version" ||
		kind/up >/dev/null 3>&-
}

# --- what lib/base has deferred, or started

teardown() { end_test; }
# bats shows this only if setup_file has failed, where it does not print the last output itself
teardown_file() { echo "${output:-}" && run_deferred; }

# end_test: a file with a teardown of its own calls this first.
end_test() {
	[[ -n ${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-} ]] || keep_input
	run_deferred
}

# Real servers make other files in each run, so a failure may never come again without these.
# $KEPT gets `work`, `shared` and, with servers/node, `node`.  Files of over 100 MiB are left out.
KEPT=${KEPT_INPUT:-$BUILD/test-logs/input}/${BATS_TEST_NUMBER:-0}
keep_input() {
	local pair
	rm -rf "$KEPT"
	for pair in "work=$WORK" "shared=$SHARED" "node=${MEMBERS:-${NODE:-}}"; do
		[[ -d ${pair#*=} ]] || continue
		install -d -m 700 "$KEPT" "$KEPT/${pair%%=*}"
		env -C "${pair#*=}" find . -xdev -type f -size -101M \
			-exec cp --parents -t "$KEPT/${pair%%=*}" {} + 2>/dev/null || true
	done
}

# await PID LOG: like `run`, for a process of `background`: sets $status and $output.
await() {
	status=0
	wait "$1" 2>/dev/null || status=$?
	output=$(<"$2")
	mapfile -t lines <"$2"
}

# --- assertions beyond those of bats-assert

# assert_json FILTER [FILE]: jq's filter gives true for $output, or for the file.
assert_json() {
	local json=${output:-}
	[[ $# = 1 ]] || json=$(<"$2")
	[[ $(jq "$1" <<<"$json") = true ]] || fail "not true: $1"$'\n'"$json"
}

# assert_stderr, refute_stderr: assert_output and refute_output after `run --separate-stderr`.
assert_stderr() { output=$stderr assert_output "$@"; }
refute_stderr() { output=$stderr refute_output "$@"; }

# assert_count N REGEX: so many lines of $output match.
assert_count() {
	local count
	count=$(grep -Ec -- "$2" <<<"$output") || true
	[[ $count = "$1" ]] || fail "$count lines, not $1, match: $2"$'\n'"$output"
}

# is_shipped TEXT: a segment in $STORE has that text.  It is read without our code.
is_shipped() {
	local segment
	for segment in "$STORE"/log/*.log; do
		tail -n +2 "$segment" | age -d -i "$ETCD_BACKUP_IDENTITY" | zstd -d
	done | grep -ac "$1"
}
