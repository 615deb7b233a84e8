#include "reports/transactions/foreign_versions.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {

absl::Status ForeignVersions::Find() {
  const auto count = static_cast<std::uint32_t>(history_.txns.size());
  uses_.resize(history_.keys.size());
  longest_.resize(history_.keys.size());
  checked_.resize(history_.keys.size());
  for (std::uint32_t i = 0; i < count; ++i) {
    if (absl::Status status = AddWrites(i); !status.ok()) return status;
  }
  history_.lists ? FindLongestLists() : FindInitialValues();
  uses_.assign(history_.keys.size(), {});
  for (std::uint32_t i = 0; i < count; ++i) AddReads(i);
  if (history_.lists && history_.real_time != RealTimeSource::kUnknown) {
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
      .subspan(history_.steps[step].first, history_.steps[step].count);
}

ForeignVersions::KeyUse& ForeignVersions::UseOf(std::uint32_t txn,
                                                std::uint32_t key) {
  KeyUse& use = uses_[key];
  if (use.txn != txn) {
    use.txn = txn;
    use.read = kNoStep;
    use.own.clear();
  }
  return use;
}

// A client may repeat a transaction that failed, with the same values. A read
// of such a value counts as one of the try that did not fail.
absl::Status ForeignVersions::AddWrites(std::uint32_t txn) {
  const ForeignTxn& own = history_.txns[txn];
  const bool failed = own.outcome == Outcome::kFail;
  for (std::uint32_t i = own.first; i < own.first + own.count; ++i) {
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
    if (!history_.lists && step.value == history_.initial.value_or(0)) {
      if (failed) continue;
      return refuse(", but is also its initial value");
    }
    KeyUse& use = UseOf(txn, step.key);
    Write write{{txn, i}};
    if (!use.own.empty()) {
      write.previous = use.own.back();
      Write& before =
          writes_[PackPair(step.key, history_.steps[write.previous].value)];
      if (before.txn == txn) before.last = false;
    }
    use.own.push_back(i);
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
  initial_.assign(history_.keys.size(), history_.initial.value_or(kNoStep));
  if (history_.initial) return;
  for (const TxnStep& step : history_.steps) {
    if (step.kind != TxnStep::Kind::kRead || !step.known) continue;
    std::uint32_t& initial = initial_[step.key];
    if (step.value == 0 ||
        (initial == kNoStep && WriteOf(step.key, step.value).txn == kNoTxn)) {
      initial = step.value;
    }
  }
}

void ForeignVersions::FindLongestLists() {
  for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
    const ForeignTxn& txn = history_.txns[i];
    for (std::uint32_t j = txn.first; j < txn.first + txn.count; ++j) {
      const TxnStep& step = history_.steps[j];
      if (step.count > LongestList(step.key).size())
        longest_[step.key] = {i, j};
    }
  }
  for (std::uint32_t key = 0; key < longest_.size(); ++key) {
    const auto list = LongestList(key);
    for (std::uint32_t i = 0; i < list.size(); ++i) {
      const auto found = writes_.find(PackPair(key, list[i]));
      if (found == writes_.end()) continue;
      Write& write = found->second;
      if (write.place != kNeverRead) {
        RecordAnomaly({Anomaly::kDuplicate, longest_[key], {}, list[i]});
        continue;
      }
      write.place = i;
      // A list has the appends of one transaction in the order of its steps.
      if (write.previous != kNoStep &&
          WriteOf(key, history_.steps[write.previous].value).place ==
              kNeverRead) {
        RecordAnomaly({Anomaly::kIncompatibleOrder,
                       longest_[key],
                       {write.txn, write.previous},
                       list[i]});
      }
    }
  }
}

void ForeignVersions::AddReads(std::uint32_t txn) {
  const ForeignTxn& own = history_.txns[txn];
  if (own.outcome != Outcome::kOk) return;
  for (std::uint32_t i = own.first; i < own.first + own.count; ++i) {
    const TxnStep& step = history_.steps[i];
    KeyUse& use = UseOf(txn, step.key);
    if (step.kind != TxnStep::Kind::kRead) {
      use.own.push_back(i);
    } else if (history_.lists) {
      ReadList({txn, i}, &use);
    } else {
      ReadRegister({txn, i}, &use);
    }
  }
}

void ForeignVersions::ReadRegister(StepRef at, KeyUse* use) {
  const TxnStep& step = history_.steps[at.step];
  const bool wrote = !use->own.empty();
  const bool again = wrote || use->read != kNoStep;
  if (again) {
    const std::uint32_t before =
        wrote ? use->own.back() : reads_[use->read].step;
    if (history_.steps[before].value == step.value) return;
    RecordAnomaly({wrote ? Anomaly::kInternal : Anomaly::kNonRepeatableRead,
                   at,
                   {at.txn, before},
                   history_.steps[before].value});
  } else {
    use->read = static_cast<std::uint32_t>(reads_.size());
  }
  Read read{at, step.key};
  read.wrong = again;
  if (step.value != initial_[step.key]) {
    read.value = step.value;
    read.source = WriteOf(step.key, step.value).txn;
    read.wrong |= IsImpossible(read);
    CheckSource(at, step.value, /*newest=*/true);
  } else if (step.value != 0 && !history_.initial) {
    ++unknown_sources_;
    if (!guessed_initial_) guessed_initial_ = step.value;
  }
  reads_.push_back(read);
}

void ForeignVersions::ReadList(StepRef at, KeyUse* use) {
  const std::uint32_t key = history_.steps[at.step].key;
  absl::Span<const std::uint32_t> list = ListOf(at.step);
  Read read{at, key};
  // The list must end with the elements that this transaction has appended.
  for (std::size_t i = 1; i <= use->own.size() && !read.wrong; ++i) {
    const std::uint32_t append = use->own[use->own.size() - i];
    const std::uint32_t value = history_.steps[append].value;
    read.wrong = i > list.size() || list[list.size() - i] != value;
    if (read.wrong)
      RecordAnomaly({Anomaly::kInternal, at, {at.txn, append}, value});
  }
  if (!read.wrong) list.remove_suffix(use->own.size());
  read.fits = CheckAgainstLongest(at);
  if (!read.wrong && use->read != kNoStep) {
    const Read& first = reads_[use->read];
    if (list == ListOf(first.step).subspan(0, first.count)) return;
    RecordAnomaly({Anomaly::kNonRepeatableRead, at, first.ref()});
    read.wrong = true;
  }
  if (!read.wrong) use->read = static_cast<std::uint32_t>(reads_.size());
  read.count = static_cast<std::uint32_t>(list.size());
  if (!list.empty()) {
    read.value = list.back();
    read.source = WriteOf(key, read.value).txn;
    read.wrong |= IsImpossible(read);
    // Most lists add only a few elements to those that were checked before.
    const std::uint32_t from = read.fits ? checked_[key] : 0;
    for (auto i = std::min(from, read.count - 1); i < read.count; ++i) {
      CheckSource(at, list[i], /*newest=*/i + 1 == read.count);
    }
    if (read.fits) checked_[key] = std::max(from, read.count);
  }
  reads_.push_back(read);
}

bool ForeignVersions::CheckAgainstLongest(StepRef at) {
  const std::uint32_t key = history_.steps[at.step].key;
  const auto list = ListOf(at.step);
  if (list == LongestList(key).subspan(0, list.size())) return true;
  RecordAnomaly({Anomaly::kIncompatibleOrder, at, longest_[key]});
  absl::flat_hash_set<std::uint32_t> seen;
  for (const std::uint32_t value : list) {
    if (!seen.insert(value).second)
      RecordAnomaly({Anomaly::kDuplicate, at, {}, value});
  }
  return false;
}

// `newest` is true for a register, and for the last element of a list before
// the reader's own appends.
void ForeignVersions::CheckSource(StepRef at, std::uint32_t value,
                                  bool newest) {
  const Write write = WriteOf(history_.steps[at.step].key, value);
  if (write.txn == kNoTxn) {
    RecordAnomaly({Anomaly::kGarbage, at, {}, value});
  } else if (history_.txns[write.txn].line == 0) {
    ++unknown_sources_;
  } else if (history_.txns[write.txn].outcome == Outcome::kFail) {
    RecordAnomaly({Anomaly::kG1a, at, write.ref(), value});
  } else if (write.txn == at.txn) {
    if (write.step > at.step)
      RecordAnomaly({Anomaly::kFutureRead, at, write.ref(), value});
  } else if (newest && !write.last) {
    RecordAnomaly({Anomaly::kG1b, at, write.ref(), value});
  }
}

bool ForeignVersions::IsImpossible(const Read& read) const {
  return read.source == kNoTxn || read.source == read.txn ||
         history_.txns[read.source].outcome == Outcome::kFail;
}

// If a longer list continues the last one and has the element, the last read is
// only stale.
void ForeignVersions::FindLostWrites() {
  std::vector<const Read*> last(history_.keys.size());
  for (const Read& read : reads_) last[read.key] = &read;
  absl::flat_hash_set<std::uint64_t> in_last;  // only if it does not fit
  for (const Read* const read : last) {
    if (read == nullptr || read->fits) continue;
    for (const std::uint32_t value : ListOf(read->step)) {
      in_last.insert(PackPair(read->key, value));
    }
  }
  for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
    const ForeignTxn& txn = history_.txns[i];
    for (std::uint32_t j = txn.first; j < txn.first + txn.count; ++j) {
      const TxnStep& step = history_.steps[j];
      const Read* const read = last[step.key];
      if (step.kind == TxnStep::Kind::kRead || read == nullptr ||
          txn.ret >= history_.txns[read->txn].call ||
          txn.outcome != Outcome::kOk) {
        continue;
      }
      if (read->fits ? WriteOf(step.key, step.value).place == kNeverRead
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
  for (const Read& read : reads_) see(read.source);
  for (std::uint32_t key = 0; key < longest_.size(); ++key) {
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
