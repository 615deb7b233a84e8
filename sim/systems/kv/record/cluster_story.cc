#include "sim/systems/kv/record/cluster_story.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/shard/change.h"
#include "engine/wire/messages.h"
#include "reports/history/describe.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/oracle/position_text.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kEntryStepsShown = 8;
constexpr std::size_t kContextShown = 4;
constexpr std::uint64_t kMaxRareCount = 3;

bool IsWrite(wire::OpKind kind) {
  return kind == wire::OpKind::kPut || kind == wire::OpKind::kCas ||
         kind == wire::OpKind::kDelete;
}

// "put k3 = v77". REQUIRES: IsWrite(command.kind).
std::string WriteText(const wire::CommandView& command,
                      shard::Placement placement) {
  const Slice key = shard::UserKey(placement, command.key);
  const std::string version = reports::VersionText(command.op.value());
  if (command.kind == wire::OpKind::kDelete)
    return absl::StrCat("delete ", key, " (", version, ")");
  return absl::StrCat(command.kind == wire::OpKind::kPut ? "put " : "cas ", key,
                      " = ", version);
}

// " (put k3 = v77)"; empty for the rare kinds of commands.
std::string ContentsOf(replication::EntryKind kind, Slice payload,
                       shard::Placement placement) {
  if (kind == replication::EntryKind::kNoop) return " (a no-op)";
  if (kind == replication::EntryKind::kConfig) return " (a membership change)";
  wire::CommandView command;
  if (!wire::DecodeCommand(payload, &command).ok()) return "";
  switch (command.kind) {
    case wire::OpKind::kPut:
    case wire::OpKind::kCas:
    case wire::OpKind::kDelete:
      return absl::StrCat(" (", WriteText(command, placement), ")");
    case wire::OpKind::kRegisterSession:
      return " (a session registration)";
    case wire::OpKind::kTxn:
      return " (a transaction step)";
    case wire::OpKind::kShard:
      return " (a shard move step)";
    default:
      return "";
  }
}

}  // namespace

// Receives the reports of the replicas of one group.
class ClusterStory::GroupReports final : public Oracle {
 public:
  GroupReports(GroupId group, ClusterStory* story)
      : group_(group), story_(*story) {}

  void OnAppended(const replica::EntriesAppended& appended) override {
    NoteLogEnd(appended.node, appended.entries->back().position());
    for (const replication::LogEntry& entry : *appended.entries) {
      if (!IsStoryEntry(entry.index)) continue;
      const std::string name = PositionText(entry.position());
      if (story_.question_.about_copy_count) {
        story_.unsynced_[appended.node] = entry.position();
        if (!appended.is_leader)
          story_.unacknowledged_[appended.node] = entry.position();
      }
      story_.entry_steps_.Add(
          story_.now(), appended.node,
          appended.is_leader
              ? absl::StrCat(
                    "creates ", name,
                    ContentsOf(entry.kind, entry.payload, story_.placement_))
              : absl::StrCat("appends ", name, " to its log"));
    }
  }

  void OnPromise(const replica::PromiseSent& sent) override {
    const LogIndex upto =
        std::max(sent.promise->log.index, sent.promise->written.index);
    if (sent.is_reply || upto < story_.question_.entry ||
        !IsStoryEntry(story_.question_.entry))
      return;
    story_.NoteSync(sent.node);
    const auto entry = story_.unacknowledged_.extract(sent.node);
    if (entry.empty()) return;
    story_.entry_steps_.Add(
        story_.now(), sent.node,
        absl::StrCat("acknowledges ", PositionText(entry.mapped()), " to ",
                     NodeName(sent.to)));
  }

  void OnRoleChanged(const replica::RoleChanged& role) override {
    if (role.role == replication::Role::kLeader &&
        group_ == story_.question_.group) {
      story_.raft_story_.OnLeader(story_.now(), role.node, role.term);
    }
  }

