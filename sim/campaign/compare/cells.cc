#include "sim/campaign/compare/cells.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/settings/units.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/roles.h"
#include "sim/triage/files.h"

namespace wringer::sim {
namespace {

using Axis = MatrixSpec::Axis;

// A comparison of more designs would be too large to read.
constexpr std::size_t kMaxCells = 200;

// Adds quotes, unless `word` is a boolean, has only digits and underscores, or
// begins like a TOML string, array or table.
std::string AsToml(Slice word) {
  word = absl::StripAsciiWhitespace(word);
  if (word.empty()) return "\"\"";
  const bool literal = word == "true" || word == "false" ||
                       word.find_first_of("\"[{") == 0 ||
                       word.find_first_not_of("0123456789_") == Slice::npos;
  return literal ? std::string(word) : absl::StrCat("\"", word, "\"");
}

// The short label of a value: "lsm", "8MiB", "5", "yes".
std::string LabelOf(const std::string& toml) {
  if (toml == "true") return "yes";
  if (toml == "false") return "no";
  if (toml.size() > 2 && toml.front() == '"') {
    return toml.substr(1, toml.size() - 2);
  }
  return toml;
}

// The value as typed after --set: with quotes only where they are needed.
std::string CommandLineValue(const std::string& toml) {
  const std::string label = LabelOf(toml);
  const bool quoted = toml.front() == '"';
  const bool plain =
      absl::c_all_of(
          label,
          [](char c) {
            return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                   c == '_' || c == '-';
          }) &&
      absl::c_any_of(label, [](char c) {
        return absl::ascii_isalpha(static_cast<unsigned char>(c));
      });
  return quoted && plain ? label : toml;
}

// The part of a cell's name that describes one value. Adds the key if the
// value alone is unclear.
std::string CellNamePart(const std::string& key, const std::string& label) {
  const std::string last = key.substr(key.rfind('.') + 1);
  if (label == "yes") return last;
  if (label == "no") return absl::StrCat("no ", last);
  const bool speaks = absl::ascii_isalpha(static_cast<unsigned char>(label[0]));
  return speaks ? label : absl::StrCat(last, " ", label);
}

const MatrixSpec::Design* FindDesign(const MatrixSpec& matrix,
                                     const std::string& value) {
  const auto found = std::ranges::find(matrix.designs, LabelOf(value),
                                       &MatrixSpec::Design::name);
  return found == matrix.designs.end() ? nullptr : &*found;
}

// The named designs of a file are an axis, unless one lists some of them.
absl::Status AddDesignAxis(const MatrixSpec& matrix, bool axes_are_of_file,
                           std::vector<Axis>* axes) {
  const auto written =
      std::ranges::find(*axes, MatrixSpec::kDesignAxis, &Axis::key);
  Axis all{MatrixSpec::kDesignAxis, {}};
  for (const MatrixSpec::Design& design : matrix.designs)
    all.values.push_back(absl::StrCat("\"", design.name, "\""));
  if (written == axes->end()) {
    if (axes_are_of_file && !all.values.empty())
      axes->insert(axes->begin(), all);
    return absl::OkStatus();
  }
  for (const std::string& value : written->values) {
    if (FindDesign(matrix, value) != nullptr) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "unknown design ", value, ": matrix.designs has ",
        all.values.empty() ? "none" : absl::StrJoin(all.values, ", ")));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Axis>> AxesOf(const CompareOptions& options,
                                         const Scenario& base) {
  std::vector<Axis> axes;
  for (const std::string& text : options.axes) {
    WR_ASSIGN_OR_RETURN(Axis axis, ParseAxis(text));
    if (absl::c_any_of(axes,
                       [&](const Axis& a) { return a.key == axis.key; })) {
      return absl::InvalidArgumentError(absl::StrCat(
          "duplicate axis ", axis.key, ": list all its values in one --axis"));
    }
    axes.push_back(std::move(axis));
  }
  if (axes.empty() && base.matrix) axes = base.matrix->axes;
  if (base.matrix)
    WR_RETURN_IF_ERROR(
        AddDesignAxis(*base.matrix, options.axes.empty(), &axes));
  std::size_t cells = 1;
  for (const Axis& axis : axes) cells *= axis.values.size();
  if (axes.empty()) {
    return absl::InvalidArgumentError(
        "nothing to compare: the scenario has no [matrix]; add an option such "
        "as --axis storage.engine=btree,lsm");
  }
  if (cells > kMaxCells) {
    return absl::InvalidArgumentError(absl::StrCat(
        "too many designs to compare: ", cells, " (max ", kMaxCells, ")"));
  }
  return axes;
}

// The first error that explains why the combination is invalid.
std::string FirstError(const ParseResult& result) {
  for (const settings::Diagnostic& diagnostic : result.diagnostics) {
    if (diagnostic.severity != settings::Severity::kError) continue;
    return diagnostic.help.empty()
               ? diagnostic.message
               : absl::StrCat(diagnostic.message, ": ", diagnostic.help);
  }
  return "the scenario cannot be read";
}

// The state digest makes every write read the old value first. That tests the
// storage engine, but the server does not do it, and it would distort the
// results.
CompareOptions WithServerTuning(CompareOptions options,
                                const std::vector<Axis>& axes,
                                const Scenario& base) {
  constexpr Slice kKey = "cluster.server_tuning";
  const bool written = base.source.IsWritten(kKey) ||
                       base.source.IsWritten("defaults") ||
                       std::ranges::find(axes, kKey, &Axis::key) != axes.end();
  if (SystemOf(base).HasKey(kKey) && !written) {
    options.settings.push_back(absl::StrCat(kKey, "=true"));
  }
  return options;
}

class MatrixMaker {
 public:
  MatrixMaker(const CompareOptions& options, const std::vector<Axis>& axes,
              MatrixSpec written)
      : options_(options), axes_(axes), written_(std::move(written)) {
    for (const Axis& axis : axes) matrix_.axes.push_back(axis.key);
  }

