#include "sim/cli/run/stop_at.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/settings/units.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {

std::optional<StopAt> ParseStopAt(const std::string& text) {
  std::uint64_t event = 0;
  // Reports print an event as "#48,123".
  const std::string digits = absl::StrReplaceAll(text, {{"#", ""}, {",", ""}});
  if (absl::SimpleAtoi(digits, &event) && event > 0) return StopAt{event};
  Nanos at = 0;
  if (settings::ParseQuantity(text, settings::Dimension::kDuration, &at).ok()) {
    return StopAt{0, at};
  }
  PrintError(
      absl::StrCat("--stop-at: \"", text, "\" is neither an event nor a time"),
      "give an event number such as 48123, or a time such as 7.2s");
  return std::nullopt;
}

}  // namespace wringer::cli
