// The model of `wringer check --model-command`, which runs on the host.
#ifndef WR_SIM_CLI_CHECK_MODEL_COMMAND_H_
#define WR_SIM_CLI_CHECK_MODEL_COMMAND_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/posix/subprocess.h"
#include "reports/models/user_model.h"

namespace wringer::cli {

class ModelCommand {
 public:
  // Starts the shell command, with wringer_client.py on its PYTHONPATH.
  explicit ModelCommand(const std::string& command);
  ~ModelCommand();
  ModelCommand(const ModelCommand&) = delete;
  ModelCommand& operator=(const ModelCommand&) = delete;

  // Blocks until the program has responded. The result needs this object.
  absl::StatusOr<std::unique_ptr<reports::UserModel>> Connect();

 private:
  std::string directory_;  // temporary; empty if it could not be made
  std::unique_ptr<posix::LineProgram> program_;
};

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CHECK_MODEL_COMMAND_H_
