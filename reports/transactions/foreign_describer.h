// Describes transactions that another tool recorded, by their lines and values.
#ifndef WR_REPORTS_TRANSACTIONS_FOREIGN_DESCRIBER_H_
#define WR_REPORTS_TRANSACTIONS_FOREIGN_DESCRIBER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reports/transactions/explanation.h"
#include "reports/transactions/foreign_versions.h"

namespace wringer::reports {

// A step is an index in ForeignTxns::steps.
class ForeignTxnDescriber final : public TxnDescriber {
 public:
  explicit ForeignTxnDescriber(const ForeignVersions* versions)
      : versions_(*versions), history_(versions->history()) {}

  std::string OriginText(std::uint32_t txn) const override;
  std::vector<std::size_t> Steps(std::uint32_t txn) const override;
  std::string StepText(std::uint32_t txn, std::size_t step) const override;
  std::string KeyName(std::uint32_t key) const override;
  Link LinkOf(const Dependency& edge, Slice from, Slice to) const override;
  void AddLocation(std::uint32_t txn, Finding* finding) const override;

  Finding Explain(const AnomalousRead& wrong) const;

 private:
  std::string ValueText(std::uint32_t value) const;
  std::string ValueTextAt(std::uint32_t step) const {
    return ValueText(history_.steps[step].value);
  }
  // The reads or the writes of `key` in a transaction.
  std::vector<std::uint32_t> StepsOnKey(std::uint32_t txn, std::uint32_t key,
                                        bool writes) const;
  Link ListLink(const Dependency& edge, Slice from, Slice to) const;
  Link RegisterLink(const Dependency& edge, Slice from, Slice to) const;
  void ExplainOrder(const AnomalousRead& wrong, Explanation* text) const;
  void ExplainLostWrite(const AnomalousRead& wrong, Explanation* text) const;

  const ForeignVersions& versions_;
  const ForeignTxns& history_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_FOREIGN_DESCRIBER_H_
