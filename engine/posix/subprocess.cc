#include "engine/posix/subprocess.h"

#include <fcntl.h>
#include <sys/mman.h>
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
