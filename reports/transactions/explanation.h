// Explains an anomaly of transactions, in sentences and as a picture. Both name
// the transactions T1, T2, ..., and show only the steps that matter.
//
//   Explanation text(&words);
//   text.AddSentence(text.Name(reader), " does not see its own write.");
//   text.Arrow(reader, write_step, reader, read_step, "not seen");
//   Finding finding = text.Finish(Anomaly::kInternal);
#ifndef WR_REPORTS_TRANSACTIONS_EXPLANATION_H_
#define WR_REPORTS_TRANSACTIONS_EXPLANATION_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/transactions/dependency_graph.h"

namespace wringer::reports {

// What an explanation needs to know about a history. All texts are safe to
// print. Each implementation chooses how to number the steps.
class TxnDescriber {
 public:
  struct Link {
    std::size_t from_step = 0;
    std::size_t to_step = 0;
    std::string why{};  // "T2 read x = 1, which T1 wrote"
  };

  virtual ~TxnDescriber() = default;

  // "process 3, line 12"
  virtual std::string OriginText(std::uint32_t txn) const = 0;
  // In ascending order, which is the order in which they were made.
  virtual std::vector<std::size_t> Steps(std::uint32_t txn) const = 0;
  // "read x = 1"
  virtual std::string StepText(std::uint32_t txn, std::size_t step) const = 0;
  virtual std::string KeyName(std::uint32_t key) const = 0;
  // The steps that make `edge`, with only what the history says about them.
  // `from` and `to` are the names of its transactions. REQUIRES:
  // !IsSessionOrRealTime().
  virtual Link LinkOf(const Dependency& edge, Slice from, Slice to) const = 0;
  // Adds the place of the transaction to `lines` or `calls`, and to `at_ns`.
  virtual void AddLocation(std::uint32_t txn, Finding* finding) const = 0;
};

class Explanation {
 public:
  static constexpr std::size_t kWholeTxn = TxnDiagram::kWholeTxn;

  explicit Explanation(const TxnDescriber* words) : describer_(*words) {}

  // "T1" for the first transaction that is named, and so on.
  std::string TxnName(std::uint32_t txn);
  void ShowStep(std::uint32_t txn, std::size_t step);
  // Shows both steps too.
  void AddArrow(std::uint32_t from, std::size_t from_step, std::uint32_t to,
                std::size_t to_step, std::string label,
                TxnDiagram::Arrow::Kind kind = TxnDiagram::Arrow::kWrong);
  template <typename... Parts>
  void AddSentence(const Parts&... parts) {
    sentences_.push_back(absl::StrCat(parts...));
  }
  // Draws `edge`, and returns why its first transaction comes first.
  std::string DrawEdge(const Dependency& edge, bool supports = false);

  // Returns a finding with a sentence for each named transaction, followed by
  // the added sentences. The caller adds the rule that was broken.
  Finding Finish(Anomaly anomaly, std::uint32_t key);

 private:
  std::size_t RowOf(std::uint32_t txn);

  const TxnDescriber& describer_;
  std::vector<std::uint32_t> txns_;                 // by row
  std::vector<std::set<std::size_t>> shown_steps_;  // by row
  std::vector<TxnDiagram::Arrow> arrows_;  // with the steps of `describer_`
  std::vector<std::string> sentences_;
};

// Explains each edge of the cycle, and the orders of writes that it rests on.
// `graph` has their reasons.
Finding ExplainCycle(const Cycle& cycle, const TxnDescriber& words,
                     DependencyGraph* graph);

// True if the cycle is one read that misses a write which had been acknowledged
// before.
bool IsStaleRead(const Cycle& cycle);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_EXPLANATION_H_
