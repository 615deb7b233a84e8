#include "reports/render/check_lines.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kNameColumns = 28;
constexpr Slice kNotGuaranteed = "not guaranteed";

// The name of a check says what must hold. Beside a failure, most such names
// would state the opposite of what happened.
Slice FailureName(Slice name) {
  constexpr std::pair<Slice, Slice> kFailures[] = {
      {"linearizable", "not linearizable"},
      {"no acknowledged write lost", "acknowledged writes lost"},
      {"no phantom value", "phantom values"},
      {"each request at most once", "request applied twice"},
      {"converges", "does not converge"},
      {"scans see one point in time", "inconsistent scans"},
      {"no money appears or disappears", "account sum changed"},
      {"a lock has one user at a time", "a lock had two users"},
      {"values expire on time", "wrong expiry"},
      {"survives", "does not survive"},
      {"becomes idle", "does not become idle"},
      {"serves requests", "does not serve"},
      {"recovers after faults", "does not recover"},
      {"nodes recover", "a node did not recover"},
      {"ready in time", "ready too late"},
      {"recovers in time", "slow recovery"},
      {"available", "unavailable"},
      {"detectors agree", "detectors disagree"},
      {"no unexpected halt", "unexpected halt"}};
  for (const auto& [holds, fails] : kFailures) {
    if (holds == name) return fails;
  }
  return name;
}

std::string Line(const CheckResult& result, const Style& style) {
  switch (result.status) {
    case CheckStatus::kHolds:
      return CheckLine(LineSign::kHolds, result.name, result.summary, "",
                       style);
    case CheckStatus::kViolated:
      if (result.guaranteed) {
        return CheckLine(LineSign::kViolated, result.name, result.summary,
                         result.is_limit ? "EXPECTATION" : "SAFETY", style);
      }
      return CheckLine(LineSign::kNeutral, result.name, result.summary,
                       kNotGuaranteed, style);
    case CheckStatus::kInconclusive:
      return CheckLine(
          result.guaranteed ? LineSign::kWarning : LineSign::kNeutral,
          result.name,
          absl::StrCat("undecided: ",
                       result.notes.empty() ? "" : result.notes[0]),
          "INCONCLUSIVE", style);
    case CheckStatus::kNotApplicable:
      break;
  }
  return CheckLine(LineSign::kNeutral, result.name,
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
  if (sign == LineSign::kViolated || verdict == kNotGuaranteed) {
    name = FailureName(name);
  }
  const std::size_t room = style.Columns() - kNameColumns - 5 - verdict.size();
  std::string line = absl::StrCat("  ", style.Paint(look.color, look.sign), " ",
                                  PadRight(name, kNameColumns), " ");
  // The verdict stays at the end of the first line; long text wraps below it.
  const std::vector<std::string> lines = Fold(text, room - 1);
  absl::StrAppend(&line, PadRight(lines[0], room),
                  style.Paint(look.color, verdict));
  line = std::string(absl::StripTrailingAsciiWhitespace(line));
  for (std::size_t i = 1; i < lines.size(); ++i) {
    absl::StrAppend(&line, "\n", std::string(kNameColumns + 5, ' '), lines[i]);
  }
  return absl::StrCat(line, "\n");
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
