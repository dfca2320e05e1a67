#!/usr/bin/env python3
"""An API server that knows no pods, and a proxy to it, on loopback.

It reads server.crt, server.key and ca.crt in the working directory, and writes there:
  ports   those of HTTP, HTTPS, the classes Balanced and Slow, and the proxy
  log     a line for each request, without the headers in which all clients differ
Each name that the proxy is asked for is the API server.
"""
import http.server
import itertools
import os
import socket
import socketserver
import ssl
import threading

lock = threading.Lock()


def log(line):
    with lock, open("log", "a", encoding="utf-8") as out:
        out.write(line + "\n")


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        tls = isinstance(self.connection, ssl.SSLSocket)
        words = ["https" if tls else "http", self.path.split("?")[0]]
        cert = self.connection.getpeercert() if tls else None
        if cert:
            words.append("certificate=" + cert["subject"][0][0][1])
        for name, value in sorted((n.lower(), v) for n, v in self.headers.items()):
            if name == "authorization" or name.startswith("impersonate-"):
                words.append(f"{name}={value}")
        log(" ".join(words))
        self.server.before_answer()
        body = b'{"kind":"PodList","apiVersion":"v1","metadata":{},"items":[]}'
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, tls=None):
        self.tls = tls
        super().__init__(("127.0.0.1", 0), Api)

    def finish_request(self, request, client_address):
        if self.tls:
            request = self.tls.wrap_socket(request, server_side=True)
        self.RequestHandlerClass(request, client_address, self)

    def before_answer(self):
        pass

    def handle_error(self, *_):
        pass


class Balanced(Server):
    """A load balancer that sends its first client to a dead node, which stays silent."""

    first = True

    def finish_request(self, request, client_address):
        first, self.first = self.first, False
        while first and request.recv(4096):
            pass
        if not first:
            super().finish_request(request, client_address)


class Slow(Server):
    """The first handshake takes until the client has opened a second connection.

    The second handshake follows the first request, whose answer waits for the second connection's
    end.  So a client that drops the first connection gets nowhere, and one that would send its
    request twice has the time for it.
    """

    numbers = itertools.count(1)
    second_came, first_asked, second_ended = (threading.Event() for _ in range(3))

    def finish_request(self, request, client_address):
        number = next(self.numbers)
        if number == 1:
            self.second_came.wait()
            super().finish_request(request, client_address)
        elif number == 2:
            self.second_came.set()
            self.first_asked.wait()
            try:
                super().finish_request(request, client_address)
            finally:
                log("the second connection has ended")
                self.second_ended.set()

    def before_answer(self):
        if not self.first_asked.is_set():
            self.first_asked.set()
            self.second_ended.wait()


def pipe(one, other):
    try:
        while data := one.recv(65536):
            other.sendall(data)
        other.shutdown(socket.SHUT_WR)
    except OSError:
        pass


class Proxy(socketserver.StreamRequestHandler):
    """Both kinds: SOCKS5 begins with a 5, HTTP with a letter."""

    def handle(self):
        first = self.rfile.read(1)
        if first == b"\5":
            port, answer = self.socks()
        else:
            port, answer = self.connect(first)
        with socket.create_connection(("127.0.0.1", port)) as api:
            self.wfile.write(answer)
            back = threading.Thread(target=pipe, args=(api, self.connection), daemon=True)
            back.start()
            pipe(self.connection, api)
            back.join()

    def socks(self):
        self.rfile.read(self.rfile.read(1)[0])
        self.wfile.write(b"\5\0")
        kind = self.rfile.read(4)[3]
        if kind == 3:
            host = self.rfile.read(self.rfile.read(1)[0]).decode()
        else:
            host = socket.inet_ntoa(self.rfile.read(4))
        port = int.from_bytes(self.rfile.read(2), "big")
        log(f"socks5 {host}:{port}")
        return port, b"\5\0\0\1\0\0\0\0\0\0"

    def connect(self, first):
        method, target, _ = (first + self.rfile.readline()).decode().split(" ")
        words = ["proxy", method, target]
        while (line := self.rfile.readline().decode().strip()) != "":
            if line.lower().startswith(("proxy-authorization", "authorization", "impersonate-")):
                words.append(line.replace(" ", ""))
        log(" ".join(words))
        return int(target.rsplit(":", 1)[1]), b"HTTP/1.1 200 OK\r\n\r\n"


class ProxyServer(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def handle_error(self, *_):
        pass


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("server.crt", "server.key")
context.load_verify_locations("ca.crt")
context.verify_mode = ssl.CERT_OPTIONAL
servers = [Server(), Server(context), Balanced(context), Slow(context),
           ProxyServer(("127.0.0.1", 0), Proxy)]
for server in servers:
    threading.Thread(target=server.serve_forever).start()
with open("ports.new", "w", encoding="utf-8") as ports:
    print(*(server.server_address[1] for server in servers), file=ports)
os.rename("ports.new", "ports")
threading.Event().wait()  # once the main thread has ended, Python starts no other
