"""Makes the cluster of kind/up the one that the rounds need, and undoes that.

Each part first looks whether it is there, so a set-up that was kept costs seconds.
"""
import base64
import concurrent.futures
import contextlib
import functools
import hashlib
import json
import os
import shutil
import time
from pathlib import Path

from cluster import DATA_MIB, HAS_INIT, ROOT, STATE, Wrong, eventually, expect, on, run

PLUGIN = os.path.abspath(os.environ["PLUGIN"])
PLAIN_PLUGIN = os.path.abspath(os.environ.get("PLAIN_PLUGIN", PLUGIN))
HOME = STATE / "home"  # the user's: profile, key, kit and journals
SHOP, CLIENTS = "chaos-shop", "chaos-clients"
VOLUME_DATA = "what the database has written"
ENCRYPTION_FILE = "/etc/kubernetes/pki/encryption.yaml"
# The quota is small, so that a round can really fill etcd.
FLAGS = {"kube-apiserver": f"--encryption-provider-config={ENCRYPTION_FILE}",
         "etcd": f"--quota-backend-bytes={(32 + 2 * DATA_MIB) << 20}"}


def encryption_config(key):
    secret = base64.b64encode(hashlib.sha256(key.encode()).digest()).decode()
    providers = [{"aescbc": {"keys": [{"name": key, "secret": secret}]}}, {"identity": {}}]
    return json.dumps({"apiVersion": "apiserver.config.k8s.io/v1",
                       "kind": "EncryptionConfiguration",
                       "resources": [{"resources": ["secrets"], "providers": providers}]})


def on_each(nodes, function):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(function, nodes))


@functools.cache
def helm_program():
    version = "4.2.0" if shutil.which("micromamba") else "4.3.2"  # as undelete-helm.bats
    return run("kind/program", "helm", version, timeout=None).strip() + "/helm"


def helm(*arguments):
    return run(helm_program(), "-n", SHOP, *arguments, env=dict(os.environ, HOME=str(HOME)))


@functools.cache
def image():
    """Returns the name and the file of the program's image, which it makes if need be."""
    tag = hashlib.sha256(Path(PLAIN_PLUGIN).read_bytes()).hexdigest()[:12]
    name, file = f"localhost/etcd-backup:chaos-{tag}", STATE / f"image-{tag}.tar"
    if not file.exists():
        for old in STATE.glob("image-*.tar"):
            old.unlink()
        run("krew/image", file, name, f"amd64={PLAIN_PLUGIN}")
    return name, file


def load_image(node):
    name, file = image()
    with file.open() as content:
        on(node, f"ctr -n k8s.io images ls -q | grep -x {name} || ctr -n k8s.io images import -",
           stdin=content)


def set_flags(cluster, wanted):
    """Adds FLAGS to all manifests or removes them, and waits until the processes run that way."""
    def edit(node):
        # Left to itself, an API server takes half a minute to end, and kubelet waits for it.
        script = "cd /etc/kubernetes; before=$(cat manifests/*); old=$(pgrep -x kube-apiserver)\n"
        for program, flag in FLAGS.items():
            change = f"-e '/^    - {program}$/a\\    - {flag}'" if wanted else ""
            script += f"""grep -qF -e '{flag}' manifests/{program}.yaml; [ $? = {int(not wanted)} ] || {{
                sed -e '/{flag.split('=')[0]}=/d' {change} manifests/{program}.yaml >edited
                chmod 600 edited; mv edited manifests/{program}.yaml; }}\n"""
        on(node, script + '[ "$before" = "$(cat manifests/*)" ] || kill -KILL $old || true')

    def check(node):
        for program, flag in FLAGS.items():
            running = on(node, f"ps -ww -o args= -C {program}")
            expect(running.startswith(program) and (flag in running) == wanted,
                   f"{program} on {node} does not run with its new manifest")

    on_each(cluster.nodes, edit)
    for node in cluster.nodes:
        eventually(180, check, node)
        eventually(180, cluster.api, "GET", "/readyz", None, node)
    eventually(60, lambda: [cluster.api("GET", "/readyz") for _ in cluster.nodes])


def shrink_etcd(cluster):
    """Earlier tests may have left a database that is larger than the new quota."""
    revision = min(map(int, cluster.shell("revisions").split()))
    with contextlib.suppress(Wrong):  # it may be compacted already
        cluster.shell("etcdctl_on", cluster.first, "compact", "--physical", revision)
    on_each(cluster.nodes, lambda node: cluster.shell("etcdctl_on", node, "defrag",
                                                      "--command-timeout=60s"))


