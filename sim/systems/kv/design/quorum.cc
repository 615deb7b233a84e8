// Describes the replication model "quorum" to the simulator. This model has no
// leader and no log. Each key is stored on n nodes, its owners. A write waits
// until w owners have stored the value. A read waits for the answers of r
// owners.
//
// The owners may answer with different values. So each value has a version, and
// the greatest version wins. There are two main ways to choose a version:
//   LWW  "Last writer wins": the version is the time on the clock of the node
//        that handles the write.
//   ABD  The node first asks r owners for their versions, and then chooses a
//        greater one. The name comes from the authors: Attiya, Bar-Noy, Dolev,
//        Sharing Memory Robustly in Message-Passing Systems, JACM 1995.
#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/design/check_design.h"
#include "engine/settings/document.h"
#include "sim/harness/nemesis/chooser.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr DesignFacts kQuorumFacts = {
    .has_log = false,
    .has_leader = false,
    .leader_changes = false,
    .has_elections = false,
    .supports_sharding = false,
    .supports_cas = false,
    .deployable = true,
};

// Pauses, stalls, slow disks and slow CPUs are in the fault class kClocks, but
// they do not change a clock. The node reads the correct time when it
// continues.
bool KeepsClockAccurate(const Scenario&, FaultKind kind) {
  return kind == FaultKind::kPause || kind == FaultKind::kSlowDisk ||
         kind == FaultKind::kSlowCpu || kind == FaultKind::kStall;
}

// clang-format off
// Each Expectation below describes one variant of the model. Each column is a
// class of faults. A cell says what may go wrong under these faults:
//   kNothing   nothing may go wrong
//   kLose      acknowledged writes may be lost, and kLin and kSessions apply
//   kLin       the history may fail to be linearizable
//   kSessions  a client may miss what it has already written or read
//   kConv      the replicas may still differ at the end of the run
// The column "commands" is for those that change the cluster's configuration.
//                            no fault       crash          power          partition      clocks         damage         commands
constexpr Expectation kQuorumLww = {"quorum, last writer wins",
                            {{kLose,         kLose,         kLose,         kLose,         kLose,         kLose,         kNothing}}};
constexpr Expectation kQuorumLwwTrueClocks = {"quorum, last writer wins, true clocks",
                            {{kNothing,      kLose,         kLose,         kNothing,      kLose,         kNothing,      kNothing}}, KeepsClockAccurate};
constexpr Expectation kQuorumAbdLateRepair = {"quorum, ABD, late repair",
                            {{kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kLin|kSessions, kNothing}}};
constexpr Expectation kQuorumAbd = {"quorum, ABD versions",
                            {{kNothing,      kNothing,      kNothing,      kNothing,      kNothing,      kNothing,      kNothing}}};
constexpr Expectation kQuorumSloppy = {"quorum, sloppy",
                            {{kLin|kSessions, kLose,        kLose,         kLose,         kLose,         kLose,         kNothing}}};
constexpr Expectation kQuorumWeak = {"quorum, R + W <= N",
                            {{kLose,         kLose,         kLose,         kLose,         kLose,         kLose,         kNothing}}};
constexpr Expectation kQuorumUnsynced = {"quorum, unsynced WAL",
                            {{kLose,         kLose,         kLose|kConv,   kLose,         kLose,         kLose,         kNothing}}};
constexpr Expectation kQuorumAbdUnsynced = {"quorum, ABD, unsynced WAL",
                            {{kNothing,      kNothing,      kLose|kConv,   kNothing,      kNothing,      kNothing,      kNothing}}};
// clang-format on

// The number of copies that a write waits for, according to its level.
std::uint32_t WriteQuorumSize(const Scenario& s) {
  using Kind = WriteLevelSpec::Kind;
  const WriteLevelSpec& level = s.workload.levels.write;
  switch (level.kind) {
    case Kind::kDefault:
    case Kind::kQuorum:
      return Kv(s).replication.quorum.w;
    case Kind::kAll:
      return Kv(s).replication.quorum.n;
    case Kind::kCount:
      return level.copies;
    default:
      return 1;
  }
}

// True if it can happen that none of the nodes that a read asks has the last
// write.
bool QuorumsMayNotOverlap(const Scenario& s) {
  const QuorumOptions& q = Kv(s).replication.quorum;
  if (q.scope == QuorumScope::kRegion) return true;
  const std::uint32_t asked =
      s.workload.levels.read.kind == ReadLevelSpec::Kind::kLocal ? 1 : q.r;
  return asked + WriteQuorumSize(s) <= q.n;
}

