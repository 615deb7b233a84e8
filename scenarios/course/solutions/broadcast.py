"""Step 2: tell the neighbours each value, until they have acknowledged it."""
from node import Node

node = Node()
values = set()
owed = {}  # for each neighbour, the values that it has not acknowledged


def learn(new, source):
    for neighbour, missing in owed.items():
        if neighbour != source:
            missing.update(new - values)
    values.update(new)


@node.on("topology")
def topology(request):
    owed.update({neighbour: set() for neighbour in request["topology"][node.id]})
    node.reply(request, "topology_ok")


@node.on("broadcast")
def broadcast(request):
    learn({request["message"]}, request.src)
    node.reply(request, "broadcast_ok")


@node.on("read")
def read(request):
    node.reply(request, "read_ok", messages=sorted(values))


@node.every(0.1)
def gossip():
    for neighbour, missing in owed.items():
        if missing:
            node.send(neighbour, "gossip", values=sorted(missing))


@node.on("gossip")
def on_gossip(message):
    learn(set(message["values"]), message.src)
    node.send(message.src, "gossip_ok", values=message["values"])


@node.on("gossip_ok")
def on_gossip_ok(message):
    owed[message.src].difference_update(message["values"])


node.run()
