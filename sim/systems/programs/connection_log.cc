#include "sim/systems/programs/connection_log.h"

#include "absl/strings/str_cat.h"
#include "sim/linux/net/packet.h"

namespace wringer::sim {

void ConnectionLog::OnSent(const MessageSent& sent) {
  using Kind = guest::Packet::Kind;
  const std::optional<guest::Packet> packet = guest::DecodePacket(sent.bytes);
  if (!packet || sent.from == sent.to) return;
  const std::uint64_t id = packet->connection | 1;  // equal for both ends
  if (packet->kind == Kind::kSyn) {
    Connection& asked = open_[id];
    asked.ends = absl::StrCat("from ", NodeName(sent.from), " to ",
                              NodeName(sent.to), ":", packet->to.port);
    if (++asked.requests == 2) {
      say_(sent.from, "still waits for a connection " + asked.ends);
    }
    return;
  }
  const auto found = open_.find(id);
  if (found == open_.end()) return;
  Connection& known = found->second;
  if (packet->kind == Kind::kSynAck && !std::exchange(known.accepted, true)) {
    say_(sent.from, "accepts a connection " + known.ends);
  } else if (packet->kind == Kind::kReset || packet->fin) {
    say_(sent.from, absl::StrCat(packet->fin      ? "closes"
                                 : known.accepted ? "resets"
                                                  : "refuses",
                                 " a connection ", known.ends));
    open_.erase(found);
  }
}

}  // namespace wringer::sim
