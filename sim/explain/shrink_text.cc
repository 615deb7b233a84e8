#include "sim/explain/shrink_text.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "sim/explain/report/program.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/triage/signature.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::PadRight;

struct StoryRow {
  Nanos at = 0;
  std::string what;
  std::string who;
  std::string note;
};

std::string AtText(Nanos at) {
  return at == kNever ? "" : absl::StrCat("at ", DurationText(at));
}

std::string OperationText(const ScriptedOp& op) {
  const Slice verb = settings::NameOf(op.kind);
  switch (op.kind) {
    case ScriptKind::kPut:
    case ScriptKind::kCas:
      return absl::StrCat(verb, " k", op.key, " = v", op.id);
    case ScriptKind::kMerge:
    case ScriptKind::kTransfer:
    case ScriptKind::kMulti:
    case ScriptKind::kPair:
    case ScriptKind::kLock:
      return absl::StrCat(verb, " ", op.id);
    case ScriptKind::kGet:
    case ScriptKind::kScan:
    case ScriptKind::kDelete:
      break;
  }
  return absl::StrCat(verb, " k", op.key);
}

std::string FaultTargetsText(const FaultSpec& fault) {
  std::vector<std::string> names;
  const auto add = [&](const std::vector<Target>& targets, const char* before) {
    for (const Target& target : targets) {
      names.push_back(absl::StrCat(before, TargetName(target)));
      before = "";
    }
  };
  add(fault.nodes, "");
  for (const auto& side : fault.partition.sides) add(side, "| ");
  add(fault.partition.isolate, "isolates ");
  add(fault.partition.except, "except ");
  if (fault.partition.bridge) add({*fault.partition.bridge}, "bridged by ");
  add(fault.partition.from, "from ");
  add(fault.partition.to, "to ");
  add(fault.link.between, "between ");
  add(fault.link.from, "from ");
  add(fault.link.to, "to ");
  return absl::StrJoin(names, " ");
}

// `load_left` is the rest of the load when the fault begins.
std::string FaultText(const FaultSpec& fault, Nanos load_left) {
  std::string text =
      absl::StrCat(settings::NameOf(fault.kind), " ", FaultTargetsText(fault));
  if (fault.duration && fault.duration->high > load_left) {
    text += " until the load ends";
  } else if (fault.duration) {
    absl::StrAppend(&text, " for ", DurationText(fault.duration->high));
  }
  return text;
}

std::vector<StoryRow> RowsOf(const ShrinkReport& story) {
  std::vector<StoryRow> rows;
  const Scenario& s = story.shrunk.scenario;
  const Tolerance& t = story.tolerance;
  for (std::size_t i = 0; i < s.workload.script.size(); ++i) {
    const ScriptedOp& op = s.workload.script[i];
    StoryRow row{op.at, OperationText(op), absl::StrCat("client ", op.client),
                 ""};
    if (i < t.operation_times.size()) {
      row.note = RangeText(t.operation_times[i], op.at);
    }
    if (i < t.fails_with_any_size.size() && t.fails_with_any_size[i]) {
      row.note += row.note.empty() ? "any value size" : "; any value size";
    }
    rows.push_back(std::move(row));
  }
  for (std::size_t i = 0; i < s.faults.timeline.size(); ++i) {
    const FaultSpec& fault = s.faults.timeline[i];
    const bool timed = fault.trigger.kind == FaultTrigger::Kind::kAt;
    const auto fired = story.trial.fired_faults.find(fault.id);
    const Nanos at = fired != story.trial.fired_faults.end() ? fired->second.at
                     : timed                                 ? fault.trigger.at
                                                             : kNever;
    StoryRow row{at,
                 FaultText(fault, at == kNever ? kNever : s.run.length - at),
                 absl::StrCat("[", fault.id, "]"), ""};
    if (timed && i < t.fault_times.size()) {
      row.note = RangeText(t.fault_times[i], fault.trigger.at);
    } else if (fault.trigger.kind == FaultTrigger::Kind::kCall) {
      const FaultTrigger& trigger = fault.trigger;
      row.note = absl::StrCat(
          "triggered by a syscall: ", trigger.text, " ", trigger.file,
          trigger.after == 0 ? ""
                             : ", delayed by " + DurationText(trigger.after));
    } else if (fault.trigger.kind == FaultTrigger::Kind::kLog) {
      row.note = absl::StrCat("triggered by a log line: ", fault.trigger.text);
    } else if (WaitsForFault(fault.trigger)) {
      const std::string first = absl::StrCat("[", fault.trigger.fault, "]");
      const bool ends = fault.trigger.kind == FaultTrigger::Kind::kFaultEnd;
      row.note = absl::StrCat(DurationText(fault.trigger.after), " after ",
                              first, ends ? " ends" : " begins");
    } else if (!timed) {
      row.note = "when its trigger fires";
    }
    rows.push_back(std::move(row));
  }
  absl::c_sort(rows, [](const StoryRow& a, const StoryRow& b) {
    return std::tie(a.at, a.who, a.what) < std::tie(b.at, b.who, b.what);
  });
  return rows;
}

