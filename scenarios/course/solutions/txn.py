"""The workloads txn-list-append and txn-rw-register. The database is one value of lin-kv."""
from node import Node
from shared import update

node = Node()


@node.on("txn")
def txn(request):
    steps = []

    def run(old):
        data = dict(old)
        steps.clear()
        for action, key, value in request["txn"]:
            if action == "r":
                value = data.get(str(key))
            else:
                data[str(key)] = value if action == "w" else data.get(str(key), []) + [value]
            steps.append([action, key, value])
        return data

    update(node, "database", {}, run, lambda _: node.reply(request, "txn_ok", txn=steps))


node.run()
