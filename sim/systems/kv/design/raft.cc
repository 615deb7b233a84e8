// "raft": an elected leader commits entries when a majority of the voters has
// them. The cluster serves as long as a majority of the voters is running and
// has not lost its stored votes.
#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/design/check_design.h"
#include "sim/harness/nemesis/chooser.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr DesignFacts kRaftFacts = {
    .has_log = true,
    .has_leader = true,
    .leader_changes = true,
    .has_elections = true,
    .supports_sharding = true,
    .supports_cas = true,
    .deployable = true,
};

bool RaftLeasesHold(const Scenario& s, FaultKind kind = FaultKind::kHeal) {
  return LeasesHold(s, Kv(s).replication.raft.drift_bound, kind);
}

// expectation.h explains this table. "commands" are an operator's.
// clang-format off
// what may be violated:      no fault   crash      power        partition      clocks         damage       commands
constexpr Expectation kRaftStrong = {"raft, strong reads",
                            {{kSessions, kSessions, kSessions,   kSessions,     kSessions,     kSessions,   kSessions}}};
constexpr Expectation kRaftLease = {"raft, lease reads",
                            {{kNothing,  kNothing,  kNothing,    kNothing,      kLin|kSessions, kNothing,   kNothing}}, RaftLeasesHold};
constexpr Expectation kRaftLeader = {"raft, leader reads",
                            {{kNothing,  kNothing,  kNothing,    kLin|kSessions, kLin|kSessions, kNothing,  kNothing}}};
constexpr Expectation kRaftUnsynced = {"raft, unsynced WAL",
                            {{kSessions, kSessions, kLose|kConv, kSessions,     kSessions,     kLose|kConv, kSessions}}};
// clang-format on

// Finds out why the voters that are left in a cluster cannot elect a leader.
class RaftElection {
 public:
  RaftElection(const ClusterState& state, NodeId witness)
      : state_(state), witness_(witness) {}

  // Returns nullopt if a node can be elected. Otherwise explains why the best
  // candidate, the one with the longest log, cannot win.
  std::optional<DetailedWaiver> WhyNoLeader() const {
    std::optional<NodeId> longest;
    std::vector<NodeId> forgetful;
    for (const NodeId node : state_.Replicas()) {
      const replication::Status* status =
          state_.IsLost(node) ? nullptr : state_.StatusOf(node);
      if (status == nullptr || !status->voter) continue;
      if (!state_.MinLogPositionForVote(node)) {
        forgetful.push_back(node);
        continue;
      }
      if (node == witness_) continue;  // a witness votes, but never leads
      if (!WhyNotElected(node)) return std::nullopt;
      if (!longest || state_.StatusOf(*longest)->last_log < status->last_log) {
        longest = node;
      }
    }
    if (longest) return WhyNotElected(*longest);
    if (forgetful.empty()) return CorruptNodesWaiver(state_);
    return Waive(Waiver::kNoMajority, NodeNames(forgetful),
                 state_.DescribeLoss(),
                 ": no remaining voter has a record of its votes");
  }

  // True if a node that runs now can be elected.
  bool HasCandidate() const {
    return absl::c_any_of(
        RemainingNodes(state_.Replicas(), state_), [&](NodeId node) {
          const replication::Status* const status = state_.StatusOf(node);
          return status != nullptr && status->voter &&
                 state_.MinLogPositionForVote(node) && node != witness_ &&
                 !WhyNotElected(node);
        });
  }

 private:
  enum class Vote : std::uint8_t { kYes, kLogIsLonger, kNever };

  Vote VoteOf(NodeId voter, const LogPosition& last) const {
    if (state_.IsLost(voter)) return Vote::kNever;
    const replication::Status* status = state_.StatusOf(voter);
    if (status == nullptr) return Vote::kYes;  // it boots, and will vote
    const std::optional<LogPosition> from = state_.MinLogPositionForVote(voter);
    if (from && last >= *from) return Vote::kYes;
    return from && status->last_log >= *from ? Vote::kLogIsLonger
                                             : Vote::kNever;
  }