def apply_workload(cluster):
    on(cluster.first, f"mkdir -p /var/chaos-volume; echo {VOLUME_DATA} >/var/chaos-volume/content")
    text = (ROOT / "e2e/chaos/workload.yaml").read_text()
    text = text.replace("@node@", cluster.first).replace("@image@", os.environ["PAUSE_IMAGE"])
    eventually(60, lambda: cluster.kubectl("apply", "--server-side", "-f", "-", input=text))
    if not eventually(30, cluster.find, f"/api/v1/namespaces/{SHOP}/services/web"):
        helm("install", "shop", "e2e/data/chart", "--set",
             f"image={os.environ['PAUSE_IMAGE']},greeting=hello")


def apply_applications(cluster):
    """Clients on the control planes would fail with their machines, whatever the program does."""
    if not eventually(30, cluster.find, "/apis/apps/v1/namespaces/shop/statefulsets/db"):
        cluster.shell("load_shop_image")
    text = (ROOT / "e2e/applications/shop.yaml").read_text()
    cluster.shell("put", text.replace("[{operator: Exists}]", "[]")
                  .replace("0 0 1 1 *", '"* * * * *"'))


def add_data(cluster):
    size = int(on(cluster.first, "du -m /var/lib/etcd/member/snap/db").split()[0])
    if size < 0.9 * DATA_MIB:
        cluster.shell("fill", DATA_MIB * 100 // 117, timeout=None)


def set_up(cluster, store, user, log):
    """Returns the prefix of the backups in the store's bucket."""
    is_kept = not (HAS_INIT and store.start(cluster.first)) and (HOME / "prefix").exists() and \
        eventually(30, cluster.find, f"/api/v1/namespaces/{CLIENTS}")
    if not is_kept:
        shutil.rmtree(HOME, ignore_errors=True)
        (HOME / "tmp").mkdir(parents=True)
        (HOME / "prefix").write_text(f"since-{int(time.time())}")
    prefix = (HOME / "prefix").read_text()
    shutil.copy(os.environ["KNOWN_HOSTS"], STATE / "known_hosts")
    log("encrypting Secrets, and lowering etcd's quota")
    on_each(cluster.nodes, lambda node: on(node, f"umask 077; cat >{ENCRYPTION_FILE}",
                                           input=encryption_config("chaos")))
    if not is_kept:
        shrink_etcd(cluster)
    set_flags(cluster, True)
    log("installing the workload")
    apply_workload(cluster)
    apply_applications(cluster)
    add_data(cluster)
    if HAS_INIT:
        name = image()[0]
        on_each(cluster.nodes, load_image)
        done = user.type(["init", f"s3://backups/{prefix}", "--image", name, "--skip", "drill"])
        expect(done.status == 0, "init has failed")
    return prefix


def tear_down(cluster):
    """Needs a cluster that works."""
    namespaces = [SHOP, CLIENTS, "etcd-backup"]
    eventually(60, cluster.kubectl, "delete", "--ignore-not-found", "--wait=false", "pv/chaos-data",
               f"clusterrole/{SHOP}-web", *(f"namespace/{name}" for name in namespaces))
    cluster.request("PATCH", "/api/v1/namespaces/default",
                    {"metadata": {"annotations": {"chaos": None}}})
    cluster.shell("applications_down", timeout=None)
    cluster.shell("etcdctl_on", cluster.first, "del", "--prefix", "/bench/")
    shrink_etcd(cluster)
    for name in namespaces:
        eventually(120, lambda: expect(not cluster.find(f"/api/v1/namespaces/{name}"),
                                       f"the namespace {name} does not go"))
    # No Secret may stay encrypted.  Those of others, such as bootstrap tokens, are made again.
    secrets = [(f"/api/v1/namespaces/{secret['metadata']['namespace']}/secrets", secret)
               for secret in cluster.api("GET", "/api/v1/secrets")["items"]]
    for path, secret in secrets:
        cluster.api("DELETE", f"{path}/{secret['metadata']['name']}")
    set_flags(cluster, False)
    eventually(30, cluster.shell, "etcdctl_on", cluster.first, "alarm", "disarm")
    for path, secret in secrets:
        del secret["metadata"]["resourceVersion"]
        eventually(30, cluster.api, "POST", path, secret)
    on_each(cluster.nodes, lambda node: on(node, f"""rm -rf {ENCRYPTION_FILE} /var/chaos-volume \\
        /etc/kubernetes/etcd-backup /var/lib/etcd/.{{before,stray}}-*"""))
    shutil.rmtree(HOME, ignore_errors=True)
