// What the gateway needs from its process to check passwords and to change
// users. Both take time, so a connection waits for them.
#ifndef WR_ENGINE_SERVER_GATEWAY_COMMANDS_ACCOUNTS_H_
#define WR_ENGINE_SERVER_GATEWAY_COMMANDS_ACCOUNTS_H_

#include <memory>
#include <string>
#include <vector>

#include "engine/server/gateway/task.h"

namespace wringer::gateway {

struct Login {
  std::string user;
  std::string password;
  std::string address;  // of the client
  // The result: the user's hash that the password matches; "" if there is none.
  std::string matched_hash{};
};

// A connection that waits for Accounts. Call Finish exactly once, also if the
// client has gone, but not within the call that has passed this object.
class Waiter final : public Task {
 public:
  explicit Waiter(TaskOwner* owner) : Task(owner) {}
  using Task::abandoned;
  using Task::Finish;
};

// None of these functions yields.
class Accounts {
 public:
  virtual ~Accounts() = default;
  // Returns true if `login` has its result already.
  virtual bool TryCheckImmediately(Login* login) = 0;
  // Sets the result of `login` later, and then finishes `waiter` with "".
  virtual void Check(std::shared_ptr<Login> login, Waiter* waiter) = 0;
  // These finish `waiter` with the reply to ACL SETUSER or ACL DELUSER.
  virtual void SetUser(std::string name, std::vector<std::string> rules,
                       Waiter* waiter) = 0;
  virtual void DeleteUsers(std::vector<std::string> names, Waiter* waiter) = 0;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_COMMANDS_ACCOUNTS_H_
