// Logins, the rights that commands need, and the command ACL.
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/query/index.h"
#include "engine/server/gateway/commands/accounts.h"
#include "engine/server/gateway/connection.h"
#include "engine/server/gateway/expiry.h"

namespace wringer::gateway {

using resp::Access;
using resp::CommandId;
using resp::CommandInfo;
using resp::Writer;

namespace {

bool SecondWordIs(const resp::Parser& words, Slice word) {
  return words.size() > 1 && absl::EqualsIgnoreCase(words[1], word);
}

bool IsFlushCommand(const CommandInfo& command) {
  return command.id == CommandId::kFlushall ||
         command.id == CommandId::kFlushdb;
}

bool IsAdministrative(const CommandInfo& command, const resp::Parser& words) {
  switch (command.id) {
    case CommandId::kAcl:
      return !SecondWordIs(words, "WHOAMI");
    case CommandId::kClient:
      return SecondWordIs(words, "KILL") || SecondWordIs(words, "LIST");
    case CommandId::kConfig:
      return !SecondWordIs(words, "GET");
    case CommandId::kQuery:
      return query::IsIndexCommand(words[1]);
    default:
      return command.id == CommandId::kSlowlog || IsFlushCommand(command);
  }
}

// Returns the right that the command needs and `permissions` lacks, or "".
Slice MissingPermission(const Permissions& permissions,
                        const CommandInfo& command, const resp::Parser& words) {
  if (!permissions.can_administer && IsAdministrative(command, words))
    return "@admin";
  const bool steps = command.access == Access::kKeyspace;
  if (command.access == Access::kWrite || IsFlushCommand(command) ||
      (steps && command.first_key > 0)) {
    return permissions.can_write ? "" : "@write";
  }
  const bool reads = command.access == Access::kRead || steps ||
                     command.id == CommandId::kWatch;
  return reads && !permissions.can_read ? "@read" : "";
}

// The name and the password in AUTH or HELLO.
std::optional<std::pair<Slice, Slice>> CredentialsIn(
    const CommandInfo& command, const resp::Parser& words) {
  if (command.id == CommandId::kAuth) {
    if (words.size() == 2) return std::pair(Slice(kDefaultUser), words[1]);
    if (words.size() == 3) return std::pair(words[1], words[2]);
    return {};
  }
  // The only other option of HELLO, SETNAME, has one argument.
  for (std::size_t i = 2; i + 2 < words.size(); i += 2) {
    if (absl::EqualsIgnoreCase(words[i], "AUTH")) {
      return std::pair(words[i + 1], words[i + 2]);
    }
  }
  return {};
}

void WriteUser(const User& user, Writer& out) {
  out.Map(6);
  out.Bulk("flags");
  out.Set(user.needs_password ? 1 : 2);
  out.Bulk(user.enabled ? "on" : "off");
  if (!user.needs_password) out.Bulk("nopass");
  out.Bulk("passwords");
  out.Array(user.hashes.size());
  for (const std::string& hash : user.hashes) out.Bulk(hash);
  out.Bulk("commands");
  out.Bulk(CommandRulesOf(user.permissions));
  out.Bulk("keys");
  out.Bulk(KeyRulesOf(user.permissions));
  out.Bulk("channels");
  out.Bulk("");
  out.Bulk("selectors");
  out.Array(0);
}

void WriteDenial(const Denial& denial, Nanos now, Writer& out) {
  out.Map(7);
  out.Bulk("count");
  out.Integer(std::int64_t(denial.count));
  for (const std::string& text :
       {std::string("reason"), denial.reason, std::string("context"),
        std::string("toplevel"), std::string("object"), denial.command,
        std::string("username"), denial.user, std::string("age-seconds"),
        absl::StrCat((now - denial.at) / kSecond), std::string("client-info"),
        absl::StrCat("addr=", denial.address)}) {
    out.Bulk(text);
  }
}

}  // namespace

// ---- logins ----

const User* Connection::FindEnabled(Slice name) const {
  const Users& users = gateway_->options.users;
  const auto user = users.find(name);
  return user != users.end() && user->second.enabled ? &user->second : nullptr;
}

bool Connection::NeedsNoPassword(Slice name) const {
  const User* const user = FindEnabled(name);
  return user != nullptr && !user->needs_password &&
         !gateway_->options.is_public;
}

bool Connection::AwaitsLogin(const CommandInfo& command) {
  const bool logs_in =
      command.id == CommandId::kAuth || command.id == CommandId::kHello;
  if (!logs_in || transaction_ || login_ != nullptr) return false;
  const auto given = CredentialsIn(command, parser_);
  if (!given || NeedsNoPassword(given->first)) return false;
  login_ = std::make_shared<Login>(Login{.user = std::string(given->first),
                                         .password = std::string(given->second),
                                         .address = address_});
  if (gateway_->accounts->TryCheckImmediately(login_.get())) return false;
  Waiter* const waiter = new Waiter(this);
  Await(waiter, RequestKind::kRead, /*commands=*/0);
  gateway_->accounts->Check(login_, waiter);
  return true;
}

bool Connection::MayLogIn(Slice name) const {
  if (NeedsNoPassword(name)) return true;
  // The user may have changed while the password was checked.
  const User* const user = FindEnabled(name);
  return user != nullptr && login_ != nullptr && login_->user == name &&
         absl::c_linear_search(user->hashes, login_->matched_hash);
}

void Connection::LogInAs(Slice name) {
  user_ = std::string(name);
  gave_password_ = !NeedsNoPassword(name);
  if (!is_operator_) permissions_ = FindEnabled(name)->permissions;
  if (!authenticated_) parser_.set_limits({});
  authenticated_ = true;
}

void Connection::OnUsersChanged() {
  if (is_operator_ || !authenticated_) return;
  const User* const user = FindEnabled(user_);
  if (user == nullptr) return Kill();
  if (!gave_password_ && !NeedsNoPassword(user_)) {
    transaction_.reset();
    authenticated_ = false;
    return;
  }
  // The queued commands were checked against the old rights.
  if (transaction_ && user->permissions != permissions_)
    transaction_->has_refused_command = true;
  permissions_ = user->permissions;
}

void Connection::HandleAuth(Writer& out) {
  if (parser_.size() > 3) return out.Error("ERR syntax error");
  const Slice name = parser_.size() == 3 ? parser_[1] : Slice(kDefaultUser);
  if (parser_.size() == 2 && NeedsNoPassword(name)) {
    return out.Error(
        "ERR AUTH <password> called without any password configured for the "
        "default user. Are you sure your configuration is correct?");
  }
  if (!MayLogIn(name)) return out.Error(kWrongPassword);
  LogInAs(name);
  out.Simple("OK");
}

// ---- rights ----

std::string Connection::CommandPermissionError(
    const CommandInfo& command) const {
  const Slice missing = MissingPermission(permissions_, command, parser_);
  if (missing.empty() && permissions_.has_all_keys()) return {};
  std::string error =
      missing.empty()
          ? KeyPermissionError(command)
          : absl::StrCat("NOPERM User ", user_,
                         " has no permissions to run the '", command.name,
                         "' command: it needs ", missing);
  if (error.empty()) return error;
  gateway_->denials.Add({.reason = missing.empty() ? "key" : "command",
                         .command = std::string(command.name),
                         .user = user_,
                         .address = address_,
                         .at = gateway_->env->clock->Monotonic()});
  return error;
}

// ---- ACL ----

bool Connection::StartUserChange(const CommandInfo& command) {
  if (command.id != CommandId::kAcl || parser_.size() < 3) return false;
  const bool sets = SecondWordIs(parser_, "SETUSER");
  if (!sets && !SecondWordIs(parser_, "DELUSER")) return false;
  std::vector<std::string> words;
  for (std::size_t i = sets ? 3 : 2; i < parser_.size(); ++i) {
    words.emplace_back(parser_[i]);
  }
  Waiter* const waiter = new Waiter(this);
  Await(waiter, RequestKind::kWrite, /*commands=*/0);
  Accounts* const accounts = gateway_->accounts;
  sets ? accounts->SetUser(std::string(parser_[2]), std::move(words), waiter)
       : accounts->DeleteUsers(std::move(words), waiter);
  return true;
}

void Connection::HandleAcl(Writer& out) const {
  const std::string word = absl::AsciiStrToUpper(parser_[1]);
  const Users& users = gateway_->options.users;
  if (word == "WHOAMI" && parser_.size() == 2) return out.Bulk(user_);
  if (word == "LOG" && parser_.size() <= 3) return ShowDenials(out);
  if (word == "GETUSER" && parser_.size() == 3) {
    const auto user = users.find(parser_[2]);
    return user == users.end() ? out.Null() : WriteUser(user->second, out);
  }
  if ((word != "USERS" && word != "LIST") || parser_.size() != 2) {
    return out.Error(
        "ERR usage: ACL SETUSER name rule..., DELUSER name..., GETUSER name, "
        "LIST, USERS, WHOAMI or LOG [count|RESET]");
  }
  out.Array(users.size());
  for (const auto& [name, user] : users) {
    out.Bulk(word == "USERS" ? name
                             : absl::StrCat("user ", name, " ", RulesOf(user)));
  }
}

void Connection::ShowDenials(Writer& out) const {
  std::deque<Denial>& all = gateway_->denials.recent;
  std::optional<std::int64_t> count = 10;
  if (parser_.size() == 3 && absl::EqualsIgnoreCase(parser_[2], "RESET")) {
    all.clear();
    return out.Simple("OK");
  }
  if (parser_.size() == 3) count = ParseInteger(parser_[2]);
  if (!count || *count < 0) return out.Error(kNotInteger);
  const std::size_t shown = std::min(all.size(), std::size_t(*count));
  out.Array(shown);
  for (std::size_t i = 0; i < shown; ++i) {
    WriteDenial(all[i], gateway_->env->clock->Monotonic(), out);
  }
}

}  // namespace wringer::gateway
