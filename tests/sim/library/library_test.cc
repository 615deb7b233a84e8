// The public library, used as a GoogleTest case of a user would use it.
#include <gtest/gtest.h>

#include <cstdlib>
#include <stdexcept>
#include <string>

#include "sim/library/wringer.h"

namespace wringer {
namespace {

constexpr char kShort[] = "run = { length = '1s', settle = '1s' }\n";

::testing::AssertionResult Says(const std::string& text, const char* words) {
  if (text.find(words) != std::string::npos) {
    return ::testing::AssertionSuccess();
  }
  return ::testing::AssertionFailure() << '"' << text << "\" lacks " << words;
}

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
  EXPECT_TRUE(Says(failure, "safety/always: nothing is lost: n1 at"));
  const std::string seed = failure.substr(failure.rfind('=') + 1);
  setenv("WRINGER_SEED", std::to_string(std::stoi(seed)).c_str(), 1);
  EXPECT_EQ(Appender(false).FirstFailure(0, kShort), failure);
  unsetenv("WRINGER_SEED");
}

TEST(Library, AnExceptionIsAFinding) {
  const auto body = [](Node&) { throw std::runtime_error("oh no"); };
  const std::string failure = Simulation("s").Servers(2, body).FirstFailure(1);
  EXPECT_TRUE(Says(failure, "engine/exception"));
  EXPECT_TRUE(Says(failure, "oh no"));
}

TEST(LibraryDeathTest, AFailedAssertionPrintsTheSeed) {
  const auto body = [](Node&) { std::abort(); };
  EXPECT_DEATH(Simulation("s").Servers(1, body).FirstFailure(1),
               "WRINGER_SEED=1");
}

TEST(Library, WaitsForWhatMustHoldInTheEnd) {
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
  EXPECT_TRUE(Says(end(5 * kSecond), "liveness/in-the-end: done"));
}

TEST(Library, SomeRunMustReachEachSometimes) {
  const auto body = [](Node& node) {
    node.Always(true, "trivial");
    node.Sometimes(false, "rare");
  };
  EXPECT_EQ(Simulation("s").Servers(1, body).FirstFailure(3, kShort),
            "no run reached sometimes: rare");
}

TEST(Library, ASystemWithoutChecksDoesNotPass) {
  const auto idle = [](Node& node) { node.Receive(); };
  EXPECT_TRUE(Says(Simulation("s").Servers(1, idle).FirstFailure(3, kShort),
                   "inconclusive"));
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

TEST(Library, OperationsGetTheCheckers) {
  EXPECT_TRUE(Says(Reader("v99999", true).FirstFailure(1, kShort), "safety/"));
  EXPECT_TRUE(Says(Reader("junk", true).FirstFailure(1, kShort), "safety/"));
}

TEST(Library, AClientThatWaitsForeverFailsLiveness) {
  const std::string crash =
      std::string(kShort) +
      "faults.timeline = [{ id = 'c', at = '100ms', do = 'crash', node = 'n1', "
      "for = '100ms' }]";
  EXPECT_TRUE(Says(Reader("", false).FirstFailure(1, crash),
                   "liveness/unserved: no get is answered"));
}

TEST(Library, RefusesWhatOnlyTheDatabaseHas) {
  EXPECT_TRUE(Says(Appender(true).FirstFailure(1, "replication.model = 'raft'"),
                   "unknown"));
  EXPECT_TRUE(Says(Appender(true).FirstFailure(
                       1,
                       "faults.timeline = [{ id = 'm', at = '1s', do = "
                       "'membership', action = 'remove', node = 'n1' }]"),
                   "a command to Wringer's own database"));
  EXPECT_TRUE(Says(Appender(true).FirstFailure(1, "system = 'other'"),
                   "this program has no system \"other\""));
}

}  // namespace
}  // namespace wringer
