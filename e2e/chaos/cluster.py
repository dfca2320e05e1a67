"""The cluster of kind/up and an S3 server, both reached without the program."""
import base64
import dataclasses
import http.client
import json
import os
import re
import shlex
import signal
import ssl
import subprocess
import time
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kubectl-etcd-backup"
# What a set-up that is kept needs next time.
STATE = CACHE / f"chaos-{os.environ.get('KIND_CLUSTER', 'ha')}"
SIZE = int(os.environ.get("CONTROL_PLANES", 3))
HAS_INIT = SIZE > 1  # A single control plane has no store, no profile and no backup.
DATA_MIB = int(os.environ.get("DATA_MIB", 0))
os.environ.setdefault("CEPH_GB", str(3 + DATA_MIB // 80))  # A restore adds two snapshots.
NETWORK_ERRORS = (OSError, http.client.HTTPException)


class Wrong(Exception):
    """Something is not as it must be."""


def expect(condition, message):
    if not condition:
        raise Wrong(message)


def eventually(seconds, check, *arguments):
    """Calls it until it raises no Wrong, and returns its result.  The last Wrong is passed on."""
    end = time.monotonic() + seconds
    while True:
        try:
            return check(*arguments)
        except Wrong:
            if time.monotonic() > end:
                raise
            time.sleep(1)


def run(*command, timeout=120, **options):
    """Returns its output, or raises Wrong."""
    command = [str(word) for word in command]
    if "input" not in options:
        options.setdefault("stdin", subprocess.DEVNULL)
    try:
        done = subprocess.run(command, cwd=ROOT, text=True, capture_output=True, timeout=timeout,
                              errors="replace", **options)
    except subprocess.TimeoutExpired:
        raise Wrong(f"{shlex.join(command)} has not ended") from None
    expect(not done.returncode, f"{shlex.join(command)}: {(done.stdout + done.stderr)[-600:]}")
    return done.stdout


def on(node, script, **options):
    return run("docker", "exec", "-i", node, "bash", "-c", script, **options)


@dataclasses.dataclass
class Cause:
    """A fault that the program may leave to the user, who removes it once it has been named."""
    node: str
    words: str  # A regular expression for what names it.
    remove: str  # A script for the node.
    is_there: str = "true"  # Another, which fails if the program has removed it.
    is_bearable: bool = False  # The cluster may work in spite of it.


class Cluster:
    def __init__(self):
        for line in run("env", f"WORKERS={min(SIZE, 2)}", "kind/up", timeout=None).splitlines():
            name, value = shlex.split(line)[1].split("=", 1)
            if name != "ETCD_VERSION":  # the next kind/up would take that as an order
                os.environ[name] = value
        self.name = os.environ["CLUSTER"]
        self.addresses = dict(pair.split("=") for pair in os.environ["NODES"].split(","))
        self.nodes = list(self.addresses)  # the control planes of now; a spare may be among them
        self.first, self.spare = self.nodes[0], f"{self.name}-spare"
        self.balancer = f"{self.name}-external-load-balancer"
        self.workers = dict(pair.split("=") for pair in os.environ["WORKER_NODES"].split(","))
        self.off, self.gone, self.causes = set(), set(), []
        self.moved = {}  # node: the address that it had
        config = json.loads(self.kubectl("config", "view", "--raw", "--minify", "-o", "json"))
        server, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        self.endpoint = server["server"].removeprefix("https://")
        self.tls = ssl.create_default_context(
            cadata=base64.b64decode(server["certificate-authority-data"]).decode())
        with os.fdopen(os.memfd_create("key"), "wb") as file:
            file.write(base64.b64decode(user["client-certificate-data"]))
            file.write(base64.b64decode(user["client-key-data"]))
            file.flush()
            self.tls.load_cert_chain(f"/proc/self/fd/{file.fileno()}")

    def kubectl(self, *arguments, **options):
        return run(os.environ["KUBECTL"], "--request-timeout=20s", *arguments, **options)

    def nodes_flag(self):
        return ",".join(f"{node}={self.addresses[node]}" for node in self.nodes)

    def shell(self, *command, **options):
        """Calls a function of e2e/lib."""
        script = """for name in base kind failures on-node applications disks power; do
            . "e2e/lib/$name.bash"; done; "$@" """
        return run("bash", "-c", script, "bash", *command, **options, env=dict(
            os.environ, NODES=self.nodes_flag(), FIRST_NODE=self.first, WORK=STATE, CACHE=CACHE))

    def members(self, node):
        return json.loads(self.shell("etcdctl_on", node, "member", "list", "-w", "json"))["members"]

    def connect(self, node, timeout):
        """To that node's API server, or through the load balancer if node is None."""
        host = f"{self.addresses[node]}:6443" if node else self.endpoint
        return http.client.HTTPSConnection(host, timeout=timeout, context=self.tls)

    def request(self, method, path, body=None, node=None, timeout=5):
        """Returns the status and the answer as text.  Without an answer, the status is 0."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        connection = self.connect(node, timeout)
        try:
            connection.request(method, path, body and json.dumps(body),
                               {"Content-Type": f"application/{kind}"})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except NETWORK_ERRORS as error:
            return 0, str(error)
        finally:
            connection.close()

    def api(self, method, path, body=None, node=None):
        status, text = self.request(method, path, body, node)
        failed = re.findall(r"^\[-\].*", text, re.M)  # /readyz names all its checks
        expect(200 <= status < 300,
               f"{method} {path} at {node or 'the endpoint'}: {status} {failed or text[:300]}")
        return json.loads(text) if text.startswith("{") else text

    def find(self, path):
        """Returns the object, or None if the API says that there is none."""
        status, text = self.request("GET", path)
        expect(status in (200, 404), f"GET {path}: {status} {text[:300]}")
        return json.loads(text) if status == 200 else None

    # --- machines

    def switch_off(self, machine):
        self.off.add(machine)
        if machine == self.balancer:
            run("docker", "pause", machine)
        else:
            self.shell("switch_off", machine)

    def switch_on(self, machine):
        if machine == self.balancer:
            run("docker", "unpause", machine)
        else:
            self.shell("switch_on", machine)
        self.off.remove(machine)

    def remove(self, cause):
        self.causes.remove(cause)
        on(cause.node, f"if {cause.is_there}; then {cause.remove}; fi")

    def move(self, node, address):
        """The machine gets another address, and the user knows its host key there."""
        self.shell("change_address", node, address)
        if not self.moved.pop(node, None):
            self.moved[node] = self.addresses[node]
        self.addresses[node] = address
        self.learn_host_key(node)

    def learn_host_key(self, node):
        keys = on(node, "cat /etc/ssh/ssh_host_*_key.pub").splitlines()
        (STATE / "known_hosts").write_text(Path(os.environ["KNOWN_HOSTS"]).read_text() + "".join(
            f"{self.addresses[node]},{node} {key}\n" for key in keys))

    def wipe(self, node):
        """As if it was installed again.  Its name, address, host key, images and volume stay."""
        on(node, """systemctl stop kubelet
            for id in $(ctr -n k8s.io tasks ls -q); do ctr -n k8s.io tasks rm -f $id & done; wait
            ctr -n k8s.io containers ls -q | xargs -r ctr -n k8s.io containers rm
            grep -o ' /var/lib/kubelet/[^ ]*' /proc/mounts | sort -r | xargs -r umount
            rm -rf /etc/kubernetes /var/lib/{etcd,kubelet,cni} /var/log/{pods,containers}/*
            systemctl restart containerd""")

    def lose(self, node):
        """The machine does not answer any more, and all that it had is lost."""
        self.gone.add(node)
        self.nodes.remove(node)
        if node == self.spare:
            run("docker", "rm", "-fv", node)
        else:
            on(node, "iptables -I INPUT ! -i lo -j DROP")
            self.wipe(node)

    def provide(self, node):
        """A blank machine of that name answers: the spare, or one in the place of a lost one."""
        if node == self.spare:
            self.start_spare()
        else:
            on(node, "iptables -D INPUT ! -i lo -j DROP")
        self.gone.discard(node)
        self.nodes.append(node)

    def start_spare(self):
        """With the settings of kind/blank, but in the cluster's network."""
        first = json.loads(run("docker", "inspect", self.first))[0]
        network = next(iter(first["NetworkSettings"]["Networks"]))
        run("docker", "run", "-d", "--name", self.spare, "--hostname", self.spare, "--network",
            network, "--privileged", "--tty", "--cgroupns=private", "--security-opt",
            "seccomp=unconfined", "--security-opt", "apparmor=unconfined", "--tmpfs", "/tmp",
            "--tmpfs", "/run", "--volume", "/var", "--volume", "/lib/modules:/lib/modules:ro",
            first["Config"]["Image"])
        eventually(60, on, self.spare, "systemctl is-active ssh && ctr version")
        self.addresses[self.spare] = on(self.spare, "hostname -I").split()[0]
        self.learn_host_key(self.spare)


class Store:
    """Ceph's S3 server.  Anybody may list its bucket, so that looking at it needs no signature."""

    def __init__(self):
        self.directory = STATE / "s3"
        self.is_away = False

    @property
    def endpoint(self):
        return (self.directory / "endpoint").read_text() if HAS_INIT else ""

    def names(self, prefix):
        names, more = [""], True
        while more:
            try:
                url = f"{self.endpoint}/backups?prefix={prefix}&marker={names[-1]}"
                opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                with opener.open(url, timeout=5) as answer:
                    text = answer.read().decode()
            except NETWORK_ERRORS as error:
                raise Wrong(f"the store cannot be listed: {error}") from None
            names += re.findall("<Key>(.*?)</Key>", text)
            more = "<IsTruncated>true" in text
        return set(names[1:])

    def start(self, node):
        """Unless it runs.  Returns whether it is new."""
        try:
            self.names("none")
            return False
        except Wrong:
            self.stop()
        gateway = run("docker", "inspect", "-f",
                      "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}", node).strip()
        endpoint = run("e2e/servers/ceph", self.directory, timeout=None,
                       env=dict(os.environ, CEPH_GB=str(2 + DATA_MIB // 100),
                                CEPH_ADDRESS=gateway)).split()[-1]
        run("curl", "-fsS", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user",
            "AKTEST:SKTEST", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
            "-H", "x-amz-acl: public-read", "-X", "PUT", f"{endpoint}/backups")
        (self.directory / "endpoint").write_text(endpoint)
        return True

    def stop(self):
        if self.directory.exists():
            run("e2e/servers/ceph", "down", self.directory)
            run("rm", "-rf", self.directory)

    def go_away(self):
        self.is_away = True
        os.kill(int((self.directory / "run/client.rgw.pid").read_text()), signal.SIGKILL)

    def come_back(self):
        run("radosgw", "-n", "client.rgw", "-c", self.directory / "ceph.conf")
        eventually(60, self.names, "none")
        self.is_away = False
