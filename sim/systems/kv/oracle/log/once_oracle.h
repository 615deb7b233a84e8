// Each request of a client changes the data at most once, however often it is
// sent: the network may deliver it twice, and a client sends it again when no
// response came, often to a new leader.
//
//   once  a replica never executes two entries of the same (client, request)
//         that both have an effect
//
// A request may take effect again on a replica that never executed the first
// entry, because an old primary did not replicate it. So the entries are
// compared along each replica's own history (lineage_oracle.h).
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_ONCE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_ONCE_ORACLE_H_

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sim/systems/kv/oracle/log/lineage_oracle.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class OnceOracle final : public Oracle {
 public:
  // REQUIRES: `lineage` gets each entry before this oracle does.
  OnceOracle(const LineageOracle* lineage, FindingLog* log)
      : lineage_(lineage), findings_(log) {}

  void OnApplied(const replica::EntryApplied& applied) override;

  std::uint64_t requests_checked() const { return requests_checked_; }

 private:
  // An entry that changed the data, and the number of its request.
  struct Effect {
    RequestSeq seq;
    LineageOracle::EntryId entry_id = 0;
  };

  const LineageOracle* const lineage_;
  FindingLog* const findings_;
  // Indexed by LineageOracle::EntryId: whether the entry is in effects_. All
  // replicas execute the same entries, so most calls of OnApplied return early.
  std::vector<bool> entry_recorded_;
  // For each client, sorted by `seq`. The map is never iterated.
  absl::flat_hash_map<ClientId, std::vector<Effect>> effects_;
  std::uint64_t requests_checked_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_ONCE_ORACLE_H_
