// Prints a comparison as JSON, CSV or Markdown.
#ifndef WR_REPORTS_COMPARE_FORMATS_H_
#define WR_REPORTS_COMPARE_FORMATS_H_

#include <string>

#include "reports/compare/comparison.h"

namespace wringer::reports {

// One document, format "wringer-compare-2":
//
//   format, version, scenario, title, about, command
//   axes: ["storage.engine", ..]   baseline, curve_axis: see Comparison
//   needs: ["lost_acks==0", ..]    conditions that a design must meet
//   best: ["write_p99", ..]        measures by which a design is chosen
//   head: the recommendation as a sentence; may be empty
//   risks, refused, left_out, years, tested, warnings, notes: sentences
//   measures: [{id, title, about, unit, more, worst}]
//     only measures that some run has; for the fields, see MeasureInfo
//   guarantees: [{id, title}]
//   seeds: ["1", ..]               as text, because they have 64 bits
//   rows: [{title, measure, guarantee, short, texts, failed}]   the table; the
//     two ids may be empty, and the two lists have one item for each cell
//   cells: [{name, labels, command, eligible, risk, position, curve,
//            recommended: true if it is the only choice for its load,
//            bottleneck: the id of a measure, or "",
//            figures: {write_p99: the median or the worst run, or null, ..},
//            values: {write_p99: [one for each seed; null: none], ..},
//            guarantees: {linearizable: "+.-?", ..}   a sign for each seed:
//              holds, not checked, violated, undecided
//            digests: ["9f3c..", ..], faults: [effective, ..],
//            defects, dead, unmet: {"seed": "why"}, as in ComparedRun,
//            timelines: [{period_ns, reads, writes,   of the first 16 seeds
//                         faults: [{text, from_ns, to_ns}]}]}]
// Values are integers: ns, per million, bytes, thousandths, counts.
std::string ComparisonJson(const Comparison& comparison);

// Returns a header row, then one row for each run: axes, seed, digest, defect,
// guarantees (holds, not checked, violated, undecided), measures. A missing
// value gives an empty field.
std::string ComparisonCsv(const Comparison& comparison);

// Returns the table, in full if `verbose`, and the sentences about it.
std::string ComparisonMarkdown(const Comparison& comparison, bool verbose);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_FORMATS_H_
