// A guest's UDP socket. There is no ICMP, so a datagram to a closed port is
// lost without an error.
#include <sys/socket.h>

#include <cerrno>
#include <deque>

#include "sim/guest/calls/internet_socket.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kLargestDatagram = 65507;
constexpr std::size_t kMostWaitingDatagrams = 256;

class UdpSocket final : public InternetSocket {
 public:
  explicit UdpSocket(Kernel* kernel) : InternetSocket(kernel, SOCK_DGRAM) {}
  ~UdpSocket() override {
    if (claimed_) kernel_.network().StopReceiving(*claimed_);
  }

  std::optional<Endpoint> peer() const override { return peer_; }

  Outcome Connect(Thread&, OpenFile&, Endpoint to) override {
    BindIfUnbound();
    if (to.address == kAnyAddress) to.address = kLoopbackAddress;
    peer_ = to;
    if (local_.address == kAnyAddress) {
      local_.address = kernel_.network().SourceFor(to.address);
    }
    return 0;
  }

  Outcome Write(Thread& thread, OpenFile&, const Transfer& from) override {
    const std::optional<Endpoint> to =
        from.peer != 0 ? ReadEndpoint(thread, from.peer) : peer_;
    if (!to) return -EDESTADDRREQ;
    if (from.size > kLargestDatagram) return -EMSGSIZE;
    const std::string bytes = from.Gather(thread, 0, from.size);
    if (bytes.size() < from.size) return -EFAULT;
    BindIfUnbound();
    kernel_.run().audit.AddBytes(bytes);
    kernel_.network().SendDatagram(local_, *to, bytes);
    return std::int64_t(bytes.size());
  }

  Outcome Read(Thread& thread, OpenFile& file, const Transfer& into) override {
    if (waiting_.empty()) return file.Wait(thread, POLLIN, into.flags);
    const Datagram& datagram = waiting_.front();
    const std::uint64_t size = datagram.bytes.size();
    if (!into.Scatter(thread, 0, datagram.bytes)) return -EFAULT;
    const bool cut = size > into.size;
    into.SetSender(thread, SocketAddress(datagram.from), cut ? MSG_TRUNC : 0);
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

  bool Claim(Endpoint wanted) override {
    const auto receive = [this](Endpoint from, Slice bytes) {
      if (peer_ && *peer_ != from) return;
      if (waiting_.size() == kMostWaitingDatagrams) return;
      waiting_.push_back({from, std::string(bytes)});
      MakeReadable();
      kernel_.ScheduleTurn();
    };
    if (kernel_.network().Receive(wanted, receive)) claimed_ = wanted;
    return claimed_.has_value();
  }

  void BindIfUnbound() {
    if (claimed_) return;
    local_.port = kernel_.network().NextPort();
    Claim(local_);
  }

  std::optional<Endpoint> claimed_;
  std::optional<Endpoint> peer_;
  std::deque<Datagram> waiting_;
};

}  // namespace

std::unique_ptr<InternetSocket> MakeUdpSocket(Kernel* kernel) {
  return std::make_unique<UdpSocket>(kernel);
}

}  // namespace wringer::sim::guest
