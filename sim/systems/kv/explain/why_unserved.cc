#include "sim/systems/kv/explain/why_unserved.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "reports/report/figures.h"
#include "reports/report/from_history.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/explain/why_blocked.h"
#include "sim/systems/kv/scenario/kv_spec.h"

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

// A stream was served well in a period of this length if it had calls, and none
// of them failed or waited long.
constexpr Nanos kServedWell = 250 * kMillisecond;

Nanos EndOfClients(const RunResult& result) {
  return std::max(result.load_ended, result.liveness.clients_stopped);
}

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

// The interval to explain, and the calls of the stream.
struct Wait {
  Interval time;
  std::vector<StreamCall> calls;  // of the whole load
  Nanos slow = 0;                 // a call of this length waited long

  // Whether the stream was served well in some part of `span`. If so, a
  // condition that held during all of `span` cannot explain the wait alone.
  bool ServedWellIn(const Interval& span) const {
    const Nanos parts = span.length() / kServedWell;
    std::map<Nanos, bool> well;  // by part
    for (const StreamCall& call : calls) {
      const Nanos from = std::max<Nanos>(0, call.time.from_ns - span.from_ns);
      const Nanos to = call.time.to_ns - span.from_ns;
      for (Nanos i = from / kServedWell; i < parts && i * kServedWell < to;
           ++i) {
        well.try_emplace(i, true).first->second &=
            call.ok && call.time.length() < slow;
      }
    }
    return absl::c_any_of(well, [](const auto& part) { return part.second; });
  }

  // The first tenth of the wait. A wait can last much longer than its cause, so
  // the cause may be visible only there.
  Interval start() const {
    return {time.from_ns, time.from_ns + time.length() / 10};
  }

  // Whether `span` covers most of the wait or touches its start.
  bool MayBeDueTo(const Interval& span) const {
    Covered covered(time);
    covered.Add(span.from_ns, span.to_ns);
    return covered.more_than_half() ||
           (span.length() > 0 && span.to_ns > time.from_ns &&
            span.from_ns <= start().to_ns);
  }
};

Failures FailuresOf(const RunResult& result, const Wait& wait) {
  Failures failures;
  for (const StreamCall& call : wait.calls) {
    if (call.ok || call.time.from_ns >= wait.time.to_ns ||
        call.time.to_ns < wait.time.from_ns) {
      continue;
    }
    ++failures.all;
    failures.attempts += call.attempts;
    ++failures.errors[std::string(result.history.name(call.error))];
  }
  return failures;
}

// The members of the group at time `at`. Group 0 stands for the whole cluster.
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

// The last time in which a node was down or paused, if it was down for more
// than half of `time`.
std::optional<Interval> AbsenceOf(const RunResult& result, NodeId node,
                                  const Interval& time) {
  const std::string name = NodeName(node);
  Covered covered(time);
  Interval last;
  std::int64_t since = -1;
  const auto returns = [&](Nanos at) {
    if (since >= 0 && since < time.to_ns) {
      covered.Add(since, at);
      last = {since, at};
    }
    since = -1;
  };
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (result.history.name(event.node) != Slice(name)) continue;
    const bool leaves = event.kind == NodeEventKind::kDown ||
                        event.kind == NodeEventKind::kPaused;
    if (!leaves) returns(event.ns);
    if (leaves && since < 0) since = event.ns;
  }
  returns(std::max(time.to_ns, EndOfClients(result)));
  return covered.more_than_half() ? std::optional(last) : std::nullopt;
}

// The absent members that may explain a wait. `text` is like "n3 was down";
// empty if there are none.
struct Away {
  std::vector<std::string> nodes;
  std::string text;
};