// True if every wall clock shows the true time unless a fault changes it.
bool ClocksAreAccurate(const Scenario& s) {
  const auto zero = [](const auto& range) {
    return range.low == 0 && range.high == 0;
  };
  return zero(s.clocks.offset) && zero(s.clocks.drift);
}

bool UsesWeakQuorums(const Scenario& s) {
  const QuorumOptions& q = Kv(s).replication.quorum;
  return q.scope == QuorumScope::kRegion || q.r + WriteQuorumSize(s) <= q.n;
}

const Expectation& ExpectationOf(const Scenario& s) {
  const QuorumOptions& q = Kv(s).replication.quorum;
  const bool synced = SyncsBeforeAck(Kv(s).wal);
  const bool weak = UsesWeakQuorums(s);
  // The node that assigns a version may not have seen the previous version. If
  // its clock is behind, the later write loses. This can happen without a
  // fault.
  const bool lww = q.versions != VersionScheme::kAbd;
  // A read may find a new value that only a few owners have, so a later read
  // could miss it. To prevent this, a read can "write back": it stores the
  // value on w owners before it answers. Strong reads always do this. Reads of
  // the level "quorum" do it only with repair = "blocking".
  const bool repairs =
      s.workload.levels.read.kind == ReadLevelSpec::Kind::kStrong ||
      q.repair == RepairRule::kBlocking;
  const bool writes_back = repairs && q.r + q.w > q.n;
  const bool atomic = !weak && !lww && !q.sloppy && writes_back;
  if (!synced) return atomic ? kQuorumAbdUnsynced : kQuorumUnsynced;
  if (atomic) return kQuorumAbd;
  if (weak) return kQuorumWeak;
  if (lww) {
    return ClocksAreAccurate(s) && writes_back && !q.sloppy
               ? kQuorumLwwTrueClocks
               : kQuorumLww;
  }
  return q.sloppy ? kQuorumSloppy : kQuorumAbdLateRepair;
}

// The number of nodes in the smallest region, which is the limit for w and r.
std::size_t SmallestRegion(const Scenario& s) {
  std::size_t nodes = s.cluster.zones.empty() ? 1 : s.cluster.nodes;
  for (const Zone& zone : s.cluster.zones) {
    nodes = std::min(nodes, zone.nodes.size());
  }
  return nodes;
}

// Defaults for scope = "region": reads and writes wait for one copy, and every
// node stores every key.
void SetRegionDefaults(const DocValue& document, Scenario* s) {
  QuorumOptions& q = Kv(*s).replication.quorum;
  ReadLevelSpec& read = s->workload.levels.read;
  const auto free = [&](const char* key) { return !IsWritten(document, key); };
  if (free("replication.quorum.n")) q.n = s->cluster.nodes;
  if (free("replication.quorum.w")) q.w = 1;
  if (free("replication.quorum.r")) q.r = 1;
  if (free("workload.levels.read")) read.kind = ReadLevelSpec::Kind::kQuorum;
}

void CheckRegions(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const QuorumOptions& q = Kv(s).replication.quorum;
  const std::string at = "replication.quorum.";
  if (q.versions == VersionScheme::kAbd) {
    diagnostics->Error(at + "versions",
                       "versions = \"abd\" does not support scope = \"region\"",
                       "use versions = \"lww\", \"keep\" or \"merge\"");
  }
  if (q.n != s.cluster.nodes) {
    diagnostics->Error(
        at + "n", "scope = \"region\" requires every node to store every key",
        absl::StrCat("set n = ", s.cluster.nodes));
  }
  const std::size_t most = SmallestRegion(s);
  if (std::max(q.w, q.r) > most) {
    diagnostics->Error(
        at + (q.w > most ? "w" : "r"),
        absl::StrCat("the smallest region has ", most,
                     most == 1 ? " node" : " nodes"),
        "lower it, or add nodes (cluster.zones, network.regions)");
  }
}

