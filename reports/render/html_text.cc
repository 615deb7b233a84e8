#include "reports/render/html_text.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/render/figures/sequence_figure.h"
#include "reports/render/figures/txn_figure.h"
#include "reports/render/logs/log_table.h"
#include "reports/render/run_text.h"
#include "reports/render/style.h"
#include "reports/report/format_numbers.h"

namespace wringer::reports {
namespace {

// Escapes a sentence, and sets what is between backticks as code.
std::string HtmlProse(Slice text) {
  const std::vector<Slice> parts = absl::StrSplit(text, '`');
  if (parts.size() % 2 == 0) return HtmlEscaped(text);
  std::string out;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const bool code = i % 2 == 1;
    absl::StrAppend(&out, code ? "<code>" : "", HtmlEscaped(parts[i]),
                    code ? "</code>" : "");
  }
  return out;
}

// Returns <tag class="kind">text</tag>, with `text` escaped.
std::string Element(Slice tag, Slice kind, Slice text) {
  const std::string attribute =
      kind.empty() ? "" : absl::StrCat(" class=\"", kind, "\"");
  const bool prose = tag == "p" || tag == "li" || tag == "h1";
  return absl::StrCat("<", tag, attribute, ">",
                      prose ? HtmlProse(text) : HtmlEscaped(text), "</", tag,
                      ">");
}

std::string NodeLogHtml(const ReportSequence::NodeLog& log) {
  const std::size_t omitted = log.line_count - log.last_lines.size();
  std::string text =
      omitted == 0 ? ""
                   : absl::StrCat("(earlier lines omitted: ", omitted, ")\n");
  for (const SequenceRow& line : log.last_lines) {
    absl::StrAppend(&text, PadLeft(TimestampText(line.at_ns), 10), "  ",
                    line.text, "\n");
  }
  const std::string title =
      absl::StrCat("Log of ", log.node, ": ", log.line_count,
                   log.line_count == 1 ? " line" : " lines");
  return absl::StrCat("<details class=\"text\">", InTag("summary", title),
                      InTag("pre", text), "</details>\n");
}

std::string SectionHtml(const ReportSection& section) {
  std::string out = absl::StrCat("<section style=\"margin-top:16px\">",
                                 InTag("h2", section.title), "\n");
  for (const std::string& paragraph : section.paragraphs) {
    absl::StrAppend(&out, InTag("p", paragraph), "\n");
  }
  for (const std::vector<std::string>& row : section.table) {
    const bool is_head = &row == &section.table.front();
    out += is_head ? "<table style=\"width:auto\"><thead><tr>" : "<tr>";
    for (const std::string& cell : row)
      out += InTag(is_head ? "th" : "td", cell);
    out += is_head ? "</tr></thead><tbody>\n" : "</tr>\n";
  }
  if (!section.table.empty()) out += "</tbody></table>";
  return out + "</section>\n";
}

std::string SequenceSections(const ReportSequence& sequence) {
  std::string out;
  if (!sequence.proof.empty()) {
    out = "<section style=\"margin-top:16px\"><h2>Explanation</h2>\n<ol>\n";
    for (const std::string& sentence : sequence.proof) {
      absl::StrAppend(&out, InTag("li", sentence), "\n");
    }
    out += "</ol></section>\n";
  }
  for (const ReportSection& section : sequence.sections) {
    out += SectionHtml(section);
  }
  absl::StrAppend(
      &out, "<section style=\"margin:16px 0\"><h2>Messages and logs",
      sequence.until_ns ? " until " + TimestampText(*sequence.until_ns) : "",
      "</h2>\n", SequenceFigure(sequence.lanes, sequence.rows));
  for (const ReportSequence::NodeLog& log : sequence.logs)
    out += NodeLogHtml(log);
  return out + "</section>\n";
}

// The link holds the file, so that the reader needs nothing but the page.
std::string DownloadLink(const RunReport& r) {
  if (r.scenario_text.empty()) return "";
  return absl::StrCat(
      "<p class=\"download\">On another machine: <a download=\"scenario.toml\" "
      "href=\"data:application/toml;base64,",
      absl::Base64Escape(r.scenario_text),
      "\">Download the scenario</a> with its seed and all settings. "
      "<code>",
      HtmlEscaped(r.program),
      " run scenario.toml</code> reproduces this run.</p>\n");
}

std::string VerdictBadge(const RunReport& r) {
  const bool bad = r.failure.has_value();
  const char* const sign = r.verdict == ReportVerdict::kFail ? "\u2717 "
                           : r.verdict == ReportVerdict::kInconclusive ? "? "
                           : bad || r.stopped_early ? ""
                                                    : "\u2713 ";
  return Element("span", bad ? "flag fail" : "flag",
                 absl::StrCat(sign, VerdictLabel(r)));
}

// A paragraph of the header; empty if `text` is.
std::string LabeledParagraph(Slice label, Slice text) {
  if (text.empty()) return "";
  return absl::StrCat("<p><b>", label, ":</b> ", HtmlProse(text), "</p>");
}

// Names the needed faults, because the story is further down.
std::string NeededFaultsSentence(const RunReport& r) {
  constexpr std::size_t kMaxNamed = 6;
  if (r.causes.needed_faults_text.empty()) return "";
  std::vector<std::string> faults;
  for (const ReportFault& fault : r.faults) {
    if (fault.necessity != ReportFault::kNeeded) continue;
    faults.push_back(
        absl::StrCat(fault.title, " at ", TimestampText(fault.from_ns)));
  }
  ReportCauses causes = r.causes;
  if (!faults.empty() && faults.size() <= kMaxNamed)
    absl::StrAppend(&causes.needed_faults_text, " (",
                    absl::StrJoin(faults, "; "), ")");
  return NeededCausesText(causes) + ".";
}

std::string Header(const RunReport& r) {
  std::string out = "<header>\n<p class=\"ids\">";
  for (const std::string& id :
       {r.scenario_or_path(), r.design, absl::StrCat("seed ", r.seed),
        absl::StrCat("wringer ", r.version, " (", r.commit, ")")}) {
    absl::StrAppend(&out, Element("span", "", id), " ");
  }
  absl::StrAppend(&out, "</p>\n<div class=\"verdict\">", VerdictBadge(r),
                  Element("h1", "", PageHeading(r)), "\n", InTag("p", r.what),
                  LabeledParagraph("Observed", r.why),
                  LabeledParagraph("Needs", NeededFaultsSentence(r)));
  if (r.verdict != ReportVerdict::kFail)
    out += LabeledParagraph("Not checked", absl::StrJoin(NotChecked(r), ", "));
  if (r.failure && r.failure->shrunk_from) {
    out += LabeledParagraph(r.failure->name,
                            ShrunkText(*r.failure->shrunk_from) + ".");
  }
  absl::StrAppend(&out,
                  "</div>\n<div class=\"repro\"><span>Reproduce</span>"
                  "<code id=\"command\">",
                  HtmlEscaped(r.stable_replay_command()), "</code></div>\n",
                  DownloadLink(r));
  if (!r.omitted_data_note.empty()) {
    absl::StrAppend(&out, Element("p", "left-out", r.omitted_data_note), "\n");
  }
  return absl::StrCat(out, "</header>\n");
}

// A row of a list of steps or reasons: a number, a sentence and a detail.
std::string NumberedButton(Slice attribute, std::size_t place, Slice text,
                           Slice right, Slice detail, Slice command) {
  std::string out =
      absl::StrCat("<button type=\"button\" ", attribute, "=\"", place,
                   "\"><span class=\"n\">", place + 1, "</span>",
                   Element("span", "x", text), Element("span", "t", right));
  if (!detail.empty()) absl::StrAppend(&out, Element("span", "d", detail));
  if (!command.empty()) {
    absl::StrAppend(&out, "<span class=\"d\">", Element("code", "", command),
                    "</span>");
  }
  return absl::StrCat(out, "</button>");
}

std::string StepClass(const ReportStep& step) {
  std::string kind = step.fault != kNoIndex ? "fault" : "event";
  if (step.weight == ReportStep::kSubject) absl::StrAppend(&kind, " subject");
  if (step.weight == ReportStep::kWrong) absl::StrAppend(&kind, " wrong");
  return kind;
}

std::string StoryElement(const ReportStory& story, bool open) {
  std::string out = absl::StrCat(
      "<details class=\"story\" name=\"story\"", open ? " open" : "",
      "><summary>", Element("h2", "", story.title), "</summary>\n<ol>\n");
  for (std::size_t i = 0; i < story.steps.size(); ++i) {
    const ReportStep& step = story.steps[i];
    absl::StrAppend(&out, "<li class=\"", StepClass(step), "\">",
                    NumberedButton("data-step", i, step.text,
                                   TimestampText(step.at_ns), step.detail, ""),
                    "</li>\n");
  }
  absl::StrAppend(&out, "</ol>\n");
  if (!story.rule.empty()) out += Element("p", "note", story.rule);
  if (story.omitted_suspects > 0)
    out += Element("p", "note", "Not shown: " + OmittedFaultsText(story) + ".");
  if (!story.other_faults.empty()) {
    absl::StrAppend(&out,
                    "<p class=\"note\"><b>Other faults at that time:</b> ",
                    HtmlEscaped(story.other_faults), ".</p>");
  }
  return absl::StrCat(out, "</details>\n");
}

std::string ExperimentsHtml(const ReportCauses& causes) {
  if (causes.method.empty()) return "";
  return absl::StrCat(
      "<section class=\"remedies\"><h2>How the causes were found</h2>\n",
      Element("p", "note", causes.method), "</section>\n");
}

std::string ObservationsHtml(const RunReport& r) {
  std::vector<ReportObservation> all;
  if (r.failure && !r.failure->stack.empty())
    all.push_back({"The stack of the crash", r.failure->stack});
  if (!r.log_excerpt.empty())
    all.push_back(
        {"Unusual log lines", LogExcerptLines(r, r.log_excerpt.size())});
  absl::c_copy(r.causes.observations, std::back_inserter(all));
  if (all.empty()) return "";
  std::string out = "<section class=\"observations\"><h2>Observations</h2>\n";
  for (const ReportObservation& one : all) {
    absl::StrAppend(&out, InTag("p", one.title + ":"),
                    InTag("pre", absl::StrJoin(one.lines, "\n")), "\n");
  }
  return out + "</section>\n";
}

std::string RemediesHtml(const ReportCauses& causes) {
  if (causes.remedies.empty()) return "";
  std::string out =
      "<section class=\"remedies\"><h2>Possible fixes</h2>\n"
      "<ul>\n";
  for (const ReportRemedy& one : causes.remedies) {
    absl::StrAppend(
        &out, "<li>", HtmlProse(one.text),
        Element("span", "d",
                absl::StrCat("It prevented the violation ",
                             RepairedRunsText(one), ". ", one.detail)),
        Element("code", "", one.settings), "</li>\n");
  }
  return absl::StrCat(out, "</ul></section>\n");
}

std::string EvidenceHtml(const RunReport& r) {
  std::string out = "<h2>Evidence for this result</h2>\n<ol>\n";
  for (std::size_t i = 0; i < r.evidence.size(); ++i) {
    const ReportEvidence& one = r.evidence[i];
    absl::StrAppend(&out, "<li class=\"event\">",
                    NumberedButton("data-evidence", i, one.text,
                                   one.to_ns > one.from_ns ? "show" : "",
                                   one.detail, one.command),
                    "</li>\n");
  }
  absl::StrAppend(&out, "</ol>\n");
  if (!r.limitations.empty()) {
    absl::StrAppend(&out, "<p class=\"note\"><b>Limitations:</b> ",
                    HtmlEscaped(r.limitations), "</p>\n");
  }
  return out;
}

// A picture of which group owned which keys: time goes to the right, keys go
// down, and each group has a colour. The height shows the number of shards, not
// the number of keys.
class ShardPicture {
 public:
  explicit ShardPicture(const RunReport& r) : report_(r) {
    for (const ReportShard& shard : r.shards)
      shard_boundaries_.push_back(shard.begin);
    SortUnique(shard_boundaries_);
    row_height_ = std::clamp<std::int64_t>(kMaxHeight / Rows(), 1, 28);
  }

