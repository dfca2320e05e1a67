"""What can go wrong, and which of it a round draws."""
import dataclasses
import random
import typing

from clients import WRITES
from cluster import eventually, expect, on, run
from stage import ENCRYPTION_FILE, SHOP, encryption_config, helm, on_each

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


def stop_a_restore(round, nodes):
    round.cluster.shell("damage_wal", *nodes)
    round.user.type(["restore", "--at", "last"], kill_after=round.random.uniform(0.5, 6))


def reboot(round, nodes):
    run("docker", "restart", "-t", "0", nodes[0])
    eventually(120, on, nodes[0], "systemctl is-active ssh")


def lose(round, nodes):
    for node in nodes:
        round.cluster.lose(node)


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
    Failure("etcd-full", fill),
    Failure("locked-out", lambda round, _: round.cluster.shell("lock_out_administrator")),
    Failure("member-removed", remove_member, "membership", members=1),
    Failure("member-emptied", empty_member, "membership", members=1),
    Failure("node-reset", shell("reset_node"), members=1),
    Failure("certificates-expired",
            lambda round, _: round.cluster.shell("expire_certificates", *round.some_nodes()),
            "files"),
    Failure("pki-deleted", on_some("rm -rf /etc/kubernetes/pki"), "files"),
    Failure("manifest-deleted", on_some("rm -f /etc/kubernetes/manifests/kube-apiserver.yaml"),
            "files"),
    Failure("encryption-key-wrong", set_wrong_key, "files"),
    Failure("member-damaged", shell("damage_wal"), members=1),
    Failure("quorum-lost", shell("damage_wal"), members=2),
    Failure("restore-stopped", stop_a_restore, "files", members=2),
    Failure("data-lost", shell("empty_member"), members=3),
    Failure("machine-gone", lose, members=1),
    Failure("two-machines-gone", lose, members=2),
    Failure("all-blank", lambda round, nodes: on_each(nodes, round.cluster.wipe), "files",
            members=3),
    Failure("reboot", reboot, members=1, is_harmless=True),
    Failure("node-off", lambda round, nodes: round.cluster.switch_off(nodes[0]), members=1,
            is_harmless=True),
    Failure("balancer-off", lambda round, _: round.cluster.switch_off(round.cluster.balancer),
            is_harmless=True),
    Failure("store-away", lambda round, _: round.store.go_away(), is_harmless=True),
]}


def go_together(one, other):
    return (not one.group or one.group != other.group) and \
        (one.members + other.members <= 2 or not one.members or not other.members)


def draw(seed, number):
    """Returns the names of one or two failures.  The first is dealt from a shuffled deck, so that
    each kind has come once before any comes again."""
    deal, place = divmod(number - 1, len(FAILURES))
    first = random.Random(f"deck {seed} {deal}").sample(list(FAILURES), len(FAILURES))[place]
    dice = random.Random(f"second {seed} {number}")
    if dice.random() < 0.5:
        return [first]
    return [first, dice.choice([name for name, other in FAILURES.items()
                                if name != first and go_together(FAILURES[first], other)])]
