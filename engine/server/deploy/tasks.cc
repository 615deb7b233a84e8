#include "engine/server/deploy/tasks.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/posix/address.h"
#include "engine/posix/small_files.h"
#include "engine/posix/subprocess.h"
#include "engine/server/deploy/processes.h"
#include "engine/server/hex.h"

namespace wringer::deploy {
namespace {

namespace fs = std::filesystem;

constexpr int kStopSeconds = 30;
// A node that was killed a moment ago may still have its ports.
constexpr int kPortReleaseWaitSeconds = 3;
constexpr int kBackupSeconds = 24 * 3600;

struct Task {
  std::string folder;               // first argument after the task's name
  std::vector<std::string> others;  // further words
  const std::string& input;
  const std::string& binary;

  Slice Word(std::size_t i) const {
    return i < others.size() ? Slice(others[i]) : Slice();
  }
  static absl::Status Run(const std::vector<std::string>& words) {
    const posix::ProcessResult ended = posix::RunProgram({.argv = words});
    if (ended.ok()) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat(words.front(), " ", words[1],
                                               " failed: ", ended.stdout_text));
  }
};
using Result = absl::StatusOr<std::string>;

std::string LogPath(const std::string& folder) { return folder + "/log.txt"; }

Result Inspect(const Task& task) {
  return EncodeState(
      InspectNode(task.binary, task.folder, std::string(task.Word(0))));
}

// The node's systemd unit. The Debian package installs the unit template.
absl::StatusOr<std::string> SystemdUnitOf(const std::string& folder) {
  const posix::ProcessResult ended =
      posix::RunProgram({.argv = {"systemd-escape", "--path",
                                  "--template=wringerd@.service", folder}});
  if (ended.ok()) {
    return std::string(absl::StripTrailingAsciiWhitespace(ended.stdout_text));
  }
  return absl::UnavailableError("systemd is not running on this machine");
}

// The node's log file; under systemd, only the last line of its log.
absl::StatusOr<std::string> EndOfLog(const Task& task) {
  if (task.Word(0) != "systemd") return posix::ReadFile(LogPath(task.folder));
  WR_ASSIGN_OR_RETURN(const std::string unit, SystemdUnitOf(task.folder));
  return posix::RunProgram(
             {.argv = {"journalctl", "--quiet", "--output=cat", "--lines=1",
                       "--identifier=wringerd", "--unit=" + unit}})
      .stdout_text;
}

Result LastLogLineTask(const Task& task) {
  const absl::StatusOr<std::string> log = EndOfLog(task);
  if (!log.ok()) return "";
  const Slice text = absl::StripTrailingAsciiWhitespace(*log);
  const std::size_t line = text.rfind('\n');
  return std::string(line == Slice::npos ? text : text.substr(line + 1));
}

// ---- directories ----

constexpr Slice kIdentityFiles[] = {"node.id", "secret"};

Result ClusterIdentity(const Task& task) {
  std::string pattern;
  for (const Slice name : kIdentityFiles) {
    WR_ASSIGN_OR_RETURN(const std::string file,
                        posix::ReadFile(absl::StrCat(task.folder, "/", name)));
    absl::StrAppend(&pattern, absl::BytesToHexString(file), "\n");
  }
  return pattern;
}

// `input` begins with a pattern: node.id and secret of another node. Writes
// these files into `folder`, and returns the rest of `input`.
absl::StatusOr<Slice> CopyClusterIdentity(Slice input,
                                          const std::string& folder) {
  WR_RETURN_IF_ERROR(posix::MakeDurableDir(folder));
  for (const Slice name : kIdentityFiles) {
    const std::size_t end = input.find('\n');
    if (end == Slice::npos) return absl::DataLossError("malformed pattern");
    WR_RETURN_IF_ERROR(posix::ReplaceFile(absl::StrCat(folder, "/", name),
                                          FromHex(input.substr(0, end))));
    input.remove_prefix(end + 1);
  }
  return input;
}

// The input begins with the output of ClusterIdentity(), or with an empty line
// to start a new cluster.
Result Format(const Task& task) {
  const std::string like = task.folder + ".like";
  Slice options = task.input;
  const bool begins = absl::ConsumePrefix(&options, "\n");
  if (!begins) {
    WR_ASSIGN_OR_RETURN(options, CopyClusterIdentity(task.input, like));
  }
  WR_RETURN_IF_ERROR(posix::MakeDurableDir(task.folder));
  // The directory remembers the replication model, so `format` needs the
  // options.
  WR_RETURN_IF_ERROR(posix::ReplaceFile(task.folder + "/node.toml", options));
  std::vector<std::string> words = {task.binary, "format",
                                    "--data",    task.folder,
                                    "--node",    std::string(task.Word(0)),
                                    "--config",  task.folder + "/node.toml"};
  if (!begins) words.insert(words.end(), {"--like", like});
  if (task.Word(1) == "lost") words.push_back("--lost");
  const absl::Status done = Task::Run(words);
  std::error_code error;
  fs::remove_all(like, error);
  WR_RETURN_IF_ERROR(done);
  return "";
}

// Input: the name of each file, and its text in hexadecimal digits.
Result StoreCertificates(const Task& task) {
  for (const Slice line : absl::StrSplit(task.input, '\n', absl::SkipEmpty())) {
    const std::pair<Slice, Slice> parts = absl::StrSplit(line, ' ');
    WR_RETURN_IF_ERROR(posix::ReplaceFile(
        absl::StrCat(task.folder, "/", parts.first), FromHex(parts.second)));
  }
  return "";
}

Result ReadUsersFile(const Task& task) {
  Result text = posix::ReadFile(task.folder + "/users");
  if (absl::IsNotFound(text.status())) return "";
  return text;
}

Result WriteNodeFile(const Task& task) {
  WR_RETURN_IF_ERROR(
      posix::ReplaceFile(task.folder + "/node.toml", task.input));
  const int pid = PidOf(task.folder);
  if (pid != 0) ::kill(pid, SIGHUP);
  return "";
}

Result RenameDirAside(const Task& task) {
  std::error_code error;
  if (!fs::exists(task.folder, error)) {
    // An interrupted command may have renamed the target of a link.
    const std::string target = fs::path(task.folder).parent_path() /
                               fs::read_symlink(task.folder, error);
    if (!error &&
        fs::exists(absl::StrCat(target, ".", task.Word(0), "-1"), error)) {
      WR_RETURN_IF_ERROR(posix::MakeDurableDir(target));
    }
    return "";
  }
  // A link usually leads to a data disk. The new data must be there too.
  const bool link = fs::is_symlink(task.folder, error);
  const std::string from =
      link ? fs::canonical(task.folder, error).string() : task.folder;
  for (int n = 1; n < 1000; ++n) {
    const std::string to = absl::StrCat(from, ".", task.Word(0), "-", n);
    if (fs::exists(to, error)) continue;
    fs::rename(from, to, error);
    if (error) break;
    if (link) WR_RETURN_IF_ERROR(posix::MakeDurableDir(from));
    return to;
  }
  return absl::UnavailableError(
      absl::StrCat("cannot rename ", from, ": ", error.message(),
                   link ? ". Move its contents into a subdirectory, point the "
                          "link there, and retry"
                        : ""));
}

// ---- processes ----

// True if another process listens on the address. Ignores invalid and non-local
// addresses: the node reports those when it starts.
bool IsAddressInUse(Slice text) {
  const absl::StatusOr<posix::Address> address = posix::ResolveAddress(text);
  if (!address.ok()) return false;
  const int fd =
      ::socket(address->storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  // Set SO_REUSEADDR as wringerd does, so that closed connections do not count.
  const int yes = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  const bool taken =
      ::bind(fd, posix::AsSockaddr(*address), address->size) != 0 &&
      errno == EADDRINUSE;
  ::close(fd);
  return taken;
}

std::string FirstAddressInUse(const Task& task) {
  if (IsAddressInUse(task.folder)) return task.folder;  // the first address
  const auto taken = std::find_if(
      task.others.begin(), task.others.end(),
      [](const std::string& address) { return IsAddressInUse(address); });
  return taken == task.others.end() ? "" : *taken;
}

Result AwaitFreePorts(const Task& task) {
  std::string taken;
  WaitUntil(kPortReleaseWaitSeconds, [&] {
    taken = FirstAddressInUse(task);
    return taken.empty();
  });
  return taken;
}

// Starts the program in its own session, so that Ctrl-C in this terminal does
// not reach it. Returns its process id.
absl::StatusOr<int> Spawn(const std::vector<std::string>& words,
                          const std::string& log) {
  std::vector<char*> argv;
  for (const std::string& word : words) {
    argv.push_back(const_cast<char*>(word.c_str()));
  }
  argv.push_back(nullptr);
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t files;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null",
                                     O_RDONLY, 0);
  ::posix_spawn_file_actions_addopen(&files, STDERR_FILENO, log.c_str(),
                                     O_WRONLY | O_CREAT | O_APPEND, 0600);
  ::posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);
  pid_t pid = 0;
  const int error =
      ::posix_spawn(&pid, argv[0], &files, &attributes, argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  if (error == 0) return pid;
  return absl::UnavailableError(
      absl::StrCat("cannot start ", words[0], ": ", std::strerror(error)));
}

Result StartNode(const Task& task) {
  WR_RETURN_IF_ERROR(
      posix::ReplaceFile(task.folder + "/node.toml", task.input));
  if (task.Word(0) != "systemd") {
    WR_ASSIGN_OR_RETURN(const int pid,
                        Spawn({task.binary, "run", "--data", task.folder},
                              LogPath(task.folder)));
    // Other commands see that the node runs only after it has locked its
    // directory.
    WaitUntil(kStopSeconds,
              [&] { return PidOf(task.folder) != 0 || ::kill(pid, 0) != 0; });
    return "";
  }
  WR_ASSIGN_OR_RETURN(const std::string unit, SystemdUnitOf(task.folder));
  WR_RETURN_IF_ERROR(
      Task::Run({"chown", "-R", "wringer:wringer", task.folder}));
  WR_RETURN_IF_ERROR(
      Task::Run({"systemctl", "enable", "--now", unit, "--quiet"}));
  return "";
}

Result StopNode(const Task& task) {
  const int pid = PidOf(task.folder);
  if (task.Word(0) == "systemd") {
    WR_ASSIGN_OR_RETURN(const std::string unit, SystemdUnitOf(task.folder));
    WR_RETURN_IF_ERROR(
        Task::Run({"systemctl", "disable", "--now", unit, "--quiet"}));
  } else if (pid != 0 && ::kill(pid, SIGTERM) != 0 && errno != ESRCH) {
    return absl::PermissionDeniedError(
        absl::StrCat("pid ", pid, ": ", std::strerror(errno)));
  }
  if (pid == 0 ||
      WaitUntil(kStopSeconds, [&] { return PidOf(task.folder) != pid; })) {
    return "";
  }
  return absl::UnavailableError(
      absl::StrCat("the node did not stop within ", kStopSeconds, " s: see ",
                   LogPath(task.folder), ", or stop it with kill -9 ", pid));
}

// ---- data ----

Result RunAdminCommand(const Task& task) {
  return SendAdminCommand(task.folder, task.Word(0));
}

Result AdmitClients(const Task& task) {
  const std::string mark = task.folder + "/importing";
  if (task.Word(0) == "off") {
    WR_RETURN_IF_ERROR(posix::ReplaceFile(mark, ""));
    return "";
  }
  std::error_code error;
  fs::remove(mark, error);
  if (error) return absl::UnavailableError("cannot remove " + mark);
  WR_RETURN_IF_ERROR(posix::SyncPath(task.folder));
  return "";
}

Result ImportFile(const Task& task) {
  std::uint64_t executed = 0;
  std::string error;
  // A remote task connects to the node before it reads its stdin. So if ssh
  // hangs, old commands cannot reach the node after its restart.
  std::ifstream file;
  if (task.input.empty())
    file.open(std::string(task.Word(0)), std::ios::binary);
  std::istringstream text(task.input);
  std::istream& in =
      task.input.empty() ? static_cast<std::istream&>(file) : text;
  WR_RETURN_IF_ERROR(SendCommands(task.folder, in, [&](Slice reply) {
    if (reply[0] != '-') {
      ++executed;
    } else if (error.empty() || (error.starts_with("-TRYAGAIN") &&
                                 !absl::StartsWith(reply, "-WRONGTYPE"))) {
      // Prefer other errors to -TRYAGAIN, which makes the caller retry. But
      // an HSET gets -WRONGTYPE if the DEL before it was not executed.
      error = std::string(reply);
    }
  }));
  if (!error.empty()) return absl::UnavailableError(error);
  return absl::StrCat(executed);
}

Result RemoveBackup(const Task& task) {
  std::error_code error;
  fs::remove_all(task.folder + "/backup", error);
  return "";
}

Result BackUpNode(const Task& task) {
  const std::string folder = task.folder + "/backup";
  std::error_code error;
  RemoveBackup(task).IgnoreError();  // left by an interrupted command
  const std::string answer = SendAdminCommand(
      task.folder, absl::StrCat("GROUP BACKUP ", task.Word(0)));
  if (answer != "+OK") return absl::FailedPreconditionError(answer);
  const bool done = WaitUntil(kBackupSeconds, [&] {
    return fs::exists(folder + "/backup.toml", error) ||
           fs::exists(folder + "/failed", error) || PidOf(task.folder) == 0;
  });
  if (done && fs::exists(folder + "/backup.toml", error)) return "";
  const absl::StatusOr<std::string> why = posix::ReadFile(folder + "/failed");
  return absl::UnavailableError(why.ok() ? *why : "the node exited");
}

Result ExportNode(const Task& task) {
  const std::string file = task.folder + "/saved.resp";
  std::error_code error;
  fs::remove(file, error);  // left by an interrupted command
  const posix::ProcessResult ended =
      posix::RunProgram({.argv = {task.binary, "export", "--data", task.folder,
                                  "--to", file, "--retire"}});
  // An incomplete export has a summary too, although its exit code is not 0.
  if (ended.stdout_text.starts_with("keys = ")) return ended.stdout_text;
  return absl::UnavailableError("its data cannot be read");  // see stderr
}

constexpr std::pair<Slice, Result (*)(const Task&)> kTasks[] = {
    {"look", Inspect},
    {"why", LastLogLineTask},
    {"format", Format},
    {"pattern", ClusterIdentity},
    {"certify", StoreCertificates},
    {"write", WriteNodeFile},
    {"ports", AwaitFreePorts},
    {"start", StartNode},
    {"stop", StopNode},
    {"order", RunAdminCommand},
    {"import", ImportFile},
    {"backup", BackUpNode},
    {"export", ExportNode},
    {"move", RenameDirAside},
    {"fetched", RemoveBackup},
    {"clients", AdmitClients},
    {"users", ReadUsersFile}};

}  // namespace

