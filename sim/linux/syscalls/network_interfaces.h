// The two network interfaces of a node. Netlink, the ioctls, /proc and /sys all
// describe them from here.
#ifndef WR_SIM_LINUX_SYSCALLS_NETWORK_INTERFACES_H_
#define WR_SIM_LINUX_SYSCALLS_NETWORK_INTERFACES_H_

#include <array>
#include <cstdint>
#include <string>

#include "sim/linux/net/network_stack.h"

namespace wringer::sim::guest {

struct NetworkInterface {
  int index = 0;
  const char* name = "";
  Address address = 0;
  std::uint8_t prefix_length = 0;
  std::uint16_t flags = 0;          // IFF_UP and the like
  std::uint16_t hardware_type = 0;  // ARPHRD_ETHER or ARPHRD_LOOPBACK
  std::string hardware_address{};   // 6 bytes
  int mtu = 0;

  bool is_loopback() const { return IsLoopback(address); }
  Address netmask() const { return ~Address{0} << (32 - prefix_length); }
  Address broadcast() const { return is_loopback() ? 0 : address | ~netmask(); }
};

inline constexpr int kTransmitQueueLength = 1000;

// "lo" and "eth0".
std::array<NetworkInterface, 2> InterfacesOf(const NetworkStack& network);
// The interface through which the node exchanges packets with `peer`.
NetworkInterface InterfaceTowards(const NetworkStack& network, Address peer);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SYSCALLS_NETWORK_INTERFACES_H_
