// Checks whether a register in a foreign history is linearizable, by the zone
// test (zones.h). The test must know which write each read saw. A foreign
// history has no tags, so this works only if no value was written twice. The
// test takes O(n log n) time, however many operations are pending at once.
#ifndef WR_REPORTS_CHECK_FOREIGN_ZONES_H_
#define WR_REPORTS_CHECK_FOREIGN_ZONES_H_

#include <cstdint>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/foreign.h"

namespace wringer::reports {

class ForeignZoneChecker {
 public:
  // `history` must outlive this object and have the model cas-register.
  explicit ForeignZoneChecker(const ForeignHistory& history)
      : history_(history), writer_by_value_(history.values.size(), kNoOp) {}

  enum class Verdict : std::uint8_t {
    kLegal,
    kIllegal,
    // The zone test cannot decide: a value was written twice, the initial value
    // was written again, or a refused compare-and-set shows only which value
    // the register did not have.
    kNotApplicable,
  };
  // `ops`: all operations of one key. Fills `*finding` if the result is
  // kIllegal.
  Verdict Check(const std::vector<OpIndex>& ops, Finding* finding);

 private:
  bool AllValuesWrittenOnce(const std::vector<OpIndex>& ops);
  void ClearWriters(const std::vector<OpIndex>& ops);
  Verdict RunZoneTest(const std::vector<OpIndex>& ops, Finding* finding) const;

  const ForeignHistory& history_;
  // By value: the operation that wrote it.
  std::vector<OpIndex> writer_by_value_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FOREIGN_ZONES_H_