absl::StatusOr<std::string> DoTask(const std::vector<std::string>& words,
                                   const std::string& input,
                                   const std::string& binary) {
  for (const auto& [name, run] : kTasks) {
    if (words.size() < 2 || words[0] != name) continue;
    return run({.folder = words[1],
                .others = {words.begin() + 2, words.end()},
                .input = input,
                .binary = binary});
  }
  return absl::InvalidArgumentError("no such task: is this an older version?");
}

std::string EncodeFileLine(Slice name, Slice text) {
  return absl::StrCat(name, " ", absl::BytesToHexString(text), "\n");
}

std::string EncodeState(const NodeState& state) {
  std::string text = absl::StrCat(
      "formatted ", int{state.formatted}, "\nname ", state.name, "\nserved ",
      int{state.has_served}, "\npid ", state.pid, "\nhangs ", int{state.hangs},
      "\nuncertified ", int{state.lacks_certificate}, "\ncluster ",
      state.cluster, "\ndiverged ", state.diverged_groups, "\nnoted_at ",
      state.commit_hint_time, "\nimporting ", int{state.importing}, "\nempty ",
      int{state.is_empty_replacement}, "\n");
  for (const auto& [name, value] : state.metrics) {
    absl::StrAppend(&text, "metric ", name, " ", value, "\n");
  }
  return absl::StrCat(text, "options\n", daemon::NodeFileText(state.options));
}

