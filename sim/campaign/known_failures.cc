#include "sim/campaign/known_failures.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

constexpr Ppm kCertainPpm = 1'000'000;

// The first row of a file is the kept failure. The others only accompany it, so
// a file applies only if `run_has` its first row.
template <typename Predicate>
std::vector<const KnownFailure*> FilesThatApply(
    std::span<const KnownFailure> known, Predicate run_has) {
  std::vector<const KnownFailure*> files;
  for (const KnownFailure& file : known) {
    if (!file.spec.match.empty() && run_has(file.spec.match.front()))
      files.push_back(&file);
  }
  return files;
}

// `failure` is a Violation or a Signature.
template <typename Failure>
void AddFailure(const Failure& failure, Signature signature,
                const std::vector<const KnownFailure*>& known,
                RunRecord* record) {
  const auto file = absl::c_find_if(known, [&](const KnownFailure* one) {
    return absl::c_any_of(one->spec.match, [&](const Signature& pattern) {
      return Matches(pattern, failure);
    });
  });
  if (file != known.end()) {
    if (!absl::c_linear_search(record->known, (*file)->path))
      record->known.push_back((*file)->path);
  } else if (record->signature.rule.empty()) {
    record->signature = std::move(signature);
  } else if (signature != record->signature &&
             !absl::c_linear_search(record->also, signature)) {
    record->also.push_back(std::move(signature));
  }
}

void SetVerdict(RunRecord* record) {
  const bool is_new = !record->signature.rule.empty();
  record->verdict = is_new ? RunVerdict::kFailed : RunVerdict::kKnownFailure;
  if (is_new) record->known.clear();
}

}  // namespace

void ClassifyFailure(const Verdict& verdict,
                     std::span<const KnownFailure> known, RunRecord* record) {
  if (verdict.failing_violation() == nullptr)
    return ClassifyFailure(*SignatureOf(verdict), known, record);
  const auto files = FilesThatApply(known, [&](const Signature& kept) {
    return std::ranges::any_of(verdict.violations, [&](const Violation& one) {
      return !one.waived && Matches(kept, one);
    });
  });
  for (const Violation& violation : verdict.violations) {
    if (!violation.waived)
      AddFailure(violation, SignatureOf(violation), files, record);
  }
  SetVerdict(record);
}

void ClassifyFailure(const Signature& signature,
                     std::span<const KnownFailure> known, RunRecord* record) {
  const auto files = FilesThatApply(
      known, [&](const Signature& kept) { return Matches(kept, signature); });
  AddFailure(signature, signature, files, record);
  SetVerdict(record);
}

bool ExceedsRate(std::uint64_t count, std::uint64_t runs, Ppm rate) {
  using Wide = __int128;
  constexpr Wide kOdds = 999;
  if (Wide{count} * kCertainPpm <= Wide{runs} * rate) return false;
  if (rate == 0) return true;
  // P(k) is in units of P(count) / kOne. P(k + 1) / P(k) = up(k) / down(k).
  constexpr Wide kOne = 1'000'000;
  const auto up = [&](Wide k) { return (Wide{runs} - k) * rate; };
  const auto down = [&](Wide k) { return (k + 1) * (kCertainPpm - rate); };
  Wide as_many = 0;
  for (Wide k = count, p = kOne; p > 0; ++k) {
    as_many += p;
    p = p * up(k) / down(k);
  }
  Wide fewer = 0;
  for (Wide k = Wide{count} - 1, p = kOne; k >= 0 && p > 0; --k) {
    p = p * down(k) / up(k);
    fewer += p;
    if (fewer > kOdds * as_many) return true;
  }
  return false;
}

Ppm MaxRateOf(std::uint64_t count, std::uint64_t runs) {
  constexpr Ppm kPercent = 10'000;
  Ppm rate = kPercent;
  // Too few failures are too many other runs.
  while (rate < kCertainPpm &&
         !ExceedsRate(runs - count, runs, kCertainPpm - rate))
    rate += kPercent;
  return rate;
}

}  // namespace wringer::sim
