#include "reports/transactions/foreign_versions.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {

absl::Status ForeignVersions::InferVersions() {
  const auto count = static_cast<std::uint32_t>(history_.txns.size());
  key_uses_.resize(history_.keys.size());
  longest_reads_.resize(history_.keys.size());
  checked_element_counts_.resize(history_.keys.size());
  for (std::uint32_t i = 0; i < count; ++i) {
    if (absl::Status status = AddWrites(i); !status.ok()) return status;
  }
  history_.is_list_append ? FindLongestLists() : FindInitialValues();
  key_uses_.assign(history_.keys.size(), {});
  for (std::uint32_t i = 0; i < count; ++i) AddReads(i);
  if (history_.is_list_append &&
      history_.real_time_source != RealTimeSource::kUnknown) {
    FindLostWrites();
  }
  FindCommitted();
  return absl::OkStatus();
}

ForeignVersions::Write ForeignVersions::WriteOf(std::uint32_t key,
                                                std::uint32_t value) const {
  const auto found = writes_.find(PackPair(key, value));
  return found == writes_.end() ? Write() : found->second;
}

absl::Span<const std::uint32_t> ForeignVersions::ListOf(
    std::uint32_t step) const {
  if (step == kNoStep) return {};
  return absl::MakeConstSpan(history_.elements)
      .subspan(history_.steps[step].first_element,
               history_.steps[step].element_count);
}

ForeignVersions::KeyUse& ForeignVersions::UseOf(std::uint32_t txn,
                                                std::uint32_t key) {
  KeyUse& use = key_uses_[key];
  if (use.txn != txn) {
    use.txn = txn;
    use.read = kNoStep;
    use.write_steps.clear();
  }
  return use;
}

// A client may repeat a transaction that failed, with the same values. A read
// of such a value counts as one of the try that did not fail.
absl::Status ForeignVersions::AddWrites(std::uint32_t txn) {
  const ForeignTxn& own = history_.txns[txn];
  const bool failed = own.outcome == Outcome::kFail;
  for (std::uint32_t i = own.first_step; i < own.first_step + own.step_count;
       ++i) {
    const TxnStep& step = history_.steps[i];
    if (step.kind == TxnStep::Kind::kRead) continue;
    const auto refuse = [&](Slice why) {
      return LineError(
          own.line,
          absl::StrCat(PrintableText(history_.values.Text(step.value)),
                       " was written to ",
                       PrintableText(history_.keys.Text(step.key)), why,
                       "; use a unique value for each write to a key"));
    };
    if (!history_.is_list_append &&
        step.value == history_.initial_value.value_or(0)) {
      if (failed) continue;
      return refuse(", but is also its initial value");
    }
    KeyUse& use = UseOf(txn, step.key);
    Write write{{txn, i}};
    if (!use.write_steps.empty()) {
      write.previous_write_step = use.write_steps.back();
      Write& before = writes_[PackPair(
          step.key, history_.steps[write.previous_write_step].value)];
      if (before.txn == txn) before.is_final_write = false;
    }
    use.write_steps.push_back(i);
    const auto [other, is_new] =
        writes_.try_emplace(PackPair(step.key, step.value), write);
    if (is_new || failed) continue;
    if (history_.txns[other->second.txn].outcome != Outcome::kFail) {
      return refuse(" twice, so reads of it are ambiguous");
    }
    other->second = write;
  }
  return absl::OkStatus();
}

// A register starts as nil. But if no read returns nil, the first value that
// was read and never written can only be the initial one, or garbage.
void ForeignVersions::FindInitialValues() {
  initial_values_.assign(history_.keys.size(),
                         history_.initial_value.value_or(kNoStep));
  if (history_.initial_value) return;
  for (const TxnStep& step : history_.steps) {
    if (step.kind != TxnStep::Kind::kRead || !step.value_known) continue;
    std::uint32_t& initial = initial_values_[step.key];
    if (step.value == 0 ||
        (initial == kNoStep && WriteOf(step.key, step.value).txn == kNoTxn)) {
      initial = step.value;
    }
  }
}

