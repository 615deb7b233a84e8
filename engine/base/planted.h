// More planted bugs. They are like those of mutants.def, but have a list of
// their own, planted.def. Almost every file includes mutants.def through
// marks.h, so a new line in mutants.def rebuilds everything. A new line in
// planted.def rebuilds far fewer files.
//
//   if (WR_PLANTED(kLsmDropsDeletions)) { ... }  // normally off
#ifndef WR_ENGINE_BASE_PLANTED_H_
#define WR_ENGINE_BASE_PLANTED_H_

#include <cstddef>
#include <cstdint>

#include "engine/base/marks.h"

#ifdef WR_MUTANTS_ENABLED
#define WR_PLANTED(id) \
  ::wringer::MutantIsOn(::wringer::Mutant(::wringer::Planted::id))
#else
#define WR_PLANTED(id) false
#endif

namespace wringer {

// The values follow those of Mutant, so a Planted can be cast to a Mutant.
enum class Planted : std::uint16_t {
  kLastMutant = std::uint16_t(Mutant::kCount) - 1,
#define WR_MUTANT_DEF(id, name, source, about) id,
#include "engine/base/planted.def"
#undef WR_MUTANT_DEF
  kCount,
};

// Both lists together.
inline constexpr std::size_t kTotalMutantCount = std::size_t(Planted::kCount);

}  // namespace wringer

#endif  // WR_ENGINE_BASE_PLANTED_H_
