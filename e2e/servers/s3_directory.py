#!/usr/bin/env python3
"""The least of S3 that reads and prunes a directory, far away, and notes each request.

s3_directory.py DIRECTORY REQUESTS ROUND-TRIP-MS [CERTIFICATE KEY]

Prints its port.  DIRECTORY/NAME is the bucket NAME.  The file REQUESTS gets a line for each connection
("CONNECT") and request ("LIST", "GET KEY", ...).  A new connection costs two round trips more, as TCP
and TLS do.  It checks no signature.
"""
import http.server
import os
import re
import ssl
import sys
import time
import urllib.parse

root, round_trip = sys.argv[1], int(sys.argv[3]) / 1000
requests = os.open(sys.argv[2], os.O_WRONLY | os.O_CREAT | os.O_APPEND)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def setup(self):
        self.note("CONNECT", 2)
        super().setup()

    def note(self, what, trips=1):
        os.write(requests, what.encode() + b"\n")
        time.sleep(trips * round_trip)

    def answer(self, status, body=b""):
        head = (f"HTTP/1.1 {status} -\r\nContent-Length: {len(body)}\r\nETag: \"0\"\r\n"
                "Last-Modified: Wed, 01 Jan 2020 00:00:00 GMT\r\n\r\n")
        self.wfile.write(head.encode() + (b"" if self.command == "HEAD" else body))

    def list(self, bucket, query):
        prefix, after = query.get("prefix", ""), query.get("continuation-token", "")
        below = prefix[:prefix.rfind("/") + 1]
        directory = f"{bucket}/{below}"
        names = sorted(name for name in (os.listdir(directory) if os.path.isdir(directory) else [])
                       if name > after and (below + name).startswith(prefix))
        items = "".join(
            f"<Contents><Key>{below}{name}</Key><Size>{os.path.getsize(directory + name)}</Size>"
            "<LastModified>2020-01-01T00:00:00.000Z</LastModified></Contents>"
            for name in names[:1000] if os.path.isfile(directory + name))
        more = len(names) > 1000
        token = f"<NextContinuationToken>{names[999]}</NextContinuationToken>" if more else ""
        self.answer(200, f"<ListBucketResult><IsTruncated>{str(more).lower()}</IsTruncated>"
                         f"{token}{items}</ListBucketResult>".encode())

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        path, query = root + urllib.parse.unquote(url.path), dict(urllib.parse.parse_qsl(url.query))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.note("LIST" if "list-type" in query else f"{self.command} {url.path}")
        if "list-type" in query:
            self.list(path, query)
        elif self.command in ("POST", "DELETE"):
            keys = re.findall("<Key>(.*?)</Key>", body)
            for name in [f"{path}/{key}" for key in keys] or [path]:
                if os.path.isfile(name):
                    os.unlink(name)
            self.answer(200, b"<DeleteResult/>")
        elif os.path.isfile(path):
            with open(path, "rb") as file:
                self.answer(200, file.read())
        else:
            self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")

    do_GET = do_HEAD = do_POST = do_DELETE = serve


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, client_address):
        pass  # a client may hang up on what it has fetched ahead


server = Server(("127.0.0.1", 0), Handler)
if sys.argv[4:]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*sys.argv[4:])
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
print(server.server_address[1], flush=True)
server.serve_forever()
