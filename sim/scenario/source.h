// Where a scenario came from: which keys its file and --set have written, and
// where. Parsed values cannot tell that, because a written value may equal the
// default.
#ifndef WR_SIM_SCENARIO_SOURCE_H_
#define WR_SIM_SCENARIO_SOURCE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::settings {
struct Diagnostic;
struct DocValue;
}  // namespace wringer::settings

namespace wringer::sim {

// A default-constructed source has no file and no written key. Copies are
// cheap. Paths are dotted: "network.loss".
class ScenarioSource {
 public:
  ScenarioSource() = default;
  // `document` was parsed from `text`, and includes `settings`. `is_file` is
  // false if the text is only a stand-in for a file that the user did not give.
  ScenarioSource(settings::DocValue document, Slice text, Slice name,
                 std::vector<std::string> settings, bool is_file);

  bool has_file() const;
  // True if the file or a --set contains the path.
  bool IsWritten(Slice path) const;
  // True if a --set has written the path.
  bool IsSetOnCommandLine(Slice path) const;
  // The value as the file or --set spells it; empty if it is not written.
  std::string TextOf(Slice path) const;
  // An error that points at the path, or else at the nearest table around it.
  settings::Diagnostic ErrorAt(Slice path, std::string message,
                               std::string help) const;

  // The source is no part of a scenario's value.
  bool operator==(const ScenarioSource&) const { return true; }

  // True if the scenario was generated from the source (`wringer fuzz`).
  bool generated = false;
  // Keys of [expect] that the source has, but the generated scenario has not.
  std::vector<Slice> dropped_expectations;

 private:
  struct Text;
  std::shared_ptr<const Text> text_;
};

// Seeds are printed as the user has typed them: in decimal, or else as "0x2a".
std::string SeedText(std::uint64_t seed);
// From now on, SeedText uses the notation of this seed.
void UseSeedNotationOf(Slice typed);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SOURCE_H_
