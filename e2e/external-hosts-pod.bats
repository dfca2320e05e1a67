# etcd is a static pod on three hosts of its own, as kubeadm's guide to external etcd has it.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/external
load lib/external-hosts

export KIND_CLUSTER=second

setup_file() { move_etcd install_pod; }

@test "the API servers' --etcd-servers lead to the members" { assert_roles_are_found; }

@test "restore, rollback and clean" { assert_restore_and_rollback; }
