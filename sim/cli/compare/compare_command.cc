// wringer compare: runs several designs with equal workloads, seeds and
// faults. Random draws depend only on seed and purpose (engine/base/random.h),
// so every design gets the same requests and the same planned faults.

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "reports/compare/formats.h"
#include "reports/compare/page.h"
#include "reports/compare/recommendation.h"
#include "reports/compare/statistics.h"
#include "reports/compare/text.h"
#include "reports/compare/yearly.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/compare/cells.h"
#include "sim/campaign/compare/compared_run.h"
#include "sim/campaign/compare/safety.h"
#include "sim/campaign/compare/test_conditions.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/host.h"
#include "sim/cli/campaign/parts.h"
#include "sim/cli/compare/compare_progress.h"
#include "sim/cli/compare_designs.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/design/fault_tolerance.h"
#include "sim/systems/kv/design/risk.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::cli {
namespace {

using reports::ComparedRun;
using reports::Comparison;
using reports::Measure;

// Returns the default conditions, which are added to those of the user
// (`given`). The best design must keep all acknowledged writes, transfers
// between accounts must keep the sum of the accounts, and a lock must have one
// user at a time. A default is left out if `given` has a condition on the same
// subject. No default is returned if `given` allows lost writes.
std::vector<reports::Constraint> DefaultConstraints(
    const std::vector<reports::Constraint>& given) {
  ComparedRun one_lost;
  one_lost.values[std::size_t(Measure::kLostAcks)] = 1;
  std::vector<std::string> texts = {"lost_acks==0", "sums", "fencing"};
  for (const reports::Constraint& need : given) {
    const bool counts = absl::StartsWith(need.text, "lost_acks");
    if (counts && reports::MeetsConstraint(one_lost, need)) return {};
    const bool losses = counts || need.text == "lost-acks";
    std::erase(texts, losses ? "lost_acks==0" : need.text);
  }
  std::vector<reports::Constraint> usual;
  for (const std::string& text : texts) {
    reports::ParseConstraint(text, &usual.emplace_back());
    usual.back().is_default = true;
  }
  return usual;
}

// --a-year estimates a year from the cost of one node failure. Returns why the
// runs of `cell` do not show this cost, or "" if they show it.
std::string YearlyEstimateProblem(const sim::Scenario& scenario,
                                  const reports::ComparedCell& cell) {
  const sim::Design& design = sim::DesignOf(scenario);
  if (design.MayAckWithFewerCopies(scenario)) {
    return "the formula requires a fixed number of replicas, but this design "
           "can continue with fewer";
  }
  const bool spares = sim::ToleratedNodeFailures(scenario) > 0;
  if (!spares && design.ReplicationFactor(scenario) > 1 &&
      design.SinglePointOfFailure(scenario, /*reads=*/false).ok()) {
    return "the formula requires a number of tolerated node failures, but this "
           "design guarantees none";
  }
  const bool stops_a_node =
      absl::c_any_of(scenario.faults.timeline, [](const sim::FaultSpec& fault) {
        return fault.kind == sim::FaultKind::kCrash ||
               fault.kind == sim::FaultKind::kPowerLoss ||
               fault.kind == sim::FaultKind::kWipe;
      });
  for (const ComparedRun& run : cell.runs) {
    if (!run.defect.empty()) return "a run had a defect";
    if (!run.dead.empty()) return "the cluster did not recover";
    if (!stops_a_node || run.faults_planned != 1 || run.faults_effective != 1) {
      return "each run must have exactly one fault: a crash, power loss or "
             "wipe that has an effect";
    }
    if (run.values[std::size_t(Measure::kWriteOutage)] == reports::kNoValue ||
        run.values[std::size_t(Measure::kLostAcks)] == reports::kNoValue) {
      return "a run did not measure write outages or lost writes";
    }
    if (run.ends_in_outage) {
      return "an outage had not ended when the load ended; raise run.length";
    }
    // The formula assumes that the other nodes end the outage without help.
    const auto& down = scenario.faults.timeline.front().duration;
    if (spares && down &&
        run.values[std::size_t(Measure::kWriteOutage)] >= down->low) {
      return "the node may have returned before the others took over; let the "
             "fault last longer";
    }
  }
  if (spares && design.facts().has_leader &&
      sim::Kv(scenario.cluster).groups == 1 &&
      reports::SummarizeMeasure(cell, Measure::kElectionTime).run_count == 0) {
    return "the fault caused no failover in any run; target \"any\" and use "
           "more seeds";
  }
  return "";
}

std::uint64_t KindsFired(const reports::Comparison& comparison) {
  std::uint64_t kinds = 0;
  for (const reports::ComparedCell& cell : comparison.cells) {
    for (const ComparedRun& run : cell.runs) kinds |= run.fired_fault_kinds;
  }
  return kinds;
}

// Explains why a run has no measures. For the values of `violation`, see
// sim/triage/signature.h.
std::string AbnormalEndText(const std::string& violation) {
  if (violation == "engine/hang") {
    return "the run took longer than run.limits.wall";
  }
  if (violation == "engine/memory") return "the run needed too much memory";
  return "the process crashed";
}

class Compare {
 public:
  Compare(const CommonOptions& common, const sim::CompareOptions& options)
      : common_(common), options_(options) {}

