#include "engine/client/retry_budget.h"

#include <algorithm>

namespace wringer::client {
namespace {

// One token comes in this time. So a client notices at most this much later
// that a node is back.
constexpr Nanos kTokenInterval = 500 * kMillisecond;
constexpr Nanos kCreditPerSuccess = kTokenInterval + kTokenInterval / 8;
// What a client can save by waiting.
constexpr Nanos kMaxIdleBalance = 10 * kTokenInterval;
// What it can save by successes. One sync answers many writes at once.
constexpr Nanos kMaxEarnedBalance = 256 * kTokenInterval;
constexpr Nanos kOverloadDuration = 1 * kSecond;

}  // namespace

RetryBudget::TokenBucket& RetryBudget::BucketOf(BucketKey service, Nanos now) {
  TokenBucket& account =
      buckets_
          .try_emplace(service, TokenBucket{.balance = kMaxIdleBalance,
                                            .refilled_at = now})
          .first->second;
  const Nanos refilled =
      std::min(kMaxIdleBalance, account.balance + now - account.refilled_at);
  account.balance = now < account.overloaded_until
                        ? std::max(account.balance, refilled)
                        : refilled;
  account.refilled_at = now;
  return account;
}

RetryBudget::NodeCondition RetryBudget::ConditionOf(BucketKey service,
                                                    Nanos now) const {
  const auto it = buckets_.find(service);
  if (it == buckets_.end()) return NodeCondition::kNone;
  if (it->second.silent) return NodeCondition::kSilent;
  return now < it->second.overloaded_until ? NodeCondition::kOverloaded
                                           : NodeCondition::kNone;
}

bool RetryBudget::TrySpend(BucketKey service, Nanos now) {
  if (ConditionOf(service, now) == NodeCondition::kNone) return true;
  TokenBucket& account = BucketOf(service, now);
  if (account.balance < kTokenInterval) return false;
  account.balance -= kTokenInterval;
  return true;
}

void RetryBudget::OnTimeout(BucketKey service, Nanos now) {
  BucketOf(service, now).silent = true;
}

void RetryBudget::OnMessageFrom(NodeId node) {
  for (const bool reads : {false, true}) {
    const auto it = buckets_.find({node, reads});
    if (it != buckets_.end()) it->second.silent = false;
  }
}

void RetryBudget::OnOutcome(BucketKey service, wire::Outcome outcome,
                            Nanos now) {
  const bool overloaded = outcome == wire::Outcome::kOverloaded;
  if (!overloaded && !buckets_.contains(service)) return;
  TokenBucket& account = BucketOf(service, now);
  if (overloaded) account.overloaded_until = now + kOverloadDuration;
  // The node has also executed a request that met a lock.
  if (outcome == wire::Outcome::kOk || outcome == wire::Outcome::kLocked) {
    account.balance =
        std::min(kMaxEarnedBalance, account.balance + kCreditPerSuccess);
  }
}

}  // namespace wringer::client
