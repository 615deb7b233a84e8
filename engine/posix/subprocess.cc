#include "engine/posix/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "engine/base/slice.h"
#include "engine/posix/small_files.h"

namespace wringer::posix {
namespace {

std::string ReadToEnd(int fd) {
  std::string text;
  char buffer[4096];
  for (;;) {
    const ssize_t n = ::read(fd, buffer, sizeof(buffer));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return text;
    text.append(buffer, static_cast<std::size_t>(n));
  }
}

// Returns the descriptor of an in-memory file that contains `text`, or -1.
int MemoryFileWith(Slice text) {
  const int fd = ::memfd_create("input", MFD_CLOEXEC);
  if (fd < 0 || !posix::WriteAll(fd, text, "input").ok()) return -1;
  ::lseek(fd, 0, SEEK_SET);
  return fd;
}

// Redirects the child's stdin and stdout. False if a file cannot be opened.
bool RedirectStdio(const Subprocess& program) {
  int in = STDIN_FILENO;
  if (!program.stdin_text.empty()) {
    in = MemoryFileWith(program.stdin_text);
  } else if (!program.stdin_file.empty()) {
    in = ::open(program.stdin_file.c_str(), O_RDONLY | O_CLOEXEC);
  }
  const int out = program.stdout_file.empty()
                      ? STDOUT_FILENO
                      : ::open(program.stdout_file.c_str(),
                               O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const bool opened = in >= 0 && out >= 0;
  if (opened && in != STDIN_FILENO) ::dup2(in, STDIN_FILENO);
  if (opened && out != STDOUT_FILENO) ::dup2(out, STDOUT_FILENO);
  return opened;
}

}  // namespace

ProcessResult RunProgram(const Subprocess& program) {
  ProcessResult ended;
  int ends[2] = {-1, -1};
  if (program.capture_stdout && ::pipe2(ends, O_CLOEXEC) != 0) return ended;
  std::fflush(nullptr);
  const pid_t pid = ::fork();
  if (pid == 0) {
    if (!RedirectStdio(program)) ::_exit(126);
    ExecProgram(program, ends[1]);
  }
  if (program.capture_stdout) {
    ::close(ends[1]);
    ended.stdout_text = ReadToEnd(ends[0]);
    ::close(ends[0]);
  }
  if (pid < 0) return ended;
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  ended.exit_code =
      WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  return ended;
}

LineProgram::LineProgram(const Subprocess& program) {
  int ends[2] = {-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return;
  std::fflush(nullptr);
  pid_ = ::fork();
  if (pid_ == 0) {
    ::setpgid(0, 0);
    ::dup2(ends[1], STDIN_FILENO);
    ExecProgram(program, ends[1]);
  }
  if (pid_ > 0) ::setpgid(pid_, pid_);
  ::close(ends[1]);
  socket_ = ends[0];
}

LineProgram::~LineProgram() {
  ::close(socket_);
  if (pid_ <= 0) return;
  ::kill(-pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

std::optional<std::string> LineProgram::Ask(std::string line, int timeout_ms) {
  line.push_back('\n');
  for (Slice left = line; !left.empty();) {
    const ssize_t n = ::send(socket_, left.data(), left.size(), MSG_NOSIGNAL);
    if (n <= 0) return std::nullopt;
    left.remove_prefix(std::size_t(n));
  }
  std::size_t end = unread_.find('\n');
  while (end == std::string::npos) {
    pollfd wanted{socket_, POLLIN, 0};
    char buffer[16 << 10];
    if (::poll(&wanted, 1, timeout_ms) <= 0) return std::nullopt;
    const ssize_t n = ::read(socket_, buffer, sizeof(buffer));
    if (n <= 0) return std::nullopt;
    unread_.append(buffer, std::size_t(n));
    end = unread_.find('\n', unread_.size() - std::size_t(n));
  }
  line = unread_.substr(0, end);
  unread_.erase(0, end + 1);
  return line;
}

void ExecProgram(const Subprocess& program, int out) {
  if (!program.working_dir.empty() &&
      ::chdir(program.working_dir.c_str()) != 0) {
    ::_exit(127);
  }
  if (out >= 0) ::dup2(out, STDOUT_FILENO);
  std::vector<char*> argv;
  for (const std::string& word : program.argv) {
    argv.push_back(const_cast<char*>(word.c_str()));
  }
  argv.push_back(nullptr);
  ::execvp(argv[0], argv.data());
  ::_exit(127);
}

}  // namespace wringer::posix
