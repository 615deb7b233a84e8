#include "reports/check/scans.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "reports/check/classify.h"
#include "reports/check/facts/scan_keys.h"
#include "reports/check/facts/value_match.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

constexpr std::uint64_t kNoUpperBound =
    std::numeric_limits<std::uint64_t>::max();
constexpr char kScanFreshnessRule[] =
    "Violated property: a scan sees every write that was acknowledged before "
    "it "
    "began.";

// One version of a key, in the order of the log.
struct Version {
  ReportedLogPosition place;
  OpIndex op = kNoOp;  // the write; kNoOp: the key was never written
  // The lowest return_seq among the writes of later versions.
  std::uint64_t replaced_by = kNoUpperBound;
  // The lowest call_seq among this write and the writes of later versions.
  std::uint64_t first_call = 0;
};

struct KeyVersions {
  std::vector<Version> versions;
  // Writes whose place in the log is unknown.
  std::vector<OpIndex> without_position;
  // The order in the log contradicts the order of the answers. Other checks
  // report that; this check ignores the key.
  bool order_contradicted = false;
};

// Log entries from `from` to `to`, both included.
struct Span {
  std::uint64_t from = 0;
  std::uint64_t to = kNoUpperBound;
};

// The log entries after which a key had the version that the scan returned.
struct MatchingEntries {
  KeyId key = 0;
  bool any = false;  // unknown, so every entry is possible
  std::vector<Span> spans{};
};

class ScanChecker {
 public:
  ScanChecker(const HistoryIndex& index, bool skip_weak_reads)
      : index_(index),
        history_(index.history()),
        keys_(history_),
        only_claimed_(skip_weak_reads) {
    result_.name = "consistent scans";
    result_.id = "scans";
    result_.method = "log order";
  }

