#include "sim/crashcheck/program/crash_search.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/world/disk/crash_states.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;

// A run with more moments than this gets a preview, so that a short budget is
// not spent on its beginning and on the first stages alone.
constexpr std::size_t kMaxPointsWithoutPreview = 12;
// The preview loses about this many single things of each sort at one moment.
constexpr std::size_t kPreviewLosses = 4;

std::uint64_t MixDigest(std::uint64_t digest, std::uint64_t number) {
  return MulFold(digest ^ number ^ 0xd1342543de82ef95u, 0x9e3779b97f4a7c15u);
}

// Equal for states that `reads` cannot tell apart.
std::uint64_t DigestOfReadFiles(const DurableImage& state,
                                const ReadSet& reads) {
  std::uint64_t digest = Hash64(state.Attributes("/"));
  const auto add_name = [&](const std::string& path) {
    if (!reads.DependsOnName(path)) return false;
    digest = Hash64(path, digest);
    if (!reads.DependsOnStatus(path)) return false;
    digest = Hash64(state.Attributes(path), digest);
    return true;
  };
  for (const std::string& path : state.directories()) add_name(path);
  for (const auto& [path, contents] : state.files()) {
    if (!add_name(path)) continue;
    const PageTable& bytes = state.contents()[contents];
    digest = MixDigest(
        digest, reads.DependsOnBytes(path) ? bytes.Digest() : bytes.size());
  }
  return digest;
}

}  // namespace

// One call of Run.
class CrashSearch::SearchRound {
 public:
  SearchRound(CrashSearch* search, const ReadSet& reads, const Visit& visit,
              const std::function<bool()>& is_over)
      : search_(*search),
        recording_(search->recording_),
        options_(search->options_),
        reads_(reads),
        visit_(visit),
        is_over_(is_over),
        relevance_(recording_, reads_),
        crash_points_(FindCrashPoints(recording_, relevance_)),
        replays_(recording_, options_) {}

  absl::Status Run() {
    SearchCoverage& coverage = search_.coverage_;
    coverage = {.moments = crash_points_.size(),
                .unread_changes = CountUnread()};
    preview_ = crash_points_.size() > kMaxPointsWithoutPreview;
    if (preview_) {
      WR_RETURN_IF_ERROR(RunStage(SearchStage::kLossesAfterAcks));
      WR_RETURN_IF_ERROR(RunStage(SearchStage::kProcessKills));
      WR_RETURN_IF_ERROR(RunStage(SearchStage::kLossesBeforeSyncs));
      preview_ = false;
    }
    while (!stopped_) {
      coverage.stage = SearchStage(int(coverage.stage) + 1);
      if (coverage.stage == SearchStage::kDone) break;
      WR_RETURN_IF_ERROR(RunStage(coverage.stage));
    }
    coverage.moments_sampled = sampled_.size();
    return absl::OkStatus();
  }

 private:
  std::size_t CountUnread() const {
    const ReadSet all = ReadSet::Everything();
    const RelevanceFilter of_all(recording_, all);
    const std::size_t end = recording_.operations.size();
    CrashUnit size;
    size.kind = CrashUnit::Kind::kExtend;
    std::size_t unread = 0;
    for (std::size_t i = recording_.setup_operations; i < end; ++i) {
      unread += of_all.IsOperationRelevant(i) &&
                !relevance_.IsUnitRelevant(size, i, end);
    }
    return unread;
  }

  bool IsOver() { return stopped_ = stopped_ || (is_over_ && is_over_()); }

  bool IsInStage(const ProgramCrashPoint& moment, SearchStage stage) const {
    if (preview_ && !moment.is_representative) return false;
    switch (stage) {
      case SearchStage::kLossesAfterAcks:
        return moment.after_ack;
      case SearchStage::kProcessKills:
        return true;
      case SearchStage::kOtherLosses:
        return !moment.before_sync_or_ack;
      default:
        return moment.before_sync_or_ack || preview_;
    }
  }

  // A kill leaves the same state on all file systems.
  absl::Status RunStage(SearchStage stage) {
    const std::size_t count = options_.profiles.size();
    const bool kills = stage == SearchStage::kProcessKills;
    for (std::size_t i = 0; i < (kills ? 1 : count); ++i) {
      crash_ = {};
      crash_.stage = search_.coverage_.stage;
      crash_.file_system = i;
      crash_.file_system_mask = kills ? (1u << count) - 1 : 1u << i;
      for (const ProgramCrashPoint& moment : crash_points_) {
        if (!IsInStage(moment, stage)) continue;
        if (IsOver()) return absl::OkStatus();
        WR_RETURN_IF_ERROR(ReplayUntil(moment));
        Search(stage);
      }
    }
    // This tests a very rare case, so do it only if the user asked for this
    // file system alone.
    if (stage != SearchStage::kCombinations || count > 1) {
      return absl::OkStatus();
    }
    return SearchAfterCommits();
  }

