// Pure functions that each make a small change to a scenario. The result need
// not be valid: the VariantRunner validates it like a scenario file, and an
// invalid scenario counts as not failing.
#ifndef WR_SIM_TRIAGE_SHRINK_EDITS_H_
#define WR_SIM_TRIAGE_SHRINK_EDITS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/triage/shrink/ddmin.h"

namespace wringer::sim {

// ---- faults ----

// Weaker or simpler forms of one fault, the greatest simplification first.
std::vector<Scenario> WeakerFaults(const Scenario& scenario, std::size_t fault);
// One scenario for each pair of faults that have the same kind, a fixed time
// and a duration. It replaces the pair by one fault that covers both time spans
// and both sets of target nodes.
std::vector<Scenario> MergedFaults(const Scenario& scenario);

// ---- operations ----

Scenario WithOperations(const Scenario& scenario, const Subset& kept);
// Keeps only the operations of these clients (indexes in 0 .. clients - 1).
Scenario WithClients(const Scenario& scenario, const Subset& kept);
// Simpler forms of one operation: a put instead of a delete or cas, or a
// shorter value.
std::vector<Scenario> SimplerOperations(const Scenario& scenario,
                                        std::size_t op);
// Moves the operations of client `from` to client `to`.
Scenario WithClientMerged(const Scenario& scenario, std::uint32_t from,
                          std::uint32_t to);
// Renumbers clients and ids from 1, and keys from 0, without gaps.
Scenario Renumbered(const Scenario& scenario);

// ---- nodes ----

// Removes one replica: later nodes get lower numbers, faults no longer target
// it, and read and write quorums shrink to at most a majority of the copies.
// Returns nullopt if the replica cannot be removed.
std::optional<Scenario> WithoutNode(const Scenario& scenario, NodeId node);

// ---- time ----

// All scheduled times: those of scripted operations and of faults with a fixed
// time, ascending, without duplicates.
std::vector<Nanos> ScheduledTimesOf(const Scenario& scenario);
// Moves all operations and faults at time `from` or later earlier by `by`, and
// shortens the run by the same amount.
Scenario WithTimesShiftedEarlier(const Scenario& scenario, Nanos from,
                                 Nanos by);
// Moves the operations and faults at time `from` to time `to`.
Scenario WithTimeMoved(const Scenario& scenario, Nanos from, Nanos to);
// The time of the last scripted operation, or of the last end of a fault with a
// fixed time, whichever is later.
Nanos LastScheduledTime(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_SHRINK_EDITS_H_
