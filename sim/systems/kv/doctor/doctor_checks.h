// The checks of `wringer doctor`, one function each.
#ifndef WR_SIM_SYSTEMS_KV_DOCTOR_DOCTOR_CHECKS_H_
#define WR_SIM_SYSTEMS_KV_DOCTOR_DOCTOR_CHECKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/verdict/exit_code.h"

namespace wringer::sim {

enum class Health : std::uint8_t {
  kInfo,  // information only
  kGood,
  kUnknown,  // the check could not run here; `text` says why
  kBad,
};

struct Diagnosis {
  Health health = Health::kInfo;
  std::string name;
  std::string text;
  ExitCode code = kSelfTestFailed;  // exit code if the check failed
};

// Version, commit, compiler, flags and the hash of the executable.
Diagnosis BuildFacts();
// Cores, memory, and the version of git.
std::vector<Diagnosis> MachineFacts();
// Checks that two runs of one seed have the same digest.
Diagnosis CheckDeterminism();
// Checks that each kind of fault has an effect, and that the ledger reports no
// effect when the fault is disabled.
std::vector<Diagnosis> CheckFaultKinds();
// Checks that a mutant is detected, and that the same scenario passes without
// the mutant.
Diagnosis CheckCanary();
// Checks that a crash, a hang and excessive memory use of a worker are each
// recognized.
Diagnosis CheckWorkers();
// Checks that the digests of scenarios equal those in tests/golden/digests.txt.
Diagnosis CheckStoredDigests();

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DOCTOR_DOCTOR_CHECKS_H_
