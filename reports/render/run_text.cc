#include "reports/render/run_text.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/check_history.h"
#include "reports/history/describe.h"
#include "reports/history/json_writer.h"
#include "reports/render/check_lines.h"
#include "reports/render/curves.h"
#include "reports/render/result_json.h"
#include "reports/render/story.h"
#include "reports/render/timeline.h"
#include "reports/report/figures.h"

namespace wringer::reports {
namespace {

struct FaultCounts {
  std::uint64_t planned = 0;
  std::uint64_t fired = 0;
  std::uint64_t effective = 0;
  std::uint64_t masked = 0;
};

FaultCounts Count(const std::vector<ReportFault>& ledger) {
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
                      PadRight(MomentText(shard.from_ns), 11), shard.keys,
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
                    PadRight(MomentText(change.at_ns), 11), change.text, "\n");
  }
  return out;
}

std::string FiguresText(const CheckedRun& checked,
                        const RunTextOptions& options, const Style& style) {
  const RunReport& run = checked.report;
  std::string out = absl::StrCat(
      "  time      ", ShortDuration(run.boot_ns + run.end_ns), " simulated");
  if (run.real_ns > 0) {
    absl::StrAppend(&out, " in ", ShortDuration(run.real_ns), " real (",
                    CountText(static_cast<std::uint64_t>(
                        (run.boot_ns + run.end_ns) / run.real_ns)),
                    "x)");
  }
  if (options.verbose) {
    absl::StrAppend(&out, ", ", CountText(run.events), " events");
  }
  out += "\n";
  absl::StrAppend(&out, "  clients   ", CountText(run.called),
                  run.called == 1 ? " operation: " : " operations: ",
                  CountText(run.answered), " ok, ", CountText(run.failed),
                  " failed, ", CountText(run.unknown), " outcome unknown\n",
                  CurvesText(run, checked.history, style));
  const FaultCounts faults = Count(run.faults);
  if (faults.planned > 0) {
    absl::StrAppend(
        &out, "  faults    ", faults.planned, " planned, ", faults.fired,
        " fired, ", faults.effective, " had an effect",
        faults.masked > 0 ? absl::StrCat(", ", faults.masked, " masked") : "",
        options.ledger ? "" : "  (--ledger)", "\n");
  }
  absl::StrAppend(&out, ShardsText(run), MembersText(run));
  if (options.verbose) {
    absl::StrAppend(&out, "  design    ", run.design_class,
                    "; under these faults it may violate ", run.may_violate,
                    "\n");
  }
  if (run.judged < run.with_guarantee) {
    absl::StrAppend(&out, "  checked   ", CountText(run.judged), " of ",
                    CountText(run.with_guarantee), " responses; ",
                    run.not_judged, "\n");
  }
  return out;
}

std::string EffectText(const ReportFault& row, const Style& style) {
  switch (row.result) {
    case ReportFault::kPlanned:
      return style.Paint(Color::kDim, "did not fire");
    case ReportFault::kMasked:
      return absl::StrCat("masked: ", row.masked);
    case ReportFault::kIdle:
      return style.Paint(Color::kWarn, "no effect");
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
    absl::StrAppend(&out, "  ", PadRight(row.id, ids + 2),
                    PadRight(row.kind, kinds + 2),
                    PadRight(row.target, targets + 2),
                    PadRight(row.fired() ? MomentText(row.from_ns) : "-", 11),
                    EffectText(row, style), "\n");
  }
  return out;
}

// Returns the finding to explain: the first violation of a guarantee of the
// design. If there is none and the scenario expects a violation, returns the
// first finding of that kind, or else of any check.
const Finding* FindingToTell(const CheckedRun& run) {
  const Finding* finding = FirstFinding(run.checks);
  if (finding != nullptr || run.report.expected.empty()) return finding;
  for (const CheckResult& check : run.checks) {
    for (const Finding& one : check.findings) {
      if ("safety/" + one.kind == run.report.expected) return &one;
    }
  }
  for (const CheckResult& check : run.checks) {
    if (!check.findings.empty()) return &check.findings[0];
  }
  return nullptr;
}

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

// The first reason for which a run is inconclusive; "" if none is known.
std::string InconclusiveText(const RunReport& run) {
  for (const VerdictLine& line : run.lines) {
    if (line.word != "INCONCLUSIVE") continue;
    return absl::StrCat(line.name, ": ",
                        line.text.substr(0, line.text.find('\n')));
  }
  for (const ReportRule& rule : run.rules) {
    if (rule.status == "undecided" && rule.waiver.empty()) {
      return absl::StrCat(rule.id, " is undecided");
    }
  }
  return "";
}

