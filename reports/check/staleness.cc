#include "reports/check/staleness.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "reports/check/classify.h"
#include "reports/check/facts/scan_keys.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

// The acknowledged writes of one key, sorted so that it is fast to find which
// newer writes a read missed.
class Writes {
 public:
  Writes(const History& history, OpSpan ops) : history_(history) {
    for (const OpIndex i : ops) {
      const Operation& op = history.op(i);
      if (op.WriteAcknowledged()) by_call_.push_back(i);
      if (op.Writes()) possible_.push_back(i);
    }
    absl::c_sort(by_call_, [&](OpIndex a, OpIndex b) {
      return std::tie(history.op(a).call_seq, a) <
             std::tie(history.op(b).call_seq, b);
    });
    first_return_.assign(by_call_.size() + 1, kNoOp);
    for (std::size_t i = by_call_.size(); i > 0; --i) {
      const OpIndex here = by_call_[i - 1];
      const OpIndex rest = first_return_[i];
      const bool sooner = rest == kNoOp || history.op(here).return_seq <=
                                               history.op(rest).return_seq;
      first_return_[i - 1] = sooner ? here : rest;
    }
  }

  // Returns the age of the version that `writer` made (kNoOp: the key was never
  // written), for a read called at event `call_seq` and time `call_ns`.
  ReadAge AgeOf(OpIndex writer, std::uint64_t call_seq,
                std::int64_t call_ns) const {
    const auto over = [&](OpIndex write) {
      return write != kNoOp && history_.op(write).return_seq < call_seq;
    };
    ReadAge age{.could_be_stale = over(first_return_[0])};
    const std::size_t first =
        writer == kNoOp ? 0 : FirstAfter(history_.op(writer).return_seq);
    if (!over(first_return_[first])) return age;
    age.missed_write = first_return_[first];
    age.ns = call_ns - history_.op(age.missed_write).return_ns;
    age.versions_behind = CountReturned(first, call_seq);
    return age;
  }

  // Among the writes that can explain why `scan` has no row for the key,
  // returns the one that returned last. A write that never returned counts as
  // last. kNoOp if there is none.
  OpIndex LastWriteHidingKey(const Scan& scan) const {
    OpIndex last = kNoOp;
    for (const OpIndex i : possible_) {
      const Operation& op = history_.op(i);
      if (op.call_seq > scan.return_seq || MatchesScanFilter(history_, scan, i))
        continue;
      if (last == kNoOp || op.return_seq > history_.op(last).return_seq) {
        last = i;
      }
    }
    return last;
  }

 private:
  // Index of the first write called after `ret`.
  std::size_t FirstAfter(std::uint64_t ret) const {
    const auto at = absl::c_partition_point(
        by_call_, [&](OpIndex i) { return history_.op(i).call_seq <= ret; });
    return static_cast<std::size_t>(at - by_call_.begin());
  }

  // How many writes from index `first` on returned before `call`. Linear in
  // the writes called before `call`, and only needed for stale reads.
  std::uint32_t CountReturned(std::size_t first, std::uint64_t call) const {
    std::uint32_t count = 0;
    for (std::size_t i = first; i < by_call_.size(); ++i) {
      const Operation& op = history_.op(by_call_[i]);
      if (op.call_seq >= call) break;
      if (op.return_seq < call) ++count;
    }
    return count;
  }

  const History& history_;
  std::vector<OpIndex> possible_;  // all writes that may have taken effect
  std::vector<OpIndex> by_call_;
  // [i]: the write that returned first among by_call_[i..]; kNoOp if none.
  std::vector<OpIndex> first_return_;
};

// The last log position of the acknowledged writes of one key, over time.
class AcknowledgedPositions {
 public:
  AcknowledgedPositions(const History& history, OpSpan ops) {
    if (!history.group_roles().empty()) return;
    for (const OpIndex i : ops) {
      const Operation& op = history.op(i);
      if (op.WriteAcknowledged() && op.log_position.present())
        by_return_.emplace_back(op.return_seq, PositionOf(op));
    }
    absl::c_sort(by_return_);
    for (std::size_t i = 1; i < by_return_.size(); ++i) {
      by_return_[i].second =
          std::max(by_return_[i].second, by_return_[i - 1].second);
    }
  }

