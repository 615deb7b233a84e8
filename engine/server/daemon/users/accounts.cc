#include "engine/server/daemon/users/accounts.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/posix/crypto.h"
#include "engine/server/daemon/users/passwords.h"
#include "engine/server/resp/writer.h"

namespace wringer::daemon {
namespace {

using gateway::Login;

constexpr Nanos kInitialBackoff = 100 * kMillisecond;
constexpr Nanos kMaxBackoff = 1 * kSecond;
// The failures of a source.
constexpr Nanos kForgetFailuresAfter = 60 * kSecond;
constexpr Nanos kPropagationTimeout = 1 * kSecond;
constexpr Nanos kPoll = 2 * kMillisecond;

}  // namespace

Accounts::Accounts(posix::World* world, gateway::Gateway* gateway,
                   UserStore* store, PeerUserState peers)
    : world_(world),
      gateway_(gateway),
      store_(store),
      peers_(std::move(peers)),
      hmac_key_(absl::StrCat(posix::Entropy(), " ", posix::Entropy())),
      hashing_mutex_(&world->loop()) {}

std::string Accounts::HashOnWorkerThread(
    absl::FunctionRef<std::string()> hash) {
  const env::MutexLock lock(&hashing_mutex_);
  std::string result;
  world_->disk_pool().Run([&] { result = hash(); });
  return result;
}

// ---- logins ----

std::string Accounts::NameOf(const Login& login) const {
  return gateway_->options.users.contains(login.user) ? login.user
                                                      : "(unknown)";
}

std::string Accounts::SourceOf(const Login& login) const {
  return absl::StrCat(login.address.substr(0, login.address.rfind(':')), " ",
                      NameOf(login));
}

std::vector<std::string> Accounts::HashesOf(const Login& login) const {
  const auto user = gateway_->options.users.find(login.user);
  if (user == gateway_->options.users.end() || !user->second.enabled) return {};
  return user->second.hashes;
}

bool Accounts::CheckCachedPassword(Login* login) const {
  const std::string digest = posix::HmacSha256(hmac_key_, login->password);
  for (const std::string& hash : HashesOf(*login)) {
    const auto right = verified_digests_.find(hash);
    if (right == verified_digests_.end() ||
        !posix::ConstantTimeEquals(right->second, digest))
      continue;
    login->matched_hash = hash;
    return true;
  }
  return false;
}

bool Accounts::TryCheckImmediately(Login* login) {
  const auto source = sources_.find(SourceOf(*login));
  const bool queued = source != sources_.end() && !source->second.queue.empty();
  return !queued && CheckCachedPassword(login);
}

void Accounts::Check(std::shared_ptr<Login> login, gateway::Waiter* waiter) {
  const Nanos now = world_->loop().Monotonic();
  std::erase_if(sources_, [now](const auto& one) {
    return one.second.queue.empty() &&
           now - one.second.failed_at > kForgetFailuresAfter;
  });
  const std::string name = SourceOf(*login);
  LoginSource& source = sources_[name];
  source.queue.emplace_back(std::move(login), waiter);
  if (source.queue.size() > 1) return;
  world_->loop().Spawn("login", [this, name] { ProcessLoginQueue(name); });
}

void Accounts::ProcessLoginQueue(const std::string& name) {
  while (!peers_.knows_users()) world_->loop().Sleep(10 * kPoll);
  LoginSource& source = sources_[name];
  for (bool more = true; more;) {
    const auto [login, waiter] = source.queue.front();
    if (!waiter->abandoned()) {
      Verify(login.get());
      if (login->matched_hash.empty()) RecordFailedLogin(*login, &source);
    }
    source.queue.pop_front();
    // Finish may call Check, which erases or serves a source without a queue.
    more = !source.queue.empty();
    waiter->Finish("");
  }
}

void Accounts::Verify(Login* login) {
  if (CheckCachedPassword(login)) return;
  const std::vector<std::string> hashes = HashesOf(*login);
  login->matched_hash =
      HashOnWorkerThread([&] { return MatchingHash(login->password, hashes); });
  if (login->matched_hash.empty()) return;
  verified_digests_[login->matched_hash] =
      posix::HmacSha256(hmac_key_, login->password);
}

void Accounts::RecordFailedLogin(const Login& login, LoginSource* source) {
  const Nanos now = world_->loop().Monotonic();
  gateway_->denials.Add({.reason = "auth",
                         .command = "AUTH",
                         .user = NameOf(login),
                         .address = login.address,
                         .at = now});
  if (now >= next_log_at_) {
    next_log_at_ = now + kSecond;
    world_->log().LogAlways(
        "auth.failed",
        absl::StrCat("from=", login.address,
                     " user=", absl::CHexEscape(NameOf(login)),
                     " total=", gateway_->denials.denied_logins));
  }
  source->failed_at = now;
  source->backoff =
      std::clamp(2 * source->backoff, kInitialBackoff, kMaxBackoff);
  world_->loop().Sleep(source->backoff);
}

// ---- changes ----

std::string Accounts::ApplyAclRule(const std::string& rule,
                                   gateway::User* user) {
  if (!rule.starts_with('>') && !rule.starts_with('<'))
    return ApplyRule(rule, user);
  const Slice password = Slice(rule).substr(1);
  const std::string known = user->hashes.empty() ? "" : HashOnWorkerThread([&] {
    return MatchingHash(password, user->hashes);
  });
  if (rule.starts_with('<')) {
    return known.empty() ? "the user has no such password"
                         : ApplyRule("!" + known, user);
  }
  if (!known.empty()) return {};
  return ApplyRule(
      "#" + HashOnWorkerThread([&] { return HashPassword(password); }), user);
}

std::string Accounts::CommitUserChange(
    absl::FunctionRef<std::string(gateway::Users*)> edit) {
  const std::string error = store_->Change(edit);
  std::string reply;
  if (!error.empty()) resp::Writer(/*protocol=*/2, &reply).Error(error);
  const Nanos until = world_->loop().Monotonic() + kPropagationTimeout;
  while (error.empty() && !peers_.users_are_propagated() &&
         world_->loop().Monotonic() < until) {
    world_->loop().Sleep(kPoll);
  }
  return reply;
}

void Accounts::SetUser(std::string name, std::vector<std::string> rules,
                       gateway::Waiter* waiter) {
  const auto edit = [this, name, rules](gateway::Users* users) -> std::string {
    if (name.empty() ||
        absl::c_any_of(name, [](unsigned char c) { return c <= ' '; })) {
      return "ERR Usernames can't contain spaces or null characters";
    }
    gateway::User& user = (*users)[name];
    for (std::size_t i = 0; i < rules.size(); ++i) {
      const std::string why = ApplyAclRule(rules[i], &user);
      // Do not quote the rule, because it may have a password.
      if (!why.empty())
        return absl::StrCat("ERR Error in ACL SETUSER modifier ", i + 1, ": ",
                            why);
    }
    return {};
  };
  world_->loop().Spawn("set user", [this, edit, waiter] {
    const std::string error = CommitUserChange(edit);
    waiter->Finish(error.empty() ? "+OK\r\n" : error);
  });
}

void Accounts::DeleteUsers(std::vector<std::string> names,
                           gateway::Waiter* waiter) {
  world_->loop().Spawn("delete users", [this, names, waiter] {
    std::size_t deleted = 0;
    const std::string error =
        CommitUserChange([&](gateway::Users* users) -> std::string {
          if (absl::c_linear_search(names, gateway::kDefaultUser)) {
            return "ERR The 'default' user cannot be removed";
          }
          deleted = 0;
          for (const std::string& name : names) deleted += users->erase(name);
          return {};
        });
    waiter->Finish(error.empty() ? absl::StrCat(":", deleted, "\r\n") : error);
  });
}

}  // namespace wringer::daemon