  DesignMatrix Make() {
    Vary({});
    KeepSharedWarnings();
    return std::move(matrix_);
  }

 private:
  void Vary(std::vector<std::string> values) {
    if (values.size() == axes_.size()) {
      Add(std::move(values));
      return;
    }
    for (const std::string& value : axes_[values.size()].values) {
      std::vector<std::string> more = values;
      more.push_back(value);
      Vary(std::move(more));
    }
  }

  void Add(std::vector<std::string> values) {
    DesignCell cell{.values = std::move(values),
                    .labels = {},
                    .settings = options_.settings,
                    .scenario = {}};
    for (std::size_t i = 0; i < axes_.size(); ++i) {
      cell.labels.push_back(LabelOf(cell.values[i]));
      const MatrixSpec::Design* const design =
          axes_[i].key == MatrixSpec::kDesignAxis
              ? FindDesign(written_, cell.values[i])
              : nullptr;
      for (const auto& [key, value] :
           design != nullptr
               ? design->settings
               : std::vector{std::pair(axes_[i].key, cell.values[i])})
        cell.settings.push_back(
            absl::StrCat(key, "=", CommandLineValue(value)));
    }
    ParseResult read = LoadScenarioFile(options_.scenario, cell.settings);
    if (!read.ok()) {
      matrix_.invalid_combinations.push_back(absl::StrCat(
          NameOfCell(matrix_.axes, cell.labels), ": ", FirstError(read)));
      return;
    }
    absl::c_move(read.diagnostics, std::back_inserter(warnings_));
    cell.scenario = *std::move(read.scenario);
    matrix_.cells.push_back(std::move(cell));
  }

  // Keeps a warning only if all designs with its setting have it. For example,
  // the options of one engine have an effect as long as any design uses it.
  void KeepSharedWarnings() {
    for (const settings::Diagnostic& warning : warnings_) {
      const auto same_text = [&](const settings::Diagnostic& other) {
        return other.message == warning.message;
      };
      const auto warned =
          absl::c_count_if(warnings_, [&](const settings::Diagnostic& other) {
            return same_text(other) && other.source_line == warning.source_line;
          });
      auto affected = absl::c_count_if(matrix_.cells, [&](const auto& cell) {
        return absl::c_linear_search(cell.settings, warning.source_line);
      });
      if (affected == 0) affected = std::ssize(matrix_.cells);  // in the file
      if (warned >= affected && absl::c_none_of(matrix_.warnings, same_text)) {
        matrix_.warnings.push_back(warning);
      }
    }
  }

  const CompareOptions options_;
  const std::vector<Axis>& axes_;
  const MatrixSpec written_;
  DesignMatrix matrix_;
  std::vector<settings::Diagnostic> warnings_;  // of all cells
};

// Returns kInvalidArgument if a value of an axis is invalid: no design can run
// with it, and a scenario with only this setting is invalid, too.
absl::Status CheckValues(const std::vector<Axis>& axes,
                         const DesignMatrix& matrix, const Scenario& base) {
  // The scenarios of other systems have keys that are required.
  if (!TraitsOf(base).white_box) return absl::OkStatus();
  for (std::size_t i = 0; i < axes.size(); ++i) {
    for (const std::string& value : axes[i].values) {
      const bool runs = absl::c_any_of(
          matrix.cells,
          [&](const DesignCell& cell) { return cell.values[i] == value; });
      if (runs || axes[i].key == MatrixSpec::kDesignAxis) continue;
      const std::string setting =
          absl::StrCat(axes[i].key, "=", CommandLineValue(value));
      const ParseResult alone =
          ParseScenario("format = 1\nname = \"one value\"\n", "--axis",
                        {.settings = {setting}});
      if (alone.ok()) continue;
      return absl::InvalidArgumentError(
          absl::StrCat(setting, ": ", FirstError(alone)));
    }
  }
  return absl::OkStatus();
}

// A design that a required step cannot hit would win by default.
absl::Status CheckRequiredSteps(const DesignMatrix& matrix) {
  for (const DesignCell& cell : matrix.cells) {
    if (HasRoles(cell.scenario)) continue;
    for (FaultSpec step : cell.scenario.faults.timeline) {
      bool needs_leader = false;
      ForEachTarget(&step, [&needs_leader](const Target& target) {
        needs_leader |= NeedsLeader(target);
      });
      if (!needs_leader || step.optional) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          "step \"", step.id, "\" cannot happen in ",
          NameOfCell(matrix.axes, cell.labels),
          ", which has no leader or followers: target a node or \"any\""));
    }
  }
  return absl::OkStatus();
}

