#include "engine/server/deploy/local_state.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/settings/shell_quoted.h"

namespace wringer::deploy {
namespace {

std::string ServedMarkerPath(const Request& request) {
  return request.spec.folder + "/served";
}

// This file is beside the directory, because `rescue` and `restore` rename the
// directory.
std::string UnfinishedMarkerPath(const Request& request) {
  return request.spec.folder + ".unfinished";
}

}  // namespace

// The lock is a socket with an abstract name. A lock file would not work,
// because the deployment's directory may not exist yet or may be renamed.
bool LockDeployment(const std::string& folder) {
  std::error_code error;
  const std::string path =
      std::filesystem::weakly_canonical(folder + "/x", error);
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  std::snprintf(address.sun_path + 1, sizeof address.sun_path - 1,
                "wringer-deploy-%u", Crc32c(error ? folder : path));
  const int lock = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  return ::bind(lock, reinterpret_cast<sockaddr*>(&address), sizeof address) ==
             0 ||
         errno != EADDRINUSE;
}

void RecordServed(const Request& request, const NodeState& state) {
  if (!state.has_served && !state.is_serving()) return;
  if (posix::ReadFile(ServedMarkerPath(request)).ok()) return;
  // An error is ignored, because the next command tries again.
  posix::ReplaceFile(ServedMarkerPath(request), "yes\n").IgnoreError();
}

std::optional<Refusal> CheckNeverServed(const Request& request) {
  if (!posix::ReadFile(ServedMarkerPath(request)).ok()) return {};
  return Refusal{
      "this cluster has served before, but no node has data now",
      absl::StrCat(request.spec.hosts.empty()
                       ? ""
                       : "check deployment.hosts and their order, or ",
                   "recover the node directories, or restore a backup. To "
                   "create an empty "
                   "cluster, remove ",
                   ServedMarkerPath(request))};
}

absl::Status RecordUnfinished(const Request& request,
                              const std::vector<std::string>& backups,
                              const std::optional<std::string>& former) {
  WR_RETURN_IF_ERROR(posix::MakeDurableDir(
      std::filesystem::path(request.spec.folder).parent_path()));
  std::string words;
  for (const std::string& backup : backups) words += " " + ShellQuoted(backup);
  if (former) words += "\n" + *former;
  return posix::ReplaceFile(UnfinishedMarkerPath(request), words);
}

std::optional<std::string> RecordedOldDir(const Request& request) {
  const std::string note =
      posix::ReadFile(UnfinishedMarkerPath(request)).value_or("");
  const std::size_t line = note.find('\n');
  if (line == std::string::npos) return {};
  return note.substr(line + 1);
}

void RecordFinished(const Request& request) {
  const std::filesystem::path note =
      std::filesystem::absolute(UnfinishedMarkerPath(request));
  std::remove(note.c_str());
  // If a power loss brought the note back, it would advise to repeat the
  // command, which loses all later writes.
  posix::SyncPath(note.parent_path()).IgnoreError();
}

bool IsRescuing(const Request& request) {
  return posix::ReadFile(UnfinishedMarkerPath(request))
      .value_or("none")
      .empty();
}

bool RejectWhileUnfinished(const Request& request) {
  const absl::StatusOr<std::string> backups =
      posix::ReadFile(UnfinishedMarkerPath(request));
  if (!backups.ok()) return false;
  const std::optional<std::string> former = RecordedOldDir(request);
  request.PrintError(
      "a `rescue` or `restore` of this cluster has not finished",
      absl::StrCat("to finish it, and lose all writes since then: ",
                   request.CommandFor("down"), "; ",
                   request.CommandFor(backups->empty() ? "rescue" : "restore"),
                   backups->substr(0, backups->find('\n')),
                   ". To keep the cluster as it is, remove ",
                   UnfinishedMarkerPath(request),
                   former ? "; but its data may be incomplete" : "",
                   former && !former->empty()
                       ? ", and the previous data is in " + *former
                       : ""));
  return true;
}

}  // namespace wringer::deploy
