// Consistency levels of writes and reads, shared by all replication models.
//
// A request names the level it asks for. Every reply names the level that was
// delivered, and the consistency checks use the level in the reply.
#ifndef WR_ENGINE_WIRE_LEVELS_H_
#define WR_ENGINE_WIRE_LEVELS_H_

#include <cstdint>
#include <string>

#include "engine/base/types.h"

namespace wringer::wire {

// Which nodes must hold a write before it is acknowledged.
enum class WriteLevelKind : std::uint8_t {
  kMem = 0,     // in the memory of one node
  kOs = 1,      // in the page cache of one node; of W owners if leaderless
  kLocal = 2,   // synced on one node
  kCopies = 3,  // synced on `copies` nodes; "k(n)" in scenarios
  kQuorum = 4,  // synced on a majority, or on W of N owners if leaderless
  // Synced on all voters that store data (Raft), on all in-sync replicas
  // (primary-backup), or on all owners (leaderless).
  kAll = 5,
  kAny = 6,  // on any node, even one that only keeps a hint
};

// How a read makes sure that its result is recent enough.
enum class ReadLevelKind : std::uint8_t {
  kLocal = 0,    // no check: may be stale
  kSession = 1,  // not older than the session's token
  kBounded = 2,  // at most `max_staleness` old
  kLeader = 3,   // a node that believes it is the leader answers
  kLease = 4,    // a leader with a valid lease answers
  kQuorum = 5,   // the newest of the responses of R replicas
  kStrong = 6,   // linearizable: confirmed by a message round trip
};

// Which replicas may answer reads of level kLease.
enum class LeaseReader : std::uint8_t {
  kLeader,
  kOneReplica,  // the last replica of a replication chain
  kAnyReplica,
};

struct WriteLevel {
  WriteLevelKind kind = WriteLevelKind::kLocal;
  std::uint32_t copies = 0;  // kCopies only
  bool operator==(const WriteLevel&) const = default;
};

struct ReadLevel {
  ReadLevelKind kind = ReadLevelKind::kLocal;
  Nanos max_staleness = 0;  // kBounded only
  bool operator==(const ReadLevel&) const = default;
};

// Returns "k(2)", "strong", "bounded(50ms)": the notation of scenarios.
std::string LevelName(const WriteLevel& level);
std::string LevelName(const ReadLevel& level);

}  // namespace wringer::wire

#endif  // WR_ENGINE_WIRE_LEVELS_H_
