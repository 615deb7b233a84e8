#include "engine/server/daemon/users/user_store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/replica/state/keyspace.h"

namespace wringer::daemon {
namespace {

constexpr Nanos kPollInterval = 250 * kMillisecond;
constexpr std::size_t kMaxListBytes = 512 << 10;
constexpr int kMaxAttempts = 10;
constexpr Slice kListFile = "/users";
constexpr Slice kAppliedFile = "/users-declared";

// Returns "" if the file does not exist.
absl::StatusOr<std::string> ReadIfExists(const std::string& path) {
  absl::StatusOr<std::string> text = posix::ReadFile(path);
  if (absl::IsNotFound(text.status())) return "";
  return text;
}

// Blocks the calling fiber until the operation has ended.
client::Completion Execute(client::Operation operation, posix::Loop& loop,
                           gateway::Cluster* cluster) {
  struct Answer final : gateway::OperationSink {
    explicit Answer(posix::Loop* loop) : waiting(loop) {}
    void OnOperationDone(client::Completion& completion) override {
      done = std::move(completion);
      waiting.WakeAll();
    }
    env::WaitQueue waiting;
    std::optional<client::Completion> done;
  } answer(&loop);
  cluster->SubmitTo(0, kFirstDataGroup, std::move(operation), &answer);
  while (!answer.done) answer.waiting.Wait();
  return *std::move(answer.done);
}

}  // namespace

UserStore::UserStore(std::string dir, posix::World* world,
                     replica::Replica* replica, gateway::Cluster* cluster,
                     std::function<void()> on_change)
    : dir_(std::move(dir)),
      world_(world),
      replica_(replica),
      cluster_(cluster),
      on_change_(std::move(on_change)),
      save_mutex_(&world->loop()) {}

absl::Status UserStore::Start(gateway::Users declared) {
  declared_ = std::move(declared);
  if (!replica_->capabilities().has_log) return absl::OkStatus();
  const std::string path = absl::StrCat(dir_, kListFile);
  WR_ASSIGN_OR_RETURN(saved_list_, ReadIfExists(path));
  WR_ASSIGN_OR_RETURN(saved_applied_,
                      ReadIfExists(absl::StrCat(dir_, kAppliedFile)));
  const std::optional<UserList> list = ReadUserList(saved_list_);
  if (!list && !saved_list_.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path,
                     " is corrupt: remove it, and the node will restore the "
                     "users from the log"));
  }
  list_ = list.value_or(UserList());
  applied_declared_text_ = saved_applied_;
  // The file of a new node changes nothing in a list that exists already. But
  // it does change a list that `deploy restore` has put into the directory.
  if (applied_declared_text_.empty() && !list)
    applied_declared_text_ = DeclaredText();
  world_->loop().Spawn("users", [this] { Run(); });
  return absl::OkStatus();
}

std::string UserStore::DeclaredText() const {
  return UserListText({.declared = declared_});
}

UserList UserStore::EffectiveList() const {
  UserList current = list_;
  if (list_.version == 0 || HasUnappliedChanges())
    ApplyDeclaredUsers(declared_, &current);
  return current;
}

void UserStore::SetDeclared(gateway::Users declared) {
  declared_ = std::move(declared);
  on_change_();
}

// A witness executes no entries, so its own format says nothing.
bool UserStore::LogHasUsers() const {
  return replica_->format() >= kFormatWithUsers || list_.version > 0;
}

// ---- learning of changes ----

void UserStore::Run() {
  for (;; world_->loop().Sleep(kPollInterval)) {
    SaveFiles();
    if (!LogHasUsers()) continue;
    ReadLog();
    // The list of a leader is ahead of its log after a restore.
    const bool writes =
        list_.version == 0
            ? declared_ != gateway::DefaultUsers()
            : HasUnappliedChanges() ||
                  (replica_->is_leader() && logged_version_ < list_.version);
    // After a failure, the next round tries again.
    if (writes) Commit(EffectiveList()).IgnoreError();
  }
}

