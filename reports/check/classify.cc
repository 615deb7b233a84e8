#include "reports/check/classify.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

// A write that stays invisible for longer, without being overwritten, is lost.
constexpr std::int64_t kMaxStaleness = 1'000'000'000;

// Finds another operation that saw or replaced version `tag`, and did not
// return before `reader`. Returns kNoOp if there is none.
OpIndex LaterObserver(const HistoryIndex& index, OpIndex reader, Tag tag) {
  const History& history = index.history();
  const Operation& late = history.op(reader);
  for (const OpIndex i : index.OpsOnKey(late.key)) {
    const Operation& op = history.op(i);
    if (i == reader || op.return_seq < late.return_seq) continue;
    if (op.ObservesVersion() && op.tag_known && op.observed_tag == tag)
      return i;
    const bool cas = op.kind == OpKind::kCas && op.WriteAcknowledged();
    if (cas && op.expected_tag == tag) return i;
  }
  return kNoOp;
}

const FinalReplica* FinalReplicaHolding(const History& history, KeyId key,
                                        Tag tag) {
  for (const FinalReplica& replica : history.final_state().replicas) {
    if (!replica.reachable || !replica.authoritative) continue;
    const FinalEntry* entry = replica.Find(key);
    if (entry != nullptr && entry->tag == tag) return &replica;
  }
  return nullptr;
}

// Names and terms of the nodes that were leader at `ns`, if there were at least
// two. Otherwise empty.
std::string ConcurrentLeadersText(const History& history, std::int64_t ns) {
  std::vector<NameId> nodes;
  for (const NodeEvent& event : history.node_events()) {
    if (event.ns > ns || event.kind != NodeEventKind::kLeader) continue;
    if (!absl::c_linear_search(nodes, event.node)) {
      nodes.push_back(event.node);
    }
  }
  std::string text;
  int leaders = 0;
  for (const NameId node : nodes) {
    const NodeEvent* role = RoleAt(history, node, ns);
    if (role == nullptr || role->kind != NodeEventKind::kLeader) continue;
    const std::string term = TermText(*role);
    absl::StrAppend(&text, leaders == 0 ? "" : " and ", history.name(node),
                    term.empty() ? "" : absl::StrCat(" (", term, ")"));
    ++leaders;
  }
  return leaders >= 2 ? text : "";
}

bool IsSplitBrain(const History& history, const Operation& reader,
                  const Operation& victim, std::string* leaders) {
  if (reader.node == 0 || reader.node == victim.node) return false;
  // A follower of the write's own leader only lags, whoever led before.
  const NodeEvent* role = RoleAt(history, reader.node, reader.call_ns);
  if (role != nullptr && role->kind == NodeEventKind::kFollower &&
      victim.log_position.present() && role->term == victim.log_position.term) {
    return false;
  }
  // A replaced leader may have answered the read or accepted the write. So look
  // for two leaders at the times of both operations.
  for (const std::int64_t ns :
       {reader.call_ns, victim.call_ns, EndNs(victim)}) {
    *leaders = ConcurrentLeadersText(history, ns);
    if (!leaders->empty()) return true;
  }
  // The loop above finds only one leader if the newer leader was down at the
  // three moments. So also compare the terms: a reader's lower term shows that
  // its leader was replaced.
  const bool deposed = reader.log_position.present() &&
                       victim.log_position.present() &&
                       reader.log_position.term < victim.log_position.term;
  if (!deposed) return false;
  *leaders = absl::StrCat(
      history.name(reader.node), " (term ", reader.log_position.term, ") and ",
      history.name(victim.node), " (term ", victim.log_position.term, ")");
  return true;
}

bool ServedByFollower(const History& history, const Operation& op) {
  const NodeEvent* role = RoleAt(history, op.node, op.return_ns);
  return role != nullptr && (role->kind == NodeEventKind::kFollower ||
                             role->kind == NodeEventKind::kLearner);
}

// A node other than the reader's whose last response showed the write or a
// successor that the reader missed too, after all faults that began before the
// read. 0 if there is none.
NameId NodeRetainingWrite(const HistoryIndex& index, const Operation& read,
                          const Operation& write) {
  const History& history = index.history();
  std::int64_t since = write.call_ns;
  for (const FaultWindow& fault : history.faults()) {
    if (!fault.effective || fault.start_ns > read.return_ns) continue;
    since = std::max(since, fault.start_ns);
  }
  std::map<NameId, const Operation*> last_reads;
  for (const OpIndex i : index.OpsOnKey(read.key)) {
    const Operation& op = history.op(i);
    if (!op.ObservesVersion() || !op.tag_known || op.node == 0) continue;
    const Operation*& last = last_reads[op.node];
    if (last == nullptr || last->return_seq < op.return_seq) last = &op;
  }
  for (const auto& [node, last] : last_reads) {
    const OpIndex writer = index.WriterOf(read.key, last->observed_tag);
    if (node == read.node || last->call_ns < since || writer == kNoOp ||
        last->observed_tag == read.observed_tag) {
      continue;
    }
    const Operation& shown = history.op(writer);
    if (shown.op_id == write.op_id || (shown.return_seq > write.call_seq &&
                                       shown.return_seq < read.call_seq)) {
      return node;
    }
  }
  return 0;
}

