"""Step 6: Raft with persistence (Ongaro and Ousterhout 2014, figure 2)."""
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
        for record in self.disk.records:
            if "entries" in record:
                self.entries[record["index"]:] = record["entries"]
            else:
                self.term, self.voted_for = record["term"], record["voted_for"]

    def save_vote(self, term, voted_for):
        self.term, self.voted_for = term, voted_for
        self.disk.append({"term": term, "voted_for": voted_for})
        self.disk.sync()  # before anybody hears of the vote

    def save_entries(self, index, entries):
        self.entries[index:] = entries
        self.disk.append({"index": index, "entries": entries})
        self.disk.sync()  # before the entries count for a majority

    # ---- elections ----

    def see_term(self, term):
        if term > self.term:
            if self.role == "leader":
                self.reset_timeout()
            self.save_vote(term, None)
            self.become("follower")

    def start_election(self):
        self.save_vote(self.term + 1, node.id)
        self.announce_vote()
        self.become("candidate")
        self.reset_timeout()
        self.votes = set()
        for peer in node.peers:
            node.send(peer, "request_vote", term=self.term,
                      last_term=self.entries[-1]["term"], last_index=self.last_index())
        self.count_vote(node.id)

    def on_request_vote(self, message):
        own = (self.entries[-1]["term"], self.last_index())
        up_to_date = (message["last_term"], message["last_index"]) >= own
        granted = message["term"] == self.term and self.voted_for in (None, message.src) and up_to_date
        if granted:
            self.save_vote(self.term, message.src)
            self.announce_vote()
            self.reset_timeout()
        node.send(message.src, "vote", term=self.term, granted=granted)

    def on_vote(self, message):
        if self.role == "candidate" and message["term"] == self.term and message["granted"]:
            self.count_vote(message.src)

    def count_vote(self, voter):
        self.votes.add(voter)
        if self.is_majority(len(self.votes)):
            self.become("leader")
            self.next_index = dict.fromkeys(node.peers, len(self.entries))
            self.match_index = dict.fromkeys(node.peers, 0)
            self.tick()

    # ---- replication ----

    def on_request(self, request):
        if self.role != "leader":
            return node.refuse(request, UNAVAILABLE, "not the leader")
        # A read goes through the log too: that proves that this node still leads.
        self.save_entries(len(self.entries), [{"term": self.term, "request": dict(request)}])
        self.waiting[self.last_index()] = request
        self.tick()
        self.advance_commit()

    def send_entries(self, peer):
        before = self.next_index[peer] - 1
        node.send(peer, "append_entries", term=self.term, prev_index=before, prev_term=self.entries[before]["term"],
                  entries=self.entries[before + 1:], commit=self.applied)

    def on_append_entries(self, message):
        before = message["prev_index"]
        if message["term"] == self.term:
            self.become("follower")
            self.reset_timeout()
        if (message["term"] < self.term or before > self.last_index()
                or self.entries[before]["term"] != message["prev_term"]):
            # The logs agree at least up to the commit index.
            return node.send(message.src, "appended", term=self.term, success=False, index=self.applied)
        for offset, entry in enumerate(message["entries"]):
            index = before + 1 + offset
            # A late message must not cut off entries that agree with it.
            if index > self.last_index() or self.entries[index]["term"] != entry["term"]:
                self.save_entries(index, message["entries"][offset:])
                break
        last = before + len(message["entries"])
        self.apply_up_to(min(message["commit"], last))
        node.send(message.src, "appended", term=self.term, success=True, index=last)

    def on_appended(self, message):
        if self.role != "leader" or message["term"] != self.term:
            return
        peer = message.src
        if message["success"]:
            self.match_index[peer] = max(self.match_index[peer], message["index"])
            self.next_index[peer] = self.match_index[peer] + 1
            self.advance_commit()
        elif message["index"] + 1 < self.next_index[peer]:
            self.next_index[peer] = message["index"] + 1
            self.send_entries(peer)

    def advance_commit(self):
        copies = sorted([self.last_index(), *self.match_index.values()], reverse=True)
        index = copies[len(copies) // 2]
        # An entry of an older term can still be replaced, even if a majority has it.
        if self.entries[index]["term"] == self.term:
            self.apply_up_to(index)


raft = Raft()
node.on_start(raft.reset_timeout)
node.every(0.05)(raft.tick)
node.on("read", "write", "cas")(raft.on_request)


@node.on("request_vote", "vote", "append_entries", "appended")
def on_peer(message):
    raft.see_term(message["term"])
    getattr(raft, "on_" + message["type"])(message)


node.run()
