// wringer doctor: checks that this build gives reliable verdicts on this
// machine.

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/history/json_writer.h"
#include "sim/cli/commands.h"
#include "sim/cli/terminal.h"
#include "sim/linux/guests.h"
#include "sim/systems/kv/doctor/doctor_checks.h"

namespace wringer::cli {
namespace {

constexpr std::size_t kCheckWidth = 18;

Slice HealthName(sim::Health health) {
  switch (health) {
    case sim::Health::kInfo:
      return "fact";
    case sim::Health::kGood:
      return "good";
    case sim::Health::kUnknown:
      return "unknown";
    case sim::Health::kBad:
      break;
  }
  return "bad";
}

std::string HealthSymbol(sim::Health health, const reports::Style& style) {
  using reports::Color;
  switch (health) {
    case sim::Health::kInfo:
      return " ";
    case sim::Health::kGood:
      return style.Colorize(Color::kGood, style.UnicodeOrAscii("\u2713", "+"));
    case sim::Health::kUnknown:
      return style.Colorize(Color::kWarn, "!");
    case sim::Health::kBad:
      break;
  }
  return style.Colorize(Color::kBad, style.UnicodeOrAscii("\u2717", "x"));
}

// Only scenarios with `system = "programs"` need this, so it cannot fail the
// examination.
sim::Diagnosis CheckGuests() {
  const absl::Status allowed = sim::guest::CheckHostCanRunGuests();
  return {.health = allowed.ok() ? sim::Health::kGood : sim::Health::kUnknown,
          .name = "programs as nodes",
          .text = allowed.ok()
                      ? "ptrace, seccomp and user namespaces are allowed"
                      : std::string(allowed.message())};
}

class DoctorReport {
 public:
  explicit DoctorReport(const CommonOptions& common)
      : common_(common), style_(StyleFor(common, 1)), status_(common) {}

  // Shows the running check on the terminal until its result is printed.
  void Begin(Slice what) { status_.Show(absl::StrCat("  . ", what, " ...")); }

  void Add(sim::Diagnosis found) {
    status_.Clear();
    if (found.health == sim::Health::kBad && code_ == sim::kHeld)
      code_ = found.code;
    const bool shown = !common_.quiet || found.health == sim::Health::kBad;
    if (!common_.json && shown) {
      PrintStdout(absl::StrCat("  ", HealthSymbol(found.health, style_), " ",
                               reports::PadRight(found.name, kCheckWidth), " ",
                               found.text, "\n"));
    }
    all_.push_back(std::move(found));
  }
  void Add(std::vector<sim::Diagnosis> found) {
    for (sim::Diagnosis& one : found) Add(std::move(one));
  }

  int PrintSummary() const {
    if (common_.json) {
      PrintStdout(Json() + "\n");
    } else if (code_ == sim::kHeld) {
      PrintStdout(style_.Colorize(reports::Color::kGood, "PASS") + "\n");
    } else {
      PrintStdout(
          style_.Colorize(reports::Color::kBad, "FAIL") +
          "   do not trust this build's verdicts until this is fixed\n");
    }
    return code_;
  }

 private:
  std::string Json() const {
    std::string out;
    reports::JsonWriter json(&out);
    json.Object().Field("format", "wringer-doctor-1");
    json.Field("passed", code_ == sim::kHeld).Key("checks").Array();
    for (const sim::Diagnosis& one : all_) {
      json.Object().Field("name", one.name);
      json.Field("health", HealthName(one.health));
      json.Field("text", one.text).End();
    }
    json.End().End();
    return out;
  }

  const CommonOptions& common_;
  const reports::Style style_;
  StatusLine status_;
  std::vector<sim::Diagnosis> all_;
  sim::ExitCode code_ = sim::kHeld;
};

}  // namespace

int Doctor(const CommonOptions& common) {
  if (!common.json) PrintStdout(sim::BuildLine() + "\n");
  DoctorReport examination(common);
  examination.Add(sim::BuildFacts());
  examination.Add(sim::MachineFacts());
  examination.Begin("repeating a run");
  examination.Add(sim::CheckDeterminism());
  examination.Begin("stored digests");
  examination.Add(sim::CheckStoredDigests());
  examination.Begin("every kind of fault, active and disabled");
  examination.Add(sim::CheckFaultKinds());
  examination.Begin("a planted bug, and the same runs without it");
  examination.Add(sim::CheckCanary());
  examination.Begin("workers that crash, hang or use too much memory");
  examination.Add(sim::CheckWorkers());
  examination.Add(CheckGuests());
  return examination.PrintSummary();
}

}  // namespace wringer::cli
