// Models a register, a compare-and-set register or a mutex. Every action is an
// optional test of the value and an optional assignment.
#ifndef WR_REPORTS_CHECK_SEARCH_REGISTER_MODEL_H_
#define WR_REPORTS_CHECK_SEARCH_REGISTER_MODEL_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "reports/check/search/model.h"

namespace wringer::reports {

class RegisterModel final : public SequentialModel {
 public:
  // Values are numbers that the caller chooses. Reports print `name` for the
  // initial one.
  RegisterModel(std::uint64_t initial, const std::string& name);

  void NameValue(std::uint64_t value, const std::string& name);

  // An action that requires the value to be `value`.
  ActionId Read(std::uint64_t value) {
    return Add({ValueCondition::kIs, StateOf(value), kNoState});
  }
  // An action that requires a value other than `value`: a refused
  // compare-and-set.
  ActionId ReadAnyExcept(std::uint64_t value) {
    return Add({ValueCondition::kIsNot, StateOf(value), kNoState});
  }
  ActionId Write(std::uint64_t value) {
    return Add({ValueCondition::kNone, kNoState, StateOf(value)});
  }
  ActionId Cas(std::uint64_t expected, std::uint64_t value) {
    const StateId from = StateOf(expected);
    return Add({ValueCondition::kIs, from, StateOf(value)});
  }
  // The state in which the register holds `value`.
  StateId StateOf(std::uint64_t value);

  StateId Step(StateId state, ActionId action) override;
  bool IsReadOnly(ActionId action) const override;
  Precondition PreconditionOf(ActionId action) const override;
  StateId RequiredState(ActionId action) const override;
  StateId ResultingState(ActionId action) const override;
  std::string StateText(StateId state) const override;
  std::size_t bytes() const override;

 private:
  enum class ValueCondition : std::uint8_t { kNone, kIs, kIsNot };
  struct Action {
    ValueCondition condition = ValueCondition::kNone;
    StateId operand = kNoState;
    StateId resulting_state = kNoState;
    bool operator==(const Action&) const = default;
    template <typename H>
    friend H AbslHashValue(H h, const Action& a) {
      return H::combine(std::move(h), a.condition, a.operand,
                        a.resulting_state);
    }
  };

  ActionId Add(const Action& action);

  std::vector<Action> actions_;
  absl::flat_hash_map<Action, ActionId> action_ids_;
  std::vector<std::string> state_names_;  // by state
  absl::flat_hash_map<std::uint64_t, StateId> state_by_value_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_REGISTER_MODEL_H_