// A strong read must see every write that was acknowledged before the read
// began. This needs ABD versions, because clocks can be wrong. It also needs
// w + r > n, so that every read asks at least one owner that has the write.
// Returns the mistake if one of the two is missing.
InputError CheckStrongReads(const QuorumOptions& q) {
  if (q.versions != VersionScheme::kAbd) {
    return {
        absl::StrCat(
            "the quorum model does not support strong reads with versions = \"",
            NameOf(q.versions), "\": a fast clock can hide a later write"),
        "set replication.quorum.versions = \"abd\", or "
        "workload.levels.read = \"quorum\""};
  }
  if (q.w + q.r > q.n) return {};
  return {absl::StrCat(
              "the quorum model does not support strong reads with w + r = ",
              q.w + q.r, " and n = ", q.n,
              ": they may miss every copy of the last write"),
          absl::StrCat("use w + r > ", q.n,
                       ", or workload.levels.read = \"quorum\"")};
}

// Scales a quorum of `x` out of `n` owners to `fewer` owners. The smallest
// majority remains the smallest majority; other sizes are rounded down.
std::uint32_t ScaleQuorum(std::uint32_t x, std::uint32_t n,
                          std::uint32_t fewer) {
  if (x == n / 2 + 1) return fewer / 2 + 1;
  return std::max(1u, x * fewer / n);
}

// True if the nodes that are not lost can serve every key. Any key may have all
// the lost nodes among its `owners`.
bool HasQuorums(const Scenario& s, const std::vector<NodeId>& nodes,
                std::size_t owners, const ClusterState& state,
                std::optional<ReadLevelSpec::Kind> read) {
  const QuorumOptions& q = Kv(s).replication.quorum;
  const std::size_t live = RemainingNodes(nodes, state).size();
  const std::size_t left = owners - std::min(owners, nodes.size() - live);
  // One node can keep the hints for all owners. It stores each only once that
  // owner has not responded in time.
  const bool hints_count = (q.sloppy || s.workload.levels.write.kind ==
                                            WriteLevelSpec::Kind::kAny) &&
                           q.hints && s.workload.timeout > q.request_timeout;
  if (hints_count ? live == 0 : left < WriteQuorumSize(s)) return false;
  if (DesignOf(s).GuaranteesOfCopies(s).WritesReadFirst() && left < q.r) {
    return false;
  }
  if (!read) return true;
  if (read == ReadLevelSpec::Kind::kLocal) return left > 0;
  const bool writes_back =
      read == ReadLevelSpec::Kind::kStrong || q.repair == RepairRule::kBlocking;
  return left >= (writes_back ? std::max(q.r, q.w) : q.r);
}

class Quorum final : public Design {
 public:
  const DesignFacts& facts() const override { return kQuorumFacts; }

  std::string Summary(const Scenario& s) const override {
    const QuorumOptions& q = Kv(s).replication.quorum;
    const bool regions = q.scope == QuorumScope::kRegion;
    return absl::StrCat(regions ? "multi-leader" : "quorum", " N=", q.n,
                        " W=", q.w, " R=", q.r, " ",
                        absl::AsciiStrToUpper(NameOf(q.versions)),
                        q.sloppy ? " sloppy" : "");
  }
  std::string Title(const Scenario& s) const override {
    if (Kv(s).replication.quorum.scope == QuorumScope::kRegion) {
      return "Multi-leader replication";
    }
    return Kv(s).replication.quorum.sloppy ? "Sloppy quorum replication"
                                           : "Quorum replication";
  }

  // ---- scenario files ----

  // By default, reads are strong and versions are LWW. These two do not work
  // together, because strong reads need ABD versions. So if the file does not
  // choose the versions, this chooses ABD. If the file chooses versions other
  // than ABD and no read level, this chooses the read level "quorum".
  void SetDefaults(const DocValue& document, Scenario* s) const override {
    VersionScheme& versions = Kv(*s).replication.quorum.versions;
    ReadLevelSpec& read = s->workload.levels.read;
    if (Kv(*s).replication.quorum.scope == QuorumScope::kRegion) {
      SetRegionDefaults(document, s);
    }
    if (read.kind != ReadLevelSpec::Kind::kStrong) return;
    if (!IsWritten(document, "replication.quorum.versions")) {
      versions = VersionScheme::kAbd;
    } else if (versions != VersionScheme::kAbd &&
               !IsWritten(document, "workload.levels.read")) {
      read.kind = ReadLevelSpec::Kind::kQuorum;
    }
  }

  void CheckOptions(const Scenario& s,
                    DiagnosticsByPath* diagnostics) const override;

  InputError NeedsEveryNode(const Scenario&) const override { return {}; }