  // On btrfs, a file's new name can become durable when another file is synced.
  // This does not happen if btrfs made everything durable (a "commit", every 30
  // s) just before the name was created. This function replays the program with
  // such a commit, and cuts the power at the first acknowledgement after the
  // new name. It does nothing if that acknowledgement comes before the sync of
  // the other file.
  absl::Status SearchAfterCommits() {
    WR_ASSIGN_OR_RETURN(
        const Replay* whole,
        replays_.ReplayAt(crash_, recording_.operations.size()));
    const std::vector<Replay::BtrfsLoggedName> names = whole->persisted_names();
    absl::flat_hash_set<std::string> patterns;
    for (const Replay::BtrfsLoggedName& name : names) {
      const auto moment =
          absl::c_find_if(crash_points_, [&](const ProgramCrashPoint& m) {
            return m.after_ack && m.operations_done > name.naming_index;
          });
      if (moment == crash_points_.end() ||
          moment->operations_done <= name.other_sync_index ||
          !patterns.insert(PatternOf(recording_.operations[name.naming_index]))
               .second) {
        continue;
      }
      if (IsOver()) break;
      crash_.auto_commit_after = name.own_sync_index + 1;
      WR_RETURN_IF_ERROR(ReplayUntil(*moment));
      Search(SearchStage::kLossesBeforeSyncs);
      Search(SearchStage::kCombinations);
    }
    return absl::OkStatus();
  }

  absl::Status ReplayUntil(const ProgramCrashPoint& moment) {
    WR_ASSIGN_OR_RETURN(replay_,
                        replays_.ReplayAt(crash_, moment.operations_done));
    crash_.operations_done = moment.operations_done;
    crash_.acknowledgements = moment.acknowledgements;
    units_ = replay_->disk().PendingUnits();
    relevant_.clear();
    for (std::size_t i = 0; i < units_.size(); ++i) {
      if (units_[i].write_back_failed) continue;
      if (relevance_.IsUnitRelevant(units_[i], OperationOfUnit(i),
                                    moment.operations_done)) {
        relevant_.push_back(i);
      }
    }
    return absl::OkStatus();
  }

  std::size_t OperationOfUnit(std::size_t unit) const {
    return replay_->OperationOf(units_[unit].seq);
  }

  void Search(SearchStage stage) {
    if (stage == SearchStage::kProcessKills) {
      ChooseKeptUnits([](std::size_t) { return true; });
      return VisitIfNew(/*has_new_time=*/LastOperationChangedBytes());
    }
    if (stage == SearchStage::kCombinations) return LoseCombinations();
    if (relevant_.empty() && stage != SearchStage::kLossesAfterAcks) return;
    ChooseKeptUnits([](std::size_t) { return false; });
    VisitIfNew();
    if (stage == SearchStage::kLossesAfterAcks) return;
    // All changes of a file, all its bytes, all of one call, one unit.
    LoseEachGroup([this](std::size_t i) -> std::size_t {
      return units_[i].kind == CrashUnit::Kind::kName ? 0
                                                      : units_[i].inode.value();
    });
    LoseEachGroup([this](std::size_t i) -> std::size_t {
      return units_[i].kind == CrashUnit::Kind::kData ? units_[i].inode.value()
                                                      : 0;
    });
    LoseEachGroup([this](std::size_t i) { return OperationOfUnit(i) + 1; });
    LoseEachGroup([](std::size_t i) { return i + 1; });
  }

  bool LastOperationChangedBytes() const {
    if (crash_.operations_done == recording_.setup_operations) return false;
    const Kind last = recording_.operations[crash_.operations_done - 1].kind;
    return last == Kind::kWrite || last == Kind::kResize;
  }

  // Loses each group of units in turn. Group 0 is never lost.
  void LoseEachGroup(absl::FunctionRef<std::size_t(std::size_t)> group_of) {
    std::set<std::size_t> groups;
    for (const std::size_t i : relevant_) groups.insert(group_of(i));
    groups.erase(0);
    const std::size_t stride =
        preview_ ? groups.size() / kPreviewLosses + 1 : 1;
    std::size_t left = groups.size();
    for (const std::size_t group : groups) {
      if (--left % stride != 0) continue;
      if (IsOver()) return;
      ChooseKeptUnits([&](std::size_t i) { return group_of(i) != group; });
      VisitIfNew();
    }
  }

