"""Rounds in which nothing is broken.  An administrator is in the middle of some planned work, and a
timer runs `recover --yes`.  That may complain, but must change nothing."""
import contextlib
import json
import re
import time

from cluster import eventually, expect, on
from judge import fingerprint, serves
from stage import ENCRYPTION_FILE, HOME, encryption_config


def meanwhile(work):
    """work(round, node) is a generator that yields half-way, and then undoes what it has done."""
    def play(round, _):
        cluster, node = round.cluster, round.random.choice(sorted(round.cluster.nodes))
        witness = (round.others([node]) or [node])[0]
        round.log(f"on {node}")
        with contextlib.closing(work(round, node)) as steps:
            next(steps)
            before = fingerprint(cluster, witness)
            round.user.type(["recover", "--yes"])
            changed = before ^ fingerprint(cluster, witness)
            next(steps, None)
        expect(not changed, f"recover --yes has changed this: {sorted(changed)}")
        round.user.recover()
    return play


@contextlib.contextmanager
def changing(node, files, script):
    """The script runs in /etc/kubernetes.  Those files are put back at the end."""
    on(node, f"set -e; cd /etc/kubernetes; tar -cf /opt/before.tar {files}; {script}")
    try:
        yield
    finally:
        on(node, "tar -C /etc/kubernetes -xf /opt/before.tar --overwrite")


def restart_apiserver(round, node):
    on(node, "pkill -KILL -x kube-apiserver; systemctl restart kubelet")
    eventually(180, serves, round.cluster)


@meanwhile
def rotate_encryption_key(round, node):
    """The first node has learnt to read the new key."""
    config, new = (json.loads(encryption_config(name)) for name in ("chaos", "next"))
    config["resources"][0]["providers"].insert(1, new["resources"][0]["providers"][0])
    with changing(node, "pki/encryption.yaml", f"echo '{json.dumps(config)}' >{ENCRYPTION_FILE}"):
        restart_apiserver(round, node)
        yield


@meanwhile
def rotate_signing_key(_, node):
    """The first node has the new key of the ServiceAccounts, and nothing has restarted yet."""
    with changing(node, "pki/sa.*", """openssl genrsa -out pki/sa.key
            openssl pkey -in pki/sa.key -pubout >>pki/sa.pub"""):
        yield


@meanwhile
def rotate_ca(_, node):
    """The first node has the new CA's key, and a bundle of both certificates."""
    with changing(node, "pki/ca.*", """cd pki; old=$(cat ca.crt)
            openssl req -x509 -newkey rsa -noenc -subj /CN=kubernetes -days 3650 \\
                -keyout ca.key -out ca.crt
            echo "$old" >>ca.crt"""):
        yield


@meanwhile
def upgrade(round, node):
    """As kubeadm leaves it: one API server has the next version's tag, and the old manifest and a
    copy of the data lie in /etc/kubernetes/tmp.  e2e/upgrade.bats has a real upgrade."""
    file = "manifests/kube-apiserver.yaml"
    old = on(node, f"sed -n 's/.* image: //p' /etc/kubernetes/{file}").strip()
    name, minor, _ = old.rsplit(".", 2)
    new = f"{name}.{int(minor) + 1}.0"
    with changing(node, file, f"""ctr -n k8s.io images tag --force {old} {new}
            mkdir -p tmp/kubeadm-backup-{{etcd,manifests}}-1; cp {file} tmp/*-manifests-1
            cp -r /var/lib/etcd tmp/*-etcd-1; sed 's#{old}#{new}#' tmp/*-manifests-1/* >{file}"""):
        restart_apiserver(round, node)
        yield
    on(node, "rm -r /etc/kubernetes/tmp")
    restart_apiserver(round, node)


@meanwhile
def join(round, node):
    """kubeadm has announced a learner, and has not yet written its manifest."""
    cluster = round.cluster
    added = eventually(30, cluster.shell, "etcdctl_on", node, "member", "add", "new", "--learner",
                       f"--peer-urls=https://{min(cluster.workers.values())}:2380")
    try:
        yield
    finally:
        eventually(30, cluster.shell, "etcdctl_on", node, "member", "remove", added.split()[1])


@meanwhile
def park(round, node):
    name = round.random.choice(["kube-controller-manager", "kube-scheduler"])
    with changing(node, f"manifests/{name}.yaml", f"mv manifests/{name}.yaml /root/"):
        time.sleep(5)
        yield
    on(node, f"rm /root/{name}.yaml")


@meanwhile
def retire(round, node):
    """The `recover` that a person agrees to afterwards brings it back."""
    round.cluster.shell("reset_node", node)
    round.cluster.shell("delete", f"node/{node}")
    yield


def go_back_and_roll_back(round, _):
    """Only what was written between the two may be lost."""
    def succeed(*words):
        expect(round.user.type(list(words)).status == 0, f"{words[0]} has failed")

    def mark_is(value):
        expect(cluster.shell("configmap", "mark") == value, f"the mark is not {value}")

    cluster, writer, file = round.cluster, round.judge.writer, HOME / f"{time.time_ns()}.db"
    cluster.shell("put_configmap", "mark", "old")
    succeed("save", str(file))
    cluster.shell("put_configmap", "mark", "new")
    cluster.kubectl("-n", "shop", "set", "env", "deployment/web", f"ROUND={file.stem}")
    eventually(120, cluster.kubectl, "-n", "shop", "rollout", "status", "deployment/web")
    revision = round.judge.revision()
    succeed("restore", str(min(HOME.glob(f"{file.name}*"))), "--keep-running")
    mark_is("old")
    succeed("rollback", re.search(r"rollback (\d\S+\w)", round.user.history[-1].output)[1],
            "--keep-running")
    mark_is("new")
    round.may_be_lost = min((at for key, at in dict(writer.acknowledged).items()
                             if writer.revisions[key] > revision + 10**5),
                            default=time.time()), time.time()