  int Run() {
    if (const int code = Prepare(); code != sim::kHeld) return code;
    const bool text = options_.format == "text" && !common_.json;
    if (text && options_.parts.part.empty()) HeaderLine();
    CatchInterrupts();
    const int ran = RunAll();
    if (ran != sim::kHeld || !options_.parts.part.empty()) return ran;
    const int incomplete = interrupted != 0    ? sim::kInterrupted
                           : !missing_.empty() ? sim::kToolFailed
                                               : sim::kHeld;
    if (incomplete != sim::kHeld && !DropIncompleteSeeds()) return incomplete;
    if (!AnyDefect() && ReportMissedSteps()) return sim::kInconclusive;
    DropUntestedConstraints();
    SaveViolations();
    comparison_.tested =
        sim::DescribeTestConditions(matrix_.cells, KindsFired(comparison_));
    if (!options_.yearly_failure_rates.empty()) AddYears();
    comparison_.conditions =
        sim::TestConditionsSummary(matrix_.cells, KindsFired(comparison_)) +
        (fuzzes_ ? absl::StrCat(" Safety also under generated faults, in ",
                                seeds_, " more runs of each design.")
                 : "") +
        (common_.verbose > 0 || !text ? SimulatorOnlySettings() : "");
    if (text) {
      PrintStdout(reports::ComparisonText(comparison_, StyleFor(common_, 1),
                                          common_.verbose > 0));
    } else {
      PrintStdout(FormatComparison());
    }
    if (!options_.html.empty()) {
      const absl::Status written =
          sim::WriteFile(options_.html, reports::ComparisonPage(comparison_));
      if (!written.ok()) return PrintToolError(written);
    }
    return incomplete != sim::kHeld ? incomplete
           : AnyDefect()            ? sim::kFinding
           : NoFaultHadEffect()     ? sim::kInconclusive
                                    : sim::kHeld;
  }

