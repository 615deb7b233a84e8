// Describes the file that `wringerd export` has written: where the commands of
// each group are, and how the groups have voted in transactions. With the
// summaries of several nodes, `deploy rescue` takes each group from the node
// that has the latest log of it.
//
//   keys = 17
//   index = ORDER                           see IndexLines
//   group = ID TERM ENTRY KEYS OFFSET BYTES
//   vote = TXN GROUP,GROUP COMMANDS         of the group above; COMMANDS in hex
//   incomplete = true                       of the group above
#ifndef WR_ENGINE_SERVER_DAEMON_EXPORT_SUMMARY_H_
#define WR_ENGINE_SERVER_DAEMON_EXPORT_SUMMARY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::daemon {

// Commands that create indexes, such as "create index a on user:* field city".
using IndexCommands = StringSet;

// Returns one line `index = ORDER` for each index, where ORDER is the command
// with C escapes. Backups have these lines, too.
std::string IndexLines(const IndexCommands& indexes);
// Parses the lines that IndexLines writes, and ignores all other lines.
IndexCommands ReadIndexLines(Slice text);

// A group has voted yes in a transaction over several groups.
struct YesVote {
  std::vector<GroupId> groups{};  // all groups in the transaction
  // The group's writes as Redis commands, if it does not know the outcome yet.
  std::string commands{};
};

struct ExportedGroup {
  LogPosition applied{};  // the last log entry that was executed
  std::uint64_t keys = 0;
  std::uint64_t offset = 0;  // file offset of the group's commands
  std::uint64_t bytes = 0;
  std::map<OpId, YesVote> votes{};
  // True if the node may have lost entries after `applied` that it
  // acknowledged.
  bool may_lack_entries = false;
};
using ExportedGroups = std::map<GroupId, ExportedGroup>;

// Returns the writes of transactions in which all groups have voted yes. These
// transactions are committed, even if some groups do not know the outcome yet.
// Append the result after the commands of all groups.
std::string CommittedWrites(const ExportedGroups& groups);

std::string GroupLines(const ExportedGroups& groups);
// Ignores lines of other kinds. Returns nullopt if a line is corrupt.
std::optional<ExportedGroups> ReadGroupLines(Slice text);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_EXPORT_SUMMARY_H_
