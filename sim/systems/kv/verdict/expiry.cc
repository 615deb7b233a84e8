#include "sim/systems/kv/verdict/expiry.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/report/format_numbers.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

using reports::KeyId;
using reports::Tag;
using reports::TimestampText;
using reports::Transaction;
using reports::TxnAccess;

// How far the fault has moved a wall clock by the time `at`, at most.
Nanos MaxClockShift(const LedgerEntry& entry, Nanos at) {
  if (!entry.fired || entry.fired_at > at) return 0;
  const Nanos lasted =
      (entry.ended_at < 0 ? at : std::min(at, entry.ended_at)) - entry.fired_at;
  const FaultSpec& fault = entry.fault;
  if (fault.kind == FaultKind::kClockStep) return std::abs(fault.by);
  if (fault.kind == FaultKind::kClockFreeze) return lasted;
  if (fault.kind != FaultKind::kClockDrift) return 0;
  return (lasted / 1'000'000 + 1) * std::abs(fault.rate);  // in ppm
}

Slice PathText(ReadPath path) {
  switch (path) {
    case ReadPath::kGet:
      return " with a get";
    case ReadPath::kRange:
      return " with a range read";
    case ReadPath::kQuery:
      return " with a query";
    case ReadPath::kCas:
      return " with a compare-and-set";
    case ReadPath::kBatch:
      break;
  }
  return " in a batch";
}

// Values that missed their time only because a fault had moved a clock.
struct ClockInducedMisses {
  std::set<std::pair<KeyId, Tag>> versions;
  Nanos most = 0;
};

class ExpiryChecker {
 public:
  ExpiryChecker(const Scenario& scenario, const RunResult& run,
                bool linearizable)
      : run_(run),
        history_(run.history),
        linearizable_(linearizable),
        only_purge_(scenario.workload.ttl == 0 && Kv(run).purge.tombstones > 0),
        spread_(WallClockSpread(scenario, run.ended_at)) {
    if (only_purge_) result_.name = "deleted keys are purged";
  }

