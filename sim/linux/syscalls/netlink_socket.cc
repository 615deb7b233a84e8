// A guest's netlink socket. NETLINK_ROUTE describes the node's interfaces,
// addresses and routes, and NETLINK_SOCK_DIAG lists its TCP and UDP sockets.
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <deque>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/internet_socket.h"
#include "sim/linux/syscalls/network_interfaces.h"

namespace wringer::sim::guest {
namespace {

// Programs read replies into buffers of one page.
constexpr std::size_t kMaxReplyBytes = 3500;
constexpr unsigned kLowerLayerUp = 1 << 16;   // IFF_LOWER_UP
constexpr std::uint8_t kOperationallyUp = 6;  // IF_OPER_UP

std::string PaddedToWords(std::string bytes) {
  bytes.resize(NLMSG_ALIGN(bytes.size()));
  return bytes;
}

std::string Attribute(std::uint16_t type, const std::string& value) {
  const rtattr header{std::uint16_t(sizeof(rtattr) + value.size()), type};
  return PaddedToWords(BytesOf(header) + value);
}

std::string AddressAttribute(std::uint16_t type, Address address) {
  return Attribute(type, BytesOf(htonl(address)));
}

std::string NameAttribute(std::uint16_t type, const char* name) {
  return Attribute(type, std::string(name) + '\0');
}

// Returns the value of the attribute that follows `skipped` bytes, or "".
std::string FindAttribute(Slice body, std::size_t skipped, std::uint16_t type) {
  while (skipped + sizeof(rtattr) <= body.size()) {
    const auto header = FromBytes<rtattr>(body.substr(skipped));
    if (header.rta_len < sizeof header) break;
    if (header.rta_type == type) {
      return std::string(
          body.substr(skipped + sizeof header, header.rta_len - sizeof header));
    }
    skipped += RTA_ALIGN(header.rta_len);
  }
  return "";
}

std::string LinkMessage(const NetworkInterface& link) {
  const std::string broadcast(6, link.is_loopback() ? '\0' : '\xff');
  return BytesOf(ifinfomsg{AF_UNSPEC, 0, link.hardware_type, link.index,
                           link.flags | kLowerLayerUp, 0}) +
         NameAttribute(IFLA_IFNAME, link.name) +
         Attribute(IFLA_TXQLEN, BytesOf(kTransmitQueueLength)) +
         Attribute(
             IFLA_OPERSTATE,
             BytesOf(link.is_loopback() ? std::uint8_t{0} : kOperationallyUp)) +
         Attribute(IFLA_MTU, BytesOf(link.mtu)) +
         Attribute(IFLA_ADDRESS, link.hardware_address) +
         Attribute(IFLA_BROADCAST, broadcast);
}

std::string AddressMessage(const NetworkInterface& link) {
  const std::uint8_t scope =
      link.is_loopback() ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE;
  return BytesOf(ifaddrmsg{AF_INET, link.prefix_length, IFA_F_PERMANENT, scope,
                           std::uint32_t(link.index)}) +
         AddressAttribute(IFA_ADDRESS, link.address) +
         AddressAttribute(IFA_LOCAL, link.address) +
         (link.is_loopback()
              ? ""
              : AddressAttribute(IFA_BROADCAST, link.broadcast())) +
         NameAttribute(IFA_LABEL, link.name);
}

std::string RouteMessage(const NetworkInterface& link, Address destination,
                         std::uint8_t prefix_length) {
  return BytesOf(rtmsg{AF_INET, prefix_length, 0, 0, RT_TABLE_MAIN,
                       RTPROT_KERNEL, RT_SCOPE_LINK, RTN_UNICAST, 0}) +
         (prefix_length == 0 ? "" : AddressAttribute(RTA_DST, destination)) +
         AddressAttribute(RTA_PREFSRC, link.address) +
         Attribute(RTA_OIF, BytesOf(link.index));
}

std::string SocketMessage(const SocketSummary& socket) {
  inet_diag_msg message{};
  message.idiag_family = AF_INET;
  message.idiag_state = std::uint8_t(socket.state);
  message.id.idiag_sport = htons(socket.local.port);
  message.id.idiag_dport = htons(socket.remote.port);
  message.id.idiag_src[0] = htonl(socket.local.address);
  message.id.idiag_dst[0] = htonl(socket.remote.address);
  message.idiag_uid = kGuestUser;
  message.idiag_inode = std::uint32_t(socket.inode);
  return BytesOf(message);
}

// The messages that answer a request, without their headers; or an errno.
struct NetlinkReply {
  int error = 0;
  std::uint16_t type = 0;
  std::vector<std::string> messages{};
};

NetlinkReply DumpRouting(const NetworkStack& network, int type, Slice body) {
  // RTM_NEWLINK answers RTM_GETLINK, and so on.
  NetlinkReply reply{.type = std::uint16_t(type - RTM_GETLINK + RTM_NEWLINK)};
  const auto family = FromBytes<std::uint8_t>(body);
  const bool wants_ipv4 = family == AF_UNSPEC || family == AF_INET;
  for (const NetworkInterface& link : InterfacesOf(network)) {
    if (type == RTM_GETLINK) reply.messages.push_back(LinkMessage(link));
    if (!wants_ipv4) continue;
    if (type == RTM_GETADDR) reply.messages.push_back(AddressMessage(link));
    if (type == RTM_GETROUTE && !link.is_loopback()) {
      // Programs take the interface of the default route as the main one.
      reply.messages.push_back(RouteMessage(link, 0, 0));
      reply.messages.push_back(RouteMessage(link, link.address & link.netmask(),
                                            link.prefix_length));
    }
  }
  return reply;
}

NetlinkReply HandleRouteRequest(Thread& thread, const nlmsghdr& request,
                                Slice body) {
  const NetworkStack& network = thread.kernel.network();
  const int type = request.nlmsg_type;
  // Each kind of object has four types: new, delete, get and set.
  if (type % 4 != RTM_GETLINK % 4) {
    thread.Refuse("changing the network configuration", EPERM);
    return {EPERM};
  }
  if ((request.nlmsg_flags & NLM_F_DUMP) != 0) {
    return DumpRouting(network, type, body);
  }
  if (type == RTM_GETLINK) {
    const std::string name =
        FindAttribute(body, sizeof(ifinfomsg), IFLA_IFNAME);
    for (const NetworkInterface& link : InterfacesOf(network)) {
      if (link.index == FromBytes<ifinfomsg>(body).ifi_index ||
          Slice(link.name) == name.c_str()) {
        return {0, RTM_NEWLINK, {LinkMessage(link)}};
      }
    }
    return {ENODEV};
  }
  if (type == RTM_GETROUTE) {
    if (FromBytes<rtmsg>(body).rtm_family == AF_INET6) return {ENETUNREACH};
    const Address to = ntohl(
        FromBytes<std::uint32_t>(FindAttribute(body, sizeof(rtmsg), RTA_DST)));
    return {
        0, RTM_NEWROUTE, {RouteMessage(InterfaceTowards(network, to), to, 32)}};
  }
  thread.Refuse(absl::StrCat("netlink request ", type), EOPNOTSUPP);
  return {EOPNOTSUPP};
}

// Filters on addresses are not applied; `ss` applies them again itself.
NetlinkReply HandleSockDiagRequest(Thread& thread, const nlmsghdr& request,
                                   Slice body) {
  const auto wanted = FromBytes<inet_diag_req_v2>(body);
  if (request.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
      (request.nlmsg_flags & NLM_F_DUMP) == 0) {
    thread.Refuse("a socket diagnostics request other than a dump", EOPNOTSUPP);
    return {EOPNOTSUPP};
  }
  NetlinkReply reply{.type = SOCK_DIAG_BY_FAMILY};
  const bool is_tcp = wanted.sdiag_protocol == IPPROTO_TCP;
  if (wanted.sdiag_family != AF_INET ||
      (!is_tcp && wanted.sdiag_protocol != IPPROTO_UDP)) {
    return reply;
  }
  for (const SocketSummary& socket :
       ListSockets(thread.kernel, is_tcp ? SOCK_STREAM : SOCK_DGRAM)) {
    if ((wanted.idiag_states >> socket.state & 1) == 0) continue;
    reply.messages.push_back(SocketMessage(socket));
  }
  return reply;
}

std::string NetlinkAddress(std::uint32_t port) {
  return BytesOf(sockaddr_nl{AF_NETLINK, 0, port, 0});
}

class NetlinkSocket final : public Socket {
 public:
  NetlinkSocket(Kernel* kernel, int type, int protocol)
      : Socket(kernel, AF_NETLINK, type, protocol),
        is_routing_(protocol == NETLINK_ROUTE) {}

