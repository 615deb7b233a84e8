#include "reports/render/run_text.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/render/check_lines.h"
#include "reports/render/curves.h"
#include "reports/render/result_json.h"
#include "reports/render/story.h"
#include "reports/report/format_numbers.h"

namespace wringer::reports {
namespace {

struct FaultCounts {
  std::uint64_t planned = 0;
  std::uint64_t fired = 0;
  std::uint64_t effective = 0;
  std::uint64_t masked = 0;
};

FaultCounts CountFaults(const std::vector<ReportFault>& ledger) {
  FaultCounts counts;
  for (const ReportFault& row : ledger) {
    if (row.is_heal()) continue;
    ++counts.planned;
    if (row.fired()) ++counts.fired;
    if (row.result == ReportFault::kEffective) ++counts.effective;
    if (row.result == ReportFault::kMasked) ++counts.masked;
  }
  return counts;
}

// The number of shards at the end of the run, and the shards that moved.
std::string ShardsText(const RunReport& run) {
  if (run.shards.empty()) return "";
  std::size_t now = 0;
  std::string moves;
  for (const ReportShard& shard : run.shards) {
    if (shard.to_ns == run.end_ns) ++now;
    // Find the previous owner of the shard's first key.
    for (const ReportShard& old : run.shards) {
      const bool had = old.to_ns == shard.from_ns && old.group != shard.group &&
                       old.begin <= shard.begin &&
                       (old.end.empty() || shard.begin < old.end);
      if (!had || shard.from_ns == 0) continue;
      absl::StrAppend(&moves, "            ",
                      PadRight(TimestampText(shard.from_ns), 11), shard.keys,
                      " moves from group ", old.group, " to group ",
                      shard.group, "\n");
    }
  }
  return absl::StrCat("  shards    ", now, " at the end",
                      moves.empty() ? "; none moved\n" : "\n", moves);
}

std::string MembersText(const RunReport& run) {
  std::string out;
  for (const ReportMembersChange& change : run.members_changes) {
    absl::StrAppend(&out, out.empty() ? "  members   " : "            ",
                    PadRight(TimestampText(change.at_ns), 11), change.text,
                    "\n");
  }
  return out;
}

std::string CountWithNoun(std::uint64_t count, Slice noun) {
  return absl::StrCat(CountText(count), " ", noun, count == 1 ? "" : "s");
}

std::string VerboseStatistics(const RunReport& run,
                              const RunTextOptions& options,
                              const Style& style) {
  std::string out = absl::StrCat(
      "  time      ", ShortDuration(run.boot_ns + run.end_ns), " simulated");
  if (run.real_ns > 0 && options.show_real_time) {
    absl::StrAppend(&out, " in ", ShortDuration(run.real_ns), " real (",
                    CountText(static_cast<std::uint64_t>(
                        (run.boot_ns + run.end_ns) / run.real_ns)),
                    "x)");
  }
  absl::StrAppend(&out, ", ", CountText(run.events), " events, digest ",
                  DigestText(run.digest), "\n  clients   ",
                  CountWithNoun(run.called, "operation"), ": ",
                  CountText(run.answered), " ok, ", CountText(run.failed),
                  " failed, ", CountText(run.unknown), " outcome unknown\n",
                  CurvesText(run, /*verbose=*/true, style));
  const FaultCounts faults = CountFaults(run.faults);
  if (faults.planned > 0) {
    absl::StrAppend(
        &out, "  faults    ", faults.planned, " planned, ", faults.fired,
        " fired, ", faults.effective, " had an effect",
        faults.masked > 0 ? absl::StrCat(", ", faults.masked, " masked") : "",
        "\n");
  }
  absl::StrAppend(&out, ShardsText(run), MembersText(run));
  if (!run.design_class.empty()) {
    absl::StrAppend(&out, "  design    ", run.design_class,
                    "; under these faults it may violate ", run.may_violate,
                    "\n");
  }
  if (run.judged < run.with_guarantee) {
    absl::StrAppend(&out, "  checked   ", CountText(run.judged), " of ",
                    CountText(run.with_guarantee), " responses; ",
                    run.not_judged, "\n");
  }
  for (const auto& [bug, reached] : run.planted) {
    if (reached == 0) continue;  // `run.lines` already warns of this
    absl::StrAppend(&out, "  planted   ", bug, " (line reached ",
                    CountText(reached), "x)\n");
  }
  return out;
}

// Names the faults if they fit into one line, and no story will name them.
std::string FaultsLine(const RunReport& run, const Style& style) {
  std::vector<const ReportFault*> faults;
  for (const ReportFault& fault : run.faults) {
    if (fault.effective() && !fault.is_heal()) faults.push_back(&fault);
  }
  if (faults.empty() || !run.stories.empty()) return "";
  StableSortBy(faults, [](const ReportFault* fault) { return fault->from_ns; });
  std::string line = "  faults    ";
  for (const ReportFault* fault : faults) {
    absl::StrAppend(&line, fault == faults[0] ? "" : "; ",
                    ShortDuration(fault->from_ns), ": ", fault->title);
  }
  return Utf8Columns(line) > style.Columns() ? "" : line + "\n";
}

std::string ShortStatistics(const RunReport& run, const Style& style) {
  const FaultCounts faults = CountFaults(run.faults);
  return absl::StrCat(
      "  run       ", ShortDuration(run.load_to_ns), " of load, ",
      CountWithNoun(run.called_in_load, "operation"), ", ",
      faults.planned == 0 ? "no faults"
      : faults.effective == faults.planned
          ? CountWithNoun(faults.planned, "fault")
          : absl::StrCat(faults.effective, " of ",
                         CountWithNoun(faults.planned, "fault"),
                         " had an effect"),
      "\n", CurvesText(run, /*verbose=*/false, style), FaultsLine(run, style));
}

std::string EffectText(const ReportFault& row, const Style& style) {
  switch (row.result) {
    case ReportFault::kPlanned:
      return style.Colorize(Color::kDim, "did not fire");
    case ReportFault::kMasked:
      return absl::StrCat("masked: ", row.masked);
    case ReportFault::kIdle:
      return style.Colorize(Color::kWarn, "no effect");
    case ReportFault::kEffective:
      break;
  }
  if (row.masked.empty()) return row.effect;
  return absl::StrCat(row.effect, "; partly masked: ", row.masked);
}

std::string LedgerText(const std::vector<ReportFault>& ledger,
                       const Style& style) {
  std::size_t ids = 12;
  std::size_t kinds = 11;
  std::size_t targets = 16;
  for (const ReportFault& row : ledger) {
    ids = std::max(ids, row.id.size());
    kinds = std::max(kinds, row.kind.size());
    targets = std::max(targets, row.target.size());
  }
  std::string out = absl::StrCat(
      "  ", PadRight("fault", ids + 2), PadRight("kind", kinds + 2),
      PadRight("target", targets + 2), PadRight("fired", 11), "effect\n");
  for (const ReportFault& row : ledger) {
    absl::StrAppend(
        &out, "  ", PadRight(row.id, ids + 2), PadRight(row.kind, kinds + 2),
        PadRight(row.target, targets + 2),
        PadRight(row.fired() ? TimestampText(row.from_ns) : "-", 11),
        EffectText(row, style), "\n");
  }
  return out;
}

// Lists as many of `items` as fit into `columns`, and counts the others.
std::string ListWithinColumns(const std::vector<std::string>& items,
                              std::size_t columns) {
  // Each item takes at least one column.
  for (std::size_t shown = std::min(items.size(), columns + 1);; --shown) {
    std::string text = absl::StrJoin(
        items.begin(), items.begin() + std::ptrdiff_t(shown), ", ");
    if (shown < items.size())
      absl::StrAppend(&text, ", and ", items.size() - shown, " more");
    if (shown <= 1 || Utf8Columns(text) <= columns) return text;
  }
}

std::vector<VerdictLine> AllVerdictLines(const RunReport& run) {
  std::vector<VerdictLine> lines;
  for (const CheckResult& check : run.results.checks)
    lines.push_back(LineOfCheck(check));
  lines.insert(lines.end(), run.verdict_lines.begin(), run.verdict_lines.end());
  return lines;
}

std::string VerboseChecks(const RunReport& run, const Style& style) {
  std::string out;
  for (const VerdictLine& line : AllVerdictLines(run))
    out += CheckLine(line.sign, line.label(), line.text, line.verdict_label,
                     style);
  return out;
}

// The short form of the checks: what failed, limits and measurements, and one
// line each for what was allowed, what held, and what was not checked.
class ShortChecks {
 public:
  ShortChecks(const RunReport& run, const Style& style)
      : run_(run), style_(style) {
    for (const VerdictLine& line : AllVerdictLines(run)) Add(line);
    for (const CheckResult& check : run.results.checks) {
      if (check.id == kLinearizableCheck && check.holds() &&
          check.left_out > 0) {
        const std::string label = LineOfCheck(check).label();
        absl::c_replace(
            held_, label,
            absl::StrCat(label, " apart from ",
                         CountWithNoun(check.left_out, "weak read")));
      }
    }
  }

