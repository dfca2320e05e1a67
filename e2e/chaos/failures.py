"""What can go wrong, and which of it a round draws."""
import dataclasses
import random
import time
import typing

import maintenance
from clients import WRITES
from cluster import DATA_MIB, SIZE, Cause, eventually, expect, on, run
from stage import ENCRYPTION_FILE, SHOP, encryption_config, helm, on_each, shrink_etcd

# kubelet forgets its back-off when it restarts.
STOP = """systemctl stop kubelet
    while pkill -KILL -x 'etcd|kube-[asc].*' 2>/dev/null; do sleep 0.2; done"""
# The manifest, a script for sed, and what names the mistake.
MISTAKES = [
    ("kube-apiserver", "s/--allow-privileged/--allow-priviledged/", "allow-priviledged"),
    ("kube-apiserver", "s/127.0.0.1:2379/127.0.0.1:2397/", "2397"),
    ("kube-apiserver", "s/^  hostNetwork/ hostNetwork/", r"kube-apiserver\.yaml"),
    ("etcd", "s/--snapshot-count/--snapshot-cuont/", "snapshot-cuont"),
    ("etcd", "s/image: .*/&-typo/; s/IfNotPresent/Never/", "image of etcd"),
]
RESTART_APISERVER = "kill -KILL $(pgrep -x kube-apiserver) 2>/dev/null; true"


@dataclasses.dataclass
class Failure:
    name: str
    # Is called with the round and the nodes that were drawn for it.
    cause: typing.Callable
    # A round has at most one failure of a group.
    group: str = None
    # How many members it takes out.  Two failures together take at most two, unless one takes all.
    members: int = 0
    # What the user types, if not `recover`.
    remedy: str = None
    # All ends well if the user only waits, or switches something on: no repair may be offered.
    is_harmless: bool = False
    # The numbers of control planes with which it is played.
    sizes: tuple = (1, 3)
    # etcd may start empty, which sets revisions back and ends pods before anybody can help.
    empties: bool = False
    # It comes with no other failure.
    is_alone: bool = False
    # Nothing is broken, and `cause` plays the user's part, too.
    is_planned: bool = False


def shell(function):
    return lambda round, nodes: round.cluster.shell(function, *nodes)


def kubectl(*arguments):
    return lambda round, _: round.cluster.kubectl("-n", SHOP, *arguments)


def on_some(script):
    """On one node, on two or on all."""
    def cause(round, _):
        for node in round.some_nodes():
            on(node, script)
    return cause


def set_wrong_key(round, nodes):
    config = encryption_config(f"other-{round.result['round']}")
    on_some(f"echo '{config}' >{ENCRYPTION_FILE}; {RESTART_APISERVER}")(round, nodes)


def fill(round, _):
    """A client rewrites a large object until etcd is full."""
    cluster = round.cluster
    round.checks.append(lambda: shrink_etcd(cluster))  # A restore leaves it nearly full.
    for count in range(200):
        body = {"metadata": {"name": "large"}, "data": {"a": f"{count:08}" * 120_000}}
        status, text = cluster.request("PUT", f"{WRITES}/large", body, timeout=20)
        if status == 404:
            status, text = cluster.request("POST", WRITES, body, timeout=20)
        if "database space exceeded" in text:
            return
    expect(False, "etcd does not get full")


def remove_member(round, nodes):
    other = next(node for node in round.cluster.nodes if node not in nodes)
    round.cluster.shell("remove_member", nodes[0], other)


def empty_member(round, nodes):
    """The first node's manifest then makes it found a cluster of its own.  The others refuse to
    start."""
    remove_member(round, nodes)
    round.cluster.shell("empty_member", *nodes)


def damage(round, nodes):
    round.damaged += nodes
    round.cluster.shell("damage_wal", *nodes)


def cut_off(addresses):
    """Returns a rule for iptables.  The node can still send to them, but hears nothing."""
    return f"INPUT -s {','.join(addresses)} -j DROP"


def partition(round, nodes):
    for node in nodes:
        rule = cut_off(round.cluster.addresses[other] for other in round.others([node]))
        on(node, f"iptables -I {rule}")
        round.cluster.causes.append(Cause(node, "network", f"iptables -D {rule}"))


def close_peer_port(round, nodes):
    rule = "INPUT -p tcp --dport 2380 -j DROP"
    on(nodes[0], f"iptables -I {rule}")
    round.cluster.causes.append(Cause(nodes[0], "network", f"iptables -D {rule}", is_bearable=True))


def lag(round, nodes):
    """Only the damaged WALs have the writes of the last moment."""
    survivor, rule = round.others(nodes)[0], cut_off(map(round.cluster.addresses.get, nodes))
    on(survivor, f"iptables -I {rule}")
    time.sleep(12)
    start = time.time()
    damage(round, nodes)
    round.may_be_lost = start - 1, time.time()
    on(survivor, f"iptables -D {rule}")


