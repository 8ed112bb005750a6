#!/usr/bin/env python3
"""Publishes and reads through a peer's HTTP API. It needs the package requests.

    printf '21.5 °C' | python3 client.py http://127.0.0.1:7070 publish notes
    python3 client.py http://127.0.0.1:7070 read notes notes.position
"""
import base64
import json
import sys
import time
import uuid
from pathlib import Path

import requests

ATTEMPTS = 60
# These errors can pass. Others, such as a malformed address, cannot.
TEMPORARY = (requests.ConnectionError, requests.Timeout, requests.exceptions.ChunkedEncodingError)

session = requests.Session()
session.trust_env = False  # A proxy for the internet cannot reach the LAN.


def check(response: requests.Response) -> None:
    if response.status_code >= 500:
        raise requests.ConnectionError(response.text.strip())
    if not response.ok:
        sys.exit(f"refused: {response.text.strip()}")


def pause(why: object) -> None:
    print(f"trying again: {why}", file=sys.stderr)
    time.sleep(1)


def publish(peer: str, topic: str, payload: bytes) -> str:
    """Returns the peer's answer. All attempts have one key, so the peer publishes only once."""
    headers = {"Idempotency-Key": str(uuid.uuid4())}
    for _ in range(ATTEMPTS):
        try:
            response = session.post(f"{peer}/publish", params={"topic": topic}, data=payload, headers=headers, timeout=20)
            check(response)
            return response.text.strip()
        except TEMPORARY as error:
            pause(error)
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
        try:
            # A quiet stream has an empty line every 15 seconds.
            with session.get(f"{peer}/subscribe", params=query, stream=True, timeout=45) as response:
                check(response)
                for text in response.iter_lines(chunk_size=None):
                    line = json.loads(text or "{}")
                    handle(line)
                    if "position" in line:
                        draft.write_text(line["position"])
                        draft.replace(saved)
            pause("the peer has ended the stream")
        except TEMPORARY as error:
            pause(error)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [peer, "publish", topic]:
            print(publish(peer, topic, sys.stdin.buffer.read()))
        case [peer, "read", topic, file]:
            read(peer, topic, Path(file))
        case _:
            sys.exit(__doc__)