  CheckResult Run() {
    if (!history_.scans().empty()) IndexKeys();
    for (const Scan& scan : history_.scans()) {
      if (scan.outcome != Outcome::kOk) continue;
      ++result_.coverage;
      CheckScan(scan);
    }
    result_.summary = absl::StrCat(PluralizedCount(result_.coverage, "scan"),
                                   " of ", PluralizedCount(rows_, "key"));
    if (result_.violations > 0) {
      result_.summary = absl::StrCat(result_.violations, " of ",
                                     PluralizedCount(result_.coverage, "scan"));
    }
    if (result_.coverage == 0) {
      SetUntested("no scan succeeded", &result_);
    } else if (!tested_) {
      SetUntested("no scanned key was written", &result_);
    }
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  void IndexKeys() {
    key_versions_.resize(history_.key_count());
    for (const KeyId key : index_.keys()) IndexKey(key);
  }

  void IndexKey(KeyId key) {
    KeyVersions& facts = key_versions_[key];
    facts.versions.push_back({});
    for (const OpIndex i : index_.OpsOnKey(key)) {
      const Operation& op = history_.op(i);
      if (!op.Writes()) continue;
      if (op.WriteAcknowledged() && op.log_position.present()) {
        facts.versions.push_back({.place = op.log_position, .op = i});
        epochs_.insert(op.log_position.epoch());
      } else {
        facts.without_position.push_back(i);
      }
    }
    std::sort(facts.versions.begin() + 1, facts.versions.end(),
              [](const Version& a, const Version& b) {
                return std::tie(a.place.index, a.place.index_in_entry) <
                       std::tie(b.place.index, b.place.index_in_entry);
              });
    std::uint64_t earliest = kNoUpperBound;
    std::uint64_t first_call = kNoUpperBound;
    for (std::size_t i = facts.versions.size(); i-- > 0;) {
      Version& version = facts.versions[i];
      version.replaced_by = earliest;
      if (version.op == kNoOp) continue;
      const Operation& op = history_.op(version.op);
      facts.order_contradicted |= earliest < op.call_seq;
      earliest = std::min(earliest, op.return_seq);
      version.first_call = first_call = std::min(first_call, op.call_seq);
    }
  }

  // ---- one scan ----

  void CheckScan(const Scan& scan) {
    absl::flat_hash_map<KeyId, const ScanRow*> rows;
    for (const ScanRow& row : scan.rows) {
      rows.emplace(row.key, &row);
      if (!WasWritten(row)) return AddPhantom(scan, row);
    }
    if (scan.request && !(RowsAreValid(scan) && PartsCover(scan))) return;
    const bool fresh = !only_claimed_ || !IsWeakLevel(scan.read_delivered);
    if (scan.count) return CheckCount(scan, fresh);
    for (const ScanPart& part : scan.parts) {
      const std::vector<MatchingEntries> fits =
          MatchingEntriesOfPart(scan, part, rows, fresh);
      rows_ += fits.size();
      if (AllMatchAt(fits, part.at) || HaveCommonEntry(fits)) continue;
      if (!fresh && MatchesBeforeMove(scan, part, rows)) continue;
      const bool stale = fresh && HaveCommonEntry(MatchingEntriesOfPart(
                                      scan, part, rows, false));
      return Add(scan, part, fits, stale);
    }
  }

  // True if the rows fit the request; else adds a finding.
  bool RowsAreValid(const Scan& scan) {
    const ScanRequest& request = *scan.request;
    const std::uint64_t rows = scan.rows.size() + scan.other_rows;
    if (rows > request.limit) {
      return AddMalformed(
          scan, absl::StrCat("returned ", PluralizedCount(rows, "row"),
                             ", but its limit is ", request.limit));
    }
    if (rows == 0 && scan.has_cursor) {
      return AddMalformed(scan, "returned a cursor but no rows");
    }
    std::optional<Slice> last;
    for (const ScanRow& row : scan.rows) {
      const Slice key = history_.key_name(row.key);
      Slice flaw;
      if (key < request.begin || (!request.end.empty() && key >= request.end)) {
        flaw = ", which is outside its range or beyond its cursor";
      } else if (last && (request.descending ? key >= *last : key <= *last)) {
        flaw = key == *last ? " twice" : " out of order";
      } else if (!MatchesScanFilter(history_, scan,
                                    index_.WriterOf(row.key, row.tag))) {
        flaw = ", which does not match its filter";
      }
      last = key;
      if (flaw.empty()) continue;
      return AddMalformed(
          scan, absl::StrCat("returned ", KeyText(history_, row.key), flaw));
    }
    return true;
  }

  // True if each requested key is in exactly one part; else adds a finding.
  // Skips keys that no client has used yet: if keys are assigned to shards by
  // hash, the parts list only keys that were used.
  bool PartsCover(const Scan& scan) {
    absl::flat_hash_map<KeyId, int> reads;
    for (const ScanPart& part : scan.parts) {
      for (const ScannedKeys& keys : part.keys) {
        for (const KeyId key : keys_.InRange(keys.begin, keys.end))
          ++reads[key];
      }
    }
    for (const KeyId key :
         keys_.InRange(scan.request->begin, scan.request->end)) {
      const bool used = absl::c_any_of(index_.OpsOnKey(key), [&](OpIndex i) {
        return history_.op(i).call_seq < scan.return_seq;
      });
      if (!used || reads[key] == 1) continue;
      return AddMalformed(scan,
                          absl::StrCat("read ", KeyText(history_, key), " in ",
                                       reads[key], " shards instead of one"));
    }
    return true;
  }

  void CheckCount(const Scan& scan, bool fresh) {
    std::uint64_t least = 0;
    std::uint64_t most = 0;
    for (const ScanPart& part : scan.parts) {
      for (const ScannedKeys& keys : part.keys) {
        for (const KeyId key : keys_.InRange(keys.begin, keys.end)) {
          const bool in =
              MayHaveCounted(true, scan, key, keys.since, part.at, fresh);
          const bool out =
              MayHaveCounted(false, scan, key, keys.since, part.at, fresh);
          if (!in && !out) {
            return AddScanFinding(
                scan, {.kind = FindingKind::kStaleScan},
                absl::StrCat("counted ", KeyText(history_, key),
                             " in a stale state"),
                kScanFreshnessRule);
          }
          least += out ? 0 : 1;
          most += in ? 1 : 0;
          tested_ |= key_versions_[key].versions.size() > 1;
          ++rows_;
        }
      }
    }
    if (least <= *scan.count && *scan.count <= most) return;
    const bool low = *scan.count < least;
    AddScanFinding(
        scan, {.kind = FindingKind::kWrongCount},
        absl::StrCat(
            "counted ", PluralizedCount(*scan.count, "key"), ", but at ",
            low ? "least " : "most ", low ? least : most,
            " matched in the states that it read. The count ",
            low ? "omits keys" : "includes duplicate or non-matching keys"),
        "Violated property: a count includes each matching key once.");
  }

  // True if a scan of the state after entry `at` may have counted the key. If
  // `counted` is false: true if it may have left the key out.
  //
  // The group has owned the key since epoch `since`. If stale data is allowed
  // (not `fresh`), earlier epochs are tried too (see MatchesBeforeMove).
  // `epochs_` lists only epochs with writes. So for each epoch e in it, e + 1
  // is also tried: it stands for the following epochs without writes.
  bool MayHaveCounted(bool counted, const Scan& scan, KeyId key,
                      std::uint64_t since, std::uint64_t at, bool fresh) const {
    const auto fits = [&](std::uint64_t epoch) {
      return AllMatchAt({MatchingEntriesOfKey(scan, key, epoch, fresh,
                                              [&](OpIndex write) {
                                                return MatchesScanFilter(
                                                           history_, scan,
                                                           write) == counted;
                                              })},
                        at);
    };
    const auto fits_before = [&](std::uint64_t epoch) {
      return epoch < since && (fits(epoch) || fits(epoch + 1));
    };
    return fits(since) || (!fresh && absl::c_any_of(epochs_, fits_before));
  }

  // A range can move away from a group and back. If the client accepts stale
  // data, a lagging replica may answer with its state from before the move. The
  // rows must then match the state after exactly the log entry `part.at`.
  bool MatchesBeforeMove(
      const Scan& scan, const ScanPart& part,
      const absl::flat_hash_map<KeyId, const ScanRow*>& rows) {
    return absl::c_any_of(epochs_, [&](std::uint64_t epoch) {
      ScanPart before = part;
      for (ScannedKeys& keys : before.keys) {
        keys.since = std::min(keys.since, epoch);
      }
      return AllMatchAt(
          MatchingEntriesOfPart(scan, before, rows, /*fresh=*/false), part.at);
    });
  }

  bool WasWritten(const ScanRow& row) const {
    const OpIndex writer = index_.WriterOf(row.key, row.tag);
    return writer != kNoOp && ValueMatches(history_, writer, true, row.digest);
  }

  std::vector<MatchingEntries> MatchingEntriesOfPart(
      const Scan& scan, const ScanPart& part,
      const absl::flat_hash_map<KeyId, const ScanRow*>& rows, bool fresh) {
    std::vector<MatchingEntries> fits;
    for (const ScannedKeys& keys : part.keys) {
      for (const KeyId key : keys_.InRange(keys.begin, keys.end)) {
        const auto row = rows.find(key);
        const auto seen = [&](OpIndex write) {
          if (row == rows.end())
            return !MatchesScanFilter(history_, scan, write);
          return write != kNoOp && history_.op(write).op_id == row->second->tag;
        };
        fits.push_back(
            MatchingEntriesOfKey(scan, key, keys.since, fresh, seen));
        tested_ |= key_versions_[key].versions.size() > 1;
        ++result_.steps;
      }
    }
    return fits;
  }

  // Finds the log entries after which the key had a version that fits the
  // scan's answer. `seen(write)` tells whether the version of `write` fits. If
  // `fresh`, skips a version if a newer write was answered before the scan
  // began.
  MatchingEntries MatchingEntriesOfKey(
      const Scan& scan, KeyId key, std::uint64_t since, bool fresh,
      absl::FunctionRef<bool(OpIndex)> seen) const {
    const KeyVersions& facts = key_versions_[key];
    if (facts.versions.empty()) return {.key = key, .any = seen(kNoOp)};
    MatchingEntries fit{.key = key, .any = facts.order_contradicted};
    for (const OpIndex write : facts.without_position) {
      fit.any |= history_.op(write).call_seq <= scan.return_seq && seen(write);
    }
    const auto first =
        absl::c_partition_point(facts.versions, [&](const Version& version) {
          return fresh && version.replaced_by < scan.call_seq;
        });
    for (auto i = std::size_t(first - facts.versions.begin());
         i < facts.versions.size() && !fit.any; ++i) {
      const Version& version = facts.versions[i];
      if (version.first_call > scan.return_seq) break;
      const bool future = version.op != kNoOp &&
                          history_.op(version.op).call_seq > scan.return_seq;
      if (future || !seen(version.op)) continue;
      const Span span = SpanOf(facts, i, since);
      if (span.from <= span.to) fit.spans.push_back(span);
    }
    return fit;
  }

  // Returns the log entries of a group after which version i was the newest
  // one. The group has owned the key since epoch `since`. Versions of earlier
  // epochs were written by another group, and count as present from the first
  // entry. Versions of later epochs never reached this group.
  static Span SpanOf(const KeyVersions& facts, std::size_t i,
                     std::uint64_t since) {
    const auto local =
        [since](const ReportedLogPosition& place) -> std::uint64_t {
      const std::uint64_t epoch = place.epoch();
      if (epoch != since) return epoch < since ? 0 : kNoUpperBound;
      return place.entry();
    };
    Span span{.from = local(facts.versions[i].place)};
    if (span.from == kNoUpperBound) return {.from = 1, .to = 0};
    if (i + 1 == facts.versions.size()) return span;
    const std::uint64_t next = local(facts.versions[i + 1].place);
    // The version was replaced before this group owned the key.
    if (next == 0) return {.from = 1, .to = 0};
    if (next != kNoUpperBound) span.to = next - 1;
    return span;
  }

  static bool AllMatchAt(const std::vector<MatchingEntries>& fits,
                         std::uint64_t at) {
    return absl::c_all_of(fits, [at](const MatchingEntries& fit) {
      return fit.any || absl::c_any_of(fit.spans, [at](const Span& span) {
               return span.from <= at && at <= span.to;
             });
    });
  }

  // True if there is an entry that is possible for all keys.
  static bool HaveCommonEntry(const std::vector<MatchingEntries>& fits) {
    std::vector<Span> left = {{}};
    for (const MatchingEntries& fit : fits) {
      if (fit.any) continue;
      std::vector<Span> both;
      for (const Span& a : left) {
        for (const Span& b : fit.spans) {
          const Span span{std::max(a.from, b.from), std::min(a.to, b.to)};
          if (span.from <= span.to) both.push_back(span);
        }
      }
      left = std::move(both);
    }
    return !left.empty();
  }

  // ---- explanations ----

  static std::string CallerOf(const Scan& scan) {
    return absl::StrCat("client ", scan.client, "'s scan ", scan.op_id,
                        ", called at ", TimestampText(scan.call_ns), ",");
  }

  // Returns two keys that contradict each other: the one whose version was
  // written last, and the one whose version was replaced first. Returns nullopt
  // if two keys are not enough to show the contradiction.
  static std::optional<
      std::pair<const MatchingEntries*, const MatchingEntries*>>
  FindContradiction(const std::vector<MatchingEntries>& fits) {
    const MatchingEntries* newest = nullptr;
    const MatchingEntries* oldest = nullptr;
    for (const MatchingEntries& fit : fits) {
      if (fit.any || fit.spans.size() != 1) continue;
      const Span& span = fit.spans[0];
      if (newest == nullptr || span.from > newest->spans[0].from) newest = &fit;
      if (oldest == nullptr || span.to < oldest->spans[0].to) oldest = &fit;
    }
    if (newest == nullptr || newest->spans[0].from <= oldest->spans[0].to) {
      return std::nullopt;
    }
    return std::pair(newest, oldest);
  }

  // What the scan returned for the key: "has v4 of a" followed by
  // `if_returned`, or "omits a" followed by `if_omitted`.
  std::string SeenText(const Scan& scan, KeyId key, Slice if_returned = "",
                       Slice if_omitted = "") const {
    for (const ScanRow& row : scan.rows) {
      if (row.key != key) continue;
      return absl::StrCat("has ", VersionText(row.tag), " of ",
                          KeyText(history_, key), if_returned);
    }
    return absl::StrCat("omits ", KeyText(history_, key), if_omitted);
  }

  // Adds the write of the version that the scan returned, and the write that
  // replaced it.
  void AddOps(const Scan& scan, KeyId key, Finding* finding) const {
    for (const ScanRow& row : scan.rows) {
      if (row.key != key) continue;
      const OpIndex writer = index_.WriterOf(key, row.tag);
      finding->ops.push_back(writer);
      const std::vector<Version>& versions = key_versions_[key].versions;
      for (std::size_t i = 0; i + 1 < versions.size(); ++i) {
        if (versions[i].op == writer)
          finding->ops.push_back(versions[i + 1].op);
      }
    }
  }

  void Add(const Scan& scan, const ScanPart& part,
           const std::vector<MatchingEntries>& fits, bool stale) {
    if (result_.findings.size() >= 4 * CheckResult::kMaxFindings) {
      ++result_.violations;
      return;
    }
    const auto pair = FindContradiction(fits);
    const KeyId bad = pair ? pair->second->key : MismatchedKey(fits, part.at);
    Finding finding{.kind = FindingKind::kTornScan, .key = bad};
    if (stale) finding.kind = FindingKind::kStaleScan;
    AddOps(scan, bad, &finding);
    if (pair) AddOps(scan, pair->first->key, &finding);
    CompleteFinding(history_, &finding);
    finding.at_ns = scan.return_ns;
    finding.proof_op_ids = {scan.op_id};
    finding.AddSentence(CallerOf(scan), " returned ", scan.rows.size(),
                        scan.rows.size() == 1 ? " key at " : " keys at ",
                        TimestampText(scan.return_ns), "; ",
                        history_.name(part.node),
                        " reports that it read at log entry ", part.at, ".");
    const std::string subject =
        scan.color == 0
            ? std::string("The result ")
            : absl::StrCat("The result (filter: ", history_.name(scan.color),
                           ") ");
    if (pair) {
      const std::uint64_t from = pair->first->spans[0].from;
      const std::uint64_t to = pair->second->spans[0].to;
      finding.AddSentence(
          subject,
          SeenText(
              scan, pair->first->key,
              absl::StrCat(", which entry ", from, " wrote"),
              absl::StrCat(", which is correct only from entry ", from, " on")),
          ", but it ",
          SeenText(scan, pair->second->key,
                   absl::StrCat(", which was replaced after entry ", to),
                   absl::StrCat(", which is correct only up to entry ", to)),
          ".");
    } else {
      finding.AddSentence(
          subject, SeenText(scan, bad),
          stale ? ". It matches only a state from before the scan began."
                : ". It does not match the data at any single point in time.");
    }
    finding.AddSentence(
        stale ? kScanFreshnessRule
              : "Violated property: a scan shows each group at one "
                "point in time.");
    result_.Add(std::move(finding));
  }

  // Returns a key whose scanned version does not match entry `at`.
  // REQUIRES: !AllMatchAt(fits, at).
  static KeyId MismatchedKey(const std::vector<MatchingEntries>& fits,
                             std::uint64_t at) {
    const auto wrong = [at](const MatchingEntries& fit) {
      return !AllMatchAt({fit}, at);
    };
    return absl::c_find_if(fits, wrong)->key;
  }

  // Adds a finding about the answer as a whole.
  void AddScanFinding(const Scan& scan, Finding finding, Slice what,
                      Slice rule) {
    finding.at_ns = scan.return_ns;
    finding.proof_op_ids = {scan.op_id};
    finding.AddSentence(CallerOf(scan), " ", what, ".");
    finding.AddSentence(rule);
    result_.AddOrCount(std::move(finding));
  }

  // Always returns false.
  bool AddMalformed(const Scan& scan, Slice what) {
    AddScanFinding(
        scan, {.kind = FindingKind::kMalformedScan}, what,
        "Violated property: a scan reads each key of its range once, and "
        "returns the matching rows in order, up to its limit.");
    return false;
  }

  void AddPhantom(const Scan& scan, const ScanRow& row) {
    Finding finding{.kind = FindingKind::kPhantom,
                    .key = row.key,
                    .proof_op_ids = {scan.op_id}};
    CompleteFinding(history_, &finding);
    finding.at_ns = scan.return_ns;
    finding.explanation = {
        absl::StrCat(CallerOf(scan), " returned ", VersionText(row.tag), " of ",
                     finding.key_text, "."),
        "No successful or indeterminate operation wrote this value to the key.",
        "Violated property: a scan returns only values that were written."};
    result_.Add(std::move(finding));
  }

  const HistoryIndex& index_;
  const History& history_;
  const ScanKeys keys_;
  const bool only_claimed_;
  std::vector<KeyVersions> key_versions_;  // by key
  std::set<std::uint64_t> epochs_ = {0};   // of acknowledged writes
  std::uint64_t rows_ = 0;
  bool tested_ = false;  // some scanned key had an acknowledged write
  CheckResult result_;
};

}  // namespace

CheckResult CheckScans(const HistoryIndex& index, bool skip_weak_reads) {
  return ScanChecker(index, skip_weak_reads).Run();
}

}  // namespace wringer::reports
