#include "sim/crashcheck/storage_check.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/storage/factory.h"
#include "sim/crashcheck/crash_description.h"
#include "sim/crashcheck/engine_boot.h"
#include "sim/crashcheck/storage_workload.h"
#include "sim/world/disk/crash_states.h"

namespace wringer::sim {
namespace {

using storage::StorageEngine;
using Kind = StorageOperation::Kind;

constexpr int kMaxWorkSteps = 100;
// Time for the work that an engine does after its last operation: it removes
// files and writes markers.
constexpr Nanos kBackgroundWorkTime = 30 * kMillisecond;
// kPostRecoveryKey is written after a recovery. After this write, a power loss
// is tested with two disk states: all unsynced data survives, or none of it
// does.
constexpr char kPostRecoveryKey[] = "after";
constexpr std::size_t kStatesAfterWrite = 2;

// The minimum and maximum number of batches that a recovery may find.
struct BatchBounds {
  std::uint64_t durable = 0;  // batches that must be there
  std::uint64_t applied = 0;  // batches that may be there
};

// The expected contents after the batch that WriteOneBatch writes after a
// recovery. For the contents after earlier batches, see `before` or the
// workload.
struct PostRecoveryWrite {
  const PostRecoveryWrite* before = nullptr;  // an earlier recovery
  std::uint64_t sequence = 0;                 // of the batch
  StorageContents contents;                   // after the batch
  std::uint64_t id = 0;  // equal for equal contents of all batches; never 0
};

class CrashExplorer {
 public:
  CrashExplorer(const StorageCheckOptions& options, DiskOptions disk,
                const std::function<void(const StorageCheckCount&)>& progress)
      : options_(options),
        progress_(progress),
        workload_(DrawStorageWorkload(options.seed, options.operations)) {
    engine_options_.engine = options.engine;
    engine_options_.disk = std::move(disk);
    engine_options_.mutants = options.mutants;
    engine_options_.stacks = &stacks_;
    result_.unreached_mutants = options.mutants;
  }

  absl::StatusOr<StorageCheckResult> Run();

 private:
  // The result for a disk state that was already recovered.
  struct RecoveredState {
    std::size_t level = 0;  // number of power losses before it
    // The fewest batches found by its recovery, or after further power losses.
    std::uint64_t min_batches = 0;
  };

  void RunWorkload(SimulatedEngine* life);
  absl::Status ApplyOperation(const StorageOperation& operation,
                              StorageEngine* engine);
  // Tries at most `most` disk states.
  std::uint64_t Crash(SimulatedEngine* life, const BatchBounds& bounds,
                      std::uint64_t point, std::size_t most,
                      const std::string& when);
  std::uint64_t VisitState(const DurableImage& image,
                           const BatchBounds& bounds);
  std::uint64_t Recover(const DurableImage& image, const BatchBounds& bounds);
  std::uint64_t RecoverOnce(const DurableImage& image,
                            const BatchBounds& bounds, bool crash_again);
  absl::Status WriteOneBatch(StorageEngine* engine, std::uint64_t sequence);
  void CrashAfterWrite(SimulatedEngine* life, std::uint64_t point,
                       std::uint64_t found);
  const StorageContents& Contents(std::uint64_t sequence) const;
  std::string CheckContents(std::uint64_t found,
                            const StorageContents& contents,
                            const BatchBounds& bounds) const;
  void Fail(std::string what);
  void NoteMutants(const SimulatedEngine& life) {
    std::erase_if(result_.unreached_mutants,
                  [&life](Mutant mutant) { return life.Reached(mutant); });
  }
  bool OnPath(std::size_t level, std::uint64_t point) const {
    return options_.only_case.empty() ||
           (level < options_.only_case.size() &&
            options_.only_case[level].point == point);
  }

  const StorageCheckOptions& options_;
  const std::function<void(const StorageCheckCount&)>& progress_;
  const StorageWorkload workload_;
  fiber::StackSlabCache stacks_;
  SimulatedEngineOptions engine_options_;

