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
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"

namespace wringer::cli {
namespace {

using reports::PadRight;

struct Row {
  Nanos at = 0;
  std::string what;
  std::string who;
  std::string note;
};

std::string AtText(Nanos at) {
  return absl::StrCat("at ", sim::DurationText(at));
}

std::string OperationText(const sim::ScriptedOp& op) {
  const Slice verb = settings::NameOf(op.kind);
  switch (op.kind) {
    case sim::ScriptKind::kPut:
    case sim::ScriptKind::kCas:
      return absl::StrCat(verb, " k", op.key, " = v", op.id);
    case sim::ScriptKind::kMerge:
    case sim::ScriptKind::kTransfer:
    case sim::ScriptKind::kMulti:
    case sim::ScriptKind::kPair:
    case sim::ScriptKind::kLock:
      return absl::StrCat(verb, " ", op.id);
    case sim::ScriptKind::kGet:
    case sim::ScriptKind::kScan:
    case sim::ScriptKind::kDelete:
      break;
  }
  return absl::StrCat(verb, " k", op.key);
}

std::string VictimText(const sim::FaultSpec& fault) {
  std::vector<std::string> names;
  const auto add = [&](const std::vector<sim::Target>& targets,
                       const char* before) {
    for (const sim::Target& target : targets) {
      names.push_back(absl::StrCat(before, sim::TargetName(target)));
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

std::string FaultText(const sim::FaultSpec& fault) {
  std::string text =
      absl::StrCat(settings::NameOf(fault.kind), " ", VictimText(fault));
  if (fault.duration) {
    absl::StrAppend(&text, " for ", sim::DurationText(fault.duration->high));
  }
  return text;
}

std::vector<Row> RowsOf(const ShrinkStory& story) {
  std::vector<Row> rows;
  const sim::Scenario& s = story.shrunk.scenario;
  const sim::Tolerance& t = story.tolerance;
  for (std::size_t i = 0; i < s.workload.script.size(); ++i) {
    const sim::ScriptedOp& op = s.workload.script[i];
    Row row{op.at, OperationText(op), absl::StrCat("client ", op.client), ""};
    if (i < t.operations.size()) {
      row.note = sim::RangeText(t.operations[i], op.at);
    }
    if (i < t.any_value.size() && t.any_value[i]) {
      row.note += row.note.empty() ? "any value size" : "; any value size";
    }
    rows.push_back(std::move(row));
  }
  for (std::size_t i = 0; i < s.faults.timeline.size(); ++i) {
    const sim::FaultSpec& fault = s.faults.timeline[i];
    const bool timed = fault.trigger.kind == sim::FaultTrigger::Kind::kAt;
    Row row{timed ? fault.trigger.at : 0, FaultText(fault),
            absl::StrCat("[", fault.id, "]"), ""};
    if (timed && i < t.faults.size()) {
      row.note = sim::RangeText(t.faults[i], fault.trigger.at);
    } else if (fault.trigger.kind == sim::FaultTrigger::Kind::kCall) {
      const sim::FaultTrigger& trigger = fault.trigger;
      row.at = trigger.from.value_or(0);
      row.note = absl::StrCat(
          "triggered by a later syscall: ", trigger.text, " ", trigger.file,
          trigger.after == 0
              ? ""
              : ", delayed by " + sim::DurationText(trigger.after));
    } else if (fault.trigger.kind == sim::FaultTrigger::Kind::kLog) {
      row.at = fault.trigger.from.value_or(0);
      row.note =
          absl::StrCat("triggered by a later log line: ", fault.trigger.text);
    } else if (sim::WaitsForFault(fault.trigger)) {
      const std::string first = absl::StrCat("[", fault.trigger.fault, "]");
      const bool ends = fault.trigger.kind == sim::FaultTrigger::Kind::kEnd;
      for (const Row& earlier : rows) {
        if (earlier.who == first) row.at = earlier.at + fault.trigger.after;
      }
      row.note = absl::StrCat(sim::DurationText(fault.trigger.after), " after ",
                              first, ends ? " ends" : " begins");
    } else if (!timed) {
      row.note = "when its trigger fires";
    }
    rows.push_back(std::move(row));
  }
  absl::c_sort(rows, [](const Row& a, const Row& b) {
    return std::tie(a.at, a.who, a.what) < std::tie(b.at, b.who, b.what);
  });
  return rows;
}

std::string FaultKinds(const std::vector<sim::FaultSpec>& faults) {
  std::map<std::string, int> counts;
  for (const sim::FaultSpec& fault : faults) {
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
std::string Folded(const std::string& text, const std::string& lead,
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

std::string SeedsText(const sim::Tolerance& tolerance) {
  if (tolerance.seeds_tried == 0) return "";
  return absl::StrCat("Fails with ", tolerance.seeds_failing, " of ",
                      tolerance.seeds_tried, " other seeds.");
}

// Makes the failure the expected violation, and removes the expectations that
// contradict it.
void ExpectFailure(const ShrinkStory& story, sim::ExpectSpec* expect) {
  expect->violation = story.failure.id;
  expect->also = story.besides;
  if (story.failure.id == "safety/lost-ack" ||
      absl::c_linear_search(story.besides, "safety/lost-ack")) {
    expect->lost_acks.reset();
  }
  if (story.failure.id == "safety/non-linearizable" &&
      expect->consistency == sim::Consistency::kLinearizable) {
    expect->consistency.reset();
  }
}

// The original scenario may expect violations other than the failure. Removes
// each one that the shrunk run does not show, because a missing expected
// violation fails a run.
void KeepAllowedViolations(const ShrinkStory& story, sim::ExpectSpec* expect) {
  const auto violation = std::exchange(expect->violation, std::nullopt);
  const auto also = std::exchange(expect->also, {});
  for (const std::string& id : story.besides) {
    if (id != violation && !absl::c_linear_search(also, id)) continue;
    if (expect->violation) {
      expect->also.push_back(id);
    } else {
      expect->violation = id;
    }
  }
}

}  // namespace

std::string NeededText(const ShrinkStory& story) {
  std::string out;
  std::size_t widest = 0;
  const std::vector<Row> rows = RowsOf(story);
  for (const Row& row : rows) {
    widest = std::max(widest, row.what.size());
  }
  for (const Row& row : rows) {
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
  for (const sim::ChangedSetting& setting :
       sim::ChangedSettings(story.shrunk.scenario)) {
    settings.push_back(absl::StrCat(setting.path, " = ", setting.value));
  }
  if (settings.empty()) return out;
  return absl::StrCat(
      out, "\n",
      Folded(
          absl::StrCat(story.shrunk.complete ? "Needed: " : "Possibly needed: ",
                       absl::StrJoin(settings, ", "), "."),
          "", "  "));
}

std::string NotNeededText(const ShrinkStory& story) {
  const sim::ShrinkResult& r = story.shrunk;
  std::vector<std::string> parts;
  if (!r.faults_dropped.empty()) {
    parts.push_back(
        absl::StrCat(Counted(r.faults_dropped.size(), "other fault"), " (",
                     FaultKinds(r.faults_dropped), ")"));
  }
  if (r.before.nodes > r.after.nodes) {
    parts.push_back(absl::StrCat(r.before.nodes - r.after.nodes, " of ",
                                 r.before.nodes, " nodes"));
  }
  for (const sim::ChangedSetting& setting : r.settings_dropped) {
    parts.push_back(absl::StrCat(setting.path, " = ", setting.value));
  }
  for (const std::string& mutant : r.mutants_dropped) {
    parts.push_back(absl::StrCat("planted ", mutant));
  }
  if (!story.tolerance.engines.empty()) {
    parts.push_back(absl::StrCat("this storage engine (it also fails with ",
                                 absl::StrJoin(story.tolerance.engines, ", "),
                                 ")"));
  }
  std::string out;
  if (!parts.empty()) {
    out = Folded(absl::StrCat("Not needed: ", absl::StrJoin(parts, ", "), "."),
                 "", "  ");
  }
  const std::string seeds = SeedsText(story.tolerance);
  return seeds.empty() ? out : absl::StrCat(out, seeds, "\n");
}

sim::Scenario RegressionScenario(const ShrinkStory& story) {
  sim::Scenario s = story.shrunk.scenario;
  const std::string kind =
      story.failure.id.substr(story.failure.id.find('/') + 1);
  s.name = absl::StrCat("Shrunk: ", kind, " (", story.failure.fingerprint, ")");
  s.about = story.failure.summary;
  s.tags = {"shrunk"};
  s.matrix.reset();
  s.capsule.reset();
  s.regression.reset();
  // A scenario with one replica must not expect convergence.
  if (sim::TraitsOf(s).one_copy) s.expect.converges.reset();
  if (!s.mutants.empty() || s.expect.violation == story.failure.id) {
    s.tags.push_back("planted");
    ExpectFailure(story, &s.expect);
    return s;
  }
  s.tags.push_back("regression");
  KeepAllowedViolations(story, &s.expect);
  // A file cannot have both [regression] and expect.violation.
  if (s.expect.violation) return s;
  s.regression = sim::RegressionSpec{
      .violation = story.failure.id,
      .found = absl::StrCat("seed ", sim::SeedText(story.seed), ", ",
                            sim::Build().commit),
      .fixed_in = ""};
  return s;
}

std::string RegressionToml(const ShrinkStory& story) {
  const sim::Scenario scenario = RegressionScenario(story);
  std::string out = Folded(
      absl::StrCat(story.failure.id, ": ", story.failure.summary), "# ", "# ");
  absl::StrAppend(&out, "#\n");
  const auto comment = [&out](const std::string& text) {
    for (const Slice line : absl::StrSplit(text, '\n')) {
      absl::StrAppend(&out, line.empty() ? "#" : "# ", line, "\n");
    }
  };
  comment(NeededText(story));
  if (!story.what_happened.empty()) comment(story.what_happened);
  comment(NotNeededText(story));
  absl::StrAppend(
      &out,
      Folded(absl::StrCat("Shrunk by wringer from ", story.path,
                          ", whose seed was ", sim::SeedText(story.seed),
                          ", in ", Counted(story.shrunk.runs, "run"),
                          story.shrunk.complete ? "." : "; stopped early."),
             "# ", "# "),
      sim::DumpDifferences(scenario));
  return out;
}

}  // namespace wringer::cli
