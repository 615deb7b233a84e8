#include "reports/report/from_history.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/stats/histogram.h"

namespace wringer::reports {
namespace {

// False for the config service ("m1") and for clients ("c1"). Servers are "n1"
// and so on, or have host names.
bool IsServerName(Slice name) {
  return name.size() < 2 || (name[0] != 'm' && name[0] != 'c') ||
         name.find_first_not_of("0123456789", 1) != Slice::npos;
}

constexpr std::size_t kBuckets = 240;
constexpr std::size_t kKeysInLabel = 2;
constexpr std::size_t kKeysInDetail = 8;

// Sorts "n2" before "n10", and replicas before the members of a config service.
void FillNodes(const History& history, RunReport* report) {
  std::vector<NameId> ids;
  for (const NodeEvent& event : history.node_events()) {
    ids.push_back(event.node);
  }
  for (const Operation& op : history.ops()) {
    if (op.node != 0) ids.push_back(op.node);
  }
  SortUnique(ids);
  for (const NameId id : ids) {
    report->nodes.emplace_back(history.name(id));
  }
  absl::c_sort(report->nodes, [](const std::string& a, const std::string& b) {
    const bool a_other = !IsServerName(a);
    const bool b_other = !IsServerName(b);
    return std::tuple(a_other, a.size(), Slice(a)) <
           std::tuple(b_other, b.size(), Slice(b));
  });
}

// The index of each node in `report.nodes`, by NameId of the history.
std::vector<std::int32_t> NodeIndexes(const History& history,
                                      const RunReport& report) {
  std::vector<std::int32_t> places;
  const auto place = [&](NameId id) -> std::int32_t& {
    if (places.size() <= id) places.resize(id + std::size_t{1}, kNoIndex - 1);
    return places[id];
  };
  const auto learn = [&](NameId id) {
    std::int32_t& at = place(id);
    if (at < kNoIndex) at = IndexOfNode(report, history.name(id));
  };
  for (const NodeEvent& event : history.node_events()) learn(event.node);
  for (const Operation& op : history.ops()) learn(op.node);
  return places;
}

// Returns the time at which the client got an answer or gave up, or `end_ns` if
// it did neither.
template <typename Call>  // Operation, Scan or Transaction
std::int64_t CallEndNs(const Call& call, std::int64_t end_ns) {
  return call.return_ns == kNeverNs ? std::max(end_ns, call.call_ns)
                                    : call.return_ns;
}

// Fills the fields that operations, scans and transactions have in common.
template <typename Call>
ReportOperation RowOf(const Call& op, std::int32_t node, std::int64_t end_ns) {
  ReportOperation out;
  // The initial data is written (preloaded) before the report's time 0.
  out.call_ns = std::max<std::int64_t>(0, op.call_ns);
  out.end_ns = std::max<std::int64_t>(0, CallEndNs(op, end_ns));
  out.id = op.op_id;
  out.client = op.client;
  out.node = static_cast<std::int16_t>(node + 1);
  out.outcome = op.outcome == Outcome::kOk     ? ReportOperation::kOk
                : op.outcome == Outcome::kFail ? ReportOperation::kFailed
                                               : ReportOperation::kUnknown;
  return out;
}

ReportOperation ToReportOperation(const Operation& op, std::int32_t node,
                                  std::int64_t end_ns) {
  ReportOperation out = RowOf(op, node, end_ns);
  if (op.ObservesVersion())
    out.observed_version = op.found ? op.observed_tag : kInitialTag;
  out.key = op.key;
  out.kind = static_cast<ReportOperation::Kind>(op.kind);
  out.retried = op.attempts > 1;
  out.cas_refused = op.kind == OpKind::kCas && op.WasRefused();
  return out;
}

// Joins the first items: "k1, k2 and 5 more".
std::string JoinFirstItems(const std::vector<std::string>& items,
                           std::size_t most) {
  if (items.size() <= most) return absl::StrJoin(items, ", ");
  return absl::StrCat(absl::StrJoin(items.data(), items.data() + most, ", "),
                      " and ", items.size() - most, " more");
}

// "k1..k9" includes k9, "k1..<k9" excludes it, and "k1.." has no upper bound.
std::string RangeText(const ScanRequest& request) {
  Slice end = request.end;
  const bool included = absl::ConsumeSuffix(&end, Slice("\0", 1));
  return PrintableText(absl::Utf8SafeCHexEscape(absl::StrCat(
      request.begin, included || end.empty() ? ".." : "..<", end)));
}

ReportCallText TextOf(const Scan& scan, const History& history,
                      const std::vector<std::string>& keys) {
  std::string label = "scan";
  if (scan.request) {
    absl::StrAppend(&label, " ", RangeText(*scan.request),
                    scan.request->descending ? " backwards" : "");
  }
  if (scan.color != 0) absl::StrAppend(&label, ", ", history.name(scan.color));
  if (scan.count) {
    absl::StrAppend(&label, ": counted ", *scan.count);
  } else if (scan.outcome == Outcome::kOk) {
    const std::uint64_t rows = scan.rows.size() + scan.other_rows;
    absl::StrAppend(&label, ": ", rows, rows == 1 ? " row" : " rows");
  }
  std::vector<std::string> rows;
  for (const ScanRow& row : scan.rows) {
    rows.push_back(absl::StrCat(keys[row.key], " = ", VersionText(row.tag)));
  }
  return {std::move(label), JoinFirstItems(rows, kKeysInDetail)};
}

ReportCallText TextOf(const Transaction& txn,
                      const std::vector<std::string>& keys) {
  std::vector<std::string> named;  // the written keys, or else the read keys
  std::vector<std::string> seen;
  const bool reads_only = txn.ReadsOnly();
  for (const TxnAccess& access : txn.accesses) {
    if (access.writes || reads_only) named.push_back(keys[access.key]);
    if (!access.reads) continue;
    seen.push_back(absl::StrCat(keys[access.key], " = ",
                                VersionText(access.observed_tag),
                                access.expired ? " (expired)" : ""));
  }
  ReportCallText text{"transaction", ""};
  if (!named.empty()) {
    absl::StrAppend(
        &text.label,
        reads_only ? " reads" : absl::StrCat(" writes v", txn.op_id, " to"),
        " ", JoinFirstItems(named, kKeysInLabel));
  }
  if (!seen.empty())
    text.detail = "read " + JoinFirstItems(seen, kKeysInDetail);
  return text;
}

// Adds scans, transactions and exchanges to the operations, as reads or writes.
void AddMultiKeyCalls(const History& history, RunReport* report) {
  const auto add = [&](const auto& call, NameId node, ReportCallText text) {
    ReportOperation& row = report->operations.emplace_back(
        RowOf(call, IndexOfNode(*report, history.name(node)), report->end_ns));
    row.multi_key = true;
    row.key = static_cast<std::uint32_t>(report->call_texts.size());
    report->call_texts.push_back(std::move(text));
    return &row;
  };
  for (const Scan& scan : history.scans()) {
    // If several groups answered, the row names no node.
    add(scan, scan.parts.size() == 1 ? scan.parts[0].node : NameId{0},
        TextOf(scan, history, report->keys));
  }
  for (const Transaction& txn : history.transactions()) {
    ReportOperation* const row = add(txn, txn.node, TextOf(txn, report->keys));
    if (!txn.ReadsOnly()) row->kind = ReportOperation::kPut;
    row->retried = txn.attempts > 1;
  }
  for (const Exchange& call : history.exchanges()) {
    constexpr std::size_t kMaxBytes = 120;
    ReportOperation* const row =
        add(call, call.node,
            {PrintableText(call.request.substr(0, kMaxBytes)),
             PrintableText(call.response.substr(0, kMaxBytes))});
    if (!call.ReadsOnly()) row->kind = ReportOperation::kPut;
  }
  if (report->call_texts.empty()) return;
  StableSortBy(report->operations, &ReportOperation::call_ns);
}

ReportProofOp ToReportProofOp(const History& history, const Operation& op) {
  ReportProofOp witness{.id = op.op_id,
                        .client = op.client,
                        .text = ActionText(history, op),
                        .outcome = std::string(OutcomeName(op.outcome)),
                        .node = std::string(history.name(op.node)),
                        .call_ns = op.call_ns};
  if (op.return_ns != kNeverNs) witness.return_ns = op.return_ns;
  if (op.log_position.present())
    witness.term_and_index.emplace(op.log_position.term, op.log_position.index);
  return witness;
}

bool IsRole(NodeEventKind kind) { return kind >= NodeEventKind::kLeader; }

// An event of a node, or of its replica in one group.
struct RoleEvent {
  std::int64_t ns;
  NameId node;
  std::uint32_t group;  // 0: the event names no group
  NodeEventKind kind;
  std::uint64_t term;
  Slice state{};  // the name that a peer gives its state, if any
};

// Returns the events sorted by time. A node with replicas in several groups has
// a separate role in each group.
std::vector<RoleEvent> RoleEvents(const History& history) {
  std::vector<RoleEvent> events;
  std::set<NameId> grouped;
  for (const GroupRole& role : history.group_roles()) grouped.insert(role.node);
  for (const NodeEvent& event : history.node_events()) {
    if (IsRole(event.kind) && grouped.contains(event.node)) continue;
    const bool named = event.kind == NodeEventKind::kPeer;
    events.push_back({event.ns, event.node, 0, event.kind, event.term,
                      named ? Slice(event.note) : Slice()});
  }
  for (const GroupRole& role : history.group_roles()) {
    events.push_back({role.ns, role.node, role.group, role.role, role.term});
  }
  StableSortBy(events, &RoleEvent::ns);
  return events;
}

// Counted terms put the leaders of a black box in order. They are not shown,
// because readers would take them for the system's own terms.
template <typename T>
void HideSyntheticTerms(const History& history, std::vector<T>* intervals) {
  if (std::ranges::none_of(history.node_events(), [](const NodeEvent& event) {
        return event.note == kSyntheticTermNote;
      })) {
    return;
  }
  for (T& interval : *intervals) interval.term = 0;
}

// Turns the events of one node into intervals without gaps.
class RolesOfNode {
 public:
  // `up`: the state to show while the node is up but has no role.
  RolesOfNode(std::int32_t node, const char* up, std::vector<ReportRole>* out)
      : node_(node), up_(up), out_(out) {}

