// Chooses the node for each request, from what the client knows about the
// cluster.
#ifndef WR_ENGINE_CLIENT_ROUTER_H_
#define WR_ENGINE_CLIENT_ROUTER_H_

#include <array>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/client/operation.h"
#include "engine/client/options.h"

namespace wringer::client {

class Router {
 public:
  // `draws` chooses the first guess of the leader, and the nodes for
  // ReadRouting::kRandomNode. REQUIRES: valid options.
  Router(const ClientOptions& options, NodeId self, RandomStream draws);

  // The state of one operation's search for a node. The search tries the nodes
  // in the order of options.nodes, as a ring. At each position it also follows
  // hints (a node that refuses may name the leader), but each hint only once
  // and without advancing the position. So the search reaches every node, even
  // if two nodes name each other as leader.
  struct NodeSearch {
    NodeId ring_position;  // position in the ring
    // Hints tried at this position.
    absl::InlinedVector<NodeId, 4> followed_hints;
  };

  // True if any node may answer `operation`, given the routing options.
  bool AnyNodeMayServe(const Operation& operation) const;
  // Returns the node for the first attempt of `operation`. Here and below,
  // `now` is the client's monotonic clock.
  NodeId FirstTarget(const Operation& operation, Nanos now);
  // Returns the search of an operation whose first attempt goes to `first`. If
  // an operation gave up its search for the leader, the next one continues it.
  // Otherwise two stale nodes would trap a client that makes few attempts.
  NodeSearch BeginSearch(const Operation& operation, NodeId first) const;
  void OnGaveUp(const Operation& operation, const NodeSearch& search);
  // `node` is unavailable for a read that any node may answer, or has refused
  // its last attempt. It may be cut off, have halted or have left the group, so
  // it is avoided for a while. Otherwise a client with few retries would spend
  // them on the same nodes for ever.
  void OnReadFailed(NodeId node, Nanos now) { AvoidNode(node, now); }
  // A node has refused a read that any node may answer, and knows no leader; it
  // may have left the group. Returns this client's own guess of the leader,
  // which then serves as the hint. kNoNode for other operations, and if the
  // guess is avoided.
  NodeId FallbackForRead(const Operation& operation, Nanos now) const;
  // Returns the node for the next attempt, after `failed` refused or did not
  // respond. `hint` is the node that `failed` named as leader; 0 if none.
  NodeId NextTarget(const Operation& operation, NodeId failed, NodeId hint,
                    Nanos now, NodeSearch* search);
  // An attempt that was sent to `node` at the time `sent` has timed out. That
  // may be a lost message, so hints to the node still count. If an attempt that
  // was sent after this timeout fails too, they are ignored until
  // OnMessageFrom(node), because other nodes may still name a dead leader. A
  // node that is not in options.nodes is ignored only for one round of the
  // search.
  void OnAttemptTimeout(NodeId node, Nanos sent, Nanos now);
  // A write has waited for `node` for several timeouts, because it could not be
  // sent elsewhere. A silent coordinator is then avoided for longer than that
  // took, or a client with one operation at a time would do nothing else.
  void OnWriteTimedOut(NodeId node, Nanos waited, Nanos now);
  // An operation has failed because its last attempt timed out at `node`. Each
  // further probe may cost an operation too. So in models with a leader, reads
  // that any node may answer avoid `node` for the longest time at once.
  void OnLastAttemptTimeout(NodeId node, Nanos now);
  void OnMessageFrom(NodeId node);
  // True after OnAttemptTimeout, until OnMessageFrom.
  bool IsSilent(NodeId node) const { return silent_nodes_.contains(node); }
  // Call when `node` has executed `operation`.
  void OnExecutedBy(const Operation& operation, NodeId node);
  // Call after a change of options.nodes.
  void OnNodesChanged();

 private:
  // A coordinator that failed an operation is avoided for the time `backoff`,
  // which ends at `until`. Each new failure doubles `backoff`, up to a limit,
  // so a dead node gets few attempts. A successful response removes the entry.
  // In models with a leader, a replica is avoided only if a read or a last
  // attempt failed there; after a timeout, only until its next message.
  struct AvoidedNode {
    Nanos until = 0;
    Nanos backoff = 0;
  };

  struct SilentNode {
    Nanos first_timeout_at = 0;  // the first timeout
    bool timed_out_again = false;
  };

  // Returns the member that has the best guess of the node for `operation`.
  NodeId& PreferredNode(const Operation& operation);
  // Call when `node` has executed `operation`, or was named as the one to ask.
  void Prefer(const Operation& operation, NodeId node);
  NodeId NextInRing(NodeId node) const;
  void AvoidNode(NodeId node, Nanos now);
  bool IsAvoided(NodeId node, Nanos now) const;
  // Returns the first node that is not avoided, starting at `node` and going
  // round the ring. If all are avoided, prefers one that responds: it
  // has refused one request, but may be able to serve another.
  NodeId FirstUsableNode(NodeId node, Nanos now) const;
  bool IsKnownNode(NodeId node) const;

  const ClientOptions& options_;
  RandomStream random_;
  // The probable leader, for writes and for each level of reads; never 0. A
  // failure changes only one of them, because a leader may serve some of these
  // but not others: a strong read needs the backups, and a lease read does not.
  // A hint, or a success at another node than the last, changes all of them.
  NodeId leader_;
  std::array<NodeId, std::to_underlying(wire::ReadLevelKind::kStrong) + 1>
      read_leaders_;
  NodeId last_executing_node_ = kNoNode;
  NodeId lease_reader_;  // probable lease reader for LeaseReader::kOneReplica
  NodeId home_node_;     // preferred node if any node may answer; never 0
  // See BeginSearch. Only a search that has followed a hint is worth keeping.
  NodeSearch abandoned_search_;
  // Nodes that did not answer an attempt and have sent nothing since.
  std::map<NodeId, SilentNode> silent_nodes_;
  std::map<NodeId, AvoidedNode> avoided_nodes_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_ROUTER_H_
