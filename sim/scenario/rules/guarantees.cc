#include "sim/scenario/rules/guarantees.h"

#include "absl/strings/str_cat.h"

namespace wringer::sim {

std::string GuaranteeText(std::uint8_t guarantees) {
  std::string out;
  const auto add = [&](std::uint8_t bit, const char* text) {
    if ((guarantees & bit) == 0) return;
    absl::StrAppend(&out, out.empty() ? "" : ", ", text);
  };
  add(kLin, "linearizability");
  add(kDur, "durability");
  add(kSessions, "session guarantees");
  add(kConv, "convergence");
  return out.empty() ? "nothing" : out;
}

}  // namespace wringer::sim
