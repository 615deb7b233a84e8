// A guest's UDP socket. As on Linux, only a connected socket learns that its
// datagram has met a closed port.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/socket.h>

#include <cerrno>
#include <deque>

#include "sim/linux/syscalls/internet_socket.h"
#include "sim/linux/syscalls/network_interfaces.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kLargestDatagram = 65507;
constexpr std::size_t kMaxWaitingDatagrams = 256;

class UdpSocket final : public InternetSocket {
 public:
  UdpSocket(Kernel* kernel, int family)
      : InternetSocket(kernel, family, SOCK_DGRAM) {}
  ~UdpSocket() override {
    if (bound_endpoint_.port != 0)
      kernel_.network().StopReceiving(bound_endpoint_, serial());
  }

  std::optional<Endpoint> peer() const override { return peer_; }
  int state() const override { return peer_ ? TCP_ESTABLISHED : TCP_CLOSE; }
  std::size_t BytesToRead(const OpenFile&) const override {
    return waiting_.empty() ? 0 : waiting_.front().bytes.size();
  }

  Outcome Connect(Thread& thread, OpenFile&) override {
    if (thread.tracee.Read<sa_family_t>(thread.arg(1)) == AF_UNSPEC) {
      peer_.reset();
      local_ = bound_endpoint_;
      return 0;
    }
    std::optional<Endpoint> to = Endpoint{};
    if (const auto error = ReadDestination(thread, thread.arg(1), &*to))
      return error;
    if (bound_endpoint_.port == 0 && !BindTo(bound_endpoint_)) return -EAGAIN;
    if (IsForbiddenBroadcast(to->address)) return -EACCES;
    if (to->address == kAnyAddress) to->address = kLoopbackAddress;
    peer_ = to;
    if (bound_endpoint_.address == kAnyAddress) {
      local_.address = kernel_.network().SourceAddressFor(to->address);
    }
    return 0;
  }

  // As on Linux, it takes effect even if it fails with ENOTCONN. Programs use
  // that to wake a thread in recv.
  Outcome Shutdown(int how) override {
    if (how < SHUT_RD || how > SHUT_RDWR) return -EINVAL;
    read_closed_ |= how != SHUT_WR;
    write_closed_ |= how != SHUT_RD;
    if (read_closed_ && supervisor_end_.valid()) {
      ::shutdown(supervisor_end_.get(), SHUT_WR);
      if (write_closed_)
        kernel_.virtual_files().HangUp(kernel_, *this, /*error=*/false);
    }
    return peer_ ? 0 : -ENOTCONN;
  }

  Outcome Write(Thread& thread, OpenFile& file,
                const IoTransfer& from) override {
    if ((from.flags & MSG_MORE) != 0) {
      return thread.Refuse("MSG_MORE on a UDP socket", EOPNOTSUPP);
    }
    std::optional<Endpoint> to = peer_;
    if (from.peer_address != 0) {
      if (const auto error =
              ReadDestination(thread, from.peer_address, &to.emplace()))
        return error;
    }
    if (!to) return -EDESTADDRREQ;
    if (from.size > kLargestDatagram) return -EMSGSIZE;
    if (IsForbiddenBroadcast(to->address)) return -EACCES;
    if (error_ != 0) return -TakeError(file);
    if (write_closed_) return -EPIPE;
    const std::string bytes = from.Gather(thread, 0, from.size);
    if (bytes.size() < from.size) return -EFAULT;
    if (bound_endpoint_.port == 0 && !BindTo(bound_endpoint_)) return -EAGAIN;
    kernel_.shared_state().audit.AddBytesToDigest(bytes);
    const std::size_t segment = SegmentBytes(thread, from);
    std::size_t sent = 0;
    do {
      kernel_.network().SendDatagram(local_, *to,
                                     Slice(bytes).substr(sent, segment),
                                     to == peer_ ? serial() : 0);
      sent += segment;
    } while (sent < bytes.size());
    return std::int64_t(bytes.size());
  }

  Outcome Read(Thread& thread, OpenFile& file,
               const IoTransfer& into) override {
    if (error_ != 0) return -TakeError(file);
    if (waiting_.empty()) {
      const bool waits = (into.flags & MSG_DONTWAIT) == 0 && file.IsBlocking();
      if (!read_closed_ || !waits) return file.Wait(thread, POLLIN, into.flags);
      into.SetSender(thread, "");
      return 0;
    }
    const Datagram& datagram = waiting_.front();
    const std::uint64_t size = datagram.bytes.size();
    if (!into.Scatter(thread, 0, datagram.bytes)) return -EFAULT;
    const bool cut = size > into.size;
    into.SetSender(thread, SockaddrBytesOf(datagram.from), cut ? MSG_TRUNC : 0,
                   PacketInfo(datagram.from));
    if ((into.flags & MSG_PEEK) == 0) waiting_.pop_front();
    if (waiting_.empty()) MakeUnreadable(file);
    return std::int64_t(cut && (into.flags & MSG_TRUNC) == 0 ? into.size
                                                             : size);
  }

