// Writes the summary of a sweep as JSON, Markdown, JUnit and GitHub
// annotations.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "reports/history/json_writer.h"
#include "reports/render/annotations.h"
#include "reports/render/bug_report.h"
#include "reports/render/junit.h"
#include "sim/campaign/report/left_out_messages.h"
#include "sim/campaign/report/sweep_functions.h"
#include "sim/campaign/report/sweep_messages.h"
#include "sim/campaign/report/sweep_properties.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/explain/report/program.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

using reports::JsonWriter;

using reports::EscapeMarkdown;

// GitHub refuses a job summary of more than 1 MiB.
constexpr std::size_t kMaxMarkdownFailures = 50;

void WriteBuckets(const SweepOutcome& o, JsonWriter* json) {
  json->Key("buckets").Array();
  for (const SweepFailure& failure : o.failures) {
    const FailureBucket& bucket = *failure.bucket;
    const FailureExample& best = bucket.examples[0];
    json->Object()
        .Field("name", failure.name)
        .Field("violation", bucket.signature.rule);
    json->Field("fingerprint", FingerprintOf(bucket.signature));
    WriteSignature(bucket.signature, &json->Key("signature"));
    json->Field("count", bucket.count).Field("scenario", best.scenario);
    json->Field("seed", SeedText(best.seed)).Key("digest").Hex(best.digest);
    json->Field("summary", best.summary).Field("headline", failure.headline);
    json->Field("directory", failure.directory)
        .Field("repro", failure.replay_command);
    json->Key("examples").Array();
    for (const FailureExample& example : bucket.examples) {
      json->Object().Field("scenario", example.scenario);
      json->Field("seed", SeedText(example.seed))
          .Field("severity", example.severity);
      json->Field("summary", example.summary);
      json->Field("repro", ReplayCommandOf(o, {example.seed, example.scenario}))
          .End();
    }
    json->End().Key("also").Array();
    for (const auto& [signature, runs] : bucket.also) {
      json->Object().Field("name", FailureName(signature));
      WriteSignature(signature, &json->Key("signature"));
      json->Field("count", runs).End();
    }
    json->End().End();
  }
  json->End();
}

void WriteKnownFailures(const SweepOutcome& o, JsonWriter* json) {
  json->Key("known").Array();
  for (const KnownFailureResult& known : o.known) {
    json->Object()
        .Field("file", known.failure->path)
        .Field("reason", known.failure->spec.reason);
    json->Field("runs", known.runs).Field("stale", known.stale);
    json->Field("broad_rules", known.broad_rules).Key("excess");
    if (known.excess) {
      json->Object().Field("scenario", known.excess->scenario);
      json->Field("matched", known.excess->matched)
          .Field("runs", known.excess->runs)
          .End();
    } else {
      json->Null();
    }
    json->End();
  }
  json->End();
}

void WriteEnvironment(const SweepOutcome& o, JsonWriter* json) {
  json->Key("environment").Object().Field("real_ns", o.real_ns);
  json->Field("runs_real_ns", o.tally->real_ns).Key("cpu_ns").Object();
  json->Field("total", o.cpu.total_ns()).Field("runs", o.cpu.runs_ns);
  json->Field("probes", o.cpu.probes_ns).Field("replays", o.cpu.replays_ns);
  json->Field("failures", o.cpu.failures_ns)
      .Field("other", o.cpu.other_ns)
      .End();
  json->Field("workers", std::int64_t{o.workers})
      .Field("results", o.results_directory)
      .End();
}

void WriteCoverage(const SweepOutcome& o, JsonWriter* json) {
  WriteLeftOutFaults(o, json);
  json->Key("faults").Object();
  for (const auto& [kind, n] : o.tally->faults) {
    json->Key(kind).Object().Field("planned", n.planned);
    json->Field("fired", n.fired).Field("effective", n.effective);
    json->Field("masked", n.masked).End();
  }
  json->End().Key("judged").Object();
  for (const auto& [model, judged] : o.tally->judged) {
    json->Key(model).Object().Field("runs", judged.runs);
    json->Field("share_ppm", judged.mean_share_ppm()).End();
  }
  json->End().Key("sites").Object();
  for (const auto& [site, faults] : o.tally->SiteCoverage())
    json->Field(site, faults);
  json->End();
  if (!o.tally->programs.empty())
    WriteFunctions(*o.tally, &json->Key("programs"));
  json->Key("marks").Object();
  for (const auto& [mark, runs] : o.tally->marks) json->Field(mark, runs);
  json->End();
  std::size_t possible = 0;
  json->Field("marks_not_reached",
              MarksNotReached(*o.plan, *o.tally, &possible));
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
  json->Field("untested_scenarios", o.untested_scenarios);
  json->Field("unreached_mutants", o.unreached_mutants);
  json->Key("missed_steps").Array();
  for (const StepCoverage& step : o.missed_steps) {
    json->Object().Field("scenario", step.file).Field("step", step.id);
    json->Field("happened", step.happened).Field("runs", step.runs);
    json->Field("reason", step.reason).End();
  }
  json->End().Key("mutants").Object();
  for (const auto& [mutant, runs] : o.tally->mutants) json->Field(mutant, runs);
  json->End();
}