  InputError SinglePointOfFailure(const Scenario& s,
                                  bool reads) const override {
    const QuorumOptions& q = Kv(s).replication.quorum;
    if (!reads && WriteQuorumSize(s) < q.n && q.r >= q.n &&
        GuaranteesOfCopies(s).WritesReadFirst()) {
      return {absl::StrCat("writes first read from all ", q.n,
                           " replicas of a key"),
              "a smaller replication.quorum.r tolerates a failed replica"};
    }
    if ((reads ? q.r : WriteQuorumSize(s)) < q.n) return {};
    if (!reads && q.w < q.n) return WhyWritesNeedAll(s);
    return {absl::StrCat(reads ? "reads wait for" : "writes wait for", " all ",
                         q.n, " replicas of a key"),
            absl::StrCat("a smaller replication.quorum.", reads ? "r" : "w",
                         " tolerates a failed replica")};
  }

  std::uint32_t ReplicationFactor(const Scenario& s) const override {
    return Kv(s).replication.quorum.n;
  }

  std::uint32_t CopiesWhenAcknowledged(const Scenario& s) const override {
    return WriteQuorumSize(s);
  }

  bool ReadsMayMissWrites(const Scenario& s) const override {
    return QuorumsMayNotOverlap(s);
  }

  bool PutsMayExpire(const Scenario& s) const override {
    return Kv(s).replication.quorum.versions <= VersionScheme::kAbd &&
           s.workload.mix.put > 0 && s.workload.through == ClientPath::kLibrary;
  }

  WriteLevels WriteLevelsOf(const Scenario&) const override {
    using Write = WriteLevelSpec::Kind;
    return {Write::kDefault, Write::kCount, Write::kQuorum, Write::kAll,
            Write::kAny};
  }

  InputError CheckWriteLevel(const Scenario& s) const override {
    if (s.workload.levels.write.kind == WriteLevelSpec::Kind::kAny &&
        !SyncsBeforeAck(Kv(s).wal)) {
      return {
          "level \"any\" guarantees a synced copy or hint, but this wal.sync "
          "acknowledges before syncing",
          "use wal.sync = \"every\" or \"group\", or write = \"default\""};
    }
    if (s.workload.levels.write.kind != WriteLevelSpec::Kind::kAny ||
        Kv(s).replication.quorum.hints) {
      return {};
    }
    return {
        "level \"any\" requires hints, but replication.quorum.hints is false",
        "set hints = true, or write = \"k(1)\""};
  }

  InputError CheckReadLevel(const Scenario& s) const override {
    switch (s.workload.levels.read.kind) {
      case ReadLevelSpec::Kind::kLeader:
      case ReadLevelSpec::Kind::kLease:
        return UnsupportedReadsError(s, "it has no leader",
                                     "use \"local\", \"quorum\" or \"strong\"");
      case ReadLevelSpec::Kind::kSession:
        return UnsupportedReadsError(s, "replicas do not track sessions",
                                     "use \"quorum\" or \"strong\"");
      case ReadLevelSpec::Kind::kBounded:
        return UnsupportedReadsError(s, "replica lag is unbounded",
                                     "use \"quorum\" or \"strong\"");
      case ReadLevelSpec::Kind::kStrong:
        return CheckStrongReads(Kv(s).replication.quorum);
      case ReadLevelSpec::Kind::kLocal:
      case ReadLevelSpec::Kind::kQuorum:
        break;
    }
    return {};
  }

  // ---- engine ----

  bool UsesFailureDetector(const Scenario&) const override { return true; }

  // ---- what a run must satisfy ----

  OracleGuarantees GuaranteesForOracles(const Scenario& s) const override {
    const bool synced = SyncsBeforeAck(Kv(s).wal);
    return {.synced = synced, .applied_is_final = synced};
  }

  CopyGuarantees GuaranteesOfCopies(const Scenario& s) const override {
    const QuorumOptions& q = Kv(s).replication.quorum;
    return {.n = q.n,
            .w = q.w,
            .r = s.workload.levels.read.kind == ReadLevelSpec::Kind::kLocal
                     ? 1
                     : q.r,
            .hints_count_as_copies = q.sloppy,
            .hint_ttl = q.hint_ttl,
            .synced = SyncsBeforeAck(Kv(s).wal),
            .clock_versions = q.versions != VersionScheme::kAbd,
            .leaders_by_region = q.scope == QuorumScope::kRegion,
            .keeps_siblings = q.versions == VersionScheme::kKeepSiblings ||
                              q.versions == VersionScheme::kMergeCrdts};
  }