  bool HasLaterWrite(const Operation& write, std::uint64_t before_seq) const {
    const auto end = absl::c_partition_point(
        by_return_, [=](const auto& one) { return one.first < before_seq; });
    return write.log_position.present() && end != by_return_.begin() &&
           std::prev(end)->second > PositionOf(write);
  }

 private:
  using Position = std::pair<std::uint64_t, std::uint64_t>;
  static Position PositionOf(const Operation& op) {
    return {op.log_position.term, op.log_position.entry()};
  }

  std::vector<std::pair<std::uint64_t, Position>> by_return_;
};

void MeasureKey(const HistoryIndex& index, KeyId key,
                std::vector<ReadAge>* ages) {
  const History& history = index.history();
  const Writes writes(history, index.OpsOnKey(key));
  const AcknowledgedPositions positions(history, index.OpsOnKey(key));
  for (const OpIndex i : index.OpsOnKey(key)) {
    const Operation& op = history.op(i);
    if (!op.ObservesVersion() || !op.tag_known) continue;
    const OpIndex writer = index.WriterOf(key, op.observed_tag);
    const bool initial = op.observed_tag == kInitialTag;
    // A version that no write made has no age.
    if (writer == kNoOp && !initial) continue;
    ages->push_back(writes.AgeOf(writer, op.call_seq, op.call_ns));
    ages->back().read = i;
    ages->back().is_stale_in_log_order =
        writer != kNoOp &&
        positions.HasLaterWrite(history.op(writer), op.call_seq);
  }
}

// The writes of each key, by the name of the key.
using WritesByName = std::map<Slice, std::pair<KeyId, Writes>>;

ReadAge MeasureScan(const HistoryIndex& index, const WritesByName& by_name,
                    const Scan& scan) {
  absl::flat_hash_map<KeyId, Tag> rows;
  for (const ScanRow& row : scan.rows) rows.emplace(row.key, row.tag);
  ReadAge oldest;
  const auto measure = [&](KeyId key, const Writes& writes) {
    // If the key is missing, the scan does not say which version it saw.
    // Assume the last one, so that the age is never too high.
    const auto row = rows.find(key);
    const OpIndex writer = row == rows.end() ? writes.LastWriteHidingKey(scan)
                                             : index.WriterOf(key, row->second);
    if (writer == kNoOp && row != rows.end()) return;
    const ReadAge age = writes.AgeOf(writer, scan.call_seq, scan.call_ns);
    oldest.could_be_stale |= age.could_be_stale;
    if (age.missed_write != kNoOp && age.ns >= oldest.ns) oldest = age;
  };
  for (const ScanPart& part : scan.parts) {
    for (const ScannedKeys& keys : part.keys) {
      for (auto at = by_name.lower_bound(keys.begin);
           at != by_name.end() && (keys.end.empty() || at->first < keys.end);
           ++at) {
        measure(at->second.first, at->second.second);
      }
    }
  }
  oldest.scan = &scan;
  return oldest;
}

Finding ExplainScan(const History& history, const ReadAge& age,
                    const std::string& rule) {
  const Operation& write = history.op(age.missed_write);
  Finding finding{.kind = FindingKind::kStaleScan, .key = write.key};
  finding.ops = {age.missed_write};
  CompleteFinding(history, &finding);
  finding.at_ns = age.scan->return_ns;
  finding.explanation = {
      ResponseText(history, write),
      absl::StrCat(DurationText(age.ns), " later, client ", age.scan->client,
                   " called scan ", age.scan->op_id, ", which showed ",
                   finding.key_text, " as it was before that write."),
      rule};
  return finding;
}

Finding Explain(const HistoryIndex& index, const ReadAge& age,
                const std::string& rule) {
  const History& history = index.history();
  if (age.scan != nullptr) return ExplainScan(history, age, rule);
  const Operation& read = history.op(age.read);
  const Operation& write = history.op(age.missed_write);
  Finding finding{.key = read.key};
  finding.ops = {age.missed_write, age.read};
  const OpIndex seen = index.WriterOf(read.key, read.observed_tag);
  if (seen != kNoOp) finding.ops.push_back(seen);
  finding.proof_op = age.read;
  finding.missed_write = age.missed_write;
  const Classification damage = Classify(index, age.read, age.missed_write);
  finding.kind = damage.kind;
  CompleteFinding(history, &finding);
  finding.AddSentence(ResponseText(history, write));
  finding.AddSentence(DurationText(age.ns), " later, ", ClientText(read),
                      " called ", ActionText(history, read), "; it was ",
                      OutcomeText(history, read), " at ",
                      TimestampText(read.return_ns), ".");
  finding.AddSentence("So the response was at least ", DurationText(age.ns),
                      " and ", age.versions_behind,
                      age.versions_behind == 1 ? " version" : " versions",
                      " old.");
  finding.cause_sentence_index = finding.explanation.size();
  finding.AddSentence(damage.evidence);
  finding.AddSentence(rule);
  return finding;
}

