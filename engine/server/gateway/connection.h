// One connection of a Redis client: bytes in, bytes out.
//
// Every command gets one reply, in order. Commands that arrive together and are
// all reads or all writes form a "run" (run.h), which is usually executed as
// one read request or one log entry. Only one run is executed at a time. So a
// client that pipelines commands does not wait for each one, and still reads
// its own writes.
#ifndef WR_ENGINE_SERVER_GATEWAY_CONNECTION_H_
#define WR_ENGINE_SERVER_GATEWAY_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/server/gateway/gateway.h"
#include "engine/server/gateway/run.h"
#include "engine/server/gateway/task.h"
#include "engine/server/gateway/watch.h"
#include "engine/server/resp/commands.h"
#include "engine/server/resp/parser.h"
#include "engine/server/resp/writer.h"

namespace wringer::gateway {

struct Login;

inline constexpr char kWrongPassword[] =
    "WRONGPASS invalid username-password pair or user is disabled.";

// Takes the replies of a connection.
class ReplySink {
 public:
  virtual ~ReplySink() = default;
  // The buffer to which replies are appended.
  virtual std::string* output() = 0;
  // Called after replies were appended. `last`: close once they are sent.
  virtual void OnReplies(bool last) = 0;
  // Closes the connection, even if replies are not sent yet.
  virtual void Abort() { OnReplies(/*last=*/true); }
  // True if the client has too many unread replies. Further replies should then
  // wait until Connection::OnRepliesDrained.
  virtual bool full() const { return false; }
};

class Connection final : private TaskOwner {
 public:
  // Limit of commands in a transaction, and of watched keys.
  static constexpr std::size_t kMaxQueued = 16 << 10;

  // `address` is that of the client, for CLIENT LIST. An "operator" is a client
  // of the socket admin.sock. It needs no password, and may change the cluster.
  Connection(Gateway* gateway, ReplySink* sink, std::string address,
             bool is_operator = false);
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void Feed(Slice bytes);
  // Call when the client has closed its sending side. The connection closes
  // when all received commands are answered.
  void EndInput();
  // Size of received commands that wait for earlier ones. While it is large, do
  // not call Feed.
  std::size_t waiting_bytes() const {
    return task_ != nullptr || paused_ ? parser_.buffered_bytes() : 0;
  }

  // Size of the input, commands and watched keys that the connection keeps in
  // memory. Replies are not counted.
  std::size_t buffered_bytes() const {
    return parser_.buffered_bytes() + task_bytes_ +
           (watched_ ? watched_bytes_ : 0) +
           (transaction_ ? transaction_->run.memory_bytes() : 0);
  }
  bool authenticated() const { return authenticated_; }
  // Call when the client has read all replies.
  void OnRepliesDrained();
  // Call when the list of users has changed. The connection gets the new
  // permissions of its user, or ends if that user is deleted or switched off.
  // New permissions make its open transaction fail. If its user has got a first
  // password, it must log in.
  void OnUsersChanged();

  // Ends the connection without further replies.
  void Kill();
  // A line of CLIENT LIST.
  std::string Describe() const;

 private:
  // A transaction between MULTI and EXEC.
  struct Transaction {
    CommandRun run;
    // A command was refused, so EXEC will fail.
    bool has_refused_command = false;
  };

  Caller AsCaller() {
    return {.owner = this,
            .protocol = protocol_,
            .lane_hint = id_,
            .read_level = read_level_,
            .write_level = write_level_};
  }
  void ProcessCommands();
  // Takes the next command from the parser. False if there is none.
  bool TakeCommand();
  // Starts the parsed command. Returns false if it must wait for earlier ones.
  bool TryStartCommand();
  void BeginWithoutKeys(const resp::CommandInfo& command);
  // Like TryStartCommand, for a command that the parser skipped because it is
  // too large.
  bool RefuseOversizedCommand();
  // Waits for `task`. `commands` is the number of commands that it executes.
  void Await(Task* task, RequestKind work, std::size_t commands = 1);
  bool MustWait(const resp::CommandInfo* command) const;
  // Returns the error if the command cannot be executed at all, else "".
  std::string RefusalError(const resp::CommandInfo* command) const;
  // Reads the arguments of a command on keys. Returns the error if the cluster
  // cannot execute it, else an empty string. Sets `*invalid` if Redis would
  // return that error too, and not only this server because of its limits.
  std::string ReadArguments(const resp::CommandInfo& command, Request* request,
                            bool* invalid = nullptr) const;
  // Answers a GET immediately from the local replica. False if it cannot.
  bool TryLocalRead(const resp::CommandInfo& command);
  // Fast path: starts a GET, or a SET without options, if no other command is
  // waiting before or after it. Returns false for any other command.
  bool TryFastPath(const resp::CommandInfo& command);
  void AddToRun(const resp::CommandInfo& command);
  void StartKeyListing();
  void StartFlushAll();
  void StartQuery(Slice text);
  void StartReadModifyWrite(const resp::CommandInfo& command);
  // Sends `reply` after the replies of all earlier commands.
  void Reply(std::string reply);
  void ReplyError(Slice text);
  void OnTaskDone(const std::string& replies) override;
  bool OnPartialReplies(const std::string& replies) override;
  void OnReplyTruncated() override;