  std::string Html() const {
    std::string out = absl::StrCat(
        "<section class=\"shards\"><h2>Shards over time</h2>\n<div "
        "class=\"scroll\" tabindex=\"0\" role=\"region\" aria-label=\"Shards "
        "over time\"><svg role=\"img\" viewBox=\"0 0 ",
        kWidth, " ", Rows() * row_height_ + kAxis,
        "\" aria-label=\"Which group owned which keys\">\n");
    for (const ReportShard& shard : report_.shards) {
      absl::StrAppend(&out, Box(shard));
    }
    for (const ReportMembersChange& change : report_.members_changes) {
      absl::StrAppend(&out, Line(change));
    }
    if (row_height_ >= kTextHeight) {
      for (std::size_t i = 0; i < shard_boundaries_.size(); ++i) {
        absl::StrAppend(
            &out, Label(0, std::int64_t(i) * row_height_ + kTextHeight, "start",
                        i == 0 ? "first key" : shard_boundaries_[i]));
      }
    }
    const std::int64_t foot = Rows() * row_height_ + kTextHeight;
    return absl::StrCat(out, Label(kLeftMargin, foot, "start", "0 s"),
                        Label(kWidth, foot, "end", TimestampText(End())),
                        "</svg></div>\n", MembersList(), "</section>\n");
  }

