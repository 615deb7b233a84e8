#include "reports/compare/formats.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "reports/compare/recommendation.h"
#include "reports/compare/statistics.h"
#include "reports/compare/table.h"
#include "reports/history/json_writer.h"
#include "reports/render/bug_report.h"

namespace wringer::reports {
namespace {

const char* UnitName(Unit unit) {
  switch (unit) {
    case Unit::kTime:
      return "ns";
    case Unit::kShare:
      return "ppm";
    case Unit::kCount:
      return "count";
    case Unit::kRate:
      return "per-second";
    case Unit::kBytes:
      return "bytes";
    case Unit::kSpeed:
      return "bytes-per-second";
    case Unit::kThousandths:
      return "thousandths";
  }
  return "";
}

const char* StateName(GuaranteeState state) {
  switch (state) {
    case GuaranteeState::kUntested:
      return "not checked";
    case GuaranteeState::kHolds:
      return "holds";
    case GuaranteeState::kViolated:
      return "violated";
    case GuaranteeState::kUndecided:
      return "undecided";
  }
  return "";
}

class JsonDocument {
 public:
  explicit JsonDocument(const Comparison& comparison)
      : comparison_(comparison),
        recommends_(!Recommendation(comparison).empty()),
        json_(&out_) {}

  std::string Write() {
    json_.Object().Field("format", "wringer-compare-2");
    json_.Field("version", comparison_.version)
        .Field("scenario", comparison_.path);
    json_.Field("title", comparison_.title).Field("about", comparison_.about);
    json_.Field("command", comparison_.command);
    json_.Field("axes", comparison_.axes);
    json_.Key("curve_axis");
    comparison_.curve_axis ? json_.Uint(*comparison_.curve_axis) : json_.Null();
    json_.Field("baseline", comparison_.baseline);
    json_.List("needs", comparison_.needs, &Constraint::text);
    json_.List("best", comparison_.best,
               [](Measure best) { return GetMeasureInfo(best).id; });
    json_.Field("head", Recommendation(comparison_));
    json_.Field("risks", RiskNotes(comparison_));
    json_.Field("refused", IneligibleCells(comparison_));
    json_.Field("left_out", comparison_.left_out);
    json_.Field("years", comparison_.years);
    json_.Field("tested", comparison_.tested);
    json_.Field("notes", FairnessNotes(comparison_));
    json_.Field("warnings", Warnings(comparison_));
    WriteColumns();
    WriteRows();
    json_.Key("cells").Array();
    for (std::size_t i = 0; i < comparison_.cells.size(); ++i) WriteCell(i);
    json_.End().End();
    return std::move(out_);
  }

 private:
  void WriteNumber(std::int64_t value) {
    value == kNoValue ? json_.Null() : json_.Int(value);
  }

  void WriteRows() {
    const std::vector<ComparisonRow> table = FullTable(comparison_);
    const std::vector<ComparisonRow> few = ShortTable(table);
    json_.Key("rows").Array();
    for (const ComparisonRow& row : table) {
      json_.Object().Field("title", row.title);
      json_.Field("measure",
                  row.measure ? GetMeasureInfo(*row.measure).id : "");
      json_.Field("guarantee",
                  row.guarantee ? Guarantees()[*row.guarantee].id : "");
      json_.Field("short", std::ranges::count(few, row.title,
                                              &ComparisonRow::title) > 0);
      json_.List("texts", row.entries,
                 [](const ComparisonEntry& entry) { return entry.text; });
      json_.Key("failed").Array();
      for (const ComparisonEntry& entry : row.entries) {
        json_.Bool(entry.sign == ComparisonEntry::Sign::kFailed);
      }
      json_.End().End();
    }
    json_.End();
  }

  void WriteTimelines(const ComparedCell& cell) {
    constexpr std::size_t kMaxTimelines = 16;
    json_.Key("timelines").Array();
    for (std::size_t i = 0; i < std::min(cell.runs.size(), kMaxTimelines);
         ++i) {
      const ThroughputTimeline& timeline = cell.runs[i].timeline;
      json_.Object().Field("period_ns", timeline.period_ns);
      json_.List("reads", timeline.reads).List("writes", timeline.writes);
      json_.Key("faults").Array();
      for (const ThroughputTimeline::Fault& fault : timeline.faults) {
        json_.Object().Field("text", fault.text);
        json_.Field("from_ns", fault.from_ns).Field("to_ns", fault.to_ns).End();
      }
      json_.End().End();
    }
    json_.End();
  }

