// Checks that [expect] can be met, and does not contradict itself.
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/checks.h"

namespace wringer::sim {
namespace {

void CheckExpectedViolation(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const ExpectSpec& e = s.expect;
  constexpr Slice kPath = "expect.violation";
  if (!e.violation) {
    if (!e.also.empty()) {
      diagnostics->Error(
          "expect.also",
          "`also` lists violations that may accompany `violation`, but "
          "`violation` is missing",
          "name the violation that must appear in `violation`");
    }
    return;
  }
  if (s.regression) {
    diagnostics->Error(
        kPath,
        "a regression file says what must not come back; it cannot also expect "
        "a violation",
        "keep [regression] in files of fixed bugs, `violation` in the gallery");
  }
  const bool lost_also = absl::c_linear_search(e.also, "safety/lost-ack");
  if ((lost_also || *e.violation == "safety/lost-ack") && e.lost_acks == 0) {
    diagnostics->Error("expect.lost_acks",
                       absl::StrCat("lost_acks = 0 contradicts ",
                                    lost_also ? "also" : "violation",
                                    " = \"safety/lost-ack\""),
                       "keep the one that is meant");
  }
  if (*e.violation == "safety/non-linearizable" &&
      e.consistency == Consistency::kLinearizable) {
    diagnostics->Error("expect.consistency",
                       "consistency = \"linearizable\" contradicts violation = "
                       "\"safety/non-linearizable\"",
                       "keep the one that is meant");
  }
}

void CheckBounds(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const ExpectSpec& e = s.expect;
  const ExpectSpec unset = Scenario().expect;
  if (e.converges && *e.converges > s.run.settle) {
    diagnostics->Error(
        "expect.converges",
        absl::StrCat("run.settle is ", DurationText(s.run.settle),
                     " only; convergence after ", DurationText(*e.converges),
                     " is never seen"),
        "raise run.settle, or lower converges");
  }
  // Capsules are not checked, because shrinking may have left only one node.
  if (e.converges && TraitsOf(s).one_copy &&
      !diagnostics->IsWritten("capsule")) {
    diagnostics->Error("expect.converges",
                       "there is one replica only, so replicas never differ",
                       "leave converges out, or raise cluster.nodes");
  }
  if (e.lag.max && TraitsOf(s).one_copy && !diagnostics->IsWritten("capsule")) {
    diagnostics->Error("expect.lag", "there is one replica only, so none lags",
                       "leave lag out, or raise cluster.nodes");
  }
  const bool window = e.availability != unset.availability;
  if (window && !e.availability.min) {
    diagnostics->Error("expect.availability",
                       "without `min`, the availability is not checked",
                       "add min = \"99%\"");
  }
  if (e.throughput != unset.throughput && !e.throughput.min) {
    diagnostics->Error("expect.throughput",
                       "without `min`, the throughput is not checked",
                       "add min = 1000");
  }
  if (e.lag != unset.lag && !e.lag.max) {
    diagnostics->Error("expect.lag", "without `max`, the lag is not checked",
                       "add max = 100");
  }
  const bool limits = e.latency.p50 || e.latency.p99 || e.latency.max;
  if (e.latency != unset.latency && !limits) {
    diagnostics->Error("expect.latency",
                       "without a limit, the latency is not checked",
                       "add p50, p99 or max: p99 = \"50ms\"");
  }
  if (e.availability.min && e.availability.window > s.run.length) {
    diagnostics->Error("expect.availability.window",
                       "the window is longer than the run",
                       "shorten it below run.length");
  }
  if (e.latency.p50 && e.latency.p99 && *e.latency.p50 > *e.latency.p99) {
    diagnostics->Error("expect.latency.p50", "the median is above the p99",
                       "p50 cannot exceed p99");
  }
  if (e.latency.p99 && e.latency.max && *e.latency.p99 > *e.latency.max) {
    diagnostics->Error("expect.latency.p99", "the p99 is above the maximum",
                       "p99 cannot exceed max");
  }
}

}  // namespace

void CheckExpectations(const Scenario& s, DiagnosticsByPath* diagnostics) {
  CheckExpectedViolation(s, diagnostics);
  CheckBounds(s, diagnostics);
}

}  // namespace wringer::sim
