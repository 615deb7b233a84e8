// Coordinates the operations of clients: asks the owners, counts their
// responses and repairs stale owners. quorum_replicator.h lists the numbered
// rules.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/dotted.h"
#include "engine/replication/quorum/quorum_replicator.h"

namespace wringer::replication::quorum {

using wire::OpKind;
using wire::Outcome;
using wire::ReadLevelKind;
using wire::WriteLevelKind;

bool QuorumReplicator::Supported(const Submit& submit) const {
  const OpKind kind = submit.request.command.kind;
  if (!absl::c_linear_search(capabilities_.operations, kind)) return false;
  // Refuse a time to live if concurrent values are kept (dotted.h): a key has
  // one expiry time, but each of its values would need its own.
  if (submit.request.command.time.has_value() && keeps_dots()) return false;
  if (kind == OpKind::kRegisterSession) return true;
  if (kind == OpKind::kGet) {
    return absl::c_linear_search(capabilities_.read_levels,
                                 submit.request.read_level.kind);
  }
  const wire::WriteLevel& level = submit.request.write_level;
  return absl::c_linear_search(capabilities_.write_levels, level.kind) &&
         RequiredAcks(level) >= 1 && RequiredAcks(level) <= quorum_options_.n;
}

std::size_t QuorumReplicator::RequiredAcks(
    const wire::WriteLevel& level) const {
  switch (level.kind) {
    case WriteLevelKind::kAll:
      return quorum_options_.n;
    case WriteLevelKind::kOs:
    case WriteLevelKind::kQuorum:
      return quorum_options_.w;
    case WriteLevelKind::kCopies:
      return level.copies;
    default:
      return 1;
  }
}

void QuorumReplicator::OnSubmit(const Submit& submit, Ready& ready) {
  if (!Supported(submit)) {
    Refuse(submit.ticket, Outcome::kUnsupported, ready);
    return;
  }
  if (log_failed_) {
    Refuse(submit.ticket, Outcome::kUnavailable, ready);
    return;
  }
  const wire::Command& command = submit.request.command;
  if (command.kind == OpKind::kRegisterSession) {
    // This model keeps no sessions: clients never repeat a write that may have
    // been executed.
    Refuse(submit.ticket, Outcome::kOk, ready);
    return;
  }
  std::optional<txn::Op> change;
  if (command.kind == OpKind::kBatch) {
    change = ParseCrdtChange(command.value);
    if (!change) return Refuse(submit.ticket, Outcome::kUnsupported, ready);
  }
  const std::uint64_t id = ++next_id_;
  Operation& op = operations_[id];
  op.ticket = submit.ticket;
  op.change = std::move(change);
  op.is_read = command.kind == OpKind::kGet;
  op.read_level = submit.request.read_level;
  op.write_level = submit.request.write_level;
  op.command = command;
  op.owners = ring_.Owners(command.key);
  // The client may have written or read a version from another node whose
  // clock is ahead of ours. Its next write must get a greater one.
  AdvanceClockTo({submit.request.token.version, NodeId{}, OpId{}});
  SetDeadline(id, &op);
  op.acks_valid_until = now_.monotonic + AckValidityPeriod();
  if (!deadline_armed_) {
    deadline_armed_ = true;
    ArmTimer(kDeadline, quorum_options_.request_timeout, ready);
  }
  if (op.is_read) {
    const bool one = op.read_level.kind == ReadLevelKind::kLocal;
    StartReadPhase(id, one ? 1 : quorum_options_.r, ready);
    return;
  }
  op.value.tombstone = command.kind == OpKind::kDelete;
  op.value.value = command.value;
  op.value.expires_at_ms = op.value.tombstone ? 0 : command.time.value_or(0);
  if (keeps_dots()) ++keys_in_flight_[command.key].operations;
  if (abd() || keeps_dots()) {
    StartReadPhase(id, ReadQuorumForWrite(op), ready);
    return;
  }
  op.phase = Operation::Phase::kAwaitClockBound;
  clock_waiters_.push_back(id);
  WakeClockWaiters(ready);
}

bool QuorumReplicator::CountsTowardQuorum(NodeId owner) const {
  const std::vector<NodeId>& region = options_.region_members;
  return quorum_options_.scope == QuorumScope::kAll || owner == options_.self ||
         std::binary_search(region.begin(), region.end(), owner);
}

// A change of a counter or set must see all earlier writes of this node
// (dotted.h). If this node's store lacks these writes, ask enough owners that
// at least one of them has each write.
std::size_t QuorumReplicator::ReadQuorumForWrite(const Operation& op) const {
  const bool merges = op.change || IsCounterOrSet(op.value.value);
  if (quorum_options_.versions != VersionScheme::kMergeCrdts || !merges)
    return quorum_options_.r;
  std::size_t owners = 0;
  std::size_t others = 0;
  for (const NodeId owner : op.owners) {
    if (owner == options_.self && !rebuilding()) return quorum_options_.r;
    owners += CountsTowardQuorum(owner) ? 1u : 0u;
    others += CountsTowardQuorum(owner) && owner != options_.self ? 1u : 0u;
  }
  const std::size_t overlap =
      owners - std::min<std::size_t>(quorum_options_.w, owners) + 1;
  return std::max<std::size_t>(quorum_options_.r, std::min(overlap, others));
}

void QuorumReplicator::StartReadPhase(std::uint64_t id, std::size_t required,
                                      Ready& ready) {
  Operation& op = operations_.at(id);
  op.phase = Operation::Phase::kReadPhase;
  op.phase_began_at = now_.monotonic;
  op.required_responses = required;
  for (NodeId owner : op.owners) {
    if (!CountsTowardQuorum(owner)) continue;
    if (owner != options_.self) {
      Send(owner, ReadRequest{id, op.command.key}, {}, ready);
    } else if (!rebuilding()) {
      op.reads_local_store = true;
      ReadStore({StoreWork::Kind::kOwnRead, options_.self, id}, op.command.key,
                ready);
    }
  }
}

void QuorumReplicator::OnReadReply(NodeId from, const ReadReply& reply,
                                   Ready& ready) {
  const auto it = operations_.find(reply.id);
  if (it == operations_.end()) return OnLateResponse(reply.id);
  Operation& op = it->second;
  const bool owner = absl::c_linear_search(op.owners, from);
  if (!owner || op.replies.contains(from)) return;
  op.replies[from] = reply.stored_value;
  if (reply.stored_value) AdvanceClockTo(reply.stored_value->version);
  if (op.phase == Operation::Phase::kReadPhase) {
    if (HasReadQuorum(op)) OnReadQuorum(reply.id, ready);
    return;
  }
  // A late response: repair the owner if its value is stale.
  if (op.is_read && op.found && IsStale(reply.stored_value, op.value) &&
      quorum_options_.repair != RepairRule::kNone && from != options_.self) {
    Send(from, WriteRequest{0, op.command.key, op.value}, {}, ready);
  }
}

// If concurrent values are kept (dotted.h), a write must also wait for this
// node's own store, so that it sees all earlier writes of this node.
bool QuorumReplicator::HasReadQuorum(const Operation& op) const {
  const bool waits = !op.is_read && keeps_dots() && op.reads_local_store &&
                     !op.replies.contains(options_.self);
  return op.replies.size() >= op.required_responses && !waits;
}

bool QuorumReplicator::IsStale(const std::optional<VersionedValue>& held,
                               const VersionedValue& value) const {
  if (!held) return true;
  return keeps_dots() ? MergeVersioned(*held, value) != *held
                      : held->version < value.version;
}

bool QuorumReplicator::BuildDottedValue(Operation& op) {
  std::optional<VersionedValue>& newest =
      keys_in_flight_.at(op.command.key).newest;
  if (newest)
    op.previous_value = op.previous_value
                            ? MergeVersioned(*op.previous_value, *newest)
                            : *newest;
  if (op.change) {
    std::optional<std::string> next =
        ApplyCrdtChange(op.previous_value, *op.change, &op.result);
    if (!next) return false;
    op.value.value = *std::move(next);
  }
  op.value = ApplyWrite(op.previous_value, std::move(op.value),
                        quorum_options_.versions == VersionScheme::kMergeCrdts);
  newest = op.value;
  return true;
}

void QuorumReplicator::OnReadQuorum(std::uint64_t id, Ready& ready) {
  Operation& op = operations_.at(id);
  const VersionedValue* newest = nullptr;
  for (const auto& [node, held] : op.replies) {
    const bool newer =
        held && (newest == nullptr || held->version > newest->version);
    if (!newer) continue;
    // Tombstones must be compared too. Otherwise an owner that missed the
    // deletion would bring the value back.
    const bool skipped = op.is_read && held->tombstone;
    if (skipped && WR_MUTANT(kQuorumReadSkipsTombstones)) continue;
    newest = &*held;
  }
  std::optional<VersionedValue> joined;
  if (keeps_dots() && newest != nullptr) {
    joined = *newest;
    for (const auto& [node, held] : op.replies) {
      if (held) joined = MergeVersioned(*joined, *held);
    }
    newest = &*joined;
  }
  if (!op.is_read && keeps_dots()) {
    op.previous_value = std::move(joined);
    op.phase = Operation::Phase::kAwaitClockBound;
    clock_waiters_.push_back(id);
    WakeClockWaiters(ready);
    return;
  }
  if (!op.is_read) {
    // The write must get a greater version than all that were read (rule 4).
    const std::uint64_t seen = newest == nullptr ? 0 : newest->version.time;
    op.value.version = {seen + 1, options_.self, op.command.op};
    StartWritePhase(id, RequiredAcks(op.write_level), ready);
    return;
  }
  op.found = newest != nullptr;
  if (op.found) op.value = *newest;
  const bool must_store = op.read_level.kind == ReadLevelKind::kStrong ||
                          (quorum_options_.repair == RepairRule::kBlocking &&
                           op.read_level.kind == ReadLevelKind::kQuorum);
  if (!op.found || !must_store || WR_MUTANT(kQuorumAnswersBeforeRepair)) {
    Respond(id, ready);
    return;
  }
  // Owners that already hold the value need not be asked to store it.
  for (const auto& [node, held] : op.replies) {
    if (IsStale(held, op.value) || op.wiped_owners.contains(node)) continue;
    op.acked_owners.insert(node);
  }
  StartWritePhase(id, quorum_options_.w, ready);
}

void QuorumReplicator::RepairStale(const Operation& op, Ready& ready) {
  if (!op.found || quorum_options_.repair == RepairRule::kNone) return;
  for (const auto& [node, held] : op.replies) {
    if (!IsStale(held, op.value)) continue;
    WR_MARK(kQuorumReadRepair);
    VersionedValue value = op.value;
    if (WR_PLANTED(kQuorumRepairDropsTtl)) value.expires_at_ms = 0;
    if (node == options_.self) {
      MergeItem({}, op.command.key, std::move(value), ready);
    } else {
      Send(node, WriteRequest{0, op.command.key, std::move(value)}, {}, ready);
    }
  }
}

void QuorumReplicator::StartWritePhase(std::uint64_t id, std::size_t required,
                                       Ready& ready) {
  Operation& op = operations_.at(id);
  op.phase = Operation::Phase::kWritePhase;
  op.phase_began_at = now_.monotonic;
  op.required_responses = required;
  if (HasWriteQuorum(op)) {
    Respond(id, ready);
    return;
  }
  for (NodeId owner : op.owners) {
    if (op.acked_owners.contains(owner)) continue;
    if (owner == options_.self) {
      MergeItem({StoreWork::Kind::kOwnWrite, owner, id}, op.command.key,
                op.value, ready);
    } else {
      Send(owner, WriteRequest{id, op.command.key, op.value}, {}, ready);
    }
  }
  if (CountsHints(op)) StoreHintsForSilentOwners(id, op, ready);
}

// If the other owners suffice, the write waits for them: their copies can be
// read, and a hint cannot.
void QuorumReplicator::StoreHintsForSilentOwners(std::uint64_t id,
                                                 Operation& op, Ready& ready) {
  const bool everywhere = op.write_level.kind == WriteLevelKind::kAll;
  std::vector<NodeId> silent;
  std::size_t others = 0;
  for (const NodeId owner : op.owners) {
    if (!everywhere && !CountsTowardQuorum(owner)) continue;
    if (silent_owners_.contains(owner)) {
      silent.push_back(owner);
    } else {
      ++others;
    }
  }
  if (others >= op.required_responses) return;
  silent.resize(std::min(silent.size(), op.required_responses - others));
  StoreHints(id, op, silent, ready);
}

// Hints count only if the options or the write level allow it (rule 6).
bool QuorumReplicator::CountsHints(const Operation& op) const {
  return !op.is_read && (quorum_options_.sloppy ||
                         op.write_level.kind == WriteLevelKind::kAny ||
                         WR_MUTANT(kQuorumHintsCount));
}

bool QuorumReplicator::HasWriteQuorum(const Operation& op) const {
  // Late copies must not count (rule 7). The deadline's timer does not ensure
  // this: after a pause, this node may handle answers before the timer.
  if (now_.monotonic > op.acks_valid_until) return false;
  if (!op.is_read && keeps_dots() && !op.acked_owners.contains(options_.self) &&
      ring_.Owns(options_.self, op.command.key)) {
    return false;
  }
  const bool everywhere = op.write_level.kind == WriteLevelKind::kAll;
  auto stored = std::size_t(std::count_if(
      op.acked_owners.begin(), op.acked_owners.end(),
      [&](NodeId owner) { return everywhere || CountsTowardQuorum(owner); }));
  if (CountsHints(op)) {
    for (NodeId owner : op.hinted_owners) {
      if (!op.acked_owners.contains(owner)) ++stored;
    }
  }
  return stored >= op.required_responses;
}

void QuorumReplicator::OnOwnerStored(std::uint64_t id, NodeId owner,
                                     Ready& ready) {
  const auto it = operations_.find(id);
  if (it == operations_.end()) return OnLateResponse(id);
  Operation& op = it->second;
  if (!absl::c_linear_search(op.owners, owner)) return;
  if (op.wiped_owners.contains(owner))
    return;  // it may have answered before the loss
  op.acked_owners.insert(owner);
  if (op.phase == Operation::Phase::kWritePhase && HasWriteQuorum(op)) {
    Respond(id, ready);
  }
}

// On a slow network, two round trips may exceed the timeout without any queue.
// So a response is overdue only if its own round trip did.
void QuorumReplicator::OnLateResponse(std::uint64_t id) {
  const auto it = timed_out_ops_.find(id);
  if (it == timed_out_ops_.end()) return;
  if (now_.monotonic - it->second > quorum_options_.request_timeout)
    ++status_.overdue_work_count;
}

void QuorumReplicator::InvalidateAcksFrom(NodeId owner) {
  for (auto& [id, op] : operations_) {
    if (op.phase == Operation::Phase::kDone) continue;
    op.acked_owners.erase(owner);
    op.wiped_owners.insert(owner);
  }
}

void QuorumReplicator::OnHintStored(std::uint64_t id, NodeId owner,
                                    Ready& ready) {
  const auto it = operations_.find(id);
  if (it == operations_.end()) return;
  Operation& op = it->second;
  op.hint_pending.erase(owner);
  op.hinted_owners.insert(owner);
  if (op.phase == Operation::Phase::kWritePhase && HasWriteQuorum(op)) {
    if (op.acked_owners.size() < op.required_responses)
      WR_MARK(kQuorumSloppyAck);
    Respond(id, ready);
  }
}

void QuorumReplicator::Respond(std::uint64_t id, Ready& ready) {
  Operation& op = operations_.at(id);
  WR_CHECK(op.phase != Operation::Phase::kDone);
  op.phase = Operation::Phase::kDone;
  Reply& reply = ready.replies.emplace_back();
  reply.ticket = op.ticket;
  op.ticket = Ticket{0};
  wire::ClientReply& r = reply.reply;
  r.outcome = Outcome::kOk;
  r.read_level = op.read_level;
  r.write_level = op.write_level;
  // If the level was reached only by counting hints, report only level `any`.
  if (!op.is_read && op.acked_owners.size() < op.required_responses) {
    r.write_level = {WriteLevelKind::kAny, 0};
  }
  r.tag = op.value.version.op;
  r.token.version = op.value.version.time;
  r.found = !op.value.tombstone && (op.found || !op.is_read);
  if (op.is_read && HasExpired(op.value)) {
    r.found = false;
    r.tag = wire::ExpiredTag(r.tag);
  }
  if (op.is_read && r.found) r.value = op.value.value;
  if (op.change) {
    txn::EncodeBatchResult({.failed_expect_index = {}, .results = {op.result}},
                           &r.value);
  }
  if (op.is_read && keeps_dots()) r.sibling_values = SiblingValues(op.value);
  RepairStale(op, ready);
}

void QuorumReplicator::StoreHints(std::uint64_t id, Operation& op,
                                  const std::vector<NodeId>& owners,
                                  Ready& ready) {
  if (!quorum_options_.hints || op.is_read) return;
  const bool needed = op.phase != Operation::Phase::kDone && CountsHints(op);
  for (NodeId owner : owners) {
    const bool has = op.acked_owners.contains(owner) ||
                     op.hinted_owners.contains(owner) ||
                     op.hint_pending.contains(owner) || owner == options_.self;
    if (has || !(needed || AcceptsHints(owner))) continue;
    WR_MARK(kQuorumHintKept);
    op.hint_pending.insert(owner);
    Merge& merge = ready.merges.emplace_back();
    merge.op = StoreOpId(++next_store_op_);
    merge.space = StoreSpace::kHint;
    merge.owner = owner;
    merge.key = op.command.key;
    merge.value = op.value;
    pending_store_work_[merge.op] = {StoreWork::Kind::kHint, owner, id};
  }
}

void QuorumReplicator::SetDeadline(std::uint64_t id, Operation* op) {
  op->deadline = now_.monotonic + quorum_options_.request_timeout;
  deadlines_.emplace(op->deadline, id);
}

void QuorumReplicator::ExpireOperations(Ready& ready) {
  // Every operation, even an answered one, is removed at its deadline. A write
  // first stores hints, if they are enabled, for the owners that did not
  // respond; its deadline may then be extended once.
  std::vector<std::uint64_t> due;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_.monotonic) {
    due.push_back(deadlines_.begin()->second);
    deadlines_.erase(deadlines_.begin());
  }
  std::sort(due.begin(), due.end());
  std::vector<std::uint64_t> dead;
  for (const std::uint64_t id : due) {
    Operation& op = operations_.at(id);
    WR_CHECK(op.deadline <= now_.monotonic);
    const bool storing = !op.is_read && op.value.version.time != 0;
    if (storing && !op.deadline_extended) {
      for (const NodeId owner : op.owners) {
        if (owner != options_.self && !op.acked_owners.contains(owner))
          silent_owners_.insert(owner);
      }
      StoreHints(id, op, op.owners, ready);
      // Hints may still complete the write, so extend the deadline.
      if (op.phase != Operation::Phase::kDone && !op.hint_pending.empty()) {
        op.deadline_extended = true;
        SetDeadline(id, &op);
        continue;
      }
    }
    dead.push_back(id);
  }
  for (const std::uint64_t id : dead) {
    const Operation& op = operations_.at(id);
    if (op.phase != Operation::Phase::kDone) {
      constexpr std::size_t kRemembered = 256;
      if (timed_out_ops_.size() == kRemembered)
        timed_out_ops_.erase(timed_out_ops_.begin());
      timed_out_ops_[id] = op.phase_began_at;
    }
    // The write may still take effect later, so its outcome is unknown (rule
    // 9). A read has no effect.
    Refuse(op.ticket, op.is_read ? Outcome::kUnavailable : Outcome::kUnknown,
           ready);
    const auto writing = keys_in_flight_.find(op.command.key);
    if (!op.is_read && writing != keys_in_flight_.end() &&
        --writing->second.operations == 0) {
      keys_in_flight_.erase(writing);
    }
    operations_.erase(id);
  }
  if (!deadlines_.empty()) {
    deadline_armed_ = true;
    ArmTimer(kDeadline, deadlines_.begin()->first - now_.monotonic, ready);
  }
}

}  // namespace wringer::replication::quorum
