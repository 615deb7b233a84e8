#include "reports/check/search/timeline.h"

#include <numeric>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "reports/check/search/write_visibility.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {

Timeline::Timeline(const SequentialModel& model,
                   const std::vector<SearchOp>& ops) {
  AddOps(model, ops);
  SortEvents();
  AssignSlots();
  FindEqualWrites();
}

void Timeline::AddOps(const SequentialModel& model,
                      const std::vector<SearchOp>& ops) {
  const WriteVisibility usefulness(model, ops);
  absl::flat_hash_map<ActionId, std::uint32_t> class_of;
  for (const SearchOp& op : ops) {
    if (op.outcome_unknown && !usefulness.IsObservable(op)) continue;
    const auto index = static_cast<std::uint32_t>(ops_.size());
    Op added{.action = op.action,
             .read_only = model.IsReadOnly(op.action),
             .source_id = op.source_id,
             .ret = op.ret};
    events_.push_back({.time = op.call, .op = index, .is_return = false});
    if (op.outcome_unknown) {
      const auto next = static_cast<std::uint32_t>(classes_.size());
      const auto [it, is_new] = class_of.emplace(op.action, next);
      if (is_new) {
        classes_.push_back({.action = op.action});
        observable_until_.push_back(usefulness.ObservableUntil(op.action));
      }
      added.unknown_class = it->second;
    } else {
      events_.push_back({.time = op.ret, .op = index, .is_return = true});
    }
    ops_.push_back(added);
  }
}

void Timeline::SortEvents() {
  // At equal times calls come before returns. So an operation that is called
  // exactly when another one returns is concurrent with it.
  SortBy(events_,
         [](const Event& a) { return std::tie(a.time, a.is_return, a.op); });
  for (std::size_t i = 0; i < classes_.size(); ++i) {
    const auto dead = absl::c_lower_bound(
        events_, observable_until_[i],
        [](const Event& e, std::uint64_t time) { return e.time < time; });
    classes_[i].unobservable_from =
        static_cast<std::uint32_t>(dead - events_.begin());
  }
  classes_by_expiry_.resize(classes_.size());
  std::iota(classes_by_expiry_.begin(), classes_by_expiry_.end(), 0u);
  absl::c_sort(classes_by_expiry_, [this](std::uint32_t a, std::uint32_t b) {
    return std::tie(classes_[a].unobservable_from, a) <
           std::tie(classes_[b].unobservable_from, b);
  });
}

void Timeline::AssignSlots() {
  std::vector<std::uint32_t> free;
  std::vector<std::uint32_t> last_in_slot;
  for (const Event& event : events_) {
    Op& op = ops_[event.op];
    if (op.unknown_class != kNone) continue;
    if (event.is_return) {
      free.push_back(op.slot);
      continue;
    }
    if (free.empty()) {
      op.slot = slot_count_++;
      last_in_slot.push_back(kNone);
    } else {
      op.slot = free.back();
      free.pop_back();
    }
    op.previous_in_slot = last_in_slot[op.slot];
    last_in_slot[op.slot] = event.op;
  }
}

void Timeline::FindEqualWrites() {
  std::vector<std::uint32_t> order;
  for (std::uint32_t i = 0; i < ops_.size(); ++i) {
    if (ops_[i].unknown_class == kNone && !ops_[i].read_only)
      order.push_back(i);
  }
  absl::c_sort(order, [this](std::uint32_t a, std::uint32_t b) {
    return std::tie(ops_[a].action, ops_[a].ret, a) <
           std::tie(ops_[b].action, ops_[b].ret, b);
  });
  for (std::size_t i = 1; i < order.size(); ++i) {
    if (ops_[order[i]].action == ops_[order[i - 1]].action) {
      ops_[order[i]].earlier_equal_write = order[i - 1];
    }
  }
}

void Cursor::Forward() {
  const Timeline::Event& event = CurrentEvent();
  const Timeline::Op& op = timeline_.ops()[event.op];
  if (op.unknown_class != Timeline::kNone) {
    ++called_count_by_class_[op.unknown_class];
  } else if (event.is_return) {
    pending_[op.slot] = false;
  } else {
    pending_[op.slot] = true;
    op_by_slot_[op.slot] = event.op;
  }
  ++event_;
}

void Cursor::Back() {
  --event_;
  const Timeline::Event& event = CurrentEvent();
  const Timeline::Op& op = timeline_.ops()[event.op];
  if (op.unknown_class != Timeline::kNone) {
    --called_count_by_class_[op.unknown_class];
  } else if (event.is_return) {
    pending_[op.slot] = true;
  } else {
    pending_[op.slot] = false;
    op_by_slot_[op.slot] = op.previous_in_slot;
  }
}

}  // namespace wringer::reports