 private:
  struct Datagram {
    Endpoint from;
    std::string bytes;
  };

  // Returns and clears the pending error (SO_ERROR).
  int TakeError(const OpenFile& file) {
    if (waiting_.empty()) MakeUnreadable(file);
    return std::exchange(error_, 0);
  }

  std::optional<std::string> ReadStateOption(int level, int name,
                                             const OpenFile& file) override {
    if (level == SOL_SOCKET && name == SO_ERROR)
      return BytesOf(TakeError(file));
    return Socket::ReadStateOption(level, name, file);
  }

  bool IsForbiddenBroadcast(Address to) const {
    const NetworkInterface link = InterfaceTowards(kernel_.network(), to);
    return (to == INADDR_BROADCAST || to == (link.address | ~link.netmask())) &&
           IntOption(SOL_SOCKET, SO_BROADCAST) == 0;
  }

  bool IsAddressInUse(Endpoint wanted) const override {
    bool is_shared = false;
    for (const UdpSocket* other : kernel_.virtual_files().All<UdpSocket>()) {
      if (!ConflictsWith(wanted, *other)) continue;
      if (!BothHaveOption(SO_REUSEPORT, *other) &&
          !BothHaveOption(SO_REUSEADDR, *other)) {
        return true;
      }
      is_shared = true;
    }
    // The simulator itself may receive on the node.
    return !is_shared && !IsIpv6Only() && kernel_.network().IsReceiving(wanted);
  }

  void OnBound() override {
    if (IsIpv6Only()) return;
    const auto receive = [this](Endpoint from, Slice bytes) {
      if (peer_ && *peer_ != from) return;
      if (waiting_.size() == kMaxWaitingDatagrams) return;
      waiting_.push_back({from, std::string(bytes)});
      MakeReadable();
      kernel_.ScheduleTurn();
    };
    kernel_.network().StartReceiving(bound_endpoint_, receive, serial());
    kernel_.network().SetRefusalHandler(serial(), [this](Endpoint to) {
      if (peer_ != to) return;
      error_ = ECONNREFUSED;
      MakeReadable();
      kernel_.ScheduleTurn();
    });
  }

  // With UDP_SEGMENT, one write becomes several datagrams of this size.
  std::size_t SegmentBytes(const Thread& thread, const IoTransfer& from) const {
    const std::optional<std::string> message =
        FindControlMessage(from.ReadControl(thread), IPPROTO_UDP, UDP_SEGMENT);
    const int size = message ? FromBytes<std::uint16_t>(*message)
                             : IntOption(IPPROTO_UDP, UDP_SEGMENT);
    return size > 0 ? std::size_t(size) : kLargestDatagram;
  }

  // The control messages of IPV6_RECVPKTINFO and IP_PKTINFO, if these are set.
  std::string PacketInfo(Endpoint from) const {
    const bool as_ipv6 = IntOption(IPPROTO_IPV6, IPV6_RECVPKTINFO) != 0;
    const bool as_ipv4 = IntOption(IPPROTO_IP, IP_PKTINFO) != 0;
    if (!as_ipv6 && !as_ipv4) return "";
    const NetworkInterface interface =
        InterfaceTowards(kernel_.network(), from.address);
    const Address to = bound_endpoint_.address == kAnyAddress
                           ? interface.address
                           : bound_endpoint_.address;
    std::string messages;
    const auto add = [&messages](int level, int type, const std::string& data) {
      messages += BytesOf(cmsghdr{CMSG_LEN(data.size()), level, type}) + data;
      messages.resize(CMSG_ALIGN(messages.size()));
    };
    if (as_ipv6) {
      add(IPPROTO_IPV6, IPV6_PKTINFO,
          BytesOf(in6_pktinfo{
              FromBytes<sockaddr_in6>(SockaddrBytesOf({to, 0})).sin6_addr,
              unsigned(interface.index)}));
    }
    if (as_ipv4) {
      add(IPPROTO_IP, IP_PKTINFO,
          BytesOf(in_pktinfo{interface.index, {htonl(to)}, {htonl(to)}}));
    }
    return messages;
  }

  std::optional<Endpoint> peer_;
  int error_ = 0;
  bool read_closed_ = false;
  bool write_closed_ = false;
  std::deque<Datagram> waiting_;
};

}  // namespace

std::unique_ptr<Socket> MakeUdpSocket(Kernel* kernel, int family) {
  return std::make_unique<UdpSocket>(kernel, family);
}

}  // namespace wringer::sim::guest
