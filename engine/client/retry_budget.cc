#include "engine/client/retry_budget.h"

#include <algorithm>

namespace wringer::client {
namespace {

// One token comes in this time. So a client notices at most this much later
// that a node is back.
constexpr Nanos kToken = 500 * kMillisecond;
constexpr Nanos kEarnedBySuccess = kToken + kToken / 8;
// What a client can save by waiting.
constexpr Nanos kMaxSaved = 10 * kToken;
// What it can save by successes. One sync answers many writes at once.
constexpr Nanos kMaxEarned = 256 * kToken;
constexpr Nanos kOverloadedFor = 1 * kSecond;

}  // namespace

RetryBudget::Account& RetryBudget::AccountOf(Service service, Nanos now) {
  Account& account = accounts_
                         .try_emplace(service, Account{.balance = kMaxSaved,
                                                       .refilled_at = now})
                         .first->second;
  const Nanos refilled =
      std::min(kMaxSaved, account.balance + now - account.refilled_at);
  account.balance = now < account.overloaded_until
                        ? std::max(account.balance, refilled)
                        : refilled;
  account.refilled_at = now;
  return account;
}

RetryBudget::Trouble RetryBudget::TroubleOf(Service service, Nanos now) const {
  const auto it = accounts_.find(service);
  if (it == accounts_.end()) return Trouble::kNone;
  if (it->second.silent) return Trouble::kSilent;
  return now < it->second.overloaded_until ? Trouble::kOverloaded
                                           : Trouble::kNone;
}

bool RetryBudget::Spend(Service service, Nanos now) {
  if (TroubleOf(service, now) == Trouble::kNone) return true;
  Account& account = AccountOf(service, now);
  if (account.balance < kToken) return false;
  account.balance -= kToken;
  return true;
}

void RetryBudget::OnTimeout(Service service, Nanos now) {
  AccountOf(service, now).silent = true;
}

void RetryBudget::OnHeard(NodeId node) {
  for (const bool reads : {false, true}) {
    const auto it = accounts_.find({node, reads});
    if (it != accounts_.end()) it->second.silent = false;
  }
}

void RetryBudget::OnOutcome(Service service, wire::Outcome outcome, Nanos now) {
  const bool overloaded = outcome == wire::Outcome::kOverloaded;
  if (!overloaded && !accounts_.contains(service)) return;
  Account& account = AccountOf(service, now);
  if (overloaded) account.overloaded_until = now + kOverloadedFor;
  // The node has also executed a request that met a lock.
  if (outcome == wire::Outcome::kOk || outcome == wire::Outcome::kLocked) {
    account.balance = std::min(kMaxEarned, account.balance + kEarnedBySuccess);
  }
}

}  // namespace wringer::client
