"""Runs the program under test, as a user without a terminal would."""
import dataclasses
import json
import os
import signal
import struct
import subprocess
from pathlib import Path

from cluster import ETCD, SSH_PORT, wait_until
from snapshot import read_snapshot

PLUGIN = os.environ["PLUGIN"]
PLAIN_PLUGIN = os.environ.get("PLAIN_PLUGIN", PLUGIN)


@dataclasses.dataclass
class Result:
    output: str
    revision: int = None  # None: the program has refused
    state: dict = None


class Program:
    def __init__(self, cluster, store, log):
        self.cluster, self.store, self.log = cluster, store, log
        self.recovered = cluster.directory / "recovered.db"
        self.environment = {
            name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.environment.update(
            PATH=os.environ["PATH"], HOME=str(cluster.directory), TMPDIR=str(cluster.directory),
            KUBECONFIG="/nowhere", AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test",
            AWS_REGION="test", ETCD_BACKUP_SSH_USER="root", ETCD_BACKUP_SSH_PORT=str(SSH_PORT),
            ETCD_BACKUP_SSH_KEY=str(cluster.key),
            ETCD_BACKUP_SSH_KNOWN_HOSTS=str(cluster.known_hosts))

    def command(self, *arguments):
        self.log("$ " + " ".join(map(str, arguments)))
        nodes = ",".join(f"{node.name}={node.host}" for node in self.cluster.nodes)
        return [PLUGIN, *map(str, arguments), "--nodes", nodes]

    def run(self, *arguments):
        done = subprocess.run(self.command(*arguments), env=self.environment, text=True,
                              timeout=600, stdin=subprocess.DEVNULL, capture_output=True)
        self.log(f"{done.stderr}[exit status {done.returncode}]")
        refused = done.returncode in (1, 2, 6) and "error: " in done.stderr
        assert not done.returncode or refused, "the program has neither succeeded nor refused"
        assert "Sanitizer" not in done.stderr, "a sanitizer has found a fault"
        return done

    def save(self):
        done = self.run("save", "--to", self.store.directory, "--plaintext", "--quiet")
        assert not done.returncode, "save has failed"

    def archive(self, index):
        """Runs `archive` until it has stored that entry."""
        before, log = self.store.segments(), self.cluster.directory / "archive.log"
        command = self.command("archive", "--to", self.store.directory, "--plaintext")
        log.write_text("")
        process = self.cluster.spawn(command, log, self.environment)
        try:
            wait_until("the entry is stored", lambda: any(
                path not in before and int(path.name.split("_")[3]) > index
                for path in self.store.segments()))
            process.terminate()
            assert not process.wait(), "archive has failed"
        finally:
            self.log(log.read_text())

    def run_until_killed(self, command, syncs, seconds_ahead):
        """It gets SIGKILL at that sync of a file or a directory: see programs/clock/fast_clock.c."""
        clock = self.cluster.directory / "clock"
        clock.mkdir(exist_ok=True)
        (clock / "offset").write_bytes(struct.pack("q", 1000 * seconds_ahead))
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", clock / "clock.so",
                        Path(__file__).parent / "../programs/clock/fast_clock.c"], check=True)
        environment = dict(self.environment, LD_PRELOAD=clock / "clock.so", FAST_CLOCK=clock,
                           KILL_AT_SYNC=str(syncs))
        done = subprocess.run([PLAIN_PLUGIN, *command[1:]], env=environment, text=True, timeout=600,
                              stdin=subprocess.DEVNULL, capture_output=True)
        self.log(f"{done.stderr}[exit status {done.returncode}, for a kill at sync {syncs}]")
        assert done.returncode == -signal.SIGKILL, "it has ended before it was killed"

    def archive_until_killed(self, syncs):
        command = self.command("archive", "--to", self.store.directory, "--plaintext")
        self.run_until_killed(command, syncs, 0)

    def prune_until_killed(self, syncs):
        """A quarter of an hour later, when the segments that were merged may go."""
        command = [PLUGIN, "prune", "--from", self.store.directory, "--keep-last", "99", "--force"]
        self.run_until_killed(command, syncs, 900)

    def recover(self, target):
        for path in self.cluster.directory.glob("recovered.db*"):
            path.unlink()
        done = self.run("save", self.recovered, "--at", target, *self.store.flags(),
                        "--etcd", ETCD / "etcd", "--etcdutl", ETCD / "etcdutl")
        if done.returncode:
            return Result(done.stderr)
        return Result(done.stderr, *read_snapshot(self.recovered))

    def history(self, *arguments):
        """The changes that it lists, or None if it refuses or says that they are incomplete."""
        done = self.run("history", *arguments, *self.store.flags(), "--output", "json")
        history = None if done.returncode else json.loads(done.stdout)
        return history["items"] if history and history["complete"] else None

    def drill_passes(self):
        port = 20000 + os.getpid() % 500 * 6
        return not self.run("drill", "--local", "--at", "last", *self.store.flags(), "--port-base",
                            port, "--etcd", ETCD / "etcd", "--etcdutl", ETCD / "etcdutl").returncode
