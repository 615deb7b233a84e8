"""Step 3: a PN-counter. Each node counts its own adds, and all gossip all counts."""
from node import Node

node = Node()
counts = {}  # "n1+": the sum of n1's positive adds; "n1-": that of its negative ones


@node.on("add")
def add(request):
    name = node.id + ("-" if request["delta"] < 0 else "+")
    counts[name] = counts.get(name, 0) + abs(request["delta"])
    node.reply(request, "add_ok")


@node.on("read")
def read(request):
    value = sum(-count if name.endswith("-") else count for name, count in counts.items())
    node.reply(request, "read_ok", value=value)


@node.every(0.25)
def gossip():
    for peer in node.peers:
        node.send(peer, "counts", counts=counts)


@node.on("counts")
def merge(message):
    for name, count in message["counts"].items():
        counts[name] = max(counts.get(name, 0), count)


node.run()