 private:
  int Prepare() {
    const int flags = CheckPartFlags(options_.parts, !options_.resume.empty());
    if (flags != sim::kHeld) return flags;
    if (common_.json && (options_.format == "csv" || options_.format == "md")) {
      return PrintError(absl::StrCat("--json and --format ", options_.format,
                                     " cannot be combined"));
    }
    if (!AreSafeToSave(options_.settings) || !AreSafeToSave(options_.axes)) {
      return sim::kUsage;
    }
    // The axes may answer the warnings about the file, so the designs give
    // them.
    const sim::ParseResult read =
        sim::LoadScenarioFile(options_.scenario, options_.settings);
    const std::optional<sim::Scenario>& base = read.scenario;
    if (!base) {
      PrintDiagnostics(common_, read.diagnostics);
      return sim::kUsage;
    }
    if (!CanWriteTo(options_.html, "--html")) return sim::kUsage;
    known_design_ = sim::TraitsOf(*base).white_box;
    if (!options_.yearly_failure_rates.empty() && !known_design_) {
      return PrintError(
          "--a-year does not support this system",
          "it requires the replication model of the built-in database");
    }
    if (!options_.yearly_failure_rates.empty()) {
      const std::string wrong =
          reports::ParseRates(options_.yearly_failure_rates, &rates_);
      if (!wrong.empty()) return PrintError(absl::StrCat("--a-year: ", wrong));
    }
    absl::StatusOr<sim::DesignMatrix> matrix =
        sim::MakeDesigns(options_, *base);
    if (!matrix.ok()) return PrintError(matrix.status().message());
    matrix_ = *std::move(matrix);
    PrintDiagnostics(common_, matrix_.warnings);
    seeds_ = options_.seeds.value_or(base->matrix ? base->matrix->seeds
                                                  : sim::MatrixSpec().seeds);
    if (seeds_ == 0)
      return PrintError("a comparison requires at least one seed");
    comparison_.version = sim::BuildLine();
    comparison_.path = options_.scenario;
    comparison_.title = base->name;
    comparison_.about = base->about;
    comparison_.command = CompareLine();
    comparison_.axes = matrix_.axes;
    comparison_.left_out = matrix_.invalid_combinations;
    comparison_.baseline = matrix_.baseline;
    comparison_.curve_axis = CurveAxis();
    comparison_.written_guarantees = sim::WrittenGuarantees(base->expect);
    comparison_.knows_guarantees = known_design_;
    fuzzes_ = options_.fuzz.value_or(!comparison_.written_guarantees.empty()) &&
              !base->faults.random;
    const int code = SetGoals(base->matrix.value_or(sim::MatrixSpec()));
    AddCells();
    return code;
  }

  void AddCells() {
    std::vector<sim::Scenario> designs;
    for (const sim::DesignCell& cell : matrix_.cells) {
      designs.push_back(cell.scenario);
    }
    std::vector<sim::Risk> risks(designs.size());
    // A recommendation comes with all risks, also those that all designs share.
    if (known_design_ && comparison_.best.empty()) {
      risks = sim::RisksOf(designs);
    } else if (known_design_) {
      std::ranges::transform(designs, risks.begin(), sim::RiskOf);
    }
    const auto is_load = [this](std::size_t axis) {
      return sim::IsTestConditionKey(matrix_.axes[axis]);
    };
    const std::optional<std::size_t> x = comparison_.curve_axis;
    for (const sim::DesignCell& cell : matrix_.cells) {
      const sim::Risk& risk = risks[comparison_.cells.size()];
      comparison_.cells.push_back(
          {.name = sim::NameOfCell(matrix_.axes, cell.labels),
           .values = cell.values,
           .labels = cell.labels,
           .command = absl::StrCat(sim::ProgramName(), " run ",
                                   ShellQuoted(options_.scenario),
                                   sim::FormatSetFlags(cell.settings)),
           .risk = sim::RiskText(risk),
           .may_lose_writes = risk.data_loss_causes != 0,
           .design = NameOfPart(cell, std::not_fn(is_load)),
           .load = NameOfPart(cell, is_load),
           .position = x ? *sim::NumberIn(cell.labels[*x]) : 0,
           .curve =
               NameOfPart(cell, [x](std::size_t axis) { return axis != x; }),
           .runs = std::vector<ComparedRun>(seeds_),
           .fuzzed_runs = std::vector<ComparedRun>(fuzzes_ ? seeds_ : 0)});
      if (!known_design_) continue;
      for (const sim::Rule rule : sim::GuaranteedRules(cell.scenario))
        comparison_.cells.back()
            .guarantees[*reports::FindGuarantee(sim::ShortName(rule))] = true;
    }
  }