std::string FaultKinds(const std::vector<FaultSpec>& faults) {
  std::map<std::string, int> counts;
  for (const FaultSpec& fault : faults) {
    ++counts[std::string(settings::NameOf(fault.kind))];
  }
  std::vector<std::string> parts;
  for (const auto& [kind, count] : counts) {
    parts.push_back(count == 1 ? kind : absl::StrCat(count, " x ", kind));
  }
  return absl::StrJoin(parts, ", ");
}

// `text` wrapped to 78 columns. The first line starts with `lead`, all others
// with `next`.
std::string WrapText(const std::string& text, const std::string& lead,
                     const std::string& next) {
  std::string out;
  std::string line = lead;
  bool empty = true;
  for (const Slice word : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    if (!empty && line.size() + 1 + word.size() > 78) {
      absl::StrAppend(&out, line, "\n");
      line = next;
      empty = true;
    }
    absl::StrAppend(&line, empty ? "" : " ", word);
    empty = false;
  }
  return absl::StrCat(out, line, "\n");
}

std::string SeedsText(const Tolerance& tolerance) {
  if (tolerance.seeds_tried == 0) return "";
  return absl::StrCat("Fails with ", tolerance.seeds_failing, " of ",
                      tolerance.seeds_tried, " other seeds.");
}

// Makes the failure the expected violation, and removes the expectations that
// contradict it.
void ExpectFailure(const ShrinkReport& story, ExpectSpec* expect) {
  expect->violation = story.failure.signature.rule;
  expect->also = story.other_violations;
  if (story.failure.signature.rule ==
          ViolationIdOf(reports::FindingKind::kLostAck) ||
      absl::c_linear_search(story.other_violations, "safety/lost-ack")) {
    expect->lost_acks.reset();
  }
  if (story.failure.signature.rule ==
          ViolationIdOf(reports::FindingKind::kNonLinearizable) &&
      expect->consistency == Consistency::kLinearizable) {
    expect->consistency.reset();
  }
}

// The original scenario may expect violations other than the failure. Removes
// each one that the shrunk run does not show, because a missing expected
// violation fails a run.
void KeepAllowedViolations(const ShrinkReport& story, ExpectSpec* expect) {
  const auto violation = std::exchange(expect->violation, std::nullopt);
  const auto also = std::exchange(expect->also, {});
  for (const std::string& id : story.other_violations) {
    if (id != violation && !absl::c_linear_search(also, id)) continue;
    if (expect->violation) {
      expect->also.push_back(id);
    } else {
      expect->violation = id;
    }
  }
}

}  // namespace

std::string NeededStepsText(const ShrinkReport& story) {
  std::string out;
  std::size_t widest = 0;
  const std::vector<StoryRow> rows = RowsOf(story);
  for (const StoryRow& row : rows) {
    widest = std::max(widest, row.what.size());
  }
  for (const StoryRow& row : rows) {
    absl::StrAppend(&out, "  ",
                    PadRight(row.what, std::min<std::size_t>(widest, 44)), "  ",
                    PadRight(row.who, 10), "  ", PadRight(AtText(row.at), 12),
                    "  ", row.note, "\n");
  }
  if (story.failure.missed_limit()) {
    return out +
           "\nThe design and the load were not shrunk, because the limit in "
           "[expect] depends on them.\n";
  }
  std::vector<std::string> settings;
  for (const ChangedSetting& setting : ChangedSettings(story.shrunk.scenario)) {
    settings.push_back(absl::StrCat(setting.path, " = ", setting.value));
  }
  if (settings.empty()) return out;
  return absl::StrCat(out, "\n",
                      WrapText(absl::StrCat("Remaining settings: ",
                                            absl::StrJoin(settings, ", "), "."),
                               "", "  "));
}

