// Removes old tombstones, so that deleted and expired keys take no space.
//
// The leader notes its log index, and waits for
// ReplicaOptions::keep_tombstones. Then it reads all keys ("sweep"), and
// proposes to remove the tombstones that are not newer than that index
// (OpKind::kPurge in state/batch_executor.h). No wall clock takes part, and
// writes need no extra record. The more keys a sweep has to skip, the longer is
// the pause before the next one.
//
// Three features use tombstones, and stay correct after a purge:
// - A client that expects a key to be still absent: see wire::AbsentTag.
// - The move of a shard begins again if it has missed a deletion
//   (engine/shard/mover.h).
// - An incremental backup compares lists of keys
// (engine/server/daemon/backup.h).
//
// A replica sweeps once when it becomes leader. After that, it costs nothing
// while no key is deleted.
#ifndef WR_ENGINE_REPLICA_PURGER_H_
#define WR_ENGINE_REPLICA_PURGER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/batch_executor.h"
#include "engine/replication/replicator.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

class Purger {
 public:
  // The callback `propose` proposes a purge. All pointers must outlive the
  // purger.
  Purger(const ReplicaOptions& options, env::Env* env,
         storage::StorageEngine* engine, const Applier* applier,
         const replication::Replicator* replicator, Host* host,
         std::function<void(const Purge&)> propose)
      : options_(options),
        env_(env),
        engine_(engine),
        applier_(applier),
        replicator_(replicator),
        host_(host),
        propose_(std::move(propose)) {}

  // Call after the role has changed, and after an entry was executed. Does not
  // yield.
  void MaybeSchedule() {
    // A follower may lose entries, and other tombstones then get their indexes.
    if (replicator_->status().role != replication::Role::kLeader)
      swept_upto_ = {};
    if (!running_ && options_.keep_tombstones > 0 && HasWork()) Start();
  }
  void Stop() { stopped_ = true; }

 private:
  struct Sweep {
    Term term;                    // the sweep ends if this term does
    Purge purge;                  // the tombstones that are not proposed yet
    std::size_t bytes = 0;        // of their keys
    std::string next_key{};       // the stored key to continue at; empty: done
    std::uint64_t keys_kept = 0;  // keys that were read and not purged
    std::uint64_t entries_proposed = 0;  // log entries that were proposed
    bool complete = true;                // no old tombstone was left out
  };

  bool IsLeaderIn(Term term) const;
  bool HasWork() const;
  void Start();
  // These three may yield.
  absl::Status Run();
  absl::Status ReadSlice(Sweep* sweep);
  void Propose(Sweep* sweep);

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  const Applier* const applier_;
  const replication::Replicator* const replicator_;
  Host* const host_;
  const std::function<void(const Purge&)> propose_;
  bool stopped_ = false;
  bool running_ = false;
  LogIndex swept_upto_;  // no tombstone up to this index is left
  Nanos pause_ = 0;      // minimum pause before the next sweep
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_PURGER_H_