// Returns the first cell that has all `wanted` values. Other axes may have any
// value.
absl::StatusOr<std::size_t> FindBaseline(
    const DesignMatrix& matrix,
    const std::vector<std::pair<std::string, std::string>>& wanted) {
  for (std::size_t i = 0; i < matrix.cells.size(); ++i) {
    const bool fits = absl::c_all_of(wanted, [&](const auto& setting) {
      const auto axis = absl::c_find(matrix.axes, setting.first);
      return axis != matrix.axes.end() &&
             matrix.cells[i].values[static_cast<std::size_t>(
                 axis - matrix.axes.begin())] == setting.second;
    });
    if (fits) return i;
  }
  std::vector<std::string> words;
  for (const auto& [key, value] : wanted) {
    words.push_back(absl::StrCat(key, "=", value));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("invalid baseline: no design in this comparison has ",
                   absl::StrJoin(words, " and ")));
}

}  // namespace

absl::StatusOr<Axis> ParseAxis(const std::string& text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0 || equals + 1 == text.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat("invalid axis \"", text,
                     "\": expected KEY=A,B, such as storage.engine=btree,lsm"));
  }
  Axis axis{text.substr(0, equals), {}};
  std::size_t from = equals + 1;
  int depth = 0;
  bool quoted = false;
  for (std::size_t at = from; at <= text.size(); ++at) {
    const char c = at < text.size() ? text[at] : ',';
    if (c == '"') quoted = !quoted;
    if (!quoted && (c == '[' || c == '{')) ++depth;
    if (!quoted && (c == ']' || c == '}')) --depth;
    if (at < text.size() && (c != ',' || quoted || depth > 0)) continue;
    axis.values.push_back(AsToml(Slice(text).substr(from, at - from)));
    from = at + 1;
  }
  return axis;
}

absl::StatusOr<DesignMatrix> MakeDesigns(const CompareOptions& options,
                                         const Scenario& base) {
  WR_ASSIGN_OR_RETURN(const std::vector<Axis> axes, AxesOf(options, base));
  DesignMatrix matrix = MatrixMaker(WithServerTuning(options, axes, base), axes,
                                    base.matrix.value_or(MatrixSpec()))
                            .Make();
  WR_RETURN_IF_ERROR(CheckValues(axes, matrix, base));
  WR_RETURN_IF_ERROR(CheckRequiredSteps(matrix));
  if (matrix.cells.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "none of these designs can run: ", matrix.invalid_combinations[0]));
  }
  // The baseline of the file is valid only for the axes of the file.
  if (options.axes.empty() && base.matrix) {
    WR_ASSIGN_OR_RETURN(matrix.baseline,
                        FindBaseline(matrix, base.matrix->baseline));
  }
  return matrix;
}

std::optional<std::int64_t> NumberIn(Slice label) {
  using enum settings::Dimension;
  label = label.substr(0, label.find(".."));
  label.remove_prefix(label.rfind(' ') + 1);
  std::int64_t number = 0;
  for (const auto dimension : {kDuration, kSize, kShare, kRateError}) {
    if (settings::ParseQuantity(label, dimension, &number).ok()) return number;
  }
  // "unlimited" reads as 0, which has no place among the other bandwidths.
  if (settings::ParseQuantity(label, kBandwidth, &number).ok() && number > 0) {
    return number;
  }
  const std::string digits =
      absl::StrReplaceAll(absl::StripSuffix(label, "/s"), {{"_", ""}});
  if (absl::SimpleAtoi(digits, &number)) return number;
  return std::nullopt;
}

std::string NameOfCell(const std::vector<std::string>& axes,
                       const std::vector<std::string>& labels) {
  std::vector<std::string> words;
  for (std::size_t i = 0; i < labels.size(); ++i) {
    words.push_back(CellNamePart(axes[i], labels[i]));
  }
  return absl::StrJoin(words, ", ");
}

}  // namespace wringer::sim
