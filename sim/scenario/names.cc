#include "sim/scenario/names.h"

#include <array>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "engine/settings/enum_names.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::settings {

using namespace sim;  // NOLINT(google-build-using-namespace)

WR_ENUM_NAMES(HealedCore, kSmallest, "core", {"all", "every node"},
              {"smallest",
               "as few nodes as the model needs, chosen at random; the others "
               "fail permanently"})
WR_ENUM_NAMES(Ending, kShort, "ending", {"full", "all checks"},
              {"short",
               "all safety checks, but only a part of the liveness checks"})
WR_ENUM_NAMES(ConfigServiceKind, kRaft, "config service",
              {"none", "no epochs are granted"},
              {"scripted", "a service outside the cluster that never fails"},
              {"raft", "a Raft group m1..mN that faults can hit"})
WR_ENUM_NAMES(NetworkProfile, kPerfect, "network profile",
              {"lan", "0.1 ms, no loss"}, {"wan", "30 to 40 ms"},
              {"flaky-wifi", "2 to 20 ms with a long tail, 1 % loss"},
              {"perfect", "1 us, constant"})
WR_ENUM_NAMES(MessageOrder, kAny, "message order",
              {"fifo", "one connection per directed pair"},
              {"any", "datagrams"})
WR_ENUM_NAMES(DiskDevice, kPerfect, "disk device",
              {"hdd-7200", "a spinning disk with seek times"},
              {"sata-ssd", "8 channels"}, {"nvme-consumer", "fast, slow flush"},
              {"nvme-datacenter", "power-loss protected, fast flush"},
              {"cloud-volume", "about 1 ms, capped"},
              {"perfect", "no time passes"})
WR_ENUM_NAMES(FileSystemProfile, kRaw, "file system",
              {"ext4-ordered", "journalled names; appends may leave zeros"},
              {"posix-strict", "nothing but what POSIX guarantees"},
              {"ext4-writeback", "as ext4-ordered, but with stale bytes"},
              {"xfs-like", "journalled names; a size waits for its last page"},
              {"btrfs", "a sync saves one file and its names; checksums"},
              {"prefix", "every change is durable before every later one"},
              {"raw", "names and sizes are durable at once, bytes are not"})
WR_ENUM_NAMES(AfterFsyncError, kReverts, "sync failure behavior",
              {"clean-but-lost", "pages count as clean, the bytes are gone"},
              {"stays-dirty", "the next sync writes the pages again"},
              {"sticky", "every later sync fails as well"},
              {"reverts", "pages go back to their last durable bytes"})
WR_ENUM_NAMES(Role, kTriggerNode, "role", {"leader", "leader or primary"},
              {"old-leader", "the previous leader"},
              {"followers", "every replica except the leader"},
              {"follower", "a random running replica that is not the leader"},
              {"others", "every replica that the fault does not name"},
              {"minority", "a random largest minority"},
              {"any", "a random replica"}, {"all", "every replica"},
              {"clients", "every client"},
              {"config", "every member of the config service"},
              {"config-leader", "the member that leads the config group"},
              {"leaders", "every node that leads a group"},
              {"same", "the node on which the trigger occurred"})
template <>
const EnumNames& NamesOf<FaultKind>() {
  static constexpr auto kNames = [] {
    std::array<EnumName, kFaultKindCount> names{};
    for (std::size_t i = 0; i < kFaultKindCount; ++i) {
      names[i] = {kFaultKinds[i].name, kFaultKinds[i].about};
    }
    return names;
  }();
  static constexpr EnumNames kAll{"fault", kNames};
  return kAll;
}
WR_ENUM_NAMES(FaultEvent, kShardGranted, "event",
              {"write-acked", "a client received ok for a write"},
              {"leader-changed", "a replica became leader or primary"},
              {"disk-write", "a file write returned"},
              {"disk-sync", "a sync returned ok"},
              {"disk-change",
               "a write or a sync returned ok, or a name or size changed"},
              {"node-up", "a node that was down serves again"},
              {"node-down", "a node went down"},
              {"shard-frozen", "a node stopped serving a range that moves"},
              {"shard-granted", "a node began to own a range that moved"})
