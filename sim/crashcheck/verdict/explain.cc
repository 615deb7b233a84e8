#include "sim/crashcheck/verdict/explain.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

using UnitKind = CrashUnit::Kind;

constexpr std::size_t kMaxChangesShown = 6;
constexpr std::size_t kMaxCommandChars = 50;  // characters

// The unsynced bytes of one file that were lost.
struct LostBytes {
  std::uint64_t low = ~std::uint64_t{0};
  std::uint64_t high = 0;
  std::size_t operation = 0;  // the first operation that wrote these bytes
  // True if no later write to the file survived, or the crash left it empty.
  bool all = true;
};

// True if several commands changed the directory; messages then name the
// command.
bool HasSeveralCommands(const Recording& recording) {
  const auto& all = recording.operations;
  return std::any_of(all.begin() + std::ptrdiff_t(recording.setup_operations),
                     all.end(), [&](const FileOperation& op) {
                       return op.command_index !=
                              all[recording.setup_operations].command_index;
                     });
}

// Returns "  (save.c:5 in save_state)" if the source line is known. Otherwise
// returns "  (git pack-refs)", or "" if there is only one command.
std::string CommandOf(const Recording& recording, const FileOperation& op) {
  const std::string& line = op.caller_location.source_line;
  if (!line.empty()) return absl::StrCat("  (", line, ")");
  const std::string& command = recording.command_lines[op.command_index];
  if (command.empty() || !HasSeveralCommands(recording)) return "";
  // Remove the directory of the program, and shorten a long command.
  const std::size_t program = command.substr(0, command.find(' ')).rfind('/');
  const std::string name =
      command.substr(program == std::string::npos ? 0 : program + 1);
  return absl::StrCat("  (", name.substr(0, kMaxCommandChars),
                      name.size() > kMaxCommandChars ? "..)" : ")");
}

class LossDescriber {
 public:
  LossDescriber(const Recording& recording, Replay* replay)
      : recording_(recording), replay_(*replay) {}

  LossDescription BuildDescription(const std::vector<CrashUnit>& units) {
    for (const CrashUnit& unit : units) ClassifyUnit(unit);
    for (const auto& [file, lost] : bytes_) DescribeLostBytes(lost);
    Shorten(&description_.lost);
    if (description_.kept.size() > 1) {
      description_.kept.erase(description_.kept.begin(),
                              description_.kept.end() - 1);
    }
    return std::move(description_);
  }

 private:
  const FileOperation& CauseOf(const CrashUnit& unit) const {
    return recording_.operations[replay_.OperationOf(unit.seq)];
  }

  void ClassifyUnit(const CrashUnit& unit) {
    if (unit.kept) {
      if (unit.kind == UnitKind::kData) {
        const auto lost = bytes_.find(unit.inode);
        if (lost != bytes_.end()) lost->second.all = false;
      }
      // Leave out the last operation: it is mentioned anyway, as the moment of
      // the power loss.
      if (any_lost_ && unit.kind == UnitKind::kName &&
          replay_.OperationOf(unit.seq) + 1 != replay_.operations_done()) {
        description_.kept.push_back(
            DescribeWithOrigin(recording_, CauseOf(unit)));
      }
      return;
    }
    any_lost_ = true;
    if (unit.kind == UnitKind::kName || unit.kind == UnitKind::kTruncate) {
      description_.lost.push_back(
          DescribeWithOrigin(recording_, CauseOf(unit)));
      return;
    }
    // If the new size is lost, the file loses all bytes after its old size.
    const bool size = unit.kind == UnitKind::kExtend;
    LostBytes& lost = bytes_[unit.inode];
    if (lost.high == 0) lost.operation = replay_.OperationOf(unit.seq);
    lost.low = std::min(lost.low, size ? unit.high : unit.low);
    lost.high = std::max(lost.high, size ? unit.low : unit.high);
    lost.all |= size && unit.high == 0;
  }

  void DescribeLostBytes(const LostBytes& lost) {
    const FileOperation& cause = recording_.operations[lost.operation];
    description_.lost.push_back(
        absl::StrCat(lost.all && lost.low == 0
                         ? "the contents"
                         : absl::StrCat("bytes ", lost.low, " to ", lost.high),
                     " of ", DisplayPath(cause.path), ": written, but ",
                     UnsyncedReason(cause), CommandOf(recording_, cause)));
  }

  const char* UnsyncedReason(const FileOperation& write) const {
    const char* why = "never synced";
    for (const FileOperation& op : recording_.operations) {
      if (&op < &write || (op.file != write.file && op.file != 0)) continue;
      if (op.kind == FileOperation::Kind::kFailedSync) return "the sync failed";
      if (op.is_sync() && op.kind != FileOperation::Kind::kSyncDirectory)
        why = "not synced yet";
    }
    return why;
  }

  static void Shorten(std::vector<std::string>* lines) {
    lines->erase(std::unique(lines->begin(), lines->end()), lines->end());
    if (lines->size() <= kMaxChangesShown) return;
    const std::size_t more = lines->size() - kMaxChangesShown;
    lines->resize(kMaxChangesShown);
    lines->push_back(absl::StrCat("and ", more, " more"));
  }

  const Recording& recording_;
  Replay& replay_;
  LossDescription description_;
  std::map<InodeId, LostBytes> bytes_;
  bool any_lost_ = false;
};

}  // namespace

LossDescription DescribeLostChanges(const Recording& recording, Replay* replay,
                                    const std::vector<CrashUnit>& units) {
  return LossDescriber(recording, replay).BuildDescription(units);
}

std::string DescribeWithOrigin(const Recording& recording,
                               const FileOperation& operation) {
  return absl::StrCat(Describe(operation), CommandOf(recording, operation));
}

}  // namespace wringer::sim
