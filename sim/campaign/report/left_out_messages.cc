#include "sim/campaign/report/left_out_messages.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/campaign/report/sweep_messages.h"

namespace wringer::sim {
namespace {

struct LeftOutWords {
  Slice id;  // for JSON
  Slice text;
};

LeftOutWords WordsOfLeftOut(LeftOutReason reason) {
  switch (reason) {
    case LeftOutReason::kExcluded:
      return {"excluded", "excluded by fuzz.exclude"};
    case LeftOutReason::kNodesProtected:
      return {"nodes-protected", "exclude_faults protects every server"};
    case LeftOutReason::kRandomFaultsWritten:
      return {"random-faults-written", "nothing is added to [faults.random]"};
    case LeftOutReason::kDiskAlreadyDamaged:
      return {"disk-already-damaged",
              "the timeline damages a disk already; --beyond adds them"};
    case LeftOutReason::kOneServer:
      return {"one-server", "there is only one server"};
    case LeftOutReason::kNotTolerated:
      return {"not-tolerated",
              "the design does not tolerate them; a guarantee such as "
              "expect.lost_acks = 0 adds them"};
    case LeftOutReason::kOnlyCopy:
      return {"only-copy",
              "a write may be on only one disk; --beyond adds them"};
    case LeftOutReason::kLooksLikeTornWrite:
      return {"unsynced-log",
              "in an unsynced log, corruption looks like a torn write; "
              "--beyond adds them"};
    case LeftOutReason::kStickyIoErrors:
      return {"sticky-io-errors",
              "no node recovers with disk.after_fsync_error = \"sticky\"; "
              "--beyond adds them"};
    case LeftOutReason::kIoErrorsUnhandled:
      return {"io-errors-unhandled",
              "the nodes are not declared to handle disk errors; --beyond adds "
              "them"};
    case LeftOutReason::kNotDrawn:
      break;
  }
  return {"not-drawn", "no seed of this sweep drew them"};
}

std::vector<std::string> NamesOfLeftOutKinds(const LeftOutFaults& faults) {
  std::vector<std::string> names;
  names.reserve(faults.kinds.size());
  for (const FaultKind kind : faults.kinds)
    names.emplace_back(InfoOf(kind).name);
  return names;
}

}  // namespace

std::vector<std::string> LeftOutLines(const SweepOutcome& o) {
  const auto fuzzed = std::ranges::count_if(
      o.plan->scenarios(), [](const PlannedScenario& planned) {
        return !planned.is_kept() && planned.unfuzzed_path.empty();
      });
  std::vector<std::string> lines;
  for (const LeftOutFaults& faults : o.left_out) {
    const bool of_all =
        faults.scenarios.empty() || std::ssize(faults.scenarios) == fuzzed;
    lines.push_back(
        absl::StrCat(absl::StrJoin(NamesOfLeftOutKinds(faults), ", "),
                     of_all ? "" : " in " + AbbreviatedList(faults.scenarios),
                     ": ", WordsOfLeftOut(faults.reason).text));
  }
  return lines;
}

void WriteLeftOutFaults(const SweepOutcome& o, reports::JsonWriter* json) {
  json->Key("faults_left_out").Array();
  for (const LeftOutFaults& faults : o.left_out) {
    json->Object().Field("reason", WordsOfLeftOut(faults.reason).id);
    json->Field("kinds", NamesOfLeftOutKinds(faults));
    json->Field("scenarios", faults.scenarios).End();
  }
  json->End();
}

}  // namespace wringer::sim
