// Parses, checks, dumps and describes the text of scenarios. To read scenario
// files, see scenario_directory.h.
//
//   ParseResult r = ParseScenario(text, "three_nodes.toml");
//   if (!r.ok()) std::cerr << Render(r.diagnostics);
//   std::string resolved = DumpScenario(*r.scenario, seed);
//
// These are the library functions behind `wringer scenario check|dump|list|
// schema|fmt`. Nothing here depends on the time of day, the locale or the
// order of directory entries.
#ifndef WR_SIM_SCENARIO_FILE_SCENARIO_FILE_H_
#define WR_SIM_SCENARIO_FILE_SCENARIO_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/settings/diagnostic.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct ParseOptions {
  // --set KEY=VALUE, in order; later ones take precedence.
  std::vector<std::string> settings;
  // False: checks each key by itself, but not whether the keys fit together.
  bool run_cross_checks = true;
  // False: the text stands in for a file that the user did not give.
  bool is_file = true;
};

struct ParseResult {
  // Set iff there is no error.
  std::optional<Scenario> scenario;
  // Errors and warnings: first those of the file, by line, then those of --set.
  // After a syntax error, only that error is listed; otherwise all mistakes
  // are. A check that involves several tables is skipped if one of them has a
  // mistake.
  std::vector<Diagnostic> diagnostics;

  bool ok() const { return scenario.has_value(); }
};

// Reads a scenario from text. `file` is its name for messages.
ParseResult ParseScenario(Slice text, Slice file,
                          const ParseOptions& options = {});

// Returns the resolved form: canonical TOML with all defaults written out;
// unset values are omitted. Parsing the text gives `scenario` with the seed
// set, and dumping that scenario gives the same text again.
std::string DumpScenario(const Scenario& scenario, std::uint64_t seed);
// Like the function above, with the scenario's own seed or none.
std::string DumpScenario(const Scenario& scenario);

// Returns the short form: only values that differ from the defaults. Parsing it
// gives an equal scenario. If that is impossible, because a default depends on
// another key (network.profile), returns the resolved form.
std::string DumpDifferences(const Scenario& scenario);

// JSON Schema (2020-12) of the format, for editors.
std::string ScenarioJsonSchema();

// The reference of every key, in Markdown:
// docs/reference/scenario-keys.md.
std::string ScenarioReference();

// Normalizes the white space of the text: aligns `=` within a block, puts one
// blank line before a header, and removes trailing blanks. Comments, the order
// of lines and the meaning do not change. The text must be TOML.
absl::StatusOr<std::string> FormatScenario(Slice text);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FILE_SCENARIO_FILE_H_