// Finds the `members` that were down during `time`. Leaves out a node if the
// cluster has already served well without it: the node may have been removed or
// replaced. Exception: lists all absent nodes if the group lost its leader
// (`led` is false) and never served well while all of them were absent. The
// group may then have lost its majority.
Away AwayOf(const RunResult& result, const std::vector<NodeId>& members,
            bool led, const Wait& wait, const Interval& time) {
  Away away;
  std::vector<std::string> all;
  Interval together{0, EndOfClients(result)};
  for (const NodeId node : members) {
    const auto absence = AbsenceOf(result, node, time);
    if (!absence) continue;
    all.push_back(NodeName(node));
    together = {std::max(together.from_ns, absence->from_ns),
                std::min(together.to_ns, absence->to_ns)};
    if (!wait.ServedWellIn({absence->from_ns, time.from_ns})) {
      away.nodes.push_back(NodeName(node));
    }
  }
  if (!led && away.nodes != all && !wait.ServedWellIn(together)) {
    away.nodes = all;
  }
  if (!away.nodes.empty()) {
    away.text =
        absl::StrCat(absl::StrJoin(away.nodes, ", "),
                     away.nodes.size() == 1 ? " was down" : " were down");
  }
  return away;
}

// Returns an empty text unless a config service had lost its majority.
std::string ConfigText(const Scenario& scenario, const RunResult& result,
                       const Interval& time) {
  const std::uint32_t nodes = scenario.cluster.config_nodes;
  std::uint32_t away = 0;
  for (std::uint32_t i = 1; i <= nodes; ++i) {
    away += AbsenceOf(result, NodeId(kConfigNodeBase + i), time).has_value();
  }
  return away > 0 && 2 * away >= nodes ? "the config service was down" : "";
}

// Whether a fault hit only replicas of other groups.
bool HitOthers(const LedgerEntry& entry, const std::vector<NodeId>& members) {
  return !entry.nodes.empty() && absl::c_all_of(entry.nodes, [&](NodeId node) {
    return node.value() <= kConfigNodeBase &&
           !absl::c_linear_search(members, node);
  });
}

std::string SplitText(const LedgerEntry& partition) {
  return absl::StrCat("the network was partitioned, ", partition.target);
}

// The partitions that stopped messages for more than half of an interval. Both
// texts are like "the network was partitioned, n1 | n2 | n3", or empty.
struct Splits {
  // A partition that hit the leader or at least half of the members, or that
  // has the shape kBridge.
  std::string major;
  std::string any;
};

Splits SplitsOf(const RunResult& result, const std::vector<NodeId>& members,
                const std::string& leader, const Interval& time) {
  Splits splits;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.fault.kind != FaultKind::kPartition ||
        entry.verdict() != FaultVerdict::kEffective ||
        HitOthers(entry, members)) {
      continue;
    }
    Covered covered(time);
    covered.Add(entry.fired_at,
                entry.ended_at >= 0 ? entry.ended_at : time.to_ns);
    if (!covered.more_than_half()) continue;
    splits.any = SplitText(entry);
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
// Returns the start of the fault if its kind delays no client, or stops a node
// (AwayOf reports these).
Nanos DelaysUntil(const RunResult& result, const LedgerEntry& entry,
                  Nanos open) {
  constexpr FaultKind kDelaying[] = {
      FaultKind::kLink,        FaultKind::kSlowCpu,   FaultKind::kSlowDisk,
      FaultKind::kDiskFull,    FaultKind::kIoError,   FaultKind::kIoHang,
      FaultKind::kClockFreeze, FaultKind::kPartition, FaultKind::kStall};
  const FaultSpec& fault = entry.fault;
  if (absl::c_linear_search(kDelaying, fault.kind)) {
    return entry.ended_at < 0 ? open
                              : entry.ended_at + entry.effect.lasted_longer;
  }
  if (fault.kind != FaultKind::kMoveShard) return entry.fired_at;
  for (const DatedShards& one : result.shards) {
    if (one.since >= entry.fired_at &&
        one.map->GroupOf(fault.key) == fault.group) {
      return one.since;
    }
  }
  return entry.fired_at;
}

// Something that may have delayed clients: "the disk of n2 was slow".
struct Suspect {
  std::string text;
  Interval span;  // when it was true
};

