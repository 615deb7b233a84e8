#include "sim/linux/syscalls/socket.h"

#include <linux/netlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/network_interfaces.h"

namespace wringer::sim::guest {
namespace {

constexpr std::size_t kMaxOptionBytes = 256;
constexpr int kDefaultBuffer = int{TcpConnection::kBufferBytes};

constexpr SupportStatus kFixedBuffersNote =
    Ignored("Buffers have a fixed size.");
constexpr SupportStatus kNoTrafficClassesNote =
    Ignored("All packets have one priority.");
constexpr SupportStatus kOneNetworkNote =
    Ignored("All nodes are on one network, without routers or fragmentation.");
constexpr SupportStatus kNoDelaysNote =
    Ignored("Data and acknowledgements are always sent at once.");
constexpr SupportStatus kNoCongestionNote =
    Ignored("There is no congestion control.");
constexpr SupportStatus kDefaultTimersNote =
    Ignored("The Linux default applies.");
constexpr SupportStatus kPlainHandshakeNote =
    Ignored("Every connection uses the plain handshake.");
constexpr SupportStatus kMulticastLostNote =
    Ignored("Multicast datagrams are lost.");
constexpr SupportStatus kNoIpv6PacketsNote = Ignored("All packets use IPv4.");
constexpr SupportStatus kNoTimestampsNote =
    Refused("Packets have no timestamps.");
constexpr SupportStatus kOptimizationNote =
    Refused("An optional optimization.");
constexpr SupportStatus kPrivilegedOption{
    .note = "Setting it fails with `EPERM`, because that needs privileges."};
constexpr SupportStatus kNoMulticast{SupportStatus::Level::kUnsupported,
                                     "There is no multicast."};

struct SocketOption {
  int level = 0;
  int name = 0;
  const char* text = "";
  SupportStatus support{};
  int default_value = 0;
};

constexpr SocketOption kSocketOptions[] = {
    {SOL_SOCKET, SO_ERROR, "SO_ERROR", {}},
    {SOL_SOCKET, SO_TYPE, "SO_TYPE", {}},
    {SOL_SOCKET, SO_DOMAIN, "SO_DOMAIN", {}},
    {SOL_SOCKET, SO_PROTOCOL, "SO_PROTOCOL", {}},
    {SOL_SOCKET, SO_ACCEPTCONN, "SO_ACCEPTCONN", {}},
    {SOL_SOCKET, SO_REUSEADDR, "SO_REUSEADDR", {}},
    {SOL_SOCKET, SO_REUSEPORT, "SO_REUSEPORT", {}},
    {SOL_SOCKET, SO_KEEPALIVE, "SO_KEEPALIVE", {}},
    {SOL_SOCKET, SO_RCVTIMEO, "SO_RCVTIMEO", {}},
    {SOL_SOCKET, SO_SNDTIMEO, "SO_SNDTIMEO", {}},
    {SOL_SOCKET, SO_LINGER, "SO_LINGER",
     Partial("A timeout of 0 resets the connection. `close` never waits.")},
    {SOL_SOCKET, SO_SNDBUF, "SO_SNDBUF", kFixedBuffersNote, kDefaultBuffer},
    {SOL_SOCKET, SO_RCVBUF, "SO_RCVBUF", kFixedBuffersNote, kDefaultBuffer},
    {SOL_SOCKET, SO_SNDBUFFORCE, "SO_SNDBUFFORCE", kPrivilegedOption},
    {SOL_SOCKET, SO_RCVBUFFORCE, "SO_RCVBUFFORCE", kPrivilegedOption},
    {SOL_SOCKET, SO_MARK, "SO_MARK", kPrivilegedOption},
    {SOL_SOCKET, SO_PRIORITY, "SO_PRIORITY", kNoTrafficClassesNote},
    {SOL_SOCKET, SO_DONTROUTE, "SO_DONTROUTE", kOneNetworkNote},
    {SOL_SOCKET, SO_BINDTODEVICE, "SO_BINDTODEVICE", kOneNetworkNote},
    {SOL_SOCKET, SO_BROADCAST, "SO_BROADCAST",
     Partial("It permits broadcasts, but they reach no other node.")},
    {SOL_SOCKET, SO_OOBINLINE, "SO_OOBINLINE",
     Ignored("There is no urgent data.")},
    {SOL_SOCKET, SO_RCVLOWAT, "SO_RCVLOWAT",
     Ignored("A socket is readable as soon as one byte arrives."), 1},
    {SOL_SOCKET, SO_PASSCRED, "SO_PASSCRED",
     Ignored("It applies only to Unix sockets.")},
    {SOL_SOCKET, SO_TIMESTAMP, "SO_TIMESTAMP", kNoTimestampsNote},
    {SOL_SOCKET, SO_TIMESTAMPNS, "SO_TIMESTAMPNS", kNoTimestampsNote},
    {SOL_SOCKET, SO_TIMESTAMPING, "SO_TIMESTAMPING", kNoTimestampsNote},
    {SOL_SOCKET, SO_ZEROCOPY, "SO_ZEROCOPY", kOptimizationNote},
    {SOL_SOCKET, SO_ATTACH_FILTER, "SO_ATTACH_FILTER",
     Refused("There are no packet filters.")},
    {IPPROTO_IP, IP_PKTINFO, "IP_PKTINFO",
     Partial(
         "Reported on receipt. When sending, the route determines the source "
         "address.")},
    {IPPROTO_IP, IP_TOS, "IP_TOS", kNoTrafficClassesNote},
    {IPPROTO_IP, IP_RECVTOS, "IP_RECVTOS", kNoTrafficClassesNote},
    {IPPROTO_IP, IP_TTL, "IP_TTL", kOneNetworkNote, 64},
    {IPPROTO_IP, IP_OPTIONS, "IP_OPTIONS", kOneNetworkNote},
    {IPPROTO_IP, IP_MTU_DISCOVER, "IP_MTU_DISCOVER", kOneNetworkNote,
     IP_PMTUDISC_WANT},
    {IPPROTO_IP, IP_MTU, "IP_MTU", {}, 1500},
    {IPPROTO_IP, IP_RECVERR, "IP_RECVERR",
     Ignored("The error queue is always empty. Only a connected UDP socket "
             "learns of a closed port.")},
    {IPPROTO_IP, IP_FREEBIND, "IP_FREEBIND", {}},
    {IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, "IP_BIND_ADDRESS_NO_PORT",
     Ignored("`bind` chooses the port at once.")},
    {IPPROTO_IP, IP_MULTICAST_IF, "IP_MULTICAST_IF", kMulticastLostNote},
    {IPPROTO_IP, IP_MULTICAST_TTL, "IP_MULTICAST_TTL", kMulticastLostNote, 1},
    {IPPROTO_IP, IP_MULTICAST_LOOP, "IP_MULTICAST_LOOP", kMulticastLostNote, 1},
    {IPPROTO_IP, IP_MULTICAST_ALL, "IP_MULTICAST_ALL", kMulticastLostNote, 1},
    {IPPROTO_IP, IP_ADD_MEMBERSHIP, "IP_ADD_MEMBERSHIP", kNoMulticast},
    {IPPROTO_IP, IP_ADD_SOURCE_MEMBERSHIP, "IP_ADD_SOURCE_MEMBERSHIP",
     kNoMulticast},
    {IPPROTO_IP, MCAST_JOIN_GROUP, "MCAST_JOIN_GROUP", kNoMulticast},
    {IPPROTO_IPV6, IPV6_V6ONLY, "IPV6_V6ONLY", {}},
    {IPPROTO_IPV6, IPV6_RECVPKTINFO, "IPV6_RECVPKTINFO", {}},
    {IPPROTO_IPV6, IPV6_PKTINFO, "IPV6_PKTINFO", kNoIpv6PacketsNote},
    {IPPROTO_IPV6, IPV6_TCLASS, "IPV6_TCLASS", kNoIpv6PacketsNote},
    {IPPROTO_IPV6, IPV6_RECVTCLASS, "IPV6_RECVTCLASS", kNoIpv6PacketsNote},
    {IPPROTO_IPV6, IPV6_RECVERR, "IPV6_RECVERR", kNoIpv6PacketsNote},
    {IPPROTO_IPV6, IPV6_MTU_DISCOVER, "IPV6_MTU_DISCOVER", kNoIpv6PacketsNote,
     IPV6_PMTUDISC_WANT},
    {IPPROTO_IPV6, IPV6_DONTFRAG, "IPV6_DONTFRAG", kNoIpv6PacketsNote},
    {IPPROTO_IPV6, IPV6_UNICAST_HOPS, "IPV6_UNICAST_HOPS", kNoIpv6PacketsNote,
     64},
    {IPPROTO_IPV6, IPV6_MULTICAST_HOPS, "IPV6_MULTICAST_HOPS",
     kNoIpv6PacketsNote, 1},
    {IPPROTO_IPV6, IPV6_MULTICAST_IF, "IPV6_MULTICAST_IF", kNoIpv6PacketsNote},
    {IPPROTO_IPV6, IPV6_MULTICAST_LOOP, "IPV6_MULTICAST_LOOP",
     kNoIpv6PacketsNote, 1},
    {IPPROTO_TCP, TCP_KEEPIDLE, "TCP_KEEPIDLE", {}, 7200},
    {IPPROTO_TCP, TCP_KEEPINTVL, "TCP_KEEPINTVL", {}, 75},
    {IPPROTO_TCP, TCP_KEEPCNT, "TCP_KEEPCNT", {}, 9},
    {IPPROTO_TCP, TCP_USER_TIMEOUT, "TCP_USER_TIMEOUT", {}},
    {IPPROTO_TCP, TCP_INFO, "TCP_INFO",
     Partial("Reports the state, retransmissions, round-trip time and segment "
             "sizes.")},
    {IPPROTO_TCP, TCP_NODELAY, "TCP_NODELAY", kNoDelaysNote},
    {IPPROTO_TCP, TCP_CORK, "TCP_CORK", kNoDelaysNote},
    {IPPROTO_TCP, TCP_QUICKACK, "TCP_QUICKACK", kNoDelaysNote, 1},
    {IPPROTO_TCP, TCP_MAXSEG, "TCP_MAXSEG", kNoCongestionNote, 1448},
    {IPPROTO_TCP, TCP_CONGESTION, "TCP_CONGESTION", kNoCongestionNote},
    {IPPROTO_TCP, TCP_WINDOW_CLAMP, "TCP_WINDOW_CLAMP", kFixedBuffersNote},
    {IPPROTO_TCP, TCP_NOTSENT_LOWAT, "TCP_NOTSENT_LOWAT", kFixedBuffersNote},
    {IPPROTO_TCP, TCP_SYNCNT, "TCP_SYNCNT", kDefaultTimersNote, 6},
    {IPPROTO_TCP, TCP_LINGER2, "TCP_LINGER2", kDefaultTimersNote, 60},
    {IPPROTO_TCP, TCP_DEFER_ACCEPT, "TCP_DEFER_ACCEPT", kPlainHandshakeNote},
    {IPPROTO_TCP, TCP_FASTOPEN, "TCP_FASTOPEN", kPlainHandshakeNote},
    {IPPROTO_TCP, TCP_FASTOPEN_CONNECT, "TCP_FASTOPEN_CONNECT",
     kPlainHandshakeNote},
    {IPPROTO_TCP, TCP_ULP, "TCP_ULP", kOptimizationNote},
    {IPPROTO_UDP, UDP_SEGMENT, "UDP_SEGMENT", {}},
    {IPPROTO_UDP, UDP_GRO, "UDP_GRO", Ignored("Datagrams are never merged.")},
    {IPPROTO_UDP, UDP_CORK, "UDP_CORK", kOptimizationNote},
    {SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, "NETLINK_ADD_MEMBERSHIP",
     Ignored("The interfaces never change, so there are no notifications.")},
    {SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, "NETLINK_DROP_MEMBERSHIP",
     Ignored("The interfaces never change, so there are no notifications.")},
    {SOL_NETLINK, NETLINK_NO_ENOBUFS, "NETLINK_NO_ENOBUFS",
     Ignored("The interfaces never change, so there are no notifications.")},
    {SOL_NETLINK, NETLINK_EXT_ACK, "NETLINK_EXT_ACK",
     Ignored(
         "Replies always have the basic format, and dumps are not filtered.")},
    {SOL_NETLINK, NETLINK_CAP_ACK, "NETLINK_CAP_ACK",
     Ignored(
         "Replies always have the basic format, and dumps are not filtered.")},
    {SOL_NETLINK, NETLINK_GET_STRICT_CHK, "NETLINK_GET_STRICT_CHK",
     Ignored(
         "Replies always have the basic format, and dumps are not filtered.")},
    {SOL_NETLINK, NETLINK_PKTINFO, "NETLINK_PKTINFO",
     Ignored(
         "Replies always have the basic format, and dumps are not filtered.")},
};

// The values that Linux accepts, for the options that do not accept every int.
struct OptionRange {
  int level = 0;
  int name = 0;
  int min = 0;
  int max = 0;
};

constexpr OptionRange kOptionRanges[] = {
    {IPPROTO_IP, IP_TTL, -1, 255},
    {IPPROTO_IP, IP_MULTICAST_TTL, -1, 255},
    {IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT, IP_PMTUDISC_OMIT},
    {IPPROTO_TCP, TCP_KEEPIDLE, 1, 32767},
    {IPPROTO_TCP, TCP_KEEPINTVL, 1, 32767},
    {IPPROTO_TCP, TCP_KEEPCNT, 1, 127},
    {IPPROTO_TCP, TCP_SYNCNT, 1, 127},
    {IPPROTO_TCP, TCP_MAXSEG, 0, 32767},
    {IPPROTO_TCP, TCP_USER_TIMEOUT, 0, INT_MAX},
    {IPPROTO_UDP, UDP_SEGMENT, 0, 65535},
};

constexpr std::pair<int, int> kReadOnlyOptions[] = {
    {SOL_SOCKET, SO_ERROR},      {SOL_SOCKET, SO_TYPE},
    {SOL_SOCKET, SO_DOMAIN},     {SOL_SOCKET, SO_PROTOCOL},
    {SOL_SOCKET, SO_ACCEPTCONN}, {IPPROTO_IP, IP_MTU},
    {IPPROTO_TCP, TCP_INFO}};

// Returns the error with which Linux rejects the value, or 0.
int CheckOptionValue(const NetworkStack& network, int level, int name,
                     Slice value) {
  const std::pair option(level, name);
  if (std::ranges::count(kReadOnlyOptions, option) != 0) return ENOPROTOOPT;
  if (option == std::pair(SOL_SOCKET, SO_BINDTODEVICE)) {
    const Slice device = value.substr(0, value.find('\0'));
    for (const NetworkInterface& link : InterfacesOf(network)) {
      if (device.empty() || device == link.name) return 0;
    }
    return ENODEV;
  }
  if (option == std::pair<int, int>(IPPROTO_TCP, TCP_CONGESTION)) return 0;
  // The options of IP may also be one byte, and those of netlink empty.
  const std::size_t min_size =
      option == std::pair(SOL_SOCKET, SO_LINGER)    ? sizeof(linger)
      : level == IPPROTO_IP || level == SOL_NETLINK ? 0
                                                    : sizeof(int);
  if (value.size() < min_size) return EINVAL;
  const int number = FromBytes<int>(value);
  if (option == std::pair<int, int>(IPPROTO_IP, IP_TTL) && number == 0)
    return EINVAL;
  for (const OptionRange& range : kOptionRanges) {
    if (option != std::pair(range.level, range.name)) continue;
    if (number < range.min || number > range.max) return EINVAL;
  }
  return 0;
}

struct MessageFlag {
  int bit = 0;
  const char* text = "";
  SupportStatus support{};
};

constexpr SupportStatus kNoEffectNote =
    Ignored("It has no effect on this network.");
constexpr MessageFlag kMessageFlags[] = {
    {MSG_DONTWAIT, "MSG_DONTWAIT"},
    {MSG_PEEK, "MSG_PEEK"},
    {MSG_TRUNC, "MSG_TRUNC"},
    {MSG_NOSIGNAL, "MSG_NOSIGNAL"},
    {MSG_WAITFORONE, "MSG_WAITFORONE"},
    {MSG_WAITALL, "MSG_WAITALL", Partial("It has no effect with `MSG_PEEK`.")},
    {MSG_ERRQUEUE, "MSG_ERRQUEUE", Partial("The error queue is always empty.")},
    {MSG_MORE, "MSG_MORE", Partial("Ignored for TCP, and refused for UDP.")},
    {MSG_EOR, "MSG_EOR", kNoEffectNote},
    {MSG_CONFIRM, "MSG_CONFIRM", kNoEffectNote},
    {MSG_DONTROUTE, "MSG_DONTROUTE", kNoEffectNote},
    {MSG_CTRUNC, "MSG_CTRUNC", kNoEffectNote},
    {MSG_CMSG_CLOEXEC, "MSG_CMSG_CLOEXEC", kNoEffectNote},
    {MSG_ZEROCOPY, "MSG_ZEROCOPY",
     Ignored("Linux ignores it too unless `SO_ZEROCOPY` is set.")},
    {MSG_OOB, "MSG_OOB", Refused("There is no urgent data.")},
    {MSG_FASTOPEN, "MSG_FASTOPEN", kOptimizationNote},
};

const SocketOption* FindSocketOption(int level, int name) {
  for (const SocketOption& option : kSocketOptions) {
    if (option.level == level && option.name == name) return &option;
  }
  return nullptr;
}

// Returns the error if the option is unknown, refused or unsupported.
std::optional<Outcome> CheckSocketOption(Thread& thread,
                                         const SocketOption* option) {
  if (option == nullptr) {
    return thread.Refuse(absl::StrCat("socket option ", thread.int_arg(2),
                                      " at level ", thread.int_arg(1)),
                         ENOPROTOOPT);
  }
  if (option->support.level == SupportStatus::Level::kUnsupported) {
    return thread.FailAsUnsupported(
        absl::StrCat("multicast (", option->text, ")"), ENODEV);
  }
  if (option->support.level != SupportStatus::Level::kRefused)
    return std::nullopt;
  return thread.Refuse(absl::StrCat("socket option ", option->text),
                       ENOPROTOOPT);
}

// Returns the error if one of the flags is unknown or refused.
std::optional<Outcome> CheckMessageFlags(Thread& thread, int flags) {
  for (const MessageFlag& flag : kMessageFlags) {
    if ((flags & flag.bit) == 0) continue;
    if (flag.support.level == SupportStatus::Level::kRefused) {
      return thread.Refuse(absl::StrCat("message flag ", flag.text),
                           EOPNOTSUPP);
    }
    flags &= ~flag.bit;
  }
  if (flags == 0) return std::nullopt;
  return thread.Refuse(absl::StrCat("message flags 0x", absl::Hex(flags)),
                       EOPNOTSUPP);
}

struct ControlMessage {
  std::pair<int, int> level_and_type;
  Slice data;
};

std::vector<ControlMessage> ParseControlMessages(Slice control) {
  std::vector<ControlMessage> messages;
  while (control.size() >= sizeof(cmsghdr)) {
    const auto header = FromBytes<cmsghdr>(control);
    if (header.cmsg_len < sizeof header || header.cmsg_len > control.size()) {
      break;
    }
    messages.push_back(
        {{header.cmsg_level, header.cmsg_type},
         control.substr(sizeof header, header.cmsg_len - sizeof header)});
    control.remove_prefix(
        std::min(CMSG_ALIGN(header.cmsg_len), control.size()));
  }
  return messages;
}

}  // namespace

Outcome Socket::Listen(const OpenFile&) { return -EOPNOTSUPP; }

Outcome Socket::Accept(Thread&, OpenFile&) { return -EOPNOTSUPP; }

Outcome Socket::Shutdown(int) { return PeerName().empty() ? -ENOTCONN : 0; }

bool Socket::HasOptionsOf(int level) const {
  if (level == SOL_SOCKET) return true;
  if (family_ == AF_NETLINK) return level == SOL_NETLINK;
  if (level == IPPROTO_IPV6) return family_ == AF_INET6;
  return level == IPPROTO_IP || level == protocol_;
}

int Socket::IntOption(int level, int name) const {
  const auto found = options_.find({level, name});
  return found == options_.end() ? FindSocketOption(level, name)->default_value
                                 : FromBytes<int>(found->second);
}

std::optional<std::string> Socket::ReadStateOption(int level, int name,
                                                   const OpenFile&) {
  if (level != SOL_SOCKET) return std::nullopt;
  if (name == SO_TYPE) return BytesOf(type_);
  if (name == SO_DOMAIN) return BytesOf(family_);
  if (name == SO_PROTOCOL) return BytesOf(protocol_);
  if (name == SO_ERROR || name == SO_ACCEPTCONN) return BytesOf(0);
  return std::nullopt;
}

Outcome Socket::SetOption(Thread& thread) {
  const int level = thread.int_arg(1);
  const int name = thread.int_arg(2);
  // Linux has no such option for this socket either.
  if (!HasOptionsOf(level)) return -ENOPROTOOPT;
  const SocketOption* option = FindSocketOption(level, name);
  if (const auto error = CheckSocketOption(thread, option)) return *error;
  if (Slice(option->support.note) == kPrivilegedOption.note) {
    return thread.Refuse(absl::StrCat("socket option ", option->text), EPERM);
  }
  const std::size_t size =
      std::min<std::size_t>(socklen_t(thread.arg(4)), kMaxOptionBytes);
  std::string value = thread.tracee.ReadBytes(thread.arg(3), size);
  if (value.size() < size) return -EFAULT;
  if (const int error =
          CheckOptionValue(kernel_.network(), level, name, value)) {
    return -error;
  }
  if (level == IPPROTO_IPV6 && name == IPV6_V6ONLY && IsBound()) return -EINVAL;
  if (level == SOL_SOCKET) {
    // OpenFile::Wait reads the timeouts from the real socket.
    if (name == SO_RCVTIMEO || name == SO_SNDTIMEO)
      return Outcome::PassThrough();
    if (name == SO_SNDBUF || name == SO_RCVBUF) {
      value = BytesOf(
          2 * std::clamp(FromBytes<int>(value), 0, kMaxSocketBufferBytes));
    }
  }
  options_[{level, name}] = std::move(value);
  OnOptionSet();
  return 0;
}

Outcome Socket::GetOption(Thread& thread, const OpenFile& file) {
  const int level = thread.int_arg(1);
  const int name = thread.int_arg(2);
  if (!HasOptionsOf(level)) return -EOPNOTSUPP;
  const SocketOption* option = FindSocketOption(level, name);
  if (const auto error = CheckSocketOption(thread, option)) return *error;
  if (level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO)) {
    return Outcome::PassThrough();
  }
  std::string value = BytesOf(option->default_value);
  if (std::optional<std::string> state = ReadStateOption(level, name, file)) {
    value = std::move(*state);
  } else if (const auto set = options_.find({level, name});
             set != options_.end()) {
    value = set->second;
  } else if (level == SOL_SOCKET && name == SO_LINGER) {
    value = BytesOf(linger{});
  } else if (level == IPPROTO_TCP && name == TCP_CONGESTION) {
    value = std::string("reno\0", 5);
  } else if ((level == IPPROTO_IP && name == IP_OPTIONS) ||
             (level == SOL_SOCKET && name == SO_BINDTODEVICE)) {
    value = "";
  }
  const auto room = thread.tracee.Read<socklen_t>(thread.arg(4));
  WriteWithLength(thread, thread.arg(3), thread.arg(4), value.substr(0, room));
  return 0;
}

