"""The store of store.py as a Maelstrom node: node.py BUG.

n1 keeps the data, and the other nodes forward requests to it.
"""
import json
import sys

from store import REFUSED, Store


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


def serve(ask, request):
    """Returns the response, or None if `ask(key, value)` leaves the request to n1."""
    key, kind = f"k{request['key']}", request["type"]
    result = ask(key, str(request["value"]) if kind == "write" else "")
    if kind == "cas" and result == str(request["from"]):
        result = ask(key, str(request["to"]))
    elif kind == "cas" and result and result != REFUSED:
        return {"type": "error", "code": 22}
    if result is None:
        return None
    if result == REFUSED or not (result or kind == "write"):
        return {"type": "error", "code": 11 if result else 20}
    return {"type": "read_ok", "value": int(result)} if kind == "read" else {"type": kind + "_ok"}


def main(bug):
    for line in sys.stdin:
        message = json.loads(line)
        request = message["body"]
        if request["type"] == "init":
            store, response = Store(bug, request["node_id"]), {"type": "init_ok"}
        else:
            response = serve(store.execute if store.node == "n1" else store.intercept, request)
        if response is None:
            send(message["src"], "n1", request)
        else:
            send(store.node, message["src"], {**response, "in_reply_to": request["msg_id"]})


if __name__ == "__main__":
    main(sys.argv[1])
