#include "engine/replica/locks/lock_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "engine/base/random.h"

namespace wringer::replica {
namespace {

using Numbers = std::vector<std::uint32_t>;

// Transaction n is the n-th oldest, and its attempt has the number 100 + n.
txn::Age AgeOf(std::uint32_t n) { return {.start_time = n, .op = OpId{n}}; }

void Queue(LockQueue& queue, std::uint32_t n, std::vector<std::string> keys,
           Nanos until = kSecond) {
  queue.Add({.age = AgeOf(n), .txn = OpId{100 + n}}, std::move(keys),
            {.from = NodeId{n}}, until);
}

Numbers Granted(LockQueue& queue, Nanos now = 0, bool free = true) {
  Numbers granted;
  for (const auto& waiter : queue.TakeReadyWaiters(
           now, [free](const std::string&) { return free; })) {
    if (waiter.granted) granted.push_back(waiter.from.value());
  }
  return granted;
}

TEST(LockQueue, WaitingTransactionsAreGrantedOldestFirst) {
  LockQueue queue;
  for (const std::uint32_t n : {3u, 1u, 2u}) Queue(queue, n, {"a"});
  Queue(queue, 4, {"b"});
  EXPECT_EQ(Granted(queue), (Numbers{1, 4}));
  EXPECT_EQ(Granted(queue), Numbers{});
  queue.OnCommitted(OpId{101}, /*succeeded=*/true, 0);
  EXPECT_EQ(Granted(queue, 0, /*free=*/false), Numbers{}) << "1 is prepared";
  EXPECT_EQ(Granted(queue), Numbers{2});
  queue.Remove(AgeOf(2));
  EXPECT_EQ(Granted(queue), Numbers{3});
}

TEST(LockQueue, OlderTransactionPreemptsAYoungerLockHolder) {
  LockQueue queue;
  Queue(queue, 2, {"a", "b"});
  EXPECT_EQ(Granted(queue), Numbers{2});
  Queue(queue, 1, {"b"});
  EXPECT_EQ(Granted(queue), Numbers{1});
  EXPECT_FALSE(queue.OnCommit(OpId{102}, 0));
  EXPECT_TRUE(queue.OnCommit(OpId{101}, 0));
  EXPECT_TRUE(queue.OnCommit(OpId{1}, 0)) << "as a batch";
}

TEST(LockQueue, TransactionKeepsItsQueuePositionAfterATimeout) {
  LockQueue queue;
  Queue(queue, 1, {"a"}, /*until=*/10);
  Queue(queue, 2, {"a"});
  const auto refused =
      queue.TakeReadyWaiters(10, [](const std::string&) { return false; });
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_FALSE(refused[0].granted);
  EXPECT_EQ(Granted(queue, 20), Numbers{});
  Queue(queue, 1, {"a"});
  EXPECT_EQ(Granted(queue, 20), Numbers{1});
  queue.OnCommitted(OpId{101}, /*succeeded=*/false, 30);
  EXPECT_EQ(Granted(queue, 30), Numbers{});
}

TEST(LockQueue, LocksOfAnUnresponsiveClientExpire) {
  LockQueue queue;
  Queue(queue, 1, {"a"});
  Queue(queue, 2, {"a"});
  EXPECT_EQ(Granted(queue), Numbers{1});
  EXPECT_EQ(queue.next_deadline(), LockQueue::kLease);
  EXPECT_EQ(Granted(queue, LockQueue::kLease), Numbers{2});
  EXPECT_EQ(Granted(queue, 2 * LockQueue::kLease), Numbers{});
  EXPECT_TRUE(queue.empty());
  EXPECT_FALSE(queue.IsHeldOrAwaited("a"));
}

LockQueue::Waiter Arrives(std::uint32_t n, Nanos at) {
  LockQueue::Waiter waiter{.from = NodeId{n}, .arrived_at = at};
  waiter.request.command.op = OpId{n};
  return waiter;
}

TEST(LockQueue, SnapshotReadLockWaitsOnlyForEarlierTransactions) {
  LockQueue queue;
  queue.Add({.age = AgeOf(1)}, {"a"}, Arrives(1, 10), kSecond);
  queue.AddPin(Arrives(9, 20), kSecond);
  queue.Add({.age = AgeOf(2)}, {"a"}, Arrives(2, 30), kSecond);
  // Both ask again, and keep their places.
  queue.AddPin(Arrives(9, 40), kSecond);
  queue.Add({.age = AgeOf(1)}, {"a"}, Arrives(1, 50), kSecond);
  EXPECT_EQ(Granted(queue, 50), Numbers{1});
  queue.OnCommitted(OpId{1}, /*succeeded=*/true, 60);
  EXPECT_EQ(Granted(queue, 60), (Numbers{2, 9}));
  EXPECT_EQ(queue.size(), 1u) << "the pin has left the queue";
}

TEST(LockQueue, SnapshotReadLockWaitsOnlyForEarlierReservations) {
  LockQueue queue;
  const auto is_free = [](const std::string&) { return true; };
  queue.AddPin(Arrives(9, 20), kSecond);
  EXPECT_TRUE(
      queue.TakeReadyWaiters(40, is_free, /*reserved_since=*/10).empty());
  const auto answers =
      queue.TakeReadyWaiters(40, is_free, /*reserved_since=*/30);
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_TRUE(answers[0].granted);
}

// The requests reach three groups in any order. No lock expires here.
TEST(LockQueue, TransactionsOverSeveralGroupsNeverDeadlock) {
  constexpr std::uint32_t kTransactions = 12;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    RandomStream random(seed, PurposeId("test.lock_queue"));
    std::array<LockQueue, 3> groups;
    std::vector<std::pair<std::uint32_t, std::size_t>> unsent;
    for (std::uint32_t n = 1; n <= kTransactions; ++n) {
      const std::size_t first = random.Below(3);
      unsent.insert(unsent.end(), {{n, first}, {n, (first + 1) % 3}});
    }
    std::multiset<std::uint32_t> grants;
    std::uint32_t committed = 0;
    for (bool progress = true; progress;) {
      progress = !unsent.empty();
      if (progress) {
        std::swap(unsent[random.Below(unsent.size())], unsent.back());
        Queue(groups[unsent.back().second], unsent.back().first,
              {random.Below(2) == 0 ? "a" : "b"});
        unsent.pop_back();
      }
      for (LockQueue& group : groups) {
        for (const std::uint32_t n : Granted(group)) {
          progress = true;
          grants.insert(n);
          if (grants.count(n) < 2) continue;
          ++committed;
          for (LockQueue& any : groups) any.Remove(AgeOf(n));
        }
      }
    }
    ASSERT_EQ(committed, kTransactions) << seed;
  }
}

}  // namespace
}  // namespace wringer::replica