WR_ENUM_NAMES(FileClass, kMeta, "file class", {"any", "every file"},
              {"wal", "segments of the WAL or replicated log"},
              {"storage", "files of the storage engine"},
              {"meta", "the meta cell"})
WR_ENUM_NAMES(ConfigAction, kPromote, "config action",
              {"grant", "a new epoch, the old one fenced"},
              {"promote",
               "an operator promotes a node without fencing the old primary"})
WR_ENUM_NAMES(MembershipAction, kSetVoters, "membership action",
              {"add", "joins as a voter"}, {"add-learner", "joins, no vote"},
              {"remove", "leaves"},
              {"transfer-leader", "leadership moves to the node"},
              {"set-voters", "these nodes vote, and no others"})
WR_ENUM_NAMES(ScriptKind, kLock, "operation", {"get", "read a key"},
              {"put", "write a value"}, {"delete", "write a tombstone"},
              {"cas", "write if the newest version seen is still current"},
              {"scan", "read many keys at once, from this one on"},
              {"merge", "change a counter or a set"},
              {"transfer", "move money between two accounts"},
              {"multi", "read some keys and write some of them"},
              {"pair", "take from one of two registers"},
              {"lock", "take a lock, or write to what it protects"})
WR_ENUM_NAMES(txn::Isolation, kReadCommitted, "isolation level",
              {"serializable", "as if one ran after the other, in real time"},
              {"snapshot", "each reads one moment; two may not write one key"},
              {"read-committed",
               "only what was committed; updates may be lost"})
WR_ENUM_NAMES(ClientRoute, kRandom, "client route",
              {"leader", "the leader that the client last learned of"},
              {"sticky", "one node per client"},
              {"random", "a random node for each operation"})
WR_ENUM_NAMES(ClientPath, kResp, "protocol",
              {"library", "the client library of the engine"},
              {"resp", "Redis commands, several at once, through a gateway"})
WR_ENUM_NAMES(Consistency, kNone, "consistency level",
              {"linearizable", "one order, real time"},
              {"regular", "the last completed or a concurrent write"},
              {"eventual", "only what was written, and convergence"},
              {"none", "not checked"})
WR_ENUM_NAMES(ServiceExpectation, kAlways, "condition",
              {"without-faults", "while no fault is active"},
              {"with-majority", "while a majority of the nodes is connected"},
              {"always", "while clients can reach any node"})

template <>
const FlagNames<IoCalls>& FlagsOf<IoCalls>() {
  static constexpr FlagName<IoCalls> kNames[] = {
      {"read", &IoCalls::read},       {"write", &IoCalls::write},
      {"sync", &IoCalls::sync},       {"names", &IoCalls::names},
      {"journal", &IoCalls::journal}, {"write-back", &IoCalls::write_back},
      {"lookup", &IoCalls::lookup}};
  static constexpr FlagNames<IoCalls> kAll{"I/O operation", kNames};
  return kAll;
}

template <>
const FlagNames<PartitionShapes>& FlagsOf<PartitionShapes>() {
  static constexpr FlagName<PartitionShapes> kNames[] = {
      {"isolate-one", &PartitionShapes::isolate_one},
      {"halves", &PartitionShapes::halves},
      {"bridge", &PartitionShapes::bridge},
      {"one-way", &PartitionShapes::one_way}};
  static constexpr FlagNames<PartitionShapes> kAll{"partition shape", kNames};
  return kAll;
}

template <>
const FlagNames<SessionGuarantees>& FlagsOf<SessionGuarantees>() {
  static constexpr FlagName<SessionGuarantees> kNames[] = {
      {"read-your-writes", &SessionGuarantees::read_your_writes},
      {"monotonic-reads", &SessionGuarantees::monotonic_reads},
      {"monotonic-writes", &SessionGuarantees::monotonic_writes},
      {"writes-follow-reads", &SessionGuarantees::writes_follow_reads}};
  static constexpr FlagNames<SessionGuarantees> kAll{"session guarantee",
                                                     kNames};
  return kAll;
}

}  // namespace wringer::settings

