#include "reports/check/search/refute.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

#include "absl/algorithm/container.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

using Precondition = SequentialModel::Precondition;
using Time = std::uint64_t;  // history time plus one; 0: before the history

// A write that leads to `state`.
struct StateProducer {
  StateId state = kNoState;
  Time call = 0;
  Time ret = 0;
  // Among this write and the earlier-called writes that lead to `state`, the
  // one that returned last.
  const SearchOp* last = nullptr;  // null: the initial state
  Time last_ret = 0;
};

Time NextInstant(Time time) {
  return time == SearchOp::kNever ? time : time + 1;
}

class Refuter {
 public:
  Refuter(const SequentialModel& model, const std::vector<SearchOp>& ops)
      : model_(model), ops_(ops) {}

  // Returns false if the result of some write depends on the previous state.
  bool Prepare(const std::vector<StateId>& initial) {
    for (const StateId state : initial) producers_.push_back({.state = state});
    for (const SearchOp& op : ops_) {
      if (!op.outcome_unknown &&
          model_.PreconditionOf(op.action) == Precondition::kSingleState) {
        readers_.push_back(&op);
      }
      if (model_.IsReadOnly(op.action)) continue;
      const StateId state = model_.ResultingState(op.action);
      if (state == kNoState) return false;
      const Time ret =
          op.outcome_unknown ? SearchOp::kNever : NextInstant(op.ret);
      producers_.push_back({state, NextInstant(op.call), ret, &op, ret});
      if (!op.outcome_unknown) replacers_.push_back(&op);
    }
    SortBy(producers_,
           [](const StateProducer& a) { return std::tie(a.state, a.call); });
    for (std::size_t i = 1; i < producers_.size(); ++i) {
      StateProducer& maker = producers_[i];
      const StateProducer& before = producers_[i - 1];
      if (before.state == maker.state && before.last_ret > maker.last_ret) {
        maker.last = before.last;
        maker.last_ret = before.last_ret;
      }
    }
    return true;
  }

  // The earliest operation that saw a state which no operation had made by
  // then.
  const SearchOp* FindReadOfUnwrittenState() const {
    const SearchOp* earliest = nullptr;
    for (const SearchOp* op : readers_) {
      if (earliest != nullptr && earliest->ret <= op->ret) continue;
      if (LastProducer(*op) == nullptr) earliest = op;
    }
    return earliest;
  }

  // Finds the earliest operation that saw a state which was already permanently
  // replaced. Sets `*reader` to this operation, `*replacer` to the write that
  // replaced the state, and `*maker` to the write that produced the state (null
  // for the initial state).
  bool FindReadOfOverwrittenState(const SearchOp** reader,
                                  const SearchOp** maker,
                                  const SearchOp** replacer) {
    SortBy(readers_, [](auto* op) { return std::pair(op->call, op->ret); });
    SortBy(replacers_, [](auto* op) { return std::pair(op->ret, op->call); });
    *reader = nullptr;
    std::size_t over = 0;
    for (const SearchOp* op : readers_) {
      while (over < replacers_.size() && replacers_[over]->ret < op->call) {
        TrackNewestWrite(replacers_[over++]);
      }
      const StateId seen = model_.RequiredState(op->action);
      const SearchOp* latest =
          newest_ != nullptr && model_.ResultingState(newest_->action) == seen
              ? newest_of_another_state_
              : newest_;
      const StateProducer* made = LastProducer(*op);
      if (latest == nullptr || made == nullptr) continue;
      if (made->last_ret >= NextInstant(latest->call)) continue;
      if (*reader != nullptr && (*reader)->ret <= op->ret) continue;
      *reader = op;
      *maker = made->last;
      *replacer = latest;
    }
    return *reader != nullptr;
  }

 private:
  // Among the writes that were called before `op` returned and produce the
  // state that `op` saw, finds the one called last. Its field `last` is the one
  // that returned last. Null if there is none.
  const StateProducer* LastProducer(const SearchOp& op) const {
    const auto key =
        std::tuple(model_.RequiredState(op.action), NextInstant(op.ret));
    const auto after = absl::c_upper_bound(
        producers_, key, [](const auto& wanted, const StateProducer& maker) {
          return wanted < std::tuple(maker.state, maker.call);
        });
    if (after == producers_.begin()) return nullptr;
    const StateProducer& maker = *(after - 1);
    return maker.state == std::get<0>(key) ? &maker : nullptr;
  }

  // Tracks the write that was called last, and the last one that produces a
  // different state.
  void TrackNewestWrite(const SearchOp* op) {
    const auto later = [](const SearchOp* a, const SearchOp* b) {
      return b == nullptr || a->call > b->call;
    };
    const StateId state = model_.ResultingState(op->action);
    if (newest_ == nullptr) {
      newest_ = op;
    } else if (model_.ResultingState(newest_->action) == state) {
      if (later(op, newest_)) newest_ = op;
    } else if (later(op, newest_)) {
      newest_of_another_state_ = newest_;
      newest_ = op;
    } else if (later(op, newest_of_another_state_)) {
      newest_of_another_state_ = op;
    }
  }