def restart_survivor(round, nodes):
    damage(round, nodes)
    on(round.others(nodes)[0], f"{STOP}; systemctl start kubelet")


def spoil_disk(options, words):
    """The data moves to a file system of its own.  etcd sees at its start that it cannot write."""
    def cause(round, nodes):
        on(nodes[0], f"""{STOP}; set -e; mv /var/lib/etcd /var/moving; mkdir /var/lib/etcd
            mount -t tmpfs disk /var/lib/etcd; cp -aT /var/moving /var/lib/etcd; rm -r /var/moving
            mount -o remount,{options} /var/lib/etcd; systemctl start kubelet""")
        round.cluster.causes.append(Cause(nodes[0], f"/var/lib/etcd is {words}", f"""{STOP}; set -e
            cp -a /var/lib/etcd /var/moving; umount -l /var/lib/etcd
            mv -T /var/moving /var/lib/etcd; systemctl start kubelet"""))
    return cause


def stop_unit(unit):
    def cause(round, nodes):
        on(nodes[0], f"systemctl stop {unit}; pkill -KILL -x 'etcd|kube-apiserver'; true")
        round.cluster.causes.append(Cause(nodes[0], f"{unit} is stopped", f"systemctl start {unit}",
                                          f"! systemctl -q is-active {unit}"))
    return cause


def delete_manifest(round, _):
    """Without a backup or another node, only the user knows the flag that was added by hand."""
    file = "/etc/kubernetes/manifests/kube-apiserver.yaml"
    for node in round.some_nodes():
        on(node, f"mv {file} /opt/right; true")
    if SIZE == 1:
        round.cluster.causes.append(Cause(round.cluster.first, "--encryption-provider-config",
                                          f"cp /opt/right {file}; {RESTART_APISERVER}"))


def edit_manifest(round, nodes):
    name, edit, words = round.random.choice(MISTAKES)
    file = f"/etc/kubernetes/manifests/{name}.yaml"
    round.log(f"{name}: {edit}")
    on(nodes[0], f"""cp {file} /opt/right; sed '{edit}' /opt/right >/opt/wrong
        cp /opt/wrong {file}; sleep 2; pkill -KILL -x {name}; ! cmp /opt/right {file}""")
    round.cluster.causes.append(Cause(
        nodes[0], words, f"cp /opt/right {file}", f"cmp -s /opt/wrong {file}"))


def change_value(round, nodes):
    """One digit in one member's database, which stays well-formed."""
    price, file = f"1{time.time_ns()}-euros", "/var/lib/etcd/member/snap/db"
    round.cluster.shell("put_configmap", "price", price)
    time.sleep(8)  # etcd no longer writes that page.
    on(nodes[0], f"""for at in $(grep -abo {price} {file} | cut -d : -f 1); do
        printf 9 | dd of={file} bs=1 seek=$at conv=notrunc status=none; done""")
    round.checks.append(lambda: expect(
        price in round.cluster.shell("etcdctl_on", nodes[0], "get",
                                     "/registry/configmaps/default/price"), "the wrong value won"))


def change_address(round, nodes):
    round.cluster.move(nodes[0], round.cluster.addresses[nodes[0]].rpartition(".")[0] + ".223")


def move_data(round, nodes):
    on(nodes[0], f"{STOP}; mv -T /var/lib/etcd /var/lib/etcd-$RANDOM; systemctl start kubelet")


def stop_a_restore(round, nodes):
    round.cluster.shell("damage_wal", *nodes)
    round.user.type(["restore", "--at", "last"], kill_after=round.random.uniform(0.5, 6))


def reboot(round, nodes):
    round.cluster.shell("lose_power", nodes[0], timeout=300)
    run("docker", "restart", "-t", "0", nodes[0])
    eventually(120, on, nodes[0], "systemctl is-active ssh")


def lose(round, nodes):
    for node in nodes:
        round.cluster.lose(node)


def planned(name, play, **more):
    return Failure(name, play, is_alone=True, is_planned=True, **more)


