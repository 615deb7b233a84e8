#include "tests/bench/search/server/wire.h"

#include "engine/base/coding.h"

namespace raftkv {

std::string Encode(const Packet& packet) {
  std::string bytes;
  wringer::Writer out(&bytes);
  out.U8(static_cast<std::uint8_t>(packet.type));
  for (const std::uint64_t number : {packet.term, packet.index, packet.log_term,
                                     packet.commit, packet.id, packet.offset}) {
    out.Varint(number);
  }
  out.Bool(packet.ok);
  out.Bytes(packet.data);
  out.Varint(packet.entries.size());
  for (const Entry& entry : packet.entries) {
    out.Varint(entry.term);
    out.Bytes(entry.command);
  }
  out.Flush();
  return bytes;
}

Packet DecodePacket(Slice bytes) {
  wringer::Reader in(bytes);
  Packet packet{in.Enum(Type::kRejection)};
  for (std::uint64_t* number : {&packet.term, &packet.index, &packet.log_term,
                                &packet.commit, &packet.id, &packet.offset}) {
    *number = in.Varint();
  }
  packet.ok = in.Bool();
  packet.data = in.String();
  packet.entries.resize(in.Count(2));
  for (Entry& entry : packet.entries) entry = {in.Varint(), in.String()};
  if (!in.done()) Panic("malformed message");
  return packet;
}

std::string Encode(const Command& command) {
  std::string bytes;
  wringer::Writer out(&bytes);
  out.U8(static_cast<std::uint8_t>(command.op));
  out.Bytes(command.key);
  out.Bytes(command.value);
  out.Bytes(command.expected);
  out.U64(command.session);
  out.Varint(command.sequence);
  out.Flush();
  return bytes;
}

Command DecodeCommand(Slice bytes) {
  wringer::Reader in(bytes);
  Command command{in.Enum(Op::kAdd), in.String(), in.String(),
                  in.String(),       in.U64(),    in.Varint()};
  if (!in.done()) Panic("malformed command");
  return command;
}

}  // namespace raftkv
