#!/usr/bin/env python3
"""load.py SEED COUNT PORT...: makes COUNT random writes to an etcd, through any member that answers.

It begins and ends with a put, and each lease that can expire has a key of its own.  So the state
after it is told by its revision alone.
"""
import base64
import http.client
import json
import random
import sys
import time

seed, count, *ports = map(int, sys.argv[1:])
dice = random.Random(seed)
port_dice = random.Random(seed)  # apart, or a repeated request would change those that follow


def text(word):
    return base64.b64encode(word.encode()).decode()


def call(path, **request):
    """Repeats it until etcd has made or refused it.  It may so be made twice."""
    end = time.monotonic() + 120
    while time.monotonic() < end:
        try:
            link = http.client.HTTPConnection("127.0.0.1", port_dice.choice(ports), timeout=10)
            link.request("POST", "/v3/" + path, json.dumps(request))
            answer = link.getresponse()
            if answer.status < 500:
                return json.load(answer)
        except (OSError, http.client.HTTPException, ValueError):
            pass
        time.sleep(0.05)
    sys.exit(f"no member answers {path}")


def put(name):
    return {"key": text(name), "value": text("v" * dice.randrange(2000))}


call("kv/put", **put("/first"))
leases = [0]
for step in range(count):
    key = f"/registry/configmaps/ns/c{dice.randrange(40):02}"
    roll = dice.randrange(100)
    if roll < 35:
        call("kv/put", **put(key), lease=dice.choice(leases))  # the lease may be gone
    elif roll < 70:
        now = call("kv/range", key=text(key)).get("kvs", [{}])[0].get("mod_revision", 0)
        call("kv/txn",
             compare=[{"key": text(key), "target": "MOD", "mod_revision": dice.choice([now, now, 1])}],
             success=[dice.choice([{"request_put": put(key)},
                                   {"request_delete_range": {"key": text(key)}}])],
             failure=[{"request_range": {"key": text(key)}}])
    elif roll < 78:
        call("kv/deleterange", key=text(key), range_end=text(key[:-1] + "9"))
    elif roll < 93:
        leases.append(seed * 100000 + step + 1)
        call("lease/grant", ID=leases[-1], TTL=dice.choice([1, 3, 3600]))
        call("kv/put", **put(f"/leased/{leases[-1]}"), lease=leases[-1])
    elif roll < 98:
        call("lease/revoke", ID=dice.choice(leases))
    else:
        revision = int(call("kv/put", **put(key))["header"]["revision"])
        call("kv/compaction", revision=max(1, revision - dice.randrange(1, 30)))
call("kv/put", **put("/last"))