 private:
  static constexpr std::int64_t kWidth = 1000;
  static constexpr std::int64_t kLeftMargin = 100;  // room for the key labels
  static constexpr std::int64_t kMaxHeight = 400;
  static constexpr std::int64_t kTextHeight = 14;
  static constexpr std::int64_t kAxis = 20;

  std::int64_t Rows() const { return std::int64_t(shard_boundaries_.size()); }
  // The end of the time axis: the end of the load plus a small margin, as in
  // the page's main time line.
  std::int64_t End() const {
    const std::int64_t load = report_.load_to_ns + report_.load_to_ns / 25;
    return load == 0 ? report_.end_ns : std::min(report_.end_ns, load);
  }
  std::int64_t X(std::int64_t ns) const {
    return kLeftMargin + (kWidth - kLeftMargin) * (std::min(ns, End()) / 1000) /
                             std::max<std::int64_t>(1, End() / 1000);
  }
  std::int64_t Y(const std::string& key) const {
    return row_height_ * (absl::c_lower_bound(shard_boundaries_, key) -
                          shard_boundaries_.begin());
  }

  static std::string Label(std::int64_t x, std::int64_t y, Slice anchor,
                           Slice text) {
    return absl::StrCat("<text x=\"", x, "\" y=\"", y, "\" text-anchor=\"",
                        anchor, "\" fill=\"currentColor\">", HtmlEscaped(text),
                        "</text>\n");
  }