void ForeignVersions::FindLongestLists() {
  for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
    const ForeignTxn& txn = history_.txns[i];
    for (std::uint32_t j = txn.first_step; j < txn.first_step + txn.step_count;
         ++j) {
      const TxnStep& step = history_.steps[j];
      if (step.element_count > LongestList(step.key).size())
        longest_reads_[step.key] = {i, j};
    }
  }
  for (std::uint32_t key = 0; key < longest_reads_.size(); ++key) {
    const auto list = LongestList(key);
    for (std::uint32_t i = 0; i < list.size(); ++i) {
      const auto found = writes_.find(PackPair(key, list[i]));
      if (found == writes_.end()) continue;
      Write& write = found->second;
      if (write.list_position != kNeverRead) {
        RecordAnomaly(
            {Anomaly::kDuplicateElement, longest_reads_[key], {}, list[i]});
        continue;
      }
      write.list_position = i;
      // A list has the appends of one transaction in the order of its steps.
      if (write.previous_write_step != kNoStep &&
          WriteOf(key, history_.steps[write.previous_write_step].value)
                  .list_position == kNeverRead) {
        RecordAnomaly({Anomaly::kIncompatibleOrder,
                       longest_reads_[key],
                       {write.txn, write.previous_write_step},
                       list[i]});
      }
    }
  }
}

void ForeignVersions::AddReads(std::uint32_t txn) {
  const ForeignTxn& own = history_.txns[txn];
  if (own.outcome != Outcome::kOk) return;
  for (std::uint32_t i = own.first_step; i < own.first_step + own.step_count;
       ++i) {
    const TxnStep& step = history_.steps[i];
    KeyUse& use = UseOf(txn, step.key);
    if (step.kind != TxnStep::Kind::kRead) {
      use.write_steps.push_back(i);
    } else if (history_.is_list_append) {
      ReadList({txn, i}, &use);
    } else {
      ReadRegister({txn, i}, &use);
    }
  }
}

void ForeignVersions::ReadRegister(StepRef at, KeyUse* use) {
  const TxnStep& step = history_.steps[at.step];
  const bool wrote = !use->write_steps.empty();
  const bool again = wrote || use->read != kNoStep;
  if (again) {
    const std::uint32_t before =
        wrote ? use->write_steps.back() : reads_[use->read].step;
    if (history_.steps[before].value == step.value) return;
    RecordAnomaly({wrote ? Anomaly::kInternal : Anomaly::kNonRepeatableRead,
                   at,
                   {at.txn, before},
                   history_.steps[before].value});
  } else {
    use->read = static_cast<std::uint32_t>(reads_.size());
  }
  Read read{at, step.key};
  read.is_invalid = again;
  if (step.value != initial_values_[step.key]) {
    read.value = step.value;
    read.writer_txn = WriteOf(step.key, step.value).txn;
    read.is_invalid |= IsImpossible(read);
    CheckSource(at, step.value, /*newest=*/true);
  } else if (step.value != 0 && !history_.initial_value) {
    ++reads_without_writer_;
    if (!guessed_initial_) guessed_initial_ = step.value;
  }
  reads_.push_back(read);
}

void ForeignVersions::ReadList(StepRef at, KeyUse* use) {
  const std::uint32_t key = history_.steps[at.step].key;
  absl::Span<const std::uint32_t> list = ListOf(at.step);
  Read read{at, key};
  // The list must end with the elements that this transaction has appended.
  for (std::size_t i = 1; i <= use->write_steps.size() && !read.is_invalid;
       ++i) {
    const std::uint32_t append = use->write_steps[use->write_steps.size() - i];
    const std::uint32_t value = history_.steps[append].value;
    read.is_invalid = i > list.size() || list[list.size() - i] != value;
    if (read.is_invalid)
      RecordAnomaly({Anomaly::kInternal, at, {at.txn, append}, value});
  }
  if (!read.is_invalid) list.remove_suffix(use->write_steps.size());
  read.is_prefix_of_longest = CheckAgainstLongest(at);
  if (!read.is_invalid && use->read != kNoStep) {
    const Read& first = reads_[use->read];
    if (list == ListOf(first.step).subspan(0, first.element_count)) return;
    RecordAnomaly({Anomaly::kNonRepeatableRead, at, first.ref()});
    read.is_invalid = true;
  }
  if (!read.is_invalid) use->read = static_cast<std::uint32_t>(reads_.size());
  read.element_count = static_cast<std::uint32_t>(list.size());
  if (!list.empty()) {
    read.value = list.back();
    read.writer_txn = WriteOf(key, read.value).txn;
    read.is_invalid |= IsImpossible(read);
    // Most lists add only a few elements to those that were checked before.
    const std::uint32_t from =
        read.is_prefix_of_longest ? checked_element_counts_[key] : 0;
    for (auto i = std::min(from, read.element_count - 1);
         i < read.element_count; ++i) {
      CheckSource(at, list[i], /*newest=*/i + 1 == read.element_count);
    }
    if (read.is_prefix_of_longest)
      checked_element_counts_[key] = std::max(from, read.element_count);
  }
  reads_.push_back(read);
}

