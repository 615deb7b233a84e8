#include "sim/crashcheck/verdict/explain.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

using Piece = CrashUnit::Kind;

constexpr std::size_t kPiecesShown = 6;
constexpr std::size_t kCommandShown = 50;  // characters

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
  return std::any_of(all.begin() + std::ptrdiff_t(recording.setup), all.end(),
                     [&](const FileOperation& op) {
                       return op.origin != all[recording.setup].origin;
                     });
}

// Returns "  (save.c:5 in save_state)" if the source line is known. Otherwise
// returns "  (git pack-refs)", or "" if there is only one command.
std::string CommandOf(const Recording& recording, const FileOperation& op) {
  const std::string& line = op.place.line;
  if (!line.empty()) return absl::StrCat("  (", line, ")");
  const std::string& command = recording.origins[op.origin];
  if (command.empty() || !HasSeveralCommands(recording)) return "";
  // Remove the directory of the program, and shorten a long command.
  const std::size_t program = command.substr(0, command.find(' ')).rfind('/');
  const std::string name =
      command.substr(program == std::string::npos ? 0 : program + 1);
  return absl::StrCat("  (", name.substr(0, kCommandShown),
                      name.size() > kCommandShown ? "..)" : ")");
}

class Describer {
 public:
  Describer(const Recording& recording, Replay* replay)
      : recording_(recording), replay_(*replay) {}

  LossStory Tell(const std::vector<CrashUnit>& units) {
    for (const CrashUnit& unit : units) Sort(unit);
    for (const auto& [file, lost] : bytes_) TellBytes(lost);
    Shorten(&story_.lost);
    if (story_.kept.size() > 1) {
      story_.kept.erase(story_.kept.begin(), story_.kept.end() - 1);
    }
    return std::move(story_);
  }

 private:
  const FileOperation& CauseOf(const CrashUnit& unit) const {
    return recording_.operations[replay_.OperationOf(unit.seq)];
  }

  void Sort(const CrashUnit& unit) {
    if (unit.kept) {
      if (unit.kind == Piece::kData) {
        const auto lost = bytes_.find(unit.inode);
        if (lost != bytes_.end()) lost->second.all = false;
      }
      // Leave out the last operation: it is mentioned anyway, as the moment of
      // the power loss.
      if (any_lost_ && unit.kind == Piece::kName &&
          replay_.OperationOf(unit.seq) + 1 != replay_.done()) {
        story_.kept.push_back(DescribeWithOrigin(recording_, CauseOf(unit)));
      }
      return;
    }
    any_lost_ = true;
    if (unit.kind == Piece::kName || unit.kind == Piece::kTruncate) {
      story_.lost.push_back(DescribeWithOrigin(recording_, CauseOf(unit)));
      return;
    }
    // If the new size is lost, the file loses all bytes after its old size.
    const bool size = unit.kind == Piece::kExtend;
    LostBytes& lost = bytes_[unit.inode];
    if (lost.high == 0) lost.operation = replay_.OperationOf(unit.seq);
    lost.low = std::min(lost.low, size ? unit.high : unit.low);
    lost.high = std::max(lost.high, size ? unit.low : unit.high);
    lost.all |= size && unit.high == 0;
  }

  void TellBytes(const LostBytes& lost) {
    const FileOperation& cause = recording_.operations[lost.operation];
    story_.lost.push_back(
        absl::StrCat(lost.all && lost.low == 0
                         ? "the contents"
                         : absl::StrCat("bytes ", lost.low, " to ", lost.high),
                     " of ", ShownPath(cause.path), ": written, but ",
                     WhyUnsynced(cause), CommandOf(recording_, cause)));
  }

  const char* WhyUnsynced(const FileOperation& write) const {
    const char* why = "never synced";
    for (const FileOperation& op : recording_.operations) {
      if (&op < &write || (op.file != write.file && op.file != 0)) continue;
      if (op.kind == FileOperation::Kind::kFailedSync) return "the sync failed";
      if (op.is_sync() && op.kind != FileOperation::Kind::kSyncFolder)
        why = "not synced yet";
    }
    return why;
  }

  static void Shorten(std::vector<std::string>* lines) {
    lines->erase(std::unique(lines->begin(), lines->end()), lines->end());
    if (lines->size() <= kPiecesShown) return;
    const std::size_t more = lines->size() - kPiecesShown;
    lines->resize(kPiecesShown);
    lines->push_back(absl::StrCat("and ", more, " more"));
  }

  const Recording& recording_;
  Replay& replay_;
  LossStory story_;
  std::map<InodeId, LostBytes> bytes_;
  bool any_lost_ = false;
};

}  // namespace

LossStory TellLoss(const Recording& recording, Replay* replay,
                   const std::vector<CrashUnit>& units) {
  return Describer(recording, replay).Tell(units);
}

std::string DescribeWithOrigin(const Recording& recording,
                               const FileOperation& operation) {
  return absl::StrCat(Describe(operation), CommandOf(recording, operation));
}

}  // namespace wringer::sim
