// What a design costs in a year: its downtime and its data loss.
//
// Failures are too rare to simulate a whole year. So the runs measure the
// effect of one failure, and a formula extrapolates to a year:
//
//   outage = failures of all nodes * measured outage of one failure
//          + a year * P(more nodes are down than the design can lose)
//   loss   = the rate at which the disks of all copies of a write fail
//            within the time that one rebuild takes
//
// With a witness, a write has one copy less only while so many nodes are down
// that the majority needs the witness. The loss is weighted by that time.
//
// P is binomial: each node is down for a share p = f r / (1 + f r) of the time,
// if it fails f times a year and is repaired after r years (Trivedi,
// Probability and Statistics with Reliability, Queuing and Computer Science
// Applications, chapter 8).
//
// With several groups, an outage or a loss in any group counts. The formula
// adds up the groups, but never gives more than the result for one group that
// has all nodes.
//
// Error: the formula assumes that nodes fail independently. In data centres a
// large share of failures comes in bursts (Ford et al., Availability in
// Globally Distributed Storage Systems, OSDI 2010), so the second term of
// `outage` is only a lower bound.
#ifndef WR_REPORTS_COMPARE_YEARLY_H_
#define WR_REPORTS_COMPARE_YEARLY_H_

#include <cstdint>
#include <string>

#include "reports/history/slice.h"

namespace wringer::reports {

struct FailureRates {
  double failures_per_year = 0;     // failures of one node per year
  double repair_hours = 0;          // until the node is back
  double disk_losses_per_year = 0;  // lost disks of one node, in a year
  double rebuild_hours = 0;         // until a new disk has all data
};

// Parses a text such as "failures=4,repair=1h,disks=1.57%,rebuild=6h". All four
// values are required, in any order. Returns an error message, or "" on
// success.
std::string ParseRates(Slice text, FailureRates* rates);

// The behaviour of one design in one failure. The values come from
// sim/systems/kv/design, and from runs with one failure each.
struct SingleFailureImpact {
  std::uint32_t nodes = 1;
  std::uint32_t groups = 1;
  std::uint32_t group_size = 1;  // nodes of a group, if there are several
  // Nodes that may fail without an outage.
  std::uint32_t tolerated_failures = 0;
  std::uint32_t copies = 1;  // copies of a write when it is acknowledged
  // One of the nodes has no data; `copies` is the least.
  bool has_witness = false;
  double outage_seconds = 0;  // mean over the runs
  double lost_writes = 0;     // mean over the runs
};

struct YearlyEstimate {
  double outage_seconds = 0;
  double failover_seconds = 0;  // the part that the runs measured
  double lost_writes = 0;       // in failovers
  double disk_losses = 0;       // how often all copies of some write are lost
};
YearlyEstimate EstimateYear(const FailureRates& rates,
                            const SingleFailureImpact& one);

// "99.99943 % (3 min a year without writes, 12.0 s of it failovers); ..."
std::string YearText(const YearlyEstimate& year);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_YEARLY_H_