  void SaveViolations() {
    if (!sim::HasViolationToSave(comparison_)) return;
    const absl::StatusOr<std::string> directory =
        results_
            ? results_->path()
            : sim::MakeDatedDirectory(common_.output_directory,
                                      "compare-" + sim::GetBuildInfo().commit);
    const absl::Status saved =
        directory.ok()
            ? sim::SaveViolations(matrix_.cells, *directory, &comparison_)
            : directory.status();
    if (!saved.ok()) PrintWarning(saved.message());
  }

  // Of two numeric axes with equally many values, prefers the load.
  std::optional<std::size_t> CurveAxis() const {
    std::optional<std::size_t> best;
    std::pair<std::size_t, bool> most = {1, true};
    for (std::size_t i = 0; i < matrix_.axes.size(); ++i) {
      std::set<std::int64_t> numbers;
      bool numeric = true;
      for (const sim::DesignCell& cell : matrix_.cells) {
        const auto number = sim::NumberIn(cell.labels[i]);
        numeric &= number.has_value();
        numbers.insert(number.value_or(0));
      }
      const std::pair own(numbers.size(),
                          sim::IsTestConditionKey(matrix_.axes[i]));
      if (!numeric || own <= most) continue;
      best = i;
      most = own;
    }
    return best;
  }

  // Names the settings that the real server lacks, if a design has any.
  std::string SimulatorOnlySettings() const {
    if (!known_design_) return "";
    std::set<std::string> missing;
    for (const sim::DesignCell& cell : matrix_.cells) {
      const sim::KvSpec& kv = sim::Kv(cell.scenario);
      if (!sim::DesignOf(cell.scenario).facts().deployable) {
        missing.insert(
            absl::StrCat("model ", settings::NameOf(kv.replication.model)));
      }
      if (kv.wal.sync == sim::SyncPolicy::kInterval) {
        missing.insert("sync interval");
      }
    }
    if (missing.empty()) return "";
    return absl::StrCat(" Not in wringerd: ", absl::StrJoin(missing, ", "),
                        ".");
  }

  // The cell's name, built only from the axes whose index `includes` accepts.
  template <typename Includes>
  std::string NameOfPart(const sim::DesignCell& cell, Includes includes) const {
    std::vector<std::string> axes;
    std::vector<std::string> labels;
    for (std::size_t i = 0; i < matrix_.axes.size(); ++i) {
      if (!includes(i)) continue;
      axes.push_back(matrix_.axes[i]);
      labels.push_back(cell.labels[i]);
    }
    return sim::NameOfCell(axes, labels);
  }

  // Sets the conditions (--where) and the measures (--best) that select the
  // best design. The command line overrides the file.
  int SetGoals(const sim::MatrixSpec& spec) {
    for (const std::string& text :
         options_.constraints.empty() ? spec.where : options_.constraints) {
      reports::Constraint need;
      const std::string complaint = reports::ParseConstraint(text, &need);
      if (!complaint.empty()) return PrintError(complaint, KnownMeasures());
      comparison_.needs.push_back(std::move(need));
    }
    const std::vector<reports::Constraint> usual =
        DefaultConstraints(comparison_.needs);
    comparison_.needs.insert(comparison_.needs.begin(), usual.begin(),
                             usual.end());
    for (const std::string& list : options_.ranking_metrics.empty()
                                       ? spec.best
                                       : options_.ranking_metrics) {
      // The name of a row may have a comma: "write, p99".
      const char separator = reports::FindMeasure(list) ? '\n' : ',';
      for (const Slice id : absl::StrSplit(list, separator)) {
        const std::optional<Measure> measure = reports::FindMeasure(id);
        if (!measure) {
          return PrintError(absl::StrCat("unknown metric \"", id, "\""),
                            KnownMeasures());
        }
        comparison_.best.push_back(*measure);
      }
    }
    return sim::kHeld;
  }

