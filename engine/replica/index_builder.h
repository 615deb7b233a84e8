// Finishes building an index if the client that started it has stopped.
//
// Clients build an index step by step (engine/client/index_runner.h). If there
// was no step for a second, the leader proposes the next steps itself. Such log
// entries need format 2 (engine/base/format.h).
#ifndef WR_ENGINE_REPLICA_INDEX_BUILDER_H_
#define WR_ENGINE_REPLICA_INDEX_BUILDER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "engine/env/env.h"
#include "engine/query/index.h"
#include "engine/replica/state/applier.h"
#include "engine/replication/replicator.h"

namespace wringer::replica {

class IndexBuilder final : private env::TimerTarget {
 public:
  using ProposeFn = std::function<void(const std::string& name)>;
  // The callback `propose` proposes the next build step of the named index. All
  // pointers must outlive the builder.
  IndexBuilder(env::Env* env, const Applier* applier,
               const replication::Replicator* replicator, ProposeFn propose)
      : env_(env),
        applier_(applier),
        replicator_(replicator),
        propose_(std::move(propose)) {}

  // Call after an entry was executed, and when the role has changed.
  void MaybeSchedule();
  void Stop() { stopped_ = true; }

 private:
  // The index to build; null if there is none, or another replica leads.
  const query::Index* FindIncompleteIndex() const;
  // True if the index was built further since the last call of
  // `RecordProgress`.
  bool HasProgressed(const query::Index& index) const {
    return index.spec.name != last_index_name_ ||
           index.build_cursor != last_build_cursor_;
  }
  void RecordProgress(const query::Index& index);
  void OnTimer(std::uint64_t cookie) override;

  env::Env* const env_;
  const Applier* const applier_;
  const replication::Replicator* const replicator_;
  const ProposeFn propose_;
  bool stopped_ = false;
  bool took_over_ = false;  // this replica has taken over from the client
  env::TimerId timer_;
  std::string last_index_name_;
  std::string last_build_cursor_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_INDEX_BUILDER_H_