  Expectations ExpectationsOf(const Scenario& s) const override {
    return {&ExpectationOf(s)};
  }

  // ---- when the cluster must recover ----

  Nanos RepairTime(const Scenario& s) const override {
    const QuorumOptions& q = Kv(s).replication.quorum;
    // Anti-entropy compares a node with one other node at a time.
    const auto rounds = static_cast<Nanos>(s.cluster.nodes);
    const Nanos hints = q.hints ? 2 * q.hint_replay : 0;
    return std::max(hints, rounds * q.anti_entropy);
  }

  // Nodes serve as soon as they notice that the others answer again.
  Nanos FailoverTime(const Scenario& s, bool) const override {
    return 4 * kSecond + 2 * Kv(s).replication.quorum.request_timeout;
  }

  // With regions, a request needs the quorums of the region that gets it.
  // Clients leave a region in which no node responds.
  bool CanServe(const Scenario& s, const ClusterState& state,
                std::optional<ReadLevelSpec::Kind> read) const override {
    const QuorumOptions& q = Kv(s).replication.quorum;
    if (q.scope != QuorumScope::kRegion) {
      return HasQuorums(s, state.Replicas(), q.n, state, read);
    }
    const std::vector<NodeId> live = RemainingNodes(state.Replicas(), state);
    return !live.empty() && absl::c_all_of(live, [&](NodeId node) {
      const std::vector<NodeId> region = RegionOf(s.cluster, node);
      return HasQuorums(s, region, region.size(), state, read);
    });
  }

  // Assumes the worst case: all lost nodes are owners of the same key. The
  // other owners must still be enough for a read and for a write. Also, a write
  // must have more copies than there are lost nodes, so that one copy remains.
  bool ToleratesLostNodes(const Scenario& s,
                          const ClusterState& state) const override {
    const QuorumOptions& q = Kv(s).replication.quorum;
    const WriteLevelSpec& level = s.workload.levels.write;
    if (q.scope == QuorumScope::kRegion) return false;
    if (q.sloppy || level.kind == WriteLevelSpec::Kind::kAll ||
        level.kind == WriteLevelSpec::Kind::kAny) {
      return false;
    }
    const std::uint32_t copies =
        level.kind == WriteLevelSpec::Kind::kCount ? level.copies : q.w;
    const std::uint32_t asked = std::max({q.w, q.r, copies});
    const std::size_t lost = state.Replicas().size() -
                             RemainingNodes(state.Replicas(), state).size();
    return lost + asked <= q.n && lost < copies;
  }

  bool HasWeakQuorums(const Scenario& s) const override {
    return UsesWeakQuorums(s);
  }
  bool WithstandsOneWayLinks(const Scenario&) const override { return true; }

  // A node that has lost its data does not help others to rebuild theirs. So
  // several such nodes may wait for each other forever.
  std::optional<DetailedWaiver> WhyNoService(
      const Scenario&, const ClusterState& state) const override {
    std::vector<NodeId> waiting = RemainingNodes(state.Replicas(), state);
    std::erase_if(waiting, [&](NodeId node) {
      return state.StatusOf(node) == nullptr ||
             !state.StatusOf(node)->lost_data;
    });
    if (waiting.size() < 2) return std::nullopt;
    return Waive(
        Waiver::kNoCopy, NodeNames(waiting),
        " lost stored data, and each is waiting for data from the others");
  }

  // Only anti-entropy reaches every key: hints can be lost, and a read repairs
  // only the key that it reads.
  std::optional<DetailedWaiver> WhyNoRecovery(
      const Scenario& s, const ClusterState& state) const override {
    if (auto waived = WhyNoService(s, state)) return waived;
    if (auto waived = CorruptNodesWaiver(state)) return waived;
    if (Kv(s).replication.quorum.anti_entropy > 0 ||
        s.expect.consistency == Consistency::kEventual) {
      return std::nullopt;
    }
    for (const NodeId node : RemainingNodes(state.Replicas(), state)) {
      if (state.StatusOf(node) == nullptr) return std::nullopt;
    }
    return Waive(Waiver::kNoRepair,
                 "nothing repairs replicas that missed a write: "
                 "replication.quorum.anti_entropy is 0s");
  }

  // ---- the swarm ----

  void DrawOptions(RandomChooser* draw,
                   ReplicationSpec* replication) const override;

