# page.sh: plays the commands that a page of docs/ tells people to type, as they stand there.  Sourced after lib.sh; $page is the page, $work a folder
# of the test's own.  Who sources it has $passed and $failed.
# shellcheck shell=bash disable=SC2034,SC2154

# kubectl finds the plugin as it finds any; FLAG... is what a reader has set up before, and where the nodes are
page_begin() {
	mkdir -p "$work/bin" "$work/home" "$work/at"
	printf '#!/bin/bash\nexec %q "$1" %s "${@:2}"\n' "$PLUGIN" "${*@Q}" >"$work/bin/kubectl-etcd_backup"
	chmod +x "$work/bin/kubectl-etcd_backup"
	ln -s "$KUBECTL" "$work/bin/kubectl"
	: >"$work/out"
	: >"$work/err"
	export XDG_STATE_HOME=$work/state XDG_RUNTIME_DIR=$work TMPDIR=$work
}

. e2e/check.sh

# blocks HEADING: how many blocks are below it; block HEADING N: the text of the Nth, without prompts
blocks() { awk -v "is=## $1" '/^#+ / && !in_block { here = $0 == is } /^```/ { in_block = !in_block; n += here && in_block } END { print n + 0 }' "$page"; }
block() {
	awk -v "is=## $1" -v "want=$2" '/^#+ / && !in_block { here = $0 == is }
		/^```/ { in_block = !in_block; n += here && in_block; next }
		here && in_block && n == want' "$page" | sed 's/^# //'
}
has_blocks() { [ "$(blocks "$1")" = "$2" ] || { echo "\"$1\" has $(blocks "$1") blocks, and $2 are played here"; return 1; }; }

# play HEADING N [STATUS]: that block, in a shell, ends with that status (0); whatever kubectl or the plugin calls an error is one.  $change is a sed script
# for what stands for something else on the page.  $answers, if set, is typed at a terminal.
play() {
	block "$1" "$2" | sed "${change:-}" >"$work/block"
	[ -s "$work/block" ] || { echo "$page has no block $2 below \"$1\""; return 1; }
	(
		cd "$work/at" || exit
		export HOME=$work/home PATH=$work/bin:$PATH
		[ "${answers:-}" ] || exec timeout 300 bash -o pipefail "$work/block" >"$work/out" 2>"$work/err" </dev/null
		timeout 300 script -qec "bash -o pipefail '$work/block' >'$work/out'" /dev/null <<<"$answers" | tr -d '\r' >"$work/err"
	)
	local status=$?
	[ "${3:-0}" != 0 ] || ! grep -iE '^(error|fatal|unable|warning: .* (left|removed)([ :,;]|$))' "$work/err" || return 1
	[ $status = "${3:-0}" ] || { echo "exit $status"; return 1; }
}