  void Add(const RoleEvent& event) {
    switch (event.kind) {
      case NodeEventKind::kUp:  // keeps `roles_`: replicas may already serve
        state_ = up_;
        break;
      case NodeEventKind::kDown:
        roles_.clear();
        paused_ = false;
        state_ = "down";
        break;
      case NodeEventKind::kPaused:
        paused_ = true;
        break;
      case NodeEventKind::kResumed:
        paused_ = false;
        break;
      default:
        roles_[event.group] = {event.kind, event.term, event.state};
        break;
    }
    Begin(event.ns, CurrentRole());
  }

  void End(std::int64_t ns) {
    if (current_.role.empty()) return;
    current_.to_ns = ns;
    if (current_.to_ns > current_.from_ns) out_->push_back(current_);
    current_.role.clear();
  }

 private:
  struct Role {
    NodeEventKind kind = NodeEventKind::kFollower;
    std::uint64_t term = 0;
    Slice state{};
  };

  // The role to show for the node: leader if any of its replicas is a leader.
  ReportRole CurrentRole() const {
    ReportRole now;
    now.role = paused_ ? "paused" : state_;
    if (paused_ || roles_.empty()) return now;
    for (const auto& [group, role] : roles_) {
      if (role.kind != NodeEventKind::kLeader || group == 0) continue;
      absl::StrAppend(&now.groups, now.groups.empty() ? "" : ", ", group);
    }
    const Role& first = roles_.begin()->second;
    const bool several = roles_.size() > 1;
    now.role = std::string(!now.groups.empty() ? "leader"
                           : several           ? "follower"
                                               : NodeEventName(first.kind));
    if (!first.state.empty()) now.role = std::string(first.state);
    // Only leaders and candidates get a term. The term of a follower changes
    // with every election, which would only distract.
    const bool leads = first.kind == NodeEventKind::kLeader ||
                       first.kind == NodeEventKind::kCandidate;
    if (leads && !several) now.term = first.term;
    return now;
  }

