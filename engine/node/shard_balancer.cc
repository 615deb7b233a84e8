#include "engine/node/shard_balancer.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"

namespace wringer::node {

ShardBalancer::ShardBalancer(const shard::BalancerOptions& options,
                             std::vector<GroupId> groups, Term term,
                             const env::Env* env, client::ShardedClient* client)
    : options_(options),
      groups_(std::move(groups)),
      term_(term),
      env_(env),
      client_(client),
      next_poll_(env->clock->Monotonic() + options.every) {}

void ShardBalancer::Poll() {
  const shard::Directory& directory = client_->directory().cached_directory();
  const Nanos now = env_->clock->Monotonic();
  const bool busy = directory.tasks().size() >= shard::kMaxConcurrentMoves;
  if (now < next_poll_ || outstanding_requests_ > 0 || directory.paused() ||
      busy)
    return;
  next_poll_ = now + options_.every;
  directory_ = directory;
  measured_loads_.clear();
  std::map<GroupId, std::vector<shard::KeyRange>> ranges;
  for (const shard::Row& row : directory_.table().rows()) {
    ranges[row.group].push_back(row.keys);
  }
  outstanding_requests_ = groups_without_load_ = ranges.size();
  for (auto& [group, keys] : ranges) RequestLoads(group, std::move(keys));
}

void ShardBalancer::RequestLoads(GroupId group,
                                 std::vector<shard::KeyRange> ranges) {
  client::Operation operation;
  operation.kind = wire::OpKind::kMeasure;
  operation.read_level = {wire::ReadLevelKind::kLeader, 0};
  operation.cookie = term_.value();
  shard::EncodeRanges(ranges, &operation.value);
  client_->SubmitTo(group, std::move(operation));
}

// A survey asks every group for the loads of its shards. If one group does not
// respond, the survey ends without a decision.
void ShardBalancer::OnCompleted(const client::Completion& completion) {
  if (completion.operation.cookie != term_.value()) return;
  --outstanding_requests_;
  // Each group's leader scans all its data for a survey. Delay the next survey,
  // so that these scans take at most a quarter of the time.
  const Nanos took = completion.completed_at - completion.submitted_at;
  next_poll_ = std::max(next_poll_, completion.completed_at + 3 * took);
  if (completion.op_outcome != client::OpOutcome::kOk) return;
  std::vector<shard::KeyRange> ranges;
  std::vector<shard::Load> loads;
  if (!shard::DecodeRanges(completion.operation.value, &ranges).ok() ||
      !shard::DecodeLoads(completion.reply.value, &loads).ok() ||
      ranges.size() != loads.size()) {
    return;
  }
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    measured_loads_[ranges[i].begin] = std::move(loads[i]);
  }
  if (--groups_without_load_ == 0) PlanRebalance();
}

std::vector<shard::ShardLoad> ShardBalancer::Loads(const shard::Table& later,
                                                   Nanos now) {
  std::vector<shard::ShardLoad> loads;
  StringMap<ShardCooldown> known;
  for (const shard::Row& row : directory_.table().rows()) {
    const std::string& first = row.keys.begin;
    const auto old = cooldowns_.find(first);
    // The past load of a new shard is unknown. So it may be merged only after
    // some time without requests.
    ShardCooldown shard{.cooldown_until = 0,
                        .no_merge_until = now + options_.rest};
    if (old != cooldowns_.end()) shard = old->second;
    shard::Load load = measured_loads_[first];
    load.median_record_key =
        directory_.table().SplitPoint(load.median_record_key);
    load.median_request_key =
        directory_.table().SplitPoint(load.median_request_key);
    if (load.requests_per_second > 0)
      shard.no_merge_until = now + options_.rest;
    loads.push_back(
        {.load = std::move(load),
         .in_cooldown = now < shard.cooldown_until || later.Find(first) != row,
         .idle = now >= shard.no_merge_until});
    known.emplace(first, shard);
  }
  cooldowns_ = std::move(known);
  return loads;
}

// A shard that is being moved counts for its destination group.
void ShardBalancer::PlanRebalance() {
  const Nanos now = env_->clock->Monotonic();
  const shard::Table later = directory_.FinalTable();
  const std::vector<shard::ShardLoad> loads = Loads(later, now);
  if (later.rows().size() != loads.size()) return;  // a merge is under way
  const auto command = shard::NextCommand(later, loads, groups_, options_);
  if (command) IssueCommand(*command, now);
}

void ShardBalancer::IssueCommand(const shard::Command& command, Nanos now) {
  if (command.kind == shard::Command::Kind::kMove) {
    cooldowns_[command.key].cooldown_until = now + options_.rest;
  }
  // Wait at least options_.every before the next survey.
  next_poll_ = std::max(next_poll_, now + options_.every);
  if (env_->trace->enabled(env::Component::kMembership)) {
    env_->trace->Log(
        env::Component::kMembership, "shard.balance",
        shard::CommandText(command, directory_.table().placement()));
  }
  client_->directory().Change(
      [command, known = directory_](shard::Directory* directory) {
        const bool same = directory->table() == known.table() &&
                          directory->tasks() == known.tasks();
        return same ? directory->Add(command)
                    : absl::FailedPreconditionError("the shards have changed");
      },
      [](const absl::Status&) {});
}

}  // namespace wringer::node
