#include "engine/server/gateway/lanes.h"

#include <utility>

#include "engine/base/check.h"

namespace wringer::gateway {

Lanes::Lanes(client::ShardedOptions options, std::vector<env::Env*> envs,
             OpId first_op, OpId first_txn)
    : next_op_(first_op) {
  // A lane must never reach the ids of the next one: a group takes a known id
  // for a repeated request, and votes yes without executing it.
  constexpr std::uint64_t kTransactionsOfLane = std::uint64_t{1} << 48;
  static_assert(kTransactionsOfLane / 100'000 / (365 * 86'400) >= 50,
                "the ids must last 50 years at 100,000 transactions a second");
  WR_CHECK(!envs.empty());
  // With several groups, a connection always uses the same lane, so the lanes
  // need not share tokens. Sharing would make reads wait for more writes.
  if (options.groups.empty()) options.client.shared_tokens = &tokens_;
  client::CompletionSink* const sink = this;
  for (env::Env* party : envs) {
    clients_.push_back(std::make_unique<client::MultiGroupClient>(
        options, first_txn, party, sink));
    first_txn = OpId{first_txn.value() + kTransactionsOfLane};
  }
}

void Lanes::Start() {
  for (const auto& client : clients_) client->Start();
}

void Lanes::SetNodes(const std::vector<NodeId>& nodes) {
  for (const auto& client : clients_) client->SetNodes(nodes);
}

client::MultiGroupClient& Lanes::AssignLane(std::uint64_t lane_hint,
                                            OperationSink* sink,
                                            client::Operation* operation) {
  operation->op = ReserveOpIds(1);
  sinks_by_op_.emplace(operation->op, sink);
  return *clients_[lane_hint % clients_.size()];
}

void Lanes::Submit(std::uint64_t lane_hint, client::Operation operation,
                   OperationSink* sink) {
  client::MultiGroupClient& lane = AssignLane(lane_hint, sink, &operation);
  lane.Submit(std::move(operation));
}

void Lanes::SubmitTo(std::uint64_t lane_hint, GroupId group,
                     client::Operation operation, OperationSink* sink) {
  client::MultiGroupClient& lane = AssignLane(lane_hint, sink, &operation);
  lane.SendTo(group, std::move(operation));
}

OpId Lanes::ReserveOpIds(std::size_t count) {
  const OpId first = next_op_;
  next_op_ = OpId{first.value() + count};
  return first;
}

void Lanes::OnCompleted(client::Completion& completion) {
  const auto it = sinks_by_op_.find(completion.op);
  WR_CHECK(it != sinks_by_op_.end());
  OperationSink* const sink = it->second;
  sinks_by_op_.erase(it);
  sink->OnOperationDone(completion);
}

}  // namespace wringer::gateway
