// The data for playing back a run: the messages between nodes and clients, and
// the log of each node, in memory and on disk. Plain data; times are
// nanoseconds since a moment that the creator of the Scene chooses.
#ifndef WR_REPORTS_SCENE_SCENE_H_
#define WR_REPORTS_SCENE_SCENE_H_

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace wringer::reports {

// Later than any time of a run.
inline constexpr std::int64_t kNoEnd = std::numeric_limits<std::int64_t>::max();

struct SceneMessage {
  // Do not renumber: the HTML page depends on these numbers.
  enum Kind : std::uint8_t {
    kOther = 0,
    kHeartbeat = 1,
    kEntries = 2,    // log entries: `subject_id` is the index, `count` how many
    kAppendAck = 3,  // "I have everything up to `subject_id`"
    kLogMismatch = 4,    // "my log differs from yours"
    kRequest = 5,        // `subject_id` is the operation
    kResponse = 6,       // `subject_id` is the operation
    kRefusal = 7,        // `subject_id` is the operation; the reply is an error
    kVoteRequest = 8,    // `count` is 1 for a trial election (pre-vote)
    kVote = 9,           // `count` as for kVoteRequest
    kVoteRejected = 10,  // `count` as for kVoteRequest
    kSnapshot = 11,
    kStore = 12,  // leaderless: `subject_id` is the write to store
    kStored = 13,
    kValueRequest = 14,
    kValue = 15,   // `subject_id` is the tag of the value; 0: none
    kConfig = 16,  // to or from the config service
    kMove = 17,    // a step of a shard move, sent to a group's log
  };

  std::int64_t sent_ns = 0;
  std::int64_t end_ns = -1;  // when it arrived or was lost, or kNoEnd
  std::uint64_t subject_id = 0;
  std::uint32_t count = 0;
  std::int32_t from = 0;  // index in Scene::participants
  std::int32_t to = 0;
  Kind kind = kOther;
  bool lost = false;
};

struct SceneEvent {
  // Do not renumber: the HTML page depends on these numbers.
  enum Kind : std::uint8_t {
    kRole = 0,     // `a` is replication::Role, `b` the term
    kAppend = 1,   // the log has operation `b` at index `a`, and ends there
    kDurable = 2,  // on disk up to index `a`
    kLogEnd = 3,   // the log ends at `a`
    kLogCompacted = 4,  // entries up to `a` were compacted out of the log
    kDown = 5,          // `a`: 0 the process crashed, 1 power lost, 2 disk lost
    kUp = 6,
    kStoreValue = 7,  // leaderless: the write `b` is stored under key `a`
  };

  std::int64_t at_ns = 0;
  std::uint64_t a = 0;
  std::uint64_t b = 0;
  std::int32_t node = 0;  // index in Scene::participants
  Kind kind = kRole;
};

// Records that the size of a file, or of its synced part, has changed.
struct SceneFile {
  std::int64_t at_ns = 0;
  std::int32_t node = 0;           // index in Scene::participants
  std::string path;                // "/data/000001.log"
  std::int64_t bytes = 0;          // -1: it was removed
  std::int64_t durable_bytes = 0;  // the bytes that survive a power loss
};

// The shards that a group holds from `at_ns` on.
struct SceneShards {
  enum State : std::uint8_t {
    kIncoming = 1,  // the shard is being copied to the group
    kOwned = 2,
    kOutgoing = 3,  // the group does not serve it any more
  };
  struct Range {
    std::string begin;  // the first key
    std::string end;    // excluded; empty: no upper bound
    State state = kOwned;
    bool operator==(const Range&) const = default;
  };
  std::int64_t at_ns = 0;
  std::uint32_t group = 0;
  std::vector<Range> ranges;
};

struct SceneGroup {
  std::uint32_t number = 0;
  std::vector<std::string> nodes;  // at the beginning of the run
};

struct Scene {
  std::vector<std::string> participants;  // "n1", "c2"
  std::vector<SceneMessage> messages;     // sorted by send time
  std::vector<SceneEvent> events;         // by time
  std::vector<SceneFile> files;           // by time; recorded only on request
  std::vector<SceneGroup> groups;         // empty if there is only one
  std::vector<SceneShards> shards;        // by time; empty if `groups` is empty
  // True if messages were left out, because there were too many.
  bool messages_truncated = false;
  // True if nodes do not wait for syncs, so entries shown as on disk may be
  // lost.
  bool may_be_unsynced = false;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_SCENE_SCENE_H_
