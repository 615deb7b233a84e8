// Reduces log lines to templates, so that the logs of different runs can be
// compared. Failure buckets and reports use the templates.
#ifndef WR_SIM_HARNESS_LOGS_LOG_SUMMARY_H_
#define WR_SIM_HARNESS_LOGS_LOG_SUMMARY_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

// Begins the lines that Wringer itself adds to the log of a node.
inline constexpr char kHarnessLinePrefix[] = "[wringer] ";

// Longer lines and crash messages are truncated.
inline constexpr std::size_t kMaxLineBytes = 400;

// Removes what differs between two occurrences of one message: the leading
// timestamp, and every word with a digit, which becomes #. A list of such
// words, with their units and suffixes ("v17-abc"), becomes a single #.
//   "12:00:01 [WRN] n1, n2 lag by 5 ms" -> "[WRN] # lag by #"
std::string LogTemplate(Slice line);

enum class LogLevel : std::uint8_t { kInfo, kWarning, kError };

// Estimates the level from keywords, because log formats differ. It may only
// decide which lines a report highlights.
LogLevel LevelOf(Slice line);

// All lines of one node that have the same template. Times count from the boot.
struct LogEntry {
  NodeId node;
  std::string pattern;
  std::string first_line;  // the first line
  Nanos first_at = 0;
  Nanos last_at = 0;
  std::uint64_t count = 0;
};

// The distinct messages of a run. Its size is bounded: after several thousand
// entries, further templates are ignored.
class LogSummary {
 public:
  void Add(NodeId node, Nanos at, Slice line);

  // The templates of what the node has printed at `since` or later.
  std::vector<std::string> PatternsSince(NodeId node, Nanos since) const;
  // The last `count` templates that the node first printed at `since` or later.
  std::vector<std::string> NewPatternsSince(NodeId node, Nanos since,
                                            std::size_t count) const;
  // Sorted by `first_at`.
  const std::vector<LogEntry>& entries() const { return entries_; }

 private:
  std::vector<LogEntry> entries_;
  std::map<std::pair<NodeId, std::string>, std::size_t> entry_index_by_pattern_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LOGS_LOG_SUMMARY_H_
