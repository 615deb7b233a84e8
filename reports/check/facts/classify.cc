#include "reports/check/facts/classify.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

// Finds another operation that saw or replaced version `tag`, and did not
// return before `reader`. Returns kNoOp if there is none.
OpIndex SeenLater(const HistoryIndex& index, OpIndex reader, Tag tag) {
  const History& history = index.history();
  const Operation& late = history.op(reader);
  for (const OpIndex i : index.OnKey(late.key)) {
    const Operation& op = history.op(i);
    if (i == reader || op.return_seq < late.return_seq) continue;
    if (op.Observes() && op.tag_known && op.observed_tag == tag) return i;
    const bool cas = op.kind == OpKind::kCas && op.WriteAcknowledged();
    if (cas && op.expected_tag == tag) return i;
  }
  return kNoOp;
}

const FinalReplica* HeldAtTheEnd(const History& history, KeyId key, Tag tag) {
  for (const FinalReplica& replica : history.final_state().replicas) {
    if (!replica.reachable || !replica.authoritative) continue;
    const FinalEntry* entry = replica.Find(key);
    if (entry != nullptr && entry->tag == tag) return &replica;
  }
  return nullptr;
}

// Names and terms of the nodes that were leader at `ns`, if there were at least
// two. Otherwise empty.
std::string TwoLeaders(const History& history, std::int64_t ns) {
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

bool SplitBrain(const History& history, const Operation& reader,
                const Operation& victim, std::string* leaders) {
  if (reader.node == 0 || reader.node == victim.node) return false;
  // A replaced leader may have answered the read or accepted the write. So look
  // for two leaders at the times of both operations.
  for (const std::int64_t ns :
       {reader.call_ns, victim.call_ns, EndNs(victim)}) {
    *leaders = TwoLeaders(history, ns);
    if (!leaders->empty()) return true;
  }
  // The loop above finds only one leader if the newer leader was down at the
  // three moments. So also compare the terms: a reader's lower term shows that
  // its leader was replaced.
  const bool deposed = reader.place.present() && victim.place.present() &&
                       reader.place.term < victim.place.term;
  if (!deposed) return false;
  *leaders = absl::StrCat(
      history.name(reader.node), " (term ", reader.place.term, ") and ",
      history.name(victim.node), " (term ", victim.place.term, ")");
  return true;
}

bool AnsweredByFollower(const History& history, const Operation& op) {
  const NodeEvent* role = RoleAt(history, op.node, op.return_ns);
  return role != nullptr && (role->kind == NodeEventKind::kFollower ||
                             role->kind == NodeEventKind::kLearner);
}

}  // namespace

bool WeakLevel(ReadLevel level) {
  return level == ReadLevel::kLocal || level == ReadLevel::kSession ||
         level == ReadLevel::kBounded;
}

bool WeakRead(const Operation& op) {
  return op.kind == OpKind::kGet && WeakLevel(op.read_given);
}

Damage Classify(const HistoryIndex& index, OpIndex reader, OpIndex victim) {
  const History& history = index.history();
  const Operation& late = history.op(reader);
  const Operation& write = history.op(victim);
  const std::string version = VersionText(write.op_id);
  std::string leaders;
  if (SplitBrain(history, late, write, &leaders)) {
    return {"split-brain",
            absl::StrCat("Two nodes led at once: ", leaders, ".")};
  }
  if (const OpIndex again = SeenLater(index, reader, write.op_id);
      again != kNoOp) {
    const Operation& op = history.op(again);
    return {"stale-read",
            absl::StrCat(version, " was not lost: ", ClientText(op),
                         " saw it at ", MomentText(op.return_ns),
                         ". The reader was served an old version.")};
  }
  if (const FinalReplica* replica =
          HeldAtTheEnd(history, write.key, write.op_id)) {
    return {"stale-read",
            absl::StrCat(version, " was not lost: ",
                         history.name(replica->node), " holds it at the end.")};
  }
  if (WeakRead(late)) {
    return {"stale-read",
            absl::StrCat("The answer claims level ",
                         ReadLevelName(late.read_given), " only.")};
  }
  // A follower may answer strong reads, because it asks the leader first.
  const bool needs_leader = late.read_given != ReadLevel::kStrong &&
                            late.read_given != ReadLevel::kQuorum;
  if (needs_leader && AnsweredByFollower(history, late)) {
    return {"stale-read", absl::StrCat(history.name(late.node),
                                       " was no leader when it answered.")};
  }
  if (!write.WriteAcknowledged()) {
    return {"dirty-read",
            absl::StrCat(version,
                         " was seen once, though never acknowledged, "
                         "and never again.")};
  }
  return {"lost-ack", absl::StrCat("Nobody ever saw ", version,
                                   " again: an acknowledged write was lost.")};
}

bool ShowsStoreState(const History& history, OpIndex reader, OpIndex victim) {
  const Operation& late = history.op(reader);
  if (WeakRead(late) || AnsweredByFollower(history, late)) return false;
  // With several groups, the node events do not say which node led the key's
  // group. So a read at the level "lease" or "leader" may come from a leader
  // that was replaced.
  const bool grouped =
      absl::c_any_of(history.group_roles(),
                     [](const GroupRole& role) { return role.group > 1; });
  if (grouped && (late.read_given == ReadLevel::kLease ||
                  late.read_given == ReadLevel::kLeader)) {
    return false;
  }
  std::string leaders;
  return !SplitBrain(history, late, history.op(victim), &leaders);
}

}  // namespace wringer::reports
