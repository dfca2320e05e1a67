"""Real etcd members, each on a node of its own: a loopback address, an sshd, and a private /etc."""
import base64
import http.client
import json
import os
import shutil
import subprocess
import time
from pathlib import Path

ETCD = Path(os.environ["ETCD"])  # the directory of etcd and etcdutl
SSH_PORT, CLIENT_PORT, PEER_PORT = 23322, 23379, 23380
PATIENCE = 120  # seconds; the machine may be very busy


class Unavailable(Exception):
    """etcd did not answer, so the request may or may not take effect."""


def wait_until(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"gave up waiting until {what}")
        time.sleep(0.05)


def address(number):
    """A loopback address that no other process of this test uses."""
    return f"127.{1 + os.getpid() // 256 % 250}.{os.getpid() % 256}.{number}"


def encode(data):
    return base64.b64encode(data).decode()


class Node:
    def __init__(self, cluster, number):
        self.cluster, self.name, self.host = cluster, f"cp-{number}", address(number)
        self.directory = cluster.directory / self.name
        self.data = self.directory / "data"
        self.database = self.data / "member/snap/db"
        self.wal = self.data / "member/wal/0000000000000000-0000000000000000.wal"
        self.url = f"http://{self.host}:{CLIENT_PORT}"
        self.peer_url = f"http://{self.host}:{PEER_PORT}"
        self.etcd = self.connection = None
        for name in ("bin", "etc/kubernetes/manifests", "etc-work"):
            (self.directory / name).mkdir(parents=True)

    def identity(self):
        """The flags that etcd and etcdutl share."""
        peers = ",".join(f"{node.name}={node.peer_url}" for node in self.cluster.nodes)
        return [f"--name={self.name}", f"--initial-cluster={peers}",
                f"--initial-advertise-peer-urls={self.peer_url}"]

    def flags(self):
        return self.identity() + [
            f"--data-dir={self.data}", f"--listen-peer-urls={self.peer_url}",
            f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}",
            "--unsafe-no-fsync=true", "--log-level=error", "--backend-batch-interval=20ms",
            f"--election-timeout={500 if len(self.cluster.nodes) == 1 else 1500}"]

    def write_manifest(self):
        container = {"name": "etcd", "command": ["etcd", *self.flags()],
                     "image": f"registry.example/etcd:{ETCD.name.removeprefix('etcd-')}-0",
                     "volumeMounts": [{"name": "all", "mountPath": str(self.directory)}]}
        pod = {"apiVersion": "v1", "kind": "Pod",
               "metadata": {"name": "etcd", "namespace": "kube-system"},
               "spec": {"hostNetwork": True, "containers": [container],
                        "volumes": [{"name": "all", "hostPath": {"path": str(self.directory)}}]}}
        (self.directory / "etc/kubernetes/manifests/etcd.yaml").write_text(json.dumps(pod))

    def set_clock(self, offset):
        """Makes the node's `date` wrong by so many seconds."""
        date = self.directory / "bin/date"
        date.write_text(f'#!/bin/sh\nexec /bin/date -d "{offset} seconds" "$@"\n')
        date.chmod(0o755)

    def start_sshd(self):
        key = self.cluster.key
        (self.directory / "sshd_config").write_text("\n".join([
            f"ListenAddress {self.host}:{SSH_PORT}", f"HostKey {key}",
            f"AuthorizedKeysFile {key}.pub", "Subsystem sftp internal-sftp", "StrictModes no",
            "PermitRootLogin prohibit-password", "PidFile none", "UsePAM no", "MaxStartups 100",
            f"SetEnv PATH={self.directory}/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME={self.directory}",
            ""]))
        with open(self.cluster.known_hosts, "a") as file:
            file.write(f"[{self.host}]:{SSH_PORT} {key.with_suffix('.pub').read_text()}")
        script = ('mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$0/etc-work"'
                  ' none /etc && exec /usr/sbin/sshd -D -e -f "$0/sshd_config"')
        log = self.directory / "sshd.log"
        self.cluster.spawn(["unshare", "-m", "sh", "-c", script, self.directory], log)
        wait_until("sshd listens", lambda: "Server listening" in log.read_text())

    def start(self):
        self.etcd = self.cluster.spawn([ETCD / "etcd", *self.flags()], self.directory / "etcd.log")

    def kill(self):
        if self.etcd:
            self.etcd.kill()
            self.etcd.wait()
        self.etcd = self.connection = None

    def call(self, method, **request):
        """One request to etcd's JSON gateway."""
        try:
            self.connection = self.connection or http.client.HTTPConnection(
                self.host, CLIENT_PORT, timeout=60)
            self.connection.request("POST", f"/v3/{method}", json.dumps(request))
            answer = json.load(self.connection.getresponse())
        except (OSError, ValueError, http.client.HTTPException) as error:
            self.connection = None
            raise Unavailable(error) from error
        if answer.get("code") in (2, 4, 14):  # gRPC's Unknown, DeadlineExceeded and Unavailable
            raise Unavailable(answer)
        return answer

    def serves(self):
        """A linearizable read succeeds, so the member has applied all that was acknowledged."""
        try:
            return "header" in self.call("kv/range", key=encode(b"none"))
        except Unavailable:
            return False


class Cluster:
    def __init__(self, directory, size):
        self.directory, self.processes = directory, []
        self.key, self.known_hosts = directory / "key", directory / "known_hosts"
        self.nodes = [Node(self, number) for number in range(1, size + 1)]

    def set_up(self):
        os.makedirs("/run/sshd", exist_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True)
        for node in self.nodes:
            node.write_manifest()
            node.start_sshd()
        self.start()

    def tear_down(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def spawn(self, command, log, environment=None):
        with open(log, "ab") as output:
            self.processes.append(subprocess.Popen(
                [str(word) for word in command], env=environment, stdin=subprocess.DEVNULL,
                stdout=output, stderr=output))
        return self.processes[-1]

    def running(self):
        return [node for node in self.nodes if node.etcd]

    def start(self):
        """Starts the members that are down, and waits until all have caught up."""
        for node in self.nodes:
            if not node.etcd:
                node.start()
        for node in self.nodes:
            wait_until(f"{node.name} serves", node.serves)

    def kill(self, commits=True):
        """Kills all members when they have caught up.  commits: and have written their databases."""
        for node in self.running():
            wait_until(f"{node.name} serves", node.serves)
            if commits:
                node.call("maintenance/hash")
        for node in self.nodes:
            node.kill()

    def call(self, method, **request):
        """Repeats a request until a member answers it."""
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                return self.running()[0].call(method, **request)
            except Unavailable:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.1)

    def swap_data(self, source, run):
        """As the program's restore and rollback do, puts source(node) in the place of each
        member's data, and keeps that data under the name of the run."""
        self.kill()
        for node in self.nodes:
            (node.data / f".before-{run}").mkdir()
            (node.data / "member").rename(node.data / f".before-{run}/member")
            (source(node) / "member").rename(node.data / "member")
            source(node).rmdir()
        self.start()

    def restore(self, snapshot, bump, run):
        for node in self.nodes:
            subprocess.run([ETCD / "etcdutl", "snapshot", "restore", snapshot, *node.identity(),
                            f"--data-dir={node.directory}/restored", f"--bump-revision={bump}",
                            "--mark-compacted", f"--initial-cluster-token={run}"],
                           check=True, capture_output=True)
        self.swap_data(lambda node: node.directory / "restored", run)

    def roll_back(self, restore_run, run):
        self.swap_data(lambda node: node.data / f".before-{restore_run}", run)

    def lose_data(self, nodes):
        for node in nodes:
            shutil.rmtree(node.data)
