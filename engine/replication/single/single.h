// The model of a single node: a log without followers.
//
// A write is executed and answered when its entry is durable. At level `mem`
// it is executed and answered at once, together with all writes before it.
// For level `os` the page cache would be enough. But the model is not told when
// an entry reaches the page cache, so it waits until the entry is durable.
//
// Every read is linearizable while the node is up: it waits for everything
// that was committed when it arrived (at level `local` it does not wait).
// After a restart all recovered entries are committed, because the log store
// makes them durable before it returns them.
//
// The term of an entry is the incarnation of the node. So an entry that was
// lost (level `mem`) is not confused with a later one at the same index.
#ifndef WR_ENGINE_REPLICATION_SINGLE_SINGLE_H_
#define WR_ENGINE_REPLICATION_SINGLE_SINGLE_H_

#include <memory>

#include "engine/replication/options.h"
#include "engine/replication/replicator.h"

namespace wringer::replication::single {

Capabilities SingleCapabilities(const ReplicationOptions& options);

class SingleNodeReplicator final : public Replicator {
 public:
  explicit SingleNodeReplicator(const ReplicationOptions& options);

  void Step(const Input& input, Ready& ready) override;
  const Status& status() const override { return status_; }
  const Capabilities& capabilities() const override { return capabilities_; }

 private:
  void OnStart(const Start& start, Ready& ready);
  void OnSubmit(const Submit& submit, Ready& ready);
  void Write(const Submit& submit, Ready& ready);
  void OnDurable(const Durable& durable, Ready& ready);
  void Commit(LogIndex upto, Ready& ready);
  void Refuse(Ticket ticket, wire::Outcome outcome, Ready& ready) const;

  const Capabilities capabilities_;
  Status status_;
  // Recovery found corruption that no copy can repair, or the log failed. The
  // node no longer serves requests.
  bool halted_ = false;
};

}  // namespace wringer::replication::single

#endif  // WR_ENGINE_REPLICATION_SINGLE_SINGLE_H_