namespace wringer::sim {
namespace {

// Checks find these violations in the history of a run. They are explained in
// reports/check/finding_kinds.def.
constexpr Slice kHistoryViolations[] = {
    "safety/lost-ack",
    "safety/stale-read",
    "safety/dirty-read",
    "safety/phantom",
    "safety/split-brain",
    "safety/lost-update",
    "safety/wrong-refusal",
    "safety/non-linearizable",
    "safety/duplicate-apply",
    "safety/read-your-writes",
    "safety/non-monotonic-read",
    "safety/reordered-writes",
    "safety/torn-scan",
    "safety/stale-scan",
    "safety/malformed-scan",
    "safety/wrong-count",
    "safety/changed-sum",
    "safety/early-expiry",
    "safety/late-expiry",
    "safety/revived-value",
    "safety/no-expiry",
    "safety/no-purge",
    "safety/stale-holder",
    "safety/conflict",
    "safety/divergence",
    "safety/late-convergence",
    "safety/malformed-message",
    "safety/wrong-response",
    "safety/no-init",
    "safety/disagreement",
    "safety/wrong-echo",
    "safety/duplicate-id",
    "safety/wrong-sum",
    "safety/offset-conflict",
    "safety/skipped-offset",
    "safety/mutual-exclusion",
    "safety/queue-order",
};
// These end a run before it has a verdict.
constexpr Slice kWorkerFailures[] = {
    "engine/crash",   // a failed assertion, or another crash
    "engine/hang",    // a run that does not end
    "engine/memory",  // a run that grows without bounds
};
// The anomalies of reports/transactions.
constexpr Slice kTransactionAnomalies[] = {
    "safety/G0",
    "safety/G1a",
    "safety/G1c",
    "safety/G-single",
    "safety/G0-process",
    "safety/G1c-process",
    "safety/G-single-process",
    "safety/G-nonadjacent-process",
    "safety/G2-item-process",
    "safety/G-nonadjacent",
    "safety/G2-item",
    "safety/G0-realtime",
    "safety/G1c-realtime",
    "safety/G-single-realtime",
    "safety/G-nonadjacent-realtime",
    "safety/G2-item-realtime",
};

}  // namespace

const std::vector<Slice>& KnownViolations() {
  static const std::vector<Slice> kAll = [] {
    std::vector<Slice> all;
    for (const auto part : std::initializer_list<absl::Span<const Slice>>{
             kHistoryViolations, kWorkerFailures, kTransactionAnomalies}) {
      all.insert(all.end(), part.begin(), part.end());
    }
    for (std::size_t i = 0; i < kRuleCount; ++i) {
      const RuleInfo& rule = Info(Rule(i));
      if (Rule(i) == Rule::kSometimes) continue;  // no single run violates it
      if (rule.kind != RuleKind::kChecker && rule.kind != RuleKind::kValidity) {
        all.push_back(rule.id);
      }
    }
    return all;
  }();
  return kAll;
}

std::optional<Target> ParseTarget(Slice text) {
  // A host may be named "primary" or "Leader", so nodes come first.
  if (const NodeId id = ParseNodeName(text); id != kNoNode)
    return Target::Node(id);
  if (const auto role = FindName<Role>(text)) return Target::Of(*role);
  if (!absl::ConsumePrefix(&text, "zone:") || text.empty()) return std::nullopt;
  return Target::InZone(std::string(text));
}

std::string TargetName(const Target& target) {
  switch (target.kind) {
    case Target::Kind::kNode:
      return NodeName(target.node);
    case Target::Kind::kZone:
      return absl::StrCat("zone:", target.zone);
    case Target::Kind::kRole:
      return std::string(NameOf(target.role));
  }
  return "-";
}

std::string NodeNames(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", NodeName(node));
  }
  return text;
}

const char* TextOf(FaultClass fault_class) {
  // In the order of FaultClass.
  static constexpr const char* kAfter[] = {
      "no fault at all",     "a crash",    "a power loss",
      "a network partition", "clock skew", "a disk failure",
      "an operator command",
  };
  static_assert(std::size(kAfter) == std::size_t(FaultClass::kConfig) + 1);
  return kAfter[std::size_t(fault_class)];
}

}  // namespace wringer::sim
