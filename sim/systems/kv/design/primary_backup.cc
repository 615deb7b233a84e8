// "primary_backup": a primary sends its log to backups. With failover "fenced"
// or "scripted", the config service decides who is primary and who is in sync.
// With "unfenced", a backup makes itself primary after a timeout. With "none",
// only an operator replaces the primary. The guarantees depend on which copies
// a write waits for.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/settings/document.h"
#include "sim/harness/nemesis/chooser.h"
#include "sim/scenario/check/target.h"
#include "sim/scenario/names.h"
#include "sim/scenario/system_schema.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr DesignFacts kPrimaryBackupFacts = {
    .has_log = true,
    .has_leader = true,
    .leader_changes = true,
    .has_elections = false,
    .supports_sharding = false,
    .supports_cas = true,
    .deployable = false,
};

bool PrimaryLeasesHold(const Scenario& s, FaultKind kind = FaultKind::kHeal) {
  return LeasesHold(s, Kv(s).replication.primary_backup.drift_bound, kind);
}

// Each cell lists what may be violated under one class of faults (see
// expectation.h). "commands" are an operator's.
// clang-format off
// what may be violated:      no fault   crash          power          partition      clocks         damage         commands
constexpr Expectation kAsyncFenced = {"primary-backup async, fenced",
                            {{kSessions, kLose,         kLose,         kLose,         kLose,         kLose,         kLose}}};
constexpr Expectation kAsyncUnfenced = {"primary-backup async, unfenced",
                            {{kSessions, kLose,         kLose,         kLose,         kLose,         kLose,         kLose}}};
constexpr Expectation kSemiBeforeAck = {"semi-sync, visible before ack",
                            {{kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLose}}};
constexpr Expectation kSemiDegrading = {"semi-sync, degrades to async",
                            {{kSessions, kLose,         kLose,         kLose,         kLose,         kLose,         kLose}}};
constexpr Expectation kSemiBlocking = {"semi-sync, blocking",
                            {{kSessions, kSessions,     kSessions,     kSessions,     kSessions,     kSessions,     kLose}}};
constexpr Expectation kSemiLeaderReads = {"semi-sync blocking, leader reads",
                            {{kNothing,  kNothing,      kNothing,      kLin|kSessions, kLin|kSessions, kNothing,    kLose}}};
constexpr Expectation kSemiLease = {"semi-sync blocking, lease reads",
                            {{kNothing,  kNothing,      kNothing,      kNothing,      kLin|kSessions, kNothing,     kLose}}, PrimaryLeasesHold};
constexpr Expectation kSyncFenced = {"primary-backup sync, fenced",
                            {{kSessions, kSessions,     kSessions,     kSessions,     kSessions,     kSessions,     kSessions}}};
constexpr Expectation kSyncUnfenced = {"primary-backup sync, unfenced",
                            {{kSessions, kSessions,     kSessions,     kSessions,     kSessions,     kSessions,     kSessions}}};
constexpr Expectation kSyncBeforeAck = {"sync, visible before ack",
                            {{kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions}}};
constexpr Expectation kSyncUnfencedBeforeAck = {"sync, unfenced, visible before ack",
                            {{kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kSessions,  kLin|kSessions, kLin|kSessions}}};
constexpr Expectation kSyncLeaderReads = {"primary-backup sync, leader reads",
                            {{kNothing,  kNothing,      kNothing,      kLin|kSessions, kLin|kSessions, kNothing,    kNothing}}};
constexpr Expectation kSyncLease = {"primary-backup sync, lease reads",
                            {{kNothing,  kNothing,      kNothing,      kNothing,      kLin|kSessions, kNothing,     kNothing}}, PrimaryLeasesHold};
constexpr Expectation kUnsyncedCopies = {"primary-backup, unsynced copies",
                            {{kSessions, kSessions,     kLose,         kSessions,     kSessions,     kLose,         kSessions}}};
// clang-format on

const PrimaryBackupOptions& OptionsOf(const Scenario& s) {
  return Kv(s).replication.primary_backup;
}
bool IsFenced(const Scenario& s) {
  return OptionsOf(s).failover == FailoverRule::kFenced;
}
bool IsUnfenced(const Scenario& s) {
  return OptionsOf(s).failover == FailoverRule::kUnfenced;
}

// ---- scenario files ---------------------------------------------------------

constexpr char kKeyPrefix[] = "replication.primary_backup.";

// Reports a design that needs the config service, but has none or never uses
// it.
void CheckGrants(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  const bool no_service = s.cluster.config_service == ConfigServiceKind::kNone;
  const bool shrinks = pb.degrade == DegradeRule::kShrink;
  if (no_service && UsesConfigService(pb)) {
    diagnostics->Error(
        absl::StrCat(kKeyPrefix, "failover"),
        absl::StrCat("a ", NameOf(pb.failover),
                     " failover needs a config service that grants epochs"),
        absl::StrCat("set cluster.config_service = \"scripted\" or \"raft\", "
                     "or failover = \"",
                     IsFenced(s) ? "unfenced" : "none", "\""));
  }
  if (shrinks && !UsesConfigService(pb)) {
    diagnostics->Error(
        absl::StrCat(kKeyPrefix, "degrade"),
        absl::StrCat("degrade = \"shrink\" requires the config service, but "
                     "failover = \"",
                     NameOf(pb.failover), "\" does not use it"),
        "set failover = \"fenced\" or \"scripted\", or degrade = "
        "\"block\" or \"async\"");
  } else if (shrinks && no_service) {
    diagnostics->Error(absl::StrCat(kKeyPrefix, "degrade"),
                       "degrade = \"shrink\" requires a config service",
                       "set cluster.config_service = \"scripted\" or \"raft\"");
  }
}