  std::string Text() const {
    std::string out = failed_;
    out += List(LineSign::kViolated,
                failed_.empty() ? "violated" : "also violated", other_failed_);
    out += shown_;
    if (run_.failure || allowed_.size() > kMaxLines) {
      out += List(LineSign::kNeutral, "allowed violations", allowed_);
    } else {
      out += allowed_lines_;
    }
    out += List(LineSign::kHolds,
                CountWithNoun(held_.size(), "check") + " held", held_);
    if (run_.verdict == ReportVerdict::kFail) return out;
    return out + List(LineSign::kNeutral, "not checked", NotChecked(run_));
  }

 private:
  // Of failed checks, and of allowed violations. Any more are only named.
  static constexpr std::size_t kMaxLines = 4;

  static void AddOnce(std::string item, std::vector<std::string>* list) {
    if (!absl::c_linear_search(*list, item)) list->push_back(std::move(item));
  }

  void Add(const VerdictLine& line) {
    const bool violated = line.sign == LineSign::kViolated;
    const std::string text = CheckLine(
        line.sign, line.label(), line.text,
        run_.verdict == ReportVerdict::kFail || violated ? ""
                                                         : line.verdict_label,
        style_);
    if (line.kind == VerdictLine::kDetail ||
        line.kind == VerdictLine::kNotChecked)
      return;
    if (line.kind == VerdictLine::kAllowed) {
      allowed_.push_back(line.label());
      allowed_lines_ += text;
    } else if (line.kind == VerdictLine::kLimit) {
      (violated ? failed_ : shown_) += text;
    } else if (line.sign == LineSign::kHolds) {
      held_.push_back(line.label());
    } else if (!violated) {
      shown_ += text;
    } else if (absl::c_linear_search(failed_labels_, line.label())) {
      return;
    } else if (line.kind == VerdictLine::kOracle ||
               failed_labels_.size() == kMaxLines) {
      AddOnce(line.label(), &other_failed_);
    } else {
      failed_labels_.push_back(line.label());
      failed_ += text;
    }
  }

