"""Decides whether a round has ended well.  It asks the API, etcdctl and the nodes, and never the
program.  Each check raises Wrong."""
import re
import time
from pathlib import Path

from clients import WRITES, Watcher, Writer, versions
from cluster import HAS_INIT, SIZE, eventually, expect, on, run
from stage import CLIENTS, HOME, SHOP, VOLUME_DATA, on_each

PROBE = f"/apis/apps/v1/namespaces/{CLIENTS}/deployments/probe"
# The objects that must come through each round as the very same ones.
OBJECTS = [
    f"/api/v1/namespaces/{SHOP}",
    *(f"/api/v1/namespaces/{SHOP}/{name}" for name in [
        "secrets/db", "secrets/password", "secrets/sh.helm.release.v1.shop.v1",
        "configmaps/settings", "services/web", "persistentvolumeclaims/data-db-0"]),
    f"/apis/apps/v1/namespaces/{SHOP}/deployments/web",
    f"/apis/apps/v1/namespaces/{SHOP}/statefulsets/db",
    "/api/v1/persistentvolumes/chaos-data",
    f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{SHOP}-web",
]
SYSTEM_OBJECTS = [
    *(f"/api/v1/namespaces/kube-system/configmaps/{name}"
      for name in ["kubeadm-config", "kubelet-config", "kube-proxy", "coredns"]),
    "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy",
    "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kubeadm:cluster-admins",
]
# Fails if a certificate has expired or a file is missing, and prints what all nodes have in common.
FILES = f"""set -e; cd /etc/kubernetes/manifests
    ls etcd.yaml kube-{{apiserver,controller-manager,scheduler}}.yaml; cd ../pki
    for name in apiserver{{,-etcd-client,-kubelet-client}} front-proxy-client etcd/{{server,peer}}; do
        test -s $name.key; openssl x509 -in $name.crt -noout -checkend 86400
    done
    sha256sum {{,front-proxy-,etcd/}}ca.{{crt,key}} sa.{{key,pub}}"""


def serves(cluster):
    for node in (*cluster.nodes, None):
        cluster.api("GET", "/readyz", node=node)
        cluster.api("PATCH", "/api/v1/namespaces/default",
                    {"metadata": {"annotations": {"chaos": str(time.time())}}}, node)
    members = cluster.members(cluster.nodes[0])
    voters = sorted(member.get("name", "") for member in members if not member.get("isLearner"))
    expect(len(members) == SIZE and voters == sorted(cluster.nodes), f"the members are {members}")


def is_whole(cluster):
    """Whether other tests could use the cluster."""
    serves(cluster)
    for path in SYSTEM_OBJECTS:
        cluster.api("GET", path)
    expect(not cluster.shell("leftovers"), "a run is not finished")


def uptime():
    """The clock of the applications' ledgers."""
    return float(Path("/proc/uptime").read_text().split()[0])


def fingerprint(cluster, node):
    """What any repair would change: files, processes, and the members that this node knows."""
    script = """find /etc/kubernetes -type f | sort | xargs -r sha256sum; ls -A /var/lib/etcd
        pgrep -lx 'etcd|kube-apiserver|kubelet'; true"""
    return {f"{name}: {line}" for name in cluster.nodes for line in on(name, script).splitlines()} \
        | set(map(str, cluster.members(node)))


def words_were_true(said, damaged, has_sound_member, lost):
    """said: all that was printed in a round.  damaged: nodes.  lost: a number of writes."""
    before_repair = said.partition("Type ")[0]
    for node in damaged:
        expect(not re.search(rf"{node}: .*(no damage was found|is intact)", before_repair),
               f"the damaged data of {node} was called sound")
    expect(not (has_sound_member and "no member has intact data" in said),
           "a member had intact data, which was denied")
    if lost:
        warning = re.search(r"RISK .*(lost|point in time|not carried over)", said)
        expect(warning, f"{lost} writes are lost, and no RISK has said so")
        promise = re.search(r"(?i)(nothing|no data) is lost|none goes further",
                            said[:warning.start()])
        expect(not promise, f"{lost} writes are lost, in spite of a promise")


