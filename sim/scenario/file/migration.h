// Gives a file of an earlier release the meaning that it had when it was
// written. tests/real/stored_test.py checks that with each release's files.
#ifndef WR_SIM_SCENARIO_FILE_MIGRATION_H_
#define WR_SIM_SCENARIO_FILE_MIGRATION_H_

#include "engine/settings/document.h"

namespace wringer::sim {

// Rewrites a parsed scenario file in today's keys, and adds the values that a
// saved file omits because they were the defaults of its release. Accepts any
// document, and leaves mistakes to the binder. Warns about old key names,
// unless the file is a dump, a capsule or a shrunk failure.
void MigrateScenario(settings::DocValue* document,
                     settings::DiagnosticLog* log);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FILE_MIGRATION_H_
