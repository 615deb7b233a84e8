#include "reports/render/check_lines.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"
#include "reports/report/check_labels.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kNameColumns = 28;

}  // namespace

VerdictLine LineOfCheck(const CheckResult& result) {
  const CheckLabels labels = CheckLabelsOf(result);
  VerdictLine line{LineSign::kNeutral, labels.property, result.summary, ""};
  if (result.is_performance_limit) line.kind = VerdictLine::kLimit;
  switch (result.status) {
    case CheckStatus::kHolds:
      line.sign = LineSign::kHolds;
      line.outcome = labels.held_text;
      break;
    case CheckStatus::kViolated:
      line.outcome = labels.violated_text;
      if (result.guaranteed) {
        line.sign = LineSign::kViolated;
        line.verdict_label =
            result.is_performance_limit ? "EXPECTATION" : "SAFETY";
      } else {
        line.verdict_label = "not guaranteed";
        // Lost writes are never left to a list of labels.
        if (result.id != kLostAcksCheck) line.kind = VerdictLine::kAllowed;
      }
      break;
    case CheckStatus::kInconclusive:
      line.text = absl::StrCat("undecided: ",
                               result.notes.empty() ? "" : result.notes[0]);
      line.verdict_label = "INCONCLUSIVE";
      if (result.guaranteed) {
        line.sign = LineSign::kWarning;
      } else {
        line.kind = VerdictLine::kNotChecked;
      }
      break;
    case CheckStatus::kNotApplicable:
      line.text = absl::StrCat("not checked: ", result.summary);
      line.kind = VerdictLine::kNotChecked;
      break;
  }
  return line;
}

std::size_t CheckTextColumns(const Style& style) {
  return style.Columns() - kNameColumns - 6;
}

std::string CheckLine(LineSign sign, Slice name, Slice text, Slice verdict,
                      const Style& style) {
  struct SignStyle {
    Slice sign;
    Color color;
  };
  SignStyle look{style.UnicodeOrAscii("\u00b7", "."), Color::kDim};
  if (sign == LineSign::kHolds)
    look = {style.UnicodeOrAscii("\u2713", "+"), Color::kGood};
  if (sign == LineSign::kViolated) {
    look = {style.UnicodeOrAscii("\u2717", "x"), Color::kBad};
  }
  if (sign == LineSign::kWarning) look = {"!", Color::kWarn};
  const std::size_t room = CheckTextColumns(style) + 1 - verdict.size();
  const std::string indent(kNameColumns + 5, ' ');
  std::string line = absl::StrCat("  ", style.Colorize(look.color, look.sign),
                                  " ", PadRight(name, kNameColumns));
  // A name that is wider than its column gets a line of its own.
  line += Utf8Columns(name) > kNameColumns ? "\n" + indent : " ";
  // The verdict ends the last line, so that it does not split a sentence.
  const std::vector<std::string> lines = WrapLines(text, room - 1);
  for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
    absl::StrAppend(&line, lines[i], "\n", indent);
  }
  absl::StrAppend(&line, PadRight(lines.back(), room),
                  style.Colorize(look.color, verdict));
  return absl::StrCat(absl::StripTrailingAsciiWhitespace(line), "\n");
}

std::string CheckLines(const std::vector<CheckResult>& results,
                       const Style& style) {
  std::string text;
  for (const CheckResult& result : results) {
    const VerdictLine line = LineOfCheck(result);
    text += CheckLine(line.sign, line.label(), line.text, line.verdict_label,
                      style);
  }
  return text;
}

}  // namespace wringer::reports
