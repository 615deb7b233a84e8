#include "sim/verdict/why_unserved.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "engine/base/counted.h"
#include "reports/report/figures.h"
#include "reports/report/from_history.h"
#include "sim/design/design.h"

namespace wringer::sim {
namespace {

using reports::CountText;
using reports::Interval;
using reports::NodeEventKind;
using reports::ServedStream;

// Thresholds for the queue of a node (messages or log entries) and of a disk
// (requests, in thousandths). Healthy nodes have much shorter queues.
constexpr std::uint64_t kLongQueue = 100;
constexpr std::uint64_t kLongDiskQueue = 8'000;
// A mean queue length of almost 1 (in thousandths). A component that issues one
// request at a time keeps the disk busy without building a queue.
constexpr std::uint64_t kDiskNeverIdle = 950;

// Sums up the parts of `time` in which some condition was true.
class Covered {
 public:
  explicit Covered(const Interval& time) : time_(time) {}

  void Add(std::int64_t from_ns, std::int64_t to_ns) {
    const std::int64_t from = std::max(from_ns, time_.from_ns);
    sum_ += std::max<std::int64_t>(0, std::min(to_ns, time_.to_ns) - from);
  }
  bool more_than_half() const { return 2 * sum_ > time_.length(); }

 private:
  const Interval time_;
  std::int64_t sum_ = 0;
};

// The errors of the operations that failed in an interval.
struct Failures {
  std::map<std::string, std::uint64_t> errors;
  std::uint64_t all = 0;
  std::uint64_t attempts = 0;

  // The error that more than half of the operations had; empty if there is
  // none.
  std::string Usual() const {
    for (const auto& [error, count] : errors) {
      if (2 * count > all) return error;
    }
    return "";
  }
};

Failures FailuresOf(const RunResult& result, const Streams& streams,
                    const ServedStream& stream, const Interval& time) {
  Failures failures;
  const auto add = [&](const auto& op) {
    if (op.outcome == reports::Outcome::kOk || op.call_ns >= time.to_ns ||
        op.return_ns < time.from_ns) {
      return;
    }
    ++failures.all;
    failures.attempts += op.attempts;
    const Slice error = result.history.name(op.error);
    ++failures.errors[std::string(error)];
  };
  for (const reports::Operation& op : result.history.ops()) {
    if (streams.IsOf(op, stream)) add(op);
  }
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (stream.group == 0 && txn.ReadsOnly() == stream.reads) add(txn);
  }
  return failures;
}

// The members of the group at time `at`; every replica if there is one group.
std::vector<NodeId> MembersOf(const Scenario& scenario, const RunResult& result,
                              std::uint32_t group, Nanos at) {
  std::vector<NodeId> members;
  for (const DatedMembers& now : result.members) {
    if (now.group.value() != group) continue;
    if (members.empty() || now.since <= at) members = now.members;
  }
  for (std::uint32_t i = 1; members.size() < i && group == 0; ++i) {
    if (i > scenario.cluster.nodes) break;
    members.emplace_back(i);
  }
  return members;
}

// The members that were down or paused for more than half of an interval.
// `text` is like "n3 was away"; empty if there are none.
struct Away {
  std::vector<std::string> nodes;
  std::string text;
};

Away AwayOf(const RunResult& result, const std::vector<NodeId>& members,
            const Interval& time) {
  Away away;
  for (const NodeId node : members) {
    const std::string name = NodeName(node);
    Covered covered(time);
    std::int64_t since = -1;
    for (const reports::NodeEvent& event : result.history.node_events()) {
      if (result.history.name(event.node) != Slice(name)) continue;
      const bool leaves = event.kind == NodeEventKind::kDown ||
                          event.kind == NodeEventKind::kPaused;
      if (!leaves && since >= 0) covered.Add(since, event.ns);
      if (!leaves) since = -1;
      if (leaves && since < 0) since = event.ns;
    }
    if (since >= 0) covered.Add(since, time.to_ns);
    if (covered.more_than_half()) away.nodes.push_back(name);
  }
  if (!away.nodes.empty()) {
    away.text =
        absl::StrCat(absl::StrJoin(away.nodes, ", "),
                     away.nodes.size() == 1 ? " was away" : " were away");
  }
  return away;
}

// The partitions that stopped messages for more than half of an interval. Both
// texts are like "the network was split, n1 | n2 | n3", or empty.
struct Splits {
  std::string major;  // it hit the leader, or at least half of the members
  std::string any;
};

Splits SplitsOf(const RunResult& result, const std::vector<NodeId>& members,
                const std::string& leader, const Interval& time) {
  Splits splits;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.fault.kind != FaultKind::kPartition ||
        entry.verdict() != FaultVerdict::kEffective) {
      continue;
    }
    Covered covered(time);
    covered.Add(entry.fired_at,
                entry.ended_at >= 0 ? entry.ended_at : time.to_ns);
    if (!covered.more_than_half()) continue;
    splits.any = absl::StrCat("the network was split, ", entry.target);
    bool major = entry.fault.partition.shape == PartitionShape::kBridge;
    std::size_t hit = 0;
    for (const NodeId node : entry.nodes) {
      hit += absl::c_linear_search(members, node);
      major |= NodeName(node) == leader;
    }
    if (major || 2 * hit >= members.size()) return {splits.any, splits.any};
  }
  return splits;
}

