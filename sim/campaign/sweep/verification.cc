#include "sim/campaign/sweep/verification.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/kept_failures.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/campaign/sweep/sweep_plan.h"
#include "sim/explain/finding.h"
#include "sim/harness/system/fixed_keys.h"
#include "sim/harness/system/host_system.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/triage/capsule.h"
#include "sim/triage/files.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kSavedRunVariations = 15;
constexpr std::uint64_t kOriginalRunVariations = 7;
// Chance then hides an unfixed bug in one of a thousand verifications.
constexpr std::uint64_t kWantedFailures = 7;
constexpr std::uint64_t kMinFreshSeeds = 20;
constexpr std::uint64_t kFuzzedSeedsWithoutRate = 100;

std::optional<Signature> SavedSignatureOf(const Scenario& saved) {
  if (saved.capsule) {
    return saved.capsule->signature.value_or(
        Signature{saved.capsule->violation});
  }
  if (saved.known && !saved.known->match.empty())
    return saved.known->match.front();
  if (saved.regression) return Signature{saved.regression->violation};
  return std::nullopt;
}

std::uint64_t FreshSeedCount(const CapsuleSpec& origin) {
  if (origin.failed_runs == 0)
    return origin.found_by->fuzzed ? kFuzzedSeedsWithoutRate : kMinFreshSeeds;
  return std::max(kMinFreshSeeds,
                  (kWantedFailures * origin.runs + origin.failed_runs - 1) /
                      origin.failed_runs);
}

// The faults, the load and the drawn environment of `saved`, with everything
// else from `current`.
Scenario WithCurrentDesign(const Scenario& saved, const Scenario& current,
                           const SwarmFlags& flags) {
  Scenario next = saved;
  FixedKeys(&current).Restore(&next);
  if (!TraitsOf(current).white_box) {
    // The tables of a black box are no fixed keys, but fuzzing draws a few.
    const std::uint64_t seed = saved.capsule && saved.capsule->shrunk_from
                                   ? saved.capsule->shrunk_from->seed
                                   : saved.seed.value_or(1);
    const Scenario drawn =
        UnprobedScenarioOfSeed(flags, current, seed).scenario.value_or(current);
    next.system_data = drawn.system_data;
    next.cluster = drawn.cluster;
  }
  next.mutants = current.mutants;
  if (current.source.has_file()) {
    next.expect = HasLimitsToJudge(saved) ? current.expect
                                          : GuaranteesOnly(current.expect);
  }
  next.run.length = saved.run.length;
  next.run.ending = saved.run.ending;
  WorkloadSpec& load = next.workload;
  load.clients = saved.workload.clients;
  load.pinned_clients = saved.workload.pinned_clients;
  load.keys.count = saved.workload.keys.count;
  load.operations = saved.workload.operations;
  load.script = saved.workload.script;
  load.script_of = saved.workload.script_of;
  return next;
}

class VerificationPlanner {
 public:
  VerificationPlanner(const VerifyRequest* request,
                      std::vector<settings::Diagnostic>* diagnostics)
      : request_(*request), diagnostics_(diagnostics) {}