// A node other than the reader's that acknowledged a write of the key after the
// read was called. 0 if there is none.
NameId NodeThatOverwrites(const HistoryIndex& index, const Operation& read) {
  for (const OpIndex i : index.OpsOnKey(read.key)) {
    const Operation& op = index.history().op(i);
    if (op.WriteAcknowledged() && op.node != 0 && op.node != read.node &&
        op.return_seq > read.call_seq) {
      return op.node;
    }
  }
  return 0;
}

// True if nothing suggests that the node which acknowledged the write has lost
// it: that node stayed up, never returned an older version, and still served
// after the last fault began. If the write fell into a fault that ended before
// the read, the node must have served after that end: a primary that was cut
// off discards its writes when it rejoins.
bool WriterLooksIntact(const HistoryIndex& index, const Operation& write,
                       const Operation& read) {
  const History& history = index.history();
  for (const NodeEvent& event : history.node_events()) {
    if (event.node == write.node && event.kind == NodeEventKind::kDown &&
        event.ns >= write.call_ns) {
      return false;
    }
  }
  for (const OpIndex i : index.OpsOnKey(write.key)) {
    const Operation& op = history.op(i);
    if (op.node != write.node || !op.ObservesVersion() ||
        op.call_seq < write.return_seq) {
      continue;
    }
    const OpIndex writer = index.WriterOf(op.key, op.observed_tag);
    if (writer == kNoOp || history.op(writer).return_seq < write.call_seq) {
      return false;
    }
  }
  std::int64_t since = write.call_ns;
  for (const FaultWindow& fault : history.faults()) {
    if (!fault.effective) continue;
    const bool was_active =
        fault.start_ns <= write.return_ns && fault.stop_ns <= read.call_ns;
    since = std::max(since, was_active ? fault.stop_ns : fault.start_ns);
  }
  return std::any_of(history.ops().rbegin(), history.ops().rend(),
                     [&](const Operation& op) {
                       return op.node == write.node && op.call_ns >= since &&
                              op.outcome == Outcome::kOk;
                     });
}

// True if the same node served both operations without a fault or restart in
// between, and another write replaced the value before it could show up.
bool IsOverwrittenWithoutFault(const HistoryIndex& index,
                               const Operation& write, const Operation& read) {
  const History& history = index.history();
  const auto during = [&](const FaultWindow& fault) {
    return fault.effective && fault.start_ns <= read.return_ns &&
           fault.stop_ns >= write.call_ns;
  };
  const auto restarts = [&](const NodeEvent& event) {
    return event.kind == NodeEventKind::kDown && event.ns >= write.call_ns &&
           event.ns <= read.return_ns;
  };
  const auto overwrites = [&](OpIndex i) {
    const Operation& op = history.op(i);
    return op.WriteAcknowledged() && op.return_seq > read.call_seq &&
           op.call_ns <= read.return_ns + kMaxStaleness;
  };
  return write.node == read.node && write.WriteAcknowledged() &&
         absl::c_none_of(history.faults(), during) &&
         absl::c_none_of(history.node_events(), restarts) &&
         absl::c_any_of(index.OpsOnKey(read.key), overwrites);
}

}  // namespace

std::optional<StaleReplica> FindStaleReplica(const HistoryIndex& index,
                                             OpIndex reader, OpIndex victim) {
  const History& history = index.history();
  const Operation& read = history.op(reader);
  const Operation& write = history.op(victim);
  if (history.final_state().recorded) return {};
  // A write that was replaced can only be lost together with its successor.
  if (const OpIndex next = LastWriteBetween(index, write, read);
      next != kNoOp) {
    const Tag tag = history.op(next).op_id;
    std::optional<StaleReplica> stale =
        LaterObserver(index, reader, tag) != kNoOp
            ? StaleReplica{"A client saw that version again after the read.",
                           /*write_survives=*/true}
            : FindStaleReplica(index, reader, next);
    if (stale) {
      stale->evidence =
          absl::StrCat(VersionText(tag), " had replaced ",
                       VersionText(write.op_id), ". ", stale->evidence);
      return stale;
    }
  }
  if (read.node == 0) return {};
  if (IsOverwrittenWithoutFault(index, write, read)) {
    return StaleReplica{absl::StrCat(
        history.name(read.node),
        " served a stale value. There is no evidence that ",
        VersionText(write.op_id),
        " was lost: no fault occurred, and another write replaced it.")};
  }
  const NodeEvent* role = RoleAt(history, read.node, read.return_ns);
  if (role != nullptr && role->kind == NodeEventKind::kLeader) return {};
  const auto led = [&read](const NodeEvent& event) {
    return event.node == read.node && event.kind == NodeEventKind::kLeader &&
           event.ns <= read.return_ns;
  };
  const std::string served = absl::StrCat(
      history.name(read.node),
      absl::c_any_of(history.node_events(), led) ? ", a former leader," : "",
      " served a stale value. ");
  const std::string version = VersionText(write.op_id);
  if (const NameId keeper = NodeRetainingWrite(index, read, write)) {
    return StaleReplica{
        absl::StrCat(served, version, " was not lost: ", history.name(keeper),
                     " still returns it, or a newer version."),
        /*write_survives=*/true};
  }
  if (write.node != 0 && write.node != read.node && write.WriteAcknowledged() &&
      WriterLooksIntact(index, write, read)) {
    return StaleReplica{
        absl::StrCat(served, "There is no evidence that ", version,
                     " was lost: ", history.name(write.node),
                     " acknowledged it and has not been down since.")};
  }
  const NameId writer = NodeThatOverwrites(index, read);
  if (writer == 0) return {};
  return StaleReplica{absl::StrCat(served, "There is no evidence that ",
                                   version, " was lost: a write through ",
                                   history.name(writer), " replaced it.")};
}

