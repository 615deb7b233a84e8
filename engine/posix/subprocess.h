// Runs another program and waits for it.
#ifndef WR_ENGINE_POSIX_SUBPROCESS_H_
#define WR_ENGINE_POSIX_SUBPROCESS_H_

#include <optional>
#include <string>
#include <vector>

namespace wringer::posix {

struct Subprocess {
  std::vector<std::string> argv;  // the program is searched on PATH
  std::string working_dir{};      // working directory; empty: the current one
  bool capture_stdout = true;  // return stdout in the result; else inherit it
  // The program's stdin: the text `stdin_text`, or the file `stdin_file`. If
  // both are empty, stdin is inherited.
  std::string stdin_text{};
  std::string stdin_file{};
  std::string stdout_file{};  // gets stdout, if that is not captured
};

struct ProcessResult {
  // The exit code, or 128 + signal. -1, 126 or 127 if it could not be started.
  int exit_code = -1;
  std::string stdout_text;  // stdout, if captured
  bool ok() const { return exit_code == 0; }
};

ProcessResult RunProgram(const Subprocess& program);

// A program that answers each line on its stdin with one on its stdout.
class LineProgram {
 public:
  explicit LineProgram(const Subprocess& program);
  // Kills the program and its descendants.
  ~LineProgram();
  LineProgram(const LineProgram&) = delete;
  LineProgram& operator=(const LineProgram&) = delete;

  // Blocks. Returns nothing if the program has ended, or is silent for
  // `timeout_ms`. Neither line has its newline.
  std::optional<std::string> Ask(std::string line, int timeout_ms);

 private:
  int pid_ = -1;
  int socket_ = -1;
  std::string unread_;
};

// Replaces this process by the program (exec), with `out` as stdout unless it
// is negative. Call it in the child after fork().
[[noreturn]] void ExecProgram(const Subprocess& program, int out);

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_SUBPROCESS_H_
