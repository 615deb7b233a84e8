// A comparison as data and as a table for documents.
#ifndef WR_REPORTS_COMPARE_FORMATS_H_
#define WR_REPORTS_COMPARE_FORMATS_H_

#include <string>

#include "reports/compare/comparison.h"

namespace wringer::reports {

// One document, format "wringer-compare-1":
//
//   format, version, scenario, title, about, command
//   axes: ["storage.engine", ..]   baseline: place in cells
//   needs: ["lost_acks==0", ..]    best: ["write_p99", ..]
//   head: the answer as a sentence
//   answers: [{measure, cell, value, against, clear}]   in words
//   loads: axes that are loads, not designs
//   riskier, refused, left_out, years, tested, notes, guarantee_notes:
//     sentences
//   measures: [{id, title, about, unit, more, relative, worst, blur}]
//     only those that some run has; worst: the worst run counts;
//     blur: a difference up to this many per mille is ignored
//   guarantees: [{id, title}]
//   seeds: ["1", ..]               as text: they have 64 bits
//   ranks: [low, high]   of the sorted runs: a 95 % interval of the median
//   front: places in cells
//   cells: [{name, labels, command, eligible, risk: sentence,
//            loses: bits, one for each class of faults
//            values: {write_p99: [one for each seed; null: none], ..},
//            guarantees: {linearizable: "+.-?", ..}   a sign for each seed:
//              holds, not checked, violated, undecided
//            digests: ["9f3c..", ..], faults: [effective, ..],
//            defects: {"seed": "..."}, dead: {"seed": "why"}}]
// Values are integers: ns, per million, bytes, thousandths, counts.
std::string ComparisonJson(const Comparison& comparison);

// A row for each run, a header row first: axes, seed, digest, guarantees
// (holds, not checked, violated, undecided), measures. Empty: no value.
std::string ComparisonCsv(const Comparison& comparison);

// The answer and the table of medians.
std::string ComparisonMarkdown(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_FORMATS_H_
