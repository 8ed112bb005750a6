#!/usr/bin/env python3
"""Publishes and reads through a peer's HTTP API. It needs no package.

    printf '21.5 °C' | python3 client.py /run/hearsay/peer.sock publish notes
    python3 client.py /run/hearsay/peer.sock read notes notes.position

The peer's socket needs no key, also at a keyed site. In an open mesh, a URL such as http://127.0.0.1:7070 works too.
"""
import base64
import http.client
import json
import socket
import sys
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode, urlsplit

ATTEMPTS = 60
TEMPORARY = (OSError, http.client.HTTPException)  # A peer that restarts has no socket for a moment.


def request(peer: str, path: str, timeout: int, body: bytes | None = None, headers: dict | None = None) -> http.client.HTTPResponse:
    """Sends a POST if there is a body, and otherwise a GET."""
    is_url = peer.startswith("http://")
    connection = http.client.HTTPConnection(urlsplit(peer).netloc if is_url else "localhost", timeout=timeout)
    if not is_url:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(timeout)
        try:
            connection.sock.connect(peer)
        except PermissionError:
            sys.exit(f"this user may not use {peer}: run as its owner or as a member of its group")
    connection.request("GET" if body is None else "POST", path, body, headers or {})
    response = connection.getresponse()
    if response.status >= 500:
        raise ConnectionError(response.read().decode().strip())
    if response.status >= 300:
        sys.exit(f"refused: {response.read().decode().strip()}")
    return response


def lines(peer: str, query: dict) -> Iterator[bytes]:
    """Yields the whole lines of a stream until it ends or fails."""
    try:
        # A quiet stream has an empty line every 15 seconds.
        with request(peer, "/subscribe?" + urlencode(query), timeout=45) as response:
            yield from (text for text in response if text.endswith(b"\n") and text.strip())
        pause("the peer has ended the stream")
    except TEMPORARY as error:
        pause(f"{peer}: {error}")


def pause(why: object) -> None:
    print(f"trying again: {why}", file=sys.stderr)
    time.sleep(1)


def publish(peer: str, topic: str, payload: bytes) -> str:
    """Returns the peer's answer. All attempts have one key, so the peer publishes only once."""
    headers = {"Idempotency-Key": str(uuid.uuid4())}
    for _ in range(ATTEMPTS):
        try:
            with request(peer, "/publish?" + urlencode({"topic": topic}), 20, payload, headers) as response:
                return response.read().decode().strip()
        except TEMPORARY as error:
            pause(f"{peer}: {error}")
    sys.exit("the peer has not acknowledged the message, which may still be delivered")


def handle(line: dict) -> None:
    if line.get("missed") or line.get("gap"):
        print("messages may be missing", file=sys.stderr)
    if "base64" in line:
        print(f"{line['topic']}: bytes {base64.b64decode(line['base64']).hex()}", flush=True)
    elif "text" in line:  # Any other line is a notice.
        print(f"{line['topic']}: {json.dumps(line['text'], ensure_ascii=False)}", flush=True)


def read(peer: str, topic: str, saved: Path) -> None:
    """Handles each message, and then saves its position. After a crash, one may come again."""
    draft = Path(f"{saved}.new")
    while True:
        query = {"topic": topic, "history": "true", "notices": "true", "keepalive": "true"}
        if saved.exists():
            query["after"] = saved.read_text()
        for text in lines(peer, query):
            line = json.loads(text)
            handle(line)
            if "position" in line:
                draft.write_text(line["position"])
                draft.replace(saved)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [peer, "publish", topic]:
            print(publish(peer, topic, sys.stdin.buffer.read()))
        case [peer, "read", topic, file]:
            read(peer, topic, Path(file))
        case _:
            sys.exit(__doc__)