void CheckCopies(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  if (pb.ack == AckRule::kSemiSync && pb.k >= s.cluster.nodes) {
    diagnostics->Error(
        absl::StrCat(kKeyPrefix, "k"),
        absl::StrCat("semi-sync waits for ", Pluralize(pb.k, "backup"),
                     ", but the cluster has ", s.cluster.nodes - 1),
        absl::StrCat("k must be at most nodes - 1 = ", s.cluster.nodes - 1,
                     "; lower k, or raise cluster.nodes"));
  }
  if (pb.ack != AckRule::kAsync && pb.acked_by != AckedBy::kRemoteWrite &&
      !SyncsBeforeAck(Kv(s).wal)) {
    diagnostics->Error(
        "wal.sync",
        absl::StrCat("acked_by = \"", NameOf(pb.acked_by),
                     "\" guarantees synced copies, but wal.sync is \"",
                     NameOf(Kv(s).wal.sync), "\""),
        "use wal.sync = \"every\" or \"group\", or acked_by = "
        "\"remote-write\"");
  }
}

// In a chain, a write is acknowledged and becomes visible only when the last
// replica has it. Reports options that contradict this.
void CheckChain(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  if (!replication::IsChain(pb.ship)) return;
  const std::string ship(NameOf(pb.ship));
  if (pb.ack != AckRule::kSync || pb.degrade == DegradeRule::kAsync) {
    diagnostics->Error(
        absl::StrCat(kKeyPrefix, pb.ack != AckRule::kSync ? "ack" : "degrade"),
        absl::StrCat("with topology = \"", ship,
                     "\" a write is acknowledged when the whole chain has it"),
        "use ack = \"sync\" and degrade = \"shrink\" or \"block\"");
  }
  if (pb.visible == Visibility::kBeforeAck) {
    diagnostics->Error(absl::StrCat(kKeyPrefix, "visible"),
                       absl::StrCat("with topology = \"", ship,
                                    "\" the replicas would return different "
                                    "values"),
                       "use visible = \"after-ack\"");
  }
}

void CheckTimeouts(const Scenario& s, bool has_leases,
                   DiagnosticsByPath* diagnostics) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  const Nanos timeout = FailoverTimeoutOf(s).duration;
  const Slice key = FailoverTimeoutOf(s).key;
  const std::string own_key = absl::StrCat(kKeyPrefix, "failover_timeout");
  if (timeout != pb.failover_timeout && diagnostics->IsWritten(own_key) &&
      !diagnostics->IsWritten("capsule")) {
    diagnostics->Warning(
        own_key,
        absl::StrCat("an unresponsive primary is replaced after ",
                     DurationText(timeout),
                     ", because the detector \"timeout\" uses ", key),
        "give both keys the same value, or set replication.detector.kind = "
        "\"none\"");
  }
  const std::string named =
      absl::StrCat(key.substr(key.rfind('.') + 1), " ", DurationText(timeout));
  if (timeout <= pb.heartbeat) {
    diagnostics->Error(
        key,
        absl::StrCat(named, " is not longer than the heartbeat ",
                     DurationText(pb.heartbeat)),
        "a healthy primary would be replaced; use several heartbeat intervals");
  }
  // Do not warn about a long lease if reads use leases: they may need it.
  if (pb.lease >= timeout && !UsesLeaseReads(s)) {
    diagnostics->Warning(absl::StrCat(kKeyPrefix, "lease"),
                         absl::StrCat("the lease ", DurationText(pb.lease),
                                      " is not shorter than the ", named),
                         "a failover has to wait for the lease to expire");
  }
  if (has_leases && pb.lease <= 2 * pb.heartbeat) {
    diagnostics->Warning(absl::StrCat(kKeyPrefix, "lease"),
                         "a lease of at most two heartbeats usually expires "
                         "before it is renewed, so reads need a round trip",
                         "make the lease several heartbeats long");
  }
}

void CheckDetector(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const DetectorKind kind = Kv(s).replication.detector.kind;
  if (kind == DetectorKind::kNone || IsUnfenced(s)) return;
  if (IsFenced(s) && kind != DetectorKind::kSwim) return;
  diagnostics->Error(
      "replication.detector.kind",
      IsFenced(s) ? "fenced failover does not support \"swim\": the config "
                    "service monitors the replicas directly"
                  : "this failover rule does not use the failure detector",
      "use \"phi\" or \"timeout\" with failover = \"fenced\", or \"swim\" with "
      "\"unfenced\"");
}

