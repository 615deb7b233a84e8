#include "engine/node/fiber_scope.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "tests/engine/fake_disk.h"
#include "tests/engine/test_node.h"

namespace wringer::node {
namespace {

class Recorder : public env::TimerTarget {
 public:
  void OnTimer(std::uint64_t cookie) override { fired.push_back(cookie); }
  std::vector<std::uint64_t> fired;
};

// Sets a flag when it is destroyed, on the stack of a fiber.
class Flag {
 public:
  explicit Flag(bool* flag) : flag_(flag) {}
  Flag(const Flag&) = delete;
  Flag& operator=(const Flag&) = delete;
  ~Flag() { *flag_ = true; }

 private:
  bool* const flag_;
};

class FiberScopeTest : public ::testing::Test {
 protected:
  fakes::FakeDisk disk_;
  fakes::TestNode node_{&disk_};
  FiberScope scope_{node_.env()->fibers};
};

TEST_F(FiberScopeTest, RunsFibersAndTimers) {
  Recorder recorder;
  bool woken = false;
  node_.Run([&] {
    env::WaitQueue queue(&scope_);
    scope_.Spawn("waits", [&] {
      queue.Wait();
      woken = true;
    });
    scope_.ArmTimer(2, &recorder, 7);
    const env::TimerId cancelled = scope_.ArmTimer(1, &recorder, 8);
    EXPECT_TRUE(scope_.CancelTimer(cancelled));
    EXPECT_FALSE(scope_.CancelTimer(cancelled));
    scope_.Sleep(5);
    queue.WakeOne();
    scope_.Sleep(5);
  });
  EXPECT_TRUE(woken);
  EXPECT_EQ(recorder.fired, (std::vector<std::uint64_t>{7}));
}

TEST_F(FiberScopeTest, CancellingAFiredTimerDoesNotAffectLaterTimers) {
  Recorder recorder;
  node_.Run([&] {
    const env::TimerId first = scope_.ArmTimer(1, &recorder, 1);
    node_.env()->fibers->Sleep(2);
    scope_.ArmTimer(1, &recorder, 2);
    EXPECT_FALSE(scope_.CancelTimer(first));
    node_.env()->fibers->Sleep(2);
  });
  EXPECT_EQ(recorder.fired, (std::vector<std::uint64_t>{1, 2}));
}

TEST_F(FiberScopeTest, CloseEndsWaitingFibersAndTimers) {
  Recorder recorder;
  bool parked_ended = false;
  bool sleeper_ended = false;
  bool went_on = false;
  bool all_ended = false;
  node_.Run([&] {
    scope_.Spawn("parked", [&] {
      const Flag flag(&parked_ended);
      scope_.Park();
      went_on = true;
    });
    scope_.Spawn("asleep", [&] {
      const Flag flag(&sleeper_ended);
      scope_.Sleep(kSecond);
      went_on = true;
    });
    scope_.ArmTimer(kSecond, &recorder, 1);
    node_.env()->fibers->Sleep(1);
    scope_.Spawn("never begins", [&] { went_on = true; });
    scope_.Close();
    EXPECT_EQ(scope_.Spawn("too late", [&] { went_on = true; }),
              env::FiberId{});
    scope_.AwaitEnd();
    all_ended = true;
  });
  EXPECT_TRUE(parked_ended);
  EXPECT_TRUE(sleeper_ended);
  EXPECT_TRUE(all_ended);
  EXPECT_FALSE(went_on);
  EXPECT_TRUE(recorder.fired.empty());
}

// The node dies while the scope is being closed.
TEST_F(FiberScopeTest, CrashDuringCloseUnwindsTheRemainingFibers) {
  bool ended = false;
  node_.Run(
      [&] {
        scope_.Spawn("asleep", [&] {
          const Flag flag(&ended);
          scope_.Sleep(kSecond);
        });
        node_.env()->fibers->Sleep(1);
        scope_.Close();
        scope_.AwaitEnd();
      },
      kMillisecond);
  EXPECT_FALSE(ended);
  node_.Kill();
  EXPECT_TRUE(ended);
}

}  // namespace
}  // namespace wringer::node
