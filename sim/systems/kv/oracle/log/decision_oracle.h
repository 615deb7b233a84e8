// Rules that hold across groups. A transaction takes effect in all its groups
// or in none, and any other request in one group only.
//
//   decision  all groups of a transaction carry out the same decision. Pins of
//             queries do not count, because they write nothing
//   once      no request changes a key in two groups. This could happen if the
//             reply is lost, the key moves, and the client retries the request
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_DECISION_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_DECISION_ORACLE_H_

#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "engine/wire/messages.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

// One instance checks the replicas of all groups.
class DecisionOracle final : public Oracle {
 public:
  explicit DecisionOracle(FindingLog* log) : findings_(log) {}

  void OnApplied(const replica::EntryApplied& applied) override;
  void OnSilentLoss(NodeId) override { TurnOff(Waiver::kSilentLoss); }
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }

  std::uint64_t transactions_checked() const { return decisions_.size(); }

 private:
  void TurnOff(Waiver why) {
    applied_is_final_ = false;
    findings_->TurnOff({Rule::kDecision}, why);
  }

  // Identifies an entry across groups. The position is not enough, because two
  // groups may have different entries at the same position.
  struct Effect {
    LogPosition position;
    std::uint64_t state_digest = 0;
    bool operator==(const Effect&) const = default;
  };
  void CheckTransaction(const replica::EntryApplied& applied,
                        const wire::CommandView& command);
  void CheckAtMostOnce(const replica::EntryApplied& applied,
                       const wire::CommandView& command);

  // False after a loss of data: an executed entry may then be replaced, so both
  // checks end.
  bool applied_is_final_ = true;
  FindingLog* const findings_;
  // For each transaction, whether it was committed. Never iterated.
  absl::flat_hash_map<std::uint64_t, bool> decisions_;
  absl::flat_hash_set<std::uint64_t> pins_;
  // Keyed by operation id, which stays the same when a request is retried in
  // another group; its request number does not. Never iterated.
  absl::flat_hash_map<std::uint64_t, Effect> effects_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_DECISION_ORACLE_H_
