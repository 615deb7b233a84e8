#include "sim/world/fault/ledger.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {

Slice FaultVerdictName(FaultVerdict verdict) {
  switch (verdict) {
    case FaultVerdict::kPlanned:
      return "planned";
    case FaultVerdict::kEffective:
      return "effective";
    case FaultVerdict::kMasked:
      return "masked";
    case FaultVerdict::kIdle:
      return "idle";
  }
  return "?";
}

const LedgerEntry* Ledger::Find(Slice id) const {
  for (const LedgerEntry& entry : entries_) {
    if (Slice(entry.fault.id) == id) return &entry;
  }
  return nullptr;
}

std::vector<const LedgerEntry*> Ledger::EntriesOf(Slice id) const {
  // The plan lists the repetitions "blip.2", "blip.3" right after "blip".
  std::vector<const LedgerEntry*> found;
  for (const LedgerEntry* entry = Find(id);
       entry != nullptr && entry != entries_.data() + entries_.size();
       ++entry) {
    if (!found.empty() &&
        entry->fault.id != absl::StrCat(id, ".", found.size() + 1)) {
      break;
    }
    found.push_back(entry);
  }
  return found;
}

bool LedgerEntry::NamesDiskOf(NodeId node) const {
  return absl::c_linear_search(nodes, node) ||
         absl::c_linear_search(disk_peers, node);
}

std::array<FaultTally, kFaultKindCount> Ledger::Tally() const {
  std::array<FaultTally, kFaultKindCount> tally{};
  for (const LedgerEntry& entry : entries_) {
    FaultTally& kind = tally[std::size_t(entry.fault.kind)];
    ++kind.planned;
    if (!entry.fired) continue;
    ++kind.fired;
    if (entry.verdict() == FaultVerdict::kEffective) ++kind.effective;
    if (entry.verdict() == FaultVerdict::kMasked) ++kind.masked;
  }
  return tally;
}

std::vector<FaultKind> Ledger::KindsWithoutEffect(std::uint64_t fired) const {
  std::vector<FaultKind> result;
  const auto tally = Tally();
  for (std::size_t i = 0; i < tally.size(); ++i) {
    if (tally[i].effective == 0 && tally[i].idle() >= fired) {
      result.push_back(FaultKind(i));
    }
  }
  return result;
}

}  // namespace wringer::sim
