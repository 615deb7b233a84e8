#include "sim/cli/check/model_command.h"

#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"
#include "reports/models/line_model.h"
#include "sim/cli/load.h"
#include "sim/linux/python_client.h"

namespace wringer::cli {

ModelCommand::ModelCommand(const std::string& command) {
  std::error_code error;
  directory_ = std::filesystem::temp_directory_path(error) / "wringer-XXXXXX";
  std::string script = command;
  if (::mkdtemp(directory_.data()) == nullptr) {
    directory_.clear();
  } else if (sim::WriteFile(
                 absl::StrCat(directory_, "/", sim::guest::kPythonClientName),
                 sim::guest::kPythonClientText)
                 .ok()) {
    script = "export PYTHONPATH=\"$1${PYTHONPATH:+:$PYTHONPATH}\"; " + command;
  }
  program_ = std::make_unique<posix::LineProgram>(
      posix::Subprocess{.argv = {"/bin/sh", "-c", script, "sh", directory_}});
}

ModelCommand::~ModelCommand() {
  program_.reset();
  std::error_code error;
  if (!directory_.empty()) std::filesystem::remove_all(directory_, error);
}

absl::StatusOr<std::unique_ptr<reports::UserModel>> ModelCommand::Connect() {
  return reports::ConnectLineModel(
      [this](Slice request) -> absl::StatusOr<std::string> {
        constexpr int kTimeoutMs = 60'000;
        constexpr std::size_t kShownBytes = 300;
        auto response = program_->Ask(std::string(request), kTimeoutMs);
        if (response) return *std::move(response);
        return absl::InvalidArgumentError(absl::StrCat(
            "the model exited, or printed nothing for 60 s, after the request ",
            reports::PrintableText(request.substr(0, kShownBytes))));
      });
}

}  // namespace wringer::cli
