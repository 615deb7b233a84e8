// The schema of scenario files: a Table describes the keys of one TOML table.
#ifndef WR_SIM_SCENARIO_SCHEMA_SCHEMA_H_
#define WR_SIM_SCENARIO_SCHEMA_SCHEMA_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/schema.h"
#include "sim/scenario/values.h"

namespace wringer::sim {

// The top-level table, without the tables that a system adds.
const Table& CommonTable();
// The part of it that applies to a black box.
const Table& BlackBoxTable();
const Table& BlackBoxExpectTable();
// [workload] of a system whose clients implement Store (sim/harness/workloads).
const Table& StoreWorkloadTable();
// [run] of a system that runs programs of this machine.
const Table& RunTableOfGuests();
// [host], for the capsules of systems that run programs of this machine.
const Table& HostTable();
// A table with only these of its keys.
Table WithOnlyKeys(Table table, std::initializer_list<Slice> keys);

// Defined in schema_*.cc.
const Table& RunTable();
const Table& ClusterTable();
const Table& NetworkTable();
const Table& NetworkTableWithTcp();
const Table& DiskTable();
const Table& ClocksTable();
const Table& CpuTable();
const Table& WorkloadTable();
const Table& FaultsTable();
const Table& RandomFaultsTable();
const Table& FuzzTable();
const Table& ExpectTable();
const Table& RegressionTable();
const Table& SignatureTable();
const Table& KnownFailuresTable();
const Table& ShrunkFromTable();
const Table& CapsuleTable();
const Table& MatrixTable();

// Checks that the keys of one fault fit together. Also sets the shape of a
// partition.
void FinishFault(const DocValue& row, void* fault, DiagnosticLog* log);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SCHEMA_SCHEMA_H_
