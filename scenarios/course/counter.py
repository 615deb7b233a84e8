"""Step 3: a counter that every node can change. See docs/learn/course/3-counter.md."""
from node import Node

node = Node()


@node.on("add")
def add(request):
    raise NotImplementedError("count request['delta'], which may be negative, and reply with add_ok")


@node.on("read")
def read(request):
    raise NotImplementedError("reply with read_ok and the `value` that this node knows")


@node.every(0.25)
def gossip():
    """Tell node.peers what you know. Add a handler that merges it."""


node.run()
