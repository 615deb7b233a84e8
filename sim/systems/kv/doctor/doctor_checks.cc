#include "sim/systems/kv/doctor/doctor_checks.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/host.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/program.h"
#include "sim/harness/run.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/doctor/self_test.h"
#include "sim/triage/files.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kDoctorSeed = 7;
constexpr std::uint64_t kCanaryRuns = 20;

Diagnosis Fact(std::string name, std::string text) {
  return {Health::kInfo, std::move(name), std::move(text)};
}

Diagnosis PassOrFail(bool good, std::string name, std::string text,
                     ExitCode code = kSelfTestFailed) {
  return {good ? Health::kGood : Health::kBad, std::move(name), std::move(text),
          code};
}

Diagnosis DiagnoseGit() {
  const std::string version = FirstOutputLineOf({"git", "--version"});
  if (!version.empty()) return Fact("git", version);
  return {Health::kUnknown, "git", "not found; --seeds commit needs it"};
}

// The jobs of CheckWorkers, named after what the worker does.
enum WorkerJob : std::uint64_t {
  kReturnOutput,
  kAbort,
  kGrow,
  kSleepLong,
  kJobs
};
// The time limit is short for the job that hangs, because the check waits for
// it. The other jobs end by themselves, so a long limit costs nothing.
constexpr std::int64_t kHangTimeoutNs = 1'500'000'000;
constexpr std::int64_t kLongTimeoutNs = 60'000'000'000;
constexpr std::uint64_t kWorkerBytes = std::uint64_t{256} << 20;

std::string RunFaultyJob(std::uint64_t job) {
  std::vector<std::string> hoard;
  switch (job) {
    case kAbort:
      std::abort();
    case kSleepLong:
      for (;;) ::pause();
    case kGrow:
      for (;;) {
        hoard.push_back(std::string(std::size_t{16} << 20, 'x'));
        ::usleep(2000);
      }
    default:
      return "fine";
  }
}

std::string FindSourceTreeAbove(std::filesystem::path place) {
  std::error_code error;
  for (; !place.empty(); place = place.parent_path()) {
    if (std::filesystem::exists(place / "tests/golden/digests.txt", error) &&
        std::filesystem::exists(place / "scripts/wringer", error)) {
      return place.string();
    }
    if (place == place.root_path()) break;
  }
  return "";
}

// Finds the source checkout, which has scripts and stored digests. Searches the
// current directory and its parents, then the parents of the executable.
// Returns
// "" if there is no checkout.
std::string FindSourceTree() {
  std::error_code error;
  const std::string here =
      FindSourceTreeAbove(std::filesystem::current_path(error));
  if (!here.empty()) return here;
  return FindSourceTreeAbove(ExecutablePath());
}

}  // namespace

Diagnosis BuildFacts() {
#ifdef WR_MUTANTS_ENABLED
  const char* mutants = "includes the planted bugs, which are off by default";
#else
  const char* mutants = "no planted bugs compiled in";
#endif
  return Fact("build", absl::StrCat(BuildId(), ", ", GetBuildInfo().flags, ", ",
                                    mutants));
}

std::vector<Diagnosis> MachineFacts() {
  const long pages = ::sysconf(_SC_PHYS_PAGES);
  const long page = ::sysconf(_SC_PAGESIZE);
  return {Fact("machine", absl::StrCat(Pluralize(Cores(), "core"), ", ",
                                       (pages * page) >> 30, " GiB of memory")),
          DiagnoseGit()};
}

Diagnosis CheckDeterminism() {
  const Scenario scenario = ScenarioForCheck(FaultKind::kPowerLoss);
  RunOptions options;
  options.seed = kDoctorSeed;
  const auto first = Run(scenario, options);
  const auto second = Run(scenario, options);
  const bool same =
      first.ok() && second.ok() && first->digest == second->digest;
  return PassOrFail(
      same, "repeat",
      same ? absl::StrCat("two runs of ", CountText(first->events),
                          " events, same digest ", DigestText(first->digest))
           : "two runs with the same seed diverged; see wringer replay --twice",
      kNotDeterministic);
}

std::vector<Diagnosis> CheckFaultKinds() {
  std::vector<Diagnosis> all;
  for (const FaultKind kind : CheckedKinds()) {
    const FaultCheck check = CheckFault(kind);
    const std::string name = absl::StrCat("fault ", settings::NameOf(kind));
    if (!check.had_effect) {
      all.push_back(
          PassOrFail(false, name, absl::StrCat("no effect: ", check.effect)));
    } else if (!check.no_effect_when_disabled) {
      all.push_back(PassOrFail(
          false, name, "disabled, but the ledger still counts an effect"));
    } else {
      all.push_back(PassOrFail(true, name, check.effect));
    }
  }
  return all;
}

