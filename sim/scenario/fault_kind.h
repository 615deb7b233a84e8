// The properties of each kind of fault. fault_kinds.def has one row for each
// kind.
//
//   InfoOf(FaultKind::kPowerLoss).name    == "power-loss"
//   InfoOf(FaultKind::kPowerLoss).resulting_state == NodeState::kNoPower
#ifndef WR_SIM_SCENARIO_FAULT_KIND_H_
#define WR_SIM_SCENARIO_FAULT_KIND_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/base/slice.h"

namespace wringer::sim {

enum class FaultKind : std::uint8_t {
#define WR_FAULT_KIND(kind, ...) kind,
#include "sim/scenario/fault_kinds.def"
#undef WR_FAULT_KIND
};

// Classes of faults that a design survives in the same way.
// sim/systems/kv/design says, for each class, which promises a design keeps.
enum class FaultClass : std::uint8_t {
  kNone,       // the normal losses and delays of the network
  kCrash,      // process crashes, hanging file calls, another node's disk
  kPowerLoss,  // also OS crashes; of one node or of all
  kPartition,  // cut, held and slowed links
  kClocks,     // pauses, wrong or stopped clocks, slow disks and CPUs
  // Lost disks, damaged media, lost writes, I/O errors, full disks.
  kDiskDamage,
  kConfig,  // an operator changes the primary, members or shards
};

// The state of a node, ordered from healthy to everything lost.
enum class NodeState : std::uint8_t {
  kRunning,
  kMayHang,  // runs until it makes a file call that never returns
  kPaused,
  kCrashed,  // memory is lost
  kNoPower,  // the page cache is lost, too
  kWiped,    // the disk is lost, too
};

enum class FaultTargets : std::uint8_t {
  kNodes,   // `node` names them
  kLinks,   // links between nodes
  kShard,   // the shard of `key`
  kFaults,  // other faults
};

// How reports describe a fault. $0 is replaced by the nodes, $1 by
// LedgerEntry::target.
struct FaultPhrases {
  const char* present;    // a title: "disk of n2 is full"
  const char* past = "";  // in a sentence: "the disk of n2 was full"
  const char* present_plural = nullptr;  // for several nodes, if it differs
  const char* past_plural = nullptr;
};

struct FaultKindInfo {
  Slice name;   // in scenario files
  Slice about;  // a few words for the reference page
  FaultTargets targets = FaultTargets::kNodes;
  bool is_instant = false;           // has no duration, so it takes no `for`
  bool takes_effect_at_end = false;  // does its damage only when it ends
  bool needs_guests = false;         // only for unmodified programs
  FaultClass fault_class;
  // The state of the target nodes while the fault is active.
  NodeState resulting_state = NodeState::kRunning;
  // The fault has no effect on nodes in a worse state than this one.
  NodeState worst_affected_state = NodeState::kWiped;
  // A milder kind that the shrinker tries instead. It must accept the same
  // target nodes.
  std::optional<FaultKind> milder_kind = {};
  FaultPhrases phrases;
};

inline constexpr FaultKindInfo kFaultKinds[] = {
#define WR_FAULT_KIND(kind, ...) {__VA_ARGS__},
#include "sim/scenario/fault_kinds.def"
#undef WR_FAULT_KIND
};
inline constexpr std::size_t kFaultKindCount =
    sizeof(kFaultKinds) / sizeof(*kFaultKinds);
static_assert(kFaultKindCount == std::size_t(FaultKind::kHeal) + 1);
static_assert(
    [] {
      for (const FaultKindInfo& kind : kFaultKinds) {
        const bool heal = kind.targets == FaultTargets::kFaults;
        if (kind.name.empty() || kind.about.empty() ||
            kind.phrases.present == nullptr ||
            (kind.fault_class == FaultClass::kNone) != heal) {
          return false;
        }
      }
      return true;
    }(),
    "a row of fault_kinds.def has no name, about, class or phrases");

constexpr const FaultKindInfo& InfoOf(FaultKind kind) {
  return kFaultKinds[std::size_t(kind)];
}

constexpr bool IsShardFault(FaultKind kind) {
  return InfoOf(kind).targets == FaultTargets::kShard;
}
// True for a command of an operator, which the cluster may refuse.
constexpr bool IsOperatorCommand(FaultKind kind) {
  return InfoOf(kind).fault_class == FaultClass::kConfig;
}

// True if the fault may destroy or change stored data.
constexpr bool CorruptsDisk(FaultKind kind) {
  return InfoOf(kind).fault_class == FaultClass::kDiskDamage &&
         kind != FaultKind::kDiskFull;
}
constexpr bool DestroysData(FaultKind kind) {
  return CorruptsDisk(kind) && kind != FaultKind::kIoError;
}
// True if the target nodes do not run while the fault is active.
constexpr bool StopsNodes(FaultKind kind) {
  return InfoOf(kind).resulting_state >= NodeState::kPaused;
}

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FAULT_KIND_H_
