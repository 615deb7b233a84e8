// The results of a comparison in words, for the terminal and for the HTML
// page.
#ifndef WR_REPORTS_COMPARE_ANSWER_H_
#define WR_REPORTS_COMPARE_ANSWER_H_

#include <cstddef>
#include <string>
#include <vector>

#include "reports/compare/comparison.h"
#include "reports/compare/statistics.h"

namespace wringer::reports {

// One line of the answer, for one measure of Comparison::best. If only the load
// varies, `cell` is "rises", "falls" or "is equal".
struct Answer {
  std::string measure;    // "write, median"
  std::string cell;       // "lsm"; "all equal" if no design is better
  std::string value;      // "1.2 ms"
  std::string against{};  // "38 % less than btree (34 % to 41 %)"
  bool clear = false;     // Difference::clear(), or the only design
  std::string load{};     // for example "count 1000"; see loads.h
};
std::vector<Answer> AnswersOf(const Comparison& comparison);

struct Advice {
  std::string text;    // for example "Take lsm.", followed by its risks
  std::string only{};  // the name of the design, if it recommends only one
};
// REQUIRES: no axis is a load.
Advice Recommendation(const Comparison& comparison);
// The recommendation, what it costs, and the faults that were not tried.
std::string Headline(const Comparison& comparison);

// Returns "Best trade-offs: a; b. ...", with the designs of Front(). Returns an
// empty string if the load varies, or if Front() has fewer than two designs or
// all of SafestCells().
std::string TradeOffs(const Comparison& comparison);

// Describes the cells (designs) that cannot be recommended, each with the
// reason.
std::vector<std::string> RefusedCells(const Comparison& comparison);

// Cells that meet the conditions, but may lose acknowledged writes under faults
// that the safest cells survive. Gives the risk and the gain of each.
std::vector<std::string> RiskierCells(const Comparison& comparison);

// For example "Medians of 8 runs; of losses and outages the worst run".
std::string FiguresTitle(const Comparison& comparison);

// Sentences that say whether all cells ran under equal conditions, and what
// this number of runs can show.
std::vector<std::string> FairnessOf(const Comparison& comparison);

// Returns the measures for which at least one run has a value.
std::vector<Measure> MeasuresShown(const Comparison& comparison);
// Returns the guarantees to show in the table: those that are violated or
// undecided in some run, and those that were tested for only some designs.
std::vector<std::size_t> GuaranteesShown(const Comparison& comparison);
// Sentences about the guarantees that are not in the table. There is at most
// one sentence for each of three cases: held in every run, held in the runs
// that tested them, tested in no run. The third sentence omits the guarantees
// about scans and transactions.
std::vector<std::string> GuaranteeNotes(const Comparison& comparison);

// The number of runs of `cell` in which `guarantee` has this `state`.
std::size_t RunsWith(const ComparedCell& cell, std::size_t guarantee,
                     GuaranteeState state);
// Returns a text such as "violated in 2", "undecided in 1", "holds", "not
// checked", or "holds in 4 of 6" (the other runs did not test the guarantee).
std::string GuaranteeText(const ComparedCell& cell, std::size_t guarantee);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_ANSWER_H_