bool IsWeakLevel(ReadLevel level) {
  return level == ReadLevel::kLocal || level == ReadLevel::kSession ||
         level == ReadLevel::kBounded;
}

bool IsWeakRead(const Operation& op) {
  return op.kind == OpKind::kGet && IsWeakLevel(op.read_delivered);
}

OpIndex LastWriteBetween(const HistoryIndex& index, const Operation& write,
                         const Operation& read) {
  OpIndex last = kNoOp;
  std::uint64_t after = write.return_seq;
  for (const OpIndex i : index.OpsOnKey(read.key)) {
    const Operation& op = index.history().op(i);
    if (op.WriteAcknowledged() && op.call_seq > after &&
        op.return_seq < read.call_seq) {
      last = i;
      after = op.call_seq;
    }
  }
  return last;
}

Classification Classify(const HistoryIndex& index, OpIndex reader,
                        OpIndex victim) {
  const History& history = index.history();
  const Operation& late = history.op(reader);
  const Operation& write = history.op(victim);
  const std::string version = VersionText(write.op_id);
  std::string leaders;
  if (IsSplitBrain(history, late, write, &leaders)) {
    return {
        FindingKind::kSplitBrain,
        absl::StrCat("Two nodes were leader at the same time: ", leaders, ".")};
  }
  if (const OpIndex again = LaterObserver(index, reader, write.op_id);
      again != kNoOp) {
    const Operation& op = history.op(again);
    return {FindingKind::kStaleRead,
            absl::StrCat(version, " was not lost: ", ClientText(op),
                         " saw it at ", TimestampText(op.return_ns),
                         ". The reader was served a stale value.")};
  }
  if (const FinalReplica* replica =
          FinalReplicaHolding(history, write.key, write.op_id)) {
    return {
        FindingKind::kStaleRead,
        absl::StrCat(version, " was not lost: ", history.name(replica->node),
                     " has it in its final state.")};
  }
  if (IsWeakRead(late)) {
    return {FindingKind::kStaleRead,
            absl::StrCat("The response only guarantees read level ",
                         ReadLevelName(late.read_delivered), ".")};
  }
  // A follower may answer strong reads, because it asks the leader first.
  const bool needs_leader = late.read_delivered != ReadLevel::kStrong &&
                            late.read_delivered != ReadLevel::kQuorum;
  if (needs_leader && ServedByFollower(history, late)) {
    return {FindingKind::kStaleRead,
            absl::StrCat(history.name(late.node),
                         " was not the leader when it responded.")};
  }
  if (const auto stale = FindStaleReplica(index, reader, victim)) {
    return {FindingKind::kStaleRead, stale->evidence};
  }
  if (!write.WriteAcknowledged()) {
    return {
        FindingKind::kDirtyRead,
        absl::StrCat(
            version,
            " was read but never acknowledged, and no client saw it again.")};
  }
  if (write.kind == OpKind::kDelete) {
    return {FindingKind::kLostAck,
            "The deleted value reappeared: an acknowledged delete was lost."};
  }
  return {FindingKind::kLostAck,
          absl::StrCat("No client ever saw ", version,
                       " again: an acknowledged write was lost.")};
}

bool IsAuthoritativeRead(const History& history, OpIndex reader,
                         OpIndex victim) {
  const Operation& late = history.op(reader);
  if (IsWeakRead(late) || ServedByFollower(history, late)) return false;
  // With several groups, the node events do not say which node led the key's
  // group. So a read at the level "lease" or "leader" may come from a leader
  // that was replaced.
  const bool grouped =
      absl::c_any_of(history.group_roles(),
                     [](const GroupRole& role) { return role.group > 1; });
  if (grouped && (late.read_delivered == ReadLevel::kLease ||
                  late.read_delivered == ReadLevel::kLeader)) {
    return false;
  }
  std::string leaders;
  return !IsSplitBrain(history, late, history.op(victim), &leaders);
}

}  // namespace wringer::reports
