// The last look at a settled cluster: every key is read once more by a client,
// and every replica's data is dumped from its engine.
#ifndef WR_SIM_RUN_FINAL_LOOK_H_
#define WR_SIM_RUN_FINAL_LOOK_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/types.h"
#include "reports/history/history.h"
#include "sim/cluster/cluster.h"
#include "sim/run/recoverability.h"
#include "sim/run/run_oracles.h"

namespace wringer::sim {

// Ids of operations that do not come from a client of the workload. They are
// higher than all ids of such clients.
inline constexpr std::uint64_t kPreloadIds = 1;
inline constexpr std::uint64_t kFinalReadIds = 2;
inline constexpr std::uint64_t kCoreWriteIds = 3;
inline constexpr std::uint64_t kQueryIds = 4;
inline OpId ScriptOpId(std::uint64_t series, std::uint64_t number) {
  return OpId((series << 40) + number + 1);
}

class FinalLook {
 public:
  // REQUIRES: all outlive this.
  FinalLook(Cluster* cluster, const Recoverability* core,
            reports::History* history)
      : cluster_(cluster),
        core_(core),
        history_(history),
        state_(std::make_shared<State>()) {}

  void StartReads();
  bool reads_done() const { return state_->reads_done; }
  // Reads all data of the serving replicas in the core. May be called again
  // once the dumps are done; the new dumps replace the old ones.
  void StartDumps();
  bool dumps_done() const { return state_->dumps_open == 0; }

  // Reports replicas whose data does not match their own digest.
  void Audit(RunOracles* oracles) const;
  // Writes the final state into the history. `speaker` is the replica whose
  // data counts as the data of the cluster; kNoNode in leaderless models.
  void Write(Nanos healed, std::optional<Nanos> converged_after,
             std::optional<Nanos> limit, NodeId speaker);
  // The version of each key of transactions, which the final state leaves out.
  // A key is missing if no replica of it could be read.
  std::map<reports::KeyId, reports::Tag> TxnVersions() const;

 private:
  void StartDump(SimNode* node, GroupId group, std::size_t place);
  // The nodes that must hold each key now. Membership may change until Write.
  std::vector<reports::KeyOwners> FindOwners() const;

  struct Dump {
    NodeId node;
    std::uint64_t applied = 0;
    std::size_t open = 0;     // replicas of the node that are still read
    bool unreadable = false;  // at least one replica cannot be read
    bool complete = false;
    std::vector<SimNode::StoredItem> items;
    absl::Status audit;
  };
  // Shared with the callbacks that fill it, which may outlive FinalLook.
  struct State {
    bool reads_done = false;
    std::size_t dumps_open = 0;
    std::vector<Dump> dumps;
    std::set<GroupId> groups_read;
    std::map<std::string, reports::Tag> txn_versions;
  };

  Cluster* cluster_;
  const Recoverability* core_;
  reports::History* history_;
  std::shared_ptr<State> state_;
  std::vector<reports::KeyOwners> owners_;  // when the dumps began
};

}  // namespace wringer::sim

#endif  // WR_SIM_RUN_FINAL_LOOK_H_