// The faults that may have delayed the members. Those that hit the leader come
// first.
std::vector<Suspect> FaultsOf(const RunResult& result,
                              const std::vector<NodeId>& members,
                              const std::string& leader, const Wait& wait) {
  std::vector<Suspect> faults;
  std::ptrdiff_t of_leader = 0;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    const Interval span{entry.fired_at,
                        DelaysUntil(result, entry, EndOfClients(result))};
    if (!wait.MayBeDueTo(span) || HitOthers(entry, members)) continue;
    if (entry.fault.kind == FaultKind::kPartition) {
      faults.push_back({SplitText(entry), span});
      continue;
    }
    std::vector<std::string> hit;
    for (const NodeId node : entry.nodes) {
      if (absl::c_linear_search(members, node)) hit.push_back(NodeName(node));
    }
    if (hit.empty() && !entry.nodes.empty()) continue;
    const FaultPhrases& words = InfoOf(entry.fault.kind).words;
    const std::string text =
        entry.fault.kind == FaultKind::kMoveShard
            ? entry.target + " was being moved"
            : FaultPhrase(*words.past != '\0' ? words.past : words.now,
                          words.past_many, hit.size(), absl::StrJoin(hit, ", "),
                          entry.target);
    const bool first = absl::c_linear_search(hit, leader);
    faults.insert(first ? faults.begin() + of_leader++ : faults.end(),
                  {text, span});
  }
  return faults;
}

// Adds the causes that are not faults, but part of the workload or the network.
// These causes are always present. They get the span of the first suspect, so
// that Told (below) considers them as likely as that suspect.
void AddConditions(const Scenario& scenario, const RunResult& result,
                   const ServedStream& stream, const Wait& wait,
                   const Failures& failures, std::vector<Suspect>* suspects) {
  const Interval span = suspects->empty() ? Interval{0, EndOfClients(result)}
                                          : suspects->front().span;
  const auto restarted = [&](const reports::Transaction& txn) {
    return txn.attempts > 1 && wait.MayBeDueTo({txn.call_ns, txn.return_ns});
  };
  if ((stream.group == 0 || stream.spanning) &&
      absl::c_any_of(result.history.transactions(), restarted)) {
    suspects->push_back({"transactions conflicted and restarted", span});
  }
  // A loss of less than 1 % can delay a few calls, but does not make many fail.
  const Ppm least = failures.all >= 100 ? 10'000 : 1;
  const auto loses = [&](const LinkSpec& link) { return link.loss >= least; };
  if (scenario.network.quality.loss >= least ||
      absl::c_any_of(scenario.network.links, loses)) {
    suspects->push_back({"the scenario's network drops messages", span});
  }
}

std::string WaitedText(Nanos timeout) {
  return absl::StrCat("clients waited for their timeout of ",
                      reports::ShortDuration(timeout), " (workload.timeout)");
}

