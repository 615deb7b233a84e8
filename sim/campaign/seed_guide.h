// Chooses the seeds of a campaign by the marks that its runs have reached so
// far.
//
// Some designs are drawn rarely, and after a few thousand runs most seeds reach
// nothing new. Drawing the scenario of a seed is much cheaper than running it.
// So of kCandidates consecutive seeds only one is run. Each scenario has
// "traits", such as its model and its engine. The guide picks the seed with the
// trait whose recent runs found the most new pairs of marks: two marks that no
// earlier run had reached together. Every fourth run ignores the traits, so
// that all designs still run.
// Fuzzers choose their inputs in this way (Böhme, Pham, Roychoudhury:
// Coverage-based Greybox Fuzzing as Markov Chain, CCS 2016).
//
// The guide learns after each round (kRound runs), in the order of the seeds.
// So its choice does not depend on the number of workers or on which run ends
// first, and an interrupted campaign continues with the same seeds.
#ifndef WR_SIM_CAMPAIGN_SEED_GUIDE_H_
#define WR_SIM_CAMPAIGN_SEED_GUIDE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/scenario/scenario.h"

namespace wringer::sim {

class SeedGuide {
 public:
  static constexpr std::uint64_t kCandidates = 4;
  static constexpr std::size_t kRound = 64;  // runs

  // `draw` returns the scenario of a seed.
  SeedGuide(std::uint64_t first, std::function<Scenario(std::uint64_t)> draw);

  // The seeds to run next, ascending.
  const std::vector<std::uint64_t>& round() const { return round_; }
  // Reports the marks that the run of `seed` reached (empty if it has no
  // result).
  // The run may belong to a later round, because a resumed campaign reports all
  // its earlier runs at the start.
  void Learn(std::uint64_t seed, std::vector<std::string> marks);
  // Begins the next round. Returns false and does nothing if Learn has not been
  // called for all seeds of the current round.
  bool Advance();

 private:
  // A Yield counts the runs with one trait, and what they found. The counts are
  // fixed-point numbers in which kOne means 1. Older rounds count less.
  static constexpr std::uint64_t kOne = 1 << 16;
  struct Yield {
    std::uint64_t runs = 0;
    std::uint64_t fresh = 0;  // pairs of marks that no run had reached before
    std::uint64_t rate() const { return (fresh + kOne) * kOne / (runs + kOne); }
  };

  void Choose();
  std::uint64_t Novelty(std::uint64_t seed) const;
  std::size_t CountFresh(const std::vector<std::string>& marks);

  const std::function<Scenario(std::uint64_t)> draw_;
  std::uint64_t next_;  // the first seed that was not considered yet
  std::vector<std::uint64_t> round_;
  std::map<std::uint64_t, std::vector<std::string>> reached_;  // by seed
  std::map<std::string, Yield> yields_;                        // by trait
  std::set<std::pair<std::string, std::string>> pairs_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SEED_GUIDE_H_