  const SequentialModel& model_;
  const std::vector<SearchOp>& ops_;
  std::vector<StateProducer> producers_;    // by state and call
  std::vector<const SearchOp*> readers_;    // operations that need one state
  std::vector<const SearchOp*> replacers_;  // writes that certainly happened
  const SearchOp* newest_ = nullptr;
  const SearchOp* newest_of_another_state_ = nullptr;
};

// Finds impossible reads of a string that is changed by puts and appends.
//
// The result of a read begins with the string of some put, or with the initial
// string. The puts that match are the "candidates". A write must be visible in
// the result if it was called after all candidates had returned, and was
// answered before the read was called.
class StringRefuter {
 public:
  StringRefuter(const SequentialModel& model, const std::vector<SearchOp>& ops,
                const std::vector<StateId>& initial, std::uint64_t* steps)
      : model_(model), initial_(initial), steps_(*steps) {
    for (const SearchOp& op : ops) {
      if (model.IsReadOnly(op.action)) {
        if (!op.outcome_unknown) reads_.push_back(&op);
        continue;
      }
      if (!op.outcome_unknown) changes_.push_back(&op);
      if (model.ResultingState(op.action) != kNoState) puts_.push_back(&op);
    }
    SortBy(reads_, [](auto* op) { return std::pair(op->ret, op->call); });
    absl::c_sort(changes_, [](const SearchOp* a, const SearchOp* b) {
      return std::tie(b->call, b->ret) < std::tie(a->call, a->ret);
    });
  }

  // Finds the earliest-returning read that lacks a write. Sets `*reader` to the
  // read and `*missing` to the write. Gives up after kMaxSteps.
  bool Run(const SearchOp** reader, const SearchOp** missing) {
    const std::uint64_t most = steps_ + kMaxSteps;
    for (const SearchOp* read : reads_) {
      *missing = FindMissingWrite(*read);
      *reader = read;
      if (*missing != nullptr) return true;
      if (steps_ > most) return false;
    }
    return false;
  }

 private:
  static constexpr std::uint64_t kMaxSteps = 4'000'000;

  const SearchOp* FindMissingWrite(const SearchOp& read) {
    const StateId seen = model_.RequiredState(read.action);
    // The latest return of a put that the read may have seen.
    Time put = 0;
    bool known = absl::c_any_of(initial_, [&](StateId state) {
      return model_.CanAppendTo(state, seen);
    });
    steps_ += puts_.size();
    for (const SearchOp* op : puts_) {
      if (op->call > read.ret ||
          !model_.CanAppendTo(model_.ResultingState(op->action), seen)) {
        continue;
      }
      known = true;
      put = std::max(
          put, op->outcome_unknown ? SearchOp::kNever : NextInstant(op->ret));
    }
    if (!known) return nullptr;            // left to the search
    for (const SearchOp* op : changes_) {  // the newest first
      if (NextInstant(op->call) <= put) break;
      if (op->ret >= read.call) continue;
      ++steps_;
      // If `op` is a put, the read has missed it: `op` was called after all
      // candidates had returned, so it is not a candidate itself.
      const bool is_put = model_.ResultingState(op->action) != kNoState;
      if (is_put || !model_.ContainsAppend(op->action, seen)) return op;
    }
    return nullptr;
  }

  const SequentialModel& model_;
  const std::vector<StateId>& initial_;
  std::uint64_t& steps_;
  std::vector<const SearchOp*> reads_;    // by return
  std::vector<const SearchOp*> changes_;  // answered; the last called first
  std::vector<const SearchOp*> puts_;
};

void ReportRefutation(const SearchOp& failed, Refutation refutation,
                      SearchResult* result) {
  result->verdict = SearchVerdict::kIllegal;
  result->refutation = refutation;
  result->failed_source_id = failed.source_id;
  result->failed_time = failed.ret;
}

}  // namespace

bool RefuteWithoutSearch(const SequentialModel& model,
                         const std::vector<SearchOp>& ops,
                         const std::vector<StateId>& initial,
                         SearchResult* result) {
  result->steps += ops.size();
  if (model.IsAppendOnly()) {
    const SearchOp* reader = nullptr;
    const SearchOp* missing = nullptr;
    StringRefuter refuter(model, ops, initial, &result->steps);
    if (!refuter.Run(&reader, &missing)) return false;
    ReportRefutation(*reader, Refutation::kMissingWrite, result);
    result->proof = {reader->source_id, missing->source_id};
    return true;
  }
  Refuter refuter(model, ops);
  if (!refuter.Prepare(initial)) return false;
  if (const SearchOp* op = refuter.FindReadOfUnwrittenState()) {
    ReportRefutation(*op, Refutation::kNeverWritten, result);
    result->proof = {op->source_id};
    return true;
  }
  const SearchOp* reader = nullptr;
  const SearchOp* maker = nullptr;
  const SearchOp* replacer = nullptr;
  if (!refuter.FindReadOfOverwrittenState(&reader, &maker, &replacer))
    return false;
  ReportRefutation(*reader, Refutation::kOverwritten, result);
  result->proof = {reader->source_id, replacer->source_id};
  if (maker != nullptr) result->proof.push_back(maker->source_id);
  return true;
}

}  // namespace wringer::reports