// A client that has sent a request to a node that goes down waits for its whole
// timeout. Returns an empty text unless this explains the length of `time`. If
// the design has a leader, only leaders count, because clients ask them.
std::string TimeoutsText(const Scenario& scenario, const RunResult& result,
                         const std::vector<NodeId>& members,
                         const Interval& time) {
  const Nanos timeout = scenario.workload.timeout;
  const auto leaders = reports::LeadersOf(result.history, EndOfClients(result));
  std::set<std::string> down;
  Nanos explained = 0;
  for (const reports::NodeEvent& event : result.history.node_events()) {
    // The outage begins only with the first call after the node went down. So
    // also accept a node that went down shortly before `time`.
    if (event.kind != NodeEventKind::kDown ||
        event.ns < time.from_ns - timeout / 2 ||
        event.ns >= time.to_ns - timeout / 2) {
      continue;
    }
    const std::string name(result.history.name(event.node));
    const auto is_it = [&](NodeId node) { return NodeName(node) == name; };
    const auto led = [&](const reports::ReportLeader& one) {
      return one.node == name && one.from_ns <= event.ns &&
             event.ns <= one.to_ns;
    };
    if (absl::c_none_of(members, is_it)) continue;
    if (!leaders.empty() && absl::c_none_of(leaders, led)) continue;
    down.insert(name);
    explained += timeout;
  }
  if (std::abs(time.length() - explained) > timeout / 2 || down.empty()) {
    return "";
  }
  return absl::StrCat(absl::StrJoin(down, ", "), " went down, and ",
                      WaitedText(timeout));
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
       reports::LeadersOf(result.history, EndOfClients(result))) {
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

// Returns "the leader n1 was down, and n3 took over at 3.4 s"; empty if the
// leader was not away.
std::string FailoverText(const Away& away, const Leaders& leaders) {
  if (!absl::c_linear_search(away.nodes, leaders.first)) return "";
  const std::string text =
      absl::StrCat("the leader ", leaders.first, " was down, and ");
  for (const reports::ReportLeader& next : leaders.next) {
    if (next.node == leaders.first) continue;
    if (leaders.next.size() > 1) {
      const reports::ReportLeader& last = leaders.next.back();
      return absl::StrCat(text, "the leader changed ", leaders.next.size(),
                          " times, until ", last.node, " took over at ",
                          reports::ShortDuration(last.from_ns));
    }
    return absl::StrCat(text, next.node, " took over at ",
                        reports::ShortDuration(next.from_ns));
  }
  return absl::StrCat(text, "no other node took over");
}

// Clients look for a new leader only when their attempt times out. Returns a
// text if this wait made `time` clearly longer than the failover; else "".
std::string LateClientsText(Nanos timeout, const Leaders& leaders,
                            const Interval& time) {
  if (leaders.next.empty()) return "";
  const Nanos failover = leaders.next.back().from_ns - time.from_ns;
  const Nanos waited = (failover + timeout - 1) / timeout * timeout;
  if (5 * (waited - failover) < time.length() ||
      std::abs(time.length() - waited) > timeout / 4) {
    return "";
  }
  const bool same = leaders.next.back().node == leaders.first;
  return absl::StrCat(
      WaitedText(timeout), ": they reached ",
      same ? leaders.first : "the new leader", " ",
      reports::ShortDuration(time.length() - failover),
      same ? " after it had resumed service" : " after it took over");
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
// threshold is low, because 1% of slow operations is enough for an interval of
// one second to count as slow.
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
                   CountText(disk.greatest / 1000), " requests were queued");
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
  return absl::StrCat(log.node,
                      " received more writes than it could commit: up to ",
                      CountText(log.greatest), " were pending in its log");
}

std::string OverloadText(const Queue& queue, const Failures& failures) {
  std::string text =
      absl::StrCat(queue.node, " was overloaded: up to ",
                   CountText(queue.greatest), " messages were queued");
  if (failures.attempts >= 2 * failures.all && failures.all > 0) {
    absl::StrAppend(&text, ", and clients retried after timeouts, with ",
                    failures.attempts / failures.all,
                    " attempts per operation");
  }
  return text;
}

// A leader refuses writes if less than this is free (Replica::LacksSpace).
constexpr std::uint64_t kReserve = 16 << 20;

Reason NoSpaceReason(const RunResult& result,
                     const std::vector<NodeId>& members, const Interval& time) {
  std::set<std::string> full;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const bool active = entry.fired && entry.fired_at < time.to_ns &&
                        (entry.ended_at < 0 || entry.ended_at > time.from_ns);
    if (entry.fault.kind != FaultKind::kDiskFull || !active) continue;
    for (const NodeId node : entry.nodes) {
      if (absl::c_linear_search(members, node)) full.insert(NodeName(node));
    }
  }
  if (full.empty()) {
    return {"the disks were full: raise disk.capacity", /*known=*/true};
  }
  return {
      absl::StrCat("a fault filled the disk of ", absl::StrJoin(full, ", ")),
      /*known=*/true};
}

