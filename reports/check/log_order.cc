#include "reports/check/log_order.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "reports/check/facts/value_match.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

struct LogOrderEntry {
  std::uint64_t index = 0;
  std::uint32_t sub = 0;
  OpIndex op = 0;
};

// Sorts the operations by the order that the implementation reports. False if
// it reports no position for an answered operation.
bool SortByReportedOrder(const History& history, OpSpan ops,
                         std::vector<LogOrderEntry>* order) {
  order->reserve(ops.size());
  for (const OpIndex i : ops) {
    const Operation& op = history.op(i);
    if (!op.Writes() && !op.ObservesVersion()) continue;
    if (op.log_position.present()) {
      order->push_back(
          {op.log_position.index, op.log_position.index_in_entry, i});
    } else if (op.outcome == Outcome::kOk) {
      return false;
    }
  }
  const auto before = [](const LogOrderEntry& a, const LogOrderEntry& b) {
    return std::tie(a.index, a.sub, a.op) < std::tie(b.index, b.sub, b.op);
  };
  if (!absl::c_is_sorted(*order, before)) {
    absl::c_sort(*order, before);
  }
  return true;
}

bool IsLegalOrder(const HistoryIndex& index,
                  const std::vector<LogOrderEntry>& order) {
  const History& history = index.history();
  Tag current = kInitialTag;
  OpIndex writer = kNoOp;
  std::uint64_t latest_call = 0;  // of the operations placed so far
  for (const LogOrderEntry& place : order) {
    const Operation& op = history.op(place.op);
    if (op.return_seq < latest_call) return false;
    latest_call = std::max(latest_call, op.call_seq);
    if (op.ObservesVersion()) {
      if (!op.tag_known || op.observed_tag != current) return false;
      if (op.kind == OpKind::kCas && op.expected_tag == current) return false;
      if (!ValueMatches(history, writer, op.found, op.observed_digest)) {
        return false;
      }
      continue;
    }
    if (op.kind == OpKind::kCas && op.expected_tag != current) {
      if (op.outcome == Outcome::kUnknown) continue;  // it had no effect
      return false;
    }
    current = op.op_id;
    writer = place.op;
  }
  return true;
}

// True if both operations belong to one Redis transaction (MULTI). Several
// groups may use the same log index, so this also compares the client and the
// call time.
bool InOneTransaction(const Operation& a, const Operation& b) {
  return a.log_position.index == b.log_position.index && a.client == b.client &&
         a.call_ns == b.call_ns;
}

bool SawWrite(const Operation& read, const Operation& write) {
  if (write.kind == OpKind::kDelete) return !read.found;
  return read.tag_known
             ? read.observed_tag == write.op_id
             : read.found && read.observed_digest == write.written_digest;
}

}  // namespace

MissedOwnWrite FindMissedOwnWrite(const History& history, OpSpan ops) {
  std::vector<LogOrderEntry> inside;
  for (const OpIndex i : ops) {
    const Operation& op = history.op(i);
    const ReportedLogPosition& at = op.log_position;
    const bool in_multi = at.present() && at.index_in_entry > 0 &&
                          at.index_in_entry != ReportedLogPosition::kEndOfEntry;
    if (in_multi && op.outcome == Outcome::kOk) {
      inside.push_back({at.index, at.index_in_entry, i});
    }
  }
  SortBy(inside,
         [](const LogOrderEntry& a) { return std::tie(a.index, a.sub, a.op); });
  OpIndex last = kNoOp;  // the last write so far
  for (const LogOrderEntry& place : inside) {
    const Operation& op = history.op(place.op);
    if (op.Writes()) {
      last = place.op;
    } else if (last != kNoOp && op.ObservesVersion() &&
               InOneTransaction(history.op(last), op) &&
               !SawWrite(op, history.op(last))) {
      return {.read = place.op, .write = last};
    }
  }
  return {};
}

LogOrderVerdict CheckLogOrder(const HistoryIndex& index, OpSpan ops) {
  std::vector<LogOrderEntry> order;
  if (!SortByReportedOrder(index.history(), ops, &order)) {
    return LogOrderVerdict::kPositionMissing;
  }
  if (IsLegalOrder(index, order)) return LogOrderVerdict::kLegal;
  // A write of unknown outcome may have taken effect at a position that was
  // never reported. The reported order is then incomplete, and not wrong.
  for (const OpIndex i : ops) {
    const Operation& op = index.history().op(i);
    if (op.outcome == Outcome::kUnknown && op.Writes() &&
        !op.log_position.present()) {
      return LogOrderVerdict::kPositionMissing;
    }
  }
  return LogOrderVerdict::kIllegal;
}

}  // namespace wringer::reports
