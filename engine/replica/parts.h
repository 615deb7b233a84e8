// The parts of a replica. Replica::Build creates them.
#ifndef WR_ENGINE_REPLICA_PARTS_H_
#define WR_ENGINE_REPLICA_PARTS_H_

#include <memory>
#include <vector>

#include "engine/env/env.h"
#include "engine/log_store/log_store.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/expirer.h"
#include "engine/replica/index_builder.h"
#include "engine/replica/links/config_link.h"
#include "engine/replica/links/config_member.h"
#include "engine/replica/links/detector_link.h"
#include "engine/replica/links/outbox.h"
#include "engine/replica/maintenance.h"
#include "engine/replica/purger.h"
#include "engine/replica/recent_requests.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/config_machine.h"
#include "engine/replica/state/key_reader.h"
#include "engine/replica/state/merge_applier.h"
#include "engine/replica/state/snapshot_receiver.h"
#include "engine/replica/state/snapshot_sender.h"
#include "engine/replica/upgrader.h"
#include "engine/replication/replicator.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

struct ReplicaComponents {
  ReplicaOptions options;
  env::Env* env = nullptr;
  ReplicaObserver* observer = nullptr;  // not null once the replica is created
  ReplicaCounters counters;

  std::unique_ptr<log_store::LogStore> log;
  // Corrupt entries at the last recovery.
  std::vector<LogIndex> corrupt_entries;
  // True if the replica found no state when it started, and quarantined copies
  // of the state may still be on disk.
  bool state_lost = false;
  // True if this start took its state from a quarantined copy (reinstate.h).
  bool reinstated = false;
  std::unique_ptr<storage::StorageEngine> engine;
  std::unique_ptr<replication::Replicator> replicator;
  std::unique_ptr<Outbox> outbox;
  std::unique_ptr<ConfigLink> config_link;
  std::unique_ptr<DetectorLink> detector;  // null: no failure detector
  std::unique_ptr<Maintenance> maintenance;
  // Only for models with a log.
  std::unique_ptr<ConfigMachine> config_machine;  // null in a data group
  std::unique_ptr<ConfigMember> config_member;    // null in a data group
  std::unique_ptr<Applier> applier;
  std::unique_ptr<KeyReader> reader;
  std::unique_ptr<Expirer> expirer;
  std::unique_ptr<Purger> purger;
  std::unique_ptr<Upgrader> upgrader;
  std::unique_ptr<IndexBuilder> index_builder;
  shard::LoadMeter load_meter;  // request load, in clusters with shards
  std::unique_ptr<SnapshotSender> snapshot_sender;
  std::unique_ptr<SnapshotReceiver> snapshot_receiver;
  // Leaderless models.
  std::unique_ptr<MergeApplier> merge_applier;
  RecentRequests recent_requests{4096};

  bool has_log() const { return replicator->capabilities().has_log; }
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_PARTS_H_
