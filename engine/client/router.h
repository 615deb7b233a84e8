// Chooses the node for each request, from what the client knows about the
// cluster.
#ifndef WR_ENGINE_CLIENT_ROUTER_H_
#define WR_ENGINE_CLIENT_ROUTER_H_

#include <cstddef>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/inlined_vector.h"
#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/client/operation.h"
#include "engine/client/options.h"

namespace wringer::client {

class Router {
 public:
  // `draws` chooses the first node and the nodes of spread reads. REQUIRES:
  // valid options.
  Router(const ClientOptions& options, NodeId self, RandomStream draws);

  // How far one operation has looked for a node. Following a hint does not move
  // it in the ring of all nodes, and no hint is followed twice from one place
  // there. So it reaches every node, also if two name each other as leader.
  struct Search {
    NodeId asked;  // the place in the ring; at first the result of First()
    absl::InlinedVector<NodeId, 4> followed;  // hints, since `asked` changed
  };

  // True if `operation` need not go to the leader.
  bool AnyNodeAnswers(const Operation& operation) const;
  // Returns the node for the first attempt of `operation`. Here and below,
  // `now` is the client's monotonic clock.
  NodeId First(const Operation& operation, Nanos now);
  // Returns the node for the next attempt, after `failed` refused or did not
  // answer. `hint` is the node that `failed` named as leader; 0 if none.
  NodeId Next(const Operation& operation, NodeId failed, NodeId hint, Nanos now,
              Search* search);
  // An attempt at `node` timed out. Ignore hints to `node` until it answers
  // again: a node that is cut off may still name a dead leader.
  void OnSilence(NodeId node) { silent_.insert(node); }
  void OnHeard(NodeId node) { silent_.erase(node); }
  // `node` has executed `operation`.
  void OnAnswered(const Operation& operation, NodeId node);
  // Call after a change of options.nodes.
  void OnNodesChanged();

 private:
  // A coordinator that failed an operation is avoided until this time. Each
  // failure doubles the time, and an answer ends it. So a dead home node costs
  // fewer and fewer attempts.
  struct Shunned {
    Nanos until = 0;
    Nanos span = 0;
  };

  // The probable node for this operation: leader_, reader_ or home_.
  NodeId& Believed(const Operation& operation);
  NodeId After(NodeId node) const;
  void Shun(NodeId node, Nanos now);
  bool IsShunned(NodeId node, Nanos now) const;
  // Returns the first node that is not avoided, starting at `node` and going
  // round the ring. Returns `node` if all are avoided.
  NodeId Open(NodeId node, Nanos now) const;
  bool Knows(NodeId node) const;

  const ClientOptions& options_;
  RandomStream draws_;
  NodeId leader_;  // probable leader; never 0
  NodeId reader_;  // the same for LeaseReader::kOneReplica
  NodeId home_;    // never 0
  // Nodes that did not answer an attempt and have sent nothing since.
  absl::btree_set<NodeId> silent_;
  absl::btree_map<NodeId, Shunned> shunned_;  // for leaderless models only
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_ROUTER_H_
