// IPv4 addresses of nodes, and the packets that their network stacks exchange.
// The format is our own, because no guest sees it.
#ifndef WR_SIM_LINUX_NET_PACKET_H_
#define WR_SIM_LINUX_NET_PACKET_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim::guest {

// In host byte order.
using Address = std::uint32_t;
inline constexpr Address kAnyAddress = 0;
inline constexpr Address kLoopbackAddress = 0x7f000001;
inline constexpr Address kClusterNetwork = 0x0a000000;

// n1 has 10.0.0.1, n2 has 10.0.0.2, and so on.
inline Address AddressOf(NodeId node) { return kClusterNetwork + node.value(); }
// The address of a server after `changes` changes, from 1 on. n2 gets
// 10.0.128.2, 10.0.132.2 and so on; these repeat after 32 changes.
Address ChangedAddressOf(NodeId node, std::uint32_t changes);
// The node that has or had the address, if such a node exists.
NodeId NodeOfAddress(Address address);
inline bool IsLoopback(Address address) { return address >> 24 == 127; }
std::string AddressText(Address address);

struct Endpoint {
  Address address = kAnyAddress;
  std::uint16_t port = 0;
  auto operator<=>(const Endpoint&) const = default;
};

// True if sockets that are bound to `a` and `b` compete for packets.
inline bool EndpointsOverlap(Endpoint a, Endpoint b) {
  return a.port == b.port &&
         (a.address == b.address || a.address == kAnyAddress ||
          b.address == kAnyAddress);
}

// Reads "10.0.0.1:6379".
std::optional<Endpoint> ParseEndpoint(Slice text);

struct Packet {
  enum class Kind : std::uint8_t {
    kSyn,
    kSynAck,
    kSegment,  // acknowledges, and may carry data or a FIN
    kProbe,    // a segment without data that must be acknowledged
    kReset,
    kDatagram,     // UDP
    kUnreachable,  // ICMP: nobody receives on a datagram's port
  };
  Kind kind = Kind::kSegment;
  Endpoint from{};
  Endpoint to{};
  // Names the receiver's end of the connection. The ids of the two ends differ
  // in their lowest bit. No id is used twice, so a late packet cannot reach a
  // later connection between the same ports. In a datagram and in its
  // kUnreachable, it is the `owner` of NetworkStack::SendDatagram.
  std::uint64_t connection_id = 0;
  // Positions in a stream count from 0. A FIN takes one position.
  std::uint64_t offset = 0;
  std::uint64_t ack_offset = 0;  // the sender has received all before this
  std::uint64_t window_end = 0;  // and has room for all before this
  bool fin = false;
  Slice data{};
};

std::string Encode(const Packet& packet);
// Returns nothing for corrupt bytes. The result points into `bytes`.
std::optional<Packet> DecodePacket(Slice bytes);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_NET_PACKET_H_
