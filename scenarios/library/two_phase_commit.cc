// Two-phase commit with presumed abort; n1 coordinates. It has a bug: the
// coordinator announces a commit before its record is synced.
#include <map>
#include <set>
#include <sstream>
#include <string>

#include "sim/systems/library/wringer.h"

using namespace wringer;

#ifdef FIXED
constexpr bool kSyncsCommits = true;
#else
constexpr bool kSyncsCommits = false;
#endif
constexpr NodeId kCoordinator{1};

// What the participants have done. Only the invariants read it.
struct Outcomes {
  std::map<std::string, char> first;                  // by transaction
  std::set<std::pair<NodeId, std::string>> in_doubt;  // prepared, not decided
};

// The state of each transaction: 'P'repared, 'C'ommitted or 'A'borted.
struct Log {
  explicit Log(Node& node) : file(node.Open("log")) {
    std::istringstream lines(file.ReadAll());
    for (std::string line; std::getline(lines, line);) {
      const std::size_t begin =
          line.rfind('[');  // a torn record may precede it
      if (begin == line.npos || line.back() != ']') continue;
      state[line.substr(begin + 2, line.size() - begin - 3)] = line[begin + 1];
    }
    file.Sync();  // what a crashed process wrote may not be on the disk yet
  }
  void Write(char kind, const std::string& txn, bool sync) {
    file.Append(std::string{'[', kind} + txn + "]\n");
    if (sync) file.Sync();
    state[txn] = kind;
  }
  DiskFile file;
  std::map<std::string, char> state;
};

void Coordinate(Node& node) {
  Log log(node);
  node.SetState("leader");
  std::string txn;
  std::set<NodeId> votes;
  const auto tell_all = [&](char kind) {
    for (const NodeId to : node.servers()) {
      if (to != kCoordinator) node.Send(to, kind + txn);
    }
  };
  for (Nanos next = 0;;) {
    if (node.Now() >= next) {  // an undecided transaction is thereby aborted
      next = node.Now() + 20 * kMillisecond;
      txn = std::to_string(node.Random(1'000'000'000'000));
      votes.clear();
      tell_all('P');
    }
    const auto message = node.Receive(next - node.Now());
    if (!message) continue;
    const std::string about = message->bytes.substr(1);
    if (message->bytes[0] == '?' && about != txn) {
      node.Send(message->from, (log.state.contains(about) ? 'C' : 'A') + about);
    } else if (message->bytes == 'Y' + txn &&
               votes.insert(message->from).second &&
               votes.size() + 1 == node.servers().size()) {
      log.Write('C', txn, kSyncsCommits);
      node.Log("commits " + txn);
      tell_all('C');
    }
  }
}

void Participate(Node& node) {
  Log log(node);
  Outcomes& outcomes = node.Shared<Outcomes>();
  node.Every(50 * kMillisecond, [&] {
    for (const auto& [txn, state] : log.state) {
      if (state == 'P') node.Send(kCoordinator, '?' + txn);
    }
  });
  for (;;) {
    const Message message = node.Receive();
    const char kind = message.bytes[0];
    const std::string txn = message.bytes.substr(1);
    const auto known = log.state.find(txn);
    if (kind == 'P' && known == log.state.end()) {
      log.Write('P', txn, /*sync=*/true);
      outcomes.in_doubt.emplace(node.id(), txn);
      node.Send(kCoordinator, 'Y' + txn);
    } else if (kind != 'P' && known != log.state.end() &&
               known->second == 'P') {
      outcomes.in_doubt.erase({node.id(), txn});
      if (kind == 'A') node.Log("aborts " + txn);
      node.Sometimes(kind == 'A', "a transaction aborts");
      node.Always(outcomes.first.try_emplace(txn, kind).first->second == kind,
                  "all decide alike", "transaction " + txn);
      log.Write(kind, txn, /*sync=*/false);
    }
  }
}

int main(int argc, char** argv) {
  return Simulation("two-phase commit")
      .Servers(3,
               [](Node& node) {
                 node.id() == kCoordinator ? Coordinate(node)
                                           : Participate(node);
               })
      .InTheEnd<Outcomes>("nothing stays in doubt",
                          [](const Outcomes& o) { return o.in_doubt.empty(); })
      .Main(argc, argv);
}
