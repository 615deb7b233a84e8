// Users and their permissions, and the rules of Redis's ACL SETUSER that
// describe them:
//
//   on #pbkdf2-sha256:... ~orders:* ~stock:* -@all +@read +@write
//
// There are three permissions: @read, @write and @admin. Patterns of keys are
// prefixes. This file sees only hashes of passwords, and computes none.
#ifndef WR_ENGINE_SERVER_GATEWAY_USERS_USER_H_
#define WR_ENGINE_SERVER_GATEWAY_USERS_USER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::gateway {

struct Permissions {
  bool can_read = false;
  bool can_write = false;
  // Users, settings, indexes, other clients; with `can_write` also FLUSHALL.
  bool can_administer = false;
  // The user may use only keys that begin with one of these. {""}: all keys.
  std::vector<std::string> prefixes{};

  static Permissions All() { return {true, true, true, {""}}; }
  bool has_all_keys() const {
    return !prefixes.empty() && prefixes.front().empty();
  }
  bool operator==(const Permissions&) const = default;
};

struct User {
  bool enabled = false;
  bool needs_password = true;
  std::vector<std::string> hashes{};  // each of these passwords is valid
  Permissions permissions{};
  bool operator==(const User&) const = default;
};

using Users = StringMap<User>;  // by name; always has kDefaultUser
inline constexpr char kDefaultUser[] = "default";
// Only the default user, who needs no password and may do everything.
Users DefaultUsers();

// "pbkdf2-sha256:ITERATIONS:SALT:DIGEST" (RFC 8018), with salt and digest in
// hexadecimal digits. Or, as in Redis, only the digest of SHA-256.
struct PasswordHash {
  std::uint32_t iterations = 0;  // 0: plain SHA-256
  std::string salt{};
  std::string digest{};  // 32 bytes
};
std::optional<PasswordHash> ReadHash(Slice text);
std::string HashText(const PasswordHash& hash);

// Returns why the rule is invalid, or "" after applying it. The caller must
// translate `>password` to `#hash`, and `<password` to `!hash`.
std::string ApplyRule(Slice rule, User* user);
// The rules that make a new user equal to `user`: all of them, those for keys,
// and those for commands.
std::string RulesOf(const User& user);
std::string KeyRulesOf(const Permissions& permissions);
std::string CommandRulesOf(const Permissions& permissions);

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_USERS_USER_H_
