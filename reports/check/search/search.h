// Searches for an order of the operations that agrees with their times of call
// and return, and in which every response is correct for the object (model.h).
// The method is called "just-in-time linearization".
//
// Events are processed in time order. Between events the search keeps a set of
// configurations: (state, which pending operations already took effect). When
// an operation returns that has not taken effect, pending operations are
// applied one by one until it has. No operation is applied earlier than
// necessary (Lowe, "Testing for linearizability", 2017). Optimizations:
//   - a configuration has one bit per pending operation, not per operation of
//     the history, so its size does not grow with the history;
//   - pure (read-only) operations take effect as early as possible, which
//     excludes no order;
//   - equal operations of unknown outcome are counted, not distinguished, and
//     dropped when no operation can observe them any more;
//   - the search does not leave a state that a later operation must see
//     (lookahead.h).
// Depth-first search finds a legal order quickly. Breadth-first search bounds
// memory and ends at the shortest illegal prefix. The two alternate in a fixed
// pattern. Budgets count steps and bytes, not time, so the verdict does not
// depend on the machine.
//
// Cost O(n * 2^c * states) for c operations pending at once.
#ifndef WR_REPORTS_CHECK_SEARCH_SEARCH_H_
#define WR_REPORTS_CHECK_SEARCH_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reports/check/search/model.h"

namespace wringer::reports {

struct SearchOp {
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};
  ActionId action = 0;
  std::uint64_t call = 0;
  std::uint64_t ret = kNever;
  // If true, the operation may take effect at any time after its call, or
  // never. `ret` is then ignored.
  bool outcome_unknown = false;
  std::uint32_t source_id = 0;  // the caller's id of the operation
};

struct SearchBudget {
  std::uint64_t steps = 30'000'000;  // model steps tried
  std::size_t bytes = std::size_t{512} << 20;
};

enum class SearchVerdict : std::uint8_t { kLegal, kIllegal, kUndecided };

// Which search engine decides. kLookahead is depth first with lookahead.h.
// kCombined first tries Refute (refute.h), and then alternates between
// kLookahead and breadth first in a fixed pattern.
enum class SearchEngine : std::uint8_t {
  kCombined,
  kDepthFirst,
  kBreadthFirst,
  kLookahead,
};

// Why an operation's response is impossible, if that was found without a
// search.
enum class Refutation : std::uint8_t {
  kNone,
  kNeverWritten,  // no write called before its return makes that state
  kOverwritten,   // its state was permanently replaced before its call
  kMissingWrite,  // it read a string that lacks an acknowledged write
};

struct SearchResult {
  static constexpr std::size_t kMaxStates = 16;

  SearchVerdict verdict = SearchVerdict::kLegal;
  std::uint64_t steps = 0;
  bool by_lookahead = false;  // kLookahead produced this result
  // For kIllegal: the operation (a SearchOp::source_id) whose return no order
  // can explain. An earlier return may be illegal too, if `refutation` is set
  // or the budget was too small to check that. For kUndecided: the furthest
  // return reached.
  std::uint32_t failed_source_id = 0;
  std::uint64_t failed_time = 0;
  // The states the object could be in just before that return, sorted; at most
  // 16. Empty if kLookahead decided. For kLegal by breadth-first search: the
  // possible final states.
  std::vector<StateId> states{};
  // Set if kIllegal was found without a search; `states` is then empty. `proof`
  // lists the contradicting operations in this order: the failing operation,
  // the write that replaced its state (or that it lacks), and the last write
  // that produced its state. The two writes are listed only if they exist.
  Refutation refutation = Refutation::kNone;
  std::vector<std::uint32_t> proof{};
  std::string stop_reason{};  // kUndecided: which limit, and where
};

// Returns the operations called up to `end`. Those that return later become
// `outcome_unknown`, because they may or may not have taken effect by then.
std::vector<SearchOp> PrefixOf(const std::vector<SearchOp>& ops,
                               std::uint64_t end);

// Checks `ops`. The object may start in any of the states `initial`.
SearchResult Search(SequentialModel* model, const std::vector<SearchOp>& ops,
                    const std::vector<StateId>& initial,
                    const SearchBudget& budget,
                    SearchEngine engine = SearchEngine::kCombined);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_SEARCH_H_
