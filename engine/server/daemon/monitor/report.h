// What real nodes tell each other about themselves, several times a second.
// Reports are not part of replication: no log depends on them.
//
// Format; numbers are varints, and a reader ignores bytes after these fields:
//
//   report: address (bytes) · problem u8 · count, groups · has removal u8
//           [term · index] · version of the users · users (bytes)
//   group:  id · leader · durable index · has health u8 [health]
//   health: tolerance · count, (node · problem u8)
#ifndef WR_ENGINE_SERVER_DAEMON_MONITOR_REPORT_H_
#define WR_ENGINE_SERVER_DAEMON_MONITOR_REPORT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::daemon {

// Why a node does not count toward the fault tolerance of its groups.
enum class Problem : std::uint8_t {
  kNone = 0,
  kSilent = 1,      // the leader gets no reports from it
  kDiskHangs = 2,   // a sync has not returned for a long time
  kDiskFull = 3,    // too little space for writes
  kRecovering = 4,  // it starts, or copies lost data
  kBehind = 5,      // it does not store or execute the log of the leader
};
// The name in metrics, such as "disk_hangs".
Slice NameOf(Problem problem);
// The rest of a sentence about the node, such as "has a disk that hangs".
Slice TextOf(Problem problem);

struct GroupHealth {
  // How many more nodes may fail while the group still serves.
  std::uint32_t tolerated_failures = 0;
  std::map<NodeId, Problem> problems{};  // only members that have one
  bool operator==(const GroupHealth&) const = default;
};

struct GroupReport {
  NodeId leader;     // as far as the sender knows; 0: none
  LogIndex durable;  // the end of the log on the sender's disk
  std::optional<GroupHealth> health{};  // set if the sender leads the group
  bool operator==(const GroupReport&) const = default;
};

struct Report {
  std::string address{};  // where the sender listens for other nodes
  Problem problem = Problem::kNone;
  std::map<GroupId, GroupReport> groups{};
  // Set in the response to a node that is not a member: the sender has executed
  // the log of the first data group up to here. All other fields are then
  // empty.
  std::optional<LogPosition> non_member_at{};
  // The version of the sender's list of users. `users` has the list if the
  // receiver has reported an older version.
  std::uint64_t users_version = 0;
  std::string users{};
  bool operator==(const Report&) const = default;
};

std::string EncodeReport(const Report& report);
// Returns nullopt if the bytes are malformed.
std::optional<Report> DecodeReport(Slice bytes);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_MONITOR_REPORT_H_
