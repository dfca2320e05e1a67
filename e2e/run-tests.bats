# The gate itself: e2e/run-tests must not pass what did not run.

load lib/test

setup() {
	export BUILD=$WORK
	unset LONG PART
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

# chosen: without any time, each test that is chosen is named as failed.
chosen() { TEST_ENDS=1 e2e/run-tests 'pitr*' | sed -n 's/^failed: //p' | sort; }

@test "the parts together have each file with long tests once, and no other" {
	LONG=only run -0 chosen
	assert_line pitr-load
	refute_line pitr
	assert_output "$(for part in 1/2 2/2; do LONG=only PART=$part chosen; done | sort)"
}