// For a reader who has the repository, but perhaps not the results directory.
std::string FailureDetails(const SweepOutcome& o, const SweepFailure& failure,
                           const FailureExample& example) {
  const std::string story = StoryText(failure);
  std::string also;
  for (const std::string& other : OtherViolations(*failure.bucket))
    absl::StrAppend(&also, "Also violated: ", other, "\n");
  return absl::StrCat(
      failure.headline, "\nSeen ", OccurrenceText(o, *failure.bucket), "\n",
      also, "\n", story.empty() ? failure.name + "\n" : story,
      "\nRepeat: ", failure.replay_command,
      "\nAs found: ", ReplayCommandOf(o, {example.seed, example.scenario}),
      "\n");
}

void AddFailures(const SweepOutcome& o, const std::string& path,
                 reports::JUnitCase* c) {
  for (const SweepFailure& failure : o.failures) {
    const auto place = failure.bucket->scenarios.find(path);
    if (place == failure.bucket->scenarios.end()) continue;
    const FailureExample& example = place->second.examples[0];
    absl::StrAppend(&c->failure_text, c->failure.empty() ? "" : "\n",
                    FailureDetails(o, failure, example));
    if (!c->failure.empty()) continue;
    c->failure = failure.headline;
    c->failure_type = failure.bucket->signature.rule;
    c->properties.push_back({"seed", SeedText(example.seed)});
    c->properties.push_back(
        {"digest", absl::StrFormat("%016x", example.digest)});
    c->properties.push_back(
        {"fingerprint", FingerprintOf(failure.bucket->signature)});
  }
}

// Empty if the scenario has simply passed.
std::string WhySkipped(const PlannedScenario& planned,
                       const ScenarioTally& ran) {
  if (ran.inconclusive > 0) return Plural(ran.inconclusive, "inconclusive run");
  if (ran.untested == ran.runs)
    return "no run tested anything: " + ran.untested_reason;
  if (ran.known == 0) return "";
  std::string text = absl::StrCat("known failures in ", CountText(ran.known),
                                  " of ", Plural(ran.runs, "run"));
  for (const auto& [path, spec] : planned.known) {
    if (ran.known_by_file.contains(path))
      absl::StrAppend(&text, "; ", path, spec.reason.empty() ? "" : ": ",
                      spec.reason);
  }
  return text;
}

reports::JUnitCase CaseOf(const SweepOutcome& o,
                          const PlannedScenario& planned) {
  reports::JUnitCase c;
  c.name = planned.path;
  c.class_name = "wringer";
  const auto found = o.tally->scenarios.find(planned.path);
  if (found == o.tally->scenarios.end()) {
    c.skip_reason = "no run within the budget";
    return c;
  }
  const ScenarioTally& ran = found->second;
  c.real_ns = ran.real_ns;
  c.properties = {{"runs", absl::StrCat(ran.runs)},
                  {"failed", absl::StrCat(ran.failed)}};
  if (ran.expected > 0)
    c.properties.push_back({"expected_violations", absl::StrCat(ran.expected)});
  AddFailures(o, planned.path, &c);
  if (c.failure.empty()) c.skip_reason = WhySkipped(planned, ran);
  return c;
}

// The test case for what belongs to no single run, such as a fault without
// effect or an incomplete sweep. CI servers show skipped cases as a success, so
// this one also fails for an inconclusive sweep.
reports::JUnitCase SelfTestCase(const SweepOutcome& o) {
  reports::JUnitCase c;
  c.name = "self-test";
  c.class_name = "wringer";
  for (const SweepProblem& problem : SweepProblems(o)) {
    const std::string line = absl::StrCat(problem.label, ": ", problem.text);
    if (c.failure.empty()) c.failure = line;
    absl::StrAppend(&c.failure_text, line, "\n");
  }
  const ExitCode code = o.exit_code();
  if (code != kHeld && code != kFinding) {
    c.failure = SweepVerdict(o);
    absl::StrAppend(&c.failure_text, o.divergence, Plural(o.tally->runs, "run"),
                    ": ", SweepCounts(o), "\n");
  }
  if (!c.failure.empty()) c.failure_type = "self-test";
  return c;
}

// An indented code block, which no text of a program can end.
std::string IndentedBlock(Slice lines) {
  std::string text = "\n";
  for (const Slice line :
       absl::StrSplit(lines, absl::ByAnyChar("\r\n"), absl::SkipEmpty()))
    absl::StrAppend(&text, "    ", line, "\n");
  return text;
}

