// Helpers that several designs share.
#ifndef WR_SIM_SYSTEMS_KV_DESIGN_COMMON_H_
#define WR_SIM_SYSTEMS_KV_DESIGN_COMMON_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/settings/diagnostics_by_path.h"
#include "sim/scenario/names.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/design/cluster_state.h"
#include "sim/systems/kv/design/design.h"

namespace wringer::sim {

// ---- scenario files ---------------------------------------------------------

// Returns the error 'model "raft" has no such reads: ' followed by `reason`.
InputError UnsupportedReadsError(const Scenario& s, Slice reason, Slice help);
// For models with a log: returns an error if the read level is `quorum`.
InputError CheckLogModelReadLevel(const Scenario& s);
// The result of Design::NeedsEveryNode for models that stop permanently when
// one node fails permanently.
InputError NeedsEveryNodeError(const Scenario& s);
// Warns if the scenario sets a failure detector. For models that use their own
// timeouts instead.
void WarnAboutDetector(const Scenario& s, DiagnosticsByPath* diagnostics);

// Primary-backup: how long the primary may be silent before it is replaced, and
// the key that sets this time.
Design::LeaderTimeout FailoverTimeoutOf(const Scenario& s);

// The nodes in the zone of `node`, ascending; only `node` if it is in no zone.
std::vector<NodeId> RegionOf(const ClusterSpec& cluster, NodeId node);

// ---- leases -----------------------------------------------------------------

inline bool UsesLeaseReads(const Scenario& s) {
  return s.workload.levels.read.kind == ReadLevelSpec::Kind::kLease;
}
// True if reads use leases, and no clock drifts by more than `bound`, even
// under the scenario's faults of this `kind`. Pass kHeal to ignore all faults.
bool LeasesHold(const Scenario& s, Ppm bound, FaultKind kind);

// ---- expectations -----------------------------------------------------------

// An Expectation is one row of a table that says what a design may violate
// under each class of faults (expectation.h). These are the rows of a design
// that loses nothing if its copies are synced: three for the read levels, and
// one for unsynced copies. SelectExpectations selects the rows that apply to a
// scenario.
struct StrictExpectations {
  const Expectation* strong_reads;
  const Expectation* lease_reads;   // reads under a lease
  const Expectation* leader_reads;  // reads at a leader that may be outdated
  const Expectation* unsynced_wal;
};
Design::Expectations SelectExpectations(const StrictExpectations& rows,
                                        const Scenario& s, bool synced);

// ---- nodes that are lost ----------------------------------------------------

inline std::size_t MajorityOf(const std::vector<NodeId>& nodes) {
  return nodes.empty() ? 0 : nodes.size() / 2 + 1;
}
// `nodes` without the lost ones. A node is lost if the others must continue
// without it, for example because it has failed permanently.
std::vector<NodeId> RemainingNodes(std::vector<NodeId> nodes,
                                   const ClusterState& state);
inline bool AnyLost(const std::vector<NodeId>& nodes,
                    const ClusterState& state) {
  return RemainingNodes(nodes, state).size() < nodes.size();
}
// Names the nodes that do not boot because their files are damaged. Nullopt if
// there are none.
std::optional<DetailedWaiver> CorruptNodesWaiver(const ClusterState& state);
// Returns `waiver`, with the parts joined as its detail.
template <typename... Parts>
DetailedWaiver Waive(Waiver waiver, const Parts&... parts) {
  return {waiver, absl::StrCat(parts...)};
}

inline bool WritesWaitForAll(const Scenario& s) {
  return s.workload.levels.write.kind == WriteLevelSpec::Kind::kAll;
}
// For Design::SinglePointOfFailure. Returns an error if the workload's write
// level waits for every replica, and ok() otherwise.
InputError WhyWritesNeedAll(const Scenario& s);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DESIGN_COMMON_H_
