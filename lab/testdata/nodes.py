"""Solutions and wrong nodes for the tests, built on the manual's starter. The argument names the class to run."""

import collections
import json
import os
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../../docs/examples/node"))
from node import Node


class Keep(Node):
    """Solves exercise 1."""

    def on_broadcast(self, src, body):
        self.learn(src, [body["message"]])
        self.reply(src, body)

    def learn(self, src, values):
        new = set(values) - self.values
        self.values |= new
        for neighbor in self.neighbors:
            if new and neighbor != src:
                self.pass_on(neighbor, new)

    def pass_on(self, neighbor, values):
        pass


class Flood(Keep):
    """Solves exercise 2."""

    def pass_on(self, neighbor, values):
        self.send(neighbor, type="gossip", values=list(values))

    def on_gossip(self, src, body):
        self.learn(src, body["values"])


class Retry(Flood):
    """Solves exercise 3."""

    unacknowledged = collections.defaultdict(set)

    def pass_on(self, neighbor, values):
        self.unacknowledged[neighbor] |= values
        super().pass_on(neighbor, values)

    def on_gossip(self, src, body):
        super().on_gossip(src, body)
        self.reply(src, body, values=body["values"])

    def on_gossip_ok(self, src, body):
        self.unacknowledged[src] -= set(body["values"])

    def tick(self):
        for neighbor, values in self.unacknowledged.items():
            if values:
                self.send(neighbor, type="gossip", values=list(values))


class Batch(Retry):
    """Solves exercise 4."""

    def pass_on(self, neighbor, values):
        self.unacknowledged[neighbor] |= values


class Recover(Batch):
    """Solves exercise 5."""

    greeted = set()

    def tick(self):
        super().tick()
        for neighbor in set(self.neighbors) - self.greeted:
            self.send(neighbor, type="hello")

    def on_hello(self, src, body):
        self.pass_on(src, self.values)
        self.reply(src, body)

    def on_hello_ok(self, src, body):
        self.greeted.add(src)


class Encoded(Flood):
    def pass_on(self, neighbor, values):
        super().pass_on(neighbor, [hex(value) for value in values])

    def on_gossip(self, src, body):
        self.learn(src, [int(value, 16) for value in body["values"]])


class Markup(Flood):
    text = "<img src=x onerror=alert(1)>"

    def pass_on(self, neighbor, values):
        print(self.text, file=sys.stderr)
        print(self.text, flush=True)
        self.send(neighbor, type="gossip", values=list(values), note=self.text)


class Logs(Flood):
    """Logs each message that it sends, and each request of the client, as Maelstrom's libraries do."""

    def send(self, dest, **body):
        print("Sent", json.dumps({"dest": dest, "body": body}), file=sys.stderr)
        super().send(dest, **body)

    def reply(self, dest, request, **fields):
        print("Received", json.dumps({"src": dest, "body": request}), file=sys.stderr)
        super().reply(dest, request, **fields)


class Invents(Flood):
    def on_read(self, src, body):
        self.reply(src, body, messages=[42, *self.values])


class Chatty(Flood):
    def on_broadcast(self, src, body):
        print("got a value")
        super().on_broadcast(src, body)


class Unflushed(Flood):
    out = open(1, "w", closefd=False)

    def send(self, dest, **body):
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), file=self.out)

    def run(self):
        super().run()
        self.out.flush()


class NoInitOk(Flood):
    def on_init(self, src, body):
        pass


class UnknownDest(Flood):
    def on_broadcast(self, src, body):
        self.send("n99", type="gossip")
        super().on_broadcast(src, body)


class Crashes(Flood):
    def on_broadcast(self, src, body):
        self.values.add(body["mesage"])


class CrashesInTick(Keep):
    def tick(self):
        if self.values:
            raise ValueError("in tick")


class StopsReading(Flood):
    def on_read(self, src, body):
        super().on_read(src, body)
        if self.values:
            time.sleep(600)


class EndlessLine(Flood):
    def on_broadcast(self, src, body):
        while True:
            sys.stdout.write("x" * 4096)


class Storm(Flood):
    def on_broadcast(self, src, body):
        super().on_broadcast(src, body)
        line = json.dumps({"src": self.name, "dest": self.neighbors[0], "body": {"type": "gossip", "values": []}})
        while True:
            print(line)


class OtherWorkload(Node):
    def on_broadcast(self, src, body):
        self.send(src, type="error", in_reply_to=body["msg_id"], code=10, text="only echo")


class Skips(Flood):
    """Leaves one read unanswered."""

    skipped = False

    def on_read(self, src, body):
        if self.values and not self.skipped:
            self.skipped = True
        else:
            super().on_read(src, body)


class KeepsFields(Flood):
    def on_broadcast(self, src, body):
        self.learn(src, [body["message"]])
        self.reply(src, body, message=body["message"])


class Falsy(Flood):
    def learn(self, src, values):
        super().learn(src, [value for value in values if value])


class Star(Batch):
    """Solves challenges 3a to 3e: all values go through n0."""

    def on_topology(self, src, body):
        self.neighbors = [name for name in body["topology"] if (name == "n0") != (self.name == "n0")]
        self.reply(src, body)

    def pass_on(self, neighbor, values):
        super().pass_on(neighbor, values)
        if self.name != "n0":
            self.send(neighbor, type="gossip", values=list(values))


class Echo(Node):
    def on_echo(self, src, body):
        self.reply(src, body, echo=body["echo"])


class Shouts(Node):
    def on_echo(self, src, body):
        self.reply(src, body, echo=body["echo"].upper())