  void Begin(std::int64_t ns, ReportRole next) {
    if (next.role == current_.role && next.term == current_.term &&
        next.groups == current_.groups) {
      return;
    }
    End(ns);
    current_ = std::move(next);
    current_.node = node_;
    current_.from_ns = current_.to_ns = ns;
  }

  const std::int32_t node_;
  const char* const up_;
  std::vector<ReportRole>* const out_;
  std::string state_;  // shown while the node has no role
  bool paused_ = false;
  std::map<std::uint32_t, Role> roles_;  // by group
  ReportRole current_;
};

void FillRoles(const History& history, const std::vector<std::int32_t>& places,
               RunReport* report) {
  std::vector<RolesOfNode> nodes;
  std::vector<std::vector<ReportRole>> roles(report->nodes.size());
  for (std::size_t i = 0; i < report->nodes.size(); ++i) {
    // A config service with a single member reports no role, so show "peer".
    const bool replica = IsServerName(report->nodes[i]);
    nodes.emplace_back(static_cast<std::int32_t>(i),
                       replica ? "starting" : "peer", &roles[i]);
  }
  for (const RoleEvent& event : RoleEvents(history)) {
    const std::int32_t place = places[event.node];
    if (place >= 0) nodes[static_cast<std::size_t>(place)].Add(event);
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].End(report->end_ns);
    report->roles.insert(report->roles.end(), roles[i].begin(), roles[i].end());
  }
  HideSyntheticTerms(history, &report->roles);
}

// A paused or partitioned leader notices late that it was replaced. So end its
// leadership when the leader of a later term begins.
void EndReplacedLeaders(std::vector<ReportLeader>* leaders) {
  for (ReportLeader& leader : *leaders) {
    for (const ReportLeader& next : *leaders) {
      if (next.term <= leader.term) continue;
      leader.to_ns = std::min(leader.to_ns, next.from_ns);
    }
  }
  std::erase_if(*leaders, [](const ReportLeader& leader) {
    return leader.to_ns <= leader.from_ns;
  });
}

// Adds the leaders of one group, sorted by time.
void AddLeaders(const History& history, const std::vector<RoleEvent>& events,
                std::uint32_t group, std::int64_t end_ns,
                std::vector<ReportLeader>* leaders) {
  std::vector<ReportRole> roles;
  std::map<NameId, RolesOfNode> nodes;
  for (const RoleEvent& event : events) {
    // Skip config service nodes, because they elect a separate leader.
    if (!IsServerName(history.name(event.node)) || event.ns >= end_ns) continue;
    if (IsRole(event.kind) && event.group != group) continue;
    const auto id = static_cast<std::int32_t>(event.node);
    nodes.try_emplace(event.node, id, "starting", &roles)
        .first->second.Add(event);
  }
  for (auto& [id, node] : nodes) node.End(end_ns);
  std::vector<ReportLeader> found;
  for (const ReportRole& role : roles) {
    if (role.role != "leader" || role.to_ns <= 0) continue;
    found.push_back(
        {.node = std::string(history.name(static_cast<NameId>(role.node))),
         .group = group,
         .term = role.term,
         .from_ns = std::max<std::int64_t>(0, role.from_ns),
         .to_ns = role.to_ns});
  }
  EndReplacedLeaders(&found);
  SortBy(found,
         [](const ReportLeader& a) { return std::tuple(a.from_ns, a.term); });
  HideSyntheticTerms(history, &found);
  leaders->insert(leaders->end(), found.begin(), found.end());
}

}  // namespace

