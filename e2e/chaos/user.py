"""A user at a terminal, who types `recover`, `undelete`, `revert` and what the hints say."""
import dataclasses
import os
import pty
import re
import select
import subprocess
import termios
import time

from cluster import HAS_INIT, SIZE, STATE, Wrong, expect, on
from stage import HOME, PLUGIN, load_image

COMMAND_SECONDS = int(os.environ.get("COMMAND_SECONDS", 420))
ATTEMPTS = 8
QUESTION = re.compile(r"Type (?:the cluster's name \((\S+)\)|(yes)) [^\n]*: $")
UNREACHABLE = r"reach|answer|port 22|timed out|connect|is off"


@dataclasses.dataclass
class Done:
    words: list
    status: int = None  # None: it was killed
    output: str = ""
    questions: int = 0


def hinted_command(output):
    """Returns the words of the first command in the last hint, without the prose after it.  Of the
    conditions that a hint can make, only one holds in a round: that a run's process is gone."""
    hint = output.rpartition("hint: ")[2] if "hint: " in output else ""
    match = re.search(r"kubectl etcd-backup (.*?)(?:[,;.:)`]\s|[.)`]?$)", hint, re.M)
    if not match or re.search(r"\bif (?!that run)", hint[:match.start()], re.I):
        return []
    words = match[1].split()
    for index in range(1, len(words)):
        if words[index].isalpha() and not words[index - 1].startswith("-"):
            return words[:index]
    return words


