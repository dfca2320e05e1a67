# What `recover` says of the data of three real members.  No etcd is ever started on damaged files.
# bats file_tags=short

load lib/test
load servers/node
load servers/members

setup() {
	members_start
	member 1 put /registry/configmaps/shop/price 100-euros
}

# findings: those about etcd, as JSON in $output.  These nodes have no API servers that run.
findings() {
	run --separate-stderr on_members recover --dry-run=client -o json
	output=$(jq '.findings | map(select(.kind != "api"))' <<<"$output")
}

# change_price N: that member has another value than the others, as after bit rot.
change_price() {
	wait_for 60 "the value" grep -q 100-euros "$MEMBERS/$1/etcd-data/member/snap/db"
	member_stop "$1"
	LC_ALL=C sed -i s/100-euros/900-euros/g "$MEMBERS/$1/etcd-data/member/snap/db"
	member_start "$1"
	members_serve 1 2 3
}

# zero_wal N...: their WALs read as zeros.
zero_wal() {
	local i
	for i; do shred -n 0 -z -s 1M "$MEMBERS/$i"/etcd-data/member/wal/*.wal; done
}

@test "a member with other data is outvoted; without a majority, the keys are shown" {
	run -1 on_members repair quorum --yes
	assert_line 'error: etcd has its quorum'
	change_price 1
	findings
	assert_json 'length == 1 and .[0].risk == null and (.[0].remedy | test("repair node cp-1"))'
	run -3 on_members status
	assert_line --regexp '^cp-1 .* differs$'
	run -0 on_members repair node cp-1 --dry-run=server
	assert_output --partial 'other data than the majority'

	member_stop 3
	members_serve 1 2
	findings
	assert_json 'length == 1 and .[0].remedy == null'
	assert_json '.[0].evidence[-1] == "cp-1 and cp-2 differ in configmaps/shop/price"'
	run -1 on_members repair node cp-3 --dry-run=server
	assert_output --partial 'no majority'
	on_members save "$WORK/right.db" --member cp-2 --compare=false
	grep -q 100-euros "$WORK/right.db"
}

@test "the data of a stopped member is read before it is called anything" {
	member_stop 1 2 3
	findings
	assert_json '.[0].remedy == null and (.[0].advice | test("most members show no damage"))'

	for i in 2 3; do # The files stay sound, but all pages after the first two read as zeros.
		cat >"$MEMBERS/$i/bin/head" <<-'S'
			#!/bin/sh
			case $4 in */db) ;; *) exec /usr/bin/head "$@" ;; esac
			{ /usr/bin/head -c 8192 "$4" && cat /dev/zero; } | /usr/bin/head -c "$2"
		S
		chmod +x "$MEMBERS/$i/bin/head"
	done
	findings
	assert_json '.[0].evidence[1] | test("cp-2: .*data is damaged")'
	assert_json '.[0].remedy != null' # which one depends on who was the leader

	sed -i '$c echo Permission denied >&2; exit 1' "$MEMBERS"/[23]/bin/head
	findings
	assert_json '.[0].remedy == null and (.[0].advice | test("not known whether the data"))'
}

@test "a survivor that has restarted is sound, as long as other files vouch for it" {
	member_stop 2 3 1
	zero_wal 2 3
	member_start 1
	wait_for 60 "an election" grep -q 'starting a new election' "$MEMBERS/1/etcd.log"
	findings
	assert_json '.[0].risk == null and (.[0].remedy | test("repair quorum"))'

	rm -r "$MEMBERS"/[23]/etcd-data/member
	run -1 on_members recover --yes
	assert_line --regexp '^error: .*risk: the data of cp-1 ends at revision 3, written at .* ago'
}

@test "a survivor that has lagged is a risk, which names what is later" {
	member_stop 1
	members_serve 2 3
	member 2 put /registry/configmaps/shop/order x
	member_stop 2 3
	zero_wal 2 3
	findings
	assert_json '.[0].risk | test("but cp-. had got . entries further")'
	assert_json '.[0].remedy | test("restore --at last")'
	run -1 on_members repair quorum --yes
	assert_output --regexp 'entries further.*no member can safely go on alone'
}

@test "a join that has only announced its member is not taken for a lost node" {
	wait_for 30 "the learner" member 1 member add new --learner \
		--peer-urls "https://127.0.0.1:$(free_port)"
	findings
	assert_json 'length == 1 and (.[0].advice | test("kubeadm join"))'
}
