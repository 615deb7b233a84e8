#include "sim/cli/report/second_look.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"

namespace wringer::cli {
namespace {

using reports::ReportWork;

struct Word {
  Slice word;
  ReportWork::Kind kind;
};
constexpr Word kWords[] = {
    {"storage.flush", ReportWork::kFlush},
    {"storage.compaction", ReportWork::kMerge},
    {"storage.checkpoint", ReportWork::kCheckpoint},
    {"storage.stall", ReportWork::kStall},
};

}  // namespace

void SecondLook::OnTrace(const sim::TraceLine& line) {
  for (const auto& [word, kind] : kWords) {
    if (line.word != word) continue;
    if (absl::StartsWith(line.detail, "begins")) {
      Begin(line.node, kind);
    } else {
      End(line.node, kind, std::string(line.detail));
    }
  }
}

void SecondLook::Begin(NodeId node, ReportWork::Kind kind) {
  begun_.try_emplace({node, kind}, world_->scenario_now());
}

void SecondLook::End(NodeId node, ReportWork::Kind kind, std::string detail) {
  const auto begun = begun_.find({node, kind});
  const Nanos now = world_->scenario_now();
  const Nanos from = begun == begun_.end() ? now : begun->second;
  if (begun != begun_.end()) begun_.erase(begun);
  const auto place = absl::c_find(nodes_, node);
  if (place == nodes_.end() || works_.size() == kWorksMost) return;
  works_.push_back({.node = static_cast<std::int32_t>(place - nodes_.begin()),
                    .from_ns = from,
                    .to_ns = now,
                    .kind = kind,
                    .detail = std::move(detail)});
}

void SecondLook::Attach(const sim::World* world, LookAt look) {
  world_ = world;
  look_ = std::move(look);
}

void SecondLook::Lose(Copy* copy, Nanos at, std::string how) {
  if (copy->in_log && copy->durable_at >= 0 && copy->gone_at < 0) {
    copy->gone_at = at;
    copy->end = std::move(how);
  }
  copy->in_log = false;
}

void SecondLook::OnAppended(const replica::EntriesAppended& appended) {
  for (const LogPosition& wanted : entries_) {
    Copy& copy = copies_[{appended.node, wanted.index}];
    const replication::LogEntry& first = appended.entries->front();
    const replication::LogEntry& last = appended.entries->back();
    // Appending an entry removes all old entries from its index on.
    if (first.index <= wanted.index) {
      Lose(&copy, world_->scenario_now(), "discarded");
    }
    if (first.index > wanted.index || last.index < wanted.index) continue;
    const std::size_t at = wanted.index.value() - first.index.value();
    copy.in_log = (*appended.entries)[at].term == wanted.term;
    if (copy.in_log && copy.gone_at >= 0) {
      copy = Copy{.in_log = true};  // the entry is in the log again
    }
  }
}

void SecondLook::OnInstalling(const replica::SnapshotInstalling& installing) {
  Begin(installing.node, ReportWork::kInstall);
}

// A snapshot has replaced the log up to `installed.position`.
void SecondLook::OnInstalled(const replica::SnapshotInstalledAt& installed) {
  End(installed.node, ReportWork::kInstall, "");
  for (const LogPosition& wanted : entries_) {
    if (installed.position.index < wanted.index) continue;
    Lose(&copies_[{installed.node, wanted.index}], world_->scenario_now(),
         "replaced");
  }
}

void SecondLook::OnDeath(const sim::DeathNotice& death) {
  lives_[death.node] = {.died_at = world_->scenario_now(),
                        .wiped = death.disk_wiped};
  std::erase_if(begun_, [&death](const auto& work) {
    return work.first.first == death.node;
  });
  for (const LogPosition& wanted : entries_) {
    Copy& copy = copies_[{death.node, wanted.index}];
    if (death.disk_wiped) Lose(&copy, world_->scenario_now(), "erased");
  }
}

// Log entries that the disk lost in a crash are detected only after recovery,
// when the replica starts to serve.
void SecondLook::OnServing(const replica::ReplicaView& view) {
  for (const LogPosition& wanted : entries_) {
    if (view.log_last.index >= wanted.index) continue;
    const Life& life = lives_[view.id];
    Lose(&copies_[{view.id, wanted.index}],
         life.died_at >= 0 ? life.died_at : world_->scenario_now(), "lost");
  }
}

void SecondLook::AfterEvent(const sim::EventRecord& event) {
  last_ = world_->scenario_now();
  if (entries_.empty() || !IsReplica(event.node)) return;
  for (const LogPosition& wanted : entries_) {
    const auto it = copies_.find({event.node, wanted.index});
    if (it == copies_.end()) continue;
    Copy& copy = it->second;
    if (!copy.in_log || copy.durable_at >= 0) continue;
    const auto view = look_(event.node);
    if (view && view->durable.log.index >= wanted.index) {
      copy.durable_at = world_->scenario_now();
    }
  }
}

std::vector<reports::ReportCopy> SecondLook::CopiesOf(LogPosition entry) const {
  std::vector<reports::ReportCopy> out;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!IsReplica(nodes_[i])) continue;
    reports::ReportCopy& copy = out.emplace_back();
    copy.node = static_cast<std::int32_t>(i);
    const auto it = copies_.find({nodes_[i], entry.index});
    if (it == copies_.end() || it->second.durable_at < 0) continue;
    copy.from_ns = it->second.durable_at;
    copy.to_ns = it->second.gone_at >= 0 ? it->second.gone_at : last_;
    copy.end = it->second.end;
  }
  return out;
}

}  // namespace wringer::cli
