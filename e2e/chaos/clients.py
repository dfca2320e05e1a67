"""Clients that run through all rounds.  They are threads that mostly sleep."""
import itertools
import json
import socket
import threading
import time

from cluster import NETWORK_ERRORS, Wrong
from stage import CLIENTS

WRITES = f"/api/v1/namespaces/{CLIENTS}/configmaps"


def versions(objects):
    return {f"{item['metadata']['namespace']}/{item['metadata']['name']}":
            (item["metadata"]["uid"], item["metadata"]["resourceVersion"], item.get("data"))
            for item in objects}


class Client(threading.Thread):
    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.ended = cluster, threading.Event()
        self.start()


class Writer(Client):
    """Adds keys to ConfigMaps, through one API server after the other."""

    def __init__(self, cluster):
        self.acknowledged = {}  # key: Unix time
        self.revisions = {}  # key: its revision
        self.went_back = set()  # the keys that got a lower revision than an earlier one
        self.pause = threading.Lock()  # nothing is written while somebody else holds it
        super().__init__(cluster)

    def run(self):
        start, newest = int(time.time()), 0
        for count, node in enumerate(itertools.cycle(list(self.cluster.nodes))):
            if self.ended.wait(0.4):
                return
            name, key = f"writes-{start}-{count // 100}", f"{start}-{count}"
            body = {"metadata": {"name": name}, "data": {key: ""}}
            with self.pause:
                status, text = self.cluster.request("PATCH", f"{WRITES}/{name}", body, node, 2)
                if status == 404:
                    status, text = self.cluster.request("POST", WRITES, body, node, 2)
                if status in (200, 201):
                    revision = int(json.loads(text)["metadata"]["resourceVersion"])
                    self.revisions[key] = revision
                    if revision < newest:
                        self.went_back.add(key)
                    newest = max(newest, revision)
                    self.acknowledged[key] = time.time()


class Watcher(Client):
    """Keeps a cache of all ConfigMaps from one API server, as an informer does: it lists once, goes
    on from the last version that it has seen, and lists again only when it is told to."""

    def __init__(self, cluster, node):
        self.node, self.cache, self.version = node, {}, None
        super().__init__(cluster)

    def run(self):
        while not self.ended.wait(1):
            try:
                if not self.version:
                    listed = self.cluster.api("GET", "/api/v1/configmaps", node=self.node)
                    self.cache = versions(listed["items"])
                    self.version = listed["metadata"]["resourceVersion"]
                self.watch()
            except (Wrong, ValueError, *NETWORK_ERRORS):
                pass  # the server is down, or has gone in the middle of a line

    def watch(self):
        connection = self.cluster.connect(self.node, 3)
        try:
            connection.request("GET", "/api/v1/configmaps?watch=1&allowWatchBookmarks=true"
                                      f"&resourceVersion={self.version}")
            # Keep-alives notice a machine that is gone, as the pings of client-go do.
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
                connection.sock.setsockopt(socket.IPPROTO_TCP, option, 2)
            connection.sock.settimeout(300)
            answer = connection.getresponse()
            if answer.status == 410:
                self.version = None
            while answer.status == 200 and self.version and not self.ended.is_set():
                self.take(json.loads(answer.readline()))
        finally:
            connection.close()

    def take(self, event):
        if event["type"] == "ERROR":
            self.version = None
            return
        self.version = event["object"]["metadata"]["resourceVersion"]
        if event["type"] != "BOOKMARK":
            changed = versions([event["object"]])
            cache = {name: value for name, value in self.cache.items() if name not in changed}
            self.cache = cache if event["type"] == "DELETED" else cache | changed
