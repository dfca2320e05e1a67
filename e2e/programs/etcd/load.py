#!/usr/bin/python3
"""Writes to the etcd of servers/node, through its HTTP gateway.

load.py random SEED COUNT   requests of every kind, of which many change nothing
load.py updates MB BYTES    ConfigMaps of that size, and a Lease, written as Kubernetes does
load.py renew OFFSET        renews a Lease, by a clock that is off by so many seconds
load.py changes REVISION    prints etcd's own record of what changed after that revision
"""
import base64
import http.client
import json
import os
import random
import ssl
import sys
import time

pki = os.environ["NODE"] + "/pki"
tls = ssl.create_default_context(cafile=pki + "/ca.crt")
tls.load_cert_chain(pki + "/server.crt", pki + "/server.key")
link = http.client.HTTPSConnection("127.0.0.1", int(os.environ["ETCD_PORT"]), context=tls)


def send(path, **body):
    link.request("POST", "/v3/" + path, json.dumps(body, default=lambda b: base64.b64encode(b).decode()))
    return link.getresponse()


def call(path, **body):
    return json.load(send(path, **body))


def some_keys():
    key = bytes([random.choice(b"abcdefghijkl")])
    return {"key": key, "range_end": random.choice([b""] * 8 + [bytes([key[0] + 3]), b"\0"])}


def some_put():
    return {"key": some_keys()["key"], "value": random.choice([b"x", b"y"]), "lease": random.choice([0, 0, 1, 2, 3, 4])}


def some_partial_put():
    return {"key": some_keys()["key"], **random.choice([{"ignore_value": True}, {"value": b"x", "ignore_lease": True}])}


def some_compare(revision):
    recent = revision - random.randint(0, 12)
    target, other = random.choice([
        ("VERSION", {"version": random.randint(0, 3)}), ("CREATE", {"create_revision": recent}),
        ("MOD", {"mod_revision": recent}), ("LEASE", {"lease": random.randint(0, 4)}), ("VALUE", {"value": b"x"})])
    results = ["EQUAL", "NOT_EQUAL"] + ([] if target == "VALUE" else ["GREATER", "LESS"])
    return {**some_keys(), "target": target, "result": random.choice(results), **other}


def some_txn(revision, depth):
    def branch():
        kinds = [lambda: {"request_put": some_put()}] * 3 + [
            lambda: {"request_delete_range": some_keys()}, lambda: {"request_range": some_keys()}]
        kinds += [lambda: {"request_txn": some_txn(revision, depth + 1)}] * (depth < 2)
        return [random.choice(kinds)() for _ in range(random.randint(0, 2))]
    compare = [some_compare(revision) for _ in range(random.randint(0, 2))]
    return {"compare": compare, "success": branch(), "failure": branch()}


def send_random(seed, count):
    random.seed(seed)
    revision, alarm = 1, {"memberID": 7, "alarm": "NOSPACE"}
    for i in range(count):
        if i % 200 in (100, 125):
            call("maintenance/alarm", action="ACTIVATE" if i % 200 == 100 else "DEACTIVATE", **alarm)
        path, body = random.choices([
            ("kv/put", some_put()), ("kv/txn", some_txn(revision, 0)), ("kv/deleterange", some_keys()),
            ("lease/grant", {"ID": random.randint(1, 4), "TTL": 3600}),
            ("lease/revoke", {"ID": random.randint(1, 4)}), ("kv/put", some_partial_put())], [6, 10, 1, 2, 1, 2])[0]
        revision = int(call(path, **body).get("header", {}).get("revision", revision))


def field(number, data):
    return bytes([number << 3 | 2, len(data)]) + data


def lease(offset=0):
    seconds = int(time.time()) + offset
    varint = bytes(seconds >> 7 * i & 127 | 128 * (i < 4) for i in range(5))
    return b"k8s\0" + field(2, field(2, field(4, b"\x08" + varint)))


def send_updates(megabytes, size):
    revisions = {}
    for i in range(megabytes * 1000000 // size):
        key, value = b"/registry/configmaps/ns%d/c%d" % (i % 50, i % 2000), os.urandom(size)
        if i % 100 == 0:
            key, value = b"/registry/leases/kube-system/kube-scheduler", lease()
        compare = {"key": key, "target": "MOD", "mod_revision": revisions.get(key, 0)}
        answer = call("kv/txn", compare=[compare], success=[{"request_put": {"key": key, "value": value}}])
        revisions[key] = answer["header"]["revision"]


def renew(offset):
    call("kv/put", key=b"/registry/leases/kube-system/kube-scheduler", value=lease(offset))


def print_changes(after):
    newest = int(call("kv/range", key=b"a")["header"]["revision"])
    watch = send("watch", create_request={"key": b"\0", "range_end": b"\0", "start_revision": after + 1})
    while after < newest:
        for event in json.loads(watch.readline())["result"].get("events", []):
            kv = event["kv"]
            after = int(kv["mod_revision"])
            verb = "deleted" if event.get("type") == "DELETE" else "created" if kv["version"] == "1" else "changed"
            print(after, verb, base64.b64decode(kv["key"]).decode())


COMMANDS = {"random": send_random, "updates": send_updates, "renew": renew, "changes": print_changes}
COMMANDS[sys.argv[1]](*map(int, sys.argv[2:]))