std::string FailureMarkdown(const SweepOutcome& o,
                            const SweepFailure& failure) {
  const FailureExample& example = failure.bucket->examples[0];
  std::string story = StoryText(failure);
  for (const std::string& other : OtherViolations(*failure.bucket))
    absl::StrAppend(&story, "  Also violated ", other, "\n");
  return absl::StrCat(
      "\n#### ", EscapeMarkdown(failure.headline), "\n\n", failure.name,
      ", seen ", EscapeMarkdown(OccurrenceText(o, *failure.bucket)), ".\n",
      IndentedBlock(story + "  As found      " +
                    ReplayCommandOf(o, {example.seed, example.scenario})));
}

void AddParagraphs(Slice label, const std::vector<std::string>& lines,
                   std::string* text) {
  for (const std::string& line : lines)
    absl::StrAppend(text, "\n", label, ": ", EscapeMarkdown(line), "\n");
}

}  // namespace

std::string SweepJson(const SweepOutcome& o) {
  const Tally& t = *o.tally;
  std::string out;
  JsonWriter json(&out);
  json.Object().Field("format", "wringer-sweep-2");
  json.Field("build", BuildId());
  json.Field("passed", o.exit_code() == kHeld);
  json.Field("exit_code", std::int64_t{o.exit_code()});
  const auto [word, reason] = HeadlineOf(o);
  json.Field("result", word).Field("headline", reason);
  json.Field("runs", t.runs).Field("resumed", o.resumed);
  json.Field("failed", t.failed)
      .Field("known_runs", t.known)
      .Field("inconclusive", t.inconclusive);
  json.Field("slow", t.slow);
  json.Field("untested", t.untested).Field("expected_violations", t.expected);
  json.Field("events", t.events).Field("operations", t.operations);
  json.Field("simulated_ns", t.simulated_ns);
  WriteBuckets(o, &json);
  WriteKnownFailures(o, &json);
  WriteCoverage(o, &json);
  WriteProperties(o, &json);
  json.Field("without_effect", o.without_effect);
  json.Field("marks_missed", o.marks_missed);
  json.Field("notes", SweepNotes(o)).Field("warnings", SweepWarnings(o));
  json.Field("not_deterministic", o.nondeterministic_runs);
  json.Field("lost", std::uint64_t{o.lost.size()});
  json.Key("missing_parts").Array();
  for (const Part& part : o.missing_parts) json.Uint(part.number);
  json.End();
  WriteEnvironment(o, &json);
  json.End();
  return out;
}

std::string SweepMarkdown(const SweepOutcome& o) {
  std::string text = absl::StrCat(
      "### wringer sweep: ", EscapeMarkdown(SweepVerdict(o)), "\n\n",
      Plural(o.tally->runs, "run"), ": ", SweepCounts(o), ". ", SweepTime(o),
      ". Build ", GetBuildInfo().commit, ".\n");
  for (const SweepProblem& problem : SweepProblems(o))
    AddParagraphs(problem.label, {problem.text}, &text);
  AddParagraphs("Warning", SweepWarnings(o), &text);
  AddParagraphs("Known", KnownFailures(o), &text);
  AddParagraphs("Permitted", PermittedViolations(o, /*all=*/false), &text);
  AddParagraphs("Faults left out", LeftOutLines(o), &text);
  AddParagraphs("Note", SweepNotes(o), &text);
  const std::size_t shown = std::min(o.failures.size(), kMaxMarkdownFailures);
  for (std::size_t i = 0; i < shown; ++i)
    text += FailureMarkdown(o, o.failures[i]);
  if (o.failures.size() > shown)
    absl::StrAppend(&text, "\nand ", o.failures.size() - shown, " more\n");
  return text + PropertiesMarkdown(o);
}

std::string SweepJUnit(const SweepOutcome& o) {
  reports::JUnitSuite suite;
  suite.name = "wringer sweep";
  suite.real_ns = o.real_ns;
  suite.properties = {{"build", BuildId()}};
  for (const PlannedScenario& planned : o.plan->scenarios()) {
    suite.cases.push_back(CaseOf(o, planned));
  }
  suite.cases.push_back(SelfTestCase(o));
  return reports::JUnitXml(suite);
}

std::string SweepAnnotations(const SweepOutcome& o) {
  std::vector<reports::Annotation> notes;
  for (const SweepFailure& failure : o.failures) {
    const FailureExample& example = failure.bucket->examples[0];
    const std::string& file = o.plan->Find(example.scenario)->file();
    notes.push_back({"error", failure.name, FailureDetails(o, failure, example),
                     file == kSwarmPath ? "" : file});
  }
  const reports::JUnitCase self_test = SelfTestCase(o);
  if (!self_test.failure.empty())
    notes.push_back({"error", "wringer self-test", self_test.failure_text, ""});
  for (const std::string& warning : SweepWarnings(o))
    notes.push_back({"warning", "wringer", warning, ""});
  return reports::GithubAnnotations(notes);
}

}  // namespace wringer::sim
