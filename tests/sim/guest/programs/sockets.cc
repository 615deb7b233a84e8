// TCP, UDP and Unix sockets within one machine.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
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

#include "tests/sim/guest/programs/programs.h"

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

}  // namespace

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
