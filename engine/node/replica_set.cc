#include "engine/node/replica_set.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"

namespace wringer::node {
namespace {

using replica::Replica;
using replica::ReplicaOptions;

// The delay before a failed disk call is retried.
constexpr Nanos kRetryDelay = 100 * kMillisecond;

template <typename Call>
void RepeatUntilOk(env::Env* env, Call call) {
  while (!call().ok()) env->fibers->Sleep(kRetryDelay);
}

}  // namespace

ReplicaSet::ReplicaSet(const NodeOptions& options, bool changes, env::Env* env,
                       ObserverLookup observer_of,
                       DirectoryCallback on_directory)
    : options_(options),
      membership_may_change_(changes),
      env_(env),
      observer_of_(std::move(observer_of)),
      on_directory_(std::move(on_directory)) {
  if (!changes) return;
  for (const auto* list : {&options.replicas, &options.joinable_replicas}) {
    for (const ReplicaOptions& one : *list) {
      slots_.emplace(one.group, std::make_unique<GroupSlot>(one));
    }
  }
}

ReplicaSet::GroupSlot* ReplicaSet::FindSlot(GroupId group) {
  const auto place = slots_.find(group);
  return place == slots_.end() ? nullptr : place->second.get();
}

absl::Status ReplicaSet::Create() {
  for (const ReplicaOptions& one : options_.replicas) {
    WR_RETURN_IF_ERROR(Add(one));
  }
  return absl::OkStatus();
}

absl::Status ReplicaSet::Add(const ReplicaOptions& options) {
  env::Env* env = env_;
  if (GroupSlot* const place = FindSlot(options.group)) {
    place->fibers = std::make_unique<FiberScope>(env_->fibers);
    place->env = *env_;
    place->env.fibers = place->fibers.get();
    env = &place->env;
  }
  WR_ASSIGN_OR_RETURN(
      std::unique_ptr<Replica> replica,
      Replica::Create(options, env, observer_of_(options.group)));
  by_group_.emplace_back(options.group, replica.get());
  all_.push_back(std::move(replica));
  if (options.group == kClusterGroup) on_directory_(all_.back().get());
  return absl::OkStatus();
}

std::unique_ptr<Replica> ReplicaSet::Take(GroupId group, Replicas* from) {
  const auto found =
      std::find_if(from->begin(), from->end(),
                   [group](const auto& one) { return one->group() == group; });
  WR_CHECK(found != from->end());
  std::unique_ptr<Replica> replica = std::move(*found);
  from->erase(found);
  const auto place = absl::c_find(by_group_, std::pair(group, replica.get()));
  if (place != by_group_.end()) by_group_.erase(place);
  return replica;
}

// ---- start ----

void ReplicaSet::Boot() {
  if (membership_may_change_) {
    env_->fibers->Spawn("replicas", [this] { DiscoverReplicasOnDisk(); });
    return;
  }
  for (const auto& replica : all_) replica->Boot();
}

void ReplicaSet::DiscoverReplicasOnDisk() {
  for (const auto& [group, place] : slots_) {
    RepeatUntilOk(env_,
                  [&dir = place->dir, this] { return dir.Read(env_->files); });
    BootCurrentReplica(group, place.get());
  }
  discovery_done_ = true;
  for (const auto& [group, place] : slots_) {
    if (!place->dir.has_garbage()) continue;
    place->deleting = true;
    env_->fibers->Spawn("delete", [this, id = group, its_place = place.get()] {
      RemoveGarbage(id, its_place);
    });
  }
}

void ReplicaSet::BootCurrentReplica(GroupId group, GroupSlot* place) {
  // Create() made this node's first replica of the group (number 0) without
  // reading the disk. Drop it if the disk says that it was deleted.
  if (Find(group) != nullptr && place->dir.generation() > 0) {
    if (group == kClusterGroup) on_directory_(nullptr);
    Take(group, &all_).reset();
  }
  if (Replica* const first = Find(group)) return first->Boot();
  if (!place->dir.exists()) return;
  WR_CHECK(Add(place->dir.options()).ok());
  all_.back()->Boot();
}

// ---- changes ----

void ReplicaSet::Join(GroupId group) {
  GroupSlot* const place = FindSlot(group);
  if (!discovery_done_ || place == nullptr || place->deleting || Find(group))
    return;
  if (place->dir.generation() > 0) WR_MARK(kGroupRejoined);
  place->dir.MarkCreated();
  // Add cannot fail: the options were validated when the node started.
  const absl::Status added = Add(place->dir.options());
  WR_CHECK_MSG(added.ok(), std::string(added.message()));
  all_.back()->Boot();
}

void ReplicaSet::Leave(GroupId group) {
  GroupSlot* const place = FindSlot(group);
  if (!discovery_done_ || place == nullptr || place->deleting || !Find(group))
    return;
  place->deleting = true;
  if (group == kClusterGroup) on_directory_(nullptr);
  closing_.push_back(Take(group, &all_));
  closing_.back()->Close();
  place->fibers->Close();
  env_->fibers->Spawn("delete", [this, group, place] { Delete(group, place); });
}

void ReplicaSet::Delete(GroupId group, GroupSlot* place) {
  place->fibers->AwaitEnd();
  RepeatUntilOk(env_, [&] { return place->dir.MarkDeleted(env_->files); });
  WR_MARK(kReplicaDeleted);
  if (env_->trace->enabled(env::Component::kMembership)) {
    env_->trace->Log(env::Component::kMembership, "group.left",
                     absl::StrCat("group ", group.value()));
  }
  Take(group, &closing_).reset();
  place->fibers.reset();
  RemoveGarbage(group, place);
}

void ReplicaSet::RemoveGarbage(GroupId group, GroupSlot* place) {
  if (replica::ReplicaObserver* const observer = observer_of_(group)) {
    observer->OnDeleted({.node = env_->self, .group = group});
  }
  RepeatUntilOk(env_, [&] { return place->dir.RemoveGarbage(env_->files); });
  place->deleting = false;
}

}  // namespace wringer::node
