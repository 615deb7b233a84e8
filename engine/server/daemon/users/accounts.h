// Checks the passwords of clients, and executes ACL SETUSER and ACL DELUSER.
//
// A hash is expensive, so one is computed at a time, on another thread. The
// node remembers a keyed digest of each password that was right, and answers
// later logins with it at once.
//
// Logins from one host as one user form a queue. A wrong password is answered
// after a pause, which doubles from 0.1 s to 1 s. The whole queue waits
// meanwhile, also a login with the right password. Otherwise an attacker could
// open many connections, and treat the lack of a quick response as a refusal.
#ifndef WR_ENGINE_SERVER_DAEMON_USERS_ACCOUNTS_H_
#define WR_ENGINE_SERVER_DAEMON_USERS_ACCOUNTS_H_

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/posix/world.h"
#include "engine/server/daemon/users/user_store.h"
#include "engine/server/gateway/commands/accounts.h"
#include "engine/server/gateway/gateway.h"

namespace wringer::daemon {

class Accounts final : public gateway::Accounts {
 public:
  // What the node knows about the users on other nodes.
  struct PeerUserState {
    // False just after the start, while they may have newer users.
    std::function<bool()> knows_users;
    // True if all that can be reached have the users of this node.
    std::function<bool()> users_are_propagated;
  };

  // All pointers must outlive this object.
  Accounts(posix::World* world, gateway::Gateway* gateway, UserStore* store,
           PeerUserState peers);

  bool TryCheckImmediately(gateway::Login* login) override;
  void Check(std::shared_ptr<gateway::Login> login,
             gateway::Waiter* waiter) override;
  void SetUser(std::string name, std::vector<std::string> rules,
               gateway::Waiter* waiter) override;
  void DeleteUsers(std::vector<std::string> names,
                   gateway::Waiter* waiter) override;

 private:
  struct LoginSource {
    std::deque<std::pair<std::shared_ptr<gateway::Login>, gateway::Waiter*>>
        queue;
    Nanos backoff = 0;  // after the last failure
    Nanos failed_at = 0;
  };

  // The name of the user for logs. A name that does not exist may be a
  // password, so all unknown names are logged as one.
  std::string NameOf(const gateway::Login& login) const;
  std::string SourceOf(const gateway::Login& login) const;
  // The hashes of the user; none if it does not exist or is switched off.
  std::vector<std::string> HashesOf(const gateway::Login& login) const;
  // Sets the result of `login` if its password was right before.
  bool CheckCachedPassword(gateway::Login* login) const;
  // The following functions block the calling fiber.
  void ProcessLoginQueue(const std::string& name);
  void Verify(gateway::Login* login);
  void RecordFailedLogin(const gateway::Login& login, LoginSource* source);
  std::string HashOnWorkerThread(absl::FunctionRef<std::string()> hash);
  std::string ApplyAclRule(const std::string& rule, gateway::User* user);
  // Commits the edit. Returns the error as a reply, or "" after waiting a
  // moment for the other nodes to learn of it.
  std::string CommitUserChange(
      absl::FunctionRef<std::string(gateway::Users*)> edit);

  posix::World* const world_;
  gateway::Gateway* const gateway_;
  UserStore* const store_;
  const PeerUserState peers_;
  const std::string hmac_key_;  // random, for the digests in verified_digests_
  env::Mutex hashing_mutex_;
  StringMap<std::string> verified_digests_;  // hash -> digest of its password
  StringMap<LoginSource> sources_;  // those with a queue or a recent failure
  Nanos next_log_at_ = 0;           // limits the log to one failure a second
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_USERS_ACCOUNTS_H_
