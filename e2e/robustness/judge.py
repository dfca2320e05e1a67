"""Asks the program for recovery targets, and compares each outcome with the record.

Two outcomes pass: the exact state, or a refusal that is true.  A refusal is false if all that the
target needs has survived for certain; where that is open, both outcomes pass.
"""
import math
import time


class Wrong(Exception):
    """The program has broken a promise."""


def require(condition, otherwise):
    if not condition:
        raise Wrong(otherwise)


def utc(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Judge:
    def __init__(self, scenario):
        self.scenario, self.random = scenario, scenario.random
        self.record, self.store, self.program = scenario.record, scenario.store, scenario.program

    def ask_all(self):
        """Returns a word for each outcome."""
        questions = [self.ask_last, self.ask_time,
                     self.random.choice([self.ask_revision, self.ask_history])]
        if self.scenario.drill_must_fail:
            questions.append(self.ask_drill)
        outcomes, faults = [], []
        for ask in questions:
            try:
                outcomes.append(f"{ask.__name__.removeprefix('ask_')} {ask()}")
            except Wrong as fault:
                faults.append(str(fault))
        require(not faults, "; ".join(faults))
        return outcomes

    def pick(self, items):
        """One random number, however many items there are: the later choices stay the seed's."""
        return items[int(self.random.random() * len(items))]

    def has_survived(self, first, last):
        """Whether a snapshot and the WAL lead to each point from `first` to `last` for certain."""
        timeline = first.timeline
        bases = [s.point.revision for s in self.store.snapshots if not s.damaged
                 and s.point.timeline == timeline and s.point.revision <= first.revision]
        if not bases or last.timeline != timeline:
            return False
        if any(p.timeline == timeline and p.revision > max(bases)
               for p in self.scenario.missing_writes):
            return False
        return self.scenario.nodes_have_wal or self.store.wal_readable and any(
            a.timeline == timeline and a.revision <= max(bases) and last.revision <= b.revision
            for a, b in self.store.archived)

    def points_of(self, result):
        """The points of the record that a result is equal to."""
        points = [p for p in self.record.points
                  if p.revision == result.revision and p.state == result.state]
        require(points, f"the cluster never had this state at revision {result.revision}")
        return points

    def ask_last(self):
        """Nothing may be lost that a node or the store has, or shows to have had."""
        newest = self.record.now
        if not any(node.data.exists() for node in self.scenario.cluster.nodes):
            stored = [s.point for s in self.store.snapshots] + [b for _, b in self.store.archived]
            newest = max(stored, key=lambda point: point.acknowledged)
        result = self.program.recover("last")
        if not result.revision:
            # Without the nodes, nothing shows that the store has the last write.
            require(not self.scenario.nodes_have_wal or not self.has_survived(newest, newest),
                    "last is refused, although all that it needs has survived")
            return "refused"
        require(any(p.timeline == newest.timeline and p.revision >= newest.revision
                    for p in self.points_of(result)),
                f"last gives revision {result.revision}, and loses {newest.revision}")
        return "exact"

    def ask_revision(self):
        first = self.store.snapshots[0].point
        point = self.pick([p for p in self.record.points if p.sent >= first.sent])
        is_ambiguous = len(self.record.timelines_of(point.revision)) > 1
        result = self.program.recover(point.revision)
        if not result.revision:
            require(is_ambiguous or not self.has_survived(point, point),
                    f"{point.revision} is refused, although all that it needs has survived")
            return "refused"
        self.points_of(result)
        require(result.revision == point.revision, f"it gives revision {result.revision} instead")
        require(result.state == point.state or not self.has_survived(point, point),
                f"revision {point.revision} names two states, and it takes one without a word")
        return "exact"

    def ask_time(self):
        """Never later than the target, and no earlier than the Leases and the clocks force it."""
        begin = self.store.snapshots[0].saved + 1
        target = math.ceil(self.pick([p.sent for p in self.record.points if p.sent > begin]))
        time.sleep(max(target - time.time(), 0))
        doubt = abs(self.scenario.clock_offset) + 2
        earliest = self.record.proved_before(target - doubt)
        result = self.program.recover(utc(target))
        if not result.revision:
            around = [p for p in self.record.points if abs(p.sent - target) < doubt + 4]
            is_passed = [p for p in around if p.what == "renew" and p.sent > target + doubt + 3]
            require(not earliest or not is_passed or any(p.what == "begin" for p in around)
                    or not self.has_survived(earliest, is_passed[-1]),
                    f"{utc(target)} is refused, although all that it needs has survived")
            return "refused"
        points = [p for p in self.points_of(result) if p.sent <= target]
        require(points, f"revision {result.revision} was written after {utc(target)}")
        require(not earliest or points[-1].sent >= earliest.sent,
                f"revision {result.revision} is {target - points[-1].sent:.1f} s before the target")
        return "exact"

    def ask_history(self):
        """It must list a deletion at its time, and the --at that it prints must undo just that."""
        points = self.record.points
        deletion = self.pick([p for p in points if p.what == "delete"] or [None])
        if not deletion or deletion.sent < self.store.snapshots[0].saved + 1:
            return "not asked"
        before, name = points[points.index(deletion) - 1], deletion.key.rsplit(b"/", 1)[1].decode()
        doubt = abs(self.scenario.clock_offset) + 1
        until = min(deletion.acknowledged + doubt, time.time())
        listed = self.program.history(f"configmap/{name}", "--deleted",
                                      "--since", utc(deletion.sent - doubt), "--until", utc(until))
        changes = [c for c in listed or [] if c["revision"] == deletion.revision and c["atBefore"]]
        if not changes:
            around = [p for p in points if abs(p.sent - deletion.sent) < doubt + 2]
            require(listed is None or any(p.what == "begin" for p in around)
                    or self.scenario.missing_writes or not self.has_survived(before, deletion),
                    f"history does not list the deletion of {name} at revision {deletion.revision}")
            return "not listed"
        result = self.program.recover(changes[0]["atBefore"])
        if not result.revision:
            require(not self.has_survived(before, deletion), "the --at of history is refused")
            return "refused"
        require(result.state == before.state, "the --at of history gives another state")
        return "exact"

    def ask_drill(self):
        """A drill proves what the store alone can restore, whatever the nodes have."""
        require(not self.program.drill_passes(), "a drill passes over a damaged or lost segment")
        return "refused"
