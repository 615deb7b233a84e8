#include "engine/replica/locks/lock_queue.h"

#include "absl/algorithm/container.h"

namespace wringer::replica {

void LockQueue::Add(const txn::LockRequest& lock, std::vector<std::string> keys,
                    Waiter waiter, Nanos until) {
  const auto known = entries_.find(lock.age);
  // Ignore a late copy from an earlier attempt.
  if (known != entries_.end() && lock.txn < known->second.txn) return;
  const Nanos since =
      known == entries_.end() ? waiter.arrived_at : known->second.queued_at;
  Remove(lock.age);
  Entry& entry = entries_[lock.age];
  entry.queued_at = since;
  entry.txn = lock.txn;
  entry.keys = std::move(keys);
  entry.waiter = std::move(waiter);
  for (const std::string& key : entry.keys) queues_[key].insert(lock.age);
  by_op_[lock.txn] = by_op_[lock.age.op] = lock.age;
  SetDeadline(lock.age, entry, until);
}

void LockQueue::AddPin(Waiter waiter, Nanos until) {
  const txn::Age age = AgeOfPin(waiter.request.command.op);
  const auto [at, is_new] = entries_.try_emplace(age);
  if (is_new) at->second.queued_at = waiter.arrived_at;
  at->second.waiter = std::move(waiter);
  SetDeadline(age, at->second, until);
}

void LockQueue::Remove(txn::Age age) {
  const auto at = entries_.find(age);
  if (at == entries_.end()) return;
  for (const std::string& key : at->second.keys) {
    std::set<txn::Age>& queue = queues_[key];
    queue.erase(age);
    if (queue.empty()) queues_.erase(key);
  }
  by_op_.erase(at->second.txn);
  by_op_.erase(age.op);
  by_deadline_.erase({at->second.deadline, age});
  entries_.erase(at);
}

bool LockQueue::OnCommit(OpId op, Nanos now) {
  const auto known = by_op_.find(op);
  if (known == by_op_.end()) return false;
  Entry& entry = entries_.at(known->second);
  if (!entry.waiter) SetDeadline(known->second, entry, now + kCommitLease);
  return IsFirst(known->second, entry);
}

void LockQueue::OnCommitted(OpId op, bool succeeded, Nanos now) {
  const auto known = by_op_.find(op);
  if (known == by_op_.end()) return;
  if (succeeded) return Remove(known->second);
  Entry& entry = entries_.at(known->second);
  if (!entry.waiter) SetDeadline(known->second, entry, now + kLease);
}

std::vector<LockQueue::Waiter> LockQueue::TakeReadyWaiters(
    Nanos now, absl::FunctionRef<bool(const std::string&)> is_free,
    std::optional<Nanos> reserved_since) {
  std::vector<txn::Age> overdue;
  for (const auto& [due, age] : by_deadline_) {
    if (due > now) break;
    overdue.push_back(age);
  }
  for (const txn::Age age : overdue) {
    if (!entries_.at(age).waiter) Remove(age);
  }
  std::vector<Waiter> answers;
  for (const auto& [key, queue] : queues_) {
    const txn::Age age = *queue.begin();
    Entry& entry = entries_.at(age);
    // Look at each transaction only once.
    if (!entry.waiter || key != entry.keys.front()) continue;
    if (!IsFirst(age, entry) || !absl::c_all_of(entry.keys, is_free)) continue;
    answers.push_back(TakeWaiter(age, entry, now));
    answers.back().granted = true;
  }
  GrantPins(reserved_since, &answers);
  for (const txn::Age age : overdue) {
    const auto at = entries_.find(age);
    if (at == entries_.end() || !at->second.waiter) continue;
    answers.push_back(TakeWaiter(age, at->second, now));
  }
  return answers;
}

void LockQueue::GrantPins(std::optional<Nanos> oldest,
                          std::vector<Waiter>* answers) {
  std::vector<txn::Age> pins;
  for (const auto& [age, entry] : entries_) {
    if (entry.keys.empty()) {
      if (entry.waiter) pins.push_back(age);
    } else if (!oldest || entry.queued_at < *oldest) {
      oldest = entry.queued_at;
    }
  }
  for (const txn::Age age : pins) {
    Entry& pin = entries_.at(age);
    if (oldest && *oldest <= pin.queued_at) continue;
    answers->push_back(*std::move(pin.waiter));
    answers->back().granted = true;
    Remove(age);
  }
}

bool LockQueue::IsFirst(txn::Age age, const Entry& entry) const {
  return absl::c_all_of(entry.keys, [&](const std::string& key) {
    return *queues_.at(key).begin() == age;
  });
}

void LockQueue::SetDeadline(txn::Age age, Entry& entry, Nanos due) {
  by_deadline_.erase({entry.deadline, age});
  entry.deadline = due;
  by_deadline_.insert({due, age});
}

LockQueue::Waiter LockQueue::TakeWaiter(txn::Age age, Entry& entry, Nanos now) {
  SetDeadline(age, entry, now + kLease);
  Waiter waiter = *std::move(entry.waiter);
  entry.waiter.reset();
  return waiter;
}

}  // namespace wringer::replica
