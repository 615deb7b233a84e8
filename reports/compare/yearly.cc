#include "reports/compare/yearly.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "reports/report/format_numbers.h"

namespace wringer::reports {
namespace {

constexpr double kHoursPerYear = 365.25 * 24;
constexpr double kSecondsPerYear = kHoursPerYear * 3'600;

double Power(double base, std::uint32_t exponent) {
  double result = 1;
  for (std::uint32_t i = 0; i < exponent; ++i) result *= base;
  return result;
}

double Combinations(std::uint32_t n, std::uint32_t k) {
  double ways = 1;
  for (std::uint32_t i = 0; i < k; ++i) ways = ways * (n - i) / (i + 1);
  return ways;
}

// The share of the time in which more than `tolerated_failures` of `nodes` are
// down.
double UnavailableFraction(const FailureRates& rates, std::uint32_t nodes,
                           std::uint32_t tolerated_failures) {
  const double load =
      rates.failures_per_year * rates.repair_hours / kHoursPerYear;
  const double down = load / (1 + load);
  double share = 0;
  for (std::uint32_t k = tolerated_failures + 1; k <= nodes; ++k) {
    share +=
        Combinations(nodes, k) * Power(down, k) * Power(1 - down, nodes - k);
  }
  return share;
}

// Data is lost if one of these disks fails, and all the others fail before the
// first one is rebuilt.
double LossRateOfCopyset(const FailureRates& rates, std::uint32_t disks) {
  return disks * rates.disk_losses_per_year *
         Power(rates.disk_losses_per_year * rates.rebuild_hours / kHoursPerYear,
               disks - 1);
}

// Two significant digits: "64", "68,000".
std::string YearsText(double years) {
  if (years < 10 || years > 1e15) return absl::StrFormat("%.2g", years);
  std::uint64_t unit = 1;
  while (years >= 100.0 * double(unit)) unit *= 10;
  return CountText(std::uint64_t(std::llround(years / double(unit))) * unit);
}

std::string SecondsText(double seconds) {
  if (seconds < 120) return absl::StrFormat("%.1f s", seconds);
  if (seconds < 7'200) return absl::StrFormat("%.0f min", seconds / 60);
  return absl::StrFormat("%.1f h", seconds / 3'600);
}

// Prints enough digits to show two after the leading nines, as in 99.99942.
std::string AvailabilityText(double outage_seconds) {
  const double lost = 100 * outage_seconds / kSecondsPerYear;
  std::uint32_t digits = 1;
  while (digits < 9 && lost * Power(10, digits - 1) < 1) ++digits;
  return absl::StrFormat("%.*f %%", int(digits), 100 - lost);
}

}  // namespace

std::string ParseRates(Slice text, FailureRates* rates) {
  struct RateField {
    Slice name;
    Slice unit;  // "": a number, or a share with %
    double* value;
    bool found = false;
  };
  RateField parts[] = {{"failures", "", &rates->failures_per_year},
                       {"repair", "h", &rates->repair_hours},
                       {"disks", "", &rates->disk_losses_per_year},
                       {"rebuild", "h", &rates->rebuild_hours}};
  constexpr char kExample[] =
      "use the form failures=4,repair=1h,disks=1.57%,rebuild=6h, with times in "
      "hours";
  for (const Slice word : absl::StrSplit(text, ',')) {
    const std::pair<Slice, Slice> entry =
        absl::StrSplit(word, absl::MaxSplits('=', 1));
    bool known = false;
    for (RateField& part : parts) {
      if (absl::StripAsciiWhitespace(entry.first) != part.name) continue;
      known = true;
      Slice number = absl::StripAsciiWhitespace(entry.second);
      const bool share = part.unit.empty() && absl::ConsumeSuffix(&number, "%");
      const bool unit =
          part.unit.empty() || absl::ConsumeSuffix(&number, part.unit);
      if (part.found || !unit || !absl::SimpleAtod(number, part.value) ||
          !(*part.value >= 0 && *part.value <= 1e6)) {
        return absl::StrCat("invalid rate \"", word, "\": ", kExample);
      }
      if (share) *part.value /= 100;
      part.found = true;
    }
    if (!known) return absl::StrCat("invalid rate \"", word, "\": ", kExample);
  }
  for (const RateField& part : parts) {
    if (!part.found) {
      return absl::StrCat("\"", part.name, "\" is missing: ", kExample);
    }
  }
  return "";
}

YearlyEstimate EstimateYear(const FailureRates& rates,
                            const SingleFailureImpact& one) {
  YearlyEstimate year;
  const double failures = rates.failures_per_year * one.nodes;
  year.failover_seconds = failures * one.outage_seconds;
  const std::uint32_t size = one.groups > 1 ? one.group_size : one.nodes;
  const double down = std::min(
      UnavailableFraction(rates, one.nodes, one.tolerated_failures),
      one.groups * UnavailableFraction(rates, size, one.tolerated_failures));
  year.outage_seconds = year.failover_seconds + kSecondsPerYear * down;
  year.lost_writes = failures * one.lost_writes;
  const auto losses = [&](std::uint32_t copies) {
    const std::uint32_t empty = one.has_witness ? 1 : 0;
    return LossRateOfCopyset(rates, copies) *
           std::min(
               Combinations(one.nodes - (one.groups > 1 ? 0 : empty), copies),
               one.groups * Combinations(size - empty, copies));
  };
  year.disk_losses = losses(one.copies + (one.has_witness ? 1 : 0));
  if (one.has_witness && one.tolerated_failures > 0) {
    year.disk_losses +=
        one.groups *
        UnavailableFraction(rates, size - 1, one.tolerated_failures - 1) *
        LossRateOfCopyset(rates, one.copies);
  }
  return year;
}

std::string YearText(const YearlyEstimate& year) {
  return absl::StrCat(
      AvailabilityText(year.outage_seconds), " (",
      SecondsText(year.outage_seconds), " of write downtime per year, ",
      SecondsText(year.failover_seconds), " from failovers); ",
      absl::StrFormat("%.3g", year.lost_writes),
      " acknowledged writes lost in failovers; data loss from disk failures ",
      year.disk_losses <= 0
          ? "not expected"
          : absl::StrCat("once in ", YearsText(1 / year.disk_losses),
                         " years"));
}

}  // namespace wringer::reports