  reports::CheckResult Run() {
    for (const Transaction& txn : history_.transactions()) {
      writers_[txn.op_id] = &txn;
    }
    const std::vector<Read> reads = ReadsOfVersions();
    for (const Read& read : reads) {
      Nanos& seen =
          first_seen_.try_emplace(read.version, read.returned.ns).first->second;
      seen = std::min(seen, read.returned.ns);
      if (read.strong) {
        std::uint64_t& last = last_seen_[read.version];
        last = std::max(last, read.called.seq);
      }
      if (!read.expired) continue;
      const Read*& first = expired_[read.version];
      if (first == nullptr || read.returned.seq < first->returned.seq)
        first = &read;
    }
    for (const auto& [version, read] : expired_) {
      CheckNotEarly(version, read->returned.ns);
    }
    for (const Read& read : reads) {
      if (read.expired || !writers_.contains(read.version.second)) continue;
      CheckNotLate(read);
      if (linearizable_ && read.strong) CheckNotResurrected(read);
    }
    for (const ExpiryRead& read : Kv(run_).expiry_reads) {
      if (read.expires_at) {
        CheckExpiringPut(read);
      } else if (linearizable_ && read.strong &&
                 read.observed == ExpiryRead::Observed::kNothing) {
        CheckMissed(read);
      }
    }
    for (const auto& [key, tag] : run_.txn_versions) CheckAtEnd({key, tag});
    CheckPurged();
    Summarize();
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  using Version = std::pair<KeyId, Tag>;

  // A read whose response names a version.
  struct Read {
    Version version;
    bool expired = false;
    bool strong = true;
    std::uint32_t client = 0;
    reports::Moment called;
    reports::Moment returned;
    Slice how;  // ends the sentence "read the value"
  };

  std::vector<Read> ReadsOfVersions() {
    std::vector<Read> reads;
    for (const Transaction& txn : history_.transactions()) {
      for (const TxnAccess& access : txn.accesses) {
        keys_.emplace(history_.key_name(access.key), access.key);
        if (!access.reads) continue;
        reads.push_back({{access.key, access.observed_tag},
                         access.expired,
                         true,
                         txn.client,
                         {txn.call_seq, txn.call_ns},
                         {txn.return_seq, txn.return_ns},
                         ""});
      }
    }
    for (const ExpiryRead& read : Kv(run_).expiry_reads) {
      if (read.observed == ExpiryRead::Observed::kNothing || read.expires_at)
        continue;
      reads.push_back({{keys_.at(read.key), read.version},
                       read.observed == ExpiryRead::Observed::kExpired,
                       read.strong,
                       read.client,
                       read.called,
                       read.returned,
                       PathText(read.path)});
    }
    return reads;
  }

  // The read found no value. If a version was written before the read and was
  // still the newest one after it, the read has treated it as expired.
  void CheckMissed(const ExpiryRead& read) {
    const KeyId key = keys_.at(read.key);
    for (auto at = last_seen_.lower_bound({key, 0});
         at != last_seen_.end() && at->first.first == key; ++at) {
      const auto writer = writers_.find(at->first.second);
      if (at->second < read.returned.seq || writer == writers_.end() ||
          writer->second->return_seq > read.called.seq) {
        continue;
      }
      CheckNotEarly(at->first, read.returned.ns);
    }
  }

  // The key was written once, with an expiry time that its client chose.
  void CheckExpiringPut(const ExpiryRead& read) {
    if (read.observed == ExpiryRead::Observed::kNothing || read.version == 0)
      return;
    const Version version{{}, read.version};
    const bool expired = read.observed == ExpiryRead::Observed::kExpired;
    if (expired && checked_.insert(version).second) ++result_.coverage;
    const Nanos error = expired ? *read.expires_at - read.returned.ns
                                : read.called.ns - *read.expires_at;
    if (!IsWrong(version, error, read.returned.ns, expired ? &early_ : &late_))
      return;
    reports::Finding finding{.kind = expired
                                         ? reports::FindingKind::kEarlyExpiry
                                         : reports::FindingKind::kLateExpiry,
                             .key_text = read.key};
    finding.at_ns = read.returned.ns;
    finding.AddSentence("client ", read.client, " wrote ", read.key,
                        " with the expiry time ",
                        TimestampText(*read.expires_at), ".");
    finding.AddSentence(
        "Its get from ", TimestampText(read.called.ns), " to ",
        TimestampText(read.returned.ns),
        expired ? " found the value expired." : " returned the value.");
    finding.AddSentence(
        "Violated property: a value expires at its expiry time on every "
        "replica.");
    result_.AddOrCount(std::move(finding));
  }

  // How far all faults together have moved wall clocks by the time `at`.
  Nanos ShiftAt(Nanos at) const {
    Nanos shift = 0;
    for (const LedgerEntry& entry : run_.ledger.entries()) {
      shift += MaxClockShift(entry, at);
    }
    return shift;
  }

  // True if the clocks cannot explain that `version` missed its time by
  // `error`, as seen at `at`. If only faults explain it, counts it in
  // `*missed`.
  bool IsWrong(const Version& version, Nanos error, Nanos at,
               ClockInducedMisses* missed) const {
    if (error <= spread_) return false;
    if (error > spread_ + ShiftAt(at)) return true;
    missed->versions.insert(version);
    missed->most = std::max(missed->most, error);
    return false;
  }

  // `by`: a time at which the version had expired.
  void CheckNotEarly(const Version& version, Nanos by) {
    const auto found = writers_.find(version.second);
    if (found == writers_.end()) return;  // the transaction check reports it
    if (checked_.insert(version).second) ++result_.coverage;
    const Transaction& writer = *found->second;
    const Nanos early = writer.call_ns + writer.ttl_ns - by;
    if (writer.ttl_ns != 0 && !IsWrong(version, early, by, &early_)) return;
    Add({.kind = reports::FindingKind::kEarlyExpiry, .key = version.first},
        writer, by, absl::StrCat("At ", TimestampText(by), " it had expired."),
        "a value does not expire early.");
  }

  // This holds at every read level: a stale replica has a clock, too.
  void CheckNotLate(const Read& reader) {
    const Version& version = reader.version;
    const Transaction& writer = *writers_[version.second];
    if (writer.ttl_ns == 0) return;
    Nanos written = writer.outcome == reports::Outcome::kOk
                        ? writer.return_ns
                        : reader.returned.ns;
    // In a design that may lose a write, a retry may write it a second time.
    if (linearizable_) written = std::min(written, first_seen_[version]);
    const Nanos late = reader.called.ns - written - writer.ttl_ns;
    if (!IsWrong(version, late, reader.returned.ns, &late_)) return;
    Add({.kind = reports::FindingKind::kLateExpiry, .key = version.first},
        writer, reader.returned.ns,
        absl::StrCat("It was written by ", TimestampText(written), ". Client ",
                     reader.client, " began at ",
                     TimestampText(reader.called.ns), " and read the value",
                     reader.how, "."),
        "an expired value is not visible to any command.");
  }

  void CheckNotResurrected(const Read& reader) {
    const Version& version = reader.version;
    const auto first = expired_.find(version);
    if (first == expired_.end()) return;
    const Read& finder = *first->second;
    if (finder.returned.seq >= reader.called.seq) return;
    // The two reads may have used the clocks of different nodes. `spread_`
    // includes a millisecond for rounding, which does not matter here.
    const Nanos gap = reader.called.ns - finder.returned.ns + kMillisecond;
    if (!IsWrong(version, gap, reader.returned.ns, &revived_)) return;
    Add({.kind = reports::FindingKind::kRevivedValue, .key = version.first},
        *writers_[version.second], reader.returned.ns,
        absl::StrCat("At ", TimestampText(finder.returned.ns), " client ",
                     finder.client, " found it expired. Client ", reader.client,
                     " began at ", TimestampText(reader.called.ns),
                     " and read the value", reader.how, "."),
        "an expired value does not reappear.");
  }

  // After the load, the run has waited for all values to expire (ExpiryTimeOf).
  // A write without a response may have been executed during that time, and a
  // clock that was moved may need longer. Such values are not checked.
  void CheckAtEnd(const Version& version) {
    const Nanos end = run_.ended_at - run_.load_began;
    if (Kv(run_).expired_txn_keys.contains(version.first)) {
      if (!expired_.contains(version)) CheckNotEarly(version, end);
      return;
    }
    const auto found = writers_.find(version.second);
    if (run_.end_reason != RunEnd::kCompleted || found == writers_.end())
      return;
    const Transaction& writer = *found->second;
    if (writer.ttl_ns == 0 || writer.outcome != reports::Outcome::kOk) return;
    const Nanos shift = ShiftAt(end);
    if (shift > 0 && writer.return_ns + shift > run_.load_ended) return;
    Add({.kind = reports::FindingKind::kNoExpiry, .key = version.first}, writer,
        end,
        absl::StrCat("At ", TimestampText(end), " the value is still stored."),
        "a healthy group deletes expired values.");
  }

  void CheckPurged() {
    for (const std::string& key : Kv(run_).purge.unpurged_keys) {
      reports::Finding finding{.kind = reports::FindingKind::kNoPurge,
                               .key_text = key};
      finding.at_ns = run_.ended_at - run_.load_began;
      finding.AddSentence("The replicas were allowed to purge ",
                          Pluralize(Kv(run_).purge.tombstones, "tombstone"),
                          ". At ", TimestampText(finding.at_ns),
                          " the tombstone of ", key, " is still stored.");
      finding.AddSentence(
          "Violated property: deleted and expired keys are eventually purged.");
      result_.AddOrCount(std::move(finding));
    }
  }

  void Summarize() {
    if (!result_.holds()) {
      result_.summary = Pluralize(result_.violations, "value");
      return;
    }
    if (only_purge_) {
      result_.coverage = Kv(run_).purge.tombstones;
      result_.summary = Pluralize(result_.coverage, "tombstone");
      return;
    }
    Measure(early_, "up to ", " early");
    Measure(late_, "up to ", " late");
    Measure(revived_, "reappeared for up to ", "");
    if (!result_.guaranteed) {
      absl::StrAppend(&result_.summary, ": ", ClockFaults());
    } else if (result_.coverage == 0) {
      SetUntested("no value expired", &result_);
    } else {
      result_.summary = Pluralize(result_.coverage, "value") + " expired";
      if (Kv(run_).purge.tombstones == 0) return;
      absl::StrAppend(&result_.summary, ", ",
                      Pluralize(Kv(run_).purge.tombstones, "tombstone"),
                      " purged");
    }
  }

  void Measure(const ClockInducedMisses& missed, Slice before, Slice after) {
    if (missed.versions.empty()) return;
    result_.status = reports::CheckStatus::kViolated;
    result_.guaranteed = false;
    result_.violations += missed.versions.size();
    absl::StrAppend(&result_.summary, result_.summary.empty() ? "" : ", ",
                    Pluralize(missed.versions.size(), "value"), " ", before,
                    reports::ShortDuration(missed.most), after);
  }

  // Names the fault that has moved a clock furthest.
  std::string ClockFaults() const {
    const Nanos end = run_.ended_at - run_.load_began;
    const LedgerEntry& worst = *absl::c_max_element(
        run_.ledger.entries(), [end](const auto& a, const auto& b) {
          return MaxClockShift(a, end) < MaxClockShift(b, end);
        });
    const FaultKind kind = worst.fault.kind;
    return absl::StrCat("the clock of ", worst.target,
                        kind == FaultKind::kClockStep    ? " jumped"
                        : kind == FaultKind::kClockDrift ? " drifted"
                                                         : " was frozen");
  }

  void Add(reports::Finding finding, const Transaction& writer, Nanos at,
           std::string seen, Slice rule) {
    CompleteFinding(history_, &finding);
    finding.at_ns = at;
    finding.proof_op_ids = {writer.op_id};
    finding.AddSentence("client ", writer.client, " began to write ",
                        reports::VersionText(writer.op_id), " to ",
                        finding.key_text, " at ", TimestampText(writer.call_ns),
                        writer.ttl_ns == 0
                            ? ", without a time to live"
                            : ", with a time to live of " +
                                  reports::ShortDuration(writer.ttl_ns),
                        ".");
    finding.AddSentence(seen);
    finding.AddSentence("Violated property: ", rule);
    result_.AddOrCount(std::move(finding));
  }

  const RunResult& run_;
  const reports::History& history_;
  const bool linearizable_;
  const bool only_purge_;  // no value has a time to live
  const Nanos spread_;     // how far wall clocks differ without faults
  std::map<Tag, const Transaction*> writers_;
  std::map<Version, Nanos> first_seen_;
  // For each version, the last call of a strong read that saw it.
  std::map<Version, std::uint64_t> last_seen_;
  // For each version, the first read that found it expired.
  std::map<Version, const Read*> expired_;
  std::set<Version> checked_;  // by CheckNotEarly
  StringMap<KeyId> keys_;      // of transactions
  ClockInducedMisses early_;
  ClockInducedMisses late_;
  ClockInducedMisses revived_;
  reports::CheckResult result_{.name = "values expire on time", .id = "expiry"};
};

}  // namespace

reports::CheckResult CheckExpiry(const Scenario& scenario,
                                 const RunResult& result, bool linearizable) {
  return ExpiryChecker(scenario, result, linearizable).Run();
}

}  // namespace wringer::sim
