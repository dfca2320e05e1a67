#!/usr/bin/python3
"""write.py PEM NAME=ADDRESS,... PAUSE: the client of record_writes in lib/failures.bash.

It keeps its connections: a process and a handshake for each write would take much of a processor.
"""
import http.client
import itertools
import json
import os
import ssl
import sys
import time

pem, nodes, pause = sys.argv[1:]
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE  # tests let the servers' certificates expire
tls.load_cert_chain(pem)
links = [http.client.HTTPSConnection(node.split("=")[1], 6443, timeout=3, context=tls) for node in nodes.split(",")]

for count, link in enumerate(itertools.cycle(links)):
    key = f"w{os.getpid()}-{count}"
    try:
        link.request("PATCH", "/api/v1/namespaces/default/configmaps/writes", json.dumps({"data": {key: ""}}),
                     {"Content-Type": "application/merge-patch+json"})
        answer = link.getresponse()
        if answer.status == 200:
            print(key, int(time.time()), flush=True)
        answer.read()
    except (OSError, http.client.HTTPException):
        link.close()
    time.sleep(float(pause))
