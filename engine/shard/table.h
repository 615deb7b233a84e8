// Which group owns which keys: the routing table of a cluster.
//
// A shard is a range of routing keys (placement.h) with one owning group and
// the epoch since which that group owns it. The shards of a table cover every
// key once. Every change of an owner gets a new epoch, greater than all before
// it. Clients send the greatest epoch of the table that they used, so that the
// group can detect a stale table.
//
// A cluster without shards has a table with one row: all keys, in the first
// data group, since epoch 0.
#ifndef WR_ENGINE_SHARD_TABLE_H_
#define WR_ENGINE_SHARD_TABLE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/shard/placement.h"

namespace wringer::shard {

// Keys from `begin` up to `end`, excluded. An empty `end`: no upper bound.
struct KeyRange {
  std::string begin;
  std::string end;

  bool Contains(Slice key) const {
    return key >= Slice(begin) && (end.empty() || key < Slice(end));
  }
  bool operator==(const KeyRange&) const = default;
};
// All keys that begin with `prefix`.
KeyRange RangeOfPrefix(Slice prefix);
// Formats a range for messages: "k1" .. "k5", or slots 0..5460.
std::string RangeText(const KeyRange& range,
                      Placement placement = Placement::kRange);
// Formats a routing key for messages: k1, or slot 5460.
std::string KeyText(Slice routing_key, Placement placement);

struct Row {
  KeyRange keys;
  GroupId group = kFirstDataGroup;
  ShardEpoch since_epoch;
  bool operator==(const Row&) const = default;
};

class Table {
 public:
  Table() : rows_(1) {}
  // Shard i begins at cuts[i - 1] and belongs to group kFirstDataGroup + i.
  // REQUIRES: the cuts ascend, and none is empty.
  explicit Table(const std::vector<std::string>& cuts);
  // kInvalidArgument if the rows do not cover all keys once, in order.
  static absl::StatusOr<Table> FromRows(
      std::vector<Row> rows, Placement placement = Placement::kRange);

  Placement placement() const { return placement_; }
  // Sorted by key.
  const std::vector<Row>& rows() const { return rows_; }
  // The shard of a routing key. Valid until the table changes.
  const Row& Find(Slice key) const { return rows_[IndexOf(key)]; }
  // The shard of a key as clients know it.
  const Row& FindUserKey(Slice key) const {
    return Find(RoutingKey(placement_, key));
  }
  // Where to split the shard of `middle`, a routing key: at `middle`, or with
  // hash placement at a slot boundary. Returns the shard's first key if it has
  // only one slot, and an empty string if `middle` is empty.
  std::string SplitPoint(Slice middle) const;
  // The greatest epoch of any shard.
  ShardEpoch epoch() const { return epoch_; }

  // Makes `at` the first key of a shard. False if it already is.
  bool Split(Slice at);
  // Joins the shard that begins at `at` with the one before it, which keeps its
  // epoch. REQUIRES: there are such shards, and one group owns both.
  void Merge(Slice at);
  // Gives the shard of `key` to `group`. REQUIRES: `since` is greater than the
  // shard's current `since_epoch`. It need not exceed epoch(), because two
  // concurrent moves may finish in either order.
  void Assign(Slice key, GroupId group, ShardEpoch since);

  bool operator==(const Table&) const = default;

 private:
  std::size_t IndexOf(Slice key) const;
  void RecomputeEpoch();

  Placement placement_ = Placement::kRange;
  std::vector<Row> rows_;  // never empty
  ShardEpoch epoch_;
};

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_TABLE_H_
