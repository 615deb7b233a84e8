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

Slice HealthName(Health health) {
  switch (health) {
    case Health::kFact:
      return "fact";
    case Health::kGood:
      return "good";
    case Health::kUnknown:
      return "unknown";
    case Health::kBad:
      break;
  }
  return "bad";
}

std::string Sign(Health health, const reports::Style& style) {
  using reports::Color;
  switch (health) {
    case Health::kFact:
      return " ";
    case Health::kGood:
      return style.Paint(Color::kGood, style.Sign("\u2713", "+"));
    case Health::kUnknown:
      return style.Paint(Color::kWarn, "!");
    case Health::kBad:
      break;
  }
  return style.Paint(Color::kBad, style.Sign("\u2717", "x"));
}

// Only scenarios with `system = "programs"` need this, so it cannot fail the
// examination.
Diagnosis CheckGuests() {
  const absl::Status allowed = sim::guest::CheckMachine();
  return {.health = allowed.ok() ? Health::kGood : Health::kUnknown,
          .name = "programs as nodes",
          .text = allowed.ok()
                      ? "ptrace, seccomp and user namespaces are allowed"
                      : std::string(allowed.message())};
}

class Examination {
 public:
  explicit Examination(const CommonOptions& common)
      : common_(common), style_(StyleFor(common, 1)), status_(common) {}

  // Shows the running check on the terminal until its result is printed.
  void Begin(Slice what) { status_.Show(absl::StrCat("  . ", what, " ...")); }

  void Add(Diagnosis found) {
    status_.Clear();
    if (found.health == Health::kBad && code_ == kHeld) code_ = found.code;
    const bool shown = !common_.quiet || found.health == Health::kBad;
    if (!common_.json && shown) {
      Out(absl::StrCat("  ", Sign(found.health, style_), " ",
                       reports::PadRight(found.name, kCheckWidth), " ",
                       found.text, "\n"));
    }
    all_.push_back(std::move(found));
  }
  void Add(std::vector<Diagnosis> found) {
    for (Diagnosis& one : found) Add(std::move(one));
  }

  int Conclude() const {
    if (common_.json) {
      Out(Json() + "\n");
    } else if (code_ == kHeld) {
      Out(style_.Paint(reports::Color::kGood, "PASS") + "\n");
    } else {
      Out(style_.Paint(reports::Color::kBad, "FAIL") +
          "   do not trust its verdicts until this is fixed\n");
    }
    return code_;
  }

 private:
  std::string Json() const {
    std::string out;
    reports::JsonWriter json(&out);
    json.Object().Field("format", "wringer-doctor-1");
    json.Field("passed", code_ == kHeld).Key("checks").Array();
    for (const Diagnosis& one : all_) {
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
  std::vector<Diagnosis> all_;
  ExitCode code_ = kHeld;
};

}  // namespace

int Doctor(const CommonOptions& common, const DoctorOptions& options) {
  if (!common.json) Out(BuildLine() + "\n");
  Examination examination(common);
  examination.Add(BuildFacts());
  examination.Add(MachineFacts());
  examination.Begin("one run, twice");
  examination.Add(CheckRepeat());
  examination.Begin("stored digests");
  examination.Add(CheckStoredDigests());
  examination.Begin("every kind of fault, active and disabled");
  examination.Add(CheckFaultKinds());
  examination.Begin("a planted bug, and the same runs without it");
  examination.Add(CheckCanary());
  examination.Begin("workers that crash, hang or use too much memory");
  examination.Add(CheckWorkers());
  examination.Add(CheckGuests());
  if (options.deep) {
    Err("wringer: --deep builds four trees (build/release, build/matrix/*) and "
        "runs the gallery in each;\n"
        "         the first time that takes as long as four full builds\n");
    examination.Add(CheckMatrix());
  }
  return examination.Conclude();
}

}  // namespace wringer::cli
