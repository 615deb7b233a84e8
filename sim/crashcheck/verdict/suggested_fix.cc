#include "sim/crashcheck/verdict/suggested_fix.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/crashcheck/program/crash_points.h"

namespace wringer::sim {
namespace {

using Op = FileOperation;

// Whether a sync of its file makes `op` durable; otherwise one of a directory
// does.
bool ChangesFile(const Op& op) {
  if (op.kind == Op::Kind::kAttributes) {
    return UnpackAttributes(op.data).type != FileAttributes::Type::kDirectory;
  }
  return op.kind == Op::Kind::kWrite || op.kind == Op::Kind::kResize;
}

// The directories that must be synced for `op`. REQUIRES: !ChangesFile(op).
std::set<std::string> ChangedDirectories(const Op& op) {
  if (op.kind == Op::Kind::kAttributes) return {op.path};
  return {ParentDirectoryOf(op.path),
          ParentDirectoryOf(op.new_path.empty() ? op.path : op.new_path)};
}

// Guesses whether the same code made both operations.
bool LikelySameCode(const Op& a, const Op& b) {
  return a.kind == b.kind &&
         (PatternOf(a) == PatternOf(b) ||
          (!a.caller_location.source_line.empty() &&
           a.caller_location.source_line == b.caller_location.source_line));
}

// "head is written". `file` is called "it".
std::string TriggerText(const Op& trigger, FileNumber file) {
  const bool same = trigger.file == file;
  const std::string name = same ? "it" : DisplayPath(trigger.path);
  switch (trigger.kind) {
    case Op::Kind::kAck:
      return trigger.is_backdated     ? "the response is sent"
             : trigger.data == "done" ? "the program ends"
                                      : "the acknowledgement";
    case Op::Kind::kWrite:
      return absl::StrCat(
          name, " is written",
          same ? absl::StrCat(" at byte ", trigger.offset) : "");
    case Op::Kind::kResize:
      return absl::StrCat(name, " is resized to ", trigger.offset);
    case Op::Kind::kRename:
      return absl::StrCat(name, " is renamed to ",
                          DisplayPath(trigger.new_path));
    case Op::Kind::kRemove:
      return absl::StrCat(DisplayPath(trigger.path), " is removed");
    case Op::Kind::kLink:
      if (same && trigger.moved_in) {
        return absl::StrCat("it is moved to ", DisplayPath(trigger.path));
      }
      [[fallthrough]];
    default:
      return absl::StrCat("the ", Describe(trigger));
  }
}

// Whether the file of operation `index` was last cut to zero bytes.
bool WasEmptied(const Recording& recording, std::size_t index) {
  const auto& all = recording.operations;
  for (std::size_t i = index + 1; i-- > recording.setup_operations;) {
    if (all[i].file != all[index].file) continue;
    if (all[i].is_sync()) return false;
    if (all[i].kind == Op::Kind::kResize) return all[i].offset == 0;
  }
  return false;
}

std::string AdviceFor(const Recording& recording, const SmallestLoss& loss) {
  const Op& trigger = recording.operations[loss.operations_done - 1];
  const std::string name = DisplayPath(trigger.path);
  const std::string replace =
      absl::StrCat("write a new file, sync it, rename it to ", name,
                   " and sync the directory");
  if (trigger.kind == Op::Kind::kAck) {
    return absl::StrCat(
        trigger.is_backdated ? "the response was sent"
                             : "the acknowledgement came",
        " before the data was written. Write and sync it first");
  }
  if (ChangesFile(trigger) && WasEmptied(recording, loss.operations_done - 1)) {
    return absl::StrCat(name,
                        " is truncated before its new contents are "
                        "durable. Instead, ",
                        replace);
  }
  if (loss.leaves_zeros) {
    return absl::StrCat(
        "the new size of ", name,
        " can be durable before its bytes, which then read as zeros. Give each "
        "record a checksum, and discard an invalid tail during recovery");
  }
  if (!loss.lost_operations.empty()) {
    return absl::StrCat(
        "a write to ", name,
        " can be torn, so that only some "
        "of its pages survive. Detect that with a checksum and keep the old "
        "version, or ",
        replace);
  }
  if (trigger.kind == Op::Kind::kWrite ||
      (trigger.kind == Op::Kind::kLink && trigger.is_first_link)) {
    return absl::StrCat(name,
                        " is visible before the change is complete. Handle "
                        "this state during recovery, or ",
                        replace);
  }
  return absl::StrCat(
      "the change takes several steps, and the directory is invalid after the ",
      Describe(trigger),
      ". Finish or undo it during recovery, or use a single rename");
}

class SyncInserter {
 public:
  SyncInserter(const Recording& recording, std::size_t trigger)
      : recording_(recording),
        index_(trigger),
        trigger_(recording.operations[trigger]) {}

