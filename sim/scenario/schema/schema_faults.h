// Parts of the [faults] schema that are implemented in other files.
#ifndef WR_SIM_SCENARIO_SCHEMA_SCHEMA_FAULTS_H_
#define WR_SIM_SCENARIO_SCHEMA_SCHEMA_FAULTS_H_

#include "sim/scenario/schema/schema.h"

namespace wringer::sim {

// Checks that the keys of one fault fit together. Also sets the shape of a
// partition.
void FinishFault(const DocValue& row, void* fault, DiagnosticLog* log);

// [faults.random]
const Table& RandomFaultsTable();

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SCHEMA_SCHEMA_FAULTS_H_
