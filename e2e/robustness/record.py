"""The record of all that the cluster has acknowledged: the truth that results are compared with."""
import dataclasses
import time


@dataclasses.dataclass(frozen=True, eq=False)
class Point:
    """The cluster's state after one write, restore or rollback.  Times are this machine's."""

    timeline: int
    revision: int
    state: dict  # key -> (value, mod revision, lease)
    sent: float  # it did not exist before this time
    acknowledged: float  # and it did exist at this one
    what: str  # "put", "delete", "renew", "revoke" or "begin"
    key: bytes


class Record:
    """Points in the order of time.  After a rollback an earlier timeline goes on."""

    def __init__(self):
        self.points = []
        self.add(0, 1, {}, time.time(), "begin")

    def add(self, timeline, revision, state, sent, what, key=b""):
        self.points.append(Point(timeline, revision, state, sent, time.time(), what, key))

    @property
    def now(self):
        return self.points[-1]

    def of_timeline(self, timeline):
        return [p for p in self.points if p.timeline == timeline]

    def timelines_of(self, revision):
        """The timelines that have had this revision."""
        return {point.timeline for point in self.points if point.revision == revision}

    def proved_before(self, deadline):
        """The newest point that the WAL itself shows to be older than the deadline, or None.

        That takes two later renewals of one Lease: the second was begun when the first was stored.
        """
        renewed = set()
        for point in reversed(self.points):
            if point.acknowledged > deadline:
                continue
            if point.what == "begin":
                return None
            if point.what == "renew" and point.key in renewed:
                return self.points[self.points.index(point) - 1]
            if point.what == "renew":
                renewed.add(point.key)
        return None
