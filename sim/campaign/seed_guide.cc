#include "sim/campaign/seed_guide.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// After each round, the results of earlier rounds keep 3/4 of their weight.
std::uint64_t Fade(std::uint64_t yield) { return yield / 4 * 3; }

// One run in kUnguided ignores the guide, so that every design still runs.
constexpr std::uint64_t kUnguided = 4;

std::vector<std::string> PropertiesOf(const Scenario& scenario) {
  return SystemOf(scenario).PropertiesOf(scenario);
}

}  // namespace

SeedGuide::SeedGuide(std::uint64_t first,
                     std::function<Scenario(std::uint64_t)> draw)
    : draw_(std::move(draw)), next_(first) {
  Choose();
}

void SeedGuide::Learn(std::uint64_t seed, std::vector<std::string> marks) {
  std::sort(marks.begin(), marks.end());
  reached_[seed] = std::move(marks);
}

bool SeedGuide::Advance() {
  const bool complete = std::all_of(
      round_.begin(), round_.end(),
      [this](std::uint64_t seed) { return reached_.contains(seed); });
  if (!complete) return false;
  for (auto& [trait, yield] : yields_) {
    yield.runs = Fade(yield.runs);
    yield.fresh = Fade(yield.fresh);
  }
  for (const std::uint64_t seed : round_) {
    const auto run = reached_.find(seed);
    const std::uint64_t fresh = CountFresh(run->second) * kOne;
    for (const std::string& trait : PropertiesOf(draw_(seed))) {
      Yield& yield = yields_[trait];
      yield.runs += kOne;
      yield.fresh += fresh;
    }
    reached_.erase(run);
  }
  Choose();
  return true;
}

void SeedGuide::Choose() {
  round_.clear();
  for (std::size_t i = 0; i < kRound; ++i) {
    std::uint64_t best = next_;
    std::uint64_t most = 0;
    for (std::uint64_t j = 0; i % kUnguided != 0 && j < kCandidates; ++j) {
      const std::uint64_t novelty = Novelty(next_ + j);
      if (novelty <= most) continue;
      most = novelty;
      best = next_ + j;
    }
    round_.push_back(best);
    next_ += kCandidates;
  }
}

std::uint64_t SeedGuide::Novelty(std::uint64_t seed) const {
  std::uint64_t most = 0;
  for (const std::string& trait : PropertiesOf(draw_(seed))) {
    const auto known = yields_.find(trait);
    const Yield yield = known == yields_.end() ? Yield() : known->second;
    most = std::max(most, yield.rate());
  }
  return most;
}

std::size_t SeedGuide::CountFresh(const std::vector<std::string>& marks) {
  const std::size_t before = pairs_.size();
  for (std::size_t i = 0; i < marks.size(); ++i) {
    for (std::size_t j = i; j < marks.size(); ++j) {
      pairs_.emplace(marks[i], marks[j]);
    }
  }
  return pairs_.size() - before;
}

}  // namespace wringer::sim