// Returns an empty text unless nodes that were needed were down, paused or cut
// off.
std::string MissingText(const Scenario& scenario, bool reads,
                        std::size_t members, const Away& away,
                        const Leaders& leaders, const Splits& splits) {
  const bool votes = DesignOf(scenario).facts().votes;
  const InputError one_stops =
      DesignOf(scenario).SinglePointOfFailure(scenario, reads);
  const std::string failover = FailoverText(away, leaders);
  // Primary-backup may wait for a missing backup, but it replaces a missing
  // primary. So do not count the primary.
  const std::size_t replaced = !failover.empty() && !votes;
  // No setting helps if all nodes are away, or most of those that vote.
  const bool too_many = away.nodes.size() == members ||
                        (votes && 2 * away.nodes.size() > members);
  if (away.nodes.size() > replaced && !one_stops.ok() && !too_many) {
    return absl::StrCat(away.text, ", and ", one_stops.message, "; ",
                        one_stops.help);
  }
  if (2 * away.nodes.size() >= members && !away.nodes.empty()) return away.text;
  if (failover.empty()) return one_stops.ok() ? splits.major : splits.any;
  return absl::StrCat(splits.major, splits.major.empty() ? "" : "; ", failover);
}

// Returns an empty text unless a connected majority failed to replace a leader.
std::string NoElectionText(const RunResult& result, std::vector<NodeId> members,
                           const Away& away, const Leaders& leaders,
                           const Splits& splits, const Interval& time) {
  const auto took_over = [&](const reports::ReportLeader& next) {
    return next.node != leaders.first;
  };
  if (away.nodes != std::vector{leaders.first} || !splits.any.empty() ||
      absl::c_any_of(leaders.next, took_over)) {
    return "";
  }
  std::erase(members, ParseNodeName(leaders.first));
  return WitnessText(result, members, time);
}

// Empty unless the leader of a design that votes lacked a majority because one
// member was receiving a snapshot while others were down.
std::string CatchingUpText(const Scenario& scenario, const NodeCurves& curves,
                           std::size_t members, const Away& away,
                           const Leaders& leaders, const Interval& time) {
  const Busy busy = MostOf(curves, &NodeWork::received, time);
  if (!DesignOf(scenario).facts().votes || away.nodes.empty() ||
      !leaders.mostly_led || !leaders.next.empty() || busy.node.empty() ||
      absl::c_linear_search(away.nodes, busy.node) ||
      2 * (away.nodes.size() + 1) < members) {
    return "";
  }
  return absl::StrCat(
      leaders.first, " was the leader but could not commit, because ",
      away.text, " and ", busy.node, " was still receiving a snapshot");
}

// Empty unless the settings explain this error.
std::string WhyCallsFail(const Scenario& scenario, Slice error) {
  if (error == "unsupported" && Kv(scenario.cluster).upgrade) {
    return "requests failed with \"unsupported\": with cluster.upgrade, new "
           "commands work only after every node has restarted";
  }
  if (error != "session unknown") return "";
  if (Kv(scenario.cluster).sessions >= scenario.workload.clients) {
    return "the cluster had lost the client sessions";
  }
  return absl::StrCat(scenario.workload.clients,
                      " clients evicted each other's sessions, because the "
                      "cluster keeps only ",
                      Kv(scenario.cluster).sessions,
                      ": raise cluster.sessions");
}

// What was observed at the nodes and the clients. A `vague` symptom is reported
// only if no cause is known.
struct Symptom {
  enum class Kind : std::uint8_t {
    kNoLeader,
    kNodesAway,  // needed nodes are down, paused or cut off
    kOverload,   // messages or writes wait for a busy node
    kBusyDisk,
    kRefused,  // for another reason, given in the error replies
    kNoAnswer,
  };
  Kind kind;
  std::string text;
  bool vague = false;
};

