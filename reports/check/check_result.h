// The result of a check. Every checker returns this struct.
#ifndef WR_REPORTS_CHECK_CHECK_RESULT_H_
#define WR_REPORTS_CHECK_CHECK_RESULT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/check/finding_kind.h"
#include "reports/history/history.h"

namespace wringer::reports {

enum class CheckStatus : std::uint8_t {
  kHolds,
  kViolated,
  kInconclusive,  // the search reached a limit; this does not mean "holds"
  // Nothing in the history could have failed the check, so it proves nothing.
  // `summary` says why.
  kNotApplicable,
};

// The transactions of an anomaly, for a drawing: a row for each transaction,
// and arrows between the steps that conflict.
struct TxnDiagram {
  static constexpr std::size_t kWholeTxn = ~std::size_t{0};
  struct Row {
    std::string name{};                // "T1"
    std::string description{};         // "process 3, line 12"
    std::vector<std::string> steps{};  // only those that matter
    std::size_t omitted_step_count = 0;
  };
  struct ArrowEndpoint {
    std::size_t row = 0;
    // Index in Row::steps, or the whole transaction.
    std::size_t step = kWholeTxn;
    bool operator==(const ArrowEndpoint&) const = default;
  };
  struct Arrow {
    // kEvidence is no part of the cycle: it shows why one write is the older.
    enum Kind : std::uint8_t { kBefore, kWrong, kEvidence };
    ArrowEndpoint from{};
    ArrowEndpoint to{};
    std::string label{};  // reads along the arrow: "missed (rw)"
    Kind kind = kBefore;
  };
  std::vector<Row> rows{};
  std::vector<Arrow> arrows{};
};

// One proven violation, with the operations that prove it.
struct Finding {
  FindingKind kind = FindingKind::kNonLinearizable;
  KeyId key = 0;
  std::string key_text{};
  std::int64_t at_ns = 0;  // when it became visible to a client
  // The operations that prove the violation, in order of call. The test in
  // zones.h gives at most 6; the linearizability search gives a reduced
  // counterexample. For CheckForeign these are indexes into
  // ForeignHistory::ops.
  std::vector<OpIndex> ops{};
  // The operation that observed the violation; kNoOp if none did.
  OpIndex proof_op = kNoOp;
  // The write that was lost or not seen; kNoOp if none.
  OpIndex missed_write = kNoOp;
  // The op_ids of the scans or transactions that prove the violation. Sentence
  // i of `explanation` describes `proof_op_ids[i]`.
  std::vector<Tag> proof_op_ids{};
  // The faults that were active while the operations ran, as indexes into
  // History::faults.
  std::vector<std::uint32_t> faults{};
  // Sentences in plain words; the last one names the violated property.
  std::vector<std::string> explanation{};
  // Index in `explanation` of the sentence that gives the cause; 0 if none.
  std::size_t cause_sentence_index = 0;

  // Set by checks that give one example of each kind:
  std::string title{};                   // "a stale read"
  std::uint64_t count = 1;               // cases of this kind
  bool counted_all = true;               // false: there are at least `count`
  std::vector<std::uint32_t> lines{};    // in a foreign file; sorted
  std::vector<MessageIndex> messages{};  // those that prove it; sorted
  TxnDiagram diagram{};                  // no rows: none
  // The exchanges that sentences of `explanation` describe. Each such sentence
  // begins with "At TIME ".
  struct ShownExchange {
    std::size_t sentence_index;
    std::uint32_t client;
    std::int64_t call_ns;
    std::int64_t return_ns;
  };
  std::vector<ShownExchange> exchanges{};