  CrashPath path_;  // the crashes before this boot
  // Writes of the earlier boots.
  const PostRecoveryWrite* post_recovery_ = nullptr;
  absl::flat_hash_map<std::uint64_t, RecoveredState> seen_;
  BatchBounds bounds_;         // for the workload so far
  std::size_t operation_ = 0;  // number of the current operation
  std::size_t max_depth_ = 0;  // most power losses in a row so far
  StorageCheckResult result_;
};

absl::StatusOr<StorageCheckResult> CrashExplorer::Run() {
  {
    engine_options_.seed =
        RandomKey(options_.seed, PurposeId("crashcheck.life"));
    SimulatedEngine life(engine_options_, nullptr);
    RunWorkload(&life);
    NoteMutants(life);
  }
  if (max_depth_ < options_.only_case.size() && !result_.violation) {
    return absl::NotFoundError(
        absl::StrCat("unknown case ", ToText(options_.only_case)));
  }
  return std::move(result_);
}

void CrashExplorer::RunWorkload(SimulatedEngine* life) {
  const auto body = [&](StorageEngine& engine) {
    const auto opened = engine.Open();
    if (!opened.ok()) {
      return Fail(absl::StrCat("the engine failed to open an empty disk: ",
                               opened.status().message()));
    }
    for (const StorageOperation& operation : workload_.operations) {
      ++operation_;
      bounds_.applied = std::max(bounds_.applied, operation.sequence);
      const absl::Status done = ApplyOperation(operation, &engine);
      if (!done.ok()) {
        return Fail(
            absl::StrCat("operation ", operation_,
                         " failed on a healthy disk: ", done.message()));
      }
    }
    life->fibers().Sleep(kBackgroundWorkTime);
  };
  std::uint64_t point = 0;
  const auto on_change = [&] {
    ++result_.count.crash_points;
    ++point;
    BatchBounds bounds = bounds_;
    bounds.durable =
        std::max(bounds.durable, life->engine().durable_sequence().value());
    const std::string when =
        operation_ == 0
            ? "while the engine opened an empty disk"
            : absl::StrCat("during or after operation ", operation_);
    Crash(life, bounds, point, options_.states_per_point, when);
  };
  const absl::Status ended = life->Run(body, on_change);
  if (!ended.ok()) Fail(std::string(ended.message()));
}

absl::Status CrashExplorer::ApplyOperation(const StorageOperation& operation,
                                           StorageEngine* engine) {
  const SequenceNumber seq{operation.sequence};
  switch (operation.kind) {
    case Kind::kApply:
      WR_RETURN_IF_ERROR(
          engine->Apply(operation.batch, seq, operation.durability));
      if (options_.engine.journal &&
          operation.durability == storage::Durability::kDurable) {
        bounds_.durable = operation.sequence;
      }
      return absl::OkStatus();
    case Kind::kReplace: {
      const auto replacement = engine->Replace();
      WR_RETURN_IF_ERROR(replacement->Add(operation.batch));
      WR_RETURN_IF_ERROR(replacement->Commit(seq));
      bounds_.durable = operation.sequence;
      return absl::OkStatus();
    }
    case Kind::kCheckpoint:
      WR_RETURN_IF_ERROR(engine->Checkpoint());
      bounds_.durable = operation.sequence;
      for (int i = 0; i < kMaxWorkSteps && engine->HasWork(); ++i) {
        WR_RETURN_IF_ERROR(engine->Work());
      }
      return absl::OkStatus();
  }
  return absl::OkStatus();
}

// Simulates a power loss now, and recovers each possible disk state. Returns
// the smallest number of batches that any recovery found.
std::uint64_t CrashExplorer::Crash(SimulatedEngine* life,
                                   const BatchBounds& bounds,
                                   std::uint64_t point, std::size_t most,
                                   const std::string& when) {
  std::uint64_t min_batches = std::numeric_limits<std::uint64_t>::max();
  const std::size_t level = path_.size();
  if (result_.violation || !OnPath(level, point)) return min_batches;
  std::vector<CrashUnit> units = life->disk().PendingUnits();
  const CrashStates states =
      LegalCrashStates(engine_options_.disk.profile, units, most,
                       RandomKey(options_.seed, level, point));
  if (states.sampled && most == options_.states_per_point)
    ++result_.count.sampled_crash_points;
  for (std::size_t i = 0; i < states.kept.size(); ++i) {
    const CrashStep step{.point = point, .state = i + 1};
    if (!options_.only_case.empty() && !(options_.only_case[level] == step))
      continue;
    KeepUnits(states.kept[i], &units);
    path_.push_back(step);
    max_depth_ = std::max(max_depth_, path_.size());
    min_batches =
        std::min(min_batches,
                 VisitState(life->disk().ImageWithSurvivors(units), bounds));
    path_.pop_back();
    if (!result_.violation) continue;
    std::vector<CrashDescription>& crashes = result_.violation->crashes;
    crashes.insert(crashes.begin(), DescribeCrash(life->disk(), units, when));
    life->Stop();
    break;
  }
  return min_batches;
}

std::uint64_t CrashExplorer::VisitState(const DurableImage& image,
                                        const BatchBounds& bounds) {
  const std::uint64_t digest =
      image.Digest() ^ (post_recovery_ == nullptr ? 0 : post_recovery_->id);
  // Insert the state into seen_ before its recovery starts, so that a nested
  // crash that leaves the same state finds it there.
  const RecoveredState now{
      .level = path_.size(),
      .min_batches = std::numeric_limits<std::uint64_t>::max()};
  const auto [at, is_new] = seen_.try_emplace(digest, now);
  if (!is_new) {
    const RecoveredState& before = at->second;
    const bool covered =
        before.level <= now.level && before.min_batches >= bounds.durable;
    if (covered && options_.only_case.empty()) return before.min_batches;
    at->second = now;
  }
  if (is_new) ++result_.count.states;
  const std::uint64_t min_batches = Recover(image, bounds);
  seen_[digest].min_batches = min_batches;
  if (progress_) progress_(result_.count);
  return min_batches;
}

std::uint64_t CrashExplorer::Recover(const DurableImage& image,
                                     const BatchBounds& bounds) {
  const bool crash_again =
      path_.size() <= options_.max_nested_crashes &&
      (options_.only_case.empty() || path_.size() < options_.only_case.size());
  const std::uint64_t min_batches = RecoverOnce(image, bounds, crash_again);
  const bool crashed_again =
      result_.violation && result_.violation->path.size() > path_.size();
  if (!crashed_again || !options_.only_case.empty()) return min_batches;
  // If this recovery also fails without a second power loss, report only this
  // simpler failure.
  std::optional<StorageViolation> longer;
  longer.swap(result_.violation);
  RecoverOnce(image, bounds, /*crash_again=*/false);
  if (!result_.violation) result_.violation.swap(longer);
  return min_batches;
}

// Writes one batch after a recovery, because new writes must be durable, too.
absl::Status CrashExplorer::WriteOneBatch(StorageEngine* engine,
                                          std::uint64_t sequence) {
  storage::WriteBatch batch;
  batch.Put(kPostRecoveryKey, absl::StrCat("v", sequence));
  WR_RETURN_IF_ERROR(engine->Apply(batch, SequenceNumber{sequence},
                                   storage::Durability::kDurable));
  return options_.engine.journal ? absl::OkStatus() : engine->Checkpoint();
}

// Simulates a power loss after `found` batches were recovered and one more
// batch was written.
void CrashExplorer::CrashAfterWrite(SimulatedEngine* life, std::uint64_t point,
                                    std::uint64_t found) {
  const std::uint64_t sequence = found + 1;
  PostRecoveryWrite now{
      .before = post_recovery_,
      .sequence = sequence,
      .contents = Contents(found),
      .id = RandomKey(post_recovery_ == nullptr ? 1 : post_recovery_->id,
                      sequence)};
  now.contents[kPostRecoveryKey] = absl::StrCat("v", sequence);
  post_recovery_ = &now;
  Crash(life, {.durable = sequence, .applied = sequence}, point,
        kStatesAfterWrite,
        absl::StrCat(
            "after recovery from the previous power loss, and after batch ",
            sequence, ", durable: put ", kPostRecoveryKey));
  post_recovery_ = now.before;
}

std::uint64_t CrashExplorer::RecoverOnce(const DurableImage& image,
                                         const BatchBounds& bounds,
                                         bool crash_again) {
  // Use a different seed for each boot, so that boots get different entropy.
  engine_options_.seed =
      RandomKey(options_.seed, PurposeId("crashcheck.life"), path_.size());
  SimulatedEngine life(engine_options_, &image);
  absl::StatusOr<storage::RecoveryReport> report =
      absl::UnknownError("not opened");
  StorageContents contents;
  absl::Status read;
  absl::Status written;
  bool writes = false;
  const auto body = [&](StorageEngine& engine) {
    report = engine.Open();
    if (!report.ok()) return;
    auto it = engine.NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      contents[std::string(it->key())] = std::string(it->value());
    }
    read = it->status();
    it.reset();
    writes = crash_again && read.ok();
    if (writes)
      written = WriteOneBatch(&engine, report->recovered_sequence.value() + 1);
  };
  std::uint64_t min_batches = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t point = 0;
  const auto on_change = [&] {
    if (!crash_again || writes) return;
    ++point;
    ++result_.count.recovery_points;
    BatchBounds now = bounds;
    if (report.ok()) {
      now.durable =
          std::max(now.durable, life.engine().durable_sequence().value());
    }
    min_batches = std::min(
        min_batches, Crash(&life, now, point, options_.states_per_point,
                           "during recovery from the previous power loss"));
  };
  const absl::Status ended = life.Run(body, on_change);
  NoteMutants(life);
  if (result_.violation) return min_batches;
  if (!ended.ok() || !report.ok() || !read.ok()) {
    const absl::Status& why = !ended.ok()    ? ended
                              : !report.ok() ? report.status()
                                             : read;
    Fail(absl::StrCat("recovery failed: ", why.message()));
    return min_batches;
  }
  const std::uint64_t found = report->recovered_sequence.value();
  std::string wrong = CheckContents(found, contents, bounds);
  if (wrong.empty() && !written.ok()) {
    wrong = absl::StrCat("the first write after recovery failed: ",
                         written.message());
  }
  if (!wrong.empty()) {
    Fail(std::move(wrong));
  } else if (writes) {
    ++result_.count.recovery_points;
    CrashAfterWrite(&life, point + 1, found);
  }
  return std::min(min_batches, found);
}

// The expected contents of the engine after the batch `sequence`.
const StorageContents& CrashExplorer::Contents(std::uint64_t sequence) const {
  const PostRecoveryWrite* at = post_recovery_;
  while (at != nullptr && at->sequence > sequence) at = at->before;
  return at != nullptr && at->sequence == sequence
             ? at->contents
             : workload_.contents[sequence];
}

// Describes the error in the recovered contents. Returns "" if they are
// correct.
std::string CrashExplorer::CheckContents(std::uint64_t found,
                                         const StorageContents& contents,
                                         const BatchBounds& bounds) const {
  if (found < bounds.durable) {
    return absl::StrCat(
        "batch ", bounds.durable,
        " was durable and is missing: recovery ends with batch ", found);
  }
  if (found > bounds.applied) {
    return absl::StrCat("recovery reports batch ", found, ", but only ",
                        bounds.applied, " were applied");
  }
  const StorageContents& expected = Contents(found);
  for (const auto& [key, value] : expected) {
    const auto it = contents.find(key);
    if (it == contents.end()) {
      return absl::StrCat("key ", key, " is missing after batch ", found);
    }
    if (it->second != value) {
      return absl::StrCat("key ", key, " has the wrong value after batch ",
                          found);
    }
  }
  for (const auto& [key, value] : contents) {
    if (expected.contains(key)) continue;
    return absl::StrCat("key ", key, " unexpectedly exists after batch ",
                        found);
  }
  return "";
}

void CrashExplorer::Fail(std::string what) {
  if (result_.violation) return;
  StorageViolation& violation = result_.violation.emplace();
  violation.path = path_;
  violation.what = std::move(what);
  for (const StorageOperation& operation : workload_.operations) {
    violation.operations.push_back(ToText(operation));
  }
}

}  // namespace

