// Finds out what a node would recover if the power failed now: runs the real
// recovery code on a copy of the node's durable disk image, in a small
// simulated world.
//
// This does not change the run: the copy shares only pages that are never
// written, and the small world has its own clock, event queue and digest.
#ifndef WR_SIM_SYSTEMS_KV_RUN_SHADOW_RECOVERY_H_
#define WR_SIM_SYSTEMS_KV_RUN_SHADOW_RECOVERY_H_

#include "absl/status/statusor.h"
#include "engine/fiber/stack_pool.h"
#include "engine/log_store/log_store.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

// Opens the log store of `node` on a copy of the durable contents of
// `original`. Returns the result or the error of recovery. `stacks` may be
// null. Sectors that the node failed to read are also broken in the copy.
// Otherwise recovery could read an old, corrupted log that the node has already
// replaced with a new one.
absl::StatusOr<log_store::RecoveryResult> RecoverShadow(
    NodeId node, SimDisk& original, const log_store::LogStoreOptions& options,
    fiber::StackSlabCache* stacks);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_SHADOW_RECOVERY_H_
