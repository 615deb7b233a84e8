#include "sim/explain/outages.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/exchanges.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/report/format_numbers.h"
#include "sim/harness/system/system.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

using reports::CountText;
using reports::Interval;
using reports::LineSign;
using reports::ReportOutage;
using reports::VerdictLine;

// From this length on, an outage gets a warning even if the run passes.
constexpr Nanos kLongOutage = 2 * kSecond;
// A chart has no room for more.
constexpr std::size_t kMaxOutages = 60;

ReportOutage ReportOutageOf(const Streams& streams,
                            const reports::StreamAvailability& stream,
                            const Interval& time) {
  return {stream.is_read_stream, streams.NameOf(stream), time.from_ns,
          time.to_ns, time.length() > stream.service.outage_threshold()};
}

bool Overlap(const ReportOutage& a, const ReportOutage& b) {
  return a.from_ns < b.to_ns && b.from_ns < a.to_ns;
}

// The calls that overlap a time, and the errors of those that did not succeed.
// The clients after those of the workload make the final checks. `reads`
// selects only the reads, or only the other calls.
class Errors {
 public:
  Errors(const JudgedRun& run, const Interval& time, std::uint64_t last_client,
         std::optional<bool> reads = {}) {
    const reports::History& history = run.result.history;
    const auto count = [&](const auto& call, bool is_read, Slice error,
                           Slice otherwise) {
      if (reads == !is_read || call.client > last_client ||
          call.call_ns >= time.to_ns || call.return_ns < time.from_ns)
        return;
      ++all_;
      if (call.outcome == reports::Outcome::kOk) return;
      ++failed_;
      const bool refused = call.outcome == reports::Outcome::kFail;
      if (error.empty()) error = refused ? otherwise : "no response";
      ++counts_[reports::PrintableText(error)];
    };
    for (const auto& op : history.ops())
      count(op, reports::IsRead(op), history.name(op.error), "refused");
    for (const auto& txn : history.transactions())
      count(txn, txn.ReadsOnly(), history.name(txn.error), "conflict");
    for (const auto& call : history.exchanges()) {
      if (call.ok() || !reports::WasServed(history, call))
        count(call, call.ReadsOnly(), history.name(call.error), "refused");
    }
    for (const auto& scan : history.scans())
      count(scan, true, "", "failed scan");
  }

  bool any() const { return failed_ > 0; }
  bool most() const { return 2 * failed_ > all_; }

  // "24 of 8,625 workload operations".
  std::string ShareText(Slice noun) const {
    return absl::StrCat(CountText(failed_), " of ", CountText(all_), " ", noun,
                        all_ == 1 ? "" : "s");
  }

  // "not leader (20), no response (4)".
  std::string ListText() const {
    // Errors that contain ids or counters are all different.
    constexpr std::size_t kListed = 5;
    std::vector<std::pair<std::string, std::uint64_t>> sorted(counts_.begin(),
                                                              counts_.end());
    absl::c_stable_sort(sorted, [](const auto& a, const auto& b) {
      return a.second > b.second;
    });
    sorted.resize(std::min(sorted.size(), kListed));
    std::vector<std::string> parts;
    std::uint64_t others = failed_;
    for (const auto& [error, times] : sorted) {
      parts.push_back(absl::StrCat(error, " (", CountText(times), ")"));
      others -= times;
    }
    if (others > 0)
      parts.push_back(absl::StrCat("other errors (", CountText(others), ")"));
    return absl::StrJoin(parts, ", ");
  }

 private:
  std::map<std::string, std::uint64_t> counts_;
  std::uint64_t all_ = 0;
  std::uint64_t failed_ = 0;
};

