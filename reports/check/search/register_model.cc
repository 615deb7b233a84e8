#include "reports/check/search/register_model.h"

#include "absl/strings/str_cat.h"

namespace wringer::reports {

RegisterModel::RegisterModel(std::uint64_t initial, const std::string& name) {
  NameValue(initial, name);
}

void RegisterModel::NameValue(std::uint64_t value, const std::string& name) {
  state_names_[StateOf(value)] = name;
}

StateId RegisterModel::StateOf(std::uint64_t value) {
  const auto next = static_cast<StateId>(state_by_value_.size());
  const auto [it, added] = state_by_value_.emplace(value, next);
  if (added) state_names_.emplace_back();
  return it->second;
}

ActionId RegisterModel::Add(const Action& action) {
  const auto next = static_cast<ActionId>(actions_.size());
  const auto [it, added] = action_ids_.emplace(action, next);
  if (added) actions_.push_back(action);
  return it->second;
}

StateId RegisterModel::Step(StateId state, ActionId id) {
  const Action& action = actions_[id];
  if (action.condition == ValueCondition::kIs && state != action.operand)
    return kNoState;
  if (action.condition == ValueCondition::kIsNot && state == action.operand)
    return kNoState;
  return action.resulting_state == kNoState ? state : action.resulting_state;
}

bool RegisterModel::IsReadOnly(ActionId id) const {
  const Action& action = actions_[id];
  return action.resulting_state == kNoState ||
         (action.condition == ValueCondition::kIs &&
          action.resulting_state == action.operand);
}

SequentialModel::Precondition RegisterModel::PreconditionOf(ActionId id) const {
  switch (actions_[id].condition) {
    case ValueCondition::kNone:
      return Precondition::kUnconditional;
    case ValueCondition::kIs:
      return Precondition::kSingleState;
    case ValueCondition::kIsNot:
      break;
  }
  return Precondition::kAny;
}

StateId RegisterModel::RequiredState(ActionId id) const {
  return actions_[id].operand;
}

StateId RegisterModel::ResultingState(ActionId id) const {
  return actions_[id].resulting_state;
}

std::string RegisterModel::StateText(StateId state) const {
  const std::string& name = state_names_[state];
  return name.empty() ? absl::StrCat("value ", state) : name;
}

std::size_t RegisterModel::bytes() const {
  return actions_.size() * 2 * sizeof(Action) + state_names_.size() * 64;
}

}  // namespace wringer::reports
