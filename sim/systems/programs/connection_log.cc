#include "sim/systems/programs/connection_log.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/system/host_system.h"
#include "sim/linux/net/packet.h"

namespace wringer::sim {
namespace {

// As in `tcpdump -A`, a dot stands for a control character.
std::string PayloadText(Slice bytes) {
  std::string text;
  for (const char c : bytes) {
    if (c == '\r') continue;
    if (c == '\n') {
      text += "\\n";
    } else if (const auto byte = static_cast<unsigned char>(c); byte >= 0x80) {
      absl::StrAppend(&text, "\\x", absl::Hex(byte));
    } else {
      text += c >= ' ' && c <= '~' ? c : '.';
    }
  }
  return text;
}

// HTTP headers would fill the excerpt, so only the first line and the body
// stay.
std::string PayloadExcerpt(Slice bytes) {
  constexpr std::size_t kBytesShown = 360;
  std::string text;
  const Slice first_line = bytes.substr(0, bytes.find("\r\n"));
  const std::size_t blank = bytes.find("\r\n\r\n");
  if (blank != Slice::npos && (absl::StartsWith(first_line, "HTTP/1.1 ") ||
                               absl::EndsWith(first_line, " HTTP/1.1"))) {
    text = PayloadText(first_line.substr(0, kBytesShown)) + " [headers] ";
    bytes.remove_prefix(blank + 4);
  }
  return absl::StrCat(text, PayloadText(bytes.substr(0, kBytesShown)),
                      bytes.size() > kBytesShown ? " ..." : "");
}

}  // namespace

void ConnectionLog::OnSent(const MessageSent& sent) {
  using Kind = guest::Packet::Kind;
  const std::optional<guest::Packet> packet = guest::DecodePacket(sent.bytes);
  if (!packet || sent.from == sent.to) return;
  env::Trace* const trace = traces_->ForNode(sent.from);
  if (!packet->data.empty() && trace->enabled(env::Component::kNetwork)) {
    trace->Log(env::Component::kNetwork, kPayloadTraceEvent,
               absl::StrCat("to ", NodeName(sent.to), ": ",
                            PayloadExcerpt(packet->data)));
  }
  const std::uint64_t id = packet->connection_id | 1;  // equal for both ends
  if (packet->kind == Kind::kSyn) {
    Connection& asked = open_connections_[id];
    asked.endpoints_text =
        absl::StrCat("from ", NodeName(sent.from), " to ", NodeName(sent.to),
                     ":", packet->to.port);
    if (++asked.syn_count == 2) {
      on_event_(sent.from,
                "still waits for a connection " + asked.endpoints_text);
    }
    return;
  }
  const auto found = open_connections_.find(id);
  if (found == open_connections_.end()) return;
  Connection& known = found->second;
  if (packet->kind == Kind::kSynAck && !std::exchange(known.accepted, true)) {
    on_event_(sent.from, "accepts a connection " + known.endpoints_text);
  } else if (packet->kind == Kind::kReset || packet->fin) {
    on_event_(sent.from, absl::StrCat(packet->fin      ? "closes"
                                      : known.accepted ? "resets"
                                                       : "refuses",
                                      " a connection ", known.endpoints_text));
    open_connections_.erase(found);
  }
}

}  // namespace wringer::sim
