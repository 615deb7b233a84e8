#include "sim/harness/workloads/call_recorder.h"

#include <bit>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "reports/history/describe.h"
#include "reports/history/exchanges.h"
#include "sim/harness/workloads/outcome.h"

namespace wringer::sim {
namespace {

using reports::OpIndex;
using reports::OpKind;
using reports::Outcome;

constexpr char kPadding = '-';  // follows the tag

}  // namespace

reports::Tag CallRecorder::TagOf(Slice value) {
  if (value.empty()) return reports::kInitialTag;
  value = value.substr(0, value.find(kPadding));
  reports::Tag tag = 0;
  const bool named = absl::ConsumePrefix(&value, "v") &&
                     absl::SimpleAtoi(value, &tag) && tag != 0;
  return named ? tag : reports::kGarbageTag;
}

OpIndex CallRecorder::Begin(NodeId client, OpKind kind, Slice key,
                            Slice expected) {
  reports::Operation op;
  op.op_id = NextId();
  op.client = client.value() - kClientNodeBase;
  op.kind = kind;
  op.key = history_->InternKey(key);
  if (kind == OpKind::kGet) {
    op.read_requested = op.read_delivered = reports::ReadLevel::kStrong;
  } else if (kind == OpKind::kDelete) {
    delete_tags_by_key_[op.key].push_back(op.op_id);
  } else {
    op.written_digest = Hash64(ValueWithTag(op.op_id));
    op.expected_tag = TagOf(expected);
  }
  return history_->Call(op, Now());
}

std::string CallRecorder::ValueOf(OpIndex op) const {
  return ValueWithTag(history_->op(op).op_id);
}

// Half of the sizes are close to the max, and the others of any magnitude. The
// letters are random, so that compression does not undo the padding.
std::string CallRecorder::ValueWithTag(reports::Tag tag) const {
  std::string value = absl::StrCat("v", tag);
  if (max_value_size_ <= value.size()) return value;
  RandomStream random(world_->seed(), PurposeId("workload.values"), tag);
  const int bits = 64 - std::countl_zero(max_value_size_);
  const std::int64_t shift =
      random.Below(2) == 0 ? 0 : random.Between(0, bits - 1);
  const std::uint64_t size = 1 + random.Below(max_value_size_ >> shift);
  if (value.size() < size) value += kPadding;
  while (value.size() < size) value += char('a' + random.Below(26));
  return value;
}

void CallRecorder::EndWrite(OpIndex op, NodeId server) {
  history_->op(op).cas_succeeded = history_->op(op).kind == OpKind::kCas;
  End(op, server, Outcome::kOk);
  on_write_acked_(server);
}

void CallRecorder::EndRead(OpIndex index, NodeId server, Slice value) {
  reports::Operation& op = history_->op(index);
  op.found = !value.empty();
  const std::vector<reports::Tag>& deletes = delete_tags_by_key_[op.key];
  op.observed_tag =
      !op.found && !deletes.empty() ? deletes.back() : TagOf(value);
  op.observed_digest = op.found ? Hash64(value) : 0;
  End(index, server, Outcome::kOk);
}

void CallRecorder::EndAsFailed(OpIndex op, NodeId server, Slice error) {
  history_->op(op).error = history_->InternName(error);
  End(op, server, Outcome::kFail);
}

void CallRecorder::EndAsAbandoned(OpIndex op, Slice error) {
  if (!error.empty()) history_->op(op).error = history_->InternName(error);
  End(op, kNoNode, Outcome::kUnknown);
}

void CallRecorder::End(OpIndex op, NodeId server, Outcome outcome) {
  if (server != kNoNode) {
    history_->op(op).node = history_->InternName(NodeName(server));
  }
  const reports::Operation& call = history_->op(op);
  if (call.kind == OpKind::kDelete && outcome == Outcome::kFail) {
    std::erase(delete_tags_by_key_[call.key], call.op_id);
  }
  history_->Complete(op, outcome, Now());
}

void CallRecorder::NoteLocalRead(OpIndex index) {
  reports::Operation& op = history_->op(index);
  op.read_requested = op.read_delivered = reports::ReadLevel::kLocal;
}

std::size_t CallRecorder::BeginTxn(NodeId client) {
  return history_->CallTxn(
      {.op_id = NextId(), .client = client.value() - kClientNodeBase}, Now());
}

reports::TxnAccess& CallRecorder::AccessOf(std::size_t index, Slice key) {
  const reports::KeyId id = history_->InternKey(key);
  for (reports::TxnAccess& access : txn(index).accesses) {
    if (access.key == id) return access;
  }
  return txn(index).accesses.emplace_back(reports::TxnAccess{.key = id});
}

void CallRecorder::EndTxn(std::size_t index, NodeId server, Outcome outcome,
                          Slice error) {
  txn(index).error = history_->InternName(error);
  if (server != kNoNode)
    txn(index).node = history_->InternName(NodeName(server));
  history_->CompleteTxn(index, outcome, Now());
  if (outcome == Outcome::kOk && txn(index).Writes()) on_write_acked_(server);
}

std::size_t CallRecorder::BeginExchange(NodeId client,
                                        reports::Exchange exchange) {
  exchange.op_id = NextId();
  exchange.client = client.value() - kClientNodeBase;
  return history_->CallExchange(std::move(exchange), Now());
}

void CallRecorder::EndExchange(std::size_t index, NodeId server,
                               const absl::StatusOr<std::string>& response) {
  reports::Exchange& call = history_->exchange(index);
  if (server != kNoNode) call.node = history_->InternName(NodeName(server));
  call.error = history_->InternName(response.status().message());
  call.response = response.value_or("");
  const Outcome outcome = response.ok()                    ? Outcome::kOk
                          : HadNoEffect(response.status()) ? Outcome::kFail
                                                           : Outcome::kUnknown;
  history_->CompleteExchange(index, outcome, Now());
  if (response.ok() && !call.ReadsOnly()) on_write_acked_(server);
}

WorkloadCounts CallRecorder::Counts() const {
  WorkloadCounts counts;
  const auto count = [&counts](Outcome outcome, bool writes) {
    ++counts.called;
    ++(outcome == Outcome::kOk     ? counts.ok
       : outcome == Outcome::kFail ? counts.failed
                                   : counts.unknown);
    if (writes && outcome == Outcome::kOk) ++counts.writes_ok;
  };
  for (const reports::Operation& op : history_->ops())
    count(op.outcome, op.WriteAcknowledged());
  for (const reports::Transaction& txn : history_->transactions())
    count(txn.outcome, txn.Writes());
  for (const reports::Exchange& call : history_->exchanges()) {
    const bool served = reports::WasServed(*history_, call);
    count(served ? Outcome::kOk : call.outcome, call.ok() && !call.ReadsOnly());
  }
  return counts;
}

}  // namespace wringer::sim
