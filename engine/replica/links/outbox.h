// Sends frames (messages with a wire::FrameHeader). Every byte that a replica
// sends leaves through here.
#ifndef WR_ENGINE_REPLICA_LINKS_OUTBOX_H_
#define WR_ENGINE_REPLICA_LINKS_OUTBOX_H_

#include <string>
#include <utility>

#include "absl/types/span.h"
#include "engine/env/env.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/contract/options.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class Outbox {
 public:
  Outbox(const ReplicaOptions& options, env::Env* env)
      : options_(options), env_(env) {}

  // Called by recovery, once it has counted this boot.
  void set_incarnation(Incarnation incarnation) { incarnation_ = incarnation; }
  Incarnation incarnation() const { return incarnation_; }

  // Sends to this group's replica or to a client at `to`, and to each node of
  // `also`. An `urgent` frame does not wait behind bulk data, nor do those of
  // the config service and the failure detector. Does not yield.
  void Send(NodeId to, wire::FrameKind kind, Slice body,
            absl::Span<const NodeId> also = {}, bool urgent = false) {
    SendTo(options_.group, to, kind, body, also, urgent);
  }
  // Sends to the replica of another group.
  void SendTo(GroupId group, NodeId to, wire::FrameKind kind, Slice body,
              absl::Span<const NodeId> also = {}, bool urgent = false) {
    urgent |= kind == wire::FrameKind::kConfigRequest ||
              kind == wire::FrameKind::kConfigReply ||
              kind == wire::FrameKind::kDetector;
    const Nanos cost = MessageCost(options_.cpu, body.size());
    std::string frame = env_->bus->AcquireBuffer();
    wire::EncodeFrame({.kind = kind,
                       .cluster = options_.cluster,
                       .incarnation = incarnation_,
                       .group = group},
                      body, &frame);
    for (const NodeId next : also) {
      std::string copy = env_->bus->AcquireBuffer();
      copy.assign(frame);
      Post(to, copy, cost, urgent);
      to = next;
    }
    Post(to, frame, cost, urgent);
  }

  static Nanos MessageCost(const CpuCosts& cpu, std::size_t bytes) {
    return cpu.per_message + cpu.per_kib * static_cast<Nanos>(bytes >> 10);
  }

 private:
  void Post(NodeId to, std::string& frame, Nanos cost, bool urgent) {
    env_->cpu->Charge(cost);
    if (urgent && env_->bus->IsBacklogged(to)) {
      return env_->bus->SendUrgent(to, std::move(frame));
    }
    env_->bus->Send(to, std::move(frame));
  }

  const ReplicaOptions& options_;
  env::Env* const env_;
  Incarnation incarnation_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_LINKS_OUTBOX_H_
