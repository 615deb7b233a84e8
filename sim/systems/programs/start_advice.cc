#include "sim/systems/programs/start_advice.h"

#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/linux/net/network_stack.h"
#include "sim/scenario/names.h"

namespace wringer::sim {

std::string AdviceAboutPort(guest::Guests& guests, NodeId node,
                            std::uint32_t port, Slice key) {
  const guest::NetworkStack* const stack = guests.NetworkStackOf(node);
  if (stack == nullptr) return "";
  std::vector<std::string> on_loopback;
  std::vector<std::string> on_other_ports;
  for (const guest::Endpoint& local : stack->Listeners()) {
    const bool matches = port == 0 || local.port == port;
    if (matches && !guest::IsLoopback(local.address)) return "";
    (matches ? on_loopback : on_other_ports)
        .push_back(
            absl::StrCat(guest::AddressText(local.address), ":", local.port));
  }
  if (!on_loopback.empty()) {
    return absl::StrCat(NodeName(node), " listens on ",
                        absl::StrJoin(on_loopback, ", "),
                        ", which other machines cannot reach. Make it listen "
                        "on 0.0.0.0 or {ip}");
  }
  if (on_other_ports.empty()) return "";
  return absl::StrCat(NodeName(node), " listens on ",
                      absl::StrJoin(on_other_ports, ", "), ", but not on port ",
                      port, ". Correct `", key, "` or the program's settings");
}

std::string AdviceAboutDate(Slice line, Slice start_date) {
  if (!absl::StrContains(line, "not yet valid")) return "";
  return absl::StrCat("the clocks start on ", start_date,
                      ". Set `start_date` to a day on which your certificates "
                      "are valid");
}

}  // namespace wringer::sim