  void WriteColumns() {
    json_.Key("measures").Array();
    for (const Measure measure : MeasuresShown(comparison_)) {
      const MeasureInfo& info = GetMeasureInfo(measure);
      json_.Object()
          .Field("id", info.id)
          .Field("title", info.title)
          .Field("about", info.about)
          .Field("unit", UnitName(info.unit))
          .Field("more", info.more_is_better)
          .Field("worst", info.worst)
          .End();
    }
    json_.End().Key("guarantees").Array();
    for (const GuaranteeInfo& info : Guarantees()) {
      json_.Object().Field("id", info.id).Field("title", info.title).End();
    }
    json_.End().Key("seeds").Array();
    for (const ComparedRun& run : comparison_.cells[0].runs) {
      json_.String(absl::StrCat(run.seed));
    }
    json_.End();
  }

  void WriteCell(std::size_t index) {
    const ComparedCell& cell = comparison_.cells[index];
    json_.Object().Field("name", cell.name);
    json_.Field("labels", cell.labels);
    json_.Field("command", cell.command);
    json_.Field("eligible", IsEligible(comparison_, cell));
    json_.Field("risk", cell.risk);
    json_.Field("position", cell.position).Field("curve", cell.curve);
    json_.Field("recommended",
                recommends_ && ChooseDesign(comparison_, cell.load).cells ==
                                   std::vector{index});
    const std::optional<Measure> bottleneck = BottleneckOf(cell);
    json_.Field("bottleneck", bottleneck ? GetMeasureInfo(*bottleneck).id : "");
    const std::vector<Measure> measures = MeasuresShown(comparison_);
    json_.Key("figures").Object();
    for (const Measure measure : measures) {
      json_.Key(GetMeasureInfo(measure).id);
      WriteNumber(SummarizeMeasure(cell, measure).ranking_value);
    }
    json_.End().Key("values").Object();
    for (const Measure measure : measures) {
      json_.Key(GetMeasureInfo(measure).id).Array();
      for (const ComparedRun& run : cell.runs) {
        WriteNumber(run.values[std::size_t(measure)]);
      }
      json_.End();
    }
    json_.End().Key("guarantees").Object();
    for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
      std::string signs;
      for (const ComparedRun& run : cell.runs) {
        signs.push_back(".+-?"[std::size_t(run.guarantees[i])]);
      }
      json_.Field(Guarantees()[i].id, signs);
    }
    json_.End().Key("safety").Object();
    for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
      json_.Key(Guarantees()[i].id).Object();
      json_.Field("guaranteed", cell.guarantees[i]);
      json_.Field("violated", std::uint64_t{CountRunsInState(
                                  cell, i, GuaranteeState::kViolated)});
      json_.Field("runs", std::uint64_t{cell.AllRuns().size()}).End();
    }
    json_.End().Key("saved_violations").Array();
    for (const SavedViolation& saved : cell.saved_violations)
      json_.Object()
          .Field("title", saved.title)
          .Field("command", saved.command)
          .End();
    json_.End().Key("digests").Array();
    for (const ComparedRun& run : cell.runs) json_.Hex(run.digest);
    json_.End().List("faults", cell.runs, &ComparedRun::faults_effective);
    TextsBySeed("defects", cell, &ComparedRun::defect);
    TextsBySeed("dead", cell, &ComparedRun::dead);
    TextsBySeed("unmet", cell, &ComparedRun::unmet_expectation);
    WriteTimelines(cell);
    json_.End();
  }

  void TextsBySeed(Slice name, const ComparedCell& cell,
                   std::string ComparedRun::* text) {
    json_.Key(name).Object();
    for (const ComparedRun& run : cell.runs) {
      if (!(run.*text).empty()) json_.Field(absl::StrCat(run.seed), run.*text);
    }
    json_.End();
  }

  const Comparison& comparison_;
  const bool recommends_;
  std::string out_;
  JsonWriter json_;
};