  std::string List(LineSign sign, Slice name,
                   const std::vector<std::string>& items) const {
    if (items.empty()) return "";
    return CheckLine(sign, name,
                     ListWithinColumns(items, CheckTextColumns(style_)), "",
                     style_);
  }

  const RunReport& run_;
  const Style& style_;
  std::string failed_;
  std::vector<std::string> failed_labels_;
  std::string shown_;
  std::string allowed_lines_;
  std::vector<std::string> other_failed_;
  std::vector<std::string> allowed_;
  std::vector<std::string> held_;
};

// ---- the explanation ----

// "  Needs         2 of the 5 faults"; empty if `text` is.
std::string LabeledText(Slice label, const std::string& text,
                        const Style& style) {
  if (text.empty()) return "";
  return WrapAfterPrefix("  " + PadRight(label, 14), text, style.Columns());
}

// Commands, paths and log lines are not wrapped, so that they can be copied.
std::string LabeledVerbatim(Slice label,
                            const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines)
    absl::StrAppend(&out, "  ", PadRight(out.empty() ? label : "", 14), line,
                    "\n");
  return out;
}

std::string StepText(const ReportStep& step, bool verbose, const Style& style) {
  constexpr std::size_t kActionColumns = 34;
  std::string text = step.action.empty() ? step.text : step.action;
  if (!step.result.empty()) {
    text = absl::StrCat(PadRight(text, kActionColumns), "  ", step.result);
  } else if (!step.detail.empty() &&
             (verbose || step.source == ReportStep::kNodeDetail)) {
    absl::StrAppend(&text, step.action.empty() ? " " : ". ", step.detail);
  }
  return WrapAfterPrefix(
      absl::StrCat("  ", PadLeft(TimestampText(step.at_ns), 10), "    "), text,
      style.Columns());
}

// Unless `verbose`, the outline is filled up with the last steps inside the
// nodes, so that a story without operations still says something.
std::string StepsText(const ReportStory& story, bool verbose,
                      const Style& style) {
  constexpr std::ptrdiff_t kWantedSteps = 7;
  const auto count = [&story](ReportStep::Source source) {
    return std::ranges::count(story.steps, source, &ReportStep::source);
  };
  std::ptrdiff_t surplus = count(ReportStep::kMainEvent) +
                           count(ReportStep::kNodeDetail) - kWantedSteps;
  std::string out;
  for (const ReportStep& step : story.steps) {
    if (!verbose &&
        (step.source == ReportStep::kBackground ||
         (step.source == ReportStep::kNodeDetail && surplus-- > 0))) {
      continue;
    }
    out += StepText(step, verbose, style);
  }
  return out;
}

// Empty if the line about the longest outages says it all.
std::string OutageList(const RunReport& run) {
  std::vector<std::string> lines;
  for (const ReportOutage& outage : run.outages)
    lines.push_back(OutageText(outage));
  return lines.size() <= 2 ? "" : LabeledVerbatim("Outages", lines);
}

std::string ExplanationTitle(const RunReport& run, const Style& style) {
  const ReportFailure& failure = *run.failure;
  const std::string& title = run.stories[0].title;
  if (!failure.shrunk_from && failure.directory.empty())
    return style.Colorize(Color::kBold, title);
  return absl::StrCat(
      style.Colorize(Color::kBad, style.UnicodeOrAscii("\u2717 ", "x ")),
      style.Colorize(Color::kBold, failure.name), "   ",
      failure.shrunk_from ? ShrunkText(*failure.shrunk_from) : title);
}

// What the steps alone do not show: the cause, or else the conclusion of the
// checker.
std::string ObservedText(const RunReport& run) {
  const ReportStory& story = run.stories[0];
  const std::string& text =
      run.why.empty() && !story.proof.empty() ? story.proof.back() : run.why;
  return std::ranges::count(story.steps, text, &ReportStep::text) > 0 ? ""
                                                                      : text;
}

std::string RemediesText(const ReportCauses& causes, bool verbose,
                         const Style& style) {
  constexpr std::size_t kMaxRemedies = 2;
  std::string out;
  for (std::size_t i = 0; i < causes.remedies.size(); ++i) {
    if (i == kMaxRemedies && !verbose) break;
    const ReportRemedy& fix = causes.remedies[i];
    out += LabeledVerbatim(
        fix.runs_repaired == fix.runs_tried ? "Prevented by" : "Partial fix",
        {absl::StrCat(fix.settings, "   ", RepairedRunsText(fix))});
    if (verbose) out += LabeledText("", causes.remedies[i].detail, style);
  }
  return out;
}

std::string ObservationsText(const std::vector<ReportObservation>& all,
                             const Style& style) {
  std::string out;
  for (const auto& [title, lines] : all) {
    out += "\n";
    for (const std::string& line : WrapLines(title, style.Columns()))
      absl::StrAppend(&out, style.Colorize(Color::kBold, line), "\n");
    for (const std::string& line : lines)
      absl::StrAppend(&out, "  ", line, "\n");
  }
  return out;
}

std::string VerboseExplanation(const RunReport& run, const Style& style) {
  const ReportStory& story = run.stories[0];
  std::string out =
      absl::StrCat(LabeledText("Other faults", story.other_faults, style),
                   LabeledText("Experiments", run.causes.method, style), "\n",
                   style.Colorize(Color::kBold, "Explanation"), "\n");
  std::vector<std::string> sentences = story.proof;
  sentences.push_back(story.rule);
  for (std::size_t i = 0; i < sentences.size(); ++i)
    out += WrapAfterPrefix(absl::StrCat("  ", i + 1, ". "), sentences[i],
                           style.Columns());
  return absl::StrCat(out, ObservationsText(run.causes.observations, style),
                      ObservationsText(run.details, style));
}

// ---- the last line, and JSON ----

const char* ResultName(ReportFault::Result result) {
  switch (result) {
    case ReportFault::kPlanned:
      return "planned";
    case ReportFault::kEffective:
      return "effective";
    case ReportFault::kMasked:
      return "masked";
    case ReportFault::kIdle:
      break;
  }
  return "idle";
}

// Names the first safety violations of a passing run; "" if none.
std::string AllowedViolationsText(const RunReport& run) {
  constexpr std::size_t kMaxNames = 2;
  std::vector<std::string> ids;
  for (const ReportRule& rule : run.rules) {
    if (rule.violation.starts_with("safety/") &&
        !absl::c_linear_search(ids, rule.violation)) {
      ids.push_back(rule.violation);
    }
  }
  std::string text;
  for (std::size_t i = 0; i < ids.size() && i < kMaxNames; ++i) {
    absl::StrAppend(&text, i == 0 ? "allowed violations: " : ", ", ids[i]);
  }
  if (ids.size() > kMaxNames) {
    absl::StrAppend(&text, " +", ids.size() - kMaxNames);
  }
  return text;
}

// What follows VerdictLabel.
std::string VerdictReason(const RunReport& run) {
  if (run.verdict == ReportVerdict::kInconclusive)
    return run.inconclusive_reason;
  if (run.verdict == ReportVerdict::kPass && run.stopped_early) {
    // Halts are judged only at the end of a run.
    if (!run.halts.empty()) return "a node has halted";
    return absl::StrCat(run.expected_violation_seen ? "shows " + run.expected
                        : !run.expected.empty()
                            ? "does not show " + run.expected
                        : run.failure ? "shows " + run.failure->id
                                      : "no violations",
                        " so far");
  }
  if (!run.failure) return AllowedViolationsText(run);
  if (!run.failure->permitted_by.empty())
    return absl::StrCat(run.headline, "; ", run.failure->permitted_by);
  return absl::StrCat(
      run.failure->id, ": ", run.headline,
      run.first_failing_violation() == nullptr || run.expected.empty()
          ? ""
          : "; the scenario does not expect this");
}

void WriteOutage(Slice key, const std::optional<ReportOutage>& outage,
                 JsonWriter* json) {
  json->Key(key);
  if (!outage) {
    json->Null();
    return;
  }
  json->Object().Field("calls", outage->calls);
  json->Field("from_ns", outage->from_ns);
  json->Field("length_ns", outage->length_ns()).End();
}

void WriteObservations(Slice key, const std::vector<ReportObservation>& all,
                       JsonWriter* json) {
  json->Key(key).Array();
  for (const auto& [title, lines] : all)
    json->Object().Field("title", title).Field("lines", lines).End();
  json->End();
}

void WriteCauses(const RunReport& run, JsonWriter* json) {
  for (const auto& [key, need] :
       {std::pair("needed_faults", ReportFault::kNeeded),
        std::pair("suspected_faults", ReportFault::kSuspected)}) {
    json->Key(key).Array();
    for (const ReportFault& fault : run.faults) {
      if (fault.necessity == need) json->String(fault.id);
    }
    json->End();
  }
  const ReportCauses& causes = run.causes;
  json->Field("needed_settings", causes.needed_settings);
  json->Key("preventions").Array();
  for (const ReportRemedy& remedy : causes.remedies) {
    json->Object().Field("settings", remedy.settings);
    json->Field("text", remedy.text).Field("cost", remedy.detail);
    json->Field("runs_tried", remedy.runs_tried);
    json->Field("runs_repaired", remedy.runs_repaired).End();
  }
  json->End().Field("reruns", causes.reruns);
  json->Field("budget_ended", causes.budget_ended);
  WriteObservations("observations", causes.observations, json);
}

void WriteFailure(const RunReport& run, JsonWriter* json) {
  const ReportFailure& failure = *run.failure;
  json->Object().Field("name", failure.name).Field("violation", failure.id);
  json->Field("headline", run.headline).Key("signature").Object();
  for (const auto& [key, value] : failure.signature) {
    std::visit([json, &name = key](const auto& one) { json->Field(name, one); },
               value);
  }
  json->End().Field("directory", failure.directory).Field("replay", run.replay);
  json->Field("from_ns", failure.from_ns).Field("to_ns", failure.to_ns);
  json->Field("node", failure.node).Field("stack", failure.stack);
  WriteKeyMetrics(run, json);
  json->Key("shrunk_from");
  if (const auto& from = failure.shrunk_from) {
    json->Object().Field("seed", from->seed);
    json->Field("operations", from->operations).Field("faults", from->faults);
    json->Field("complete", from->complete).End();
  } else {
    json->Null();
  }
  WriteCauses(run, json);
  json->Field("why", run.why).Key("steps").Array();
  for (std::size_t i = 0;
       !run.stories.empty() && i < run.stories[0].steps.size(); ++i) {
    const ReportStep& step = run.stories[0].steps[i];
    json->Object().Field("at_ns", step.at_ns).Field("text", step.text);
    json->Field("detail", step.detail).End();
  }
  json->End().Field("log", LogExcerptLines(run, run.log_excerpt.size()));
  WriteObservations("details", run.details, json);
  json->End();
}

void WriteVerdict(const RunReport& run, JsonWriter* json) {
  json->Key("verdict").Object();
  json->Field("violation", run.violations.empty() ? Slice()
                           : run.failure && !run.stories.empty()
                               ? Slice(run.failure->id)
                               : Slice(run.violations[0].id));
  json->Field("fingerprint", Slice(run.fingerprint));
  json->Field("expected", Slice(run.expected));
  json->Field("inconclusive", run.partly_checked);
  json->Field("with_guarantee", run.with_guarantee).Field("judged", run.judged);
  if (run.judged < run.with_guarantee) {
    json->Field("not_judged", Slice(run.not_judged));
  }
  json->Key("violations").Array();
  for (const Violation& violation : run.violations) {
    json->Object();
    json->Field("id", Slice(violation.id));
    json->Field("summary", Slice(violation.summary));
    json->Field("waived", violation.waived).End();
  }
  json->End().Field("recovery", Slice(run.recovery)).Key("rules").Array();
  for (const ReportRule& rule : run.rules) {
    json->Object().Field("id", Slice(rule.id));
    json->Field("status", Slice(rule.status));
    if (!rule.waiver.empty()) json->Field("waiver", Slice(rule.waiver));
    json->End();
  }
  json->End().Key("expectations").Array();
  for (const ReportExpectation& one : run.expectations) {
    json->Object().Field("key", one.key).Field("status", one.status);
    json->Field("reason", one.reason).End();
  }
  json->End().End();
}

void WriteFaults(const std::vector<ReportFault>& ledger, JsonWriter* json) {
  const FaultCounts faults = CountFaults(ledger);
  json->Key("faults").Object();
  json->Field("planned", faults.planned).Field("fired", faults.fired);
  json->Field("effective", faults.effective);
  json->Field("masked", faults.masked).End();
  json->Key("ledger").Array();
  for (const ReportFault& row : ledger) {
    json->Object();
    json->Field("id", Slice(row.id)).Field("kind", Slice(row.kind));
    json->Field("target", Slice(row.target));
    json->Field("verdict", ResultName(row.result));
    json->Field("fired_ns", row.fired() ? row.from_ns : std::int64_t{-1});
    json->Field("effect", Slice(row.effect)).End();
  }
  json->End();
}

}  // namespace