bool ForeignVersions::CheckAgainstLongest(StepRef at) {
  const std::uint32_t key = history_.steps[at.step].key;
  const auto list = ListOf(at.step);
  if (list == LongestList(key).subspan(0, list.size())) return true;
  RecordAnomaly({Anomaly::kIncompatibleOrder, at, longest_reads_[key]});
  absl::flat_hash_set<std::uint32_t> seen;
  for (const std::uint32_t value : list) {
    if (!seen.insert(value).second)
      RecordAnomaly({Anomaly::kDuplicateElement, at, {}, value});
  }
  return false;
}

// `newest` is true for a register, and for the last element of a list before
// the reader's own appends.
void ForeignVersions::CheckSource(StepRef at, std::uint32_t value,
                                  bool newest) {
  const Write write = WriteOf(history_.steps[at.step].key, value);
  if (write.txn == kNoTxn) {
    RecordAnomaly({Anomaly::kGarbageRead, at, {}, value});
  } else if (history_.txns[write.txn].line == 0) {
    ++reads_without_writer_;
  } else if (history_.txns[write.txn].outcome == Outcome::kFail) {
    RecordAnomaly({Anomaly::kG1a, at, write.ref(), value});
  } else if (write.txn == at.txn) {
    if (write.step > at.step)
      RecordAnomaly({Anomaly::kFutureRead, at, write.ref(), value});
  } else if (newest && !write.is_final_write) {
    RecordAnomaly({Anomaly::kG1b, at, write.ref(), value});
  }
}

bool ForeignVersions::IsImpossible(const Read& read) const {
  return read.writer_txn == kNoTxn || read.writer_txn == read.txn ||
         history_.txns[read.writer_txn].outcome == Outcome::kFail;
}

// If a longer list continues the last one and has the element, the last read is
// only stale.
void ForeignVersions::FindLostWrites() {
  std::vector<const Read*> last(history_.keys.size());
  for (const Read& read : reads_) last[read.key] = &read;
  absl::flat_hash_set<std::uint64_t> in_last;  // only if it does not fit
  for (const Read* const read : last) {
    if (read == nullptr || read->is_prefix_of_longest) continue;
    for (const std::uint32_t value : ListOf(read->step)) {
      in_last.insert(PackPair(read->key, value));
    }
  }
  for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
    const ForeignTxn& txn = history_.txns[i];
    for (std::uint32_t j = txn.first_step; j < txn.first_step + txn.step_count;
         ++j) {
      const TxnStep& step = history_.steps[j];
      const Read* const read = last[step.key];
      if (step.kind == TxnStep::Kind::kRead || read == nullptr ||
          txn.return_seq >= history_.txns[read->txn].call_seq ||
          txn.outcome != Outcome::kOk) {
        continue;
      }
      if (read->is_prefix_of_longest
              ? WriteOf(step.key, step.value).list_position == kNeverRead
              : !in_last.contains(PackPair(step.key, step.value))) {
        RecordAnomaly({Anomaly::kLostWrite, read->ref(), {i, j}, step.value});
      }
    }
  }
}

void ForeignVersions::FindCommitted() {
  for (const ForeignTxn& txn : history_.txns) {
    committed_.push_back(txn.outcome == Outcome::kOk);
  }
  const auto see = [this](std::uint32_t txn) {
    if (txn != kNoTxn && history_.txns[txn].outcome != Outcome::kFail) {
      committed_[txn] = true;
    }
  };
  for (const Read& read : reads_) see(read.writer_txn);
  for (std::uint32_t key = 0; key < longest_reads_.size(); ++key) {
    for (const std::uint32_t value : LongestList(key)) {
      see(WriteOf(key, value).txn);
    }
  }
}

void ForeignVersions::RecordAnomaly(const AnomalousRead& read) {
  const auto [first, is_new] = anomalous_reads_.try_emplace(read.anomaly, read);
  if (!is_new) ++first->second.count;
}

}  // namespace wringer::reports
