// TCP, UDP and Unix sockets within one machine.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <thread>

#include "tests/sim/linux/programs/programs.h"

namespace wringer::guest_programs {
namespace {

// A socket on a free port of 127.0.0.1.
struct Bound {
  explicit Bound(int type) : fd(socket(AF_INET, type, 0)) {
    Show("bind", bind(fd, name(), size));
    getsockname(fd, name(), &size);
  }
  sockaddr* name() { return reinterpret_cast<sockaddr*>(&address); }

  int fd;
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
};

struct Connected {
  Connected() {
    Bound listener(SOCK_STREAM);
    listen(listener.fd, 1);
    Show("connect", connect(client, listener.name(), listener.size));
    server = accept(listener.fd, nullptr, nullptr);
    close(listener.fd);
  }
  int client = socket(AF_INET, SOCK_STREAM, 0);
  int server = -1;
};

int Await(int fd, short events, int timeout = -1) {
  pollfd entry{fd, events, 0};
  poll(&entry, 1, timeout);
  return entry.revents;
}

int SocketOption(int fd, int level, int name) {
  int value = -1;
  socklen_t size = sizeof value;
  getsockopt(fd, level, name, &value, &size);
  return value;
}

void ConnectAndRefuse() {
  Bound closed(SOCK_STREAM);
  const int blocking = socket(AF_INET, SOCK_STREAM, 0);
  char byte;
  Show("read before connect", read(blocking, &byte, 1));
  Show("send before connect", send(blocking, "x", 1, MSG_NOSIGNAL));
  Show("connect to nobody", connect(blocking, closed.name(), closed.size));
  const int quick = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  Show("begin connect", connect(quick, closed.name(), closed.size));
  Show("events", Await(quick, POLLOUT));
  Show("error", SocketOption(quick, SOL_SOCKET, SO_ERROR));
  Show("error again", SocketOption(quick, SOL_SOCKET, SO_ERROR));

  Bound listener(SOCK_STREAM | SOCK_NONBLOCK);
  listen(listener.fd, 1);
  Show("listens", SocketOption(listener.fd, SOL_SOCKET, SO_ACCEPTCONN));
  Show("listener events", Await(listener.fd, POLLIN | POLLOUT, 0));
  Show("accept nobody", accept(listener.fd, nullptr, nullptr));
  const int second = socket(AF_INET, SOCK_STREAM, 0);
  Show("bind twice", bind(second, listener.name(), listener.size));
  close(listener.fd);
  Show("bind after close", bind(second, listener.name(), listener.size));
}

void ExchangeAndClose() {
  const Connected c;
  const int on = 1;
  setsockopt(c.client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  Show("no delay", SocketOption(c.client, IPPROTO_TCP, TCP_NODELAY));
  Show("type", SocketOption(c.server, SOL_SOCKET, SO_TYPE));
  char bytes[16] = {};
  Show("nothing yet", recv(c.server, bytes, 16, MSG_DONTWAIT));
  const timeval limit{0, 1000};
  setsockopt(c.client, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  Show("timeout", read(c.client, bytes, 16));
  Show("write", write(c.client, "hello", 5));
  Show("peek", recv(c.server, bytes, 2, MSG_PEEK));
  int waiting = 0;
  ioctl(c.server, FIONREAD, &waiting);
  Show("waiting", waiting);
  Show("shutdown", shutdown(c.client, SHUT_WR));
  Show("read", recv(c.server, bytes, 15, MSG_WAITALL));
  Show(bytes, read(c.server, bytes, 15));
  Show("write after shutdown", send(c.client, "x", 1, MSG_NOSIGNAL));
  Show("answer", write(c.server, "bye", 3));
  Await(c.client, POLLIN);
  Show("read answer", read(c.client, bytes, 16));
}

void Reset() {
  const Connected unread;
  Show("write", write(unread.client, "x", 1));
  Await(unread.server, POLLIN);
  close(unread.server);
  char byte;
  Show("read after reset", read(unread.client, &byte, 1));
  Show("read again", read(unread.client, &byte, 1));

  const Connected closed;
  close(closed.server);
  Show("end", read(closed.client, &byte, 1));
  Show("first write", write(closed.client, "x", 1));
  Show("hung up", Await(closed.client, 0) & POLLHUP);
  signal(SIGPIPE, [](int) { std::puts("SIGPIPE"); });
  Show("second write", write(closed.client, "x", 1));
}

void SendMuch(int from, int to) {
  std::string sent(3 << 20, '\0');
  for (std::size_t i = 0; i < sent.size(); ++i) sent[i] = char(i % 251);
  long written = 0;
  std::thread writer([&] { written = write(from, sent.data(), sent.size()); });
  std::string got(sent.size(), '\0');
  Show("received", recv(to, got.data(), got.size(), MSG_WAITALL));
  writer.join();
  Show("written", written);
  Show("equal", got == sent);
}

void FillAndDrain() {
  const Connected c;
  const int epoll = epoll_create1(0);
  epoll_event event{EPOLLOUT | EPOLLET, {}};
  const std::string block(1 << 16, 'x');
  long total = 0;
  for (long n; (n = send(c.client, block.data(), 1 << 16, MSG_DONTWAIT)) > 0;) {
    total += n;
  }
  Show("full", -1);
  epoll_ctl(epoll, EPOLL_CTL_ADD, c.client, &event);
  std::string got(std::size_t(total), '\0');
  Show("drained", recv(c.server, got.data(), got.size(), MSG_WAITALL) == total);
  Show("writable again", epoll_wait(epoll, &event, 1, -1));

  const int file = memfd_create("file", 0);
  Show("fill", write(file, "0123456789", 10));
  off_t offset = 3;
  Show("sendfile", sendfile(c.client, file, &offset, 100));
  char bytes[8] = {};
  recv(c.server, bytes, 7, MSG_WAITALL);
  Show(bytes, offset);
}

void Datagrams() {
  Bound a(SOCK_DGRAM);
  Bound b(SOCK_DGRAM);
  char bytes[8] = {};
  Show("no address", send(a.fd, "x", 1, 0));
  Show("sendto", sendto(a.fd, "first", 5, 0, b.name(), b.size));
  sockaddr_in from{};
  socklen_t size = sizeof from;
  Show("cut",
       recvfrom(b.fd, bytes, 3, 0, reinterpret_cast<sockaddr*>(&from), &size));
  Show("from a", from.sin_port == a.address.sin_port);
  Show("rest is gone", recv(b.fd, bytes, 8, MSG_DONTWAIT));
  Show("connect", connect(b.fd, a.name(), a.size));
  Show("empty datagram", send(b.fd, "", 0, 0));
  Show("events", Await(a.fd, POLLIN));
  Show("receive it", recv(a.fd, bytes, 8, 0));
}

void LookUp() {
  addrinfo wanted{};
  wanted.ai_family = AF_INET;
  addrinfo* found = nullptr;
  Show("getaddrinfo", getaddrinfo("localhost", "80", &wanted, &found));
  sockaddr_in address;
  std::memcpy(&address, found->ai_addr, sizeof address);
  std::puts(inet_ntoa(address.sin_addr));
  freeaddrinfo(found);
}

void Enable(int fd, int level, int name, int value = 1) {
  setsockopt(fd, level, name, &value, sizeof value);
}

void ConnectAgain() {
  Bound server(SOCK_STREAM);
  const int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  Enable(client, SOL_SOCKET, SO_KEEPALIVE);
  Show("too early", connect(client, server.name(), server.size));
  listen(server.fd, 1);
  Show("again", connect(client, server.name(), server.size));
  Show("keeps options", SocketOption(client, SOL_SOCKET, SO_KEEPALIVE));
  Show("keeps flags", fcntl(client, F_GETFD));
  Show("write", write(client, "x", 1));
}

// Binds a new socket that has `option`, if that is not 0. Returns the socket.
int BindLike(const char* what, Bound& other, int option) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (option != 0) Enable(fd, SOL_SOCKET, option);
  Show(what, bind(fd, other.name(), other.size));
  return fd;
}

void SharePorts() {
  Bound port(SOCK_STREAM);
  BindLike("bound but not listening", port, 0);
  close(port.fd);
  const int first = BindLike("first", port, SO_REUSEPORT);
  Show("listen", listen(first, 9));
  const int second = BindLike("second", port, SO_REUSEPORT);
  Show("listen", listen(second, 9));
  BindLike("without the option", port, SO_REUSEADDR);
  close(first);
  Show("connect",
       connect(socket(AF_INET, SOCK_STREAM, 0), port.name(), port.size));
  Show("second accepts", accept(second, nullptr, nullptr) >= 0);
}

void TimeWait() {
  for (const int option : {0, SO_REUSEADDR}) {
    Bound port(SOCK_STREAM);
    close(port.fd);
    const int listener = BindLike("listener", port, option);
    listen(listener, 1);
    const int client = socket(AF_INET, SOCK_STREAM, 0);
    Show("connect", connect(client, port.name(), port.size));
    close(accept(listener, nullptr, nullptr));
    close(listener);
    Await(client, POLLIN);
    close(client);
    usleep(5000);
    BindLike("in TIME_WAIT", port, 0);
    BindLike("in TIME_WAIT, with SO_REUSEADDR", port, SO_REUSEADDR);
  }
}

void StreamOptionsAndFlags() {
  const Connected c;
  Show("state", SocketOption(c.client, IPPROTO_TCP, TCP_INFO) & 0xff);
  const int on = 1;
  Show("option of UDP",
       setsockopt(c.client, IPPROTO_UDP, UDP_GRO, &on, sizeof on));
  Enable(c.client, SOL_SOCKET, SO_RCVBUF, 50'000);
  Show("buffer", SocketOption(c.client, SOL_SOCKET, SO_RCVBUF));
  Show("write", write(c.client, "abcd", 4));
  Await(c.server, POLLIN);
  char bytes[8] = {};
  Show("error queue", recv(c.server, bytes, 7, MSG_ERRQUEUE));
  Show("discard", recv(c.server, bytes, 2, MSG_TRUNC));
  Show(bytes, recv(c.server, bytes, 7, 0));
}

void DatagramOptions() {
  Bound udp(SOCK_DGRAM);
  Enable(udp.fd, IPPROTO_UDP, UDP_SEGMENT, 100);
  Enable(udp.fd, IPPROTO_IP, IP_PKTINFO);
  char bytes[250] = {};
  Show("segments", sendto(udp.fd, bytes, 250, 0, udp.name(), udp.size));
  Await(udp.fd, POLLIN);
  int waiting = 0;
  ioctl(udp.fd, FIONREAD, &waiting);
  Show("next datagram", waiting);
  iovec all{bytes, sizeof bytes};
  alignas(cmsghdr) char control[64];
  msghdr message{nullptr, 0, &all, 1, control, sizeof control, 0};
  for (int i = 0; i < 3; ++i) Show("segment", recvmsg(udp.fd, &message, 0));
  in_pktinfo info;
  std::memcpy(&info, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof info);
  Show(inet_ntoa(info.ipi_addr), info.ipi_ifindex);
}

void SeveralMessages(int from, int to) {
  char sent[] = "abc", got[3][4] = {};
  iovec parts[3];
  mmsghdr messages[3] = {};
  for (std::size_t i = 0; i < 3; ++i) {
    parts[i] = {sent, i + 1};
    messages[i].msg_hdr = {nullptr, 0, &parts[i], 1, nullptr, 0, 0};
  }
  Show("sendmmsg", sendmmsg(from, messages, 3, 0));
  for (std::size_t i = 0; i < 3; ++i) parts[i] = {got[i], 3};
  Show("recvmmsg", recvmmsg(to, messages, 3, 0, nullptr));
  for (std::size_t i = 0; i < 3; ++i) Show(got[i], messages[i].msg_len);
  Show("none left", recvmmsg(to, messages, 3, MSG_DONTWAIT, nullptr));
}

}  // namespace

void SocketOptions() {
  ConnectAgain();
  SharePorts();
  TimeWait();
  StreamOptionsAndFlags();
  DatagramOptions();
  Bound a(SOCK_DGRAM);
  Bound b(SOCK_DGRAM);
  Show("connect", connect(a.fd, b.name(), b.size));
  SeveralMessages(a.fd, b.fd);
  int pair[2];
  socketpair(AF_UNIX, SOCK_DGRAM, 0, pair);
  SeveralMessages(pair[0], pair[1]);
}

void Sockets() {
  ConnectAndRefuse();
  ExchangeAndClose();
  Reset();
  const Connected tcp;
  SendMuch(tcp.client, tcp.server);
  int pair[2];
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
  SendMuch(pair[0], pair[1]);
  FillAndDrain();
  Datagrams();
  LookUp();
}

}  // namespace wringer::guest_programs
