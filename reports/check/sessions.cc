#include "reports/check/sessions.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "reports/check/facts/newer_versions.h"
#include "reports/check/facts/scan_keys.h"
#include "reports/check/facts/version_order.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

enum Guarantee : std::size_t {
  kReadYourWrites,
  kMonotonicReads,
  kMonotonicWrites,
  kWritesFollowReads,
  kGuarantees
};

struct GuaranteeTexts {
  const char* name;
  const char* id;
  FindingKind kind;
  const char* rule;
  const char* untested;  // shown if nothing could have failed
};

constexpr std::array<GuaranteeTexts, kGuarantees> kGuaranteeTexts = {{
    {"read-your-writes", "read-your-writes", FindingKind::kReadYourWrites,
     "Violated property: a session sees its own writes.",
     "no client read a key after writing it"},
    {"monotonic reads", "monotonic-reads", FindingKind::kNonMonotonicRead,
     "Violated property: a session never reads an older version than it has "
     "already seen.",
     "no client read a key again after seeing a value"},
    {"monotonic writes", "monotonic-writes", FindingKind::kReorderedWrites,
     "Violated property: a session's writes become visible in the order it "
     "issued them.",
     "no client read a key after seeing a later write by the key's writer"},
    {"writes-follow-reads", "writes-follow-reads",
     FindingKind::kReorderedWrites,
     "Violated property: a session that sees a write also sees what its writer "
     "had seen.",
     "no client read a key after seeing a write by another reader of that key"},
}};

// One step of a session on one key: the version it wrote or saw.
struct Step {
  std::uint32_t place = 0;  // index among the session's reads, or its writes
  OpIndex version = kNoOp;  // the write that made the version
  OpIndex op = kNoOp;       // the operation itself; kNoOp for a scan
  const Scan* scan = nullptr;
};
using StepMap =
    absl::flat_hash_map<std::pair<std::uint32_t, KeyId>, std::vector<Step>>;

class SessionChecker {
 public:
  explicit SessionChecker(const HistoryIndex& index)
      : index_(index),
        history_(index.history()),
        newer_(index),
        keys_(history_) {
    last_violation_.fill(kNoOp);
    for (std::size_t g = 0; g < kGuarantees; ++g) {
      results_[g].name = kGuaranteeTexts[g].name;
      results_[g].id = kGuaranteeTexts[g].id;
      results_[g].method = "session order";
    }
  }

  std::vector<CheckResult> Run() {
    NumberSessions();
    RecordSteps();
    RecordScanSteps();
    for (const auto& [returned, i] : by_return_) CheckRead(i);
    for (const Scan& scan : history_.scans()) CheckScan(scan);
    for (std::size_t g = 0; g < kGuarantees; ++g) {
      CheckResult& result = results_[g];
      const std::uint64_t reads = result.coverage;
      result.summary = PluralizedCount(reads, "read");
      if (!result.findings.empty()) {
        result.summary = absl::StrCat("in ", result.violations, " of ",
                                      PluralizedCount(reads, "read"));
      }
      if (!tested_[g]) SetUntested(kGuaranteeTexts[g].untested, &result);
      result.steps = reads;
      SortAndTrimFindings(&result);
    }
    return {results_.begin(), results_.end()};
  }

 private:
  using Rows = absl::flat_hash_map<KeyId, Tag>;

  std::uint32_t SessionOf(std::uint32_t client) {
    const auto next = static_cast<std::uint32_t>(session_by_client_.size());
    return session_by_client_.emplace(client, next).first->second;
  }

  // Numbers the clients and finds those that never have two operations open at
  // once. Operations of unknown outcome do not count as open.
  void NumberSessions() {
    session_of_.resize(history_.size());
    std::vector<std::uint64_t> busy_until;
    for (OpIndex i = 0; i < history_.size(); ++i) {
      const Operation& op = history_.op(i);
      const std::uint32_t s = SessionOf(op.client);
      if (s == busy_until.size()) {
        busy_until.push_back(0);
        sequential_.push_back(true);
      }
      session_of_[i] = s;
      if (op.outcome == Outcome::kUnknown) continue;
      if (busy_until[s] > op.call_seq) sequential_[s] = false;
      busy_until[s] = std::max(busy_until[s], op.return_seq);
      by_return_.emplace_back(op.return_seq, i);
    }
    absl::c_sort(by_return_);
    seen_of_.assign(sequential_.size(),
                    std::vector<StepCounts>(sequential_.size()));
  }

