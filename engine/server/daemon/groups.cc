#include "engine/server/daemon/groups.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/random.h"
#include "engine/replication/factory.h"
#include "engine/server/daemon/data_dir.h"

namespace wringer::daemon {

// Creates a marker file once a replica may have promised something. If the file
// exists, an empty log means that the data is lost.
class Groups::GroupObserver final : public replica::ReplicaObserver {
 public:
  GroupObserver(GroupId group, const std::string& dir,
                const HaltHandler* on_halted)
      : dir_(dir),
        mark_(absl::StrCat("g", group.value(), "-served")),
        served_(HasMarkerFile(dir, mark_) || HasMarkerFile(dir, "lost")),
        on_halted_(on_halted) {}

  bool served() const { return served_; }

 private:
  void OnPromise(const replica::PromiseSent& sent) override {
    SetServed(sent.node, sent.incarnation);
  }
  void OnApplied(const replica::EntryApplied& applied) override {
    SetServed(applied.node, applied.incarnation);
  }
  void OnHalted(const replica::ReplicaHalted& halted) override {
    (*on_halted_)(halted);
  }

  void SetServed(NodeId node, Incarnation incarnation) {
    if (served_) return;
    const absl::Status done = CreateMarkerFile(dir_, mark_);
    served_ = done.ok();
    if (!done.ok()) {
      (*on_halted_)({.node = node, .incarnation = incarnation, .why = done});
    }
  }

  const std::string& dir_;
  const std::string mark_;
  bool served_;
  const HaltHandler* const on_halted_;
};

absl::StatusOr<shard::Table> ParseShardTable(Slice split_at) {
  const std::vector<std::string> keys =
      absl::StrSplit(split_at, ' ', absl::SkipEmpty());
  const bool ascend = std::adjacent_find(keys.begin(), keys.end(),
                                         std::greater_equal<>()) == keys.end();
  if (ascend) return shard::Table(keys);
  return absl::InvalidArgumentError(
      absl::StrCat("split_at = \"", split_at,
                   "\": write each key once, in ascending order"));
}

Groups::Groups(shard::Table initial_shards, std::string dir,
               HaltHandler on_halted)
    : initial_shards_(std::move(initial_shards)),
      dir_(std::move(dir)),
      on_halted_(std::move(on_halted)) {}

Groups::~Groups() = default;

client::ShardedOptions Groups::MakeClientOptions(
    const client::ClientOptions& client) const {
  client::ShardedOptions options;
  options.client = client;
  if (!has_multiple_groups()) return options;
  for (const shard::Row& row : initial_shards_.rows()) {
    options.groups.push_back({row.group, client.nodes});
  }
  options.directory_nodes = client.nodes;
  options.initial_shards = initial_shards_;
  return options;
}

node::NodeOptions Groups::MakeNodeOptions(const replica::ReplicaOptions& first,
                                          Incarnation incarnation,
                                          OpId first_op) {
  node::NodeOptions options;
  options.replicas = {first};
  const auto remember = [this](replica::ReplicaOptions* one) {
    // Without syncs, a majority of the disks may lose a committed entry. So the
    // commit position that WriteCommitHint has stored cannot be trusted.
    if (one->log.wal.sync == wal::SyncPolicy::kNone) return;
    const CommitHint note = ReadCommitHint(dir_, one->group);
    one->known_committed = note.committed;
    one->known_durable = note.known_durable;
  };
  remember(&options.replicas.front());
  if (!has_multiple_groups()) return options;
  options.replicas.front().initial_ranges = {
      initial_shards_.rows().front().keys};
  const auto add = [&](GroupId group) -> replica::ReplicaOptions& {
    const auto& watch = observers_
                            .emplace(group, std::make_unique<GroupObserver>(
                                                group, dir_, &on_halted_))
                            .first->second;
    replica::ReplicaOptions& one = options.replicas.emplace_back(first);
    one.group = group;
    remember(&one);
    one.replication.bootstrap = !watch->served();
    one.replication.random_key = RandomKey(first.replication.random_key,
                                           PurposeId("group"), group.value());
    const std::string own = absl::StrCat("/g", group.value());
    one.log.directory = own + "/log";
    one.engine.directory = own + "/data";
    return one;
  };
  for (const shard::Row& row : initial_shards_.rows()) {
    if (row.group != first.group) add(row.group).initial_ranges = {row.keys};
  }
  add(kClusterGroup);
  client::ClientOptions resolver;
  resolver.cluster = first.cluster;
  resolver.nodes = first.replication.members;
  resolver.session_open_level =
      replication::ModelCapabilities(first.replication)->default_write_level;
  resolver.incarnation = incarnation;
  resolver.overload_protection = first.overload_protection;
  // The TxnResolver, which ends abandoned transactions, must keep trying while
  // a group is down. So its limits are high.
  resolver.deadline = 600 * kSecond;
  resolver.max_attempts = 10'000;
  options.txn_resolver = {.client = MakeClientOptions(resolver),
                          .first_op = first_op};
  return options;
}

replica::ReplicaObserver* Groups::ObserverOf(GroupId group) const {
  const auto watch = observers_.find(group);
  return watch == observers_.end() ? nullptr : watch->second.get();
}

}  // namespace wringer::daemon
