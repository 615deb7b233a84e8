// WR_MARK reports that engine code took a rare path. WR_MUTANT asks whether a
// planted bug is switched on.
//
//   if (torn) WR_MARK(kWalTornTail);              // a rare path was reached
//   if (WR_MUTANT(kWalAckBeforeSync)) { ... }     // normally off
#ifndef WR_ENGINE_BASE_MARKS_H_
#define WR_ENGINE_BASE_MARKS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/base/run_context.h"
#include "engine/base/slice.h"

#define WR_MARK(id) ::wringer::CurrentRun().OnMark(::wringer::Mark::id)

#ifdef WR_MUTANTS_ENABLED
#define WR_MUTANT(id) ::wringer::MutantIsOn(::wringer::Mutant::id)
#else
#define WR_MUTANT(id) false
#endif

namespace wringer {

// Rare paths that the runs of a sweep must reach. Each is one line in
// marks.def.
enum class Mark : std::uint16_t {
#define WR_MARK_DEF(id, name, about) id,
#include "engine/base/marks.def"
#undef WR_MARK_DEF
  kCount,
};

// Planted bugs, off unless a scenario switches them on. Each is one line in
// mutants.def.
enum class Mutant : std::uint16_t {
#define WR_MUTANT_DEF(id, name, source, about) id,
#include "engine/base/mutants.def"
#undef WR_MUTANT_DEF
  kCount,
};

inline constexpr std::size_t kMarkCount = std::size_t(Mark::kCount);

struct MarkInfo {
  Slice name;         // "wal.torn_tail", as scenarios write it
  Slice description;  // one sentence
};
struct MutantInfo {
  Slice name;  // "wal_ack_before_sync", as scenarios write it
  // The real bug that it imitates, such as "etcd#20418"; "house" if there is
  // none.
  Slice imitated_bug;
  Slice description;
};
const MarkInfo& Info(Mark mark);
const MutantInfo& Info(Mutant mutant);
std::optional<Mark> FindMark(Slice name);
std::optional<Mutant> FindMutant(Slice name);

// Returns whether the scenario switched the mutant on, and counts the call if
// so.
inline bool MutantIsOn(Mutant mutant) {
  if (!CurrentRun().mutant_on[std::size_t(mutant)]) [[likely]] {
    return false;
  }
  ++CurrentRun().mutant_counts[std::size_t(mutant)];
  return true;
}

}  // namespace wringer

#endif  // WR_ENGINE_BASE_MARKS_H_
