#!/usr/bin/env python3
"""Serves the working folder, and the local peer's values under board/ at /events. See docs/guides/dashboard.md."""
import http.client
import http.server
import socket

STREAM = "/subscribe?topic=board/%23&current=true&notices=true&positions=1h"
HOSTS = {"localhost:8080", "127.0.0.1:8080"}  # other names are refused, against DNS rebinding


class Board(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Host"] not in HOSTS:
            return self.send_error(403)
        if self.path != "/events":
            return super().do_GET()
        peer = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as peer.sock:
            peer.sock.connect("/run/hearsay/peer.sock")
            peer.request("GET", STREAM, headers={"Accept": "text/event-stream"})
            with peer.getresponse() as stream:
                self.send_response(stream.status)
                self.send_header("Content-Type", stream.headers["Content-Type"])
                self.end_headers()
                try:
                    for line in stream:
                        self.wfile.write(line)
                except ConnectionError:
                    pass  # the browser has left


http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Board).serve_forever()
