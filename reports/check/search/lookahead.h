// Looks ahead in the history, so that the search does not leave a state that a
// later operation needs.
//
// Suppose that a later operation must see the current state, and that no
// pending or later operation can restore this state in time. Then the search
// must not leave the state. Without this rule, the search notices its mistake
// only when that operation returns, after trying every order of the operations
// in between.
//
// This works for two kinds of objects: registers, in which every write leads to
// one known state, and strings that grow by appends. For other objects it has
// no effect.
#ifndef WR_REPORTS_CHECK_SEARCH_LOOKAHEAD_H_
#define WR_REPORTS_CHECK_SEARCH_LOOKAHEAD_H_

#include <cstdint>
#include <vector>

#include "reports/check/search/model.h"
#include "reports/check/search/timeline.h"

namespace wringer::reports {

class Lookahead {
 public:
  // An answered operation that is possible only in one state, such as a read.
  struct StateReader {
    StateId state = kNoState;
    std::uint32_t call = 0;  // `call` and `ret` are event indexes
    std::uint32_t ret = 0;
  };

  Lookahead(const SequentialModel& model, const Timeline& timeline);

  bool IsRegister() const { return kind_ == Kind::kRegister; }
  bool IsString() const { return kind_ == Kind::kString; }

  // True if an operation called at `event` or later needs `state`, and returns
  // before any later write of `state` is called. REQUIRES: IsRegister().
  bool IsStateNeededLater(StateId state, std::uint32_t event) const;

  // Among the operations called at `event` or later that need a state, returns
  // the one that returns first, or null. REQUIRES: IsString().
  const StateReader* NextReader(std::uint32_t event) const;
  // The event at which operation `op` returns.
  std::uint32_t ReturnOf(std::uint32_t op) const {
    return return_event_by_op_[op];
  }
  // True if an operation called in events [from, to) replaces the whole string
  // with a prefix of `wanted`.
  bool RestoredBetween(std::uint32_t from, std::uint32_t to,
                       StateId wanted) const;

 private:
  enum class Kind : std::uint8_t { kUnknown, kRegister, kString };
  struct StateWriter {
    StateId state = kNoState;
    std::uint32_t call = 0;
  };

  const SequentialModel& model_;
  Kind kind_ = Kind::kUnknown;
  std::vector<std::uint32_t> return_event_by_op_;  // by operation
  // register: by state and call; string: by call.
  std::vector<StateReader> readers_;
  // For each index i of readers_, the index of the demand that returns first
  // among those from i on (register: only demands for the same state).
  std::vector<std::uint32_t> first_returning_reader_;
  std::vector<StateWriter> writers_;  // the writes, sorted like readers_
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_LOOKAHEAD_H_
