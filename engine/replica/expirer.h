// Frees the space of expired values: finds them, and proposes their deletion.
//
// No command sees an expired value (`Viewpoint` in state/stored_value.h), so
// clients do not notice how late the deletion comes. Only the leader looks for
// such values. It deletes them through a log entry (state/batch_executor.h), so
// that all replicas store the same data. The entry leaves out keys that are
// locked or whose shard is moving; they are proposed again. The deletion leaves
// a tombstone, which purger.h removes.
//
// Costs nothing while no value has an expiry time.
#ifndef WR_ENGINE_REPLICA_EXPIRER_H_
#define WR_ENGINE_REPLICA_EXPIRER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/env/env.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/batch_executor.h"
#include "engine/replication/replicator.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

class Expirer final : private env::TimerTarget {
 public:
  using ProposeFn = std::function<void(const std::vector<ExpiredValue>&)>;
  // The callback `propose` proposes the deletion. All pointers must outlive the
  // expirer.
  Expirer(env::Env* env, storage::StorageEngine* engine, Applier* applier,
          const replication::Replicator* replicator, Host* host,
          ProposeFn propose)
      : env_(env),
        engine_(engine),
        applier_(applier),
        replicator_(replicator),
        host_(host),
        propose_(std::move(propose)) {}

  // Call after an entry was executed. Does not yield.
  void MaybeSchedule() {
    const std::int64_t end = applier_->earliest_expiry();
    if (end != 0 && (timer_expiry_ms_ == 0 || end < timer_expiry_ms_)) Arm(0);
  }
  void Stop() { stopped_ = true; }

 private:
  bool IsLeader() const {
    return replicator_->status().role == replication::Role::kLeader;
  }
  std::int64_t Now() const { return env_->clock->Wall() / kMillisecond; }
  // Arms the timer for the earliest expiry time, but waits at least `pause`.
  void Arm(Nanos pause);
  void OnTimer(std::uint64_t cookie) override;
  // Proposes to delete the expired values. Returns the minimum pause before the
  // next call. May yield.
  absl::StatusOr<Nanos> ProposeExpired();

  env::Env* const env_;
  storage::StorageEngine* const engine_;
  Applier* const applier_;
  const replication::Replicator* const replicator_;
  Host* const host_;
  const ProposeFn propose_;
  bool stopped_ = false;
  bool scanning_ = false;
  env::TimerId timer_;
  // Expiry time the timer is for; 0: no timer.
  std::int64_t timer_expiry_ms_ = 0;
  // The next proposal waits until this entry is executed, or its term has
  // ended.
  LogPosition awaited_entry_;
  // Set if the last ProposeExpired() could not remove all expired values: the
  // number of expiry times that had been written until then. To keep up with
  // the writers, the next ProposeExpired() may remove one more value for each
  // newer expiry time.
  std::optional<std::uint64_t> expiries_when_behind_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_EXPIRER_H_
