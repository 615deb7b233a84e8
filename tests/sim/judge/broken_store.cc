// The store of store.py on the C++ library. $BUG selects its bug.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "sim/systems/library/wringer.h"

namespace wringer {
namespace {

constexpr char kRefused[] = "!";
constexpr NodeId kLeader{1};

// Requests and responses are "CLIENT ID KEY VALUE". "-" stands for no value.
struct Packet {
  std::uint32_t client = 0;
  std::uint64_t id = 0;
  std::string key;
  std::string value;

  static Packet Parse(const std::string& bytes) {
    Packet packet;
    std::istringstream(bytes) >> packet.client >> packet.id >> packet.key >>
        packet.value;
    return packet;
  }
  std::string Bytes() const {
    return std::to_string(client) + " " + std::to_string(id) + " " + key + " " +
           value;
  }
  bool writes() const { return value != "-"; }
};

class Server {
 public:
  Server(Node* node, std::string bug) : node_(*node), log_(node->Open("log")) {
    DiskFile started = node_.Open("started");
    const bool correct =
        bug == "leader-only" || bug == "noisy" || bug == "collects-garbage";
    if (!started.ReadAll().empty() || correct) bug_ = bug;
    started.Append("x");
    started.Sync();
    if (bug_ == "slow-start") node_.Sleep(8 * kSecond);
    std::vector<std::pair<std::string, std::string>> records;
    std::istringstream lines(log_.ReadAll());
    for (std::string key, value; lines >> key >> value;) {
      records.emplace_back(key, value);
    }
    if (bug_ == "forgets") records.clear();
    if (bug_ == "rolls-back") std::ranges::reverse(records);
    if (bug_ == "loses-tail") {
      records.resize(records.size() - std::min<std::size_t>(records.size(), 8));
    }
    for (const auto& [key, value] : records) {
      data_[key] = value;
      old_keys_.insert(key);
    }
    began_ = node_.Now();
  }

  void Serve() {
    for (;;) {
      Packet packet = Packet::Parse(node_.Receive().bytes);
      if (node_.id() == kLeader) {
        packet.value = Execute(packet);
      } else if (bug_ == "followers-hang") {
        continue;
      } else if (!Intercept(&packet)) {
        node_.Send(kLeader, packet.Bytes());
        continue;
      }
      node_.Send(NodeId(packet.client), packet.Bytes());
    }
  }

 private:
  bool Intercept(Packet* packet) {
    const bool sick = node_.id() == NodeId(3);
    if (sick && bug_ == "follower-slow") node_.Sleep(300 * kMillisecond);
    // endings_test.py gives these two enough time, so they are no bugs there.
    const bool is_young = node_.Now() - began_ < 6 * kSecond;
    if (sick && is_young && bug_ == "follower-catches-up-late" &&
        !packet->writes())
      return true;
    const bool refuses = bug_ == "follower-refuses" ||
                         (bug_ == "follower-joins-late" && is_young) ||
                         (bug_ == "follower-lacks-keys" &&
                          packet->key[0] == 'k' && !packet->writes()) ||
                         (bug_ == "follower-is-full" &&
                          packet->key != "ready" && packet->writes()) ||
                         (bug_ == "follower-flaky" && ++writes_ % 2 == 1);
    if (bug_ == "leader-only" || (sick && refuses)) {
      packet->value = kRefused;
      return true;
    }
    return sick && bug_ == (packet->writes() ? "follower-drops-writes"
                                             : "follower-is-empty");
  }

  bool Refuses(const Packet& packet, Nanos age) const {
    if (bug_ == "long-outage") return age < 8 * kSecond;
    if (bug_ == "relapses") return age > 1500 * kMillisecond;
    if (bug_ == "collects-garbage")
      return age % (3 * kSecond) > 2200 * kMillisecond;
    if (!packet.writes()) return bug_ == "reads-fail";
    return (bug_ == "most-writes-fail" && writes_ % 100 != 0) ||
           ((bug_ == "some-writes-fail" || bug_ == "noisy") &&
            writes_ % 3 == 0) ||
           (bug_ == "few-writes-fail" && writes_ % 7 == 0) ||
           (bug_ == "old-keys-frozen" && old_keys_.contains(packet.key));
  }

  std::string Execute(const Packet& packet) {
    const Nanos age = node_.Now() - began_;
    const Nanos phase = age % (3 * kSecond);
    if (bug_ == "aborts" && packet.writes()) std::abort();
    if (bug_ == "slow") node_.Sleep(300 * kMillisecond);
    if (bug_ == "stalls" && phase > 600 * kMillisecond) {
      node_.Sleep(3 * kSecond - phase);
    }
    writes_ += packet.writes();
    if (Refuses(packet, age)) return kRefused;
    const bool ignored =
        bug_ == "old-keys-ignored" && old_keys_.contains(packet.key);
    if (packet.writes() && !ignored) {
      log_.Append(packet.key + " " + packet.value + "\n");
      log_.Sync();
      data_[packet.key] = packet.value;
    }
    return data_.contains(packet.key) ? data_[packet.key] : "-";
  }

  Node& node_;
  DiskFile log_;
  std::string bug_;
  std::map<std::string, std::string> data_;
  std::set<std::string> old_keys_;
  Nanos began_ = 0;
  std::uint64_t writes_ = 0;
};

// Tries the next server after an error.
class Client final : public Store {
 public:
  Client(Node* node, std::vector<NodeId> servers)
      : node_(*node), servers_(std::move(servers)) {}

  absl::StatusOr<std::string> Get(Slice key, bool) override {
    return Call(key, "-");
  }
  absl::Status Put(Slice key, Slice value) override {
    return Call(key, value).status();
  }

 private:
  absl::StatusOr<std::string> Call(Slice key, Slice value) {
    const Packet request{node_.id().value(), node_.Random(~std::uint64_t{0}),
                         std::string(key), std::string(value)};
    node_.Send(servers_[errors_ % servers_.size()], request.Bytes());
    while (const auto message = node_.Receive(timeout_)) {
      const Packet response = Packet::Parse(message->bytes);
      if (response.id != request.id) continue;
      if (response.value != kRefused) {
        return response.writes() ? response.value : "";
      }
      ++errors_;
      return NoEffect("refused");
    }
    ++errors_;
    return UnknownEffect("timeout");
  }

  Node& node_;
  const std::vector<NodeId> servers_;
  const Nanos timeout_ = kSecond;
  std::size_t errors_ = 0;
};

}  // namespace
}  // namespace wringer

int main(int argc, char** argv) {
  using namespace wringer;
  const char* const variable = std::getenv("BUG");
  const std::string bug = variable == nullptr ? "sound" : variable;
  return Simulation("store")
      .Servers(3,
               [bug](Node& node) {
                 static Nanos starts = 0;
                 if (bug == "uses-global") node.Sleep(++starts);
                 Server(&node, bug).Serve();
               })
      .StoreClients(3,
                    [](Node& node, std::vector<NodeId> servers) {
                      return std::make_unique<Client>(&node,
                                                      std::move(servers));
                    })
      .Main(argc, argv);
}
