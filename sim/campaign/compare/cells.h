// The designs that a comparison runs. An axis is a setting with several values.
// Each combination of values is one cell, with its own scenario.
#ifndef WR_SIM_CAMPAIGN_COMPARE_CELLS_H_
#define WR_SIM_CAMPAIGN_COMPARE_CELLS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/settings/diagnostic.h"
#include "sim/campaign/sweep/options.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct DesignCell {
  std::vector<std::string> values;    // one value per axis, as TOML
  std::vector<std::string> labels;    // "lsm", "8 MiB", "yes"
  std::vector<std::string> settings;  // all --set options of this cell
  Scenario scenario;
};

struct DesignMatrix {
  std::vector<std::string> axes;  // the key of each axis
  std::vector<DesignCell> cells;  // the last axis varies fastest
  // Invalid combinations with the reason: "quorum, raft: why".
  std::vector<std::string> invalid_combinations;
  // The distinct warnings that apply to all designs with some setting.
  std::vector<settings::Diagnostic> warnings;
  std::size_t baseline = 0;  // index in cells
};

// Parses "storage.engine=btree,lsm" and converts the values to TOML. Commas
// within brackets and quotes do not separate values. Returns kInvalidArgument
// if `text` is malformed.
absl::StatusOr<MatrixSpec::Axis> ParseAxis(const std::string& text);

// `base` is the scenario with --set applied. Returns kInvalidArgument if an
// axis is invalid or given twice, or if there is no axis, no valid cell, more
// than 200 cells, or no cell that matches the baseline. The message says what
// to change.
absl::StatusOr<DesignMatrix> MakeDesigns(const CompareOptions& options,
                                         const Scenario& base);

// The number in the label of a value, in its smallest unit: 5 for "5", 8192 for
// "8KiB", 300 for "open 300/s", and the lower end of a range. Nullopt if there
// is none, as in "lsm" or "n1".
std::optional<std::int64_t> NumberIn(Slice label);

// "lsm, raft, nodes 5".
std::string NameOfCell(const std::vector<std::string>& axes,
                       const std::vector<std::string>& labels);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_COMPARE_CELLS_H_