std::string StalenessSummary(std::vector<ReadAge> ages) {
  SortBy(ages, [](const ReadAge& a) { return std::tie(a.ns, a.read); });
  std::uint32_t versions = 0;
  std::size_t stale = 0;
  for (const ReadAge& age : ages) {
    versions = std::max(versions, age.versions_behind);
    stale += age.missed_write == kNoOp ? 0 : 1;
  }
  const auto quantile = [&ages](std::size_t per_mille) {
    return DurationText(ages[(ages.size() - 1) * per_mille / 1000].ns);
  };
  return absl::StrCat(stale, " of ", PluralizedCount(ages.size(), "read"),
                      " stale; age p50 ", quantile(500), ", p99 ",
                      quantile(990), ", max ", quantile(1000), ", ", versions,
                      versions == 1 ? " version" : " versions");
}

void MarkIfUntested(const std::vector<ReadAge>& ages, CheckResult* result) {
  if (ages.empty()) return SetUntested("no read succeeded", result);
  const bool tested = absl::c_any_of(
      ages, [](const ReadAge& age) { return age.could_be_stale; });
  if (!tested) {
    SetUntested("no key was read after an acknowledged write", result);
  }
}

// Explaining a finding takes a pass over the key's operations, so only the
// first findings are explained.
void AddFinding(const HistoryIndex& index, const ReadAge& age,
                const std::string& rule, CheckResult* result) {
  result->status = CheckStatus::kViolated;
  ++result->violations;
  if (result->findings.size() < CheckResult::kMaxFindings) {
    result->findings.push_back(Explain(index, age, rule));
  }
}

}  // namespace

std::vector<ReadAge> MeasureAges(const HistoryIndex& index) {
  std::vector<ReadAge> ages;
  for (const KeyId key : index.keys()) MeasureKey(index, key, &ages);
  return ages;
}

std::vector<ReadAge> MeasureAgesWithScans(const HistoryIndex& index) {
  const History& history = index.history();
  std::vector<ReadAge> ages = MeasureAges(index);
  if (history.scans().empty()) return ages;
  WritesByName by_name;
  for (const KeyId key : index.keys()) {
    by_name.try_emplace(history.key_name(key), key,
                        Writes(history, index.OpsOnKey(key)));
  }
  for (const Scan& scan : history.scans()) {
    if (scan.outcome != Outcome::kOk || scan.count) continue;
    ages.push_back(MeasureScan(index, by_name, scan));
  }
  return ages;
}

CheckResult CheckRegular(const HistoryIndex& index,
                         const std::vector<ReadAge>& ages) {
  CheckResult result{.name = "regular reads", .id = "regular"};
  result.method = "real-time order";
  result.coverage = result.steps = ages.size();
  for (const ReadAge& age : ages) {
    if (age.missed_write == kNoOp) continue;
    AddFinding(index, age,
               "Violated property: a read sees the last write that completed "
               "before it began, or a concurrent write (regular register).",
               &result);
  }
  result.summary = absl::StrCat(result.violations, " of ",
                                PluralizedCount(ages.size(), "read"), " stale");
  MarkIfUntested(ages, &result);
  SortAndTrimFindings(&result);
  return result;
}

CheckResult CheckStaleness(const HistoryIndex& index,
                           const std::vector<ReadAge>& ages,
                           const StalenessBound& bound) {
  CheckResult result{.name = "bounded staleness", .id = kStalenessCheck};
  result.method = "real-time order";
  result.coverage = result.steps = ages.size();
  for (const ReadAge& age : ages) {
    if (!bound.ns || age.ns <= *bound.ns) continue;
    AddFinding(index, age,
               absl::StrCat("Violated property: responses are no older than ",
                            DurationText(*bound.ns), "."),
               &result);
  }
  if (!ages.empty()) result.summary = StalenessSummary(ages);
  MarkIfUntested(ages, &result);
  SortAndTrimFindings(&result);
  return result;
}

}  // namespace wringer::reports