  void AdaptScenario(Scenario* s) const override {
    s->cluster.config_service = ConfigServiceKind::kNone;
    QuorumOptions& q = Kv(*s).replication.quorum;
    const std::uint32_t n = std::min(q.n, s->cluster.nodes);
    q.w = ScaleQuorum(q.w, q.n, n);
    q.r = ScaleQuorum(q.r, q.n, n);
    q.n = n;
    if (q.versions == VersionScheme::kAbd) q.scope = QuorumScope::kAll;
    if (q.scope == QuorumScope::kRegion) {
      q.n = s->cluster.nodes;
      q.w = q.r = 1;
      // Only the copies in the region of the client count.
      std::uint32_t& copies = s->workload.levels.write.copies;
      copies = std::min(copies, std::uint32_t(SmallestRegion(*s)));
    }
    // `mix` says how often clients choose each kind of operation. A merge
    // changes a counter or a set. It is allowed only if each region accepts
    // writes on its own. Merges are then half as frequent as puts.
    const bool regions = q.scope == QuorumScope::kRegion;
    s->workload.mix.merge = regions ? s->workload.mix.put / 2 : 0;
    s->workload.mix.cas = 0;
    s->workload.mix.scan = 0;
    s->workload.mix.transfer = 0;
    s->workload.mix.multi = 0;
    s->workload.mix.pair = 0;
    s->workload.mix.lock = 0;
    s->workload.records = false;
    s->workload.index_at = 0;
  }
};

void Quorum::CheckOptions(const Scenario& s,
                          DiagnosticsByPath* diagnostics) const {
  const QuorumOptions& q = Kv(s).replication.quorum;
  const std::string at = "replication.quorum.";
  CheckQuorum(q, s.cluster.nodes, diagnostics);
  if (q.scope == QuorumScope::kRegion) CheckRegions(s, diagnostics);
  if (q.w + q.r <= q.n && s.expect.consistency == Consistency::kLinearizable) {
    diagnostics->Warning(
        at + "r",
        absl::StrCat("w + r = ", q.w + q.r, " does not exceed n = ", q.n,
                     ": a read may miss every copy of the last write, so "
                     "\"linearizable\" may not hold"),
        absl::StrCat("use w + r > ", q.n,
                     ", or expect consistency = \"eventual\""));
  }
  if (q.hints && q.gc_grace > 0 && q.hint_ttl > q.gc_grace) {
    diagnostics->Warning(
        at + "gc_grace",
        absl::StrCat("tombstones are dropped after ", DurationText(q.gc_grace),
                     ", hints after ", DurationText(q.hint_ttl),
                     ": a late hint can bring a deleted key back"),
        "keep gc_grace above hint_ttl");
  }
}

void Quorum::DrawOptions(RandomChooser* draw,
                         ReplicationSpec* replication) const {
  QuorumOptions* quorum = &replication->quorum;
  quorum->n = draw->PercentChance(70) ? 3 : 5;
  const std::uint32_t majority = quorum->n / 2 + 1;
  const bool weak = draw->PercentChance(15);
  const std::uint32_t w = draw->CountBetween(1, quorum->n);
  const std::uint32_t r = draw->CountBetween(1, quorum->n);
  quorum->w = weak ? w : majority;
  quorum->r = weak ? r : majority;
  quorum->versions = draw->PercentChance(65) ? VersionScheme::kAbd
                                             : VersionScheme::kLastWriterWins;
  constexpr RepairRule kRepairs[] = {RepairRule::kNone, RepairRule::kAsync,
                                     RepairRule::kBlocking};
  quorum->repair = draw->Of(kRepairs);
  quorum->hints = draw->PercentChance(70);
  quorum->sloppy = draw->PercentChance(15);
  quorum->hint_replay = draw->Between(2, 20) * 50 * kMillisecond;
  quorum->anti_entropy = draw->Between(2, 8) * 250 * kMillisecond;
  if (draw->PercentChance(25)) quorum->scope = QuorumScope::kRegion;
  constexpr VersionScheme kDotted[] = {VersionScheme::kKeepSiblings,
                                       VersionScheme::kMergeCrdts};
  const VersionScheme dotted = draw->Of(kDotted);
  if (quorum->versions == VersionScheme::kLastWriterWins &&
      draw->PercentChance(50)) {
    quorum->versions = dotted;
  }
}

}  // namespace

const Design& QuorumDesign() {
  static const Quorum kDesign{};
  return kDesign;
}

}  // namespace wringer::sim