  // Estimates a year of operation from the measured effects of one failure.
  void AddYears() {
    for (std::size_t i = 0; i < comparison_.cells.size(); ++i) {
      const sim::Scenario& scenario = matrix_.cells[i].scenario;
      const std::string why =
          YearlyEstimateProblem(scenario, comparison_.cells[i]);
      if (!why.empty()) {
        comparison_.years.push_back(absl::StrCat(comparison_.cells[i].name,
                                                 ": no estimate: ", why, "."));
        continue;
      }
      const reports::SingleFailureImpact one{
          .nodes = scenario.cluster.nodes,
          .groups = sim::Kv(scenario.cluster).groups,
          .group_size = sim::Kv(scenario.cluster).copies,
          .tolerated_failures = sim::ToleratedNodeFailures(scenario),
          .copies = sim::DesignOf(scenario).CopiesWhenAcknowledged(scenario),
          .has_witness = sim::DesignOf(scenario).WitnessOf(scenario) != kNoNode,
          .outage_seconds =
              MeanOf(comparison_.cells[i], Measure::kWriteOutage) / 1e9,
          .lost_writes = MeanOf(comparison_.cells[i], Measure::kLostAcks)};
      const reports::YearlyEstimate year = reports::EstimateYear(rates_, one);
      comparison_.years.push_back(absl::StrCat(comparison_.cells[i].name, ": ",
                                               reports::YearText(year), "."));
    }
  }

  static double MeanOf(const reports::ComparedCell& cell, Measure measure) {
    double sum = 0;
    for (const ComparedRun& run : cell.runs) {
      sum += static_cast<double>(run.values[std::size_t(measure)]);
    }
    return sum / static_cast<double>(cell.runs.size());
  }

  // Designs that met different faults cannot be ranked. Prints each step that a
  // design has missed in every seed, and returns true if there is one.
  bool ReportMissedSteps() const {
    bool any = false;
    for (std::size_t i = 0; i < comparison_.cells.size(); ++i) {
      for (const sim::FaultSpec& step :
           matrix_.cells[i].scenario.faults.timeline) {
        const auto missed = [&step](const ComparedRun& run) {
          const std::vector<Slice> ids = absl::StrSplit(run.missed_steps, ',');
          return absl::c_linear_search(ids, step.id);
        };
        if (!absl::c_all_of(comparison_.cells[i].runs, missed)) continue;
        any = true;
        PrintError(
            absl::StrCat("step \"", step.id, "\" did not happen in any run of ",
                         comparison_.cells[i].name,
                         ", so the designs cannot be ranked"),
            absl::StrCat("mark the step with optional = true, or see why: ",
                         comparison_.cells[i].command, " --seed ",
                         options_.first_seed));
      }
    }
    return any;
  }

  // Drops the conditions of DefaultConstraints that no run tested, for example
  // because the workload only reads. An untested condition counts as not met,
  // so it would rule out every design.
  void DropUntestedConstraints() {
    std::erase_if(comparison_.needs, [this](const reports::Constraint& need) {
      return need.is_default &&
             absl::c_none_of(comparison_.cells,
                             [&need](const reports::ComparedCell& cell) {
                               return reports::WasTested(cell, need);
                             });
    });
  }

  static std::string KnownMeasures() {
    std::vector<std::string> ids;
    for (std::size_t i = 0; i < reports::kMeasureCount; ++i) {
      ids.push_back(reports::GetMeasureInfo(Measure(i)).id);
    }
    for (const auto& guarantee : reports::Guarantees()) {
      ids.push_back(guarantee.id);
    }
    return absl::StrCat("known: ", absl::StrJoin(ids, ", "));
  }

