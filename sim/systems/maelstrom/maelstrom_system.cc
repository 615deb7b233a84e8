// Programs that speak Maelstrom's protocol as a system under test: its tables,
// and their checks. A program that links this library knows
// `system = "maelstrom"`.
#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/exchanges/check_exchanges.h"
#include "sim/linux/deployment/guest_system.h"
#include "sim/linux/deployment/host_record.h"
#include "sim/scenario/named_nodes.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/maelstrom/maelstrom_deployment.h"
#include "sim/systems/maelstrom/protocol/storm.h"
#include "sim/systems/maelstrom/protocol/workloads.h"

namespace wringer::settings {

template <>
const EnumNames& NamesOf<sim::maelstrom::Workload>() {
  static constexpr EnumName kNames[] = {
      {"echo", "nodes echo each payload"},
      {"unique-ids", "nodes generate unique IDs"},
      {"broadcast", "every node gets every value"},
      {"g-set", "a grow-only set"},
      {"g-counter", "a grow-only counter"},
      {"pn-counter", "a counter with increments and decrements"},
      {"kafka", "logs with offsets"},
      {"lin-kv", "linearizable registers"},
      {"txn-rw-register", "transactions of reads and writes"},
      {"txn-list-append", "transactions of reads and appends"}};
  static constexpr EnumNames kAll{"workload", kNames};
  return kAll;
}

template <>
const EnumNames& NamesOf<sim::maelstrom::Topology>() {
  static constexpr EnumName kNames[] = {
      {"grid", "up to four neighbours"}, {"line", "up to two neighbours"},
      {"total", "fully connected"},      {"tree2", "a binary tree"},
      {"tree3", "three children each"},  {"tree4", "four children each"}};
  static constexpr EnumNames kAll{"topology", kNames};
  return kAll;
}

}  // namespace wringer::settings

