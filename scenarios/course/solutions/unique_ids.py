"""The workload unique-ids. A counter alone would begin again after a crash."""
import itertools
import os

from node import Node

node = Node()
start = os.urandom(12).hex()
numbers = itertools.count()


@node.on("generate")
def generate(request):
    node.reply(request, "generate_ok", id=f"{node.id}-{start}-{next(numbers)}")


node.run()
