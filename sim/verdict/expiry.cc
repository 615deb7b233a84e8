#include "sim/verdict/expiry.h"

#include <map>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/report/figures.h"
#include "sim/run/settling.h"

namespace wringer::sim {
namespace {

using reports::KeyId;
using reports::MomentText;
using reports::Tag;
using reports::Transaction;
using reports::TxnAccess;

bool ChangedClock(const LedgerEntry& entry) {
  const FaultKind kind = entry.fault.kind;
  return entry.fired &&
         (kind == FaultKind::kClockStep || kind == FaultKind::kClockDrift ||
          kind == FaultKind::kClockFreeze);
}

class ExpiryChecker {
 public:
  ExpiryChecker(const Scenario& scenario, const RunResult& run)
      : run_(run),
        history_(run.history),
        clock_error_(WallClockSpread(scenario, run.ended)),
        timed_(absl::c_none_of(run.ledger.entries(), ChangedClock)) {}

  reports::CheckResult Run(bool linearizable) {
    for (const Transaction& txn : history_.transactions()) {
      writers_[txn.op_id] = &txn;
    }
    ForEachRead([this](const Transaction& txn, const TxnAccess& read) {
      if (!read.expired) return;
      const Transaction*& first = expired_[{read.key, read.seen}];
      if (first == nullptr || txn.return_seq < first->return_seq) first = &txn;
    });
    for (const auto& [version, reader] : expired_) {
      CheckNotEarly(version.first, version.second, reader->return_ns);
    }
    if (linearizable) {
      ForEachRead([this](const Transaction& txn, const TxnAccess& read) {
        if (!read.expired) CheckNotRevived(txn, read);
      });
    }
    for (const auto& [key, tag] : run_.txn_versions) CheckAtEnd(key, tag);
    result_.summary = absl::StrCat(
        Counted(result_.coverage, "value"), " expired",
        timed_ ? "" : "; times not checked, because a fault changed a clock");
    if (!result_.holds()) {
      result_.summary = Counted(result_.violations, "value");
    }
    if (result_.coverage == 0) SetUntested("no value expired", &result_);
    Finish(&result_);
    return std::move(result_);
  }

 private:
  template <typename Visit>
  void ForEachRead(Visit visit) const {
    for (const Transaction& txn : history_.transactions()) {
      for (const TxnAccess& access : txn.accesses) {
        if (access.reads) visit(txn, access);
      }
    }
  }

  // `by`: a time at which the version had expired.
  void CheckNotEarly(KeyId key, Tag tag, Nanos by) {
    const auto found = writers_.find(tag);
    if (found == writers_.end()) return;  // the transaction check reports it
    ++result_.coverage;
    const Transaction& writer = *found->second;
    const bool early =
        timed_ && by + clock_error_ < writer.call_ns + writer.ttl_ns;
    if (writer.ttl_ns != 0 && !early) return;
    Add({.kind = "early-expiry", .key = key}, writer, by,
        absl::StrCat("At ", MomentText(by), " it had expired."),
        "a value does not expire before its time.");
  }

  void CheckNotRevived(const Transaction& txn, const TxnAccess& read) {
    const auto first = expired_.find({read.key, read.seen});
    if (first == expired_.end() || first->second->return_seq >= txn.call_seq ||
        !writers_.contains(read.seen)) {
      return;
    }
    Add({.kind = "revived-value", .key = read.key}, *writers_[read.seen],
        txn.return_ns,
        absl::StrCat("At ", MomentText(first->second->return_ns), " client ",
                     first->second->client, " found it expired. Client ",
                     txn.client, " began at ", MomentText(txn.call_ns),
                     " and read the value."),
        "an expired value does not come back.");
  }

  // The run has waited for all values to expire (ExpiryTimeOf). A write without
  // an answer may have been executed during that time, so it is not checked.
  void CheckAtEnd(KeyId key, Tag tag) {
    const Nanos end = run_.ended - run_.load_began;
    if (run_.txn_expired.contains(key)) {
      if (!expired_.contains({key, tag})) CheckNotEarly(key, tag, end);
      return;
    }
    const auto found = writers_.find(tag);
    const bool waited = run_.end == RunEnd::kCompleted;
    if (!timed_ || !waited || found == writers_.end()) return;
    const Transaction& writer = *found->second;
    if (writer.ttl_ns == 0 || writer.outcome != reports::Outcome::kOk) return;
    Add({.kind = "no-expiry", .key = key}, writer, end,
        absl::StrCat("At ", MomentText(end), " the value still exists."),
        "a healthy group deletes a value when its time has passed.");
  }

  void Add(reports::Finding finding, const Transaction& writer, Nanos at,
           std::string seen, Slice rule) {
    Complete(history_, &finding);
    finding.at_ns = at;
    finding.calls = {writer.op_id};
    finding.Say("client ", writer.client, " began to write ",
                reports::VersionText(writer.op_id), " to ", finding.key_text,
                " at ", MomentText(writer.call_ns),
                writer.ttl_ns == 0 ? ", without a time to live"
                                   : ", with a time to live of " +
                                         reports::ShortDuration(writer.ttl_ns),
                ".");
    finding.Say(seen);
    finding.Say("Rule broken: ", rule);
    result_.AddOfMany(std::move(finding));
  }

  const RunResult& run_;
  const reports::History& history_;
  const Nanos clock_error_;
  const bool timed_;  // the rules about time apply
  std::map<Tag, const Transaction*> writers_;
  // For each version, the first transaction that found it expired.
  std::map<std::pair<KeyId, Tag>, const Transaction*> expired_;
  reports::CheckResult result_{.name = "values expire on time", .id = "expiry"};
};

}  // namespace

reports::CheckResult CheckExpiry(const Scenario& scenario,
                                 const RunResult& result, bool linearizable) {
  return ExpiryChecker(scenario, result).Run(linearizable);
}

}  // namespace wringer::sim
