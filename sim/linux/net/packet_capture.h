// Records the packets of all network stacks in the pcap format, as real IPv4,
// TCP and UDP, so that Wireshark and tshark can decode the protocols in them.
//
// A packet is recorded when it is sent, so one that a fault drops appears too,
// followed by its retransmission. Times are those of a guest's unskewed wall
// clock. 127.0.0.1 of n2 appears as 127.0.0.2, and so on.
#ifndef WR_SIM_LINUX_NET_PACKET_CAPTURE_H_
#define WR_SIM_LINUX_NET_PACKET_CAPTURE_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/linux/net/packet.h"
#include "sim/world/core/message_watcher.h"
#include "sim/world/core/world.h"

namespace wringer::sim::guest {

class PacketCapture final : public MessageWatcher {
 public:
  // `world` must outlive this object.
  explicit PacketCapture(const World* world);

  void OnSent(const MessageSent& sent) override;
  // The contents of the file.
  const std::string& bytes() const { return pcap_bytes_; }

 private:
  void AddTcp(const Packet& packet);
  // `header` is that of TCP or UDP, with zeros at `checksum_at`.
  void AddIp(const Packet& packet, std::uint8_t protocol, std::string header,
             std::size_t checksum_at);

  const World& world_;
  std::string pcap_bytes_;
  // The end of all that was sent, by Packet::connection_id. A segment without
  // data has this sequence number.
  std::map<std::uint64_t, std::uint64_t> next_sequence_numbers_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_NET_PACKET_CAPTURE_H_
