// Tracks the contents of every leaderless node's store, from the reports of the
// stores: which version of each key is durable on which node, and whether the
// owners of the key agree.
//
// The data and hints of a node are cleared when it boots, because the boot
// reports everything it finds. The numbers of keys whose owners differ are
// updated with every change, so OwnersAgree() and KeysBehind() are cheap.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_STORE_MIRROR_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_STORE_MIRROR_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class StoreMirror final : public Oracle {
 public:
  using OwnersOf = std::function<std::vector<NodeId>(Slice key)>;
  struct StoredVersion {
    replication::Version version;
    bool tombstone = false;
  };
  using Items = StringMap<StoredVersion>;
  using HintKey = std::pair<NodeId, std::string>;  // owner, key
  using Hints = std::map<HintKey, replication::Version>;

  // REQUIRES: `owners_of` always returns the same owners for a key.
  explicit StoreMirror(OwnersOf owners_of) : owners_of_(std::move(owners_of)) {}

  void OnBoot(NodeId node, Incarnation) override;
  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;

  // True if, for every key ever stored, all owners hold the same version.
  bool OwnersAgree() const { return divergent_keys_ == 0; }
  // Counts the keys that `node` owns and for which another owner holds a newer
  // version.
  std::size_t KeysBehind(NodeId node) const {
    const std::size_t* const keys = keys_behind_.Find(node);
    return keys != nullptr ? *keys : 0;
  }
  // How often a node stored a newer version of a key, or found a key at a boot.
  // Grows while repair makes progress, and stops once the owners agree.
  std::uint64_t version_advances() const { return version_advances_; }
  // True if no remaining hint would change the data of its owner.
  bool HintsDelivered() const;
  // Like OwnersAgree() && HintsDelivered(), but considers only the data of
  // `nodes` and the hints that they keep for each other. Visits all keys.
  bool OwnersAgreeAmong(const std::set<NodeId>& nodes) const;
  // The acknowledged writes for which none of `nodes` holds that version of the
  // key or a newer one. A tombstone that expired and was removed counts as
  // held. The `restored` nodes also hold what they had at their NoteDiskCopied.
  std::vector<OpId> LostWrites(const std::set<NodeId>& nodes,
                               const std::set<NodeId>& restored = {}) const;
  // Pairs of writes of one key: the first gave way to the version of the
  // second. It is lost if the second had returned before it was called, as
  // happens with a clock that is ahead. Unlike LostWrites, no later write hides
  // that.
  const std::vector<std::pair<OpId, OpId>>& superseded_writes() const {
    return superseded_writes_;
  }
  // Call it when the node's disk is copied, to be restored later.
  void NoteDiskCopied(NodeId node) {
    stores_[node].items_in_disk_copy = stores_[node].items;
  }
  const std::vector<NodeId>& Owners(Slice key) {
    return KeyStateOf(key).owners;
  }
  // Null if the node holds no version of the key.
  const StoredVersion* Find(NodeId node, Slice key) const;
  const Items& ItemsOf(NodeId node) { return stores_[node].items; }

 private:
  struct Copy {
    replication::Version version;  // as in Store::items; {}: none
    bool behind = false;           // see KeysBehind
  };
  struct KeyState {
    std::vector<NodeId> owners;
    std::vector<Copy> copies;  // parallel to `owners`
    bool divergent = false;
    replication::Version newest_purged;  // the newest removed tombstone
    std::vector<replication::Version> acknowledged;  // acknowledged writes
  };
  struct Store {
    Items items;
    Hints hints;
    Items items_in_disk_copy;
  };

  KeyState& KeyStateOf(Slice key);
  bool HintsDeliveredFrom(const Store& store,
                          const std::set<NodeId>* owners) const;
  // Updates which owners of `key` hold its newest version, after the version on
  // `node` has changed to `version`.
  void UpdateDivergence(Slice key, NodeId node,
                        const replication::Version& version);

  const OwnersOf owners_of_;
  ByNode<Store> stores_;
  StringMap<KeyState> keys_;
  std::vector<std::pair<OpId, OpId>> superseded_writes_;
  std::uint64_t version_advances_ = 0;
  std::size_t divergent_keys_ = 0;  // keys whose owners hold different versions
  ByNode<std::size_t> keys_behind_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_STORE_MIRROR_H_