  // Adds a sentence to `explanation`.
  template <typename... Parts>
  void AddSentence(const Parts&... parts) {
    explanation.push_back(absl::StrCat(parts...));
  }
};

inline constexpr char kLinearizableRule[] =
    "Violated property: linearizability (every operation takes effect "
    "atomically between its call and its response).";

struct LevelResult {
  std::string name{};  // "snapshot isolation"
  CheckStatus status = CheckStatus::kInconclusive;
};

// The values of CheckResult::id that other code depends on.
inline constexpr char kLinearizableCheck[] = "linearizable";
inline constexpr char kLostAcksCheck[] = "lost-acks";
inline constexpr char kConvergenceCheck[] = "convergence";
inline constexpr char kPhantomsCheck[] = "phantoms";
inline constexpr char kStalenessCheck[] = "staleness";

struct CheckResult {
  static constexpr std::size_t kMaxFindings = 16;

  std::string name{};  // "linearizable", "no acknowledged write lost", ...
  std::string id{};    // stable: "linearizable", "lost-acks", ...
  CheckStatus status = CheckStatus::kHolds;
  bool guaranteed = true;             // false: only measured; cannot fail a run
  bool is_performance_limit = false;  // of performance; not a safety property
  std::uint64_t violations = 0;       // total; may exceed findings.size()
  // Only for lost writes: how many of the losses show in the response of
  // another operation. The other lost writes were overwritten, or their loss
  // shows only in the final state or the logs.
  std::uint64_t observed_losses = 0;
  // Only for lost writes: how many writes are known to have survived the
  // faults. The others were overwritten before anybody checked.
  std::uint64_t verified_writes = 0;
  // Only for lost writes: all of them, even those without a finding. `proof` is
  // as in Finding::proof_op.
  struct LostWrite {
    OpIndex write;
    OpIndex proof;
  };
  std::vector<LostWrite> lost_writes{};
  std::uint64_t coverage = 0;  // operations that the check looked at
  // Operations that the check skipped, because their consistency level does not
  // give the checked guarantee.
  std::uint64_t left_out = 0;
  std::uint64_t steps = 0;
  std::string method{};   // "log order", "log order + zones", ...
  std::string summary{};  // shown beside the result: "64 keys"
  // At most kMaxFindings. The earliest is first; for foreign transactions,
  // the simplest.
  std::vector<Finding> findings{};
  std::vector<std::string> notes{};   // why it stopped, figures, ...
  std::vector<LevelResult> levels{};  // of foreign transactions, by TxnLevel

  bool holds() const { return status == CheckStatus::kHolds; }
  void Add(Finding finding) {
    status = CheckStatus::kViolated;
    ++violations;
    findings.push_back(std::move(finding));
  }
  // Like Add, but if there are many findings already, counts this one without
  // storing it.
  void AddOrCount(Finding finding) {
    if (findings.size() < 4 * kMaxFindings) return Add(std::move(finding));
    ++violations;
  }
  // Like Add, but keeps only the first finding of each kind, and counts the
  // others in it.
  void AddExample(Finding finding);
};

// "3", or "at least 3".
std::string CaseCountText(const Finding& finding);
// "line 2", "lines 2, 24", or "".
std::string LinesText(const Finding& finding);

// "holds", "violated", "inconclusive", "not applicable".
Slice CheckStatusName(CheckStatus status);

// Changes "holds" to "not applicable", because nothing could have failed.
void SetUntested(std::string why, CheckResult* result);

// Returns the reason why a check of the order of operations had nothing to
// test. Only a key that is both written and read can show a wrong order.
Slice UntestedOrderReason(bool any_written, bool any_read);

// Sorts findings by when they became visible, and keeps at most kMaxFindings.
void SortAndTrimFindings(CheckResult* result);

// Sorts `ops` and fills in key_text, at_ns (of `proof_op` if any) and
// faults.
void CompleteFinding(const History& history, Finding* finding);

// Sets at_ns and faults of a finding that no client saw. Such a finding shows
// only at the end of the run, so any fault since the call of its first
// operation may have caused it.
void SetVisibleAtEnd(const History& history, Finding* finding);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_CHECK_RESULT_H_
