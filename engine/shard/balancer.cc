#include "engine/shard/balancer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "engine/base/check.h"

namespace wringer::shard {
namespace {

// The loads of two groups may differ by 1/kImbalanceDivisor of the greater
// load.
constexpr std::uint64_t kImbalanceDivisor = 5;
// Two neighbouring shards may be merged only if their total size is below
// `split_above` divided by kMergeSizeDivisor.
constexpr std::uint64_t kMergeSizeDivisor = 4;

struct Total {
  std::uint64_t bytes = 0;
  std::uint64_t requests = 0;
};

class Plan {
 public:
  Plan(const Table& table, const std::vector<ShardLoad>& loads,
       const std::vector<GroupId>& groups, const BalancerOptions& options)
      : rows_(table.rows()), loads_(loads), options_(options) {
    WR_CHECK(rows_.size() == loads.size());
    for (const GroupId group : groups) totals_[group] = Total();
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      Total& total = totals_[rows_[i].group];
      total.bytes += loads[i].load.bytes;
      total.requests += loads[i].load.requests_per_second;
    }
  }

  std::optional<Command> Next() const {
    if (auto split = Split()) return split;
    if (auto move =
            Move(&Total::requests, &Load::requests_per_second, options_.hot)) {
      return move;
    }
    if (auto move = Move(&Total::bytes, &Load::bytes, options_.split_above)) {
      return move;
    }
    return Merge();
  }

 private:
  std::optional<Command> Split() const {
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      const Load& load = loads_[i].load;
      if (loads_[i].in_cooldown) continue;
      const bool large = load.bytes > options_.split_above;
      // A busy shard with more than half of its group's requests is split:
      // moving it whole would only make another group equally busy.
      const std::uint64_t all = totals_.at(rows_[i].group).requests;
      const bool hot = load.requests_per_second > options_.hot &&
                       load.requests_per_second > all / 2;
      if (hot && load.median_request_key > rows_[i].keys.begin) {
        return Command{.kind = Command::Kind::kSplit,
                       .key = load.median_request_key};
      }
      if (large && load.median_record_key > rows_[i].keys.begin) {
        return Command{.kind = Command::Kind::kSplit,
                       .key = load.median_record_key};
      }
    }
    return std::nullopt;
  }

  // Picks a shard to move from the group with the highest `total` to the group
  // with the lowest, if their difference exceeds both `least` and the share
  // that kImbalanceDivisor allows.
  std::optional<Command> Move(std::uint64_t Total::* total,
                              std::uint64_t Load::* part,
                              std::uint64_t least) const {
    const auto less = [total](const auto& a, const auto& b) {
      return a.second.*total < b.second.*total;
    };
    const auto [low, high] =
        std::minmax_element(totals_.begin(), totals_.end(), less);
    const std::uint64_t most = high->second.*total;
    const std::uint64_t gap = most - low->second.*total;
    if (gap <= least || gap <= most / kImbalanceDivisor) return std::nullopt;
    // The best shard to move has a load of half the difference (`gap`). A shard
    // with a load of `gap` would only exchange the loads of the two groups.
    std::optional<std::size_t> best;
    std::uint64_t best_error = gap / 2;
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      if (rows_[i].group != high->first || loads_[i].in_cooldown) continue;
      const std::uint64_t size = loads_[i].load.*part;
      const std::uint64_t error =
          size > gap / 2 ? size - gap / 2 : gap / 2 - size;
      if (error < best_error && KeepsRequestsEven(i, low->first)) {
        best = i;
        best_error = error;
      }
    }
    if (!best) return std::nullopt;
    return Command{.kind = Command::Kind::kMove,
                   .key = rows_[*best].keys.begin,
                   .to = low->first};
  }

  // False if the move would raise the difference in requests between the
  // busiest and the least busy group to more than `hot`. A later decision would
  // undo such a move.
  bool KeepsRequestsEven(std::size_t shard, GroupId to) const {
    const std::uint64_t requests = loads_[shard].load.requests_per_second;
    const auto gap = [&](std::uint64_t moved) {
      std::uint64_t low = ~std::uint64_t{0};
      std::uint64_t high = 0;
      for (const auto& [group, total] : totals_) {
        std::uint64_t now = total.requests;
        if (group == to) now += moved;
        if (group == rows_[shard].group) now -= moved;
        low = std::min(low, now);
        high = std::max(high, now);
      }
      return high - low;
    };
    return gap(requests) <= std::max<std::uint64_t>(gap(0), options_.hot);
  }

  std::optional<Command> Merge() const {
    for (std::size_t i = 1; i < rows_.size(); ++i) {
      const ShardLoad& a = loads_[i - 1];
      const ShardLoad& b = loads_[i];
      if (a.in_cooldown || b.in_cooldown ||
          rows_[i - 1].group != rows_[i].group) {
        continue;
      }
      const bool small = a.load.bytes + b.load.bytes <
                         options_.split_above / kMergeSizeDivisor;
      if (small && a.idle && b.idle) {
        return Command{.kind = Command::Kind::kMerge,
                       .key = rows_[i].keys.begin};
      }
    }
    return std::nullopt;
  }

  const std::vector<Row>& rows_;
  const std::vector<ShardLoad>& loads_;
  const BalancerOptions& options_;
  std::map<GroupId, Total> totals_;
};