// Returns when a fault stopped delaying clients, or `open` if it did not stop.
// Returns its beginning if it delays no client, or if AwayOf or SplitsOf
// reports it.
Nanos DelaysUntil(const RunResult& result, const LedgerEntry& entry,
                  Nanos open) {
  constexpr FaultKind kDelaying[] = {
      FaultKind::kLink,       FaultKind::kSlowCpu, FaultKind::kSlowDisk,
      FaultKind::kDiskFull,   FaultKind::kIoError, FaultKind::kIoHang,
      FaultKind::kClockFreeze};
  const FaultSpec& fault = entry.fault;
  if (absl::c_linear_search(kDelaying, fault.kind)) {
    return entry.ended_at < 0 ? open
                              : entry.ended_at + entry.effect.lasted_longer;
  }
  if (fault.kind != FaultKind::kMoveShard) return entry.fired_at;
  for (const DatedTable& one : result.shards) {
    const GroupId owner = one.table.FindUserKey(fault.key).group;
    if (one.since >= entry.fired_at && owner.value() == fault.group) {
      return one.since;
    }
  }
  return entry.fired_at;
}

// The faults that delayed the members for more than half of an interval: "the
// disk of n2 was slow". Those that hit the leader come first.
std::string FaultsText(const RunResult& result,
                       const std::vector<NodeId>& members,
                       const std::string& leader, const Interval& time) {
  std::set<std::string> of_leader;
  std::set<std::string> of_others;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    Covered covered(time);
    covered.Add(entry.fired_at, DelaysUntil(result, entry, time.to_ns));
    if (!covered.more_than_half()) continue;
    std::vector<std::string> hit;
    for (const NodeId node : entry.nodes) {
      if (absl::c_linear_search(members, node)) hit.push_back(NodeName(node));
    }
    if (hit.empty() && !entry.nodes.empty()) continue;
    const FaultPhrases& words = InfoOf(entry.fault.kind).words;
    const std::string text =
        absl::Substitute(*words.past != '\0' ? words.past : words.now,
                         absl::StrJoin(hit, ", "), entry.target);
    (absl::c_linear_search(hit, leader) ? of_leader : of_others).insert(text);
  }
  std::vector<std::string> all(of_leader.begin(), of_leader.end());
  all.insert(all.end(), of_others.begin(), of_others.end());
  return absl::StrJoin(all, "; ");
}

// A client that has sent a request to a node that goes down waits for its whole
// timeout. Returns an empty text unless this explains the length of `time`.
std::string TimeoutsText(const RunResult& result,
                         const std::vector<NodeId>& members, Nanos timeout,
                         const Interval& time) {
  std::set<std::string> down;
  Nanos explained = 0;
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (event.kind != NodeEventKind::kDown) continue;
    // The outage begins with the first call after the node went down.
    if (event.ns < time.from_ns - timeout / 2 || event.ns >= time.to_ns)
      continue;
    for (const NodeId node : members) {
      if (result.history.name(event.node) != Slice(NodeName(node))) continue;
      down.insert(NodeName(node));
      explained += timeout;
    }
  }
  if (std::abs(time.length() - explained) > timeout / 2 || down.empty()) {
    return "";
  }
  return absl::StrCat(absl::StrJoin(down, ", "),
                      " went down, and clients waited for their timeout of ",
                      reports::ShortDuration(timeout));
}

// The leaders of a group during an interval.
struct Leaders {
  bool mostly_led = false;  // for more than half of the interval
  std::string first;        // the last one before the interval; may be empty
  std::vector<reports::ReportLeader> next;  // those that began in it
};

