"""Step 1: send each payload back."""
from node import Node

node = Node()


@node.on("echo")
def echo(request):
    node.reply(request, "echo_ok", echo=request["echo"])


node.run()
