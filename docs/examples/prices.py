#!/usr/bin/env python3
"""A shop's price list, on the kept values of the peer that runs on this machine.

    prices.py set ITEM PRICE
    prices.py remove ITEM
    prices.py list
    prices.py watch          prints the whole list, and again after each change

It talks to the peer's Unix socket, so it needs no key, also in a keyed mesh. PEER_SOCKET names the socket.
"""
import http.client
import json
import os
import socket
import sys
import time
from urllib.parse import quote, urlencode

SOCKET = os.environ.get("PEER_SOCKET", "/run/hearsay/peer.sock")
PREFIX = "prices/"


class Peer(http.client.HTTPConnection):
    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(45)  # three times the pause between keep-alives
        self.sock.connect(SOCKET)


def call(method, path, body=None, **query):
    peer = Peer("localhost")
    peer.request(method, path + "?" + urlencode(query, quote_via=quote), body)
    response = peer.getresponse()
    if response.status != 200:
        raise OSError(f"{response.status} {response.read().decode().strip()}")
    return response


def set_price(item, price=""):
    """An empty price deletes the value."""
    call("POST", "/publish", price.encode(), topic=PREFIX + item, keep="true")


def show(prices):
    print(json.dumps(prices, sort_keys=True), flush=True)


def list_prices():
    values = json.load(call("GET", "/values", topic=PREFIX + "#"))
    show({value["topic"][len(PREFIX):]: value["text"] for value in values})


def follow(known):
    """Shows the current prices and then their changes, until the stream ends.

    known has the version and the price of each item. The price of a deleted one is empty.
    """
    came = set()
    live = False
    stream = call("GET", "/subscribe", topic=PREFIX + "#", current="true", deletions="true",
                  notices="true", keepalive="true", positions="1h")
    for line in stream:
        if not line.strip():
            continue
        event = json.loads(line)
        changed = False
        if event.get("kept"):
            item = event["topic"][len(PREFIX):]
            came.add(item)
            # A peer that has restarted may lag, and show an older price.
            changed = item not in known or event["version"] > known[item][0]
            if changed:
                known[item] = (event["version"], event["text"])
        if "live" in event:
            live = changed = True
            # A missing item is not deleted, unless the peer may have forgotten that.
            if any(price and item not in came and version < event.get("forgotten", "") for item, (version, price) in known.items()):
                known.clear()
                return
        if live and changed:
            show({item: price for item, (_, price) in known.items() if price})


def watch():
    """Each stream begins with the current prices, so there is no position to keep."""
    known = {}
    while True:
        try:
            follow(known)
        except BrokenPipeError:
            return  # nobody reads the list any more
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(f"{SOCKET}: {error}; trying again", file=sys.stderr)
        time.sleep(1)


def main(args):
    commands = {("set", 2): set_price, ("remove", 1): set_price, ("list", 0): list_prices, ("watch", 0): watch}
    command = commands.get((args[0], len(args) - 1)) if args else None
    if command is None:
        sys.exit(__doc__)
    try:
        command(*args[1:])
    except OSError as error:
        sys.exit(f"{SOCKET}: {error}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main(sys.argv[1:])