SEVERAL = {"sizes": (3,)}
# In the order in which they are caused: first those that need the API.
FAILURES = {failure.name: failure for failure in [
    Failure("helm-uninstall", lambda *_: helm("uninstall", "shop"), "objects",
            remedy=f"undelete release/shop -n {SHOP}"),
    Failure("namespace-deleted", kubectl("delete", "namespace", SHOP, "--wait=false"), "objects",
            remedy=f"undelete namespace/{SHOP}"),
    Failure("statefulset-deleted", kubectl("delete", "sts/db", "pvc/data-db-0", "--wait=false"),
            "objects", remedy=f"undelete statefulset/db pvc/data-db-0 -n {SHOP}"),
    Failure("secret-overwritten",
            kubectl("patch", "secret/db", "-p", '{"stringData": {"password": "wrong"}}'), "objects",
            remedy=f"revert secret/db -n {SHOP}"),
    Failure("deployment-overwritten", kubectl("set", "env", "deployment/web", "MODE=wrong"),
            "objects", remedy=f"revert deployment/web -n {SHOP}"),
    Failure("system-objects-deleted",
            lambda round, _: round.cluster.shell("delete_system_objects")),
    Failure("members-differ", change_value, members=1, is_alone=True, **SEVERAL),
    Failure("etcd-full", fill, sizes=() if DATA_MIB else (1, 3)),
    Failure("locked-out", lambda round, _: round.cluster.shell("lock_out_administrator")),
    Failure("member-removed", remove_member, "membership", members=1, **SEVERAL),
    Failure("member-emptied", empty_member, "membership", members=1, empties=True, **SEVERAL),
    Failure("node-reset", shell("reset_node"), members=1, **SEVERAL),
    Failure("certificates-expired",
            lambda round, _: round.cluster.shell("expire_certificates", *round.some_nodes()),
            "files"),
    Failure("pki-deleted", on_some("rm -rf /etc/kubernetes/pki"), "files", **SEVERAL),
    Failure("manifest-deleted", delete_manifest, "files"),
    Failure("manifest-edited", edit_manifest, "files", members=1),
    Failure("encryption-key-wrong", set_wrong_key, "files", **SEVERAL),
    Failure("member-damaged", damage, members=1),
    Failure("quorum-lost", damage, members=2, **SEVERAL),
    Failure("survivor-lags", lag, members=2, **SEVERAL),
    Failure("survivor-restarted", restart_survivor, members=2, **SEVERAL),
    Failure("restore-stopped", stop_a_restore, "files", members=2, **SEVERAL),
    Failure("data-moved", move_data, members=1, empties=True, sizes=(1,)),
    Failure("data-lost", shell("empty_member"), members=3, empties=True, **SEVERAL),
    Failure("address-changed", change_address, members=1, is_alone=True, **SEVERAL),
    Failure("machine-gone", lose, members=1, **SEVERAL),
    Failure("two-machines-gone", lose, members=2, **SEVERAL),
    Failure("all-blank", lambda round, nodes: on_each(nodes, round.cluster.wipe), "files",
            members=3, **SEVERAL),
    Failure("disk-full", spoil_disk("nr_inodes=$(find /var/lib/etcd | wc -l)", "full"), members=1,
            is_harmless=True),
    Failure("disk-read-only", spoil_disk("ro", "read-only"), members=1, is_harmless=True),
    Failure("kubelet-stopped", stop_unit("kubelet"), members=1, is_harmless=True),
    Failure("runtime-stopped", stop_unit("containerd"), members=1, is_harmless=True),
    Failure("peer-port-closed", close_peer_port, members=1, is_harmless=True, **SEVERAL),
    Failure("one-member-cut-off", partition, members=1, is_harmless=True, **SEVERAL),
    Failure("two-members-cut-off", partition, members=2, is_harmless=True, **SEVERAL),
    Failure("reboot", reboot, members=1, is_harmless=True),
    Failure("node-off", lambda round, nodes: round.cluster.switch_off(nodes[0]), members=1,
            is_harmless=True),
    Failure("balancer-off", lambda round, _: round.cluster.switch_off(round.cluster.balancer),
            is_harmless=True, **SEVERAL),
    Failure("store-away", lambda round, _: round.store.go_away(), is_harmless=True, **SEVERAL),
    planned("back-and-rollback", maintenance.go_back_and_roll_back, members=SIZE),
    planned("encryption-key-rotation", maintenance.rotate_encryption_key),
    planned("signing-key-rotation", maintenance.rotate_signing_key),
    planned("ca-rotation", maintenance.rotate_ca),
    planned("upgrade-half-way", maintenance.upgrade),
    planned("join-half-way", maintenance.join),
    planned("component-parked", maintenance.park),
    planned("node-retired", maintenance.retire, **SEVERAL),
] if SIZE in failure.sizes}


def go_together(one, other):
    if SIZE == 1 and "member-damaged" in (one.name, other.name) and \
            any(failure.remedy or failure.name in ("system-objects-deleted", "locked-out")
                for failure in (one, other)):
        return False  # A known limit, see docs/reliability.md: no history is left to read.
    return not one.is_alone and not other.is_alone and \
        (not one.group or one.group != other.group) and \
        (one.members + other.members < SIZE or not one.members or not other.members)


def draw(seed, number):
    """Returns the names of one or two failures.  The first is dealt from a shuffled deck, so that
    each kind has come once before any comes again."""
    deal, place = divmod(number - 1, len(FAILURES))
    first = random.Random(f"deck {seed} {deal}").sample(list(FAILURES), len(FAILURES))[place]
    dice = random.Random(f"second {seed} {number}")
    if dice.random() < 0.5 or FAILURES[first].is_alone:
        return [first]
    return [first, dice.choice([name for name, other in FAILURES.items()
                                if name != first and go_together(FAILURES[first], other)])]