// Chooses nodes for groups.
class NodeChooser {
 public:
  NodeChooser(const std::vector<GroupMembers>& groups,
              const std::vector<NodeState>& nodes)
      : nodes_(nodes) {
    for (const GroupMembers& group : groups) {
      for (const NodeId node : group.Target()) ++replicas_[node];
    }
  }

  bool Dead(NodeId node) const {
    const NodeState* const state = Find(node);
    return state != nullptr && state->dead;
  }

  bool MayChange(const GroupMembers& group) const {
    const auto living =
        std::count_if(group.members.begin(), group.members.end(),
                      [this](NodeId node) { return !Dead(node); });
    return 2 * std::size_t(living) > group.members.size();
  }

  // True if the group has another living member in the zone of `place`, not
  // counting `without`.
  bool ZoneTaken(const GroupMembers& group, NodeId without,
                 const NodeLocation& place) const {
    const std::vector<NodeId>& target = group.Target();
    return place.zone != 0 &&
           std::any_of(target.begin(), target.end(), [&](NodeId other) {
             const NodeState* const state = Find(other);
             return other != without && other != place.node &&
                    state != nullptr && !state->dead &&
                    state->location.zone == place.zone;
           });
  }

  // The living node outside the group that should replace `old`; null if there
  // is none. Prefers a zone without another member, then fewer replicas.
  const NodeState* Best(const GroupMembers& group, NodeId old) const {
    const std::vector<NodeId>& target = group.Target();
    const auto rank = [&](const NodeState& node) {
      const auto replicas = replicas_.find(node.location.node);
      return std::tuple(ZoneTaken(group, old, node.location),
                        replicas == replicas_.end() ? 0 : replicas->second,
                        node.location.node);
    };
    const NodeState* best = nullptr;
    for (const NodeState& node : nodes_) {
      const bool free =
          !node.dead && std::find(target.begin(), target.end(),
                                  node.location.node) == target.end();
      if (free && (best == nullptr || rank(node) < rank(*best))) best = &node;
    }
    return best;
  }

  static GroupMembers Replaced(const GroupMembers& group, NodeId old,
                               NodeId by) {
    GroupMembers row = group;
    row.wanted = group.Target();
    std::replace(row.wanted.begin(), row.wanted.end(), old, by);
    std::sort(row.wanted.begin(), row.wanted.end());
    return row;
  }

  const NodeState* Find(NodeId node) const {
    const auto state = std::find_if(
        nodes_.begin(), nodes_.end(),
        [node](const auto& one) { return one.location.node == node; });
    return state == nodes_.end() ? nullptr : &*state;
  }

 private:
  const std::vector<NodeState>& nodes_;
  std::map<NodeId, std::size_t> replicas_;
};

}  // namespace

std::optional<GroupMembers> NextReplacement(
    const std::vector<GroupMembers>& groups,
    const std::vector<NodeState>& nodes) {
  const NodeChooser chooser(groups, nodes);
  for (const GroupMembers& group : groups) {
    if (!chooser.MayChange(group)) continue;
    for (const NodeId node : group.Target()) {
      if (!chooser.Dead(node)) continue;
      const NodeState* const best = chooser.Best(group, node);
      if (best == nullptr) continue;
      return NodeChooser::Replaced(group, node, best->location.node);
    }
  }
  for (const GroupMembers& group : groups) {
    if (!chooser.MayChange(group) || !group.wanted.empty()) continue;
    for (const NodeId node : group.members) {
      const NodeState* const state = chooser.Find(node);
      if (state == nullptr || state->dead) continue;
      if (!chooser.ZoneTaken(group, node, state->location)) continue;
      const NodeState* const best = chooser.Best(group, node);
      if (best == nullptr || chooser.ZoneTaken(group, node, best->location)) {
        continue;
      }
      return NodeChooser::Replaced(group, node, best->location.node);
    }
  }
  return std::nullopt;
}

std::optional<Command> NextCommand(const Table& table,
                                   const std::vector<ShardLoad>& loads,
                                   const std::vector<GroupId>& groups,
                                   const BalancerOptions& options) {
  return Plan(table, loads, groups, options).Next();
}

}  // namespace wringer::shard
