// Checks that every key belongs to one group, according to the ownership
// changes in the logs of the groups.
//
//   one-owner   no key is owned by two groups at a time. The directory names a
//               group and epoch only after that group was granted the range
//   shard-move  the new owner of a range has the data that the old owner had
//               when it stopped serving the range
//   served      a group reads and writes only keys that it owns at that log
//               index, and only for clients whose shard table is new enough
//
// Replicas execute the same change at different times. The first execution
// counts, because the change is committed by then.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_OWNER_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_OWNER_ORACLE_H_

#include <cstdint>
#include <map>
#include <string>

#include "engine/shard/ownership.h"
#include "engine/shard/table.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class OwnerOracle final : public Oracle {
 public:
  // `table` is the initial assignment of ranges to groups.
  OwnerOracle(const shard::Table& table, FindingLog* log);

  void OnOwnershipChanged(const replica::OwnershipChanged& change) override;
  // Called when the directory's table has changed.
  void OnTable(const shard::Table& table);
  // Called when no shard is moving any more.
  void OnShardsIdle();

  void OnServed(const KeysServed& served) override;
  // A group that has lost entries may own a range again that it had given away.
  // So the oracle stops checking, unless no range has been frozen yet.
  void OnEntriesLost(Term) override {
    if (!frozen_contents_.empty()) TurnOff(Waiver::kSilentLoss);
  }
  // The replicas of a group may now disagree about what it owns.
  void OnTermReused(Term) override { TurnOff(Waiver::kSilentLoss); }
  // Whether the groups and the directory may disagree for one of these reasons.
  bool may_disagree() const { return !enabled_; }

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kOneOwner, Rule::kServed, Rule::kShardMove}, why);
  }

  struct Group {
    LogIndex last_change_index;  // index of the newest change
    shard::Ownership owned;
    // What the group owned after it stopped serving a range (freeze) or
    // received one (grant), by log index.
    std::map<LogIndex, shard::Ownership> history;
  };
  void CheckContents(const replica::OwnershipChanged& change);
  void CheckRow(const shard::Row& row);
  void CheckAgainstOtherGroups(NodeId node, GroupId group,
                               const Group& changed);

  FindingLog* const findings_;
  bool enabled_ = true;
  shard::Table table_;  // the directory's table
  std::map<GroupId, Group> groups_;
  // By the move's epoch.
  std::map<ShardEpoch, shard::RangeSummary> frozen_contents_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_OWNER_ORACLE_H_
