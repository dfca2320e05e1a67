# check.sh: counts the checks of a test script, and damages files for them.  The script sets $passed, $failed and $work.
# shellcheck shell=bash disable=SC2154

# check NAME COMMAND...: passes if the command succeeds.  A failure shows the end of $work/out and $work/err.
check() {
	local check_name=$1 check_start=$SECONDS
	shift
	if "$@"; then
		passed=$((passed + 1))
		echo "ok   $check_name ($((SECONDS - check_start)) s)"
	else
		failed=$((failed + 1))
		echo "FAIL $check_name"
		echo "--- out"; tail -n 20 "$work/out"; echo "--- err"; tail -n 20 "$work/err"; echo "---"
	fi
}

# flip_bit FILE OFFSET: changes that byte.  Writing a fixed value would now and then change nothing.
flip_bit() {
	printf "%b" "\\x$(printf %02x $((0x$(od -An -tx1 -j "$2" -N 1 "$1" | tr -d " ") ^ 1)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}
