# The parts of kind/ that need no cluster.
# needs: root iproute2

load lib/test

@test "the daemon that kind/up starts keeps no descriptor of its caller" {
	. kind/lib.sh
	detach "$WORK/log" sleep 60 7>/dev/null
	local pid=$!
	defer kill $pid
	until [[ $(<"/proc/$pid/comm") = sleep ]]; do sleep 0.05; done
	assert_equal "$(cd "/proc/$pid/fd" && echo *)" '0 1 2'
}

# in_network SCRIPT: runs it with kind/docker.sh, in a network namespace that has a default route
# and one network of our docker daemon.
in_network() {
	unshare --net bash -ec '. kind/lib.sh; . kind/docker.sh
		for link in outside ours; do ip link add $link up type bridge; done
		ip route add default dev outside
		ip address add 172.29.1.1/24 dev ours
		'"$1"
}

@test "packets for the hosts of a deleted network do not take the default route" {
	run -0 in_network 'fence_own_range; ip route get 172.29.1.11'
	assert_output --partial 'dev ours'
	run -2 in_network 'fence_own_range; ip link delete ours; ip route get 172.29.1.11'
	assert_output --partial unreachable
}

@test "no routing rule stays, however often kind/up has run" {
	run -0 in_network 'fence_own_range; fence_own_range; unfence_own_range; ip rule'
	assert_output "$(in_network 'ip rule')"
}