class Judge:
    def __init__(self, cluster, store, prefix, log):
        self.cluster, self.store, self.prefix, self.log = cluster, store, prefix, log
        self.writer = Writer(cluster)
        self.watchers = [Watcher(cluster, node) for node in cluster.nodes]
        eventually(120, self.volume_has_its_data)
        eventually(180, self.applications_work)
        self.files = on(cluster.first, FILES)
        self.objects = {path: self.content(path) for path in OBJECTS + SYSTEM_OBJECTS}
        expect(all(self.objects.values()), "an object of the set-up is missing")

    def end(self):
        for client in (self.writer, *self.watchers):
            client.ended.set()

    def content(self, path):
        item = self.cluster.find(path)
        if item:
            metadata = item.pop("metadata")
            item.pop("status", None)
            item.get("spec", {}).get("claimRef", {}).pop("resourceVersion", None)
            item.update({key: metadata.get(key) for key in ("uid", "labels", "deletionTimestamp")})
        return item

    def changed(self, paths=OBJECTS):
        return [path for path in paths if eventually(30, self.content, path) != self.objects[path]]

    def revision(self):
        return int(eventually(30, self.cluster.api, "GET", WRITES)["metadata"]["resourceVersion"])

    # --- what exit status 0 says

    def recover_was_true(self):
        """The seconds are for the load balancer, which checks its servers only now and then."""
        eventually(10, serves, self.cluster)
        eventually(10, self.members_agree)
        eventually(30, self.controllers_lead, time.strftime("%FT%T", time.gmtime()))
        for node, files in zip(self.cluster.nodes, on_each(self.cluster.nodes, lambda node: on(
                node, FILES))):
            expect(files == self.files, f"{node} has other keys than before")
        changed = self.changed(SYSTEM_OBJECTS)
        expect(not changed, f"recover has exited with status 0, but these are not back: {changed}")

    def controllers_lead(self, since):
        for name in ("kube-controller-manager", "kube-scheduler"):
            lease = self.cluster.api(
                "GET", f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{name}")
            expect(lease["spec"]["renewTime"] > since, f"no {name} leads")

    def objects_are_back(self):
        changed = self.changed(OBJECTS + SYSTEM_OBJECTS)
        expect(not changed, f"these are not as they were: {changed}")

    # --- the end of a round

    def writes_are_there(self, may_be_lost):
        """Returns how many writes were lost, all of them between these two Unix times."""
        acknowledged, lost = dict(self.writer.acknowledged), set()
        for node in self.cluster.nodes:
            items = eventually(30, self.cluster.api, "GET", WRITES, None, node)["items"]
            lost |= acknowledged.keys() - {key for item in items for key in item.get("data", {})}
        wrongly = sorted((acknowledged[key], key) for key in lost
                         if not may_be_lost[0] <= acknowledged[key] <= may_be_lost[1] and
                         not (may_be_lost[1] and key in self.writer.went_back))
        if wrongly:
            first, last = (time.strftime("%T", time.gmtime(wrongly[at][0])) for at in (0, -1))
            expect(False, f"{len(wrongly)} acknowledged writes are lost, from {first} to {last}")
        for key in lost:
            del self.writer.acknowledged[key]
        return len(lost)

    def no_revision_went_back(self, since):
        times = dict(self.writer.acknowledged)
        expect(max(times.values()) > since, "no write succeeds")
        back = [key for key in set(self.writer.went_back) if times.get(key, 0) > since]
        expect(not back, f"{len(back)} writes got a lower revision than an earlier one")

    def applications_are_unharmed(self, since):
        """since: an uptime()."""
        until = uptime()
        ledgers = "".join(on(node, "cat /var/ledger/log") for node in self.cluster.workers)
        run("e2e/applications/judge", since, until, *self.cluster.workers, input=ledgers)

    def applications_work(self):
        self.applications_are_unharmed(uptime() - 5)

    def watchers_agree(self):
        for watcher in self.watchers:
            listed = versions(self.cluster.api("GET", "/api/v1/configmaps")["items"])
            cache = watcher.cache
            wrong = [name for name in listed | cache if listed.get(name) != cache.get(name)]
            expect(not wrong, f"the watcher of {watcher.node} disagrees with the API: {wrong}")

    def members_agree(self):
        self.cluster.shell("members_agree")

    def secrets_are_encrypted(self):
        """A repair only adds keys, so the nodes' files may differ.  Each must read what all write."""
        probes = f"/api/v1/namespaces/{CLIENTS}/secrets"
        for node in self.cluster.nodes:
            self.cluster.api("POST", probes, {"metadata": {"generateName": "probe-"}}, node)
        for node in self.cluster.nodes:
            for secret in self.cluster.api("GET", probes, node=node)["items"]:
                self.cluster.api("GET", f"{probes}/{secret['metadata']['name']}", node=node)
            self.cluster.api("GET", f"/api/v1/namespaces/{SHOP}/secrets", node=node)
        self.cluster.api("DELETE", probes)
        stored = self.cluster.shell("etcdctl_on", self.cluster.first, "get",
                                    f"/registry/secrets/{SHOP}/db")
        expect("k8s:enc:aescbc:v1:" in stored, "the Secret is not encrypted")

    def volume_has_its_data(self):
        pod = self.cluster.api("GET", f"/api/v1/namespaces/{SHOP}/pods/db-0")
        claim = self.cluster.api("GET",
                                 f"/api/v1/namespaces/{SHOP}/persistentvolumeclaims/data-db-0")
        phases = pod["status"]["phase"], claim["status"]["phase"]
        expect(phases == ("Running", "Bound"), f"the StatefulSet's pod and its PVC are {phases}")
        seen = on(self.cluster.first, f"""for pid in $(pgrep -x pause); do
            grep -q {pod['metadata']['uid']} /proc/$pid/mountinfo && cat /proc/$pid/root/data/content
            done 2>/dev/null; true""")
        expect(seen.strip() == VOLUME_DATA, f"the StatefulSet's pod sees {seen!r} in its volume")

    def is_rolled_out(self, path):
        item = self.cluster.api("GET", path)
        counts = [item["status"].get(key)
                  for key in ("replicas", "updatedReplicas", "readyReplicas")]
        expect(item["status"].get("observedGeneration") == item["metadata"]["generation"] and
               counts == [1, 1, 1], f"{path} does not get its pod")

    def nodes_are_ready(self):
        ready = {node["metadata"]["name"]: any(
            condition["type"] == "Ready" and condition["status"] == "True"
            for condition in node["status"].get("conditions", []))
            for node in self.cluster.api("GET", "/api/v1/nodes")["items"]}
        expect(ready == dict.fromkeys([*self.cluster.nodes, *self.cluster.workers], True),
               f"the Nodes are ready: {ready}")

    def nothing_is_left(self):
        left = self.cluster.shell("leftovers").split() + list((HOME / "tmp").iterdir())
        for node in self.cluster.nodes:
            left += on(node, "pgrep -l '^drill-'; true").splitlines()
        expect(not left, f"left behind: {left}")

    def segments(self):
        return self.store.names(f"{self.prefix}/log/") if HAS_INIT else set()

    def archive_goes_on(self, before):
        expect(not HAS_INIT or self.segments() - before, "the WAL is not archived any more")

    def all_is_well(self, may_be_lost):
        """may_be_lost: the first and the last Unix time of writes that may be lost, if all data
        was.  So may those that an empty cluster has taken since.  Returns how many are."""
        segments = self.segments()
        eventually(30, self.cluster.api, "PATCH", PROBE, {"spec": {"template": {"metadata": {
            "annotations": {"at": str(time.time())}}}}})
        lost = self.writes_are_there(may_be_lost)
        self.objects_are_back()
        self.nothing_is_left()
        for seconds, check, *arguments in [
                (10, self.secrets_are_encrypted),
                (10, self.members_agree),
                (180, self.applications_work),
                (120, self.nodes_are_ready),
                (120, self.volume_has_its_data),
                (120, self.is_rolled_out, PROBE),
                (120, self.is_rolled_out, f"/apis/apps/v1/namespaces/{SHOP}/deployments/web"),
                (120, self.archive_goes_on, segments)]:
            eventually(seconds, check, *arguments)
            self.log(f"ok: {check.__name__}")
        with self.writer.pause:
            eventually(30, self.watchers_agree)
        self.objects_are_back()  # now that the controllers have seen them
        return lost + self.writes_are_there(may_be_lost)
