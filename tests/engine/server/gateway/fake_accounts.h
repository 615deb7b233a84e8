// Accounts without hashing: the password of each user is its name.
#ifndef WR_TESTS_ENGINE_SERVER_GATEWAY_FAKE_ACCOUNTS_H_
#define WR_TESTS_ENGINE_SERVER_GATEWAY_FAKE_ACCOUNTS_H_

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "engine/server/gateway/commands/accounts.h"
#include "engine/server/gateway/users/user.h"

namespace wringer::gateway {

// DefaultUsers(), and users with these rules and their name as password.
inline Users UsersWith(const StringMap<std::string>& rules) {
  Users users = DefaultUsers();
  for (const auto& [name, words] : rules) {
    User& user = users[name] = {.enabled = true, .hashes = {name}};
    for (const Slice rule : absl::StrSplit(words, ' ')) {
      EXPECT_EQ(ApplyRule(rule, &user), "");
    }
  }
  return users;
}

class FakeAccounts final : public Accounts {
 public:
  bool TryCheckImmediately(Login* login) override {
    login->matched_hash = login->password;
    return !slow;
  }
  void Check(std::shared_ptr<Login>, Waiter* waiter) override {
    waiting = waiter;
  }
  void SetUser(std::string, std::vector<std::string>, Waiter* waiter) override {
    waiting = waiter;
  }
  void DeleteUsers(std::vector<std::string>, Waiter* waiter) override {
    waiting = waiter;
  }

  bool slow = false;          // logins wait
  Waiter* waiting = nullptr;  // the test must finish it
};

}  // namespace wringer::gateway

#endif  // WR_TESTS_ENGINE_SERVER_GATEWAY_FAKE_ACCOUNTS_H_