std::vector<std::string> NotChecked(const RunReport& run) {
  std::vector<std::string> items;
  if (run.judged < run.with_guarantee) {
    items.push_back(absl::StrCat(CountText(run.with_guarantee - run.judged),
                                 " of ", CountText(run.with_guarantee),
                                 " responses"));
  }
  for (const VerdictLine& line : AllVerdictLines(run)) {
    if (line.kind == VerdictLine::kNotChecked &&
        !absl::c_linear_search(items, line.name))
      items.push_back(line.name);
  }
  for (const CheckResult& check : run.results.checks) {
    if (check.id == kLostAcksCheck && check.holds() &&
        check.verified_writes < check.coverage) {
      items.push_back(CountWithNoun(check.coverage - check.verified_writes,
                                    "overwritten write"));
    }
  }
  return items;
}

std::string RunSummaryText(const RunReport& report,
                           const RunTextOptions& options, const Style& style) {
  const bool ledger =
      options.show_ledger || (options.verbose && !report.faults.empty());
  return absl::StrCat(
      options.verbose ? VerboseStatistics(report, options, style)
                      : ShortStatistics(report, style),
      ledger ? absl::StrCat("\n", LedgerText(report.faults, style), "\n") : "",
      options.verbose ? VerboseChecks(report, style)
                      : ShortChecks(report, style).Text(),
      options.verbose ? OutageList(report) : "");
}