  std::string Line(const ReportMembersChange& change) const {
    const std::int64_t x = X(change.at_ns);
    return absl::StrCat("<line x1=\"", x, "\" x2=\"", x, "\" y1=\"0\" y2=\"",
                        Rows() * row_height_,
                        "\" stroke=\"currentColor\" stroke-width=\"2\" "
                        "stroke-dasharray=\"4 3\"><title>",
                        HtmlEscaped(absl::StrCat(TimestampText(change.at_ns),
                                                 ": ", change.text)),
                        "</title></line>\n");
  }

  std::string MembersList() const {
    if (report_.members_changes.empty()) return "";
    std::string out =
        "<p>Dashed lines: the members of a group changed.</p><ul>\n";
    for (const ReportMembersChange& change : report_.members_changes) {
      absl::StrAppend(&out, "<li>", TimestampText(change.at_ns), ": ",
                      HtmlEscaped(change.text), "</li>\n");
    }
    return absl::StrCat(out, "</ul>\n");
  }

  std::string Box(const ReportShard& shard) const {
    constexpr std::uint32_t kGoldenAngle = 137;  // adjacent groups contrast
    const std::int64_t x = X(shard.from_ns);
    const std::int64_t y = Y(shard.begin);
    const std::int64_t width = std::max<std::int64_t>(1, X(shard.to_ns) - x);
    const std::int64_t bottom =
        shard.end.empty() ? Rows() * row_height_ : Y(shard.end);
    const std::string group = absl::StrCat("group ", shard.group);
    std::string out = absl::StrCat(
        "<rect x=\"", x, "\" y=\"", y, "\" width=\"", width, "\" height=\"",
        bottom - y,
        "\" stroke=\"currentColor\" stroke-width=\".5\" "
        "style=\"fill:hsl(",
        shard.group * kGoldenAngle % 360, " 60% 55% / .45)\"><title>",
        HtmlEscaped(absl::StrCat(group, ", ", TimestampText(shard.from_ns),
                                 " to ", TimestampText(shard.to_ns))),
        "</title></rect>\n");
    if (width > 60 && bottom - y >= kTextHeight) {
      absl::StrAppend(&out, Label(x + 4, y + kTextHeight, "start", group));
    }
    return out;
  }

