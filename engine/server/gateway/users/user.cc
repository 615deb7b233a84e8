#include "engine/server/gateway/users/user.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/server/hex.h"

namespace wringer::gateway {
namespace {

constexpr Slice kScheme = "pbkdf2-sha256";
constexpr std::size_t kDigestDigits = 64;
// More iterations would let one login occupy a thread for many seconds.
constexpr std::uint32_t kMaxIterations = 10'000'000;
constexpr Slice kWildcards = "*?[\\";

bool IsHex(Slice text) {
  return text.size() % 2 == 0 && absl::c_all_of(text, absl::ascii_isxdigit);
}

// Returns "a*b" for the pattern "a\*b*", and nullopt if it is no prefix.
std::optional<std::string> PrefixOfPattern(Slice pattern) {
  if (!absl::ConsumeSuffix(&pattern, "*")) return {};
  std::string prefix;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const bool escapes = pattern[i] == '\\' && i + 1 < pattern.size();
    if (!escapes && absl::StrContains(kWildcards, pattern[i])) return {};
    prefix += pattern[escapes ? ++i : i];
  }
  return prefix;
}

std::string AddKeyPattern(Slice pattern, Permissions* permissions) {
  const std::optional<std::string> prefix = PrefixOfPattern(pattern);
  if (!prefix || prefix->find_first_of(" \n") != std::string::npos) {
    return "a pattern must be a prefix without spaces, followed by *, such as "
           "~orders:*";
  }
  if (prefix->empty()) permissions->prefixes.clear();
  if (!permissions->has_all_keys() &&
      !absl::c_linear_search(permissions->prefixes, *prefix)) {
    permissions->prefixes.push_back(*prefix);
  }
  return {};
}

std::string AddOrRemoveHash(bool adds, Slice text, User* user) {
  const std::optional<PasswordHash> read = ReadHash(text);
  if (!read) return "a hash must come from `wringerd hash`, or be a SHA-256";
  const std::string hash = HashText(*read);
  if (!adds) {
    return std::erase(user->hashes, hash) > 0 ? ""
                                              : "the user has no such password";
  }
  user->needs_password = true;
  if (!absl::c_linear_search(user->hashes, hash)) user->hashes.push_back(hash);
  return {};
}

std::string ChangePermission(bool grants, Slice name,
                             Permissions* permissions) {
  const bool all = name == "@all";
  const bool admin = name == "@admin" || name == "@dangerous";
  // Every user has these.
  const bool common = name == "@connection" || name == "@transaction";
  if (!all && !admin && name != "@read" && name != "@write" &&
      !(common && grants)) {
    return "only the categories @read, @write, @admin and @all are supported, "
           "not individual commands";
  }
  if (all || name == "@read") permissions->can_read = grants;
  if (all || name == "@write") permissions->can_write = grants;
  if (all || admin) permissions->can_administer = grants;
  return {};
}

}  // namespace

Users DefaultUsers() {
  return {{kDefaultUser, User{.enabled = true,
                              .needs_password = false,
                              .permissions = Permissions::All()}}};
}

std::optional<PasswordHash> ReadHash(Slice text) {
  const std::vector<Slice> parts = absl::StrSplit(text, ':');
  if (parts.back().size() != kDigestDigits || !IsHex(parts.back())) return {};
  PasswordHash hash{.digest = FromHex(parts.back())};
  if (parts.size() == 1) return hash;
  if (parts.size() != 4 || parts[0] != kScheme || !IsHex(parts[2]) ||
      !absl::SimpleAtoi(parts[1], &hash.iterations) || hash.iterations == 0 ||
      hash.iterations > kMaxIterations) {
    return {};
  }
  hash.salt = FromHex(parts[2]);
  return hash;
}

std::string HashText(const PasswordHash& hash) {
  const std::string digest = absl::BytesToHexString(hash.digest);
  if (hash.iterations == 0) return digest;
  return absl::StrCat(kScheme, ":", hash.iterations, ":",
                      absl::BytesToHexString(hash.salt), ":", digest);
}

std::string ApplyRule(Slice rule, User* user) {
  const std::string word = absl::AsciiStrToLower(rule);
  const char sign = rule.empty() ? ' ' : rule.front();
  if (sign == '~') return AddKeyPattern(rule.substr(1), &user->permissions);
  if (sign == '#' || sign == '!') {
    return AddOrRemoveHash(sign == '#', rule.substr(1), user);
  }
  if (sign == '+' || sign == '-') {
    return ChangePermission(sign == '+', Slice(word).substr(1),
                            &user->permissions);
  }
  if (word == "allkeys") return ApplyRule("~*", user);
  if (word == "allcommands") return ApplyRule("+@all", user);
  if (word == "nocommands") return ApplyRule("-@all", user);
  // There are no channels, so rules about them have no effect.
  if (sign == '&' || word == "allchannels" || word == "resetchannels")
    return {};
  if (word == "on" || word == "off") {
    user->enabled = word == "on";
  } else if (word == "nopass" || word == "resetpass") {
    user->hashes.clear();
    user->needs_password = word == "resetpass";
  } else if (word == "resetkeys") {
    user->permissions.prefixes.clear();
  } else if (word == "reset") {
    *user = User();
  } else {
    return "Syntax error";
  }
  return {};
}

std::string KeyRulesOf(const Permissions& permissions) {
  std::string rules;
  for (const std::string& prefix : permissions.prefixes) {
    rules += rules.empty() ? "~" : " ~";
    for (const char c : prefix) {
      if (absl::StrContains(kWildcards, c)) rules += '\\';
      rules += c;
    }
    rules += '*';
  }
  return rules;
}

std::string CommandRulesOf(const Permissions& permissions) {
  if (permissions.can_read && permissions.can_write &&
      permissions.can_administer)
    return "+@all";
  return absl::StrCat("-@all", permissions.can_read ? " +@read" : "",
                      permissions.can_write ? " +@write" : "",
                      permissions.can_administer ? " +@admin" : "");
}

std::string RulesOf(const User& user) {
  std::string rules = user.enabled ? "on " : "off ";
  if (!user.needs_password) rules += "nopass ";
  for (const std::string& hash : user.hashes)
    absl::StrAppend(&rules, "#", hash, " ");
  const std::string keys = KeyRulesOf(user.permissions);
  return absl::StrCat(rules, keys, keys.empty() ? "" : " ",
                      CommandRulesOf(user.permissions));
}

}  // namespace wringer::gateway
