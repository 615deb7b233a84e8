// Reads the assertions that the open-source Antithesis SDKs write when they run
// outside that platform: one JSON object each, in the file that
// ANTITHESIS_SDK_LOCAL_OUTPUT names, or in $ANTITHESIS_OUTPUT_DIR/sdk.jsonl.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_ANTITHESIS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_ANTITHESIS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {

struct SdkAssertion {
  Rule rule = Rule::kAlways;  // or kSometimes
  bool holds = false;
  std::string name{};
  std::string detail{};
  bool operator==(const SdkAssertion&) const = default;
};

// True if the record is meant to be an assertion, even if it is malformed.
bool MentionsSdkAssertion(Slice record);

// Translates one record. An assertion that is only declared, but must be hit,
// becomes a `sometimes` assertion, so a sweep reports it if no run gets there.
// Other records, such as lifecycle events, give nothing. Fails for a malformed
// assertion, because it might hide a failure.
absl::StatusOr<std::vector<SdkAssertion>> ParseSdkRecord(Slice record);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_ANTITHESIS_H_
