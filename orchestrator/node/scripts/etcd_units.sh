#!/bin/sh
# etcd_units: prints the systemd units that may run etcd: those called so, those that do now, and
# those that a run has stopped.
{
	systemctl list-unit-files --no-legend --full 'etcd*.service' | cut -d ' ' -f 1
	for p in $(pgrep -x etcd); do
		unit=$(sed -n 's|.*/system\.slice/\([^/]*\.service\)$|\1|p' "/proc/$p/cgroup" | head -n 1)
		[ -z "$unit" ] || [ "$(systemctl show -p MainPID -- "$unit")" != "MainPID=$p" ] || echo "$unit"
	done
	for f in /etc/systemd/system/*.service.d/zz-etcd-backup-*.conf; do
		f=${f%.d/*}
		[ ! -d "$f.d" ] || echo "${f##*/}"
	done
} 2>/dev/null | grep -v -e '^etcd-backup-' -e '@\.service$' | sort -u