std::string ExplanationText(const RunReport& report,
                            const RunTextOptions& options, const Style& style) {
  constexpr std::size_t kShortExcerpt = 4;
  if (!report.failure || report.stories.empty()) return "";
  const bool verbose = options.verbose;
  return absl::StrCat(
      "\n", ExplanationTitle(report, style), "\n",
      StepsText(report.stories[0], verbose, style),
      LabeledText("Not shown", OmittedFaultsText(report.stories[0]), style),
      LabeledVerbatim("Stack", report.failure->stack),
      LabeledText("Observed", ObservedText(report), style),
      LabeledVerbatim(
          "Log", LogExcerptLines(report, verbose ? report.log_excerpt.size()
                                                 : kShortExcerpt)),
      LabeledText("Needs", NeededCausesText(report.causes), style),
      RemediesText(report.causes, verbose, style),
      verbose ? VerboseExplanation(report, style) : "",
      SectionsText(report.sequence.sections, style),
      verbose || !report.sequence.sections.empty() ? "\n" : "");
}

Slice VerdictLabel(const RunReport& run) {
  if (run.verdict == ReportVerdict::kFail) return "FAIL";
  if (run.verdict == ReportVerdict::kInconclusive) return "INCONCLUSIVE";
  if (run.stopped_early) return "STOPPED";
  if (!run.failure) return "PASS";
  return run.failure->permitted_by.empty() ? "EXPECTED VIOLATION" : "DATA LOST";
}

