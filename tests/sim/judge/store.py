"""A small store with selectable bugs, as a TCP server: store.py BUG NODE.

n1 keeps the data in a log, and the other nodes forward requests to it. Most bugs
begin with the first restart. broken_store.cc is the same store in C++, and
matrix_test.py describes the bugs.
"""
import os
import socket
import socketserver
import sys
import threading
import time

REFUSED = "!"
FROM_THE_START = ("leader-only", "noisy", "collects-garbage", "follower-warms-up", "follower-warms-up-once",
                  "follower-stalls-once", "follower-hangs-once")


class Store:
    def __init__(self, bug, node):
        restarted = os.path.exists("started")
        self.bug = bug if restarted or bug in FROM_THE_START else "sound"
        self.restarted = restarted
        self.node = node
        self.log = open("log", "a+", encoding="ascii")
        open("started", "w", encoding="ascii").close()
        os.sync()
        if self.bug == "slow-start":
            time.sleep(8)
        if self.bug == "followers-hang" and node != "n1":
            time.sleep(1e6)
        self.log.seek(0)
        records = [line.split() for line in self.log.read().splitlines()]
        kept = {"forgets": [], "loses-tail": records[:-8], "rolls-back": records[::-1]}.get(self.bug, records)
        self.data = dict(kept)
        self.old_keys = set(self.data)
        self.began = time.monotonic()
        self.writes = 0
        if node == "n3" and (self.bug == "follower-keeps-exiting"
                             or (self.bug == "follower-exits-once" and not os.path.exists("exited"))):
            open("exited", "w", encoding="ascii").close()
            threading.Timer(3, os._exit, [1]).start()

    def is_out_of_service(self):
        """For the bugs of hidden_defects_test.py. May block."""
        age = time.monotonic() - self.began
        if self.node != "n3":
            return False
        if age > 1 and not self.restarted:
            time.sleep({"follower-stalls-once": max(0, 4 - age), "follower-hangs-once": 1e6}.get(self.bug, 0))
        return {"follower-warms-up": age < 2, "follower-warms-up-once": age < 2 or self.restarted}.get(self.bug, False)

    def intercept(self, key, value):
        """The response of a follower that does not forward, or None."""
        self.writes += 1
        if self.is_out_of_service():
            return REFUSED
        time.sleep(0.3 if (self.node, self.bug) == ("n3", "follower-slow") else 0)
        if (self.node, self.bug) == ("n3", "follower-flaky") and self.writes % 2:
            return REFUSED
        if (self.node, self.bug) == ("n3", "follower-lacks-keys") and key[0] == "k" and not value:
            return REFUSED
        if (self.node, self.bug) == ("n3", "follower-is-full") and key != "ready" and value:
            return REFUSED
        if self.bug == "leader-only" or (self.node, self.bug) == ("n3", "follower-refuses"):
            return REFUSED
        if (self.node, self.bug) == ("n3", "follower-is-empty") and not value:
            return ""
        if (self.node, self.bug) == ("n3", "follower-drops-writes") and value:
            return value
        return None

    def execute(self, key, value):
        """Runs on n1. An empty value means a read."""
        age = time.monotonic() - self.began
        time.sleep({"slow": 0.3, "stalls": 3 - age % 3 if age % 3 > 0.6 else 0}.get(self.bug, 0))
        self.writes += bool(value)
        refuses_write = {"most-writes-fail": self.writes % 100, "some-writes-fail": self.writes % 3 == 0,
                         "few-writes-fail": self.writes % 7 == 0, "noisy": self.writes % 3 == 0,
                         "old-keys-frozen": key in self.old_keys}.get(self.bug)
        refuses = {"long-outage": age < 8, "relapses": age > 1.5, "reads-fail": not value,
                   "collects-garbage": age % 3 > 2.2}.get(self.bug)
        if refuses or (value and refuses_write):
            return REFUSED
        if value and not (self.bug == "old-keys-ignored" and key in self.old_keys):
            print(key, value, file=self.log, flush=True)
            os.fsync(self.log.fileno())
            self.data[key] = value
        return self.data.get(key, "")


def main():
    store, lock = Store(*sys.argv[1:]), threading.Lock()

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            leader = None
            for line in self.rfile:
                key, _, value = line.decode().strip().partition(" ")
                if store.node == "n1":
                    with lock:
                        response = store.execute(key, value)
                elif (response := store.intercept(key, value)) is None:
                    leader = leader or socket.create_connection(("n1", 7000), 1)
                    leader.sendall(line)
                    if not (received := leader.recv(999)):
                        return
                    response = received.decode().strip()
                self.wfile.write(response.encode() + b"\n")

    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()


if __name__ == "__main__":
    main()
