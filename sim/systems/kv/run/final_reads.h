// The final check of a settled cluster: a client reads every key once more, and
// every replica's data is dumped from its engine.
#ifndef WR_SIM_SYSTEMS_KV_RUN_FINAL_READS_H_
#define WR_SIM_SYSTEMS_KV_RUN_FINAL_READS_H_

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
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/run/recoverability.h"
#include "sim/systems/kv/run/run_oracles.h"
#include "sim/systems/kv/workload/script_ids.h"

namespace wringer::sim {

class FinalReads {
 public:
  // REQUIRES: all arguments outlive this object.
  FinalReads(Cluster* cluster, const Recoverability* core,
             reports::History* history)
      : cluster_(cluster),
        recoverability_(core),
        history_(history),
        state_(std::make_shared<State>()) {}

  void StartReads();
  // The numbers of the keys whose final read has not succeeded.
  std::vector<std::uint64_t> UnreadKeys() const;
  bool reads_done() const { return state_->reads_done; }
  // Reads all data of the serving replicas in the core. May be called again
  // once the dumps are done; the new dumps replace the old ones.
  void StartDumps();
  bool dumps_done() const { return state_->pending_dumps == 0; }

  // Reports replicas whose data does not match the hash that they keep of it,
  // or cannot be read although no fault damaged the disk.
  void Audit(RunOracles* oracles) const;
  // Writes the final state into the history. `healed`: when the faults ended.
  // `limit`: how long the replicas may take to converge after that.
  // `reference_node` is the replica whose data counts as the data of the
  // cluster; kNoNode in leaderless models.
  void RecordFinalState(Nanos healed, std::optional<Nanos> converged_after,
                        std::optional<Nanos> limit, NodeId reference_node);
  // Returns the final version of each key that transactions use. A key is
  // missing if none of its replicas could be read. Adds the keys whose version
  // has expired to `*expired`.
  std::map<reports::KeyId, reports::Tag> TxnVersions(
      std::set<reports::KeyId>* expired) const;
  // The tombstones in the dumps, as keys and tags.
  std::set<std::pair<std::string, OpId>> Tombstones() const;

 private:
  void StartDump(SimNode* node, GroupId group, std::size_t place);
  // Returns the nodes that must hold each key now. The membership may change
  // before RecordFinalState is called.
  std::vector<reports::KeyOwners> FindOwners() const;

  struct Dump {
    NodeId node;
    std::uint64_t applied = 0;
    std::size_t pending_replicas = 0;  // replicas whose dump is still running
    bool unreadable = false;           // at least one replica cannot be read
    bool complete = false;
    std::vector<SimNode::StoredItem> items;
    absl::Status audit;
  };
  // Shared with the callbacks that fill it, which may outlive FinalReads.
  struct State {
    bool reads_done = false;
    std::size_t pending_dumps = 0;
    std::vector<Dump> dumps;
    std::set<GroupId> groups_read;
    std::set<std::string> txn_keys;  // keys of the recorded transactions
    std::map<std::string, reports::Tag> txn_versions;
  };

  Cluster* cluster_;
  const Recoverability* recoverability_;
  reports::History* history_;
  std::shared_ptr<State> state_;
  std::vector<reports::KeyOwners> owners_;  // owners when the dumps began
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_FINAL_READS_H_