namespace wringer::sim::maelstrom {
namespace {

const Table& ExerciseTable() {
  using S = Exercise;
  static const Table kTable = Section<S>(
      "The program and its workload.",
      {Value<BlockTextCodec, &S::run>("run", "shell command that starts a node")
           .Required(),
       Value<OptionalCodec<StringListCodec>, &S::environment>(
           "environment", "NAME=value", "[\"DEBUG=1\"]"),
       Value<OptionalCodec<StringListCodec>, &S::folders>(
           "folders", "additional host directories to mount read-only",
           "[\"/home/me/raft\"]"),
       Value<ChoiceCodec<Workload>, &S::workload>("workload", "the workload")
           .Required(),
       Value<OptionalCodec<Count32>, &S::first_node>(
           "first_node",
           "number of the first node: 0 for n0, 1 for n1; unset: 1", "0")
           .Between(0, 1),
       Value<DurationCodec, &S::gap>(
           "gap", "mean time between two requests; 0s: no requests")
           .Between(0, 3600 * kSecond),
       Value<ChoiceCodec<Topology>, &S::topology>(
           "topology",
           "broadcast: the topology that is suggested to the nodes"),
       Value<Count32, &S::max_txn_length>("max_txn_length",
                                          "max operations per transaction")
           .Between(1, 100),
       Value<Count32, &S::writes_per_key>(
           "writes_per_key",
           "approximate number of writes before a list or log is replaced")
           .Between(1, 1'000'000),
       Value<OptionalCodec<TextCodec>, &S::consistency>(
           "consistency",
           "isolation levels to check; unset: strict-serializable",
           "\"read-committed\""),
       Value<OptionalCodec<DurationCodec>, &S::recovery>(
           "recovery",
           "time before the final reads; unset: 10s for sets and counters",
           "\"2s\"")
           .Between(0, 3600 * kSecond),
       Value<OptionalCodec<ShareCodec>, &S::availability>(
           "availability", "fraction of requests that must succeed",
           "\"100%\""),
       Value<OptionalCodec<Count32>, &S::messages_per_op>(
           "messages_per_op",
           "max messages between nodes and services, per operation", "30"),
       Value<OptionalCodec<Count32>, &S::service_writes>(
           "service_writes", "max requests to services, excluding reads", "0"),
       Value<OptionalCodec<DurationCodec>, &S::median_latency>(
           "median_latency", "limit on the median stable latency", "\"400ms\""),
       Value<OptionalCodec<DurationCodec>, &S::max_latency>(
           "max_latency", "limit on the max stable latency", "\"600ms\"")});
  return kTable;
}

const Table& RequestRowTable() {
  static const Table kTable = [] {
    Table table = WithOnlyKeys(WorkloadTable().Find("script")->table(),
                               {"id", "client", "at", "do", "key"});
    table.fields.push_back(Value<Count64, &ScriptedOp::value>(
        "value",
        "determines the delta of an add, or the steps of a transaction"));
    return table;
  }();
  return kTable;
}

const Table& KeyCountTable() {
  static const Table kTable = WithOnlyKeys(
      FindField(CommonTable(), "workload.keys")->table(), {"count"});
  return kTable;
}

const Table& RequestsTable() {
  static const Table kTable = [] {
    Table table = WithOnlyKeys(
        WorkloadTable(), {"clients", "keys", "timeout", "script", "script_of"});
    for (Field& field : table.fields) {
      if (field.key == "keys") field.table = KeyCountTable;
      if (field.key == "script") field.table = RequestRowTable;
    }
    return table;
  }();
  return kTable;
}

const Table& ViolationsTable() {
  static const Table kTable = WithOnlyKeys(
      BlackBoxExpectTable(),
      {"violation", "also", "crashes", "nodes_recover", "tolerates_loss_of"});
  return kTable;
}

void CheckExercise(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const Exercise& exercise = ExerciseOf(scenario);
  if (exercise.run.empty()) {
    return diagnostics->Error(
        "system", "no program specified",
        "add [maelstrom] with run = \"COMMAND\" and workload = \"echo\"");
  }
  if (exercise.consistency && !HasTransactions(exercise.workload)) {
    diagnostics->Error("maelstrom.consistency",
                       "consistency requires a transactional workload",
                       "remove this key");
  } else if (exercise.consistency &&
             (exercise.consistency->empty() ||
              !reports::ParseIsolation(*exercise.consistency))) {
    diagnostics->Error(
        "maelstrom.consistency", "unknown isolation level",
        "known: read-uncommitted, read-committed, read-atomic, causal, "
        "snapshot-isolation, repeatable-read, serializable, "
        "strong-session-serializable, strict-serializable");
  }
  if ((exercise.median_latency || exercise.max_latency) &&
      !IsSetWorkload(exercise.workload)) {
    diagnostics->Error("maelstrom",
                       "latency limits require the broadcast or g-set workload",
                       "remove the latency limits");
  }
  if (exercise.gap > 0 && exercise.gap < 10 * kMicrosecond) {
    diagnostics->Error("maelstrom.gap", "the rate is too high",
                       "use at least 10us");
  }
  if (scenario.workload.clients == 0) {
    diagnostics->Error("workload.clients", "a workload requires a client",
                       "use at least one");
  }
}

void CheckRequests(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const Workload workload = ExerciseOf(scenario).workload;
  std::set<std::uint64_t> ids;
  for (std::size_t i = 0; i < scenario.workload.script.size(); ++i) {
    const ScriptedOp& op = scenario.workload.script[i];
    const std::string path = absl::StrCat("workload.script.", i);
    if (!absl::c_linear_search(KindsOf(workload), op.kind)) {
      diagnostics->Error(
          path + ".do",
          absl::StrCat(NameOf(workload), " does not support this operation"),
          "see docs/how-to/maelstrom.md");
    }
    if (op.client > scenario.workload.clients) {
      diagnostics->Error(path + ".client", "unknown client",
                         "raise workload.clients");
    }
    if (!ids.insert(op.id).second) {
      diagnostics->Error(path + ".id", "duplicate operation id",
                         "give each operation a unique id");
    }
  }
}

class MaelstromSystem final : public GuestSystem, public NodeNameProvider {
 public:
  Slice name() const override { return "maelstrom"; }

