// The symptom of a failure, as named fields. Failures with equal signatures
// share a bucket. sim/triage/signature.h computes it.
#ifndef WR_SIM_SCENARIO_SIGNATURE_H_
#define WR_SIM_SCENARIO_SIGNATURE_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

namespace wringer::sim {

// It has no times, nodes, keys, files or faults, and none of our own sentences.
// In a pattern (`known.match`), an unset field matches anything.
struct Signature {
  std::string rule{};                   // the violation: "safety/lost-ack"
  std::optional<std::uint32_t> exit{};  // the exit code of a process
  std::optional<std::string> signal{};  // "SIGSEGV"
  std::optional<std::string> stack{};   // "append < commit < main"
  std::optional<std::string> log{};  // the template of a line; see LogTemplate
  // What became of a lost write, or where the value of a phantom read came
  // from.
  std::optional<std::string> fate{};
  // Of an assertion, of the check of a workload, or of a missing violation.
  std::optional<std::string> name{};

  auto operator<=>(const Signature&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SIGNATURE_H_
