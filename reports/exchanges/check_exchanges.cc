#include "reports/exchanges/check_exchanges.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"
#include "reports/history/describe.h"
#include "reports/models/user_model.h"
#include "reports/report/format_numbers.h"

namespace wringer::reports {
namespace {

// A log line with this marker states a fact: "wringer-agree NAME = VALUE". All
// statements of one name must have the same value.
constexpr Slice kAgreeMarker = "wringer-agree ";
constexpr std::int64_t kRecentLogLineNs = 1'000'000;

// Returns the call that a well-formed response of another operation answers,
// such as a `write_ok` for a `read`. Otherwise returns null.
const Exchange* CallWithWrongResponseType(const History& history,
                                          const Message& response) {
  const Json body = JsonOf(response.text);
  const Slice type = TextMember(body, "type");
  const Exchange* answered = nullptr;
  bool is_known_type = false;
  for (const Exchange& call : history.exchanges()) {
    const Json request = RequestOf(call);
    const bool fits = type == absl::StrCat(TextMember(request, "type"), "_ok");
    is_known_type |= fits;
    if (!fits && absl::StrCat("c", call.client) == response.to &&
        IntegerMember(request, "msg_id") ==
            IntegerMember(body, "in_reply_to")) {
      answered = &call;
    }
  }
  return is_known_type ? answered : nullptr;
}

CheckResult CheckProtocol(const History& history) {
  CheckResult result{.name = "protocol", .id = "protocol"};
  const ProtocolError& error = *history.message_log().error;
  const Message& message = history.message_log().messages[error.message];
  if (error.silent) {
    FindingBuilder(&history,
                   {.kind = FindingKind::kNoInit,
                    .title = message.to + " does not respond at startup"})
        .MarkCall(error.message)
        .AddSentence(message.to, " received ", Excerpt(message.text), ", and ",
                     error.problem, ".")
        .AddSentence(
            "Does the program end each message with a newline, and flush "
            "its stdout?")
        .FinishWithRule(
            "a node responds to `init` with `init_ok`, and to `topology` with "
            "`topology_ok`",
            &result);
    return result;
  }
  if (const Exchange* const call =
          CallWithWrongResponseType(history, message)) {
    FindingBuilder(&history, {.kind = FindingKind::kWrongResponse,
                              .title = message.from +
                                       " sent the result of another request"})
        .MarkCall(call->request_message.value_or(error.message))
        .MarkCall(error.message)
        .AddSentence(message.to, " sent ", Excerpt(call->request), ".")
        .AddSentence(message.from, " responded with ", Excerpt(message.text),
                     ", which belongs to another kind of request.")
        .AddSentence(
            "How does the node find the client that waits for a result? A "
            "log index is not enough, because another request may have "
            "replaced the entry.")
        .FinishWithRule("a response has the result of its own request",
                        &result);
    return result;
  }
  constexpr std::size_t kBytesShown = 240;
  std::string line;  // with spaces at which a terminal can break it
  for (const Slice part : absl::StrSplit(
           Slice(error.line).substr(0, kBytesShown), absl::ByLength(80))) {
    absl::StrAppend(&line, " ", Excerpt(part));
  }
  FindingBuilder(&history,
                 {.kind = FindingKind::kMalformedMessage,
                  .title = message.from + " wrote a malformed message"})
      .MarkCall(error.message)
      .AddSentence(message.from, " wrote this line to stdout:", line,
                   error.line.size() > kBytesShown ? " ..." : "")
      .AddSentence("Error: ", error.problem, ".")
      .FinishWithRule(
          "each line on stdout is a message of Maelstrom's protocol", &result);
  return result;
}

// "At 1.204 s n1 stated that ...", with the node's last ordinary log line if
// that came just before.
std::string StatementText(const History& history, MessageIndex index,
                          Slice name, Slice value) {
  const Message& message = history.message_log().messages[index];
  std::string text =
      absl::StrCat("At ", TimestampText(message.ns), " ", message.from,
                   " stated that ", Excerpt(name), " is ", Excerpt(value), ".");
  while (index-- > 0 && message.ns - history.message_log().messages[index].ns <
                            kRecentLogLineNs) {
    const Message& line = history.message_log().messages[index];
    if (line.to.empty() && line.from == message.from &&
        !absl::StrContains(line.text, "wringer-")) {
      return absl::StrCat(text, " It had just logged: \"", Excerpt(line.text),
                          "\".");
    }
  }
  return text;
}

CheckResult CheckAgreement(const History& history) {
  CheckResult result{.name = "agreement", .id = "agreement"};
  std::map<Slice, std::pair<Slice, MessageIndex>> facts;
  for (MessageIndex i = 0; i < history.message_log().messages.size(); ++i) {
    const Message& message = history.message_log().messages[i];
    const std::size_t at = message.to.empty()
                               ? Slice(message.text).find(kAgreeMarker)
                               : Slice::npos;
    if (at == Slice::npos) continue;
    const auto [name, value] = std::pair<Slice, Slice>(
        absl::StrSplit(Slice(message.text).substr(at + kAgreeMarker.size()),
                       absl::MaxSplits(" = ", 1)));
    ++result.coverage;
    const auto [old, first] = facts.try_emplace(name, value, i).first->second;
    if (old == value) continue;
    FindingBuilder(&history,
                   {.kind = FindingKind::kDisagreement,
                    .title = Excerpt(name) + " has conflicting values"})
        .MarkCall(first)
        .MarkCall(i)
        .AddSentence(StatementText(history, first, name, old))
        .AddSentence(StatementText(history, i, name, value))
        .FinishWithRule(
            "a stated fact has one value, on all nodes and across restarts",
            &result);
  }
  if (result.holds()) {
    result.summary =
        absl::StrCat(PluralizedCount(facts.size(), "fact"), ", ",
                     PluralizedCount(result.coverage, "statement"));
  }
  return result;
}

void AddDataTypeChecks(const CallsOfType& calls,
                       std::vector<CheckResult>* checks) {
  const Requirements& required = calls.history().requirements();
  // A lost write also makes reads stale, so report only the loss.
  const auto add_collection = [&](CheckResult final_reads) {
    checks->push_back(std::move(final_reads));
    if (required.fresh_reads && checks->back().findings.empty()) {
      checks->push_back(CheckFreshReads(calls));
    }
  };
  std::vector<std::int64_t> latencies;
  switch (calls.type()) {
    case DataType::kEcho:
      return checks->push_back(CheckEcho(calls));
    case DataType::kUniqueIds:
      return checks->push_back(CheckUniqueIds(calls));
    case DataType::kBroadcast:
      return checks->push_back(CheckSet(calls, &latencies));
    case DataType::kSet:
      return add_collection(CheckSet(calls, &latencies));
    case DataType::kCounter:
      return add_collection(CheckCounter(calls));
    case DataType::kLog:
      return checks->push_back(CheckLog(calls));
    case DataType::kQueue:
      checks->push_back(CheckQueue(calls));
      if (required.queue_order && checks->back().findings.empty())
        checks->push_back(CheckQueueOrder(calls));
      return;
    case DataType::kApplication:
      return;
    case DataType::kLock:
      return checks->push_back(CheckLocks(calls));
    case DataType::kRegister:
      return checks->push_back(CheckRegisters(calls));
    case DataType::kRegisterTxns:
    case DataType::kListTxns:
      break;
  }
  const auto levels = ParseIsolation(required.isolation);
  if (!levels) {
    return checks->push_back({.name = "transactions",
                              .id = "transactions",
                              .status = CheckStatus::kInconclusive,
                              .notes = {"unknown isolation level in \"" +
                                        required.isolation + "\""}});
  }
  for (const TxnLevel level : *levels)
    checks->push_back(CheckTxns(calls, level));
}

CheckResult CheckWithModel(const History& history,
                           const ModelVerdict& verdict) {
  CheckResult result = ModelCheck(verdict);
  if (verdict.result != ModelVerdict::Result::kIllegal) return result;
  const Exchange& failed = history.exchanges()[verdict.failed_call];
  FindingBuilder finding(
      &history,
      {.title = ModelFindingTitle(TextMember(RequestOf(failed), "type"))});
  for (const std::size_t call : verdict.shown_calls)
    finding.DescribeCall(history.exchanges()[call]);
  finding.AddSentence("The response to c", failed.client, " at ",
                      TimestampText(failed.return_ns), " is wrong.");
  for (const std::string& sentence : ModelSentences(verdict))
    finding.AddSentence(sentence);
  finding.FinishWithRule(kModelRule, &result);
  return result;
}

struct LoadMeasures {
  std::uint64_t calls = 0;
  std::uint64_t served = 0;
  // The calls of the recovery phase cause messages too.
  std::uint64_t calls_with_recovery = 0;
  std::vector<std::int64_t> latencies;  // in nanoseconds, ascending
  std::vector<std::int64_t> stable;
};

LoadMeasures MeasureLoad(const History& history) {
  LoadMeasures measures;
  for (const Exchange& call : history.exchanges()) {
    measures.calls_with_recovery += call.phase != Phase::kFinal;
    if (call.phase != Phase::kLoad) continue;
    ++measures.calls;
    if (!WasServed(history, call)) continue;
    ++measures.served;
    measures.latencies.push_back(call.return_ns - call.call_ns);
  }
  absl::c_sort(measures.latencies);
  for (const DataType type : {DataType::kBroadcast, DataType::kSet}) {
    CheckSet(CallsOfType(&history, type), &measures.stable);
  }
  return measures;
}

// REQUIRES: `sorted` is not empty.
std::int64_t Percentile(const std::vector<std::int64_t>& sorted,
                        std::size_t percent) {
  return sorted[std::min(sorted.size() - 1, sorted.size() * percent / 100)];
}

std::string PercentilesText(const std::vector<std::int64_t>& sorted) {
  return absl::StrCat("median ", DurationText(Percentile(sorted, 50)), ", p99 ",
                      DurationText(Percentile(sorted, 99)), ", max ",
                      DurationText(sorted.back()));
}

// "12.3"
std::string RatioText(std::uint64_t count, std::uint64_t per) {
  const std::uint64_t tenths = count * 10 / per;
  return absl::StrCat(tenths / 10, ".", tenths % 10);
}

// Adds a check for each limit. REQUIRES: the load had calls.
void AddLimitChecks(const History& history, const LoadMeasures& measures,
                    std::vector<CheckResult>* checks) {
  const Requirements& required = history.requirements();
  const auto add = [checks](const char* name, bool kept, Slice measured,
                            Slice limit) {
    checks->push_back(
        {.name = name,
         .id = "exercise-limits",
         .status = kept ? CheckStatus::kHolds : CheckStatus::kViolated,
         .is_performance_limit = true,
         .summary = absl::StrCat(measured, "; the limit is ", limit)});
  };
  if (required.min_availability_ppm) {
    const auto min = std::uint64_t(*required.min_availability_ppm);
    const std::uint64_t share = measures.served * 1'000'000 / measures.calls;
    add("availability", share >= min,
        ShareText(share) + " of the requests were served", ShareText(min));
  }
  if (required.max_messages_per_op) {
    const auto max = std::uint64_t(*required.max_messages_per_op);
    const std::uint64_t messages = history.message_log().between_servers;
    add("messages per operation",
        messages <= max * measures.calls_with_recovery,
        RatioText(messages, measures.calls_with_recovery) +
            " messages per operation",
        absl::StrCat(max));
  }
  const auto add_latency = [&](const char* name, std::size_t percent,
                               std::optional<std::int64_t> max) {
    if (!max || measures.stable.empty()) return;
    const std::int64_t latency = Percentile(measures.stable, percent);
    add(name, latency <= *max, absl::StrCat(name, " ", DurationText(latency)),
        DurationText(*max));
  };
  add_latency("median stable latency", 50, required.max_median_latency_ns);
  add_latency("max stable latency", 100, required.max_latency_ns);
}

// A protocol error ends the load early, so its figures would mislead.
bool HasLoadStatistics(const History& history) {
  const MessageLog& log = history.message_log();
  return !log.messages.empty() && !log.error && !history.exchanges().empty();
}

std::vector<std::pair<std::string, std::string>> LoadStatisticsOf(
    const History& history, const LoadMeasures& measures) {
  if (measures.calls == 0) return {};
  const std::uint64_t messages = history.message_log().between_servers;
  std::vector<std::pair<std::string, std::string>> figures = {
      {"messages",
       absl::StrCat(RatioText(messages, measures.calls_with_recovery),
                    " per operation (", CountText(messages),
                    " between nodes and services)")}};
  if (!measures.latencies.empty()) {
    figures.emplace_back("latency", PercentilesText(measures.latencies));
  }
  if (!measures.stable.empty()) {
    figures.emplace_back("stable latency", PercentilesText(measures.stable));
  }
  return figures;
}

}  // namespace

std::optional<std::vector<TxnLevel>> ParseIsolation(Slice names) {
  if (names.empty()) names = "strict-serializable";
  std::vector<TxnLevel> levels;
  for (const Slice name : absl::StrSplit(names, ',')) {
    const auto level = ParseTxnLevel(absl::StripAsciiWhitespace(name));
    if (!level) return std::nullopt;
    levels.push_back(*level);
  }
  return levels;
}

std::vector<CheckResult> CheckExchanges(
    const History& history, const std::optional<ModelVerdict>& model) {
  std::vector<CheckResult> checks;
  if (history.message_log().error) checks.push_back(CheckProtocol(history));
  CheckResult agreement = CheckAgreement(history);
  if (agreement.coverage > 0) checks.push_back(std::move(agreement));
  for (int type = 0; type <= int(DataType::kListTxns); ++type) {
    const CallsOfType calls(&history, DataType(type));
    if (!calls.empty()) AddDataTypeChecks(calls, &checks);
  }
  if (history.requirements().queue_order &&
      CallsOfType(&history, DataType::kQueue).empty()) {
    checks.push_back({.name = "queue order",
                      .id = "workload",
                      .status = CheckStatus::kInconclusive,
                      .notes = {"no queue operation was recorded"}});
  }
  if (model) {
    checks.push_back(CheckWithModel(history, *model));
  } else if (!CallsOfType(&history, DataType::kApplication).empty()) {
    checks.push_back({.name = "results of the operations",
                      .id = "workload",
                      .status = CheckStatus::kNotApplicable,
                      .summary = "there is no model to check them with"});
  }
  if (!HasLoadStatistics(history)) return checks;
  const LoadMeasures measures = MeasureLoad(history);
  for (const auto& [name, text] : LoadStatisticsOf(history, measures)) {
    checks.back().notes.push_back(absl::StrCat(name, ": ", text));
  }
  if (measures.calls > 0) AddLimitChecks(history, measures, &checks);
  return checks;
}

std::vector<std::pair<std::string, std::string>> ExchangeStatistics(
    const History& history) {
  if (!HasLoadStatistics(history)) return {};
  return LoadStatisticsOf(history, MeasureLoad(history));
}

}  // namespace wringer::reports
