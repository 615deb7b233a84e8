// The checks of `wringer doctor`, one function each.
#ifndef WR_SIM_CLI_CAMPAIGN_DOCTOR_CHECKS_H_
#define WR_SIM_CLI_CAMPAIGN_DOCTOR_CHECKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

enum class Health : std::uint8_t {
  kFact,  // information only
  kGood,
  kUnknown,  // the check could not run here; `text` says why
  kBad,
};

struct Diagnosis {
  Health health = Health::kFact;
  std::string name;
  std::string text;
  ExitCode code = kSelfTestFailed;  // exit code if the check failed
};

// Version, commit, compiler, flags and the hash of the executable.
Diagnosis BuildFacts();
// Cores, memory, and the programs that building and --deep need.
std::vector<Diagnosis> MachineFacts();
// Two runs of one seed have the same digest.
Diagnosis CheckRepeat();
// Each kind of fault has an effect, and the ledger reports no effect when the
// fault is disabled.
std::vector<Diagnosis> CheckBites();
// A mutant is detected, and the same scenario passes without it.
Diagnosis CheckCanary();
// Crashes, hangs and excessive memory use of a worker are distinguished.
Diagnosis CheckWorkers();
// The digests of scenarios equal those in tests/golden/digests.txt.
Diagnosis CheckStoredDigests();
// Runs scripts/determinism-matrix: every compiler, and without FMA. Takes
// minutes.
Diagnosis CheckMatrix();

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_DOCTOR_CHECKS_H_