// A lease is a promise of the config service to appoint no other primary.
InputError CheckLeaseReads(const Scenario& s) {
  if (IsUnfenced(s)) {
    return {
        "unfenced failover does not use the config service, so no leases are "
        "granted",
        "set replication.primary_backup.failover = \"fenced\", or "
        "read = \"strong\""};
  }
  if (OptionsOf(s).failover == FailoverRule::kNone) {
    return {"leases require epochs, which failover = \"none\" does not use",
            "set replication.primary_backup.failover = \"fenced\" or "
            "\"scripted\", or workload.levels.read = \"strong\""};
  }
  if (s.cluster.config_service == ConfigServiceKind::kNone) {
    return {"leases require a config service",
            "set cluster.config_service = \"scripted\" or \"raft\""};
  }
  return {};
}

// ---- what a run must satisfy ------------------------------------------------

bool CopiesAreSynced(const Scenario& s) {
  // With remote-write, a backup's copy need only be in its page cache.
  return SyncsBeforeAck(Kv(s).wal) &&
         OptionsOf(s).acked_by != AckedBy::kRemoteWrite;
}

bool HasCommand(const Scenario& s, std::optional<ConfigAction> action = {}) {
  return absl::c_any_of(s.faults.timeline, [&](const FaultSpec& fault) {
    return fault.kind == FaultKind::kConfig &&
           (!action || fault.config_action == *action);
  });
}

Design::Expectations SemiSyncExpectations(const Scenario& s) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  if (pb.degrade != DegradeRule::kBlock || IsUnfenced(s)) {
    return {&kSemiDegrading};
  }
  if (pb.visible == Visibility::kBeforeAck) {
    if (CopiesAreSynced(s)) return {&kSemiBeforeAck};
    return {&kUnsyncedCopies, &kSemiBeforeAck};
  }
  return SelectExpectations({.strong_reads = &kSemiBlocking,
                             .lease_reads = &kSemiLease,
                             .leader_reads = &kSemiLeaderReads,
                             .unsynced_wal = &kUnsyncedCopies},
                            s, CopiesAreSynced(s));
}

Design::Expectations SyncExpectations(const Scenario& s) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  if (pb.degrade == DegradeRule::kAsync) return {&kSemiDegrading};
  if (pb.visible == Visibility::kBeforeAck) {
    const Expectation* row =
        IsUnfenced(s) ? &kSyncUnfencedBeforeAck : &kSyncBeforeAck;
    if (CopiesAreSynced(s)) return {row};
    return {&kUnsyncedCopies, row};
  }
  const bool unfenced = IsUnfenced(s);
  return SelectExpectations(
      {.strong_reads = unfenced ? &kSyncUnfenced : &kSyncFenced,
       .lease_reads = unfenced ? &kSyncUnfenced : &kSyncLease,
       .leader_reads = unfenced ? &kSyncUnfenced : &kSyncLeaderReads,
       .unsynced_wal = &kUnsyncedCopies},
      s, CopiesAreSynced(s));
}

// ---- when the cluster must recover ------------------------------------------

// Explains why the config service cannot appoint a primary, or returns nullopt
// if it can. If `forgetful` is true, a member also counts as lost if it runs
// but may not vote because it lost data. WhyNoService passes false, because the
// current primary can serve without the votes of such members.
std::optional<DetailedWaiver> WhyNoPrimaryAppointed(const ClusterState& state,
                                                    bool forgetful) {
  const std::vector<NodeId> members = state.ConfigGroup();
  std::vector<NodeId> lost = members;
  std::erase_if(lost, [&](NodeId node) {
    return !state.IsLost(node) &&
           !(forgetful && state.ConfigMemberLostState(node));
  });
  if (members.empty() || members.size() - lost.size() > members.size() / 2) {
    return std::nullopt;
  }
  return Waive(Waiver::kNoMajority,
               "the config service has no majority: ", NodeNames(lost),
               state.DescribeLoss());
}

// Explains why no replica can become primary, or returns nullopt if one can. A
// new primary must be in sync and have all acknowledged writes.
std::optional<DetailedWaiver> WhyNoInSyncReplica(const Scenario& s,
                                                 const ClusterState& state) {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  // The config service notices that a replica's log has become shorter, even if
  // the replica does not. If the design syncs its copies, the service does not
  // make such a replica primary. Otherwise it does, but only once it has heard
  // from all in-sync replicas (FailoverController::LastResortCandidate).
  const replication::ClusterView& view = *state.ConfigView();
  const bool last_resort = !CopiesAreSynced(s) && !AnyLost(view.in_sync, state);
  const auto lost_data = [&](NodeId node, const replication::Status& status) {
    return status.lost_data || (!last_resort && state.LogWasRolledBack(node));
  };
  std::vector<NodeId> lost;
  LogPosition best;
  for (const NodeId node : view.in_sync) {
    const replication::Status* status =
        state.IsLost(node) ? nullptr : state.StatusOf(node);
    if (state.IsLost(node) || (status != nullptr && lost_data(node, *status))) {
      lost.push_back(node);
    } else if (status != nullptr) {
      best = std::max(best, state.DurableLogEnd(node));
    }
  }
  if (lost.empty()) return std::nullopt;
  const std::size_t left = view.in_sync.size() - lost.size();
  const bool counts = pb.ack == AckRule::kSemiSync && pb.k > 0;
  const std::size_t needed =
      counts && view.in_sync.size() > pb.k + 1 ? view.in_sync.size() - pb.k : 1;
  if (left < needed) {
    return Waive(Waiver::kNoCopy, NodeNames(lost), state.DescribeLoss(),
                 ", so the in-sync replicas (", NodeNames(view.in_sync),
                 ") may lack acknowledged writes");
  }
  if (counts && best < view.min_primary_log) {
    return Waive(Waiver::kNoCopy, NodeNames(lost), state.DescribeLoss(),
                 ", and no other in-sync replica has all entries that the last "
                 "primary started with");
  }
  return std::nullopt;
}

