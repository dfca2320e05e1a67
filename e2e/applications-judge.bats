# The rules of e2e/applications/judge, on ledgers that are written here.

load lib/test

# judge LINE...: the time from 100 to 120, in which a client and a database work on the node a.
judge() {
	printf '%s\n' "$@" {101,110,119}' a client answered web v1' {101,110}' a db@1 write pv' |
		e2e/applications/judge 100 "${UNTIL:-120}" a ${OTHER_NODE:+"$OTHER_NODE"}
}

@test "only the failed requests of the judged time count" {
	run -0 judge {99,121}' a client failed web refused'
	run -1 judge '105 a client failed web refused'
	assert_json '.requests == 4 and .harm.failedRequests == 1 and .failures == {"a: refused": 1}'
}

@test "a writer that takes over within the same second, or has another volume, is no harm" {
	run -0 judge {110.5,115}' a db@2 write pv' {102,108}' b other@1 write other-pv'
}

@test "two writers count although they never write in the same second, and a third adds nothing" {
	run -1 judge {104,115}' b db@1 write pv' {105,108}' a db@2 write pv'
	assert_json '.harm.twoWriterSeconds == 6'
	run -1 judge '104 a db@2 write pv'
	assert_json '.harm.twoWriterSeconds == 1'
}

@test "a Job counts if its second run lies in the judged time" {
	run -1 judge {50,105}' a p job again' {50,60}' a p job earlier' '105 a p job once'
	assert_json '.harm.jobsRunTwice == ["again"]'
}

@test "an erased volume is harm" {
	run -1 judge '115 a provisioner erase pv'
	assert_json '.harm.erasedVolumes == ["pv"]'
}

@test "silence is not taken for the absence of harm" {
	OTHER_NODE=b run -2 judge
	assert_json '.silent == ["the client on b"]'
	UNTIL=300 run -2 judge
	assert_json '.silent == ["the client on a", "the database"]'
}