std::string RunFooterText(const RunReport& run, const Style& style) {
  const bool passed = run.verdict == ReportVerdict::kPass;
  std::string out;
  if ((!passed || run.failure || run.stopped_early) && !run.replay.empty())
    out = LabeledVerbatim("Repeat", {run.replay});
  if (run.failure && !run.failure->directory.empty())
    out += LabeledVerbatim("Report", {run.failure->directory + "/report.html"});
  const bool lost = run.failure && !run.failure->permitted_by.empty();
  const Color color = run.verdict == ReportVerdict::kFail ? Color::kBad
                      : !passed || lost                   ? Color::kWarn
                      : run.stopped_early                 ? Color::kPlain
                                                          : Color::kGood;
  const Slice word = VerdictLabel(run);
  std::string rest = VerdictReason(run);
  if (!rest.empty()) rest.insert(0, "   ");
  const std::string digest = absl::StrCat("   digest ", DigestText(run.digest));
  const bool fits =
      word.size() + Utf8Columns(rest) + digest.size() <= style.Columns();
  return absl::StrCat(out, style.Colorize(color, word), rest,
                      fits ? digest : "", "\n");
}

std::string RepairedRunsText(const ReportRemedy& fix) {
  return absl::StrCat("in ", fix.runs_repaired, " of ",
                      CountWithNoun(fix.runs_tried, "failed run"),
                      fix.runs_tried == 1 ? "" : " tried");
}

