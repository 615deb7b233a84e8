#include "sim/crashcheck/verdict/causes.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/verdict/explain.h"
#include "sim/crashcheck/verdict/smallest_loss.h"
#include "sim/crashcheck/verdict/suggested_fix.h"
#include "sim/linux/tracer/stack_reader.h"

namespace wringer::sim {
namespace {

// At most this many findings are explained, from this many failures of a run.
constexpr std::size_t kMaxExplainedFindings = 5;
constexpr std::size_t kMaxReductions = 16;
constexpr std::size_t kStepsShown = 12;

std::vector<ProgramStep> StepsBefore(const Recording& recording,
                                     const SmallestLoss& loss) {
  std::set<std::size_t> shown(loss.lost_operations.begin(),
                              loss.lost_operations.end());
  const std::set<std::size_t> lost = shown;
  for (std::size_t i = loss.operations_done;
       i > recording.setup_operations && shown.size() < kStepsShown;) {
    const FileOperation& op = recording.operations[--i];
    // Skip kCreate: the file has no name yet. A later operation names it.
    if (op.kind != FileOperation::Kind::kCreate) shown.insert(i);
  }
  std::vector<ProgramStep> steps;
  for (const std::size_t i : shown) {
    steps.push_back({DescribeWithOrigin(recording, recording.operations[i]),
                     lost.contains(i)});
  }
  return steps;
}

void AddCounts(const ProgramFinding& more, ProgramFinding* finding) {
  finding->states += more.states;
  for (std::size_t p = 0; p < more.states_by_profile.size(); ++p) {
    finding->states_by_profile[p] += more.states_by_profile[p];
  }
}

class CauseFinder {
 public:
  CauseFinder(ProgramRunner* runner, TestedRun* run, Budget budget,
              std::vector<ProgramFinding>* findings)
      : runner_(*runner),
        run_(*run),
        budget_(budget),
        findings_(*findings),
        checked_(run->states.checked()),
        first_finding_(findings->size()) {
    for (const ProgramFinding& known : findings_) {
      if (run_.advice.empty() || known.advice.empty() ||
          known.advice == run_.advice) {
        reported_.insert(MessagePattern(known.message));
      }
    }
  }

  absl::Status Run() {
    if (UnexplainedGroups().empty()) return absl::OkStatus();
    FindSourceLines(&run_.recording);
    for (std::size_t n = 0; n < kMaxReductions; ++n) {
      const Groups open = UnexplainedGroups();
      if (open.empty() || findings_.size() >= kMaxExplainedFindings) break;
      // The first failure gets an explanation even if the time is over.
      if (n > 0 && budget_.IsOver()) break;
      const auto next =
          absl::c_min_element(open, [this](const auto& a, const auto& b) {
            return RankOf(a.second.front()) < RankOf(b.second.front());
          });
      WR_RETURN_IF_ERROR(Explain(next->first, next->second));
    }
    for (const auto& [key, failed] : UnexplainedGroups())
      AddUnexplained(CountFailures(failed));
    for (const ProgramFinding& unseen : not_retested_) {
      if (!HasMessage(unseen.message)) AddUnexplained(unseen);
    }
    return absl::OkStatus();
  }

 private:
  // Failures that probably have one cause, by KeyOf. The smallest loss of each
  // group is first.
  using Groups = std::map<std::string, std::vector<std::size_t>>;

  // The kind of message, the first operation that was lost (or else the last
  // one), and whether an acknowledgement followed it. It is the same after a
  // fix.
  std::string KeyOf(const ProgramCrash& crash,
                    const std::string& message) const {
    if (!run_.advice.empty() || crash.operations_done == 0)
      return MessagePattern(message);
    const auto& all = run_.recording.operations;
    const std::size_t first = crash.lost_unit_count > 0
                                  ? crash.first_lost_operation
                                  : crash.operations_done - 1;
    const bool acknowledged =
        std::any_of(all.begin() + std::ptrdiff_t(first),
                    all.begin() + std::ptrdiff_t(crash.operations_done),
                    [](const FileOperation& op) {
                      return op.kind == FileOperation::Kind::kAck;
                    });
    return absl::StrCat(MessagePattern(message), "\n", PatternOf(all[first]),
                        crash.lost_unit_count > 0 ? " lost" : "",
                        acknowledged ? " acknowledged" : "");
  }

