#include "reports/exchanges/checks.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"
#include "reports/history/describe.h"
#include "reports/report/figures.h"

namespace wringer::sim::maelstrom {
namespace {

using reports::CheckResult;
using reports::MomentText;

CheckResult CheckProtocol(const Transcript& transcript) {
  CheckResult result{.name = "protocol", .id = "protocol"};
  const Offence& offence = *transcript.offence;
  const Event& event = transcript.events[offence.event];
  if (offence.silent) {
    Proof(&transcript, {.kind = "no-init",
                        .title = event.to + " does not answer when it starts"})
        .Mark(offence.event)
        .Say(event.to, " got ", Excerpt(event.text), ", and ", offence.problem,
             ".")
        .Say(
            "Does the program end each message with a newline, and flush "
            "its stdout?")
        .Breaks(
            "a node answers `init` with `init_ok`, and `topology` with "
            "`topology_ok`",
            &result);
    return result;
  }
  constexpr std::size_t kBytesShown = 240;
  std::string line;  // with spaces at which a terminal can break it
  for (const Slice part : absl::StrSplit(
           Slice(offence.line).substr(0, kBytesShown), absl::ByLength(80))) {
    absl::StrAppend(&line, " ", Excerpt(part));
  }
  Proof(&transcript, {.kind = "malformed-message",
                      .title = event.from + " wrote a malformed message"})
      .Mark(offence.event)
      .Say(event.from, " wrote this line to stdout:", line,
           offence.line.size() > kBytesShown ? " ..." : "")
      .Say("What is wrong: ", offence.problem, ".")
      .Breaks("each line on stdout is a message of Maelstrom's protocol",
              &result);
  return result;
}

// "At 1.204 s n1 stated that ...", with the node's last ordinary log line if
// that came just before.
std::string StatementText(const Transcript& transcript, EventIndex index,
                          Slice name, Slice value) {
  const Event& event = transcript.events[index];
  const std::string text =
      absl::StrCat("At ", MomentText(event.at), " ", event.from,
                   " stated that ", Excerpt(name), " is ", Excerpt(value), ".");
  while (index-- > 0 && event.at - transcript.events[index].at < kMillisecond) {
    const Event& line = transcript.events[index];
    if (line.to.empty() && line.from == event.from &&
        !absl::StrContains(line.text, "wringer-")) {
      return absl::StrCat(text, " It had just logged: \"", Excerpt(line.text),
                          "\".");
    }
  }
  return text;
}

CheckResult CheckAgreement(const Transcript& transcript) {
  CheckResult result{.name = "agreement", .id = "agreement"};
  std::map<Slice, std::pair<Slice, EventIndex>> facts;
  for (EventIndex i = 0; i < transcript.events.size(); ++i) {
    const Event& event = transcript.events[i];
    const std::size_t at =
        event.to.empty() ? Slice(event.text).find(kAgreeWord) : Slice::npos;
    if (at == Slice::npos) continue;
    const auto [name, value] = std::pair<Slice, Slice>(
        absl::StrSplit(Slice(event.text).substr(at + kAgreeWord.size()),
                       absl::MaxSplits(" = ", 1)));
    ++result.coverage;
    const auto [old, first] = facts.try_emplace(name, value, i).first->second;
    if (old == value) continue;
    Proof(&transcript,
          {.kind = "disagreement", .title = Excerpt(name) + " has two values"})
        .Mark(first)
        .Mark(i)
        .Say(StatementText(transcript, first, name, old))
        .Say(StatementText(transcript, i, name, value))
        .Breaks("a stated fact has one value, on all nodes and across restarts",
                &result);
  }
  if (result.holds()) {
    result.summary = absl::StrCat(Counted(facts.size(), "fact"), ", ",
                                  Counted(result.coverage, "statement"));
  }
  return result;
}

void AddWorkloadChecks(const Exercise& exercise, const Transcript& transcript,
                       std::vector<Nanos>* stable,
                       std::vector<CheckResult>* checks) {
  const Workload workload = exercise.workload;
  if (HasTransactions(workload)) {
    const auto levels = LevelsOf(exercise);
    for (const reports::TxnLevel level : *levels) {
      checks->push_back(
          CheckTxns(transcript, workload == Workload::kTxnListAppend, level));
    }
  } else if (IsSet(workload)) {
    checks->push_back(
        CheckSet(transcript, workload == Workload::kGSet ? "value" : "messages",
                 stable));
  } else {
    checks->push_back((workload == Workload::kEcho        ? CheckEcho
                       : workload == Workload::kUniqueIds ? CheckUniqueIds
                       : workload == Workload::kKafka     ? CheckKafka
                       : workload == Workload::kLinKv
                           ? CheckRegisters
                           : CheckCounter)(transcript));
  }
}

struct Measures {
  std::uint64_t calls = 0;  // of the load
  std::uint64_t served = 0;
  std::vector<Nanos> latencies;  // ascending
  std::vector<Nanos> stable;
};

// REQUIRES: `sorted` is not empty.
Nanos Percentile(const std::vector<Nanos>& sorted, std::size_t percent) {
  return sorted[std::min(sorted.size() - 1, sorted.size() * percent / 100)];
}

std::string SpreadText(const std::vector<Nanos>& sorted) {
  return absl::StrCat("median ", reports::DurationText(Percentile(sorted, 50)),
                      ", p99 ", reports::DurationText(Percentile(sorted, 99)),
                      ", max ", reports::DurationText(sorted.back()));
}

// "12.3"
std::string RatioText(std::uint64_t count, std::uint64_t per) {
  const std::uint64_t tenths = count * 10 / per;
  return absl::StrCat(tenths / 10, ".", tenths % 10);
}

// Adds a check for each limit of the exercise. REQUIRES: the load had calls.
void AddLimits(const Exercise& exercise, const Transcript& transcript,
               const Measures& measures, std::vector<CheckResult>* checks) {
  const auto add = [checks](const char* name, bool kept, Slice measured,
                            Slice limit) {
    checks->push_back(
        {.name = name,
         .id = "exercise-limits",
         .status = kept ? reports::CheckStatus::kHolds
                        : reports::CheckStatus::kViolated,
         .summary = absl::StrCat(measured, "; the limit is ", limit)});
  };
  if (const auto least = exercise.availability) {
    const std::uint64_t share = measures.served * 1'000'000 / measures.calls;
    add("availability", share >= *least,
        reports::ShareText(share) + " of the requests were served",
        reports::ShareText(*least));
  }
  if (const auto most = exercise.messages_per_op) {
    add("messages per operation",
        transcript.server_messages <= *most * measures.calls,
        RatioText(transcript.server_messages, measures.calls) +
            " messages per operation",
        absl::StrCat(*most));
  }
  const auto add_latency = [&](const char* name, std::size_t percent,
                               std::optional<Nanos> most) {
    if (!most || measures.stable.empty()) return;
    const Nanos latency = Percentile(measures.stable, percent);
    add(name, latency <= *most,
        absl::StrCat(name, " ", reports::DurationText(latency)),
        reports::DurationText(*most));
  };
  add_latency("median stable latency", 50, exercise.median_latency);
  add_latency("max stable latency", 100, exercise.max_latency);
}

void AddFigures(const Transcript& transcript, const Measures& measures,
                Judgement* judgement) {
  auto& figures = judgement->figures;
  figures.emplace_back(
      "messages",
      absl::StrCat(RatioText(transcript.server_messages, measures.calls),
                   " per operation (",
                   reports::CountText(transcript.server_messages),
                   " between nodes and services)"));
  if (!measures.latencies.empty()) {
    figures.emplace_back("latency", SpreadText(measures.latencies));
  }
  if (!measures.stable.empty()) {
    figures.emplace_back("stable latency", SpreadText(measures.stable));
  }
  for (const auto& [name, text] : figures) {  // for the JSON of a run
    judgement->checks.back().notes.push_back(absl::StrCat(name, ": ", text));
  }
}

// Moves the events of a finding to `proofs`, and names the faults of that time.
void Locate(const Transcript& transcript,
            const std::vector<reports::FaultWindow>& faults,
            reports::Finding* finding, Judgement* judgement) {
  constexpr Nanos kBefore = 500 * kMillisecond;
  std::vector<EventIndex> events(finding->calls.begin(), finding->calls.end());
  finding->calls.clear();
  absl::c_sort(events);
  const Nanos from =
      events.empty() ? 0 : transcript.events[events[0]].at - kBefore;
  for (std::uint32_t i = 0; i < faults.size(); ++i) {
    if (faults[i].kind != "heal" && faults[i].start_ns <= finding->at_ns &&
        faults[i].stop_ns >= from) {
      finding->faults.push_back(i);
    }
  }
  judgement->proofs.try_emplace(finding->kind, std::move(events));
}

}  // namespace

std::optional<std::vector<reports::TxnLevel>> LevelsOf(
    const Exercise& exercise) {
  const std::string names =
      exercise.consistency.value_or("strict-serializable");
  std::vector<reports::TxnLevel> levels;
  for (const Slice name : absl::StrSplit(names, ',')) {
    const auto level = reports::ParseTxnLevel(absl::StripAsciiWhitespace(name));
    if (!level) return std::nullopt;
    levels.push_back(*level);
  }
  return levels;
}

Judgement JudgeTranscript(const Exercise& exercise,
                          const Transcript& transcript,
                          const std::vector<reports::FaultWindow>& faults) {
  Judgement judgement;
  std::vector<CheckResult>& checks = judgement.checks;
  if (transcript.offence) checks.push_back(CheckProtocol(transcript));
  CheckResult agreement = CheckAgreement(transcript);
  if (agreement.coverage > 0) checks.push_back(std::move(agreement));
  Measures measures;
  for (const Call& call : transcript.calls) {
    if (call.final) continue;
    ++measures.calls;
    if (!call.served) continue;
    ++measures.served;
    measures.latencies.push_back(transcript.events[*call.reply].at -
                                 transcript.events[call.request].at);
  }
  absl::c_sort(measures.latencies);
  if (!transcript.calls.empty()) {
    AddWorkloadChecks(exercise, transcript, &measures.stable, &checks);
  }
  if (measures.calls > 0 && !transcript.offence && !transcript.exited) {
    AddFigures(transcript, measures, &judgement);
    AddLimits(exercise, transcript, measures, &checks);
  }
  for (CheckResult& check : checks) {
    for (reports::Finding& finding : check.findings) {
      Locate(transcript, faults, &finding, &judgement);
    }
  }
  return judgement;
}

}  // namespace wringer::sim::maelstrom