  void OnApplied(const replica::EntryApplied& applied) override {
    if (IsStoryEntry(applied.position.index)) {
      story_.entry_steps_.Add(
          story_.now(), applied.node,
          absl::StrCat(
              "applies ", PositionText(applied.position),
              ContentsOf(applied.kind, applied.payload, story_.placement_)));
    }
    wire::CommandView command;
    const bool executed = applied.kind == replication::EntryKind::kCommand &&
                          applied.result != nullptr &&
                          applied.result->outcome == wire::Outcome::kOk &&
                          wire::DecodeCommand(applied.payload, &command).ok();
    const bool simple =
        executed &&
        (IsWrite(command.kind) || command.kind == wire::OpKind::kGet ||
         command.kind == wire::OpKind::kRegisterSession);
    // A retry has the position of its first attempt.
    const bool writes =
        executed && IsWrite(command.kind) &&
        applied.result->position == applied.position &&
        (command.kind != wire::OpKind::kCas || applied.result->cas_applied);
    if (story_.question_.about_replica_state &&
        group_ == story_.question_.group) {
      story_.engine_story_.OnApplied(
          story_.now(), applied, writes ? &command : nullptr,
          !executed || (simple && !writes),
          shard::UserKey(story_.placement_, command.key));
    }
    if (applied.position.index <= applied_) return;
    applied_ = applied.position.index;
    story_.txn_story_.OnEntry(story_.now(), group_, applied_);
    if (executed) OnExecuted(applied, command, writes);
  }

  void OnStoreChanged(const replica::StoreChanged& change) override {
    if (!IsOver()) story_.key_story_.OnStoreChanged(story_.now(), change);
  }
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override {
    story_.key_story_.OnWriteAcknowledged(answer);
  }

  void OnServing(const replica::ReplicaView& view) override {
    NoteLogEnd(view.id, view.log_last);
    if (!story_.nodes_ever_down_.contains(view.id)) return;
    const std::string log =
        view.log_last.index == LogIndex()
            ? ""
            : absl::StrCat(": its log ends at ", PositionText(view.log_last),
                           ", and its applied index is ",
                           view.applied.index.value());
    AddStep(view.id, "restart", absl::StrCat("has restarted", log));
  }
  void OnSnapshotInstalling(
      const replica::SnapshotInstalling& installing) override {
    AddStep(installing.node, "snapshot",
            absl::StrCat("starts installing a snapshot as of ",
                         PositionText(installing.position)));
  }
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override {
    NoteLogEnd(installed.node, installed.position);
    AddStep(installed.node, "snapshot",
            absl::StrCat("replaces its data with a snapshot as of ",
                         PositionText(installed.position)));
  }
  void OnOwnershipChanged(const replica::OwnershipChanged& changed) override {
    using Kind = shard::Change::Kind;
    const Kind kind = changed.change->kind;
    if (kind == Kind::kImport || changed.position.index <= moved_) return;
    moved_ = changed.position.index;
    const char* const what = kind == Kind::kFreeze  ? "stops serving"
                             : kind == Kind::kGrant ? "starts serving"
                                                    : "deletes its copy of";
    const bool exclusive = story_.placement_ == shard::Placement::kRange &&
                           !changed.change->keys.end.empty();
    story_.NoteContextEvent(
        changed.node, what,
        absl::StrCat("Group ", group_.value(), " ", what, " the keys ",
                     shard::RangeText(changed.change->keys, story_.placement_),
                     exclusive ? " (end exclusive)." : "."));
  }

 private:
  void OnExecuted(const replica::EntryApplied& applied,
                  const wire::CommandView& command, bool writes) {
    const MoveStory::ExecutionPoint place{story_.now(), applied.node, group_};
    const session::Result& result = *applied.result;
    txn::Step step;
    txn::StepResult vote;
    shard::Change change;
    if (command.kind == wire::OpKind::kTxn) {
      if (txn::DecodeStep(command.value, &step).ok() &&
          txn::DecodeStepResult(result.value, &vote).ok()) {
        story_.txn_story_.OnStep(place.at, group_, applied, command.op, step,
                                 vote);
      }
    } else if (command.kind == wire::OpKind::kShard) {
      if (shard::DecodeChange(command.value, &change).ok())
        story_.move_story_.OnChange(place, change);
    } else if (writes) {
      story_.move_story_.OnWrite(place, command.key, command.op,
                                 WriteText(command, story_.placement_));
    }
  }

  void NoteLogEnd(NodeId node, LogPosition last) {
    if (group_ == story_.question_.group)
      story_.raft_story_.OnLogEnd(node, last);
  }
  bool IsOver() const { return story_.now() > story_.question_.until; }
  bool IsStoryEntry(LogIndex index) const {
    const StoryQuery& question = story_.question_;
    return group_ == question.group && index == question.entry && !IsOver();
  }
  void AddStep(NodeId node, const char* kind, const std::string& action) {
    story_.NoteContextEvent(node, kind,
                            absl::StrCat(NodeName(node), " ", action, "."));
  }

