// The checks of sets, counters and queues. The models find the anomalies
// (reports/check/facts/collections.h), and this file shows the calls that prove
// them.
#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "reports/check/facts/collections.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

using AnomalyKind = ElementAnomaly::Kind;
using CallKind = CollectionCall::Kind;

constexpr char kRefusalRule[] = "a request with a definite error has no effect";

CollectionCall ToCollectionCall(const Exchange& exchange) {
  const bool adds = exchange.kind == ExchangeKind::kWrite;
  CollectionCall call{.kind = adds                   ? CallKind::kAdd
                              : exchange.ReadsOnly() ? CallKind::kRead
                                                     : CallKind::kDequeue,
                      .outcome = exchange.outcome,
                      .call = exchange.call_seq,
                      .ret = exchange.return_seq,
                      .is_final = exchange.phase == Phase::kFinal};
  if (!adds && !call.ok()) return call;
  const bool broadcast = exchange.type == DataType::kBroadcast;
  const bool counter = exchange.type == DataType::kCounter;
  const Json body = adds ? RequestOf(exchange) : ResponseOf(exchange);
  const Json& value = Member(body, !adds ? (broadcast ? "messages" : "value")
                                   : broadcast ? "message"
                                   : counter   ? "delta"
                                               : "element");
  if (counter) {
    call.number = *IntegerOf(value);
  } else if (call.kind == CallKind::kRead) {
    for (const Json& item : value.items) {
      call.elements.push_back(CanonicalText(item));
    }
  } else if (IntegerOf(value)) {
    call.elements = {CanonicalText(value)};
    call.is_final &= adds;  // the queue may have more
  }
  return call;
}

std::vector<CollectionCall> ToCollectionCalls(const CallsOfType& calls) {
  std::vector<CollectionCall> all;
  for (const Exchange& call : calls) all.push_back(ToCollectionCall(call));
  return all;
}

FindingBuilder StartFinding(const CallsOfType& calls, FindingKind kind,
                            std::string title) {
  return FindingBuilder(&calls.history(),
                        {.kind = kind, .title = std::move(title)});
}

// ---- sets ----

SetAnalysis AnalyzeSetCalls(const CallsOfType& calls) {
  SetOptions options{.converged = true};
  // The length of the recovery phase must not change the latencies.
  for (const Exchange& call : calls) {
    options.is_timed_call.push_back(call.phase != Phase::kRecovery);
  }
  return AnalyzeSet(ToCollectionCalls(calls), options);
}

void AddSetFinding(const CallsOfType& calls, const ElementAnomaly& anomaly,
                   CheckResult* result) {
  const Exchange& read = calls[anomaly.call];
  const std::string element = Excerpt(anomaly.element);
  if (anomaly.kind == AnomalyKind::kPhantom) {
    return StartFinding(calls, FindingKind::kPhantom,
                        "a read returned a value that no client sent")
        .DescribeCall(read)
        .AddSentence("No client had sent ", element, ".")
        .FinishWithRule("a read returns only values that clients sent", result);
  }
  const Exchange& add = calls[anomaly.add];
  if (anomaly.kind == AnomalyKind::kDirty) {
    return StartFinding(calls, FindingKind::kDirtyRead,
                        "a read returned a value whose add was refused")
        .DescribeCall(add)
        .DescribeCall(read)
        .FinishWithRule(kRefusalRule, result);
  }
  const Slice server = ServerName(calls.history(), read);
  if (anomaly.kind == AnomalyKind::kStale) {
    return StartFinding(
               calls, FindingKind::kStaleRead,
               absl::StrCat("a read from ", server, " is missing ", element))
        .DescribeCall(calls[anomaly.evidence])
        .DescribeCall(read)
        .FinishWithRule(
            "a read returns every element that was in the set when it began",
            result);
  }
  FindingBuilder proof = StartFinding(
      calls, FindingKind::kLostAck,
      absl::StrCat("the final read from ", server, " is missing ", element));
  proof.DescribeCall(add);
  if (!add.ok()) proof.DescribeCall(calls[anomaly.evidence]);
  proof.DescribeCall(read).AddSentence("This final read does not contain ",
                                       element, ".");
  proof.FinishWithRule(
      "after the faults, every node has every value that was acknowledged or "
      "read",
      result);
}

// ---- counters ----

// A read may miss any add, but can count only those that have been sent.
void CheckEarlyReads(const CallsOfType& calls, CheckResult* result) {
  const std::vector<CollectionCall> model = ToCollectionCalls(calls);
  for (const auto& [index, possible, fresh] : AnalyzeCounter(model)) {
    const std::int64_t sum = model[index].number;
    if (possible.Has(sum)) continue;
    return StartFinding(calls, FindingKind::kWrongSum,
                        absl::StrCat("a read returned ", sum,
                                     ", which is not a possible sum"))
        .DescribeCall(calls[index])
        .AddSentence(absl::StrFormat(
            "The adds sent until then allow a value from %d to %d.",
            possible.low, possible.high))
        .NoteStricterThanMaelstrom()
        .FinishWithRule("a read counts each add at most once", result);
  }
}

