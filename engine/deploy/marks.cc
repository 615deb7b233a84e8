#include "engine/deploy/marks.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/posix/small_files.h"

namespace wringer::deploy {
namespace {

std::string ServedPath(const Order& order) {
  return order.spec.folder + "/served";
}

// Beside the folder, because those commands rename the folder.
std::string UnfinishedPath(const Order& order) {
  return order.spec.folder + ".unfinished";
}

}  // namespace

// The lock is a socket with an abstract name. Unlike a file it needs no folder,
// which may not exist yet or may be renamed.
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
  if (!state.served || order.spec.hosts.empty()) return;
  if (posix::ReadFile(ServedPath(order)).ok()) return;
  // The next command tries again.
  posix::ReplaceFile(ServedPath(order), "yes\n").IgnoreError();
}

std::optional<Refusal> CheckNeverServed(const Order& order) {
  if (!posix::ReadFile(ServedPath(order)).ok()) return {};
  return Refusal{"this cluster has served, but no node is found with data",
                 "check deployment.hosts and their order. To begin an empty "
                 "cluster, remove " +
                     ServedPath(order)};
}

absl::Status NoteUnfinished(const Order& order, const std::string& command) {
  std::error_code error;  // ignored: ReplaceFile reports a missing folder
  if (command.empty()) {
    std::filesystem::remove(UnfinishedPath(order), error);
    return absl::OkStatus();
  }
  std::filesystem::create_directories(
      std::filesystem::path(order.spec.folder).parent_path(), error);
  return posix::ReplaceFile(UnfinishedPath(order), command);
}

std::string Unfinished(const Order& order) {
  return posix::ReadFile(UnfinishedPath(order)).value_or("");
}

bool ComplainAboutUnfinished(const Order& order) {
  const std::string command = Unfinished(order);
  if (command.empty()) return false;
  order.Complain(
      "the data of this cluster is being replaced, and that is not complete",
      absl::StrCat("to go on: ", order.CommandFor("down"), "; ", order.program,
                   " deploy ", command, ". To give up, remove ",
                   UnfinishedPath(order)));
  return true;
}

}  // namespace wringer::deploy