// True if faults stopped or cut off one replica during `time`, and no other
// node. With more nodes missing, a design that tolerates one would not help.
bool LacksOneReplica(const Ledger& ledger, const Interval& time) {
  std::set<NodeId> missing;
  for (const LedgerEntry& entry : ledger.entries()) {
    const FaultKind kind = entry.fault.kind;
    if ((StopsNodes(kind) || kind == FaultKind::kPartition) &&
        entry.verdict() == FaultVerdict::kEffective &&
        entry.fired_at < time.to_ns &&
        (entry.ended_at < 0 || entry.ended_at > time.from_ns))
      missing.insert(entry.nodes.begin(), entry.nodes.end());
  }
  return missing.size() == 1 && IsReplica(*missing.begin());
}

// A design that needs every node surprises most readers of its timeline.
bool StopsOneReplicaOnPurpose(const Ledger& ledger) {
  return absl::c_any_of(ledger.entries(), [](const LedgerEntry& entry) {
    return !entry.fault.optional && StopsNodes(entry.fault.kind) &&
           entry.verdict() == FaultVerdict::kEffective &&
           absl::c_count_if(entry.nodes, IsReplica) == 1;
  });
}

// Ok unless one missing node stops the reads, or the writes.
settings::InputError FindSinglePointOfFailure(const Scenario& scenario,
                                              bool reads) {
  return SystemOf(scenario).SinglePointOfFailure(scenario, reads);
}

// "at least " if clients did not see all of the longest outage; otherwise "".
Slice LowerBoundPrefix(const RunResult& result, bool reads) {
  const Streams load(result);
  const LongestOutage longest = *LongestOutageOf(result, load, reads);
  const Nanos margin = load.all()[longest.stream].service.outage_threshold();
  return (longest.ongoing && longest.time.to_ns + margin >= load.end()) ||
                 longest.longest_blocked_time > longest.time.length() + margin
             ? "at least "
             : "";
}

void AddLongestOutage(const RunResult& result, reports::RunReport* report) {
  VerdictLine line{LineSign::kNeutral, "longest outage", "", ""};
  const ReportOutage* first = nullptr;
  for (const auto* const longest :
       {&report->longest_write_outage, &report->longest_read_outage}) {
    if (!*longest || !(*longest)->is_unusually_long) continue;
    const ReportOutage& outage = **longest;
    if (outage.length_ns() >= kLongOutage) line.sign = LineSign::kWarning;
    absl::StrAppend(&line.text, first == nullptr ? "" : "; ",
                    LowerBoundPrefix(result, outage.is_read_outage));
    if (first == nullptr) {
      first = &outage;
      line.text += reports::OutageText(outage);
    } else if (Overlap(*first, outage)) {
      absl::StrAppend(&line.text, reports::ShortDuration(outage.length_ns()),
                      " without ", outage.calls);
    } else {
      line.text += reports::OutageText(outage);
    }
  }
  if (first != nullptr) report->verdict_lines.push_back(std::move(line));
}

// Faults without a duration outlast the load, to test that the system serves
// under them. The figures do not cover that phase.
void AddPhaseAfterLoad(const RunResult& result, reports::RunReport* report) {
  Nanos until = result.load_ended;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() == FaultVerdict::kEffective && !entry.fault.duration &&
        !entry.instantaneous) {
      until =
          std::max(until, std::min(entry.ended_at, result.liveness.healed_at));
    }
  }
  if (until == result.load_ended) return;
  report->verdict_lines.push_back(
      {LineSign::kNeutral, "after the load",
       absl::StrCat("faults without `for` lasted until ",
                    reports::ShortDuration(until),
                    "; figures and limits end at ",
                    reports::ShortDuration(result.load_ended)),
       ""});
}

}  // namespace