  void ControlTransaction(const resp::CommandInfo& command);
  void Exec();
  // Starts WATCH. Returns the error if that is not possible, else "".
  std::string Watch();
  void Unwatch();
  // Keeps a command for EXEC. Returns the error if that is not possible.
  std::string Enqueue(const resp::CommandInfo& command);

  // Defined in commands/level_commands.cc. Commands that change the read or
  // write level wait for earlier commands.
  static bool ChangesLevels(resp::CommandId id);
  std::string SetReadLevel(Slice level);
  void HandleLevels(resp::Writer& out);
  void SetReadonly(bool readonly, resp::Writer& out);

  // commands/group_command.cc: commands for operators.
  void HandleGroup(resp::Writer& out) const;

  // commands/cluster_command.cc.
  void HandleCluster(resp::Writer& out) const;
  // Returns the MOVED error that sends the client to the leader, or "" if this
  // node serves the command.
  std::string Redirection(const resp::CommandInfo& command) const;

  // commands/server_commands.cc: commands about the connection and the server.
  std::string ExecuteLocal(const resp::CommandInfo& command);
  void HandlePing(resp::Writer& out) const;
  void HandleSelect(resp::Writer& out) const;
  void HandleTime(resp::Writer& out) const;
  void KillClients(resp::Writer& out);
  void HandleHello(resp::Writer& out);
  void HandleClient(resp::Writer& out);
  void HandleCommand(resp::Writer& out) const;
  void HandleCommandGetKeys(resp::Writer& out) const;
  void HandleConfig(resp::Writer& out);
  void HandleConfigSet(resp::Writer& out);
  void HandleSlowLog(resp::Writer& out);
  // Saves the current command's words for SLOWLOG. Of a run, only the first
  // command is saved.
  void SaveForSlowLog();
  // Adds the saved command to the slow log if it took long enough.
  void MaybeLogSlow(Nanos took);
  void SetName(Slice name, resp::Writer& out);

  // commands/info_command.cc.
  void HandleInfo(resp::Writer& out) const;

  // commands/user_commands.cc.
  const User* FindEnabled(Slice name) const;  // null if there is no such user
  // True if the user may log in without a password.
  bool NeedsNoPassword(Slice name) const;
  // Starts to check the password in AUTH or HELLO. True if the command must
  // wait for the result.
  bool AwaitsLogin(const resp::CommandInfo& command);
  // True if the current command has given a valid password of this user.
  bool MayLogIn(Slice name) const;
  void LogInAs(Slice name);  // REQUIRES: MayLogIn(name)
  void HandleAuth(resp::Writer& out);
  // Returns the error if the user may not execute the command, else "".
  std::string CommandPermissionError(const resp::CommandInfo& command) const;
  // Starts ACL SETUSER or ACL DELUSER. Returns false for any other command.
  bool StartUserChange(const resp::CommandInfo& command);
  void HandleAcl(resp::Writer& out) const;
  void ShowDenials(resp::Writer& out) const;
  // Makes this a connection of the default user, who may have to log in.
  void LogOut();
  // Returns the error if the user may not use the keys of the command, else "".
  // Defined in commands/key_permissions.cc.
  std::string KeyPermissionError(const resp::CommandInfo& command) const;

  Gateway* const gateway_;
  ReplySink* const sink_;
  const std::uint64_t id_;
  const std::string address_;
  const bool is_operator_;
  const Nanos connected_at_;
  std::string name_;
  std::string library_;
  std::string library_version_;
  int protocol_ = 2;
  bool authenticated_ = false;  // has given the password, or needs none
  std::string user_ = kDefaultUser;
  Permissions permissions_ = Permissions::All();
  bool gave_password_ = false;
  std::shared_ptr<Login> login_;  // of the command in parser_, if it has one
  wire::ReadLevel read_level_;
  wire::WriteLevel write_level_;
  resp::Parser parser_;
  const resp::CommandInfo* last_command_ = nullptr;  // cache of the last lookup
  bool has_command_ = false;  // parser_ holds a command that has not started
  bool command_skipped_ = false;  // the parser skipped its arguments
  bool closing_ = false;
  bool processing_ = false;
  bool paused_ = false;  // until the client has read its replies
  bool input_ended_ = false;
  CommandRun run_;        // commands that have not started
  Task* task_ = nullptr;  // the task being executed, or null
  RequestKind request_kind_ = RequestKind::kRead;  // of task_
  std::size_t task_command_count_ = 0;
  resp::CommandId timed_command_{};  // the last command of task_ or run_
  std::size_t task_bytes_ = 0;       // size of task_'s commands
  Nanos task_began_at_ = 0;
  std::vector<std::string> slow_log_words_;  // task_'s first command, shortened
  std::optional<Transaction> transaction_;
  std::shared_ptr<WatchedKeys> watched_;  // null if no key is watched
  std::size_t watched_bytes_ = 0;         // size of the watched keys
  // Makes the next EXEC fail, because many clients ignore an error of WATCH.
  bool watch_refused_ = false;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_CONNECTION_H_
