// Prints a comparison as JSON, CSV or Markdown.
#ifndef WR_REPORTS_COMPARE_FORMATS_H_
#define WR_REPORTS_COMPARE_FORMATS_H_

#include <string>

#include "reports/compare/comparison.h"

namespace wringer::reports {

// One document, format "wringer-compare-1":
//
//   format, version, scenario, title, about, command
//   axes: ["storage.engine", ..]   baseline: index in cells
//   needs: ["lost_acks==0", ..]    conditions that a design must meet
//   best: ["write_p99", ..]        measures by which a design is chosen
//   head: the recommendation as a sentence
//   winners: indexes of the cells that no measure has eliminated; see BestCells
//   answers: [{measure, cell, value, against, clear, load}]   see Answer
//   loads: axes that are loads, not designs
//   riskier, refused, left_out, years, tested, notes, guarantee_notes:
//     sentences
//   measures: [{id, title, about, unit, more, relative, worst, blur}]
//     only measures that some run has; for the fields, see MeasureInfo
//   guarantees: [{id, title}]
//   seeds: ["1", ..]               as text, because they have 64 bits
//   ranks: [low, high]   indexes in a cell's sorted values; these two values
//     are the ends of the 95 % confidence interval of the median
//   front: indexes of the cells with the best trade-offs; see Front
//   cells: [{name, labels, command, eligible, risk: sentence,
//            missed: see MissedLimit
//            loses, risk_ranks: see ComparedCell
//            values: {write_p99: [one for each seed; null: none], ..},
//            guarantees: {linearizable: "+.-?", ..}   a sign for each seed:
//              holds, not checked, violated, undecided
//            digests: ["9f3c..", ..], faults: [effective, ..],
//            defects, dead, unmet: {"seed": "why"}, as in ComparedRun}]
// Values are integers: ns, per million, bytes, thousandths, counts.
std::string ComparisonJson(const Comparison& comparison);

// Returns a header row, then one row for each run: axes, seed, digest, defect,
// guarantees (holds, not checked, violated, undecided), measures. A missing
// value gives an empty field.
std::string ComparisonCsv(const Comparison& comparison);

// Returns the recommendation, and a table with one value for each measure and
// cell: the median or the worst run (Spread::figure).
std::string ComparisonMarkdown(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_FORMATS_H_