  const RunReport& report_;
  std::vector<std::string> shard_boundaries_;  // first keys of all shards
  std::int64_t row_height_;                    // height of one row
};

std::string ShardsHtml(const RunReport& r) {
  return r.shards.empty() ? "" : ShardPicture(r).Html();
}

// The first one is shown, and the others unfold.
std::string AnomaliesHtml(const RunReport& r) {
  std::string out;
  for (const ReportStory& story : r.stories) {
    if (story.diagram.rows.empty()) continue;
    absl::StrAppend(&out, "<details class=\"finding\"",
                    out.empty() ? " open" : "", "><summary>",
                    Element("h2", "", "Transactions involved in " + story.kind),
                    "</summary>\n", TxnFigure(story.diagram), "</details>\n");
  }
  return out;
}

std::string TimelineSection(const RunReport& r) {
  std::string out =
      "<section class=\"stage\" aria-label=\"Timeline and steps\">\n"
      "<div class=\"main\"><div id=\"picture\"><noscript><p class=\"note\">The "
      "timeline needs JavaScript. The text of this report has the same "
      "information.</p></noscript></div>\n";
  absl::StrAppend(&out, ShardsHtml(r), ObservationsHtml(r),
                  "</div>\n<div class=\"side\">\n");
  for (std::size_t i = 0; i < r.stories.size(); ++i) {
    absl::StrAppend(&out, StoryElement(r.stories[i], i == 0));
  }
  absl::StrAppend(&out, ExperimentsHtml(r.causes), RemediesHtml(r.causes));
  if (!r.evidence.empty()) absl::StrAppend(&out, EvidenceHtml(r));
  return absl::StrCat(out, "</div>\n</section>\n");
}

// The order of the checks: violated ones first, then undecided ones, then
// those that hold, then those that are not guaranteed, then notes.
int CheckSortRank(const ReportCheck& check) {
  if (check.result == ReportCheck::kInformational) return 4;
  if (check.result == ReportCheck::kUndecided) return 1;
  if (check.result == ReportCheck::kHolds) return check.guaranteed ? 2 : 3;
  return check.guaranteed || check.expected ? 0 : 3;
}

std::string CheckRow(const ReportCheck& check) {
  const bool violated = check.result == ReportCheck::kViolated;
  const bool bad = violated && check.guaranteed && !check.expected;
  const char* const sign = check.result == ReportCheck::kUndecided ? "?"
                           : check.result == ReportCheck::kHolds   ? "\u2713"
                           : bad                                   ? "\u2717"
                                                                   : "\u00b7";
  static constexpr const char* kResults[] = {"<b>holds</b>", "<b>violated</b>",
                                             "<b>undecided</b>", ""};
  std::string result = kResults[check.result];
  if (!check.summary.empty()) {
    absl::StrAppend(&result, result.empty() ? "" : ": ",
                    HtmlProse(check.summary));
  }
  if (check.expected) {
    absl::StrAppend(&result, " <span class=\"t\">(expected here)</span>");
  } else if (!check.guaranteed) {
    absl::StrAppend(&result, " <span class=\"t\">(not guaranteed)</span>");
  }
  if (!check.proof.empty()) {
    absl::StrAppend(&result, "<details><summary>Proof</summary><ol>");
    for (const std::string& sentence : check.proof) {
      absl::StrAppend(&result, Element("li", "", sentence));
    }
    absl::StrAppend(&result, "</ol></details>");
  }
  return absl::StrCat(
      bad ? "<tr class=\"bad\">" : "<tr>", "<td class=\"sign\">", sign,
      "</td><td>", HtmlEscaped(check.name), "</td><td>", result,
      "</td><td class=\"r\">",
      check.coverage > 0 ? CountText(check.coverage) : "", "</td></tr>\n");
}

std::string ChecksHtml(const RunReport& r) {
  std::vector<const ReportCheck*> order;
  for (const ReportCheck& check : r.checks) order.push_back(&check);
  StableSortBy(order,
               [](const ReportCheck* check) { return CheckSortRank(*check); });
  std::string out =
      "<h2 id=\"checks\">Checks</h2>\n<table aria-labelledby=\"checks\">"
      "<thead><tr><td></td><th>Property</th><th>Result</th><th class=\"r\">"
      "Checked</th></tr></thead>\n<tbody>\n";
  for (const ReportCheck* check : order)
    absl::StrAppend(&out, CheckRow(*check));
  return absl::StrCat(out, "</tbody></table>\n");
}

std::string FaultRow(const ReportFault& fault, std::size_t place) {
  std::string when = "never";
  if (fault.fired()) {
    when = HtmlEscaped(TimestampText(fault.from_ns));
    if (fault.to_ns > fault.from_ns) {
      absl::StrAppend(&when, " <span class=\"t\">for ",
                      HtmlEscaped(DurationText(fault.to_ns - fault.from_ns)),
                      "</span>");
    }
  }
  static constexpr const char* kNeeds[] = {
      "", " <b>Needed.</b>", " <b>Suspected.</b>",
      " <span class=\"t\">Not needed.</span>"};
  return absl::StrCat(
      "<tr><td><button type=\"button\" class=\"link\" data-fault=\"", place,
      "\">", HtmlEscaped(fault.title), "</button></td><td class=\"t\">",
      HtmlEscaped(fault.id), "</td><td class=\"when\">", when, "</td><td>",
      fault.effective() || !fault.fired() ? "" : "<b>none:</b> ",
      HtmlEscaped(fault.outcome),
      fault.necessity == ReportFault::kNotTested ? "" : ".",
      kNeeds[fault.necessity], "</td></tr>\n");
}

std::string FaultsHtml(const RunReport& r) {
  if (r.faults.empty()) {
    return "<h2>Faults</h2>\n<p class=\"note\">None.</p>\n";
  }
  std::size_t planned = 0;
  std::size_t effective = 0;
  for (const ReportFault& fault : r.faults) {
    planned += !fault.is_heal();
    effective += !fault.is_heal() && fault.effective();
  }
  std::string out = absl::StrCat(
      "<h2 id=\"faults\">Faults: ", effective, " of ", planned,
      " had an effect</h2>\n<table aria-labelledby=\"faults\"><thead><tr>"
      "<th>Fault</th><th>Name</th><th>When</th><th>Effect</th></tr>"
      "</thead>\n<tbody>\n");
  for (std::size_t i = 0; i < r.faults.size(); ++i) {
    absl::StrAppend(&out, FaultRow(r.faults[i], i));
  }
  return absl::StrCat(out, "</tbody></table>\n");
}

std::string SettingsHtml(const RunReport& r) {
  if (r.settings.empty()) return "";
  std::string out =
      "<h2 id=\"settings\">Settings that differ from the defaults</h2>\n"
      "<table aria-labelledby=\"settings\"><thead><tr><th>Setting</th>"
      "<th>This run</th><th>Default</th></tr></thead>\n<tbody>\n";
  for (const ReportSetting& setting : r.settings) {
    absl::StrAppend(&out, "<tr><td>", Element("code", "", setting.key),
                    "</td><td>", Element("code", "", setting.value),
                    "</td><td class=\"t\">",
                    Element("code", "", setting.default_value), "</td></tr>\n");
  }
  return absl::StrCat(out, "</tbody></table>\n");
}

std::string StatisticsHtml(const RunReport& r) {
  std::string marks;
  for (const auto& [name, count] : r.marks) {
    absl::StrAppend(&marks, marks.empty() ? "" : ", ", name, " ",
                    CountText(count), "\u00d7");
  }
  const std::pair<const char*, std::string> rows[] = {
      {"Operations",
       absl::StrCat(CountText(r.called), ": ", CountText(r.answered),
                    " succeeded, ", CountText(r.failed), " failed, ",
                    CountText(r.unknown), " with an unknown outcome")},
      {"Simulated time", DurationText(r.boot_ns + r.end_ns)},
      {"Events", CountText(r.events)},
      {"Messages", CountText(r.messages_sent)},
      {"Coverage probes reached", marks.empty() ? "none" : marks},
      {"Digest", DigestText(r.digest)},
      {"Compiler", r.compiler},
      {"Data",
       "To export this data, add to the command above: --json, --history "
       "FILE (FILE.edn for Jepsen's checkers), --perfetto FILE"}};
  std::string out =
      "<h2 id=\"run\">Run</h2>\n<table aria-labelledby=\"run\">"
      "<tbody>\n";
  for (const auto& [name, value] : rows) {
    absl::StrAppend(&out, "<tr><th>", name, "</th><td>", HtmlEscaped(value),
                    "</td></tr>\n");
  }
  return absl::StrCat(out, "</tbody></table>\n");
}

std::string VerboseText(const RunReport& r) {
  const RunTextOptions options{.verbose = true, .show_real_time = false};
  return absl::StrCat(RunSummaryText(r, options, {}),
                      ExplanationText(r, options, {}), RunFooterText(r, {}));
}

}  // namespace

