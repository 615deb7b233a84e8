// The config state as a replicated state machine: members of the config group
// execute its commands instead of key-value commands.
//
// Entries hold a config_service::ConfigCommand. The state is one view, stored
// in the engine under the data key "view", in the same form as user values. So
// checkpoints, replica snapshots and the digest treat it like all data.
#ifndef WR_ENGINE_REPLICA_STATE_CONFIG_MACHINE_H_
#define WR_ENGINE_REPLICA_STATE_CONFIG_MACHINE_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "engine/config_service/config_state.h"
#include "engine/config_service/failover_controller.h"
#include "engine/replica/state/stored_value.h"
#include "engine/replication/replicator.h"
#include "engine/session/result.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

inline constexpr char kViewKey[] = "view";

class ConfigMachine {
 public:
  // Called for every command that is executed after the boot and changes the
  // view.
  using InstalledCallback =
      std::function<void(const config_service::ConfigCommand& command)>;

  explicit ConfigMachine(const config_service::ConfigServiceOptions& options)
      : options_(options) {}
  void set_on_installed(InstalledCallback hook) {
    on_installed_ = std::move(hook);
  }

  // Reads the stored view, or uses the initial view if none is stored. May
  // yield. kDataLoss if the view cannot be read.
  absl::Status Load(storage::StorageEngine* engine);
  // Executes one entry: its effect goes into `*batch`, the change of the state
  // digest into `*delta`. kDataLoss if the payload is not a command. A refused
  // command, for example for an old epoch, has no effect, and
  // Result::cas_applied is false.
  absl::StatusOr<session::Result> Execute(Slice payload, LogPosition at,
                                          storage::WriteBatch* batch,
                                          StateDigest* delta);
  const replication::ClusterView& view() const { return view_; }

 private:
  const config_service::ConfigServiceOptions options_;
  InstalledCallback on_installed_;
  replication::ClusterView view_;
  std::string stored_view_bytes_;  // the bytes in the engine; empty at first
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_CONFIG_MACHINE_H_