void FillOutages(const RunResult& result, reports::RunReport* report) {
  const Streams load(result);
  std::vector<ReportOutage> all;
  for (const bool reads : {false, true}) {
    const auto longest = LongestOutageOf(result, load, reads);
    if (!longest) continue;
    const ReportOutage outage =
        ReportOutageOf(load, load.all()[longest->stream], longest->time);
    (reads ? report->longest_read_outage : report->longest_write_outage) =
        outage;
    if (outage.is_unusually_long) all.push_back(outage);
  }
  if (all.empty()) return;
  for (const reports::StreamAvailability& stream : load.all()) {
    for (const Interval& time : stream.service.outages())
      all.push_back(ReportOutageOf(load, stream, time));
  }
  reports::StableSortBy(all, [](const auto& one) { return -one.length_ns(); });
  std::vector<ReportOutage>& kept = report->outages;
  for (const ReportOutage& outage : all) {
    const auto overlaps = [&outage](const ReportOutage& other) {
      return other.is_read_outage == outage.is_read_outage &&
             Overlap(other, outage);
    };
    if (kept.size() < kMaxOutages && absl::c_none_of(kept, overlaps))
      kept.push_back(outage);
  }
  reports::StableSortBy(kept, &ReportOutage::from_ns);
}

void AddOutageLines(const JudgedRun& run, reports::RunReport* report) {
  AddLongestOutage(run.result, report);
  AddPhaseAfterLoad(run.result, report);
  // The explanation of an outage has these facts already.
  const Violation* const principal = run.verdict.principal_violation();
  const auto kind = principal && UnservedTimeOf(run.result, *principal)
                        ? VerdictLine::kDetail
                        : VerdictLine::kPlain;
  if (const Errors errors(run, {0, run.result.load_ended},
                          run.scenario.workload.clients);
      errors.any()) {
    report->verdict_lines.push_back(
        {errors.most() ? LineSign::kWarning : LineSign::kNeutral,
         "refused or timed out",
         absl::StrCat(errors.ShareText("workload operation"), ": ",
                      errors.ListText()),
         "", kind});
  }
  const Ledger& ledger = run.result.ledger;
  for (const bool reads : {true, false}) {
    const auto& outage =
        reads ? report->longest_read_outage : report->longest_write_outage;
    const bool met = outage && outage->is_unusually_long &&
                     LacksOneReplica(ledger, {outage->from_ns, outage->to_ns});
    const settings::InputError why =
        FindSinglePointOfFailure(run.scenario, reads);
    if (why.ok() || !(met || StopsOneReplicaOnPurpose(ledger))) continue;
    const bool is_long = outage && outage->length_ns() >= kLongOutage;
    report->verdict_lines.push_back(
        {LineSign::kNeutral,
         reads ? "reads need every node" : "writes need every node",
         why.message, "", principal && !is_long ? VerdictLine::kDetail : kind});
    report->verdict_lines.push_back({LineSign::kNeutral, "alternative",
                                     why.help, "", VerdictLine::kDetail});
  }
}

std::optional<Interval> UnservedTimeOf(const RunResult& result,
                                       const Violation& violation) {
  const Rule rule = violation.rule;
  const bool of_limit =
      rule >= Rule::kExpectAvailability && rule <= Rule::kExpectThroughput;
  if (!of_limit && !IsAboutOutage(rule)) return std::nullopt;
  if (violation.time.length() > 0) return violation.time;
  if (of_limit) return Interval{0, result.load_ended};
  const LivenessFacts& facts = result.liveness;
  Nanos from = facts.served_since;
  for (const TestedOutage& tested : facts.outages) {
    const Suspicion& outage = tested.suspicion();
    if (outage.is_total() && !outage.waiver &&
        outage.time.to_ns > facts.served_since)
      from = std::min(from, outage.time.from_ns);
  }
  return Interval{from, violation.time.to_ns};
}

std::string OutageFacts(const JudgedRun& run, const Interval& time) {
  std::vector<std::string> parts;
  for (const bool reads : {false, true}) {
    const Errors errors(run, time, UINT64_MAX, reads);
    if (!errors.any()) continue;
    parts.push_back(
        absl::StrCat(errors.ShareText(reads                          ? "read"
                                      : HasPlainRequests(run.result) ? "request"
                                                                     : "write"),
                     " did not succeed: ", errors.ListText()));
  }
  if (parts.empty()) return "";
  return absl::StrCat("Between ", reports::ShortDuration(time.from_ns), " and ",
                      reports::ShortDuration(time.to_ns), ", ",
                      absl::StrJoin(parts, "; "), ".");
}

}  // namespace wringer::sim
