#include "sim/systems/kv/workload/recorder.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/txn/record.h"

namespace wringer::sim {
namespace {

reports::OpKind KindOf(wire::OpKind kind) {
  switch (kind) {
    case wire::OpKind::kPut:
      return reports::OpKind::kPut;
    case wire::OpKind::kDelete:
      return reports::OpKind::kDelete;
    case wire::OpKind::kCas:
      return reports::OpKind::kCas;
    case wire::OpKind::kGet:
    case wire::OpKind::kRegisterSession:
    case wire::OpKind::kBatch:
    case wire::OpKind::kRead:
    case wire::OpKind::kTxn:
    case wire::OpKind::kShard:
    case wire::OpKind::kFormat:
    case wire::OpKind::kMeasure:
    case wire::OpKind::kQuery:
    case wire::OpKind::kExpire:
    case wire::OpKind::kPurge:
    case wire::OpKind::kUsers:
      break;
  }
  return reports::OpKind::kGet;
}

reports::WriteLevel LevelOf(const wire::WriteLevel& level) {
  using From = wire::WriteLevelKind;
  using To = reports::WriteLevel;
  switch (level.kind) {
    case From::kMem:
      return To::kMem;
    case From::kOs:
      return To::kOs;
    case From::kLocal:
      return To::kLocal;
    case From::kCopies:
      return To::kCopies;
    case From::kQuorum:
      return To::kQuorum;
    case From::kAll:
      return To::kAll;
    case From::kAny:
      return To::kAny;
  }
  return To::kNone;
}

reports::ReadLevel LevelOf(const wire::ReadLevel& level) {
  using From = wire::ReadLevelKind;
  using To = reports::ReadLevel;
  switch (level.kind) {
    case From::kLocal:
      return To::kLocal;
    case From::kSession:
      return To::kSession;
    case From::kBounded:
      return To::kBounded;
    case From::kLeader:
      return To::kLeader;
    case From::kLease:
      return To::kLease;
    case From::kQuorum:
      return To::kQuorum;
    case From::kStrong:
      return To::kStrong;
  }
  return To::kNone;
}

Slice ErrorText(wire::Outcome reason) {
  switch (reason) {
    case wire::Outcome::kOk:
      return "";
    case wire::Outcome::kNotLeader:
      return "not leader";
    case wire::Outcome::kUnavailable:
      return "unavailable";
    case wire::Outcome::kUnknown:
      return "no response";
    case wire::Outcome::kUnsupported:
      return "unsupported";
    case wire::Outcome::kSessionUnknown:
      return "session unknown";
    case wire::Outcome::kNoSpace:
      return "no space";
    case wire::Outcome::kWrongShard:
      return "wrong shard";
    case wire::Outcome::kLocked:
      return "locked";
    case wire::Outcome::kWrongBootId:
      return "node restarted";
    case wire::Outcome::kOverloaded:
      return "overloaded";
  }
  return "";
}

reports::Outcome OutcomeOf(client::OpOutcome op_outcome) {
  switch (op_outcome) {
    case client::OpOutcome::kOk:
      return reports::Outcome::kOk;
    case client::OpOutcome::kFailed:
      return reports::Outcome::kFail;
    case client::OpOutcome::kUnknown:
      break;
  }
  return reports::Outcome::kUnknown;
}

std::uint8_t Clamp8(std::uint32_t n) {
  return static_cast<std::uint8_t>(std::min<std::uint32_t>(n, 255));
}

// Returns a number that orders the operations on one key, even across groups.
// Log indexes of two groups cannot be compared, but a key is in one group at a
// time. So the upper bits hold the epoch of the key's last move, and the lower
// bits the log index.
std::uint64_t OrderKeyOf(const wire::ClientReply& reply) {
  return reply.owned_since_epoch.value()
             << reports::ReportedLogPosition::kEntryBits |
         reply.position.index.value();
}

// Returns the lower of two upper bounds. An empty one means no bound.
std::string MinUpperBound(const std::string& a, const std::string& b) {
  return a.empty() || b.empty() ? std::max(a, b) : std::min(a, b);
}

}  // namespace

reports::Moment Recorder::Now() {
  last_seq_ = std::max(last_seq_ + 1, world_->events_run() * kSeqsPerEvent);
  return {last_seq_, world_->scenario_now()};
}

void Recorder::RecordCall(std::uint32_t client, const PlannedOp& op,
                          const client::Operation& operation) {
  reports::Operation record;
  record.op_id = op.id.value();
  record.client = client;
  record.kind = KindOf(op.kind);
  record.key = history_->InternKey(op.key);
  if (record.kind == reports::OpKind::kGet) {
    record.read_requested = LevelOf(operation.read_level);
  } else {
    record.write_requested = LevelOf(operation.write_level);
    record.copies_requested = Clamp8(operation.write_level.copies);
  }
  if (op.kind == wire::OpKind::kPut || op.kind == wire::OpKind::kCas) {
    record.written_digest = Hash64(op.value);
  }
  record.expected_tag = op.expected_tag.value();
  // A compare-and-set expects the last tag that any client got for its key.
  if (purged_version_ && op.kind == wire::OpKind::kCas &&
      IsAbsentTag(op.expected_tag)) {
    record.expected_tag = last_absent_versions_[record.key];
  }
  if (record.kind == reports::OpKind::kDelete && tombstone_lifetime_ > 0) {
    first_delete_times_.try_emplace(record.key, world_->now());
  }
  const reports::OpIndex index = history_->Call(record, Now());
  if (op.is_record) {
    history_->SetColor(index, txn::FindField(op.value, "color").value_or(""));
  }
  WR_CHECK(open_calls_.emplace(op.id.value(), OpenCall{index, op.value.size()})
               .second);
  ++counts_.called;
}

void Recorder::FillReply(const client::Completion& completion,
                         reports::Operation* op) {
  const wire::ClientReply& reply = completion.reply;
  // A Redis DEL writes nothing if the key has no value. Record it as a read.
  if (completion.operation.kind == wire::OpKind::kGet) {
    op->kind = reports::OpKind::kGet;
  }
  op->found = reply.found;
  op->cas_succeeded = op->kind == reports::OpKind::kCas && reply.cas_applied;
  // After a successful compare-and-set the reply has the tag of the new
  // version; the version that was compared is the expected one.
  op->observed_tag = op->cas_succeeded ? op->expected_tag : reply.tag.value();
  if (reply.found && !op->cas_succeeded) {
    op->observed_digest = Hash64(reply.value);
  }
  if (op->kind == reports::OpKind::kGet) {
    op->read_delivered = LevelOf(reply.read_level);
  } else {
    op->write_delivered = LevelOf(reply.write_level);
    op->copies_delivered = Clamp8(reply.write_level.copies);
  }
  op->log_position.index = OrderKeyOf(reply);
  op->log_position.term =
      static_cast<std::uint32_t>(reply.position.term.value());
  const bool changed = op->kind == reports::OpKind::kPut ||
                       op->kind == reports::OpKind::kDelete ||
                       op->cas_succeeded;
  op->log_position.index_in_entry =
      completion.position_in_multi > 0 ? completion.position_in_multi
      : changed                        ? 0
                : reports::ReportedLogPosition::kEndOfEntry;
}

void Recorder::ResolvePurgedVersion(const client::Completion& completion,
                                    reports::Operation* op) {
  const wire::ClientReply& reply = completion.reply;
  if (reply.found) return;
  if (IsAbsentTag(reply.tag)) {
    if (completion.group == GroupId{}) {
      op->tag_known = false;
      return;
    }
    op->observed_tag = last_absent_versions_[op->key] =
        purged_version_(completion.group, PositionOf(reply),
                        history_->key_name(op->key))
            .value();
  }
  // A purge changes the tag of an absent key, and so does the loss of a purge
  // that was visible before it was committed. Both may make a compare-and-set
  // fail although nobody has written the key (engine/replica/purger.h). That
  // leaves a read.
  if (op->kind == reports::OpKind::kCas &&
      op->observed_tag == op->expected_tag &&
      (IsAbsentTag(reply.tag) ||
       IsAbsentTag(completion.operation.expected_tag)) &&
      reply.tag != completion.operation.expected_tag) {
    op->kind = reports::OpKind::kGet;
    op->expected_tag = reports::kInitialTag;
    op->read_delivered = reports::ReadLevel::kStrong;
  }
}

// After a tombstone is removed, a read returns kInitialTag, as if the key had
// never been written. A node with a fast clock removes a tombstone early. So
// this assumes that it may be gone after half of `tombstone_lifetime_`.
bool Recorder::MayHaveMissedTombstone(const reports::Operation& op) const {
  if (op.kind != reports::OpKind::kGet || op.found ||
      op.observed_tag != reports::kInitialTag) {
    return false;
  }
  const auto deleted = first_delete_times_.find(op.key);
  return deleted != first_delete_times_.end() &&
         world_->now() - deleted->second >= tombstone_lifetime_ / 2;
}

void Recorder::RecordReturn(const client::Completion& completion) {
  const auto it = open_calls_.find(completion.op.value());
  WR_CHECK(it != open_calls_.end());
  const auto [index, value_bytes] = it->second;
  open_calls_.erase(it);
  reports::Operation& op = history_->op(index);
  op.attempts = Clamp8(std::max<std::uint32_t>(completion.attempts, 1));
  counts_.retries += std::max<std::uint32_t>(completion.attempts, 1) - 1;
  if (completion.node != kNoNode) {
    op.node = history_->InternName(NodeName(completion.node));
  }
  if (completion.op_outcome == client::OpOutcome::kOk) {
    FillReply(completion, &op);
    if (purged_version_) ResolvePurgedVersion(completion, &op);
    if (MayHaveMissedTombstone(op)) op.tag_known = false;
    if (listener_ != nullptr) listener_->OnSucceeded(completion);
  } else {
    op.error = history_->InternName(ErrorText(completion.reason));
  }
  const reports::Outcome outcome = OutcomeOf(completion.op_outcome);
  history_->Complete(index, outcome, Now());
  const reports::Operation& done = history_->op(index);
  counts_.ok += outcome == reports::Outcome::kOk;
  counts_.failed += outcome == reports::Outcome::kFail;
  counts_.unknown += outcome == reports::Outcome::kUnknown;
  if (done.WriteAcknowledged()) {
    ++counts_.writes_ok;
    counts_.bytes_written += value_bytes;
    if (listener_ != nullptr) listener_->OnWriteAcked(completion.node);
  }
}

// ---- transactions ----

void Recorder::RecordTxnCall(std::uint32_t client, const PlannedOp& op) {
  const std::size_t index =
      history_->CallTxn({.op_id = op.id.value(),
                         .client = client,
                         .expected_sum = op.txn.expected_sum,
                         .ttl_ns = op.txn.ttl},
                        Now());
  WR_CHECK(open_txns_.emplace(op.id.value(), index).second);
  ++counts_.called;
}

void Recorder::RecordTxnStep(const client::Completion& completion,
                             shard::Placement placement) {
  if (purged_version_) txn_positions_.RecordCompletion(completion, placement);
}

OpId Recorder::VersionAt(OpId txn, KeyPositions::Access use, Slice key,
                         OpId tag) const {
  if (!IsAbsentTag(tag)) return tag;
  const KeyPositions::RequestPosition place =
      txn_positions_.Find(txn, use, key);
  return place.group == GroupId{}
             ? OpId{}
             : purged_version_(place.group, place.position, key);
}

void Recorder::RecordTxnReturn(const PlannedOp& op, txn::Isolation isolation,
                               const client::UpdateResult& result) {
  const auto it = open_txns_.find(op.id.value());
  WR_CHECK(it != open_txns_.end());
  const std::size_t index = it->second;
  open_txns_.erase(it);
  reports::Transaction& txn = history_->transaction(index);
  txn.groups = result.group_count;
  txn.attempts = result.attempts;
  if (result.node != kNoNode) {
    txn.node = history_->InternName(NodeName(result.node));
  }
  for (std::size_t i = 0; i < result.read_versions.size(); ++i) {
    reports::TxnAccess& access = txn.accesses.emplace_back();
    access.key = history_->InternKey(op.txn.keys[i]);
    access.reads = result.op_outcome == client::OpOutcome::kOk;
    const OpId seen = VersionAt(op.id, KeyPositions::Access::kRead,
                                op.txn.keys[i], result.read_versions[i].tag);
    access.observed_tag = wire::TagBeforeExpiry(seen).value();
    access.expired = access.observed_tag != seen.value();
    access.number = NumberIn(op.txn, result.read_versions[i]);
    for (std::size_t j = 0; j < result.writes.size(); ++j) {
      if (result.writes[j].key != op.txn.keys[i]) continue;
      access.writes = true;
      if (j < result.replaced_tags.size()) {
        const OpId replaced =
            VersionAt(op.id, KeyPositions::Access::kWrite, op.txn.keys[i],
                      result.replaced_tags[j]);
        access.replaced = wire::TagBeforeExpiry(replaced).value();
      }
      // If the answer lacks the result of a group, it does not say which
      // version the write replaced. Use the version that the transaction read:
      // except under read committed, a write can replace no other.
      if (access.reads && access.replaced == reports::kInitialTag &&
          isolation != txn::Isolation::kReadCommitted) {
        access.replaced = access.observed_tag;
      }
    }
  }
  if (result.op_outcome != client::OpOutcome::kOk) {
    txn.error = history_->InternName(ErrorText(result.reason));
  }
  // Record an update as a failed write even if it failed before it could write.
  const bool updates =
      op.txn.kind == ScriptKind::kMulti
          ? op.txn.write_mask != 0
          : op.txn.amount != 0 || op.txn.kind == ScriptKind::kLock;
  if (result.op_outcome == client::OpOutcome::kFailed && txn.ReadsOnly()) {
    // The first key tells the verdict a group that the transaction needed.
    if (txn.accesses.empty()) {
      txn.accesses.push_back({.key = history_->InternKey(op.txn.keys.front())});
    }
    txn.accesses.front().writes = updates;
  }
  const reports::Outcome outcome = OutcomeOf(result.op_outcome);
  history_->CompleteTxn(index, outcome, Now());
  counts_.ok += outcome == reports::Outcome::kOk;
  counts_.failed += outcome == reports::Outcome::kFail;
  counts_.unknown += outcome == reports::Outcome::kUnknown;
  counts_.retries += result.attempts - 1;
  if (outcome == reports::Outcome::kOk && !result.writes.empty()) {
    ++counts_.writes_ok;
    if (listener_ != nullptr) listener_->OnWriteAcked(result.node);
  }
}

// ---- scans ----

void Recorder::RecordScanCall(std::uint32_t client, const PlannedOp& op,
                              const query::Query& query,
                              wire::ReadLevel level) {
  const reports::ScanRequest request{.begin = query.keys.begin,
                                     .end = query.keys.end,
                                     .limit = query.select.limit,
                                     .descending = query.select.descending};
  const std::size_t index =
      history_->CallScan({.op_id = op.id.value(),
                          .client = client,
                          .read_requested = LevelOf(level),
                          .request = request,
                          .color = history_->InternName(op.color)},
                         Now());
  WR_CHECK(open_scans_.emplace(op.id.value(), index).second);
  ++counts_.called;
}

// If the scan stopped before the end of its range, the answer says nothing
// about the keys beyond `answer.next`. So these keys are left out of the
// request.
void Recorder::FillScanResult(const query::QueryResult& answer,
                              reports::Scan* scan) {
  reports::ScanRequest& request = *scan->request;
  scan->has_cursor = answer.continue_after.has_value();
  if (answer.continue_after && request.descending) {
    request.begin = std::max(request.begin, *answer.continue_after);
  } else if (answer.continue_after) {
    request.end = MinUpperBound(request.end, *answer.continue_after + '\0');
  }
  for (const query::GroupResult& group : answer.groups) {
    reports::ScanPart& part = scan->parts.emplace_back();
    part.node = history_->InternName(NodeName(group.node));
    part.at = group.read_position.index.value();
    if (answer.placement == shard::Placement::kHash) {
      ListKeys(group, {request.begin, request.end}, &part);
      continue;
    }
    for (const shard::Row& shard : group.shards) {
      reports::ScannedKeys keys{
          .begin = std::max(shard.keys.begin, request.begin),
          .end = MinUpperBound(shard.keys.end, request.end),
          .since = shard.since_epoch.value()};
      if (!keys.end.empty() && keys.begin >= keys.end) continue;
      part.keys.push_back(std::move(keys));
    }
  }
  for (const query::Row& row : answer.rows) {
    if (TxnSource::IsTxnKey(row.key)) continue;
    scan->rows.push_back({.key = history_->InternKey(row.key),
                          .tag = row.tag.value(),
                          .digest = Hash64(row.value)});
  }
  scan->other_rows = answer.rows.size() - scan->rows.size();
}

// With hash placement, the keys of a shard do not form a range. So this lists
// each key that any operation has used so far. Other keys have no value yet.
void Recorder::ListKeys(const query::GroupResult& group,
                        const shard::KeyRange& wanted,
                        reports::ScanPart* part) {
  while (routing_keys_.size() < history_->key_count()) {
    const Slice key = history_->key_name(reports::KeyId(routing_keys_.size()));
    routing_keys_.emplace(key, shard::RoutingKey(shard::Placement::kHash, key));
  }
  for (auto at = routing_keys_.lower_bound(wanted.begin);
       at != routing_keys_.end(); ++at) {
    const auto& [key, routing_key] = *at;
    if (!wanted.Contains(key)) return;
    for (const shard::Row& shard : group.shards) {
      if (!shard.keys.Contains(routing_key)) continue;
      part->keys.push_back({.begin = key,
                            .end = key + '\0',
                            .since = shard.since_epoch.value()});
    }
  }
}

void Recorder::RecordScanReturn(
    const PlannedOp& op, const absl::StatusOr<query::QueryResult>& answer,
    wire::ReadLevel given) {
  const auto it = open_scans_.find(op.id.value());
  WR_CHECK(it != open_scans_.end());
  const std::size_t index = it->second;
  open_scans_.erase(it);
  if (answer.ok()) {
    reports::Scan& scan = history_->scan(index);
    scan.read_delivered = LevelOf(given);
    FillScanResult(*answer, &scan);
    if (op.is_count_query) {
      WR_CHECK(answer->aggregates.size() == 1);
      scan.count = answer->aggregates.front().count;
    }
    if (listener_ != nullptr) listener_->OnScanned(op.id, *answer);
  }
  ++(answer.ok() ? counts_.ok : counts_.failed);
  history_->CompleteScan(
      index, answer.ok() ? reports::Outcome::kOk : reports::Outcome::kFail,
      Now());
}

}  // namespace wringer::sim
