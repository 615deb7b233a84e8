#include "engine/fiber/fiber.h"

#include <gtest/gtest.h>

#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace wringer::sim {
namespace {

class FiberTest : public testing::Test {
 protected:
  fiber::Fiber* Make(fiber::FiberBody body) {
    return pool_.Create(std::move(body), this, ++made_);
  }
  fiber::FiberPool pool_;
  std::uint64_t made_ = 0;
};

struct CountsLife {
  explicit CountsLife(int* counter) : count(counter) { ++*count; }
  ~CountsLife() { --*count; }
  CountsLife(const CountsLife&) = delete;
  CountsLife& operator=(const CountsLife&) = delete;
  int* count;
};

TEST_F(FiberTest, ResumesWhereItWasSuspended) {
  std::vector<int> steps;
  fiber::Fiber* fiber = nullptr;
  fiber = Make([&] {
    steps.push_back(1);
    fiber->Suspend();
    steps.push_back(3);
  });
  EXPECT_TRUE(steps.empty());
  fiber->Resume();
  steps.push_back(2);
  EXPECT_FALSE(fiber->done());
  fiber->Resume();
  EXPECT_TRUE(fiber->done());
  EXPECT_EQ(steps, (std::vector<int>{1, 2, 3}));
  pool_.Destroy(fiber);
  EXPECT_EQ(pool_.live_count(), 0u);
}

TEST_F(FiberTest, PoolKnowsTheRunningFiber) {
  fiber::Fiber* fiber = nullptr;
  fiber = Make([&] { EXPECT_EQ(pool_.current(), fiber); });
  EXPECT_EQ(pool_.current(), nullptr);
  fiber->Resume();
  EXPECT_EQ(pool_.current(), nullptr);
  pool_.Destroy(fiber);
}

TEST_F(FiberTest, UnwindingRunsTheDestructorsOfEveryFrame) {
  int alive = 0;
  bool reached_the_end = false;
  fiber::Fiber* fiber = nullptr;
  const auto inner = [&] {
    CountsLife b(&alive);
    fiber->Suspend();
    reached_the_end = true;
  };
  fiber = Make([&] {
    CountsLife a(&alive);
    inner();
  });
  fiber->Resume();
  EXPECT_EQ(alive, 2);
  fiber->Unwind();
  EXPECT_TRUE(fiber->done());
  EXPECT_EQ(alive, 0);
  EXPECT_FALSE(reached_the_end);
  pool_.Destroy(fiber);
}

TEST_F(FiberTest, UnwindingAnUnstartedFiberDestroysItsClosureUnrun) {
  int alive = 0;
  bool ran = false;
  fiber::Fiber* fiber =
      Make([life = std::make_unique<CountsLife>(&alive), &ran] { ran = true; });
  EXPECT_EQ(alive, 1);
  fiber->Unwind();
  EXPECT_EQ(alive, 0);
  EXPECT_FALSE(ran);
  pool_.Destroy(fiber);
}

// If a switch did not save the exception state, A would rethrow "B" and B "A".
TEST_F(FiberTest, TwoFibersThatSuspendInsideCatchKeepTheirExceptions) {
  std::vector<std::string> seen;
  std::vector<fiber::Fiber*> fibers;
  for (const char* name : {"A", "B"}) {
    fibers.push_back(Make([this, name, &seen] {
      try {
        try {
          throw std::runtime_error(name);
        } catch (const std::runtime_error&) {
          pool_.current()->Suspend();
          throw;
        }
      } catch (const std::runtime_error& e) {
        seen.push_back(std::string(name) + " got " + e.what());
      }
    }));
  }
  for (fiber::Fiber* fiber : fibers) fiber->Resume();
  EXPECT_EQ(std::uncaught_exceptions(), 0);
  EXPECT_EQ(std::current_exception(), nullptr);
  for (fiber::Fiber* fiber : fibers) fiber->Resume();
  for (fiber::Fiber* fiber : fibers) pool_.Destroy(fiber);
  EXPECT_EQ(seen, (std::vector<std::string>{"A got A", "B got B"}));
}

TEST_F(FiberTest, ExceptionsInAFiberDoNotAffectTheCallersException) {
  fiber::Fiber* fiber = Make([] {
    try {
      throw std::runtime_error("inner");
    } catch (const std::runtime_error&) {
    }
  });
  try {
    try {
      throw std::runtime_error("outer");
    } catch (const std::runtime_error&) {
      fiber->Resume();
      throw;
    }
  } catch (const std::runtime_error& e) {
    EXPECT_STREQ(e.what(), "outer");
  }
  pool_.Destroy(fiber);
}

TEST_F(FiberTest, AFiberSuspendedInsideCatchUnwindsCleanly) {
  fiber::Fiber* fiber = Make([this] {
    try {
      throw std::runtime_error("held");
    } catch (const std::runtime_error&) {
      pool_.current()->Suspend();
    }
  });
  fiber->Resume();
  fiber->Unwind();
  EXPECT_EQ(std::uncaught_exceptions(), 0);
  pool_.Destroy(fiber);
}

TEST_F(FiberTest, StacksAreReused) {
  for (int i = 0; i < 1000; ++i) {
    fiber::Fiber* fiber = Make([this] { pool_.current()->Suspend(); });
    fiber->Resume();
    fiber->Resume();
    pool_.Destroy(fiber);
  }
  EXPECT_EQ(pool_.stacks().mapped_bytes(),
            16 * fiber::StackPoolOptions::kStackBytesDefault);
}

// The reused stacks still have their guard pages. Check the contents too,
// because a new mapping might have the same address, but would be empty.
TEST(StackReserveDeathTest, NewPoolReusesStacksWithTheirGuardPages) {
  fiber::StackSlabCache reserve;
  for (const std::byte found : {std::byte{0}, std::byte{7}}) {
    fiber::StackPool pool({.slab_cache = &reserve});
    const fiber::Stack stack = pool.Acquire();
    EXPECT_EQ(stack.bottom[0], found);
    stack.bottom[0] = std::byte{7};
    EXPECT_DEATH(stack.bottom[-1] = std::byte{1}, "");
    pool.Release(stack);
    EXPECT_EQ(pool.mapped_bytes(),
              16 * fiber::StackPoolOptions::kStackBytesDefault);
  }
}

TEST_F(FiberTest, AThousandParkedFibersCanBeUnwound) {
  int alive = 0;
  std::vector<fiber::Fiber*> fibers;
  for (int i = 0; i < 1000; ++i) {
    fibers.push_back(Make([this, &alive] {
      CountsLife life(&alive);
      pool_.current()->Suspend();
    }));
    fibers.back()->Resume();
  }
  EXPECT_EQ(alive, 1000);
  for (fiber::Fiber* fiber : fibers) {
    fiber->Unwind();
    pool_.Destroy(fiber);
  }
  EXPECT_EQ(alive, 0);
  EXPECT_EQ(pool_.live_count(), 0u);
}

class FiberDeathTest : public FiberTest {};

// Touches every page on the way down, as real stack frames do.
[[gnu::noinline]] int Dig(int depth) {
  volatile char frame[1024];
  frame[0] = char(depth);
  return depth == 0 ? int(frame[0]) : Dig(depth - 1) + int(frame[0]);
}

TEST_F(FiberDeathTest, AStackOverflowStopsAtTheGuardPage) {
  fiber::Fiber* fiber = Make([] { EXPECT_NE(Dig(1'000'000), 1); });
  EXPECT_DEATH(fiber->Resume(), "");
  pool_.Destroy(fiber);
}

struct SuspendsInDestructor {
  ~SuspendsInDestructor() noexcept(false) { pool->current()->Suspend(); }
  fiber::FiberPool* pool;
};

TEST_F(FiberDeathTest, SuspendingWhileAnExceptionIsInFlightFailsACheck) {
  fiber::Fiber* fiber = Make([this] {
    try {
      SuspendsInDestructor guard{&pool_};
      throw std::runtime_error("in flight");
    } catch (const std::runtime_error&) {
    }
  });
  EXPECT_DEATH(fiber->Resume(), "while an exception is in flight");
  pool_.Destroy(fiber);
}

TEST_F(FiberDeathTest, SuspendingInADestructorDuringUnwindAborts) {
  fiber::Fiber* fiber = Make([this] {
    SuspendsInDestructor guard{&pool_};
    pool_.current()->Suspend();
  });
  fiber->Resume();
  EXPECT_DEATH(fiber->Unwind(), "a destructor blocks");
  // It may suspend as long as the fiber is not being unwound.
  fiber->Resume();
  fiber->Resume();
  pool_.Destroy(fiber);
}

TEST_F(FiberDeathTest, AFiberMayNotResumeAnother) {
  fiber::Fiber* inner = Make([] {});
  fiber::Fiber* outer = Make([inner] { inner->Resume(); });
  EXPECT_DEATH(outer->Resume(), "current_ == nullptr");
  pool_.Destroy(outer);
  pool_.Destroy(inner);
}

}  // namespace
}  // namespace wringer::sim