  Outcome Bind(Thread& thread) override {
    const auto wanted = thread.tracee.Read<sockaddr_nl>(thread.arg(1));
    if (wanted.nl_family != AF_NETLINK) return -EINVAL;
    if (wanted.nl_pid != 0) port_ = wanted.nl_pid;
    BindIfUnbound(thread);
    return 0;
  }
  Outcome Connect(Thread& thread, OpenFile&) override {
    BindIfUnbound(thread);
    return 0;
  }
  std::string LocalName() const override { return NetlinkAddress(port_); }
  std::string PeerName() const override { return NetlinkAddress(0); }
  std::size_t BytesToRead(const OpenFile&) const override {
    return replies_.empty() ? 0 : replies_.front().size();
  }

  Outcome Write(Thread& thread, OpenFile&, const IoTransfer& from) override {
    if (from.size > TcpConnection::kBufferBytes) return -EMSGSIZE;
    const std::string bytes = from.Gather(thread, 0, from.size);
    if (bytes.size() < from.size) return -EFAULT;
    BindIfUnbound(thread);
    for (Slice rest = bytes; rest.size() >= sizeof(nlmsghdr);) {
      const auto request = FromBytes<nlmsghdr>(rest);
      if (request.nlmsg_len < sizeof request ||
          request.nlmsg_len > rest.size()) {
        break;
      }
      const Slice body =
          rest.substr(sizeof request, request.nlmsg_len - sizeof request);
      Queue(request, is_routing_
                         ? HandleRouteRequest(thread, request, body)
                         : HandleSockDiagRequest(thread, request, body));
      rest.remove_prefix(
          std::min<std::size_t>(NLMSG_ALIGN(request.nlmsg_len), rest.size()));
    }
    if (!replies_.empty()) MakeReadable();
    return std::int64_t(bytes.size());
  }

