#!/usr/bin/python3
"""write.py SEED COUNT: random requests to the API server of servers/apiserver, of which some fail.

Now and then it copies the database to $WORK/earlier-N.
"""
import http.client
import json
import os
import random
import shutil
import ssl
import sys

node, (seed, count) = os.environ["NODE"], sys.argv[1:]
tls = ssl.create_default_context(cafile=f"{node}/pki/ca.crt")
tls.load_cert_chain(f"{node}/pki/admin.crt", f"{node}/pki/admin.key")
link = http.client.HTTPSConnection("127.0.0.1", int(os.environ["API_PORT"]), context=tls)
random.seed(seed)

for i in range(int(count), 0, -1):
    resource, field = random.choice([("configmaps", "data"), ("secrets", "stringData")])
    name, method = f"o{int(random.expovariate(0.02))}", random.choice(["POST", "POST", "PUT", "PUT", "DELETE"])
    body = {"metadata": {"name": name}, field: {"a": random.randbytes(random.choice([9, 90, 400, 6000])).hex()}}
    link.request(method, f"/api/v1/namespaces/default/{resource}" + f"/{name}" * (method != "POST"),
                 None if method == "DELETE" else json.dumps(body), {"Content-Type": "application/json"})
    answer = link.getresponse()
    answer.read()
    assert answer.status in (200, 201, 404, 409), answer.status
    if i in (1, 30, 200):
        shutil.copy(f"{node}/etcd-data/member/snap/db", f"{os.environ['WORK']}/earlier-{seed}-{i}")
