#include "sim/verdict/streams.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/workload/load_curve.h"

namespace wringer::sim {

Streams::Streams(const RunResult& result) {
  const reports::LoadSpan load{.from = 0, .to = result.load_ended};
  if (result.members.empty()) {  // there is only one group
    all_ = reports::MeasureService(result.history, load);
    return;
  }
  for (const DatedTable& one : result.shards) {
    since_.push_back(one.since);
    std::vector<std::uint32_t>& groups = groups_.emplace_back();
    for (std::size_t i = 0; i < result.history.key_count(); ++i) {
      const Slice name =
          result.history.key_name(static_cast<reports::KeyId>(i));
      groups.push_back(one.table.FindUserKey(name).group.value());
    }
  }
  all_ = reports::MeasureService(
      result.history, load,
      [this](reports::KeyId key, std::int64_t ns) { return GroupOf(key, ns); });
  std::map<std::uint32_t, std::vector<reports::ClientCall>> by_group;
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (!load.Holds(txn.call_ns)) continue;
    for (const std::uint32_t group : GroupsUsedBy(result.history, txn)) {
      by_group[group].push_back(
          {txn.call_ns, txn.return_ns, txn.outcome, txn.client});
    }
  }
  for (auto& [group, calls] : by_group) {
    all_.push_back({.group = group,
                    .service = reports::Service(std::move(calls), load),
                    .transactions = true});
  }
}

std::set<std::uint32_t> Streams::GroupsUsedBy(
    const reports::History& history, const reports::Transaction& txn) const {
  // A conflict (it has no error text) or a lock is an answer of the group, so
  // it does not show an outage.
  const Slice error = history.name(txn.error);
  const bool conflict = txn.outcome == reports::Outcome::kFail &&
                        (error.empty() || error == "locked");
  if (conflict || txn.ReadsOnly()) return {};
  std::set<std::uint32_t> groups;
  for (const reports::TxnAccess& access : txn.accesses) {
    groups.insert(GroupOf(access.key, txn.call_ns));
  }
  groups.erase(0);
  return groups;
}

std::uint32_t Streams::GroupOf(reports::KeyId key, Nanos ns) const {
  if (groups_.empty()) return 0;
  const auto next = std::upper_bound(since_.begin(), since_.end(), ns);
  const auto place = std::max<std::ptrdiff_t>(1, next - since_.begin()) - 1;
  return groups_[static_cast<std::size_t>(place)][key];
}

bool Streams::IsOf(const reports::Operation& op,
                   const reports::ServedStream& stream) const {
  return !stream.transactions && reports::IsRead(op) == stream.reads &&
         GroupOf(op.key, op.call_ns) == stream.group;
}

bool Streams::IsOf(const reports::History& history,
                   const reports::Transaction& txn,
                   const reports::ServedStream& stream) const {
  return stream.transactions
             ? GroupsUsedBy(history, txn).contains(stream.group)
             : stream.group == 0 && txn.ReadsOnly() == stream.reads;
}

std::string Streams::NameOf(const reports::ServedStream& stream) const {
  if (stream.transactions) {
    return absl::StrCat("transactions that use group ", stream.group);
  }
  std::string name = stream.reads ? "reads" : "writes";
  if (stream.group != 0) {
    absl::StrAppend(&name, " of group ", stream.group);
  } else if (!groups_.empty()) {
    name += " over several groups";
  }
  return name;
}

std::set<std::uint32_t> Streams::GroupsOf(
    const reports::ServedStream& stream) const {
  if (stream.group != 0 || groups_.empty()) return {stream.group};
  std::set<std::uint32_t> groups;
  for (const std::vector<std::uint32_t>& table : groups_) {
    groups.insert(table.begin(), table.end());
  }
  return groups;
}

PlannedLoad PlannedLoadOf(const WorkloadSpec& workload, Nanos end) {
  const LoadCurve curve(&workload);
  PlannedLoad planned;
  for (Nanos at = 0; at < end; at = curve.NextChange(at)) {
    const std::uint64_t factor = curve.At(at);
    if (factor > 0 && factor <= 1'000'000) continue;
    auto& times = factor == 0 ? planned.pauses : planned.bursts;
    if (times.empty() || times.back().to_ns < at) times.push_back({at, at});
    times.back().to_ns = std::min(end, curve.NextChange(at));
  }
  return planned;
}

std::optional<reports::Interval> OutageUntil(const reports::Service& service,
                                             Nanos at) {
  for (const reports::Interval& outage : service.outages()) {
    // A client that was refused may pause before its next call. Unless an
    // operation succeeds, the outage continues during this pause.
    const bool paused = outage.to_ns + service.patience() >= at &&
                        service.Open({outage.to_ns, at}).ok == 0;
    if (outage.from_ns < at && (outage.to_ns >= at || paused)) {
      return reports::Interval{outage.from_ns, at};
    }
  }
  return std::nullopt;
}

}  // namespace wringer::sim