  // A candidate needs the votes of a majority. During a joint membership
  // change, it needs a majority of both the old and the new voters. A voter
  // refuses if its log is ahead of the candidate's (Raft, section 5.4.1);
  // entries that the voter lost to disk damage count too. Each node uses the
  // latest list of voters in its own log.
  std::optional<DetailedWaiver> WhyNotElected(NodeId candidate) const {
    const replication::Status& own = *state_.StatusOf(candidate);
    for (const auto* voters : {&own.voters, &own.voters_next}) {
      std::vector<NodeId> never;
      std::size_t ahead = 0;
      for (const NodeId voter : *voters) {
        const Vote vote = VoteOf(voter, own.last_log);
        if (vote == Vote::kNever) never.push_back(voter);
        if (vote == Vote::kLogIsLonger) ++ahead;
      }
      if (voters->size() - never.size() - ahead < MajorityOf(*voters)) {
        return Waive(Waiver::kNoMajority, NodeNames(never),
                     state_.DescribeLoss(), ", so the voters (",
                     NodeNames(*voters), ") cannot form a majority");
      }
    }
    return std::nullopt;
  }

  const ClusterState& state_;
  const NodeId witness_;
};

// The number of nodes in a group, including a witness.
std::uint32_t VoterCount(const Scenario& s) {
  return Kv(s.cluster).groups == 1 ? s.cluster.nodes : Kv(s.cluster).copies;
}

bool MayHaveWitness(const Scenario& s) {
  return Kv(s.cluster).groups == 1 && s.cluster.nodes >= 3;
}

void CheckWitness(const Scenario& s, DiagnosticsByPath* diagnostics) {
  constexpr Slice kPath = "replication.raft.witness";
  if (!MayHaveWitness(s)) {
    diagnostics->Error(
        kPath, "a witness requires a single group of at least three nodes",
        "use cluster.groups = 1 and cluster.nodes = 3 or more");
  }
  for (const FaultSpec& fault : s.faults.timeline) {
    if (fault.kind != FaultKind::kMembership ||
        fault.membership_action == MembershipAction::kTransferLeader) {
      continue;
    }
    diagnostics->Error(
        kPath, "a group with a witness does not support membership changes",
        "remove the membership faults, or the witness");
    return;
  }
}

class Raft final : public Design {
 public:
  const DesignFacts& facts() const override { return kRaftFacts; }

  std::string Summary(const Scenario& s) const override {
    return Kv(s).replication.raft.witness ? "raft with a witness" : "raft";
  }
  std::string Title(const Scenario& s) const override {
    return Kv(s).replication.raft.witness ? "Raft with a witness" : "Raft";
  }

  // ---- scenario files ----

  void CheckOptions(const Scenario& s,
                    DiagnosticsByPath* diagnostics) const override {
    CheckRaft(Kv(s).replication.raft, diagnostics);
    WarnAboutDetector(s, diagnostics);
    if (Kv(s).replication.raft.witness) CheckWitness(s, diagnostics);
    const bool calm = WithstandsOneWayLinks(s);
    if (shard::ReplacesDeadNodes(Kv(s.cluster).balancer) && !calm) {
      diagnostics->Warning(
          "cluster.balancer.replace_after",
          "a replaced node that returns can force leaders to step down",
          "enable pre_vote and check_quorum in [replication.raft]");
    }
    if (SyncsBeforeAck(Kv(s).wal)) return;
    diagnostics->Warning(
        "wal.sync",
        absl::StrCat("Raft requires entries to be synced before they commit; "
                     "with sync = \"",
                     NameOf(Kv(s).wal.sync),
                     "\" a power loss may lose committed entries"),
        "use \"every\" or \"group\" unless this is intended");
  }

  InputError NeedsEveryNode(const Scenario&) const override { return {}; }
  LeaderTimeout LeaderTimeoutOf(const Scenario& s) const override {
    return {Kv(s).replication.raft.election.high, "replication.raft.election"};
  }

