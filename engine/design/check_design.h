// Checks whether the options of a replication model fit together.
#ifndef WR_ENGINE_DESIGN_CHECK_DESIGN_H_
#define WR_ENGINE_DESIGN_CHECK_DESIGN_H_

#include <cstddef>

#include "engine/replication/options.h"
#include "engine/settings/diagnostics_by_path.h"

namespace wringer::settings {

void CheckRaft(const replication::RaftOptions& raft,
               DiagnosticsByPath* diagnostics);
void CheckQuorum(const replication::QuorumOptions& quorum, std::size_t nodes,
                 DiagnosticsByPath* diagnostics);

}  // namespace wringer::settings

#endif  // WR_ENGINE_DESIGN_CHECK_DESIGN_H_