std::string NeededCausesText(const ReportCauses& causes) {
  if (causes.needed_settings.empty()) return causes.needed_faults_text;
  return absl::StrCat(causes.needed_faults_text, "; ",
                      absl::StrJoin(causes.needed_settings, "; "));
}

std::string OmittedFaultsText(const ReportStory& story) {
  if (story.omitted_suspects == 0) return "";
  return CountWithNoun(story.omitted_suspects, "earlier fault") +
         " that no rerun has ruled out";
}

std::string ShrunkText(const ReportFailure::ShrunkFrom& from) {
  // A C++ test program may have no clients.
  const std::string operations =
      from.operations == 0
          ? ""
          : CountWithNoun(from.operations, "operation") + " and ";
  return absl::StrCat("shrunk from ", operations,
                      CountWithNoun(from.faults, "fault"), ", same symptom",
                      from.complete ? "" : "; the budget ran out");
}

std::vector<std::string> LogExcerptLines(const RunReport& report,
                                         std::size_t count) {
  std::vector<ReportLogLine> rarest = report.log_excerpt;
  rarest.resize(std::min(count, rarest.size()));
  // Lines of one moment are in the excerpt with the last one first.
  absl::c_reverse(rarest);
  StableSortBy(rarest, &ReportLogLine::at_ns);
  std::vector<std::string> lines;
  for (const ReportLogLine& line : rarest) {
    lines.push_back(absl::StrCat(
        TimestampText(line.at_ns), "  ", line.node, "  ", line.text,
        line.count > 1
            ? absl::StrCat("  (and ",
                           CountWithNoun(line.count - 1, "similar line"), ")")
            : ""));
  }
  return lines;
}

