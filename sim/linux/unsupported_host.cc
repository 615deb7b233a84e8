// The library on machines whose programs the supervisor cannot run.
#include "sim/linux/cpu/model.h"
#include "sim/linux/guests.h"

namespace wringer::sim::guest {

std::string cpu::VisibleModelName() { return "an unsupported CPU"; }
std::vector<std::string> cpu::VisibleFeatures() { return {}; }

absl::Status CheckHostCanRunGuests() {
  return absl::UnimplementedError(
      "running programs as nodes requires Linux on x86-64 or arm64. Use such a "
      "machine, or a virtual machine that emulates one");
}

absl::StatusOr<std::unique_ptr<Guests>> Guests::Create(SimNetwork*,
                                                       std::vector<GuestNode>,
                                                       GuestOptions) {
  return CheckHostCanRunGuests();
}

}  // namespace wringer::sim::guest
