"""What happens to a cluster: some incidents, then a disaster and a fault of the store.

Each of these is a method, and the seed chooses among the names in the three tables.  A method
notes what it has destroyed, from which the judge knows whether a refusal is true.
"""
import random
import time

from client import Client, lease_object
from cluster import Cluster
from program import Program
from record import Record
from snapshot import wal_entries
from store import Snapshot, Store

INCIDENTS = {"save": 3, "archive": 5, "crash": 2, "power_cut": 2, "out_of_space": 1,
             "slow_webhook": 1, "lease_from_the_future": 1, "restore": 1,
             "restore_and_roll_back": 1, "restore_twice": 1}
DISASTERS = {"nothing": 3, "kill_etcd": 1, "lose_databases": 2, "lose_one_node": 1,
             "lose_all_nodes": 4, "zeros_in_wal": 2, "flipped_bit_in_wal": 1, "lose_quorum": 2}
STORE_FAULTS = {"nothing": 6, "damage_newest_snapshot": 1, "damage_segment": 1, "lose_segment": 1,
                "forbid_segment": 1, "store_is_busy": 1}


def overwrite(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def flip_bit(path, offset):
    with open(path, "rb") as file:
        file.seek(offset)
        overwrite(path, offset, bytes([file.read(1)[0] ^ 1]))


class Scenario:
    def __init__(self, seed, directory, log):
        self.random, self.log = random.Random(seed), log
        self.clock_offset = self.random.choice([0] * 7 + [-20, -4, 20])
        self.cluster = Cluster(directory, self.random.choice([1, 1, 1, 1, 3]))
        self.plan = ["save", *self.choose(INCIDENTS, 3), *self.choose(DISASTERS, 1),
                     *self.choose(STORE_FAULTS, 1)]
        if seed % 4 == 2:  # not drawn, so that the other seeds keep their faults
            self.plan.insert(-2, "archive_killed_while_merging")
        self.record, self.store = Record(), Store(directory / "store")
        # The load has its own generator, since the amount of it depends on the machine's speed.
        self.client = Client(self.cluster, self.record, random.Random(seed), self.clock_offset)
        self.program = Program(self.cluster, self.store, log)
        self.nodes_have_wal = True  # most members have all of it, of all timelines
        self.missing_writes = []  # points that a database has and the WAL lacks
        self.drill_must_fail = False

    def choose(self, table, count):
        return self.random.choices(list(table), list(table.values()), k=count)

    def __str__(self):
        return (f"cluster of {len(self.cluster.nodes)}, clocks {self.clock_offset:+} s: "
                + ", ".join(self.plan))

    def play(self):
        self.cluster.set_up()
        for node in self.cluster.nodes if self.clock_offset else []:
            node.set_clock(self.clock_offset)
        *incidents, disaster, store_fault = self.plan
        self.client.work(0.5)
        # A restore bumps a database without any key from revision 0, not from 1.
        self.client.work_while(lambda: self.record.now.revision < 2)
        for name in incidents:
            self.happen(name)
            self.client.work(1.2)  # also gives each snapshot a second, and so a name, of its own
        self.client.work(1)
        if disaster == "lose_all_nodes" or "segment" in store_fault or "busy" in store_fault:
            for _ in range(2):
                self.happen("archive")
                self.client.work(1.2)
        self.happen(disaster)
        self.happen(store_fault)

    def happen(self, name):
        self.log(f"== {name}, at revision {self.record.now.revision}")
        getattr(self, name)()

    def nothing(self):
        pass

    # --- incidents

    def note_snapshots(self):
        for path in self.store.new_snapshots():
            self.store.snapshots.append(Snapshot(path, self.record.now, time.time()))

    def save(self):
        self.program.save()
        self.note_snapshots()

    def archive(self):
        point, index = self.record.now, int(self.cluster.call("maintenance/status")["raftIndex"])
        self.client.put(b"/registry/configmaps/shop/mark")  # makes the WAL say that it is committed
        self.cluster.start()
        self.program.archive(index)
        if self.store.new_snapshots():  # the archived WAL begins, or begins again after a gap
            self.note_snapshots()
            self.store.archived.append((self.record.now, self.record.now))
        else:
            first = [a for a, _ in self.store.archived if a.timeline == point.timeline][-1]
            self.store.archived.append((first, point))

    def archive_killed_while_merging(self):
        """It catches up on 22 segments, and is killed near the large one, which follows the 15th.
        Each takes two syncs.  Later a prune is killed while it removes the small ones."""
        self.archive()
        for number in range(22):
            self.client.put(b"/registry/secrets/shop/large-%d" % (number % 4), 500_000)
        self.program.archive_until_killed(self.random.randint(26, 36))
        self.client.work(1.2)
        self.archive()
        self.program.prune_until_killed(self.random.randint(1, 8))

    def crash(self):
        """One member is killed; the others, if there are any, go on without it."""
        self.random.choice(self.cluster.nodes).kill()
        if self.cluster.running():
            self.client.work(1)
        self.cluster.start()

    def power_cut(self):
        """The disk's cache loses the WAL's last write, which the database has.  etcd serves on."""
        if len(self.cluster.nodes) > 1:  # the others would send it again
            self.cluster.kill()
        else:
            wal = self.cluster.nodes[0].wal
            self.client.put(b"/registry/configmaps/shop/c0")
            self.cluster.kill()
            offset, size = wal_entries(wal)[-1]
            overwrite(wal, offset, bytes(size + 4096))
            self.missing_writes.append(self.record.now)
        self.cluster.start()
        self.client.compact()

    def out_of_space(self):
        self.cluster.call("maintenance/alarm", action="ACTIVATE", memberID=1, alarm="NOSPACE")
        self.client.out_of_space = True
        self.client.work(4)
        self.cluster.call("maintenance/alarm", action="DEACTIVATE", memberID=1, alarm="NOSPACE")
        self.client.out_of_space = False

    def slow_webhook(self):
        self.client.webhook_delay = 3
        self.client.work(7)
        self.client.webhook_delay = 0

    def lease_from_the_future(self):
        key, now = b"/registry/leases/kube-system/operator", time.time() + self.clock_offset
        self.client.write(key, lease_object(key, now + 3600, now))

    def run_name(self):
        return time.strftime("%Y%m%dT%H%M%SZ-", time.gmtime()) + f"{len(self.record.points):04x}"

    def begin_timeline(self, timeline, revision, state, since):
        self.record.add(timeline, revision, state, since, "begin")
        self.save()

    def restore(self):
        """Goes back to the first snapshot.  With the same bump, two restores share revisions."""
        first, run, since = self.store.snapshots[0].point, self.run_name(), time.time()
        timeline = max(point.timeline for point in self.record.points) + 1
        bump = 10**9 * self.random.choice([1, timeline])
        result = self.program.recover(first.revision)
        assert result.state == first.state, "the first snapshot is not recovered"
        self.cluster.restore(self.program.recovered, bump, run)
        self.begin_timeline(timeline, first.revision + bump, first.state, since)
        return run

    def restore_and_roll_back(self):
        before, run = self.record.now, self.restore()
        self.client.work(2)
        since = time.time()
        self.cluster.roll_back(run, self.run_name())
        self.begin_timeline(before.timeline, before.revision, before.state, since)

    def restore_twice(self):
        self.restore_and_roll_back()
        self.client.work(1.2)
        self.restore()

    # --- disasters

    def kill_etcd(self):
        self.cluster.kill()

    def lose_databases(self):
        self.cluster.kill()
        for node in self.cluster.nodes:
            node.database.unlink()

    def lose_one_node(self):
        self.cluster.kill()
        self.cluster.lose_data([self.random.choice(self.cluster.nodes)])
        self.nodes_have_wal = len(self.cluster.nodes) > 1

    def lose_quorum(self):
        """Only the survivor's WAL has the last write, and it is not yet marked as committed."""
        survivor = self.random.choice(self.cluster.nodes)
        self.client.put(b"/registry/secrets/shop/last", 10)
        self.cluster.kill(commits=False)
        self.cluster.lose_data([node for node in self.cluster.nodes if node is not survivor])

    def lose_all_nodes(self):
        self.cluster.kill()
        self.cluster.lose_data(self.cluster.nodes)
        self.nodes_have_wal = False

    def damage_wal(self, damage):
        """One member's WAL is damaged in a megabyte of large writes.  All databases are lost."""
        for number in range(24):
            self.client.put(b"/registry/secrets/shop/large-%d" % number, 40000)
        self.lose_databases()
        wal = self.random.choice(self.cluster.nodes).wal
        damage(wal, [offset for offset, size in wal_entries(wal) if size > 40000][-24])
        self.nodes_have_wal = len(self.cluster.nodes) > 1

    def zeros_in_wal(self):
        size = self.random.choice([4096, 800_000, 800_000])
        self.damage_wal(lambda wal, offset: overwrite(wal, offset, bytes(size)))

    def flipped_bit_in_wal(self):
        self.damage_wal(lambda wal, offset: flip_bit(wal, offset + 1000))

    # --- faults of the store

    def damage_newest_snapshot(self):
        snapshot = self.store.snapshots[-1]
        flip_bit(snapshot.path, snapshot.path.stat().st_size // 2)
        snapshot.damaged = True

    def last_segments(self):
        return sorted(self.store.segments(), key=lambda path: path.stat().st_mtime)[-2:]

    def damage_segment(self):
        last_two = self.last_segments()
        segment = self.random.choice(last_two)
        flip_bit(segment, segment.stat().st_size - 20)
        self.store.wal_readable = False
        self.drill_must_fail = segment == last_two[-1]  # the other may precede a snapshot

    def lose_segment(self):
        """Not the last one: nothing could show that it ever existed."""
        self.last_segments()[0].unlink()
        self.store.wal_readable = False

    def forbid_segment(self):
        self.store.refuse_segment(self.random.choice(self.last_segments()), 403, float("inf"))
        self.store.wal_readable = False

    def store_is_busy(self):
        self.store.refuse_segment(self.random.choice(self.last_segments()), 503, 10)
