"""Step 4: a primary with backups. The service lin-kv decides who they are.

Every member of the configuration has every change that was answered. So any
backup can take over, and the primary can go on without any of them.
"""
import time

from node import UNAVAILABLE, Node, execute

SILENCE = 0.3  # seconds after which a node counts as failed

node = Node()
config = None     # {"epoch": 3, "primary": "n2", "backups": ["n1"]}
changing = False  # a change of the configuration is under way
data = {}
stamp = [0, 0]    # the epoch and the version of `data`
heard = {}        # when each other node last spoke
# Only on the primary:
copied = {}       # the newest version that each other node has acknowledged
waiting = []      # (version, request, reply), not yet on all backups


def is_primary():
    return config is not None and config["primary"] == node.id


def adopt(new):
    global config
    if config is not None and new["epoch"] <= config["epoch"]:
        return
    if new["primary"] != (config or {}).get("primary"):
        waiting.clear()
        copied.clear()
        heard.update(dict.fromkeys(node.ids, time.monotonic()))
        node.state("leader" if new["primary"] == node.id else "follower")
    config = new
    node.agree(f"the configuration of epoch {new['epoch']}", [new["primary"], new["backups"]])


def change(backups):
    """Tries to become the primary of the next epoch, with these backups."""
    global changing
    changing = True
    new = {"epoch": config["epoch"] + 1, "primary": node.id, "backups": backups}

    def on_read(reply):
        global changing
        changing = False
        adopt(reply["value"])
        release()

    node.call("lin-kv", "cas", lambda _: node.call("lin-kv", "read", on_read, key="config"),
              key="config", to=new, create_if_not_exists=True, **{"from": config})


@node.on_start
def start():
    adopt({"epoch": 1, "primary": node.ids[0], "backups": node.ids[1:]})


@node.on("read", "write", "cas")
def serve(request):
    if not is_primary():
        return node.refuse(request, UNAVAILABLE, "not the primary")
    # A read waits too: only the backups can confirm that nobody has taken over.
    stamp[1] += 1
    waiting.append((stamp[1], request, execute(data, request)))
    send_copies()
    release()


def send_copies():
    stamp[0] = config["epoch"]
    for peer in node.peers:
        node.send(peer, "copy", config=config, stamp=stamp, data=data)


def release():
    # While the configuration changes, it is not known who the backups are.
    while waiting and not changing and all(copied.get(b, 0) >= waiting[0][0] for b in config["backups"]):
        _, request, reply = waiting.pop(0)
        node.reply(request, **reply)


@node.on("copy")
def on_copy(message):
    global data, stamp
    # A backup that is taking over must not help the old primary any more.
    if changing or message["config"]["epoch"] < config["epoch"]:
        return
    adopt(message["config"])
    heard[message.src] = time.monotonic()
    if message["stamp"] > stamp:
        data, stamp = message["data"], message["stamp"]
    node.send(message.src, "copy_ok", stamp=stamp)


@node.on("copy_ok")
def on_copy_ok(message):
    epoch, version = message["stamp"]
    if is_primary() and epoch == config["epoch"]:
        heard[message.src] = time.monotonic()
        copied[message.src] = max(copied.get(message.src, 0), version)
        release()


@node.every(0.1)
def watch():
    if changing:
        return
    alive = [peer for peer in node.peers if time.monotonic() - heard[peer] < SILENCE]
    if is_primary():
        send_copies()
        wanted = [peer for peer in alive if peer in config["backups"] or copied.get(peer, -1) >= stamp[1]]
        if wanted != config["backups"]:
            change(wanted)
    elif node.id in config["backups"] and config["primary"] not in alive:
        change([])


node.run()
