#include "sim/crashcheck/program/file_times.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "sim/world/disk/profile.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;

}  // namespace

DurableImage WithModificationTimes(const Recording& recording,
                                   std::size_t operation, DurableImage state) {
  struct Changes {
    std::uint64_t count = 0;
    std::int64_t last = 0;  // the time of the last one
  };
  std::vector<Changes> files;  // by file number
  for (std::size_t i = 0; i < operation; ++i) {
    const FileOperation& op = recording.operations[i];
    if (op.kind != Kind::kWrite && op.kind != Kind::kResize) continue;
    if (files.size() <= op.file) files.resize(op.file + 1);
    files[op.file] = {files[op.file].count + 1, op.modified_ns};
  }
  const auto set = [&](const std::string& path) {
    const std::string packed = state.Attributes(path);
    if (packed.empty()) return;
    FileAttributes attributes = UnpackAttributes(packed);
    // If the attributes that survived are newer than the last change, their
    // time is right: a call such as utime may have set it.
    if (attributes.file < files.size() &&
        files[attributes.file].count > attributes.change_count) {
      attributes.modified_ns = files[attributes.file].last;
    }
    attributes.file = 0;
    attributes.change_count = 0;
    state.SetAttributes(path, PackAttributes(attributes));
  };
  set("/");
  for (const std::string& path : state.directories()) set(path);
  for (const std::string& path : state.Files()) set(path);
  return state;
}

std::optional<ProgramCrash> WithNextWriteTime(const Recording& recording,
                                              const RelevanceFilter& relevance,
                                              const ProgramCrash& crash) {
  if (crash.lost_unit_count > 0) return std::nullopt;
  const auto& all = recording.operations;
  std::size_t next = crash.operations_done;
  while (next < all.size() && all[next].kind != Kind::kAck &&
         !relevance.IsOperationRelevant(next)) {
    ++next;
  }
  if (next == all.size() || all[next].kind != Kind::kWrite) return std::nullopt;
  // If the previous operation changed the same file, its time is new already.
  if (next > recording.setup_operations &&
      all[next - 1].file == all[next].file &&
      all[next - 1].kind != Kind::kAttributes) {
    return std::nullopt;
  }
  ProgramCrash changed = crash;
  changed.mtimes_as_of = next + 1;
  return changed;
}

StaleMtimeFinder::StaleMtimeFinder(const Recording& recording,
                                   const std::vector<std::string>& profiles)
    : first_write_(1) {
  for (std::size_t i = 0; i < profiles.size(); ++i) {
    const DiskProfile profile = FindDiskProfile(profiles[i]).value();
    if (!profile.copies_on_write && !profile.total_order &&
        !profile.durable_metadata) {
      overwrite_in_place_mask_ |= 1u << i;
    }
  }
  struct File {
    std::uint64_t written = 0;  // the file has no hole below this offset
    bool needs_commit = false;  // fdatasync would commit the journal
  };
  std::map<FileNumber, File> files;
  std::optional<std::size_t> first;
  for (std::size_t i = 0; i < recording.operations.size(); ++i) {
    const FileOperation& op = recording.operations[i];
    File& file = files[op.file];
    const std::uint64_t end = op.offset + op.data.size();
    const bool is_setup = i < recording.setup_operations;
    const bool skips_journal =
        op.kind == Kind::kAck ||
        (op.kind == Kind::kWrite && end <= file.written) ||
        (op.kind == Kind::kDataSync && !file.needs_commit);
    if (!skips_journal) file.needs_commit = !op.is_sync() && !is_setup;
    if (op.kind == Kind::kWrite && op.offset <= file.written) {
      file.written = std::max(file.written, end);
    } else if (op.kind == Kind::kResize) {
      file.written = std::min(file.written, op.offset);
    }
    if (!first && op.kind == Kind::kWrite) first = i;
    if (!skips_journal || is_setup) first.reset();
    first_write_.push_back(first);
  }
}

std::optional<ProgramCrash> StaleMtimeFinder::Apply(
    const ProgramCrash& crash) const {
  const std::optional<std::size_t> first = first_write_[crash.operations_done];
  if (!first || (crash.file_system_mask & overwrite_in_place_mask_) == 0)
    return std::nullopt;
  ProgramCrash changed = crash;
  changed.mtimes_as_of = first;
  changed.file_system_mask &= overwrite_in_place_mask_;
  return changed;
}

}  // namespace wringer::sim
