#include "reports/history/history.h"

#include <array>
#include <span>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

constexpr std::array<const char*, 4> kKinds = {"get", "put", "delete", "cas"};
constexpr std::array<const char*, 3> kOutcomes = {"unknown", "ok", "fail"};
constexpr std::array<const char*, 8> kWriteLevels = {
    "none", "mem", "os", "local", "k", "quorum", "all", "any"};
constexpr std::array<const char*, 8> kReadLevels = {
    "none",   "local", "session", "bounded",
    "leader", "lease", "quorum",  "strong"};
constexpr std::array<const char*, 9> kNodeEvents = {
    "up",       "down",      "paused",  "resumed", "leader",
    "follower", "candidate", "learner", "peer"};
constexpr std::array<const char*, 12> kDataTypes = {
    "echo",     "unique-ids",  "broadcast",   "set",
    "counter",  "log",         "queue",       "lock",
    "register", "rw-register", "list-append", "application"};
constexpr std::array<const char*, 8> kExchangeKinds = {
    "write",          "read",         "cas",     "txn",
    "commit-offsets", "list-offsets", "dequeue", "release"};
constexpr std::array<const char*, 3> kPhases = {"load", "recovery", "final"};

template <typename Enum>
Slice NameOf(std::span<const char* const> names, Enum value) {
  return names[static_cast<std::size_t>(value)];
}

template <std::size_t N, typename Enum>
bool Parse(const std::array<const char*, N>& names, Slice text, Enum* out) {
  for (std::size_t i = 0; i < N; ++i) {
    if (text != names[i]) continue;
    *out = static_cast<Enum>(i);
    return true;
  }
  return false;
}

template <typename Call>
std::size_t BeginCall(Call call, Moment now, std::vector<Call>* calls) {
  call.call_seq = now.seq;
  call.call_ns = now.ns;
  calls->push_back(std::move(call));
  return calls->size() - 1;
}

template <typename Call>
void EndCall(Outcome outcome, Moment now, Call* call) {
  call->outcome = outcome;
  call->return_ns = now.ns;
  call->return_seq = outcome == Outcome::kUnknown ? kNeverSeq : now.seq;
}

template <typename Call>
void ShiftTimes(std::int64_t ns, std::vector<Call>* calls) {
  for (Call& call : *calls) {
    call.call_ns -= ns;
    if (call.return_ns != kNeverNs) call.return_ns -= ns;
  }
}

template <typename Call>
void TruncateCalls(std::int64_t ns, std::vector<Call>* calls) {
  while (!calls->empty() && calls->back().call_ns >= ns) calls->pop_back();
  for (Call& call : *calls) {
    if (call.return_ns < ns) continue;
    call = {.op_id = call.op_id,
            .client = call.client,
            .call_seq = call.call_seq,
            .call_ns = call.call_ns};
  }
}

}  // namespace

OpIndex History::Call(Operation op, Moment now) {
  op.return_seq = kNeverSeq;
  op.return_ns = kNeverNs;
  op.outcome = Outcome::kUnknown;
  return static_cast<OpIndex>(BeginCall(op, now, &ops_));
}

void History::Complete(OpIndex index, Outcome outcome, Moment now) {
  EndCall(outcome, now, &ops_[index]);
}

NameId History::InternName(Slice name) {
  constexpr std::size_t kMax = std::numeric_limits<NameId>::max();
  if (names_.size() >= kMax && names_.Find(name) == names_.size()) {
    return static_cast<NameId>(kMax - 1);
  }
  return static_cast<NameId>(names_.Intern(name));
}

const FinalEntry* FinalReplica::Find(KeyId key) const {
  const auto at = absl::c_lower_bound(
      entries, key, [](const FinalEntry& e, KeyId k) { return e.key < k; });
  return at != entries.end() && at->key == key ? &*at : nullptr;
}

bool EqualForClients(const FinalEntry* a, const FinalEntry* b) {
  const bool in_a = a != nullptr && a->found;
  const bool in_b = b != nullptr && b->found;
  if (!in_a || !in_b) return in_a == in_b;
  return a->tag == b->tag && a->digest == b->digest;
}

const KeyOwners* FinalState::OwnersOf(KeyId key) const {
  const auto at = absl::c_lower_bound(
      owners, key, [](const KeyOwners& o, KeyId k) { return o.key < k; });
  return at != owners.end() && at->key == key ? &*at : nullptr;
}

std::size_t History::CallScan(Scan scan, Moment now) {
  return BeginCall(std::move(scan), now, &scans_);
}

void History::CompleteScan(std::size_t index, Outcome outcome, Moment now) {
  EndCall(outcome, now, &scans_[index]);
}

std::size_t History::CallTxn(Transaction transaction, Moment now) {
  return BeginCall(std::move(transaction), now, &transactions_);
}

void History::CompleteTxn(std::size_t index, Outcome outcome, Moment now) {
  EndCall(outcome, now, &transactions_[index]);
}