Leaders LeadersIn(const RunResult& result, std::uint32_t group,
                  const Interval& time) {
  Leaders leaders;
  Covered covered(time);
  std::uint64_t term = 0;
  for (const reports::ReportLeader& leader :
       reports::LeadersOf(result.history, result.load_ended)) {
    if (leader.group != group || leader.from_ns >= time.to_ns) continue;
    covered.Add(leader.from_ns, leader.to_ns);
    // A leader that resumes after a pause is not a new one.
    const bool resumed = std::exchange(term, leader.term) == leader.term;
    if (leader.from_ns <= time.from_ns) {
      leaders.first = leader.node;
    } else if (!resumed) {
      leaders.next.push_back(leader);
    }
  }
  leaders.mostly_led = covered.more_than_half();
  return leaders;
}

// Returns "the leader n1 was away, and n3 took over at 3.4 s"; empty if the
// leader was not away.
std::string FailoverText(const Away& away, const Leaders& leaders) {
  if (!absl::c_linear_search(away.nodes, leaders.first)) return "";
  const std::string text =
      absl::StrCat("the leader ", leaders.first, " was away, and ");
  for (const reports::ReportLeader& next : leaders.next) {
    if (next.node == leaders.first) continue;
    return absl::StrCat(text, next.node, " took over at ",
                        reports::ShortDuration(next.from_ns));
  }
  return absl::StrCat(text, "no other node took over");
}

struct Queue {
  std::string node;
  std::uint64_t mean = 0;
  std::uint64_t greatest = 0;
};

// The curves of the nodes that were members of the group at any time; all
// curves for group 0.
NodeCurves CurvesOf(const RunResult& result, std::uint32_t group) {
  std::set<NodeId> members;
  for (const DatedMembers& now : result.members) {
    if (now.group.value() != group) continue;
    members.insert(now.members.begin(), now.members.end());
  }
  NodeCurves curves = result.curves;
  std::erase_if(curves.nodes, [&](const NodeCurve& curve) {
    return group != 0 && !members.empty() && !members.contains(curve.node);
  });
  return curves;
}

// Returns the node with the greatest mean queue length during `time`.
Queue LongestOf(const NodeCurves& curves,
                std::vector<std::uint64_t> NodeCurve::* values,
                const Interval& time) {
  Queue longest;
  if (curves.bucket <= 0) return longest;
  const auto from = static_cast<std::size_t>(time.from_ns / curves.bucket);
  const auto to = static_cast<std::size_t>((time.to_ns - 1) / curves.bucket);
  for (const NodeCurve& curve : curves.nodes) {
    const std::vector<std::uint64_t>& all = curve.*values;
    Queue queue{.node = NodeName(curve.node)};
    std::uint64_t sum = 0;
    for (std::size_t i = from; i <= to && i < all.size(); ++i) {
      sum += all[i];
      queue.greatest = std::max(queue.greatest, all[i]);
    }
    queue.mean = sum / (to - from + 1);
    if (queue.mean > longest.mean) longest = std::move(queue);
  }
  return longest;
}

// Describes the background work of a node: "merged 12 MiB and wrote 3
// checkpoints"; empty if there was none.
std::string WorkText(const NodeWork& work) {
  std::vector<std::string> parts;
  if (work.received > 0) {
    parts.push_back(absl::StrCat("received ", reports::SizeText(work.received),
                                 " of a replica snapshot"));
  }
  if (work.merged > 0) {
    parts.push_back(absl::StrCat("merged ", reports::SizeText(work.merged)));
  }
  if (work.flushes > 0) {
    parts.push_back(
        absl::StrCat("wrote ", Counted(work.flushes, "checkpoint")));
  }
  return absl::StrJoin(parts, " and ");
}

struct Busy {
  std::string node;
  NodeWork work;
};

// The node that did the most work of this `kind` during `time`.
template <typename Amount>
Busy MostOf(const NodeCurves& curves, Amount NodeWork::* kind,
            const Interval& time) {
  Busy most;
  if (curves.bucket <= 0) return most;
  const auto from = static_cast<std::size_t>(time.from_ns / curves.bucket);
  const auto to = static_cast<std::size_t>((time.to_ns - 1) / curves.bucket);
  for (const NodeCurve& curve : curves.nodes) {
    Busy busy{.node = NodeName(curve.node), .work = {}};
    for (std::size_t i = from; i <= to && i < curve.work.size(); ++i) {
      busy.work += curve.work[i];
    }
    if (busy.work.*kind > most.work.*kind) most = std::move(busy);
  }
  return most;
}

