#include "reports/check/search/lookahead.h"

#include <tuple>

#include "absl/algorithm/container.h"

namespace wringer::reports {

Lookahead::Lookahead(const SequentialModel& model, const Timeline& timeline)
    : model_(model),
      return_event_by_op_(timeline.ops().size(), Timeline::kNone) {
  std::vector<std::uint32_t> calls(timeline.ops().size(), 0);
  const auto& events = timeline.events();
  for (std::uint32_t i = 0; i < events.size(); ++i) {
    (events[i].is_return ? return_event_by_op_ : calls)[events[i].op] = i;
  }
  kind_ = model.IsAppendOnly() ? Kind::kString : Kind::kRegister;
  for (std::uint32_t i = 0; i < timeline.ops().size(); ++i) {
    const Timeline::Op& op = timeline.ops()[i];
    const StateId made = model.ResultingState(op.action);
    if (!op.read_only && made != kNoState) writers_.push_back({made, calls[i]});
    if (!op.read_only && made == kNoState && !model.IsAppendOnly()) {
      kind_ = Kind::kUnknown;  // the new state depends on the old one
      return;
    }
    const bool needs = op.unknown_class == Timeline::kNone &&
                       model.PreconditionOf(op.action) ==
                           SequentialModel::Precondition::kSingleState;
    if (needs) {
      readers_.push_back(
          {model.RequiredState(op.action), calls[i], return_event_by_op_[i]});
    }
  }
  const bool by_state = IsRegister();
  const auto order = [by_state](const auto& a, const auto& b) {
    return std::tuple(by_state ? a.state : 0, a.call) <
           std::tuple(by_state ? b.state : 0, b.call);
  };
  absl::c_sort(readers_, order);
  absl::c_sort(writers_, order);
  first_returning_reader_.resize(readers_.size());
  for (std::size_t i = readers_.size(); i-- > 0;) {
    first_returning_reader_[i] = static_cast<std::uint32_t>(i);
    if (i + 1 == readers_.size()) continue;
    const std::uint32_t later = first_returning_reader_[i + 1];
    const bool comparable =
        !by_state || readers_[i + 1].state == readers_[i].state;
    if (comparable && readers_[later].ret < readers_[i].ret) {
      first_returning_reader_[i] = later;
    }
  }
}

bool Lookahead::IsStateNeededLater(StateId state, std::uint32_t event) const {
  const auto before = [](const auto& item, const auto& key) {
    return std::tuple(item.state, item.call) < key;
  };
  const auto key = std::tuple(state, event);
  const auto demand = absl::c_lower_bound(readers_, key, before);
  if (demand == readers_.end() || demand->state != state) return false;
  const auto place = static_cast<std::size_t>(demand - readers_.begin());
  const std::uint32_t ret = readers_[first_returning_reader_[place]].ret;
  const auto supply = absl::c_lower_bound(writers_, key, before);
  return supply == writers_.end() || supply->state != state ||
         supply->call > ret;
}

const Lookahead::StateReader* Lookahead::NextReader(std::uint32_t event) const {
  const auto demand = absl::c_lower_bound(
      readers_, event,
      [](const StateReader& d, std::uint32_t e) { return d.call < e; });
  if (demand == readers_.end()) return nullptr;
  const auto place = static_cast<std::size_t>(demand - readers_.begin());
  return &readers_[first_returning_reader_[place]];
}

bool Lookahead::RestoredBetween(std::uint32_t from, std::uint32_t to,
                                StateId wanted) const {
  auto supply = absl::c_lower_bound(
      writers_, from,
      [](const StateWriter& s, std::uint32_t e) { return s.call < e; });
  for (; supply != writers_.end() && supply->call < to; ++supply) {
    if (model_.CanAppendTo(supply->state, wanted)) return true;
  }
  return false;
}

}  // namespace wringer::reports
