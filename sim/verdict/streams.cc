#include "sim/verdict/streams.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/scenario/load_curve.h"

namespace wringer::sim {

bool HasPlainRequests(const RunResult& result) {
  const auto& calls = result.history.exchanges();
  return !calls.empty() &&
         absl::c_all_of(calls, [](const reports::Exchange& call) {
           return call.type == reports::DataType::kEcho ||
                  call.type == reports::DataType::kUniqueIds;
         });
}

Streams::Streams(const RunResult& result, Nanos end)
    : end_(end), has_plain_requests_(HasPlainRequests(result)) {
  const reports::LoadSpan load{
      .from = 0, .to = end, .timeout_ns = result.client_timeout};
  if (result.membership_history.empty()) {  // there is only one group
    all_ = reports::MeasureAvailability(result.history, load);
    return;
  }
  shard_tables_ = result.shard_map_history;
  for (const TimestampedShardMap& one : shard_tables_) {
    std::vector<std::uint32_t>& groups = group_by_table_and_key_.emplace_back();
    for (std::size_t i = 0; i < result.history.key_count(); ++i) {
      const Slice name =
          result.history.key_name(static_cast<reports::KeyId>(i));
      groups.push_back(one.map->GroupOf(name));
    }
  }
  all_ = reports::MeasureAvailability(
      result.history, load,
      [this](reports::KeyId key, std::int64_t ns) { return GroupOf(key, ns); });
  // The key is (reads, group).
  std::map<std::pair<bool, std::uint32_t>, std::vector<reports::ClientCall>>
      spanning;
  const auto add = [&](const auto& call, bool reads, std::uint32_t group) {
    if (group == 0 || !load.Contains(call.call_ns)) return;
    spanning[{reads, group}].push_back(
        {call.call_ns, call.return_ns, call.outcome, call.client});
  };
  for (const reports::Transaction& txn : result.history.transactions()) {
    for (const std::uint32_t group : GroupsUsedBy(result.history, txn)) {
      add(txn, txn.ReadsOnly(), group);
    }
  }
  for (const reports::Scan& scan : result.history.scans()) {
    add(scan, /*reads=*/true, FirstGroupOf(scan));
  }
  for (auto& [key, calls] : spanning) {
    all_.push_back({.group = key.second,
                    .is_read_stream = key.first,
                    .service = reports::ServiceAvailability(
                        std::move(calls), load, result.history.faults()),
                    .may_span_groups = true});
  }
}

std::set<std::uint32_t> Streams::GroupsUsedBy(
    const reports::History& history, const reports::Transaction& txn) const {
  // A conflict (it has no error text) or a lock is an answer of the group, so
  // it does not show an outage.
  const Slice error = history.name(txn.error);
  const bool conflict = txn.outcome == reports::Outcome::kFail &&
                        (error.empty() || error == "locked");
  // A transfer may end without a write after it has waited for conflicts. In
  // the few read-only transactions of a group, that would look like an outage.
  if (txn.ReadsOnly() && txn.attempts > 1 &&
      txn.outcome == reports::Outcome::kOk)
    return {};
  // A sum of all accounts uses all groups, so it does not show which is dead.
  if (conflict || txn.expected_sum) return {};
  std::set<std::uint32_t> groups;
  for (const reports::TxnAccess& access : txn.accesses) {
    groups.insert(GroupOf(access.key, txn.call_ns));
  }
  groups.erase(0);
  return groups;
}

// The history has the whole range only for scans that failed. If each group of
// the range counted, the failures would seem more frequent than they are.
std::uint32_t Streams::FirstGroupOf(const reports::Scan& scan) const {
  if (shard_tables_.empty() || !scan.request) return 0;
  const reports::ScanRequest& keys = *scan.request;
  return shard_tables_[TableAt(scan.call_ns)].map->FirstGroupOfScan(
      keys.descending ? keys.end : keys.begin);
}

std::size_t Streams::TableAt(Nanos ns) const {
  const auto next = absl::c_partition_point(
      shard_tables_,
      [ns](const TimestampedShardMap& one) { return one.since <= ns; });
  return std::size_t(std::max<std::ptrdiff_t>(1, next - shard_tables_.begin()) -
                     1);
}

std::uint32_t Streams::GroupOf(reports::KeyId key, Nanos ns) const {
  return group_by_table_and_key_.empty()
             ? 0
             : group_by_table_and_key_[TableAt(ns)][key];
}

bool Streams::BelongsToStream(const reports::Operation& op,
                              const reports::StreamAvailability& stream) const {
  return !stream.may_span_groups &&
         reports::IsRead(op) == stream.is_read_stream &&
         GroupOf(op.key, op.call_ns) == stream.group;
}

bool Streams::BelongsToStream(const reports::History& history,
                              const reports::Transaction& txn,
                              const reports::StreamAvailability& stream) const {
  return txn.ReadsOnly() == stream.is_read_stream &&
         (stream.may_span_groups
              ? GroupsUsedBy(history, txn).contains(stream.group)
              : stream.group == 0);
}

bool Streams::BelongsToStream(const reports::Scan& scan,
                              const reports::StreamAvailability& stream) const {
  return stream.is_read_stream &&
         stream.group == (stream.may_span_groups ? FirstGroupOf(scan) : 0);
}

std::string Streams::NameOf(const reports::StreamAvailability& stream) const {
  if (has_plain_requests_) return "requests";
  if (stream.may_span_groups) {
    return absl::StrCat(stream.is_read_stream ? "scans or read-only " : "",
                        "transactions that use group ", stream.group);
  }
  std::string name = stream.is_read_stream ? "reads" : "writes";
  if (stream.group != 0) {
    absl::StrAppend(&name, " in group ", stream.group);
  } else if (!group_by_table_and_key_.empty()) {
    name += " across groups";
  }
  return name;
}

std::vector<StreamCall> CallsOf(const RunResult& result, const Streams& streams,
                                const reports::StreamAvailability& stream) {
  std::vector<StreamCall> calls;
  const auto add = [&](const auto& call, reports::NameId error,
                       std::uint32_t attempts) {
    if (call.call_ns < 0 || call.call_ns >= streams.end()) return;
    const Nanos end =
        std::clamp(call.return_ns, call.call_ns + 1, streams.end());
    calls.push_back({{call.call_ns, end},
                     call.outcome == reports::Outcome::kOk,
                     error,
                     attempts});
  };
  for (const reports::Operation& op : result.history.ops()) {
    if (streams.BelongsToStream(op, stream)) add(op, op.error, op.attempts);
  }
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (!streams.BelongsToStream(result.history, txn, stream)) continue;
    add(txn, txn.error, txn.attempts);
  }
  for (const reports::Scan& scan : result.history.scans()) {
    if (streams.BelongsToStream(scan, stream))
      add(scan, /*error=*/0, /*attempts=*/1);
  }
  for (const reports::Exchange& call : result.history.exchanges()) {
    if (call.ReadsOnly() == stream.is_read_stream)
      add(call, call.error, /*attempts=*/1);
  }
  return calls;
}

