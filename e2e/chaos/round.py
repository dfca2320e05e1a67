"""One round: failures, a user who repairs them, and the judge."""
import random
import threading
import time

from cluster import HAS_INIT, SIZE, Wrong, eventually, expect, on
from failures import FAILURES
from judge import uptime, words_were_true
from user import User

# What may happen during the first repair, and in how many of a hundred rounds.
TWISTS = {"none": 40, "kill": 15, "second-failure": 15, "second-operator": 15, "late-answer": 15}
ARCHIVE_SECONDS = 10  # a write may take so long to reach the store
EVIDENCE = """ps -eo pid,etimes,comm | grep -E 'etcd|kube'
    find /etc/kubernetes /var/lib/etcd -maxdepth 3 -printf '%TT %p\\n' | sed 's/[.][0-9]* / /'
    tail -n 15 /var/log/pods/{kube-system_{etcd,kube-[acs]}*,etcd-backup_*}/*/*.log | cut -c 1-400
    journalctl -u kubelet -n 40 --no-pager | cut -c 1-400"""


class Round:
    def __init__(self, seed, number, names, user, judge, log):
        self.cluster, self.store = user.cluster, user.store
        self.user, self.judge, self.log = user, judge, log
        self.failures = [failure for name, failure in FAILURES.items() if name in names]
        self.random = random.Random(f"round {seed} {number}")
        self.result = {"seed": seed, "round": number, "failures": names, "twist": None}
        self.may_be_lost = (0, 0)  # the Unix times between which writes may be
        self.damaged, self.checks = [], []  # nodes; and what a failure wants checked at the end
        self.colleague = User(self.cluster, self.store, log, "second")
        self.timer = None

    def others(self, nodes):
        return [node for node in self.cluster.nodes if node not in nodes]

    def some_nodes(self):
        nodes = self.random.sample(sorted(self.cluster.nodes), self.random.randint(1, SIZE))
        self.log(f"on {nodes}")
        return nodes

    def cause_failures(self):
        nodes = self.random.sample(sorted(self.cluster.nodes), SIZE)
        for failure in self.failures:
            hit, nodes = nodes[:failure.members], nodes[failure.members:]
            self.log(f"failure: {failure.name} {' '.join(hit)}")
            try:
                failure.cause(self, hit)
            except Wrong as error:
                if failure.is_planned:
                    raise
                raise RuntimeError(f"{failure.name} could not be caused: {error}") from None

    def second_failure(self):
        """As when a node runs out of memory: its member, its API server and all logins end."""
        node = self.random.choice(sorted(set(self.cluster.nodes) - self.cluster.off))
        self.log(f"second failure on {node}")
        on(node, "pkill -KILL -x 'etcd|kube-apiserver'; pkill -KILL -u ops; true")

    def twist(self, name, when):
        """Is called while the first question is open.  when: from 0 to 1."""
        self.result["twist"] = name
        self.log(f"twist: {name}")
        if name == "late-answer":
            self.colleague.type(self.user.history[-1].words)
            self.log("the first operator says yes")
            return
        self.timer = threading.Timer(5 * when, self.second_failure if name == "second-failure" else
                                     lambda: self.colleague.type(["recover", "--yes"]))
        self.timer.start()

    def repair(self):
        """Returns the seconds from the first command to the end of the last."""
        seconds = 0
        if not all(failure.remedy for failure in self.failures):
            start = time.monotonic()
            self.user.recover()
            seconds += time.monotonic() - start
            self.user.at_question = None
            if self.timer:  # The twist may have come after the last look.
                self.timer.join()
                self.user.recover()
            self.judge.recover_was_true()
        for failure in self.failures:
            if failure.remedy:
                start = time.monotonic()
                self.user.get_back(failure.remedy.split(), lambda: not self.judge.changed())
                seconds += time.monotonic() - start
                self.judge.objects_are_back()
        return seconds

    def give_back_the_spare(self):
        """The cluster gets its own machine again, by a second disaster of the same kind."""
        cluster = self.cluster
        self.log(f"failure: {cluster.spare} is gone, too")
        node = cluster.gone.pop()
        cluster.lose(cluster.spare)
        cluster.provide(node)
        self.user.recover(self.user.flags_for(cluster.spare, node))
        cluster.gone.clear()
        self.judge.recover_was_true()

    def give_back_the_addresses(self):
        for node, address in list(self.cluster.moved.items()):
            self.log(f"failure: {node} gets its old address again")
            self.cluster.move(node, address)
            self.user.recover(["--nodes", self.cluster.nodes_flag()])
            self.judge.recover_was_true()

    def play_disaster(self, twist):
        """Returns the seconds of the repair."""
        user, start = self.user, time.time()
        drawn, = self.random.choices(list(TWISTS), TWISTS.values())
        twist, when, pause = twist or drawn, self.random.random(), self.random.random()
        self.cause_failures()
        if self.members_lost() == SIZE:
            self.may_be_lost = start - (ARCHIVE_SECONDS if HAS_INIT else 1), time.time()
        time.sleep(2 + 8 * pause)  # nobody notices at once
        if twist == "kill":
            user.kill_at = when
        elif twist != "none" and not all(failure.remedy for failure in self.failures):
            user.at_question = lambda: self.twist(twist, when)
        try:
            return self.repair()
        finally:
            user.kill_at = user.at_question = None
            if self.timer:
                self.timer.join()
            if any(done.status is None for done in user.history):
                self.result["twist"] = self.result["twist"] or "kill"

    def members_lost(self):
        return sum(failure.members for failure in self.failures if not failure.is_harmless)

    def no_more_than_needed(self, revision):
        # A restore bumps the revision by a million or more.
        expect(2 * self.members_lost() > SIZE or self.judge.revision() < revision + 10**5,
               "a cluster whose quorum had its data was restored")
        expect(not all(failure.is_harmless for failure in self.failures) or
               not any(done.questions for done in self.user.history),
               "a needless repair was offered")

    def play(self, twist=None):
        """Fills in the result, and raises Wrong if the round has failed."""
        user, judge, is_planned = self.user, self.judge, self.failures[0].is_planned
        revision, start, watched_since = judge.revision(), time.time(), uptime()
        user.history = []
        if is_planned:
            self.cause_failures()
            judge.recover_was_true()
        else:
            self.result["seconds"] = round(self.play_disaster(twist), 1)
        repaired, empties = time.time(), any(failure.empties for failure in self.failures)
        self.no_more_than_needed(revision)
        if self.store.is_away:
            self.store.come_back()
        if self.cluster.spare in self.cluster.nodes:
            self.give_back_the_spare()
        self.give_back_the_addresses()
        lost = self.result["lost"] = judge.all_is_well(self.may_be_lost)
        eventually(5, judge.no_revision_went_back, repaired if empties else start)
        # Kubernetes takes the pods of workers that it does not hear from out of their Services.
        if not empties and "balancer-off" not in self.result["failures"]:
            judge.applications_are_unharmed(watched_since)
        for check in self.checks:
            check()
        history = user.history + self.colleague.history
        words_were_true("".join(done.output for done in history), self.damaged,
                        self.members_lost() < SIZE, 0 if is_planned else lost)
        expect(all("hint: " in done.output for done in history
                   if done.status and done.words[0] == "recover"),
               "recover has stopped without a hint")
        user.clean()
        self.colleague.clean()

    def evidence(self):
        parts = []
        for node in self.cluster.nodes:
            try:
                parts.append(f"=== {node}\n" + on(node, EVIDENCE, timeout=20))
            except Wrong as error:
                parts.append(f"=== {node}\n{error}")
        try:
            parts.append(self.cluster.kubectl("get", "nodes,pods,pv,pvc,events", "-A", "-o", "wide",
                                              timeout=15))
        except Wrong as error:
            parts.append(str(error))
        return "\n".join(parts)
