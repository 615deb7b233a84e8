// Chooses the node for each request. Only probes decide which nodes are usable:
//
//  1. A failed attempt starts a round of probes to all nodes, at most one every
//     100 ms. While failures continue, that interval doubles up to 800 ms, so
//     that probes cannot keep a cluster overloaded. A probe is a small read, so
//     every version of a node answers it.
//  2. A node is unusable from a failed attempt or probe until it responds.
//     If it has refused an operation that any node may serve, it must serve a
//     probe. No timer makes it usable.
//  3. There is one guess of the leader: the node that claims the highest term,
//     or else a hint. A timeout moves only that operation's own search.
#ifndef WR_ENGINE_CLIENT_ROUTER_H_
#define WR_ENGINE_CLIENT_ROUTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/client/operation.h"
#include "engine/client/options.h"

namespace wringer::client {

// In all calls, `now` is the client's monotonic clock.
class Router {
 public:
  // `draws` chooses the first guess of the leader, and the nodes for
  // ReadRouting::kRandomNode. REQUIRES: valid options.
  Router(const ClientOptions& options, NodeId self, RandomStream draws);

  // One operation's search for a node. It tries the nodes in the order of
  // options.nodes, as a ring. At each position it also follows hints (a node
  // that refuses may name the leader), but each only once. So the search
  // reaches every node, even if two nodes name each other as leader.
  struct NodeSearch {
    NodeId ring_position;
    absl::InlinedVector<NodeId, 4> followed_hints;  // at this position
  };

  // True if any node may answer `operation`, given the routing options.
  bool AnyNodeMayServe(const Operation& operation) const;

  NodeId FirstTarget(const Operation& operation, Nanos now);
  // Returns the node for the next attempt, after `failed` refused or did not
  // respond. `hint` is the node that `failed` named as leader; 0 if none.
  NodeId NextTarget(const Operation& operation, NodeId failed, NodeId hint,
                    Nanos now, NodeSearch* search) const;

  // Call after a pause before an attempt at `target`. Probes may have found a
  // better node meanwhile.
  NodeId ReviseTarget(const Operation& operation, NodeId target, Nanos now,
                      NodeSearch* search) const;

  // An attempt has timed out, or its connection has broken.
  void OnNoResponse(const Operation& operation, NodeId node);
  // `node` cannot serve the operation, for another reason than its load.
  void OnRefused(const Operation& operation, NodeId node, NodeId hint);
  // `term` is that of the state from which `node` has responded.
  void OnExecutedBy(const Operation& operation, NodeId node,
                    std::uint64_t term);
  void OnMessageFrom(NodeId node);
  // The connection has broken, so a probe that is under way has failed.
  void OnDisconnected(NodeId node);
  // True after OnNoResponse, until OnMessageFrom.
  bool IsSilent(NodeId node) const;
  // Call after a change of options.nodes.
  void OnNodesChanged();

  struct Probe {
    NodeId node;
    wire::ReadLevel level;
    bool seeks_leader = false;
  };
  // The probes to send now; usually none. Call it for each new operation, and
  // after each failed attempt.
  std::vector<Probe> TakeDueProbes(const Operation& operation, Nanos now);
  void OnProbeReply(NodeId node, bool seeks_leader,
                    const wire::ClientReply& reply);

 private:
  struct NodeHealth {
    bool silent = false;
    bool refuses = false;            // operations that any node may serve
    std::optional<Nanos> probed_at;  // first, since its last message
  };

  bool GoesToLeaseReader(const Operation& operation) const;
  // The node that has claimed to lead, if `operation` needs it; or kNoNode.
  NodeId ClaimantFor(const Operation& operation) const;
  void NoteFailure(const Operation& operation);
  void NoteLeaderClaim(NodeId node, std::uint64_t term);
  void NoteLeaderHint(NodeId from, NodeId hint);
  bool Responds(NodeId node, Nanos now) const;
  bool IsUsable(const Operation& operation, NodeId node, Nanos now) const;
  NodeId NextInRing(NodeId node) const;
  // The first usable node of the ring, from `node` on. Otherwise the leader,
  // which may have joined later, or else a node that at least responds.
  NodeId FirstUsableNode(const Operation& operation, NodeId node,
                         Nanos now) const;
  bool IsKnownNode(NodeId node) const;

  const ClientOptions& options_;
  RandomStream random_;
  NodeId leader_;                  // never 0
  std::uint64_t leader_term_ = 0;  // its claim; 0: it is only a guess
  NodeId lease_reader_;  // probable lease reader for LeaseReader::kOneReplica
  NodeId home_node_;     // preferred node if any node may answer; never 0
  std::map<NodeId, NodeHealth> health_;  // a missing node is healthy
  // What has failed since the last round.
  bool doubts_leader_ = false;
  bool doubts_replicas_ = false;
  Nanos last_round_at_ = 0;
  Nanos round_interval_ = 0;  // until the next round; 0 before the first
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_ROUTER_H_