  // Records the writes and reads of each session, and for each operation how
  // many of them came before it.
  void RecordSteps() {
    std::vector<StepCounts> done(sequential_.size());
    steps_before_.resize(history_.size());
    for (OpIndex i = 0; i < history_.size(); ++i) {
      const Operation& op = history_.op(i);
      const std::uint32_t s = session_of_[i];
      steps_before_[i] = done[s];
      if (op.WriteAcknowledged()) {
        writes_[{s, op.key}].push_back({done[s].writes++, i, i});
      } else if (op.ObservesVersion() && op.tag_known) {
        const OpIndex seen = index_.WriterOf(op.key, op.observed_tag);
        if (seen == kNoOp) continue;
        reads_[{s, op.key}].push_back({done[s].reads++, seen, i});
      }
    }
  }

  void RecordScanSteps() {
    for (const Scan& scan : history_.scans()) {
      if (scan.outcome != Outcome::kOk) continue;
      for (const ScanRow& row : scan.rows) {
        const OpIndex seen = index_.WriterOf(row.key, row.tag);
        if (seen == kNoOp) continue;
        scanned_[{SessionOf(scan.client), row.key}].push_back(
            {.version = seen, .scan = &scan});
      }
    }
  }

  void CheckRead(OpIndex i) {
    const Operation& op = history_.op(i);
    if (!op.ObservesVersion() || !op.tag_known) return;
    const OpIndex seen = index_.WriterOf(op.key, op.observed_tag);
    if (seen == kNoOp && op.observed_tag != kInitialTag) return;
    const std::uint32_t s = session_of_[i];
    // A read can violate a guarantee only if a newer version was known before
    // its call.
    const bool suspect = newer_.WasNewerKnown(op.key, seen, op.call_seq);
    if (suspect || !tested_[kReadYourWrites]) {
      CheckOwnSession(kReadYourWrites, writes_, i, seen);
    }
    if (suspect || !tested_[kMonotonicReads]) {
      CheckOwnSession(kMonotonicReads, reads_, i, seen);
    }
    // `suspect` does not cover the versions that only scans have seen.
    CheckOwnSession(kMonotonicReads, scanned_, i, seen);
    ++results_[kReadYourWrites].coverage;
    ++results_[kMonotonicReads].coverage;
    if (!sequential_[s]) return;
    const bool look =
        suspect || !tested_[kMonotonicWrites] || !tested_[kWritesFollowReads];
    for (std::uint32_t t = 0; look && t < sequential_.size(); ++t) {
      const StepCounts& places = seen_of_[s][t];
      CheckOtherSession(kMonotonicWrites, writes_, t, places.writes, i, seen);
      CheckOtherSession(kWritesFollowReads, reads_, t, places.reads, i, seen);
    }
    ++results_[kMonotonicWrites].coverage;
    ++results_[kWritesFollowReads].coverage;
    if (seen == kNoOp) return;
    // The session has seen this write, so from now on it must also see the
    // writer's earlier writes and reads.
    const std::uint32_t writer = session_of_[seen];
    if (!sequential_[writer]) return;
    StepCounts& places = seen_of_[s][writer];
    places.writes = std::max(places.writes, steps_before_[seen].writes);
    places.reads = std::max(places.reads, steps_before_[seen].reads);
  }

  std::uint64_t ReturnOf(const Step& step) const {
    return step.scan != nullptr ? step.scan->return_seq
                                : history_.op(step.op).return_seq;
  }

  // Returns the last step of session `s` on the key that had returned before
  // event `called`; null if there is none.
  const Step* LastBefore(const StepMap& steps, std::uint32_t s, KeyId key,
                         std::uint64_t called) const {
    const auto it = steps.find({s, key});
    if (it == steps.end()) return nullptr;
    const std::vector<Step>& mine = it->second;
    auto at = absl::c_partition_point(mine, [&](const Step& step) {
      return (step.scan != nullptr ? step.scan->call_seq
                                   : history_.op(step.op).call_seq) < called;
    });
    while (at != mine.begin()) {
      --at;
      if (ReturnOf(*at) < called) return &*at;
    }
    return nullptr;
  }

