#include "sim/linux/syscalls/network_interfaces.h"

#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>

#include "sim/linux/kernel/transfer.h"

namespace wringer::sim::guest {

std::array<NetworkInterface, 2> InterfacesOf(const NetworkStack& network) {
  return {
      NetworkInterface{.index = 1,
                       .name = "lo",
                       .address = kLoopbackAddress,
                       .prefix_length = 8,
                       .flags = IFF_UP | IFF_RUNNING | IFF_LOOPBACK,
                       .hardware_type = ARPHRD_LOOPBACK,
                       .hardware_address = std::string(6, '\0'),
                       .mtu = 65536},
      // The hardware address is a locally administered one.
      NetworkInterface{
          .index = 2,
          .name = "eth0",
          .address = network.address(),
          .prefix_length = 16,
          .flags = IFF_UP | IFF_RUNNING | IFF_BROADCAST | IFF_MULTICAST,
          .hardware_type = ARPHRD_ETHER,
          .hardware_address = "\x02\x42" + BytesOf(htonl(network.address())),
          .mtu = 1500}};
}

NetworkInterface InterfaceTowards(const NetworkStack& network, Address peer) {
  return InterfacesOf(network)[IsLoopback(peer) ? 0 : 1];
}

}  // namespace wringer::sim::guest
