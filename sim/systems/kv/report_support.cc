#include "sim/systems/kv/report_support.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/report/format_numbers.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

std::string DescribeWal(const WalOptions& wal) {
  using reports::DurationText;
  switch (wal.sync) {
    case SyncPolicy::kEvery:
      return "WAL sync per record";
    case SyncPolicy::kGroup:
      return wal.gather ? "WAL group commit"
                        : absl::StrCat("WAL group commit (",
                                       DurationText(wal.delay), ")");
    case SyncPolicy::kInterval:
      return absl::StrCat("WAL sync every ", DurationText(wal.delay));
    case SyncPolicy::kNone:
      break;
  }
  return "WAL never synced";
}

constexpr char kGroupCommit[] = "wal.sync=group";

struct Choice {
  const char* model;  // the model that the choice applies to; null: all
  std::vector<std::string> settings;
  const char* text;
  // It changes only what reads return, so it saves a write only by chance.
  bool only_reads = false;
};

const std::vector<Choice>& SaferChoices() {
  static const auto* const choices = new std::vector<Choice>{
      {"primary_backup",
       {"replication.primary_backup.ack=sync"},
       "Acknowledge a write only when every replica has it."},
      {"primary_backup",
       {"replication.primary_backup.visible=after-ack"},
       "Make a write visible only after it is acknowledged.",
       true},
      {"quorum",
       {"replication.quorum.sloppy=false"},
       "Store a write only on the nodes that own its key."},
      {"quorum",
       {"replication.quorum.versions=abd", "workload.levels.read=strong"},
       "Write each read result back to a majority before returning it."},
      {nullptr, {kGroupCommit}, "Sync a write before it is acknowledged."},
      {nullptr,
       {"workload.levels.read=strong"},
       "Confirm leadership before serving a read.",
       true},
      {nullptr,
       {"workload.levels.isolation=snapshot"},
       "Read all keys of a transaction from one snapshot."},
      {nullptr,
       {"workload.levels.isolation=serializable"},
       "Restart a transaction if a key that it read has changed."},
      {nullptr, {"replication.model=raft"}, "Use majority consensus (Raft)."}};
  return *choices;
}

}  // namespace

SystemDescription DescribeDesign(const Scenario& scenario) {
  const Design& design = DesignOf(scenario);
  return {.title = design.Title(scenario),
          .summary = absl::StrCat(design.Summary(scenario), ", ",
                                  DescribeWal(Kv(scenario).wal)),
          .design_class = ExpectationNames(scenario),
          .model = std::string(NameOf(Kv(scenario).replication.model)),
          .weakness = SyncsItsStore(Kv(scenario).storage)
                          ? ""
                          : " (storage.sqlite.synchronous is \"off\")"};
}

std::vector<SettingsChange> SaferSettings(const Scenario& scenario,
                                          Slice violation) {
  std::vector<SettingsChange> all;
  for (const Choice& choice : SaferChoices()) {
    if (choice.only_reads && violation == kLostAckId) continue;
    if (choice.model == nullptr ||
        NameOf(Kv(scenario).replication.model) == Slice(choice.model)) {
      all.push_back({choice.settings, choice.text});
    }
  }
  if (violation != kLostAckId || Kv(scenario).wal.sync == SyncPolicy::kEvery ||
      Kv(scenario).wal.sync == SyncPolicy::kGroup)
    return all;
  // All nodes may lose power at once, so more copies alone do not help.
  for (SettingsChange& change : all) {
    if (absl::c_linear_search(change.settings, kGroupCommit)) continue;
    change.settings.emplace_back(kGroupCommit);
    change.description += " Also sync each write.";
  }
  return all;
}

}  // namespace wringer::sim
