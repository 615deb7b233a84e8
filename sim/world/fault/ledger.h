// The fault ledger: which faults were planned, which fired, and what they did.
//
// A common defect of simulators is a fault that does nothing. So every fault
// has one entry, and the entry of a fault that fired needs evidence: either an
// effect that was counted ("214 messages dropped"), or the reason why there was
// nothing to hit ("n2 was already down"). A fault with neither is idle. A
// campaign fails if a kind of fault fired often and never had an effect.
#ifndef WR_SIM_WORLD_FAULT_LEDGER_H_
#define WR_SIM_WORLD_FAULT_LEDGER_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/scenario/fault_spec.h"

namespace wringer::sim {

struct FaultEffect {
  std::uint64_t count = 0;  // messages, bytes, calls, ...; 0: no effect
  std::string text;         // "3 unsynced log entries lost"
  // Number of writes, name changes and torn sectors lost at a power loss.
  std::uint64_t lost_on_disk = 0;
  // Number of lost synced writes that recovery cannot tell from writes
  // interrupted by a crash: nothing on the disk shows that they had been
  // synced.
  std::uint64_t silent_losses = 0;
  // How long slowed disk requests kept running, or delayed messages blocked
  // their links, after the fault ended.
  Nanos lingered_for = 0;
  // Number of possible disk states. Set only for a power loss that selects the
  // disk state by number (PowerLossChoice::state).
  std::uint64_t crash_states = 0;
  std::string mask_reason;  // why some or all targets could not be hit
  // The fault found no target, or was refused, and `mask_reason` says so. It is
  // not missed if its goal already held, like a crash of a node that is down.
  bool missed = false;
};

enum class FaultVerdict : std::uint8_t {
  kPlanned,    // never fired
  kEffective,  // fired and changed something
  kMasked,     // fired and had nothing to hit
  kIdle,       // fired and had no effect, for no known reason
};
Slice FaultVerdictName(FaultVerdict verdict);

struct LedgerEntry {
  // Until the fault fires, this is the planned fault. When it fires, each role
  // is replaced by the nodes that have the role, so a replay hits the same
  // nodes.
  FaultSpec fault;
  // The nodes that the fault names: ascending, and as text ("n1 | n2 n3").
  std::vector<NodeId> nodes;
  std::string target;
  // The other nodes that use a disk of `nodes`.
  std::vector<NodeId> disk_peers{};
  // How often the trigger occurred before the fault fired.
  std::uint64_t trigger_count = 0;
  // The syscall that was about to be made: "rename db/meta.tmp"; or the
  // function that was being entered. Only if the trigger HoldsThread.
  std::string interrupted_call;
  bool fired = false;
  Nanos fired_at = -1;
  // If it fired before the load, `fired_at` is 0, and this counts from the
  // boot.
  std::optional<Nanos> fired_in_boot;
  Nanos ended_at = -1;  // -1 while in force, or if it never ended
  // The fault acts at one instant: it ends as soon as it has fired.
  bool instantaneous = false;
  FaultEffect effect;

  // True if the step was applied, or its goal already held.
  bool happened() const { return fired && !effect.missed; }

  // True if the fault names the node, or another one with the same disk.
  bool NamesDiskOf(NodeId node) const;

  FaultVerdict verdict() const {
    if (!fired) return FaultVerdict::kPlanned;
    if (effect.count > 0) return FaultVerdict::kEffective;
    return effect.mask_reason.empty() ? FaultVerdict::kIdle
                                      : FaultVerdict::kMasked;
  }
};

struct FaultTally {
  std::uint64_t planned = 0;  // entries of the kind, fired or not
  std::uint64_t fired = 0;
  std::uint64_t effective = 0;
  std::uint64_t masked = 0;
  std::uint64_t idle() const { return fired - effective - masked; }
};

class Ledger {
 public:
  std::vector<LedgerEntry>& entries() { return entries_; }
  const std::vector<LedgerEntry>& entries() const { return entries_; }
  const LedgerEntry* Find(Slice id) const;

  // The entries of the timeline's step `id`: one for each repetition.
  std::vector<const LedgerEntry*> EntriesOf(Slice id) const;

  // Indexed by FaultKind.
  std::array<FaultTally, kFaultKindCount> Tally() const;
  // Returns the kinds that never had an effect, although they fired at least
  // `fired` times when there was something to hit.
  std::vector<FaultKind> KindsWithoutEffect(std::uint64_t fired = 1) const;

 private:
  std::vector<LedgerEntry> entries_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_LEDGER_H_