  // Adds syncs that prevent the loss of `lost`, and returns a description.
  std::string AddSyncsFor(const Op& lost) {
    if (!ChangesFile(lost)) return SyncDirectories(lost);
    SyncFiles(lost);
    const bool outside = trigger_.moved_in && trigger_.file == lost.file;
    return absl::StrCat("sync ", outside ? "the file" : DisplayPath(lost.path),
                        " before ", TriggerText(trigger_, lost.file),
                        LateSyncHint(lost));
  }

  RecordingEdit TakeEdit() { return std::move(edit_); }

 private:
  // Before each operation like the trigger, syncs the files like that of `lost`
  // that have changed since the previous one.
  void SyncFiles(const Op& lost) {
    const auto& all = recording_.operations;
    const bool own = trigger_.file == lost.file;
    // A header is written at the same place each time.
    const bool header = own && trigger_.kind == Op::Kind::kWrite &&
                        trigger_.offset < lost.offset;
    const std::string pattern = PatternOf(lost.path);
    std::map<FileNumber, const Op*> changed;
    for (std::size_t i = recording_.setup_operations; i < all.size(); ++i) {
      const Op& op = all[i];
      if (LikelySameCode(op, trigger_) &&
          (!header || op.offset == trigger_.offset)) {
        std::erase_if(changed, [&](const auto& change) {
          if (own && change.first != op.file) return false;
          Add(i, Op::Kind::kSync, change.first, change.second->path);
          return true;
        });
      }
      if (ChangesFile(op) &&
          (own || op.file == lost.file || LikelySameCode(op, lost) ||
           PatternOf(op.path) == pattern)) {
        changed[op.file] = &op;
      }
    }
  }

  // Syncs at once, because a directory may have another path later.
  std::string SyncDirectories(const Op& lost) {
    const auto& all = recording_.operations;
    for (std::size_t i = recording_.setup_operations; i < all.size(); ++i) {
      if (!LikelySameCode(all[i], lost) || ChangesFile(all[i])) continue;
      for (const std::string& directory : ChangedDirectories(all[i])) {
        Add(i + 1, Op::Kind::kSyncDirectory, 0, directory);
      }
    }
    std::vector<std::string> names;
    for (const std::string& directory : ChangedDirectories(lost)) {
      names.push_back(DisplayPath(directory));
    }
    return absl::StrCat(
        names.size() > 1 ? "sync the directories " : "sync the directory ",
        absl::StrJoin(names, " and "), " after the ", Describe(lost),
        ", before ", TriggerText(trigger_, 0));
  }

  // Mentions it if the program has the sync, but right after its
  // acknowledgement.
  std::string LateSyncHint(const Op& lost) const {
    const auto& all = recording_.operations;
    if (trigger_.kind != Op::Kind::kAck || index_ + 1 == all.size()) return "";
    const Op& next = all[index_ + 1];
    if (!next.is_sync() || next.file != lost.file) return "";
    return absl::StrCat(
        trigger_.is_backdated ? ": the response was sent" : ": it came",
        " before ", Describe(next));
  }

  void Add(std::size_t before, Op::Kind kind, FileNumber file,
           const std::string& path) {
    if (!added_.insert(absl::StrCat(before, " ", file, path)).second) return;
    Op& sync = edit_.added.emplace(before, Op())->second;
    sync.kind = kind;
    sync.file = file;
    sync.path = path;
  }

  const Recording& recording_;
  const std::size_t index_;
  const Op& trigger_;
  std::set<std::string> added_;
  RecordingEdit edit_;
};

}  // namespace

SuggestedFix SuggestFix(const Recording& recording, const SmallestLoss& loss) {
  SuggestedFix cure;
  if (loss.operations_done <= recording.setup_operations) {
    cure.advice =
        "the check is not repeatable: it passed on this directory before";
    return cure;
  }
  const auto& all = recording.operations;
  const Op& trigger = all[loss.operations_done - 1];
  cure.trigger = PatternOf(trigger);
  // A sync between two appends would only move the zeros to the end.
  const bool appends = loss.leaves_zeros && trigger.kind == Op::Kind::kWrite;
  SyncInserter writer(recording, loss.operations_done - 1);
  std::vector<std::string> syncs;
  std::set<std::string> patterns;
  for (const std::size_t index : loss.lost_operations) {
    const Op& lost = all[index];
    if (&lost == &trigger || (appends && lost.file == trigger.file)) continue;
    if (!patterns.insert(PatternOf(lost)).second) continue;
    std::string sync = writer.AddSyncsFor(lost);
    if (!absl::c_linear_search(syncs, sync)) syncs.push_back(std::move(sync));
  }
  if (syncs.empty()) {
    cure.cause_key = PatternOf(trigger.path);
    cure.advice = absl::StrCat("no sync helps: ", AdviceFor(recording, loss));
    return cure;
  }
  cure.cause_key =
      absl::StrCat(absl::StrJoin(patterns, ","), " before ", cure.trigger);
  cure.sync_description = absl::StrJoin(syncs, "; ");
  cure.recording_edit = writer.TakeEdit();
  return cure;
}

}  // namespace wringer::sim