  std::vector<std::string> ExposedPaths(
      const Scenario& scenario) const override {
    std::vector<std::string> paths =
        scenario.system_data.As<Exercise>().folders.value_or(
            std::vector<std::string>());
    for (const char* path : guest::kSystemDirectories) paths.emplace_back(path);
    return RealPathsOf(paths, {});
  }

  const Table& table() const override {
    static const Table kTable = [] {
      Table table = BlackBoxTable();
      for (Field& field : table.fields) {
        if (field.key == "run") field.table = RunTableOfGuests;
        if (field.key == "workload") field.table = RequestsTable;
        if (field.key == "expect") field.table = ViolationsTable;
      }
      table.fields.insert(
          std::ranges::find(table.fields, Slice("run"), &Field::key),
          SubTable<&Scenario::system_data, kAs<Exercise>>("maelstrom",
                                                          ExerciseTable));
      table.fields.push_back(SubTable<&Scenario::host>("host", HostTable));
      return table;
    }();
    return kTable;
  }

  // Students' solutions often have election timeouts of several seconds.
  void SetDefaults(const settings::DocValue& document,
                   Scenario* scenario) const override {
    GuestSystem::SetDefaults(document, scenario);
    if (!IsWritten(document, "run.settle")) scenario->run.settle = 30 * kSecond;
  }

  // Programs written for Maelstrom may expect a node n0.
  std::vector<std::string> NodeNamesOf(
      const Scenario& scenario) const override {
    std::vector<std::string> names;
    if (ExerciseOf(scenario).first_node != 0) return names;
    for (std::uint32_t i = 0; i < scenario.cluster.nodes; ++i) {
      names.push_back(absl::StrCat("n", i));
    }
    return names;
  }

  std::vector<CrossCheck> SystemChecks() const override {
    std::vector<CrossCheck> checks = BlackBoxSystem::SystemChecks();
    checks.push_back({CheckExercise, {"maelstrom", "workload"}});
    checks.push_back({CheckRequests, {"maelstrom", "workload"}});
    return checks;
  }

  absl::StatusOr<std::unique_ptr<Deployment>> Deploy(
      Testbed* testbed) const override {
    return DeployExercise(testbed);
  }

  SystemDescription DescriptionOf(const Scenario& scenario) const override {
    return {"The program",
            absl::StrCat("workload ", NameOf(ExerciseOf(scenario).workload))};
  }

  std::vector<std::pair<std::string, std::string>> Remarks(
      const Scenario& scenario, const RunResult& result) const override {
    std::vector<std::pair<std::string, std::string>> remarks;
    if (!ExerciseResultOf(result).exited)
      remarks = reports::ExchangeStatistics(result.history);
    // Heavy traffic is the usual reason for which a run reaches a limit.
    const reports::MessageLog& log = result.history.message_log();
    if (log.between_servers > 0 && (result.end_reason == RunEnd::kWallLimit ||
                                    result.end_reason == RunEnd::kEventLimit)) {
      remarks.emplace_back(
          "traffic",
          absl::StrCat("of ", log.between_servers, " messages, ",
                       DescribeTraffic(log.messages, log.between_servers)));
    }
    absl::c_move(GuestSystem::Remarks(scenario, result),
                 std::back_inserter(remarks));
    return remarks;
  }

  std::vector<ScriptedOp> ScriptOf(const Scenario&,
                                   const RunResult& result) const override {
    return ExerciseResultOf(result).script;
  }
};

const MaelstromSystem kMaelstrom;

}  // namespace

// The linker keeps this object because CMakeLists.txt asks for its name.
extern "C" const SystemRegistration wringer_maelstrom_system;
const SystemRegistration wringer_maelstrom_system(&kMaelstrom,
                                                  SystemRegistration::kByName);

}  // namespace wringer::sim::maelstrom
