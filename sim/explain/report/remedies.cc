#include "sim/explain/report/remedies.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/report/figures.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/system/system.h"
#include "sim/verdict/streams.h"

namespace wringer::cli {
namespace {

constexpr std::size_t kRemediesMost = 3;
constexpr std::uint64_t kEventsMost = 2'000'000;  // summed over all runs

// Returns the scenario with `choice` applied, or nullopt if the choice is
// invalid or changes nothing.
std::optional<sim::Scenario> With(const std::string& text,
                                  const sim::Alternative& choice) {
  sim::ParseResult parsed =
      sim::ParseScenario(text, "scenario", {.settings = choice.settings});
  if (!parsed.ok() || sim::DumpScenario(*parsed.scenario) == text) {
    return std::nullopt;
  }
  parsed.scenario->expect = {};
  return std::move(parsed.scenario);
}

bool AnyViolated(const sim::Verdict& verdict) {
  return !verdict.passed() ||
         absl::c_any_of(verdict.checks, [](const reports::CheckResult& check) {
           return check.status == reports::CheckStatus::kViolated;
         });
}

struct Price {
  std::int64_t write_ns = 0;   // median write latency
  std::int64_t outage_ns = 0;  // the longest time without a write
};

Price PriceOf(const sim::RunResult& result) {
  Price price;
  std::vector<std::int64_t> writes;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.WriteAcknowledged()) writes.push_back(op.return_ns - op.call_ns);
  }
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (txn.outcome != reports::Outcome::kOk || txn.ReadsOnly()) continue;
    writes.push_back(txn.return_ns - txn.call_ns);
  }
  if (!writes.empty()) {
    const auto middle =
        writes.begin() + static_cast<std::ptrdiff_t>(writes.size() / 2);
    std::nth_element(writes.begin(), middle, writes.end());
    price.write_ns = *middle;
  }
  const sim::Streams streams(result);
  for (const reports::ServedStream& stream : streams.all()) {
    if (stream.reads) continue;
    price.outage_ns =
        std::max(price.outage_ns, stream.service.longest_wait().length());
  }
  return price;
}

std::string PriceText(const Price& then, const Price& now) {
  return absl::StrCat("A write then takes ",
                      reports::ShortDuration(then.write_ns), " instead of ",
                      reports::ShortDuration(now.write_ns),
                      ", and the longest time without writes is ",
                      reports::ShortDuration(then.outage_ns), " instead of ",
                      reports::ShortDuration(now.outage_ns), ".");
}

}  // namespace

std::vector<reports::ReportRemedy> RemediesFor(const PrintedRun& run) {
  std::vector<reports::ReportRemedy> out;
  const std::string text = sim::DumpScenario(run.scenario);
  const Price now = PriceOf(run.result);
  std::uint64_t events = run.result.events;
  for (const sim::Alternative& choice :
       sim::SystemOf(run.scenario).Remedies(run.scenario)) {
    if (out.size() == kRemediesMost || events > kEventsMost) break;
    const auto scenario = With(text, choice);
    if (!scenario) continue;
    sim::RunOptions options;
    options.seed = run.result.seed;
    const auto result = sim::Run(*scenario, options);
    if (!result.ok()) continue;
    events += result->events;
    if (AnyViolated(Judge(*scenario, *result))) continue;
    reports::ReportRemedy& remedy = out.emplace_back();
    remedy.text = choice.text;
    remedy.detail = PriceText(PriceOf(*result), now);
    for (const std::string& setting : choice.settings) {
      absl::StrAppend(&remedy.settings, remedy.settings.empty() ? "" : " ",
                      "--set ", setting);
    }
  }
  return out;
}

}  // namespace wringer::cli
