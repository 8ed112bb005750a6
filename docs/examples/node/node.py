"""A starter for docs/your-node.md. It speaks the protocol, and keeps nothing yet."""

import json
import os
import sys
import threading
import time
import traceback


class Node:
    """A message of the type x goes to the method on_x, unless it answers an rpc. Handlers and tick never run at the same time."""

    def __init__(self):
        self.name = ""
        self.node_ids = []
        self.neighbors = []
        self.values = set()
        self.last_msg_id = 0
        self.callbacks = {}  # by msg_id
        self.lock = threading.Lock()

    def on_init(self, src, body):
        self.name = body["node_id"]
        self.node_ids = body["node_ids"]
        self.reply(src, body)

    def on_topology(self, src, body):
        self.neighbors = body["topology"][self.name]
        print("my neighbors are", self.neighbors, file=sys.stderr)
        self.reply(src, body)

    def on_broadcast(self, src, body):
        # Exercise 1: keep body["message"].
        self.reply(src, body)

    def on_read(self, src, body):
        self.reply(src, body, messages=list(self.values))

    def on_error(self, src, body):
        print("error from", src, body, file=sys.stderr)

    def tick(self):
        """Runs five times a second. Exercise 3 needs it."""

    def send(self, dest, **body):
        """For example: self.send("n1", type="gossip", values=[7000001])."""
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def rpc(self, dest, callback, **body):
        """Sends a request, and later calls callback with the body of the answer, which may be an error. A cut can drop either."""
        self.last_msg_id += 1
        self.callbacks[self.last_msg_id] = callback
        self.send(dest, msg_id=self.last_msg_id, **body)

    def reply(self, dest, request, **fields):
        """Answers a request of the type x with x_ok."""
        self.send(dest, type=request["type"] + "_ok", in_reply_to=request.get("msg_id"), **fields)

    def run(self):
        threading.Thread(target=self.keep_ticking, daemon=True).start()
        for line in sys.stdin:
            message = json.loads(line)
            with self.lock:
                self.handle(message["src"], message["body"])

    def handle(self, src, body):
        callback = self.callbacks.pop(body.get("in_reply_to"), None)
        method = "on_" + body["type"]
        if callback:
            callback(body)
        elif hasattr(self, method):
            getattr(self, method)(src, body)
        else:
            raise NotImplementedError("there is no method " + method)

    def keep_ticking(self):
        while True:
            time.sleep(0.2)
            with self.lock:
                try:
                    self.tick()
                except Exception:
                    traceback.print_exc()
                    os._exit(1)  # an exception alone would end only this thread


if __name__ == "__main__":
    Node().run()
