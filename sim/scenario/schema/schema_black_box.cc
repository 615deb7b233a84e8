// The keys that every system has: those of the world, the faults and the
// expectations about clients.
#include "absl/algorithm/container.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

const Table& PlainRunTable() {
  static const Table kTable = Only(RunTable(), {"length", "settle", "limits"});
  return kTable;
}

const Table& PlainWorkloadTable() {
  static const Table kTable = Only(WorkloadTable(), {"clients"});
  return kTable;
}

const Table& PlainExpectTable() {
  static const Table kTable =
      Only(ExpectTable(),
           {"consistency", "lost_acks", "sessions", "isolation", "staleness",
            "violation", "also", "availability", "latency", "throughput"});
  return kTable;
}

}  // namespace

Table Only(Table table, std::initializer_list<Slice> keys) {
  std::erase_if(table.fields, [keys](const Field& field) {
    return !absl::c_linear_search(keys, field.key);
  });
  return table;
}

const Table& BlackBoxTable() {
  static const Table kTable = [] {
    Table table =
        Only(CommonTable(),
             {"format", "system", "name", "about", "tags", "seed", "run",
              "cluster", "network", "disk", "clocks", "workload", "faults",
              "expect", "regression", "capsule"});
    for (Field& field : table.fields) {
      if (field.key == "run") field.table = PlainRunTable;
      if (field.key == "workload") field.table = PlainWorkloadTable;
      if (field.key == "expect") field.table = PlainExpectTable;
    }
    return table;
  }();
  return kTable;
}

}  // namespace wringer::sim
