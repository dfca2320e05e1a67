# The examples of README.md as they stand there, after the demo.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/page

PAGE=README.md

@test "after the demo, the lines that it prints are enough for every example" {
	local heading restore yes='s/ *#.*//; / \(restore\|undelete\|revert\) /s/$/ --yes/'
	(need_cluster)
	PLUGIN=$PLUGIN run -0 e2e/demo 3>&-
	# shellcheck disable=SC1090
	. <(grep -E '^(\.|export) ' <<<"$output")
	defer drop_broken_cluster
	defer delete configmap/settings

	for heading in 'Use it' 'Get something back' 'Rehearse a restore' \
		'Restore when the API is dead'; do
		echo "$heading:"
		run -0 play "$heading" 1 "$yes"
	done
	restore=$(run_of)
	run -0 play 'Get something back' 2 "$yes"
	run -0 play 'Undo a restore' 1 "/ rollback/s/\$/ $restore --yes/"
	run -0 play 'Get an alert' 1
	assert_equal "$(configmap settings)" example
}
