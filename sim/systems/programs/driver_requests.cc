#include "sim/systems/programs/driver_requests.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "reports/history/utf8.h"

namespace wringer::sim {

void AnnouncePhase(Slice file, const std::vector<NodeId>& nodes,
                   guest::Guests* guests) {
  for (const NodeId node : nodes) {
    if (guests->IsUp(node)) guests->PutFile(node, file, "");
  }
}

absl::Status HandleQuietRequest(Slice line, Testbed* testbed) {
  constexpr Slice kMarker = "WRINGER quiet ";
  constexpr char kCaveat[] = "a driver asked for periods without faults";
  const std::size_t at = line.find(kMarker);
  if (at == Slice::npos) return absl::OkStatus();
  const Slice text =
      absl::StripAsciiWhitespace(line.substr(at + kMarker.size()));
  std::int64_t length = 0;
  if (!settings::ParseQuantity(text, settings::Dimension::kDuration, &length)
           .ok() ||
      length < 0 || length > 86'400 * kSecond) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a quiet period cannot last \"", reports::PrintableText(text), "\"",
        guest::kAdvicePrefix, "print a line such as `WRINGER quiet 2s`"));
  }
  if (testbed->driver != nullptr) testbed->driver->BeginQuietPeriod(length);
  std::vector<std::string>& caveats = testbed->result.caveats;
  if (!absl::c_linear_search(caveats, kCaveat)) caveats.emplace_back(kCaveat);
  return absl::OkStatus();
}

}  // namespace wringer::sim
