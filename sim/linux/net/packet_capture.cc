#include "sim/linux/net/packet_capture.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "sim/world/core/node_clock.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint8_t kIcmp = 1, kTcp = 6, kUdp = 17;
constexpr std::size_t kIpHeaderBytes = 20;
// Our segments can be larger than an IP packet.
constexpr std::size_t kMaxSegmentBytes = 65535 - kIpHeaderBytes - 20;
constexpr std::uint64_t kWindowScale = 7;

// Appends `bytes` bytes in network byte order.
void AppendBigEndian(std::string* out, std::uint64_t value, int bytes) {
  while (bytes-- > 0) out->push_back(char(value >> 8 * bytes));
}

// RFC 1071. Writes the checksum of `covered` into `header`.
void SetChecksum(Slice covered, std::size_t at, std::string* header) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < covered.size(); ++i) {
    sum += std::uint64_t{std::uint8_t(covered[i])} << (i % 2 == 0 ? 8 : 0);
  }
  while (sum >> 16 != 0) sum = (sum & 0xffff) + (sum >> 16);
  std::string field;
  AppendBigEndian(&field, ~sum, 2);
  header->replace(at, 2, field);
}

std::string EncodePorts(const Packet& packet) {
  std::string header;
  AppendBigEndian(&header, packet.from.port, 2);
  AppendBigEndian(&header, packet.to.port, 2);
  return header;
}

// RFC 792. The message quotes the headers of the datagram, here without its
// length.
std::string PortUnreachable(const Packet& packet) {
  std::string quoted;
  AppendBigEndian(&quoted, 0x4500'0000 | (kIpHeaderBytes + 8), 4);
  AppendBigEndian(&quoted, 0, 4);
  AppendBigEndian(&quoted, 64 << 8 | kUdp, 2);
  AppendBigEndian(&quoted, 0, 2);
  AppendBigEndian(&quoted, packet.to.address, 4);
  AppendBigEndian(&quoted, packet.from.address, 4);
  SetChecksum(quoted, 10, &quoted);
  quoted += EncodePorts({.from = packet.to, .to = packet.from});
  AppendBigEndian(&quoted, 8 << 16, 4);
  return std::string("\3\3\0\0\0\0\0\0", 8) + quoted;
}

std::uint64_t FlagsOf(const Packet& packet) {
  constexpr std::uint64_t kFin = 1, kSyn = 2, kReset = 4, kPush = 8, kAck = 16;
  switch (packet.kind) {
    case Packet::Kind::kSyn:
      return kSyn;
    case Packet::Kind::kSynAck:
      return kSyn | kAck;
    case Packet::Kind::kReset:
      return kReset | kAck;
    default:
      return kAck | (packet.fin ? kFin : 0) | (packet.data.empty() ? 0 : kPush);
  }
}

}  // namespace

PacketCapture::PacketCapture(const World* world) : world_(*world) {
  constexpr std::uint32_t kWithNanoseconds = 0xa1b23c4d, kVersion = 0x20004;
  constexpr std::uint32_t kMaxBytes = 65535, kRawIp = 101;
  for (const std::uint32_t word :
       {kWithNanoseconds, kVersion, 0u, 0u, kMaxBytes, kRawIp}) {
    AppendBigEndian(&pcap_bytes_, word, 4);
  }
}

void PacketCapture::OnSent(const MessageSent& sent) {
  std::optional<Packet> packet = DecodePacket(sent.bytes);
  if (!packet) return;
  for (Endpoint* end : {&packet->from, &packet->to}) {
    if (end->address == kLoopbackAddress) end->address += sent.from.value() - 1;
  }
  if (packet->kind == Packet::Kind::kDatagram) {
    std::string header = EncodePorts(*packet);
    AppendBigEndian(&header, 8 + packet->data.size(), 2);
    AppendBigEndian(&header, 0, 2);
    return AddIp(*packet, kUdp, header, 6);
  }
  if (packet->kind == Packet::Kind::kUnreachable) {
    return AddIp(*packet, kIcmp, PortUnreachable(*packet), 2);
  }
  while (packet->data.size() > kMaxSegmentBytes) {
    Packet part = *packet;
    part.data = part.data.substr(0, kMaxSegmentBytes);
    part.fin = false;
    AddTcp(part);
    packet->data.remove_prefix(kMaxSegmentBytes);
    packet->offset += kMaxSegmentBytes;
  }
  AddTcp(*packet);
}

