#include "engine/client/sharded_client.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/client/routing_keys.h"

namespace wringer::client {
namespace {

// Cookies of the timers.
constexpr std::uint64_t kRetryRefusedTimer = 0;
constexpr std::uint64_t kRefreshMembersTimer = 1;
constexpr std::uint64_t kSilentGroupsTimer = 2;

constexpr Nanos kSilentGroupTimeout = 1 * kSecond;

}  // namespace

ShardedClient::ShardedClient(const ShardedOptions& options, env::Env* env,
                             CompletionSink* sink)
    : options_(options), env_(env), sink_(sink) {
  if (options.groups.empty()) {
    clients_.emplace(options.client.group,
                     std::make_unique<Client>(options.client, env, sink));
    return;
  }
  CompletionSink* const answers = this;
  ClientOptions own = options.client;
  for (const GroupNodes& group : options.groups) {
    own.group = group.group;
    own.nodes = group.nodes;
    clients_.emplace(group.group, std::make_unique<Client>(own, env, answers));
  }
  own.group = kClusterGroup;
  own.nodes = options.directory_nodes;
  directory_ = std::make_unique<DirectoryClient>(own, options.initial_shards,
                                                 options.next_op, env);
}

void ShardedClient::Start() {
  for (const auto& [group, lane] : clients_) lane->Start();
  if (!sharded()) return;
  directory_->Start();
  env_->bus->SetReceiver(this);
  if (options_.refresh_interval > 0) RefreshMembers();
}

void ShardedClient::RefreshMembers() {
  env_->fibers->ArmTimer(options_.refresh_interval, this, kRefreshMembersTimer);
  directory_->Refresh(/*called=*/0,
                      [this](const absl::Status&) { ApplyDirectoryMembers(); });
}

void ShardedClient::ApplyDirectoryMembers() {
  for (const shard::GroupMembers& row :
       directory_->cached_directory().groups()) {
    const auto lane = clients_.find(row.group);
    if (lane != clients_.end()) lane->second->SetNodes(row.AllNodes());
  }
}

void ShardedClient::SetNodes(const std::vector<NodeId>& nodes) {
  for (const auto& [group, lane] : clients_) lane->SetNodes(nodes);
  if (sharded()) directory_->SetNodes(nodes);
}

Client& ShardedClient::ClientOf(GroupId group) const {
  const auto lane = clients_.find(group);
  WR_CHECK(lane != clients_.end());
  return *lane->second;
}

const shard::Table& ShardedClient::Table() const {
  return sharded() ? directory_->table() : options_.initial_shards;
}

std::vector<GroupId> ShardedClient::Groups() const {
  std::vector<GroupId> groups;
  for (const GroupNodes& one : options_.groups) groups.push_back(one.group);
  return groups;
}

namespace {

// A read of many keys at level `session` must not use a replica that has missed
// the move of any of them. So this raises `since` to the epoch in which the
// group got its newest shard.
void CoverAllShards(const shard::Table& table, GroupId group,
                    Operation* operation) {
  if (!wire::IsRead(operation->kind) ||
      operation->read_level.kind != wire::ReadLevelKind::kSession) {
    return;
  }
  for (const shard::Row& row : table.rows()) {
    if (row.group != group) continue;
    operation->owned_since = std::max(operation->owned_since, row.since_epoch);
  }
}

}  // namespace

void ShardedClient::Submit(Operation operation) {
  if (!sharded()) return clients_.begin()->second->Submit(std::move(operation));
  ToRoutingKeys(Table().placement(), &operation);
  Route(std::move(operation));
}

void ShardedClient::Route(Operation operation) {
  operation.epoch = Table().epoch();
  const shard::Row& row = Table().Find(operation.key);
  operation.owned_since = row.since_epoch;
  if (operation.is_multi_key) CoverAllShards(Table(), row.group, &operation);
  Send(row.group, std::move(operation));
}

void ShardedClient::Send(GroupId group, Operation operation) {
  if (sharded()) {
    Nanos& since = awaited_since_[group];
    if (since == 0) since = env_->clock->Monotonic();
    if (!std::exchange(silence_timer_armed_, true)) {
      env_->fibers->ArmTimer(kSilentGroupTimeout, this, kSilentGroupsTimer);
    }
  }
  ClientOf(group).Submit(std::move(operation));
}

void ShardedClient::CheckSilentGroups() {
  const Nanos now = env_->clock->Monotonic();
  std::vector<GroupId> silent;
  silence_timer_armed_ = false;
  for (auto& [group, since] : awaited_since_) {
    if (since != 0 && now - since >= kSilentGroupTimeout) {
      silent.push_back(group);
      since = 0;
    }
    silence_timer_armed_ |= since != 0;
  }
  if (silence_timer_armed_)
    env_->fibers->ArmTimer(kSilentGroupTimeout, this, kSilentGroupsTimer);
  if (silent.empty()) return;
  directory_->Refresh(/*called=*/0, [this, silent](const absl::Status&) {
    for (const GroupId group : silent) {
      ClientOf(group).CancelMoved([&](const Operation& operation) {
        return !operation.addressed_to_group &&
               Table().Find(operation.key).group != group;
      });
    }
  });
}

void ShardedClient::DeliverCompletion(Completion& completion) {
  ToUserKeys(Table().placement(), &completion.operation);
  sink_->OnCompleted(completion);
}

void ShardedClient::SubmitTo(GroupId group, Operation operation) {
  operation.addressed_to_group = true;
  CoverAllShards(Table(), group, &operation);
  Send(group, std::move(operation));
}

void ShardedClient::OnMessage(NodeId from, Slice bytes) {
  wire::FrameHeader header;
  Slice body;
  if (!wire::DecodeFrame(bytes, &header, &body).ok()) return;
  if (header.group == kClusterGroup) return directory_->OnMessage(from, bytes);
  const auto lane = clients_.find(header.group);
  if (lane != clients_.end()) lane->second->OnMessage(from, bytes);
}

void ShardedClient::OnDisconnected(NodeId node) {
  if (sharded()) directory_->OnDisconnected(node);
  for (const auto& [group, lane] : clients_) lane->OnDisconnected(node);
}

void ShardedClient::OnCompleted(Completion& completion) {
  if (completion.op_outcome == OpOutcome::kOk)
    awaited_since_[completion.group] = 0;
  const bool elsewhere = completion.op_outcome == OpOutcome::kFailed &&
                         completion.reason == wire::Outcome::kWrongShard;
  if (completion.operation.addressed_to_group) {
    if (elsewhere) {
      directory_->Refresh(/*called=*/0, [this](const absl::Status&) {
        directory_->DropNewerTable();
      });
    }
    return sink_->OnCompleted(completion);
  }
  // Copy `since`, the epoch in which the group got the key, into the reply. It
  // is correct if the operation was executed: a group that got the key in a
  // later epoch would have refused the operation.
  completion.reply.owned_since_epoch = completion.operation.owned_since;
  if (!elsewhere) return DeliverCompletion(completion);
  misrouted_ops_.push_back(std::move(completion));
  RefreshAndRetry();
}

void ShardedClient::RefreshAndRetry() {
  if (refreshing_ || misrouted_ops_.empty()) return;
  refreshing_ = true;
  env_->fibers->ArmTimer(PauseForMove(misrouted_ops_.front().attempts), this,
                         kRetryRefusedTimer);
}

void ShardedClient::OnTimer(std::uint64_t cookie) {
  if (cookie == kRefreshMembersTimer) return RefreshMembers();
  if (cookie == kSilentGroupsTimer) return CheckSilentGroups();
  directory_->Refresh(misrouted_ops_.front().submitted_at,
                      [this](const absl::Status&) {
                        refreshing_ = false;
                        directory_->DropNewerTable();
                        ResendRefused();
                      });
}

void ShardedClient::ResendRefused() {
  const Nanos now = env_->clock->Monotonic();
  for (Completion& refused : std::exchange(misrouted_ops_, {})) {
    // Return an operation on several keys to the caller, because its keys may
    // now be in different groups. This is possible even if the table's epoch is
    // unchanged: a move with a lower epoch may end after one with a higher
    // epoch.
    const bool may_be_divided = refused.operation.is_multi_key;
    if (may_be_divided || now + PauseForMove(refused.attempts) >=
                              refused.submitted_at + options_.client.deadline) {
      refused.completed_at = now;
      DeliverCompletion(refused);
      continue;
    }
    WR_MARK(kClientRoutedAgain);
    Operation again = std::move(refused.operation);
    again.submitted_at = refused.submitted_at;
    again.refused_attempts = refused.attempts;
    Route(std::move(again));
  }
  RefreshAndRetry();
}

}  // namespace wringer::client
