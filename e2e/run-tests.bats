# The gate itself: e2e/run-tests must not pass what did not run.
# needs: root git

load lib/test

setup() {
	export BUILD=$WORK
	unset REQUIRE_ALL KEEP_CLUSTER
}

@test "a test that had no time has failed" {
	TEST_ENDS=1 run -1 e2e/run-tests test_buf
	assert_line '0 passed, 1 failed, 0 skipped'
}

@test "a file in which no test ran has failed" {
	run -1 e2e/run-tests 'run-tests:this is not the name of a test'
	assert_line '0 passed, 1 failed, 0 skipped'
}

@test "a name that no test has is an error" {
	run -1 e2e/run-tests test_buf no-such-test
	assert_output 'no test is called no-such-test'
}

listed() { e2e/run-tests --list "$@" | sort; }

@test "the sizes, and the parts, together have each test once" {
	run -0 listed --sizes short,medium,long
	assert_line journey
	assert_line check
	assert_line recover-long
	assert_equal "$(uniq -d <<<"$output")" ''
	assert_output "$(for size in short medium long; do listed --sizes $size; done | sort)"
	assert_output "$(for n in 1 2; do listed --sizes short,medium,long --part $n/2; done | sort)"
}

@test "make test has no analyser, fuzzer or ThreadSanitizer" {
	run -0 listed
	assert_line test_matrix_restore
	refute_line --regexp '^check$|^fuzz_|-tsan$|-long$'
}

@test "a name has its long part only if that is asked for" {
	assert_equal "$(listed recover)" recover
	assert_equal "$(listed recover-long)" recover-long
	assert_equal "$(listed --sizes long recover | xargs)" 'recover recover-long'
	assert_equal "$(listed --sizes long recover:words)" recover
}

# small_tree: changes to a checkout that has the runner, and no test yet.
small_tree() {
	mkdir -p "$WORK/tree/e2e" && cd "$WORK/tree" && git init -q
	cp -r "$ROOT"/e2e/{run-tests,lib} e2e/
	cp -r "$ROOT/kind" .
	export BUILD=$WORK/build PLUGIN
	PATH=${PATH//"$BATS_LIBEXEC:"/} # the bats there needs what only the one in bin sets up
}

# add_test NAME BODY [FIRST-LINE]: each run of it adds its name to $WORK/ran.
add_test() {
	printf '%s\n' "# A test." "# bats file_tags=short" "${3:-}" 'load lib/test' \
		"@test \"it's (so) fine\" { echo $1 >>$WORK/ran; $2; }" >"e2e/$1.bats"
}

@test "a continued run repeats only what has not passed, until a file changes" {
	small_tree
	add_test good true
	add_test bad "test -e $WORK/mended"
	run -1 e2e/run-tests --continue
	touch "$WORK/mended"
	run -0 e2e/run-tests --continue
	assert_line '2 passed, 0 failed, 0 skipped'
	assert_equal "$(sort "$WORK/ran" | xargs)" 'bad bad good'
	echo '# edited' >>e2e/lib/base.bash
	run -0 e2e/run-tests --continue
	assert_equal "$(sort "$WORK/ran" | xargs)" 'bad bad bad good good'
}

@test "a pass is not remembered for a part of a file, after a later failure, or across an edit" {
	small_tree
	add_test flaky "test ! -e $WORK/broken"
	e2e/run-tests flaky:fine
	run -0 e2e/run-tests --continue
	refute_output --partial 'have passed'
	touch "$WORK/broken"
	run -1 e2e/run-tests
	run -1 e2e/run-tests --continue

	add_test edits 'touch edited'
	e2e/run-tests edits
	rm edited
	run -0 e2e/run-tests --continue edits
	refute_output --partial 'have passed'
}

@test "a failed test keeps its input, and the command that it prints repeats it" {
	small_tree
	add_test bad 'echo drawn >"$WORK/input"; false'
	run -1 e2e/run-tests
	assert_equal "$(<"$BUILD/test-logs/bad.input/1/work/input")" drawn
	run -1 e2e/run-tests "$(sed -n "s/^to repeat it: make test T='\(.*\)'\$/\1/p" <<<"$output")"
	assert_line --regexp '^not ok 1 it.s .so. fine'
}

@test "without root, one line says what is left out; where all is required, that is a failure" {
	local restricted=(setpriv --bounding-set -sys_admin --inh-caps -sys_admin e2e/run-tests)
	small_tree
	add_test plain true
	add_test server true '# needs: root'
	run -0 "${restricted[@]}"
	assert_line --regexp '^left out: server \(no root'
	assert_line '1 passed, 0 failed, 1 skipped'
	REQUIRE_ALL=yes run -1 "${restricted[@]}"
	assert_line '1 passed, 1 failed, 0 skipped'
	run -1 "${restricted[@]}" server
	assert_line --index 0 --regexp '^left out: server'
	assert_line --index 1 --partial 'no test could run'
}

@test "a unit test that checks nothing has failed" {
	printf '%s\n' '#include "base/test/check.h"' 'static void idle(void) {}' \
		'static void busy(void) { CHECK(1); }' 'TESTS(TEST(idle), TEST(busy))' >"$WORK/t.c"
	cc -Iorchestrator -o "$WORK/t" "$WORK/t.c"
	run -1 "$WORK/t"
	assert_output $'FAIL idle: it has checked nothing\n1 passed, 1 failed, 0 skipped'
}