// Explains why writes may wait forever for backups although there is a primary.
std::optional<DetailedWaiver> WhyWritesWait(const PrimaryBackupOptions& pb,
                                            const ClusterState& state) {
  const replication::ClusterView* view = state.ConfigView();
  if (view == nullptr || pb.degrade != DegradeRule::kBlock) return std::nullopt;
  const std::size_t left = RemainingNodes(state.Replicas(), state).size();
  if (pb.ack == AckRule::kSemiSync && left <= pb.k &&
      left < state.Replicas().size()) {
    return Waive(Waiver::kNeedsNodes, "writes wait for ",
                 Pluralize(pb.k, "backup"), ", with only ",
                 Pluralize(left, "node"), " left");
  }
  std::vector<NodeId> lost = view->in_sync;
  std::erase_if(lost, [&](NodeId node) { return !state.IsLost(node); });
  const std::size_t copies = view->in_sync.size() - lost.size();
  const bool enough = pb.ack == AckRule::kAsync ||
                      (pb.ack == AckRule::kSemiSync && copies > pb.k);
  if (lost.empty() || enough) return std::nullopt;
  return Waive(
      Waiver::kNeedsNodes, NodeNames(lost), state.DescribeLoss(),
      ", and writes wait for all in-sync replicas (degrade = \"block\")");
}

// A replica that knows that it has lost data never makes itself primary.
std::optional<DetailedWaiver> WhyNoSelfPromotion(const ClusterState& state) {
  for (const NodeId node : RemainingNodes(state.Replicas(), state)) {
    const replication::Status* status = state.StatusOf(node);
    if (status == nullptr || !status->lost_data) return std::nullopt;
  }
  return Waive(Waiver::kNoCopy, NodeNames(state.Replicas()),
               state.DescribeLoss(), ", so no replica can become primary");
}

// Explains why there is no primary and none will come, or returns nullopt. With
// failover "scripted" or "none", only an operator replaces the primary.
// REQUIRES: the failover is not fenced.
std::optional<DetailedWaiver> WhyNoPrimary(const PrimaryBackupOptions& pb,
                                           const ClusterState& state) {
  if (pb.failover == FailoverRule::kUnfenced) return WhyNoSelfPromotion(state);
  for (const NodeId node : RemainingNodes(state.Replicas(), state)) {
    const replication::Status* status = state.StatusOf(node);
    if (status == nullptr || status->role == replication::Role::kLeader) {
      return std::nullopt;
    }
  }
  return Waive(Waiver::kNeedsOperator, "there is no primary, and failover = \"",
               NameOf(pb.failover),
               "\" waits for an operator to appoint a primary");
}

class PrimaryBackup final : public Design {
 public:
  const DesignFacts& facts() const override { return kPrimaryBackupFacts; }

  std::string Summary(const Scenario& s) const override;
  std::string Title(const Scenario& s) const override;

  // ---- scenario files ----

  // If writes need not wait for every backup, reads do not either: the primary
  // responds alone, as in PostgreSQL, MySQL and Redis. Chain replication also
  // defines how clients read, and that a failed replica leaves the chain.
  void SetDefaults(const DocValue& document, Scenario* s) const override {
    PrimaryBackupOptions& pb = Kv(*s).replication.primary_backup;
    const bool free = !IsWritten(document, "workload.levels.read");
    if (free && pb.ack != AckRule::kSync) {
      s->workload.levels.read.kind = ReadLevelSpec::Kind::kLeader;
    }
    if (!replication::IsChain(pb.ship)) return;
    if (!IsWritten(document, "replication.primary_backup.degrade")) {
      pb.degrade = DegradeRule::kShrink;
    }
    if (free && CheckLeaseReads(*s).ok()) {
      s->workload.levels.read.kind = ReadLevelSpec::Kind::kLease;
    }
    if (pb.ship == ShipTopology::kCraq &&
        !IsWritten(document, "workload.route")) {
      s->workload.route = ClientRoute::kSticky;
    }
  }

