// The pcap file, byte by byte. guest_debugging_test.py also asks tshark.
#include "sim/linux/net/packet_capture.h"

#include <gtest/gtest.h>

namespace wringer::sim::guest {
namespace {

// Reads a number in network byte order.
std::uint32_t Field(Slice bytes, std::size_t at, std::size_t size) {
  std::uint32_t value = 0;
  for (const char byte : bytes.substr(at, size)) {
    value = value << 8 | std::uint8_t(byte);
  }
  return value;
}

class PacketCaptureTest : public testing::Test {
 protected:
  static constexpr std::size_t kSequence = 24, kAck = 28, kFlags = 33;

  // Returns the IP packets that are recorded for `packet`.
  std::vector<std::string> Send(Packet packet, NodeId from = NodeId(1)) {
    const std::size_t before = capture_.bytes().size();
    capture_.OnSent({.from = from, .to = NodeId(2), .bytes = Encode(packet)});
    std::vector<std::string> packets;
    for (Slice rest = Slice(capture_.bytes()).substr(before); !rest.empty();) {
      packets.emplace_back(rest.substr(16, Field(rest, 8, 4)));
      EXPECT_EQ(Field(packets.back(), 2, 2), packets.back().size());
      rest.remove_prefix(16 + packets.back().size());
    }
    return packets;
  }
  std::uint32_t SequenceOf(const Packet& packet) {
    return Field(Send(packet).at(0), kSequence, 4);
  }

  World world_{{.seed = 1}};
  PacketCapture capture_{&world_};
};

TEST_F(PacketCaptureTest, TcpSequenceNumbersMatchStreamOffsets) {
  const std::uint32_t syn = SequenceOf({.kind = Packet::Kind::kSyn});
  const std::string reply =
      Send({.kind = Packet::Kind::kSynAck, .connection_id = 1}).at(0);
  EXPECT_EQ(Field(reply, kAck, 4), syn + 1);
  EXPECT_EQ(SequenceOf({.data = "abc"}), syn + 1);
  EXPECT_EQ(SequenceOf({.data = "abc"}), syn + 1) << "a retransmission";
  EXPECT_EQ(SequenceOf({}), syn + 4) << "an acknowledgement";
  EXPECT_EQ(SequenceOf({.kind = Packet::Kind::kProbe}), syn + 3);
  EXPECT_EQ(SequenceOf({.offset = 3, .fin = true}), syn + 4);
  EXPECT_EQ(SequenceOf({.kind = Packet::Kind::kReset}), syn + 5);
  EXPECT_NE(SequenceOf({.kind = Packet::Kind::kSyn, .connection_id = 2}), syn);
}

TEST_F(PacketCaptureTest, SplitsLargeSegmentAndSetsFinOnLastPart) {
  const std::string data(64 << 10, 'x');
  const std::vector<std::string> parts = Send({.fin = true, .data = data});
  ASSERT_EQ(parts.size(), 2u);
  EXPECT_EQ(parts[0].substr(40) + parts[1].substr(40), data);
  EXPECT_EQ(Field(parts[1], kSequence, 4) - Field(parts[0], kSequence, 4),
            parts[0].size() - 40);
  EXPECT_EQ(Field(parts[0], kFlags, 1) & 1, 0u);
  EXPECT_EQ(Field(parts[1], kFlags, 1) & 1, 1u);
}

TEST_F(PacketCaptureTest, EachNodeHasItsOwnLoopbackAddress) {
  const Endpoint local{kLoopbackAddress, 53};
  const std::string packet =
      Send({.kind = Packet::Kind::kDatagram, .from = local, .to = local},
           NodeId(3))
          .at(0);
  EXPECT_EQ(Field(packet, 9, 1), 17u);
  EXPECT_EQ(AddressText(Field(packet, 12, 4)), "127.0.0.3");
  EXPECT_EQ(AddressText(Field(packet, 16, 4)), "127.0.0.3");
}

TEST_F(PacketCaptureTest, ClosedUdpPortAppearsAsIcmpUnreachable) {
  const std::string packet = Send({.kind = Packet::Kind::kUnreachable,
                                   .from = {kClusterNetwork + 1, 53},
                                   .to = {kClusterNetwork + 2, 4000}})
                                 .at(0);
  EXPECT_EQ(Field(packet, 9, 1), 1u);
  EXPECT_EQ(Field(packet, 20, 2), 0x0303u);
  EXPECT_EQ(AddressText(Field(packet, 44, 4)), "10.0.0.1");
  EXPECT_EQ(Field(packet, 50, 2), 53u);
}

TEST_F(PacketCaptureTest, OmitsMessagesThatAreNotIpPackets) {
  const std::string empty = capture_.bytes();
  capture_.OnSent({.from = NodeId(1), .to = NodeId(2), .bytes = "{}"});
  EXPECT_EQ(capture_.bytes(), empty);
}

}  // namespace
}  // namespace wringer::sim::guest