std::optional<std::string> Socket::FindControlMessage(Slice control, int level,
                                                      int type) {
  for (const ControlMessage& message : ParseControlMessages(control)) {
    if (message.level_and_type == std::pair(level, type)) {
      return std::string(message.data);
    }
  }
  return std::nullopt;
}

Outcome Socket::Receive(Thread& thread, OpenFile& file,
                        const IoTransfer& into) {
  if (const auto error = CheckMessageFlags(thread, into.flags)) return *error;
  if ((into.flags & MSG_ERRQUEUE) != 0) return -EAGAIN;
  return Read(thread, file, into);
}

Outcome Socket::Send(Thread& thread, OpenFile& file, const IoTransfer& from) {
  if (const auto error = CheckMessageFlags(thread, from.flags)) return *error;
  // A control message sets an option for one message.
  const std::string control = from.ReadControl(thread);
  for (const ControlMessage& message : ParseControlMessages(control)) {
    const auto [level, type] = message.level_and_type;
    const SocketOption* option = FindSocketOption(level, type);
    if (option == nullptr || level == SOL_SOCKET ||
        option->support.level >= SupportStatus::Level::kRefused) {
      return thread.Refuse(
          absl::StrCat("control message ", type, " at level ", level), EINVAL);
    }
  }
  return Write(thread, file, from);
}

void AddSocketFeatures(SyscallTable* table) {
  using Kind = SyscallTable::Feature::Kind;
  for (const SocketOption& option : kSocketOptions) {
    table->AddFeature({Kind::kSocketOption, option.text, option.support});
  }
  for (const MessageFlag& flag : kMessageFlags) {
    table->AddFeature({Kind::kMessageFlag, flag.text, flag.support});
  }
}

}  // namespace wringer::sim::guest
