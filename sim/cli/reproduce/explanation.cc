#include "sim/cli/reproduce/explanation.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/counted.h"
#include "reports/history/json_writer.h"
#include "sim/explain/report/cause_words.h"
#include "sim/world/core/event.h"

namespace wringer::cli {
namespace {

using reports::Color;
using reports::JsonWriter;
using reports::PadRight;
using reports::Style;

// Of the faults that are no cause, only the last ones are shown.
constexpr std::size_t kFaultsShown = 12;

// A heading followed by `body`. Returns "" if `body` is empty.
std::string Part(const Style& style, Slice heading, const std::string& body) {
  if (body.empty()) return "";
  return absl::StrCat("\n", style.Paint(Color::kBold, heading), "\n", body);
}

std::string TimeOf(Nanos at) {
  return absl::StrCat("  ", sim::TimeText(at), " s  ");
}

std::string Lines(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) absl::StrAppend(&out, "  ", line, "\n");
  return out;
}

std::string SlowText(const Explanation& e) {
  std::string out;
  for (const ExplainedStep& spell : e.slow) {
    absl::StrAppend(&out, TimeOf(spell.at), spell.what, ": ", spell.more, "\n");
  }
  if (e.slow_left_out > 0) {
    absl::StrAppend(&out, "  and ", e.slow_left_out, " more\n");
  }
  return out;
}

std::string RulesText(const std::vector<ExplainedStep>& rules) {
  std::string out;
  for (const ExplainedStep& rule : rules) {
    absl::StrAppend(&out, TimeOf(rule.at), "rule \"", rule.what,
                    "\": ", rule.more, "\n");
  }
  return out;
}

std::string FaultsText(const Explanation& e) {
  std::string out;
  const std::size_t count = e.faults.size();
  const std::size_t before = count > kFaultsShown ? count - kFaultsShown : 0;
  std::size_t left_out = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const ExplainedFault& fault = e.faults[i];
    if (i < before && fault.need != "needed") {
      ++left_out;
      continue;
    }
    absl::StrAppend(&out, TimeOf(fault.at), PadRight(fault.need, 10),
                    PadRight(absl::StrCat("[", fault.id, "]"), 14), " ",
                    fault.kind, " on ", fault.target, ": ", fault.effect, "\n");
  }
  if (left_out > 0)
    absl::StrAppend(&out, "  (", Counted(left_out, "earlier fault"),
                    " omitted)\n");
  if (e.idle_faults > 0) {
    absl::StrAppend(&out, "  (", Counted(e.idle_faults, "other"),
                    " had no effect)\n");
  }
  return out;
}

std::string AccountText(const std::vector<ExplainedStep>& steps) {
  std::string out;
  for (const ExplainedStep& step : steps) {
    absl::StrAppend(&out, TimeOf(step.at), step.what,
                    step.more.empty() ? "" : " ", step.more, "\n");
  }
  return out;
}

std::string ElectionsText(const std::vector<LostElections>& elections) {
  std::string out;
  for (const LostElections& lost : elections) {
    absl::StrAppend(&out, "  ", lost.node, " was a candidate ", lost.count,
                    lost.count == 1 ? " time, at " : " times, from ",
                    sim::TimeText(lost.first), " s");
    if (lost.count > 1) {
      absl::StrAppend(&out, " to ", sim::TimeText(lost.last), " s");
    }
    absl::StrAppend(&out, ", and was not elected\n");
  }
  return out;
}

std::string EventsText(const std::vector<ExplainedStep>& events) {
  std::size_t columns = 4;
  for (const ExplainedStep& event : events) {
    columns = std::max(columns, event.node.size());
  }
  std::string out;
  for (const ExplainedStep& event : events) {
    std::string line =
        absl::StrCat(TimeOf(event.at), PadRight(event.node, columns), " ",
                     PadRight(event.what, 18), " ", event.more);
    absl::StripTrailingAsciiWhitespace(&line);
    absl::StrAppend(&out, line, "\n");
  }
  return out;
}

// "entry 17" in "stores entry 17"; empty if the text names none.
std::string EntryIn(const std::string& what) {
  const std::size_t from = what.find("entry ");
  if (from == std::string::npos) return "";
  const std::size_t end = what.find_first_not_of("0123456789", from + 6);
  return what.substr(from, end - from);
}

// Joins the steps of one node at one moment into one line: "reports entry 17 as
// durable, applies it (term 1), acknowledges it to c5".
std::string StepsText(const Explanation& e, const Style& style) {
  std::string out;
  for (std::size_t i = 0; i < e.steps.size();) {
    const ExplainedStep& first = e.steps[i];
    absl::StrAppend(&out, TimeOf(first.at), PadRight(first.node, 4), " ",
                    first.what);
    std::string entry = EntryIn(first.what);
    std::string cause = first.more;
    for (++i; i < e.steps.size() && e.steps[i].at == first.at &&
              e.steps[i].node == first.node;
         ++i) {
      const ExplainedStep& next = e.steps[i];
      const std::string other = EntryIn(next.what);
      const bool known = !entry.empty() && other == entry;
      absl::StrAppend(
          &out, ", ",
          known ? absl::StrReplaceAll(next.what, {{entry, "it"}}) : next.what);
      if (!other.empty()) entry = other;
      if (cause.empty()) cause = next.more;
    }
    if (!cause.empty()) {
      absl::StrAppend(&out, "   ",
                      style.Paint(Color::kDim, absl::StrCat("<- ", cause)));
    }
    absl::StrAppend(&out, "\n");
  }
  if (e.steps_cut > 0) {
    absl::StrAppend(&out, "  (", Counted(e.steps_cut, "more step"),
                    " omitted)\n");
  }
  return out;
}