NodeState DecodeState(Slice text) {
  NodeState state;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size() - 1);
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(text.substr(0, end), absl::MaxSplits(' ', 1));
    text.remove_prefix(end + 1);
    const auto& [key, value] = parts;
    if (key == "formatted") state.formatted = value == "1";
    if (key == "name") state.name = std::string(value);
    if (key == "cluster") state.cluster = std::string(value);
    if (key == "diverged") state.diverged_groups = std::string(value);
    if (key == "noted_at" &&
        !absl::SimpleAtoi(value, &state.commit_hint_time)) {
      state.commit_hint_time = 0;
    }
    if (key == "served") state.has_served = value == "1";
    if (key == "uncertified") state.lacks_certificate = value == "1";
    if (key == "importing") state.importing = value == "1";
    if (key == "empty") state.is_empty_replacement = value == "1";
    if (key == "hangs") state.hangs = value == "1";
    if (key == "pid" && !absl::SimpleAtoi(value, &state.pid)) state.pid = 0;
    if (key == "metric") {
      const std::size_t space = value.rfind(' ');
      std::uint64_t number = 0;
      if (space != Slice::npos &&
          absl::SimpleAtoi(value.substr(space + 1), &number)) {
        state.metrics[std::string(value.substr(0, space))] = number;
      }
    }
    if (key != "options") continue;
    // A newer version may write options that this one does not know.
    daemon::ReadNodeFile(text, "node.toml", &state.options).IgnoreError();
    break;
  }
  return state;
}

}  // namespace wringer::deploy
