// The keys that every system has: those of the world, the faults and the
// expectations about clients.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

constexpr std::int64_t kMaxValueSize = 1 << 20;

const Table& BlackBoxRunTable() {
  static const Table kTable = [] {
    Table table = WithOnlyKeys(RunTable(), {"length", "settle", "limits"});
    table.fields.insert(
        table.fields.end() - 1,
        Value<ChoiceCodec<Ending>, &RunSpec::ending>(
            "ending",
            "chosen by fuzzing; a short ending keeps all safety checks, but "
            "does not measure the recovery"));
    return table;
  }();
  return kTable;
}

const Table& BlackBoxWorkloadTable() {
  static const Table kTable = WithOnlyKeys(WorkloadTable(), {"clients"});
  return kTable;
}

const Table& StoreKeysTable() {
  static const Table kTable = WithOnlyKeys(
      FindField(CommonTable(), "workload.keys")->table(), {"count"});
  return kTable;
}

const Table& StoreMixTable() {
  using S = MixSpec;
  constexpr std::int64_t kMaxWeight = 1'000'000;
  static const Table kTable = InlineTable<S>(
      "Relative weights of the operations. If a file has this table, the "
      "weights that it omits are 0.",
      {Value<Count32, &S::get>("get", "reads").Between(0, kMaxWeight),
       Value<Count32, &S::put>("put", "writes").Between(0, kMaxWeight),
       Value<Count32, &S::del>("delete",
                               "writes and deletes of short-lived keys")
           .Between(0, kMaxWeight),
       Value<Count32, &S::cas>("cas", "reads followed by a compare-and-set")
           .Between(0, kMaxWeight),
       Value<Count32, &S::multi>(
           "append", "transactions that read lists and append to them")
           .Between(0, kMaxWeight),
       Value<Count32, &S::transfer>(
           "transfer", "transactions that transfer money or sum all accounts")
           .Between(0, kMaxWeight),
       Value<Count32, &S::set>("set", "adds and reads on a single set")
           .Between(0, kMaxWeight),
       Value<Count32, &S::counter>("counter",
                                   "increments and reads on a single counter")
           .Between(0, kMaxWeight),
       Value<Count32, &S::log>(
           "log", "appends and reads of new entries on a single log")
           .Between(0, kMaxWeight),
       Value<Count32, &S::queue>("queue",
                                 "enqueues and dequeues on a single queue")
           .Between(0, kMaxWeight),
       Value<Count32, &S::mutex>("lock",
                                 "attempts to acquire, hold and release a lock")
           .Between(0, kMaxWeight)});
  return kTable;
}

const Table& StoreLevelsTable() {
  using S = LevelsSpec;
  static const Table kTable =
      InlineTable<S>("The consistency level that clients request.",
                     {Value<ReadLevelCodec, &S::read>(
                          "read",
                          "read consistency: strong, or local (the server's "
                          "own copy, which may be stale)"),
                      Value<ChoiceCodec<txn::Isolation>, &S::isolation>(
                          "isolation", "transaction isolation level")});
  return kTable;
}

}  // namespace

Table WithOnlyKeys(Table table, std::initializer_list<Slice> keys) {
  std::erase_if(table.fields, [keys](const Field& field) {
    return !absl::c_linear_search(keys, field.key);
  });
  return table;
}

const Table& RunTableOfGuests() {
  static const Table kTable = [] {
    Table table = BlackBoxRunTable();
    table.fields.insert(
        table.fields.end() - 1,
        Value<FlagCodec, &RunSpec::park_go_monitor>(
            "park_go_monitor",
            "chosen by fuzzing; let the monitor thread of a Go program sleep "
            "while it has nothing to do, which saves CPU time"));
    return table;
  }();
  return kTable;
}

const Table& HostTable() {
  using S = HostSpec;
  static const Table kTable = Section<S>(
      "The host environment of a capsule's run. Written by Wringer; `replay` "
      "reports any differences.",
      {Value<TextCodec, &S::machine>("machine",
                                     "kernel, CPU model and CPU features"),
       Value<StringListCodec, &S::files>(
           "files",
           "hash and path of each file and listed directory, or \"missing "
           "PATH\"")});
  return kTable;
}

const Table& StoreWorkloadTable() {
  static const Table kTable = [] {
    Table table =
        WithOnlyKeys(WorkloadTable(), {"clients", "keys", "mix", "accounts",
                                       "pace", "changes", "levels", "timeout"});
    table.fields.insert(
        table.fields.begin() + 1,
        Value<OptionalCodec<Count32>, &WorkloadSpec::pinned_clients>(
            "pinned_clients",
            "number of clients that stay with one node even if their requests "
            "fail (default: none, but fuzzing may add some)",
            "3"));
    table.fields.push_back(
        Value<OptionalCodec<SizeCodec>, &WorkloadSpec::max_value_size>(
            "max_value_size",
            "max size of the values written (default: a few bytes, or chosen "
            "by fuzzing for built-in clients)",
            "\"16KiB\"")
            .Between(0, kMaxValueSize));
    for (Field& field : table.fields) {
      if (field.key == "clients") field.bounds.low = 0;
      if (field.key == "keys") field.table = StoreKeysTable;
      if (field.key == "mix") field.table = StoreMixTable;
      if (field.key == "levels") field.table = StoreLevelsTable;
      if (field.key == "pace") {
        field.description = "think time before each operation";
        field.example = "\"closed 10ms..50ms\"";
      }
    }
    return table;
  }();
  return kTable;
}

const Table& BlackBoxExpectTable() {
  using S = ExpectSpec;
  static const Table kTable = [] {
    Table table =
        WithOnlyKeys(ExpectTable(),
                     {"consistency", "lost_acks", "sessions", "isolation",
                      "staleness", "violation", "also", "availability",
                      "write_outage", "read_outage", "latency", "throughput"});
    table.fields.insert(
        std::ranges::find(table.fields, Slice("availability"), &Field::key),
        {Value<FlagCodec, &S::queue_order>(
             "queue_order", "require that a queue is first in, first out",
             "true"),
         Value<ChoiceCodec<ServiceExpectation>, &S::serves>(
             "serves",
             "when operations must succeed, once the recovery time has passed"),
         Value<FlagCodec, &S::nodes_recover>(
             "nodes_recover",
             "require that after the faults, every node becomes ready and as "
             "many nodes serve clients as before"),
         Value<OptionalCodec<StringListCodec>, &S::tolerates_loss_of>(
             "tolerates_loss_of",
             "nodes that are paused in turn after the final reads; the system "
             "must serve without each (default: all, if `serves` implies that "
             "and clients use all nodes)",
             "[\"n2\", \"n3\"]"),
         Value<StringListCodec, &S::crashes>(
             "crashes",
             "programs that are allowed to crash with a signal such as "
             "SIGSEGV; \"*\" allows all",
             "[\"worker\"]")});
    return table;
  }();
  return kTable;
}

const Table& BlackBoxTable() {
  static const Table kTable = [] {
    Table table = WithOnlyKeys(
        CommonTable(),
        {"format", "system", "name", "about", "tags", "seed", "run", "cluster",
         "network", "disk", "clocks", "workload", "faults", "expect", "fuzz",
         "regression", "known", "capsule"});
    for (Field& field : table.fields) {
      if (field.key == "run") field.table = BlackBoxRunTable;
      if (field.key == "workload") field.table = BlackBoxWorkloadTable;
      if (field.key == "expect") field.table = BlackBoxExpectTable;
    }
    return table;
  }();
  return kTable;
}

}  // namespace wringer::sim
