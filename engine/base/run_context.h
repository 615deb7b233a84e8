// The current run, for code that has no other access to it: counters of marks,
// switches of mutants, and the handler of failed checks.
//
// The event loop sets the current context before it calls engine or sim code
// and restores the former one afterwards. Without a run (in unit tests and real
// nodes) a default context is used: marks are counted, mutants are off, and a
// failed check prints and aborts.
#ifndef WR_ENGINE_BASE_RUN_CONTEXT_H_
#define WR_ENGINE_BASE_RUN_CONTEXT_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wringer {

// The values are generated from marks.def and mutants.def in marks.h. Only
// declared here, so that adding one rebuilds only the files that include
// marks.h.
enum class Mark : std::uint16_t;
enum class Mutant : std::uint16_t;
inline constexpr std::size_t kMaxMarks = 256;
inline constexpr std::size_t kMaxMutants = 256;

class RunContext {
 public:
  virtual ~RunContext() = default;

  // Called whenever a mark is reached. Runs override it to trigger faults
  // there.
  virtual void OnMark(Mark mark) { ++mark_counts[std::size_t(mark)]; }

  // Prints the failed condition and the state of the run. Does not return.
  [[noreturn]] virtual void OnCheckFailed(const char* file, int line,
                                          const char* condition,
                                          const std::string& message);

  std::array<std::uint64_t, kMaxMarks> mark_counts{};
  // A mutant that is off costs one load and one predictable branch. The flags
  // are apart from the counts, so that they take few lines of the CPU cache.
  std::array<bool, kMaxMutants> mutant_on{};
  // How often the mutated line was executed while the mutant was on.
  std::array<std::uint64_t, kMaxMutants> mutant_counts{};
};

// Never null. It is declared here only so that CurrentRun can be inline.
extern RunContext* current_run;

inline RunContext& CurrentRun() { return *current_run; }

// Sets the current context and returns the former one. Null restores the
// default.
RunContext* SetCurrentRun(RunContext* context);

}  // namespace wringer

#endif  // WR_ENGINE_BASE_RUN_CONTEXT_H_
