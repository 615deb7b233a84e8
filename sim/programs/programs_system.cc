// Unmodified programs as a system under test: its tables, and their checks. A
// program that links this library knows `system = "programs"`.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "sim/black_box/black_box_system.h"
#include "sim/programs/programs_run.h"
#include "sim/programs/programs_spec.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

struct StringListCodec : ConditionListCodec {
  static constexpr Slice kType = "list of strings";
};

const Table& GuestTable() {
  using S = GuestSpec;
  static const Table kTable = Section<S>(
      "Nodes that run the same command.",
      {Value<TextListCodec, &S::nodes>("nodes", "which", "[\"n1\", \"n2\"]")
           .Required(),
       Value<BlockTextCodec, &S::setup>(
           "setup", "shell command that prepares an empty disk"),
       Value<BlockTextCodec, &S::run>("run", "shell command at every start")
           .Required(),
       Value<StringListCodec, &S::environment>("environment", "NAME=value"),
       Value<StringListCodec, &S::folders>(
           "folders", "further folders of this machine to show, read-only"),
       Value<TextCodec, &S::leader_says>(
           "leader_says",
           "a node that prints this text has become the leader")});
  return kTable;
}

const Table& ClientTable() {
  using S = GuestClientSpec;
  static const Table kTable = Section<S>(
      "How the clients reach the programs.",
      {Value<TextCodec, &S::protocol>("protocol", "redis or etcd").Required(),
       Value<Count32, &S::port>("port", "on every node")
           .Between(1, 65535)
           .Required(),
       Value<TextCodec, &S::sentinel>(
           "sentinel", "redis: ask Sentinels for the primary of this name"),
       Value<TextCodec, &S::password>("password", "redis: for AUTH"),
       Value<Count32, &S::wait_for_replicas>(
           "wait_for_replicas", "redis: a write counts after WAIT for so many"),
       Value<FlagCodec, &S::serializable_reads>(
           "serializable_reads", "etcd: a server reads its own copy")});
  return kTable;
}

const Table& GuestKeysTable() {
  static const Table kTable =
      Only(FindField(CommonTable(), "workload.keys")->table(), {"count"});
  return kTable;
}

const Table& GuestMixTable() {
  static const Table kTable = Only(
      FindField(CommonTable(), "workload.mix")->table(), {"get", "put", "cas"});
  return kTable;
}

const Table& GuestWorkloadTable() {
  static const Table kTable = [] {
    Table table =
        Only(WorkloadTable(), {"clients", "keys", "mix", "pace", "timeout"});
    for (Field& field : table.fields) {
      if (field.key == "keys") field.table = GuestKeysTable;
      if (field.key == "mix") field.table = GuestMixTable;
    }
    return table;
  }();
  return kTable;
}

void CheckNodes(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  if (Programs(scenario).guests.empty()) {
    return diagnostics->Error(
        "system", "no program is named",
        "add [[guests]] with nodes = [\"n1\"] and run = \"COMMAND\"");
  }
  std::set<NodeId> named;
  for (std::size_t i = 0; i < Programs(scenario).guests.size(); ++i) {
    for (const std::string& name : Programs(scenario).guests[i].nodes) {
      const NodeId node = ParseNodeName(name);
      if (IsReplica(node) && named.insert(node).second) continue;
      diagnostics->Error(
          absl::StrCat("guests.", i, ".nodes"),
          absl::StrCat("\"", name, "\" is ",
                       IsReplica(node) ? "named twice" : "no node"),
          "name n1, n2 and so on once each; `a & exec b` starts two programs");
    }
  }
  if (named.size() == scenario.cluster.nodes) return;
  diagnostics->Error("guests", "the numbers of the nodes have a gap",
                     "name n1, n2 and so on once each");
}

void CheckClient(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const GuestClientSpec& client = Programs(scenario).client;
  const WorkloadSpec& workload = scenario.workload;
  const bool redis = client.protocol == "redis";
  if (!redis && client.protocol != "etcd") {
    return diagnostics->Error(
        "client.protocol", "the clients need a protocol that Wringer speaks",
        "write client = { protocol = \"redis\", port = 6379 }, or \"etcd\"");
  }
  const bool of_redis = !client.sentinel.empty() || !client.password.empty() ||
                        client.wait_for_replicas > 0;
  if (redis ? client.serializable_reads : of_redis) {
    diagnostics->Error("client", "a key belongs to the other protocol",
                       "only etcd has serializable_reads, and nothing else");
  }
  if (redis && workload.mix.cas > 0) {
    diagnostics->Error("workload.mix.cas", "this client has no compare-and-set",
                       "use get and put");
  }
  if (workload.mix.get + workload.mix.put + workload.mix.cas == 0) {
    diagnostics->Error("workload.mix", "no operation has a weight",
                       "give put a weight");
  }
  if (workload.pace.kind == PaceSpec::Kind::kOpen) {
    diagnostics->Error("workload.pace", "these clients wait for each answer",
                       "use a closed pace: \"closed 50ms\"");
  }
}

class ProgramsSystem final : public BlackBoxSystem {
 public:
  Slice name() const override { return "programs"; }

  const Table& table() const override {
    static const Table kTable = [] {
      Table table = BlackBoxTable();
      std::erase_if(table.fields,
                    [](const Field& field) { return field.key == "cluster"; });
      const auto workload =
          std::ranges::find(table.fields, Slice("workload"), &Field::key);
      workload->table = GuestWorkloadTable;
      table.fields.insert(
          workload,
          {Rows<&Scenario::own, kAs<ProgramsSpec>, &ProgramsSpec::guests>(
               "guests", GuestTable, "the programs"),
           SubTable<&Scenario::own, kAs<ProgramsSpec>, &ProgramsSpec::client>(
               "client", ClientTable)});
      return table;
    }();
    return kTable;
  }

  void SetDefaults(const DocValue& document,
                   Scenario* scenario) const override {
    BlackBoxSystem::SetDefaults(document, scenario);
    scenario->cluster.nodes = 1;
    for (const GuestSpec& guest : Programs(*scenario).guests) {
      for (const std::string& name : guest.nodes) {
        const NodeId node = ParseNodeName(name);
        if (!IsReplica(node)) continue;
        scenario->cluster.nodes =
            std::max(scenario->cluster.nodes, node.value());
      }
    }
  }

  std::vector<CrossCheck> Checks() const override {
    std::vector<CrossCheck> checks = BlackBoxSystem::Checks();
    checks.push_back({CheckNodes, {"guests"}});
    checks.push_back({CheckClient, {"client", "workload"}});
    return checks;
  }

  absl::StatusOr<RunResult> Run(const Scenario& scenario,
                                const RunOptions& options) const override {
    return RunPrograms(scenario, options);
  }

  SystemWords WordsFor(const Scenario& scenario) const override {
    return {"The cluster",
            absl::StrCat("unmodified programs, ",
                         Programs(scenario).client.protocol, " protocol")};
  }
};

const ProgramsSystem kPrograms;

}  // namespace

// The linker keeps this object because CMakeLists.txt asks for its name.
extern "C" const SystemRegistration wringer_programs_system;
const SystemRegistration wringer_programs_system(&kPrograms,
                                                 SystemRegistration::kByName);

}  // namespace wringer::sim
