#include "reports/compare/formats.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "reports/compare/answer.h"
#include "reports/history/json_writer.h"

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
      : c_(comparison), json_(&out_) {}

  std::string Write() {
    json_.Object().Field("format", "wringer-compare-1");
    json_.Field("version", c_.version).Field("scenario", c_.path);
    json_.Field("title", c_.title).Field("about", c_.about);
    json_.Field("command", c_.command);
    json_.Field("axes", c_.axes);
    json_.List("loads", c_.loads,
               [&](std::size_t axis) { return c_.axes[axis]; });
    json_.Field("baseline", c_.baseline);
    json_.List("needs", c_.needs, &Need::text);
    json_.List("best", c_.best, [](Measure best) { return Info(best).id; });
    json_.Field("head", Headline(c_));
    json_.List("winners", BestCells(c_), [](std::size_t cell) { return cell; });
    Answers();
    json_.Field("riskier", RiskierCells(c_));
    json_.Field("refused", RefusedCells(c_));
    json_.Field("left_out", c_.left_out);
    json_.Field("years", c_.years);
    json_.Field("tested", c_.tested);
    json_.Field("notes", FairnessOf(c_));
    json_.Field("guarantee_notes", GuaranteeNotes(c_));
    Columns();
    json_.List("front", Front(c_)).Key("cells").Array();
    for (const ComparedCell& cell : c_.cells) Cell(cell);
    json_.End().End();
    return std::move(out_);
  }

 private:
  void Answers() {
    json_.Key("answers").Array();
    for (const Answer& answer : AnswersOf(c_)) {
      json_.Object()
          .Field("measure", answer.measure)
          .Field("cell", answer.cell)
          .Field("value", answer.value)
          .Field("against", answer.against)
          .Field("clear", answer.clear)
          .Field("load", answer.load)
          .End();
    }
    json_.End();
  }

  void Columns() {
    json_.Key("measures").Array();
    for (const Measure measure : MeasuresShown(c_)) {
      const MeasureInfo& info = Info(measure);
      json_.Object()
          .Field("id", info.id)
          .Field("title", info.title)
          .Field("about", info.about)
          .Field("unit", UnitName(info.unit))
          .Field("more", info.more_is_better)
          .Field("relative", info.relative)
          .Field("worst", info.worst)
          .Field("blur", info.blur)
          .End();
    }
    json_.End().Key("guarantees").Array();
    for (const GuaranteeInfo& info : Guarantees()) {
      json_.Object().Field("id", info.id).Field("title", info.title).End();
    }
    json_.End().Key("seeds").Array();
    for (const ComparedRun& run : c_.cells[0].runs) {
      json_.String(absl::StrCat(run.seed));
    }
    json_.End().Key("ranks");
    if (const auto ranks = IntervalOfMedian(c_.cells[0].runs.size())) {
      json_.Array().Uint(ranks->low).Uint(ranks->high).End();
    } else {
      json_.Null();
    }
  }

  void Cell(const ComparedCell& cell) {
    json_.Object().Field("name", cell.name);
    json_.Field("labels", cell.labels);
    json_.Field("command", cell.command);
    json_.Field("eligible", Eligible(c_, cell));
    json_.Field("missed", MissedLimit(c_, cell));
    json_.Field("risk", cell.risk).Field("loses", std::uint64_t{cell.loses});
    json_.Key("risk_ranks").Array();
    for (const std::uint32_t rank : cell.risk_ranks) json_.Uint(rank);
    json_.End();
    json_.Key("values").Object();
    for (const Measure measure : MeasuresShown(c_)) {
      json_.Key(Info(measure).id).Array();
      for (const ComparedRun& run : cell.runs) {
        const std::int64_t value = run.values[std::size_t(measure)];
        if (value == kNoValue) {
          json_.Null();
        } else {
          json_.Int(value);
        }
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
    json_.End().Key("digests").Array();
    for (const ComparedRun& run : cell.runs) json_.Hex(run.digest);
    json_.End().List("faults", cell.runs, &ComparedRun::faults_effective);
    TextsBySeed("defects", cell, &ComparedRun::defect);
    TextsBySeed("dead", cell, &ComparedRun::dead);
    TextsBySeed("unmet", cell, &ComparedRun::unmet);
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

  const Comparison& c_;
  std::string out_;
  JsonWriter json_;
};

std::string CsvField(Slice text) {
  if (text.find_first_of(",\"\n") == Slice::npos) return std::string(text);
  return absl::StrCat("\"", absl::StrReplaceAll(text, {{"\"", "\"\""}}), "\"");
}

// Removes the quotes of a TOML string, because CSV does not need them.
Slice WithoutQuotes(Slice toml) {
  const bool quoted = toml.size() > 1 && toml.front() == '"';
  return quoted ? toml.substr(1, toml.size() - 2) : toml;
}

std::string MarkdownCell(Slice text) {
  return absl::StrReplaceAll(text, {{"|", "\\|"}, {"\n", " "}});
}

void MarkdownRow(const std::vector<std::string>& cells, std::string* out) {
  for (const std::string& cell : cells) {
    absl::StrAppend(out, "| ", MarkdownCell(cell), " ");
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
    absl::StrAppend(&out, ",", Info(Measure(i)).id);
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

std::string ComparisonMarkdown(const Comparison& comparison) {
  std::string out = absl::StrCat("**", MarkdownCell(comparison.title), "** ",
                                 Headline(comparison), "\n\n");
  std::vector<std::string> row = {FiguresTitle(comparison)};
  for (const ComparedCell& cell : comparison.cells) row.push_back(cell.name);
  MarkdownRow(row, &out);
  absl::StrAppend(&out, "|---|");
  for (std::size_t i = 1; i < row.size(); ++i) absl::StrAppend(&out, "--:|");
  absl::StrAppend(&out, "\n");
  for (const std::size_t i : GuaranteesShown(comparison)) {
    row = {Guarantees()[i].title};
    for (const ComparedCell& cell : comparison.cells) {
      row.push_back(GuaranteeText(cell, i));
    }
    MarkdownRow(row, &out);
  }
  for (const Measure measure : MeasuresShown(comparison)) {
    row = {Info(measure).title};
    for (const ComparedCell& cell : comparison.cells) {
      row.push_back(
          ValueText(Info(measure).unit, SpreadOf(cell, measure).figure));
    }
    MarkdownRow(row, &out);
  }
  for (const auto& notes :
       {RiskierCells(comparison), RefusedCells(comparison), comparison.years,
        comparison.tested, GuaranteeNotes(comparison)}) {
    for (const std::string& note : notes) {
      absl::StrAppend(&out, "\n", note, "\n");
    }
  }
  absl::StrAppend(&out, "\nGenerated by `", comparison.command, "`\n");
  return out;
}

}  // namespace wringer::reports
