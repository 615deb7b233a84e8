#include "sim/scenario/file/scenario_file.h"

#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/suggest.h"
#include "engine/settings/binder.h"
#include "engine/settings/parse_toml.h"
#include "engine/settings/passwords.h"
#include "sim/scenario/file/migration.h"
#include "sim/scenario/file/settings.h"
#include "sim/scenario/named_nodes.h"
#include "sim/scenario/names.h"
#include "sim/scenario/regions.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {
namespace {

bool SameLocation(const Span& a, const Span& b) {
  return a.source == b.source && a.line == b.line && a.column == b.column;
}

bool ContainsLocation(const DocValue& value, const Span& place) {
  return SameLocation(value.span, place) ||
         absl::c_any_of(value.items,
                        [&](const DocValue& item) {
                          return ContainsLocation(item, place);
                        }) ||
         absl::c_any_of(value.entries, [&](const DocEntry& entry) {
           return SameLocation(entry.span, place) ||
                  ContainsLocation(entry.value, place);
         });
}

bool ContainsError(const DocValue& value, const DiagnosticLog& log) {
  return absl::c_any_of(log.entries(), [&value](const DiagnosticLog::Entry& p) {
    return p.severity == Severity::kError && ContainsLocation(value, p.span);
  });
}

// The tables of the file that contain a mistake: their values cannot be used.
std::vector<Slice> TablesWithErrors(const DocValue& document,
                                    const DiagnosticLog& log) {
  std::vector<Slice> out;
  for (const DocEntry& entry : document.entries) {
    if (ContainsError(entry.value, log)) out.push_back(entry.key);
  }
  return out;
}

// Turns off further diagnostics for the parts of [faults] that already have an
// error, because their values cannot be used. A part is one row of a list, such
// as one fault of the timeline, or a key that has no rows. Parts without an
// error are still checked.
void SuppressInvalidFaults(const DocValue& document, const DiagnosticLog& log,
                           DiagnosticsByPath* diagnostics) {
  const DocEntry* faults = document.Find("faults");
  if (faults == nullptr) return;
  for (const DocEntry& entry : faults->value.entries) {
    const std::string path = absl::StrCat("faults.", entry.key);
    const std::vector<DocValue>& rows = entry.value.items;
    if (rows.empty() && ContainsError(entry.value, log))
      diagnostics->Mute(path);
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (!ContainsError(rows[i], log)) continue;
      diagnostics->Mute(absl::StrCat(path, ".", i));
    }
  }
}

// The checks of the system, and then those that all systems need.
std::vector<CrossCheck> CrossChecks(const SystemSchema& system) {
  std::vector<CrossCheck> all = system.SystemChecks();
  all.insert(all.end(),
             {{CheckZones, {"cluster"}},
              {CheckWorld, {"cluster", "network", "workload", "replication"}},
              {CheckFaults,
               {"run", "cluster", "workload"},
               /*reads_valid_faults=*/true},
              {CheckTimeline, {"run", "cluster", "faults"}},
              {CheckReachability, {"run", "cluster", "network", "faults"}},
              {CheckFuzz, {"fuzz"}},
              {CheckExpectations,
               {"run", "cluster", "replication", "expect", "regression"}}});
  return all;
}

// Gives each fault without an id the name of its kind: "crash", "crash-2" ...
void AssignDefaultFaultIds(DocValue* document) {
  DocEntry* const faults = document->Find("faults");
  DocEntry* const timeline = faults ? faults->value.Find("timeline") : nullptr;
  if (timeline == nullptr) return;
  std::set<std::string> taken;
  for (const DocValue& row : timeline->value.items) {
    if (const DocEntry* id = row.Find("id")) taken.insert(id->value.text);
  }
  std::map<std::string, int> last_numbers;  // by stem
  for (DocValue& row : timeline->value.items) {
    if (!row.is_table() || row.Find("id") != nullptr) continue;
    const DocEntry* const kind = row.Find("do");
    const bool known = kind && FindName<FaultKind>(kind->value.text);
    const std::string stem = known ? kind->value.text : "fault";
    std::string id = stem;
    int& number = last_numbers.try_emplace(stem, 1).first->second;
    while (!taken.insert(id).second) id = absl::StrCat(stem, "-", ++number);
    row.entries.push_back({"id", row.span, DocValue::String(id, row.span)});
  }
}

// A mix in the file lists all operations, so the weights that it omits are 0.
void ZeroOmittedMixWeights(const settings::Table& top, DocValue* document) {
  DocEntry* const workload = document->Find("workload");
  DocEntry* const mix = workload ? workload->value.Find("mix") : nullptr;
  const auto* const field = settings::FindField(top, "workload.mix");
  if (mix == nullptr || field == nullptr || !mix->value.is_table()) return;
  DocValue zero;
  zero.kind = DocValue::Kind::kInteger;
  zero.span = mix->value.span;
  for (const Slice key : field->table().Keys()) {
    if (mix->value.Find(key) != nullptr) continue;
    mix->value.entries.push_back({std::string(key), zero.span, zero});
  }
}

