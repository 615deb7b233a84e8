#include "sim/crashcheck/program/crash_points.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/check_states.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/disk/crash_states.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;

// For CrashPointOptions::work_max, each file counts as this many extra pages.
constexpr std::uint64_t kWorkOfFile = 16;
// OverLimit() is true once the stored states have this many pages in total.
// This limits memory, because each page of each state costs a pointer.
constexpr std::uint64_t kPagesHeldMax = 100'000'000;
// The maximum number of states per crash point when OverLimit() is true.
constexpr std::size_t kStatesLeast = 4;
// When OverLimit() is true, power fails only at the end, after every kStride
// operations, and when the program promises that data is safe (see
// program_check.h).
constexpr std::size_t kStride = 64;
// Power also fails after the first operation of each kind on each file, at most
// kFirstsMax times.
constexpr std::size_t kFirstsMax = 200;

bool IsPrefix(const std::vector<bool>& kept) {
  return absl::c_is_sorted(kept, std::greater<>());
}

std::uint64_t DigestOf(const DurableImage& state, std::size_t promises) {
  return MulFold(state.Digest() ^ promises, 0x9e3779b97f4a7c15u);
}

class Finder {
 public:
  Finder(const Recording& recording, const CrashPointOptions& options,
         CrashPoints* out)
      : recording_(recording), options_(options), out_(*out) {}

  absl::Status Look(std::size_t file_system) {
    const std::string& profile = options_.profiles[file_system];
    WR_ASSIGN_OR_RETURN(
        const std::unique_ptr<Replay> replay,
        Replay::Start(recording_, profile, options_.tear_bytes));
    WR_RETURN_IF_ERROR(replay->RunUntil(recording_.setup));
    if (file_system == 0) out_.first = replay->disk().VisibleImage();
    std::size_t promises = 0;
    std::size_t found = 0;
    std::size_t firsts = 0;
    absl::flat_hash_set<std::string> kinds;
    std::uint64_t changes = replay->disk().change_count() - 1;
    while (true) {
      const bool promised = replay->done() > recording_.setup &&
                            Last(*replay).kind == Kind::kPromise;
      promises += promised;
      if (promised || replay->disk().change_count() != changes) {
        changes = replay->disk().change_count();
        const bool is_first = kinds.insert(KindOfMoment(replay->done())).second;
        const bool due = found < options_.states_max &&
                         (!OverLimit() || promised || replay->at_end() ||
                          replay->done() % kStride == 0);
        if (due || (is_first && firsts++ < kFirstsMax)) {
          out_.points += file_system == 0;
          found += NoteStates(file_system, promises, promised, replay.get());
        } else {
          left_out_.insert(replay->done());
        }
      }
      if (replay->at_end()) break;
      WR_RETURN_IF_ERROR(replay->Step());
    }
    if (file_system == 0) out_.last = replay->disk().VisibleImage();
    if (const FileOperation* sync = replay->widened_sync())
      out_.widened_sync = Describe(*sync);
    // LookAfterCommit tests a very rare case, so run it only if the user asked
    // for this file system alone.
    if (options_.profiles.size() > 1) return absl::OkStatus();
    for (const Replay::LoggedName& name : replay->written_names()) {
      WR_RETURN_IF_ERROR(LookAfterCommit(file_system, name));
    }
    return absl::OkStatus();
  }

  void Finish() {
    out_.sampled = sampled_.size();
    out_.left_out = left_out_.size();
    std::vector<std::size_t> order(ranks_.size());
    for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
    absl::c_sort(order, [this](std::size_t a, std::size_t b) {
      return ranks_[a] < ranks_[b];
    });
    std::vector<ProgramCrash> sorted;
    sorted.reserve(order.size());
    for (const std::size_t i : order) {
      sorted.push_back(std::move(out_.crashes[i]));
    }
    out_.crashes = std::move(sorted);
  }

 private:
  // Sort key for the order of checks: priority (0 is first, see RankOf), number
  // of earlier similar states, kind of state (see KindOf), a hash that spreads
  // ties over the run, and index.
  using Rank = std::tuple<int, std::size_t, int, std::uint64_t, std::size_t>;

  bool OverLimit() const {
    return held_ >= kPagesHeldMax ||
           (options_.work_max > 0 && work_ >= options_.work_max);
  }

  // The kind and the file of the last operation before this moment.
  std::string KindOfMoment(std::size_t operation) const {
    const FileOperation& last =
        recording_.operations[std::max<std::size_t>(operation, 1) - 1];
    return absl::StrCat(int(last.kind), " ", KindOfMessage(last.path));
  }

  Rank RankOf(int kind, std::size_t operation, const DurableImage& state) {
    const bool is_new = empty_files_.insert(EmptyFiles(state)).second;
    const int phase = kind == 0 ? 0 : is_new ? 1 : kind <= 3 ? 2 : 3;
    const std::string place = absl::StrCat(kind, " ", KindOfMoment(operation));
    const std::size_t earlier = phase <= 1 ? 0 : alike_[place]++;
    return {phase, earlier, kind, MulFold(operation, 0x9e3779b97f4a7c15u),
            ranks_.size()};
  }

