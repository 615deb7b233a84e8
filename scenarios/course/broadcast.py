"""Step 2: every node learns every value. See docs/learn/course/2-broadcast.md."""
from node import Node

node = Node()
values = set()
neighbours = []


@node.on("topology")
def topology(request):
    neighbours[:] = request["topology"][node.id]
    node.reply(request, "topology_ok")


@node.on("read")
def read(request):
    node.reply(request, "read_ok", messages=sorted(values))


@node.on("broadcast")
def broadcast(request):
    raise NotImplementedError("keep request['message'], reply with broadcast_ok, and see that the others learn it")


@node.every(0.1)
def gossip():
    """Send what your neighbours may lack. Add handlers for your own types of message."""


node.run()
