"""Step 6: Raft with persistence. See docs/learn/course/6-raft.md. It needs your wal.py of step 5."""
import random
import time

from node import UNAVAILABLE, Node, execute
from wal import Log

node = Node()


class Raft:
    def __init__(self):
        # On the disk:
        self.term = 0
        self.voted_for = None
        self.entries = [{"term": 0}]  # the first one is a placeholder for index 0
        # In memory:
        self.role = "follower"
        self.deadline = 0  # of the election timeout
        self.votes = set()
        self.next_index = {}
        self.match_index = {}
        self.applied = 0  # entries are applied as soon as they are committed
        self.data = {}
        self.waiting = {}  # the requests of clients, by the index of their entry
        self.disk = Log("raft.log")
        self.recover()

    # ---- given ----

    def become(self, role):
        if role != self.role:
            node.state(role)
        if role == "leader":
            node.agree(f"the leader of term {self.term}", node.id)
        self.role = role
        self.waiting.clear()

    def announce_vote(self):
        """Call this before you send a message that relies on the vote."""
        node.agree(f"the vote of {node.id} in term {self.term}", self.voted_for)

    def reset_timeout(self):
        self.deadline = time.monotonic() + random.uniform(0.15, 0.3)

    def last_index(self):
        return len(self.entries) - 1

    def is_majority(self, count):
        return count > len(node.ids) // 2

    def apply_up_to(self, index):
        """Call this when the entries up to `index` are committed."""
        if self.role == "leader" and self.applied < index:
            node.log(f"the leader of term {self.term} commits up to an entry of term {self.entries[index]['term']}")
        while self.applied < index:
            self.applied += 1
            entry = self.entries[self.applied]
            node.agree(f"the committed entry at index {self.applied}",
                       f"a {entry['request']['type']} of term {entry['term']}")
            reply = execute(self.data, entry["request"])
            if self.applied in self.waiting:
                node.reply(self.waiting.pop(self.applied), **reply)

    def tick(self):
        if self.role == "leader":
            for peer in node.peers:
                self.send_entries(peer)
        elif time.monotonic() >= self.deadline:
            self.start_election()

    # ---- persistence ----

    def recover(self):
        raise NotImplementedError("rebuild term, voted_for and entries from self.disk.records")

    def save_vote(self, term, voted_for):
        raise NotImplementedError("set term and voted_for, and keep them on the disk")

    def save_entries(self, index, entries):
        raise NotImplementedError("replace the log from `index` on, in memory and on the disk")

    # ---- elections ----

    def see_term(self, term):
        raise NotImplementedError("a later term makes this node a follower that has not voted")

    def start_election(self):
        raise NotImplementedError("vote for yourself in the next term, and send request_vote")

    def on_request_vote(self, message):
        raise NotImplementedError("grant or refuse, and answer with a message of the type vote")

    def on_vote(self, message):
        raise NotImplementedError("count it if it is for this election")

    def count_vote(self, voter):
        raise NotImplementedError("with a majority, become the leader")

    # ---- replication ----

    def on_request(self, request):
        raise NotImplementedError("refuse, or append {'term': ..., 'request': ...} and note the request in self.waiting")

    def send_entries(self, peer):
        raise NotImplementedError("send append_entries with what the peer may lack")

    def on_append_entries(self, message):
        raise NotImplementedError("check the entry before, take the new ones, and answer with appended")

    def on_appended(self, message):
        raise NotImplementedError("update next_index and match_index")

    def advance_commit(self):
        raise NotImplementedError("find the highest committed index, and call apply_up_to")


raft = Raft()
node.on_start(raft.reset_timeout)
node.every(0.05)(raft.tick)
node.on("read", "write", "cas")(raft.on_request)


@node.on("request_vote", "vote", "append_entries", "appended")
def on_peer(message):
    raft.see_term(message["term"])
    getattr(raft, "on_" + message["type"])(message)


node.run()