  Groups UnexplainedGroups() const {
    const std::vector<ProgramCrash>& crashes = run_.states.crashes;
    Groups groups;
    for (const auto& [crash, message] : run_.states.failed) {
      if (reported_.contains(MessagePattern(message))) continue;
      const std::string key = KeyOf(crashes[crash], message);
      if (!explained_groups_.contains(key)) groups[key].push_back(crash);
    }
    for (auto& [key, failed] : groups) {
      absl::c_stable_sort(failed, [&](std::size_t a, std::size_t b) {
        return crashes[a].lost_unit_count < crashes[b].lost_unit_count;
      });
    }
    return groups;
  }

  bool HasMessage(const std::string& message) const {
    return std::any_of(findings_.begin() + std::ptrdiff_t(first_finding_),
                       findings_.end(), [&](const ProgramFinding& known) {
                         return MessagePattern(known.message) ==
                                MessagePattern(message);
                       });
  }

  // Small losses come first, because they show a single cause.
  std::tuple<bool, std::size_t, std::size_t> RankOf(std::size_t failed) const {
    const ProgramCrash& crash = run_.states.crashes[failed];
    return {HasMessage(run_.states.failed.at(failed)), crash.lost_unit_count,
            crash.operations_done};
  }

  ProgramFinding CountFailures(const std::vector<std::size_t>& failed) const {
    ProgramFinding finding = FindingOf(
        run_.states, failed, runner_.search_options().profiles.size());
    finding.checked = checked_;
    finding.during = run_.during;
    return finding;
  }

  absl::Status Explain(const std::string& key,
                       const std::vector<std::size_t>& failed) {
    LossReducer reducer(run_.recording, run_.acknowledgements,
                        runner_.search_options(), &runner_.verifier(),
                        budget_.Fraction(50));
    ProgramFinding finding = CountFailures(failed);
    WR_ASSIGN_OR_RETURN(
        SmallestLoss loss,
        reducer.Reduce(run_.states.crashes[failed.front()], finding.message));
    SuggestedFix fix = {.cause_key = key,
                        .trigger = "",
                        .sync_description = "",
                        .advice = run_.advice,
                        .recording_edit = {}};
    if (run_.advice.empty()) fix = SuggestFix(run_.recording, loss);
    if (const auto known = by_cause_.find(fix.cause_key);
        known != by_cause_.end()) {
      explained_groups_.insert(key);
      ProgramFinding& same = findings_[known->second];
      if (fix.sync_description.empty()) AddCounts(finding, &same);
      if (!fix.sync_description.empty())
        same.fix.failed_same_cause += failed.size();
      return absl::OkStatus();
    }
    FillFromLoss(std::move(loss), &finding);
    finding.advice = fix.advice;
    finding.fix.what = fix.sync_description;
    if (fix.sync_description.empty()) {
      explained_groups_.insert(key);
    } else {
      WR_RETURN_IF_ERROR(
          RetestWithSyncs(std::move(fix.recording_edit), &finding));
    }
    Add(fix, std::move(finding));
    return absl::OkStatus();
  }

  void FillFromLoss(SmallestLoss loss, ProgramFinding* finding) const {
    const Recording& recording = run_.recording;
    finding->message = loss.message;
    finding->needs_power_loss = !loss.lost_operations.empty();
    if (loss.operations_done > recording.setup_operations) {
      finding->when = DescribeWithOrigin(
          recording, recording.operations[loss.operations_done - 1]);
    }
    finding->lost = loss.description.lost;
    finding->kept = loss.description.kept;
    finding->steps = StepsBefore(recording, loss);
    finding->saved_case = runner_.MakeSavedCase(
        std::move(loss.state), run_.acknowledgements[loss.acknowledgements]);
  }

  // Syncs that are missing at the same place, and with the same message, are
  // one finding.
  void Add(const SuggestedFix& fix, ProgramFinding finding) {
    std::size_t index = findings_.size();
    if (!fix.sync_description.empty()) {
      index = by_trigger_
                  .try_emplace(absl::StrCat(fix.trigger,
                                            MessagePattern(finding.message)),
                               index)
                  .first->second;
    }
    by_cause_[fix.cause_key] = index;
    if (index == findings_.size())
      return findings_.push_back(std::move(finding));
    ProgramFinding& same = findings_[index];
    AddCounts(finding, &same);
    same.states = std::min(same.states, same.checked);
    finding.fix.what = absl::StrCat(same.fix.what, "; ", finding.fix.what);
    same.fix = finding.fix;
  }

