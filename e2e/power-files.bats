# The scripts with which a repair replaces keys and puts them back, under real power cuts.  The
# run's directory and the keys are on two disks, so that a sync of one does nothing for the other.
# shellcheck disable=SC2016 # for inner shells

load lib/test
load lib/disks
load lib/scripts

setup_file() {
	local program
	extract_scripts
	disk_make "$SHARED/empty.img" 8M
	mkdir "$SHARED/bin"
	# Before the command number $CUT_AT, the power fails.
	for program in cp mv rm sync; do
		install /dev/stdin "$SHARED/bin/$program" <<-S
			#!/bin/sh
			read -r count <"\$WORK/count"
			echo \$((count + 1)) >"\$WORK/count"
			[ \$count != "\$CUT_AT" ] || { perl -e "\$CUT_POWER" \$REACHES run keys; exit 1; }
			exec $(type -P $program) "\$@"
		S
	done
}

setup() {
	export WORK CUT_AT=never REACHES
	cd "$WORK" || return
	defer umount -l "$WORK/run" "$WORK/keys"
	new_disks
}

new_disks() {
	local disk
	for disk in run keys; do
		! mountpoint -q $disk || umount -l $disk
		cp --remove-destination "$SHARED/empty.img" $disk.img
		disk_mount $disk.img $disk
	done
	echo old >keys/key
	sync -f keys
	echo 0 >count
}

script() { PATH=$SHARED/bin:$PATH dash -c "$(<"$SHARED/$1")" sh "$WORK/run" "${@:2}" 3>&-; }
replace_key() { script put_file "$WORK/keys/key" file 0600 0:0 <<<new; }
undo() { script drop_files; }

names() { find keys -type f -printf %P; }

reboot_disks() {
	disk_reboot run.img run
	disk_reboot keys.img keys
}

# at_each_instant PREPARATION COMMAND RESULT: the power fails before each program that the command
# runs to change a disk, and after its end.  The key must then be RESULT.
at_each_instant() {
	local at has_ended
	for REACHES in journal nothing; do
		for ((at = 0, has_ended = 0; !has_ended; at++)); do
			echo "cut before command $at, and $REACHES reaches the disk"
			new_disks
			$1
			echo 0 >count
			CUT_AT=$at $2 || assert_equal "$(<count)" $((at + 1))
			has_ended=$(($(<count) <= at))
			((!has_ended)) || cut_power $REACHES run keys
			reboot_disks
			assert_regex "$(<keys/key)" '^(old|new)$'
			((!has_ended)) || assert_equal "$(<keys/key)" "$3"
			undo
			assert_equal "$(<keys/key) $(names)" 'old key'
		done
		assert [ $at -gt 3 ]
	done
}

@test "whenever the power fails while a key is replaced, the old one can be put back" {
	at_each_instant true replace_key new
}

@test "whenever the power fails while a key is put back, it is whole, and the undo can go on" {
	at_each_instant replace_key undo old
}

@test "a kept copy that is damaged or lost replaces nothing, and the hint's two ways work" {
	local harm
	for harm in 'truncate -s 0' rm; do
		new_disks
		replace_key
		script put_file "$WORK/keys/added" file 0600 0:0 <<<added
		$harm "run/replaced$WORK/keys/key"
		run -3 undo
		assert_output --partial "$WORK/keys/key was not put back"
		assert_equal "$(<keys/key) $(names)" 'new key'
	done
	echo old >keys/key
	undo
	echo newer >keys/key
	sed -i '\#/keys/key$#d' run/made
	undo
	assert_equal "$(<keys/key)" newer
}

@test "a kept copy without a hash is put back only by the user" {
	replace_key
	rm -r run/hashes
	run -3 undo
	assert_equal "$(<keys/key)" new
	cp "run/replaced$WORK/keys/key" keys/key
	undo
	assert_equal "$(<keys/key)" old
}
