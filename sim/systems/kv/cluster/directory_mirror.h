// A copy of the directory of shards, built from the log entries that group 1
// applies. It has the contents that a client would read now. The simulator
// reads this copy, because a request to the cluster would change the run.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_DIRECTORY_MIRROR_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_DIRECTORY_MIRROR_H_

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "engine/shard/directory.h"
#include "engine/txn/batch.h"
#include "sim/systems/kv/cluster/dated_table.h"
#include "sim/systems/kv/oracle/oracle.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class DirectoryMirror final : public Oracle {
 public:
  // Called after each change.
  using ChangeCallback = std::function<void(const shard::Directory&)>;

  DirectoryMirror(const World* world, const shard::Table& initial_shards)
      : world_(world),
        initial_shards_(initial_shards),
        directory_(initial_shards),
        table_history_{{0, initial_shards}} {}

  void set_on_change(ChangeCallback hook) { on_change_ = std::move(hook); }
  const shard::Directory& directory() const { return directory_; }
  // Every table since the load began, starting with the table valid at that
  // time.
  std::vector<TimestampedTable> TableHistory() const;
  // Returns every change of a group's members, with its time (0 if before the
  // load). The time is when the directory recorded the change; the group itself
  // changed a little earlier.
  std::vector<TimestampedMembers> MembershipHistory() const;

  void OnAppended(const replica::EntriesAppended& appended) override;
  // Replicas apply the same entry at different times. Only the first report of
  // each entry is used.
  void OnApplied(const replica::EntryApplied& applied) override;
  void OnEntriesLost(Term term) override;

 private:
  using Items = StringMap<txn::Version>;

  // One change of the data of group 1: the items that an entry has written.
  // `previous_step` is the index in `steps_` of the previous change.
  struct Step {
    std::size_t previous_step = 0;
    Items written_items{};
  };

  // Returns the index in `steps_` of the last change at or before `position`.
  std::size_t StepAt(LogPosition position) const {
    return std::prev(step_by_position_.upper_bound(position))->second;
  }
  // Sets `items_` to the data as it was after `step`.
  void RestoreStep(std::size_t step);
  // Makes `directory_` equal to `items_`, and reports the change.
  void Publish();
  void NoteMembers();
  // Converts world time `at` to scenario time. Returns 0 if `at` is before the
  // start of the scenario.
  Nanos ToScenarioTime(Nanos at) const {
    return std::max<Nanos>(0, at - world_->scenario_start());
  }
  txn::MultiReadResult ServeMultiRead(const txn::MultiRead& request) const;

  const World* const world_;
  ChangeCallback on_change_;
  const shard::Table initial_shards_;
  shard::Directory directory_;
  // Uses world time, because the scenario clock starts later.
  std::vector<TimestampedTable> table_history_;
  std::vector<TimestampedMembers> membership_history_;
  // There is one step for the first entry of each term, and one for each
  // change. Old steps are kept, because a group that is restored from old disks
  // continues from an old step.
  std::vector<Step> steps_ = {Step{0, {}}};
  std::map<LogPosition, std::size_t> step_by_position_ = {{LogPosition(), 0}};
  Items items_;
  std::size_t current_step_ = 0;  // `items_` are the data after this step
  // The entry before each term's first.
  std::map<Term, LogPosition> position_before_term_;
  LogPosition newest_applied_;  // the newest executed entry
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_DIRECTORY_MIRROR_H_