  void CheckOptions(const Scenario& s,
                    DiagnosticsByPath* diagnostics) const override {
    CheckChain(s, diagnostics);
    CheckTarget(s, Target::Node(OptionsOf(s).primary),
                absl::StrCat(kKeyPrefix, "primary"), diagnostics);
    CheckCopies(s, diagnostics);
    CheckGrants(s, diagnostics);
    CheckTimeouts(s, UsesLeaseReads(s) && CheckLeaseReads(s).ok(), diagnostics);
    CheckDetector(s, diagnostics);
  }

  InputError NeedsEveryNode(const Scenario& s) const override {
    if (IsFenced(s)) return {};
    return {
        "without fenced failover, a permanently failed primary is never "
        "replaced",
        "set replication.primary_backup.failover = \"fenced\", or core = "
        "\"all\""};
  }

  LeaderTimeout LeaderTimeoutOf(const Scenario& s) const override {
    if (!IsFenced(s) && !IsUnfenced(s)) return {};
    return FailoverTimeoutOf(s);
  }

  std::uint32_t ReplicationFactor(const Scenario& s) const override {
    return s.cluster.nodes;
  }

  // With `degrade` other than "block", the primary acknowledges writes without
  // its absent backups. It does so at every write level.
  bool MayAckWithFewerCopies(const Scenario& s) const override {
    return OptionsOf(s).ack != AckRule::kAsync &&
           OptionsOf(s).degrade != DegradeRule::kBlock;
  }

  std::uint32_t CopiesWhenAcknowledged(const Scenario& s) const override {
    const PrimaryBackupOptions& pb = OptionsOf(s);
    const WriteLevelSpec& level = s.workload.levels.write;
    if (MayAckWithFewerCopies(s)) return 1;
    if (WritesWaitForAll(s)) return s.cluster.nodes;
    if (level.kind == WriteLevelSpec::Kind::kCount) return level.copies;
    if (pb.ack == AckRule::kAsync) return 1;
    return pb.ack == AckRule::kSync ? s.cluster.nodes : pb.k + 1;
  }

  WriteLevels WriteLevelsOf(const Scenario& s) const override {
    using Write = WriteLevelSpec::Kind;
    if (OptionsOf(s).ack == AckRule::kAsync) {
      return {Write::kDefault, Write::kMem, Write::kOs, Write::kLocal};
    }
    return {Write::kDefault, Write::kMem,   Write::kOs,
            Write::kLocal,   Write::kCount, Write::kAll};
  }

  InputError CheckReadLevel(const Scenario& s) const override {
    return UsesLeaseReads(s) ? CheckLeaseReads(s) : CheckLogModelReadLevel(s);
  }

  InputError SinglePointOfFailure(const Scenario& s, bool reads) const override;

  void CheckCommand(const Scenario& s, const FaultSpec& command,
                    const std::string& path,
                    DiagnosticsByPath* diagnostics) const override {
    if (command.kind != FaultKind::kConfig) {
      return Design::CheckCommand(s, command, path, diagnostics);
    }
    if (command.config_action != ConfigAction::kGrant || UsesConfigEpochs(s))
      return;
    diagnostics->Error(
        path + ".action",
        absl::StrCat("with failover = \"", NameOf(OptionsOf(s).failover),
                     "\" no replica follows the config service"),
        "set replication.primary_backup.failover = \"scripted\" "
        "or \"fenced\", or action = \"promote\"");
  }

  // ---- engine ----

  void Configure(const Scenario& s,
                 replication::ReplicationOptions* options) const override {
    options->primary_backup.lease_reads = UsesLeaseReads(s);
    options->primary_backup.uses_detector = RunsDetector(s);
  }
  // Only an unfenced failover uses the detectors of the replicas. A config
  // service gets heartbeats from the replicas itself.
  bool UsesFailureDetector(const Scenario& s) const override {
    return IsUnfenced(s);
  }
  bool UsesConfigEpochs(const Scenario& s) const override {
    return UsesConfigService(OptionsOf(s));
  }

  // ---- what a run must satisfy ----

  OracleGuarantees GuaranteesForOracles(const Scenario& s) const override;

  Expectations ExpectationsOf(const Scenario& s) const override {
    switch (OptionsOf(s).ack) {
      case AckRule::kAsync:
        return {IsUnfenced(s) ? &kAsyncUnfenced : &kAsyncFenced};
      case AckRule::kSemiSync:
        return SemiSyncExpectations(s);
      case AckRule::kSync:
        break;
    }
    return SyncExpectations(s);
  }

  bool ShowsUnacknowledgedWrites(const Scenario& s) const override {
    return OptionsOf(s).visible == Visibility::kBeforeAck;
  }

  // ---- when the cluster must recover ----

  Nanos RepairTime(const Scenario& s) const override {
    return FailoverTime(s, /*stalls=*/true);
  }

  Nanos FailoverTime(const Scenario& s, bool stalls) const override {
    const PrimaryBackupOptions& pb = OptionsOf(s);
    // A primary whose disk hangs gives up its leadership after ten timeouts.
    return (stalls ? 10 * pb.failover_timeout : 0) +
           2 * (FailoverTimeoutOf(s).duration + pb.lease + pb.degrade_after);
  }

  bool CanServe(const Scenario& s, const ClusterState& state,
                std::optional<ReadLevelSpec::Kind> read) const override;
  bool ToleratesLostNodes(const Scenario& s,
                          const ClusterState& state) const override;

