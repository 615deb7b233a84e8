#include "sim/linux/net/packet.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"

namespace wringer::sim::guest {

namespace {

// The upper half of the network has blocks with one address for each server.
constexpr Address kFirstAddressBlock = kClusterNetwork + 0x8000;
constexpr std::uint32_t kAddressBlocks = 32;
constexpr std::uint32_t kBlockSize = 1024;
static_assert(kConfigNodeBase <= kBlockSize);

}  // namespace

Address ChangedAddressOf(NodeId node, std::uint32_t changes) {
  return kFirstAddressBlock + (changes - 1) % kAddressBlocks * kBlockSize +
         node.value();
}

NodeId NodeOfAddress(Address address) {
  const bool changed =
      address - kFirstAddressBlock < kAddressBlocks * kBlockSize;
  return NodeId(changed ? address % kBlockSize : address - kClusterNetwork);
}

std::string AddressText(Address address) {
  return absl::StrCat(address >> 24, ".", address >> 16 & 255, ".",
                      address >> 8 & 255, ".", address & 255);
}

std::optional<Endpoint> ParseEndpoint(Slice text) {
  const std::vector<Slice> parts = absl::StrSplit(text, absl::ByAnyChar(".:"));
  if (parts.size() != 5) return std::nullopt;
  Endpoint endpoint;
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    if (!absl::SimpleAtoi(parts[i], &number) || number > 255)
      return std::nullopt;
    endpoint.address = endpoint.address << 8 | number;
  }
  if (!absl::SimpleAtoi(parts[4], &number) || number > 65535)
    return std::nullopt;
  endpoint.port = std::uint16_t(number);
  return endpoint;
}

std::string Encode(const Packet& packet) {
  std::string bytes;
  Writer out(&bytes);
  out.U8(static_cast<std::uint8_t>(packet.kind));
  for (const Endpoint& end : {packet.from, packet.to}) {
    out.U32(end.address);
    out.Varint(end.port);
  }
  out.U64(packet.connection_id);
  out.Varint(packet.offset);
  out.Varint(packet.ack_offset);
  out.Varint(packet.window_end);
  out.Bool(packet.fin);
  out.Bytes(packet.data);
  out.Flush();
  out.U32(Crc32c(bytes));
  out.Flush();
  return bytes;
}

std::optional<Packet> DecodePacket(Slice bytes) {
  Reader in(bytes);
  Packet packet;
  packet.kind = in.Enum(Packet::Kind::kUnreachable);
  for (Endpoint* end : {&packet.from, &packet.to}) {
    end->address = in.U32();
    end->port = static_cast<std::uint16_t>(in.Varint());
  }
  packet.connection_id = in.U64();
  packet.offset = in.Varint();
  packet.ack_offset = in.Varint();
  packet.window_end = in.Varint();
  packet.fin = in.Bool();
  packet.data = in.Bytes();
  const Slice covered = bytes.substr(0, bytes.size() - in.remaining());
  if (in.U32() != Crc32c(covered) || !in.done()) return std::nullopt;
  return packet;
}

}  // namespace wringer::sim::guest
