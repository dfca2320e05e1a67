# Real file systems on loop devices, whose power can be cut.  A container that is restarted keeps
# what was not synced; these disks do not.
# needs: root e2fsprogs
# shellcheck disable=SC2154 # lib/test sets $WORK

# disk_make IMAGE SIZE: an empty ext4.
disk_make() { truncate -s "$2" "$1" && mkfs.ext4 -q -b 4096 -m 0 "$1"; }

# disk_mount IMAGE DIRECTORY.  This ext4 does nothing for a program that has not asked for it: it
# does not write a file's data before a rename, and it commits its journal only when it must.
disk_mount() { mkdir -p "$2" && mount -o loop,noauto_da_alloc,commit=600 "$1" "$2"; }

# The request FS_IOC_SHUTDOWN of Linux, and its flags.  With `journal`, names and sizes reach the
# disk, but no data, as when another program has just synced.  With `nothing`, not even those do.
# shellcheck disable=SC2016 # it is Perl
export CUT_POWER='($reaches, @disks) = @ARGV;
	for (@disks) {
		die "$_ is on no loop device\n" if ((stat)[0] >> 8 & 0xfff) != 7;
		$flags = pack("I", $reaches eq "journal" ? 1 : 2);
		open(DISK, "<", $_) && ioctl(DISK, 0x8004587D, $flags) or die "$_: $!\n";
	}'

# cut_power journal|nothing DIRECTORY...: every later access to those disks fails.
cut_power() { perl -e "$CUT_POWER" "$@"; }

# disk_reboot IMAGE DIRECTORY: after a cut.  The mount namespace of another test may hold the old
# mount, so a copy of the image is mounted.
disk_reboot() {
	umount -l "$2" && cp --sparse=always "$1" "$1.copy" && mv "$1.copy" "$1" && disk_mount "$1" "$2"
}