// The parameters `what` and `more` are the JSON keys for ExplainedStep::what
// and ExplainedStep::more.
void WriteSteps(Slice key, const std::vector<ExplainedStep>& steps, Slice what,
                Slice more, JsonWriter* json) {
  json->Key(key).Array();
  for (const ExplainedStep& step : steps) {
    json->Object().Field("at_ns", std::int64_t{step.at});
    json->Field("node", step.node).Field(what, step.what);
    json->Field(more, step.more).End();
  }
  json->End();
}

void WriteFaults(const std::vector<ExplainedFault>& faults, JsonWriter* json) {
  json->Key("faults").Array();
  for (const ExplainedFault& fault : faults) {
    json->Object().Field("at_ns", std::int64_t{fault.at});
    json->Field("id", fault.id).Field("kind", fault.kind);
    json->Field("target", fault.target);
    json->Field("effect", fault.effect).Field("need", fault.need).End();
  }
  json->End();
}

void WriteElections(const std::vector<LostElections>& elections,
                    JsonWriter* json) {
  json->Key("lost_elections").Array();
  for (const LostElections& lost : elections) {
    json->Object().Field("node", lost.node).Field("count", lost.count);
    json->Field("first_ns", std::int64_t{lost.first});
    json->Field("last_ns", std::int64_t{lost.last}).End();
  }
  json->End();
}

}  // namespace

std::string ExplanationText(const Explanation& e, const Style& style) {
  if (!e.undecided.empty()) {
    return absl::StrCat(
        "\nThis run is inconclusive, so there is no failure to explain. ",
        e.undecided, "\n");
  }
  const std::string snapshots =
      Part(style, "Repeated snapshots", Lines(e.snapshots));
  if (e.violation.empty()) {
    const std::string slow = Part(style, "Why it was slow", SlowText(e));
    if (e.waived.empty()) {
      return absl::StrCat(
          "\nNo violations in this run.\n",
          slow.empty() ? "  No slow periods were found.\n" : slow, snapshots);
    }
    return absl::StrCat(
        "\nThis run passes, because its design or its scenario allows what "
        "went wrong.\n",
        Part(style, "What went wrong", Lines(e.waived)), slow, snapshots);
  }
  return absl::StrCat(
      "\n", style.Paint(Color::kBad, e.violation), ": ", e.summary, "\n",
      e.story, Part(style, "Observed violations", RulesText(e.rules)),
      sim::CausesText(e.causes, e.why, style),
      Part(style, "What the nodes did", AccountText(e.account)),
      Part(style, "Faults before the failure", FaultsText(e)),
      Part(style, "When clients waited, and why", SlowText(e)), snapshots,
      Part(style, "Candidates that were not elected",
           ElectionsText(e.elections)),
      Part(style, "Node events shortly before the failure",
           EventsText(e.events)),
      Part(style, "Nodes that halted", Lines(e.halts)),
      Part(style, "State of the nodes at the end", Lines(e.nodes)),
      Part(style, "Logs that differ", Lines(e.logs)),
      Part(style, "Related messages and disk operations", StepsText(e, style)));
}

std::string ExplanationJson(const Explanation& e) {
  std::string out;
  JsonWriter json(&out);
  json.Object().Field("format", "wringer-explain-1");
  json.Field("scenario", e.path).Field("seed", e.seed);
  json.Field("violation", e.violation);
  json.Field("fingerprint", e.fingerprint);
  json.Field("summary", e.summary);
  json.Field("inconclusive", e.undecided);
  json.Field("waived", e.waived);
  WriteSteps("slow", e.slow, "what", "why", &json);
  json.Field("slow_left_out", std::uint64_t{e.slow_left_out});
  json.Field("snapshots", e.snapshots);
  json.Field("because", e.because);
  WriteSteps("rules", e.rules, "rule", "text", &json);
  WriteFaults(e.faults, &json);
  json.Field("why", e.why).Field("cause_runs", e.cause_runs);
  json.Key("observations").Array();
  for (const auto& [title, lines] : e.causes.observations) {
    json.Object().Field("title", title).Field("lines", lines).End();
  }
  json.End();
  json.Key("prevented_by").Array();
  for (const auto& remedy : e.causes.remedies) json.String(remedy.settings);
  json.End();
  WriteSteps("nodes_did", e.account, "what", "detail", &json);
  WriteElections(e.elections, &json);
  WriteSteps("events", e.events, "event", "detail", &json);
  json.Field("halts", e.halts);
  json.Field("nodes", e.nodes);
  json.Field("logs", e.logs);
  WriteSteps("steps", e.steps, "what", "cause", &json);
  json.Field("steps_cut", std::uint64_t{e.steps_cut}).End();
  return out + "\n";
}

}  // namespace wringer::cli
