// Describes a replication model to the simulator. Each model has one file.
//
// All code in sim/ that depends on the model under test uses this interface:
// scenario validation, engine options, oracles, the verdict of a run, cluster
// healing and the swarm. To add a model, implement Design in a new file. No
// other file of sim/ may distinguish between models
// (tests/lint/check_models.py).
//
// A Design has no state: every result is a function of the scenario and, during
// a run, of the state of the cluster.
#ifndef WR_SIM_SYSTEMS_KV_DESIGN_DESIGN_H_
#define WR_SIM_SYSTEMS_KV_DESIGN_DESIGN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/settings/units.h"
#include "sim/scenario/rules/rules.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/design/expectation.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::replication {
struct ReplicationOptions;
}  // namespace wringer::replication

namespace wringer::settings {
class DiagnosticsByPath;
struct DocValue;
}  // namespace wringer::settings

namespace wringer::sim {

class RandomChooser;
class ClusterState;
struct CopyGuarantees;
struct OracleGuarantees;

struct DesignFacts {
  // Replicas execute one log in order. Otherwise each key has versions, and the
  // storage engine keeps its own journal.
  bool has_log;
  // There is a leader, which faults and triggers can use as their target.
  bool has_leader;
  // Another node can become the leader while the cluster runs.
  bool leader_changes;
  // Replicas elect their leader by votes.
  bool has_elections;
  // Several groups of replicas can each keep a part of the keys.
  bool supports_sharding;
  bool supports_cas;
  // `wringer deploy` can start its nodes as real processes.
  bool deployable;
};

class Design {
 public:
  using Expectations = std::vector<const Expectation*>;
  using WriteLevels = std::vector<WriteLevelSpec::Kind>;

  virtual ~Design() = default;

  virtual const DesignFacts& facts() const = 0;

  // ---- names ------------------------------------------------------------

  // For the first line of a run: "primary-backup sync, fenced failover".
  virtual std::string Summary(const Scenario& s) const = 0;
  // For a headline: "Synchronous replication".
  virtual std::string Title(const Scenario& s) const = 0;

  // ---- scenario files ---------------------------------------------------

  // Sets the model's defaults for the options that `document` leaves out.
  virtual void SetDefaults(const DocValue& /*document*/, Scenario*) const {}
  // Reports options that contradict each other, the cluster or the WAL.
  virtual void CheckOptions(const Scenario& s,
                            DiagnosticsByPath* diagnostics) const = 0;
  // If the permanent failure of one node stops the cluster, returns an error
  // that says why run.core = "smallest" is impossible. Otherwise the result is
  // ok().
  virtual InputError NeedsEveryNode(const Scenario& s) const = 0;
  // The number of nodes that store each key.
  virtual std::uint32_t ReplicationFactor(const Scenario& s) const = 0;
  // The minimum number of nodes that have a write when it is acknowledged.
  virtual std::uint32_t CopiesWhenAcknowledged(const Scenario& /*s*/) const {
    return 1;
  }
  // Whether the design acknowledges writes with fewer copies after a fault.
  virtual bool MayAckWithFewerCopies(const Scenario& /*s*/) const {
    return false;
  }
  // The node that votes and keeps no data; kNoNode if there is none.
  virtual NodeId WitnessOf(const Scenario& /*s*/) const { return kNoNode; }
  // True if a read may miss the last acknowledged write even without faults,
  // because none of the nodes that it asks has this write.
  virtual bool ReadsMayMissWrites(const Scenario& /*s*/) const { return false; }
  // True if workload.ttl applies to plain puts, because the design has no
  // transactions (workload/expiry_reader.h).
  virtual bool PutsMayExpire(const Scenario& /*s*/) const { return false; }
  // The write levels that the model has, in the order of the enumerators.
  virtual WriteLevels WriteLevelsOf(const Scenario& s) const = 0;
  // Validates the workload's write level. REQUIRES: the level is in
  // WriteLevelsOf(s).
  virtual InputError CheckWriteLevel(const Scenario& /*s*/) const { return {}; }
  // The timeout after which nodes assume that the leader has failed, and the
  // scenario key that sets it. If responses take longer, the leader changes all
  // the time. 0: the model has no such timeout.
  struct LeaderTimeout {
    Nanos duration = 0;
    const char* key = "";
  };
  virtual LeaderTimeout LeaderTimeoutOf(const Scenario& /*s*/) const {
    return {};
  }
  virtual InputError CheckReadLevel(const Scenario& s) const = 0;
  // Explains why one unavailable replica blocks the workload's reads (if
  // `reads`) or writes, and which setting avoids this. Example: "strong reads
  // ask every backup in sync". Returns ok() if the other replicas can serve
  // them.
  virtual InputError SinglePointOfFailure(const Scenario& /*s*/,
                                          bool /*reads*/) const {
    return {};
  }
  // Validates an operator's command, which is a fault of the kind
  // `config` or `membership`. Reports errors at `path` in the scenario file.
  virtual void CheckCommand(const Scenario& s, const FaultSpec& command,
                            const std::string& path,
                            DiagnosticsByPath* diagnostics) const;

  // ---- engine -----------------------------------------------------------

  // Sets the options that depend on other parts of the scenario. The caller has
  // already copied the model's own options.
  virtual void Configure(const Scenario& /*s*/,
                         replication::ReplicationOptions*) const {}
  // True if the model uses the reports of its own node's failure detector.
  virtual bool UsesFailureDetector(const Scenario& s) const = 0;
  // The replicas use the epochs that a config service grants.
  virtual bool UsesConfigEpochs(const Scenario& /*s*/) const { return false; }
  // A replica makes a checkpoint after this many applied entries. If 0, only
  // the total size of the entries triggers a checkpoint.
  virtual std::uint64_t CheckpointEntries(const Scenario& /*s*/) const {
    return 0;
  }

