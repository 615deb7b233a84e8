#include "sim/crashcheck/program/saved_case.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/crashcheck/program/work_directory.h"
#include "sim/linux/tracer/directory_mirror.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/state_directory.h"

namespace wringer::sim {
namespace {

// An archive can choose neither the inode nor the birth time of a directory.
std::string DirectoryIdentity(const std::string& directory) {
  struct statx status{};
  ::statx(AT_FDCWD, directory.c_str(), 0, STATX_INO | STATX_BTIME, &status);
  return absl::StrCat(status.stx_ino, " ", status.stx_btime.tv_sec, " ",
                      status.stx_btime.tv_nsec);
}

}  // namespace

absl::StatusOr<DurableImage> ReadState(const std::string& directory) {
  Recording recording;
  TracedDirectoryMirror mirror(directory, &recording);
  WR_RETURN_IF_ERROR(mirror.Import());
  WR_ASSIGN_OR_RETURN(const auto replay,
                      Replay::Start(recording, "ext4-ordered"));
  WR_RETURN_IF_ERROR(replay->RunUntil(recording.operations.size()));
  return WithModificationTimes(recording, recording.operations.size(),
                               replay->disk().VisibleImage());
}

absl::Status SaveCase(const SavedCase& saved, Slice readme,
                      const std::string& directory) {
  std::error_code error;
  const std::string state = directory + "/state";
  if (!std::filesystem::create_directories(state, error)) {
    return absl::UnavailableError(absl::StrCat("cannot create ", state));
  }
  WR_RETURN_IF_ERROR(WriteState(saved.state, state));
  WR_RETURN_IF_ERROR(WriteText(directory + "/acks", saved.acknowledgements));
  WR_RETURN_IF_ERROR(WriteText(directory + "/verify", saved.verify_command));
  WR_RETURN_IF_ERROR(WriteText(directory + "/from", saved.user_directory));
  WR_RETURN_IF_ERROR(
      WriteText(directory + "/limit", absl::StrCat(saved.timeout_seconds)));
  WR_RETURN_IF_ERROR(
      WriteText(directory + "/network", saved.host_network ? "host" : "own"));
  WR_RETURN_IF_ERROR(
      WriteText(directory + "/origin", DirectoryIdentity(directory)));
  return WriteText(directory + "/README.txt", readme);
}

bool IsSavedCase(const std::string& directory) {
  std::error_code error;
  return std::filesystem::is_directory(directory + "/state", error) &&
         std::filesystem::is_regular_file(directory + "/verify", error);
}

bool WasSavedHere(const std::string& directory) {
  return ReadText(directory + "/origin") == DirectoryIdentity(directory);
}

absl::StatusOr<SavedCase> LoadCase(const std::string& directory) {
  if (!IsSavedCase(directory)) {
    return absl::NotFoundError(
        absl::StrCat("no saved crash state in ", directory,
                     ": expected a directory `state` and a file `verify`"));
  }
  WR_ASSIGN_OR_RETURN(DurableImage state, ReadState(directory + "/state"));
  SavedCase saved{std::move(state), ReadText(directory + "/acks"),
                  ReadText(directory + "/verify"),
                  ReadText(directory + "/from")};
  // A case that an older version saved lacks these two files.
  int seconds = 0;
  if (absl::SimpleAtoi(ReadText(directory + "/limit"), &seconds)) {
    saved.timeout_seconds = seconds;
  }
  saved.host_network =
      absl::StartsWith(ReadText(directory + "/network"), "host");
  return saved;
}

absl::StatusOr<CheckOutcome> RunCase(const SavedCase& saved) {
  WR_ASSIGN_OR_RETURN(const std::unique_ptr<WorkDirectory> home,
                      WorkDirectory::Make());
  VerifierOptions options;
  options.command = saved.verify_command;
  options.work_directory = home->path();
  options.environment = home->Environment(saved.user_directory);
  options.timeout_seconds = saved.timeout_seconds;
  options.host_network = saved.host_network;
  return Verifier(options).Check(saved.state, saved.acknowledgements);
}

absl::StatusOr<int> OpenShellInCase(const SavedCase& saved) {
  WR_ASSIGN_OR_RETURN(const std::unique_ptr<WorkDirectory> home,
                      WorkDirectory::Make());
  WR_RETURN_IF_ERROR(WriteState(saved.state, home->directory()));
  WR_RETURN_IF_ERROR(WriteText(home->acks(), saved.acknowledgements));
  const char* shell = std::getenv("SHELL");
  const pid_t child = ::fork();
  if (child == 0) {
    for (const auto& [name, value] : home->Environment(saved.user_directory)) {
      ::setenv(name.c_str(), value.c_str(), 1);
    }
    if (::chdir(home->directory().c_str()) != 0) ::_exit(126);
    const std::string program = shell == nullptr ? "/bin/sh" : shell;
    ::execl(program.c_str(), program.c_str(), nullptr);
    ::_exit(127);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

}  // namespace wringer::sim
