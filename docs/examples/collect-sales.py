#!/usr/bin/env python3
"""Stores each sale once in sales.db, and exits at any error. See docs/guides/events.md."""
import http.client
import json
import socket
import sqlite3
import sys
from urllib.parse import urlencode

db = sqlite3.connect("sales.db")
db.executescript("""
    CREATE TABLE IF NOT EXISTS sales (id TEXT PRIMARY KEY, machine TEXT, time TEXT, body TEXT);
    CREATE TABLE IF NOT EXISTS conflicts (id TEXT, machine TEXT, time TEXT, body TEXT, UNIQUE (id, body));
    CREATE TABLE IF NOT EXISTS reader (one INTEGER PRIMARY KEY, position TEXT);
""")
query = {"topic": "sales/#", "name": "sales", "notices": "true", "keepalive": "true"}
saved = db.execute("SELECT position FROM reader").fetchone()
query.update({"after": saved[0]} if saved else {"history": "true"})


def request(method, path, body=None):
    peer = http.client.HTTPConnection("localhost")
    peer.sock = socket.socket(socket.AF_UNIX)
    peer.sock.settimeout(45)  # a quiet stream has an empty line every 15 seconds
    peer.sock.connect("/run/hearsay/peer.sock")
    peer.request(method, path, body, {"Hearsay-Confirm": "true"})
    response = peer.getresponse()
    if response.status != 200:
        sys.exit(response.read().decode())
    return response


stream = request("GET", "/subscribe?" + urlencode(query))
done = {"stream": stream.headers["Hearsay-Stream"], "messages": 0}
for line in stream:
    if not line.strip():
        continue
    event = json.loads(line)
    if event.get("missed") or event.get("gap"):
        print("sales may be missing:", event.get("missed", "an unknown number"), file=sys.stderr)
    conflict = False
    try:
        with db:  # one transaction: the sale and the position, or neither
            if "text" in event:
                key = event.get("headers", {}).get("retry-of") or event.get("key") or event["id"]
                row = (key, event["name"], event["time"], event["text"])
                db.execute("INSERT OR IGNORE INTO sales VALUES (?, ?, ?, ?)", row)
                if db.execute("SELECT body FROM sales WHERE id = ?", row[:1]).fetchone() != row[3:]:
                    conflict = db.execute("INSERT OR IGNORE INTO conflicts VALUES (?, ?, ?, ?)", row).rowcount
            if "position" in event:
                db.execute("REPLACE INTO reader VALUES (1, ?)", (event["position"],))
    except Exception as error:
        request("POST", "/handled", json.dumps({**done, "error": repr(error)}))
        raise
    if "id" in event:
        done.update(messages=done["messages"] + 1, position=event.get("position"))
        request("POST", "/handled", json.dumps(done))
    if conflict:
        error = f"given up: another sale has the key {row[0]!r}, so this one is in the table conflicts"
        print(error, file=sys.stderr)
        request("POST", "/handled", json.dumps({**done, "error": error}))
sys.exit("the peer has ended the stream")