  // Failed states on each file system, and as the last element on any.
  std::vector<std::size_t> FailureTotals() const {
    std::vector<std::size_t> all;
    for (const auto& [crash, message] : run_.states.failed)
      all.push_back(crash);
    std::vector<std::size_t> totals(runner_.search_options().profiles.size());
    if (!all.empty()) totals = CountFailures(all).states_by_profile;
    totals.push_back(all.size());
    return totals;
  }

  absl::Status RetestWithSyncs(RecordingEdit syncs, ProgramFinding* finding) {
    const std::vector<std::size_t> before = FailureTotals();
    std::vector<ProgramFinding> others;
    for (const auto& [key, failed] : UnexplainedGroups())
      others.push_back(CountFailures(failed));
    ApplyEdit(std::move(syncs), &run_.recording);
    WR_ASSIGN_OR_RETURN(
        run_.states,
        SearchAndCheck(run_.recording, run_.acknowledgements,
                       runner_.search_options(),
                       {.budget = budget_.Fraction(70),
                        .max_states = runner_.options().max_states},
                       &runner_.verifier()));
    TestedSync& fix = finding->fix;
    fix.checked = run_.states.checked();
    fix.failed = run_.states.failed.size();
    fix.complete = run_.states.complete;
    fix.with_earlier_fixes = std::exchange(has_fixes_, true);
    if (!fix.complete) {
      not_retested_.insert(not_retested_.end(), others.begin(), others.end());
      return absl::OkStatus();
    }
    const std::vector<std::size_t> after = FailureTotals();
    for (std::size_t i = 0; i < after.size(); ++i) {
      std::size_t& count = i + 1 == after.size()
                               ? finding->states
                               : finding->states_by_profile[i];
      count = std::max(count, before[i] - std::min(before[i], after[i]));
    }
    finding->states = std::min(finding->states, finding->checked);
    return absl::OkStatus();
  }

  // Counts the failures with a finding that has their message and no sync.
  void AddUnexplained(const ProgramFinding& failures) {
    for (std::size_t i = first_finding_; i < findings_.size(); ++i) {
      if (findings_[i].fix.what.empty() &&
          MessagePattern(findings_[i].message) ==
              MessagePattern(failures.message)) {
        return AddCounts(failures, &findings_[i]);
      }
    }
    findings_.push_back(failures);
  }

  ProgramRunner& runner_;
  TestedRun& run_;
  const Budget budget_;
  std::vector<ProgramFinding>& findings_;
  const std::size_t checked_;               // states, before any fix
  const std::size_t first_finding_;         // the first finding of this run
  std::set<std::string> reported_;          // kinds of messages of earlier runs
  std::set<std::string> explained_groups_;  // groups that belong to a finding
  // Indexes of `findings_`.
  std::map<std::string, std::size_t> by_cause_;
  std::map<std::string, std::size_t> by_trigger_;
  bool has_fixes_ = false;
  // Failures that an incomplete retest may not have reached.
  std::vector<ProgramFinding> not_retested_;
};

}  // namespace

absl::Status FindCauses(ProgramRunner* runner, TestedRun* run, Budget budget,
                        std::vector<ProgramFinding>* findings) {
  return CauseFinder(runner, run, budget, findings).Run();
}

ProgramFinding FindingOf(const CheckedStates& states,
                         const std::vector<std::size_t>& failed,
                         std::size_t profiles) {
  ProgramFinding finding;
  finding.message = states.failed.at(failed.front());
  finding.needs_power_loss = states.crashes[failed.front()].lost_unit_count > 0;
  finding.states = failed.size();
  finding.checked = states.checked();
  finding.states_by_profile.resize(profiles);
  for (const std::size_t i : failed) {
    for (std::size_t p = 0; p < profiles; ++p) {
      finding.states_by_profile[p] +=
          states.crashes[i].file_system_mask >> p & 1;
    }
  }
  return finding;
}

}  // namespace wringer::sim