  // The arguments that repeat this comparison, without output options.
  std::vector<std::string> CompareArguments() const {
    std::vector<std::string> words = {"compare", options_.scenario};
    const auto add = [&words](const char* flag,
                              const std::vector<std::string>& values) {
      for (const std::string& value : values) {
        words.insert(words.end(), {flag, value});
      }
    };
    add("--set", options_.settings);
    add("--axis", options_.axes);
    add("--where", options_.constraints);
    add("--best", options_.ranking_metrics);
    if (options_.fuzz)
      words.emplace_back(*options_.fuzz ? "--fuzz" : "--no-fuzz");
    if (!options_.yearly_failure_rates.empty())
      add("--a-year", {options_.yearly_failure_rates});
    if (options_.first_seed != 1) {
      add("--seeds", {absl::StrCat(options_.first_seed, "..",
                                   options_.first_seed + seeds_ - 1)});
    } else if (options_.seeds) {
      add("--seeds", {absl::StrCat(*options_.seeds)});
    }
    return words;
  }

  std::string CompareLine() const {
    std::string line = sim::ProgramName();
    for (const std::string& word : CompareArguments()) {
      absl::StrAppend(&line, " ", ShellQuoted(word));
    }
    return line;
  }

  void HeaderLine() const {
    if (common_.verbose > 0) PrintStdout(sim::BuildLine() + "\n");
    PrintStdout(absl::StrCat(
        comparison_.title.empty() ? comparison_.path : comparison_.title, "   ",
        reports::RunsText(comparison_.cells.size(), seeds_), "\n"));
  }

  // Returns the plan of a sweep in which each design is a scenario. All designs
  // run with one seed before the next seed starts. So an interrupted comparison
  // still has seeds that all designs have run.
  sim::SeedPlan PlanOfDesigns() const {
    std::vector<sim::PlannedScenario> designs;
    for (std::size_t i = 0; i < RunsPerSeed(); ++i) {
      const sim::Scenario& scenario =
          matrix_.cells[i % matrix_.cells.size()].scenario;
      designs.push_back({.path = NumberedName(i),
                         .scenario = scenario,
                         .identity = sim::IdentityOf(scenario),
                         .pinned_seed = std::nullopt});
    }
    return {std::move(designs), options_.first_seed,
            options_.first_seed + seeds_ - 1};
  }

  // The name includes the design's number, because two names may be equal.
  std::string NumberedName(std::size_t slot) const {
    return absl::StrCat(
        slot + 1, " ", comparison_.cells[slot % comparison_.cells.size()].name);
  }

  // The runs of one seed have slots: first those of all designs as written,
  // then the fuzzed ones.
  std::size_t RunsPerSeed() const {
    return matrix_.cells.size() * (fuzzes_ ? 2 : 1);
  }

  // Counts the run as done.
  ComparedRun& CompleteRun(std::size_t slot, std::uint64_t seed) {
    const std::size_t designs = comparison_.cells.size();
    reports::ComparedCell& cell = comparison_.cells[slot % designs];
    ++designs_done_by_seed_[seed - options_.first_seed];
    return (slot < designs ? cell.runs
                           : cell.fuzzed_runs)[seed - options_.first_seed];
  }

  sim::CampaignOptions Limits() const {
    sim::CampaignOptions limits;
    limits.pool.workers =
        options_.workers > 0 ? options_.workers : sim::Cores();
    limits.pool.job_timeout_ns = 0;
    for (const sim::DesignCell& cell : matrix_.cells) {
      limits.pool.job_timeout_ns = std::max<std::int64_t>(
          limits.pool.job_timeout_ns, cell.scenario.run.limits.wall);
    }
    limits.part = PartOf(options_.parts);
    limits.build = sim::BuildId();
    return limits;
  }

  // Opens the results directory. Only --resume and --parts need it.
  absl::Status OpenResultsDirectory() {
    if (!options_.resume.empty()) {
      WR_ASSIGN_OR_RETURN(sim::ResultsDir results,
                          OpenResults(options_.resume, options_.parts));
      results_.emplace(std::move(results));
    } else if (options_.parts.parts > 0) {
      WR_ASSIGN_OR_RETURN(
          sim::ResultsDir results,
          sim::ResultsDir::Create(
              common_.output_directory,
              absl::StrCat("compare-", sim::GetBuildInfo().commit)));
      results_.emplace(std::move(results));
      sim::PruneResults(common_.output_directory, "compare",
                        sim::kKeptCampaigns);
    }
    return absl::OkStatus();
  }