void UserStore::SaveFiles() {
  const env::MutexLock lock(&save_mutex_);
  Save(kAppliedFile, applied_declared_text_, &saved_applied_);
  if (list_.version > 0) Save(kListFile, UserListText(list_), &saved_list_);
}

void UserStore::Save(Slice name, std::string text, std::string* saved) {
  if (text == *saved) return;
  const std::string path = absl::StrCat(dir_, name);
  absl::Status done;
  world_->disk_pool().Run(
      [&] { done = posix::ReplaceFile(path, text, posix::Owner::kThisUser); });
  if (done.ok()) *saved = std::move(text);
}

void UserStore::ReadLog() {
  const LogPosition at = replica_->applied();
  if (at == last_read_position_) return;
  const auto value = replica_->engine()->Get(replica::kUsersKey);
  if (!value.ok()) return;  // the replica deals with corruption
  last_read_position_ = at;
  if (value->has_value()) AdoptFromLog(**value);
}

void UserStore::AdoptFromLog(Slice value) {
  Reader in(value);
  logged_version_ = std::max(logged_version_, in.U64());
  std::optional<UserList> list = ReadUserList(in.Bytes());
  // Lists with equal versions differ only after a restore. The log decides.
  if (list && list->version >= list_.version) AdoptList(*std::move(list));
}

void UserStore::AdoptIfNewer(Slice text) {
  std::optional<UserList> list = ReadUserList(text);
  if (list && list->version > list_.version) AdoptList(*std::move(list));
}

void UserStore::AdoptList(UserList list) {
  if (list.declared == declared_) applied_declared_text_ = DeclaredText();
  if (list == list_) return;
  list_ = std::move(list);
  world_->log().LogAlways(
      "users.changed",
      absl::StrCat("version=", list_.version, " users=", list_.users.size()));
  world_->loop().Spawn("save users", [this] { SaveFiles(); });
  on_change_();
}

// ---- making changes ----

absl::Status UserStore::Commit(UserList next) {
  ++next.version;
  client::Operation operation;
  operation.kind = wire::OpKind::kUsers;
  operation.write_level = replica_->capabilities().default_write_level;
  {
    Writer out(&operation.value);
    out.U64(next.version);
    out.Bytes(UserListText(next));
  }
  const client::Completion done =
      Execute(std::move(operation), world_->loop(), cluster_);
  if (done.op_outcome == client::OpOutcome::kUnknown)
    return absl::UnknownError("");
  if (done.op_outcome != client::OpOutcome::kOk)
    return absl::UnavailableError("");
  AdoptFromLog(done.reply.cas_applied ? done.operation.value
                                      : done.reply.value);
  return done.reply.cas_applied ? absl::OkStatus() : absl::AbortedError("");
}

std::string UserStore::Change(
    absl::FunctionRef<std::string(gateway::Users*)> edit) {
  if (!replica_->capabilities().has_log) {
    return "ERR a leaderless cluster keeps its users in node.toml: change it "
           "on "
           "every node, and send SIGHUP";
  }
  // The leader of a new cluster raises the format within a second.
  for (int i = 0; i < kMaxAttempts && !LogHasUsers(); ++i)
    world_->loop().Sleep(kPollInterval);
  if (!LogHasUsers()) {
    return absl::StrCat(
        "TRYAGAIN users can be changed once all nodes have run with format ",
        kFormatWithUsers, "; until then they are those of node.toml");
  }
  absl::Status done = absl::AbortedError("");
  for (int i = 0; i < kMaxAttempts && absl::IsAborted(done); ++i) {
    UserList next = EffectiveList();
    if (std::string error = edit(&next.users); !error.empty()) return error;
    const std::size_t bytes = UserListText(next).size();
    if (bytes > kMaxListBytes && bytes > UserListText(list_).size()) {
      return "ERR too many users: their rules may have 512 KiB together";
    }
    done = Commit(std::move(next));
  }
  if (done.ok()) return {};
  return absl::IsUnknown(done)
             ? "UNKNOWN the change of the users may have taken effect: repeat "
               "it"
             : "TRYAGAIN the users were not changed: no leader has accepted it";
}

}  // namespace wringer::daemon