void PacketCapture::AddTcp(const Packet& packet) {
  using Kind = Packet::Kind;
  const bool is_syn = packet.kind == Kind::kSyn || packet.kind == Kind::kSynAck;
  const std::uint64_t length = packet.data.size() + packet.fin;
  std::uint64_t& sent_until = next_sequence_numbers_[packet.connection_id];
  std::uint64_t position = length > 0 ? packet.offset : sent_until;
  sent_until = std::max(sent_until, position + length);
  // A SYN comes before the stream, and a keep-alive repeats its last position.
  if (is_syn) position = 0;
  if (is_syn || packet.kind == Kind::kProbe) --position;
  // Different initial sequence numbers show that a port was used again.
  const auto start = [](std::uint64_t end) { return Mix64(end); };
  const std::uint64_t window =
      packet.window_end - std::min(packet.window_end, packet.ack_offset);
  std::string header = EncodePorts(packet);
  AppendBigEndian(&header, start(packet.connection_id) + position, 4);
  AppendBigEndian(&header,
                  packet.kind == Kind::kSyn
                      ? 0
                      : start(packet.connection_id ^ 1) + packet.ack_offset,
                  4);
  AppendBigEndian(&header, (is_syn ? 0x6000 : 0x5000) | FlagsOf(packet), 2);
  AppendBigEndian(
      &header,
      std::min<std::uint64_t>(is_syn ? window : window >> kWindowScale, 0xffff),
      2);
  AppendBigEndian(&header, 0, 4);  // checksum and urgent pointer
  if (is_syn) AppendBigEndian(&header, 0x01030300 | kWindowScale, 4);
  AddIp(packet, kTcp, header, 16);
}

void PacketCapture::AddIp(const Packet& packet, std::uint8_t protocol,
                          std::string header, std::size_t checksum_at) {
  constexpr std::uint64_t kDontFragment = 0x4000, kTimeToLive = 64;
  const std::size_t length = header.size() + packet.data.size();
  std::string addresses;
  AppendBigEndian(&addresses, packet.from.address, 4);
  AppendBigEndian(&addresses, packet.to.address, 4);
  std::string covered = addresses;
  AppendBigEndian(&covered, protocol, 2);
  AppendBigEndian(&covered, length, 2);
  absl::StrAppend(&covered, header, packet.data);
  SetChecksum(protocol == kIcmp ? header : covered, checksum_at, &header);
  std::string ip;
  AppendBigEndian(&ip, 0x4500, 2);
  AppendBigEndian(&ip, kIpHeaderBytes + length, 2);
  AppendBigEndian(&ip, kDontFragment, 4);
  AppendBigEndian(&ip, kTimeToLive << 8 | protocol, 2);
  AppendBigEndian(&ip, 0, 2);
  ip += addresses;
  SetChecksum(ip, 10, &ip);
  const Nanos at = kWallEpoch + world_.now();
  AppendBigEndian(&pcap_bytes_, std::uint64_t(at / kSecond), 4);
  AppendBigEndian(&pcap_bytes_, std::uint64_t(at % kSecond), 4);
  AppendBigEndian(&pcap_bytes_, ip.size() + length, 4);  // captured
  AppendBigEndian(&pcap_bytes_, ip.size() + length, 4);  // original
  absl::StrAppend(&pcap_bytes_, ip, header, packet.data);
}

}  // namespace wringer::sim::guest
