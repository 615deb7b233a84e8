// The set, counter and log workloads against a C++ server with planted bugs.
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "sim/systems/library/wringer.h"

namespace wringer {
namespace {

using Numbers = std::vector<std::int64_t>;

enum class Bug : std::uint8_t {
  kNone,
  kNoSync,        // responds before its data is durable
  kDropsWrite,    // acknowledges one write without storing it
  kInventsValue,  // stores a value that no client has sent
  kStaleReads,    // hides the newest value for 100 ms
  kStopsWrites,   // refuses all writes after a restart
  kRefusesReads,  // refuses all reads after a restart
};

// Keeps a list of numbers for each key. Requests are "ID KEY VALUE" and
// "ID KEY". Responses are "ID OFFSET", "ID VALUE..." and "ID refused".
class Server {
 public:
  Server(Node* node, Bug bug)
      : node_(*node), bug_(bug), journal_(node->Open("journal")) {}

  void Run() {
    Recover();
    for (;;) {
      const Message request = node_.Receive();
      const std::vector<std::string> words = absl::StrSplit(request.bytes, ' ');
      const std::string response = words.size() == 3
                                       ? Write(words[1], std::stoll(words[2]))
                                       : Read(words[1]);
      node_.Send(request.from, absl::StrCat(words[0], " ", response));
    }
  }

 private:
  struct Boots {
    int count = 0;
  };
  static constexpr std::size_t kRecordBytes = 32;

  // A record that does not end in a newline is the torn tail.
  void Recover() {
    restarted_ = node_.Shared<Boots>().count++ > 0;
    const std::string bytes = journal_.ReadAll();
    std::size_t at = 0;
    for (; at + kRecordBytes <= bytes.size(); at += kRecordBytes) {
      const std::string record = bytes.substr(at, kRecordBytes);
      if (record.back() != '\n' || absl::StrContains(record, '\0')) break;
      const std::vector<std::string> words =
          absl::StrSplit(record, ' ', absl::SkipEmpty());
      lists_[words[0]].push_back(std::stoll(words[1]));
    }
    journal_.Truncate(at);
    journal_.Sync();
  }

  void Store(const std::string& key, std::int64_t value) {
    std::string record = absl::StrCat(key, " ", value);
    record.resize(kRecordBytes - 1, ' ');
    journal_.Append(record + "\n");
    if (bug_ != Bug::kNoSync) journal_.Sync();
    lists_[key].push_back(value);
    last_write_ = node_.Now();
  }

  std::string Write(const std::string& key, std::int64_t value) {
    if (bug_ == Bug::kStopsWrites && restarted_) return "refused";
    const std::size_t offset = lists_[key].size();
    const bool strikes = ++writes_ == 20;
    if (!strikes || bug_ != Bug::kDropsWrite) Store(key, value);
    if (strikes && bug_ == Bug::kInventsValue) Store(key, 1'000'000);
    return absl::StrCat(offset);
  }

  std::string Read(const std::string& key) {
    if (bug_ == Bug::kRefusesReads && restarted_) return "refused";
    Numbers list = lists_[key];
    if (bug_ == Bug::kStaleReads && !list.empty() &&
        node_.Now() < last_write_ + 100 * kMillisecond) {
      list.pop_back();
    }
    return absl::StrJoin(list, " ");
  }

  Node& node_;
  const Bug bug_;
  DiskFile journal_;
  std::map<std::string, Numbers> lists_;
  bool restarted_ = false;
  int writes_ = 0;
  Nanos last_write_ = 0;
};

class Client final : public Store {
 public:
  explicit Client(Node* node) : node_(*node) {}

  absl::StatusOr<std::string> Get(Slice, bool) override {
    return NoEffect("no registers");
  }
  absl::Status Put(Slice, Slice) override { return NoEffect("no registers"); }

  absl::Status AddToSet(Slice key, std::int64_t element) override {
    return AppendToLog(key, element).status();
  }
  absl::StatusOr<Numbers> ReadSet(Slice key) override { return Call(key); }

  absl::Status Increment(Slice key, std::int64_t delta) override {
    return AppendToLog(key, delta).status();
  }
  absl::StatusOr<std::int64_t> ReadCounter(Slice key) override {
    WR_ASSIGN_OR_RETURN(const Numbers deltas, Call(key));
    return std::accumulate(deltas.begin(), deltas.end(), std::int64_t{0});
  }

  absl::StatusOr<std::int64_t> AppendToLog(Slice key,
                                           std::int64_t value) override {
    WR_ASSIGN_OR_RETURN(const Numbers offset,
                        Call(absl::StrCat(key, " ", value)));
    return offset[0];
  }
  absl::StatusOr<sim::LogEntries> ReadLog(Slice key,
                                          std::int64_t from) override {
    WR_ASSIGN_OR_RETURN(const Numbers values, Call(key));
    std::vector<sim::LogRecord> records;
    for (std::int64_t i = from; i < std::ssize(values); ++i) {
      records.push_back({i, values[std::size_t(i)]});
    }
    return sim::LogEntries{records};
  }