// Returns an empty text if writes did not wait long for a storage engine. The
// threshold is low, because a second counts as slow if 1% of its operations are
// slow.
std::string StallText(const NodeCurves& curves, const Interval& time) {
  const Busy busy = MostOf(curves, &NodeWork::stalled, time);
  const Nanos waited = busy.work.stalled;
  if (waited < 5 * kMillisecond || waited * 50 < time.length()) return "";
  const std::string work = WorkText(busy.work);
  return absl::StrCat("writes on ", busy.node, " waited ",
                      reports::ShortDuration(waited), " for its storage engine",
                      work.empty() ? "" : ", which ", work);
}

// Returns an empty text if no disk was busy.
std::string DiskText(const NodeCurves& curves, const Interval& time) {
  const Queue disk = LongestOf(curves, &NodeCurve::disk_queue, time);
  if (disk.mean <= kLongDiskQueue) return "";
  std::string text =
      absl::StrCat("the disk of ", disk.node, " was busy: up to ",
                   CountText(disk.greatest / 1000), " requests waited for it");
  for (const auto kind : {&NodeWork::received, &NodeWork::merged}) {
    const Busy busy = MostOf(curves, kind, time);
    if (busy.node != disk.node) continue;
    return absl::StrCat(text, " while ", busy.node, " ", WorkText(busy.work));
  }
  return text;
}

std::string SnapshotText(const NodeCurves& curves, const Interval& time) {
  const Busy busy = MostOf(curves, &NodeWork::received, time);
  if (busy.node.empty()) return "";
  return absl::StrCat(busy.node, " ", WorkText(busy.work));
}

// Returns an empty text unless writes came faster than a leader could commit
// them. A leader that commits nothing is blocked, not overloaded.
std::string BacklogText(const NodeCurves& curves, const Interval& time) {
  const Queue log = LongestOf(curves, &NodeCurve::backlog, time);
  if (log.mean <= kLongQueue) return "";
  if (MostOf(curves, &NodeWork::executed, time).node.empty()) return "";
  return absl::StrCat(log.node, " got more writes than it could commit: up to ",
                      CountText(log.greatest), " waited in its log");
}

std::string RefusedText(const std::string& error) {
  return absl::StrCat("the cluster answered \"", error, "\"");
}

std::string OverloadText(const Queue& queue, const Failures& failures) {
  std::string text =
      absl::StrCat(queue.node, " was overloaded: up to ",
                   CountText(queue.greatest), " messages waited for it");
  if (failures.attempts >= 2 * failures.all && failures.all > 0) {
    absl::StrAppend(&text, ", and clients that had given up asked again, ",
                    failures.attempts / failures.all,
                    " times for each operation");
  }
  return text;
}

// A leader refuses writes if less than this is free (Replica::LacksSpace).
constexpr std::uint64_t kReserve = 16 << 20;

Reason NoSpaceReason(const RunResult& result, const Interval& time) {
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const bool active = entry.fired && entry.fired_at < time.to_ns &&
                        (entry.ended_at < 0 || entry.ended_at > time.from_ns);
    if (entry.fault.kind != FaultKind::kDiskFull || !active) continue;
    return {Reason::Kind::kNoSpace,
            absl::StrCat("a fault filled the disk of ", entry.target),
            /*names_fault=*/true};
  }
  return {Reason::Kind::kNoSpace, "the disks were full: raise disk.capacity"};
}

// Returns an empty text unless nodes that were needed were down, paused or cut
// off.
std::string MissingText(const Scenario& scenario, bool reads,
                        std::size_t members, const Away& away,
                        const Leaders& leaders, const Splits& splits) {
  const Design& design = DesignOf(scenario);
  const Mistake one_stops = design.WhyOneStops(scenario, reads);
  const std::string failover = FailoverText(away, leaders);
  // Primary-backup may wait for a missing backup, but it replaces a missing
  // primary. So do not count the primary.
  const std::size_t replaced = !failover.empty() && !design.facts().votes;
  if (away.nodes.size() > replaced && !one_stops.ok()) {
    return absl::StrCat(away.text, ", and ", one_stops.message, "; ",
                        one_stops.help);
  }
  if (2 * away.nodes.size() >= members && !away.nodes.empty()) return away.text;
  if (failover.empty()) return one_stops.ok() ? splits.major : splits.any;
  return absl::StrCat(splits.major, splits.major.empty() ? "" : "; ", failover);
}

constexpr char kNoAnswerText[] = "no answer came in time";