  // The design does not guarantee progress with one-way links.
  bool WithstandsOneWayLinks(const Scenario&) const override { return false; }

  std::optional<DetailedWaiver> WhyNoService(
      const Scenario& s, const ClusterState& state) const override {
    if (!IsFenced(s)) return std::nullopt;
    auto why = WhyNoPrimaryAppointed(state, /*forgetful=*/false);
    if (why || state.ConfigView() == nullptr) return why;
    return WhyNoInSyncReplica(s, state);
  }

  std::optional<DetailedWaiver> WhyNoRecovery(
      const Scenario& s, const ClusterState& state) const override {
    if (IsFenced(s)) {
      auto why = WhyNoPrimaryAppointed(state, /*forgetful=*/true);
      if (!why) why = WhyNoService(s, state);
      return why ? why : WhyWritesWait(OptionsOf(s), state);
    }
    const auto why = WhyNoPrimary(OptionsOf(s), state);
    return why ? why : CorruptNodesWaiver(state);
  }

  std::optional<DetailedWaiver> WhyNoReads(
      const Scenario& s, const ClusterState& state) const override {
    const replication::ClusterView* view = state.ConfigView();
    if (view == nullptr || OptionsOf(s).degrade == DegradeRule::kShrink)
      return std::nullopt;
    std::vector<NodeId> lost = view->in_sync;
    std::erase_if(lost, [&](NodeId node) { return !state.IsLost(node); });
    if (lost.empty()) return std::nullopt;
    return Waive(Waiver::kNeedsNodes, NodeNames(lost), state.DescribeLoss(),
                 ", and strong reads wait for every in-sync backup; degrade = "
                 "\"shrink\" would continue without them");
  }

  // ---- the swarm ----

  void DrawOptions(RandomChooser* draw,
                   ReplicationSpec* replication) const override;

  // The swarm avoids scripted failover. With it, no new primary is appointed
  // automatically, and the backups of a restarted primary are not brought in
  // sync, so their data stays different.
  void DisableUnsupportedOptions(ReplicationSpec* replication) const override {
    FailoverRule& failover = replication->primary_backup.failover;
    if (failover == FailoverRule::kScripted) failover = FailoverRule::kFenced;
  }

  void AllowForDrift(Ppm bound, ReplicationSpec* replication) const override {
    Ppm& allowed = replication->primary_backup.drift_bound;
    allowed = std::max(allowed, bound);
  }

  void AdaptScenario(Scenario* s) const override;

  // An operator may appoint a new primary only if that is safe: the config
  // service fences the old one, and ack = "sync" ensures that every in-sync
  // replica has all acknowledged writes.
  bool AllowsCommand(const Scenario& s,
                     const FaultSpec& command) const override {
    return command.kind == FaultKind::kConfig && IsFenced(s) &&
           s.cluster.config_service != ConfigServiceKind::kNone &&
           OptionsOf(s).ack == AckRule::kSync;
  }

  // If the run has other faults too (`others`), or with kShrink, the primary
  // may become the only in-sync replica.
  bool MayHaveSingleCopy(const Scenario& s, bool others) const override {
    return others || OptionsOf(s).degrade == DegradeRule::kShrink;
  }
};

InputError PrimaryBackup::SinglePointOfFailure(const Scenario& s,
                                               bool reads) const {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  const bool shrinks =
      pb.degrade == DegradeRule::kShrink && UsesConfigService(pb);
  if (s.cluster.nodes == 1 || shrinks) return {};
  if (reads) {
    if (s.workload.levels.read.kind != ReadLevelSpec::Kind::kStrong) return {};
    return {"strong reads wait for every in-sync backup",
            "workload.levels.read = \"leader\" needs only the primary"};
  }
  if (pb.ack == AckRule::kSync && MayAckWithFewerCopies(s)) return {};
  const bool needs_all =
      pb.ack == AckRule::kSync ||
      (pb.ack == AckRule::kSemiSync && pb.k + 1 == s.cluster.nodes);
  if (!needs_all || pb.degrade != DegradeRule::kBlock) {
    return WhyWritesNeedAll(s);
  }
  return {"writes wait for every in-sync backup",
          "replication.primary_backup.degrade = \"shrink\" tolerates a failed "
          "backup"};
}

std::string PrimaryBackup::Summary(const Scenario& s) const {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  std::string out = "primary-backup ";
  switch (pb.ack) {
    case AckRule::kAsync:
      absl::StrAppend(&out, "async");
      break;
    case AckRule::kSemiSync:
      absl::StrAppend(&out, "semi-sync ", pb.k);
      break;
    case AckRule::kSync:
      absl::StrAppend(&out, "sync");
      break;
  }
  if (pb.ship == ShipTopology::kRelay) absl::StrAppend(&out, " with relays");
  if (pb.ship == ShipTopology::kChain) out = "chain replication";
  if (pb.ship == ShipTopology::kCraq) out = "CRAQ";
  return absl::StrCat(
      out, ", ",
      pb.failover == FailoverRule::kNone ? "no" : NameOf(pb.failover),
      " failover");
}