  Outcome Read(Thread& thread, OpenFile& file,
               const IoTransfer& into) override {
    if (replies_.empty()) return file.Wait(thread, POLLIN, into.flags);
    const std::uint64_t size = replies_.front().size();
    if (!into.Scatter(thread, 0, replies_.front())) return -EFAULT;
    const bool cut = size > into.size;
    into.SetSender(thread, NetlinkAddress(0), cut ? MSG_TRUNC : 0);
    if ((into.flags & MSG_PEEK) == 0) replies_.pop_front();
    if (replies_.empty()) MakeUnreadable(file);
    return std::int64_t(cut && (into.flags & MSG_TRUNC) == 0 ? into.size
                                                             : size);
  }

 private:
  void BindIfUnbound(const Thread& thread) {
    if (port_ == 0) port_ = std::uint32_t(thread.process.id);
  }

  void Queue(const nlmsghdr& request, const NetlinkReply& reply) {
    const bool is_dump =
        reply.error == 0 && (request.nlmsg_flags & NLM_F_DUMP) != 0;
    const auto framed = [&](std::uint16_t type, const std::string& body) {
      const nlmsghdr header{std::uint32_t(sizeof(nlmsghdr) + body.size()), type,
                            std::uint16_t(is_dump ? NLM_F_MULTI : 0),
                            request.nlmsg_seq, port_};
      return PaddedToWords(BytesOf(header) + body);
    };
    std::string datagram;
    for (const std::string& message : reply.messages) {
      datagram += framed(reply.type, message);
      if (datagram.size() < kMaxReplyBytes) continue;
      replies_.push_back(std::exchange(datagram, {}));
    }
    if (!datagram.empty()) replies_.push_back(std::move(datagram));
    if (is_dump) {
      replies_.push_back(framed(NLMSG_DONE, BytesOf(0)));
    } else if (reply.error != 0 || (request.nlmsg_flags & NLM_F_ACK) != 0) {
      replies_.push_back(
          framed(NLMSG_ERROR, BytesOf(nlmsgerr{-reply.error, request})));
    }
  }

  const bool is_routing_;
  std::uint32_t port_ = 0;
  std::deque<std::string> replies_;
};

}  // namespace

std::unique_ptr<Socket> MakeNetlinkSocket(Kernel* kernel, int type,
                                          int protocol) {
  return std::make_unique<NetlinkSocket>(kernel, type, protocol);
}

}  // namespace wringer::sim::guest
