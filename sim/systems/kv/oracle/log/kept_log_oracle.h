// A replica that drops old log entries keeps at least `replication.keep_log`
// bytes of them, so that other replicas can catch up without a snapshot.
//
// It may drop more if its disk is nearly full, if a snapshot replaces its log,
// or if recovery finds corruption.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_KEPT_LOG_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_KEPT_LOG_ORACLE_H_

#include <cstdint>
#include <map>

#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class KeptLogOracle final : public Oracle {
 public:
  // The log of a serving replica.
  struct Log {
    LogIndex base;
    std::uint64_t bytes = 0;
    bool short_of_space = false;
  };

  // `synced`: a power loss cannot corrupt the log.
  KeptLogOracle(std::uint64_t keep, bool synced, FindingLog* log)
      : keep_log_bytes_(keep), synced_(synced), findings_(log) {}

  // Call it after each event of a node whose replica serves.
  void AfterEvent(NodeId node, const Log& log);

  void OnBoot(NodeId node, Incarnation) override;
  void OnDiskCorrupted(NodeId node) override { replicas_[node].corrupt = true; }
  void OnSnapshotInstalling(
      const replica::SnapshotInstalling& installing) override {
    replicas_[installing.node].snapshot_end = installing.position.index;
  }

 private:
  struct Replica {
    LogIndex base;
    LogIndex snapshot_end;  // the end of the last one that it began to install
    bool booting = true;
    bool corrupt = false;
    // At some time since the boot. A replica notices late that space is back.
    bool short_of_space = false;
  };

  const std::uint64_t keep_log_bytes_;
  const bool synced_;
  FindingLog* const findings_;
  std::map<NodeId, Replica> replicas_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_KEPT_LOG_ORACLE_H_
