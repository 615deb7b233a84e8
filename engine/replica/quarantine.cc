#include "engine/replica/quarantine.h"

#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/env/remove_tree.h"

namespace wringer::replica {
namespace {

std::string QuarantineSuffix(std::uint64_t number) {
  return number == 1 ? ".damaged" : absl::StrCat(".damaged.", number);
}

std::string RefetchMarkerPath(const ReplicaOptions& options) {
  return options.engine.directory + ".refetch";
}

// "/g2/data" -> "/g2", and "/data" -> "/".
std::string ParentOf(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

// The numbers of the quarantined copies of `dir`.
absl::StatusOr<std::set<std::uint64_t>> QuarantineNumbers(
    env::FileSystem* files, const std::string& dir) {
  WR_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                      files->List(ParentOf(dir)));
  const std::string first =
      dir.substr(dir.rfind('/') + 1) + QuarantineSuffix(1);
  std::set<std::uint64_t> numbers;
  for (Slice name : names) {
    std::uint32_t number = 0;
    if (!absl::ConsumePrefix(&name, first)) continue;
    if (name.empty()) numbers.insert(1);
    if (absl::ConsumePrefix(&name, ".") && absl::SimpleAtoi(name, &number) &&
        number > 1 && name == absl::StrCat(number)) {
      numbers.insert(number);
    }
  }
  return numbers;
}

absl::Status RenameDurably(env::FileSystem* files, const std::string& from,
                           const std::string& to) {
  WR_RETURN_IF_ERROR(files->Rename(from, to));
  return files->SyncDirectory(ParentOf(from));
}

}  // namespace

absl::StatusOr<std::string> Quarantine(env::FileSystem* files,
                                       const ReplicaOptions& options,
                                       QuarantineReason reason) {
  const std::string& data = options.engine.directory;
  const std::string& log = options.log.directory;
  WR_ASSIGN_OR_RETURN(auto used, QuarantineNumbers(files, data));
  WR_ASSIGN_OR_RETURN(auto logs, QuarantineNumbers(files, log));
  used.merge(logs);
  const std::string suffix =
      QuarantineSuffix(used.empty() ? 1 : *used.rbegin() + 1);
  if (reason == QuarantineReason::kDiverged) {
    WR_RETURN_IF_ERROR(RenameDurably(files, log, log + suffix));
  } else if (reason == QuarantineReason::kCorruptAgain) {
    WR_RETURN_IF_ERROR(
        files->Open(RefetchMarkerPath(options), {.create = true}).status());
  }
  WR_RETURN_IF_ERROR(RenameDurably(files, data, data + suffix));
  return suffix;
}

absl::StatusOr<std::vector<std::string>> ListQuarantined(
    env::FileSystem* files, const ReplicaOptions& options) {
  const std::string& data = options.engine.directory;
  WR_ASSIGN_OR_RETURN(const auto numbers, QuarantineNumbers(files, data));
  std::vector<std::string> copies;
  if (numbers.empty()) return copies;
  WR_ASSIGN_OR_RETURN(const auto diverged,
                      QuarantineNumbers(files, options.log.directory));
  for (const std::uint64_t number : numbers) {
    if (!diverged.contains(number))
      copies.push_back(data + QuarantineSuffix(number));
  }
  return copies;
}

absl::StatusOr<bool> TakeRefetchMarker(env::FileSystem* files,
                                       const ReplicaOptions& options) {
  const absl::Status removed = files->Remove(RefetchMarkerPath(options));
  if (absl::IsNotFound(removed)) return false;
  WR_RETURN_IF_ERROR(removed);
  return true;
}

absl::Status RemoveQuarantined(env::FileSystem* files,
                               const ReplicaOptions& options,
                               const std::vector<std::string>& copies) {
  const std::string garbage = options.engine.directory + ".garbage";
  for (const std::string& copy : copies) {
    WR_RETURN_IF_ERROR(env::RemoveTree(files, garbage));  // left by a crash
    WR_RETURN_IF_ERROR(RenameDurably(files, copy, garbage));
    WR_RETURN_IF_ERROR(env::RemoveTree(files, garbage));
  }
  return absl::OkStatus();
}

}  // namespace wringer::replica
