"""The workload g-set. Each node sends its whole set to the others."""
from node import Node

node = Node()
elements = set()


@node.on("add")
def add(request):
    elements.add(request["element"])
    node.reply(request, "add_ok")


@node.on("read")
def read(request):
    node.reply(request, "read_ok", value=sorted(elements))


@node.every(0.5)
def gossip():
    for peer in node.peers:
        node.send(peer, "elements", elements=sorted(elements))


@node.on("elements")
def merge(message):
    elements.update(message["elements"])


node.run()
