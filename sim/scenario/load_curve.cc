#include "sim/scenario/load_curve.h"

#include <algorithm>
#include <array>

namespace wringer::sim {
namespace {

constexpr std::uint64_t kNormalLoadPpm = 1'000'000;

// (1 - cos(2 pi hour / 24)) / 2 in thousandths: the lowest load at midnight,
// the highest at noon.
constexpr std::array<std::uint64_t, 24> kHourlyLoad = {
    0,    17,  67,  146, 250, 371, 500, 629, 750, 854, 933, 983,
    1000, 983, 933, 854, 750, 629, 500, 371, 250, 146, 67,  17};
constexpr Nanos kHoursPerDay = 24;

// When the change last began, or -1 if it has not yet.
Nanos LatestStartOf(const LoadChange& change, Nanos elapsed) {
  if (elapsed < change.at) return -1;
  if (!change.every) return change.at;
  const Nanos round = std::min(
      (elapsed - change.at) / *change.every,
      Nanos{change.times.value_or(std::numeric_limits<std::uint32_t>::max())} -
          1);
  return change.at + round * *change.every;
}

bool IsActive(const LoadChange& change, Nanos elapsed) {
  const Nanos begin = LatestStartOf(change, elapsed);
  return begin >= 0 && (!change.duration || elapsed < begin + *change.duration);
}

}  // namespace

bool IsBurst(const LoadChange& change) {
  return change.duration && change.load > kNormalLoadPpm;
}

Nanos EndOfBursts(const LoadChange& change) {
  if (!IsBurst(change) || (change.every && !change.times)) {
    return LoadCurve::kForever;
  }
  return LatestStartOf(change, LoadCurve::kForever) + *change.duration;
}

bool LoadCurve::InBurst(Nanos elapsed) const {
  return std::ranges::any_of(spec_.changes, [&](const LoadChange& change) {
    return IsBurst(change) && IsActive(change, elapsed);
  });
}

std::uint64_t LoadCurve::FactorAt(Nanos elapsed) const {
  std::uint64_t factor = kNormalLoadPpm;
  if (const Nanos day = spec_.day.length; day > 0) {
    const auto hour =
        static_cast<std::size_t>(elapsed % day * kHoursPerDay / day);
    const std::uint64_t low = spec_.day.low;
    factor = low + (kNormalLoadPpm - low) * kHourlyLoad[hour] / 1000;
  }
  // A step replaces the earlier steps. Bursts multiply.
  const LoadChange* step = nullptr;
  for (const LoadChange& change : spec_.changes) {
    if (!IsActive(change, elapsed)) continue;
    if (change.duration) {
      factor = factor * change.load / kNormalLoadPpm;
    } else if (step == nullptr || step->at <= change.at) {
      step = &change;
    }
  }
  return step == nullptr ? factor : factor * step->load / kNormalLoadPpm;
}

Nanos LoadCurve::NextChange(Nanos elapsed) const {
  Nanos next = kForever;
  const auto consider = [&](Nanos at) {
    if (at > elapsed) next = std::min(next, at);
  };
  if (const Nanos day = spec_.day.length; day > 0) {
    const Nanos hour = elapsed % day * kHoursPerDay / day + 1;
    // Rounded up, so that the next hour has begun.
    consider(elapsed - elapsed % day +
             (hour * day + kHoursPerDay - 1) / kHoursPerDay);
  }
  for (const LoadChange& change : spec_.changes) {
    consider(change.at);
    const Nanos begin = LatestStartOf(change, elapsed);
    if (begin < 0) continue;
    if (change.duration) consider(begin + *change.duration);
    if (change.every) consider(LatestStartOf(change, begin + *change.every));
  }
  return next;
}

Nanos LoadCurve::ScalePause(Nanos from, Nanos pause) const {
  if (spec_.changes.empty() && spec_.day.length == 0) return pause;
  auto left = static_cast<unsigned __int128>(pause) * kNormalLoadPpm;
  for (Nanos at = from; at < horizon_;) {
    const std::uint64_t factor = FactorAt(at);
    const Nanos next = NextChange(at);
    const auto until_next = static_cast<unsigned __int128>(next - at) * factor;
    if (factor > 0 && left <= until_next) {
      return at - from + static_cast<Nanos>(left / factor);
    }
    left -= until_next;
    at = next;
  }
  return horizon_;
}

}  // namespace wringer::sim
