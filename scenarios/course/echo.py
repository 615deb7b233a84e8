"""Step 1: send each payload back. See docs/learn/course/1-echo.md."""
from node import Node

node = Node()


@node.on("echo")
def echo(request):
    raise NotImplementedError("reply with echo_ok, and the `echo` of the request")


node.run()