  InputError SinglePointOfFailure(const Scenario& s,
                                  bool reads) const override {
    if (VoterCount(s) == 2) {
      return {"with two replicas, a majority requires both",
              "three replicas tolerate one failure"};
    }
    return reads ? InputError{} : WhyWritesNeedAll(s);
  }

  std::uint32_t ReplicationFactor(const Scenario& s) const override {
    return VoterCount(s) - (Kv(s).replication.raft.witness ? 1 : 0);
  }

  // The majority may include the witness, which stores no data.
  std::uint32_t CopiesWhenAcknowledged(const Scenario& s) const override {
    if (WritesWaitForAll(s)) return ReplicationFactor(s);
    return VoterCount(s) / 2 + (Kv(s).replication.raft.witness ? 0 : 1);
  }

  NodeId WitnessOf(const Scenario& s) const override {
    return NodeId(Kv(s).replication.raft.witness ? s.cluster.nodes : 0);
  }

  WriteLevels WriteLevelsOf(const Scenario&) const override {
    using Write = WriteLevelSpec::Kind;
    return {Write::kDefault, Write::kQuorum, Write::kAll};
  }

  InputError CheckReadLevel(const Scenario& s) const override {
    return CheckLogModelReadLevel(s);
  }

  void CheckCommand(const Scenario& s, const FaultSpec& command,
                    const std::string& path,
                    DiagnosticsByPath* diagnostics) const override {
    if (command.kind != FaultKind::kMembership) {
      return Design::CheckCommand(s, command, path, diagnostics);
    }
    if (command.membership_action != MembershipAction::kSetVoters ||
        Kv(s).replication.raft.joint_membership) {
      return;
    }
    diagnostics->Warning(path + ".action",
                         "the leader rejects a change of more than one voter",
                         "set replication.raft.joint_membership = true, or add "
                         "and remove one node at a time");
  }

  // ---- engine ----

  void Configure(const Scenario& s,
                 replication::ReplicationOptions* options) const override {
    options->raft.lease_reads = UsesLeaseReads(s);
  }
  bool UsesFailureDetector(const Scenario&) const override { return false; }
  std::uint64_t CheckpointEntries(const Scenario& s) const override {
    return Kv(s).replication.raft.snapshot_every;
  }

  // ---- what a run must satisfy ----

  OracleGuarantees GuaranteesForOracles(const Scenario& s) const override {
    return {.synced = SyncsBeforeAck(Kv(s).wal),
            .uses_leases = RaftLeasesHold(s),
            .drift_bound = Kv(s).replication.raft.drift_bound,
            .witness = WitnessOf(s)};
  }

  Expectations ExpectationsOf(const Scenario& s) const override {
    return SelectExpectations({.strong_reads = &kRaftStrong,
                               .lease_reads = &kRaftLease,
                               .leader_reads = &kRaftLeader,
                               .unsynced_wal = &kRaftUnsynced},
                              s, SyncsBeforeAck(Kv(s).wal));
  }

  // ---- when the cluster must recover ----

  Nanos RepairTime(const Scenario& s) const override {
    // A leader that applies no entries steps down after ten timeouts
    // (kMaxStallChecks). Split votes may then require several elections.
    return 14 * Kv(s).replication.raft.election.high;
  }

  Nanos FailoverTime(const Scenario& s, bool stalls) const override {
    // One timeout to notice a dead leader, and split votes.
    return stalls ? RepairTime(s) : 5 * Kv(s).replication.raft.election.high;
  }

  // A leader, and the majority that elects it, also commit its entries and
  // confirm its reads.
  bool CanServe(const Scenario& s, const ClusterState& state,
                std::optional<ReadLevelSpec::Kind>) const override {
    std::vector<NodeId> members = state.Replicas();
    std::erase_if(members, [&](NodeId node) { return !IsMember(node, state); });
    return RaftElection(state, WitnessOf(s)).HasCandidate() &&
           (WhyWritesNeedAll(s).ok() || !AnyLost(members, state));
  }

