// A node that uses the host fails, and ordinary C++ does not.
#include <fcntl.h>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <mutex>
#include <random>
#include <shared_mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/systems/library/wringer.h"

namespace wringer {
namespace {

// The failure of a server that calls `body` at each boot; "" if it passes.
std::string FailureOfBoot(const Simulation::Body& body) {
  return Simulation("host")
      .Servers(1,
               [&body](Node& node) {
                 body(node);
                 for (;; node.Sleep(50 * kMillisecond)) {
                   node.Always(true, "alive");
                 }
               })
      .FirstFailureAsWritten(
          1,
          "run = { length = '1s', settle = '1s' }\n"
          "faults.timeline = [{ at = '500ms', do = 'crash', node = 'n1', "
          "for = '10ms' }]");
}

void ExpectHostCall(Slice call, Slice replacement,
                    const Simulation::Body& body) {
  const std::string failure = FailureOfBoot(body);
  for (const std::string& words :
       {absl::StrCat("a node called ", call), std::string(replacement),
        std::string("docs/how-to/programs.md")}) {
    EXPECT_TRUE(absl::StrContains(failure, words)) << words << "\n" << failure;
  }
}

std::string ScratchFile(Slice name) {
  return absl::StrCat(::testing::TempDir(), "wringer-", name, "-", getpid());
}

TEST(HostCalls, FilesAreRefusedBeforeTheyChange) {
  const std::string path = ScratchFile("refused");
  std::ofstream opened_outside(path);
  opened_outside << "kept" << std::flush;
  ExpectHostCall("fopen", "Node::Open",
                 [&](Node&) { const std::ofstream truncates(path); });
  ExpectHostCall("open", path, [&](Node&) { open(path.c_str(), O_WRONLY); });
  ExpectHostCall("remove", "Node::Open",
                 [&](Node&) { std::filesystem::remove(path); });
  ExpectHostCall("write", "Node::Open",
                 [&](Node&) { opened_outside << 'x' << std::flush; });
  EXPECT_EQ(std::filesystem::file_size(path), 4u);
  std::filesystem::remove(path);
}

TEST(HostCalls, SocketsClocksThreadsAndRandomNumbersAreRefused) {
  ExpectHostCall("socket", "Node::Send",
                 [](Node&) { socket(AF_UNIX, SOCK_STREAM, 0); });
  ExpectHostCall("clock_gettime", "Node::Now", [](Node& node) {
    node.Always(std::chrono::steady_clock::now().time_since_epoch().count() > 0,
                "time has begun");
  });
  ExpectHostCall("nanosleep", "Node::Sleep", [](Node&) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  });
  ExpectHostCall("pthread_create", "Node::Spawn",
                 [](Node&) { std::thread([] {}).join(); });
  ExpectHostCall("std::random_device", "Node::Random",
                 [](Node&) { std::random_device()(); });
  ExpectHostCall("rand", "Node::Random",
                 [](Node& node) { node.Always(std::rand() >= 0, "natural"); });
}

// Two fibers each hold a `Mutex` while they sleep.
template <typename Mutex>
void ContendForMutex(Node& node) {
  const auto mutex = std::make_shared<Mutex>();
  const auto hold = [&node, mutex] {
    const std::lock_guard lock(*mutex);
    node.Sleep(kMillisecond);
  };
  node.Spawn(hold);
  hold();
}

TEST(HostCalls, LocksThatWouldBlockAreRefused) {
  ExpectHostCall("pthread_mutex_lock", "env::Mutex",
                 ContendForMutex<std::mutex>);
  ExpectHostCall("pthread_rwlock_wrlock", "env::Mutex",
                 ContendForMutex<std::shared_mutex>);
  ExpectHostCall("pthread_cond_wait", "env::WaitQueue", [](Node&) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable().wait(lock, [] { return false; });
  });
  ExpectHostCall("futex", "env::WaitQueue", [](Node&) {
    std::promise<void> promise;
    promise.get_future().wait();
  });
}

TEST(HostCalls, OrdinaryCodeAndLoggingAreAllowed) {
  EXPECT_EQ(
      FailureOfBoot([](Node& node) {
        const std::vector<char> large(8 << 20, 'x');
        static const std::string kInitialized(100, 'y');
        static std::once_flag once;
        std::call_once(once, [] {});
        EXPECT_THROW(throw std::runtime_error("caught"), std::runtime_error);
        EXPECT_EQ(large.back(), 'x');
        std::mutex mutex;
        std::recursive_mutex recursive;
        std::shared_mutex shared;
        const std::scoped_lock locks(mutex, recursive);
        const std::lock_guard again(recursive);
        const std::shared_lock reader(shared);
        node.Sleep(kMillisecond);
        const std::time_t now = std::time(nullptr);
        std::tm parts{};
        localtime_r(&now, &parts);
        std::fprintf(stderr, "%d %s\n", parts.tm_year, kInitialized.c_str());
        std::cerr << "line\n" << std::flush;
        std::ofstream("/dev/null") << "discarded";
      }),
      "");
}

TEST(HostCalls, TheWallClockIsThatOfTheNode) {
  EXPECT_EQ(FailureOfBoot([](Node& node) {
              node.Sleep(100 * kMillisecond);
              const std::chrono::nanoseconds now =
                  std::chrono::system_clock::now().time_since_epoch();
              node.Always(now.count() / kMicrosecond ==
                                  node.WallTime() / kMicrosecond &&
                              std::time(nullptr) == node.WallTime() / kSecond,
                          "the clocks agree");
            }),
            "");
}

TEST(HostCalls, OnHostExemptsOnlyItsOwnFiber) {
  const std::string path = ScratchFile("allowed");
  EXPECT_EQ(FailureOfBoot([&](Node& node) {
              node.OnHost([&] { std::ofstream(path) << "log"; });
            }),
            "");
  EXPECT_TRUE(std::filesystem::remove(path));
  ExpectHostCall("fopen", "Node::Open", [&](Node& node) {
    node.Spawn([&] { std::ofstream(path) << "log"; });
    node.OnHost([&] { node.Sleep(kMillisecond); });
  });
  ExpectHostCall("fopen", "Node::Open", [&](Node& node) {
    node.OnHost([] {});
    std::ofstream(path) << "log";
  });
}

// The run is in a child process, whose failures GoogleTest does not see.
TEST(GoogleTestInNodes, AFailedAssertionFailsTheRun) {
  ::testing::TestPartResultArray intercepted;
  std::string failure;
  {
    const ::testing::ScopedFakeTestPartResultReporter reporter(&intercepted);
    failure = FailureOfBoot([](Node&) { EXPECT_EQ(1, 2) << "not equal"; });
  }
  EXPECT_TRUE(absl::StrContains(failure, "engine/exception")) << failure;
  EXPECT_GT(intercepted.size(), 0);
}

TEST(GoogleTestInNodesDeathTest, CatchingItsExceptionDoesNotHideIt) {
  const auto catches = [](Node&) {
    try {
      ADD_FAILURE();
    } catch (const std::runtime_error& error) {
      std::cerr << error.what();
    }
  };
  EXPECT_EXIT(
      std::_Exit(FailureOfBoot(catches).starts_with("seed 1: safety/always")),
      ::testing::ExitedWithCode(1), "");
}

}  // namespace
}  // namespace wringer