 private:
  absl::StatusOr<Numbers> Call(Slice request) {
    const std::string id = absl::StrCat(node_.Random(~std::uint64_t{0}));
    node_.Send(node_.servers()[0], absl::StrCat(id, " ", request));
    while (const auto message = node_.Receive(200 * kMillisecond)) {
      const std::vector<std::string> words =
          absl::StrSplit(message->bytes, ' ', absl::SkipEmpty());
      if (words[0] != id) continue;
      if (words.back() == "refused") return NoEffect("refused");
      Numbers numbers;
      for (std::size_t i = 1; i < words.size(); ++i) {
        numbers.push_back(std::stoll(words[i]));
      }
      return numbers;
    }
    return UnknownEffect("timeout");
  }

  Node& node_;
};

// The parameter is the name of a weight in workload.mix.
class Collections : public testing::TestWithParam<std::string> {
 protected:
  // One power loss in the middle of the load. The server does not expect
  // duplicate messages, so no faults must be generated.
  static std::string FirstFailure(Bug bug, Slice more = "") {
    const std::string scenario = absl::StrCat(
        "run = { length = '2s', settle = '2s' }\n"
        "network.latency = '100us'\n"
        "workload.mix = { get = 0, put = 0, ",
        GetParam(),
        " = 1 }\n"
        "faults.timeline = [{ at = '1s', do = 'power-loss', node = 'n1', "
        "for = '100ms' }]\n",
        more);
    return Simulation("lists")
        .Servers(1, [bug](Node& node) { Server(&node, bug).Run(); })
        .StoreClients(3,
                      [](Node& node, const std::vector<NodeId>&) {
                        return std::make_unique<Client>(&node);
                      })
        .FirstFailureAsWritten(5, scenario);
  }

  static testing::AssertionResult FailsWith(Bug bug, Slice kind,
                                            Slice more = "") {
    const std::string failure = FirstFailure(bug, more);
    if (absl::StrContains(failure, kind)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "the result is \"" << failure << '"';
  }
};

constexpr char kEventual[] = "expect.consistency = 'eventual'\n";

TEST_P(Collections, ACorrectServerPasses) {
  EXPECT_EQ(FirstFailure(Bug::kNone), "");
}

TEST_P(Collections, DetectsWritesLostInAPowerLoss) {
  EXPECT_TRUE(FailsWith(Bug::kNoSync, "safety/"));
  EXPECT_TRUE(FailsWith(Bug::kNoSync, "safety/", kEventual));
}

// The increments that were in flight at the power loss could hide a missing
// one, but not in all seeds.
TEST_P(Collections, DetectsASingleDroppedWrite) {
  EXPECT_TRUE(FailsWith(Bug::kDropsWrite, "safety/"));
}

TEST_P(Collections, DetectsValueThatWasNeverWritten) {
  EXPECT_TRUE(FailsWith(Bug::kInventsValue, "safety/"));
  EXPECT_TRUE(FailsWith(Bug::kInventsValue, "safety/", kEventual));
}

TEST_P(Collections, StaleReadsFailOnlyIfReadsMustBeFresh) {
  EXPECT_TRUE(FailsWith(Bug::kStaleReads, "safety/"));
  EXPECT_EQ(FirstFailure(Bug::kStaleReads, kEventual), "");
}

TEST_P(Collections, ReadsAndWritesMustBothRecoverAfterFaults) {
  EXPECT_TRUE(FailsWith(Bug::kStopsWrites, "liveness/"));
  EXPECT_TRUE(FailsWith(Bug::kRefusesReads, "liveness/"));
}

// Notes its calls on the log: 'a' for an append, and 'r' for a read.
class Consumer final : public Store {
 public:
  Consumer(Node* node, std::string* calls) : client_(node), calls_(*calls) {}

  absl::StatusOr<std::string> Get(Slice, bool) override { return ""; }
  absl::Status Put(Slice, Slice) override { return absl::OkStatus(); }
  absl::StatusOr<std::int64_t> AppendToLog(Slice key,
                                           std::int64_t value) override {
    calls_ += 'a';
    return client_.AppendToLog(key, value);
  }
  absl::StatusOr<sim::LogEntries> ReadLog(Slice key,
                                          std::int64_t from) override {
    calls_ += 'r';
    return client_.ReadLog(key, from);
  }

 private:
  Client client_;
  std::string& calls_;
};

TEST(LogWorkload, EveryConsumerReadsToTheEndOfTheLog) {
  using CallsOfClients = std::deque<std::string>;
  const auto all_read_last = [](CallsOfClients clients) {
    std::erase_if(clients, [](const auto& calls) { return calls.size() < 30; });
    return clients.size() >= 6 &&
           std::ranges::all_of(
               clients, [](const auto& calls) { return calls.back() == 'r'; });
  };
  EXPECT_EQ(Simulation("log")
                .Servers(1, [](Node& node) { Server(&node, Bug::kNone).Run(); })
                .StoreClients(
                    6,
                    [](Node& node, const std::vector<NodeId>&) {
                      return std::make_unique<Consumer>(
                          &node, &node.Shared<CallsOfClients>().emplace_back());
                    })
                .InTheEnd<CallsOfClients>("all have read last", all_read_last)
                .FirstFailureAsWritten(
                    1,
                    "run = { length = '2s', settle = '2s' }\n"
                    "network.latency = '100us'\n"
                    "workload.mix = { get = 0, put = 0, log = 1 }\n"
                    "faults.timeline = [{ at = '1s', do = 'crash', "
                    "node = 'n1', for = '100ms' }]\n"),
            "");
}

INSTANTIATE_TEST_SUITE_P(Each, Collections,
                         testing::Values("set", "counter", "log"),
                         [](const auto& one) { return one.param; });

}  // namespace
}  // namespace wringer
