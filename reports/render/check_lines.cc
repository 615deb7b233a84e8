#include "reports/render/check_lines.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"
#include "reports/report/check_labels.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kNameColumns = 28;
constexpr Slice kNotGuaranteed = "not guaranteed";

std::string Line(const CheckResult& result, const Style& style) {
  const CheckLabels labels = CheckLabelsOf(result);
  switch (result.status) {
    case CheckStatus::kHolds:
      return CheckLine(LineSign::kHolds, labels.held, result.summary, "",
                       style);
    case CheckStatus::kViolated:
      if (result.guaranteed) {
        return CheckLine(LineSign::kViolated, labels.violated, result.summary,
                         result.is_limit ? "EXPECTATION" : "SAFETY", style);
      }
      return CheckLine(LineSign::kNeutral, labels.violated, result.summary,
                       kNotGuaranteed, style);
    case CheckStatus::kInconclusive:
      return CheckLine(
          result.guaranteed ? LineSign::kWarning : LineSign::kNeutral,
          labels.property,
          absl::StrCat("undecided: ",
                       result.notes.empty() ? "" : result.notes[0]),
          "INCONCLUSIVE", style);
    case CheckStatus::kNotApplicable:
      break;
  }
  return CheckLine(LineSign::kNeutral, labels.property,
                   absl::StrCat("not checked: ", result.summary), "", style);
}

}  // namespace

std::string CheckLine(LineSign sign, Slice name, Slice text, Slice verdict,
                      const Style& style) {
  struct Look {
    Slice sign;
    Color color;
  };
  Look look{style.Sign("\u00b7", "."), Color::kDim};
  if (sign == LineSign::kHolds)
    look = {style.Sign("\u2713", "+"), Color::kGood};
  if (sign == LineSign::kViolated) {
    look = {style.Sign("\u2717", "x"), Color::kBad};
  }
  if (sign == LineSign::kWarning) look = {"!", Color::kWarn};
  const std::size_t room = style.Columns() - kNameColumns - 5 - verdict.size();
  const std::string indent(kNameColumns + 5, ' ');
  std::string line = absl::StrCat("  ", style.Paint(look.color, look.sign), " ",
                                  PadRight(name, kNameColumns));
  // A name that is wider than its column gets a line of its own.
  line += Utf8Columns(name) > kNameColumns ? "\n" + indent : " ";
  // The verdict ends the last line, so that it does not split a sentence.
  const std::vector<std::string> lines = Fold(text, room - 1);
  for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
    absl::StrAppend(&line, lines[i], "\n", indent);
  }
  absl::StrAppend(&line, PadRight(lines.back(), room),
                  style.Paint(look.color, verdict));
  return absl::StrCat(absl::StripTrailingAsciiWhitespace(line), "\n");
}

std::string CheckLines(const std::vector<CheckResult>& results,
                       const Style& style) {
  std::string text;
  for (const CheckResult& result : results) {
    text.append(Line(result, style));
  }
  return text;
}

}  // namespace wringer::reports
