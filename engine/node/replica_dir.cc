#include "engine/node/replica_dir.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/env/remove_tree.h"

namespace wringer::node {
namespace {

constexpr char kDeletedMarkerInfix[] = ".deleted-";

// "/g2/log" -> "/g2", and "/g2" -> "/".
std::string ParentOf(Slice path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 ? "/" : std::string(path.substr(0, slash));
}

Slice BaseName(Slice path) { return path.substr(path.rfind('/') + 1); }

std::string JoinPath(Slice dir, Slice name) {
  return dir == "/" ? absl::StrCat("/", name) : absl::StrCat(dir, "/", name);
}

// Returns the number after `prefix` in `name`, or nullopt if there is none.
std::optional<std::uint32_t> NumberAfterPrefix(Slice prefix, Slice name) {
  std::uint32_t number = 0;
  if (!absl::ConsumePrefix(&name, prefix) || !absl::SimpleAtoi(name, &number)) {
    return std::nullopt;
  }
  return number;
}

}  // namespace

ReplicaDir::ReplicaDir(replica::ReplicaOptions options)
    : base_options_(std::move(options)),
      parent_(ParentOf(ParentOf(base_options_.log.directory))),
      name_(BaseName(ParentOf(base_options_.log.directory))) {}

std::string ReplicaDir::DirOf(std::uint32_t number) const {
  const std::string first = JoinPath(parent_, name_);
  return number == 0 ? first : absl::StrCat(first, ".", number);
}

std::string ReplicaDir::DeletionMarkerOf(std::uint32_t number) const {
  return absl::StrCat(JoinPath(parent_, name_), kDeletedMarkerInfix, number);
}

absl::Status ReplicaDir::Read(env::FileSystem* files) {
  WR_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                      files->List(parent_));
  generation_ = 0;
  for (const std::string& name : names) {
    const auto deleted =
        NumberAfterPrefix(absl::StrCat(name_, kDeletedMarkerInfix), name);
    if (deleted) generation_ = std::max(generation_, *deleted + 1);
  }
  exists_ = false;
  garbage_generations_.clear();
  for (const std::string& name : names) {
    std::optional<std::uint32_t> dir;
    if (name == name_) dir = 0;
    if (!dir) dir = NumberAfterPrefix(absl::StrCat(name_, "."), name);
    if (!dir) continue;
    if (*dir < generation_) garbage_generations_.push_back(*dir);
    exists_ |= *dir == generation_;
  }
  return absl::OkStatus();
}

replica::ReplicaOptions ReplicaDir::options() const {
  replica::ReplicaOptions options = base_options_;
  if (generation_ == 0) return options;
  const std::string dir = DirOf(generation_);
  options.log.directory = JoinPath(dir, BaseName(base_options_.log.directory));
  options.engine.directory =
      JoinPath(dir, BaseName(base_options_.engine.directory));
  options.replication.bootstrap = false;
  options.deleted_replicas = generation_;
  return options;
}

absl::Status ReplicaDir::MarkDeleted(env::FileSystem* files) {
  const auto mark =
      files->Open(DeletionMarkerOf(generation_), {.create = true});
  WR_RETURN_IF_ERROR(mark.status());
  WR_RETURN_IF_ERROR(files->SyncDirectory(parent_));
  garbage_generations_.push_back(generation_);
  ++generation_;
  exists_ = false;
  return absl::OkStatus();
}

absl::Status ReplicaDir::RemoveGarbage(env::FileSystem* files) {
  while (!garbage_generations_.empty()) {
    const std::uint32_t number = garbage_generations_.back();
    WR_RETURN_IF_ERROR(env::RemoveTree(files, DirOf(number)));
    garbage_generations_.pop_back();
  }
  return files->SyncDirectory(parent_);
}

}  // namespace wringer::node
