// Runs tasks on other machines.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/posix/subprocess.h"
#include "engine/server/deploy/tasks.h"
#include "engine/settings/shell_quoted.h"

namespace wringer::deploy {
namespace {

constexpr int kExitCommandNotFound = 127;
constexpr int kExitSshFailed = 255;

std::string Destination(const std::string& host) {
  return absl::StrContains(host, ':') ? absl::StrCat("ssh://", host) : host;
}

// The socket of a shared connection. Passwords and keys pass through it, and
// ssh does not check its owner, so it must be in a private directory.
std::string ControlPath() {
  const std::string folder = absl::StrCat("/tmp/wringer-ssh-", ::getuid());
  ::mkdir(folder.c_str(), 0700);
  struct stat info{};
  const bool is_private = ::lstat(folder.c_str(), &info) == 0 &&
                          info.st_uid == ::getuid() &&
                          info.st_mode == (S_IFDIR | 0700);
  return is_private ? folder + "/%C" : "none";
}

// Without a terminal, ssh cannot ask for a password: the machine must accept a
// key. Tasks share one connection, which ends if the machine does not answer
// for 15 s.
std::vector<std::string> SshCommandLine(const std::string& host,
                                        const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) {
    absl::StrAppend(&line, line.empty() ? "" : " ", ShellQuoted(word));
  }
  std::vector<std::string> ssh = {"ssh"};
  for (const std::string& option : std::vector<std::string>{
           "BatchMode=yes", "ConnectTimeout=5", "ServerAliveInterval=5",
           "ServerAliveCountMax=3", "ControlMaster=auto", "ControlPersist=30",
           "ControlPath=" + ControlPath()}) {
    ssh.insert(ssh.end(), {"-o", option});
  }
  ssh.insert(ssh.end(), {Destination(host), line});
  return ssh;
}

absl::StatusOr<std::string> ResultOf(const std::string& host,
                                     const posix::ProcessResult& ended) {
  if (ended.ok()) return ended.stdout_text;
  if (ended.exit_code == kExitSshFailed) {
    return absl::UnavailableError(absl::StrCat(
        "ssh cannot reach ", host, ": try `ssh ", Destination(host), " true`"));
  }
  if (ended.exit_code == kExitCommandNotFound) {
    return absl::FailedPreconditionError(
        absl::StrCat("`wringer` not found on ", host,
                     ": install the package there, and check the PATH"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      host, ": ", absl::StripTrailingAsciiWhitespace(ended.stdout_text)));
}

std::vector<std::string> TaskCommandLine(
    const std::vector<std::string>& words) {
  std::vector<std::string> line = {"wringer", "deploy", "task"};
  line.insert(line.end(), words.begin(), words.end());
  return line;
}

}  // namespace

absl::StatusOr<std::string> DoTaskOn(const std::string& host,
                                     const std::vector<std::string>& words,
                                     const std::string& input,
                                     const std::string& binary) {
  if (host.empty()) return DoTask(words, input, binary);
  return ResultOf(
      host,
      posix::RunProgram({.argv = SshCommandLine(host, TaskCommandLine(words)),
                         .stdin_text = input,
                         .stdin_file = "/dev/null"}));
}

absl::Status Fetch(const std::string& host, const std::string& from,
                   const std::string& to) {
  return ResultOf(host, posix::RunProgram(
                            {.argv = SshCommandLine(host, {"cat", "--", from}),
                             .capture_stdout = false,
                             .stdin_file = "/dev/null",
                             .stdout_file = to}))
      .status();
}

}  // namespace wringer::deploy