  const GroupId group_;
  ClusterStory& story_;
  // The greatest indexes that any replica has reported.
  LogIndex applied_;
  LogIndex moved_;
};

ClusterStory::ClusterStory(const Scenario& scenario, StoryQuery question)
    : question_(std::move(question)),
      placement_(Kv(scenario.cluster).placement),
      witness_(DesignOf(scenario).WitnessOf(scenario)),
      uses_raft_(DesignOf(scenario).facts().has_elections),
      key_story_(&question_, Kv(scenario).replication.quorum),
      txn_story_(&question_),
      move_story_(&question_, placement_),
      raft_story_(&question_) {}

Oracle* ClusterStory::AttachGroup(const InitialGroup& group) {
  group_observers_.push_back(std::make_unique<GroupReports>(group.group, this));
  return group_observers_.back().get();
}

void ClusterStory::OnNodeStopped(const NodeCrashEvent& death) {
  nodes_ever_down_.insert(death.node);
  unsynced_.erase(death.node);
  if (death.disk_wiped) key_story_.OnWiped(death.node);
}

// `inspect_` shows the first data group.
void ClusterStory::NoteSync(NodeId node) {
  const auto entry = unsynced_.find(node);
  if (entry == unsynced_.end() || question_.group != kFirstDataGroup ||
      now() > question_.until)
    return;
  const auto view = inspect_(node);
  if (!view || view->durable.log.index < entry->second.index) return;
  entry_steps_.Add(
      now(), node,
      absl::StrCat("reports ", PositionText(entry->second), " as durable"));
  unsynced_.erase(entry);
}

void ClusterStory::AfterEvent(const EventRecord& event) {
  NoteSync(event.node);
}

void ClusterStory::NoteContextEvent(NodeId node, std::string kind,
                                    std::string text) {
  if (now() < question_.from || now() > question_.first_violation_at ||
      engine_story_.wrong_read())
    return;
  const bool blamed = node != kNoNode && node == question_.node;
  RareEvent& rare = context_events_[{std::move(kind), blamed}];
  rare.last = {now(), node, std::move(text)};
  ++rare.count;
}

NodeNarrative ClusterStory::Narrative(const reports::History& history) const {
  NodeNarrative account;
  txn_story_.AddTo(history, &account);
  if (account.steps.empty())
    account.steps = entry_steps_.Last(kEntryStepsShown);
  key_story_.AddTo(&account);
  raft_story_.AddTo(&account);
  for (NodeStep& step : account.steps) {
    if (witness_ == kNoNode || step.node != witness_) continue;
    absl::StrAppend(&step.detail, step.detail.empty() ? "" : " ",
                    NodeName(witness_),
                    " is the witness, which does not store entry contents.");
    break;
  }
  // Events on the node that broke the rule come first, and then the rarest.
  std::vector<std::tuple<bool, std::uint64_t, Nanos, std::string>> ranked;
  for (const auto& [key, rare] : context_events_) {
    const auto& [kind, blamed] = key;
    // If more is known, what other nodes do all the time is of no interest.
    if (!blamed && (question_.node != kNoNode || !account.steps.empty()) &&
        (rare.count > kMaxRareCount ||
         context_events_.contains({kind, true}))) {
      continue;
    }
    ranked.emplace_back(!blamed, rare.count, -rare.last.at, kind);
  }
  absl::c_sort(ranked);
  for (const auto& [elsewhere, count, age, kind] : ranked) {
    if (account.background_events.size() == kContextShown) break;
    account.background_events.push_back(
        context_events_.at({kind, !elsewhere}).last);
    if (count == 1) continue;
    account.background_events.back().detail =
        absl::StrCat("This is the last of ", count, " similar events",
                     elsewhere ? "." : " on this node.");
  }
  move_story_.AddTo(&account);
  if (const std::optional<NodeStep>& wrong = engine_story_.wrong_read()) {
    account.steps = std::exchange(account.background_events, {});
    account.steps.push_back(*wrong);
    account.explanation = absl::StrCat(wrong->text, " ", wrong->detail);
  }
  return account;
}

}  // namespace wringer::sim