// Reports and removes the keys that only other systems have, such as `guests`
// in a scenario that omits `system`. `prefix` is the path of `table` and a dot.
void RemoveKeysOfOtherSystems(const SystemSchema& system,
                              const std::string& prefix, DocValue* table,
                              DiagnosticLog* log) {
  for (DocEntry& entry : table->entries) {
    const std::string path = prefix + entry.key;
    const auto* const field = settings::FindField(system.table(), path);
    if (field != nullptr && field->form == settings::Field::Form::kTable) {
      RemoveKeysOfOtherSystems(system, path + ".", &entry.value, log);
    }
  }
  std::erase_if(table->entries, [&](const DocEntry& entry) {
    const std::string path = prefix + entry.key;
    if (system.HasKey(path)) return false;
    std::vector<Slice> others = SystemNames();
    std::erase_if(others,
                  [&](Slice name) { return !FindSchema(name)->HasKey(path); });
    if (others.empty()) return false;
    log->Error(entry.span,
               absl::StrCat("system \"", system.name(), "\" does not support `",
                            path, "`"),
               absl::StrCat("remove it, or set system = \"",
                            absl::StrJoin(others, "\" or \""),
                            "\" at the top of the file"));
    return true;
  });
}

// Null, with an error, if this program lacks the system that is named.
const SystemSchema* SystemNamedIn(const DocValue& document,
                                  DiagnosticLog* log) {
  const DocEntry* const entry = document.Find("system");
  if (entry == nullptr || !entry->value.is_string()) return &DefaultSchema();
  const std::string& name = entry->value.text;
  const SystemSchema* const system = FindSchema(name);
  if (system != nullptr) return system;
  log->Error(
      entry->value.span, absl::StrCat("unknown system \"", name, "\""),
      absl::StrCat("use the executable that contains it; this one supports ",
                   CommaList(SystemNames())));
  return nullptr;
}

// One table gives the nodes their names, and others use them, in any order.
void UseNodeNamesIn(const DocValue& document, const SystemSchema& system) {
  Scenario draft;
  if (dynamic_cast<const NodeNameProvider*>(&system) != nullptr) {
    DiagnosticLog ignored;
    Bind(system.table(), document, &draft, &ignored);
  }
  UseNodeNames(system, draft);
}

void CheckAll(const Scenario& scenario, const DocValue& document,
              DiagnosticLog* log) {
  const std::vector<Slice> broken = TablesWithErrors(document, *log);
  DiagnosticsByPath diagnostics(&document, log);
  for (const CrossCheck& cross : CrossChecks(SchemaOf(scenario))) {
    const bool judgeable =
        absl::c_none_of(cross.tables_read, [&broken](Slice table) {
          return absl::c_linear_search(broken, table);
        });
    if (!judgeable) continue;
    if (cross.reads_valid_faults) {
      SuppressInvalidFaults(document, *log, &diagnostics);
    }
    cross.check(scenario, &diagnostics);
    diagnostics.Unmute();
  }
}

// Diagnostics quote lines of the file, so passwords must be hidden in them.
// Only [deployment] has passwords.
std::vector<Diagnostic> DiagnosticsToShow(const DiagnosticLog& log,
                                          bool malformed, Slice text,
                                          Slice file,
                                          const ParseOptions& options) {
  std::vector<Diagnostic> all =
      DiagnosticsOf(log, text, file, options.settings);
  const auto deploys = [](Slice words) {
    return absl::StrContains(words, "deploy");
  };
  if (deploys(text) || absl::c_any_of(options.settings, deploys)) {
    settings::HidePasswords(malformed, "in [deployment]", &all);
  }
  return all;
}

}  // namespace

ParseResult ParseScenario(Slice text, Slice file, const ParseOptions& options) {
  ParseResult result;
  DiagnosticLog log;
  DocValue document;
  const SystemSchema* system = nullptr;
  if (auto error = ParseToml(text, 0, &document)) {
    log.Error(error->span, std::move(error->message), std::move(error->help));
  } else {
    system = SystemNamedIn(document, &log);
  }
  if (system == nullptr) {
    result.diagnostics =
        DiagnosticsToShow(log, /*malformed=*/true, text, file, options);
    return result;
  }
  MigrateScenario(&document, &log);
  RemoveKeysOfOtherSystems(*system, "", &document, &log);
  ZeroOmittedMixWeights(system->table(), &document);
  AssignDefaultFaultIds(&document);
  for (std::size_t i = 0; i < options.settings.size(); ++i) {
    ApplySetting(system->table(), options.settings[i],
                 static_cast<std::uint32_t>(i) + 1, &document, &log);
    AssignDefaultFaultIds(&document);
  }
  UseNodeNamesIn(document, *system);
  Scenario scenario;
  Bind(system->table(), document, &scenario, &log);
  if (scenario.system && *scenario.system != system->name()) {
    log.Error(Locate(document, "system").span, "--set cannot change the system",
              "write `system` in the file");
    scenario.system = std::string(system->name());
  }
  system->SetDefaults(document, &scenario);
  if (IsWritten(document, "network.regions")) {
    const Slice name = Locate(document, "network.regions").text;
    if (const Topology* regions = FindTopology(name)) {
      SetRegions(*regions, &scenario);
    }
  }
  CheckMatrix(system->table(), document, &log);
  const bool malformed = log.has_errors();
  if (options.run_cross_checks) {
    CheckAll(scenario, document, &log);
  }
  result.diagnostics = DiagnosticsToShow(log, malformed, text, file, options);
  if (!log.has_errors()) {
    scenario.source = ScenarioSource(std::move(document), text, file,
                                     options.settings, options.is_file);
    result.scenario = std::move(scenario);
  }
  return result;
}

}  // namespace wringer::sim
