"""What every program of the course needs: messages, timers and a log.

A node reads one JSON message from each line of stdin, and writes its own to
stdout. There is one thread, so a handler is never interrupted.
"""
import heapq
import json
import os
import select
import time

# Codes of errors. All but TIMEOUT say that the request had no effect.
TIMEOUT, UNAVAILABLE, KEY_DOES_NOT_EXIST, PRECONDITION_FAILED, TXN_CONFLICT = 0, 11, 20, 22, 30


class Message(dict):
    """The body of a message. `src` is its sender."""
    src = ""


class Node:
    def __init__(self):
        self.id = None   # "n2"
        self.ids = []    # all nodes, in the same order on each
        self.peers = []  # the others
        self._handlers = {"init": self._init}
        self._at_start = []
        self._callbacks = {}
        self._timers = []
        # A reply to an earlier start of this node must not match a new request.
        self._count = time.time_ns() // 1000 % 10**15

    # ---- what your program does: use these as decorators ----

    def on(self, *types):
        """The function gets each Message of these types."""
        def add(handler):
            self._handlers.update(dict.fromkeys(types, handler))
            return handler
        return add

    def on_start(self, function):
        """The function runs at every start, when `id` and `peers` are known."""
        self._at_start.append(function)
        return function

    def every(self, seconds):
        """The function runs again and again."""
        def add(function):
            def tick():
                self.after(seconds, tick)
                function()
            self.on_start(lambda: self.after(seconds, tick))
            return function
        return add

    def after(self, seconds, function):
        """The function runs once."""
        self._count += 1
        heapq.heappush(self._timers, (time.monotonic() + seconds, self._count, function))

    # ---- messages. Any of them may be lost, late, or arrive twice ----

    def send(self, dest, type, **fields):
        line = json.dumps({"src": self.id, "dest": dest, "body": {"type": type, **fields}})
        os.write(1, line.encode() + b"\n")

    def reply(self, request, type, **fields):
        self.send(request.src, type, in_reply_to=request["msg_id"], **fields)

    def refuse(self, request, code, text):
        self.reply(request, "error", code=code, text=text)

    def call(self, dest, type, on_reply, **fields):
        """Sends a request. `on_reply` gets the first reply, if one comes."""
        self._count += 1
        self._callbacks[self._count] = on_reply
        self.send(dest, type, msg_id=self._count, **fields)

    # ---- what the report shows ----

    def log(self, text):
        os.write(2, f"{text}\n".encode())

    def state(self, name):
        """Names the state of this node. Faults can aim at a "leader"."""
        self.log(f"wringer-state {name}")

    def agree(self, fact, value):
        """The run fails if any node ever gives this fact another value."""
        self.log(f"wringer-agree {fact} = {value}")

    # ---- the loop ----

    def run(self):
        unread = b""
        while True:
            wait = max(0, self._timers[0][0] - time.monotonic()) if self._timers else None
            if select.select([0], [], [], wait)[0]:
                data = os.read(0, 1 << 16)
                if not data:
                    return
                *lines, unread = (unread + data).split(b"\n")
                for line in lines:
                    self._take(json.loads(line))
            while self._timers and self._timers[0][0] <= time.monotonic():
                heapq.heappop(self._timers)[2]()

    def _take(self, envelope):
        message = Message(envelope["body"])
        message.src = envelope["src"]
        if "in_reply_to" in message:
            self._callbacks.pop(message["in_reply_to"], lambda _: None)(message)
        elif message["type"] in self._handlers:
            self._handlers[message["type"]](message)
        else:
            raise NotImplementedError(f"no handler for the type {message['type']}")

    def _init(self, request):
        self.id, self.ids = request["node_id"], request["node_ids"]
        self.peers = [other for other in self.ids if other != self.id]
        for function in self._at_start:
            function()
        self.reply(request, "init_ok")


def execute(data, request):
    """Does a read, write or cas on the dict `data`. Returns the body of the reply."""
    key = str(request["key"])
    if request["type"] == "write":
        data[key] = request["value"]
        return {"type": "write_ok"}
    if key not in data:
        return {"type": "error", "code": KEY_DOES_NOT_EXIST}
    if request["type"] == "read":
        return {"type": "read_ok", "value": data[key]}
    if data[key] != request["from"]:
        return {"type": "error", "code": PRECONDITION_FAILED}
    data[key] = request["to"]
    return {"type": "cas_ok"}
