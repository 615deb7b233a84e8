// Writes the summary of a sweep as JSON, Markdown, JUnit and GitHub
// annotations.
#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "reports/history/json_writer.h"
#include "reports/render/annotations.h"
#include "reports/render/junit.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/report/sweep_functions.h"
#include "sim/campaign/report/sweep_properties.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/cli/terminal.h"
#include "sim/explain/report/bug_report.h"
#include "sim/explain/report/program.h"

namespace wringer::cli {
namespace {

using reports::JsonWriter;
using sim::ComparedKind;
using sim::KindStatus;
using sim::Tally;

constexpr std::size_t kMarkdownKinds = 50;

void WriteKinds(const sim::SweepOutcome& o, JsonWriter* json) {
  json->Key("kinds").Array();
  for (const ComparedKind& listed : o.kinds) {
    const sim::FailureKind& kind = listed.kind;
    json->Object().Field("name", kind.Name());
    json->Field("status", sim::KindStatusName(listed.status));
    json->Field("violation", kind.violation);
    json->Field("fingerprint", kind.fingerprint);
    json->Field("rule", kind.rule).Field("role", kind.role);
    json->Field("phase", kind.phase).Field("count", kind.count);
    json->Field("scenario", kind.scenario);
    json->Field("seed", sim::SeedText(kind.seed));
    json->Key("digest").Hex(kind.digest);
    json->Field("summary", kind.summary).Field("message", kind.message);
    json->Field("circumstance", kind.circumstance).Key("examples").Array();
    for (const sim::FailureExample& example : kind.examples) {
      json->Object().Field("scenario", example.scenario);
      json->Field("seed", sim::SeedText(example.seed));
      json->Field("severity", example.severity);
      json->Field("summary", example.summary).End();
    }
    json->End();
    const auto replay = o.replays.find(listed.Id());
    if (replay != o.replays.end()) {
      json->Field("repro", replay->second);
    }
    json->End();
  }
  json->End();
}

void WriteCoverage(const sim::SweepOutcome& o, JsonWriter* json) {
  json->Key("faults").Object();
  for (const auto& [kind, n] : o.tally->faults) {
    json->Key(kind).Object().Field("planned", n.planned);
    json->Field("fired", n.fired).Field("effective", n.effective);
    json->Field("masked", n.masked).End();
  }
  json->End().Key("judged").Object();
  for (const auto& [model, judged] : o.tally->judged) {
    json->Key(model).Object().Field("runs", judged.runs);
    json->Field("share_ppm", judged.share()).End();
  }
  json->End().Key("sites").Object();
  for (const auto& [site, faults] : o.tally->sites) json->Field(site, faults);
  json->End();
  if (!o.tally->programs.empty())
    WriteFunctions(*o.tally, &json->Key("programs"));
  json->Key("marks").Object();
  for (const auto& [mark, runs] : o.tally->marks) json->Field(mark, runs);
  json->End();
  std::size_t possible = 0;
  json->Field("marks_not_reached",
              sim::MarksNotReached(*o.plan, *o.tally, &possible));
  json->Key("checks").Object();
  for (const auto& [check, count] : o.tally->checks) {
    json->Key(check).Object().Field("runs", count.runs);
    json->Field("tested", count.tested).End();
  }
  json->End().Key("waivers").Object();
  for (const auto& [waiver, runs] : o.tally->waivers) json->Field(waiver, runs);
  json->End().Key("caveats").Object();
  for (const auto& [caveat, runs] : o.tally->caveats) json->Field(caveat, runs);
  json->End();
  json->Field("untested_scenarios", o.untested);
  json->Field("unreached_mutants", o.unreached);
  json->Key("missed_steps").Array();
  for (const sim::StepCoverage& step : o.steps) {
    json->Object().Field("scenario", step.file).Field("step", step.id);
    json->Field("happened", step.happened).Field("runs", step.runs);
    json->Field("reason", step.reason).End();
  }
  json->End().Key("mutants").Object();
  for (const auto& [mutant, runs] : o.tally->mutants) json->Field(mutant, runs);
  json->End();
}

// Returns the first failure bucket that makes the scenario at `path` fail,
// with a run of this scenario as its example.
std::optional<ComparedKind> BlamedKind(const sim::SweepOutcome& o,
                                       const std::string& path) {
  for (const ComparedKind& listed : o.kinds) {
    const bool counts =
        listed.status == KindStatus::kNew ||
        (listed.status == KindStatus::kOngoing && !o.baseline_asked);
    if (!counts) continue;
    if (listed.kind.scenario == path) return listed;
    for (const sim::FailureKind& place : listed.kind.places) {
      if (place.scenario != path) continue;
      return ComparedKind{listed.status, place, listed.new_elsewhere};
    }
  }
  return std::nullopt;
}

reports::JUnitCase CaseOf(const sim::SweepOutcome& o,
                          const sim::PlannedScenario& planned) {
  reports::JUnitCase c;
  c.name = planned.path;
  c.group = "wringer";
  const auto ran = o.tally->scenarios.find(planned.path);
  if (ran == o.tally->scenarios.end()) {
    c.skipped = "no run within the budget";
    return c;
  }
  c.real_ns = ran->second.real_ns;
  c.properties = {{"runs", absl::StrCat(ran->second.runs)},
                  {"failed", absl::StrCat(ran->second.failed)}};
  if (ran->second.expected > 0) {
    c.properties.push_back(
        {"expected_violations", absl::StrCat(ran->second.expected)});
  }
  if (const auto listed = BlamedKind(o, planned.path)) {
    const sim::FailureKind& kind = listed->kind;
    c.failure = absl::StrCat(kind.violation, ": ", kind.summary);
    c.failure_type = kind.violation;
    c.failure_text = KindStory(o, *listed);
    c.properties.push_back({"seed", sim::SeedText(kind.seed)});
    c.properties.push_back({"digest", absl::StrFormat("%016x", kind.digest)});
    c.properties.push_back({"fingerprint", kind.fingerprint});
  } else if (ran->second.inconclusive > 0) {
    c.skipped =
        absl::StrCat(sim::Plural(ran->second.inconclusive, "inconclusive run"));
  } else {
    for (const std::string& gap : NotTested(o)) {
      if (absl::StartsWith(gap, planned.path + ": ")) c.skipped = gap;
    }
  }
  return c;
}

// Returns a test case for failures that belong to no single scenario, such as a
// fault without effect, a missed mark or an incomplete sweep.
reports::JUnitCase SelfTestCase(const sim::SweepOutcome& o) {
  reports::JUnitCase c;
  c.name = "self-test";
  c.group = "wringer";
  for (const std::string& problem : CoverageGaps(o)) {
    absl::StrAppend(&c.failure_text, problem, "\n");
  }
  for (const std::string& name : o.unstable) {
    absl::StrAppend(&c.failure_text, name, " is not deterministic\n");
  }
  if (o.interrupted) c.failure_text += "the sweep was interrupted\n";
  if (!o.lost.empty()) {
    absl::StrAppend(&c.failure_text, sim::Plural(o.lost.size(), "run"),
                    " lost\n");
  }
  for (const sim::Part& part : o.missing) {
    absl::StrAppend(&c.failure_text, "part ", part.number, " is missing\n");
  }
  if (o.tally->runs == 0) c.failure_text += "no runs were executed\n";
  // CI systems show skipped cases as a success, but such a sweep is none.
  if (c.failure_text.empty() && o.exit_code() == sim::kInconclusive) {
    c.failure_text =
        absl::StrCat("the sweep is inconclusive: ", SweepCounts(o), "\n");
    for (const std::string& gap : NotTested(o)) {
      absl::StrAppend(&c.failure_text, "not tested: ", gap, "\n");
    }
  }
  if (!c.failure_text.empty()) {
    c.failure = SweepVerdict(o);
    c.failure_type = "self-test";
  }
  return c;
}

}  // namespace

std::string SweepJson(const sim::SweepOutcome& o) {
  const Tally& t = *o.tally;
  std::string out;
  JsonWriter json(&out);
  json.Object().Field("format", "wringer-sweep-1");
  json.Field("build", sim::BuildId());
  json.Field("passed", o.exit_code() == sim::kHeld);
  json.Field("exit_code", std::int64_t{o.exit_code()});
  json.Field("runs", t.runs).Field("resumed", o.resumed);
  json.Field("failed", t.failed).Field("inconclusive", t.inconclusive);
  json.Field("untested", t.untested).Field("expected_violations", t.expected);
  json.Field("events", t.events).Field("operations", t.operations);
  json.Field("simulated_ns", t.simulated_ns);
  WriteKinds(o, &json);
  WriteCoverage(o, &json);
  WriteProperties(o, &json);
  json.Field("without_effect", o.without_effect);
  json.Field("marks_missed", o.marks_missed);
  json.Field("notes", SweepCaveats(o));
  json.Field("not_deterministic", o.unstable);
  json.Field("lost", std::uint64_t{o.lost.size()});
  json.Key("missing_parts").Array();
  for (const sim::Part& part : o.missing) json.Uint(part.number);
  json.End();
  json.Key("environment").Object().Field("real_ns", o.real_ns);
  json.Field("runs_real_ns", t.real_ns).Field("runs_cpu_ns", t.cpu_ns);
  json.Field("workers", std::int64_t{o.workers});
  json.Field("results", o.folder);
  json.Field("baseline", o.baseline).End().End();
  return out;
}

std::string SweepMarkdown(const sim::SweepOutcome& o) {
  const Tally& t = *o.tally;
  std::string text =
      absl::StrCat("### wringer sweep: ", SweepVerdict(o), "\n\n",
                   sim::Plural(t.runs, "run"), ", ", SweepCounts(o), "; ",
                   SweepSpeed(o), "; build ", sim::Build().commit, "\n");
  for (const std::string& problem : CoverageGaps(o)) {
    absl::StrAppend(&text, "\nFailed: ", sim::Prose(problem), "\n");
  }
  for (const std::string& gap : NotTested(o)) {
    absl::StrAppend(&text, "\nNot tested: ", gap, "\n");
  }
  for (const std::string& caveat : SweepCaveats(o)) {
    absl::StrAppend(&text, "\nNote: ", caveat, "\n");
  }
  if (!o.kinds.empty()) {
    absl::StrAppend(&text, "\n| | bucket | seen | summary | to reproduce |\n",
                    "|---|---|---|---|---|\n");
  }
  const std::size_t shown = std::min(o.kinds.size(), kMarkdownKinds);
  for (std::size_t i = 0; i < shown; ++i) {
    const ComparedKind& listed = o.kinds[i];
    const auto replay = o.replays.find(listed.Id());
    const auto cell = [](Slice words) {
      return absl::StrReplaceAll(words, {{"|", "\\|"}});
    };
    absl::StrAppend(&text, "| ", sim::KindStatusName(listed.status), " | ",
                    listed.kind.Name(), " | ", listed.kind.count, "x | ",
                    sim::Prose(listed.kind.summary), " | ",
                    replay == o.replays.end()
                        ? ""
                        : absl::StrCat("`", cell(replay->second), "`"),
                    " |\n");
  }
  if (o.kinds.size() > shown) {
    absl::StrAppend(&text, "\nand ", o.kinds.size() - shown, " more\n");
  }
  return text + PropertiesMarkdown(o);
}

std::string SweepJUnit(const sim::SweepOutcome& o) {
  reports::JUnitSuite suite;
  suite.name = "wringer sweep";
  suite.real_ns = o.real_ns;
  suite.properties = {{"build", sim::BuildId()}};
  for (const sim::PlannedScenario& planned : o.plan->scenarios()) {
    suite.cases.push_back(CaseOf(o, planned));
  }
  suite.cases.push_back(SelfTestCase(o));
  return reports::JUnitXml(suite);
}

std::string SweepAnnotations(const sim::SweepOutcome& o) {
  std::vector<reports::Annotation> notes;
  for (const ComparedKind& listed : o.kinds) {
    if (listed.status == KindStatus::kGone) continue;
    reports::Annotation note;
    const bool blamed = listed.status == KindStatus::kNew || !o.baseline_asked;
    note.level = blamed ? "error" : "warning";
    note.title = listed.kind.Name();
    note.text = KindStory(o, listed);
    note.file = listed.kind.scenario;
    notes.push_back(std::move(note));
  }
  const reports::JUnitCase self_test = SelfTestCase(o);
  if (!self_test.failure.empty()) {
    reports::Annotation note;
    note.title = "wringer self-test";
    note.text = self_test.failure_text;
    notes.push_back(std::move(note));
  }
  return reports::GithubAnnotations(notes);
}

}  // namespace wringer::cli
