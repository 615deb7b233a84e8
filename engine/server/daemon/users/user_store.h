// Keeps the users of the cluster (user_list.h) in the log of the first data
// group, and knows the newest list.
//
// A node learns of a new list from its replica, or earlier from the reports of
// other nodes (monitor/report.h). So a replica that is behind, or a witness,
// does not admit a deleted user. The file `users` has the newest list for the
// next start.
//
// The users of node.toml are valid while there is no list: in a leaderless
// cluster, and until the log has a format with users. They become the first
// list. After that, a node applies only what changes in its own node.toml, so
// an old file brings no user back. The file `users-declared` has the users of
// node.toml that the node has last applied.
#ifndef WR_ENGINE_SERVER_DAEMON_USERS_USER_STORE_H_
#define WR_ENGINE_SERVER_DAEMON_USERS_USER_STORE_H_

#include <functional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/posix/world.h"
#include "engine/replica/replica.h"
#include "engine/server/daemon/users/user_list.h"
#include "engine/server/gateway/cluster.h"

namespace wringer::daemon {

class UserStore {
 public:
  // `replica` is that of the first data group. All pointers must outlive the
  // store. `on_change` is called when EffectiveUsers() may have changed; it
  // must not yield.
  UserStore(std::string dir, posix::World* world, replica::Replica* replica,
            gateway::Cluster* cluster, std::function<void()> on_change);

  // Reads the files, and starts a fiber that follows the log. `declared` are
  // the users of node.toml. Fails if a file cannot be read or written.
  absl::Status Start(gateway::Users declared);
  // Call when node.toml has changed. Does not yield.
  void SetDeclared(gateway::Users declared);
  // Takes a list that another node has sent, if it is newer. Does not yield.
  void AdoptIfNewer(Slice text);

  // Applies `edit` to the newest users and commits them; repeats that if
  // another change comes first. `edit` may yield, and returns an error or "".
  // Returns the error for a Redis client, or "". Blocks the calling fiber.
  std::string Change(absl::FunctionRef<std::string(gateway::Users*)> edit);

  // Writes the files now instead of waiting for the background fiber. May
  // yield.
  void SaveFiles();

  // The users who may log in now.
  gateway::Users EffectiveUsers() const { return EffectiveList().users; }
  const UserList& list() const { return list_; }

 private:
  // list_, with the changes of node.toml that are not committed yet.
  UserList EffectiveList() const;
  bool HasUnappliedChanges() const {
    return applied_declared_text_ != DeclaredText();
  }
  std::string DeclaredText() const;
  bool LogHasUsers() const;
  void Run();
  void ReadLog();
  // Takes the list in a value of the log.
  void AdoptFromLog(Slice value);
  void AdoptList(UserList list);
  // Writes `next` with the next version. Returns kAborted if the log has a
  // newer list, kUnavailable if nothing was written, and kUnknown if that is
  // not known.
  absl::Status Commit(UserList next);
  // Writes the file if `*saved`, its contents, differs from `text`.
  void Save(Slice name, std::string text, std::string* saved);

  const std::string dir_;
  posix::World* const world_;
  replica::Replica* const replica_;
  gateway::Cluster* const cluster_;
  const std::function<void()> on_change_;
  env::Mutex save_mutex_;
  gateway::Users declared_;
  // The last DeclaredText() that was applied.
  std::string applied_declared_text_;
  UserList list_;
  std::uint64_t logged_version_ = 0;  // of the list that this replica has
  LogPosition last_read_position_;    // where the replica was at ReadLog
  std::string saved_list_;
  std::string saved_applied_;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_USERS_USER_STORE_H_
