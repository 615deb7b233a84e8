#include "sim/explain/leak_messages.h"

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/report/format_numbers.h"

namespace wringer::sim {
namespace {

std::string AmountText(Leak::Kind kind, std::uint64_t amount) {
  switch (kind) {
    case Leak::Kind::kRequests:
      return Pluralize(amount, "open request");
    case Leak::Kind::kMessages:
      return Pluralize(amount, "unsent message");
    case Leak::Kind::kLocks:
      return Pluralize(amount, "lock request");
    case Leak::Kind::kSnapshots:
      return Pluralize(amount, "incomplete snapshot");
    case Leak::Kind::kSessions:
      return Pluralize(amount, "session");
    case Leak::Kind::kReadViews:
      return Pluralize(amount, "read view");
    case Leak::Kind::kMaintenanceWork:
      return Pluralize(amount, "unfinished background task");
    case Leak::Kind::kUnusedBytes:
      return reports::SizeText(amount) +
             " in pages that are neither used nor free";
    case Leak::Kind::kFiles:
      return Pluralize(amount, "data file");
    case Leak::Kind::kFibers:
      return Pluralize(amount, "fiber");
    case Leak::Kind::kTimers:
      return Pluralize(amount, "timer");
    case Leak::Kind::kLogBytes:
      break;
  }
  return reports::SizeText(amount) + " of WAL segments";
}

std::string ModeText(const DegradedMode& mode) {
  using enum DegradedMode::Kind;
  switch (mode.kind) {
    case kPeerDoesNotCount:
      return absl::StrCat("did not count ", NodeName(mode.peer),
                          " as a current replica");
    case kPeerIsProbed:
      return absl::StrCat("sent ", NodeName(mode.peer),
                          " one message at a time");
    case kAcksWithoutBackups:
      return "acknowledged writes without its backups";
    case kRefusesToLead:
      return "assumed that its disk hangs";
    case kLimitsOpenRequests:
      return "kept a lowered limit on open requests";
    case kFreesDiskSpace:
      return "assumed that its disk is nearly full";
    case kPostponesWork:
      break;
  }
  return "postponed a checkpoint or compaction";
}

}  // namespace

std::string LastingModeText(const LastingMode& lasting) {
  return absl::StrCat(
      NodeName(lasting.node),
      lasting.group == 0 ? "" : absl::StrCat(" in group ", lasting.group), " ",
      ModeText(lasting.mode), " from ", reports::TimestampText(lasting.from),
      " to ", reports::TimestampText(lasting.to),
      ", although no fault was active and all nodes kept up with the load");
}

std::string LeakText(const Leak& leak) {
  return absl::StrCat(
      NodeName(leak.node),
      leak.group == 0 ? "" : absl::StrCat(" in group ", leak.group),
      " is idle, but still has ", AmountText(leak.kind, leak.amount),
      "   (limit ",
      leak.kind == Leak::Kind::kLogBytes ? reports::SizeText(leak.limit)
                                         : absl::StrCat(leak.limit),
      ")");
}

}  // namespace wringer::sim
