// Decides which acknowledged writes the cluster has lost, independent of what
// clients have read.
//
// Executed entries form a tree: the parent of an entry is the entry that the
// same replica executed just before. Replicas that agree follow the same
// branch. A replaced primary may have its own branch, which is dropped when the
// replica is rebuilt. The survivors are the replicas that serve at the end of
// the run. An acknowledged write is lost if its entry is on no survivor's
// branch.
//
// Memory: 24 bytes for each entry that was ever executed, shared by all
// replicas, 16 for each operation in them, and 16 for each answered write.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_LINEAGE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_LINEAGE_ORACLE_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class LineageOracle final : public Oracle {
 public:
  // The oracle ignores the Raft witness `witness`, because that node executes
  // entries without their contents.
  explicit LineageOracle(NodeId witness = {}) : witness_(witness) {}

  // Replicas, each with the last index that it has executed.
  using Survivors = std::vector<std::pair<NodeId, LogIndex>>;

  void OnApplied(const replica::EntryApplied& applied) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override;
  void OnServing(const replica::ReplicaView& view) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  void OnDeath(const NodeCrashEvent& death) override;

  // For each answered write, by operation id: whether one of `survivors` has
  // executed its entry. Writes whose entry is not known are left out.
  absl::flat_hash_map<OpId, bool> SurvivalByOp(
      const Survivors& survivors) const;

  // An operation in an entry that some replica has executed, but no survivor.
  // The fork is where the entry's branch leaves that of the survivors.
  struct DroppedOp {
    OpId op;
    LogPosition entry;
    // Term of the survivors' first entry after the fork; 0: there is none.
    Term replacing_term;
    // The survivors have executed the operation in another entry, and the
    // dropped entry had no effect.
    bool was_duplicate = false;
    // The survivors have executed the operation after the fork, with an effect.
    bool reapplied_after_fork = false;
  };
  struct Forks {
    std::vector<DroppedOp> dropped;
    // Terms of which the survivors have executed an entry.
    std::vector<Term> surviving_terms;
  };
  // Returns nullopt if a survivor's history is not known back to its start.
  std::optional<Forks> ForksFrom(const Survivors& survivors) const;

  using EntryId = std::uint32_t;  // index in entries_; 0: the tree's root
  static constexpr EntryId kUnknown = ~EntryId{0};

  // The entry that the replica has executed last; kUnknown if it is not known.
  EntryId LastExecutedOf(NodeId node) const {
    const std::optional<EntryId>* const last = last_executed_.Find(node);
    return last == nullptr ? kUnknown : last->value_or(kUnknown);
  }
  // Whether the execution of the entry changed the user data. False if the data
  // before it is not known. REQUIRES: `place` is known.
  bool ChangedData(EntryId place) const {
    const EntryId before = entries_[place].parent;
    return before != kUnknown &&
           entries_[before].state_digest != entries_[place].state_digest;
  }
  // Whether `earlier` is an ancestor of `later` in the tree. REQUIRES: both are
  // known.
  bool IsDescendant(EntryId later, EntryId earlier) const {
    return later != earlier && Ancestor(later, IndexOf(earlier)) == earlier;
  }
  std::uint32_t IndexOf(EntryId place) const { return entries_[place].index; }

 private:
  struct Entry {
    EntryId parent = 0;
    EntryId next_at_same_index = 0;  // next entry with the same index
    std::uint32_t index = 0;
    std::uint32_t term = 0;
    std::uint64_t state_digest = 0;  // after executing the entry
    std::size_t first_op = 0;  // index in ops_, if the entry has operations
  };
  // The entries that the survivors have executed.
  struct SurvivingBranch {
    std::vector<bool> kept;  // by place
    // Entries below this index are not judged, because a survivor's history
    // before this index is not known.
    std::uint64_t known_from = 0;
    EntryId last = 0;  // last entry of the most advanced survivor
  };

  // Records that the replica's state is now the state after the entry `at`.
  void SetReplicaState(NodeId node, LogPosition at, std::uint64_t state_digest);
  bool IsAt(EntryId place, LogPosition at, std::uint64_t state_digest) const;
  // Adds the operations of the entry at `place`: one, or those of a batch.
  void AddOps(EntryId place, const replica::EntryApplied& applied);
  SurvivingBranch SurvivingBranchOf(const Survivors& survivors) const;
  // For each entry, its nearest kept ancestor, or the entry itself if it is
  // kept.
  std::vector<EntryId> ForkPointsOf(const SurvivingBranch& line) const;
  std::vector<Term> TermsOf(const SurvivingBranch& line) const;
  // Returns the ancestor of `place` (or `place` itself) that has the log index
  // `index`; kUnknown if it is not known.
  EntryId Ancestor(EntryId place, std::uint64_t index) const;
  // The only entry that any replica executed at `index`; kUnknown if there are
  // none or several.
  EntryId UniqueEntryAt(std::uint64_t index) const;
  EntryId FirstEntryAt(std::uint64_t index) const {
    return index < first_entry_by_index_.size() ? first_entry_by_index_[index]
                                                : 0;
  }

  const NodeId witness_;
  std::vector<Entry> entries_ = {Entry{}};
  std::vector<EntryId> first_entry_by_index_;  // by index; 0: none yet
  // The last entry that each replica executed.
  ByNode<std::optional<EntryId>> last_executed_;
  std::vector<std::pair<EntryId, OpId>> ops_;  // sorted by EntryId
  std::vector<std::pair<OpId, EntryId>> acknowledged_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_LINEAGE_ORACLE_H_