PlannedLoad PlannedLoadOf(const WorkloadSpec& workload, Nanos end) {
  const LoadCurve curve(&workload);
  PlannedLoad planned;
  for (Nanos at = 0; at < end; at = curve.NextChange(at)) {
    const std::uint64_t factor = curve.FactorAt(at);
    if (factor > 0 && factor <= 1'000'000) continue;
    auto& times = factor == 0 ? planned.pauses : planned.bursts;
    if (times.empty() || times.back().to_ns < at) times.push_back({at, at});
    times.back().to_ns = std::min(end, curve.NextChange(at));
  }
  return planned;
}

namespace {

// The longest part of one of the `times` in which none of `calls` succeeded.
Nanos LongestTimeWithoutSuccess(const std::vector<StreamCall>& calls,
                                const std::vector<reports::Interval>& times) {
  std::vector<Nanos> responses;
  for (const StreamCall& call : calls) {
    if (call.ok) responses.push_back(call.time.to_ns);
  }
  absl::c_sort(responses);
  Nanos longest = 0;
  for (const reports::Interval& time : times) {
    Nanos last = time.from_ns;
    for (auto at = absl::c_upper_bound(responses, last);
         at != responses.end() && *at < time.to_ns; ++at) {
      longest = std::max(longest, *at - std::exchange(last, *at));
    }
    longest = std::max(longest, time.to_ns - last);
  }
  return longest;
}

bool HasOutageAt(const reports::ServiceAvailability& service, Nanos at) {
  return absl::c_any_of(service.outages(), [&](const reports::Interval& time) {
    // A client that was refused may pause before its next call. Unless an
    // operation succeeds, the outage continues during this pause.
    const bool paused = time.to_ns + service.outage_threshold() >= at &&
                        service.CountPendingCalls({time.to_ns, at}).ok == 0;
    return time.from_ns < at && (time.to_ns >= at || paused);
  });
}

std::vector<reports::Interval> OutagesOfKind(const Streams& streams,
                                             bool reads) {
  std::vector<reports::Interval> outages;
  for (const reports::StreamAvailability& stream : streams.all()) {
    if (stream.is_read_stream == reads)
      absl::c_copy(stream.service.outages(), std::back_inserter(outages));
  }
  return outages;
}

// The outages of a stream. Clients that wait for writes try no reads, so during
// an outage of writes, only a successful read ends an outage of reads.
std::vector<reports::Interval> JoinedOutages(
    const RunResult& result, const Streams& streams,
    const reports::StreamAvailability& stream) {
  if (!stream.is_read_stream || stream.service.outages().size() < 2)
    return stream.service.outages();
  std::vector<Nanos> responses;
  for (const StreamCall& call : CallsOf(result, streams, stream)) {
    if (call.ok) responses.push_back(call.time.to_ns);
  }
  absl::c_sort(responses);
  const std::vector<reports::Interval> writes =
      OutagesOfKind(streams, /*reads=*/false);
  const auto ongoing = [&](Nanos from, Nanos to) {
    return absl::c_lower_bound(responses, from) ==
               absl::c_upper_bound(responses, to) &&
           absl::c_any_of(writes, [=](const reports::Interval& outage) {
             return outage.from_ns <= from && to <= outage.to_ns;
           });
  };
  std::vector<reports::Interval> joined;
  for (const reports::Interval& next : stream.service.outages()) {
    if (!joined.empty() && ongoing(joined.back().to_ns, next.from_ns)) {
      joined.back().to_ns = next.to_ns;
    } else {
      joined.push_back(next);
    }
  }
  return joined;
}

}  // namespace

std::optional<LongestOutage> LongestOutageOf(const RunResult& result,
                                             const Streams& streams, bool reads,
                                             Nanos from) {
  const auto other_outages = OutagesOfKind(streams, !reads);
  std::optional<LongestOutage> longest;
  const auto consider = [&](reports::Interval time, std::size_t stream) {
    time.from_ns = std::max(time.from_ns, from);
    if (time.length() < longest->time.length()) return;
    longest->time = time;
    longest->stream = stream;
  };
  for (std::size_t i = 0; i < streams.all().size(); ++i) {
    const reports::StreamAvailability& stream = streams.all()[i];
    if (stream.is_read_stream != reads) continue;
    if (!longest) longest.emplace();
    consider(stream.service.longest_wait(), i);
    longest->ongoing |= HasOutageAt(stream.service, streams.end());
    for (const auto& outage : JoinedOutages(result, streams, stream))
      consider(outage, i);
    if (other_outages.empty()) continue;
    longest->longest_blocked_time =
        std::max(longest->longest_blocked_time,
                 LongestTimeWithoutSuccess(CallsOf(result, streams, stream),
                                           other_outages));
  }
  return longest;
}

}  // namespace wringer::sim
