#include "sim/world/disk/crash_states.h"

#include <algorithm>
#include <bitset>
#include <set>
#include <utility>

#include "engine/base/check.h"

namespace wringer::sim {
namespace {

// With more units than this, only a sample is taken, because the search
// compares all pairs of units.
constexpr std::size_t kMaxUnitsToEnumerate = 128;
using UnitSet = std::bitset<kMaxUnitsToEnumerate>;

// Lists the legal states by deciding for each unit, in program order, whether
// it survives.
class StateSearch {
 public:
  StateSearch(const DiskProfile& profile, const std::vector<CrashUnit>& units,
              std::size_t bound)
      : units_(units), bound_(bound), needs_(units.size()) {
    for (std::size_t b = 0; b < units.size(); ++b) {
      for (std::size_t a = 0; a < b; ++a) {
        if (Fixed(units[a]) || Fixed(units[b])) continue;
        if (MustPrecede(profile, units[a], units[b])) needs_[b].set(a);
      }
    }
  }

  // Returns false if there are more states than the bound.
  bool Run(std::vector<std::vector<bool>>* found) {
    found_ = found;
    return Decide(0);
  }

 private:
  static bool Fixed(const CrashUnit& unit) {
    return unit.write_back_failed || unit.must_survive;
  }

  bool Decide(std::size_t n) {
    if (n == units_.size()) return RecordState();
    const CrashUnit& unit = units_[n];
    if (!unit.write_back_failed && (needs_[n] & ~kept_).none()) {
      kept_.set(n);
      const bool goes_on = Decide(n + 1);
      kept_.reset(n);
      if (!goes_on) return false;
    }
    return unit.must_survive || Decide(n + 1);
  }

  bool RecordState() {
    if (found_->size() == bound_) return false;
    std::vector<bool> state(units_.size());
    for (std::size_t n = 0; n < units_.size(); ++n) state[n] = kept_[n];
    found_->push_back(std::move(state));
    return true;
  }

  const std::vector<CrashUnit>& units_;
  const std::size_t bound_;
  std::vector<UnitSet> needs_;
  UnitSet kept_;
  std::vector<std::vector<bool>>* found_ = nullptr;
};

class StateSample {
 public:
  StateSample(const DiskProfile& profile, std::vector<CrashUnit> units,
              std::size_t bound)
      : profile_(profile), units_(std::move(units)), bound_(bound) {}

  std::vector<std::vector<bool>> Take(std::uint64_t key) {
    const std::size_t n = units_.size();
    Add([](std::size_t) { return true; });
    Add([](std::size_t) { return false; });
    // Add two kinds of states: one unit is lost, or a prefix survives. Each
    // kind gets about a third of the bound, spread over the units.
    const std::size_t stride = 1 + 3 * n / bound_;
    for (std::size_t i = 0; i < n; i += stride) {
      Add([i](std::size_t unit) { return unit != i; });
      Add([i](std::size_t unit) { return unit <= i; });
    }
    for (std::size_t draw = 1; draw <= 2 * bound_; ++draw) {
      ChooseSurvivors(profile_, {},
                      RandomKey(key, PurposeId("disk.states"), draw), &units_);
      RecordState();
    }
    return {states_.begin(), states_.end()};
  }

 private:
  template <typename Keep>
  void Add(Keep keep) {
    for (std::size_t i = 0; i < units_.size(); ++i) {
      units_[i].kept =
          !units_[i].write_back_failed && (units_[i].must_survive || keep(i));
    }
    DropUnitsWithoutPredecessors(profile_, &units_);
    RecordState();
  }
  void RecordState() {
    if (states_.size() == bound_) return;
    std::vector<bool> state;
    state.reserve(units_.size());
    for (const CrashUnit& unit : units_) state.push_back(unit.kept);
    states_.insert(std::move(state));
  }

  const DiskProfile& profile_;
  std::vector<CrashUnit> units_;
  const std::size_t bound_;
  std::set<std::vector<bool>> states_;
};

}  // namespace

CrashStates LegalCrashStates(const DiskProfile& profile,
                             const std::vector<CrashUnit>& units,
                             std::size_t bound, std::uint64_t key) {
  WR_CHECK(bound > 0);
  CrashStates states;
  states.sampled = units.size() > kMaxUnitsToEnumerate ||
                   !StateSearch(profile, units, bound).Run(&states.kept);
  if (states.sampled) {
    states.kept = StateSample(profile, units, bound).Take(key);
  }
  std::stable_sort(states.kept.begin(), states.kept.end(),
                   [](const std::vector<bool>& a, const std::vector<bool>& b) {
                     return std::count(a.begin(), a.end(), true) >
                            std::count(b.begin(), b.end(), true);
                   });
  return states;
}

void KeepUnits(const std::vector<bool>& kept, std::vector<CrashUnit>* units) {
  WR_CHECK(kept.size() == units->size());
  for (std::size_t i = 0; i < kept.size(); ++i) (*units)[i].kept = kept[i];
}

}  // namespace wringer::sim