// Returns nothing unless a queue was long, a group had no leader, or writes
// waited for a storage engine.
std::optional<Symptom> StrongSymptom(const Scenario& scenario,
                                     const RunResult& result,
                                     const std::set<std::uint32_t>& groups,
                                     const NodeCurves& curves,
                                     const Failures& failures,
                                     const Interval& time) {
  // Check for overload before a missing leader. Overloaded nodes answer
  // heartbeats and votes too late, so overload may be why there is no leader.
  const Queue messages = LongestOf(curves, &NodeCurve::waiting, time);
  if (messages.mean > kLongQueue) {
    return Symptom{Symptom::Kind::kOverload, OverloadText(messages, failures)};
  }
  for (const std::uint32_t group : groups) {
    if (!DesignOf(scenario).facts().has_leader) break;
    if (LeadersIn(result, group, time).mostly_led) continue;
    return Symptom{Symptom::Kind::kNoLeader,
                   group == 0
                       ? "there was no leader"
                       : absl::StrCat("group ", group, " had no leader")};
  }
  for (const auto text : {StallText, DiskText}) {
    std::string busy = text(curves, time);
    if (!busy.empty())
      return Symptom{Symptom::Kind::kBusyDisk, std::move(busy)};
  }
  std::string backlog = BacklogText(curves, time);
  if (backlog.empty()) return std::nullopt;
  return Symptom{Symptom::Kind::kOverload, std::move(backlog)};
}

// The symptom if there is no strong one. `error` is the one that most failed
// operations had; it may be empty.
Symptom WeakSymptom(const Scenario& scenario, const NodeCurves& curves,
                    const std::string& error, const Interval& time) {
  if (std::string why = WhyCallsFail(scenario, error); !why.empty()) {
    return {Symptom::Kind::kRefused, std::move(why)};
  }
  const Queue disk = LongestOf(curves, &NodeCurve::disk_queue, time);
  const bool disk_busy = disk.mean >= kDiskNeverIdle;
  const std::string busy = absl::StrCat("the disk of ", disk.node, " was busy");
  // "not leader" can also mean a slow leader: after a timeout, the client asks
  // the other nodes.
  const bool late =
      error == "no response" || (error == "not leader" && disk_busy);
  if (!error.empty() && !late) {
    // StrongSymptom has already reported a long queue that makes progress.
    const Queue log = LongestOf(curves, &NodeCurve::backlog, time);
    if (log.mean > kLongQueue) {
      return {Symptom::Kind::kRefused,
              absl::StrCat(log.node, " committed nothing: up to ",
                           CountText(log.greatest),
                           " writes were pending in its log")};
    }
    // The error may come from the client itself, if it could not send the call.
    return {Symptom::Kind::kRefused,
            absl::StrCat(disk_busy ? busy + "; " : "",
                         "requests failed with \"", error, "\"")};
  }
  std::string snapshot = SnapshotText(curves, time);
  if (!snapshot.empty()) return {Symptom::Kind::kNoAnswer, std::move(snapshot)};
  if (disk_busy) return {Symptom::Kind::kBusyDisk, busy, /*vague=*/true};
  return {Symptom::Kind::kNoAnswer, kNoReason, /*vague=*/true};
}

// Lists the `causes` that are not empty, the suspects, and the symptom. A
// suspect is doubtful if the stream was also served well while it was true.
// Doubtful ones come last, and only if no other cause is known.
Reason Told(std::vector<std::string> causes,
            const std::vector<Suspect>& suspects, const Symptom& symptom,
            const Wait& wait) {
  std::erase(causes, "");
  std::vector<std::string> doubtful;
  for (const Suspect& suspect : suspects) {
    auto& list = wait.ServedWellIn(suspect.span) ? doubtful : causes;
    const auto has_it = [&](const std::string& text) {
      return absl::StrContains(text, suspect.text);
    };
    if (absl::c_none_of(list, has_it)) list.push_back(suspect.text);
  }
  if (!causes.empty()) doubtful.clear();
  const bool named = !causes.empty() || !doubtful.empty();
  if (!symptom.vague || !named) causes.push_back(symptom.text);
  causes.insert(causes.end(), doubtful.begin(), doubtful.end());
  const bool plain = symptom.kind == Symptom::Kind::kNoAnswer ||
                     symptom.kind == Symptom::Kind::kBusyDisk;
  return {absl::StrJoin(causes, "; "), named || !plain};
}