Diagnosis CheckCanary() {
#ifndef WR_MUTANTS_ENABLED
  return {Health::kUnknown, "canary", "planted bugs are not compiled in"};
#else
  const Scenario sick = CanaryScenario();
  Scenario sound = sick;
  sound.mutants.clear();
  const std::string name(Info(sick.mutants.at(0)).name);
  std::string caught;
  for (std::uint64_t seed = 1; seed <= kCanaryRuns; ++seed) {
    const RunRecord clean = RunAndJudge({sound, seed, ""});
    if (clean.verdict == RunVerdict::kInconclusive) {
      return PassOrFail(
          false, "canary",
          absl::StrCat("inconclusive run without the planted bug, seed ", seed,
                       ": ", clean.summary));
    }
    if (clean.verdict != RunVerdict::kPassed) {
      return PassOrFail(
          false, "canary",
          absl::StrCat("false positive without the planted bug, seed ", seed,
                       ": ", clean.signature.rule, " ", clean.summary));
    }
    if (!caught.empty()) continue;
    const RunRecord record = RunAndJudge({sick, seed, ""});
    if (record.verdict != RunVerdict::kFailed) continue;
    caught = absl::StrCat("planted ", name, " caught after ",
                          Pluralize(seed, "run"), ": ", record.signature.rule);
  }
  if (caught.empty()) {
    return PassOrFail(false, "canary",
                      absl::StrCat("planted ", name, " not caught in ",
                                   kCanaryRuns, " runs"));
  }
  return PassOrFail(true, "canary",
                    absl::StrCat(caught, "; no failure without it"));
#endif
}

Diagnosis CheckWorkers() {
  std::map<std::uint64_t, JobOutcome> fates;
  const auto run = [&fates](std::uint64_t from, std::uint64_t to,
                            std::int64_t limit) {
    WorkerPool pool({.workers = 2,
                     .job_timeout_ns = limit,
                     .max_worker_bytes = kWorkerBytes},
                    RunFaultyJob);
    pool.Run(
        [&]() -> std::optional<std::uint64_t> {
          if (from == to) return std::nullopt;
          return from++;
        },
        [&](const JobResult& r) { fates[r.job] = r.outcome; },
        [] { return true; });
  };
  run(kReturnOutput, kSleepLong, kLongTimeoutNs);
  run(kSleepLong, kJobs, kHangTimeoutNs);
  const bool good = fates[kReturnOutput] == JobOutcome::kCompleted &&
                    fates[kAbort] == JobOutcome::kCrashed &&
                    fates[kSleepLong] == JobOutcome::kHung &&
                    fates[kGrow] == JobOutcome::kOutOfMemory;
  return PassOrFail(
      good, "workers",
      good ? "a crash, a hang and excessive memory use are detected"
           : "a worker that failed was not detected",
      kToolFailed);
}

Diagnosis CheckStoredDigests() {
  const std::string tree = FindSourceTree();
  const auto text = ReadFile(tree + "/tests/golden/digests.txt");
  if (tree.empty() || !text.ok()) {
    return {Health::kUnknown, "digests",
            "skipped: this check requires a checkout of Wringer"};
  }
  std::vector<std::string> wrong;
  std::size_t checked = 0;
  for (const Slice line : absl::StrSplit(*text, '\n')) {
    if (line.empty() || line[0] == '#') continue;
    const std::vector<std::string> row = absl::StrSplit(line, ' ');
    const auto seed = row.size() == 3 ? ParseSeed(row[1]) : std::nullopt;
    std::uint64_t digest = 0;
    if (!seed || !absl::SimpleHexAtoi(row[2], &digest)) continue;
    const auto loaded = LoadScenarioFile(absl::StrCat(tree, "/", row[0]), {});
    if (!loaded.ok())
      return PassOrFail(false, "digests", row[0] + " cannot be loaded");
    ++checked;
    const RunRecord record = RunAndJudge({*loaded.scenario, *seed, ""});
    if (record.digest != digest) wrong.push_back(row[0]);
  }
  return PassOrFail(wrong.empty() && checked > 0, "digests",
                    wrong.empty()
                        ? absl::StrCat(checked, " match the stored digests")
                        : absl::StrCat("different from the stored digest: ",
                                       absl::StrJoin(wrong, ", ")),
                    kNotDeterministic);
}

}  // namespace wringer::sim