  // The nodes that are left must be a majority of every set of voters that some
  // replica has in its log.
  bool ToleratesLostNodes(const Scenario& s,
                          const ClusterState& state) const override {
    if (WritesWaitForAll(s)) return false;
    const bool members_change =
        shard::ReplacesDeadNodes(Kv(s.cluster).balancer) ||
        absl::c_any_of(s.faults.timeline, [](const FaultSpec& fault) {
          return fault.kind == FaultKind::kMembership &&
                 fault.membership_action != MembershipAction::kTransferLeader;
        });
    const auto has_majority = [&](const std::vector<NodeId>& voters) {
      return RemainingNodes(voters, state).size() >= MajorityOf(voters);
    };
    if (!members_change && !has_majority(state.Replicas())) return false;
    for (const NodeId node : state.Replicas()) {
      if (!state.HostsReplica(node)) continue;
      const replication::Status* status = state.StatusOf(node);
      if (status == nullptr) {
        // The node is not running, so the voters in its log are unknown.
        if (members_change) return false;
        continue;
      }
      if (!has_majority(status->voters) || !has_majority(status->voters_next)) {
        return false;
      }
    }
    // The witness may know of entries that only the lost nodes have. It then
    // votes for none of the remaining nodes.
    return !Kv(s).replication.raft.witness || !WhyNoService(s, state);
  }

  // A leader that receives nothing must step down (check_quorum). A voter that
  // receives nothing must not force new elections (pre_vote).
  bool WithstandsOneWayLinks(const Scenario& s) const override {
    return Kv(s).replication.raft.pre_vote &&
           Kv(s).replication.raft.check_quorum;
  }

  // Uses the voters of the leader with the highest term. Without a leader, uses
  // those of the replica with the highest commit index, because a removed node
  // may not know that it was removed.
  bool IsMember(NodeId node, const ClusterState& state) const override {
    const auto rank = [](const replication::Status& status) {
      const bool leads = status.role == replication::Role::kLeader;
      return std::tuple(leads, leads ? status.term : Term(), status.commit);
    };
    const replication::Status* newest = nullptr;
    for (const NodeId other : state.Replicas()) {
      const replication::Status* status = state.StatusOf(other);
      if (status == nullptr || status->voters.empty()) continue;
      if (newest == nullptr || rank(*status) > rank(*newest)) newest = status;
    }
    if (newest == nullptr) return true;
    const auto has = [node](const std::vector<NodeId>& voters) {
      return absl::c_linear_search(voters, node);
    };
    return has(newest->voters) || has(newest->voters_next);
  }

  std::optional<DetailedWaiver> WhyNoService(
      const Scenario& s, const ClusterState& state) const override {
    return RaftElection(state, WitnessOf(s)).WhyNoLeader();
  }
  std::optional<DetailedWaiver> WhyNoRecovery(
      const Scenario& s, const ClusterState& state) const override {
    return WhyNoService(s, state);
  }

  // ---- the swarm ----

  void DrawOptions(RandomChooser* draw,
                   ReplicationSpec* replication) const override;

  void AllowForDrift(Ppm bound, ReplicationSpec* replication) const override {
    Ppm& allowed = replication->raft.drift_bound;
    allowed = std::max(allowed, bound);
  }

  void AdaptScenario(Scenario* s) const override {
    s->cluster.config_service = ConfigServiceKind::kNone;
    Kv(*s).replication.detector.kind = DetectorKind::kNone;
    Kv(*s).replication.raft.witness &= MayHaveWitness(*s);
  }

