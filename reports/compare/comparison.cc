#include "reports/compare/comparison.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

constexpr std::pair<const char*, Constraint::Op> kOps[] = {
    {"==", Constraint::Op::kEq}, {"!=", Constraint::Op::kNe},
    {"<=", Constraint::Op::kLe}, {">=", Constraint::Op::kGe},
    {"<", Constraint::Op::kLt},  {">", Constraint::Op::kGt},
};

struct Suffix {
  Unit unit;
  const char* name;
  std::int64_t size;
};
constexpr Suffix kSuffixes[] = {
    {Unit::kTime, "ns", 1},         {Unit::kTime, "us", 1'000},
    {Unit::kTime, "ms", 1'000'000}, {Unit::kTime, "s", 1'000'000'000},
    {Unit::kShare, "%", 10'000},    {Unit::kBytes, "B", 1},
    {Unit::kBytes, "KiB", 1 << 10}, {Unit::kBytes, "MiB", 1 << 20},
    {Unit::kBytes, "GiB", 1 << 30}, {Unit::kSpeed, "MB/s", 1'000'000},
    {Unit::kCount, "", 1},          {Unit::kRate, "", 1},
    {Unit::kRate, "/s", 1},         {Unit::kThousandths, "", 1'000},
};

const char* ExampleOf(Unit unit) {
  switch (unit) {
    case Unit::kTime:
      return "5ms";
    case Unit::kShare:
      return "99.9%";
    case Unit::kBytes:
      return "4KiB";
    case Unit::kSpeed:
      return "100MB/s";
    case Unit::kCount:
    case Unit::kRate:
    case Unit::kThousandths:
      break;
  }
  return "10";
}

// Parses "1.5ms" as 1500000. False if the text is not an amount of `unit`.
bool ParseAmount(Slice text, Unit unit, std::int64_t* out) {
  constexpr std::int64_t kMax = 1'000'000'000;
  std::int64_t digits = 0;
  std::int64_t scale = 1;
  bool fraction = false;
  std::size_t at = 0;
  for (; at < text.size(); ++at) {
    if (text[at] == '.' && !fraction && at > 0) {
      fraction = true;
    } else if (absl::ascii_isdigit(static_cast<unsigned char>(text[at]))) {
      digits = digits * 10 + (text[at] - '0');
      if (fraction) scale *= 10;
      if (digits > kMax || scale > kMax) return false;
    } else {
      break;
    }
  }
  if (at == 0) return false;
  const Slice name = absl::StripAsciiWhitespace(text.substr(at));
  for (const Suffix& suffix : kSuffixes) {
    if (suffix.unit != unit || name != Slice(suffix.name)) continue;
    *out = digits * suffix.size / scale;
    return true;
  }
  // "0" needs no unit.
  *out = 0;
  return digits == 0 && name.empty();
}

bool Compare(std::int64_t a, Constraint::Op op, std::int64_t b) {
  switch (op) {
    case Constraint::Op::kEq:
      return a == b;
    case Constraint::Op::kNe:
      return a != b;
    case Constraint::Op::kLt:
      return a < b;
    case Constraint::Op::kLe:
      return a <= b;
    case Constraint::Op::kGt:
      return a > b;
    case Constraint::Op::kGe:
      return a >= b;
  }
  return false;
}

}  // namespace

std::string ParseConstraint(Slice text, Constraint* need) {
  text = absl::StripAsciiWhitespace(text);
  need->text = std::string(text);
  if (const auto guarantee = FindGuarantee(text)) {
    need->is_guarantee = true;
    need->guarantee = *guarantee;
    return "";
  }
  const std::size_t at = text.find_first_of("=!<>");
  const Slice id = absl::StripAsciiWhitespace(text.substr(0, at));
  const std::optional<Measure> measure = FindMeasure(id);
  if (!measure) {
    return absl::StrCat("unknown metric or guarantee \"", id, "\"");
  }
  const Slice rest = at == Slice::npos ? Slice() : text.substr(at);
  for (const auto& [sign, op] : kOps) {
    if (rest.substr(0, Slice(sign).size()) != Slice(sign)) continue;
    need->measure = *measure;
    need->op = op;
    const Slice amount =
        absl::StripAsciiWhitespace(rest.substr(Slice(sign).size()));
    const Unit unit = GetMeasureInfo(*measure).unit;
    if (ParseAmount(amount, unit, &need->value)) return "";
    return absl::StrCat("invalid value \"", amount, "\" for ", id,
                        ": expected a value such as ", ExampleOf(unit));
  }
  return absl::StrCat("missing comparison in \"", text, "\": use ", id,
                      "==0, or one of < <= > >= !=");
}

bool MeetsConstraint(const ComparedRun& run, const Constraint& need) {
  if (need.is_guarantee) {
    const GuaranteeState state = run.guarantees[need.guarantee];
    return state == GuaranteeState::kHolds ||
           state == GuaranteeState::kUntested;
  }
  const std::int64_t value = run.values[std::size_t(need.measure)];
  // Without acknowledged writes, none can be lost.
  if (value == kNoValue) return need.measure == Measure::kLostAcks;
  // An outage that outlasts the load may have any greater length.
  const bool is_lower_bound =
      run.ends_in_outage && (need.measure == Measure::kWriteOutage ||
                             need.measure == Measure::kReadOutage);
  return Compare(value, need.op, need.value) &&
         (!is_lower_bound || Compare(INT64_MAX, need.op, need.value));
}

bool WasTested(const ComparedCell& cell, const Constraint& need) {
  return absl::c_any_of(cell.runs, [&need](const ComparedRun& run) {
    return need.is_guarantee
               ? run.guarantees[need.guarantee] != GuaranteeState::kUntested
               : run.values[std::size_t(need.measure)] != kNoValue;
  });
}

std::vector<const ComparedRun*> ComparedCell::AllRuns() const {
  std::vector<const ComparedRun*> all;
  for (const ComparedRun& run : runs) all.push_back(&run);
  for (const ComparedRun& run : fuzzed_runs) all.push_back(&run);
  return all;
}

std::vector<const ComparedRun*> RunsThatJudge(const ComparedCell& cell,
                                              const Constraint& need) {
  std::vector<const ComparedRun*> runs = cell.AllRuns();
  if (!need.is_guarantee && need.measure != Measure::kLostAcks)
    runs.resize(cell.runs.size());
  return runs;
}

bool MeetsConstraint(const ComparedCell& cell, const Constraint& need) {
  return WasTested(cell, need) &&
         absl::c_all_of(RunsThatJudge(cell, need),
                        [&need](const ComparedRun* run) {
                          return MeetsConstraint(*run, need);
                        });
}

std::vector<std::size_t> MissingGuarantees(const Comparison& comparison,
                                           const ComparedCell& cell) {
  std::vector<std::size_t> missing = comparison.written_guarantees;
  std::erase_if(missing, [&](std::size_t i) {
    return (cell.guarantees[i] || !comparison.knows_guarantees) &&
           CountRunsInState(cell, i, GuaranteeState::kViolated) == 0;
  });
  return missing;
}

bool MeetsExpectations(const ComparedCell& cell) {
  const auto met = [](const ComparedRun& run) {
    return run.unmet_expectation.empty();
  };
  const auto missed = [](const ComparedRun& run) {
    return !run.unmet_expectation.empty() && !run.expectation_unmeasured;
  };
  return absl::c_none_of(cell.runs, missed) && absl::c_any_of(cell.runs, met);
}

bool IsEligible(const Comparison& comparison, const ComparedCell& cell) {
  return MeetsExpectations(cell) &&
         MissingGuarantees(comparison, cell).empty() &&
         absl::c_all_of(
             cell.fuzzed_runs,
             [](const ComparedRun& run) { return run.defect.empty(); }) &&
         absl::c_all_of(cell.runs,
                        [](const ComparedRun& run) {
                          return run.defect.empty() && run.dead.empty();
                        }) &&
         absl::c_all_of(comparison.needs, [&cell](const Constraint& need) {
           return MeetsConstraint(cell, need);
         });
}

std::size_t CountRunsInState(const ComparedCell& cell, std::size_t guarantee,
                             GuaranteeState state) {
  return static_cast<std::size_t>(
      absl::c_count_if(cell.AllRuns(), [&](const ComparedRun* run) {
        return run->guarantees[guarantee] == state;
      }));
}

}  // namespace wringer::reports
