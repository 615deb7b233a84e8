// Tells the search how an object behaves if operations run one at a time.
// States and actions are numbers.
//
// An action is an operation together with its response ("read -> 3"). Equal
// actions have the same number. A model numbers the states as it reaches them;
// state 0 is the initial state.
#ifndef WR_REPORTS_CHECK_SEARCH_MODEL_H_
#define WR_REPORTS_CHECK_SEARCH_MODEL_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>

namespace wringer::reports {

using StateId = std::uint32_t;
using ActionId = std::uint32_t;

inline constexpr StateId kInitialState = 0;
inline constexpr StateId kNoState = std::numeric_limits<StateId>::max();

class SequentialModel {
 public:
  virtual ~SequentialModel() = default;

  // The state after `action`, or kNoState if the action, with this response, is
  // not possible in `state`.
  virtual StateId Step(StateId state, ActionId action) = 0;

  // True if the action never changes any state. A write is not pure, even if
  // it writes the current value: it may be needed later to restore it.
  virtual bool IsReadOnly(ActionId action) const = 0;

  // How the action depends on the state. kUnconditional: not at all, like a
  // write. kSingleState: it is possible only in state RequiredState(). kAny: in
  // any other way, like an append.
  enum class Precondition : std::uint8_t { kUnconditional, kSingleState, kAny };
  virtual Precondition PreconditionOf(ActionId action) const = 0;
  // REQUIRES: PreconditionOf(action) == kSingleState.
  virtual StateId RequiredState(ActionId action) const = 0;
  // The state that the action always leads to. kNoState for reads, and for
  // actions whose result may depend on the state before.
  virtual StateId ResultingState(ActionId action) const = 0;

  // True if the object is a string, and every write either replaces the string
  // (see ResultingState) or appends to it.
  virtual bool IsAppendOnly() const { return false; }
  // True if appends alone can turn the first string into the second. REQUIRES:
  // IsAppendOnly().
  virtual bool CanAppendTo(StateId, StateId) const { return true; }
  // True if `text` contains the string that the action appends. False if the
  // action is not an append. REQUIRES: IsAppendOnly().
  virtual bool ContainsAppend(ActionId, StateId /*text*/) const {
    return false;
  }

  virtual std::string StateText(StateId state) const = 0;
  // Memory used by the states that have been numbered so far.
  virtual std::size_t bytes() const = 0;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_MODEL_H_