std::string PrimaryBackup::Title(const Scenario& s) const {
  if (OptionsOf(s).ship == ShipTopology::kChain) return "Chain replication";
  if (OptionsOf(s).ship == ShipTopology::kCraq) return "CRAQ";
  switch (OptionsOf(s).ack) {
    case AckRule::kAsync:
      return "Asynchronous replication";
    case AckRule::kSemiSync:
      return "Semi-synchronous replication";
    case AckRule::kSync:
      break;
  }
  return "Synchronous replication";
}

OracleGuarantees PrimaryBackup::GuaranteesForOracles(const Scenario& s) const {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  const bool synced = SyncsBeforeAck(Kv(s).wal);
  // The operator action kPromote does not fence the old primary; kGrant does.
  const bool unfenced = IsUnfenced(s) || HasCommand(s, ConfigAction::kPromote);
  // An operator may appoint a replica that is not one of the k backups that
  // acknowledged a write.
  const bool commanded = pb.ack == AckRule::kSemiSync && HasCommand(s);
  const bool is_final = !unfenced && !commanded && pb.ack != AckRule::kAsync &&
                        pb.degrade != DegradeRule::kAsync &&
                        pb.visible == Visibility::kAfterAck &&
                        pb.acked_by != AckedBy::kRemoteWrite;
  return {.synced = synced,
          .applied_is_final = is_final,
          .in_sync_holds_all = synced && is_final && pb.ack == AckRule::kSync,
          .state_is_monotonic = false,  // a backup that diverged is rebuilt
          .one_leader = !unfenced,
          .stores_term_first = false,
          .uses_leases = PrimaryLeasesHold(s),
          .drift_bound = pb.drift_bound,
          .shared_leases = replication::IsChain(pb.ship)};
}

bool PrimaryBackup::CanServe(const Scenario& s, const ClusterState& state,
                             std::optional<ReadLevelSpec::Kind> read) const {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  const auto* const view = UsesConfigService(pb) ? state.ConfigView() : nullptr;
  const std::vector<NodeId> service = ConfigNodesOf(s);
  const bool grants =
      view != nullptr &&
      RemainingNodes(service, state).size() >= MajorityOf(service) &&
      !WhyNoPrimaryAppointed(state, /*forgetful=*/true);
  const std::vector<NodeId> live = RemainingNodes(state.Replicas(), state);
  const bool has_primary = absl::c_any_of(live, [&](NodeId node) {
    return state.StatusOf(node)->role == replication::Role::kLeader &&
           (view == nullptr || view->primary == node);
  });
  const bool fails_over =
      IsFenced(s) ? grants && !WhyNoInSyncReplica(s, state) : IsUnfenced(s);
  if (live.empty() || (!has_primary && !fails_over)) return false;

  // A new epoch leaves out the replicas that do not respond.
  const bool new_epoch =
      grants && (pb.degrade == DegradeRule::kShrink ||
                 !absl::c_linear_search(live, view->primary));
  const auto& in_sync = view != nullptr ? view->in_sync : state.Replicas();
  const bool all_respond = new_epoch || !AnyLost(in_sync, state);
  // Either the service or all backups must confirm that the primary still is
  // the primary, if its writes do not.
  const bool confirmed = grants || all_respond;
  if (read == ReadLevelSpec::Kind::kLease && !confirmed) return false;
  const bool asks_all = replication::IsChain(pb.ship) ||
                        read == ReadLevelSpec::Kind::kStrong ||
                        read == ReadLevelSpec::Kind::kBounded;
  if (asks_all && !all_respond) return false;
  if (pb.ack == AckRule::kAsync) return confirmed || !IsFenced(s);
  if (pb.degrade == DegradeRule::kAsync) return true;
  if (all_respond && pb.degrade == DegradeRule::kShrink) return true;
  // Only the service adds replicas to the in-sync set.
  const std::size_t copies =
      grants ? live.size() : RemainingNodes(in_sync, state).size();
  // A synchronous primary that may not shrink never responds alone.
  const bool sync = pb.ack == AckRule::kSync;
  if (copies < (sync ? std::min(2u, s.cluster.nodes) : pb.k + 1)) return false;
  const WriteLevelSpec& level = s.workload.levels.write;
  return (all_respond || !(sync || WritesWaitForAll(s))) &&
         (level.kind != WriteLevelSpec::Kind::kCount || copies >= level.copies);
}

