// Starting commands, and their standard input and output.
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

// Longer output without a newline is divided, so that memory stays bounded.
constexpr std::size_t kMaxOutputLineBytes = 16 << 20;

// The bytes never enter the pipe, so a guest never waits for its output.
class OutputPipe final : public VirtualFile {
 public:
  OutputPipe(Kernel* kernel, const Command& command, bool is_stderr)
      : kernel_(*kernel), command_(command), is_stderr_(is_stderr) {}

  Outcome Write(Thread& thread, OpenFile&, const IoTransfer& from) override {
    const std::string bytes = from.Gather(thread, 0, from.size);
    if (bytes.empty() && from.size > 0) return -EFAULT;
    kernel_.shared_state().audit.AddBytesToDigest(bytes);
    thread.call.wrote_output = true;
    written_at_ = kernel_.runtime()->busy_until();
    for (const char byte : bytes) {
      if (byte != '\n') line_ += byte;
      if (byte == '\n' || line_.size() == kMaxOutputLineBytes) EndLine();
    }
    return std::int64_t(bytes.size());
  }

  void OnClosed(bool) override {
    if (!line_.empty()) EndLine();
  }

  bool IsLogOutput() const override { return true; }

 private:
  void EndLine() {
    kernel_.shared_state().on_line({.command = command_,
                                    .at = written_at_,
                                    .is_stderr = is_stderr_,
                                    .text = std::exchange(line_, {})});
  }

  Kernel& kernel_;
  const Command command_;
  const bool is_stderr_;
  std::string line_;
  Nanos written_at_ = 0;  // of the last byte
};

// A regular file, because the libraries that write it call ftruncate and
// fchmod. An object ends with its last brace, since some writers omit the
// newline.
class RecordFile final : public VirtualFile {
 public:
  Outcome Read(Thread&, OpenFile&, const IoTransfer&) override { return 0; }

  Outcome Write(Thread& thread, OpenFile&, const IoTransfer& from) override {
    const std::string bytes = from.Gather(thread, 0, from.size);
    if (bytes.empty() && from.size > 0) return -EFAULT;
    Kernel& kernel = thread.kernel;
    kernel.shared_state().audit.AddBytesToDigest(bytes);
    PartialJsonObject& object = by_process_[thread.process.id];
    for (const char byte : bytes) {
      if (!object.Add(byte)) continue;
      kernel.shared_state().on_record(
          {.command = thread.process.ancestor_command,
           .at = kernel.runtime()->busy_until(),
           .text = std::exchange(object, {}).text});
    }
    if (object.text.empty()) by_process_.erase(thread.process.id);
    return std::int64_t(bytes.size());
  }

 private:
  struct PartialJsonObject {
    // Returns true if the byte completes the object. No string has a newline,
    // so one within a string ends a malformed object.
    bool Add(char byte) {
      if (text.empty() && byte != '{') return false;
      text += byte;
      if (in_string && byte == '\n') return true;
      if (!std::exchange(escaped, false)) {
        escaped = in_string && byte == '\\';
        if (byte == '"') in_string = !in_string;
        if (!in_string) depth += (byte == '{') - (byte == '}');
      }
      return depth == 0 || text.size() == kMaxOutputLineBytes;
    }

    std::string text;
    int depth = 0;
    bool in_string = false;
    bool escaped = false;
  };

  std::map<int, PartialJsonObject> by_process_;
};

std::string FindInPath(const Sandbox& sandbox, const std::string& name,
                       const std::vector<std::string>& environment) {
  if (name.contains('/')) return name;
  for (Slice variable : environment) {
    if (!absl::ConsumePrefix(&variable, "PATH=")) continue;
    for (const Slice directory : absl::StrSplit(variable, ':')) {
      const std::string path = absl::StrCat(directory, "/", name);
      const std::optional<struct stat> file = sandbox.Stat(path);
      if (file && S_ISREG(file->st_mode) && (file->st_mode & 0111) != 0)
        return path;
    }
  }
  return name;
}

}  // namespace

absl::Status Kernel::Launch(const Command& command,
                            const std::vector<std::string>& arguments,
                            const std::vector<std::string>& environment) {
  const std::string program =
      FindInPath(*sandbox_, arguments.front(), environment);
  WR_ASSIGN_OR_RETURN(Sandbox::Shell shell,
                      sandbox_->StartShell(program, arguments, environment));
  Process& process = AddProcess(shell.tracee, nullptr).process;
  process.program = program.substr(program.rfind('/') + 1);
  process.exec_target = program;
  process.command = command;
  process.ancestor_command = command;
  process.is_server =
      command.role == Command::Role::kMain && data_directory_ != nullptr;
  virtual_files_.AddPipe(std::move(shell.output),
                         std::make_unique<OutputPipe>(this, command, false));
  virtual_files_.AddPipe(std::move(shell.errors),
                         std::make_unique<OutputPipe>(this, command, true));
  CommandInput& input = inputs_[command.id];
  input.writer = std::move(shell.input);
  input.reader = std::move(shell.input_reader);
  return absl::OkStatus();
}

void Kernel::KillCommand(CommandId command) {
  // The death of one process can kill others, so search again each time.
  while (true) {
    const auto found = std::ranges::find_if(processes_, [&](const auto& one) {
      return one->ancestor_command.id == command;
    });
    if (found == processes_.end()) return;
    Signal(**found, SIGKILL);
  }
}

absl::Status Kernel::OpenRecordFile() {
  Descriptor file =
      sandbox_->Open(kRecordFile, O_RDONLY | O_CREAT | O_EXCL, 0600);
  if (!file.valid() || ::fchmod(file.get(), 0666) != 0) {
    return absl::ErrnoToStatus(errno, kRecordFile);
  }
  virtual_files_.AddRegular(std::move(file), std::make_unique<RecordFile>());
  return absl::OkStatus();
}

void Kernel::WriteInput(CommandId command, Slice bytes, bool close) {
  const auto found = inputs_.find(command);
  if (found == inputs_.end() || found->second.close_when_drained) return;
  found->second.pending_bytes.append(bytes.data(), bytes.size());
  found->second.close_when_drained = close;
  ScheduleTurn();
}

void Kernel::WritePendingInputs() {
  for (auto& [command, input] : inputs_) {
    if (!input.writer.valid()) continue;
    if (!input.pending_bytes.empty()) {
      const ssize_t n = ::write(input.writer.get(), input.pending_bytes.data(),
                                input.pending_bytes.size());
      if (n > 0) input.pending_bytes.erase(0, std::size_t(n));
    }
    if (input.close_when_drained && input.pending_bytes.empty())
      input.writer = {};
  }
}

}  // namespace wringer::sim::guest
