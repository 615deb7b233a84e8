#include "sim/systems/kv/run/probe_client.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/query/page.h"
#include "sim/systems/kv/run/background_work.h"
#include "sim/systems/kv/run/final_reads.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/workload/edge_cases.h"

namespace wringer::sim {
namespace {

// After a refusal.
constexpr Nanos kProbeInterval = 250 * kMillisecond;

// A key in the range that the workload never uses. It sorts directly after one
// of the workload, if the range has any.
std::optional<std::string> UnusedKeyIn(const shard::KeyRange& keys,
                                       shard::Placement placement,
                                       const WorkloadSpec& workload) {
  for (std::uint64_t i = 0; i < workload.keys.count; ++i) {
    std::string key = NameWithSuffix(workload, i, "/probe");
    if (keys.Contains(shard::RoutingKey(placement, key))) return key;
  }
  return std::nullopt;
}

PlannedOp MakeProbeOp(RequestKind request, std::string key) {
  PlannedOp op;
  op.key = std::move(key);
  switch (request) {
    case RequestKind::kPut:
    case RequestKind::kCas:
      op.kind = request == RequestKind::kPut ? wire::OpKind::kPut
                                             : wire::OpKind::kCas;
      op.value = "probe";
      break;
    case RequestKind::kDelete:
      op.kind = wire::OpKind::kDelete;
      break;
    case RequestKind::kGet:
      break;
    case RequestKind::kScan:
      op.kind = wire::OpKind::kQuery;
      op.row_limit = 1;
      op.keys_per_page = query::kMaxExamined;
      break;
    case RequestKind::kTransaction:
      op.kind = wire::OpKind::kTxn;
      op.txn = {.kind = ScriptKind::kMulti, .keys = {op.key}, .write_mask = 1};
      break;
  }
  return op;
}

std::optional<DetailedWaiver> WhyNoResponse(
    const ProbeClient::ProbeContext& situation, const Stream& stream) {
  const bool reads = stream.request >= RequestKind::kGet;
  std::optional<DetailedWaiver> other;
  for (const client::GroupNodes& group : situation.cluster->all_groups()) {
    auto why = situation.recoverability->WhyNoResponse(group.group, reads);
    if (!why) continue;
    if (stream.group == 0 || stream.group == group.group.value()) return why;
    other = DetailedWaiver{Waiver::kNeedsNodes, std::move(why->detail)};
    if (group.group == kClusterGroup) return other;
  }
  // Only a move or a transaction that cannot end ties two groups together.
  if (other && (!situation.cluster->ShardsAreIdle() ||
                HasLocks(*situation.cluster, *situation.recoverability))) {
    return other;
  }
  if (situation.silent_loss) return DetailedWaiver{Waiver::kSilentLoss};
  return std::nullopt;
}

}  // namespace

void ProbeClient::ProbeAll(const ProbeContext& situation,
                           LivenessFacts* facts) {
  Cluster* const cluster = situation.cluster;
  const CallsView& calls = situation.calls;
  const std::vector<std::uint64_t>& unread = situation.unread_keys;
  const std::set<Stream> shown = calls.SucceededSince(facts->served_since);
  std::set<RequestKind> requests = calls.RequestsMade();
  requests.insert(RequestKind::kPut);
  // An outage may have begun after the answers in `shown`.
  const bool doubt = facts->gave_up || !unread.empty() ||
                     situation.recoverability->WhyNoRecovery().has_value();
  const auto note = [&](std::optional<UnservedRequest> unserved) {
    if (!unserved) return false;
    unserved->waived = WhyNoResponse(situation, unserved->stream);
    facts->unserved_requests.push_back(*std::move(unserved));
    return true;
  };
  bool all_answer = true;
  for (const client::GroupNodes& group : cluster->groups()) {
    const std::uint32_t number = cluster->sharded() ? group.group.value() : 0;
    bool dead = absl::c_any_of(requests, [&](RequestKind request) {
      const Stream stream{number, request};
      return request != RequestKind::kScan &&
             (doubt || !shown.contains(stream)) &&
             note(SendRequest(cluster, stream));
    });
    const auto key = absl::c_find_if(unread, [&](std::uint64_t one) {
      return cluster->shard_table()
                 .FindUserKey(cluster->op_source().KeyName(one))
                 .group == group.group;
    });
    if (!dead && key != unread.end()) {
      dead = note(ReadAgain(cluster, number, *key));
    }
    all_answer &= !dead;
  }
  const Stream scans{0, RequestKind::kScan};
  if (all_answer && requests.contains(RequestKind::kScan) &&
      (doubt || !shown.contains(scans))) {
    note(SendRequest(cluster, scans));
  }
  facts->all_requests_probed = !loop_->has_ended_early();
}

void ProbeClient::WriteEveryKey(const ProbeContext& situation,
                                LivenessFacts* facts) {
  constexpr std::size_t kWindow = 16;  // as for the final reads
  Cluster* const cluster = situation.cluster;
  std::vector<PlannedOp> puts;
  for (std::uint64_t key = 0; key < cluster->op_source().key_count(); ++key) {
    puts.push_back(
        MakeProbeOp(RequestKind::kPut, cluster->op_source().KeyName(key)));
    puts.back().id = ScriptOpId(kLastWriteIds, key);
  }
  const std::size_t first = history_.size();
  // Shared with the callback, which may run after this function has returned.
  const auto done = std::make_shared<bool>(false);
  cluster->NewProbeClient(attempts_++, /*strong=*/false, &recorder_)
      .StartScript(puts, kWindow, [done] { *done = true; });
  // Every call has a deadline, so the script ends.
  while (!*done && !loop_->has_ended_early()) {
    loop_->RunUntil(world_->now() + kSecond, [&done] { return *done; });
  }
  for (std::size_t i = 0; i < puts.size() && !loop_->has_ended_early(); ++i) {
    if (history_.ops()[first + i].outcome == reports::Outcome::kOk) continue;
    const GroupId group = cluster->shard_table().FindUserKey(puts[i].key).group;
    const Stream stream{cluster->sharded() ? group.value() : 0,
                        RequestKind::kPut};
    auto unserved =
        RetryUntilServed(cluster, stream, puts[i], /*strong=*/false);
    if (!unserved) continue;
    unserved->waived = WhyNoResponse(situation, stream);
    facts->unserved_requests.push_back(*std::move(unserved));
    return;
  }
}

std::optional<UnservedRequest> ProbeClient::SendRequest(Cluster* cluster,
                                                        const Stream& stream) {
  const shard::Table table = cluster->shard_table();  // a copy; it may change
  for (const shard::Row& row : table.rows()) {
    if (stream.group != 0 && stream.group != row.group.value()) continue;
    const std::optional<std::string> key =
        UnusedKeyIn(row.keys, table.placement(), scenario_.workload);
    if (!key) continue;
    auto unserved = RetryUntilServed(
        cluster, stream, MakeProbeOp(stream.request, *key), /*strong=*/false);
    if (unserved) return unserved;
  }
  return std::nullopt;
}

std::optional<UnservedRequest> ProbeClient::ReadAgain(Cluster* cluster,
                                                      std::uint32_t group,
                                                      std::uint64_t key) {
  return RetryUntilServed(cluster, {group, RequestKind::kGet},
                          cluster->op_source().MakeGet(key, OpId()),
                          /*strong=*/true);
}

// Uses a new client for each attempt, because a client gives up after its
// retries, and a leaderless one tries only one node.
std::optional<UnservedRequest> ProbeClient::RetryUntilServed(
    Cluster* cluster, const Stream& stream, PlannedOp op, bool strong) {
  const auto rounds = 2 * static_cast<Nanos>(cluster->nodes().size() + 1);
  // A leader outside the core may be unable to execute entries. This is
  // detected only when a write arrives, so the first write may have to wait for
  // a new leader.
  const Nanos limit =
      std::max(scenario_.run.settle, rounds * kProbeAttemptTimeout) +
      RepairTimeOf(scenario_);
  const Nanos deadline = world_->now() + limit;
  for (Nanos next = 0; next < deadline; next += kProbeInterval) {
    loop_->RunTo(next);
    if (loop_->has_ended_early()) return std::nullopt;
    op.id = ScriptOpId(kProbeIds, attempts_);
    const std::uint64_t before = recorder_.counts().ok;
    // Shared with the callback, which may run after this function has returned.
    const auto returned = std::make_shared<bool>(false);
    cluster->NewProbeClient(attempts_++, strong, &recorder_)
        .StartScript({op}, 1, [returned] { *returned = true; });
    loop_->RunUntil(deadline, [&returned] { return *returned; });
    if (loop_->has_ended_early() || recorder_.counts().ok > before)
      return std::nullopt;
    next = std::max(next, world_->now());
  }
  return UnservedRequest{
      .stream = stream, .waited = limit, .error = LastError()};
}

std::string ProbeClient::LastError() const {
  for (std::size_t i = history_.size(); i-- > 0;) {
    const reports::Operation& op = history_.ops()[i];
    if (op.outcome == reports::Outcome::kOk) break;
    if (op.error != 0) return std::string(history_.name(op.error));
  }
  return "";
}

}  // namespace wringer::sim