void CheckFreshSums(const CallsOfType& calls, CheckResult* result) {
  const std::vector<CollectionCall> model = ToCollectionCalls(calls);
  for (const auto& [index, possible, fresh] : AnalyzeCounter(model)) {
    const std::int64_t sum = model[index].number;
    if (fresh.Has(sum)) continue;
    StartFinding(
        calls, FindingKind::kStaleRead,
        absl::StrCat("a read from ", ServerName(calls.history(), calls[index]),
                     " misses an acknowledged add"))
        .DescribeCall(calls[index])
        .AddSentence(
            fresh.low == fresh.high
                ? absl::StrFormat("The expected value is %d.", fresh.low)
                : absl::StrFormat("The expected value is between %d and %d.",
                                  fresh.low, fresh.high))
        .FinishWithRule(
            "a read counts every add that was acknowledged before it began",
            result);
  }
}

// ---- queues ----

void AddQueueFinding(const CallsOfType& calls, const ElementAnomaly& anomaly,
                     CheckResult* result) {
  const Exchange& dequeue = calls[anomaly.call];
  if (anomaly.kind == AnomalyKind::kPhantom) {
    StartFinding(calls, FindingKind::kPhantom,
                 "a dequeued element was never enqueued")
        .DescribeCall(dequeue)
        .FinishWithRule("a queue returns only elements that were enqueued",
                        result);
  } else if (anomaly.kind == AnomalyKind::kDirty) {
    StartFinding(calls, FindingKind::kDirtyRead,
                 "a refused element was dequeued")
        .DescribeCall(calls[anomaly.add])
        .DescribeCall(dequeue)
        .FinishWithRule(kRefusalRule, result);
  } else if (anomaly.kind == AnomalyKind::kDuplicate &&
             calls.history().requirements().fresh_reads) {
    StartFinding(calls, FindingKind::kDuplicateApply,
                 "an element was dequeued twice")
        .DescribeCall(calls[anomaly.evidence])
        .DescribeCall(dequeue)
        .AddSentence(
            "If the queue delivers at least once, set expect.consistency = "
            "\"eventual\".")
        .FinishWithRule("each element is dequeued once", result);
  }
}

void AddQueueLoss(const CallsOfType& calls, const QueueAnalysis& facts,
                  CheckResult* result) {
  StartFinding(calls, FindingKind::kLostAck,
               "an acknowledged element is missing from the queue")
      .DescribeCall(calls[facts.anomalies.back().add])
      .DescribeCall(calls[facts.last_final_call])
      .AddSentence(
          PluralizedCount(facts.missing_count, "acknowledged element"),
          facts.missing_count == 1 ? " was" : " were", " never dequeued",
          facts.unknown_dequeues == 0
              ? "."
              : absl::StrCat(
                    ". Dequeues with an unknown outcome account for at most ",
                    facts.unknown_dequeues, "."))
      .FinishWithRule("every acknowledged element is dequeued", result);
}

}  // namespace

CheckResult CheckSet(const CallsOfType& calls,
                     std::vector<std::int64_t>* stable_latencies_ns) {
  CheckResult result{.name = "final sets", .id = "workload"};
  const SetAnalysis facts = AnalyzeSetCalls(calls);
  for (const auto& [add, evidence, last_absent] : facts.present_elements) {
    result.coverage += calls[add].phase != Phase::kFinal;
    if (calls[add].phase != Phase::kLoad) continue;
    const std::int64_t absent =
        last_absent == kNoCall ? 0 : calls[last_absent].call_ns;
    stable_latencies_ns->push_back(
        std::max<std::int64_t>(0, absent - calls[evidence].return_ns));
  }
  absl::c_sort(*stable_latencies_ns);
  if (!facts.anomalies.empty() &&
      facts.anomalies[0].kind != AnomalyKind::kStale) {
    AddSetFinding(calls, facts.anomalies[0], &result);
    return result;
  }
  const auto final_reads = absl::c_count_if(calls, [](const Exchange& call) {
    return call.ReadsOnly() && call.ok() && call.phase == Phase::kFinal;
  });
  result.summary =
      absl::StrCat(PluralizedCount(result.coverage, "value"), ", ",
                   PluralizedCount(std::uint64_t(final_reads), "final read"));
  if (final_reads == 0 || result.coverage == 0) {
    NoteMissingFinalRead(calls, "no final read followed an add", &result);
  }
  return result;
}

