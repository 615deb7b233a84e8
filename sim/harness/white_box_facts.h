// What a system can report if the simulator sees inside its nodes, as plain
// data. All of it is optional. sim/verdict judges it.
#ifndef WR_SIM_HARNESS_WHITE_BOX_FACTS_H_
#define WR_SIM_HARNESS_WHITE_BOX_FACTS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/degraded_mode.h"
#include "engine/base/group.h"
#include "engine/base/types.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {

// A violation that an oracle saw while the run went on.
struct OracleViolation {
  Nanos at = 0;
  std::uint64_t event = 0;  // number of the world's event
  NodeId node;
  std::string rule;  // "promise", "state", "one-leader", "lease" ...
  std::string text;  // one sentence with the evidence
  LogIndex entry;    // the log entry that the finding is about; 0: none
  GroupId group = kFirstDataGroup;  // whose log has that entry
  std::string key{};                // the key that it is about; may be empty
  std::uint64_t transaction = 0;    // likewise; 0: none
};

// An idle node holds more of a resource than its data and its settings require.
struct Leak {
  enum class Kind : std::uint8_t {
    kRequests,
    kMessages,  // that wait for the disk
    kLocks,
    kSnapshots,  // partly received
    kSessions,
    kReadViews,
    kMaintenanceWork,  // 1 if a checkpoint or compaction is due
    kFiles,            // of the storage engine
    kUnusedBytes,      // inside those files
    kLogBytes,
    kFibers,
    kTimers,
  };
  NodeId node;
  std::uint32_t group = 0;  // 0: the whole node, or its only group
  Kind kind = Kind::kRequests;
  std::uint64_t amount = 0;
  std::uint64_t limit = 0;
};

// A degraded mode that lasted although its cause had ended.
struct LastingMode {
  NodeId node;
  std::uint32_t group = 0;  // 0: the only group
  DegradedMode mode;
  Nanos from = 0;  // since the load began
  Nanos to = 0;
};

// What the oracles of a run did with one rule.
struct RuleCheckStatus {
  bool checked = false;            // they had something to check
  std::optional<Waiver> waiver{};  // why they stopped checking
};
using RuleCheckStatuses = std::array<RuleCheckStatus, kRuleCount>;  // by Rule

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WHITE_BOX_FACTS_H_