std::int32_t IndexOfNode(const RunReport& report, Slice name) {
  for (std::size_t i = 0; i < report.nodes.size(); ++i) {
    if (Slice(report.nodes[i]) == name) return static_cast<std::int32_t>(i);
  }
  return kNoIndex;
}

std::int32_t IndexOfOperation(const RunReport& report, Tag op_id) {
  for (std::size_t i = 0; i < report.operations.size(); ++i) {
    if (report.operations[i].id == op_id) return static_cast<std::int32_t>(i);
  }
  return kNoIndex;
}

Buckets BucketsOf(const History& history, std::int64_t end_ns,
                  std::size_t count, std::uint32_t last_client) {
  Buckets result;
  result.bucket_ns = std::max<std::int64_t>(
      1000, end_ns / static_cast<std::int64_t>(count) + 1);
  result.list.resize(count);
  std::vector<Histogram> latency(count);
  // `call` is an operation, a scan or a transaction.
  const auto add = [&](const auto& call, bool reads) {
    const std::int64_t ended = CallEndNs(call, end_ns);
    // Skip the writes of the initial data, which ended before time 0.
    if (ended < 0 || call.client > last_client) return;
    const auto at = static_cast<std::size_t>(ended / result.bucket_ns);
    if (at >= count) return;
    ReportBucket& bucket = result.list[at];
    if (call.outcome == Outcome::kFail) {
      ++bucket.failed;
      bucket.failed_reads += reads;
    } else if (call.outcome == Outcome::kUnknown) {
      ++bucket.unknown;
      bucket.unknown_reads += reads;
    } else {
      ++(reads ? bucket.reads : bucket.writes);
      latency[at].Add(ended - call.call_ns);
    }
  };
  for (const Operation& op : history.ops()) add(op, IsRead(op));
  for (const Scan& scan : history.scans()) add(scan, /*reads=*/true);
  for (const Transaction& txn : history.transactions()) {
    add(txn, /*reads=*/txn.ReadsOnly());
  }
  for (const Exchange& call : history.exchanges()) add(call, call.ReadsOnly());
  for (std::size_t i = 0; i < count; ++i) {
    result.list[i].p50_ns = latency[i].Quantile(500'000);
    result.list[i].p99_ns = latency[i].Quantile(990'000);
  }
  return result;
}

std::vector<ReportLeader> LeadersOf(const History& history,
                                    std::int64_t end_ns) {
  const std::vector<RoleEvent> events = RoleEvents(history);
  std::set<std::uint32_t> groups;
  for (const RoleEvent& event : events) {
    if (IsRole(event.kind)) groups.insert(event.group);
  }
  std::vector<ReportLeader> leaders;
  for (const std::uint32_t group : groups) {
    AddLeaders(history, events, group, end_ns, &leaders);
  }
  return leaders;
}

void FillLoad(const History& history, RunReport* report) {
  Buckets buckets = BucketsOf(history, report->load_to_ns, kLoadBuckets,
                              std::numeric_limits<std::uint32_t>::max());
  report->load_bucket_ns = buckets.bucket_ns;
  report->load_buckets = std::move(buckets.list);
  report->leaders = LeadersOf(history, report->load_to_ns);
}

ReportResults ReportResultsOf(const History& history,
                              std::vector<CheckResult> checks) {
  ReportResults results{.checks = std::move(checks)};
  for (const FaultWindow& fault : history.faults())
    results.fault_ids.push_back(fault.id);
  for (const CheckResult& check : results.checks) {
    for (const Finding& finding : check.findings) {
      for (const OpIndex index : finding.ops)
        results.operations[index] = ToReportProofOp(history, history.op(index));
    }
  }
  return results;
}

void FillFromHistory(const History& history, RunReport* report) {
  FillNodes(history, report);
  const std::vector<std::int32_t> places = NodeIndexes(history, *report);
  for (std::size_t key = 0; key < history.key_count(); ++key) {
    report->keys.push_back(KeyText(history, static_cast<KeyId>(key)));
  }
  report->operations.reserve(history.size());
  for (const Operation& op : history.ops()) {
    report->operations.push_back(
        ToReportOperation(op, places[op.node], report->end_ns));
  }
  AddMultiKeyCalls(history, report);
  FillRoles(history, places, report);
  Buckets buckets =
      BucketsOf(history, report->end_ns, kBuckets, report->clients);
  report->bucket_ns = buckets.bucket_ns;
  report->buckets = std::move(buckets.list);
}

}  // namespace wringer::reports