std::string NotNeededText(const ShrinkReport& story) {
  const ShrinkResult& r = story.shrunk;
  std::vector<std::string> parts;
  if (!r.faults_dropped.empty()) {
    parts.push_back(
        absl::StrCat(Pluralize(r.faults_dropped.size(), "other fault"), " (",
                     FaultKinds(r.faults_dropped), ")"));
  }
  if (r.before.nodes > r.after.nodes) {
    parts.push_back(absl::StrCat(r.before.nodes - r.after.nodes, " of ",
                                 r.before.nodes, " nodes"));
  }
  for (const ChangedSetting& setting : r.settings_dropped) {
    parts.push_back(absl::StrCat(setting.path, " = ", setting.value));
  }
  for (const std::string& mutant : r.mutants_dropped) {
    parts.push_back(absl::StrCat("planted ", mutant));
  }
  if (!story.tolerance.failing_engines.empty()) {
    parts.push_back(absl::StrCat(
        "this storage engine (it also fails with ",
        absl::StrJoin(story.tolerance.failing_engines, ", "), ")"));
  }
  std::string out;
  if (!parts.empty()) {
    out = WrapText(absl::StrCat("This smaller scenario omits: ",
                                absl::StrJoin(parts, ", "), "."),
                   "", "  ");
  }
  const std::string seeds = SeedsText(story.tolerance);
  return seeds.empty() ? out : absl::StrCat(out, seeds, "\n");
}

Scenario RegressionScenario(const ShrinkReport& story) {
  Scenario s = story.shrunk.scenario;
  s.name = "Shrunk: " + FailureName(story.failure.signature);
  s.about = story.summary;
  s.tags = {"shrunk"};
  s.matrix.reset();
  s.capsule.reset();
  s.regression.reset();
  s.known.reset();
  // A scenario with one replica must not expect convergence.
  if (TraitsOf(s).has_single_copy) s.expect.converges.reset();
  if (!s.mutants.empty() ||
      s.expect.violation == story.failure.signature.rule) {
    s.tags.push_back("planted");
    ExpectFailure(story, &s.expect);
    return s;
  }
  s.tags.push_back("regression");
  KeepAllowedViolations(story, &s.expect);
  // A file cannot have both [regression] and expect.violation.
  if (s.expect.violation) return s;
  s.regression =
      RegressionSpec{.violation = story.failure.signature.rule,
                     .found = absl::StrCat("seed ", SeedText(story.seed), ", ",
                                           GetBuildInfo().commit),
                     .fixed_in = ""};
  return s;
}

std::string RegressionToml(const ShrinkReport& story,
                           const std::vector<std::string>& found_in) {
  Scenario scenario = RegressionScenario(story);
  if (scenario.regression) scenario.regression->scenarios = found_in;
  std::string out =
      WrapText(absl::StrCat(story.failure.signature.rule, ": ", story.summary),
               "# ", "# ");
  absl::StrAppend(&out, "#\n");
  const auto comment = [&out](const std::string& text) {
    for (const Slice line : absl::StrSplit(text, '\n')) {
      absl::StrAppend(&out, line.empty() ? "#" : "# ", line, "\n");
    }
  };
  comment(NeededStepsText(story));
  if (!story.what_happened.empty()) comment(story.what_happened);
  comment(NotNeededText(story));
  absl::StrAppend(
      &out,
      WrapText(absl::StrCat("Shrunk by wringer from ", story.path,
                            ", whose seed was ", SeedText(story.seed),
                            story.shrunk.complete ? "." : "; stopped early."),
               "# ", "# "),
      DumpDifferences(scenario));
  return out;
}

}  // namespace wringer::sim
