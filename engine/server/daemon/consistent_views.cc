#include "engine/server/daemon/consistent_views.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "engine/client/batches.h"
#include "engine/txn/pin.h"

namespace wringer::daemon {
namespace {

constexpr int kMaxTries = 50;
constexpr Nanos kRetryDelay = 20 * kMillisecond;
constexpr Nanos kApplyPollInterval = kMillisecond / 2;
// How long to wait for the replicas. Must be below one second, because the
// groups release a pin by themselves after one second.
constexpr Nanos kMaxPinDuration = 700 * kMillisecond;

std::vector<GroupView> OpenGroupViews(
    const std::vector<replica::Replica*>& replicas) {
  std::vector<GroupView> views;
  for (replica::Replica* replica : replicas) {
    views.push_back({.group = replica->group(),
                     .applied = replica->applied(),
                     .engine = replica->engine(),
                     .view = replica->engine()->NewReadView()});
  }
  return views;
}

// One attempt to stop the writes of all groups.
class WritePause final : private gateway::OperationSink {
 public:
  WritePause(posix::World* world, gateway::Cluster* cluster,
             std::vector<GroupId> groups, wire::WriteLevel level)
      : world_(world),
        cluster_(cluster),
        level_(level),
        pin_(OpId{posix::Entropy() >> 1 | 1}, std::move(groups)) {
    Send();
  }
  // Waits until every request is answered.
  ~WritePause() override {
    pin_.Release();
    Send();
    Await([this] { return open_ == 0; });
  }

  // Waits for the pin. True if all groups have stopped accepting writes.
  bool Holds() {
    Await([this] { return pin_.state() != txn::Pin::State::kProbing; });
    Await([this] { return pin_.state() != txn::Pin::State::kLocking; });
    return pin_.state() == txn::Pin::State::kHeld;
  }
  // Releases the pin. True if no group accepted a write since Holds().
  bool Release() {
    pin_.Release();
    Send();
    Await([this] { return pin_.state() != txn::Pin::State::kReleasing; });
    return pin_.state() == txn::Pin::State::kReleased;
  }
  // The log index at which the pin stopped the group's writes.
  LogIndex EndOf(GroupId group) const {
    const auto end = ends_.find(group);
    return end == ends_.end() ? LogIndex{0} : end->second;
  }

 private:
  template <typename Done>
  void Await(Done done) {
    while (!done()) world_->loop().Sleep(kApplyPollInterval);
  }

  void Send() {
    for (const auto& [group, step] : pin_.TakeSteps()) {
      client::Operation operation = client::StepOperation({}, step, level_);
      operation.epoch = cluster_->Table(0).epoch();
      operation.cookie = group.value();
      ++open_;
      cluster_->SubmitTo(0, group, std::move(operation), this);
    }
  }

  void OnOperationDone(client::Completion& completion) override {
    --open_;
    const GroupId group(std::uint32_t(completion.operation.cookie));
    const auto result = client::StepResultOf(completion);
    // Ignore the responses to the pin's first request (the probe). It only
    // checks that the groups answer, so writes may follow it.
    if (pin_.state() == txn::Pin::State::kLocking && result &&
        result->vote == txn::StepResult::Vote::kYes) {
      ends_.try_emplace(group, completion.reply.position.index);
    }
    pin_.OnResponse(group, result ? &*result : nullptr);
    Send();
  }

  posix::World* const world_;
  gateway::Cluster* const cluster_;
  const wire::WriteLevel level_;
  txn::Pin pin_;
  int open_ = 0;
  std::map<GroupId, LogIndex> ends_;
};

// Returns the group's applied log index as seen by a strong read, or nullopt if
// the read fails. That index covers every acknowledged write. The leader's
// local index would not be enough, because the leader may be newly elected or
// already replaced.
std::optional<LogIndex> ReadAppliedIndex(posix::World* world,
                                         gateway::Cluster* cluster) {
  struct Answer final : gateway::OperationSink {
    void OnOperationDone(client::Completion& completion) override {
      done = true;
      if (completion.op_outcome != client::OpOutcome::kOk) return;
      end = completion.reply.position.index;
    }
    bool done = false;
    std::optional<LogIndex> end;
  } answer;
  cluster->Submit(0,
                  client::ReadOperation(OpId(), {.keys = {"any key"}},
                                        {wire::ReadLevelKind::kStrong, 0}),
                  &answer);
  while (!answer.done) world->loop().Sleep(kApplyPollInterval);
  return answer.end;
}

// Waits until each replica has applied its log up to `end_of`. False on
// timeout.
bool AwaitApplied(posix::World* world,
                  const std::vector<replica::Replica*>& replicas,
                  absl::FunctionRef<LogIndex(GroupId)> end_of) {
  const Nanos until = world->loop().Monotonic() + kMaxPinDuration;
  const auto behind = [end_of](const replica::Replica* replica) {
    return replica->applied().index < end_of(replica->group());
  };
  while (std::any_of(replicas.begin(), replicas.end(), behind)) {
    if (world->loop().Monotonic() > until) return false;
    world->loop().Sleep(kApplyPollInterval);
  }
  return true;
}

}  // namespace

absl::StatusOr<std::vector<GroupView>> OpenConsistentViews(
    posix::World* world, gateway::Cluster* cluster,
    const std::vector<replica::Replica*>& replicas) {
  if (replicas.size() == 1) {
    const std::optional<LogIndex> end = ReadAppliedIndex(world, cluster);
    if (end &&
        AwaitApplied(world, replicas, [&end](GroupId) { return *end; })) {
      return OpenGroupViews(replicas);
    }
    return absl::UnavailableError(
        "the node has not applied all acknowledged writes yet: try again");
  }
  std::vector<GroupId> groups;
  for (const replica::Replica* replica : replicas) {
    groups.push_back(replica->group());
  }
  std::sort(groups.begin(), groups.end());
  for (int tries = 0; tries < kMaxTries; ++tries) {
    WritePause stop(world, cluster, groups,
                    replicas.front()->capabilities().default_write_level);
    const auto end_of = [&stop](GroupId group) { return stop.EndOf(group); };
    if (stop.Holds() && AwaitApplied(world, replicas, end_of)) {
      std::vector<GroupView> views = OpenGroupViews(replicas);
      if (stop.Release()) return views;
    }
    world->loop().Sleep(kRetryDelay);
  }
  return absl::UnavailableError(
      "could not take a consistent snapshot of all groups: try again");
}

}  // namespace wringer::daemon