  // Compares the read with the session's own last step on the key.
  void CheckOwnSession(Guarantee g, const StepMap& steps, OpIndex read,
                       OpIndex seen) {
    const Operation& op = history_.op(read);
    const Step* step =
        LastBefore(steps, session_of_[read], op.key, op.call_seq);
    if (step == nullptr) return;
    tested_[g] = true;
    while (step != nullptr && step->version != seen) {
      if (IsOlderVersion(history_, seen, step->version)) {
        return AddViolation(g, read, *step, kNoOp);
      }
      // A write without a response has no known place, so look further back.
      if (history_.op(step->version).WriteAcknowledged()) return;
      step = LastBefore(steps, session_of_[read], op.key, ReturnOf(*step));
    }
  }

  void CheckScan(const Scan& scan) {
    if (scan.outcome != Outcome::kOk) return;
    Rows rows;
    for (const ScanRow& row : scan.rows) rows.emplace(row.key, row.tag);
    ++results_[kReadYourWrites].coverage;
    ++results_[kMonotonicReads].coverage;
    ScanSatisfies(kReadYourWrites, writes_, scan, rows);
    if (ScanSatisfies(kMonotonicReads, reads_, scan, rows)) {
      ScanSatisfies(kMonotonicReads, scanned_, scan, rows);
    }
  }

  // Compares each key of the scan with the session's own last step on this key.
  // Returns false after the first violation.
  bool ScanSatisfies(Guarantee g, const StepMap& steps, const Scan& scan,
                     const Rows& rows) {
    const std::uint32_t s = SessionOf(scan.client);
    for (const ScanPart& part : scan.parts) {
      for (const ScannedKeys& keys : part.keys) {
        for (const KeyId key : keys_.InRange(keys.begin, keys.end)) {
          const Step* step = LastBefore(steps, s, key, scan.call_seq);
          if (step == nullptr) continue;
          tested_[g] = true;
          const bool older =
              scan.count
                  ? CountedOlder(scan, keys.since, part.at, step->version)
                  : ShowsOlder(scan, rows, key, step->version);
          if (!older) continue;
          AddScanViolation(g, scan, *step);
          return false;
        }
      }
    }
    return true;
  }

  // True if the scan certainly saw an older version of the key than `version`.
  bool ShowsOlder(const Scan& scan, const Rows& rows, KeyId key,
                  OpIndex version) const {
    if (const auto row = rows.find(key); row != rows.end()) {
      const OpIndex seen = index_.WriterOf(key, row->second);
      return seen != kNoOp && IsOlderVersion(history_, seen, version);
    }
    return OnlyOlderVersionsMatch(scan, version, [&](OpIndex i) {
      return !MatchesScanFilter(history_, scan, i);
    });
  }

  // Like ShowsOlder, for a scan that only counts keys. The key's group reports
  // that it counted after log entry `at`, and has owned the key since epoch
  // `since`. So the count cannot include a later entry of this epoch.
  bool CountedOlder(const Scan& scan, std::uint64_t since, std::uint64_t at,
                    OpIndex version) const {
    return OnlyOlderVersionsMatch(scan, version, [&](OpIndex i) {
      const ReportedLogPosition& place = history_.op(i).log_position;
      return place.epoch() != since || place.entry() <= at;
    });
  }

  // True if all writes of the key that can explain the scan's answer are older
  // than `version`. `fits(write)` tells whether a write can explain it.
  template <typename Fits>
  bool OnlyOlderVersionsMatch(const Scan& scan, OpIndex version,
                              const Fits& fits) const {
    if (fits(version)) return false;
    const KeyId key = history_.op(version).key;
    return absl::c_none_of(index_.OpsOnKey(key), [&](OpIndex i) {
      const Operation& op = history_.op(i);
      return op.Writes() && op.call_seq <= scan.return_seq && fits(i) &&
             !IsOlderVersion(history_, i, version);
    });
  }