  // On btrfs, a file's new name can become durable when another file is synced.
  // This does not happen if btrfs made everything durable (a "commit", every 30
  // s) just before the name was created. This function replays the program with
  // such a commit, and cuts the power at the first promise after the new name.
  // It does nothing if that promise comes before the sync of the other file.
  absl::Status LookAfterCommit(std::size_t file_system,
                               const Replay::LoggedName& name) {
    const auto& all = recording_.operations;
    const auto is_promise = [](const FileOperation& op) {
      return op.kind == Kind::kPromise;
    };
    const auto promise = std::find_if(all.begin() + std::ptrdiff_t(name.named),
                                      all.end(), is_promise);
    const FileOperation& named = all[name.named];
    const std::string place =
        absl::StrCat(KindOfMessage(named.path), " ", KindOfMessage(named.to));
    if (promise == all.end() ||
        promise < all.begin() + std::ptrdiff_t(name.written) ||
        !committed_before_.insert(place).second) {
      return absl::OkStatus();
    }
    if (OverLimit()) {
      left_out_.insert(std::size_t(promise - all.begin()) + 1);
      return absl::OkStatus();
    }
    const std::size_t commit = name.synced + 1;
    WR_ASSIGN_OR_RETURN(
        const std::unique_ptr<Replay> replay,
        Replay::Start(recording_, options_.profiles[file_system],
                      options_.tear_bytes, commit));
    WR_RETURN_IF_ERROR(
        replay->RunUntil(std::size_t(promise - all.begin()) + 1));
    const auto promises =
        std::count_if(all.begin() + std::ptrdiff_t(recording_.setup),
                      promise + 1, is_promise);
    NoteStates(file_system, std::size_t(promises), true, replay.get(), commit);
    return absl::OkStatus();
  }

  const FileOperation& Last(const Replay& replay) const {
    return recording_.operations[replay.done() - 1];
  }

  std::size_t NoteStates(std::size_t file_system, std::size_t promises,
                         bool promised, Replay* replay,
                         std::size_t commit = 0) {
    SimDisk& disk = replay->disk();
    std::vector<CrashUnit> units = disk.PendingUnits();
    const CrashStates states = LegalCrashStates(
        disk.options().profile, units,
        OverLimit() ? kStatesLeast : options_.states_per_point, replay->done());
    if (states.sampled) sampled_.insert(replay->done());
    std::size_t noted = 0;
    KeepUnits(std::vector<bool>(units.size(), false), &units);
    const std::uint64_t synced = DigestOf(disk.ImageKeeping(units), promises);
    for (const std::vector<bool>& kept : states.kept) {
      KeepUnits(kept, &units);
      DurableImage state = disk.ImageKeeping(units);
      std::uint64_t pages = 0;
      for (const PageTable& bytes : state.contents()) {
        pages += kWorkOfFile + PagesFor(bytes.size());
      }
      work_ += units.size() + pages;
      const std::uint64_t digest = DigestOf(state, promises);
      const auto [known, is_new] = seen_.emplace(digest, out_.crashes.size());
      const std::uint32_t bit = std::uint32_t{1} << file_system;
      if (!is_new) {
        out_.crashes[known->second].file_systems |= bit;
        continue;
      }
      held_ += pages;
      ProgramCrash crash;
      crash.file_system = file_system;
      crash.file_systems = bit;
      crash.operation = replay->done();
      crash.promises = promises;
      crash.commit = commit;
      crash.kept = kept;
      crash.lost = std::size_t(absl::c_count(kept, false));
      crash.state = std::move(state);
      ranks_.push_back(RankOf(digest == synced ? !promised : KindOf(crash),
                              replay->done(), crash.state));
      out_.crashes.push_back(std::move(crash));
      ++noted;
    }
    return noted;
  }

  // A hash of the set of empty files. Empty files are the most common reason
  // why programs fail after a crash.
  static std::uint64_t EmptyFiles(const DurableImage& state) {
    std::uint64_t all = 0;
    for (const auto& [path, contents] : state.files()) {
      if (state.contents()[contents].size() == 0) all ^= Hash64(path);
    }
    return all;
  }

  // The kind of a state, for RankOf, by what happens to the unsynced changes:
  // - 0: all are lost, right after a promise (set by the caller)
  // - 1: all are lost, at another moment (set by the caller)
  // - 2: none is lost
  // - 3: one is lost
  // - 4: all from some point on are lost
  // - 5: any other
  static int KindOf(const ProgramCrash& crash) {
    if (crash.lost <= 1) return 2 + int(crash.lost);
    return IsPrefix(crash.kept) ? 4 : 5;
  }

  const Recording& recording_;
  const CrashPointOptions& options_;
  CrashPoints& out_;
  std::uint64_t work_ = 0;  // see CrashPointOptions::work_max
  std::uint64_t held_ = 0;  // pages of the states that were noted
  absl::flat_hash_set<std::size_t> sampled_;   // moments
  absl::flat_hash_set<std::size_t> left_out_;  // moments
  std::vector<Rank> ranks_;
  absl::flat_hash_map<std::string, std::size_t> alike_;
  absl::flat_hash_set<std::string> committed_before_;     // name patterns
  absl::flat_hash_set<std::uint64_t> empty_files_;        // EmptyFiles() hashes
  absl::flat_hash_map<std::uint64_t, std::size_t> seen_;  // by digest
};

}  // namespace

absl::StatusOr<CrashPoints> FindCrashPoints(const Recording& recording,
                                            const CrashPointOptions& options) {
  CrashPoints out;
  Finder finder(recording, options, &out);
  for (std::size_t i = 0; i < options.profiles.size(); ++i) {
    WR_RETURN_IF_ERROR(finder.Look(i));
  }
  finder.Finish();
  return out;
}

}  // namespace wringer::sim