std::string InTag(Slice tag, Slice text) { return Element(tag, "", text); }

std::string DataElement(Slice json) {
  // Text from a user must not be able to close the <script> element. In JSON,
  // '<' occurs only inside strings, where it can be escaped.
  return absl::StrCat("<script type=\"application/json\" id=\"data\">",
                      absl::StrReplaceAll(json, {{"<", "\\u003c"}}),
                      "</script>\n");
}

std::string PageHeading(const RunReport& report) {
  std::string text = report.headline;
  if (report.failure && !report.failure->permitted_by.empty()) {
    absl::StrAppend(&text, "; ", report.failure->permitted_by);
  } else if (report.expected_violation_seen &&
             report.verdict == ReportVerdict::kPass) {
    text += ", as the scenario expects";
  }
  return text.ends_with('.') ? text : text + ".";
}

std::string PageTitle(const RunReport& report) {
  return Element("title", "",
                 absl::StrCat(VerdictLabel(report), " ", PageHeading(report)));
}

std::string PageText(const RunReport& r) {
  const std::string charts =
      !r.sequence.rows.empty()
          ? SequenceSections(r.sequence) + ObservationsHtml(r)
          : TimelineSection(r) +
                "<section id=\"curves\" aria-label=\"Curves over "
                "time\"></section>\n" +
                LogTable(r);
  return absl::StrCat(
      "<main>\n", Header(r), AnomaliesHtml(r), charts,
      "<div class=\"two\">\n<section>", ChecksHtml(r), StatisticsHtml(r),
      "</section>\n<section>", FaultsHtml(r), SettingsHtml(r),
      "</section>\n</div>\n<details class=\"text\"><summary>The same report as "
      "text</summary><pre>",
      HtmlEscaped(VerboseText(r)), "</pre></details>\n</main>\n");
}

}  // namespace wringer::reports