  // Compares the read with the last of the first `limit` steps of session `t`
  // that used the key. The reader's session is required to see this step.
  void CheckOtherSession(Guarantee g, const StepMap& steps, std::uint32_t t,
                         std::uint32_t limit, OpIndex read, OpIndex seen) {
    if (limit == 0) return;
    const auto it = steps.find({t, history_.op(read).key});
    if (it == steps.end()) return;
    const std::vector<Step>& theirs = it->second;
    const auto after = absl::c_partition_point(
        theirs, [&](const Step& step) { return step.place < limit; });
    if (after == theirs.begin()) return;
    tested_[g] = true;
    const Step& step = *std::prev(after);
    if (IsOlderVersion(history_, seen, step.version)) {
      AddViolation(g, read, step, t);
    }
  }

  void AddViolation(Guarantee g, OpIndex read, const Step& step,
                    std::uint32_t other) {
    CheckResult& result = results_[g];
    // One read may violate a guarantee with respect to several sessions. Count
    // it once.
    if (std::exchange(last_violation_[g], read) == read) return;
    if (result.findings.size() >= CheckResult::kMaxFindings) {
      ++result.violations;
      return;
    }
    const Operation& op = history_.op(read);
    Finding finding{.kind = kGuaranteeTexts[g].kind, .key = op.key};
    finding.ops = {read};
    finding.proof_op = read;
    ExplainEarlierStep(step, &finding);
    if (other != kNoOp) {
      finding.AddSentence(ClientText(op), " then saw a later write by ",
                          ClientText(history_.op(step.op)), ".");
    }
    finding.AddSentence(
        "Later, ", ClientText(op), " called ", ActionText(history_, op), " at ",
        TimestampText(op.call_ns), ", ", OutcomeText(history_, op),
        ", and saw an older version.");
    finding.AddSentence(kGuaranteeTexts[g].rule);
    result.Add(std::move(finding));
  }

  void AddScanViolation(Guarantee g, const Scan& scan, const Step& step) {
    Finding finding{.kind = kGuaranteeTexts[g].kind,
                    .key = history_.op(step.version).key};
    ExplainEarlierStep(step, &finding);
    finding.at_ns = scan.return_ns;
    finding.AddSentence("Later, the same client called scan ", scan.op_id,
                        " at ", TimestampText(scan.call_ns),
                        ", which showed an older state of ", finding.key_text,
                        ".");
    finding.AddSentence(kGuaranteeTexts[g].rule);
    results_[g].AddOrCount(std::move(finding));
  }

  // Completes the finding, and begins its explanation with the earlier step.
  void ExplainEarlierStep(const Step& step, Finding* finding) const {
    finding->missed_write = step.version;
    finding->ops.push_back(step.version);
    if (step.scan == nullptr) finding->ops.push_back(step.op);
    CompleteFinding(history_, finding);
    if (step.scan == nullptr) {
      return finding->AddSentence(ResponseText(history_, history_.op(step.op)));
    }
    finding->AddSentence(
        "client ", step.scan->client, "'s scan ", step.scan->op_id,
        " returned ", VersionText(history_.op(step.version).op_id), " of ",
        finding->key_text, " at ", TimestampText(step.scan->return_ns), ".");
  }

  struct StepCounts {
    std::uint32_t writes = 0;
    std::uint32_t reads = 0;
  };

  const HistoryIndex& index_;
  const History& history_;
  const NewerVersions newer_;
  const ScanKeys keys_;
  // By client.
  absl::flat_hash_map<std::uint32_t, std::uint32_t> session_by_client_;
  std::array<CheckResult, kGuarantees> results_;
  // True if some read could have violated the guarantee.
  std::array<bool, kGuarantees> tested_{};
  // The last read that violates each guarantee.
  std::array<OpIndex, kGuarantees> last_violation_;
  std::vector<std::uint32_t> session_of_;  // by operation
  std::vector<bool> sequential_;           // by session
  std::vector<std::pair<std::uint64_t, OpIndex>> by_return_;
  // By operation: its session's steps before it.
  std::vector<StepCounts> steps_before_;
  // [s][t]: how many writes and reads of session t session s must see.
  std::vector<std::vector<StepCounts>> seen_of_;
  StepMap writes_;
  StepMap reads_;
  StepMap scanned_;  // the rows of scans
};

}  // namespace

std::vector<CheckResult> CheckSessions(const HistoryIndex& index) {
  return SessionChecker(index).Run();
}

}  // namespace wringer::reports