// The remaining nodes must include a replica with all acknowledged writes,
// which can become primary, and enough backups for the write level.
bool PrimaryBackup::ToleratesLostNodes(const Scenario& s,
                                       const ClusterState& state) const {
  const PrimaryBackupOptions& pb = OptionsOf(s);
  const replication::ClusterView* view = state.ConfigView();
  if (!IsFenced(s) || view == nullptr || WritesWaitForAll(s)) return false;
  const std::size_t left = RemainingNodes(state.Replicas(), state).size();
  if (pb.ack == AckRule::kSync && pb.degrade == DegradeRule::kBlock) {
    // Writes wait for every in-sync replica, and any other replica may be about
    // to join them. So no replica may be lost.
    return left == state.Replicas().size();
  }
  const WriteLevelSpec& level = s.workload.levels.write;
  std::size_t copies =
      level.kind == WriteLevelSpec::Kind::kCount ? level.copies : 1;
  const std::vector<NodeId> in_sync = RemainingNodes(view->in_sync, state);
  if (pb.ack == AckRule::kSemiSync) {
    copies = std::max(copies, std::size_t{pb.k} + 1);
    const std::size_t asked =
        view->in_sync.size() - std::min<std::size_t>(pb.k, in_sync.size());
    const bool has_floor = absl::c_any_of(in_sync, [&](NodeId node) {
      return state.StatusOf(node) != nullptr &&
             state.DurableLogEnd(node) >= view->min_primary_log;
    });
    if (in_sync.size() < asked || !has_floor) return false;
  }
  return !in_sync.empty() && left >= copies;
}

void PrimaryBackup::DrawOptions(RandomChooser* draw,
                                ReplicationSpec* replication) const {
  PrimaryBackupOptions* pb = &replication->primary_backup;
  constexpr AckRule kAcks[] = {AckRule::kSync,     AckRule::kSync,
                               AckRule::kSync,     AckRule::kSemiSync,
                               AckRule::kSemiSync, AckRule::kAsync};
  pb->ack = draw->Of(kAcks);
  pb->k = draw->CountBetween(1, 3);
  constexpr AckedBy kBy[] = {AckedBy::kRemoteSync, AckedBy::kRemoteSync,
                             AckedBy::kRemoteApply, AckedBy::kRemoteWrite};
  pb->acked_by = draw->Of(kBy);
  pb->visible =
      draw->PercentChance(85) ? Visibility::kAfterAck : Visibility::kBeforeAck;
  constexpr DegradeRule kDegrade[] = {DegradeRule::kBlock, DegradeRule::kBlock,
                                      DegradeRule::kShrink,
                                      DegradeRule::kAsync};
  pb->degrade = draw->Of(kDegrade);
  pb->degrade_after = draw->Between(2, 20) * 50 * kMillisecond;
  constexpr FailoverRule kFailover[] = {
      FailoverRule::kFenced, FailoverRule::kFenced, FailoverRule::kFenced,
      FailoverRule::kUnfenced, FailoverRule::kScripted};
  pb->failover = draw->Of(kFailover);
  pb->heartbeat = draw->Between(2, 8) * 10 * kMillisecond;
  pb->failover_timeout = pb->heartbeat * draw->Between(4, 10);
  pb->lease = pb->failover_timeout * draw->Between(5, 9) / 10;
  pb->max_batch = draw->PowerOfTwoMultiple(1 * kKiB, 64 * kKiB);
  constexpr std::uint32_t kInflight[] = {1, 2, 4, 16};
  pb->max_inflight = draw->Of(kInflight);
  pb->ship =
      draw->PercentChance(25) ? ShipTopology::kRelay : ShipTopology::kStar;
  const ShipTopology chain =
      draw->PercentChance(50) ? ShipTopology::kChain : ShipTopology::kCraq;
  if (draw->PercentChance(25)) pb->ship = chain;
}

void PrimaryBackup::AdaptScenario(Scenario* s) const {
  PrimaryBackupOptions& pb = Kv(*s).replication.primary_backup;
  if (replication::IsChain(pb.ship)) {
    pb.ack = AckRule::kSync;
    pb.visible = Visibility::kAfterAck;
    if (pb.degrade == DegradeRule::kAsync) pb.degrade = DegradeRule::kShrink;
  }
  pb.k = std::min(pb.k, s->cluster.nodes - 1);
  pb.primary = NodeId(std::min(pb.primary.value(), s->cluster.nodes));
  if (!SyncsBeforeAck(Kv(*s).wal)) pb.acked_by = AckedBy::kRemoteWrite;
  if (s->cluster.config_service == ConfigServiceKind::kNone &&
      UsesConfigService(pb)) {
    pb.failover = FailoverRule::kUnfenced;
  }
  if (pb.degrade == DegradeRule::kShrink && !UsesConfigService(pb)) {
    pb.degrade = DegradeRule::kBlock;
  }
  DetectorKind& detector = Kv(*s).replication.detector.kind;
  if (!IsFenced(*s) && !IsUnfenced(*s)) {
    detector = DetectorKind::kNone;
  } else if (IsFenced(*s) && detector == DetectorKind::kSwim) {
    detector = DetectorKind::kPhi;
  }
}

}  // namespace

Design::LeaderTimeout FailoverTimeoutOf(const Scenario& s) {
  const DetectorOptions& detector = Kv(s).replication.detector;
  if (IsFenced(s) && detector.kind == DetectorKind::kTimeout) {
    return {detector.timeout, "replication.detector.timeout"};
  }
  return {OptionsOf(s).failover_timeout,
          "replication.primary_backup.failover_timeout"};
}

const Design& PrimaryBackupDesign() {
  static const PrimaryBackup kDesign{};
  return kDesign;
}

}  // namespace wringer::sim