std::size_t History::CallExchange(Exchange exchange, Moment now) {
  exchange.outcome = Outcome::kUnknown;
  return BeginCall(std::move(exchange), now, &exchanges_);
}

void History::CompleteExchange(std::size_t index, Outcome outcome, Moment now) {
  EndCall(outcome, now, &exchanges_[index]);
}

void History::SetColor(OpIndex put, Slice color) {
  colors_.resize(ops_.size());
  colors_[put] = InternName(color);
}

void History::SetTimeOrigin(std::int64_t ns) {
  ShiftTimes(ns, &ops_);
  ShiftTimes(ns, &scans_);
  ShiftTimes(ns, &transactions_);
  ShiftTimes(ns, &exchanges_);
  for (Message& message : message_log_.messages) {
    message.ns -= ns;
    for (std::int64_t& arrival : message.arrivals_ns) arrival -= ns;
  }
  for (NodeEvent& event : node_events_) event.ns -= ns;
  for (GroupRole& role : group_roles_) role.ns -= ns;
}

void History::TruncateAt(std::int64_t ns) {
  while (!ops_.empty() && ops_.back().call_ns >= ns) ops_.pop_back();
  for (Operation& op : ops_) {
    if (op.return_ns < ns) continue;
    const Operation whole = std::exchange(op, {});
    op.op_id = whole.op_id;
    op.expected_tag = whole.expected_tag;
    op.written_digest = whole.written_digest;
    op.call_seq = whole.call_seq;
    op.call_ns = whole.call_ns;
    op.client = whole.client;
    op.key = whole.key;
    // Only its answer had turned a deletion into a get.
    op.kind = whole.kind == OpKind::kGet && !IsRead(whole) ? OpKind::kDelete
                                                           : whole.kind;
    op.write_requested = whole.write_requested;
    op.read_requested = whole.read_requested;
    op.copies_requested = whole.copies_requested;
    op.tag_known = whole.tag_known;
  }
  TruncateCalls(ns, &scans_);
  TruncateCalls(ns, &transactions_);
  std::erase_if(exchanges_,
                [ns](const auto& one) { return one.call_ns >= ns; });
  for (Exchange& exchange : exchanges_) {
    if (exchange.return_ns < ns) continue;
    EndCall(Outcome::kUnknown, {.ns = kNeverNs}, &exchange);
    exchange.error = 0;
    exchange.response.clear();
    exchange.response_message.reset();
  }
  final_ = FinalState();
}

void History::Seal() {
  StableSortBy(faults_, &FaultWindow::start_ns);
  StableSortBy(node_events_, &NodeEvent::ns);
  StableSortBy(group_roles_, &GroupRole::ns);
  for (FinalReplica& replica : final_.replicas) {
    SortBy(replica.entries,
           [](const FinalEntry& a) { return std::tie(a.key, a.tag); });
  }
  SortBy(final_.owners, &KeyOwners::key);
}

Slice OpKindName(OpKind kind) { return NameOf(kKinds, kind); }
Slice OutcomeName(Outcome outcome) { return NameOf(kOutcomes, outcome); }
Slice ReadLevelName(ReadLevel level) { return NameOf(kReadLevels, level); }
Slice NodeEventName(NodeEventKind kind) { return NameOf(kNodeEvents, kind); }
Slice DataTypeName(DataType type) { return NameOf(kDataTypes, type); }
Slice ExchangeKindName(ExchangeKind kind) {
  return NameOf(kExchangeKinds, kind);
}
Slice PhaseName(Phase phase) { return NameOf(kPhases, phase); }

std::string WriteLevelName(WriteLevel level, std::uint8_t copies) {
  if (level == WriteLevel::kCopies) return absl::StrCat("k(", copies, ")");
  return std::string(NameOf(kWriteLevels, level));
}

bool ParseOpKind(Slice text, OpKind* out) { return Parse(kKinds, text, out); }
bool ParseOutcome(Slice text, Outcome* out) {
  return Parse(kOutcomes, text, out);
}
bool ParseReadLevel(Slice text, ReadLevel* out) {
  return Parse(kReadLevels, text, out);
}
bool ParseNodeEvent(Slice text, NodeEventKind* out) {
  return Parse(kNodeEvents, text, out);
}
bool ParseDataType(Slice text, DataType* out) {
  return Parse(kDataTypes, text, out);
}
bool ParseExchangeKind(Slice text, ExchangeKind* out) {
  return Parse(kExchangeKinds, text, out);
}
bool ParsePhase(Slice text, Phase* out) { return Parse(kPhases, text, out); }

bool ParseWriteLevel(Slice text, WriteLevel* out, std::uint8_t* copies) {
  if (absl::ConsumePrefix(&text, "k(")) {
    std::uint32_t n = 0;
    if (!absl::ConsumeSuffix(&text, ")") || !absl::SimpleAtoi(text, &n) ||
        n > 255)
      return false;
    *out = WriteLevel::kCopies;
    *copies = static_cast<std::uint8_t>(n);
    return true;
  }
  return text != "k" && Parse(kWriteLevels, text, out);
}

}  // namespace wringer::reports
