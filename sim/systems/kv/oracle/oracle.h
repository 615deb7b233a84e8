// An oracle checks a run while it happens: it gets the reports of the nodes
// and may inspect them between events, but never changes them.
//
// An oracle schedules nothing and draws no random numbers, so a run has the
// same digest with and without it. Each violation becomes a OracleViolation.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_H_

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "engine/replica/contract/introspection.h"
#include "engine/shard/table.h"
#include "sim/harness/run_observer.h"
#include "sim/harness/white_box_facts.h"
#include "sim/scenario/rules/rules.h"
#include "sim/systems/kv/oracle/oracle_facts.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class FindingLog {
 public:
  struct Subject {
    Slice key{};
    std::uint64_t transaction = 0;
  };

  explicit FindingLog(const World* world) : world_(world) {}
  // Counts the finding, and keeps it unless the log is full (kMaxFindings) or
  // already has several similar findings. With `cold`, the compiler moves the
  // callers' formatting code out of their hot paths.
  [[gnu::cold]] void Add(NodeId node, Slice rule, std::string text,
                         LogIndex entry = {}) {
    AddAt(world_->scenario_now(), node, rule, std::move(text), entry);
  }
  // Like Add, for a violation that happened at the earlier time `at`.
  [[gnu::cold]] void AddAt(Nanos at, NodeId node, Slice rule, std::string text,
                           LogIndex entry = {}, Subject subject = {Slice(), 0});
  // Like Add, for a finding about a key or a transaction.
  [[gnu::cold]] void AddAbout(Subject subject, NodeId node, Slice rule,
                              std::string text, LogIndex entry = {}) {
    AddAt(world_->scenario_now(), node, rule, std::move(text), entry, subject);
  }
  // Call it where a violation of the rule would have been found.
  void MarkChecked(Rule rule) { rule_usage_[std::size_t(rule)].checked = true; }
  // Call it when an oracle stops checking these rules for the rest of the run.
  void TurnOff(std::initializer_list<Rule> rules, Waiver why) {
    for (const Rule rule : rules) {
      std::optional<Waiver>& off = rule_usage_[std::size_t(rule)].waiver;
      off = off.value_or(why);
    }
  }
  const RuleCheckStatuses& rule_usage() const { return rule_usage_; }
  const std::vector<OracleViolation>& findings() const { return findings_; }
  std::uint64_t total() const { return total_; }

 private:
  static constexpr std::size_t kMaxFindings = 64;
  const World* world_;
  std::vector<OracleViolation> findings_;
  std::uint64_t total_ = 0;
  RuleCheckStatuses rule_usage_;
};

// A group answered a client: it read or wrote `keys`, at index `at` of its log.
struct KeysServed {
  NodeId node;
  GroupId group;
  shard::KeyRange keys;
  ShardEpoch routing_epoch;  // epoch of the client's routing table
  LogIndex at;
  OpId query{};  // 0 if it was no query
};

// Reads the state of the replicas of one group, between events.
class ReplicaProbe {
 public:
  virtual ~ReplicaProbe() = default;
  // The result of Replica::InspectLog; nullopt if the node is down.
  virtual std::optional<replica::ReplicaView> InspectReplica(
      NodeId node) const = 0;
  // Null if the node is down or booting.
  virtual const replication::Status* StatusOf(NodeId node) const = 0;
  // Empty if the node has no status.
  virtual replication::ElectionView ElectionOf(NodeId node) const = 0;
  // The last hard state that is on disk. REQUIRES: the node has a status.
  virtual MetaVersion DurableMetaOf(NodeId node) const = 0;
  // The remaining time of the node's lease, by its own clock; 0 or less if it
  // holds none.
  virtual Nanos LeaseLeft(NodeId node) const = 0;
  // Runs recovery on a copy of the node's disk as a power loss would leave it
  // now. Returns "" if it finds the entries up to `log` and the hard state
  // `meta`; the entries in `known` may be corrupted. Otherwise returns what is
  // missing, or the error of recovery. Also returns "" if a fault has caused a
  // loss that the node cannot detect yet.
  virtual std::string MissingAfterPowerLoss(
      NodeId node, LogPosition log, MetaVersion meta,
      const std::vector<LogIndex>& known) const = 0;
};

// Some oracles also have a function AfterEvent(node, status), which is called
// after an event of the node. `status` is null while the node is down or boots.
class Oracle : public replica::ReplicaObserver {
 public:
  virtual void OnBoot(NodeId, Incarnation) {}
  virtual void OnDeath(const NodeCrashEvent&) {}
  // A fault corrupted stored bytes of the node.
  virtual void OnDiskCorrupted(NodeId) {}
  // A "silent loss": the node lost synced data, and its disk shows no sign of
  // the loss. Follows a call of OnDiskCorrupted.
  virtual void OnSilentLoss(NodeId) {}
  // A node begins to lead this term after a silent loss, and its log lacks
  // entries. A replica had already executed these entries, or an earlier leader
  // of the same term had created them.
  virtual void OnEntriesLost(Term) {}
  // After a silent loss, the term began twice, and a replica may still have its
  // old entries. So two different entries may have the same term and index.
  virtual void OnTermReused(Term) {}
  // The scrub of the replica has read bytes that a fault had corrupted.
  virtual void OnCorruptionScrubbed(NodeId) {}
  // A fault has made a file call of the node fail. `read`: the call was a read,
  // so it has changed nothing.
  virtual void OnDiskError(NodeId, bool /*read*/) {}
  // The group does not sync its logs, and a replica may have lost a part of its
  // log just now (unsynced_losses.h).
  virtual void OnUnsyncedLoss() {}
  // A fault is about to set the wall clock of the node.
  virtual void OnClockStep(NodeId) {}
  // A fault makes the clocks of a node drift by `ppm`; -1,000,000 stops them.
  virtual void OnClockDrift(std::int64_t /*ppm*/) {}
  // Only in clusters with shards.
  virtual void OnServed(const KeysServed&) {}

  // How often the oracle has checked its rule; 0 if it does not count that.
  std::uint64_t check_count() const { return check_count_; }

 protected:
  std::uint64_t check_count_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_H_
