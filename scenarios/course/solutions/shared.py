"""A value that all nodes share, in the service lin-kv."""
from node import KEY_DOES_NOT_EXIST


def update(node, key, empty, change, then):
    """Replaces the value by change(value), atomically, and calls then(new value).

    `change` must not alter its argument. It runs again if another node was faster.
    """
    def on_read(reply):
        old = empty if reply.get("code") == KEY_DOES_NOT_EXIST else reply["value"]
        new = change(old)
        if new == old:
            return then(old)
        node.call("lin-kv", "cas", lambda reply: then(new) if reply["type"] == "cas_ok" else attempt(),
                  key=key, to=new, create_if_not_exists=True, **{"from": old})

    def attempt():
        node.call("lin-kv", "read", on_read, key=key)

    attempt()