std::string ToText(const CrashPath& path) {
  std::string text;
  for (const CrashStep& step : path) {
    absl::StrAppend(&text, text.empty() ? "" : "/", step.point, ".",
                    step.state);
  }
  return text;
}

std::optional<CrashPath> ParseCrashPath(Slice text) {
  CrashPath path;
  for (const Slice part : absl::StrSplit(text, '/')) {
    const std::vector<Slice> numbers = absl::StrSplit(part, '.');
    CrashStep step;
    if (numbers.size() != 2 || !absl::SimpleAtoi(numbers[0], &step.point) ||
        !absl::SimpleAtoi(numbers[1], &step.state)) {
      return std::nullopt;
    }
    path.push_back(step);
  }
  return path;
}

absl::StatusOr<StorageCheckResult> CheckStorage(
    const StorageCheckOptions& options,
    const std::function<void(const StorageCheckCount&)>& progress) {
  // With this device a sync takes time, so a crash can hit in the middle of
  // one.
  auto disk = MakeDiskOptions(options.file_system, "nvme-consumer");
  if (!disk.ok()) return absl::InvalidArgumentError(disk.status().message());
  disk->seed = options.seed;
  disk->capacity_bytes = std::uint64_t{64} << 20;
  disk->cache_bytes = std::uint64_t{8} << 20;
  const std::vector<std::string> engines = storage::StorageEngineNames();
  if (!absl::c_linear_search(engines, options.engine.engine)) {
    return absl::InvalidArgumentError(
        absl::StrCat("unknown storage engine \"", options.engine.engine,
                     "\"; known: ", absl::StrJoin(engines, ", ")));
  }
  return CrashExplorer(options, *std::move(disk), progress).Run();
}

}  // namespace wringer::sim
