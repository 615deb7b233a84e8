// Generates the scenario of one fuzzing seed from the user's scenario. The
// rules are the same for every kind of system, and are all here:
//
// 1. Written keys stay (sim/harness/system/fixed_keys.h). A draw that does not
//    fit them is repeated.
// 2. Guarantees are judged. Outcomes belong to the written faults, so they are
//    dropped, and an expected violation is permitted.
// 3. Written steps stay. Generated faults are added, and are optional. Nothing
//    is added to a written [faults.random].
#ifndef WR_SIM_CAMPAIGN_SWEEP_GENERATED_RUN_H_
#define WR_SIM_CAMPAIGN_SWEEP_GENERATED_RUN_H_

#include <cstdint>

#include "sim/harness/system/default_faults.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {

// Returns the scenario with its seed set. If 100 draws do not fit `base`,
// returns an error that names the key. May make a probe run of our
// database; see GenerationOptions. For a black box, probes.h supplies the
// sites.
ParseResult GenerateRun(const Scenario& base, std::uint64_t seed,
                        const GenerationOptions& choice = {});

// The kinds of faults that fuzzing generates for the system of `base`, with a
// reason for each kind that no run of `base` has.
DefaultFaults KindsOfGeneratedRuns(const Scenario& base,
                                   const GenerationOptions& choice = {});

// True if the scenario has faults or outcomes of its own. Generated runs do not
// judge those, so fuzzing also runs it as it is written.
bool NeedsRunAsWritten(const Scenario& base);

// True if it must then keep limits. It runs as written with every seed, because
// a limit may hold by luck, and each step must happen in one of these runs.
// Otherwise one run is enough. If a violation is expected, only that counts.
bool HasLimitsToJudge(const Scenario& base);

// Lists the faults that [faults.random] draws for the scenario's seed after the
// timeline. The digest and the verdict do not change.
Scenario WithRandomFaultsListed(Scenario scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_GENERATED_RUN_H_
