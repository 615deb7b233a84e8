// Checks that [expect] can be met, and does not contradict itself.
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/suggest.h"
#include "engine/settings/units.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {
namespace {

void CheckExpectedViolation(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const ExpectSpec& e = s.expect;
  if (e.violation && s.regression) {
    diagnostics->Error("expect.violation",
                       "a scenario with [regression] cannot expect a violation",
                       "use [regression] for fixed bugs, and `violation` for "
                       "gallery examples");
  }
  const auto check = [&](Slice key, Slice value, Slice id) {
    if (e.violation != id && !absl::c_linear_search(e.also, id)) return;
    diagnostics->Error(absl::StrCat("expect.", key),
                       absl::StrCat(key, " = ", value, " contradicts ",
                                    e.violation == id ? "violation" : "also",
                                    " = \"", id, "\""),
                       "remove one of them");
  };
  if (e.lost_acks == 0) check("lost_acks", "0", "safety/lost-ack");
  if (e.consistency == Consistency::kLinearizable) {
    check("consistency", "\"linearizable\"", "safety/non-linearizable");
  }
}

void CheckBounds(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const ExpectSpec& e = s.expect;
  const ExpectSpec unset = Scenario().expect;
  if (e.converges && *e.converges > s.run.settle) {
    diagnostics->Error(
        "expect.converges",
        absl::StrCat("`converges` (", DurationText(*e.converges),
                     ") exceeds run.settle (", DurationText(s.run.settle), ")"),
        "raise run.settle, or lower converges");
  }
  // Capsules are not checked, because shrinking may have left only one node.
  if (e.converges && TraitsOf(s).has_single_copy &&
      !diagnostics->IsWritten("capsule")) {
    diagnostics->Error("expect.converges",
                       "`converges` requires more than one replica",
                       "remove `converges`, or raise cluster.nodes");
  }
  if (e.lag.max && TraitsOf(s).has_single_copy &&
      !diagnostics->IsWritten("capsule")) {
    diagnostics->Error("expect.lag", "`lag` requires more than one replica",
                       "remove `lag`, or raise cluster.nodes");
  }
  const bool window = e.availability != unset.availability;
  if (window && !e.availability.min) {
    diagnostics->Error("expect.availability", "`availability` requires `min`",
                       "add min = \"99%\"");
  }
  for (const auto& [path, limit] :
       {std::pair("expect.write_outage", e.write_outage),
        std::pair("expect.read_outage", e.read_outage)}) {
    if (limit < s.run.length) continue;
    diagnostics->Error(path, "the limit must be shorter than the load",
                       "lower the limit, or raise run.length");
  }
  if (e.throughput != unset.throughput && !e.throughput.min) {
    diagnostics->Error("expect.throughput", "`throughput` requires `min`",
                       "add min = 1000");
  }
  if (e.lag != unset.lag && !e.lag.max) {
    diagnostics->Error("expect.lag", "`lag` requires `max`", "add max = 100");
  }
  const bool limits = e.latency.p50 || e.latency.p99 || e.latency.max;
  if (e.latency != unset.latency && !limits) {
    diagnostics->Error("expect.latency", "`latency` requires a limit",
                       "add p50, p99 or max: p99 = \"50ms\"");
  }
  if (e.availability.window > s.run.length) {
    diagnostics->Error("expect.availability.window",
                       "the window is longer than the run",
                       "shorten the window, or raise run.length");
  }
  if (diagnostics->IsWritten("expect.throughput.window") && e.throughput.min &&
      e.throughput.window > s.run.length &&
      !diagnostics->IsWritten("capsule")) {
    diagnostics->Error("expect.throughput.window",
                       "the window is longer than the run",
                       "shorten the window, or raise run.length");
  }
  if (e.latency.p50 && e.latency.p99 && *e.latency.p50 > *e.latency.p99) {
    diagnostics->Error("expect.latency.p50", "`p50` is greater than `p99`",
                       "lower `p50`, or raise `p99`");
  }
  if (e.latency.p99 && e.latency.max && *e.latency.p99 > *e.latency.max) {
    diagnostics->Error("expect.latency.p99", "`p99` is greater than `max`",
                       "lower `p99`, or raise `max`");
  }
}

}  // namespace

void CheckFuzz(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (!s.fuzz) return;
  const std::vector<Slice> tables = SchemaOf(s).FuzzableKeys();
  for (std::size_t i = 0; i < s.fuzz->vary.size(); ++i) {
    const std::string& name = s.fuzz->vary[i];
    if (absl::c_linear_search(tables, name)) continue;
    diagnostics->Error(
        absl::StrCat("fuzz.vary.", i),
        absl::StrCat("fuzzing cannot vary `", name, "`"),
        WithSuggestion(name, tables, "known: " + CommaList(tables)));
  }
  if (absl::c_linear_search(s.fuzz->exclude, FaultKind::kHeal)) {
    diagnostics->Error("fuzz.exclude", "heal only ends other faults",
                       "exclude the type of those faults instead");
  }
}

void CheckExpectations(const Scenario& s, DiagnosticsByPath* diagnostics) {
  CheckExpectedViolation(s, diagnostics);
  CheckBounds(s, diagnostics);
}

}  // namespace wringer::sim
