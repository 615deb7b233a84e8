// Starting commands, and their standard input and output.
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "engine/base/status_macros.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

// Longer output without a newline is divided, so that memory stays bounded.
constexpr std::size_t kLongestLine = 16 << 20;

// The bytes never enter the pipe, so a guest never waits for its output.
class OutputPipe final : public VirtualFile {
 public:
  OutputPipe(Kernel* kernel, const Command& command, bool is_stderr)
      : kernel_(*kernel), command_(command), is_stderr_(is_stderr) {}

  Outcome Write(Thread& thread, OpenFile&, const Transfer& from) override {
    const std::string bytes = from.Gather(thread, 0, from.size);
    if (bytes.empty() && from.size > 0) return -EFAULT;
    kernel_.run().audit.AddBytes(bytes);
    for (const char byte : bytes) {
      if (byte != '\n') line_ += byte;
      if (byte == '\n' || line_.size() == kLongestLine) EndLine();
    }
    return std::int64_t(bytes.size());
  }

  void OnClosed(bool) override {
    if (!line_.empty()) EndLine();
  }

 private:
  void EndLine() {
    kernel_.run().on_line({.command = command_,
                           .at = kernel_.runtime()->busy_until(),
                           .is_stderr = is_stderr_,
                           .text = std::exchange(line_, {})});
  }

  Kernel& kernel_;
  const Command command_;
  const bool is_stderr_;
  std::string line_;
};

}  // namespace

absl::Status Kernel::Launch(const Command& command, const std::string& text,
                            const std::vector<std::string>& environment) {
  WR_ASSIGN_OR_RETURN(Sandbox::Shell shell,
                      sandbox_->StartShell(text, environment));
  Process& process = AddProcess(shell.tracee, nullptr).process;
  process.program = "sh";
  process.command = command;
  process.is_server = command.role == Command::Role::kMain && data_ != nullptr;
  files_.AddPipe(std::move(shell.output),
                 std::make_unique<OutputPipe>(this, command, false));
  files_.AddPipe(std::move(shell.errors),
                 std::make_unique<OutputPipe>(this, command, true));
  Input& input = inputs_[command.id];
  input.writer = std::move(shell.input);
  input.reader = std::move(shell.input_reader);
  return absl::OkStatus();
}

void Kernel::WriteInput(CommandId command, Slice bytes, bool close) {
  const auto found = inputs_.find(command);
  if (found == inputs_.end() || found->second.closes) return;
  found->second.waiting.append(bytes.data(), bytes.size());
  found->second.closes = close;
  ScheduleTurn();
}

void Kernel::FeedInputs() {
  for (auto& [command, input] : inputs_) {
    if (!input.writer.valid()) continue;
    if (!input.waiting.empty()) {
      const ssize_t n = ::write(input.writer.get(), input.waiting.data(),
                                input.waiting.size());
      if (n > 0) input.waiting.erase(0, std::size_t(n));
    }
    if (input.closes && input.waiting.empty()) input.writer = {};
  }
}

}  // namespace wringer::sim::guest
