#include "sim/crashcheck/program/crash_points.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;

constexpr std::size_t kRepresentativesPerPattern = 2;
constexpr std::size_t kMaxRepresentativePoints = 200;

// mkstemp chooses six or more letters of both cases, and digits.
bool LooksGenerated(Slice word) {
  return absl::c_any_of(word, absl::ascii_isdigit) ||
         (word.size() >= 6 && absl::c_any_of(word, absl::ascii_islower) &&
          absl::c_any_of(word.substr(1), absl::ascii_isupper));
}

}  // namespace

std::string PatternOf(const std::string& path) {
  std::string pattern;
  for (auto at = path.begin(); at != path.end();) {
    const auto end = std::find_if_not(at, path.end(), absl::ascii_isalnum);
    const std::string word(at, end == at ? at + 1 : end);
    pattern += LooksGenerated(word) ? "#" : word;
    at += std::ptrdiff_t(word.size());
  }
  return pattern;
}

std::string PatternOf(const FileOperation& op) {
  return absl::StrCat(int(op.kind), " ",
                      PatternOf(op.new_path.empty() ? op.path : op.new_path));
}

RelevanceFilter::RelevanceFilter(const Recording& recording,
                                 const ReadSet& reads)
    : recording_(recording), reads_(reads) {
  if (reads.may_read_everything()) all_visible_since_ = 0;
  absl::flat_hash_set<FileNumber> directories;
  for (std::size_t i = 0; i < recording.operations.size(); ++i) {
    const FileOperation& op = recording.operations[i];
    if (op.kind == Kind::kMakeDirectory) directories.insert(op.file);
    if (!op.changes_name()) continue;
    for (const std::string* path : {&op.path, &op.new_path}) {
      if (!reads.DependsOnStatus(*path)) continue;
      metadata_visible_since_.try_emplace(op.file, i);
      if (reads.DependsOnBytes(*path))
        data_visible_since_.try_emplace(op.file, i);
      if (op.kind == Kind::kExchange ||
          (op.kind == Kind::kRename && directories.contains(op.file))) {
        all_visible_since_ = std::min(all_visible_since_, i);
      }
    }
  }
}

bool RelevanceFilter::IsVisible(const VisibleSince& since, FileNumber file,
                                std::size_t done) const {
  const auto found = since.find(file);
  return all_visible_since_ < done ||
         (found != since.end() && found->second < done);
}

bool RelevanceFilter::IsChangeVisible(const FileOperation& op,
                                      std::size_t done) const {
  if (!op.changes_name()) {
    return op.path == "/" || IsVisible(metadata_visible_since_, op.file, done);
  }
  return all_visible_since_ < done || reads_.DependsOnName(op.path) ||
         (!op.new_path.empty() && reads_.DependsOnName(op.new_path));
}

bool RelevanceFilter::IsOperationRelevant(std::size_t index) const {
  const FileOperation& op = recording_.operations[index];
  if (op.kind == Kind::kFailedSync) return true;
  if (op.is_sync() || op.already_durable || op.kind == Kind::kCreate ||
      op.kind == Kind::kClose || op.kind == Kind::kAck) {
    return false;
  }
  return IsChangeVisible(op, index + 1);
}

bool RelevanceFilter::IsUnitRelevant(const CrashUnit& unit, std::size_t index,
                                     std::size_t done) const {
  const FileOperation& op = recording_.operations[index];
  return unit.kind == CrashUnit::Kind::kData
             ? IsVisible(data_visible_since_, op.file, done)
             : IsChangeVisible(op, done);
}

std::vector<ProgramCrashPoint> FindCrashPoints(
    const Recording& recording, const RelevanceFilter& relevance) {
  std::vector<ProgramCrashPoint> moments = {
      {.operations_done = recording.setup_operations,
       .is_representative = true}};
  absl::flat_hash_map<std::string, std::size_t> patterns;
  std::size_t typical = 0;
  for (std::size_t i = recording.setup_operations;
       i < recording.operations.size(); ++i) {
    const FileOperation& op = recording.operations[i];
    const bool ack = op.kind == Kind::kAck;
    if (ack || op.is_sync() || op.kind == Kind::kFailedSync) {
      moments.back().before_sync_or_ack = true;
    }
    if (!ack && !relevance.IsOperationRelevant(i)) continue;
    const bool is_typical =
        typical < kMaxRepresentativePoints &&
        ++patterns[PatternOf(op)] <= kRepresentativesPerPattern;
    typical += is_typical;
    moments.push_back(
        {.operations_done = i + 1,
         .acknowledgements = moments.back().acknowledgements + ack,
         .after_ack = ack,
         .is_representative = is_typical});
  }
  moments.back().before_sync_or_ack = moments.back().is_representative = true;
  return moments;
}

}  // namespace wringer::sim