  // The swarm changes the members only if at least three voters are left after
  // one is removed.
  bool AllowsCommand(const Scenario& s,
                     const FaultSpec& command) const override {
    if (command.kind != FaultKind::kMembership) return false;
    const std::uint32_t voters = VoterCount(s);
    // A transfer of the leadership does not change the voters.
    if (command.membership_action == MembershipAction::kTransferLeader) {
      return voters >= 2;
    }
    if (Kv(s).replication.raft.witness) return false;
    const bool sharded = Kv(s.cluster).groups > 1;
    if (command.group > (sharded ? Kv(s.cluster).groups + 1 : 0)) return false;
    const bool all_groups =
        command.membership_action == MembershipAction::kSetVoters &&
        command.group == 0;
    return voters >= 4 && !(sharded && all_groups);
  }

  void AdaptToCommands(bool beyond, Scenario* s) const override {
    RaftOptions& raft = Kv(*s).replication.raft;
    bool leaves = shard::ReplacesDeadNodes(Kv(s->cluster).balancer);
    for (const FaultSpec& fault : s->faults.timeline) {
      if (fault.kind != FaultKind::kMembership) continue;
      leaves |= fault.membership_action != MembershipAction::kTransferLeader;
      if (fault.membership_action == MembershipAction::kSetVoters) {
        raft.joint_membership = true;
      }
    }
    // A node that has left the voters gets no heartbeats and becomes a
    // candidate. Without pre_vote and check_quorum it deposes every leader
    // (Ongaro's dissertation, section 4.2.3).
    if (leaves && !beyond) raft.pre_vote = raft.check_quorum = true;
    raft.witness &= !leaves;
  }

  // The swarm adds removed nodes again, but that command fails if there is no
  // leader. So assume that no node returns. True if the group may then have
  // only one voter.
  bool MayHaveSingleCopy(const Scenario& s, bool /*others*/) const override {
    std::size_t voters = VoterCount(s);
    std::set<NodeId> leaving;
    for (const FaultSpec& fault : s.faults.timeline) {
      if (fault.kind != FaultKind::kMembership) continue;
      if (fault.membership_action == MembershipAction::kSetVoters) {
        voters = std::min(voters, fault.nodes.size());
      } else if (fault.membership_action == MembershipAction::kRemove ||
                 fault.membership_action == MembershipAction::kAddLearner) {
        for (const Target& target : fault.nodes) leaving.insert(target.node);
      }
    }
    return !leaving.empty() && leaving.size() + 1 >= voters;
  }
};

void Raft::DrawOptions(RandomChooser* draw,
                       ReplicationSpec* replication) const {
  RaftOptions* raft = &replication->raft;
  raft->election.low = draw->Between(3, 8) * 50 * kMillisecond;
  raft->election.high = raft->election.low * draw->Between(3, 5) / 2;
  raft->heartbeat = raft->election.low / draw->Between(3, 6);
  raft->pre_vote = draw->PercentChance(60);
  raft->check_quorum = draw->PercentChance(75);
  raft->max_batch = draw->PowerOfTwoMultiple(1 * kKiB, 64 * kKiB);
  constexpr std::uint32_t kInflight[] = {1, 2, 4, 16};
  raft->max_inflight = draw->Of(kInflight);
  constexpr std::uint64_t kEvery[] = {5, 10, 20, 50, 200, 1'000, 0};
  raft->snapshot_every = draw->Of(kEvery);
  raft->snapshot_chunk = draw->PowerOfTwoMultiple(1 * kKiB, 64 * kKiB);
  constexpr std::uint64_t kKept[] = {1, 5, 20, 100, 1'000};
  raft->keep_entries = draw->Of(kKept);
  raft->lease = raft->election.low * draw->Between(4, 9) / 10;
  raft->on_corrupt_entry = draw->PercentChance(70) ? CorruptEntryRule::kRepair
                                                   : CorruptEntryRule::kHalt;
  raft->joint_membership = draw->PercentChance(50);
  raft->witness = draw->PercentChance(20);
  if (draw->PercentChance(25))
    raft->thrifty = draw->Between(1, 20) * kMillisecond;
}

}  // namespace

const Design& RaftDesign() {
  static const Raft kDesign{};
  return kDesign;
}

}  // namespace wringer::sim