  PartitionedCampaign MakePartitioned(sim::Campaign* campaign) const {
    PartitionedCampaign divided;
    divided.campaign = campaign;
    divided.results = &*results_;
    divided.workers = options_.workers;
    divided.part_arguments = CompareArguments();
    divided.part_arguments.insert(divided.part_arguments.end(),
                                  {"--resume", results_->path()});
    divided.collect_command = absl::StrCat(CompareLine(), " --resume ",
                                           ShellQuoted(results_->path()));
    return divided;
  }

  // Makes all runs, or those of one part.
  int RunAll() {
    const absl::Status opened = OpenResultsDirectory();
    if (!opened.ok()) return PrintError(opened.message());
    const sim::SeedPlan plan = PlanOfDesigns();
    sim::Campaign campaign(
        Limits(), &plan, results_ ? &*results_ : nullptr,
        [this](const sim::PlannedScenario& design, std::uint64_t seed) {
          sim::RunRecord record;
          const std::size_t slot = cell_by_name_.at(design.path);
          const std::size_t designs = matrix_.cells.size();
          const ComparedRun run = sim::MeasureDesign(
              slot < designs
                  ? design.scenario
                  : sim::FuzzedDesign(matrix_.cells, slot - designs, seed),
              seed, &stacks_);
          record.digest = run.digest;
          record.summary = sim::EncodeComparedRun(run);
          return record;
        });
    for (std::size_t i = 0; i < RunsPerSeed(); ++i) {
      cell_by_name_[NumberedName(i)] = i;
    }
    designs_done_by_seed_.assign(seeds_, 0);
    if (PartOf(options_.parts)) {
      const absl::Status resumed = campaign.Resume(false);
      if (!resumed.ok()) return PrintToolError(resumed);
      return RunOnePart(common_, options_.parts, &campaign);
    }
    const absl::Status ran = RunCampaign(&campaign);
    if (!ran.ok()) return PrintToolError(ran);
    for (const sim::PlannedRun& run : campaign.lost_runs()) {
      AddFailedRun(run.scenario, run.seed, "the process was killed twice");
    }
    if (results_ && interrupted == 0 && missing_.empty())
      results_->MarkFinished().IgnoreError();
    return sim::kHeld;
  }

  // Returns the number of parallel runs, assuming that all parts start at
  // once.
  int Parallelism() const {
    const std::string& runner = options_.parts.runner;
    if (runner != "slurm" && runner != "parallel") return Limits().pool.workers;
    return static_cast<int>(options_.parts.parts) *
           std::max(1, options_.workers);
  }

  absl::Status RunCampaign(sim::Campaign* campaign) {
    CompareProgress screen(common_, RunsPerSeed(), seeds_, Parallelism());
    const auto on_record = [&](const sim::RunRecord& record, bool) {
      // With --resume, the saved runs may include seeds that are not needed.
      if (record.seed - options_.first_seed >= seeds_) return;
      AddRecord(record);
      screen.OnRun(cell_by_name_[record.scenario], record.real_ns);
    };
    if (results_) WR_RETURN_IF_ERROR(campaign->Resume(false, on_record));
    absl::Status ran;
    if (options_.parts.parts > 0) {
      const PartitionedCampaign divided = MakePartitioned(campaign);
      auto missing = RunParts(options_.parts, divided, on_record,
                              [&](std::uint64_t) { screen.Tick(); });
      if (!missing.ok()) return missing.status();
      missing_ = *std::move(missing);
      screen.Clear();
      if (interrupted == 0) PrintMissingParts(missing_, divided);
    } else {
      ran = campaign->Run(on_record, [&] {
        screen.Tick();
        return interrupted == 0;
      });
      screen.Clear();
    }
    return ran;
  }