void WriteVerdict(const RunReport& run, JsonWriter* json) {
  json->Key("verdict").Object();
  json->Field("violation",
              run.violations.empty() ? Slice() : Slice(run.violations[0].id));
  json->Field("fingerprint", Slice(run.fingerprint));
  json->Field("expected", Slice(run.expected));
  json->Field("inconclusive", run.partly_judged);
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
  const FaultCounts faults = Count(ledger);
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

std::string RunText(const CheckedRun& run, const RunTextOptions& options,
                    const Style& style) {
  const RunReport& report = run.report;
  std::string out = FiguresText(run, options, style);
  if (options.ledger) {
    absl::StrAppend(&out, "\n", LedgerText(report.faults, style), "\n");
  }
  absl::StrAppend(&out, CheckLines(run.checks, style));
  for (const VerdictLine& line : report.lines) {
    absl::StrAppend(
        &out, CheckLine(line.sign, line.label(), line.text, line.word, style));
  }
  for (const std::string& halt : report.halts) {
    absl::StrAppend(&out, "  ! halted: ", halt.substr(0, halt.find('\n')),
                    "\n");
  }
  for (const auto& [bug, reached] : report.planted) {
    if (reached == 0) continue;  // `report.lines` already warns of this
    absl::StrAppend(&out, "  planted   ", bug, " (line reached ",
                    CountText(reached), "x)\n");
  }
  if (const Finding* finding = FindingToTell(run)) {
    absl::StrAppend(&out, "\n", StoryText(run.history, *finding, style), "\n",
                    TimelineText(run.history, *finding, style));
  }
  return out;
}

std::string RunEnding(const RunReport& run, const Style& style) {
  Color color = Color::kBad;
  std::string word = "FAIL";
  std::string reason;
  if (const Violation* failing = run.failing()) {
    reason = absl::StrCat(
        failing->id, ": ", failing->summary,
        run.expected.empty() ? "" : "; the scenario does not expect this");
  } else if (run.verdict == ReportVerdict::kInconclusive) {
    color = Color::kWarn;
    word = "INCONCLUSIVE";
    reason = InconclusiveText(run);
  } else if (run.stopped) {
    color = Color::kPlain;
    word = "STOPPED";
    reason = absl::StrCat(run.expected.empty() ? "no violations"
                          : run.expected_seen  ? "shows " + run.expected
                                              : "does not show " + run.expected,
                          " so far");
    // Halts are judged only at the end of a run.
    if (!run.halts.empty()) reason = "a node has halted";
  } else if (run.expected.empty() || run.expected_seen) {
    color = Color::kGood;
    word = run.expected_seen ? "EXPECTED VIOLATION" : "PASS";
    if (run.expected_seen) {
      const auto expected = absl::c_find_if(
          run.violations, [&](auto& one) { return one.id == run.expected; });
      reason = run.expected;
      if (expected != run.violations.end()) {
        absl::StrAppend(&reason, ": ", expected->summary);
      }
    } else {
      reason = AllowedViolationsText(run);
    }
  } else {
    reason = absl::StrCat(run.expected, " was expected and did not appear");
  }
  const std::string digest = absl::StrCat("digest ", DigestText(run.digest));
  if (!reason.empty()) reason.insert(0, "   ");
  const std::size_t columns = word.size() + reason.size() + 3 + digest.size();
  const bool fits = columns <= static_cast<std::size_t>(style.width);
  std::string out = absl::StrCat(style.Paint(color, word), reason,
                                 fits ? "   " : "\n  ", digest, "\n");
  if (run.verdict != ReportVerdict::kPass || !run.expected.empty() ||
      run.stopped) {
    absl::StrAppend(&out, "  ", run.repro, "\n");
  }
  return out;
}

std::string RunJson(const CheckedRun& run) {
  const RunReport& r = run.report;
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
  WriteVerdict(r, &json);
  json.Key("checks");
  WriteResults(run.history, run.checks, &json);
  json.Key("operations").Object();
  json.Field("called", r.called).Field("ok", r.answered);
  json.Field("failed", r.failed).Field("unknown", r.unknown).End();
  json.Key("curves");
  WriteCurves(r, run.history, &json);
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
  json.Field("waived", Slice(r.stuck_because));
  json.Key("marks").Object();
  for (const auto& [mark, count] : r.marks) json.Field(Slice(mark), count);
  json.End();
  json.Key("planted").Object();
  for (const auto& [bug, count] : r.planted) json.Field(Slice(bug), count);
  json.End();
  json.Key("repro").String(r.repro);
  json.End();
  return out;
}

}  // namespace wringer::reports