// Set if the nodes refused the calls for a reason that needs no further search.
std::optional<Reason> RefusalReason(const Scenario& scenario,
                                    const RunResult& result,
                                    const ServedStream& stream,
                                    const std::vector<NodeId>& members,
                                    const std::string& error,
                                    const Interval& time) {
  if (!stream.reads && scenario.disk.capacity < kReserve) {
    return Reason{
        "the disks are smaller than the 16MiB that a leader keeps free: "
        "raise disk.capacity",
        /*known=*/true};
  }
  if (error == "no space") return NoSpaceReason(result, members, time);
  if (error == "session unknown") {
    return Reason{WhyCallsFail(scenario, error), /*known=*/true};
  }
  std::string locks = AbandonedLocksText(result, time);
  if (locks.empty()) return std::nullopt;
  return Reason{std::move(locks), /*known=*/true};
}

}  // namespace

Reason WhyClusterUnserved(const Scenario& scenario, const RunResult& result,
                          const Streams& streams, const ServedStream& stream,
                          const Interval& time) {
  const Wait wait{time, CallsOf(result, streams, stream),
                  std::min(time.length() / 2, stream.service.patience())};
  const Failures failures = FailuresOf(result, wait);
  const std::string error = failures.Usual();
  const std::vector<NodeId> members =
      MembersOf(scenario, result, stream.group, time.from_ns);
  if (auto refusal =
          RefusalReason(scenario, result, stream, members, error, time)) {
    return *std::move(refusal);
  }
  const Leaders leaders = LeadersIn(result, stream.group, time);
  const bool led = leaders.mostly_led && leaders.next.empty();
  const Away away = AwayOf(result, members, led, wait, time);
  const Splits splits = SplitsOf(result, members, leaders.first, time);
  // Blame the config service only if a node had to be replaced; otherwise the
  // cluster does not need this service.
  const bool intact = led && away.nodes.empty() && splits.any.empty();
  const std::string config = intact ? "" : ConfigText(scenario, result, time);
  std::vector<Suspect> suspects =
      FaultsOf(result, members, leaders.first, wait);
  const std::string missing = MissingText(
      scenario, stream.reads, members.size(), away, leaders, splits);
  if (!missing.empty()) {
    const std::string late =
        away.nodes.size() > 1
            ? ""
            : LateClientsText(scenario.workload.timeout, leaders, time);
    return Told(
        {missing, NoElectionText(result, members, away, leaders, splits, time),
         late, config},
        suspects, {Symptom::Kind::kNodesAway, "", /*vague=*/true}, wait);
  }
  const NodeCurves curves = CurvesOf(result, stream.group);
  if (const std::string text =
          CatchingUpText(scenario, curves, members.size(), away, leaders, time);
      !text.empty()) {
    return Told({text}, suspects,
                {Symptom::Kind::kNodesAway, "", /*vague=*/true}, wait);
  }
  const std::optional<Symptom> strong = StrongSymptom(
      scenario, result, streams.GroupsOf(stream), curves, failures, time);
  Symptom symptom =
      strong ? *strong : WeakSymptom(scenario, curves, error, time);
  if (!strong && leaders.next.size() > 1) {
    symptom = {symptom.kind, absl::StrCat("the leader changed ",
                                          leaders.next.size(), " times")};
  } else if (!strong && !splits.any.empty()) {
    symptom = {Symptom::Kind::kNodesAway, splits.any, /*vague=*/true};
  }
  // A busy node explains a wait better than conflicts or lost messages.
  if (symptom.kind != Symptom::Kind::kOverload &&
      symptom.kind != Symptom::Kind::kBusyDisk) {
    AddConditions(scenario, result, stream, wait, failures, &suspects);
  }
  const std::string timeouts = TimeoutsText(scenario, result, members, time);
  std::string absent = away.text;
  if (absent.empty()) {
    absent = AwayOf(result, members, led, wait, wait.start()).text;
  }
  if (!timeouts.empty() && away.nodes.size() <= 1) absent.clear();
  return Told({timeouts, absent, config}, suspects, symptom, wait);
}

}  // namespace wringer::sim