  absl::StatusOr<Verification> Plan() {
    ParseResult saved = LoadScenarioFile(request_.path, {});
    absl::c_move(saved.diagnostics, std::back_inserter(*diagnostics_));
    if (!saved.ok()) return absl::InvalidArgumentError("");
    const std::optional<Signature> failure = SavedSignatureOf(*saved.scenario);
    if (!failure) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", request_.path, "\" is not a saved failure"));
    }
    plan_.failure = *failure;
    plan_.options = request_.sweep;
    plan_.options.verifies = plan_.options.fail_fast = true;
    file_ = ScenariosOf(request_.path, *saved.scenario).front();
    const CapsuleSpec origin =
        OriginOfRun(*saved.scenario, {.settings = request_.sweep.settings});
    if (origin.found_by && file_ != request_.path)
      WR_RETURN_IF_ERROR(AddFreshSeeds(origin));
    const std::vector<PlannedScenario> fresh =
        std::exchange(plan_.scenarios, {});
    WR_RETURN_IF_ERROR(AddSaved(request_.path, origin, kSavedRunVariations));
    const std::filesystem::path path(request_.path);
    const std::filesystem::path original = path.parent_path() / kOriginalFile;
    std::error_code error;
    if (path.filename() == kCapsuleFile &&
        std::filesystem::exists(original, error)) {
      WR_RETURN_IF_ERROR(
          AddSaved(original.string(), origin, kOriginalRunVariations));
    }
    absl::c_copy(fresh, std::back_inserter(plan_.scenarios));
    return std::move(plan_);
  }

 private:
  absl::Status AddFreshSeeds(const CapsuleSpec& origin) {
    SweepOptions& options = plan_.options;
    const FoundBy& found = *origin.found_by;
    options.swarm = {found.fuzzed, found.beyond, found.feature};
    options.settings = found.settings;
    if (file_ != kSwarmPath) options.scenarios = {file_};
    if (!options.last_seed) {
      options.first_seed = Hash64(SignatureText(plan_.failure)) & 0xffff'ffff;
      options.last_seed = options.first_seed + FreshSeedCount(origin) - 1;
    }
    settings::InputError error;
    const std::optional<SeedPlan> sweep =
        PlanSweep(options, diagnostics_, &error);
    if (!sweep) {
      return absl::InvalidArgumentError(
          error.ok() ? ""
                     : error.message +
                           "; run `verify` in the directory in "
                           "which the failure was found");
    }
    PlannedScenario fresh = *sweep->Find(file_);
    std::erase_if(fresh.known, [this](const KnownFailure& known) {
      const Signature& first = known.spec.match.front();
      return Matches(first, plan_.failure) || Matches(plan_.failure, first);
    });
    plan_.fresh_path = fresh.path;
    plan_.runs = origin.runs;
    plan_.failed_runs = origin.failed_runs;
    fresh_ = fresh;
    plan_.scenarios.push_back(std::move(fresh));
    return absl::OkStatus();
  }

  absl::Status AddSaved(const std::string& path, const CapsuleSpec& origin,
                        std::uint64_t variations) {
    const bool is_smallest = path == request_.path;
    ParseResult loaded = LoadScenarioFile(
        path, fresh_ ? std::vector<std::string>() : request_.sweep.settings);
    if (!loaded.ok()) {
      absl::c_move(loaded.diagnostics, std::back_inserter(*diagnostics_));
      return absl::InvalidArgumentError("");
    }
    Scenario saved = *std::move(loaded.scenario);
    if (fresh_)
      saved = WithCurrentDesign(saved, fresh_->scenario, plan_.options.swarm);
    saved.capsule.reset();
    saved.host.reset();
    saved.known.reset();
    if (auto expected = std::exchange(saved.expect.violation, std::nullopt))
      saved.expect.also.push_back(*expected);
    saved.regression = RegressionSpec{
        plan_.failure.rule, "", "", {file_}, origin.found_by, origin.runs,
        origin.failed_runs};
    if (is_smallest) RequireFiredFaults(origin, &saved);
    const std::string file = absl::StrCat(
        request_.directory, is_smallest ? "/saved.toml" : "/as-found.toml");
    WR_RETURN_IF_ERROR(WriteFile(file, DumpScenario(saved)));
    ParseResult written = LoadScenarioFile(file, {});
    if (!written.ok()) {
      const auto first =
          std::ranges::find(written.diagnostics, settings::Severity::kError,
                            &settings::Diagnostic::severity);
      if (is_smallest) plan_.misfit = first->message;
      return absl::OkStatus();
    }
    if (is_smallest) plan_.saved_path = file;
    plan_.scenarios.push_back(
        {.path = file,
         .scenario = *written.scenario,
         .identity = IdentityOf(*written.scenario),
         .pinned_seed = saved.seed.value_or(1),
         .parent_scenarios = {file_},
         .known = fresh_ ? fresh_->known : std::vector<KnownFailure>(),
         .variations = variations});
    return absl::OkStatus();
  }

  // A sweep counts the runs in which a required step happens. One at a fixed
  // time always does.
  void RequireFiredFaults(const CapsuleSpec& origin, Scenario* saved) {
    for (FaultSpec& fault : saved->faults.timeline) {
      if (fault.trigger.kind == FaultTrigger::Kind::kAt ||
          IsOperatorCommand(fault.kind) || !origin.found_by ||
          absl::c_linear_search(origin.found_by->unfired_faults, fault.id))
        continue;
      fault.optional = false;
      plan_.needed_faults.push_back(fault.id);
    }
  }

  const VerifyRequest& request_;
  std::vector<settings::Diagnostic>* const diagnostics_;
  Verification plan_;
  std::string file_;  // the scenario that has found the failure
  std::optional<PlannedScenario> fresh_;
};

bool ShowsFailure(const Signature& failure, const FailureBucket& bucket) {
  return Matches(failure, bucket.signature) ||
         absl::c_any_of(bucket.also, [&failure](const auto& other) {
           return Matches(failure, other.first);
         });
}

VerifyResult::Answer AnswerOf(const Verification& plan,
                              const SweepOutcome& outcome,
                              const VerifyResult& counts) {
  using enum VerifyResult::Answer;
  const Tally& tally = *outcome.tally;
  for (const auto& [name, bucket] : tally.buckets) {
    if (ShowsFailure(plan.failure, bucket)) return kStillFails;
  }
  if (tally.failed > 0) return kFailsOtherwise;
  if (outcome.interrupted) return kNoVerdict;
  if (plan.saved_path.empty() || !counts.unfired_faults.empty())
    return kFaultsDoNotFire;
  if (plan.fresh_path.empty()) return kUnknownOrigin;
  if (counts.expected_failures
          ? *counts.expected_failures < kMinExpectedFailures
          : counts.fresh_runs < kMinFreshSeeds)
    return kTooFewRuns;
  return outcome.exit_code() == kHeld ? kNotSeen : kNoVerdict;
}

}  // namespace

absl::StatusOr<Verification> PlanVerification(
    const VerifyRequest& request,
    std::vector<settings::Diagnostic>* diagnostics) {
  return VerificationPlanner(&request, diagnostics).Plan();
}

VerifyResult JudgeVerification(const Verification& verification,
                               const SweepOutcome& outcome) {
  VerifyResult result;
  for (const auto& [path, ran] : outcome.tally->scenarios) {
    const bool is_fresh = path == verification.fresh_path;
    (is_fresh ? result.fresh_runs : result.saved_runs) += ran.runs;
    (is_fresh ? result.fresh_failures : result.saved_failures) += ran.failed;
    if (path != verification.saved_path) continue;
    for (const std::string& id : verification.needed_faults) {
      const auto step = ran.steps.find(id);
      if (step == ran.steps.end() || step->second.runs_happened == 0)
        result.unfired_faults.push_back(id);
    }
  }
  if (verification.failed_runs > 0 && verification.runs > 0) {
    result.expected_failures =
        result.fresh_runs * verification.failed_runs / verification.runs;
  }
  result.answer = AnswerOf(verification, outcome, result);
  const bool is_sweeps = result.answer <= VerifyResult::kFailsOtherwise ||
                         result.answer >= VerifyResult::kNoVerdict;
  result.exit_code = is_sweeps ? outcome.exit_code() : kInconclusive;
  return result;
}

}  // namespace wringer::sim
