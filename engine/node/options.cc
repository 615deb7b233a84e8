#include "engine/node/options.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::node {
namespace {

using replica::ReplicaOptions;

absl::Status AreCompatible(const ReplicaOptions& one,
                           const ReplicaOptions& other) {
  const auto error = [&](const char* what) {
    return absl::InvalidArgumentError(
        absl::StrCat("node: groups ", one.group.value(), " and ",
                     other.group.value(), " ", what));
  };
  if (one.group == other.group) return error("are the same");
  if (one.cluster != other.cluster) return error("are of different clusters");
  if (one.replication.self != other.replication.self) {
    return error("give the node different ids");
  }
  if (one.log.directory == other.log.directory ||
      one.engine.directory == other.engine.directory) {
    return error("share a directory");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Validate(const NodeOptions& options) {
  if (options.replicas.empty()) {
    return absl::InvalidArgumentError("node: there is no replica");
  }
  if (options.max_frame_bytes == 0) {
    return absl::InvalidArgumentError("node: frame_bytes is 0");
  }
  std::vector<const ReplicaOptions*> all;
  for (const ReplicaOptions& one : options.replicas) all.push_back(&one);
  for (const ReplicaOptions& one : options.joinable_replicas) {
    if (one.replication.bootstrap) {
      return absl::InvalidArgumentError(
          "node: a spare replica cannot be the first of its group");
    }
    all.push_back(&one);
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    WR_RETURN_IF_ERROR(replica::Validate(*all[i]));
    for (std::size_t j = 0; j < i; ++j) {
      WR_RETURN_IF_ERROR(AreCompatible(*all[j], *all[i]));
    }
  }
  const bool directory =
      std::any_of(all.begin(), all.end(),
                  [](const auto* one) { return one->group == kClusterGroup; });
  if (options.shard_manager.has_value() && !directory) {
    return absl::InvalidArgumentError(
        "node: shards are managed by nodes with a replica of group 1");
  }
  return absl::OkStatus();
}

}  // namespace wringer::node
