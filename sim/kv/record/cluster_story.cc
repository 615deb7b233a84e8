#include "sim/kv/record/cluster_story.h"

#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/shard/change.h"
#include "engine/wire/messages.h"
#include "reports/history/describe.h"
#include "sim/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kEntryStepsShown = 8;
constexpr std::size_t kContextShown = 4;
constexpr std::uint64_t kRareMost = 3;

// Marks that every run reaches, or that another step tells in more detail.
constexpr Slice kRoutineMarks[] = {
    "btree.file_shrunk",    "config.appointed",        "config.leader_changed",
    "primary_backup.chain", "primary_backup.promoted", "raft.leader_changed",
    "raft.log_truncated",   "raft.snapshot_installed", "txn.committed",
    "wal.marker",           "wal.segment_dropped"};

std::string EntryName(LogPosition position) {
  return absl::StrCat("entry ", position.index.value(), " of term ",
                      position.term.value());
}

// " (put k3 = v77)"; empty for the rare kinds of commands.
std::string ContentsOf(replication::EntryKind kind, Slice payload) {
  if (kind == replication::EntryKind::kNoop) return " (a no-op)";
  if (kind == replication::EntryKind::kConfig) return " (a membership change)";
  wire::CommandView command;
  if (!wire::DecodeCommand(payload, &command).ok()) return "";
  const std::string version = reports::VersionText(command.op.value());
  switch (command.kind) {
    case wire::OpKind::kPut:
      return absl::StrCat(" (put ", command.key, " = ", version, ")");
    case wire::OpKind::kCas:
      return absl::StrCat(" (cas ", command.key, " = ", version, ")");
    case wire::OpKind::kDelete:
      return absl::StrCat(" (delete ", command.key, ")");
    case wire::OpKind::kRegisterSession:
      return " (a client opens a session)";
    case wire::OpKind::kTxn:
      return " (a step of a transaction)";
    case wire::OpKind::kShard:
      return " (a step of a shard move)";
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
    for (const replication::LogEntry& entry : *appended.entries) {
      if (!IsAsked(entry.index)) continue;
      const std::string name = EntryName(entry.position());
      story_.entry_.Add(
          story_.now(), appended.node,
          appended.leads ? absl::StrCat("creates ", name,
                                        ContentsOf(entry.kind, entry.payload))
                         : absl::StrCat("appends ", name, " to its log"));
    }
  }

  void OnApplied(const replica::EntryApplied& applied) override {
    if (IsAsked(applied.position.index)) {
      story_.entry_.Add(
          story_.now(), applied.node,
          absl::StrCat("applies ", EntryName(applied.position),
                       ContentsOf(applied.kind, applied.payload)));
    }
    if (applied.position.index <= applied_) return;
    applied_ = applied.position.index;
    wire::CommandView command;
    txn::Step step;
    txn::StepResult result;
    if (applied.kind == replication::EntryKind::kCommand &&
        applied.result != nullptr &&
        wire::DecodeCommand(applied.payload, &command).ok() &&
        command.kind == wire::OpKind::kTxn &&
        txn::DecodeStep(command.value, &step).ok() &&
        txn::DecodeStepResult(applied.result->value, &result).ok()) {
      story_.txns_.OnStep(story_.now(), group_, applied, step, result);
    }
  }

  void OnStoreChanged(const replica::StoreChanged& change) override {
    if (!IsOver()) story_.key_.OnStoreChanged(story_.now(), change);
  }
  void OnWriteAnswered(const replica::WriteAnswered& answer) override {
    story_.key_.OnWriteAnswered(answer);
  }

  void OnServing(const replica::ReplicaView& view) override {
    if (!story_.stops_.contains(view.id)) return;
    const std::string log =
        view.log_last.index == LogIndex()
            ? ""
            : absl::StrCat(": its log ends at ", EntryName(view.log_last),
                           ", and its data is as of entry ",
                           view.applied.index.value());
    Tell(view.id, "restart", absl::StrCat("has restarted", log));
  }
  void OnInstalling(const replica::SnapshotInstalling& installing) override {
    Tell(installing.node, "snapshot",
         absl::StrCat("begins to install a snapshot as of ",
                      EntryName(installing.position)));
  }
  void OnInstalled(const replica::SnapshotInstalledAt& installed) override {
    Tell(installed.node, "snapshot",
         absl::StrCat("replaces its data by a snapshot as of ",
                      EntryName(installed.position)));
  }
  void OnOwnership(const replica::OwnershipChanged& changed) override {
    using Kind = shard::Change::Kind;
    const Kind kind = changed.change->kind;
    if (kind == Kind::kImport || changed.position.index <= moved_) return;
    moved_ = changed.position.index;
    const char* const what = kind == Kind::kFreeze  ? "stops serving"
                             : kind == Kind::kGrant ? "begins to serve"
                                                    : "deletes its data of";
    story_.Note(changed.node, what,
                absl::StrCat("Group ", group_.value(), " ", what,
                             " the shard that moves."));
  }

 private:
  bool IsOver() const { return story_.now() > story_.question_.until; }
  bool IsAsked(LogIndex index) const {
    const StoryQuestion& question = story_.question_;
    return group_ == question.group && index == question.entry && !IsOver();
  }
  void Tell(NodeId node, const char* kind, const std::string& action) {
    story_.Note(node, kind, absl::StrCat(NodeName(node), " ", action, "."));
  }

  const GroupId group_;
  ClusterStory& story_;
  // The greatest indexes that any replica has reported.
  LogIndex applied_;
  LogIndex moved_;
};