  void AddRecord(const sim::RunRecord& record) {
    const std::size_t cell = cell_by_name_[record.scenario];
    if (!record.signature.rule.empty()) {
      AddFailedRun(cell, record.seed, AbnormalEndText(record.signature.rule));
      return;
    }
    absl::StatusOr<ComparedRun> answer = sim::DecodeComparedRun(record.summary);
    if (!answer.ok()) {
      AddFailedRun(cell, record.seed, std::string(answer.status().message()));
      return;
    }
    CompleteRun(cell, record.seed) = *std::move(answer);
  }

  void AddFailedRun(std::size_t cell, std::uint64_t seed, std::string defect) {
    ComparedRun& run = CompleteRun(cell, seed);
    run.defect = std::move(defect);
    run.seed = seed;
    run.values.fill(reports::kNoValue);
    run.guarantees.fill(reports::GuaranteeState::kUntested);
  }

  // Drops seeds that not all designs have run. Returns false if no seed is
  // left.
  bool DropIncompleteSeeds() {
    std::size_t kept = 0;
    for (std::size_t seed = 0; seed < seeds_; ++seed) {
      if (designs_done_by_seed_[seed] < RunsPerSeed()) continue;
      for (reports::ComparedCell& cell : comparison_.cells) {
        std::swap(cell.runs[kept], cell.runs[seed]);
        if (fuzzes_) std::swap(cell.fuzzed_runs[kept], cell.fuzzed_runs[seed]);
      }
      ++kept;
    }
    for (reports::ComparedCell& cell : comparison_.cells) {
      cell.runs.resize(kept);
      if (fuzzes_) cell.fuzzed_runs.resize(kept);
    }
    PrintStderr(
        absl::StrCat(interrupted != 0 ? "interrupted: " : "incomplete: ", kept,
                     " of ", seeds_, " seeds completed for all designs\n"));
    return kept > 0;
  }

  std::string FormatComparison() const {
    if (options_.format == "csv") return reports::ComparisonCsv(comparison_);
    if (options_.format == "md") {
      return reports::ComparisonMarkdown(comparison_, common_.verbose > 0);
    }
    return reports::ComparisonJson(comparison_) + "\n";
  }

  bool AnyDefect() const {
    for (const reports::ComparedCell& cell : comparison_.cells) {
      for (const ComparedRun* run : cell.AllRuns()) {
        if (!run->defect.empty()) return true;
      }
    }
    return false;
  }

  // True if faults were planned, but none had an effect on any design.
  bool NoFaultHadEffect() const {
    std::uint64_t planned = 0;
    std::uint64_t effective = 0;
    for (const reports::ComparedCell& cell : comparison_.cells) {
      for (const ComparedRun& run : cell.runs) {
        planned += run.faults_planned;
        effective += run.faults_effective;
      }
    }
    return planned > 0 && effective == 0;
  }

  const CommonOptions& common_;
  const sim::CompareOptions& options_;
  sim::DesignMatrix matrix_;
  bool known_design_ = false;  // the scenario is one of our database
  bool fuzzes_ = false;
  std::uint64_t seeds_ = 0;
  Comparison comparison_;
  reports::FailureRates rates_;  // --a-year
  // Number of designs that have run, by seed.
  std::vector<std::size_t> designs_done_by_seed_;
  std::map<std::string, std::size_t> cell_by_name_;  // slot, by NumberedName
  std::optional<sim::ResultsDir> results_;
  std::vector<sim::Part> missing_;  // parts that did not end
  fiber::StackSlabCache stacks_;    // used in workers
};

}  // namespace

int CompareDesigns(const CommonOptions& common,
                   const sim::CompareOptions& options) {
  return Compare(common, options).Run();
}

}  // namespace wringer::cli
