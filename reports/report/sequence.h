// The sequence diagram of a run, as plain data: its messages, log lines and
// faults up to a violation.
#ifndef WR_REPORTS_REPORT_SEQUENCE_H_
#define WR_REPORTS_REPORT_SEQUENCE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/scene/section.h"

namespace wringer::reports {

class History;
struct Finding;

struct SequenceRow {
  enum Kind : std::uint8_t {
    kMessage,
    kLog,    // a line that `from` has written
    kFault,  // it has no lane
    kGap,    // stands for rows that are left out
  };
  Kind kind = kMessage;
  std::int64_t at_ns = 0;
  std::size_t from = 0;  // index into the lanes
  std::size_t to = 0;
  // When the message arrived. Empty: it was lost. Several: it was duplicated.
  std::vector<std::int64_t> arrivals_ns{};
  std::string text{};
  bool in_proof = false;  // it is a part of a violation's proof
  // A heartbeat or a repeat, which the reader can hide.
  bool is_routine = false;
};

struct ReportSequence {
  struct NodeLog {
    std::string node{};
    std::size_t line_count = 0;
    std::vector<SequenceRow> last_lines{};
  };

  std::vector<std::string> proof{};       // the explanation of the violation
  std::vector<ReportSection> sections{};  // what is inferred of a Raft program
  std::vector<std::string> lanes{};
  std::vector<SequenceRow> rows{};         // sorted by time
  std::optional<std::int64_t> until_ns{};  // set if later messages are omitted
  std::vector<NodeLog> logs{};
};

// Has no rows if the history has no messages. It ends with the proof of
// `finding`, which may be null; without a proof at `until_ns`; and without that
// it shows the beginning of the run. Of a long run it has only the end, and the
// surroundings of the proof.
ReportSequence BuildMessageSequence(const History& history,
                                    const Finding* finding,
                                    std::optional<std::int64_t> until_ns);

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_SEQUENCE_H_
