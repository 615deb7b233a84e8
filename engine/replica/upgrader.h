// Raises the format of a group (engine/base/format.h) once all its members run
// a program version that supports the newer format.
//
// Every second the leader asks all members for the newest format they support,
// and writes the newest common format into the log. The format does not change
// until every member has answered. A program that knows only the first format
// never answers.
//
//   message: is_request u8 (0: a response) · newest format varint
//
// A node with an older program than the leader's must not join the group: it
// would halt at an entry of a newer format. MayJoin asks such nodes first.
//
// Costs nothing while the group has the newest format.
#ifndef WR_ENGINE_REPLICA_UPGRADER_H_
#define WR_ENGINE_REPLICA_UPGRADER_H_

#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/format.h"
#include "engine/env/env.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/links/outbox.h"
#include "engine/replica/state/applier.h"
#include "engine/replication/replicator.h"

namespace wringer::replica {

class Upgrader final : private env::TimerTarget {
 public:
  // The callback `propose` proposes a format. All pointers must outlive the
  // upgrader.
  Upgrader(const ReplicaOptions& options, env::Env* env, Applier* applier,
           const replication::Replicator* replicator, Outbox* outbox,
           std::function<void(Format)> propose)
      : options_(options),
        env_(env),
        applier_(applier),
        replicator_(replicator),
        outbox_(outbox),
        propose_(std::move(propose)) {}

  // Call after the role has changed, and after an entry was executed.
  void MaybeSchedule() {
    if (applier_->format() < options_.newest_format && !armed_ && IsLeader()) {
      Arm(0);
    }
  }
  // True if `node` has answered that it supports all formats that this replica
  // does, or if the group cannot have left its initial format. Otherwise asks
  // the replica on `node`, so that a later call may return true.
  bool MayJoin(NodeId node);
  // Returns false if the message is malformed. With newest_format ==
  // kFirstFormat it rejects all messages, like an old program.
  bool OnMessage(NodeId from, Slice body);

 private:
  bool IsLeader() const {
    return replicator_->status().role == replication::Role::kLeader;
  }
  // Starts the timer that sends the next requests after `pause`.
  void Arm(Nanos pause);
  void OnTimer(std::uint64_t cookie) override;
  std::vector<NodeId> OtherMembers() const;
  void Send(NodeId to, bool question);
  // Proposes the newest common format once all members have responded.
  void MaybeProposeFormat();

  const ReplicaOptions& options_;
  env::Env* const env_;
  Applier* const applier_;
  const replication::Replicator* const replicator_;
  Outbox* const outbox_;
  const std::function<void(Format)> propose_;
  bool armed_ = false;
  // The responses to the last request.
  std::map<NodeId, Format> peer_formats_;
  // The nodes that have ever answered with this replica's newest format.
  std::set<NodeId> upgraded_nodes_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_UPGRADER_H_