  void LoseCombinations() {
    if (relevant_.size() < 2) return;
    std::vector<CrashUnit> some;
    for (const std::size_t i : relevant_) some.push_back(units_[i]);
    const CrashStates states =
        LegalCrashStates(replay_->disk().options().profile, some,
                         options_.states_per_point, crash_.operations_done);
    if (states.sampled) sampled_.insert(crash_.operations_done);
    for (const std::vector<bool>& kept : states.kept) {
      if (IsOver()) return;
      std::size_t next = 0;
      ChooseKeptUnits([&](std::size_t) -> bool { return kept[next++]; });
      VisitIfNew();
    }
  }

  // Asks `keep` about each relevant unit, in order. The others survive if the
  // file system allows it, so that they force no further loss.
  void ChooseKeptUnits(absl::FunctionRef<bool(std::size_t)> keep) {
    for (CrashUnit& unit : units_) unit.kept = true;
    for (const std::size_t i : relevant_) units_[i].kept = keep(i);
    DropUnitsWithoutPredecessors(replay_->disk().options().profile, &units_);
  }

  // Visits the state of `units_` if it is new. The digests leave out the
  // modification times, so a state that has a new time must say so.
  void VisitIfNew(bool has_new_time = false) {
    DurableImage state = replay_->disk().ImageWithSurvivors(units_);
    const std::uint64_t read =
        MixDigest(DigestOfReadFiles(state, reads_), crash_.acknowledgements);
    const std::uint64_t time = has_new_time ? crash_.operations_done : 0;
    std::vector<ProgramCrash>& crashes = search_.crashes_;
    const auto [alike, is_new] = seen_.try_emplace(MixDigest(read, time));
    if (is_new) {
      const std::uint64_t whole =
          MixDigest(state.Digest(), crash_.acknowledgements);
      alike->second =
          search_.visited_.try_emplace(MixDigest(whole, time), crashes.size())
              .first->second;
    }
    const std::size_t index = alike->second;
    seen_.try_emplace(MixDigest(read, 0), index);
    if (index < crashes.size()) {
      crashes[index].file_system_mask |= crash_.file_system_mask;
      return;
    }
    ProgramCrash& crash = crashes.emplace_back(crash_);
    for (std::size_t i = 0; i < units_.size(); ++i) {
      crash.unit_kept.push_back(units_[i].kept);
      if (!units_[i].kept && crash.lost_unit_count++ == 0)
        crash.first_lost_operation = OperationOfUnit(i);
    }
    visit_(index, std::move(state));
  }

  CrashSearch& search_;
  const Recording& recording_;
  const CrashSearchOptions& options_;
  const ReadSet reads_;  // a copy: the checks add to the original
  const Visit& visit_;
  const std::function<bool()>& is_over_;
  const RelevanceFilter relevance_;
  const std::vector<ProgramCrashPoint> crash_points_;
  CrashReplay replays_;
  bool preview_ = false;
  bool stopped_ = false;
  // By DigestOfReadFiles.
  absl::flat_hash_map<std::uint64_t, std::size_t> seen_;
  absl::flat_hash_set<std::size_t> sampled_;  // moments
  // ---- the current moment ----
  Replay* replay_ = nullptr;
  ProgramCrash crash_;  // without the losses
  std::vector<CrashUnit> units_;
  std::vector<std::size_t> relevant_;  // indexes of `units_`
};

absl::Status CrashSearch::Run(const ReadSet& reads, const Visit& visit,
                              const std::function<bool()>& is_over) {
  return SearchRound(this, reads, visit, is_over).Run();
}

absl::StatusOr<Replay*> CrashReplay::ReplayAt(const ProgramCrash& crash,
                                              std::size_t done) {
  if (replay_ == nullptr || replay_->operations_done() > done ||
      file_system_ != crash.file_system ||
      auto_commit_after_ != crash.auto_commit_after) {
    file_system_ = crash.file_system;
    auto_commit_after_ = crash.auto_commit_after;
    replay_ = nullptr;  // first, because it holds a copy of all bytes
    WR_ASSIGN_OR_RETURN(
        replay_, Replay::Start(recording_, options_.profiles[file_system_],
                               auto_commit_after_));
  }
  WR_RETURN_IF_ERROR(replay_->RunUntil(done));
  return replay_.get();
}

absl::StatusOr<DurableImage> CrashReplay::StateOf(const ProgramCrash& crash) {
  WR_ASSIGN_OR_RETURN(Replay* const replay,
                      ReplayAt(crash, crash.operations_done));
  std::vector<CrashUnit> units = replay->disk().PendingUnits();
  KeepUnits(crash.unit_kept, &units);
  return WithModificationTimes(
      recording_, crash.mtimes_as_of.value_or(crash.operations_done),
      replay->disk().ImageWithSurvivors(units));
}

}  // namespace wringer::sim