  // ---- what a run must satisfy --------------------------------------------

  virtual OracleGuarantees GuaranteesForOracles(const Scenario& s) const = 0;
  // For models without a log: their guarantees about the copies of a key.
  virtual CopyGuarantees GuaranteesOfCopies(const Scenario& s) const;
  // The expectations that apply to the scenario; at least one.
  virtual Expectations ExpectationsOf(const Scenario& s) const = 0;
  // True if reads may return a write before it has enough copies to be
  // acknowledged. Such a write may be undone after a client has seen it.
  virtual bool ShowsUnacknowledgedWrites(const Scenario& /*s*/) const {
    return false;
  }
  // True if the replicas of a read and those of a write need not overlap.
  virtual bool HasWeakQuorums(const Scenario& /*s*/) const { return false; }

  // ---- when the cluster must recover ----------------------------------------

  // How long a healed cluster may show no progress while it waits for the
  // model's timers (for elections, failovers, hints, anti-entropy).
  virtual Nanos RepairTime(const Scenario& s) const = 0;
  // The part of RepairTime for which the cluster may also answer no request.
  // `stalls`: the leader may be alive but unable to work, as with a hung disk.
  virtual Nanos FailoverTime(const Scenario& s, bool /*stalls*/) const {
    return RepairTime(s);
  }
  // What a request needs, according to the protocol. True if the nodes that are
  // not lost must serve the workload's writes or, if `read` is set, reads of
  // that level, after FailoverTime. They reach each other and the clients.
  // A read needs at least what a write needs, because both wait for the
  // client's session and in its queue. REQUIRES: nodes that do not run are
  // lost. Tested in both directions by required_service_test.cc.
  virtual bool CanServe(const Scenario& s, const ClusterState& state,
                        std::optional<ReadLevelSpec::Kind> read) const;
  // True if the cluster still serves and converges when all nodes with
  // state.IsLost() fail permanently, whatever happens until then.
  virtual bool ToleratesLostNodes(const Scenario& s,
                                  const ClusterState& state) const = 0;
  // True if a node that can only send, or only receive, does not stop the
  // others.
  virtual bool WithstandsOneWayLinks(const Scenario& s) const = 0;
  // False for a node that has left the group, and need not get new log entries.
  virtual bool IsMember(NodeId /*node*/, const ClusterState&) const {
    return true;
  }
  // Why the remaining nodes cannot serve requests. Nullopt if they can, or if
  // the model always needs all nodes.
  virtual std::optional<DetailedWaiver> WhyNoService(
      const Scenario& /*s*/, const ClusterState&) const {
    return std::nullopt;
  }
  // Why the remaining nodes need not recover. Nullopt if they must.
  virtual std::optional<DetailedWaiver> WhyNoRecovery(
      const Scenario& s, const ClusterState& state) const = 0;
  // Why the remaining nodes cannot answer reads at the model's default level,
  // even if they answer writes. Nullopt if they can.
  virtual std::optional<DetailedWaiver> WhyNoReads(const Scenario& /*s*/,
                                                   const ClusterState&) const {
    return std::nullopt;
  }

  // ---- the swarm --------------------------------------------------------

  // Draws the model's own options. Called for every model, also for those that
  // the run does not use, so that the other draws stay the same.
  virtual void DrawOptions(RandomChooser* /*draw*/, ReplicationSpec*) const {}
  // Turns off options with which the model does not yet meet its guarantees.
  virtual void DisableUnsupportedOptions(ReplicationSpec*) const {}
  // Makes leases allow for clocks whose rates differ by up to `bound`.
  virtual void AllowForDrift(Ppm /*bound*/, ReplicationSpec*) const {}
  // Adapts cluster, options and load to the model. Draws no random values.
  virtual void AdaptScenario(Scenario* s) const = 0;
  // True if this operator command is valid in `s` and the design tolerates it.
  virtual bool AllowsCommand(const Scenario& /*s*/, const FaultSpec&) const {
    return false;
  }
  // Adapts the options to the planned operator commands. If `beyond` is true,
  // the swarm may plan faults that the design need not survive.
  virtual void AdaptToCommands(bool /*beyond*/, Scenario*) const {}
  // True if an acknowledged write may exist on only one disk, so the swarm must
  // not damage disks. `others` is true if the run has other faults too.
  virtual bool MayHaveSingleCopy(const Scenario& /*s*/, bool /*others*/) const {
    return false;
  }
};

const Design& DesignOf(ReplicationModel model);
inline const Design& DesignOf(const Scenario& scenario) {
  return DesignOf(Kv(scenario).replication.model);
}

// Every model of this build, in the order of its enumerators.
std::vector<ReplicationModel> AllModels();

// True if the cluster can continue when nodes fail permanently. Only then can
// the core be smaller than the cluster.
inline bool CanLoseNodes(const Scenario& s) {
  return DesignOf(s).NeedsEveryNode(s).ok();
}

// Every replica runs a failure detector.
inline bool RunsDetector(const Scenario& s) {
  return Kv(s).replication.detector.kind != DetectorKind::kNone &&
         DesignOf(s).UsesFailureDetector(s);
}

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DESIGN_DESIGN_H_
