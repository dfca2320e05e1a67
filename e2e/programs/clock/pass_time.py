#!/usr/bin/env python3
"""Moves the clock of fast_clock.c, and writes to the etcd of servers/node as a cluster would.

pass_time.py set SECONDS      sets the clock to so long ago
pass_time.py STEPS SECONDS    each step takes so long, renews a Lease, and changes a ConfigMap.
                              Then `archive` looks once, unless $NO_ARCHIVE is set.

If $ALL_SEGMENTS names a directory, it gets a link to each segment that $STORE has had.
"""
import base64
import http.client
import json
import mmap
import os
import select
import ssl
import struct
import sys
import time

clock = os.environ["FAST_CLOCK"]
with open(clock + "/offset", "r+b") as file:
    offset = mmap.mmap(file.fileno(), 8)


def now():
    return time.time() + struct.unpack("q", offset)[0] / 1000


def set_clock(seconds):
    offset[:] = struct.pack("q", int((seconds - time.time()) * 1000))


def connect():
    pki = os.environ["NODE"] + "/pki"
    tls = ssl.create_default_context(cafile=pki + "/ca.crt")
    tls.load_cert_chain(pki + "/server.crt", pki + "/server.key")
    return http.client.HTTPSConnection("127.0.0.1", int(os.environ["ETCD_PORT"]), context=tls)


def call(etcd, path, **body):
    etcd.request("POST", "/v3/" + path, json.dumps(body).encode())
    return json.load(etcd.getresponse())


def put(version, kind, namespace, name, **fields):
    key = f"/registry/{kind.lower()}s/{namespace}/{name}"
    metadata = {"name": name, "namespace": namespace, "uid": name}
    value = json.dumps({"kind": kind, "apiVersion": version, "metadata": metadata, **fields},
                       separators=(",", ":"))
    return {"request_put": {"key": base64.b64encode(key.encode()).decode(),
                            "value": base64.b64encode(value.encode()).decode()}}


def link_segments():
    source, target = os.environ["STORE"] + "/log/", os.environ["ALL_SEGMENTS"] + "/"
    for name in os.listdir(source):
        if name.endswith(".log") and not os.path.exists(target + name):
            os.link(source + name, target + name)


def pass_time(steps, seconds):
    etcd, start = connect(), now()
    step, done = (os.open(f"{clock}/{name}", os.O_RDWR) for name in ("step", "done"))
    for i in range(1, steps + 1):
        set_clock(max(start + i * seconds, now()))
        renewed = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(now()))
        answer = call(etcd, "kv/txn", success=[
            put("coordination.k8s.io/v1", "Lease", "kube-system", "kube-scheduler",
                spec={"renewTime": renewed}),
            put("v1", "ConfigMap", "default", f"c{i % 500}", data={"k": os.urandom(1200).hex()})])
        if i % 500 == 0:
            call(etcd, "kv/compaction", revision=int(answer["header"]["revision"]) - 50)
        if not os.environ.get("NO_ARCHIVE"):
            os.write(step, b".")
            if not select.select([done], [], [], 120)[0]:
                sys.exit(f"archive has not looked after step {i}")
            os.read(done, 1)
        if os.environ.get("ALL_SEGMENTS") and (i * seconds % 300 < seconds or i == steps):
            link_segments()


if sys.argv[1] == "set":
    set_clock(time.time() - int(sys.argv[2]))
else:
    pass_time(int(sys.argv[1]), int(sys.argv[2]))
