// The public library, used as a GoogleTest case of a user would use it.
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "sim/systems/library/wringer.h"

namespace wringer {
namespace {

constexpr char kShort[] = "run = { length = '1s', settle = '1s' }\n";

::testing::AssertionResult Says(const std::string& text, const char* words) {
  if (text.find(words) != std::string::npos) {
    return ::testing::AssertionSuccess();
  }
  return ::testing::AssertionFailure() << '"' << text << "\" lacks " << words;
}

// The tests provoke many failures. They need not be shrunk or kept.
class WithoutShrinking : public ::testing::Environment {
  void SetUp() override {
    setenv("WRINGER_RERUNS", "0", 1);
    setenv("WRINGER_OUT", directory_.c_str(), 1);
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  const std::string directory_ =
      ::testing::TempDir() + "wringer-library-test-" + std::to_string(getpid());
};
const auto* const kWithoutShrinking =
    ::testing::AddGlobalTestEnvironment(new WithoutShrinking);

struct Told {
  std::size_t bytes = 0;
};

Simulation Appender(bool syncs) {
  Simulation simulation("appender");
  simulation.Servers(1, [syncs](Node& node) {
    DiskFile file = node.Open("log");
    std::size_t& told = node.Shared<Told>().bytes;
    std::size_t size = file.ReadAll().size();
    node.Always(size >= told, "nothing is lost");
    for (;; node.Sleep(10 * kMillisecond)) {
      file.Append("x");
      if (syncs) file.Sync();
      told = ++size;
    }
  });
  return simulation;
}

TEST(Library, FindsAMissingSyncAndPrintsTheSeed) {
  EXPECT_EQ(Appender(true).FirstFailure(30, kShort), "");
  const std::string failure = Appender(false).FirstFailure(30, kShort);
  EXPECT_TRUE(Says(failure, "safety/always"));
  EXPECT_TRUE(Says(failure, "nothing is lost"));
  const Slice variable = "WRINGER_SEED=";
  const int seed = std::stoi(
      failure.substr(failure.find("WRINGER_SEED=") + variable.size()));
  setenv("WRINGER_SEED", std::to_string(seed).c_str(), 1);
  const std::string again = Appender(false).FirstFailure(0, kShort);
  unsetenv("WRINGER_SEED");
  EXPECT_EQ(again.substr(0, again.find('\n')),
            failure.substr(0, failure.find('\n')));
}

TEST(Library, AFailureHasTheShrunkStoryAndAReport) {
  unsetenv("WRINGER_RERUNS");
  const std::string failure = Appender(false).FirstFailure(30, kShort);
  setenv("WRINGER_RERUNS", "0", 1);
  EXPECT_TRUE(Says(failure, "n1 loses power"));
  EXPECT_TRUE(Says(failure, "shrunk from"));
  const std::size_t end = failure.rfind("/report.html");
  ASSERT_NE(end, std::string::npos) << failure;
  const std::size_t begin = failure.rfind(' ', end) + 1;
  EXPECT_TRUE(std::filesystem::exists(failure.substr(begin, end - begin) +
                                      "/report.html"));
}

TEST(Library, CallerSeesEachPassingRunOnceInCapturedVariables) {
  int starts = 0;
  const auto body = [&starts](Node& node) {
    ++starts;
    node.Always(true, "trivial");
    node.Receive();
  };
  EXPECT_EQ(Simulation("s").Servers(1, body).FirstFailureAsWritten(3, kShort),
            "");
  EXPECT_EQ(starts, 3);
}

TEST(Library, UncaughtExceptionFailsTheRun) {
  const auto body = [](Node&) { throw std::runtime_error("oh no"); };
  const std::string failure = Simulation("s").Servers(2, body).FirstFailure(1);
  EXPECT_TRUE(Says(failure, "engine/exception"));
  EXPECT_TRUE(Says(failure, "oh no"));
}

TEST(Library, AnAbortFailsTheRunAndPrintsTheSeed) {
  const auto body = [](Node&) { std::abort(); };
  const std::string failure = Simulation("s").Servers(1, body).FirstFailure(1);
  EXPECT_TRUE(Says(failure, "engine/crash"));
  EXPECT_TRUE(Says(failure, "WRINGER_SEED=1"));
}

TEST(Library, FinalAssertionMustHoldBeforeTheDeadline) {
  const auto end = [](Nanos after) {
    return Simulation("s")
        .Servers(1,
                 [after](Node& node) {
                   node.Sleep(after);
                   node.Shared<Told>().bytes = 1;
                 })
        .InTheEnd<Told>("done", [](const Told& told) { return told.bytes > 0; })
        .FirstFailure(3, kShort);
  };
  EXPECT_EQ(end(kSecond), "");
  EXPECT_TRUE(Says(end(5 * kSecond), "liveness/in-the-end"));
}

TEST(Library, FailsIfNoRunSatisfiesASometimesAssertion) {
  const auto body = [](Node& node) {
    node.Always(true, "trivial");
    node.Sometimes(false, "rare");
  };
  EXPECT_TRUE(Says(Simulation("s").Servers(1, body).FirstFailure(3, kShort),
                   "never true in 3 runs: rare"));
}

TEST(Library, TrueTimeIsMonotonicAcrossNodes) {
  const auto body = [](Node& node) {
    for (;; node.Sleep(20 * kMillisecond)) {
      const Nanos last = std::exchange(node.Shared<Nanos>(), node.TrueTime());
      node.Always(node.TrueTime() >= last, "time goes on");
    }
  };
  EXPECT_EQ(Simulation("s").Servers(3, body).FirstFailure(20, kShort), "");
}

TEST(Library, ASystemWithoutChecksDoesNotPass) {
  const auto idle = [](Node& node) { node.Receive(); };
  EXPECT_TRUE(Says(Simulation("s").Servers(1, idle).FirstFailure(3, kShort),
                   "INCONCLUSIVE"));
}

// Reads `value` from an echo server, and never writes.
Simulation Reader(std::string value, bool retries) {
  Simulation simulation("reader");
  simulation.Servers(1, [](Node& node) {
    for (;;) node.Send(node.Receive().from, "");
  });
  simulation.Clients(1, [value, retries](Node& node) {
    for (;; node.Sleep(5 * kMillisecond)) {
      Operation get = node.BeginGet("x");
      node.Send(NodeId(1), "");
      if (!retries) node.Receive();
      if (!retries || node.Receive(50 * kMillisecond)) get.Read(value);
    }
  });
  return simulation;
}

TEST(Library, ChecksRecordedOperationsForConsistency) {
  EXPECT_TRUE(Says(Reader("v99999", true).FirstFailure(1, kShort), "safety/"));
  EXPECT_TRUE(Says(Reader("junk", true).FirstFailure(1, kShort), "safety/"));
}

// Each transaction reads x and y, and writes one of them. The server commits it
// if that key is unchanged, and, with `checks_reads`, the other one too.
Simulation Optimistic(bool checks_reads) {
  Simulation simulation("optimistic");
  simulation.Servers(1, [checks_reads](Node& node) {
    std::string values[2];
    for (;;) {
      const Message request = node.Receive();
      const std::vector<std::string> words = absl::StrSplit(request.bytes, ' ');
      if (words.size() == 1) {
        node.Send(request.from, values[0] + " " + values[1]);
        continue;
      }
      const std::size_t key = words[2] == "y";
      const bool commits = words[key] == values[key] &&
                           (!checks_reads || words[1 - key] == values[1 - key]);
      if (commits) values[key] = words[3];
      node.Send(request.from, commits ? "yes" : "no");
    }
  });
  simulation.Clients(3, [](Node& node) {
    for (;; node.Sleep(Nanos(node.Random(kMillisecond)))) {
      Transaction txn = node.BeginTransaction();
      node.Send(NodeId(1), "read");
      const std::string seen = node.Receive().bytes;
      txn.Read("x", seen.substr(0, seen.find(' ')));
      txn.Read("y", seen.substr(seen.find(' ') + 1));
      const char* const key = node.Random(2) == 0 ? "x" : "y";
      txn.Write(key);
      node.Send(NodeId(1), seen + " " + key + " " + txn.value());
      node.Receive().bytes == "yes" ? txn.Committed() : txn.Aborted();
    }
  });
  return simulation;
}

TEST(Library, ChecksRecordedTransactionsForIsolation) {
  const std::string calm =
      "run.length = '200ms'\nnetwork.latency = '100us..300us'\n"
      "faults.timeline = [{ id = 'p', at = '50ms', do = 'pause', node = 'n1', "
      "for = '10ms' }]\n";
  EXPECT_EQ(Optimistic(true).FirstFailureAsWritten(2, calm), "");
  EXPECT_TRUE(
      Says(Optimistic(false).FirstFailureAsWritten(2, calm), "safety/"));
  EXPECT_EQ(Optimistic(false).FirstFailureAsWritten(
                2, calm + "expect.isolation = 'snapshot'"),
            "");
}

TEST(Library, LatencyLimitsAreCheckedOnTheUnfuzzedScenario) {
  const std::string base = "seed = 7\nrun.length = '200ms'\n";
  EXPECT_TRUE(Says(
      Optimistic(true).FirstFailure(1, base + "expect.latency.max = '1us'"),
      "as written, seed 7"));
  EXPECT_TRUE(
      Says(Optimistic(true).FirstFailure(
               1, base + "expect.latency.max = '100ms'\n"
                         "faults.timeline = [{ do = 'crash', node = 'n1', "
                         "when.log = 'never', optional = true }]"),
           "(as written): 1 run tested nothing"));
}

// Clients that update one register in memory. Unless `is_atomic`, the others
// may run between a client's read and its write.
Simulation SharedRegister(bool with_transactions, bool is_atomic) {
  Simulation simulation("register");
  auto value = std::make_shared<std::string>();
  simulation.Servers(1, [value](Node&) { value->clear(); });
  simulation.Clients(3, [=](Node& node) {
    const auto pause = [&node] {
      node.Sleep(1 + Nanos(node.Random(kMillisecond)));
    };
    for (pause();; pause()) {
      const std::string seen = *value;
      if (with_transactions) {
        Transaction txn = node.BeginTransaction();
        if (!is_atomic) pause();
        txn.Replaced("x", seen);
        *value = txn.value();
        txn.Committed();
        continue;
      }
      Operation swap = node.BeginCompareAndSet("x", seen);
      pause();
      if (node.Random(4) == 0) {
        swap.Failed("busy");
      } else if (is_atomic && *value != seen) {
        swap.Read(*value);
      } else {
        *value = swap.value();
        swap.Written();
      }
    }
  });
  return simulation;
}

TEST(Library, FindsLostUpdatesInCompareAndSetAndInBlindWrites) {
  const std::string calm = "run.length = '100ms'";
  for (const bool with_transactions : {false, true}) {
    EXPECT_EQ(
        SharedRegister(with_transactions, true).FirstFailureAsWritten(2, calm),
        "");
    EXPECT_TRUE(Says(
        SharedRegister(with_transactions, false).FirstFailureAsWritten(2, calm),
        "safety/"));
  }
}

TEST(Library, RejectsTransactionWriteWithoutAPriorRead) {
  Simulation simulation("blind");
  simulation.Servers(1, [](Node&) {}).Clients(1, [](Node& node) {
    Transaction txn = node.BeginTransaction();
    txn.Write("x");
    txn.Committed();
  });
  EXPECT_TRUE(Says(simulation.FirstFailure(1, kShort), "Read() or Replaced()"));
}

TEST(Library, AClientThatWaitsForeverFailsLiveness) {
  const std::string crash =
      std::string(kShort) +
      "faults.timeline = [{ id = 'c', at = '100ms', do = 'crash', node = 'n1', "
      "for = '100ms' }]";
  EXPECT_TRUE(
      Says(Reader("", false).FirstFailure(1, crash), "liveness/unserved"));
}

TEST(Library, RejectsSettingsOfTheBuiltInDatabase) {
  EXPECT_TRUE(Says(Appender(true).FirstFailure(1, "replication.model = 'raft'"),
                   "unknown"));
  EXPECT_TRUE(Says(Appender(true).FirstFailure(
                       1,
                       "faults.timeline = [{ id = 'm', at = '1s', do = "
                       "'membership', action = 'remove', node = 'n1' }]"),
                   "requires the built-in database"));
  EXPECT_TRUE(Says(Appender(true).FirstFailure(1, "system = 'other'"),
                   "unknown system \"other\""));
}

}  // namespace
}  // namespace wringer
