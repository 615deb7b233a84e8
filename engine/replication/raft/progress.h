// The leader's state for one member.
#ifndef WR_ENGINE_REPLICATION_RAFT_PROGRESS_H_
#define WR_ENGINE_REPLICATION_RAFT_PROGRESS_H_

#include <cstdint>

#include "engine/replication/shipping.h"

namespace wringer::replication::raft {

struct Progress : FollowerProgress {
  std::uint64_t acked_read_round = 0;  // newest round answered (raft.h, rule 3)
  bool recently_active = false;        // answered since the last quorum check
  bool responded = false;              // has answered at least once
  bool lost_data = false;       // lost its disk; its responses do not count
  bool is_spare_voter = false;  // not needed for a quorum (raft.h, rule 11)
  // Identifies the loss of data that the member reported; 0 if not `lost_data`.
  std::uint64_t loss_id = 0;
};

}  // namespace wringer::replication::raft

#endif  // WR_ENGINE_REPLICATION_RAFT_PROGRESS_H_
