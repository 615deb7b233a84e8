#include "engine/server/deploy/deployment_spec.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::deploy {

std::string AddressOfNode(Slice first, std::uint32_t node) {
  constexpr std::uint32_t kLastPort = 65'535;
  const std::size_t colon = first.rfind(':');
  std::uint32_t port = 0;
  if (colon == Slice::npos || colon == 0 ||
      !absl::SimpleAtoi(first.substr(colon + 1), &port) || port == 0 ||
      port > kLastPort || port + node - 1 > kLastPort) {
    return {};
  }
  return absl::StrCat(first.substr(0, colon), ":", port + node - 1);
}

std::vector<std::string> HostsOf(const DeploymentSpec& spec) {
  return absl::StrSplit(spec.hosts, ' ', absl::SkipEmpty());
}

std::string PublicAddressOf(const DeploymentSpec& spec, Slice first,
                            std::uint32_t node) {
  std::string address = AddressOfNode(first, node);
  if (spec.hosts.empty() || address.empty()) return address;
  const std::vector<std::string> hosts = HostsOf(spec);
  if (node > hosts.size()) return "";
  Slice host = hosts[node - 1];
  host = host.substr(0, host.find(':'));
  const std::size_t name = host.find('@') + 1;  // 0 if there is no user
  return absl::StrCat(host.substr(name), address.substr(address.rfind(':')));
}

bool IsPublic(Slice address) {
  const Slice host = address.substr(0, address.rfind(':'));
  const bool is_number = host.front() == '[' ||
                         host.find_first_not_of("0123456789.") == Slice::npos;
  return is_number && host.substr(0, 4) != "127." && host != "[::1]";
}

}  // namespace wringer::deploy