ClusterStory::ClusterStory(const Scenario& scenario, StoryQuestion question)
    : question_(std::move(question)),
      key_(&question_, Kv(scenario).replication.quorum),
      txns_(&question_) {}

Oracle* ClusterStory::AttachGroup(const FirstGroup& group) {
  groups_.push_back(std::make_unique<GroupReports>(group.group, this));
  return groups_.back().get();
}

void ClusterStory::OnNodeStopped(const DeathNotice& death) {
  stops_.insert(death.node);
  if (death.disk_wiped) key_.OnWiped(death.node);
}

void ClusterStory::AfterEvent(const EventRecord& event) {
  if (marks_ == world_->mark_counts) return;
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    if (marks_[i] == world_->mark_counts[i]) continue;
    const MarkInfo& mark = Info(Mark(i));
    if (absl::c_linear_search(kRoutineMarks, mark.name)) continue;
    Note(event.node, std::string(mark.name),
         absl::StrCat(event.node == kNoNode ? "On one node"
                                            : "On " + NodeName(event.node),
                      ", ", mark.about, "."));
  }
  marks_ = world_->mark_counts;
}

void ClusterStory::Note(NodeId node, std::string kind, std::string text) {
  if (now() < question_.from || now() > question_.first_wrong) return;
  const bool blamed = node != kNoNode && node == question_.node;
  Rare& rare = context_[{std::move(kind), blamed}];
  rare.last = {now(), node, std::move(text)};
  ++rare.count;
}

NodeAccount ClusterStory::Account(const reports::History& history) const {
  NodeAccount account;
  txns_.AddTo(history, &account);
  if (account.steps.empty()) account.steps = entry_.Last(kEntryStepsShown);
  key_.AddTo(&account);
  // Events on the node that broke the rule come first, and then the rarest.
  std::vector<std::tuple<bool, std::uint64_t, Nanos, std::string>> ranked;
  for (const auto& [key, rare] : context_) {
    const auto& [kind, blamed] = key;
    // If more is known, what other nodes do all the time is of no interest.
    if (!blamed && (question_.node != kNoNode || !account.steps.empty()) &&
        (rare.count > kRareMost || context_.contains({kind, true}))) {
      continue;
    }
    ranked.emplace_back(!blamed, rare.count, -rare.last.at, kind);
  }
  absl::c_sort(ranked);
  for (const auto& [elsewhere, count, age, kind] : ranked) {
    if (account.context.size() == kContextShown) break;
    account.context.push_back(context_.at({kind, !elsewhere}).last);
    if (count == 1) continue;
    account.context.back().detail =
        absl::StrCat("The last of ", count, " such events",
                     elsewhere ? "." : " on this node.");
  }
  return account;
}

}  // namespace wringer::sim
