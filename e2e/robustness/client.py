"""A client that writes as Kubernetes does, and records each write that etcd acknowledges.

It is the only writer, and repeats a request until it knows the outcome.  So it can say what each
revision must hold without asking etcd, and it checks that etcd agrees.
"""
import time

from cluster import encode

LEASES = [b"/registry/leases/kube-system/kube-scheduler",
          b"/registry/leases/kube-system/kube-controller-manager"]
RENEW_EVERY = 0.25  # seconds; Kubernetes takes 2, which would only make the test slow


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def message(fields):
    """Protobuf of {field number: int, bytes, or such a dict}."""
    data = b""
    for number, value in fields.items():
        if isinstance(value, int):
            data += varint(number << 3) + varint(value)
        else:
            value = message(value) if isinstance(value, dict) else value
            data += varint(number << 3 | 2) + varint(len(value)) + value
    return data


def stored_object(kind, key, written, body):
    """Kubernetes' envelope around an object whose managedFields have the time `written`."""
    metadata = {1: key.rsplit(b"/", 1)[1], 17: {1: b"robustness", 4: {1: int(written)}}}
    return b"k8s\0" + message({1: {1: b"v1", 2: kind}, 2: {1: metadata, 2: body}})


def lease_object(key, renewed, written):
    renew_time = {1: int(renewed), 2: int(renewed % 1 * 1e6) * 1000}
    return stored_object(b"Lease", key, written, {4: renew_time})


class Client:
    def __init__(self, cluster, record, random, clock_offset):
        self.cluster, self.record, self.random = cluster, record, random
        self.clock_offset = clock_offset  # of the nodes, in seconds
        self.webhook_delay = 0  # seconds from a renewal's time to its write
        self.out_of_space = False  # only deletes work
        self.begun = {}  # Lease -> when its next renewal is begun
        self.last_lease = 0

    def note(self, changes, sent, what, key, answer):
        """changes: {key: (value, lease), or None for a delete}"""
        before = self.record.now
        revision, state = before.revision + 1, dict(before.state)
        assert int(answer["header"]["revision"]) == revision, f"{answer} is not at {revision}"
        for changed, new in changes.items():
            if new:
                state[changed] = (new[0], revision, new[1])
            else:
                del state[changed]
        self.record.add(before.timeline, revision, state, sent, what, key)

    def compare_and(self, operation, key, revision):
        return self.cluster.call(
            "kv/txn", compare=[{"key": encode(key), "target": "MOD", "mod_revision": revision}],
            success=[operation], failure=[{"request_range": {"key": encode(key)}}])

    def write(self, key, value, lease=0, what="put"):
        """Puts the value, or deletes the key if that is None.  A repeated request fails its
        comparison, but still answers with the revision that the first one has made."""
        if value is None:
            what, operation = "delete", {"request_delete_range": {"key": encode(key)}}
        else:
            put = {"key": encode(key), "value": encode(value), "lease": lease}
            operation = {"request_put": put}
        sent = time.time()
        answer = self.compare_and(operation, key, self.record.now.state.get(key, (0, 0))[1])
        self.note({key: value and (value, lease)}, sent, what, key, answer)

    def put(self, key, size=40, lease=0):
        body = {1: b"data", 2: self.random.randbytes(size // 2).hex().encode()}
        value = stored_object(b"ConfigMap", key, time.time() + self.clock_offset, body)
        self.write(key, value, lease)

    def renew_leases(self):
        for key in LEASES:
            begun = self.begun.setdefault(key, time.time() + self.random.random() * RENEW_EVERY)
            if time.time() >= begun + self.webhook_delay and not self.out_of_space:
                stamp = (begun if self.webhook_delay else time.time()) + self.clock_offset
                self.write(key, lease_object(key, stamp, stamp), what="renew")
                self.begun[key] = time.time() + RENEW_EVERY

    def put_event(self):
        self.last_lease += 1
        self.cluster.call("lease/grant", ID=self.last_lease, TTL=3600)
        for _ in range(2):
            self.put(b"/registry/events/shop/e%d" % self.random.randrange(8), lease=self.last_lease)

    def revoke_lease(self):
        """This is also what etcd writes into its WAL when a lease expires."""
        state = self.record.now.state
        lease = min((lease for _, _, lease in state.values() if lease), default=0)
        if lease:
            sent = time.time()
            self.cluster.call("lease/revoke", ID=lease)
            self.note({key: None for key in state if state[key][2] == lease}, sent, "revoke", b"",
                      self.cluster.call("kv/range", key=encode(b"none")))

    def compact(self):
        self.cluster.call("kv/compaction", revision=max(self.record.now.revision - 3, 1))

    def step(self):
        key = b"/registry/configmaps/shop/c%d" % self.random.randrange(12)
        roll, exists = self.random.random(), key in self.record.now.state
        if exists and (roll < 0.25 or self.out_of_space):
            self.write(key, None)
        elif self.out_of_space:
            pass
        elif roll < 0.8:
            self.put(key, self.random.choice([40, 400, 4000]))
        elif roll < 0.87:  # a conflict, which is in the WAL but changes nothing
            stale = {"key": encode(key), "value": encode(b"stale")}
            self.compare_and({"request_put": stale}, key, 1)
        else:
            self.random.choice([self.put_event, self.revoke_lease, self.compact])()

    def work_while(self, condition):
        while condition():
            self.renew_leases()
            self.step()
            time.sleep(0.5 if self.out_of_space else 0.12)

    def work(self, seconds):
        end = time.time() + seconds
        self.work_while(lambda: time.time() < end)
