#include "engine/server/deploy/node_state.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <istream>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/posix/address.h"
#include "engine/posix/small_files.h"
#include "engine/posix/subprocess.h"
#include "engine/server/deploy/processes.h"

namespace wringer::deploy {
namespace {

using posix::Fd;

// A node on a busy machine may need a second for a response.
constexpr int kResponseTimeoutSeconds = 3;

// Returns an invalid Fd if no process listens at the address.
Fd Connect(const sockaddr* address, socklen_t size) {
  Fd fd(::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval patience{.tv_sec = kResponseTimeoutSeconds, .tv_usec = 0};
  ::setsockopt(fd.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  ::setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  if (::connect(fd.get(), address, size) != 0) return Fd(-1);
  return fd;
}

Fd ConnectToSocketFile(const std::string& folder) {
  // A Unix socket address holds only 107 bytes, and the path may be longer. So
  // refer to the directory by its file descriptor.
  const Fd place = posix::OpenFile(folder, O_RDONLY | O_DIRECTORY);
  if (!place.ok()) return Fd(-1);
  const std::string path =
      absl::StrCat("/proc/self/fd/", place.get(), "/admin.sock");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return Connect(reinterpret_cast<const sockaddr*>(&address), sizeof address);
}

// Sends `request`. Returns what arrives until the connection ends, the time is
// over, or, if `one_line`, a line is complete.
std::string SendAndReceive(const Fd& fd, Slice request, bool one_line) {
  std::string answer;
  if (::send(fd.get(), request.data(), request.size(), MSG_NOSIGNAL) !=
      ssize_t(request.size())) {
    return answer;
  }
  std::array<char, 4096> buffer{};
  while (!one_line || !absl::StrContains(answer, "\r\n")) {
    const ssize_t n = ::recv(fd.get(), buffer.data(), buffer.size(), 0);
    if (n <= 0) break;
    answer.append(buffer.data(), std::size_t(n));
  }
  return answer;
}

// Returns the body of the HTTP response, or "" on a timeout. Returns nullopt if
// no process listens at "host:port".
std::optional<std::string> FetchMetrics(Slice host_and_port) {
  const auto address = posix::ResolveAddress(host_and_port);
  if (!address.ok()) return {};
  const Fd fd = Connect(posix::AsSockaddr(*address), address->size);
  if (!fd.ok()) return {};
  const std::string answer =
      SendAndReceive(fd, "GET /metrics HTTP/1.0\r\n\r\n", /*one_line=*/false);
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

// An import fails if the node does not respond for this long.
constexpr int kImportTimeoutMs = 10'000;

// Passes complete lines to `on_reply`. True once the last reply has arrived.
bool TakeLines(std::string* replies,
               const std::function<void(Slice reply)>& on_reply) {
  std::size_t at = 0;
  for (std::size_t end = replies->find("\r\n"); end != std::string::npos;
       end = replies->find("\r\n", at)) {
    const Slice line = Slice(*replies).substr(at, end - at);
    // Only the ECHO that SendCommands sends last has such a reply.
    if (line[0] == '$') return true;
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

// True if `pid` is a wringerd that runs in the directory.
bool IsDaemonInDir(int pid, const std::string& folder) {
  const absl::StatusOr<std::string> command =
      posix::ReadFile(absl::StrCat("/proc/", pid, "/cmdline"));
  if (!command.ok() || !absl::StrContains(*command, "wringerd")) return false;
  // After a reboot, another node may have got the same process id.
  namespace fs = std::filesystem;
  std::error_code error;
  fs::directory_iterator file(absl::StrCat("/proc/", pid, "/fd"), error);
  for (; !error && file != fs::directory_iterator(); file.increment(error)) {
    const fs::path path = fs::read_symlink(*file, error);
    if (path.filename() == "lock" || path.filename() == "lock (deleted)") {
      return fs::equivalent(path.parent_path(), folder, error) || error;
    }
  }
  return true;
}

// True if the wringerd `pid` uses the directory. Waits for one that is exiting.
bool UsesDataDir(int pid, const std::string& folder) {
  // Call IsDaemonInDir before IsExiting. If the process begins to exit between
  // the two calls, IsExiting still notices it.
  const bool runs = IsDaemonInDir(pid, folder);
  if (!IsExiting(pid)) return runs;
  return !WaitUntil(kResponseTimeoutSeconds, [pid] { return !IsExiting(pid); });
}

// When the node last noted a committed entry: the latest modification time of
// the files whose names end with "committed".
std::int64_t CommitHintTime(const std::string& folder) {
  std::int64_t newest = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end;
       !error && at != end; at.increment(error)) {
    struct stat info{};
    if (at->path().native().ends_with("committed") &&
        ::stat(at->path().c_str(), &info) == 0) {
      newest = std::max<std::int64_t>(newest, info.st_mtime);
    }
  }
  return newest;
}

}  // namespace

std::uint64_t NodeState::SumMetricsWithPrefix(Slice begin) const {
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

std::optional<std::uint64_t> NodeState::ToleranceIn(Slice group) const {
  const auto found =
      metrics.find(absl::StrCat("failure_tolerance{group=\"", group, "\"}"));
  if (found == metrics.end()) return std::nullopt;
  return found->second;
}

StringMap<std::string> NodeState::ProblemsIn(Slice group) const {
  StringMap<std::string> problems;
  for (const auto& [metric, value] : metrics) {
    // member_problem{group="2",node="n2",problem="disk_hangs"}
    const std::vector<std::string> parts = absl::StrSplit(metric, '"');
    if (parts.size() == 7 && parts[0] == "member_problem{group=" &&
        parts[1] == group) {
      problems[parts[3]] = parts[5];
    }
  }
  return problems;
}

bool NodeState::ReachesAllExcept(Slice except) const {
  const std::string own = absl::StrCat("peer_up{node=\"", except, "\"}");
  for (const auto& [metric, value] : metrics) {
    if (absl::StartsWith(metric, "peer_up{") && metric != own && value == 0) {
      return false;
    }
  }
  return true;
}

bool ForEachLeader(
    const std::vector<NodeState>& states,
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

std::string SendAdminCommand(const std::string& folder, Slice request) {
  const std::string reply =
      SendAndReceive(ConnectToSocketFile(folder), absl::StrCat(request, "\r\n"),
                     /*one_line=*/true);
  return std::string(absl::StripSuffix(reply, "\r\n"));
}

absl::Status SendCommands(const std::string& folder, std::istream& in,
                          const std::function<void(Slice reply)>& on_reply) {
  constexpr std::size_t kPiece = 256 << 10;
  // Sent last; its reply marks the end of all replies.
  constexpr Slice kLast = "ECHO end-of-file\r\n";
  const Fd fd = ConnectToSocketFile(folder);
  std::string out;
  std::string replies;
  std::array<char, 4096> buffer{};
  bool open = fd.ok() && in.good();
  bool done = false;
  while (open && !done) {
    if (out.empty() && in.good()) {
      out.resize(kPiece);
      in.read(out.data(), std::streamsize(out.size()));
      out.resize(std::size_t(in.gcount()));
      if (!in.good()) absl::StrAppend(&out, kLast);
    }
    pollfd ready{.fd = fd.get(), .events = POLLIN, .revents = 0};
    if (!out.empty()) ready.events |= POLLOUT;
    open = ::poll(&ready, 1, kImportTimeoutMs) > 0;
    if (open && (ready.revents & POLLOUT) != 0) {
      const ssize_t n =
          ::send(fd.get(), out.data(), out.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (n > 0) out.erase(0, std::size_t(n));
    }
    if (open && (ready.revents & ~POLLOUT) != 0) {
      const ssize_t n = ::recv(fd.get(), buffer.data(), buffer.size(), 0);
      open = n > 0;
      if (open) replies.append(buffer.data(), std::size_t(n));
    }
    done = TakeLines(&replies, on_reply);
  }
  if (done) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the node in ", folder, " is not responding"));
}

int PidOf(const std::string& folder) {
  // Do not take the lock to test it: a node that is starting would then fail to
  // get it.
  const std::string lock = posix::ReadFile(folder + "/lock").value_or("");
  int pid = 0;
  if (absl::SimpleAtoi(lock, &pid) && UsesDataDir(pid, folder)) return pid;
  // Someone may have removed or replaced that file. A node locks its directory
  // too, and the kernel lists all locks: "1: FLOCK ADVISORY WRITE PID
  // 08:01:INODE".
  struct stat info{};
  if (::stat(folder.c_str(), &info) != 0) return 0;
  const std::string locks = posix::ReadFile("/proc/locks").value_or("");
  for (const Slice line : absl::StrSplit(locks, '\n')) {
    const std::vector<Slice> words =
        absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (words.size() > 5 &&
        absl::EndsWith(words[5], absl::StrCat(":", info.st_ino)) &&
        absl::SimpleAtoi(words[4], &pid) && UsesDataDir(pid, folder)) {
      return pid;
    }
  }
  return 0;
}

NodeState InspectNode(const std::string& binary, const std::string& folder,
                      const std::string& metrics) {
  NodeState state;
  // A directory with a log counts as formatted, even if its node.id is missing.
  if (::access((folder + "/node.id").c_str(), F_OK) != 0 &&
      ::access((folder + "/g2/log").c_str(), F_OK) != 0) {
    return state;
  }
  const posix::ProcessResult shown =
      posix::RunProgram({.argv = {binary, "show", "--data", folder}});
  state.formatted = true;
  state.lacks_certificate = ::access((folder + "/ca.pem").c_str(), F_OK) != 0;
  for (const Slice line : absl::StrSplit(shown.stdout_text, '\n')) {
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    const Slice key = absl::StripAsciiWhitespace(parts.first);
    const Slice value = absl::StripPrefix(
        absl::StripSuffix(absl::StripAsciiWhitespace(parts.second), "\""),
        "\"");
    if (key == "node") state.name = std::string(value);
    if (key == "cluster") state.cluster = std::string(value);
    if (key == "diverged") state.diverged_groups = std::string(value);
    if (key == "served") state.has_served = value == "true";
  }
  state.commit_hint_time = CommitHintTime(folder);
  state.importing = ::access((folder + "/importing").c_str(), F_OK) == 0;
  state.is_empty_replacement = state.commit_hint_time == 0 &&
                               ::access((folder + "/lost").c_str(), F_OK) == 0;
  const std::optional<daemon::NodeFile> options = ReadOptions(folder);
  // If node.toml is corrupt, use the defaults: `wringer deploy up` rewrites it.
  state.options = options.value_or(daemon::NodeFile());
  state.pid = PidOf(folder);
  if (state.pid == 0) return state;
  // Prefer the address in node.toml, because the deployment file may have
  // changed since the node was started.
  const std::optional<std::string> text =
      FetchMetrics(options ? options->listen.metrics : metrics);
  ReadMetrics(text.value_or(""), &state);
  state.hangs = text.has_value() && state.metrics.empty();
  return state;
}

}  // namespace wringer::deploy
