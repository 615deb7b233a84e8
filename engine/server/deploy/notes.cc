#include "engine/server/deploy/notes.h"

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

std::string ServedPath(const Order& order) {
  return order.spec.folder + "/served";
}

// This file is beside the folder, because `rescue` and `restore` rename the
// folder.
std::string UnfinishedPath(const Order& order) {
  return order.spec.folder + ".unfinished";
}

}  // namespace

// The lock is a socket with an abstract name. A lock file would not work,
// because the deployment's folder may not exist yet or may be renamed.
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

void NoteServed(const Order& order, const NodeState& state) {
  if (!state.served && !state.serves()) return;
  if (posix::ReadFile(ServedPath(order)).ok()) return;
  // An error is ignored, because the next command tries again.
  posix::ReplaceFile(ServedPath(order), "yes\n").IgnoreError();
}

std::optional<Refusal> CheckNeverServed(const Order& order) {
  if (!posix::ReadFile(ServedPath(order)).ok()) return {};
  return Refusal{
      "this cluster has served before, but no node has data now",
      absl::StrCat(order.spec.hosts.empty()
                       ? ""
                       : "check deployment.hosts and their order, or ",
                   "bring the folders of the nodes back, or restore a backup. "
                   "To begin an empty "
                   "cluster, remove ",
                   ServedPath(order))};
}

absl::Status NoteUnfinished(const Order& order,
                            const std::vector<std::string>& backups,
                            const std::optional<std::string>& former) {
  WR_RETURN_IF_ERROR(posix::MakeDurableFolder(
      std::filesystem::path(order.spec.folder).parent_path()));
  std::string words;
  for (const std::string& backup : backups) words += " " + ShellQuoted(backup);
  if (former) words += "\n" + *former;
  return posix::ReplaceFile(UnfinishedPath(order), words);
}

std::optional<std::string> NotedFormer(const Order& order) {
  const std::string note = posix::ReadFile(UnfinishedPath(order)).value_or("");
  const std::size_t line = note.find('\n');
  if (line == std::string::npos) return {};
  return note.substr(line + 1);
}

void NoteFinished(const Order& order) {
  const std::filesystem::path note =
      std::filesystem::absolute(UnfinishedPath(order));
  std::remove(note.c_str());
  // If a power loss brought the note back, it would advise to repeat the
  // command, which loses all later writes.
  posix::SyncPath(note.parent_path()).IgnoreError();
}

bool IsRescuing(const Order& order) {
  return posix::ReadFile(UnfinishedPath(order)).value_or("none").empty();
}

bool ComplainAboutUnfinished(const Order& order) {
  const absl::StatusOr<std::string> backups =
      posix::ReadFile(UnfinishedPath(order));
  if (!backups.ok()) return false;
  const std::optional<std::string> former = NotedFormer(order);
  order.Complain(
      "a `rescue` or `restore` of this cluster has not finished",
      absl::StrCat(
          "to finish it, and lose all writes since then: ",
          order.CommandFor("down"), "; ",
          order.CommandFor(backups->empty() ? "rescue" : "restore"),
          backups->substr(0, backups->find('\n')),
          ". To keep the cluster as it is, remove ", UnfinishedPath(order),
          former ? "; but its data may be incomplete" : "",
          former && !former->empty() ? ", and the former data are in " + *former
                                     : ""));
  return true;
}

}  // namespace wringer::deploy