CheckResult CheckCounter(const CallsOfType& calls) {
  CheckResult result{.name = "final sums", .id = "workload"};
  std::int64_t sure = 0;
  std::set<std::int64_t> unsure = {0};  // what the unknown adds may sum to
  std::vector<const Exchange*> adds;
  for (const Exchange& call : calls) {
    const std::optional<std::int64_t> delta =
        call.ReadsOnly() ? std::nullopt
                         : IntegerMember(RequestOf(call), "delta");
    if (delta && call.outcome == Outcome::kUnknown) {
      const std::set<std::int64_t> before = unsure;
      for (const std::int64_t sum : before) unsure.insert(sum + *delta);
    }
    if (!call.ok()) continue;
    if (delta) {
      sure += *delta;
      if (*delta != 0) adds.push_back(&call);
      continue;
    }
    if (call.phase != Phase::kFinal) continue;
    ++result.coverage;
    const std::int64_t read = *IntegerMember(ResponseOf(call), "value");
    const std::int64_t low = sure + *unsure.begin();
    const std::int64_t high = sure + *unsure.rbegin();
    if (read >= low && read <= high && unsure.contains(read - sure)) continue;
    FindingBuilder proof(
        &calls.history(),
        {.kind = FindingKind::kWrongSum,
         .title =
             absl::StrCat(ServerName(calls.history(), call),
                          " has the final value ", read, ", expected ", sure)});
    constexpr std::size_t kAddsShown = 3;
    for (std::size_t i = 0; i < adds.size() && i < kAddsShown; ++i) {
      proof.DescribeCall(*adds[i]);
    }
    proof.AddSentence("In total, ",
                      PluralizedCount(adds.size(), "acknowledged add"),
                      " changed the counter by ", sure, ".");
    if (low < high) {
      proof.AddSentence(
          "Including adds with no response, the sum may be "
          "between ",
          low, " and ", high,
          read > low && read < high
              ? absl::StrCat(", but no subset of them gives ", read, ".")
              : ".");
    }
    proof.DescribeCall(call).FinishWithRule(
        "after the faults, every node counts each add exactly once", &result);
  }
  if (result.holds()) CheckEarlyReads(calls, &result);
  if (!result.holds()) return result;
  result.summary = absl::StrCat(PluralizedCount(adds.size(), "add"), ", ",
                                PluralizedCount(result.coverage, "final read"));
  if (adds.empty() || result.coverage == 0) {
    NoteMissingFinalRead(calls, "no final read followed an add", &result);
  }
  return result;
}

CheckResult CheckFreshReads(const CallsOfType& calls) {
  CheckResult result{
      .name = absl::StrCat("fresh reads of the ", DataTypeName(calls.type())),
      .id = "workload"};
  if (calls.type() == DataType::kCounter) {
    CheckFreshSums(calls, &result);
  } else {
    for (const ElementAnomaly& anomaly : AnalyzeSetCalls(calls).anomalies) {
      AddSetFinding(calls, anomaly, &result);
    }
  }
  bool added = false;
  for (const Exchange& call : calls) {
    added |= call.ok() && !call.ReadsOnly();
    result.coverage += added && call.ok() && call.ReadsOnly();
  }
  if (!result.holds()) return result;
  result.summary = PluralizedCount(result.coverage, "read");
  if (result.coverage == 0) SetUntested("no read followed an add", &result);
  return result;
}

CheckResult CheckQueue(const CallsOfType& calls) {
  CheckResult result{.name = "queue", .id = "workload"};
  const QueueAnalysis facts = AnalyzeQueue(ToCollectionCalls(calls));
  std::size_t duplicates = 0;
  for (const ElementAnomaly& anomaly : facts.anomalies) {
    duplicates += anomaly.kind == AnomalyKind::kDuplicate;
    AddQueueFinding(calls, anomaly, &result);
  }
  if (facts.missing_count > facts.unknown_dequeues) {
    AddQueueLoss(calls, facts, &result);
  }
  result.coverage = facts.dequeued_count - duplicates;
  if (!result.holds()) return result;
  result.summary = absl::StrCat(
      PluralizedCount(result.coverage, "element"), " dequeued",
      duplicates == 0 ? "" : ", " + PluralizedCount(duplicates, "duplicate"),
      facts.missing_count == 0
          ? ""
          : absl::StrCat("; dequeues with an unknown outcome "
                         "may have removed the other ",
                         facts.missing_count));
  if (facts.last_final_call == kNoCall) {
    NoteMissingFinalRead(calls, "the queue was never drained", &result);
  } else if (result.coverage == 0) {
    SetUntested("nothing was dequeued", &result);
  }
  return result;
}

}  // namespace wringer::reports