// A spreadsheet evaluates a field that begins like a formula, even in quotes.
// An apostrophe makes it text.
std::string CsvField(Slice text) {
  double number = 0;
  const bool is_formula =
      text.find_first_of("=+-@\t\r") == 0 && !absl::SimpleAtod(text, &number);
  std::string field = absl::StrCat(is_formula ? "'" : "", text);
  if (text.find_first_of(",;\"\t\r\n") == Slice::npos) return field;
  return absl::StrCat("\"", absl::StrReplaceAll(field, {{"\"", "\"\""}}), "\"");
}

// Removes the quotes of a TOML string, because CSV does not need them.
Slice WithoutQuotes(Slice toml) {
  const bool quoted = toml.size() > 1 && toml.front() == '"';
  return quoted ? toml.substr(1, toml.size() - 2) : toml;
}

void MarkdownRow(const std::vector<std::string>& cells, std::string* out) {
  for (const std::string& cell : cells) {
    absl::StrAppend(out, "| ", EscapeMarkdown(cell), " ");
  }
  absl::StrAppend(out, "|\n");
}

}  // namespace

std::string ComparisonJson(const Comparison& comparison) {
  return JsonDocument(comparison).Write();
}

std::string ComparisonCsv(const Comparison& comparison) {
  std::string out;
  for (const std::string& axis : comparison.axes) {
    absl::StrAppend(&out, CsvField(axis), ",");
  }
  absl::StrAppend(&out, "seed,digest,defect");
  for (const GuaranteeInfo& guarantee : Guarantees()) {
    absl::StrAppend(&out, ",", guarantee.id);
  }
  for (std::size_t i = 0; i < kMeasureCount; ++i) {
    absl::StrAppend(&out, ",", GetMeasureInfo(Measure(i)).id);
  }
  absl::StrAppend(&out, "\n");
  for (const ComparedCell& cell : comparison.cells) {
    for (const ComparedRun& run : cell.runs) {
      for (const std::string& value : cell.values) {
        absl::StrAppend(&out, CsvField(WithoutQuotes(value)), ",");
      }
      absl::StrAppend(&out, run.seed, ",", absl::StrFormat("%016x", run.digest),
                      ",", CsvField(run.defect));
      for (const GuaranteeState state : run.guarantees) {
        absl::StrAppend(&out, ",", StateName(state));
      }
      for (const std::int64_t value : run.values) {
        absl::StrAppend(&out, ",");
        if (value != kNoValue) absl::StrAppend(&out, value);
      }
      absl::StrAppend(&out, "\n");
    }
  }
  return out;
}

std::string ComparisonMarkdown(const Comparison& comparison, bool verbose) {
  std::string out =
      absl::StrCat("**", EscapeMarkdown(comparison.title), "**\n\n");
  std::vector<std::string> row = {
      RunsText(comparison.cells.size(), comparison.cells[0].runs.size())};
  for (const ComparedCell& cell : comparison.cells) row.push_back(cell.name);
  MarkdownRow(row, &out);
  absl::StrAppend(&out, "|---|");
  for (std::size_t i = 1; i < row.size(); ++i) absl::StrAppend(&out, "--:|");
  absl::StrAppend(&out, "\n");
  const std::vector<ComparisonRow> table = FullTable(comparison);
  for (const ComparisonRow& one : verbose ? table : ShortTable(table)) {
    row = {one.title};
    for (const ComparisonEntry& entry : one.entries) {
      row.push_back(entry.text);
    }
    MarkdownRow(row, &out);
  }
  for (const std::vector<std::string>& notes :
       {std::vector{Recommendation(comparison)}, RiskNotes(comparison),
        comparison.years, Warnings(comparison),
        verbose ? comparison.tested : std::vector{comparison.conditions}}) {
    for (const std::string& note : notes) {
      if (!note.empty())
        absl::StrAppend(&out, "\n", EscapeMarkdown(note), "\n");
    }
  }
  absl::StrAppend(&out, "\nGenerated by:\n\n    ",
                  absl::StrReplaceAll(comparison.command,
                                      {{"\n", "\n    "}, {"\r", "\r    "}}),
                  "\n");
  return out;
}

}  // namespace wringer::reports
