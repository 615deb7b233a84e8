#include "engine/deploy/node_state.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/deploy/processes.h"
#include "engine/deploy/program.h"
#include "engine/posix/small_files.h"

namespace wringer::deploy {
namespace {

// A node on a busy machine may need a second for an answer.
constexpr int kPatienceSeconds = 3;

void SetPatience(int fd) {
  const timeval patience{.tv_sec = kPatienceSeconds, .tv_usec = 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
}

// Connects to admin.sock in `folder`; -1 if no process listens there.
int ConnectToSocketFile(const std::string& folder) {
  // A Unix socket address holds only 107 bytes, and the path may be longer. So
  // refer to the folder by its file descriptor.
  const int place = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (place < 0) return -1;
  const std::string path = absl::StrCat("/proc/self/fd/", place, "/admin.sock");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  SetPatience(fd);
  if (fd >= 0 && ::connect(fd, reinterpret_cast<const sockaddr*>(&address),
                           sizeof address) != 0) {
    ::close(fd);
    fd = -1;
  }
  ::close(place);
  return fd;
}

// Connects to "host:port"; -1 if no process listens there.
int Connect(Slice address) {
  const std::size_t colon = address.rfind(':');
  if (colon == Slice::npos) return -1;
  const std::string host(
      absl::StripPrefix(absl::StripSuffix(address.substr(0, colon), "]"), "["));
  const std::string port(address.substr(colon + 1));
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return -1;
  int fd = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  SetPatience(fd);
  if (fd >= 0 && ::connect(fd, found->ai_addr, found->ai_addrlen) != 0) {
    ::close(fd);
    fd = -1;
  }
  ::freeaddrinfo(found);
  return fd;
}

// Returns the body of the HTTP response, or "" on a timeout. Sets `*accepted`
// to true if the connection was accepted.
std::string Fetch(Slice address, Slice path, bool* accepted) {
  const int fd = Connect(address);
  *accepted = fd >= 0;
  if (fd < 0) return {};
  const std::string request = absl::StrCat("GET ", path, " HTTP/1.0\r\n\r\n");
  std::string answer;
  if (::send(fd, request.data(), request.size(), MSG_NOSIGNAL) ==
      ssize_t(request.size())) {
    std::array<char, 4096> buffer{};
    for (ssize_t n = 1; n > 0;) {
      n = ::recv(fd, buffer.data(), buffer.size(), 0);
      if (n > 0) answer.append(buffer.data(), std::size_t(n));
    }
  }
  ::close(fd);
  const std::size_t body = answer.find("\r\n\r\n");
  return body == std::string::npos ? "" : answer.substr(body + 4);
}

void ReadMetrics(Slice text, NodeState* state) {
  for (const Slice line : absl::StrSplit(text, '\n')) {
    const std::size_t space = line.rfind(' ');
    std::uint64_t value = 0;
    if (space == Slice::npos || !absl::StartsWith(line, "wringer_") ||
        !absl::SimpleAtoi(line.substr(space + 1), &value)) {
      continue;
    }
    const Slice name = absl::StripPrefix(line.substr(0, space), "wringer_");
    state->metrics[std::string(name)] = value;
  }
}

// An import fails if the node does not answer for this long.
constexpr int kImportPatienceMs = 10'000;

// Passes complete lines to `on_reply`. True once the last reply has arrived.
bool TakeLines(std::string* replies,
               const std::function<void(Slice reply)>& on_reply) {
  std::size_t at = 0;
  for (std::size_t end = replies->find("\r\n"); end != std::string::npos;
       end = replies->find("\r\n", at)) {
    const Slice line = Slice(*replies).substr(at, end - at);
    if (line[0] == '$') return true;  // only ECHO has such a reply
    on_reply(line);
    at = end + 2;
  }
  replies->erase(0, at);
  return false;
}

// True if `pid` is a wringerd that was killed or has begun to exit, and may
// still have open files. The kernel frees the memory of a process, and with it
// the command line, before it releases the locks and ports.
bool IsExiting(int pid) {
  const std::string proc = absl::StrCat("/proc/", pid);
  const std::string status = posix::ReadFile(proc + "/status").value_or("");
  const auto field = [&status](Slice name) {
    for (Slice line : absl::StrSplit(status, '\n')) {
      if (absl::ConsumePrefix(&line, name)) return line;
    }
    return Slice();
  };
  if (!absl::StrContains(field("Name:\t"), "wringerd")) return false;
  // A zombie has exited, but its parent has not reaped it yet.
  const bool zombie = absl::StartsWith(field("State:\t"), "Z");
  if (zombie && field("Threads:\t") == "1") return false;
  std::uint64_t pending = 0;
  const bool killed = absl::SimpleHexAtoi(field("ShdPnd:\t"), &pending) &&
                      (pending >> (SIGKILL - 1) & 1) != 0;
  return killed || posix::ReadFile(proc + "/cmdline").value_or("").empty();
}

// True if `pid` is a wringerd that runs in the folder.
bool RunsIn(int pid, const std::string& folder) {
  const absl::StatusOr<std::string> command =
      posix::ReadFile(absl::StrCat("/proc/", pid, "/cmdline"));
  if (!command.ok() || !absl::StrContains(*command, "wringerd")) return false;
  // After a reboot, another node may have got the same process id.
  namespace fs = std::filesystem;
  std::error_code error;
  fs::directory_iterator file(absl::StrCat("/proc/", pid, "/fd"), error);
  for (; !error && file != fs::directory_iterator(); file.increment(error)) {
    if (fs::read_symlink(*file, error).filename() != "lock") continue;
    return fs::equivalent(*file, folder + "/lock", error) || error;
  }
  return true;
}

// Reads the process id and the metrics.
NodeState LookAtProcess(const std::string& folder, const std::string& metrics) {
  NodeState state;
  state.pid = PidOf(folder);
  if (state.pid == 0) return state;
  // Prefer the address in node.toml, because the deployment file may have
  // changed since the node was started.
  const std::optional<daemon::NodeFile> options = ReadOptions(folder);
  bool accepted = false;
  ReadMetrics(
      Fetch(options ? options->listen.metrics : metrics, "/metrics", &accepted),
      &state);
  state.hangs = accepted && state.metrics.empty();
  return state;
}

}  // namespace

std::uint64_t NodeState::Sum(Slice begin) const {
  std::uint64_t sum = 0;
  for (auto at = metrics.lower_bound(std::string(begin));
       at != metrics.end() && absl::StartsWith(at->first, begin); ++at) {
    sum += at->second;
  }
  return sum;
}

std::vector<std::string> NodeState::Groups() const {
  std::vector<std::string> groups;
  for (const auto& [metric, value] : metrics) {
    Slice rest = metric;
    if (!absl::ConsumePrefix(&rest, "leader{group=\"")) continue;
    groups.emplace_back(rest.substr(0, rest.find('"')));
  }
  if (groups.empty()) groups.emplace_back("2");
  return groups;
}

std::string NodeState::RoleOf(Slice node, Slice group) const {
  for (const Slice role : {"voter", "next_voter", "learner", "demoted"}) {
    if (Metric(absl::StrCat("member{group=\"", group, "\",node=\"", node,
                            "\",role=\"", role, "\"}")) == 1) {
      return std::string(role);
    }
  }
  return {};
}

bool NodeState::ReachesAllBut(Slice except) const {
  const std::string own = absl::StrCat("peer_up{node=\"", except, "\"}");
  for (const auto& [metric, value] : metrics) {
    if (absl::StartsWith(metric, "peer_up{") && metric != own && value == 0) {
      return false;
    }
  }
  return true;
}

bool AskLeaders(const std::vector<NodeState>& states,
                absl::FunctionRef<bool(Slice group, std::size_t leader)> done) {
  std::vector<std::string> groups;  // a new node may not know all of them
  for (const NodeState& state : states) {
    std::vector<std::string> known = state.Groups();
    if (known.size() > groups.size()) groups = std::move(known);
  }
  bool all = !groups.empty();
  for (const std::string& group : groups) {
    const auto leader =
        std::find_if(states.begin(), states.end(),
                     [&group](const NodeState& s) { return s.Leads(group); });
    all &= leader != states.end() &&
           done(group, std::size_t(leader - states.begin()));
  }
  return all;
}

std::optional<daemon::NodeFile> ReadOptions(const std::string& folder) {
  const absl::StatusOr<std::string> text =
      posix::ReadFile(folder + "/node.toml");
  daemon::NodeFile options;
  if (!text.ok() || !daemon::ReadNodeFile(*text, "node.toml", &options).ok())
    return {};
  return options;
}

std::string GiveOrder(const std::string& folder, Slice order) {
  const int fd = ConnectToSocketFile(folder);
  if (fd < 0) return {};
  const std::string line = absl::StrCat(order, "\r\n");
  std::string reply;
  if (::send(fd, line.data(), line.size(), MSG_NOSIGNAL) ==
      ssize_t(line.size())) {
    std::array<char, 512> buffer{};
    for (ssize_t n = 1; n > 0 && !absl::StrContains(reply, "\r\n");) {
      n = ::recv(fd, buffer.data(), buffer.size(), 0);
      if (n > 0) reply.append(buffer.data(), std::size_t(n));
    }
  }
  ::close(fd);
  return std::string(absl::StripSuffix(reply, "\r\n"));
}

absl::Status SendCommands(const std::string& folder, const std::string& file,
                          const std::function<void(Slice reply)>& on_reply) {
  constexpr std::size_t kPiece = 256 << 10;
  // Sent last; its reply marks the end of all replies.
  constexpr Slice kLast = "ECHO end-of-file\r\n";
  std::ifstream in(file, std::ios::binary);
  const int fd = ConnectToSocketFile(folder);
  std::string out;
  std::string replies;
  std::array<char, 4096> buffer{};
  bool open = fd >= 0 && in.good();
  bool done = false;
  while (open && !done) {
    if (out.empty() && in.good()) {
      out.resize(kPiece);
      in.read(out.data(), std::streamsize(out.size()));
      out.resize(std::size_t(in.gcount()));
      if (!in.good()) absl::StrAppend(&out, kLast);
    }
    pollfd ready{.fd = fd, .events = POLLIN, .revents = 0};
    if (!out.empty()) ready.events |= POLLOUT;
    open = ::poll(&ready, 1, kImportPatienceMs) > 0;
    if (open && (ready.revents & POLLOUT) != 0) {
      const ssize_t n =
          ::send(fd, out.data(), out.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (n > 0) out.erase(0, std::size_t(n));
    }
    if (open && (ready.revents & ~POLLOUT) != 0) {
      const ssize_t n = ::recv(fd, buffer.data(), buffer.size(), 0);
      open = n > 0;
      if (open) replies.append(buffer.data(), std::size_t(n));
    }
    done = TakeLines(&replies, on_reply);
  }
  if (fd >= 0) ::close(fd);
  if (done) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the node in ", folder, " does not answer"));
}

int PidOf(const std::string& folder) {
  // Do not take the lock to test it: a node that is starting would then fail to
  // get it.
  const absl::StatusOr<std::string> lock = posix::ReadFile(folder + "/lock");
  int pid = 0;
  if (!lock.ok() || !absl::SimpleAtoi(*lock, &pid)) return 0;
  // The order matters: the process may begin to exit between the two calls.
  const bool runs = RunsIn(pid, folder);
  if (!IsExiting(pid)) return runs ? pid : 0;
  return WaitUntil(kPatienceSeconds, [pid] { return !IsExiting(pid); }) ? 0
                                                                        : pid;
}

NodeState LookAt(const std::string& binary, const std::string& folder,
                 const std::string& metrics) {
  NodeState state;
  if (::access((folder + "/node.id").c_str(), F_OK) != 0) return state;
  const Ended shown = RunProgram({.words = {binary, "show", "--data", folder},
                                  .folder = "",
                                  .capture = true});
  state.formatted = true;
  state.uncertified = ::access((folder + "/ca.pem").c_str(), F_OK) != 0;
  for (const Slice line : absl::StrSplit(shown.out, '\n')) {
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    const Slice value = absl::StripAsciiWhitespace(parts.second);
    if (absl::StartsWith(parts.first, "node")) {
      state.name =
          std::string(absl::StripPrefix(absl::StripSuffix(value, "\""), "\""));
    }
    if (absl::StartsWith(parts.first, "served")) state.served = value == "true";
  }
  // If the file is damaged, use the defaults: `up` writes the file again.
  state.options = ReadOptions(folder).value_or(daemon::NodeFile());
  NodeState process = LookAtProcess(folder, metrics);
  state.pid = process.pid;
  state.hangs = process.hangs;
  state.metrics = std::move(process.metrics);
  return state;
}

}  // namespace wringer::deploy