class User:
    def __init__(self, cluster, store, log, name="first"):
        """All users have the same profile, but each has journals of their own."""
        self.cluster, self.store, self.log = cluster, store, log
        self.name, self.history = name, []
        self.at_question = None  # is called once, before the next repair is agreed to
        self.kill_at = None  # from 0 to 1: how late in the next repair the program is killed

    def environment(self):
        kept = {name: value for name, value in os.environ.items()
                if name in ("PATH", "KUBECONFIG") or name.endswith("SAN_OPTIONS")}
        return dict(kept, HOME=HOME, TMPDIR=HOME / "tmp", TERM="dumb", XDG_STATE_HOME=HOME / self.name,
                    AWS_ACCESS_KEY_ID="AKTEST", AWS_SECRET_ACCESS_KEY="SKTEST",
                    AWS_REGION="us-east-1", AWS_ENDPOINT_URL_S3=self.store.endpoint,
                    ETCD_BACKUP_SSH_USER="ops", ETCD_BACKUP_SSH_KEY=os.environ["SSH_KEY"],
                    ETCD_BACKUP_SSH_KNOWN_HOSTS=STATE / "known_hosts")

    def type(self, words, kill_after=None):
        """Runs the program and says yes to it.  kill_after: seconds after the first question."""
        if not HAS_INIT and "--nodes" not in words:
            words = [*words, "--nodes", self.cluster.nodes_flag()]
        self.log("$ kubectl etcd-backup " + " ".join(words))
        done = Done(words)
        self.history.append(done)
        terminal, its_side = pty.openpty()
        termios.tcsetwinsize(its_side, (50, 1000))
        process = subprocess.Popen([PLUGIN, *words], env=self.environment(), cwd=HOME,
                                   stdin=its_side, stdout=its_side, stderr=its_side)
        os.close(its_side)
        try:
            if self.converse(terminal, done, kill_after):
                done.status = process.wait()
        finally:
            process.kill()
            process.wait()
            os.close(terminal)
        self.log("[killed]" if done.status is None else f"[exit status {done.status}]")
        expect((done.status or 0) >= 0 and "Sanitizer" not in done.output,
               f"{words[0]} has crashed")
        return done

    def converse(self, terminal, done, kill_after):
        """Returns True when the program has ended, and False when it is time to kill it."""
        end, kills = time.monotonic() + COMMAND_SECONDS, False
        while select.select([terminal], [], [], max(0, end - time.monotonic()))[0]:
            try:
                text = os.read(terminal, 65536).decode(errors="replace").replace("\r\n", "\n")
            except OSError:
                return True
            done.output += text
            self.log(text, raw=True)
            if question := QUESTION.search(done.output[-300:]):
                meanwhile, self.at_question = self.at_question, None
                if meanwhile:
                    meanwhile()
                    end = time.monotonic() + COMMAND_SECONDS
                os.write(terminal, f"{question[1] or question[2]}\n".encode())
                done.questions += 1
                if kill_after is not None and not kills:
                    end, kills = time.monotonic() + kill_after, True
        expect(kills, f"{done.words[0]} has not ended in {COMMAND_SECONDS} s")
        return False

    def repair(self, words):
        """As type(), but this may be the command that the round kills."""
        seconds = {"undelete": 1.5, "revert": 0.2}.get(words[0], 8)
        done = self.type(words, None if self.kill_at is None else self.kill_at * seconds)
        if done.questions:
            self.kill_at = None
        return done

    def complains_of(self, done, machine):
        if machine == self.cluster.balancer:
            return done.status and ("load balancer" in done.output or
                                    self.cluster.endpoint in done.output)
        return any(re.search(rf"{machine}\b", line) and re.search(UNREACHABLE, line)
                   for line in done.output.splitlines())

    def switch_on(self, done):
        """Whatever is off, if the program has said so.  Returns whether there was anything."""
        machines = [name for name in sorted(self.cluster.off) if self.complains_of(done, name)]
        for machine in machines:
            self.log(f"the user switches {machine} on")
            self.cluster.switch_on(machine)
        if self.store.is_away and done.status and re.search(
                "s3://|the store|" + re.escape(self.store.endpoint[7:]), done.output):
            self.log("the user starts the store")
            self.store.come_back()
            return True
        time.sleep(10 if machines else 0)
        return bool(machines)

    def remove_causes(self, done):
        """Those that the program has named.  Returns whether there were any."""
        named = [cause for cause in self.cluster.causes if done.status and
                 cause.node in done.output and re.search(cause.words, done.output)]
        for cause in named:
            self.log(f"the user removes the cause on {cause.node}: {cause.words}")
            self.cluster.remove(cause)
        return bool(named)

    def nothing_was_overlooked(self):
        expect(not self.cluster.off, f"recover has not noticed: {self.cluster.off} is off")
        for cause in list(self.cluster.causes):
            expect(cause.is_bearable or not on(cause.node, f"! {cause.is_there} || echo there"),
                   f"recover has not noticed on {cause.node}: {cause.words}")
            self.cluster.remove(cause)

    def restart_kubelets(self, done):
        """If the hint says so, where a pod does not run."""
        if "on that node: systemctl restart kubelet" in done.output.rpartition("hint: ")[2]:
            for node in set(self.cluster.nodes) - self.cluster.off:
                self.log(on(node, """[ $(pgrep -xc 'etcd|kube-apiserver') = 2 ] ||
                    { echo the user restarts kubelet; systemctl restart kubelet; }"""), raw=True)

    def follow_hint(self, done):
        """Or else waits a little: a machine may still be starting."""
        words = hinted_command(done.output)
        has_placeholder = any(re.search("[A-Z]{3}", word) for word in words)
        if words and words != done.words and not has_placeholder:
            self.repair(words)
        else:
            time.sleep(10)

    def replace_machines(self, done, flags):
        """Returns the flags for the next `recover`, once it has named the machines that are gone.
        One of them gives way to a machine of another name.  Two are first done without, and then
        come back blank."""
        gone = sorted(self.cluster.gone)
        expect(flags or all(self.complains_of(done, node) for node in gone),
               f"recover does not say that {gone} cannot be reached")
        if len(gone) == 2 and not flags:
            return ["--without", ",".join(gone)]
        new = gone if len(gone) == 2 else [self.cluster.spare]
        self.log(f"the user gets blank machines: {new}")
        for node in new:
            self.cluster.provide(node)
            load_image(node)
        return self.flags_for(gone[0], new[0]) if len(gone) == 1 else []

    def flags_for(self, gone, new):
        return ["--without", gone, "--with", f"{new}={self.cluster.addresses[new]}"]

    def recover(self, flags=()):
        """Until it exits with status 0, and no machine is missing."""
        in_vain = 0
        for _ in range(ATTEMPTS):
            done = self.repair(["recover", *flags])
            if done.status is None:
                continue
            if self.switch_on(done) or self.remove_causes(done):
                in_vain = 0
                continue
            if not flags and any(self.complains_of(done, node) for node in self.cluster.moved):
                flags = ["--nodes", self.cluster.nodes_flag()]
            elif len(self.cluster.nodes) < SIZE:
                flags = self.replace_machines(done, flags)
            elif done.status:
                in_vain = 0 if done.questions else in_vain + 1
                if in_vain == 3:  # Two minutes have passed.
                    expect(not self.cluster.causes, "the true cause is not named: " +
                           ", ".join(cause.words for cause in self.cluster.causes))
                    self.restart_kubelets(done)
                self.follow_hint(done)
            else:
                self.nothing_was_overlooked()
                return
        raise Wrong(f"recover has not succeeded in {ATTEMPTS} attempts")

    def get_back(self, words, is_back):
        """`undelete` or `revert`, if the objects are not back: a second revert undoes the first."""
        is_unfinished = False  # an undelete that was killed is finished by the same command
        for _ in range(ATTEMPTS):
            if is_back() and not is_unfinished:
                return
            done = self.repair(words)
            if done.status == 0:
                return
            if done.status is None:
                is_unfinished = words[0] == "undelete"
            elif not self.switch_on(done):
                expect(is_unfinished or not is_back(),
                       f"{words[0]} has exited with status {done.status}, but has worked")
                self.follow_hint(done)
        raise Wrong(f"{words[0]} has not succeeded in {ATTEMPTS} attempts")

    def clean(self):
        """Deletes the old data, with the commands that the repairs have printed for that."""
        printed = "".join(done.output for done in self.history)
        for name in dict.fromkeys(re.findall(r"kubectl etcd-backup runs clean (\d\S*\w)", printed)):
            self.type(["runs", "clean", name])
