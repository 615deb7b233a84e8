"""Step 4: a primary with backups. See docs/learn/course/4-backups.md."""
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
    raise NotImplementedError("refuse, or execute the request and put its reply into `waiting`")


def send_copies():
    stamp[0] = config["epoch"]
    for peer in node.peers:
        node.send(peer, "copy", config=config, stamp=stamp, data=data)


def release():
    raise NotImplementedError("send the replies in `waiting` whose version all backups have")


@node.on("copy")
def on_copy(message):
    raise NotImplementedError("take a newer copy from the current primary, and answer with copy_ok")


@node.on("copy_ok")
def on_copy_ok(message):
    raise NotImplementedError("note what that node has, and when you heard it")


@node.every(0.1)
def watch():
    raise NotImplementedError("primary: send copies, drop and add backups; backup: take over from a silent primary")


node.run()