class IDs(Node):
    def on_generate(self, src, body):
        self.reply(src, body, id=[self.name, body["msg_id"]])


class IDsWithoutName(Node):
    def on_generate(self, src, body):
        self.reply(src, body, id=body["msg_id"])


class CountsAlone(Node):
    totals = collections.Counter()

    def on_add(self, src, body):
        self.totals[self.name] += body["delta"]
        self.reply(src, body)

    def on_read(self, src, body):
        self.reply(src, body, value=sum(self.totals.values()))


class CountsByGossip(CountsAlone):
    """Solves challenge 4 without a service."""

    def tick(self):
        for other in set(self.node_ids) - {self.name}:
            self.send(other, type="total", value=self.totals[self.name])

    def on_total(self, src, body):
        self.totals[src] = max(self.totals[src], body["value"])


class LogsAlone(Node):
    """Solves challenge 5a."""

    def __init__(self):
        super().__init__()
        self.logs = {}
        self.commits = {}

    def on_send(self, src, body):
        log = self.logs.setdefault(body["key"], [])
        log.append([len(log), body["msg"]])
        self.reply(src, body, offset=len(log) - 1)

    def on_poll(self, src, body):
        self.reply(src, body, msgs={key: self.logs.get(key, [])[start:] for key, start in body["offsets"].items()})

    def on_commit_offsets(self, src, body):
        self.commits.update(body["offsets"])
        self.reply(src, body)

    def on_list_committed_offsets(self, src, body):
        self.reply(src, body, offsets={key: self.commits[key] for key in body["keys"] if key in self.commits})


class LogsAtLeader(LogsAlone):
    """Solves challenge 5b: n0 has all logs, and the others forward their requests to it."""

    def handle(self, src, body):
        if self.name in ("", "n0") or not src.startswith("c"):
            super().handle(src, body)
            return
        request = {field: value for field, value in body.items() if field != "msg_id"}
        self.rpc("n0", lambda answer: self.send(src, **{**answer, "in_reply_to": body["msg_id"]}), **request)


class TransactsAlone(Node):
    """Solves challenge 6a."""

    def __init__(self):
        super().__init__()
        self.registers = {}  # each has a version and a value
        self.clock = 0

    def execute(self, steps):
        self.clock += 1
        for step in steps:
            if step[0] == "w":
                self.registers[step[1]] = [[self.clock, self.name], step[2]]
            else:
                step[2] = self.registers.get(step[1], [None, None])[1]
        return steps

    def on_txn(self, src, body):
        self.reply(src, body, txn=self.execute(body["txn"]))


class TransactsByGossip(TransactsAlone):
    """Solves challenges 6b and 6c: the newest write of a key wins."""

    def tick(self):
        for other in set(self.node_ids) - {self.name}:
            self.send(other, type="registers", registers=list(self.registers.items()))

    def on_registers(self, src, body):
        for key, register in body["registers"]:
            self.registers[key] = max(self.registers.get(key, register), register)
            self.clock = max(self.clock, register[0][0])


class AbortsTooLate(TransactsByGossip):
    """Aborts its first transactions that write, but keeps their writes, and lets each read of such a key return them."""

    def __init__(self):
        super().__init__()
        self.aborted = {}

    def on_txn(self, src, body):
        steps = self.execute(body["txn"])
        if len(self.aborted) < 3 and any(kind == "w" for kind, _, _ in steps):
            self.aborted.update({key: value for kind, key, value in steps if kind == "w"})
            self.send(src, type="error", code=30, in_reply_to=body["msg_id"])
            return
        self.reply(src, body, txn=[[kind, key, self.aborted.get(key, value) if kind == "r" else value] for kind, key, value in steps])


class CountsInStore(Node):
    """Solves challenge 4 with one key of seq-kv."""

    def on_add(self, src, body):
        def swap(answer):
            old = answer.get("value", 0)
            self.rpc("seq-kv", finish, type="cas", key="sum", to=old + body["delta"], create_if_not_exists=True, **{"from": old})

        def finish(answer):
            if answer["type"] == "cas_ok":
                self.reply(src, body)
            else:
                self.on_add(src, body)

        self.rpc("seq-kv", swap, type="read", key="sum")

    def on_read(self, src, body):
        self.rpc("seq-kv", lambda _: self.read_sum(src, body), type="write", key=self.name, value=body["msg_id"])

    def read_sum(self, src, body):
        self.rpc("seq-kv", lambda answer: self.reply(src, body, value=answer.get("value", 0)), type="read", key="sum")


class StoresInService(Node):
    """Passes the workload lin-kv, by leaving the work to the service of that name."""

    service = "lin-kv"

    def on_read(self, src, body):
        def pass_back(answer):
            self.send(src, **{**answer, "in_reply_to": body["msg_id"]})

        self.rpc(self.service, pass_back, **{name: body[name] for name in body if name != "msg_id"})

    on_write = on_cas = on_read


class StoresInSeqKV(StoresInService):
    service = "seq-kv"


class Forks(Flood):
    """Starts a child, and a grandchild in a session of its own. They all hold the file of the second argument open."""

    def on_init(self, src, body):
        self.file = open(sys.argv[2], "w")
        subprocess.Popen(["sleep", "120"], stdout=self.file)
        subprocess.run("sleep 120 &", shell=True, stdout=self.file, start_new_session=True)
        super().on_init(src, body)

    def run(self):
        super().run()
        time.sleep(600)


globals()[sys.argv[1]]().run()
