// Where the nodes of a cluster run as real processes: [deployment] in the file
// of `wringer deploy`.
#ifndef WR_ENGINE_SERVER_DEPLOY_DEPLOYMENT_SPEC_H_
#define WR_ENGINE_SERVER_DEPLOY_DEPLOYMENT_SPEC_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::deploy {

struct DeploymentSpec {
  std::string folder;  // contains the node directories n1 .. nN
  // Addresses of n1. The port of each further node is one higher.
  std::string clients = "127.0.0.1:6379";
  std::string peers = "127.0.0.1:7379";
  std::string metrics = "127.0.0.1:9379";
  // As in node.toml (daemon/node_file.h).
  std::string password;
  std::string users;
  bool redirect = false;
  Nanos command_timeout = 3 * kSecond;
  // The ssh destinations of the machines, such as "10.0.0.1 ann@10.0.0.2:2222".
  // n1 runs on the first, n2 on the second, and so on. These hosts replace the
  // hosts in `clients` and `peers`. If empty, all nodes run on this machine.
  std::string hosts;
  // A directory on each of these machines with node.pem, node.key and ca.pem.
  // Empty: `wringer deploy` creates the certificates.
  std::string certificates;
  // Run the nodes as systemd services, so that systemd restarts them.
  bool systemd = false;
  // The first key of each group except the first group (daemon/groups.h).
  std::string split_at;
  // The newest log format that the nodes may use; 0: the newest they support.
  std::uint32_t format = 0;
  bool operator==(const DeploymentSpec&) const = default;
};

// Returns the address of node `node`, derived from n1's address `first`.
// Returns "" if `first` is not "host:port" or the port would be above 65535.
// REQUIRES: node > 0.
std::string AddressOfNode(Slice first, std::uint32_t node);

std::vector<std::string> HostsOf(const DeploymentSpec& spec);
// Like AddressOfNode, but with the node's own host, so that other machines can
// reach it. If `spec.hosts` is empty, the host of `first` stays. Returns "" if
// `spec.hosts` has too few hosts.
std::string PublicAddressOf(const DeploymentSpec& spec, Slice first,
                            std::uint32_t node);

// True if other machines can reach "host:port". Always false if the host is a
// name and not an IP address, because this function does no DNS lookup.
bool IsPublic(Slice address);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_DEPLOYMENT_SPEC_H_
