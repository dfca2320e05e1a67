"""The store: a directory, what has been put into it, and an S3 server for it that can fail."""
import dataclasses
import email.utils
import http.server
import threading
import time
import urllib.parse
from pathlib import Path

from cluster import address
from record import Point


@dataclasses.dataclass
class Snapshot:
    path: Path
    point: Point  # the state that it holds
    saved: float  # when it was complete
    damaged: bool = False


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Last-Modified", email.utils.formatdate(usegmt=True))
        self.send_header("ETag", '"0"')
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    def refuse(self, status):
        code = {403: "AccessDenied", 404: "NoSuchKey", 503: "SlowDown"}[status]
        self.answer(status, f"<Error><Code>{code}</Code></Error>".encode())

    def list(self, prefix):
        root = self.server.store.directory
        items = "".join(
            f"<Contents><Key>{path.relative_to(root)}</Key><Size>{path.stat().st_size}</Size>"
            "<LastModified>2020-01-01T00:00:00.000Z</LastModified></Contents>"
            for path in sorted(root.glob(prefix + "*")) if path.is_file())
        self.answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{items}"
                         "</ListBucketResult>".encode())

    def do_GET(self):
        url, store = urllib.parse.urlsplit(self.path), self.server.store
        path = store.directory / urllib.parse.unquote(url.path).removeprefix("/bucket").lstrip("/")
        if "list-type" in url.query:
            self.list(urllib.parse.parse_qs(url.query).get("prefix", [""])[0])
        elif status := store.refusal(path):
            self.refuse(status)
        elif path.is_file():
            self.answer(200, path.read_bytes())
        else:
            self.refuse(404)

    do_HEAD = do_GET


class Store:
    def __init__(self, directory):
        self.directory = directory
        self.snapshots = []
        self.archived = []  # pairs of points, between which the WAL is here for certain
        self.wal_readable = True
        self.server = None
        self.refusal = None
        directory.mkdir()

    def flags(self):
        if not self.server:
            return ["--from", self.directory]
        host, port = self.server.server_address
        return ["--from", "s3://bucket", "--s3-endpoint", f"http://{host}:{port}"]

    def segments(self):
        return sorted(self.directory.glob("*/[0-9a-f]*_*"))

    def new_snapshots(self):
        known = [snapshot.path for snapshot in self.snapshots]
        return [path for path in sorted(self.directory.glob("*.db.zst")) if path not in known]

    def refuse_segment(self, segment, status, seconds):
        """From now on the store is S3, which refuses this segment for a time from the first try."""
        tries = []

        def refusal(path):
            if path == segment:
                tries.append(time.monotonic())
                return status if tries[-1] < tries[0] + seconds else None
            return None

        self.refusal = refusal
        self.server = http.server.ThreadingHTTPServer((address(1), 0), Handler)
        self.server.store = self
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
