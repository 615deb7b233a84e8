#include "sim/systems/kv/cluster/shard_operator.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace wringer::sim {
namespace {

// The first operation id of the operator. It is greater than all ids used by
// clients, preloading and final reads.
constexpr std::uint64_t kFirstOp = std::uint64_t{1} << 50;
// The delay before a command is retried, if group 1 did not answer.
constexpr Nanos kRetryDelay = 100 * kMillisecond;

}  // namespace

ShardOperator::ShardOperator(World* world, SimNetwork* network,
                             env::Trace* trace, NodeId id,
                             const client::ClientOptions& options,
                             shard::Table initial_shards,
                             Nanos refresh_interval)
    : runtime_(world, id),
      last_op_(kFirstOp),
      refresh_interval_(refresh_interval) {
  runtime_.Boot();
  bus_ = std::make_unique<SimBus>(network, &runtime_);
  env_ = env::Env{.self = id,
                  .clock = &runtime_,
                  .fibers = &runtime_,
                  .files = nullptr,  // the operator has no disk
                  .bus = bus_.get(),
                  .cpu = &runtime_,
                  .trace = trace,
                  .random_seed = world->seed()};
  directory_ = std::make_unique<client::DirectoryClient>(
      options, std::move(initial_shards), [this] { return OpId{++last_op_}; },
      &env_);
}

ShardOperator::~ShardOperator() {
  runtime_.Fence();
  bus_->Fence();
  runtime_.UnwindFibers();
  directory_.reset();
  bus_.reset();
  runtime_.CheckNothingLeft();
}

CommandResult ShardOperator::SubmitCommand(const shard::Command& command,
                                           const shard::Directory& now) {
  shard::Directory later = now;
  // Ignore errors: `now` may already contain a command whose reply is still in
  // flight.
  for (const shard::Command& earlier : commands_)
    later.Add(earlier).IgnoreError();
  const absl::Status status = later.Add(command);
  if (!status.ok()) {
    // A split or a move is futile only if the shard is already as requested.
    const bool holds = absl::IsFailedPrecondition(status) &&
                       command.kind != shard::Command::Kind::kMerge;
    return {.text = std::string(status.message()),
            .goal_holds = [holds] { return holds; }};
  }
  commands_.push_back(command);
  if (commands_.size() == 1) SendNext();
  return {true, shard::CommandText(command, now.table().placement())};
}

void ShardOperator::RefreshMembers() {
  env_.fibers->ArmTimer(refresh_interval_, this, kRefreshCookie);
  directory_->Refresh(/*called=*/0, [](const absl::Status&) {});
}

void ShardOperator::PauseBalancer() {
  directory_->Change(
      [](shard::Directory* directory) {
        directory->set_paused(true);
        return absl::OkStatus();
      },
      [this](const absl::Status& status) {
        if (!status.ok()) PauseBalancer();
      });
}

void ShardOperator::SetVoters(GroupId group, const std::vector<NodeId>& first,
                              const std::vector<NodeId>& voters) {
  directory_->Change(
      [group, first, voters](shard::Directory* directory) {
        shard::GroupMembers row{.group = group, .members = first};
        for (const shard::GroupMembers& known : directory->groups()) {
          if (known.group == group) row = known;
        }
        row.wanted = voters;
        WR_CHECK(directory->SetMembers(std::move(row)));
        return absl::OkStatus();
      },
      [this, group, first, voters](const absl::Status& status) {
        if (!status.ok()) SetVoters(group, first, voters);
      });
}

void ShardOperator::SendNext() {
  directory_->Change(
      [this](shard::Directory* directory) {
        return directory->Add(commands_.front());
      },
      [this](const absl::Status& status) { OnSent(status); });
}

void ShardOperator::OnSent(const absl::Status& status) {
  if (absl::IsUnavailable(status)) {
    env_.fibers->ArmTimer(kRetryDelay, this, 0);
    return;
  }
  commands_.pop_front();
  if (!commands_.empty()) SendNext();
}

}  // namespace wringer::sim
