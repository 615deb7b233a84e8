// Checks that a leaderless node that has lost its disk answers no reads before
// it has copied its data back from other nodes (the "rebuild").
//
// When a node loses its disk, the oracle remembers the versions that it held,
// provided that enough other nodes hold them for the rebuild to find them. A
// later read from the node must return these versions or newer ones. An older
// response would count toward a read quorum, so the read could miss an
// acknowledged write.
//
// A key is no longer checked once the node has stored and garbage collected a
// tombstone for it. The node then correctly returns nothing, although other
// nodes may still hold the deleted value.
//
// Only one lost disk is tracked at a time: if a second disk is lost or
// corrupted, the rebuild of the first may no longer find its data, so nothing
// is expected any more.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_REBUILD_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_REBUILD_ORACLE_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class RebuildOracle final : public Oracle {
 public:
  // `mirror` must get every event before this oracle does, and must outlive it.
  // `w` is the write quorum of the design. If `synced` is false, nothing is
  // checked, because rebuilt data may be lost again.
  RebuildOracle(std::size_t w, bool synced, StoreMirror* mirror,
                FindingLog* log)
      : write_quorum_(w), synced_(synced), mirror_(mirror), findings_(log) {}

  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnStoreRead(const replica::StoreRead& read) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnDiskCorrupted(NodeId) override { expected_versions_.clear(); }

 private:
  struct ExpectedVersion {
    replication::Version version;
    bool deleted = false;  // the node now holds a tombstone that is newer
  };

  // True if so many other nodes hold `version` that the rebuild is sure to ask
  // one of them.
  bool IsRecoverableByRebuild(NodeId node, Slice key,
                              const replication::Version& version);

  const std::size_t write_quorum_;
  const bool synced_;
  StoreMirror* const mirror_;
  FindingLog* const findings_;
  NodeId rebuilding_node_ = kNoNode;  // the last node that lost its disk
  // The oldest version that `rebuilding_node_` may return, by key.
  StringMap<ExpectedVersion> expected_versions_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_REBUILD_ORACLE_H_
