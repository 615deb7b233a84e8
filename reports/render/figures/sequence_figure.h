// Draws a sequence diagram as SVG: a lane for each party, and a row for each
// message, log line or fault. An arrow begins in the row in which its message
// was sent, and ends between the rows where it arrived.
//
// Rows are spaced by their order, not by their time.
#ifndef WR_REPORTS_RENDER_FIGURES_SEQUENCE_FIGURE_H_
#define WR_REPORTS_RENDER_FIGURES_SEQUENCE_FIGURE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wringer::reports {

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
  bool marked = false;  // it is a part of a violation's proof
};

// Returns a <figure> with its styles. It opens scrolled to its last row.
// REQUIRES: the rows are sorted by time.
std::string SequenceFigure(const std::vector<std::string>& lanes,
                           const std::vector<SequenceRow>& rows);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_FIGURES_SEQUENCE_FIGURE_H_