// The reason if no node was missing or overloaded. `error` is the one that most
// failed operations had; it may be empty.
Reason WeakReason(const NodeCurves& curves, const std::string& error,
                  const Away& away, const Interval& time) {
  const Queue disk = LongestOf(curves, &NodeCurve::disk_queue, time);
  const bool disk_busy = disk.mean >= kDiskNeverIdle;
  // "not leader" can also mean a slow leader: after a timeout, the client asks
  // the other nodes.
  const bool late =
      error == "no answer" || (error == "not leader" && disk_busy);
  if (!error.empty() && !late) {
    return {Reason::Kind::kRefused, RefusedText(error)};
  }
  // The other nodes serve, but clients had sent requests to the absent node.
  if (!away.nodes.empty()) {
    return {Reason::Kind::kNoAnswer,
            absl::StrCat(away.text, ", and clients waited for it")};
  }
  std::string snapshot = SnapshotText(curves, time);
  if (!snapshot.empty()) return {Reason::Kind::kNoAnswer, std::move(snapshot)};
  if (disk_busy) {
    return {Reason::Kind::kBusyDisk,
            absl::StrCat("the disk of ", disk.node, " was busy")};
  }
  return {Reason::Kind::kNoAnswer, kNoAnswerText};
}

}  // namespace

bool HadBacklog(const RunResult& result, const Interval& time) {
  return time.length() > 0 && !BacklogText(result.curves, time).empty();
}

Reason WhyUnserved(const Scenario& scenario, const RunResult& result,
                   const Streams& streams, const ServedStream& stream,
                   const Interval& time) {
  const Failures failures = FailuresOf(result, streams, stream, time);
  const std::string error = failures.Usual();
  if (!stream.reads && scenario.disk.capacity < kReserve) {
    return {Reason::Kind::kNoSpace,
            "the disks are smaller than the 16MiB that a leader keeps free: "
            "raise disk.capacity"};
  }
  if (error == "no space") return NoSpaceReason(result, time);
  if (error == "session unknown") {
    return {Reason::Kind::kSessions, "the cluster had forgotten its clients"};
  }
  const std::vector<NodeId> members =
      MembersOf(scenario, result, stream.group, time.from_ns);
  const Away away = AwayOf(result, members, time);
  const Leaders leaders = LeadersIn(result, stream.group, time);
  const Splits splits = SplitsOf(result, members, leaders.first, time);
  const std::string missing = MissingText(
      scenario, stream.reads, members.size(), away, leaders, splits);
  if (!missing.empty()) return {Reason::Kind::kNodesAway, missing};
  // Check for overload before a missing leader. Overloaded nodes answer
  // heartbeats and votes too late, so overload may be why there is no leader.
  const NodeCurves curves = CurvesOf(result, stream.group);
  const Queue messages = LongestOf(curves, &NodeCurve::waiting, time);
  if (messages.mean > kLongQueue) {
    return {Reason::Kind::kOverload, OverloadText(messages, failures)};
  }
  for (const std::uint32_t group : streams.GroupsOf(stream)) {
    if (!DesignOf(scenario).facts().has_leader) break;
    if (LeadersIn(result, group, time).mostly_led) continue;
    return {
        Reason::Kind::kNoLeader,
        group == 0 ? "no node led" : absl::StrCat("no node led group ", group)};
  }
  for (const auto text : {StallText, DiskText}) {
    std::string busy = text(curves, time);
    if (!busy.empty()) return {Reason::Kind::kBusyDisk, std::move(busy)};
  }
  std::string backlog = BacklogText(curves, time);
  if (!backlog.empty()) return {Reason::Kind::kOverload, std::move(backlog)};
  Reason reason = WeakReason(curves, error, away, time);
  const std::string weak =
      reason.kind == Reason::Kind::kBusyDisk ? reason.text : kNoAnswerText;
  if (leaders.next.size() > 1) {
    reason.text =
        absl::StrCat("the leader changed ", leaders.next.size(), " times");
  } else if (!splits.any.empty()) {
    reason = {Reason::Kind::kNodesAway, splits.any};
  }
  std::string cause =
      TimeoutsText(result, members, scenario.workload.timeout, time);
  if (cause.empty()) cause = FaultsText(result, members, leaders.first, time);
  if (cause.empty()) return reason;
  if (reason.text != weak) absl::StrAppend(&cause, "; ", reason.text);
  return {reason.kind, std::move(cause), /*names_fault=*/true};
}

}  // namespace wringer::sim
