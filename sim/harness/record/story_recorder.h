// Records what the nodes did on the way to a violation, as sentences for its
// story. It watches a second execution of the run, because the violation is
// known only after the first.
#ifndef WR_SIM_HARNESS_RECORD_STORY_RECORDER_H_
#define WR_SIM_HARNESS_RECORD_STORY_RECORDER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/group.h"
#include "reports/history/history.h"
#include "reports/report/run_report.h"
#include "sim/harness/run_observer.h"

namespace wringer::sim {

// What the story is about. Times count from the start of the load.
struct StoryQuery {
  Nanos load_began = 0;  // since the boot
  Nanos from = 0;
  Nanos first_violation_at = 0;  // the first step that breaks a rule
  Nanos until = 0;
  NodeId node{};  // the node that made that step; may be kNoNode
  GroupId group = kFirstDataGroup;
  LogIndex entry{};  // in the log of `group`; 0: none
  std::string key{};
  // The writes and transactions of the story, by tag.
  std::vector<reports::Tag> writes{};
  // Set if a read returned `stale_write`, although `missed_write` was written
  // after it.
  reports::Tag stale_write = 0;
  reports::Tag missed_write = 0;
  std::vector<std::uint64_t> transactions{};  // attempts that oracles name
  Nanos incomplete_move_at = -1;  // when a shard arrived incomplete; -1: never
  // The wrong step miscounts the copies of `entry`.
  bool about_copy_count = false;
  bool about_replica_state = false;  // the data of a replica is wrong
  bool about_shard_move = false;     // a shard move does not end
  bool about_applying = false;       // the wrong step applies `entry`
  // The violation is that something did not happen.
  bool about_missing_progress = false;
};

struct NodeStep {
  Nanos at = 0;
  NodeId node{};       // may be kNoNode
  std::string text{};  // "n2 applies entry 17 of term 3."
  std::string detail{};
};

struct NodeNarrative {
  // What happened to the entry, the key or the transactions of the question.
  std::vector<NodeStep> steps{};
  // Rare events before the first wrong step. They need not be causes.
  std::vector<NodeStep> background_events{};
  // The votes for the last leader before the first wrong step.
  std::vector<NodeStep> votes{};
  std::vector<reports::ReportObservation> observations{};
  std::string explanation{};  // set if `steps` explain the violation
};

// This class sees nothing inside the nodes; a system may derive one that does.
class StoryRecorder : public RunObserver {
 public:
  // Call this after the end of the run. `history` is that of the run.
  virtual NodeNarrative Narrative(const reports::History& /*history*/) const {
    return {};
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RECORD_STORY_RECORDER_H_