void WriteKeyMetrics(const RunReport& report, JsonWriter* json) {
  json->Field("result", VerdictLabel(report)).Key("lost_writes");
  report.lost_writes ? json->Uint(*report.lost_writes) : json->Null();
  json->Key("longest_outage").Object();
  WriteOutage("writes", report.longest_write_outage, json);
  WriteOutage("reads", report.longest_read_outage, json);
  json->End();
}

std::string RunJson(const RunReport& r, const RunReport* explained) {
  std::string out;
  JsonWriter json(&out);
  json.Object().Field("format", "wringer-run-1");
  json.Key("build").Object();
  json.Field("version", Slice(r.version));
  json.Field("commit", Slice(r.commit)).End();
  json.Key("scenario").Object();
  json.Field("path", Slice(r.path)).Field("name", Slice(r.scenario));
  json.Field("design", Slice(r.design_class));
  json.Field("may_violate", Slice(r.may_violate)).End();
  json.Field("seed", Slice(r.seed));
  json.Key("digest").Hex(r.digest);
  json.Field("events", r.events);
  json.Field("simulated_ns", r.boot_ns + r.end_ns);
  json.Field("passed", r.verdict == ReportVerdict::kPass);
  json.Field("headline", r.headline);
  WriteKeyMetrics(r, &json);
  WriteVerdict(r, &json);
  json.Key("failure");
  if (explained == nullptr) explained = &r;
  explained->failure ? WriteFailure(*explained, &json) : void(json.Null());
  json.Key("checks");
  WriteResults(r.results, &json);
  json.Key("operations").Object();
  json.Field("called", r.called).Field("ok", r.answered);
  json.Field("failed", r.failed).Field("unknown", r.unknown).End();
  json.Key("curves");
  WriteCurves(r, &json);
  WriteFaults(r.faults, &json);
  json.Key("shards").Array();
  for (const ReportShard& shard : r.shards) {
    json.Object().Field("begin", Slice(shard.begin));
    json.Field("end", Slice(shard.end));
    json.Field("group", std::uint64_t{shard.group});
    json.Field("from_ns", shard.from_ns).Field("to_ns", shard.to_ns).End();
  }
  json.End();
  json.Key("members_changes").Array();
  for (const ReportMembersChange& change : r.members_changes) {
    json.Object().Field("at_ns", change.at_ns);
    json.Field("group", std::uint64_t{change.group});
    json.Field("text", Slice(change.text)).End();
  }
  json.End();
  json.Field("halts", r.halts);
  json.Field("waived", Slice(r.stuck_reason));
  json.Key("marks").Object();
  for (const auto& [mark, count] : r.marks) json.Field(Slice(mark), count);
  json.End();
  json.Key("planted").Object();
  for (const auto& [bug, count] : r.planted) json.Field(Slice(bug), count);
  json.End();
  json.Key("repro").String(r.replay);
  json.End();
  return out;
}

}  // namespace wringer::reports
