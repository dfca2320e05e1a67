# Every playbook under real power cuts.  The cases are in programs/power/steps.c.

load lib/test
load lib/disks

PROGRAM=plain/test/e2e/programs/power/steps

setup_file() { need_built $PROGRAM; }

@test "what a step or its undo has changed survives a power cut after any of its commands" {
	local i device images
	images=$(mktemp -d -p /dev/shm) # thousands of syncs would wait for the real disk
	defer rm -r "$images"
	for i in 0 1 2 3; do
		disk_make "$images/$i" 8M
		device=$(losetup --find --show "$images/$i")
		defer losetup --detach "$device"
		export "DISK$i=$device"
	done
	timeout 900 unshare --mount "$BUILD/$PROGRAM" </dev/null 3>&-
}
