// What a history proves about a set, a counter or a queue. The checks of
// simulated runs (reports/exchanges) and of Jepsen's files
// (reports/transactions/collections.h) both use these models, and only decide
// which anomalies are violations and how to describe them.
//
// The models follow Jepsen's set-full, counter and total-queue checkers.
#ifndef WR_REPORTS_CHECK_FACTS_COLLECTIONS_H_
#define WR_REPORTS_CHECK_FACTS_COLLECTIONS_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/types/span.h"
#include "reports/history/history.h"

namespace wringer::reports {

// An index into the calls that a model was given.
using CallIndex = std::size_t;
inline constexpr CallIndex kNoCall = std::numeric_limits<CallIndex>::max();

struct CollectionCall {
  enum class Kind : std::uint8_t {
    kAdd,   // or enqueue
    kRead,  // of a queue: a drain
    kDequeue,
  };
  Kind kind = Kind::kAdd;
  Outcome outcome = Outcome::kUnknown;
  // Positions in the order of events. `ret` counts only if the outcome is ok.
  std::uint64_t call = 0;
  std::uint64_t ret = 0;
  // A final read of a set must have every element, and a final call on a queue
  // has left it empty. A final add comes too late for the final reads.
  bool is_final = false;
  // The element of an add, or those that the call returned, as canonical text.
  std::vector<std::string> elements{};
  std::int64_t number = 0;  // of a counter: the delta, or the sum that was read

  bool ok() const { return outcome == Outcome::kOk; }
};
// In the order of `call`.
using CollectionCalls = absl::Span<const CollectionCall>;

struct ElementAnomaly {
  enum class Kind : std::uint8_t {
    kPhantom,    // `call` returned an element that nobody had added
    kDirty,      // ... whose `add` was refused
    kDuplicate,  // ... that was dequeued more often than it was enqueued
    kLost,       // the final `call` lacks it
    kStale,      // another read lacks it, but `evidence` had returned before
  };
  Kind kind;
  std::string element;
  CallIndex call = kNoCall;
  CallIndex add = kNoCall;
  // The first response that showed the element. For a set, that may be `add`.
  CallIndex evidence = kNoCall;
};

struct SetAnalysis {
  struct Element {
    CallIndex add;
    CallIndex evidence;
    // The last timed read without it, or kNoCall.
    CallIndex last_read_missing_it;
  };
  std::vector<Element> present_elements;  // acknowledged or read
  // At most one for each element, and then one for each stale read.
  std::vector<ElementAnomaly> anomalies;
};

struct SetOptions {
  // The system was idle before the final reads. So an add with an unknown
  // outcome is in all of them or in none.
  bool converged = false;
  // For each call, whether it counts for `last_read_missing_it`. Empty: none
  // does.
  std::vector<bool> is_timed_call{};
};

// Takes O(reads * elements) time.
SetAnalysis AnalyzeSet(CollectionCalls calls, const SetOptions& options = {});

struct SumRange {
  absl::int128 low = 0;
  absl::int128 high = 0;
  bool Has(absl::int128 sum) const { return sum >= low && sum <= high; }
};

struct CounterRead {
  CallIndex call;
  // The sums of any adds that were called before the read returned.
  SumRange possible_sums;
  // Those that include every add acknowledged before the read was called.
  SumRange fresh_sums;
};

// The successful reads of a counter that starts at 0, by their return.
std::vector<CounterRead> AnalyzeCounter(CollectionCalls calls);

struct QueueAnalysis {
  std::size_t dequeued_count = 0;       // with duplicates
  CallIndex last_final_call = kNoCall;  // the last final call
  // The elements acknowledged before that call that were never dequeued.
  std::size_t missing_count = 0;
  // The calls with an unknown outcome that may have taken them: a dequeue one
  // element, and a drain any number.
  std::size_t unknown_dequeues = 0;
  std::size_t unknown_drains = 0;
  // Has kLost only if the unknown dequeues cannot explain all missing elements.
  std::vector<ElementAnomaly> anomalies;
};

// The order of elements is not checked.
QueueAnalysis AnalyzeQueue(CollectionCalls calls);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FACTS_COLLECTIONS_H_
